{{- include "rocketmq.prepare" . -}}
{{/* The account of name servers and brokers: without a token, since they never call Kubernetes. */}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "rocketmq.fullName" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
  {{- with include "rocketmq.serviceAccountAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- if and $.Values.serviceAccount.create (not (eq $.Values.serviceAccount.name "" (include "rocketmq.fullName" $))) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $.Values.serviceAccount.name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
  {{- with include "rocketmq.serviceAccountAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
