{{/* Names, sizes, ports and credentials that several templates share. */}}

{{/* The name from which all others are made. The chart's name is written out: as a subchart it may have an alias. */}}
{{- define "rabbitmq@0.8.0.fullName" -}}
{{- $name := default "rabbitmq" .Values.nameOverride }}
{{- .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-" $name) (contains $name .Release.Name)) }}
{{- end }}

{{/* Labels of pods, the same for the life of a release. Argo CD rewrites the instance on objects, so no selector uses it. */}}
{{- define "rabbitmq@0.8.0.podLabels" -}}
app.kubernetes.io/name: {{ with .Values.nameLabel }}{{ quote . }}{{ else }}rabbitmq{{ end }}
{{ include "rabbitmq@0.8.0.releaseLabels" . }}
{{- end }}

{{- define "rabbitmq@0.8.0.releaseLabels" -}}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
midships/cluster: {{ include "rabbitmq@0.8.0.fullName" . }}
{{- end }}

{{/* Labels of objects. */}}
{{- define "rabbitmq@0.8.0.labels" -}}
app.kubernetes.io/name: rabbitmq
{{ include "rabbitmq@0.8.0.releaseLabels" . }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* An image: takes a dict of the root and the image's values. A repository that names its registry stands as it is. */}}
{{- define "rabbitmq@0.8.0.image" -}}
{{- $first := .image.repository | splitList "/" | first }}
{{- $named := and (contains "/" .image.repository) (or (contains "." $first) (contains ":" $first) (eq $first "localhost")) }}
{{- if $named }}
{{- else if .root.Values.imageRegistry }}{{ .root.Values.imageRegistry }}/
{{- else }}docker.io/{{ if not (contains "/" .image.repository) }}library/{{ end }}
{{- end }}{{ .image.repository }}:{{ .image.tag }}
{{- end }}

{{/* The tag of a patch release, if the chart chooses one. */}}
{{- define "rabbitmq@0.8.0.exactTag" -}}
{{- with .Values.server.image }}
{{- if and .exactTag (not .repository) (not .tag) }}{{ dig (toString $.Values.version) "exactTag" "" $.midships.versions }}{{ end }}
{{- end }}
{{- end }}

{{/* The image of the server: the official one unless something is set. */}}
{{- define "rabbitmq@0.8.0.serverImage" -}}
{{- $official := get .midships.versions (toString .Values.version) | default (dict) }}
{{- $image := .Values.server.image }}
{{- $tag := coalesce $image.tag (include "rabbitmq@0.8.0.exactTag" .) $official.tag }}
{{- include "rabbitmq@0.8.0.image" (dict "root" . "image" (dict "repository" (default $official.repository $image.repository) "tag" $tag)) }}
{{- end }}

{{/* CPU and memory of a container. Empty amounts are left out. */}}
{{- define "rabbitmq@0.8.0.resources" -}}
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
{{- define "rabbitmq@0.8.0.quantity" -}}
{{- $factors := dict "" 1 "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- $suffix := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (toString . | trimSuffix $suffix) (get $factors $suffix) | minf 0x1p63 }}
{{- end }}

{{/* An amount of memory in mebibytes, rounded down. */}}
{{- define "rabbitmq@0.8.0.mebibytes" -}}
{{- divf (include "rabbitmq@0.8.0.quantity" .) 1048576 | int64 }}
{{- end }}

{{/* An amount of CPU in thousandths of a core. */}}
{{- define "rabbitmq@0.8.0.thousandths" -}}
{{- mulf (include "rabbitmq@0.8.0.quantity" .) 1000 | ceil | int64 }}
{{- end }}

{{- define "rabbitmq@0.8.0.serverSelector" -}}
midships/cluster: {{ include "rabbitmq@0.8.0.fullName" . }}
midships/component: server
{{- end }}

{{/* The DNS domain of the pods. It is part of the node names, so it can never change. */}}
{{- define "rabbitmq@0.8.0.nodeDomain" -}}
{{ include "rabbitmq@0.8.0.fullName" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "rabbitmq@0.8.0.watermarkMebibytes" -}}
{{- $limit := include "rabbitmq@0.8.0.mebibytes" .Values.server.resources.limits.memory | int }}
{{- $hasFloor := and (ge $limit 256) (ge (int .Values.tuning.memoryPercent) 60) }}
{{- div (mul $limit .Values.tuning.memoryPercent) 100 | max (ternary 180 0 $hasFloor) }}
{{- end }}

{{- define "rabbitmq@0.8.0.stopSeconds" -}}
{{- int .Values.server.pod.terminationGracePeriodSeconds | default 180 }}
{{- end }}

{{/* The estimated duration of the longest operation, a rolling restart. */}}
{{- define "rabbitmq@0.8.0.estimateSeconds" -}}
{{- add 600 (mul .Values.replicas (add (include "rabbitmq@0.8.0.stopSeconds" .) .Values.server.pod.startupSeconds)) }}
{{- end }}

{{- define "rabbitmq@0.8.0.deadlineSeconds" -}}
{{- int .Values.hook.deadlineSeconds | default (max 3600 (add (include "rabbitmq@0.8.0.estimateSeconds" .) 600)) }}
{{- end }}

{{/* The ports of the enabled messaging protocols, by name. */}}
{{- define "rabbitmq@0.8.0.messagingPorts" -}}
{{- if not .Values.tls.enforced }}
amqp: 5672
{{- end }}
{{- if .Values.tls.secretName }}
amqps: 5671
{{- end }}
{{- if contains "_mqtt" (join " " .Values.plugins) }}
{{- if not .Values.tls.enforced }}
mqtt: 1883
{{- end }}
{{- if .Values.tls.secretName }}
mqtt-tls: 8883
{{- end }}
{{- end }}
{{- if contains "_stomp" (join " " .Values.plugins) }}
{{- if not .Values.tls.enforced }}
stomp: 61613
{{- end }}
{{- if .Values.tls.secretName }}
stomp-tls: 61614
{{- end }}
{{- end }}
{{- if contains "_stream" (join " " .Values.plugins) }}
{{- if not .Values.tls.enforced }}
stream: 5552
{{- end }}
{{- if .Values.tls.secretName }}
stream-tls: 5551
{{- end }}
{{- end }}
{{- if contains "_web_mqtt" (join " " .Values.plugins) }}
{{- if not .Values.tls.enforced }}
web-mqtt: 15675
{{- end }}
{{- if .Values.tls.secretName }}
web-mqtt-tls: 15676
{{- end }}
{{- end }}
{{- if contains "_web_stomp" (join " " .Values.plugins) }}
{{- if not .Values.tls.enforced }}
web-stomp: 15674
{{- end }}
{{- if .Values.tls.secretName }}
web-stomp-tls: 15673
{{- end }}
{{- end }}
{{- end }}

{{/* The same, with the management ports. */}}
{{- define "rabbitmq@0.8.0.clientPorts" -}}
{{- include "rabbitmq@0.8.0.messagingPorts" . }}
{{- if not .Values.tls.enforced }}
management: 15672
{{- end }}
{{- if .Values.tls.secretName }}
management-tls: 15671
{{- end }}
{{- end }}

{{/* The Secret name and key of each credential that the agent reads, by file name. */}}
{{- define "rabbitmq@0.8.0.credentials" -}}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
hook-password: [{{ $name }}-hook, password]
{{- if eq .Values.authentication.source "Secret" }}
password: {{ list .Values.authentication.secretName .Values.authentication.secretKey | toJson }}
{{- else }}
password: [{{ $name }}-password, password]
{{- end }}
{{- if eq .Values.cookie.source "Secret" }}
cookie: {{ list .Values.cookie.secretName .Values.cookie.secretKey | toJson }}
{{- else }}
cookie: [{{ $name }}-cookie, password]
{{- end }}
{{- end }}

{{/* The names of the Secrets that a Job generates, as a JSON list. */}}
{{- define "rabbitmq@0.8.0.generatedSecrets" -}}
{{- $names := list }}
{{- range $secret, $source := dict "hook" "Generated" "password" .Values.authentication.source "cookie" .Values.cookie.source }}
{{- if eq $source "Generated" }}
{{- $names = append $names (print (include "rabbitmq@0.8.0.fullName" $) "-" $secret) }}
{{- end }}
{{- end }}
{{- toJson $names }}
{{- end }}

{{/* A projected volume. Takes a dict of such files, whether they are optional, and the Secrets that are required anyway. */}}
{{- define "rabbitmq@0.8.0.projectedSecrets" -}}
projected:
  sources:
    {{- range $path, $secret := .files }}
    - secret:
        name: {{ first $secret | quote }}
        optional: {{ and $.optional (not (has (first $secret) (default (list) $.required))) }}
        items:
          - key: {{ last $secret | quote }}
            path: {{ $path }}
    {{- end }}
{{- end }}

{{/* Hook Jobs also read the Secrets of the declared topology. */}}
{{- define "rabbitmq@0.8.0.hookSecrets" -}}
{{- $files := include "rabbitmq@0.8.0.credentials" . | fromYaml }}
{{- range $index, $_ := .Values.topology.users }}
{{- if .secretName }}
{{- $_ := set $files (print "user-" $index) (list .secretName (default "password" .secretKey)) }}
{{- end }}
{{- end }}
{{- range $index, $_ := .Values.tuning.secretConfiguration }}
{{- $_ := set $files (print "setting-" $index) (list .secretName (default "password" .secretKey)) }}
{{- end }}
{{- range $index, $_ := .Values.topology.shovels }}
{{- if .sourceSecretName }}
{{- $_ := set $files (print "source-" $index) (list .sourceSecretName (default "uri" .sourceSecretKey)) }}
{{- end }}
{{- if .destinationSecretName }}
{{- $_ := set $files (print "destination-" $index) (list .destinationSecretName (default "uri" .destinationSecretKey)) }}
{{- end }}
{{- end }}
{{- with .Values.topology.definitions.secretName }}
{{- $_ := set $files "definitions" (list . $.Values.topology.definitions.key) }}
{{- end }}
{{- range $index, $_ := .Values.topology.federationUpstreams }}
{{- $_ := set $files (print "upstream-" $index) (list .secretName (default "uri" .secretKey)) }}
{{- end }}
{{- toJson $files }}
{{- end }}

{{- define "rabbitmq@0.8.0.hookCredentials" -}}
{{- $required := ternary (include "rabbitmq@0.8.0.generatedSecrets" . | fromJsonArray) (list) (not (empty .awaitsPassword)) }}
{{- include "rabbitmq@0.8.0.projectedSecrets" (dict "files" (include "rabbitmq@0.8.0.hookSecrets" . | fromJson) "optional" true "required" $required) }}
    {{- with .Values.topology.definitions.configMapName }}
    - configMap:
        name: {{ quote . }}
        optional: true
        items:
          - key: {{ quote $.Values.topology.definitions.key }}
            path: definitions
    {{- end }}
{{- end }}
