{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* Helm renders deeper paths first, so subcharts up to two levels apart register their names before any checks for a rename. */}}
{{- include "rabbitmq@0.8.0.registerName" . }}
