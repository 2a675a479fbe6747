{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* A headless Service and an optional ServiceMonitor for the Prometheus plugin. */}}
{{- define "rabbitmq@0.8.0.scrapeAnnotations" }}
{{- if and .Values.metrics.enabled (not .Values.metrics.serviceMonitor.enabled) }}
prometheus.io/scrape: "true"
prometheus.io/port: "15692"
prometheus.io/path: /metrics
{{- end }}
{{- end }}
{{- if .Values.metrics.enabled }}
{{- $name := printf "%s-metrics" (include "rabbitmq@0.8.0.fullName" .) }}
{{ include "rabbitmq@0.8.0.metricsService" (merge (dict "target" (include "rabbitmq@0.8.0.fullName" $) "name" $name) $) }}
{{- end }}
