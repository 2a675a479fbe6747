{{- include "redis-cluster.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "redis-cluster.refuse" . }}
{{- include "redis-cluster.refuseRename" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
