{{- include "rocketmq.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "rocketmq.refuse" . }}
{{- include "rocketmq.refuseRename" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
