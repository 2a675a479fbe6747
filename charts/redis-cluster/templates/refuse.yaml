{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "redis-cluster@0.8.0.refuseRename" . }}
{{- include "redis-cluster@0.8.0.refuseNewDefaults" . }}
{{- include "redis-cluster@0.8.0.refuse" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
