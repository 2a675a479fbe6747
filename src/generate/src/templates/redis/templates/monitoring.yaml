{{/* Alert rules and the Grafana dashboard. */}}
{{- define "<< chart >>.alertParameters" -}}
<% if isCluster %>
{{- $replicas := int .Values.shards.replicasPerShard }}
{{- $servers := mul .Values.shards.count (add1 $replicas) }}
{{- $isStandby := eq (include "<< chart >>.siteRole" .) "Standby" }}
features:
  cluster: {{ not $isStandby }}
  feeder: {{ $isStandby }}
  links: {{ not $isStandby }}
  replicas: {{ and (gt $replicas 0) (not $isStandby) }}
sizes:
  replicaCount: {{ $replicas }}
  serverCount: {{ $servers }}
  podCount: {{ $servers }}
<% elif isSentinel %>
{{- $replicas := int .Values.servers.replicas }}
features:
  sentinel: true
  links: true
  standby: {{ eq (include "<< chart >>.siteRole" .) "Standby" }}
  # A standby has no master, and its Sentinels monitor nothing.
  failover: {{ ne (toString (get .Values "replication" | default (dict)).role) "Standby" }}
  replicas: {{ gt $replicas 0 }}
sizes:
  replicaCount: {{ $replicas }}
  serverCount: {{ add1 $replicas }}
  sentinelCount: {{ int .Values.sentinels.count }}
  podCount: {{ add 1 $replicas .Values.sentinels.count }}
<% else %>
features:
  links: true
  standby: {{ eq (include "<< chart >>.siteRole" .) "Standby" }}
sizes:
  serverCount: 1
  podCount: 1
<% endif %>
  memoryLimitMebibytes: {{ include "<< chart >>.mebibytes" .Values.server.resources.limits.memory }}
{{- end }}
<% include "shared/monitoring" %>
