{{- include "rabbitmq.prepare" . -}}
{{/* The input of the connection Secret. The hook Jobs write that Secret, because a template cannot read the password. */}}
{{- define "rabbitmq.connection" -}}
{{- $name := include "rabbitmq.fullName" . }}
{{- $domain := print .Release.Namespace ".svc" "." .Values.clusterDomain }}
{{- $isTls := .Values.tls.enforced }}
secret: {{ $name }}-connection
labels: {{ toJson .Values.commonLabels }}
scheme: {{ ternary "amqps" "amqp" $isTls }}
path: /%2F
files: {password: password}
data:
  host: {{ $name }}.{{ $domain }}
  port: {{ ternary 5671 5672 $isTls | quote }}
  username: {{ quote .Values.authentication.username }}
{{- end }}
{{- if .Values.connectionSecret.enabled }}
{{- if or .midships.hasOldValues (hasPrefix "0.1." (toString .Values.hook.image.tag)) }}
{{- fail "connectionSecret.enabled: the hook image of version 0.1 cannot write this Secret. Upgrade with --reset-then-reuse-values, and remove hook.image.tag if you set it." }}
{{- end }}
# Owns the Secret of the same name, so that Kubernetes deletes both together.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "rabbitmq.fullName" $ }}-connection
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{- (include "rabbitmq.connection" . | fromYaml).data | toYaml | nindent 2 }}
{{- end }}
