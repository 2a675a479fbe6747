{{- include "redis-restore.prepare" . -}}
{{/* Helm renders deeper paths first, so sibling subcharts register their names before any of them checks for a rename. */}}
{{- include "redis-restore.registerName" . }}
