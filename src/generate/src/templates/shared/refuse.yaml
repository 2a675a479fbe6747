{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "<< chart >>.refuse" . }}
{{- include "<< chart >>.refuseRename" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
