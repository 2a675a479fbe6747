{{/* Names, labels and durations that several templates share. */}}

<% include "shared/names" %>
{{/* Seconds that the Job may run. */}}
{{- define "<< chart >>.deadlineSeconds" -}}
{{ int .Values.hook.deadlineSeconds | default 3600 }}
{{- end }}

{{/* The Secret with the target's password. The generated one does not exist if the target has no password. */}}
{{- define "<< chart >>.passwordSecret" -}}
{{ .Values.authentication.secretName | default (print .Values.target "-password") }}
{{- end }}

<% from "shared/redis-standby" import source_secrets %>
<< source_secrets("liveSource", "liveSource.tlsSecretName") >>
