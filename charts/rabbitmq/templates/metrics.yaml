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
{{ include "rabbitmq.metricsService" (merge (dict "target" (include "rabbitmq.fullName" $) "name" $name) $) }}
{{- end }}
