{{- include "midships-console@0.8.0.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "midships-console@0.8.0.refuseRename" . }}
{{- include "midships-console@0.8.0.refuse" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
