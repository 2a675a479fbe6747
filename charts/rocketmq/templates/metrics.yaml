{{- include "rocketmq.prepare" . -}}
{{/* Where the metrics of brokers, controllers and proxies are: a headless Service, which leads nobody outside to them, and a
     ServiceMonitor for an operator of Prometheus. */}}
{{/* The annotations of pods that serve metrics, for those who look at pods. */}}
{{- define "rocketmq.scraped" }}
{{- if and .Values.metrics.enabled (not .Values.metrics.serviceMonitor.enabled) }}
prometheus.io/scrape: "true"
prometheus.io/port: "5557"
prometheus.io/path: /metrics
{{- end }}
{{- end }}
{{- if and .Values.metrics.enabled (or .Values.brokers.enabled .Values.proxy.enabled) }}
{{- $name := printf "%s-metrics" (include "rocketmq.fullName" .) }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/metrics: {{ include "rocketmq.fullName" $ }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  clusterIP: None
  selector:
    midships/metrics: {{ include "rocketmq.fullName" . }}
  ports:
    - name: metrics
      port: 5557
      targetPort: 5557
{{- if .Values.metrics.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (dict) .Values.metrics.serviceMonitor.labels (include "rocketmq.labels" . | fromYaml) | toYaml | nindent 4 }}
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
      midships/metrics: {{ include "rocketmq.fullName" . }}
{{- end }}
{{- end }}
