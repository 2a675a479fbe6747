{{- include "redis.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "redis.refuse" . }}
{{- include "redis.refuseRename" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
