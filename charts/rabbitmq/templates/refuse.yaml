{{- include "rabbitmq.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "rabbitmq.refuse" . }}
{{- include "rabbitmq.refuseRename" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
