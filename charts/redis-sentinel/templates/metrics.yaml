{{- include "redis-sentinel.prepare" . -}}
{{/* Where the metrics are: a headless Service, which leads nobody outside to them, and a ServiceMonitor for an operator of
     Prometheus. */}}
{{/* The annotations of a pod that serves metrics, for those who look at pods. */}}
{{- define "redis-sentinel.scraped" }}
{{- if and .Values.metrics.enabled (not .Values.metrics.serviceMonitor.enabled) }}
prometheus.io/scrape: "true"
prometheus.io/port: "9121"
prometheus.io/path: /metrics
{{- end }}
{{- end }}
{{- if .Values.metrics.enabled }}
{{- $name := printf "%s-metrics" (include "redis-sentinel.fullName" .) }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/metrics: {{ include "redis-sentinel.fullName" $ }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  clusterIP: None
  selector:
    midships/metrics: {{ include "redis-sentinel.fullName" . }}
  ports:
    - name: metrics
      port: 9121
      targetPort: 9121
{{- if .Values.metrics.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (dict) .Values.metrics.serviceMonitor.labels (include "redis-sentinel.labels" . | fromYaml) | toYaml | nindent 4 }}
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
      midships/metrics: {{ include "redis-sentinel.fullName" . }}
{{- end }}
{{- end }}
