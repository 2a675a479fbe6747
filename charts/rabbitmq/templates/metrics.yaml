{{- include "rabbitmq.prepare" . -}}
{{/* A headless Service and an optional ServiceMonitor for the Prometheus plugin. */}}
{{- define "rabbitmq.scrapeAnnotations" }}
{{- if and .Values.metrics.enabled (not .Values.metrics.serviceMonitor.enabled) }}
prometheus.io/scrape: "true"
prometheus.io/port: "15692"
prometheus.io/path: /metrics
{{- end }}
{{- end }}
{{- if .Values.metrics.enabled }}
{{- $name := printf "%s-metrics" (include "rabbitmq.fullName" .) }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/metrics: {{ include "rabbitmq.fullName" $ }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  clusterIP: None
  selector:
    midships/metrics: {{ include "rabbitmq.fullName" . }}
  ports:
    - name: metrics
      port: 15692
      targetPort: 15692
{{- if .Values.metrics.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (dict) .Values.metrics.serviceMonitor.labels (include "rabbitmq.labels" . | fromYaml) | toYaml | nindent 4 }}
  {{- with .Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  endpoints:
    - port: metrics
      interval: {{ int .Values.metrics.serviceMonitor.intervalSeconds }}s
  selector:
    matchLabels:
      midships/metrics: {{ include "rabbitmq.fullName" . }}
{{- end }}
{{- end }}
