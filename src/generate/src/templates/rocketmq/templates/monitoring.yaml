{{/* Alert rules and the Grafana dashboard. */}}
{{- define "rocketmq.alertParameters" -}}
{{- $groups := ternary (int .Values.brokers.groups) 0 .Values.brokers.enabled }}
{{- $brokers := mul $groups (add1 .Values.brokers.replicasPerGroup) }}
{{- $nameServers := ternary 0 (int .Values.nameServers.count) (has .Values.nameServers.source (list "Addresses" "Release")) }}
{{- $controllers := ternary (int .Values.controllers.count) 0 (and .Values.brokers.enabled .Values.controllers.enabled) }}
{{- $proxies := ternary (int .Values.proxy.replicas) 0 .Values.proxy.enabled }}
features:
  brokers: {{ gt $brokers 0 }}
  replicas: {{ gt $brokers $groups }}
  nameServers: {{ gt $nameServers 0 }}
  controllers: {{ gt $controllers 0 }}
  proxies: {{ gt $proxies 0 }}
sizes:
  groupCount: {{ $groups }}
  {{- /* Alerts about masters skip the pods that can only be replicas. Any pod can be elected, and none has the ordinal 1. */}}
  fixedReplicaOrdinal: {{ ternary 1 0 (and (gt $controllers 0) (not (include "rocketmq.numbersBrokers" .))) }}
  serverCount: {{ $brokers }}
  nameServerCount: {{ $nameServers }}
  controllerCount: {{ $controllers }}
  proxyCount: {{ $proxies }}
  {{- $full := ternary (get .Values.brokers.configuration "diskSpaceWarningLevelRatio") "" .Values.brokers.enabled }}
  reservedPercent: {{ sub 100 (int $full | default 90 | min 90) }}
  podCount: {{ add $brokers $nameServers $controllers $proxies }}
  memoryLimitMebibytes: {{ ternary (include "rocketmq.mebibytes" .Values.brokers.resources.limits.memory) 0 .Values.brokers.enabled }}
{{- end }}
<% include "shared/monitoring" %>
