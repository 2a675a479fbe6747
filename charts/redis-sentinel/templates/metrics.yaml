{{- include "redis-sentinel@0.8.0.prepare" . -}}
{{/* Where the metrics are: a headless Service, which leads nobody outside to them, and a ServiceMonitor for an operator of
     Prometheus. */}}
{{/* The annotations of a pod that serves metrics, for those who look at pods. */}}
{{- define "redis-sentinel@0.8.0.scraped" }}
{{- if and .Values.metrics.enabled (not .Values.metrics.serviceMonitor.enabled) }}
prometheus.io/scrape: "true"
prometheus.io/port: "9121"
prometheus.io/path: /metrics
{{- end }}
{{- end }}
{{- if .Values.metrics.enabled }}
{{- $name := printf "%s-metrics" (include "redis-sentinel@0.8.0.fullName" .) }}
{{ include "redis-sentinel@0.8.0.metricsService" (merge (dict "target" (include "redis-sentinel@0.8.0.fullName" $) "name" $name) $) }}
{{- end }}
