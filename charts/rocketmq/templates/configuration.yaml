{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* What brokers read at start. */}}
{{/* What brokers read at start: takes the root with `online` in it, false to leave out what a running broker takes too. */}}
{{- define "rocketmq@0.8.0.brokerConfiguration" }}
{{- $megabytes := int .Values.brokers.commitLogFileMegabytes }}
{{- $left := ternary list ((print
        "accessMessageInMemoryMaxRatio autoCreateSubscriptionGroup cleanFileForciblyEnable consumerFallbehindThreshold "
        "deleteCommitLogFilesInterval deleteWhen disableConsumeIfConsumerReadSlowly diskMaxUsedSpaceRatio fileReservedTime "
        "flushCommitLogLeastPages flushIntervalCommitLog longPollingEnable maxTransferBytesOnMessageInDisk "
        "maxTransferBytesOnMessageInMemory maxTransferCountOnMessageInDisk maxTransferCountOnMessageInMemory "
        "osPageCacheBusyTimeOutMills slaveReadEnable transactionCheckMax transactionTimeOut") | splitList " ") .online }}
{{- $defaults := dict "autoCreateTopicEnable" "false" "cleanFileForciblyEnable" "false" "slaveReadEnable" "true" }}
{{- $isSynchronous := and (eq .Values.brokers.replication "Synchronous") (gt (int .Values.brokers.replicasPerGroup) 0) }}
{{- if and $isSynchronous .Values.controllers.enabled .Values.controllers.requireReplica (gt (int .Values.brokers.replicasPerGroup) 1) }}
{{- $_ := set $defaults "minInSyncReplicas" "2" }}
{{- else if and $isSynchronous (not .Values.controllers.enabled) }}
{{- $_ := set $defaults "inSyncReplicas" "2" }}
{{- end }}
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
metricsPromExporterHost=0.0.0.0
metricsPromExporterPort=5557
{{- end }}
{{- if .Values.accessControl.secretName }}
authenticationEnabled={{ .Values.accessControl.enforced }}
authenticationProvider=org.apache.rocketmq.auth.authentication.provider.DefaultAuthenticationProvider
authenticationMetadataProvider=org.apache.rocketmq.auth.authentication.provider.LocalAuthenticationMetadataProvider
authorizationEnabled={{ .Values.accessControl.enforced }}
authorizationProvider=org.apache.rocketmq.auth.authorization.provider.DefaultAuthorizationProvider
authorizationMetadataProvider=org.apache.rocketmq.auth.authorization.provider.LocalAuthorizationMetadataProvider
{{- end }}
{{- if .Values.controllers.enabled }}
{{- if include "rocketmq@0.8.0.numbersBrokers" . }}
enableControllerMode=true
{{- end }}
controllerAddr={{ include "rocketmq@0.8.0.controllerList" . }}
brokerId=-1
brokerRole=SLAVE
allAckInSyncStateSet={{ eq .Values.brokers.replication "Synchronous" }}
{{- else }}
brokerRole={{ ternary "SYNC_MASTER" "ASYNC_MASTER" $isSynchronous }}
{{- end }}
flushDiskType={{ ternary "SYNC_FLUSH" "ASYNC_FLUSH" (eq .Values.brokers.flush "Synchronous") }}
listenPort=10911
haListenPort=10912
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
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "name" (print (include "rocketmq@0.8.0.fullName" $) "-brokers")) $) | nindent 2 }}
data:
  {{- include "rocketmq@0.8.0.pinFiles" . | nindent 2 }}
  name-servers: {{ include "rocketmq@0.8.0.brokerNameServerList" . | quote }}
  # The hosts of all that may be masters, with their ports where those are not the usual one: a master is only drained while that of
  # another group takes messages.
  masters: |
    {{- range $group := until (int .Values.brokers.groups) }}
    {{- range $number := until (ternary (add (int $.Values.brokers.replicasPerGroup) 1) 1 $.Values.controllers.enabled | int) }}
    {{- $role := include "rocketmq@0.8.0.brokerRole" (dict "root" $ "number" $number) }}
    {{ include "rocketmq@0.8.0.brokerHost" (dict "root" $ "group" $group "role" $role) }}
    {{- if $.Values.outside.nodePorts }}:{{ include "rocketmq@0.8.0.brokerPort" (dict "root" $ "group" $group "number" $number) }}{{ end }}
    {{- end }}
    {{- end }}
  # The replicas that an empty master asks before it starts.
  replicas: |
    {{- if not (include "rocketmq@0.8.0.numbersBrokers" .) }}
    {{- range $group := until (int .Values.brokers.groups) }}
    {{- range $number := untilStep 1 (add (int $.Values.brokers.replicasPerGroup) 1 | int) 1 }}
    {{- $role := include "rocketmq@0.8.0.brokerRole" (dict "root" $ "number" $number) }}
    {{ include "rocketmq@0.8.0.brokerHost" (dict "root" $ "group" $group "role" $role) }}:{{ include "rocketmq@0.8.0.brokerPort" (dict "root" $ "group" $group "number" $number) }}
    {{- end }}
    {{- end }}
    {{- end }}
  broker.conf: |
    {{- include "rocketmq@0.8.0.brokerConfiguration" (merge (dict "online" true) $) | trim | nindent 4 }}
{{- end }}
