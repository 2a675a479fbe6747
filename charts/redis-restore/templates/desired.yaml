{{- include "redis-restore.prepare" . -}}
{{- $name := include "redis-restore.fullName" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis-restore.metadata" (merge (dict "component" "hook" "name" (print $name "-desired")) $) | nindent 2 }}
{{ include "redis-restore.hookInput" (merge (dict "digests" (dict) "rendering" (dict) "name" $name) $) }}
