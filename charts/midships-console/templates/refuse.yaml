{{- include "midships-console.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "midships-console.refuse" . }}
{{- include "midships-console.refuseRename" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
