{{- include "midships-console.prepare" . -}}
{{/* What is desired of the release, for whoever looks at it. */}}
{{- $name := include "midships-console.fullName" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "midships-console.metadata" (merge (dict "component" "hook" "name" (print $name "-desired")) $) | nindent 2 }}
{{ include "midships-console.hookInput" (merge (dict "digests" (dict) "rendering" (dict) "name" $name) $) }}
