{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* The input of the connection Secret. The hook Jobs write that Secret, because a template cannot read the password. */}}
{{/* The volume with the credentials of the application's user. Empty if the Secret holds the administrator's. */}}
{{- define "rocketmq@0.8.0.connectionLogin" -}}
{{- if .Values.connectionSecret.enabled }}
{{- with .Values.connectionSecret.accountSecretName }}
secretName: {{ quote . }}
items: [{key: accessKey, path: username}, {key: secretKey, path: password}]
{{- end }}
{{- end }}
{{- end }}
{{- define "rocketmq@0.8.0.connection" -}}
{{- $hasLogin := include "rocketmq@0.8.0.connectionLogin" . }}
{{- $name := include "rocketmq@0.8.0.fullName" . }}
{{- $domain := print .Release.Namespace ".svc" "." .Values.clusterDomain }}
{{- $isTls := .Values.tls.enforced }}
secret: {{ $name }}-connection
labels: {{ toJson .Values.commonLabels }}
{{- if .midships.isLive }}
earlyOwner: {{ $name }}-connection-owner
{{- end }}
{{- $list := include "rocketmq@0.8.0.nameServerList" . }}
{{- $first := splitList ";" $list | first | splitList ":" }}
{{- if $hasLogin }}
files: {username: /etc/midships-connection/username, password: /etc/midships-connection/password}
{{- else if and .Values.accessControl.secretName (or .Values.brokers.enabled (not .Values.connectionSecret.generateUser)) }}
files: {username: accessKey, password: secretKey}
{{- end }}
data:
  host: {{ eq .Values.nameServers.source "Own" | ternary (print $name "-name-server." $domain) (first $first) | quote }}
  port: {{ last $first | quote }}
  uri: {{ quote $list }}
  nameServerUrls: {{ print "http://" (replace ";" ";http://" $list) | quote }}
  {{- if .Values.proxy.enabled }}
  proxy: {{ include "rocketmq@0.8.0.proxyHost" . }}:8081
  {{- end }}
  tls: {{ quote $isTls }}
{{- end }}
{{- if .Values.connectionSecret.enabled }}
# Owns the Secret of the same name, so that Kubernetes deletes both together.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (print (include "rocketmq@0.8.0.fullName" $) "-connection")) $) | nindent 2 }}
data:
  {{- (include "rocketmq@0.8.0.connection" . | fromYaml).data | toYaml | nindent 2 }}
{{- if .midships.isLive }}
{{- $name := include "rocketmq@0.8.0.fullName" . }}
---
# The pre-install Job creates this ConfigMap as the Secret's first owner, so that undoing a failed install deletes the Secret.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-connection-owner") "isTemporary" true "weight" 5) $) | nindent 2 }}
{{- end }}
{{- end }}
