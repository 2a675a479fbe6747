{{- include "redis.prepare" . -}}
{{/* The input of the connection Secret. The hook Jobs write that Secret, because a template cannot read the password. */}}
{{- define "redis.connection" -}}
{{- $name := include "redis.fullName" . }}
{{- $domain := print .Release.Namespace ".svc" }}
{{- $isTls := .Values.tls.enforced }}
secret: {{ $name }}-connection
labels: {{ toJson .Values.commonLabels }}
{{- $hasPassword := include "redis.passwordSecret" . }}
{{- $scheme := ternary "rediss" "redis" $isTls }}
{{- $port := ternary 6380 6379 $isTls }}
{{- if $hasPassword }}
files: {password: password}
{{- end }}
scheme: {{ $scheme }}
data:
  host: {{ $name }}.{{ $domain }}
  port: {{ quote $port }}
  {{- if and $hasPassword (include "redis.implied" . | fromYaml).hasUsers }}
  username: default
  {{- end }}
{{- end }}
{{- if .Values.connectionSecret.enabled }}
{{- if or .midships.hasOldValues (hasPrefix "0.1." (toString .Values.hook.image.tag)) }}
{{- fail "connectionSecret.enabled: the hook image of version 0.1 cannot write this Secret. Upgrade with --reset-then-reuse-values, and remove hook.image.tag if you set it." }}
{{- end }}
# Owns the Secret of the same name, so that Kubernetes deletes both together.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "redis.fullName" $ }}-connection
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{- (include "redis.connection" . | fromYaml).data | toYaml | nindent 2 }}
{{- end }}
