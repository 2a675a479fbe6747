{{/* Names, labels and sizes that several templates share. */}}

{{/* The name from which all others are made. The chart's name is written out: as a subchart it may have an alias. */}}
{{- define "rocketmq@0.8.0.fullName" -}}
{{- $name := default "rocketmq" .Values.nameOverride }}
{{- .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-" $name) (contains $name .Release.Name)) }}
{{- end }}

{{/* Labels of pods, the same for the life of a release. Argo CD rewrites the instance on objects, so no selector uses it. */}}
{{- define "rocketmq@0.8.0.podLabels" -}}
app.kubernetes.io/name: {{ with .Values.nameLabel }}{{ quote . }}{{ else }}rocketmq{{ end }}
{{ include "rocketmq@0.8.0.releaseLabels" . }}
{{- end }}

{{- define "rocketmq@0.8.0.releaseLabels" -}}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
{{- end }}

{{/* Labels of objects. */}}
{{- define "rocketmq@0.8.0.labels" -}}
app.kubernetes.io/name: rocketmq
{{ include "rocketmq@0.8.0.releaseLabels" . }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* An image: takes a dict of the root and the image's values. A repository that names its registry stands as it is. */}}
{{- define "rocketmq@0.8.0.image" -}}
{{- $first := .image.repository | splitList "/" | first }}
{{- $named := and (contains "/" .image.repository) (or (contains "." $first) (contains ":" $first) (eq $first "localhost")) }}
{{- if $named }}
{{- else if .root.Values.imageRegistry }}{{ .root.Values.imageRegistry }}/
{{- else }}docker.io/{{ if not (contains "/" .image.repository) }}library/{{ end }}
{{- end }}{{ .image.repository }}:{{ .image.tag }}
{{- end }}

{{/* CPU and memory of a container. Empty amounts are left out. */}}
{{- define "rocketmq@0.8.0.resources" -}}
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
{{- define "rocketmq@0.8.0.quantity" -}}
{{- $factors := dict "" 1 "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- $suffix := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (toString . | trimSuffix $suffix) (get $factors $suffix) | minf 0x1p63 }}
{{- end }}

{{/* An amount of memory in mebibytes, rounded down. */}}
{{- define "rocketmq@0.8.0.mebibytes" -}}
{{- divf (include "rocketmq@0.8.0.quantity" .) 1048576 | int64 }}
{{- end }}

{{/* An amount of CPU in thousandths of a core. */}}
{{- define "rocketmq@0.8.0.thousandths" -}}
{{- mulf (include "rocketmq@0.8.0.quantity" .) 1000 | ceil | int64 }}
{{- end }}

{{/* The heap of a name server in MB. */}}
{{- define "rocketmq@0.8.0.heap.nameServers" -}}
{{- $set := int .Values.nameServers.heapMegabytes }}
{{- if $set }}{{ $set }}{{ else }}{{ div (include "rocketmq@0.8.0.mebibytes" .Values.nameServers.resources.limits.memory | int) 2 }}{{ end }}
{{- end }}

{{/* The direct memory of a name server in MB: a quarter of what the heap leaves, rounded up. */}}
{{- define "rocketmq@0.8.0.directMemory.nameServers" -}}
{{- $rest := sub (include "rocketmq@0.8.0.mebibytes" .Values.nameServers.resources.limits.memory | int) (include "rocketmq@0.8.0.heap.nameServers" . | int) }}
{{- div (add (max $rest 0) 3) 4 }}
{{- end }}

{{/* The heap of a controller in MB. */}}
{{- define "rocketmq@0.8.0.heap.controllers" -}}
{{- $set := int .Values.controllers.heapMegabytes }}
{{- if $set }}{{ $set }}{{ else }}{{ div (include "rocketmq@0.8.0.mebibytes" .Values.controllers.resources.limits.memory | int) 2 }}{{ end }}
{{- end }}

{{/* The direct memory of a controller in MB: a quarter of what the heap leaves, rounded up. */}}
{{- define "rocketmq@0.8.0.directMemory.controllers" -}}
{{- $rest := sub (include "rocketmq@0.8.0.mebibytes" .Values.controllers.resources.limits.memory | int) (include "rocketmq@0.8.0.heap.controllers" . | int) }}
{{- div (add (max $rest 0) 3) 4 }}
{{- end }}

{{/* The heap of a console in MB. */}}
{{- define "rocketmq@0.8.0.heap.console" -}}
{{- $set := int .Values.console.heapMegabytes }}
{{- if $set }}{{ $set }}{{ else }}{{ div (include "rocketmq@0.8.0.mebibytes" .Values.console.resources.limits.memory | int) 2 }}{{ end }}
{{- end }}

{{/* The direct memory of a console in MB: a quarter of what the heap leaves, rounded up. */}}
{{- define "rocketmq@0.8.0.directMemory.console" -}}
{{- $rest := sub (include "rocketmq@0.8.0.mebibytes" .Values.console.resources.limits.memory | int) (include "rocketmq@0.8.0.heap.console" . | int) }}
{{- div (add (max $rest 0) 3) 4 }}
{{- end }}

{{/* The heap of a broker in MB. */}}
{{- define "rocketmq@0.8.0.heap.brokers" -}}
{{- $set := int .Values.brokers.heapMegabytes }}
{{- if $set }}{{ $set }}{{ else }}{{ div (mul (include "rocketmq@0.8.0.mebibytes" .Values.brokers.resources.limits.memory | int) 2) 5 }}{{ end }}
{{- end }}

{{/* The heap of a proxy in MB. */}}
{{- define "rocketmq@0.8.0.heap.proxy" -}}
{{- $set := int .Values.proxy.heapMegabytes }}
{{- if $set }}{{ $set }}{{ else }}{{ div (mul (include "rocketmq@0.8.0.mebibytes" .Values.proxy.resources.limits.memory | int) 2) 5 }}{{ end }}
{{- end }}

{{/* The direct memory of a broker in MB. */}}
{{- define "rocketmq@0.8.0.directMemory.brokers" -}}
{{- $set := int .Values.brokers.directMemoryMegabytes }}
{{- if $set }}{{ $set }}{{ else }}{{ div (include "rocketmq@0.8.0.mebibytes" .Values.brokers.resources.limits.memory | int) 4 }}{{ end }}
{{- end }}

{{/* The direct memory in MB of each of the two servers in a proxy. */}}
{{- define "rocketmq@0.8.0.directMemory.proxy" -}}
{{ div (include "rocketmq@0.8.0.mebibytes" .Values.proxy.resources.limits.memory | int) 8 }}
{{- end }}

{{/* Seconds that a broker's drain waits. */}}
{{- define "rocketmq@0.8.0.drainSeconds" -}}
{{ add (int .Values.brokers.clientRouteRefreshSeconds) 15 }}
{{- end }}

{{/* Seconds that an operation takes at most, as an estimate: every broker is restarted, one at a time. */}}
{{- define "rocketmq@0.8.0.estimateSeconds" -}}
{{- $restart := mul (div (add (mul (int .Values.brokers.clientRouteRefreshSeconds) 3) 179) 60) 60 }}
{{- $brokers := mul (int .Values.brokers.groups) (add (int .Values.brokers.replicasPerGroup) 1) }}
{{- add 600 (ternary (mul $brokers $restart) 0 .Values.brokers.enabled) }}
{{- end }}

{{/* The same when groups leave, whose consumers have their time before. */}}
{{- define "rocketmq@0.8.0.removalSeconds" -}}
{{- add (include "rocketmq@0.8.0.estimateSeconds" . | int) (ternary (mul (int .Values.brokers.drainMinutes) 60) 0 .Values.brokers.enabled) }}
{{- end }}

{{/* Seconds that a hook Job may run. */}}
{{- define "rocketmq@0.8.0.deadlineSeconds" -}}
{{- $set := int .Values.hook.deadlineSeconds }}
{{- if $set }}{{ $set }}{{ else }}{{ max 3600 (add (include "rocketmq@0.8.0.removalSeconds" . | int) 600) }}{{ end }}
{{- end }}

{{/* Not empty if brokers are named by their number in the group, and not by the role that they have without controllers. */}}
{{- define "rocketmq@0.8.0.numbersBrokers" -}}
{{- if and .Values.controllers.enabled (ne (toString .Values.brokers.naming) "Roles") }}true{{ end }}
{{- end }}

{{/* The last part of a broker's name. Takes a dict of the root and the broker's number in its group. */}}
{{- define "rocketmq@0.8.0.brokerRole" -}}
{{- if include "rocketmq@0.8.0.numbersBrokers" .root }}{{ .number }}{{ else if eq .number 0 }}master{{ else }}replica-{{ .number }}{{ end }}
{{- end }}

{{/* The same as a label of the broker's Services and pod. */}}
{{- define "rocketmq@0.8.0.brokerLabel" -}}
{{- if include "rocketmq@0.8.0.numbersBrokers" .root }}midships/number: {{ .number | quote }}{{ else }}midships/role: {{ include "rocketmq@0.8.0.brokerRole" . }}{{ end }}
{{- end }}

{{/* The DNS name that a broker registers, of a Service of its own: takes a dict of the root, the group and the role. */}}
{{- define "rocketmq@0.8.0.brokerHost" -}}
{{ include "rocketmq@0.8.0.fullName" .root }}-broker-{{ .group }}-{{ .role }}.{{ .root.Release.Namespace }}.svc.{{ .root.Values.clusterDomain }}
{{- end }}

{{/* The port at which a broker listens, and which it registers: takes a dict of the root, the group and the number in it. */}}
{{- define "rocketmq@0.8.0.brokerPort" -}}
{{- $outside := .root.Values.outside }}
{{- if $outside.nodePorts }}
{{- add (int $outside.firstNodePort) (mul 4 (add (mul (int .group) 5) (int .number) 1)) }}
{{- else }}
{{- print 10911 }}
{{- end }}
{{- end }}

{{/* The last port of nodes that name servers and brokers have, whatever the replicas are. */}}
{{- define "rocketmq@0.8.0.lastNodePort" -}}
{{- if .Values.brokers.enabled }}
{{- include "rocketmq@0.8.0.brokerPort" (dict "root" . "group" (sub (int .Values.brokers.groups) 1) "number" 4) }}
{{- else }}
{{- int .Values.outside.firstNodePort }}
{{- end }}
{{- end }}

{{/* The DNS name of the proxies. */}}
{{- define "rocketmq@0.8.0.proxyHost" -}}
{{ include "rocketmq@0.8.0.fullName" . }}-proxy.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The name of the cluster that brokers register. */}}
{{- define "rocketmq@0.8.0.clusterName" -}}
{{ default (include "rocketmq@0.8.0.fullName" .) .Values.brokers.clusterName }}
{{- end }}

{{/* The name server list that clients use, joined by semicolons. */}}
{{- define "rocketmq@0.8.0.nameServerList" -}}
{{- $addresses := list }}
{{- if eq .Values.nameServers.source "Addresses" }}
{{- $addresses = .Values.nameServers.addresses }}
{{- else }}
{{- $service := printf "%s-name-server" (include "rocketmq@0.8.0.fullName" .) }}
{{- $namespace := .Release.Namespace }}
{{- $count := int .Values.nameServers.count }}
{{- if eq .Values.nameServers.source "Release" }}
{{- $other := .Values.nameServers.release }}
{{- $service = printf "%s-name-server" (include "rocketmq@0.8.0.fullNameOf" $other.name) }}
{{- $namespace = default .Release.Namespace $other.namespace }}
{{- $count = int $other.count }}
{{- end }}
{{- range $number := until $count }}
{{- $addresses = append $addresses (printf "%s-%d.%s.%s.svc.%s:9876" $service $number $service $namespace $.Values.clusterDomain) }}
{{- end }}
{{- end }}
{{- join ";" $addresses }}
{{- end }}

{{/* The same with nameServers.extraAddresses, which are for brokers only: clients need name servers that all have the same routes. */}}
{{- define "rocketmq@0.8.0.brokerNameServerList" -}}
{{- include "rocketmq@0.8.0.nameServerList" . }}
{{- if eq .Values.nameServers.source "Own" }}
{{- range .Values.nameServers.extraAddresses }};{{ . }}
{{- end }}
{{- end }}
{{- end }}

{{/* The full name of a rocketmq release, which values name as RELEASE or RELEASE/FULLNAME. */}}
{{- define "rocketmq@0.8.0.fullNameOf" -}}
{{ ternary (base .) (print . "-rocketmq") (regexMatch "/|rocketmq" .) }}
{{- end }}

{{/* Fills in the names of the generated Secrets that the values select, and lists them in .midships.generatedKeys. */}}
{{- define "rocketmq@0.8.0.selectKeys" -}}
{{- $acl := .Values.accessControl }}
{{- $connection := .Values.connectionSecret }}
{{- $administrator := print (include "rocketmq@0.8.0.fullName" .) "-keys" }}
{{- $application := print (include "rocketmq@0.8.0.fullName" .) "-application" }}
{{- $_ := set .midships "sharesKeys" (and $acl.enforced (not $acl.secretName)) }}
{{- if $acl.enforced }}
{{- $_ := set $acl "secretName" ($acl.secretName | default $administrator) }}
{{- end }}
{{- $storesUsers := and $acl.secretName .Values.brokers.enabled (not (hasPrefix "4." (toString .Values.brokers.image.tag))) }}
{{- $hasUser := and $storesUsers $connection.enabled $connection.generateUser (eq ($connection.accountSecretName | default $application) $application) }}
{{- if $hasUser }}
{{- $_ := set $connection "accountSecretName" $application }}
{{- end }}
{{- $_ := set .midships "generatedKeys" (compact (list (ternary $administrator "" (eq $acl.secretName $administrator)) (ternary $application "" (not (not $hasUser))))) }}
{{- end }}

{{/* The `namespaceSelector` of the release's namespace and of networkPolicy.namespaces. */}}
{{- define "rocketmq@0.8.0.admittedNamespaces" -}}
{{- $names := prepend .Values.networkPolicy.namespaces .Release.Namespace | uniq }}
{{- if has "*" $names }}{}{{ else }}{matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: {{ toJson $names }}}]}{{ end }}
{{- end }}
