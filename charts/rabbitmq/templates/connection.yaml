{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* The input of the connection Secret. The hook Jobs write that Secret, because a template cannot read the password. */}}
{{/* The volume with the credentials of the application's user. Empty if the Secret holds the administrator's. */}}
{{- define "rabbitmq@0.8.0.connectionLogin" -}}
{{- if .Values.connectionSecret.enabled }}
{{- range .Values.topology.users }}
{{- if eq (toString .name) $.Values.connectionSecret.user }}
secretName: {{ quote .secretName }}
items: [{key: {{ .secretKey | default "password" | quote }}, path: password}]
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- define "rabbitmq@0.8.0.connection" -}}
{{- $hasLogin := include "rabbitmq@0.8.0.connectionLogin" . }}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
{{- $domain := print .Release.Namespace ".svc" "." .Values.clusterDomain }}
{{- $isTls := .Values.tls.enforced }}
secret: {{ $name }}-connection
labels: {{ toJson .Values.commonLabels }}
{{- if .midships.isLive }}
earlyOwner: {{ $name }}-connection-owner
{{- end }}
scheme: {{ ternary "amqps" "amqp" $isTls }}
{{- $vhosts := list }}
{{- range .Values.topology.permissions }}
{{- if and $hasLogin (eq (toString .user) $.Values.connectionSecret.user) }}
{{- $vhosts = append $vhosts (.vhost | default "/" | toString) }}
{{- end }}
{{- end }}
{{- $vhost := first $vhosts | default "/" }}
path: {{ print "/" (urlquery $vhost | replace "+" "%20") | quote }}
files: {password: {{ if $hasLogin }}/etc/midships-connection/{{ end }}password}
data:
  host: {{ $name }}.{{ $domain }}
  port: {{ ternary 5671 5672 $isTls | quote }}
  username: {{ .Values.connectionSecret.user | default .Values.authentication.username | quote }}
  {{- if $hasLogin }}
  vhost: {{ quote $vhost }}
  {{- end }}
  tls: {{ quote $isTls }}
{{- end }}
{{- if .Values.connectionSecret.enabled }}
# Owns the Secret of the same name, so that Kubernetes deletes both together.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "name" (print (include "rabbitmq@0.8.0.fullName" $) "-connection")) $) | nindent 2 }}
data:
  {{- (include "rabbitmq@0.8.0.connection" . | fromYaml).data | toYaml | nindent 2 }}
{{- if .midships.isLive }}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
---
# The pre-install Job creates this ConfigMap as the Secret's first owner, so that undoing a failed install deletes the Secret.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rabbitmq@0.8.0.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-connection-owner") "isTemporary" true "weight" 5) $) | nindent 2 }}
{{- end }}
{{- end }}
