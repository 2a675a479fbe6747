{{/* The hook Job that creates the missing generated keys. Helm does not own their Secrets, so they outlive an uninstall, as volumes do. */}}
<% from "shared/macros" import hook_job %>
<% from "shared/hooks" import object, passing_account %>
<% set events = "{{ $events }}" %>
{{- with .midships.generatedKeys }}
{{- $name := include "rocketmq.fullName" $ }}
{{- $exists := $.Release.IsUpgrade }}
{{- range . }}
{{- $exists = and $exists (lookup "v1" "Secret" $.Release.Namespace .) }}
{{- end }}
{{- $events := print "pre-install," (ternary "pre-upgrade," "" (not $exists)) "pre-rollback" }}
{{- $arguments := concat (list "make-password" "--keys" "--namespace" $.Release.Namespace "--cluster" $name) . }}
{{- /* Proxies and transfers reach every broker of shared name servers, so those releases start with one administrator. */}}
{{- $other := $.Values.nameServers.release }}
{{- $readable := list }}
{{- if and (eq $.Values.nameServers.source "Release") (eq (default $.Release.Namespace $other.namespace) $.Release.Namespace) $.midships.sharesKeys }}
{{- $shared := print (include "rocketmq.fullNameOf" $other.name) "-<< generatedKeys.administrator >>" }}
{{- $arguments = concat $arguments (list "--first-from" $shared) }}
{{- $readable = list $shared (first .) }}
{{- end }}
{{- with $ }}
<< passing_account("make-password", events, -5, "secrets", "create", readable="$readable") >>
---
apiVersion: batch/v1
kind: Job
<< object("make-password", events, "(ternary -2 -1 (empty $readable))", policy="before-hook-creation,hook-succeeded", job=true) >>
<< hook_job("", '{{ toJson $arguments | trimAll "[]" }}', "{{ $name }}-make-password") >>
{{- end }}
{{- end }}
