{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/* Alert rules and the Grafana dashboard. */}}
{{- define "redis-cluster@0.8.0.alertParameters" -}}
{{- $replicas := int .Values.shards.replicasPerShard }}
{{- $servers := mul .Values.shards.count (add1 $replicas) }}
{{- $isStandby := eq (include "redis-cluster@0.8.0.siteRole" .) "Standby" }}
features:
  cluster: {{ not $isStandby }}
  feeder: {{ $isStandby }}
  links: {{ not $isStandby }}
  replicas: {{ and (gt $replicas 0) (not $isStandby) }}
sizes:
  replicaCount: {{ $replicas }}
  serverCount: {{ $servers }}
  podCount: {{ $servers }}
  memoryLimitMebibytes: {{ include "redis-cluster@0.8.0.mebibytes" .Values.server.resources.limits.memory }}
{{- end }}

{{/* Prometheus expands labels and annotations as templates. Escapes a map's values so that they stay text. */}}
{{- define "redis-cluster@0.8.0.alertText" -}}
{{- $escaped := dict }}
{{- range $key, $text := . }}
{{- $_ := set $escaped $key (replace "{{" `{{ "{{" }}` $text) }}
{{- end }}
{{- toJson $escaped }}
{{- end }}

{{/* The release's Prometheus rule file. */}}
{{- define "redis-cluster@0.8.0.alertRules" -}}
{{- $alerts := .Values.alerts }}
{{- $name := include "redis-cluster@0.8.0.fullName" . }}
{{- $parameters := include "redis-cluster@0.8.0.alertParameters" . | fromYaml }}
{{- $backup := get .Values "backup" | default (dict) }}
{{- $features := set $parameters.features "backup" (and $backup.enabled $backup.schedule) }}
{{- $_ := set $features "recorder" (and $backup.enabled (dig "continuous" "enabled" false $backup)) }}
{{- if $features.feeder }}
{{- /* A standby takes no backups. */}}
{{- $_ := set (set $features "backup" false) "recorder" false }}
{{- end }}
{{- $_ := set $features "certificate" (include "redis-cluster@0.8.0.watchesCertificate" .) }}
{{- $text := .Files.Get "monitoring/alert-templates.json" | replace "@namespace@" .Release.Namespace | replace "@fullName@" $name }}
{{- range $key, $number := merge (dict) $parameters.sizes $alerts.thresholds (dict "reservedPercent" 0 "reservedMebibytes" 0) }}
{{- $text = replace (print "@" $key "@") (int64 $number | toString) $text }}
{{- end }}
{{- $catalog := fromJson $text }}
{{- $scope := dict "namespace" .Release.Namespace "release" .Release.Name "chart" "redis-cluster" "midships_cluster" $name }}
{{- $labels := include "redis-cluster@0.8.0.alertText" $alerts.labels | fromJson }}
{{- $annotations := include "redis-cluster@0.8.0.alertText" $alerts.annotations | fromJson }}
{{- $runbook := (include "redis-cluster@0.8.0.alertText" (dict "url" $alerts.runbookUrl) | fromJson).url }}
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

{{- $name := include "redis-cluster@0.8.0.fullName" . }}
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
    {{- mergeOverwrite (include "redis-cluster@0.8.0.labels" $ | fromYaml) (dict) | toYaml | nindent 4 }}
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
    {{- mergeOverwrite (include "redis-cluster@0.8.0.labels" $ | fromYaml) .Values.alerts.resourceLabels | toYaml | nindent 4 }}
  {{- with merge (dict) (dict) $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- if $operator }}
spec:
  {{- include "redis-cluster@0.8.0.alertRules" . | trim | nindent 2 }}
{{- else }}
data:
  {{ .Release.Namespace }}_{{ $name }}.rules.yaml: |
    {{- include "redis-cluster@0.8.0.alertRules" . | trim | nindent 4 }}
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
    {{- mergeOverwrite (include "redis-cluster@0.8.0.labels" $ | fromYaml) (dict "grafana_dashboard" "1") .Values.grafanaDashboard.labels | toYaml | nindent 4 }}
  {{- with merge (dict) .Values.grafanaDashboard.annotations $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{ .Release.Namespace }}_{{ $name }}.json: |
    {{- toRawJson $dashboard | nindent 4 }}
{{- end }}
