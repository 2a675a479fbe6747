{{/* Refuses values before anything is installed; makes no object. */}}
{{- include "<< chart >>.refuseRename" . }}
<% if hasServers %>
<# Before the rules, which a new default can violate. #>
{{- include "<< chart >>.refuseNewDefaults" . }}
<% endif %>
{{- include "<< chart >>.refuse" . }}
{{- with .midships.refusal }}{{ fail . }}{{ end }}
