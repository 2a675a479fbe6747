{{- include "rocketmq-topic-transfer.prepare" . -}}
{{/* What the hook program writes to: the journal, and who may act. */}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "rocketmq-topic-transfer.fullName" $ }}-journal
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq-topic-transfer.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "rocketmq-topic-transfer.fullName" $ }}-operations
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq-topic-transfer.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
