{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "rabbitmq@0.8.0.refuseRename" . }}
{{- include "rabbitmq@0.8.0.refuseNewDefaults" . }}
{{- include "rabbitmq@0.8.0.refuse" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
