{{- include "rocketmq.prepare" . -}}
{{/* The input of the connection Secret. The hook Jobs write that Secret, because a template cannot read the password. */}}
{{- define "rocketmq.connection" -}}
{{- $name := include "rocketmq.fullName" . }}
{{- $domain := print .Release.Namespace ".svc" "." .Values.clusterDomain }}
{{- $isTls := .Values.tls.enforced }}
secret: {{ $name }}-connection
labels: {{ toJson .Values.commonLabels }}
{{- $list := include "rocketmq.nameServerList" . }}
{{- $first := splitList ";" $list | first | splitList ":" }}
{{- if .Values.accessControl.secretName }}
files: {username: accessKey, password: secretKey}
{{- end }}
data:
  host: {{ eq .Values.nameServers.source "Own" | ternary (print $name "-name-server." $domain) (first $first) | quote }}
  port: {{ last $first | quote }}
  uri: {{ quote $list }}
  {{- if .Values.proxy.enabled }}
  proxy: {{ include "rocketmq.proxyHost" . }}:8081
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
  name: {{ include "rocketmq.fullName" $ }}-connection
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{- (include "rocketmq.connection" . | fromYaml).data | toYaml | nindent 2 }}
{{- end }}
