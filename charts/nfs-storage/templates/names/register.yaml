{{- include "nfs-storage.prepare" . -}}
{{/* Helm renders deeper paths first, so sibling subcharts register their names before any of them checks for a rename. */}}
{{- include "nfs-storage.registerName" . }}
