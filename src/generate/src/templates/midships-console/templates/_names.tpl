{{/* Names, labels and sizes that several templates share. */}}

<% include "shared/names" %>
{{/* What the server is told. */}}
{{- define "midships-console.configuration" -}}
{{- $console := .Values.console }}
{{- $limits := $console.limits }}
{{- $configuration := dict
  "pathPrefix" $console.pathPrefix
  "namespaces" $console.namespaces
  "tokenHeader" $console.tokenHeader
  "limits" (dict
    "connections" (int $limits.connections)
    "watchers" (int $limits.watchers)
    "requestsPerSecond" (int $limits.requestsPerSecond)
    "bodyMebibytes" (int $limits.bodyMebibytes)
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
{{- define "midships-console.fleet" -}}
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
{{- define "midships-console.fleetSecrets" -}}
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
