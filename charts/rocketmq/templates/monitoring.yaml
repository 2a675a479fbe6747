{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* Alert rules and the Grafana dashboard. */}}
{{- define "rocketmq@0.8.0.alertParameters" -}}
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
  fixedReplicaOrdinal: {{ ternary 1 0 (and (gt $controllers 0) (not (include "rocketmq@0.8.0.numbersBrokers" .))) }}
  serverCount: {{ $brokers }}
  nameServerCount: {{ $nameServers }}
  controllerCount: {{ $controllers }}
  proxyCount: {{ $proxies }}
  {{- $full := ternary (get .Values.brokers.configuration "diskSpaceWarningLevelRatio") "" .Values.brokers.enabled }}
  reservedPercent: {{ sub 100 (int $full | default 90 | min 90) }}
  podCount: {{ add $brokers $nameServers $controllers $proxies }}
  memoryLimitMebibytes: {{ ternary (include "rocketmq@0.8.0.mebibytes" .Values.brokers.resources.limits.memory) 0 .Values.brokers.enabled }}
{{- end }}

{{/* Prometheus expands labels and annotations as templates. Escapes a map's values so that they stay text. */}}
{{- define "rocketmq@0.8.0.alertText" -}}
{{- $escaped := dict }}
{{- range $key, $text := . }}
{{- $_ := set $escaped $key (replace "{{" `{{ "{{" }}` $text) }}
{{- end }}
{{- toJson $escaped }}
{{- end }}

{{/* The release's Prometheus rule file. */}}
{{- define "rocketmq@0.8.0.alertRules" -}}
{{- $alerts := .Values.alerts }}
{{- $name := include "rocketmq@0.8.0.fullName" . }}
{{- $parameters := include "rocketmq@0.8.0.alertParameters" . | fromYaml }}
{{- $backup := get .Values "backup" | default (dict) }}
{{- $features := set $parameters.features "backup" (and $backup.enabled $backup.schedule) }}
{{- $_ := set $features "recorder" (and $backup.enabled (dig "continuous" "enabled" false $backup)) }}
{{- $_ := set $features "certificate" (include "rocketmq@0.8.0.watchesCertificate" .) }}
{{- $text := .Files.Get "monitoring/alert-templates.json" | replace "@namespace@" .Release.Namespace | replace "@fullName@" $name }}
{{- range $key, $number := merge (dict) $parameters.sizes $alerts.thresholds (dict "reservedPercent" 0 "reservedMebibytes" 0) }}
{{- $text = replace (print "@" $key "@") (int64 $number | toString) $text }}
{{- end }}
{{- $catalog := fromJson $text }}
{{- $scope := dict "namespace" .Release.Namespace "release" .Release.Name "chart" "rocketmq" "midships_cluster" $name }}
{{- $labels := include "rocketmq@0.8.0.alertText" $alerts.labels | fromJson }}
{{- $annotations := include "rocketmq@0.8.0.alertText" $alerts.annotations | fromJson }}
{{- $runbook := (include "rocketmq@0.8.0.alertText" (dict "url" $alerts.runbookUrl) | fromJson).url }}
groups:
  - name: {{ print .Release.Namespace "/" $name | quote }}
    rules:
      - record: {{ $catalog.record }}
        expr: vector({{ int $parameters.sizes.podCount }})
        labels:
          {{- toYaml $scope | nindent 10 }}
      {{- range $catalog.alerts }}
      {{- if and (not $.Values.stopped) (or (not .requires) (get $features .requires)) (not (has .name $alerts.disabled)) }}
      - alert: {{ .name }}
        expr: {{ squote .expr }}
        for: {{ get $alerts.durations .name | default .for }}
        labels:
          {{- range $key, $value := merge (dict "severity" (get $alerts.severities .name | default .severity)) $scope $labels }}
          {{ quote $key }}: {{ quote $value }}
          {{- end }}
        annotations:
          {{- range $key, $value := merge (dict) $annotations (pick . "summary" "description") (dict "runbook_url" (print $runbook "#" .anchor)) }}
          {{ quote $key }}: {{ quote $value }}
          {{- end }}
      {{- end }}
      {{- end }}
{{- end }}

{{- $name := include "rocketmq@0.8.0.fullName" . }}
{{- if .Values.alerts.enabled }}
{{- $operator := eq .Values.alerts.format "PrometheusRule" }}
---
# The post-upgrade Job records its success here, for the alert HooksSkipped.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-synced
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- mergeOverwrite (include "rocketmq@0.8.0.labels" $ | fromYaml) (dict) | toYaml | nindent 4 }}
  {{- with merge (dict) (dict) $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: {{ ternary "monitoring.coreos.com/v1" "v1" $operator }}
kind: {{ .Values.alerts.format }}
metadata:
  name: {{ $name }}-alerts
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- mergeOverwrite (include "rocketmq@0.8.0.labels" $ | fromYaml) .Values.alerts.resourceLabels | toYaml | nindent 4 }}
  {{- with merge (dict) (dict) $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- if $operator }}
spec:
  {{- include "rocketmq@0.8.0.alertRules" . | trim | nindent 2 }}
{{- else }}
data:
  {{ .Release.Namespace }}_{{ $name }}.rules.yaml: |
    {{- include "rocketmq@0.8.0.alertRules" . | trim | nindent 4 }}
{{- end }}
{{- end }}
{{- if .Values.grafanaDashboard.enabled }}
{{- /* Grafana does not provision dashboards that share a UID or a title, so each release gets its own. */}}
{{- $id := print .Release.Namespace "/" $name }}
{{- $dashboard := .Files.Get "monitoring/dashboard.json" | fromJson }}
{{- $_ := set $dashboard "uid" (print $dashboard.uid "-" (sha256sum $id | trunc 16)) }}
{{- $_ := set $dashboard "title" (replace "midships" $id $dashboard.title) }}
{{- range $variable := $dashboard.templating.list }}
{{- with get (dict "namespace" $.Release.Namespace "release" $name) $variable.name }}
{{- $_ := set $variable "current" (dict "text" . "value" .) }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-grafana
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- mergeOverwrite (include "rocketmq@0.8.0.labels" $ | fromYaml) (dict "grafana_dashboard" "1") .Values.grafanaDashboard.labels | toYaml | nindent 4 }}
  {{- with merge (dict) .Values.grafanaDashboard.annotations $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{ .Release.Namespace }}_{{ $name }}.json: |
    {{- toRawJson $dashboard | nindent 4 }}
{{- end }}
