{{- include "nfs-storage.prepare" . -}}
{{/* What is desired of the release, for whoever looks at it. */}}
{{- $name := include "nfs-storage.fullName" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "nfs-storage.metadata" (merge (dict "component" "hook" "name" (print $name "-desired")) $) | nindent 2 }}
{{ include "nfs-storage.hookInput" (merge (dict "digests" (dict) "rendering" (dict) "name" $name) $) }}
