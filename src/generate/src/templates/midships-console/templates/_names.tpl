{{/* Names, labels and sizes that several templates share. */}}

<% include "shared/names" %>
{{/* What the server is told. */}}
{{- define "midships-console.configuration" -}}
{{- $console := .Values.console }}
{{- $limits := $console.limits }}
{{- dict
  "pathPrefix" $console.pathPrefix
  "namespaces" $console.namespaces
  "tokenHeader" $console.tokenHeader
  "limits" (dict
    "connections" (int $limits.connections)
    "watchers" (int $limits.watchers)
    "requestsPerSecond" (int $limits.requestsPerSecond)
    "bodyMebibytes" (int $limits.bodyMebibytes)
    "requestSeconds" (int $limits.requestSeconds))
  | toJson }}
{{- end }}
