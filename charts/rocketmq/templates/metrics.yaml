{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* Where the metrics of brokers, controllers and proxies are: a headless Service, which leads nobody outside to them, and a
     ServiceMonitor for an operator of Prometheus. */}}
{{/* The annotations of pods that serve metrics, for those who look at pods. */}}
{{- define "rocketmq@0.8.0.scraped" }}
{{- if and .Values.metrics.enabled (not .Values.metrics.serviceMonitor.enabled) }}
prometheus.io/scrape: "true"
prometheus.io/port: "5557"
prometheus.io/path: /metrics
{{- end }}
{{- end }}
{{- if and .Values.metrics.enabled (or .Values.brokers.enabled .Values.proxy.enabled) }}
{{- $name := printf "%s-metrics" (include "rocketmq@0.8.0.fullName" .) }}
{{ include "rocketmq@0.8.0.metricsService" (merge (dict "target" (include "rocketmq@0.8.0.fullName" $) "name" $name) $) }}
{{- end }}
