{{- include "redis-restore.prepare" . -}}
{{/* What the hook program writes to: the journal, and who may act. */}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "redis-restore.fullName" $ }}-journal
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-restore.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "redis-restore.fullName" $ }}-operations
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-restore.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
