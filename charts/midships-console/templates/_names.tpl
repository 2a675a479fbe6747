{{/* Names, labels and sizes that several templates share. */}}

{{/* The name from which all others are made. The chart's name is written out: as a subchart it may have an alias. */}}
{{- define "midships-console.fullName" -}}
{{- if contains "midships-console" .Release.Name }}{{ .Release.Name }}{{ else }}{{ .Release.Name }}-midships-console{{ end }}
{{- end }}

{{/* Labels of pods, the same for the life of a release. Argo CD rewrites the instance on objects, so no selector uses it. */}}
{{- define "midships-console.podLabels" -}}
app.kubernetes.io/name: midships-console
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
midships/cluster: {{ include "midships-console.fullName" . }}
{{- end }}

{{/* Labels of objects. */}}
{{- define "midships-console.labels" -}}
{{ include "midships-console.podLabels" . }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* An image: takes a dict of the root and the image's values. A repository that names its registry stands as it is. */}}
{{- define "midships-console.image" -}}
{{- $first := .image.repository | splitList "/" | first }}
{{- $named := and (contains "/" .image.repository) (or (contains "." $first) (contains ":" $first) (eq $first "localhost")) }}
{{- if and .root.Values.imageRegistry (not $named) }}{{ .root.Values.imageRegistry }}/{{ end }}{{ .image.repository }}:{{ .image.tag }}
{{- end }}

{{/* CPU and memory of a container. Empty amounts are left out. */}}
{{- define "midships-console.resources" -}}
requests:
  {{- with .requests.cpu }}
  cpu: {{ . | quote }}
  {{- end }}
  memory: {{ .requests.memory }}
limits:
  {{- with .limits.cpu }}
  cpu: {{ . | quote }}
  {{- end }}
  memory: {{ .limits.memory }}
{{- end }}

{{/* An amount of memory in mebibytes. */}}
{{- define "midships-console.mebibytes" -}}
{{- $number := regexFind "^[0-9]+" . | int }}
{{- if hasSuffix "Ti" . }}{{ mul $number 1048576 }}{{ else if hasSuffix "Gi" . }}{{ mul $number 1024 }}{{ else }}{{ $number }}{{ end }}
{{- end }}

{{/* An amount of CPU in thousandths of a core. */}}
{{- define "midships-console.thousandths" -}}
{{- $text := toString . }}
{{- if hasSuffix "m" $text }}{{ trimSuffix "m" $text }}{{ else }}{{ mul (int $text) 1000 }}{{ end }}
{{- end }}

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
