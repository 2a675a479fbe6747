{{/* A headless Service and an optional ServiceMonitor for the Prometheus plugin. */}}
<% from "shared/macros" import metrics, scraped %>
{{- define "rabbitmq.scrapeAnnotations" }}
{{- if and .Values.metrics.enabled (not .Values.metrics.serviceMonitor.enabled) }}
<< scraped() >>
{{- end }}
{{- end }}
{{- if .Values.metrics.enabled }}
<< metrics() >>
{{- end }}
