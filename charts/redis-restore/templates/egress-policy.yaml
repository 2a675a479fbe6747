{{- include "redis-restore.prepare" . -}}
{{/* Egress rules for namespaces that deny egress by default. */}}
{{- if .Values.networkPolicy.egress.enabled }}
{{- $name := include "redis-restore.fullName" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-restore.metadata" (merge (dict "name" (print $name "-egress")) $) | nindent 2 }}
spec:
  {{- include "redis-restore.egressRules" $ | nindent 2 }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-restore.metadata" (merge (dict "component" "hook" "name" (print $name "-egress-jobs")) $) | nindent 2 }}
spec:
  {{- include "redis-restore.egressRules" (merge (dict "isForJobs" true) $) | nindent 2 }}
    {{- include "redis-restore.apiServerRule" $ }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "redis-restore.hookMetadata" (merge (dict "events" "pre-install,pre-upgrade,pre-rollback" "hookName"
          (print $name "-egress-before") "isTemporary" true "weight" -100) $) | nindent 2 }}
spec:
  {{- include "redis-restore.egressRules" (merge (dict "isForJobs" true) $) | nindent 2 }}
    {{- include "redis-restore.apiServerRule" $ }}
{{- end }}
