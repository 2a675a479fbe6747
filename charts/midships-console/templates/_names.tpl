{{/* Names, labels and sizes that several templates share. */}}

{{/* The name from which all others are made. The chart's name is written out: as a subchart it may have an alias. */}}
{{- define "midships-console@0.8.0.fullName" -}}
{{- $name := default "midships-console" .Values.nameOverride }}
{{- .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-" $name) (contains $name .Release.Name)) }}
{{- end }}

{{/* Labels of pods, the same for the life of a release. Argo CD rewrites the instance on objects, so no selector uses it. */}}
{{- define "midships-console@0.8.0.podLabels" -}}
app.kubernetes.io/name: midships-console
{{ include "midships-console@0.8.0.releaseLabels" . }}
{{- end }}

{{- define "midships-console@0.8.0.releaseLabels" -}}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
midships/cluster: {{ include "midships-console@0.8.0.fullName" . }}
{{- end }}

{{/* Labels of objects. */}}
{{- define "midships-console@0.8.0.labels" -}}
app.kubernetes.io/name: midships-console
{{ include "midships-console@0.8.0.releaseLabels" . }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* An image: takes a dict of the root and the image's values. A repository that names its registry stands as it is. */}}
{{- define "midships-console@0.8.0.image" -}}
{{- $first := .image.repository | splitList "/" | first }}
{{- $named := and (contains "/" .image.repository) (or (contains "." $first) (contains ":" $first) (eq $first "localhost")) }}
{{- if $named }}
{{- else if .root.Values.imageRegistry }}{{ .root.Values.imageRegistry }}/
{{- else }}docker.io/{{ if not (contains "/" .image.repository) }}library/{{ end }}
{{- end }}{{ .image.repository }}:{{ .image.tag }}
{{- end }}

{{/* CPU and memory of a container. Empty amounts are left out. */}}
{{- define "midships-console@0.8.0.resources" -}}
requests:
  {{- with .requests.cpu }}
  cpu: {{ . | quote }}
  {{- end }}
  memory: {{ .requests.memory }}
  {{- with .requests.other }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
limits:
  {{- with .limits.cpu }}
  cpu: {{ . | quote }}
  {{- end }}
  memory: {{ .limits.memory }}
  {{- with .limits.other }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* A Kubernetes quantity as a number, capped at 2^63. */}}
{{- define "midships-console@0.8.0.quantity" -}}
{{- $factors := dict "" 1 "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- $suffix := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (toString . | trimSuffix $suffix) (get $factors $suffix) | minf 0x1p63 }}
{{- end }}

{{/* An amount of memory in mebibytes, rounded down. */}}
{{- define "midships-console@0.8.0.mebibytes" -}}
{{- divf (include "midships-console@0.8.0.quantity" .) 1048576 | int64 }}
{{- end }}

{{/* An amount of CPU in thousandths of a core. */}}
{{- define "midships-console@0.8.0.thousandths" -}}
{{- mulf (include "midships-console@0.8.0.quantity" .) 1000 | ceil | int64 }}
{{- end }}

{{/* What the server is told. */}}
{{- define "midships-console@0.8.0.configuration" -}}
{{- $console := .Values.console }}
{{- $limits := $console.limits }}
{{- $configuration := dict "pathPrefix" $console.pathPrefix "namespaces" $console.namespaces "tokenHeader" $console.tokenHeader
    "limits" (dict "connections" (int $limits.connections) "watchers" (int $limits.watchers)
      "requestsPerSecond" (int $limits.requestsPerSecond) "bodyMebibytes" (int $limits.bodyMebibytes)
      "requestSeconds" (int $limits.requestSeconds)) }}
{{- /* Unused features are omitted, so that an older console image accepts the file. */}}
{{- with .Values.console.terminal }}
{{- if .enabled }}
{{- $timeout := .idleTimeoutSeconds | default 600 | int }}
{{- $_ := set $configuration "terminal" (dict "enabled" true "idleTimeoutSeconds" $timeout "allowedOrigins" (default (list) .allowedOrigins)) }}
{{- end }}
{{- end }}
{{- with .Values.console.prometheus }}
{{- if .url }}
{{- $prometheus := dict "url" .url }}
{{- if .tokenSecretName }}
{{- $_ := set $prometheus "tokenFile" "/etc/midships-prometheus-token/token" }}
{{- end }}
{{- if .caSecretName }}
{{- $_ := set $prometheus "caFile" "/etc/midships-prometheus-ca/ca.crt" }}
{{- end }}
{{- $_ := set $configuration "prometheus" $prometheus }}
{{- end }}
{{- end }}
{{- toJson $configuration }}
{{- end }}

{{/* The clusters that the server shows. */}}
{{- define "midships-console@0.8.0.fleet" -}}
{{- $clusters := list }}
{{- range $index, $given := .Values.fleet.clusters }}
{{- $cluster := pick $given "name" "site" "apiServer" "caCertificate" "shareSignIn" }}
{{- if .prometheusUrl }}
{{- $prometheus := dict "url" .prometheusUrl }}
{{- if .prometheusTokenSecretName }}
{{- $_ := set $prometheus "tokenFile" (printf "/etc/midships-fleet/%d/token" $index) }}
{{- end }}
{{- if .prometheusCaSecretName }}
{{- $_ := set $prometheus "caFile" (printf "/etc/midships-fleet/%d/ca.crt" $index) }}
{{- end }}
{{- $_ := set $cluster "prometheus" $prometheus }}
{{- end }}
{{- $clusters = append $clusters $cluster }}
{{- end }}
{{- toJson (dict "name" .Values.fleet.name "site" .Values.fleet.site "clusters" $clusters) }}
{{- end }}

{{/* The sources of a projected volume with the files that the clusters' Prometheus servers need. */}}
{{- define "midships-console@0.8.0.fleetSecrets" -}}
{{- range $index, $cluster := .Values.fleet.clusters }}
{{- range $key, $secret := dict "token" .prometheusTokenSecretName "ca.crt" .prometheusCaSecretName }}
{{- if and $cluster.prometheusUrl $secret }}
- secret:
    name: {{ quote $secret }}
    items:
      - key: {{ $key }}
        path: {{ $index }}/{{ $key }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
