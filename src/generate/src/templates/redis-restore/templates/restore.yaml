{{/* The Job that restores the backup. It holds the target's lease, so that no upgrade runs at the same time. */}}
<% from "shared/backup" import account, hook, store_job %>
<% from "shared/macros" import metadata %>
<< store_job() >>
{{- $name := include "<< chart >>.fullName" . }}
{{- $load := dict "root" $ "command" "restore" "account" (print $name "-run") "desired" (print $name "-desired") "location" .Values.source "identity" .Values.identitySecretName }}
{{- if .Values.liveSource.enabled }}
{{- $load = set (omit $load "identity") "location" (dict "type" "EmptyDir") }}
{{- end }}
{{- $job := include "<< chart >>.storeJob" $load | fromYaml }}
{{- /* The target's network policy admits pods with its own label. */}}
{{- $_ := set $job.template.metadata.labels "midships/cluster" .Values.target }}
<< account("{{ $name }}-run", "{{ .Values.target }}", true, "{{ $name }}-journal") >>
<< hook("run", "post-install,post-upgrade", 1, "toYaml $job") >>
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata("{{ $name }}") >>
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: << chart >>
      midships/cluster: {{ .Values.target | quote }}
  policyTypes:
    - Ingress
