{{- include "nfs-storage.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "nfs-storage.refuse" . }}
{{- include "nfs-storage.refuseRename" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
