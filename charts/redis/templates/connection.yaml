{{- include "redis@0.8.0.prepare" . -}}
{{/* The input of the connection Secret. The hook Jobs write that Secret, because a template cannot read the password. */}}
{{/* The volume with the credentials of the application's user. Empty if the Secret holds the administrator's. */}}
{{- define "redis@0.8.0.connectionLogin" -}}
{{- if .Values.connectionSecret.enabled }}
{{- range .Values.authentication.users }}
{{- if eq (toString .name) $.Values.connectionSecret.user }}
secretName: {{ quote .secretName }}
items: [{key: {{ .secretKey | default "password" | quote }}, path: password}]
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- define "redis@0.8.0.connection" -}}
{{- $hasLogin := include "redis@0.8.0.connectionLogin" . }}
{{- $name := include "redis@0.8.0.fullName" . }}
{{- $domain := print .Release.Namespace ".svc" }}
{{- $isTls := .Values.tls.enforced }}
secret: {{ $name }}-connection
labels: {{ toJson .Values.commonLabels }}
{{- if .midships.isLive }}
earlyOwner: {{ $name }}-connection-owner
{{- end }}
{{- $hasPassword := include "redis@0.8.0.passwordSecret" . }}
{{- $scheme := ternary "rediss" "redis" $isTls }}
{{- $port := ternary 6380 6379 $isTls }}
{{- if $hasLogin }}
files: {password: /etc/midships-connection/password}
{{- else if $hasPassword }}
files: {password: password}
{{- end }}
scheme: {{ $scheme }}
data:
  host: {{ $name }}.{{ $domain }}
  port: {{ quote $port }}
  {{- if $hasLogin }}
  username: {{ quote .Values.connectionSecret.user }}
  {{- else if and $hasPassword (include "redis@0.8.0.implied" . | fromYaml).hasUsers }}
  username: default
  {{- end }}
  tls: {{ quote $isTls }}
{{- end }}
{{- if .Values.connectionSecret.enabled }}
# Owns the Secret of the same name, so that Kubernetes deletes both together.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis@0.8.0.metadata" (merge (dict "name" (print (include "redis@0.8.0.fullName" $) "-connection")) $) | nindent 2 }}
data:
  {{- (include "redis@0.8.0.connection" . | fromYaml).data | toYaml | nindent 2 }}
{{- if .midships.isLive }}
{{- $name := include "redis@0.8.0.fullName" . }}
---
# The pre-install Job creates this ConfigMap as the Secret's first owner, so that undoing a failed install deletes the Secret.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis@0.8.0.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-connection-owner") "isTemporary" true "weight" 5) $) | nindent 2 }}
{{- end }}
{{- end }}
