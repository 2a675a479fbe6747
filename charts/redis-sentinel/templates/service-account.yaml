{{- include "redis-sentinel.prepare" . -}}
{{/* The account of the server: without a token, since it never calls Kubernetes. */}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "redis-sentinel.fullName" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
  {{- with include "redis-sentinel.serviceAccountAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- if and $.Values.serviceAccount.create (not (eq $.Values.serviceAccount.name "" (include "redis-sentinel.fullName" $))) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $.Values.serviceAccount.name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
  {{- with include "redis-sentinel.serviceAccountAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
