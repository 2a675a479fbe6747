<% from "shared/macros" import hook_job %>
<% from "shared/hooks" import object %>
<% from "shared/hooks" import init_password, passing_account %>
{{/* The hook Job that makes the password, unless it is there: who renders the chart again and again would have another one each time.
     It and what it needs are gone when it has succeeded; the Secret stays, as volumes do. */}}
{{- if eq .Values.authentication.source "Generated" }}
{{- $name := include "<< chart >>.fullName" . }}
{{- $exists := and .Release.IsUpgrade (lookup "v1" "Secret" .Release.Namespace (print $name "-password")) }}
<% set events = "{{ $events }}" %>
<% set gone = "before-hook-creation,hook-succeeded" %>
{{- $events := print (ternary "pre-install," "" (not $.midships.initsPassword)) (ternary "pre-upgrade," "" (not $exists)) "pre-rollback" }}
<< passing_account("make-password", events, -5, "secrets", "create") >>
---
apiVersion: batch/v1
kind: Job
<< object("make-password", events, -2, policy=gone, job=true) >>
<< hook_job("", "make-password, {{ $name }}-password, --namespace, {{ .Release.Namespace | quote }}, --cluster, {{ $name }}", "{{ $name }}-make-password") >>
<< init_password('(list (print $name "-password"))') >>
{{- end }}
