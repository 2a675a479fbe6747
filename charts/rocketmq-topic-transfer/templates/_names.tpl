{{/* Names, labels and durations that several templates share. */}}

{{/* The name from which all others are made. The chart's name is written out: as a subchart it may have an alias. */}}
{{- define "rocketmq-topic-transfer@0.8.0.fullName" -}}
{{- $name := default "rocketmq-topic-transfer" .Values.nameOverride }}
{{- .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-" $name) (contains $name .Release.Name)) }}
{{- end }}

{{/* Labels of pods, the same for the life of a release. Argo CD rewrites the instance on objects, so no selector uses it. */}}
{{- define "rocketmq-topic-transfer@0.8.0.podLabels" -}}
app.kubernetes.io/name: rocketmq-topic-transfer
{{ include "rocketmq-topic-transfer@0.8.0.releaseLabels" . }}
{{- end }}

{{- define "rocketmq-topic-transfer@0.8.0.releaseLabels" -}}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
midships/cluster: {{ include "rocketmq-topic-transfer@0.8.0.fullName" . }}
{{- end }}

{{/* Labels of objects. */}}
{{- define "rocketmq-topic-transfer@0.8.0.labels" -}}
app.kubernetes.io/name: rocketmq-topic-transfer
{{ include "rocketmq-topic-transfer@0.8.0.releaseLabels" . }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* An image: takes a dict of the root and the image's values. A repository that names its registry stands as it is. */}}
{{- define "rocketmq-topic-transfer@0.8.0.image" -}}
{{- $first := .image.repository | splitList "/" | first }}
{{- $named := and (contains "/" .image.repository) (or (contains "." $first) (contains ":" $first) (eq $first "localhost")) }}
{{- if $named }}
{{- else if .root.Values.imageRegistry }}{{ .root.Values.imageRegistry }}/
{{- else }}docker.io/{{ if not (contains "/" .image.repository) }}library/{{ end }}
{{- end }}{{ .image.repository }}:{{ .image.tag }}
{{- end }}

{{/* CPU and memory of a container. Empty amounts are left out. */}}
{{- define "rocketmq-topic-transfer@0.8.0.resources" -}}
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
{{- define "rocketmq-topic-transfer@0.8.0.quantity" -}}
{{- $factors := dict "" 1 "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- $suffix := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (toString . | trimSuffix $suffix) (get $factors $suffix) | minf 0x1p63 }}
{{- end }}

{{/* An amount of memory in mebibytes, rounded down. */}}
{{- define "rocketmq-topic-transfer@0.8.0.mebibytes" -}}
{{- divf (include "rocketmq-topic-transfer@0.8.0.quantity" .) 1048576 | int64 }}
{{- end }}

{{/* An amount of CPU in thousandths of a core. */}}
{{- define "rocketmq-topic-transfer@0.8.0.thousandths" -}}
{{- mulf (include "rocketmq-topic-transfer@0.8.0.quantity" .) 1000 | ceil | int64 }}
{{- end }}

{{/* Seconds that a transfer takes at most, or one that fails with its undoing, as an estimate. */}}
{{- define "rocketmq-topic-transfer@0.8.0.estimateSeconds" -}}
{{ add 1200 (mul 10 (int .Values.clientRouteRefreshSeconds)) (mul 120 (int .Values.drainMinutes)) | mul (include "rocketmq-topic-transfer@0.8.0.topics" . | splitList "," | len) }}
{{- end }}

{{/* Seconds that the Job may run. */}}
{{- define "rocketmq-topic-transfer@0.8.0.deadlineSeconds" -}}
{{- $set := int .Values.hook.deadlineSeconds }}
{{- if $set }}{{ $set }}{{ else }}{{ add (include "rocketmq-topic-transfer@0.8.0.estimateSeconds" . | int) 600 }}{{ end }}
{{- end }}

{{/* The topics to transfer, separated by commas. */}}
{{- define "rocketmq-topic-transfer@0.8.0.topics" -}}
{{ prepend .Values.topics .Values.topic | compact | uniq | join ", " }}
{{- end }}

{{/* The volume with the keys of both sides. Each is optional, because a release may have no ACL. */}}
{{- define "rocketmq-topic-transfer@0.8.0.hookCredentials" -}}
projected:
  sources:
    {{- range $side, $secret := dict "source" .Values.accessControl.secretName "target" .Values.accessControl.targetSecretName }}
    {{- $endpoint := get $.Values $side }}
    {{- if and (not $secret) $endpoint.release (eq (default $.Release.Namespace $endpoint.namespace) $.Release.Namespace) }}
    {{- $secret = print (include "rocketmq-topic-transfer@0.8.0.fullNameOf" $endpoint.release) "-keys" }}
    {{- end }}
    {{- with $secret }}
    - secret:
        name: {{ quote . }}
        optional: true
        items:
          {{- range list "accessKey" "secretKey" }}
          - {key: {{ . }}, path: {{ ternary "target/" "" (eq $side "target") }}{{ . }}}
          {{- end }}
    {{- end }}
    {{- end }}
{{- end }}

{{/* The full name of a rocketmq release, which values name as RELEASE or RELEASE/FULLNAME. */}}
{{- define "rocketmq-topic-transfer@0.8.0.fullNameOf" -}}
{{ ternary (base .) (print . "-rocketmq") (regexMatch "/|rocketmq" .) }}
{{- end }}
