{{- include "nfs-storage@0.8.0.prepare" . -}}
{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "nfs-storage@0.8.0.refuseRename" . }}
{{- include "nfs-storage@0.8.0.refuse" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
