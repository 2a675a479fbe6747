{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "rabbitmq@0.8.0.refuse" . }}
{{- include "rabbitmq@0.8.0.refuseRename" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
