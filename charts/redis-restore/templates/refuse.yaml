{{- include "redis-restore.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "redis-restore.refuse" . }}
{{- include "redis-restore.refuseRename" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
