{{/* Names, labels and sizes that several templates share. */}}

{{/* The name from which all others are made. The chart's name is written out: as a subchart it may have an alias. */}}
{{- define "redis@0.8.0.fullName" -}}
{{- $name := default "redis" .Values.nameOverride }}
{{- .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-" $name) (contains $name .Release.Name)) }}
{{- end }}

{{/* Labels of pods, the same for the life of a release. Argo CD rewrites the instance on objects, so no selector uses it. */}}
{{- define "redis@0.8.0.podLabels" -}}
app.kubernetes.io/name: {{ with .Values.nameLabel }}{{ quote . }}{{ else }}redis{{ end }}
{{ include "redis@0.8.0.releaseLabels" . }}
{{- end }}

{{- define "redis@0.8.0.releaseLabels" -}}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
midships/cluster: {{ include "redis@0.8.0.fullName" . }}
{{- end }}

{{/* Labels of objects. */}}
{{- define "redis@0.8.0.labels" -}}
app.kubernetes.io/name: redis
{{ include "redis@0.8.0.releaseLabels" . }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* An image: takes a dict of the root and the image's values. A repository that names its registry stands as it is. */}}
{{- define "redis@0.8.0.image" -}}
{{- $first := .image.repository | splitList "/" | first }}
{{- $named := and (contains "/" .image.repository) (or (contains "." $first) (contains ":" $first) (eq $first "localhost")) }}
{{- if $named }}
{{- else if .root.Values.imageRegistry }}{{ .root.Values.imageRegistry }}/
{{- else }}docker.io/{{ if not (contains "/" .image.repository) }}library/{{ end }}
{{- end }}{{ .image.repository }}:{{ .image.tag }}
{{- end }}

{{/* The tag of a patch release, if the chart chooses one. */}}
{{- define "redis@0.8.0.exactTag" -}}
{{- with .Values.server.image }}
{{- if and .exactTag (not .repository) (not .tag) }}{{ dig (toString $.Values.version) "exactTag" "" $.midships.versions }}{{ end }}
{{- end }}
{{- end }}

{{/* The image of the server: the official one unless something is set. */}}
{{- define "redis@0.8.0.serverImage" -}}
{{- $official := get .midships.versions (toString .Values.version) | default (dict) }}
{{- $image := .Values.server.image }}
{{- $tag := coalesce $image.tag (include "redis@0.8.0.exactTag" .) $official.tag }}
{{- include "redis@0.8.0.image" (dict "root" . "image" (dict "repository" (default $official.repository $image.repository) "tag" $tag)) }}
{{- end }}

{{/* CPU and memory of a container. Empty amounts are left out. */}}
{{- define "redis@0.8.0.resources" -}}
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
{{- define "redis@0.8.0.quantity" -}}
{{- $factors := dict "" 1 "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- $suffix := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (toString . | trimSuffix $suffix) (get $factors $suffix) | minf 0x1p63 }}
{{- end }}

{{/* An amount of memory in mebibytes, rounded down. */}}
{{- define "redis@0.8.0.mebibytes" -}}
{{- divf (include "redis@0.8.0.quantity" .) 1048576 | int64 }}
{{- end }}

{{/* An amount of CPU in thousandths of a core. */}}
{{- define "redis@0.8.0.thousandths" -}}
{{- mulf (include "redis@0.8.0.quantity" .) 1000 | ceil | int64 }}
{{- end }}

{{/* What the version implies. */}}
{{- define "redis@0.8.0.implied" -}}
{{- with get .midships.versions (toString .Values.version) }}{{ toYaml . }}{{ end }}
{{- end }}

{{/* The module lines of redis.conf. The pod program expands the comment, because only the image knows its modules. */}}
{{- define "redis@0.8.0.moduleSettings" }}
{{- $bundled := .Values.tuning.bundledModules | default "Auto" }}
{{- if or (eq $bundled "Enabled") (and (eq $bundled "Auto") (include "redis@0.8.0.implied" . | fromYaml).loadsBundledModules) }}
# bundled modules
{{- end }}
{{- range .Values.tuning.modules }}
loadmodule {{ . }}
{{- end }}
{{- end }}
{{/* The disabled commands, each with its variants. The pod program adds the passwords to the user comments. */}}
{{- define "redis@0.8.0.accessSettings" }}
{{- $variants := dict "EVAL" (list "EVAL" "EVALSHA") "FCALL" (list) }}
{{- if (include "redis@0.8.0.implied" . | fromYaml).hasFunctions }}
{{- $variants = dict "EVAL" (list "EVAL" "EVAL_RO" "EVALSHA" "EVALSHA_RO") "EVALSHA" (list "EVALSHA" "EVALSHA_RO")
    "FCALL" (list "FCALL" "FCALL_RO") "SORT" (list "SORT" "SORT_RO") }}
{{- end }}
{{- $disabled := list }}
{{- range .Values.tuning.disabledCommands }}
{{- $disabled = concat $disabled (dig (upper .) (list (upper .)) $variants) }}
{{- end }}
{{- range $disabled | uniq | sortAlpha }}
rename-command {{ . }} ""
{{- end }}
{{- range .Values.authentication.users }}
{{- if ne .secretName $.Values.authentication.usersSecretName }}
# user {{ .name }} {{ trim .rules }}
{{- else if $.online }}
# user {{ .name }} {{ trim .rules }}
# key {{ .name }} {{ .secretKey | default "password" }}
{{- end }}
{{- end }}
{{- end }}
{{/* The Secret volumes for the source of a migration, by directory. */}}
{{- define "redis@0.8.0.sourceSecrets" -}}
{{- if or .Values.takeover.enabled (and (eq .Values.takeover.sourceWrites "Stop") (eq (toString .Values.replication.role) "Primary")) }}
{{- with .Values.takeover.authentication.secretName }}
credentials:
  secretName: {{ quote . }}
  items: [{key: {{ quote $.Values.takeover.authentication.secretKey }}, path: password}]
{{- end }}
{{- with .Values.tls.secretName }}
tls:
  secretName: {{ quote . }}
{{- end }}
{{- end }}
{{- end }}

{{/* Primary or Standby; empty without another site. */}}
{{- define "redis@0.8.0.siteRole" -}}
{{- (.Values.replication).role | default "None" | replace "None" "" }}
{{- end }}

{{/* Non-empty if the release has a standby agent. */}}
{{- define "redis@0.8.0.hasAgent" -}}
{{- if eq (include "redis@0.8.0.siteRole" .) "Standby" }}true{{ end }}
{{- end }}

{{/* Memory for data in MB. */}}
{{- define "redis@0.8.0.dataMegabytes" -}}
{{- $percent := default (ternary 75 60 (eq .Values.persistence.mode "None")) (int .Values.memory.percent) }}
{{- $limit := include "redis@0.8.0.mebibytes" .Values.server.resources.limits.memory | int }}
{{- $data := div (mul $limit $percent) 100 }}
{{- $size := include "redis@0.8.0.mebibytes" .Values.persistence.storage.size | int }}
{{- $capacity := div $size (ternary 2 3 (eq .Values.persistence.mode "Snapshots")) }}
{{- $isSmall := and (le $limit 1024) (ge $size 256) (ne .Values.persistence.mode "None") (ne .Values.persistence.storage.mode "HostPath") }}
{{- if and $isSmall (not (int .Values.memory.percent)) (lt $capacity $data) }}
{{- $_ := set .midships "warnings" (append .midships.warnings (printf
        "maxmemory is %d MB instead of %d MB, to fit the volume. Raise persistence.storage.size to use all of it." $capacity $data)) }}
{{- $data = $capacity }}
{{- end }}
{{- $data }}
{{- end }}

{{/* Seconds that the server may take to stop, unless a field says otherwise. */}}
{{- define "redis@0.8.0.stopSeconds" -}}
{{- add 60 (div (include "redis@0.8.0.mebibytes" .Values.server.resources.limits.memory | int) 32) }}
{{- end }}

{{/* Seconds that an operation takes at most, as an estimate: the server stops and starts once. */}}
{{- define "redis@0.8.0.estimateSeconds" -}}
{{- add 600 (include "redis@0.8.0.stopSeconds" . | int) (int .Values.server.pod.startupSeconds) }}
{{- end }}

{{/* Seconds that a hook Job may run. */}}
{{- define "redis@0.8.0.deadlineSeconds" -}}
{{- $set := int .Values.hook.deadlineSeconds }}
{{- if $set }}{{ $set }}{{ else }}{{ max 3600 (add (include "redis@0.8.0.estimateSeconds" . | int) 600) }}{{ end }}
{{- end }}

{{/* The Secret with the password; nothing where there is none. */}}
{{- define "redis@0.8.0.passwordSecret" -}}
{{- if eq .Values.authentication.source "Generated" }}{{ include "redis@0.8.0.fullName" . }}-password{{ else if eq
    .Values.authentication.source "Secret" }}{{ .Values.authentication.secretName }}{{ end }}
{{- end }}

{{/* The key in it. */}}
{{- define "redis@0.8.0.passwordKey" -}}
{{- if eq .Values.authentication.source "Secret" }}{{ .Values.authentication.secretKey }}{{ else }}password{{ end }}
{{- end }}

{{/* Whether there are snapshots, and whether there is an append-only file: text that is empty where not. */}}
{{- define "redis@0.8.0.hasSnapshots" -}}
{{- if has .Values.persistence.mode (list "Snapshots" "Both") }}yes{{ end }}
{{- end }}

{{- define "redis@0.8.0.hasAppendOnlyFile" -}}
{{- if has .Values.persistence.mode (list "AppendOnly" "Both") }}yes{{ end }}
{{- end }}
