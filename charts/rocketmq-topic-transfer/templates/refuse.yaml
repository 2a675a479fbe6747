{{- include "rocketmq-topic-transfer.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "rocketmq-topic-transfer.refuse" . }}
{{- include "rocketmq-topic-transfer.refuseRename" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
