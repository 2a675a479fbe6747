{{/* Names, labels and durations that several templates share. */}}

{{/* The name from which all others are made. The chart's name is written out: as a subchart it may have an alias. */}}
{{- define "redis-restore@0.8.0.fullName" -}}
{{- $name := default "redis-restore" .Values.nameOverride }}
{{- .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-" $name) (contains $name .Release.Name)) }}
{{- end }}

{{/* Labels of pods, the same for the life of a release. Argo CD rewrites the instance on objects, so no selector uses it. */}}
{{- define "redis-restore@0.8.0.podLabels" -}}
app.kubernetes.io/name: redis-restore
{{ include "redis-restore@0.8.0.releaseLabels" . }}
{{- end }}

{{- define "redis-restore@0.8.0.releaseLabels" -}}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
midships/cluster: {{ include "redis-restore@0.8.0.fullName" . }}
{{- end }}

{{/* Labels of objects. */}}
{{- define "redis-restore@0.8.0.labels" -}}
app.kubernetes.io/name: redis-restore
{{ include "redis-restore@0.8.0.releaseLabels" . }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* An image: takes a dict of the root and the image's values. A repository that names its registry stands as it is. */}}
{{- define "redis-restore@0.8.0.image" -}}
{{- $first := .image.repository | splitList "/" | first }}
{{- $named := and (contains "/" .image.repository) (or (contains "." $first) (contains ":" $first) (eq $first "localhost")) }}
{{- if $named }}
{{- else if .root.Values.imageRegistry }}{{ .root.Values.imageRegistry }}/
{{- else }}docker.io/{{ if not (contains "/" .image.repository) }}library/{{ end }}
{{- end }}{{ .image.repository }}:{{ .image.tag }}
{{- end }}

{{/* CPU and memory of a container. Empty amounts are left out. */}}
{{- define "redis-restore@0.8.0.resources" -}}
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
{{- define "redis-restore@0.8.0.quantity" -}}
{{- $factors := dict "" 1 "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- $suffix := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (toString . | trimSuffix $suffix) (get $factors $suffix) | minf 0x1p63 }}
{{- end }}

{{/* An amount of memory in mebibytes, rounded down. */}}
{{- define "redis-restore@0.8.0.mebibytes" -}}
{{- divf (include "redis-restore@0.8.0.quantity" .) 1048576 | int64 }}
{{- end }}

{{/* An amount of CPU in thousandths of a core. */}}
{{- define "redis-restore@0.8.0.thousandths" -}}
{{- mulf (include "redis-restore@0.8.0.quantity" .) 1000 | ceil | int64 }}
{{- end }}

{{/* Seconds that the Job may run. */}}
{{- define "redis-restore@0.8.0.deadlineSeconds" -}}
{{ int .Values.hook.deadlineSeconds | default 3600 }}
{{- end }}

{{/* The Secret with the target's password. The generated one does not exist if the target has no password. */}}
{{- define "redis-restore@0.8.0.passwordSecret" -}}
{{ .Values.authentication.secretName | default (print .Values.target "-password") }}
{{- end }}

{{/* The Secret volumes for the source of a migration, by directory. */}}
{{- define "redis-restore@0.8.0.sourceSecrets" -}}
{{- if .Values.liveSource.enabled }}
{{- with .Values.liveSource.authentication.secretName }}
credentials:
  secretName: {{ quote . }}
  items: [{key: {{ quote $.Values.liveSource.authentication.secretKey }}, path: password}]
{{- end }}
{{- with .Values.liveSource.tlsSecretName }}
tls:
  secretName: {{ quote . }}
{{- end }}
{{- end }}
{{- end }}
