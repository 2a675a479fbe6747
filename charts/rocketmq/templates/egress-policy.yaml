{{- include "rocketmq.prepare" . -}}
{{/* Egress rules for namespaces that deny egress by default. */}}
{{- if .Values.networkPolicy.egress.enabled }}
{{- $name := include "rocketmq.fullName" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rocketmq.metadata" (merge (dict "name" (print $name "-egress")) $) | nindent 2 }}
spec:
  {{- include "rocketmq.egressRules" (merge (dict "name" $name) $) | nindent 2 }}
    {{- if eq (toString .Values.outside.advertise) "LoadBalancer" }}
    # Brokers read their address from their Service.
    {{- include "rocketmq.apiServerRule" $ }}
    {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rocketmq.metadata" (merge (dict "component" "hook" "name" (print $name "-egress-jobs")) $) | nindent 2 }}
spec:
  {{- include "rocketmq.egressRules" (merge (dict "isForJobs" true "name" $name) $) | nindent 2 }}
    {{- include "rocketmq.apiServerRule" $ }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rocketmq.hookMetadata" (merge (dict "events" "pre-install,pre-upgrade,pre-rollback" "hookName"
          (print $name "-egress-before") "isTemporary" true "weight" -100) $) | nindent 2 }}
spec:
  {{- include "rocketmq.egressRules" (merge (dict "isForJobs" true "name" $name) $) | nindent 2 }}
    {{- include "rocketmq.apiServerRule" $ }}
{{- end }}
