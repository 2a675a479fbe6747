{{- include "rabbitmq.prepare" . -}}
{{/* Helm renders deeper paths first, so sibling subcharts register their names before any of them checks for a rename. */}}
{{- include "rabbitmq.registerName" . }}
