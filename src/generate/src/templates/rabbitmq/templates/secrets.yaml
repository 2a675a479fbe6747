{{/* The hook Job that creates the missing generated Secrets. Random values in a template would change with every GitOps render. */}}
<% from "shared/macros" import hook_job %>
<% from "shared/hooks" import init_password, object, passing_account %>
<% set events = "{{ $events }}" %>
<% set options = "--namespace, {{ $.Release.Namespace | quote }}, --cluster, {{ $name }}" %>
{{- $name := include "rabbitmq.fullName" . }}
{{- $exists := .Release.IsUpgrade }}
{{- $secrets := include "rabbitmq.generatedSecrets" . | fromJsonArray }}
{{- range $secrets }}
{{- $exists = and $exists (lookup "v1" "Secret" $.Release.Namespace .) }}
{{- end }}
{{- $events := print (ternary "pre-install," "" (not $.midships.initsPassword)) (ternary "pre-upgrade," "" (not $exists)) "pre-rollback" }}
<< passing_account("make-password", events, -5, "secrets", "create") >>
---
apiVersion: batch/v1
kind: Job
<< object("make-password", events, -2, policy="before-hook-creation,hook-succeeded", job=true) >>
<< hook_job("", 'make-password, {{ join ", " $secrets }}, ' ~ options, "{{ $name }}-make-password") >>
<< init_password("$secrets") >>
