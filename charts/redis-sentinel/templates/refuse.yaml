{{- include "redis-sentinel.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "redis-sentinel.refuse" . }}
{{- include "redis-sentinel.refuseRename" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
