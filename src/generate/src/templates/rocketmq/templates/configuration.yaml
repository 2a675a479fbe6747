{{/* What brokers read at start. */}}
<% from "shared/macros" import metadata %>
{{/* What brokers read at start: takes the root with `online` in it, false to leave out what a running broker takes too. */}}
{{- define "rocketmq.brokerConfiguration" }}
{{- $megabytes := int .Values.brokers.commitLogFileMegabytes }}
{{- $left := ternary list ("<< onlineConfiguration >>" | splitList " ") .online }}
<# Else a broker whose disk is almost full deletes messages that nobody has read yet. #>
{{- $defaults := dict "autoCreateTopicEnable" "false" "cleanFileForciblyEnable" "false" "slaveReadEnable" "true" }}
{{- $isSynchronous := and (eq .Values.brokers.replication "Synchronous") (gt (int .Values.brokers.replicasPerGroup) 0) }}
{{- if and $isSynchronous .Values.controllers.enabled .Values.controllers.requireReplica (gt (int .Values.brokers.replicasPerGroup) 1) }}
{{- $_ := set $defaults "minInSyncReplicas" "2" }}
{{- else if and $isSynchronous (not .Values.controllers.enabled) }}
<# Since 5.0 a master acknowledges without its replicas unless told how many copies there must be, its own among them. #>
{{- $_ := set $defaults "inSyncReplicas" "2" }}
{{- end }}
<# `merge` would replace false with the default. #>
{{- range $key, $value := .Values.brokers.configuration }}
{{- $_ := set $defaults $key $value }}
{{- end }}
{{- range $key, $value := $defaults }}
{{- if not (has $key $left) }}
{{ $key }}={{ ternary $value (toJson $value) (kindIs "string" $value) | replace "\\" "\\\\" }}
{{- end }}
{{- end }}
{{- if .Values.metrics.enabled }}
metricsExporterType=PROM
<# Without a host, a broker would bind the address of its Service, which no pod has. #>
metricsPromExporterHost=0.0.0.0
metricsPromExporterPort=<< metricsPort >>
{{- end }}
{{- if .Values.accessControl.secretName }}
<# What signs stands in the Secret; the pod program adds it, and what these keys are to version 4. #>
authenticationEnabled={{ .Values.accessControl.enforced }}
authenticationProvider=<< authentication >>.provider.DefaultAuthenticationProvider
authenticationMetadataProvider=<< authentication >>.provider.LocalAuthenticationMetadataProvider
authorizationEnabled={{ .Values.accessControl.enforced }}
authorizationProvider=<< authorization >>.provider.DefaultAuthorizationProvider
authorizationMetadataProvider=<< authorization >>.provider.LocalAuthorizationMetadataProvider
{{- end }}
{{- if .Values.controllers.enabled }}
<# A broker that is named by its role gets this from its pod program, once its volume is converted. #>
{{- if include "rocketmq.numbersBrokers" . }}
enableControllerMode=true
{{- end }}
controllerAddr={{ include "rocketmq.controllerList" . }}
<# Until the controllers have said who is the master, nobody is. #>
brokerId=-1
brokerRole=SLAVE
<# Who is elected is in sync: it has all that was acknowledged when all who are in sync had it before. #>
allAckInSyncStateSet={{ eq .Values.brokers.replication "Synchronous" }}
{{- else }}
brokerRole={{ ternary "SYNC_MASTER" "ASYNC_MASTER" $isSynchronous }}
{{- end }}
flushDiskType={{ ternary "SYNC_FLUSH" "ASYNC_FLUSH" (eq .Values.brokers.flush "Synchronous") }}
listenPort=<< brokerPort >>
haListenPort=<< replicationPort >>
storePathRootDir=/data/store
storePathCommitLog=/data/store/commitlog
mappedFileSizeCommitLog={{ mul $megabytes 1048576 }}
mappedFileSizeTimerLog={{ mul (max 1 (div (mul $megabytes 100) 1024)) 1048576 }}
maxHashSlotNum={{ div (mul 5000000 $megabytes) 1024 }}
maxIndexNum={{ div (mul 20000000 $megabytes) 1024 }}
# Quick answers to a change of name servers, where the version has the second key.
registerNameServerPeriod=10000
updateNameServerAddrPeriod=3000
# Since 5.3.0: clients are told to go before the server stops. It waits so long for each of its two ports.
enableShutdownGracefully=true
shutdownWaitTimeSeconds=2
{{- end }}
{{- if .Values.brokers.enabled }}
apiVersion: v1
kind: ConfigMap
<< metadata('{{ include "rocketmq.fullName" $ }}-brokers') >>
data:
  {{- include "rocketmq.pinFiles" . | nindent 2 }}
  name-servers: {{ include "rocketmq.brokerNameServerList" . | quote }}
  # The hosts of all that may be masters, with their ports where those are not the usual one: a master is only drained while that of
  # another group takes messages.
  masters: |
    {{- range $group := until (int .Values.brokers.groups) }}
    {{- range $number := until (ternary (add (int $.Values.brokers.replicasPerGroup) 1) 1 $.Values.controllers.enabled | int) }}
    {{- $role := include "rocketmq.brokerRole" (dict "root" $ "number" $number) }}
    {{ include "rocketmq.brokerHost" (dict "root" $ "group" $group "role" $role) }}
    {{- if $.Values.outside.nodePorts }}:{{ include "rocketmq.brokerPort" (dict "root" $ "group" $group "number" $number) }}{{ end }}
    {{- end }}
    {{- end }}
  # The replicas that an empty master asks before it starts.
  replicas: |
    {{- if not (include "rocketmq.numbersBrokers" .) }}
    {{- range $group := until (int .Values.brokers.groups) }}
    {{- range $number := untilStep 1 (add (int $.Values.brokers.replicasPerGroup) 1 | int) 1 }}
    {{- $role := include "rocketmq.brokerRole" (dict "root" $ "number" $number) }}
    {{ include "rocketmq.brokerHost" (dict "root" $ "group" $group "role" $role) }}:{{ include "rocketmq.brokerPort" (dict "root" $ "group" $group "number" $number) }}
    {{- end }}
    {{- end }}
    {{- end }}
  broker.conf: |
    {{- include "rocketmq.brokerConfiguration" (merge (dict "online" true) $) | trim | nindent 4 }}
{{- end }}
