{{/* Alert rules and the Grafana dashboard. */}}
{{- define "rabbitmq.alertParameters" -}}
{{- $nodes := int .Values.replicas }}
features:
  cluster: {{ gt $nodes 1 }}
sizes:
  serverCount: {{ $nodes }}
  podCount: {{ $nodes }}
  memoryLimitMebibytes: {{ include "rabbitmq.mebibytes" .Values.server.resources.limits.memory }}
{{- end }}
<% include "shared/monitoring" %>
