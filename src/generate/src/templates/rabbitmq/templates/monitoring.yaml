{{/* Alert rules and the Grafana dashboard. */}}
{{- define "rabbitmq.alertParameters" -}}
{{- $nodes := int .Values.replicas }}
features:
  cluster: {{ gt $nodes 1 }}
  shovels: {{ has "rabbitmq_shovel_prometheus" .Values.plugins }}
sizes:
  serverCount: {{ $nodes }}
  reservedMebibytes: {{ include "rabbitmq.mebibytes" .Values.tuning.diskFreeLimit }}
  podCount: {{ $nodes }}
  memoryLimitMebibytes: {{ include "rabbitmq.mebibytes" .Values.server.resources.limits.memory }}
{{- end }}
<% include "shared/monitoring" %>
