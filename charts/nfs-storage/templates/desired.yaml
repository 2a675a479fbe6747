{{- include "nfs-storage@0.8.0.prepare" . -}}
{{/* What is desired of the release, for whoever looks at it. */}}
{{- $name := include "nfs-storage@0.8.0.fullName" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "nfs-storage@0.8.0.metadata" (merge (dict "component" "hook" "name" (print $name "-desired")) $) | nindent 2 }}
{{ include "nfs-storage@0.8.0.hookInput" (merge (dict "digests" (dict) "rendering" (dict) "name" $name) $) }}
