{{- include "redis-restore@0.8.0.prepare" . -}}
{{- $name := include "redis-restore@0.8.0.fullName" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis-restore@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-desired")) $) | nindent 2 }}
{{ include "redis-restore@0.8.0.hookInput" (merge (dict "digests" (dict) "rendering" (dict) "name" $name) $) }}
