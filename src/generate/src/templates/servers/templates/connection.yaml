{{/* The input of the connection Secret. The hook Jobs write that Secret, because a template cannot read the password. */}}
<% from "shared/macros" import metadata %>
<% from "shared/hooks" import object %>
{{/* The volume with the credentials of the application's user. Empty if the Secret holds the administrator's. */}}
{{- define "<< chart >>.connectionLogin" -}}
{{- if .Values.connectionSecret.enabled }}
<% if "connectionSecret.accountSecretName" in fields %>
{{- with .Values.connectionSecret.accountSecretName }}
secretName: {{ quote . }}
items: [{key: << accessKey >>, path: username}, {key: << secretKey >>, path: password}]
{{- end }}
<% else %>
{{- range .Values.<< "topology" if "topology.users" in fields else "authentication" >>.users }}
{{- if eq (toString .name) $.Values.connectionSecret.user }}
secretName: {{ quote .secretName }}
items: [{key: {{ .secretKey | default "<< passwordKey >>" | quote }}, path: password}]
{{- end }}
{{- end }}
<% endif %>
{{- end }}
{{- end }}
{{- define "<< chart >>.connection" -}}
<% set login = "/etc/midships-connection" %>
{{- $hasLogin := include "<< chart >>.connectionLogin" . }}
{{- $name := include "<< chart >>.fullName" . }}
{{- $domain := print .Release.Namespace ".svc"<% if "clusterDomain" in fields %> "." .Values.clusterDomain<% endif %> }}
{{- $isTls := .Values.tls.enforced }}
secret: {{ $name }}-connection
labels: {{ toJson .Values.commonLabels }}
{{- if .midships.isLive }}
earlyOwner: {{ $name }}-connection-owner
{{- end }}
<% include "parts/connection" %>
  tls: {{ quote $isTls }}
{{- end }}
{{- if .Values.connectionSecret.enabled }}
# Owns the Secret of the same name, so that Kubernetes deletes both together.
apiVersion: v1
kind: ConfigMap
<< metadata('{{ include "' ~ chart ~ '.fullName" $ }}-connection') >>
data:
  {{- (include "<< chart >>.connection" . | fromYaml).data | toYaml | nindent 2 }}
{{- if .midships.isLive }}
{{- $name := include "<< chart >>.fullName" . }}
---
# The pre-install Job creates this ConfigMap as the Secret's first owner, so that undoing a failed install deletes the Secret.
apiVersion: v1
kind: ConfigMap
<< object("connection-owner", "post-delete", 5, policy="before-hook-creation,hook-succeeded") >>
{{- end }}
{{- end }}
