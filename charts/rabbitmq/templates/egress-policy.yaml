{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* Egress rules for namespaces that deny egress by default. */}}
{{- if .Values.networkPolicy.egress.enabled }}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "name" (print $name "-egress")) $) | nindent 2 }}
spec:
  {{- include "rabbitmq@0.8.0.egressRules" (merge (dict "name" $name) $) | nindent 2 }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-egress-jobs")) $) | nindent 2 }}
spec:
  {{- include "rabbitmq@0.8.0.egressRules" (merge (dict "isForJobs" true "name" $name) $) | nindent 2 }}
    {{- include "rabbitmq@0.8.0.apiServerRule" $ }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rabbitmq@0.8.0.hookMetadata" (merge (dict "events" "pre-install,pre-upgrade,pre-rollback"
          "hookName" (print $name "-egress-before") "isTemporary" true "weight" -100) $) | nindent 2 }}
spec:
  {{- include "rabbitmq@0.8.0.egressRules" (merge (dict "isForJobs" true "name" $name) $) | nindent 2 }}
    {{- include "rabbitmq@0.8.0.apiServerRule" $ }}
{{- end }}
