{{/* What the schema cannot say: each rule writes a line `path|found` for what it refuses. */}}

{{/* The Java type of a key of brokers.configuration. Empty if RocketMQ has no such property. */}}
{{- define "rocketmq.propertyType.brokers" -}}
{{- regexFind (printf "(?m)^%s [a-z]+" (regexQuoteMeta .)) `
accessMessageInMemoryHotRatio int
accessMessageInMemoryMaxRatio int
accountStatsEnable boolean
accountStatsPrintZeroValues boolean
ackMessageThreadPoolNums int
ackThreadPoolQueueCapacity int
aclCacheExpiredSecond int
aclCacheMaxNum int
aclCacheRefreshSecond int
aclEnable boolean
adminBrokerThreadPoolNums int
adminBrokerThreadPoolQueueCapacity int
allAckInSyncStateSet boolean
allowRecallWhenBrokerNotWriteable boolean
appendAckAsync boolean
appendCkAsync boolean
appendTopicForTimerDeleteKey boolean
asyncLearner boolean
asyncSendEnable boolean
authConfigPath string
authenticationEnabled boolean
authenticationMetadataProvider string
authenticationProvider string
authenticationStrategy string
authenticationWhitelist string
authorizationEnabled boolean
authorizationMetadataProvider string
authorizationProvider string
authorizationStrategy string
authorizationWhitelist string
autoCreateSubscriptionGroup boolean
autoCreateTopicEnable boolean
autoDeleteUnusedStats boolean
autoMessageVersionOnTopicLen boolean
batchDispatchRequestThreadPoolNums int
batchWriteKvCqSize int
bindAddress string
bitMapLengthConsumeQueueExt int
bottomMostCompressionTypeForConsumeQueueStore string
broadcastOffsetExpireMaxSecond long
broadcastOffsetExpireSecond long
brokerClusterName string
brokerConfigPath string
brokerElectionPriority int
brokerFastFailureEnable boolean
brokerHeartbeatInterval int
brokerIP1 string
brokerIP2 string
brokerId long
brokerName string
brokerNotActiveTimeoutMillis long
brokerPermission int
brokerRole string
brokerTopicEnable boolean
cgColdReadThreshold long
channelExpiredTimeout long
channelNotActiveInterval long
checkCRCOnRecover boolean
checkCommitLogOffsetOnRecover boolean
checkSyncStateSetPeriod long
cleanFileForciblyEnable boolean
cleanOfflineBrokerInterval int
cleanResourceInterval int
cleanRocksDBDirtyCQIntervalMin long
cleanSwapedMapInterval long
clearRetryTopicWhenDeleteTopic boolean
clientAsyncSemaphoreValue int
clientCallbackExecutorThreads int
clientChannelMaxIdleTimeSeconds int
clientCloseSocketIfTimeout boolean
clientManageThreadPoolNums int
clientManagerThreadPoolQueueCapacity int
clientOnewaySemaphoreValue int
clientPooledByteBufAllocatorEnable boolean
clientSocketRcvBufSize int
clientSocketSndBufSize int
clientWorkerThreads int
clusterName string
clusterTopicEnable boolean
coldCtrStrategyEnable boolean
coldDataFlowControlEnable boolean
coldDataScanEnable boolean
combineAssignOffsetCQType string
combineCQEnableCheckSelf boolean
combineCQLoadingCQTypes string
combineCQMaxExtraSearchCommitLogFiles int
combineCQPreferCQType string
combineCQUseRocksdbForLmq boolean
commercialBaseCount int
commercialBigCount int
commercialEnable boolean
commercialSizePerMsg int
commercialTimerCount int
commercialTransCount int
commitCommitLogLeastPages int
commitCommitLogThoroughInterval int
commitIntervalCommitLog int
commitLogForceSwapMapInterval long
commitLogRecoverMaxNum int
commitLogRollingInterval int
commitLogRollingMinimumSize int
commitLogSwapMapInterval long
commitLogSwapMapReserveFileNum int
compactionCqMappedFileSize int
compactionMappedFileSize int
compactionScheduleInternal int
compactionThreadNum int
compatibleWithOldNameSrv boolean
compressedRegister boolean
configBlackList string
configManagerVersion string
configName string
connectTimeoutMillis int
consumerFallbehindThreshold long
consumerManageThreadPoolNums int
consumerManagerThreadPoolQueueCapacity int
consumerOffsetUpdateVersionStep long
controllerAddr string
controllerHeartBeatTimeoutMills long
correctLogicMinOffsetForceInterval int
correctLogicMinOffsetSleepInterval int
dLegerGroup string
dLegerPeers string
dLegerSelfId string
dataReadAheadEnable boolean
debugLockEnable boolean
defaultMessageRequestMode string
defaultPopShareQueueNum int
defaultQueryMaxNum int
defaultTopicQueueNums int
delayOffsetUpdateVersionStep long
deleteCommitLogFilesInterval int
deleteConsumeQueueFilesInterval int
deleteFileBatchMax int
deleteWhen string
destroyMapedFileIntervalForcibly int
disableCallbackExecutor boolean
disableConsumeIfConsumerReadSlowly boolean
disableNettyWorkerGroup boolean
disappearTimeAfterStart int
diskFallRecorded boolean
diskMaxUsedSpaceRatio int
diskSpaceCleanForciblyRatio int
diskSpaceWarningLevelRatio int
dispatchCqCacheNum int
dispatchCqThreads int
dispatchFromSenderThread boolean
duplicationEnable boolean
enableAcceleratedRecovery boolean
enableAsyncReput boolean
enableAutoInSyncReplicas boolean
enableBatchPush boolean
enableBroadcastOffsetStore boolean
enableBuildConsumeQueueConcurrently boolean
enableCalcFilterBitMap boolean
enableCleanExpiredOffset boolean
enableCompaction boolean
enableConnectionMetrics boolean
enableConsumeQueueExt boolean
enableControllerMode boolean
enableCreateSysGroup boolean
enableDLegerCommitLog boolean
enableDetailStat boolean
enableFastChannelEventProcess boolean
enableLagAndDlqMetrics boolean
enableLiteEventMode boolean
enableLitePopLog boolean
enableLmq boolean
enableLmqQuota boolean
enableLmqStats boolean
enableLogConsumeQueueRepeatedlyBuildWhenRecover boolean
enableMessageStoreMetrics boolean
enableMixedMessageType boolean
enableMultiDispatch boolean
enableNetWorkFlowControl boolean
enableNotifyAfterPopOrderLockRelease boolean
enableNotifyBeforePopCalculateLag boolean
enablePopBatchAck boolean
enablePopBufferMerge boolean
enablePopLog boolean
enablePopMessageThreshold boolean
enablePopMetrics boolean
enablePropertyFilter boolean
enableReconnectForGoAway boolean
enableRegisterProducer boolean
enableRemoteEscape boolean
enableRemotingMetrics boolean
enableRequestMetrics boolean
enableRetryTopicV2 boolean
enableRocksDBLog boolean
enableRunningFlagsInFlush boolean
enableScheduleAsyncDeliver boolean
enableScheduleMessageStats boolean
enableShutdownGracefully boolean
enableSingleTopicRegister boolean
enableSkipLongAwaitingAck boolean
enableSlaveActingMaster boolean
enableSplitMetadata boolean
enableSplitRegistration boolean
enableStatsMetrics boolean
enableTransactionMetrics boolean
enableTransparentRetry boolean
enabledAppendPropCRC boolean
endTransactionPoolQueueCapacity int
endTransactionThreadPoolNums int
estimateAccumulation boolean
expectConsumerNumUseFilter int
fastFailIfNoBufferInStorePool boolean
fetchControllerAddrByDnsLookup boolean
fetchNameSrvAddrByDnsLookup boolean
fetchNamesrvAddrByAddressServer boolean
fetchNamesrvAddrInterval long
fileReservedTime int
filterDataCleanTimeSpan long
filterServerNums int
filterSupportRetry boolean
flushCommitLogLeastPages int
flushCommitLogThoroughInterval int
flushCommitLogTimed boolean
flushConsumeQueueLeastPages int
flushConsumeQueueThoroughInterval int
flushConsumerOffsetHistoryInterval int
flushConsumerOffsetInterval int
flushDelayOffsetInterval long
flushDiskType string
flushIntervalCommitLog int
flushIntervalConsumeQueue int
flushLeastPagesWhenWarmMapedFile int
forceRegister boolean
forceVerifyPropCRC boolean
forwardTimeout long
globalColdReadThreshold long
haFlowControlEnable boolean
haHousekeepingInterval int
haListenPort int
haMasterAddress string
haMaxGapNotInSync int
haMaxTimeSlaveNotCatchup long
haSendHeartbeatInterval int
haSlaveFallbehindMax int
haTransferBatchSize int
heartbeatThreadPoolNums int
heartbeatThreadPoolQueueCapacity int
highSpeedMode boolean
inBrokerContainer boolean
inSyncReplicas int
indexFileReadEnable boolean
indexFileWriteEnable boolean
indexRocksDBEnable boolean
initAuthenticationUser string
initPopOffsetByCheckMsgInMem boolean
innerClientAuthenticationCredentials string
isolateLogEnable boolean
iteratorWhenUseRocksdbConsumeQueue boolean
listenPort int
liteEventCheckInterval long
liteEventFullDispatchDelayTime long
liteEventFullDispatchDelayTimeForWildcardGroup long
liteLagCountMetricsEnable boolean
liteLagLatencyCollectEnable boolean
liteLagLatencyMetricsEnable boolean
liteLagLatencyTopK int
litePullMessageEnable boolean
litePullMessageThreadPoolNums int
litePullThreadPoolQueueCapacity int
liteSubscriptionCheckInterval long
liteSubscriptionCheckTimeoutMills long
liteTtlCheckInterval long
loadBalancePollNameServerInterval long
loadBalanceProcessorThreadPoolNums int
loadBalanceThreadPoolQueueCapacity int
lockInStrictMode boolean
logicQueueForceSwapMapInterval long
logicQueueSwapMapInterval long
logicQueueSwapMapReserveFileNum int
logicalDiskSpaceCleanForciblyThreshold double
longPollingEnable boolean
mapedFileSizeCommitLog int
mapedFileSizeConsumeQueue int
mappedFileSizeCommitLog int
mappedFileSizeConsumeQueue int
mappedFileSizeConsumeQueueExt int
mappedFileSizeTimerLog int
mappedFileSwapEnable boolean
mapperFileSizeBatchConsumeQueue int
maxAsyncPutMessageRequests int
maxBatchDeleteFilesNum int
maxChecksumRange long
maxClientEventCount int
maxCommitJitter int
maxConsumeQueueScan int
maxDelayTime int
maxErrorRateOfBloomFilter int
maxFilterMessageSize int
maxHaTransferByteInSecond long
maxHashSlotNum int
maxIndexNum int
maxLiteSubscriptionCount long
maxLmqConsumeQueueNum int
maxMessageFilterNumForNotification int
maxMessageSize int
maxMsgsNumBatch int
maxOffsetMapSize int
maxPopPollingSize long
maxReconnectIntervalTimeSeconds long
maxRecoveryCommitlogFiles int
maxRocksDBIndexQueryDays int
maxSlaveResendLength long
maxStatsIdleTimeInMinutes int
maxTopicLength int
maxTransferBytesOnMessageInDisk int
maxTransferBytesOnMessageInMemory int
maxTransferCountOnMessageInDisk int
maxTransferCountOnMessageInMemory int
memTableFlushInterval long
memTableFlushIntervalMs long
messageDelayLevel string
messageIndexEnable boolean
messageIndexSafe boolean
messageStorePlugIn string
metricGrpcExporterIntervalInMills long
metricGrpcExporterTimeOutInMills long
metricLoggingExporterIntervalInMills long
metricsExportBatchMaxDataPoints int
metricsExporterType string
metricsGrpcExporterHeader string
metricsGrpcExporterTarget string
metricsInDelta boolean
metricsLabel string
metricsOtelCardinalityLimit int
metricsPromExporterHost string
metricsPromExporterPort int
migrateAuthFromV1Enabled boolean
minInSyncReplicas int
minLiteTTl long
msgTraceTopicName string
namesrvAddr string
notifyConsumerIdsChangedEnable boolean
objectStoreAccessKey string
objectStoreBucket string
objectStoreEndpoint string
objectStoreSecretKey string
offsetCheckInSlave boolean
osPageCacheBusyTimeOutMills long
persistConsumerOffsetIncrementally boolean
popCkMaxBufferSize int
popCkOffsetMaxQueueSize int
popCkStayBufferTime int
popCkStayBufferTimeOut int
popConsumerFSServiceInit boolean
popConsumerKVServiceEnable boolean
popConsumerKVServiceInit boolean
popConsumerKVServiceLog boolean
popFromRetryProbability int
popFromRetryProbabilityForPriority int
popInflightMessageThreshold long
popLongPollingForceNotifyInterval long
popPollingMapExpireTimeSeconds int
popPollingMapSize int
popPollingSize int
popResponseReturnActualRetryTopic boolean
popReviveConcurrency int
popReviveMaxAttemptTimes int
popReviveMaxReturnSizePerRead int
popReviveSkipIfGroupAbsent boolean
preferredLeaderId string
printChannelGroups boolean
printChannelGroupsMinNum int
priorityOrderAsc boolean
processReplyMessageThreadPoolNums int
pullBatchMaxMessageCount int
pullMessageThreadPoolNums int
pullThreadPoolQueueCapacity int
putConsumeQueueDataByFileChannel boolean
putMessageFutureThreadPoolNums int
putMessageTimeout int
putMsgIndexHightWater int
putThreadPoolQueueCapacity int
queryMessageThreadPoolNums int
queryThreadPoolQueueCapacity int
readAheadCacheEnable boolean
readAheadCacheExpireDuration long
readAheadCacheSizeThresholdRate double
readAheadMessageCountThreshold int
readAheadMessageSizeThreshold int
readOnlyCommitLogStorePaths string
readUnCommitted boolean
realTimeNotifyConsumerChange boolean
realTimePersistRocksDBConfig boolean
recallMessageEnable boolean
recheckReputOffsetFromCq boolean
recordGetMessageResult boolean
recoverConcurrently boolean
recoverThreadPoolNums int
redeleteHangedFileInterval int
regionId string
registerBrokerTimeoutMills int
registerNameServerPeriod int
rejectPullConsumerEnable boolean
rejectTransactionMessage boolean
replicasPerDiskPartition int
replyThreadPoolQueueCapacity int
retrieveMessageFromPopRetryTopicV1 boolean
reviveAckWaitMs long
reviveInterval long
reviveMaxSlow long
reviveQueueNum int
reviveScanTime long
rocketmqHome string
rocksdbCQDoubleWriteEnable boolean
rocksdbCompressionType string
rocksdbFlushWalFrequency int
rocksdbWalFileRollingThreshold long
sampleCountThreshold int
sampleSteps int
scanAvailableNameSrv boolean
scheduleAsyncDeliverMaxPendingLimit int
scheduleAsyncDeliverMaxResendNum2Blocked int
searchBcqByCacheEnable boolean
sendHeartbeatTimeoutMillis int
sendMessageThreadPoolNums int
sendThreadPoolQueueCapacity int
serverAsyncSemaphoreValue int
serverCallbackExecutorThreads int
serverChannelMaxIdleTimeSeconds int
serverLoadBalancerEnable boolean
serverNettyWorkerGroupEnable boolean
serverOnewaySemaphoreValue int
serverPooledByteBufAllocatorEnable boolean
serverSelectorThreads int
serverSocketBacklog int
serverSocketRcvBufSize int
serverSocketSndBufSize int
serverWorkerThreads int
sharedByteBufferNum int
shortPollingTimeMills long
shutdownWaitTimeSeconds int
skipPreOnline boolean
skipWhenCKRePutReachMaxTimes boolean
slaveReadEnable boolean
slaveTimeout int
socksProxyConfig string
spinLockCollisionRetreatOptimalDegree int
splitMetadataSize int
splitRegistrationSize int
startAcceptSendRequestTimeStamp long
statRocksDBCQIntervalSec long
statefulAuthenticationCacheExpiredSecond int
statefulAuthenticationCacheMaxNum int
statefulAuthorizationCacheExpiredSecond int
statefulAuthorizationCacheMaxNum int
storePathBrokerIdentity string
storePathCommitLog string
storePathDLedgerCommitLog string
storePathEpochFile string
storePathRootDir string
storeReplyMessageEnable boolean
storeType string
subscriptionExpiredTimeout long
syncBrokerMemberGroupPeriod int
syncBrokerMetadataPeriod long
syncControllerMetadataPeriod long
syncFlushTimeout int
syncFromLastFile boolean
syncMasterFlushOffsetWhenStartup boolean
tieredBackendServiceProvider string
tieredMetadataServiceProvider string
tieredStorageLevel string
tieredStoreCommitLogMaxSize long
tieredStoreConsumeQueueMaxSize long
tieredStoreCrcCheckEnable boolean
tieredStoreDeleteFileEnable boolean
tieredStoreDeleteFileInterval long
tieredStoreFilePath string
tieredStoreFileReservedTime int
tieredStoreGroupCommit boolean
tieredStoreGroupCommitCount int
tieredStoreGroupCommitSize int
tieredStoreGroupCommitTimeout int
tieredStoreIndexFileMaxHashSlotNum int
tieredStoreIndexFileMaxIndexNum int
tieredStoreIndexFileRollingIdleInterval int
tieredStoreMaxFallBehindSize long
tieredStoreMaxGroupCommitCount int
tieredStoreMaxPendingLimit int
timerColdDataCheckIntervalMs int
timerCongestNumEachSlot int
timerEnableCheckMetrics boolean
timerEnableRetryUntilSuccess boolean
timerFlushIntervalMs int
timerGetMessageThreadNum int
timerInterceptDelayLevel boolean
timerMaxDelaySec int
timerMetricSmallThreshold int
timerPrecisionMs int
timerProgressLogIntervalMs int
timerPutMessageThreadNum int
timerRecallToTimeWheelEnable boolean
timerRecallToTimelineEnable boolean
timerReputServiceCorePoolSize int
timerReputServiceMaxPoolSize int
timerReputServiceQueueCapacity int
timerRocksDBEnable boolean
timerRocksDBPrecisionMs long
timerRocksDBRollIntervalHours int
timerRocksDBRollMaxTps double
timerRocksDBRollRangeHours int
timerRocksDBStopScan boolean
timerRocksDBTimeExpiredMaxTps double
timerRollWindowSlot int
timerSkipUnknownError boolean
timerStopEnqueue boolean
timerWheelEnable boolean
timerWheelSnapshotFlush boolean
timerWheelSnapshotIntervalMs int
topicQueueLockNum int
totalReplicas int
traceOn boolean
traceTopicEnable boolean
transRocksDBEnable boolean
transWriteOriginTransHalfEnable boolean
transactionCheckInterval long
transactionCheckMax int
transactionCheckRocksdbCoreThreads int
transactionCheckRocksdbMaxThreads int
transactionCheckRocksdbQueueCapacity int
transactionMetricFlushInterval long
transactionOpBatchInterval int
transactionOpMsgMaxSize int
transactionTimeOut long
transferMetadataJsonToRocksdb boolean
transferMsgByHeap boolean
transferOffsetJsonToRocksdb boolean
transientStorePoolEnable boolean
transientStorePoolSize int
travelCqFileNumWhenGetMessage int
updateNameServerAddrPeriod int
useABSLock boolean
useEpollNativeSelector boolean
useMessageFilterForNotification boolean
usePIDColdCtrStrategy boolean
useReentrantLockWhenPutMessage boolean
useSeparateRetryQueue boolean
useSeparateStorePathForRocksdbCQ boolean
useServerSideResetOffset boolean
useSingleRocksDBForAllConfigs boolean
useStaticSubscription boolean
useTLS boolean
userCacheExpiredSecond int
userCacheMaxNum int
userCacheRefreshSecond int
validateSystemTopicWhenUpdateTopic boolean
waitTimeMillsInAckQueue long
waitTimeMillsInAdminBrokerQueue long
waitTimeMillsInHeartbeatQueue long
waitTimeMillsInLitePullQueue long
waitTimeMillsInPullQueue long
waitTimeMillsInSendQueue long
waitTimeMillsInTransactionQueue long
wakeCommitWhenPutMessage boolean
wakeFlushWhenPutMessage boolean
warmMapedFileEnable boolean
writeBufferHighWaterMark int
writeBufferLowWaterMark int
writeWithoutMmap boolean
` | splitList " " | last }}
{{- end }}

{{/* The Java type of a key of nameServers.configuration. Empty if RocketMQ has no such property. */}}
{{- define "rocketmq.propertyType.nameServers" -}}
{{- regexFind (printf "(?m)^%s [a-z]+" (regexQuoteMeta .)) `
bindAddress string
channelNotActiveInterval long
clientAsyncSemaphoreValue int
clientCallbackExecutorThreads int
clientChannelMaxIdleTimeSeconds int
clientCloseSocketIfTimeout boolean
clientOnewaySemaphoreValue int
clientPooledByteBufAllocatorEnable boolean
clientRequestThreadPoolNums int
clientRequestThreadPoolQueueCapacity int
clientSocketRcvBufSize int
clientSocketSndBufSize int
clientWorkerThreads int
clusterTest boolean
configBlackList string
configStorePath string
connectTimeoutMillis int
defaultThreadPoolNums int
defaultThreadPoolQueueCapacity int
deleteTopicWithBrokerRegistration boolean
disableCallbackExecutor boolean
disableNettyWorkerGroup boolean
enableAllTopicList boolean
enableControllerInNamesrv boolean
enableReconnectForGoAway boolean
enableShutdownGracefully boolean
enableTopicList boolean
enableTransparentRetry boolean
kvConfigPath string
listenPort int
maxReconnectIntervalTimeSeconds long
needWaitForService boolean
notifyMinBrokerIdChanged boolean
orderMessageEnable boolean
productEnvName string
returnOrderTopicConfigToBroker boolean
rocketmqHome string
scanAvailableNameSrv boolean
scanNotActiveBrokerInterval long
serverAsyncSemaphoreValue int
serverCallbackExecutorThreads int
serverChannelMaxIdleTimeSeconds int
serverNettyWorkerGroupEnable boolean
serverOnewaySemaphoreValue int
serverPooledByteBufAllocatorEnable boolean
serverSelectorThreads int
serverSocketBacklog int
serverSocketRcvBufSize int
serverSocketSndBufSize int
serverWorkerThreads int
shutdownWaitTimeSeconds int
socksProxyConfig string
supportActingMaster boolean
unRegisterBrokerQueueCapacity int
useEpollNativeSelector boolean
useTLS boolean
waitSecondsForService int
writeBufferHighWaterMark int
writeBufferLowWaterMark int
` | splitList " " | last }}
{{- end }}

{{/* The Java type of a key of proxy.configuration. Empty if RocketMQ has no such property. */}}
{{- define "rocketmq.propertyType.proxy" -}}
{{- regexFind (printf "(?m)^%s [a-z]+" (regexQuoteMeta .)) `
aclCacheExpiredSecond int
aclCacheExpiredSeconds int
aclCacheMaxNum int
aclCacheRefreshSecond int
aclCacheRefreshSeconds int
authConfigPath string
authenticationEnabled boolean
authenticationMetadataProvider string
authenticationProvider string
authenticationStrategy string
authenticationWhitelist string
authorizationEnabled boolean
authorizationMetadataProvider string
authorizationProvider string
authorizationStrategy string
authorizationWhitelist string
brokerConfigPath string
channelExpiredInSeconds int
channelExpiredTimeout long
clusterName string
configName string
consumerProcessorThreadPoolNums int
consumerProcessorThreadPoolQueueCapacity int
contextExpiredInSeconds int
defaultInvisibleTimeMills long
detectInterval int
detectTimeout int
enableACL boolean
enableAclRpcHookForClusterMode boolean
enableBatchAck boolean
enableGrpcEpoll boolean
enableMessageBodyEmptyCheck boolean
enablePrintJstack boolean
enableProxyAutoRenew boolean
enableRemotingLocalProxyGrpc boolean
enableTopicMessageTypeCheck boolean
grpcBossLoopNum int
grpcClientConsumerLongPollingBatchSize int
grpcClientConsumerMaxLongPollingTimeoutMillis long
grpcClientConsumerMinLongPollingTimeoutMillis long
grpcClientIdleTimeMills long
grpcClientManagerThreadPoolNums int
grpcClientManagerThreadQueueCapacity int
grpcClientProducerBackoffInitialMillis long
grpcClientProducerBackoffMaxMillis long
grpcClientProducerBackoffMultiplier int
grpcClientProducerMaxAttempts int
grpcConsumerThreadPoolNums int
grpcConsumerThreadQueueCapacity int
grpcMaxConcurrentCallsPerConnection int
grpcMaxInboundMessageSize int
grpcProducerThreadPoolNums int
grpcProducerThreadQueueCapacity int
grpcProxyRelayRequestTimeoutInSeconds long
grpcRouteThreadPoolNums int
grpcRouteThreadQueueCapacity int
grpcServerPort int
grpcShutdownTimeSeconds long
grpcThreadPoolNums int
grpcThreadPoolQueueCapacity int
grpcTransactionThreadPoolNums int
grpcTransactionThreadQueueCapacity int
grpcWorkerLoopNum int
heartbeatSyncerThreadPoolNums int
heartbeatSyncerThreadPoolQueueCapacity int
heartbeatSyncerTopicClusterName string
heartbeatSyncerTopicName string
initAuthenticationUser string
innerClientAuthenticationCredentials string
invisibleTimeMillisWhenClear long
localProxyConnectTimeoutMs int
localServeAddr string
lockTimeoutMsInHandleGroup long
longPollingReserveTimeInMillis long
maxDelayTimeMills long
maxInvisibleTimeMills long
maxLiteRenewNumPerChannel int
maxLiteTopicSize int
maxMessageGroupSize int
maxMessageSize int
maxRenewRetryTimes int
maxSyncLiteSubscriptionRate int
maxTransactionRecoverySecond long
maxUserPropertySize int
messageDelayLevel string
metadataThreadPoolNums int
metadataThreadPoolQueueCapacity int
metricCollectorAddress string
metricCollectorMode string
metricGrpcExporterIntervalInMills long
metricGrpcExporterTimeOutInMills long
metricLoggingExporterIntervalInMills long
metricsExporterType string
metricsGrpcExporterHeader string
metricsGrpcExporterTarget string
metricsInDelta boolean
metricsLabel string
metricsPromExporterHost string
metricsPromExporterPort int
migrateAuthFromV1Enabled boolean
minInvisibleTimeMillsForRecv long
namesrvAddr string
namesrvDomain string
namesrvDomainSubgroup string
printJstackInMillis long
printThreadPoolStatusInMillis long
producerProcessorThreadPoolNums int
producerProcessorThreadPoolQueueCapacity int
proxyClusterName string
proxyMode string
proxyName string
regionId string
remotingAccessAddr string
remotingDefaultThreadPoolNums int
remotingDefaultThreadPoolQueueCapacity int
remotingHeartbeatThreadPoolNums int
remotingHeartbeatThreadPoolQueueCapacity int
remotingListenPort int
remotingPullMessageThreadPoolNums int
remotingPullThreadPoolQueueCapacity int
remotingSendMessageThreadPoolNums int
remotingSendThreadPoolQueueCapacity int
remotingTopicRouteThreadPoolNums int
remotingTopicRouteThreadPoolQueueCapacity int
remotingUpdateOffsetThreadPoolNums int
remotingUpdateOffsetThreadPoolQueueCapacity int
remotingWaitTimeMillsInDefaultQueue long
remotingWaitTimeMillsInHeartbeatQueue long
remotingWaitTimeMillsInPullQueue long
remotingWaitTimeMillsInSendQueue long
remotingWaitTimeMillsInTopicRouteQueue long
remotingWaitTimeMillsInUpdateOffsetQueue long
renewAheadTimeMillis long
renewMaxThreadPoolNums int
renewMaxTimeMillis long
renewSchedulePeriodMillis long
renewThreadPoolNums int
renewThreadPoolQueueCapacity int
returnHandleGroupThreadPoolNums int
rocketMQClusterName string
rocketmqMQClientNum int
sendLatencyEnable boolean
startDetectorEnable boolean
statefulAuthenticationCacheExpiredSecond int
statefulAuthenticationCacheMaxNum int
statefulAuthorizationCacheExpiredSecond int
statefulAuthorizationCacheMaxNum int
subscriptionGroupConfigCacheExpiredInSeconds int
subscriptionGroupConfigCacheExpiredSeconds int
subscriptionGroupConfigCacheMaxNum int
subscriptionGroupConfigCacheRefreshSeconds int
tlsCertPath string
tlsCertWatchIntervalMs int
tlsKeyPassword string
tlsKeyPath string
tlsTestModeEnable boolean
topicConfigCacheExpiredInSeconds int
topicConfigCacheExpiredSeconds int
topicConfigCacheMaxNum int
topicConfigCacheRefreshSeconds int
topicRouteServiceCacheExpiredInSeconds int
topicRouteServiceCacheExpiredSeconds int
topicRouteServiceCacheMaxNum int
topicRouteServiceCacheRefreshSeconds int
topicRouteServiceThreadPoolNums int
topicRouteServiceThreadPoolQueueCapacity int
traceOn boolean
transactionDataExpireMillis long
transactionDataExpireScanPeriodMillis long
transactionDataMaxNum int
transactionDataMaxWaitClearMillis long
transactionHeartbeatBatchNum int
transactionHeartbeatPeriodSecond int
transactionHeartbeatThreadPoolNums int
transactionHeartbeatThreadPoolQueueCapacity int
useDelayLevel boolean
useEndpointPortFromRequest boolean
userCacheExpiredSecond int
userCacheExpiredSeconds int
userCacheMaxNum int
userCacheRefreshSecond int
userCacheRefreshSeconds int
userPropertyMaxNum int
` | splitList " " | last }}
{{- end }}

{{- define "rocketmq.rule.something-is-installed" -}}
{{- if (and (not $.Values.brokers.enabled) (not (eq $.Values.nameServers.source "Own"))) }}
brokers.enabled|{{ "false with external name servers" }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.other-release-is-another" -}}
{{- if (and (eq $.Release.Name $.Values.nameServers.release.name) (eq $.Release.Namespace (default $.Release.Namespace $.Values.nameServers.release.namespace))) }}
nameServers.release.name|{{ "the name of this release" }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.addresses-are-distinct" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.nameServers.addresses }}
{{- $identity := (lower (default "" $item | toString)) }}
{{- if (hasKey $seen $identity) }}
nameServers.addresses[{{ $index }}]|{{ (default "" $item | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.key-value-namespaces-are-additional" -}}
{{- range $index, $item := $.Values.nameServers.keyValueNamespaces }}
{{- if (eq (default "" $item | toString) "ORDER_TOPIC_CONFIG") }}
nameServers.keyValueNamespaces[{{ $index }}]|{{ (default "" $item | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.name-server-heap-fits.nameServers" -}}
{{- if (or (lt (include "rocketmq.heap.nameServers" $ | int) 32) (gt (add (add (include "rocketmq.heap.nameServers" $ | int) (include "rocketmq.directMemory.nameServers" $ | int)) 72) (include "rocketmq.mebibytes" $.Values.nameServers.resources.limits.memory | int))) }}
{{- if (ne (int $.Values.nameServers.heapMegabytes) 0) }}
nameServers.heapMegabytes|{{ (printf "a heap of %v MB and %v MB of direct memory with a limit of %v" (include "rocketmq.heap.nameServers" $ | int) (include "rocketmq.directMemory.nameServers" $ | int) $.Values.nameServers.resources.limits.memory) }}
{{- else if true }}
nameServers.resources.limits.memory|{{ (printf "a heap of %v MB and %v MB of direct memory with a limit of %v" (include "rocketmq.heap.nameServers" $ | int) (include "rocketmq.directMemory.nameServers" $ | int) $.Values.nameServers.resources.limits.memory) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.broker-memory-fits.brokers" -}}
{{- if (or (lt (include "rocketmq.heap.brokers" $ | int) 32) (gt (add (add (include "rocketmq.heap.brokers" $ | int) (include "rocketmq.directMemory.brokers" $ | int)) 160) (include "rocketmq.mebibytes" $.Values.brokers.resources.limits.memory | int))) }}
{{- if (ne (int $.Values.brokers.heapMegabytes) 0) }}
brokers.heapMegabytes|{{ (printf "a heap of %v MB and %v MB of direct memory with a limit of %v" (include "rocketmq.heap.brokers" $ | int) (include "rocketmq.directMemory.brokers" $ | int) $.Values.brokers.resources.limits.memory) }}
{{- else if (ne (int $.Values.brokers.directMemoryMegabytes) 0) }}
brokers.directMemoryMegabytes|{{ (printf "a heap of %v MB and %v MB of direct memory with a limit of %v" (include "rocketmq.heap.brokers" $ | int) (include "rocketmq.directMemory.brokers" $ | int) $.Values.brokers.resources.limits.memory) }}
{{- else if true }}
brokers.resources.limits.memory|{{ (printf "a heap of %v MB and %v MB of direct memory with a limit of %v" (include "rocketmq.heap.brokers" $ | int) (include "rocketmq.directMemory.brokers" $ | int) $.Values.brokers.resources.limits.memory) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.proxy-memory-fits.proxy" -}}
{{- if (or (lt (include "rocketmq.heap.proxy" $ | int) 32) (gt (add (add (include "rocketmq.heap.proxy" $ | int) (mul (include "rocketmq.directMemory.proxy" $ | int) 2)) 160) (include "rocketmq.mebibytes" $.Values.proxy.resources.limits.memory | int))) }}
{{- if (ne (int $.Values.proxy.heapMegabytes) 0) }}
proxy.heapMegabytes|{{ (printf "a heap of %v MB and twice %v MB of direct memory with a limit of %v" (include "rocketmq.heap.proxy" $ | int) (include "rocketmq.directMemory.proxy" $ | int) $.Values.proxy.resources.limits.memory) }}
{{- else if true }}
proxy.resources.limits.memory|{{ (printf "a heap of %v MB and twice %v MB of direct memory with a limit of %v" (include "rocketmq.heap.proxy" $ | int) (include "rocketmq.directMemory.proxy" $ | int) $.Values.proxy.resources.limits.memory) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.proxy-serves-brokers-of-version-5" -}}
{{- if $.Values.proxy.enabled }}
{{- if (not $.Values.brokers.enabled) }}
proxy.enabled|{{ "no brokers" }}
{{- end }}
{{- if (or (hasPrefix "4." $.Values.proxy.image.tag) (hasPrefix "5.0." $.Values.proxy.image.tag) (hasPrefix "5.1.0" $.Values.proxy.image.tag)) }}
proxy.image.tag|{{ $.Values.proxy.image.tag }}
{{- end }}
{{- if (and $.Values.brokers.enabled (or (hasPrefix "4." $.Values.brokers.image.tag))) }}
brokers.image.tag|{{ $.Values.brokers.image.tag }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.metrics-are-of-version-5-1" -}}
{{- if (and $.Values.metrics.enabled $.Values.brokers.enabled (or (hasPrefix "4." $.Values.brokers.image.tag) (hasPrefix "5.0." $.Values.brokers.image.tag))) }}
brokers.image.tag|{{ $.Values.brokers.image.tag }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.metrics-are-set-once.brokers" -}}
{{- range $key, $value := $.Values.brokers.configuration }}
{{- if (and $.Values.metrics.enabled (eq $key "metricsExporterType" "metricsPromExporterHost" "metricsPromExporterPort")) }}
brokers.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.metrics-are-set-once.proxy" -}}
{{- range $key, $value := $.Values.proxy.configuration }}
{{- if (and $.Values.metrics.enabled (eq $key "metricsExporterType" "metricsPromExporterHost" "metricsPromExporterPort")) }}
proxy.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.node-port-is-one.proxy.service.grpcNodePort" -}}
{{- if (and (eq $.Values.proxy.service.type "NodePort") (and (ne (int $.Values.proxy.service.grpcNodePort) 0) (lt (int $.Values.proxy.service.grpcNodePort) 30000))) }}
proxy.service.grpcNodePort|{{ (int $.Values.proxy.service.grpcNodePort) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.node-ports-reach-the-last-broker" -}}
{{- if (and $.Values.outside.nodePorts (or (lt (int $.Values.outside.firstNodePort) 30000) (gt (include "rocketmq.lastNodePort" $ | int) 32767))) }}
outside.firstNodePort|{{ (printf "%v to %v" (int $.Values.outside.firstNodePort) (include "rocketmq.lastNodePort" $ | int)) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.node-ports-are-not-taken.proxy.service.grpcNodePort" -}}
{{- if (and $.Values.outside.nodePorts $.Values.proxy.enabled (eq $.Values.proxy.service.type "NodePort") (ge (int $.Values.proxy.service.grpcNodePort) (int $.Values.outside.firstNodePort)) (le (int $.Values.proxy.service.grpcNodePort) (include "rocketmq.lastNodePort" $ | int))) }}
proxy.service.grpcNodePort|{{ (int $.Values.proxy.service.grpcNodePort) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.proxy-grace-period-covers-its-stop.proxy" -}}
{{- if (and (ne (int $.Values.proxy.pod.terminationGracePeriodSeconds) 0) (lt (int $.Values.proxy.pod.terminationGracePeriodSeconds) 60)) }}
proxy.pod.terminationGracePeriodSeconds|{{ (int $.Values.proxy.pod.terminationGracePeriodSeconds) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.controller-memory-fits.controllers" -}}
{{- if (or (lt (include "rocketmq.heap.controllers" $ | int) 32) (gt (add (add (include "rocketmq.heap.controllers" $ | int) (include "rocketmq.directMemory.controllers" $ | int)) 96) (include "rocketmq.mebibytes" $.Values.controllers.resources.limits.memory | int))) }}
{{- if (ne (int $.Values.controllers.heapMegabytes) 0) }}
controllers.heapMegabytes|{{ (printf "a heap of %v MB and %v MB of direct memory with a limit of %v" (include "rocketmq.heap.controllers" $ | int) (include "rocketmq.directMemory.controllers" $ | int) $.Values.controllers.resources.limits.memory) }}
{{- else if true }}
controllers.resources.limits.memory|{{ (printf "a heap of %v MB and %v MB of direct memory with a limit of %v" (include "rocketmq.heap.controllers" $ | int) (include "rocketmq.directMemory.controllers" $ | int) $.Values.controllers.resources.limits.memory) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.controllers-are-odd" -}}
{{- if (eq (mod (int $.Values.controllers.count) 2) 0) }}
controllers.count|{{ (int $.Values.controllers.count) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.controllers-have-somebody-to-elect" -}}
{{- if $.Values.controllers.enabled }}
{{- if (not $.Values.brokers.enabled) }}
controllers.enabled|{{ "no brokers" }}
{{- else if (eq (int $.Values.brokers.replicasPerGroup) 0) }}
controllers.enabled|{{ "no replicas" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.controllers-are-of-version-5-2.brokers" -}}
{{- if (and $.Values.controllers.enabled (or (hasPrefix "4." $.Values.brokers.image.tag) (hasPrefix "5.0." $.Values.brokers.image.tag) (hasPrefix "5.1." $.Values.brokers.image.tag))) }}
brokers.image.tag|{{ $.Values.brokers.image.tag }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.controllers-are-of-version-5-2.controllers" -}}
{{- if (and $.Values.controllers.enabled (or (hasPrefix "4." $.Values.controllers.image.tag) (hasPrefix "5.0." $.Values.controllers.image.tag) (hasPrefix "5.1." $.Values.controllers.image.tag))) }}
controllers.image.tag|{{ $.Values.controllers.image.tag }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.elected-brokers-know-how-far-consumers-are" -}}
{{- if (and $.Values.controllers.enabled (or (hasPrefix "5.5.0" $.Values.brokers.image.tag))) }}
brokers.image.tag|{{ $.Values.brokers.image.tag }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.elected-brokers-keep-their-identity.brokers" -}}
{{- if (and $.Values.controllers.enabled (eq $.Values.brokers.storage.mode "EmptyDir")) }}
brokers.storage.mode|{{ $.Values.brokers.storage.mode }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.elected-brokers-keep-their-identity.controllers" -}}
{{- if (and $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "EmptyDir")) }}
controllers.storage.mode|{{ $.Values.controllers.storage.mode }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.controllers-are-kept-like-brokers.controllers.storage.onUninstall" -}}
{{- if (and $.Values.controllers.enabled (not (eq $.Values.controllers.storage.onUninstall $.Values.brokers.storage.onUninstall))) }}
controllers.storage.onUninstall|{{ $.Values.controllers.storage.onUninstall }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.console-memory-fits.console" -}}
{{- if (or (lt (include "rocketmq.heap.console" $ | int) 32) (gt (add (add (include "rocketmq.heap.console" $ | int) (include "rocketmq.directMemory.console" $ | int)) 160) (include "rocketmq.mebibytes" $.Values.console.resources.limits.memory | int))) }}
{{- if (ne (int $.Values.console.heapMegabytes) 0) }}
console.heapMegabytes|{{ (printf "a heap of %v MB and %v MB of direct memory with a limit of %v" (include "rocketmq.heap.console" $ | int) (include "rocketmq.directMemory.console" $ | int) $.Values.console.resources.limits.memory) }}
{{- else if true }}
console.resources.limits.memory|{{ (printf "a heap of %v MB and %v MB of direct memory with a limit of %v" (include "rocketmq.heap.console" $ | int) (include "rocketmq.directMemory.console" $ | int) $.Values.console.resources.limits.memory) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.requests-are-within-limits.nameServers" -}}
{{- $resources := .Values.nameServers.resources }}
{{- if gt (include "rocketmq.mebibytes" $resources.requests.memory | int) (include "rocketmq.mebibytes" $resources.limits.memory | int) }}
nameServers.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rocketmq.quantity" $request | float64) (include "rocketmq.quantity" $limit | float64)) }}
nameServers.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rocketmq.thousandths" $resources.requests.cpu | int) (include "rocketmq.thousandths" $resources.limits.cpu | int) }}
nameServers.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.requests-are-within-limits.brokers" -}}
{{- $resources := .Values.brokers.resources }}
{{- if gt (include "rocketmq.mebibytes" $resources.requests.memory | int) (include "rocketmq.mebibytes" $resources.limits.memory | int) }}
brokers.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rocketmq.quantity" $request | float64) (include "rocketmq.quantity" $limit | float64)) }}
brokers.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rocketmq.thousandths" $resources.requests.cpu | int) (include "rocketmq.thousandths" $resources.limits.cpu | int) }}
brokers.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.requests-are-within-limits.controllers" -}}
{{- $resources := .Values.controllers.resources }}
{{- if gt (include "rocketmq.mebibytes" $resources.requests.memory | int) (include "rocketmq.mebibytes" $resources.limits.memory | int) }}
controllers.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rocketmq.quantity" $request | float64) (include "rocketmq.quantity" $limit | float64)) }}
controllers.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rocketmq.thousandths" $resources.requests.cpu | int) (include "rocketmq.thousandths" $resources.limits.cpu | int) }}
controllers.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.requests-are-within-limits.proxy" -}}
{{- $resources := .Values.proxy.resources }}
{{- if gt (include "rocketmq.mebibytes" $resources.requests.memory | int) (include "rocketmq.mebibytes" $resources.limits.memory | int) }}
proxy.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rocketmq.quantity" $request | float64) (include "rocketmq.quantity" $limit | float64)) }}
proxy.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rocketmq.thousandths" $resources.requests.cpu | int) (include "rocketmq.thousandths" $resources.limits.cpu | int) }}
proxy.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.requests-are-within-limits.console" -}}
{{- $resources := .Values.console.resources }}
{{- if gt (include "rocketmq.mebibytes" $resources.requests.memory | int) (include "rocketmq.mebibytes" $resources.limits.memory | int) }}
console.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rocketmq.quantity" $request | float64) (include "rocketmq.quantity" $limit | float64)) }}
console.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rocketmq.thousandths" $resources.requests.cpu | int) (include "rocketmq.thousandths" $resources.limits.cpu | int) }}
console.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.requests-are-within-limits.hook" -}}
{{- $resources := .Values.hook.resources }}
{{- if gt (include "rocketmq.mebibytes" $resources.requests.memory | int) (include "rocketmq.mebibytes" $resources.limits.memory | int) }}
hook.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rocketmq.quantity" $request | float64) (include "rocketmq.quantity" $limit | float64)) }}
hook.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rocketmq.thousandths" $resources.requests.cpu | int) (include "rocketmq.thousandths" $resources.limits.cpu | int) }}
hook.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.broker-volumes-are-kept-alike.brokers.storage.onScaleIn" -}}
{{- if (not (eq $.Values.brokers.storage.onScaleIn $.Values.brokers.storage.onUninstall)) }}
brokers.storage.onScaleIn|{{ $.Values.brokers.storage.onScaleIn }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.commit-log-fits-volume.brokers" -}}
{{- if (and (not (eq $.Values.brokers.storage.mode "HostPath")) (gt (mul (int $.Values.brokers.commitLogFileMegabytes) 5) (include "rocketmq.mebibytes" $.Values.brokers.storage.size | int))) }}
brokers.commitLogFileMegabytes|{{ (printf "%v MB on a volume of %v" (int $.Values.brokers.commitLogFileMegabytes) $.Values.brokers.storage.size) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.synchronous-replication-has-replicas" -}}
{{- if (and (eq $.Values.brokers.replication "Synchronous") (eq (int $.Values.brokers.replicasPerGroup) 0)) }}
brokers.replication|{{ "Synchronous without replicas" }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.source-group-exists" -}}
{{- if (and $.Values.brokers.enabled (ge (int $.Values.brokers.newGroupsFrom) (int $.Values.brokers.groups))) }}
brokers.newGroupsFrom|{{ (printf "%v with %v groups" (int $.Values.brokers.newGroupsFrom) (int $.Values.brokers.groups)) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.grace-period-covers-drain.brokers" -}}
{{- if (and (ne (int $.Values.brokers.pod.terminationGracePeriodSeconds) 0) (lt (int $.Values.brokers.pod.terminationGracePeriodSeconds) (add (include "rocketmq.drainSeconds" $ | int) 90))) }}
brokers.pod.terminationGracePeriodSeconds|{{ (int $.Values.brokers.pod.terminationGracePeriodSeconds) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.deadline-covers-estimate" -}}
{{- if (and (ne (int $.Values.hook.deadlineSeconds) 0) (lt (int $.Values.hook.deadlineSeconds) (include "rocketmq.removalSeconds" $ | int))) }}
hook.deadlineSeconds|{{ (printf "%v s with an estimate of %v s" (int $.Values.hook.deadlineSeconds) (include "rocketmq.removalSeconds" $ | int)) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.release-name-makes-services" -}}
{{- if (or (not (regexMatch "^[a-z]" $.Release.Name)) (or (contains "." $.Release.Name))) }}
Release.Name|{{ $.Release.Name }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.names-fit" -}}
{{- $longest := "" }}
{{- if eq .Values.nameServers.source "Own" }}
{{- $longest = printf "%s-name-server" (include "rocketmq.fullName" .) }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $of := dict "root" . "number" (int .Values.brokers.replicasPerGroup) }}
{{- $broker := printf "%s-broker-%d-%s" (include "rocketmq.fullName" .) (sub (int .Values.brokers.groups) 1) (include "rocketmq.brokerRole" $of) }}
{{- $longest = ternary $broker $longest (gt (len $broker) (len $longest)) }}
{{- end }}
{{- if gt (len $longest) 52 }}
Release.Name|{{ $longest }} with {{ len $longest }} characters
{{- end }}
{{- end }}

{{- define "rocketmq.rule.configuration-is-not-owned" -}}
{{- range $key, $value := $.Values.brokers.configuration }}
{{- if (or (eq $key "allAckInSyncStateSet" "bindAddress" "brokerClusterName" "brokerId" "brokerIP1" "brokerIP2" "brokerName" "brokerPermission" "brokerRole" "controllerAddr" "enableControllerMode" "enableDLegerCommitLog" "enableShutdownGracefully" "fastListenPort" "fetchNamesrvAddrByAddressServer" "fetchNameSrvAddrByDnsLookup" "flushDiskType" "haListenPort" "haMasterAddress" "listenPort" "mappedFileSizeCommitLog" "mappedFileSizeTimerLog" "maxHashSlotNum" "maxIndexNum" "namesrvAddr" "registerNameServerPeriod" "rocketmqHome" "shutdownWaitTimeSeconds" "timerWheelEnable" "updateNameServerAddrPeriod" "useTLS") (or (hasPrefix "storePath" $key))) }}
brokers.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.proxy-configuration-is-not-owned" -}}
{{- range $key, $value := $.Values.proxy.configuration }}
{{- if (eq $key "brokerConfigPath" "enableAclRpcHookForClusterMode" "grpcServerPort" "grpcShutdownTimeSeconds" "heartbeatSyncerTopicClusterName" "localServeAddr" "namesrvAddr" "namesrvDomain" "namesrvDomainSubgroup" "proxyClusterName" "proxyMode" "proxyName" "remotingAccessAddr" "remotingListenPort" "rocketMQClusterName" "rocketmqHome" "tlsCertPath" "tlsKeyPath" "tlsTestModeEnable" "useEndpointPortFromRequest") }}
proxy.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.access-control-has-credentials.accessControl" -}}
{{- if (and $.Values.accessControl.enforced (not $.Values.accessControl.secretName)) }}
accessControl.secretName|{{ "no Secret" }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.access-control-is-of-version-4-or-5-3-3.brokers" -}}
{{- if (and $.Values.accessControl.secretName $.Values.brokers.enabled (or (hasPrefix "5.0." $.Values.brokers.image.tag) (hasPrefix "5.1." $.Values.brokers.image.tag) (hasPrefix "5.2." $.Values.brokers.image.tag) (hasPrefix "5.3.0" $.Values.brokers.image.tag) (hasPrefix "5.3.1" $.Values.brokers.image.tag) (hasPrefix "5.3.2" $.Values.brokers.image.tag))) }}
brokers.image.tag|{{ $.Values.brokers.image.tag }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.access-control-is-of-version-4-or-5-3-3.proxy" -}}
{{- if (and $.Values.accessControl.secretName $.Values.proxy.enabled (or (hasPrefix "5.0." $.Values.proxy.image.tag) (hasPrefix "5.1." $.Values.proxy.image.tag) (hasPrefix "5.2." $.Values.proxy.image.tag) (hasPrefix "5.3.0" $.Values.proxy.image.tag) (hasPrefix "5.3.1" $.Values.proxy.image.tag) (hasPrefix "5.3.2" $.Values.proxy.image.tag))) }}
proxy.image.tag|{{ $.Values.proxy.image.tag }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.access-control-of-version-4-has-no-replicas" -}}
{{- if (and $.Values.accessControl.secretName $.Values.brokers.enabled (or (hasPrefix "4." $.Values.brokers.image.tag)) (ne (int $.Values.brokers.replicasPerGroup) 0)) }}
brokers.replicasPerGroup|{{ (int $.Values.brokers.replicasPerGroup) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.access-control-is-set-once.brokers" -}}
{{- range $key, $value := $.Values.brokers.configuration }}
{{- if (eq $key "aclEnable" "authConfigPath" "authenticationEnabled" "authenticationMetadataProvider" "authenticationProvider" "authorizationEnabled" "authorizationMetadataProvider" "authorizationProvider" "enableACL" "initAuthenticationUser" "innerClientAuthenticationCredentials" "migrateAuthFromV1Enabled") }}
brokers.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.access-control-is-set-once.proxy" -}}
{{- range $key, $value := $.Values.proxy.configuration }}
{{- if (eq $key "aclEnable" "authConfigPath" "authenticationEnabled" "authenticationMetadataProvider" "authenticationProvider" "authorizationEnabled" "authorizationMetadataProvider" "authorizationProvider" "enableACL" "initAuthenticationUser" "innerClientAuthenticationCredentials" "migrateAuthFromV1Enabled") }}
proxy.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.tls-has-certificates.tls" -}}
{{- if (and $.Values.tls.enforced (not $.Values.tls.secretName)) }}
tls.secretName|{{ "no Secret" }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.labels-are-not-owned.commonLabels" -}}
{{- range $key, $value := $.Values.commonLabels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
commonLabels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.labels-are-not-owned.nameServers.pod.labels" -}}
{{- range $key, $value := $.Values.nameServers.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
nameServers.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.labels-are-not-owned.brokers.pod.labels" -}}
{{- range $key, $value := $.Values.brokers.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
brokers.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.labels-are-not-owned.controllers.pod.labels" -}}
{{- range $key, $value := $.Values.controllers.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
controllers.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.labels-are-not-owned.proxy.pod.labels" -}}
{{- range $key, $value := $.Values.proxy.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
proxy.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.labels-are-not-owned.console.pod.labels" -}}
{{- range $key, $value := $.Values.console.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
console.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.labels-are-not-owned.metrics.serviceMonitor.labels" -}}
{{- range $key, $value := $.Values.metrics.serviceMonitor.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
metrics.serviceMonitor.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.labels-are-not-owned.hook.labels" -}}
{{- range $key, $value := $.Values.hook.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
hook.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.annotations-are-not-hooks.commonAnnotations" -}}
{{- range $key, $value := $.Values.commonAnnotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
commonAnnotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.annotations-are-not-hooks.nameServers.pod.annotations" -}}
{{- range $key, $value := $.Values.nameServers.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
nameServers.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.annotations-are-not-hooks.brokers.pod.annotations" -}}
{{- range $key, $value := $.Values.brokers.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
brokers.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.annotations-are-not-hooks.controllers.pod.annotations" -}}
{{- range $key, $value := $.Values.controllers.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
controllers.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.annotations-are-not-hooks.proxy.pod.annotations" -}}
{{- range $key, $value := $.Values.proxy.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
proxy.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.annotations-are-not-hooks.console.pod.annotations" -}}
{{- range $key, $value := $.Values.console.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
console.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.annotations-are-not-hooks.proxy.service.annotations" -}}
{{- range $key, $value := $.Values.proxy.service.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
proxy.service.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.annotations-are-not-hooks.outside.annotations" -}}
{{- range $key, $value := $.Values.outside.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
outside.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.annotations-are-not-hooks.hook.annotations" -}}
{{- range $key, $value := $.Values.hook.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
hook.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.environment-is-distinct.nameServers" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.nameServers.pod.env }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (or (hasPrefix "MIDSHIPS_" (default "" $item.name | toString))) (and (eq "nameServers" "console") (eq (default "" $item.name | toString) "JAVA_OPTS" "SPRING_CONFIG_ADDITIONAL_LOCATION")) (and (hasKey (default (dict) $item) "value") (hasKey (default (dict) $item) "valueFrom"))) }}
nameServers.pod.env[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.environment-is-distinct.brokers" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.brokers.pod.env }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (or (hasPrefix "MIDSHIPS_" (default "" $item.name | toString))) (and (eq "brokers" "console") (eq (default "" $item.name | toString) "JAVA_OPTS" "SPRING_CONFIG_ADDITIONAL_LOCATION")) (and (hasKey (default (dict) $item) "value") (hasKey (default (dict) $item) "valueFrom"))) }}
brokers.pod.env[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.environment-is-distinct.controllers" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.controllers.pod.env }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (or (hasPrefix "MIDSHIPS_" (default "" $item.name | toString))) (and (eq "controllers" "console") (eq (default "" $item.name | toString) "JAVA_OPTS" "SPRING_CONFIG_ADDITIONAL_LOCATION")) (and (hasKey (default (dict) $item) "value") (hasKey (default (dict) $item) "valueFrom"))) }}
controllers.pod.env[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.environment-is-distinct.proxy" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.proxy.pod.env }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (or (hasPrefix "MIDSHIPS_" (default "" $item.name | toString))) (and (eq "proxy" "console") (eq (default "" $item.name | toString) "JAVA_OPTS" "SPRING_CONFIG_ADDITIONAL_LOCATION")) (and (hasKey (default (dict) $item) "value") (hasKey (default (dict) $item) "valueFrom"))) }}
proxy.pod.env[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.environment-is-distinct.console" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.console.pod.env }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (or (hasPrefix "MIDSHIPS_" (default "" $item.name | toString))) (and (eq "console" "console") (eq (default "" $item.name | toString) "JAVA_OPTS" "SPRING_CONFIG_ADDITIONAL_LOCATION")) (and (hasKey (default (dict) $item) "value") (hasKey (default (dict) $item) "valueFrom"))) }}
console.pod.env[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.volumes-are-distinct.nameServers" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.nameServers.pod.volumes }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (eq (default "" $item.name | toString) "certificates" "configuration" "credentials" "data" "home" "name-servers" "program" "scripts" "temporary" "users")) }}
nameServers.pod.volumes[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.volumes-are-distinct.brokers" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.brokers.pod.volumes }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (eq (default "" $item.name | toString) "certificates" "configuration" "credentials" "data" "home" "name-servers" "program" "scripts" "temporary" "users")) }}
brokers.pod.volumes[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.volumes-are-distinct.controllers" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.controllers.pod.volumes }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (eq (default "" $item.name | toString) "certificates" "configuration" "credentials" "data" "home" "name-servers" "program" "scripts" "temporary" "users")) }}
controllers.pod.volumes[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.volumes-are-distinct.proxy" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.proxy.pod.volumes }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (eq (default "" $item.name | toString) "certificates" "configuration" "credentials" "data" "home" "name-servers" "program" "scripts" "temporary" "users")) }}
proxy.pod.volumes[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.volumes-are-distinct.console" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.console.pod.volumes }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (eq (default "" $item.name | toString) "certificates" "configuration" "credentials" "data" "home" "name-servers" "program" "scripts" "temporary" "users")) }}
console.pod.volumes[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.mounted-volumes-exist.nameServers" -}}
{{- $volumes := dict }}
{{- range $index, $item := $.Values.nameServers.pod.volumes }}
{{- $_ := set $volumes (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.nameServers.pod.volumeMounts }}
{{- if (not (hasKey $volumes (default "" $item.name | toString))) }}
nameServers.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.mounted-volumes-exist.brokers" -}}
{{- $volumes := dict }}
{{- range $index, $item := $.Values.brokers.pod.volumes }}
{{- $_ := set $volumes (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.brokers.pod.volumeMounts }}
{{- if (not (hasKey $volumes (default "" $item.name | toString))) }}
brokers.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.mounted-volumes-exist.controllers" -}}
{{- $volumes := dict }}
{{- range $index, $item := $.Values.controllers.pod.volumes }}
{{- $_ := set $volumes (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.controllers.pod.volumeMounts }}
{{- if (not (hasKey $volumes (default "" $item.name | toString))) }}
controllers.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.mounted-volumes-exist.proxy" -}}
{{- $volumes := dict }}
{{- range $index, $item := $.Values.proxy.pod.volumes }}
{{- $_ := set $volumes (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.proxy.pod.volumeMounts }}
{{- if (not (hasKey $volumes (default "" $item.name | toString))) }}
proxy.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.mounted-volumes-exist.console" -}}
{{- $volumes := dict }}
{{- range $index, $item := $.Values.console.pod.volumes }}
{{- $_ := set $volumes (default "" $item.name | toString) 1 }}
{{- end }}
{{- range $index, $item := $.Values.console.pod.volumeMounts }}
{{- if (not (hasKey $volumes (default "" $item.name | toString))) }}
console.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.name | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.mounts-are-not-owned.nameServers" -}}
{{- range $index, $item := $.Values.nameServers.pod.volumeMounts }}
{{- if (eq (regexReplaceAll "/+$" (default "" $item.mountPath | toString) "") "/config/brokers" "/config/console" "/config/controller" "/config/credentials" "/config/proxy" "/config/tls" "/data" "/midships" "/scripts" "/tmp" "/var/rocketmq") }}
nameServers.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.mountPath | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.mounts-are-not-owned.brokers" -}}
{{- range $index, $item := $.Values.brokers.pod.volumeMounts }}
{{- if (eq (regexReplaceAll "/+$" (default "" $item.mountPath | toString) "") "/config/brokers" "/config/console" "/config/controller" "/config/credentials" "/config/proxy" "/config/tls" "/data" "/midships" "/scripts" "/tmp" "/var/rocketmq") }}
brokers.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.mountPath | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.mounts-are-not-owned.controllers" -}}
{{- range $index, $item := $.Values.controllers.pod.volumeMounts }}
{{- if (eq (regexReplaceAll "/+$" (default "" $item.mountPath | toString) "") "/config/brokers" "/config/console" "/config/controller" "/config/credentials" "/config/proxy" "/config/tls" "/data" "/midships" "/scripts" "/tmp" "/var/rocketmq") }}
controllers.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.mountPath | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.mounts-are-not-owned.proxy" -}}
{{- range $index, $item := $.Values.proxy.pod.volumeMounts }}
{{- if (eq (regexReplaceAll "/+$" (default "" $item.mountPath | toString) "") "/config/brokers" "/config/console" "/config/controller" "/config/credentials" "/config/proxy" "/config/tls" "/data" "/midships" "/scripts" "/tmp" "/var/rocketmq") }}
proxy.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.mountPath | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.mounts-are-not-owned.console" -}}
{{- range $index, $item := $.Values.console.pod.volumeMounts }}
{{- if (eq (regexReplaceAll "/+$" (default "" $item.mountPath | toString) "") "/config/brokers" "/config/console" "/config/controller" "/config/credentials" "/config/proxy" "/config/tls" "/data" "/midships" "/scripts" "/tmp" "/var/rocketmq") }}
console.pod.volumeMounts[{{ $index }}]|{{ (default "" $item.mountPath | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.network-clients-select" -}}
{{- range $index, $item := $.Values.networkPolicy.clients }}
{{- if (and (not $item.namespaces) (not $item.pods) (not $item.cidr)) }}
networkPolicy.clients[{{ $index }}]|{{ "no labels" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.text-is-printable" -}}
{{- include "rocketmq.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{- define "rocketmq.rule.declared-names-are-distinct.topics" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.topics }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (hasKey $seen $identity) }}
topics[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.declared-names-are-distinct.consumerGroups" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.consumerGroups }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (hasKey $seen $identity) }}
consumerGroups[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.message-type-is-supported" -}}
{{- if (or (hasPrefix "4." $.Values.brokers.image.tag)) }}
{{- range $index, $item := $.Values.topics }}
{{- if $item.messageType }}
topics[{{ $index }}].messageType|{{ (printf "a message type with RocketMQ %v" $.Values.brokers.image.tag) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.jvm-memory-has-fields.nameServers" -}}
{{- range $index, $item := $.Values.nameServers.jvmOptions }}
{{- if (or (contains " -Xmx" (printf " %v" (default "" $item | toString))) (contains " -Xms" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxHeapSize" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxRAM" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxDirectMemorySize" (printf " %v" (default "" $item | toString)))) }}
nameServers.jvmOptions[{{ $index }}]|{{ (default "" $item | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.jvm-memory-has-fields.brokers" -}}
{{- range $index, $item := $.Values.brokers.jvmOptions }}
{{- if (or (contains " -Xmx" (printf " %v" (default "" $item | toString))) (contains " -Xms" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxHeapSize" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxRAM" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxDirectMemorySize" (printf " %v" (default "" $item | toString)))) }}
brokers.jvmOptions[{{ $index }}]|{{ (default "" $item | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.jvm-memory-has-fields.controllers" -}}
{{- range $index, $item := $.Values.controllers.jvmOptions }}
{{- if (or (contains " -Xmx" (printf " %v" (default "" $item | toString))) (contains " -Xms" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxHeapSize" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxRAM" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxDirectMemorySize" (printf " %v" (default "" $item | toString)))) }}
controllers.jvmOptions[{{ $index }}]|{{ (default "" $item | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.jvm-memory-has-fields.proxy" -}}
{{- range $index, $item := $.Values.proxy.jvmOptions }}
{{- if (or (contains " -Xmx" (printf " %v" (default "" $item | toString))) (contains " -Xms" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxHeapSize" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxRAM" (printf " %v" (default "" $item | toString))) (contains " -XX:MaxDirectMemorySize" (printf " %v" (default "" $item | toString)))) }}
proxy.jvmOptions[{{ $index }}]|{{ (default "" $item | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.advertised-address-is-exposed" -}}
{{- if (and (eq $.Values.outside.advertise "LoadBalancer") (not $.Values.outside.loadBalancers)) }}
outside.advertise|{{ (printf "%v without outside.loadBalancers" $.Values.outside.advertise) }}
{{- else if (and (not (eq $.Values.outside.advertise "ClusterDNS")) (not $.Values.outside.nodePorts) (or (not (eq $.Values.outside.advertise "LoadBalancer")) $.Values.controllers.enabled)) }}
outside.advertise|{{ (printf "%v without outside.nodePorts" $.Values.outside.advertise) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.name-server-configuration-is-not-managed" -}}
{{- range $key, $value := $.Values.nameServers.configuration }}
{{- if (eq $key "bindAddress" "configStorePath" "enableControllerInNamesrv" "kvConfigPath" "listenPort" "rocketmqHome" "useTLS") }}
nameServers.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.alerts-need-metrics" -}}
{{- if (and $.Values.alerts.enabled (not $.Values.metrics.enabled)) }}
alerts.enabled|{{ $.Values.alerts.enabled }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.alerts-need-recent-samples" -}}
{{- if (and $.Values.alerts.enabled (gt (int $.Values.metrics.serviceMonitor.intervalSeconds) 120)) }}
metrics.serviceMonitor.intervalSeconds|{{ (int $.Values.metrics.serviceMonitor.intervalSeconds) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.alert-labels-are-not-reserved" -}}
{{- range $key, $value := $.Values.alerts.labels }}
{{- if (eq $key "alertname" "alertstate" "severity" "namespace" "release" "chart" "midships_cluster" "pod" "persistentvolumeclaim" "job_name" "node_id" "topic" "consumer_group") }}
alerts.labels.{{ $key }}|{{ "a reserved label" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.majority-survives-zone-loss.controllers.count" -}}
{{- if (and $.Values.zones.enabled (ge (mul (div (add (int $.Values.controllers.count) (int $.Values.zones.count) -1) (int $.Values.zones.count)) 2) (int $.Values.controllers.count))) }}
controllers.count|{{ (printf "%v of %v members in one of %v zones" (div (add (int $.Values.controllers.count) (int $.Values.zones.count) -1) (int $.Values.zones.count)) (int $.Values.controllers.count) (int $.Values.zones.count)) }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.copies-survive-zone-loss" -}}
{{- if $.Values.zones.enabled }}
{{- if (and $.Values.brokers.enabled (eq (int $.Values.brokers.replicasPerGroup) 0)) }}
brokers.replicasPerGroup|{{ (int $.Values.brokers.replicasPerGroup) }}
{{- end }}
{{- if (and (eq $.Values.nameServers.source "Own") (eq (int $.Values.nameServers.count) 1)) }}
nameServers.count|{{ (int $.Values.nameServers.count) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.backup-needs-brokers.backup" -}}
{{- if (and $.Values.backup.enabled (not $.Values.brokers.enabled)) }}
backup.enabled|{{ "true without brokers" }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.backup-needs-brokers.restore" -}}
{{- if (and $.Values.restore.enabled (not $.Values.brokers.enabled)) }}
restore.enabled|{{ "true without brokers" }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.schedule-ranges-ascend" -}}
{{- $schedule := (.Values.selfHealing).schedule | default "" }}
{{- $numbers := dict "sun" 0 "mon" 1 "tue" 2 "wed" 3 "thu" 4 "fri" 5 "sat" 6 "jan" 1 "feb" 2 "mar" 3 "apr" 4 "may" 5 "jun" 6 "jul" 7 "aug" 8 "sep" 9 "oct" 10 "nov" 11 "dec" 12 }}
{{- $descends := false }}
{{- range regexFindAll "[a-z0-9]+-[a-z0-9]+" (lower $schedule) -1 }}
{{- $ends := split "-" . }}
{{- $descends = or $descends (gt (get $numbers $ends._0 | default (atoi $ends._0)) (get $numbers $ends._1 | default (atoi $ends._1))) }}
{{- end }}
{{- if $descends }}
selfHealing.schedule|{{ $schedule }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.service-names-are-free" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.extraServices }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (and (not (eq (trimPrefix (printf "%v-" (include "rocketmq.fullName" $)) (default "" $item.name | toString)) (default "" $item.name | toString))) (eq (splitList "-" (trimPrefix (printf "%v-" (include "rocketmq.fullName" $)) (default "" $item.name | toString)) | first) "broker" "console" "controller" "metrics" "name" "proxy"))) }}
extraServices[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.service-role-is-deployed" -}}
{{- range $index, $item := $.Values.extraServices }}
{{- if (and (eq (default "" $item.role | toString) "Proxy") (not $.Values.proxy.enabled)) }}
extraServices[{{ $index }}].role|{{ (default "" $item.role | toString) }}
{{- else if (and (eq (default "" $item.role | toString) "NameServer") (not (eq $.Values.nameServers.source "Own"))) }}
extraServices[{{ $index }}].role|{{ (default "" $item.role | toString) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.env-from-has-one-source.nameServers" -}}
{{- range $index, $item := $.Values.nameServers.pod.envFrom }}
{{- if (eq (not $item.secretRef) (not $item.configMapRef)) }}
nameServers.pod.envFrom[{{ $index }}]|{{ (ternary "no source" "two sources" (not $item.secretRef)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.env-from-has-one-source.brokers" -}}
{{- range $index, $item := $.Values.brokers.pod.envFrom }}
{{- if (eq (not $item.secretRef) (not $item.configMapRef)) }}
brokers.pod.envFrom[{{ $index }}]|{{ (ternary "no source" "two sources" (not $item.secretRef)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.env-from-has-one-source.controllers" -}}
{{- range $index, $item := $.Values.controllers.pod.envFrom }}
{{- if (eq (not $item.secretRef) (not $item.configMapRef)) }}
controllers.pod.envFrom[{{ $index }}]|{{ (ternary "no source" "two sources" (not $item.secretRef)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.env-from-has-one-source.proxy" -}}
{{- range $index, $item := $.Values.proxy.pod.envFrom }}
{{- if (eq (not $item.secretRef) (not $item.configMapRef)) }}
proxy.pod.envFrom[{{ $index }}]|{{ (ternary "no source" "two sources" (not $item.secretRef)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.env-from-has-one-source.console" -}}
{{- range $index, $item := $.Values.console.pod.envFrom }}
{{- if (eq (not $item.secretRef) (not $item.configMapRef)) }}
console.pod.envFrom[{{ $index }}]|{{ (ternary "no source" "two sources" (not $item.secretRef)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.store-is-recordable" -}}
{{- range $key, $value := $.Values.brokers.configuration }}
{{- if (and $.Values.backup.enabled $.Values.backup.continuous.enabled (or (and (eq $key "enableDLegerCommitLog" "enableLmq" "forceVerifyPropCRC" "indexRocksDBEnable" "popConsumerKVServiceEnable" "rocksdbCQDoubleWriteEnable" "timerRocksDBEnable" "transRocksDBEnable") (eq (lower (toString $value)) "true")) (and (eq $key "configManagerVersion" "storeType") (not (eq (lower (toString $value)) "v1" "default"))))) }}
brokers.configuration.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.recording-has-brokers" -}}
{{- if (and $.Values.backup.enabled $.Values.backup.continuous.enabled (not $.Values.brokers.enabled)) }}
backup.continuous.enabled|{{ "true" }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.drill-has-recording" -}}
{{- if (and $.Values.backup.enabled $.Values.backup.drill.enabled (not $.Values.backup.continuous.enabled)) }}
backup.drill.enabled|{{ "true" }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.drill-can-decrypt" -}}
{{- if (and $.Values.backup.drill.enabled $.Values.backup.encryption.recipients (not $.Values.backup.encryption.identitySecretName)) }}
backup.encryption.identitySecretName|{{ "no value" }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.backup-schedule-ranges-ascend" -}}
{{- $schedule := (.Values.backup).schedule | default "" }}
{{- $numbers := dict "sun" 0 "mon" 1 "tue" 2 "wed" 3 "thu" 4 "fri" 5 "sat" 6 "jan" 1 "feb" 2 "mar" 3 "apr" 4 "may" 5 "jun" 6 "jul" 7 "aug" 8 "sep" 9 "oct" 10 "nov" 11 "dec" 12 }}
{{- $descends := false }}
{{- range regexFindAll "[a-z0-9]+-[a-z0-9]+" (lower $schedule) -1 }}
{{- $ends := split "-" . }}
{{- $descends = or $descends (gt (get $numbers $ends._0 | default (atoi $ends._0)) (get $numbers $ends._1 | default (atoi $ends._1))) }}
{{- end }}
{{- if $descends }}
backup.schedule|{{ $schedule }}
{{- end }}
{{- $schedule := ((.Values.backup).drill).schedule | default "" }}
{{- $numbers := dict "sun" 0 "mon" 1 "tue" 2 "wed" 3 "thu" 4 "fri" 5 "sat" 6 "jan" 1 "feb" 2 "mar" 3 "apr" 4 "may" 5 "jun" 6 "jul" 7 "aug" 8 "sep" 9 "oct" 10 "nov" 11 "dec" 12 }}
{{- $descends := false }}
{{- range regexFindAll "[a-z0-9]+-[a-z0-9]+" (lower $schedule) -1 }}
{{- $ends := split "-" . }}
{{- $descends = or $descends (gt (get $numbers $ends._0 | default (atoi $ends._0)) (get $numbers $ends._1 | default (atoi $ends._1))) }}
{{- end }}
{{- if $descends }}
backup.drill.schedule|{{ $schedule }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.service-account-is-free" -}}
{{- if (and (not (eq (trimPrefix (printf "%v-" (include "rocketmq.fullName" $)) $.Values.serviceAccount.name) $.Values.serviceAccount.name)) (eq (splitList "-" (trimPrefix (printf "%v-" (include "rocketmq.fullName" $)) $.Values.serviceAccount.name) | first) "after" "backup" "before" "failure" "make" "pre" "preflight" "restore" "standby" "transfer")) }}
serviceAccount.name|{{ $.Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.issuer-kind-exists" -}}
{{- if (and (eq $.Values.tls.issuerRef.group "" "cert-manager.io") (not (eq $.Values.tls.issuerRef.kind "Issuer" "ClusterIssuer"))) }}
tls.issuerRef.kind|{{ $.Values.tls.issuerRef.kind }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.stop-keeps-data" -}}
{{- if (and $.Values.stopped (not $.Values.allowDataLossOnStop) (and $.Values.brokers.enabled (eq $.Values.brokers.storage.mode "EmptyDir"))) }}
stopped|{{ $.Values.stopped }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.configuration-key-is-known.brokers" -}}
{{- $section := .Values.brokers }}
{{- $tag := $section.image.tag }}
{{- if and $section.enabled (regexMatch "^(4\\.|5\\.[0-3]\\.|5\\.[45]\\.0)" $tag) (not (contains "-custom" $tag)) }}
{{- range $key, $_ := $section.configuration }}
{{- if not (include "rocketmq.propertyType.brokers" $key) }}
brokers.configuration.{{ $key }}|an unknown key, which RocketMQ ignores
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.configuration-key-is-known.nameServers" -}}
{{- $section := .Values.nameServers }}
{{- $tag := $section.image.tag }}
{{- if and (eq $section.source "Own") (regexMatch "^(4\\.|5\\.[0-3]\\.|5\\.[45]\\.0)" $tag) (not (contains "-custom" $tag)) }}
{{- range $key, $_ := $section.configuration }}
{{- if not (include "rocketmq.propertyType.nameServers" $key) }}
nameServers.configuration.{{ $key }}|an unknown key, which RocketMQ ignores
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.configuration-key-is-known.proxy" -}}
{{- $section := .Values.proxy }}
{{- $tag := $section.image.tag }}
{{- if and $section.enabled (regexMatch "^(4\\.|5\\.[0-3]\\.|5\\.[45]\\.0)" $tag) (not (contains "-custom" $tag)) }}
{{- range $key, $_ := $section.configuration }}
{{- if not (include "rocketmq.propertyType.proxy" $key) }}
proxy.configuration.{{ $key }}|an unknown key, which RocketMQ ignores
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.configuration-value-parses.brokers" -}}
{{- $patterns := dict "boolean" "(?i)^(true|false)$" "int" "^[+-]?[0-9]+$" "long" "^[+-]?[0-9]+$" "double" "^[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]+)?[dDfF]?$" }}
{{- $limits := dict "int" 2147483647.0 "long" 9223372036854775807.0 }}
{{- $section := .Values.brokers }}
{{- if $section.enabled }}
{{- range $key, $value := .Values.brokers.configuration }}
{{- $type := include "rocketmq.propertyType.brokers" $key }}
{{- $text := ternary $value (toJson $value) (kindIs "string" $value) }}
{{- $limit := get $limits $type }}
{{- if or (not (regexMatch (get $patterns $type) $text)) (and $limit (or (gt (float64 $text) $limit) (lt (float64 $text) (subf -1 $limit)))) }}
brokers.configuration.{{ $key }}|"{{ $text }}", which RocketMQ cannot parse as {{ $type }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.configuration-value-parses.nameServers" -}}
{{- $patterns := dict "boolean" "(?i)^(true|false)$" "int" "^[+-]?[0-9]+$" "long" "^[+-]?[0-9]+$" "double" "^[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]+)?[dDfF]?$" }}
{{- $limits := dict "int" 2147483647.0 "long" 9223372036854775807.0 }}
{{- $section := .Values.nameServers }}
{{- if (eq $section.source "Own") }}
{{- range $key, $value := .Values.nameServers.configuration }}
{{- $type := include "rocketmq.propertyType.nameServers" $key }}
{{- $text := ternary $value (toJson $value) (kindIs "string" $value) }}
{{- $limit := get $limits $type }}
{{- if or (not (regexMatch (get $patterns $type) $text)) (and $limit (or (gt (float64 $text) $limit) (lt (float64 $text) (subf -1 $limit)))) }}
nameServers.configuration.{{ $key }}|"{{ $text }}", which RocketMQ cannot parse as {{ $type }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq.rule.configuration-value-parses.proxy" -}}
{{- $patterns := dict "boolean" "(?i)^(true|false)$" "int" "^[+-]?[0-9]+$" "long" "^[+-]?[0-9]+$" "double" "^[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]+)?[dDfF]?$" }}
{{- $limits := dict "int" 2147483647.0 "long" 9223372036854775807.0 }}
{{- $section := .Values.proxy }}
{{- if $section.enabled }}
{{- range $key, $value := .Values.proxy.configuration }}
{{- $type := include "rocketmq.propertyType.proxy" $key }}
{{- $text := ternary $value (toJson $value) (kindIs "string" $value) }}
{{- $limit := get $limits $type }}
{{- if or (not (regexMatch (get $patterns $type) $text)) (and $limit (or (gt (float64 $text) $limit) (lt (float64 $text) (subf -1 $limit)))) }}
proxy.configuration.{{ $key }}|"{{ $text }}", which RocketMQ cannot parse as {{ $type }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The violated advisories, as a JSON object of messages by path. Reads only the values. */}}
{{- define "rocketmq.advisories" -}}
{{- $found := dict }}
{{- range include "rocketmq.rule.configuration-key-is-known.brokers" . | splitList "\n" | compact }}
{{- $parts := splitn "|" 2 . }}
{{- $_ := set $found $parts._0 (print $parts._0 ": found " $parts._1 "; allowed: RocketMQ property names, which are case-sensitive; correct or remove the key; for a build with additional properties, use an image tag that contains -custom") }}
{{- end }}
{{- range include "rocketmq.rule.configuration-key-is-known.nameServers" . | splitList "\n" | compact }}
{{- $parts := splitn "|" 2 . }}
{{- $_ := set $found $parts._0 (print $parts._0 ": found " $parts._1 "; allowed: RocketMQ property names, which are case-sensitive; correct or remove the key; for a build with additional properties, use an image tag that contains -custom") }}
{{- end }}
{{- range include "rocketmq.rule.configuration-key-is-known.proxy" . | splitList "\n" | compact }}
{{- $parts := splitn "|" 2 . }}
{{- $_ := set $found $parts._0 (print $parts._0 ": found " $parts._1 "; allowed: RocketMQ property names, which are case-sensitive; correct or remove the key; for a build with additional properties, use an image tag that contains -custom") }}
{{- end }}
{{- range include "rocketmq.rule.configuration-value-parses.brokers" . | splitList "\n" | compact }}
{{- $parts := splitn "|" 2 . }}
{{- $_ := set $found $parts._0 (print $parts._0 ": found " $parts._1 "; allowed: true or false for a boolean, and a number without a unit for an int (up to 2147483647), long or double; convert the value to the property's unit, such as 168 (hours) for 7d or 8388608 (bytes) for 8M") }}
{{- end }}
{{- range include "rocketmq.rule.configuration-value-parses.nameServers" . | splitList "\n" | compact }}
{{- $parts := splitn "|" 2 . }}
{{- $_ := set $found $parts._0 (print $parts._0 ": found " $parts._1 "; allowed: true or false for a boolean, and a number without a unit for an int (up to 2147483647), long or double; convert the value to the property's unit, such as 168 (hours) for 7d or 8388608 (bytes) for 8M") }}
{{- end }}
{{- range include "rocketmq.rule.configuration-value-parses.proxy" . | splitList "\n" | compact }}
{{- $parts := splitn "|" 2 . }}
{{- $_ := set $found $parts._0 (print $parts._0 ": found " $parts._1 "; allowed: true or false for a boolean, and a number without a unit for an int (up to 2147483647), long or double; convert the value to the property's unit, such as 168 (hours) for 7d or 8388608 (bytes) for 8M") }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{/*
The violations that this install or upgrade introduces. `helm template` and Argo CD report every render as an install and cannot
look anything up, so the pre-upgrade Job refuses them there. With a cluster, a list lookup is never empty, even if it has no items.
*/}}
{{- define "rocketmq.newViolations" -}}
{{- $found := include "rocketmq.advisories" . | fromJson }}
{{- $new := dict }}
{{- if $found }}
{{- $stored := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-after" (include "rocketmq.fullName" .)) }}
{{- $old := get (dig "data" "desired.json" "{}" $stored | fromJson) "values" }}
{{- if $old }}
{{- $new = $found }}
{{- range $path, $_ := include "rocketmq.advisories" (dict "Values" $old) | fromJson }}
{{- $new = omit $new $path }}
{{- end }}
{{- else if and .Release.IsInstall (lookup "v1" "ConfigMap" .Release.Namespace "") }}
{{- $new = $found }}
{{- end }}
{{- end }}
{{- toJson $new }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "rocketmq.unprintable" -}}
{{- $path := first . }}
{{- $value := last . }}
{{- if kindIs "string" $value }}
{{- $verbatim := ternary `\x00-\x08\x0a-\x1f` "" (regexMatch `^[^.]+\.configuration(\.|$)` $path) }}
{{- with regexFind (printf `[%s\x7f-\x9f\x{2028}\x{2029}\x{fffe}\x{ffff}]` $verbatim) $value }}
{{ $path }}|the character {{ printf "%+q" . }}
{{- end }}
{{- else if regexMatch `[\\\x7f-\x9f\x{fffe}\x{ffff}]` (toJson $value) }}
{{- range $key, $member := $value }}
{{- if kindIs "string" $key }}
{{- include "rocketmq.unprintable" (list $path $key) }}
{{- include "rocketmq.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "rocketmq.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "rocketmq.refuse" -}}
{{- $findings := list }}
{{- $hidden := list }}
{{- if not (and true (has (toString (.Values.networkPolicy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "networkPolicy.clients" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own"))) }}
{{- $hidden = append $hidden "nameServers.count" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Release"))) }}
{{- $hidden = append $hidden "nameServers.release" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Addresses"))) }}
{{- $hidden = append $hidden "nameServers.addresses" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own"))) }}
{{- $hidden = append $hidden "nameServers.configuration" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own"))) }}
{{- $hidden = append $hidden "nameServers.image" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own"))) }}
{{- $hidden = append $hidden "nameServers.resources" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own"))) }}
{{- $hidden = append $hidden "nameServers.heapMegabytes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own"))) }}
{{- $hidden = append $hidden "nameServers.jvmOptions" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own"))) }}
{{- $hidden = append $hidden "nameServers.storage" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own")) (has (toString (.Values.nameServers).storage.mode) (list "EmptyDir" "StorageClass"))) }}
{{- $hidden = append $hidden "nameServers.storage.size" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own")) (has (toString (.Values.nameServers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "nameServers.storage.className" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own")) (has (toString (.Values.nameServers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "nameServers.storage.accessMode" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own")) (has (toString (.Values.nameServers).storage.mode) (list "HostPath"))) }}
{{- $hidden = append $hidden "nameServers.storage.hostPath" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own")) (has (toString (.Values.nameServers).storage.mode) (list "HostPath"))) }}
{{- $hidden = append $hidden "nameServers.storage.lostNodes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own")) (has (toString (.Values.nameServers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "nameServers.storage.onScaleIn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own")) (has (toString (.Values.nameServers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "nameServers.storage.onUninstall" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own"))) }}
{{- $hidden = append $hidden "nameServers.pod" }}
{{- end }}
{{- if not (and true (has (toString (.Values.nameServers).source) (list "Own"))) }}
{{- $hidden = append $hidden "nameServers.extraAddresses" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.clusterName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.namePrefix" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.groups" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.replicasPerGroup" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.replication" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.flush" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.allowRestart" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.newGroupsFrom" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.orderedTopics" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.keptVolumes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.drainMinutes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.discardDeadLetters" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.discardUnreadMessages" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.clientRouteRefreshSeconds" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.commitLogFileMegabytes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.configuration" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.image" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.resources" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.heapMegabytes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.directMemoryMegabytes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.jvmOptions" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.storage" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true")) (has (toString (.Values.brokers).storage.mode) (list "EmptyDir" "StorageClass"))) }}
{{- $hidden = append $hidden "brokers.storage.size" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true")) (has (toString (.Values.brokers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "brokers.storage.className" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true")) (has (toString (.Values.brokers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "brokers.storage.accessMode" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true")) (has (toString (.Values.brokers).storage.mode) (list "HostPath"))) }}
{{- $hidden = append $hidden "brokers.storage.hostPath" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true")) (has (toString (.Values.brokers).storage.mode) (list "HostPath"))) }}
{{- $hidden = append $hidden "brokers.storage.lostNodes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true")) (has (toString (.Values.brokers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "brokers.storage.onScaleIn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true")) (has (toString (.Values.brokers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "brokers.storage.onUninstall" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "brokers.pod" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "topics" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "consumerGroups" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "controllers.count" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "controllers.consensus" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "controllers.image" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "controllers.resources" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "controllers.heapMegabytes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "controllers.jvmOptions" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "controllers.storage" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true")) (has (toString (.Values.controllers).storage.mode) (list "EmptyDir" "StorageClass"))) }}
{{- $hidden = append $hidden "controllers.storage.size" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true")) (has (toString (.Values.controllers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "controllers.storage.className" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true")) (has (toString (.Values.controllers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "controllers.storage.accessMode" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true")) (has (toString (.Values.controllers).storage.mode) (list "HostPath"))) }}
{{- $hidden = append $hidden "controllers.storage.hostPath" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true")) (has (toString (.Values.controllers).storage.mode) (list "HostPath"))) }}
{{- $hidden = append $hidden "controllers.storage.lostNodes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true")) (has (toString (.Values.controllers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "controllers.storage.onScaleIn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true")) (has (toString (.Values.controllers).storage.mode) (list "StorageClass"))) }}
{{- $hidden = append $hidden "controllers.storage.onUninstall" }}
{{- end }}
{{- if not (and true (has (toString (.Values.controllers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "controllers.pod" }}
{{- end }}
{{- if not (and true (has (toString (.Values.proxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "proxy.replicas" }}
{{- end }}
{{- if not (and true (has (toString (.Values.proxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "proxy.configuration" }}
{{- end }}
{{- if not (and true (has (toString (.Values.proxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "proxy.service" }}
{{- end }}
{{- if not (and true (has (toString (.Values.proxy).enabled) (list "true")) (has (toString (.Values.proxy).service.type) (list "NodePort"))) }}
{{- $hidden = append $hidden "proxy.service.grpcNodePort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.proxy).enabled) (list "true")) (has (toString (.Values.proxy).service.type) (list "LoadBalancer"))) }}
{{- $hidden = append $hidden "proxy.service.loadBalancerClass" }}
{{- end }}
{{- if not (and true (has (toString (.Values.proxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "proxy.remotingHost" }}
{{- end }}
{{- if not (and true (has (toString (.Values.proxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "proxy.image" }}
{{- end }}
{{- if not (and true (has (toString (.Values.proxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "proxy.resources" }}
{{- end }}
{{- if not (and true (has (toString (.Values.proxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "proxy.heapMegabytes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.proxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "proxy.jvmOptions" }}
{{- end }}
{{- if not (and true (has (toString (.Values.proxy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "proxy.pod" }}
{{- end }}
{{- if not (and true (has (toString (.Values.console).enabled) (list "true"))) }}
{{- $hidden = append $hidden "console.usersSecretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.console).enabled) (list "true"))) }}
{{- $hidden = append $hidden "console.image" }}
{{- end }}
{{- if not (and true (has (toString (.Values.console).enabled) (list "true"))) }}
{{- $hidden = append $hidden "console.resources" }}
{{- end }}
{{- if not (and true (has (toString (.Values.console).enabled) (list "true"))) }}
{{- $hidden = append $hidden "console.heapMegabytes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.console).enabled) (list "true"))) }}
{{- $hidden = append $hidden "console.pod" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).loadBalancers) (list "true"))) }}
{{- $hidden = append $hidden "outside.loadBalancerClass" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).loadBalancers) (list "true"))) }}
{{- $hidden = append $hidden "outside.sourceRanges" }}
{{- end }}
{{- if not (and true (has (toString (.Values.outside).nodePorts) (list "true"))) }}
{{- $hidden = append $hidden "outside.firstNodePort" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true"))) }}
{{- $hidden = append $hidden "outside.advertise" }}
{{- end }}
{{- if not (and true (has (toString (.Values.brokers).enabled) (list "true")) (has (toString (.Values.outside).advertise) (list "Host"))) }}
{{- $hidden = append $hidden "outside.host" }}
{{- end }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true"))) }}
{{- $hidden = append $hidden "metrics.serviceMonitor" }}
{{- end }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true")) (has (toString (.Values.metrics).serviceMonitor.enabled) (list "true"))) }}
{{- $hidden = append $hidden "metrics.serviceMonitor.intervalSeconds" }}
{{- end }}
{{- if not (and true (has (toString (.Values.metrics).enabled) (list "true")) (has (toString (.Values.metrics).serviceMonitor.enabled) (list "true"))) }}
{{- $hidden = append $hidden "metrics.serviceMonitor.labels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.format" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.resourceLabels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.labels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.annotations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.runbookUrl" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.disabled" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.severities" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.durations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.thresholds" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.webhook.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.dingTalk.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.feishu.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom.secretKey" }}
{{- end }}
{{- if not (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) }}
{{- $hidden = append $hidden "alerts.weCom.minimumSeverity" }}
{{- end }}
{{- if not (and true (has (toString (.Values.grafanaDashboard).enabled) (list "true"))) }}
{{- $hidden = append $hidden "grafanaDashboard.labels" }}
{{- end }}
{{- if not (and true (has (toString (.Values.grafanaDashboard).enabled) (list "true"))) }}
{{- $hidden = append $hidden "grafanaDashboard.annotations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.zones).enabled) (list "true"))) }}
{{- $hidden = append $hidden "zones.count" }}
{{- end }}
{{- if not (and true (has (toString (.Values.selfHealing).enabled) (list "true"))) }}
{{- $hidden = append $hidden "selfHealing.schedule" }}
{{- end }}
{{- if not (and true (has (toString (.Values.selfHealing).enabled) (list "true"))) }}
{{- $hidden = append $hidden "selfHealing.restarts" }}
{{- end }}
{{- if not (and true (has (toString (.Values.selfHealing).enabled) (list "true"))) }}
{{- $hidden = append $hidden "selfHealing.rebuildAfterNodeLoss" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.schedule" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.beforeUpgrade" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.destination" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3"))) }}
{{- $hidden = append $hidden "backup.destination.s3" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "Secret"))) }}
{{- $hidden = append $hidden "backup.destination.s3.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "backup.destination.s3.roleArn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "backup.destination.s3.stsEndpoint" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "backup.destination.s3.audience" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "PVC"))) }}
{{- $hidden = append $hidden "backup.destination.claimName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.retention" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.compression" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.encryption" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.timeoutMinutes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.continuous" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).continuous.enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.continuous.keepHours" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).continuous.enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.continuous.baseIntervalHours" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).continuous.enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.continuous.bufferMegabytes" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.drill" }}
{{- end }}
{{- if not (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).drill.enabled) (list "true"))) }}
{{- $hidden = append $hidden "backup.drill.schedule" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.source" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3"))) }}
{{- $hidden = append $hidden "restore.source.s3" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "Secret"))) }}
{{- $hidden = append $hidden "restore.source.s3.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "restore.source.s3.roleArn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "restore.source.s3.stsEndpoint" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "restore.source.s3.audience" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "PVC"))) }}
{{- $hidden = append $hidden "restore.source.claimName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.release" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.backup" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.files" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.identitySecretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.restore).enabled) (list "true"))) }}
{{- $hidden = append $hidden "restore.timeoutMinutes" }}
{{- end }}
{{- if not (and true (has (toString .Values.stopped) (list "true"))) }}
{{- $hidden = append $hidden "allowDataLossOnStop" }}
{{- end }}
{{- if not (and true (has (toString (.Values.connectionSecret).enabled) (list "true"))) }}
{{- $hidden = append $hidden "connectionSecret.accountSecretName" }}
{{- end }}
{{- if and (and true (has (toString (.Values.nameServers).source) (list "Release"))) (empty .Values.nameServers.release.name) }}
{{- $findings = append $findings "nameServers.release.name: found no value; allowed: a value when nameServers.source == Release; set the field, or change nameServers.source" }}
{{- end }}
{{- if and (and true (has (toString (.Values.nameServers).source) (list "Addresses"))) (empty .Values.nameServers.addresses) }}
{{- $findings = append $findings "nameServers.addresses: found no value; allowed: a value when nameServers.source == Addresses; set the field, or change nameServers.source" }}
{{- end }}
{{- if and (and true (has (toString (.Values.nameServers).source) (list "Own")) (has (toString (.Values.nameServers).storage.mode) (list "HostPath"))) (empty .Values.nameServers.storage.hostPath) }}
{{- $findings = append $findings "nameServers.storage.hostPath: found no value; allowed: a value when nameServers.source == Own && nameServers.storage.mode == HostPath; set the field, or change nameServers.storage.mode" }}
{{- end }}
{{- if and (and true (has (toString (.Values.brokers).enabled) (list "true")) (has (toString (.Values.brokers).storage.mode) (list "HostPath"))) (empty .Values.brokers.storage.hostPath) }}
{{- $findings = append $findings "brokers.storage.hostPath: found no value; allowed: a value when brokers.enabled == true && brokers.storage.mode == HostPath; set the field, or change brokers.storage.mode" }}
{{- end }}
{{- if and (and true (has (toString (.Values.controllers).enabled) (list "true")) (has (toString (.Values.controllers).storage.mode) (list "HostPath"))) (empty .Values.controllers.storage.hostPath) }}
{{- $findings = append $findings "controllers.storage.hostPath: found no value; allowed: a value when controllers.enabled == true && controllers.storage.mode == HostPath; set the field, or change controllers.storage.mode" }}
{{- end }}
{{- if and (and true (has (toString (.Values.console).enabled) (list "true"))) (empty .Values.console.usersSecretName) }}
{{- $findings = append $findings "console.usersSecretName: found no value; allowed: a value when console.enabled == true; set the field, or change console.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.brokers).enabled) (list "true")) (has (toString (.Values.outside).advertise) (list "Host"))) (empty .Values.outside.host) }}
{{- $findings = append $findings "outside.host: found no value; allowed: a value when brokers.enabled == true && outside.advertise == Host; set the field, or change outside.advertise" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).webhook.enabled) (list "true"))) (empty .Values.alerts.webhook.secretName) }}
{{- $findings = append $findings "alerts.webhook.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.webhook.enabled == true; set the field, or change alerts.webhook.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).dingTalk.enabled) (list "true"))) (empty .Values.alerts.dingTalk.secretName) }}
{{- $findings = append $findings "alerts.dingTalk.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.dingTalk.enabled == true; set the field, or change alerts.dingTalk.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).feishu.enabled) (list "true"))) (empty .Values.alerts.feishu.secretName) }}
{{- $findings = append $findings "alerts.feishu.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.feishu.enabled == true; set the field, or change alerts.feishu.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.alerts).enabled) (list "true")) (has (toString (.Values.alerts).weCom.enabled) (list "true"))) (empty .Values.alerts.weCom.secretName) }}
{{- $findings = append $findings "alerts.weCom.secretName: found no value; allowed: a value when alerts.enabled == true && alerts.weCom.enabled == true; set the field, or change alerts.weCom.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3"))) (empty .Values.backup.destination.s3.bucket) }}
{{- $findings = append $findings "backup.destination.s3.bucket: found no value; allowed: a value when backup.enabled == true && backup.destination.type == S3; set the field, or change backup.destination.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "Secret"))) (empty .Values.backup.destination.s3.secretName) }}
{{- $findings = append $findings "backup.destination.s3.secretName: found no value; allowed: a value when backup.enabled == true && backup.destination.type == S3 && backup.destination.s3.authentication == Secret; set the field, or change backup.destination.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "S3")) (has (toString (.Values.backup).destination.s3.authentication) (list "WebIdentity"))) (empty .Values.backup.destination.s3.roleArn) }}
{{- $findings = append $findings "backup.destination.s3.roleArn: found no value; allowed: a value when backup.enabled == true && backup.destination.type == S3 && backup.destination.s3.authentication == WebIdentity; set the field, or change backup.destination.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.backup).enabled) (list "true")) (has (toString (.Values.backup).destination.type) (list "PVC"))) (empty .Values.backup.destination.claimName) }}
{{- $findings = append $findings "backup.destination.claimName: found no value; allowed: a value when backup.enabled == true && backup.destination.type == PVC; set the field, or change backup.destination.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3"))) (empty .Values.restore.source.s3.bucket) }}
{{- $findings = append $findings "restore.source.s3.bucket: found no value; allowed: a value when restore.enabled == true && restore.source.type == S3; set the field, or change restore.source.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "Secret"))) (empty .Values.restore.source.s3.secretName) }}
{{- $findings = append $findings "restore.source.s3.secretName: found no value; allowed: a value when restore.enabled == true && restore.source.type == S3 && restore.source.s3.authentication == Secret; set the field, or change restore.source.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "S3")) (has (toString (.Values.restore).source.s3.authentication) (list "WebIdentity"))) (empty .Values.restore.source.s3.roleArn) }}
{{- $findings = append $findings "restore.source.s3.roleArn: found no value; allowed: a value when restore.enabled == true && restore.source.type == S3 && restore.source.s3.authentication == WebIdentity; set the field, or change restore.source.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.restore).enabled) (list "true")) (has (toString (.Values.restore).source.type) (list "PVC"))) (empty .Values.restore.source.claimName) }}
{{- $findings = append $findings "restore.source.claimName: found no value; allowed: a value when restore.enabled == true && restore.source.type == PVC; set the field, or change restore.source.type" }}
{{- end }}
{{- $violations := list }}
{{- $taken := list }}
{{- $taken = list "name-server" "owner" "program" }}
{{- range $list, $containers := pick .Values.nameServers.pod "initContainers" "sidecars" }}
{{- range $index, $container := $containers }}
{{- $path := printf "nameServers.pod.%s[%d].name" $list $index }}
{{- if has .name $taken }}
{{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: each name once, and none that the chart's own containers use; rename the container")) }}
{{- end }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- $taken = list "broker" "address" "owner" "program" }}
{{- range $list, $containers := pick .Values.brokers.pod "initContainers" "sidecars" }}
{{- range $index, $container := $containers }}
{{- $path := printf "brokers.pod.%s[%d].name" $list $index }}
{{- if has .name $taken }}
{{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: each name once, and none that the chart's own containers use; rename the container")) }}
{{- end }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- $taken = list "controller" "owner" "program" }}
{{- range $list, $containers := pick .Values.controllers.pod "initContainers" "sidecars" }}
{{- range $index, $container := $containers }}
{{- $path := printf "controllers.pod.%s[%d].name" $list $index }}
{{- if has .name $taken }}
{{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: each name once, and none that the chart's own containers use; rename the container")) }}
{{- end }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- $taken = list "proxy" "owner" "program" }}
{{- range $list, $containers := pick .Values.proxy.pod "initContainers" "sidecars" }}
{{- range $index, $container := $containers }}
{{- $path := printf "proxy.pod.%s[%d].name" $list $index }}
{{- if has .name $taken }}
{{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: each name once, and none that the chart's own containers use; rename the container")) }}
{{- end }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- $taken = list "console" "owner" "program" }}
{{- range $list, $containers := pick .Values.console.pod "initContainers" "sidecars" }}
{{- range $index, $container := $containers }}
{{- $path := printf "console.pod.%s[%d].name" $list $index }}
{{- if has .name $taken }}
{{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: each name once, and none that the chart's own containers use; rename the container")) }}
{{- end }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.something-is-installed" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: name servers, brokers or both; set brokers.enabled to true, or nameServers.source to Own" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.other-release-is-another" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the name of another release; set nameServers.release.name to the release that runs the name servers, or set nameServers.source to Own" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.addresses-are-distinct" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name server once, ignoring case; remove the duplicate address" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.key-value-namespaces-are-additional" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: namespaces other than ORDER_TOPIC_CONFIG; remove the entry; ORDER_TOPIC_CONFIG is always copied" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.name-server-heap-fits.nameServers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a heap of at least 32 MB; heap and direct memory together at most the memory limit minus 72 MB; raise nameServers.resources.limits.memory or lower nameServers.heapMegabytes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.broker-memory-fits.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a heap of at least 32 MB; heap and direct memory together at most the memory limit minus 160 MB; raise brokers.resources.limits.memory, or lower brokers.heapMegabytes or brokers.directMemoryMegabytes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.proxy-memory-fits.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a heap of at least 32 MB; heap and direct memory together at most the memory limit minus 160 MB; raise proxy.resources.limits.memory or lower proxy.heapMegabytes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.proxy-serves-brokers-of-version-5" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: brokers in this release at version 5.0 or newer, and proxies at 5.1.1 or newer; set brokers.enabled to true and raise brokers.image.tag and proxy.image.tag, or set proxy.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.metrics-are-of-version-5-1" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: broker version 5.1 or newer while metrics.enabled is true; raise brokers.image.tag, or set metrics.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.metrics-are-set-once.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: no metrics exporter keys while metrics.enabled is true; remove the key, or set metrics.enabled to false to configure a different exporter" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.metrics-are-set-once.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: no metrics exporter keys while metrics.enabled is true; remove the key, or set metrics.enabled to false to configure a different exporter" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.node-port-is-one.proxy.service.grpcNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port from 30000 to 32767; set proxy.service.grpcNodePort to 0 to let Kubernetes assign a port" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.node-ports-reach-the-last-broker" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a port range that starts at 30000 or higher and whose last port is at most 32767; set outside.firstNodePort to 30000, or lower brokers.groups" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.node-ports-are-not-taken.proxy.service.grpcNodePort" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or a port outside the broker range that starts at outside.firstNodePort; set proxy.service.grpcNodePort to 0 to let Kubernetes assign a port" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.proxy-grace-period-covers-its-stop.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or at least 60 seconds; set proxy.pod.terminationGracePeriodSeconds to 0 to derive it automatically" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.controller-memory-fits.controllers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a heap of at least 32 MB; heap and direct memory together at most the memory limit minus 96 MB; raise controllers.resources.limits.memory or lower controllers.heapMegabytes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.controllers-are-odd" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: an odd number: 1, 3, 5 or 7; set controllers.count to 3; an even count tolerates no additional failure" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.controllers-have-somebody-to-elect" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: brokers in this release, with at least one replica per group; set brokers.enabled to true and brokers.replicasPerGroup to at least 1, or controllers.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.controllers-are-of-version-5-2.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: broker and controller version 5.2.0 or newer; raise brokers.image.tag and controllers.image.tag, or set controllers.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.controllers-are-of-version-5-2.controllers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: broker and controller version 5.2.0 or newer; raise brokers.image.tag and controllers.image.tag, or set controllers.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.elected-brokers-know-how-far-consumers-are" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a version other than 5.5.0 while controllers.enabled is true; set brokers.image.tag to 5.4.0 or 5.5.1; 5.5.0 does not replicate consumer offsets, so consumers can miss messages after a failover" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.elected-brokers-keep-their-identity.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: StorageClass or HostPath while controllers.enabled is true; set the storage mode to StorageClass; broker IDs and the Raft log must survive pod recreation" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.elected-brokers-keep-their-identity.controllers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: StorageClass or HostPath while controllers.enabled is true; set the storage mode to StorageClass; broker IDs and the Raft log must survive pod recreation" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.controllers-are-kept-like-brokers.controllers.storage.onUninstall" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the same as brokers.storage.onUninstall; set controllers.storage.onUninstall and brokers.storage.onUninstall to the same value; elections need the broker IDs on both sets of volumes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.console-memory-fits.console" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a heap of at least 32 MB; heap and direct memory together at most the memory limit minus 160 MB; raise console.resources.limits.memory or lower console.heapMegabytes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.requests-are-within-limits.nameServers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.requests-are-within-limits.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.requests-are-within-limits.controllers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.requests-are-within-limits.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.requests-are-within-limits.console" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.requests-are-within-limits.hook" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.broker-volumes-are-kept-alike.brokers.storage.onScaleIn" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the same as brokers.storage.onUninstall; set brokers.storage.onScaleIn and brokers.storage.onUninstall to the same value; scale-in deletes a broker's StatefulSet, just as uninstall does" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.commit-log-fits-volume.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: files of at most a fifth of brokers.storage.size; raise brokers.storage.size or lower brokers.commitLogFileMegabytes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.synchronous-replication-has-replicas" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Synchronous only with at least one replica per group; set brokers.replicasPerGroup to at least 1, or brokers.replication to Asynchronous; otherwise no send succeeds" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.source-group-exists" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: less than brokers.groups; set brokers.newGroupsFrom to the index of an existing group, starting at 0" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.grace-period-covers-drain.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or at least brokers.clientRouteRefreshSeconds plus 105 seconds; set brokers.pod.terminationGracePeriodSeconds to 0 to derive it automatically" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.deadline-covers-estimate" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or at least the estimated duration of the longest operation; set hook.deadlineSeconds to 0 to derive it automatically" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.release-name-makes-services" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: lower-case letters, digits and dashes, beginning with a letter; choose another release name; it must be valid as a Service name" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.names-fit" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: StatefulSet names of at most 52 characters; choose a shorter release name; the suffix -rocketmq is omitted if the name already contains rocketmq" }}
{{- if or $.Values.nameOverride $.Values.fullnameOverride }}
{{- $parts = dict "_0" (ternary "nameOverride" "fullnameOverride" (empty $.Values.fullnameOverride)) "_1" $parts._1 }}
{{- $advice = print "; allowed: " "StatefulSet names of at most 52 characters" "; choose a shorter name" }}
{{- end }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.configuration-is-not-owned" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that the chart does not manage; remove the key; the chart does not support overriding it" }}
{{- $advice = get (dict
  "brokers.configuration.allAckInSyncStateSet" "; allowed: keys that the chart does not manage; remove the key and set brokers.replication instead"
  "brokers.configuration.brokerClusterName" "; allowed: keys that the chart does not manage; remove the key and set brokers.clusterName instead"
  "brokers.configuration.brokerIP1" "; allowed: keys that the chart does not manage; remove the key and set outside.advertise instead"
  "brokers.configuration.brokerName" "; allowed: keys that the chart does not manage; remove the key and set brokers.namePrefix instead"
  "brokers.configuration.brokerRole" "; allowed: keys that the chart does not manage; remove the key and set brokers.replication instead"
  "brokers.configuration.controllerAddr" "; allowed: keys that the chart does not manage; remove the key and set controllers.enabled instead"
  "brokers.configuration.enableControllerMode" "; allowed: keys that the chart does not manage; remove the key and set controllers.enabled instead"
  "brokers.configuration.enableDLegerCommitLog" "; allowed: keys that the chart does not manage; remove the key and set controllers.enabled instead"
  "brokers.configuration.fetchNameSrvAddrByDnsLookup" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "brokers.configuration.fetchNamesrvAddrByAddressServer" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "brokers.configuration.flushDiskType" "; allowed: keys that the chart does not manage; remove the key and set brokers.flush instead"
  "brokers.configuration.mappedFileSizeCommitLog" "; allowed: keys that the chart does not manage; remove the key and set brokers.commitLogFileMegabytes instead"
  "brokers.configuration.mappedFileSizeTimerLog" "; allowed: keys that the chart does not manage; remove the key and set brokers.commitLogFileMegabytes instead"
  "brokers.configuration.maxHashSlotNum" "; allowed: keys that the chart does not manage; remove the key and set brokers.commitLogFileMegabytes instead"
  "brokers.configuration.maxIndexNum" "; allowed: keys that the chart does not manage; remove the key and set brokers.commitLogFileMegabytes instead"
  "brokers.configuration.namesrvAddr" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "brokers.configuration.storePathCommitLog" "; allowed: keys that the chart does not manage; remove the key and set brokers.storage instead"
  "brokers.configuration.storePathRootDir" "; allowed: keys that the chart does not manage; remove the key and set brokers.storage instead"
  "brokers.configuration.useTLS" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "proxy.configuration.enableAclRpcHookForClusterMode" "; allowed: keys that the chart does not manage; remove the key and set accessControl.secretName instead"
  "proxy.configuration.heartbeatSyncerTopicClusterName" "; allowed: keys that the chart does not manage; remove the key and set brokers.clusterName instead"
  "proxy.configuration.namesrvAddr" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "proxy.configuration.namesrvDomain" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "proxy.configuration.namesrvDomainSubgroup" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "proxy.configuration.remotingAccessAddr" "; allowed: keys that the chart does not manage; remove the key and set proxy.remotingHost instead"
  "proxy.configuration.rocketMQClusterName" "; allowed: keys that the chart does not manage; remove the key and set brokers.clusterName instead"
  "proxy.configuration.tlsCertPath" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "proxy.configuration.tlsKeyPath" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "proxy.configuration.tlsTestModeEnable" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
) $parts._0 | default $advice }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.proxy-configuration-is-not-owned" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that the chart does not manage; remove the key; the chart does not support overriding it" }}
{{- $advice = get (dict
  "brokers.configuration.allAckInSyncStateSet" "; allowed: keys that the chart does not manage; remove the key and set brokers.replication instead"
  "brokers.configuration.brokerClusterName" "; allowed: keys that the chart does not manage; remove the key and set brokers.clusterName instead"
  "brokers.configuration.brokerIP1" "; allowed: keys that the chart does not manage; remove the key and set outside.advertise instead"
  "brokers.configuration.brokerName" "; allowed: keys that the chart does not manage; remove the key and set brokers.namePrefix instead"
  "brokers.configuration.brokerRole" "; allowed: keys that the chart does not manage; remove the key and set brokers.replication instead"
  "brokers.configuration.controllerAddr" "; allowed: keys that the chart does not manage; remove the key and set controllers.enabled instead"
  "brokers.configuration.enableControllerMode" "; allowed: keys that the chart does not manage; remove the key and set controllers.enabled instead"
  "brokers.configuration.enableDLegerCommitLog" "; allowed: keys that the chart does not manage; remove the key and set controllers.enabled instead"
  "brokers.configuration.fetchNameSrvAddrByDnsLookup" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "brokers.configuration.fetchNamesrvAddrByAddressServer" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "brokers.configuration.flushDiskType" "; allowed: keys that the chart does not manage; remove the key and set brokers.flush instead"
  "brokers.configuration.mappedFileSizeCommitLog" "; allowed: keys that the chart does not manage; remove the key and set brokers.commitLogFileMegabytes instead"
  "brokers.configuration.mappedFileSizeTimerLog" "; allowed: keys that the chart does not manage; remove the key and set brokers.commitLogFileMegabytes instead"
  "brokers.configuration.maxHashSlotNum" "; allowed: keys that the chart does not manage; remove the key and set brokers.commitLogFileMegabytes instead"
  "brokers.configuration.maxIndexNum" "; allowed: keys that the chart does not manage; remove the key and set brokers.commitLogFileMegabytes instead"
  "brokers.configuration.namesrvAddr" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "brokers.configuration.storePathCommitLog" "; allowed: keys that the chart does not manage; remove the key and set brokers.storage instead"
  "brokers.configuration.storePathRootDir" "; allowed: keys that the chart does not manage; remove the key and set brokers.storage instead"
  "brokers.configuration.useTLS" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "proxy.configuration.enableAclRpcHookForClusterMode" "; allowed: keys that the chart does not manage; remove the key and set accessControl.secretName instead"
  "proxy.configuration.heartbeatSyncerTopicClusterName" "; allowed: keys that the chart does not manage; remove the key and set brokers.clusterName instead"
  "proxy.configuration.namesrvAddr" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "proxy.configuration.namesrvDomain" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "proxy.configuration.namesrvDomainSubgroup" "; allowed: keys that the chart does not manage; remove the key and set nameServers.source instead"
  "proxy.configuration.remotingAccessAddr" "; allowed: keys that the chart does not manage; remove the key and set proxy.remotingHost instead"
  "proxy.configuration.rocketMQClusterName" "; allowed: keys that the chart does not manage; remove the key and set brokers.clusterName instead"
  "proxy.configuration.tlsCertPath" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "proxy.configuration.tlsKeyPath" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
  "proxy.configuration.tlsTestModeEnable" "; allowed: keys that the chart does not manage; remove the key and set tls.secretName instead"
) $parts._0 | default $advice }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.access-control-has-credentials.accessControl" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a Secret with administrator credentials while accessControl.enforced is true; set accessControl.secretName, or set accessControl.enforced to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.access-control-is-of-version-4-or-5-3-3.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: with ACL, brokers at version 4, or brokers and proxies at version 5.3.3 or newer; raise the image tag to 5.3.3 or newer, or clear accessControl.secretName" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.access-control-is-of-version-4-or-5-3-3.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: with ACL, brokers at version 4, or brokers and proxies at version 5.3.3 or newer; raise the image tag to 5.3.3 or newer, or clear accessControl.secretName" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.access-control-of-version-4-has-no-replicas" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0 with ACL on RocketMQ 4, whose replicas do not sign requests to their master; set brokers.replicasPerGroup to 0, raise brokers.image.tag to 5.3.3 or newer, or clear accessControl.secretName" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.access-control-is-set-once.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than ACL settings; remove the key; set accessControl.secretName and accessControl.enforced instead" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.access-control-is-set-once.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than ACL settings; remove the key; set accessControl.secretName and accessControl.enforced instead" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.tls-has-certificates.tls" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a Secret with a certificate while tls.enforced is true; set tls.secretName or tls.issuerRef.name, or set tls.enforced to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.labels-are-not-owned.commonLabels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.labels-are-not-owned.nameServers.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.labels-are-not-owned.brokers.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.labels-are-not-owned.controllers.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.labels-are-not-owned.proxy.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.labels-are-not-owned.console.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.labels-are-not-owned.metrics.serviceMonitor.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.labels-are-not-owned.hook.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.annotations-are-not-hooks.commonAnnotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.annotations-are-not-hooks.nameServers.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.annotations-are-not-hooks.brokers.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.annotations-are-not-hooks.controllers.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.annotations-are-not-hooks.proxy.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.annotations-are-not-hooks.console.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.annotations-are-not-hooks.proxy.service.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.annotations-are-not-hooks.outside.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.annotations-are-not-hooks.hook.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.environment-is-distinct.nameServers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, no MIDSHIPS_ prefix, no JAVA_OPTS or SPRING_CONFIG_ADDITIONAL_LOCATION on the dashboard, and only one of value and valueFrom; remove or rename the variable" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.environment-is-distinct.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, no MIDSHIPS_ prefix, no JAVA_OPTS or SPRING_CONFIG_ADDITIONAL_LOCATION on the dashboard, and only one of value and valueFrom; remove or rename the variable" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.environment-is-distinct.controllers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, no MIDSHIPS_ prefix, no JAVA_OPTS or SPRING_CONFIG_ADDITIONAL_LOCATION on the dashboard, and only one of value and valueFrom; remove or rename the variable" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.environment-is-distinct.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, no MIDSHIPS_ prefix, no JAVA_OPTS or SPRING_CONFIG_ADDITIONAL_LOCATION on the dashboard, and only one of value and valueFrom; remove or rename the variable" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.environment-is-distinct.console" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, no MIDSHIPS_ prefix, no JAVA_OPTS or SPRING_CONFIG_ADDITIONAL_LOCATION on the dashboard, and only one of value and valueFrom; remove or rename the variable" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.volumes-are-distinct.nameServers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none of the reserved names certificates, configuration, credentials, data, home, name-servers, program, scripts, temporary, users; rename the volume and its mounts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.volumes-are-distinct.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none of the reserved names certificates, configuration, credentials, data, home, name-servers, program, scripts, temporary, users; rename the volume and its mounts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.volumes-are-distinct.controllers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none of the reserved names certificates, configuration, credentials, data, home, name-servers, program, scripts, temporary, users; rename the volume and its mounts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.volumes-are-distinct.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none of the reserved names certificates, configuration, credentials, data, home, name-servers, program, scripts, temporary, users; rename the volume and its mounts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.volumes-are-distinct.console" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none of the reserved names certificates, configuration, credentials, data, home, name-servers, program, scripts, temporary, users; rename the volume and its mounts" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.mounted-volumes-exist.nameServers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the name of a volume in pod.volumes; add the volume to pod.volumes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.mounted-volumes-exist.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the name of a volume in pod.volumes; add the volume to pod.volumes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.mounted-volumes-exist.controllers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the name of a volume in pod.volumes; add the volume to pod.volumes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.mounted-volumes-exist.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the name of a volume in pod.volumes; add the volume to pod.volumes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.mounted-volumes-exist.console" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the name of a volume in pod.volumes; add the volume to pod.volumes" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.mounts-are-not-owned.nameServers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: directories other than /config/brokers, /config/console, /config/controller, /config/credentials, /config/proxy, /config/tls, /data, /midships, /scripts, /tmp and /var/rocketmq; change mountPath; the chart already mounts a volume there" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.mounts-are-not-owned.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: directories other than /config/brokers, /config/console, /config/controller, /config/credentials, /config/proxy, /config/tls, /data, /midships, /scripts, /tmp and /var/rocketmq; change mountPath; the chart already mounts a volume there" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.mounts-are-not-owned.controllers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: directories other than /config/brokers, /config/console, /config/controller, /config/credentials, /config/proxy, /config/tls, /data, /midships, /scripts, /tmp and /var/rocketmq; change mountPath; the chart already mounts a volume there" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.mounts-are-not-owned.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: directories other than /config/brokers, /config/console, /config/controller, /config/credentials, /config/proxy, /config/tls, /data, /midships, /scripts, /tmp and /var/rocketmq; change mountPath; the chart already mounts a volume there" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.mounts-are-not-owned.console" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: directories other than /config/brokers, /config/console, /config/controller, /config/credentials, /config/proxy, /config/tls, /data, /midships, /scripts, /tmp and /var/rocketmq; change mountPath; the chart already mounts a volume there" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.network-clients-select" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: namespace labels, pod labels or a CIDR; add labels under namespaces or pods, set cidr, or remove the entry; an empty networkPolicy.clients allows all pods in the cluster" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.text-is-printable" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: text without control characters or Unicode line separators; remove the character; it is usually invisible, so retype the value" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.declared-names-are-distinct.topics" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each topic and each consumer group once; remove or rename the duplicate entry" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.declared-names-are-distinct.consumerGroups" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each topic and each consumer group once; remove or rename the duplicate entry" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.message-type-is-supported" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a message type only with RocketMQ 5; remove messageType; RocketMQ 4 topics accept every kind of message" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.jvm-memory-has-fields.nameServers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: JVM options that do not size the heap or direct memory; set heapMegabytes, brokers.directMemoryMegabytes or resources.limits.memory instead" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.jvm-memory-has-fields.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: JVM options that do not size the heap or direct memory; set heapMegabytes, brokers.directMemoryMegabytes or resources.limits.memory instead" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.jvm-memory-has-fields.controllers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: JVM options that do not size the heap or direct memory; set heapMegabytes, brokers.directMemoryMegabytes or resources.limits.memory instead" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.jvm-memory-has-fields.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: JVM options that do not size the heap or direct memory; set heapMegabytes, brokers.directMemoryMegabytes or resources.limits.memory instead" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.advertised-address-is-exposed" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: NodeIP or Host with outside.nodePorts; LoadBalancer with outside.loadBalancers, and with controllers also outside.nodePorts; enable the missing field, or set outside.advertise to ClusterDNS" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.name-server-configuration-is-not-managed" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: properties that the chart does not manage; remove the key; use nameServers.storage, outside, tls or controllers instead" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.alerts-need-metrics" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: true only while metrics.enabled is true; set metrics.enabled to true, or alerts.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.alerts-need-recent-samples" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most 120 while alerts.enabled is true; shorten the scrape interval" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.alert-labels-are-not-reserved" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: names other than alertname, alertstate, severity, namespace, release, chart, midships_cluster, pod, persistentvolumeclaim, job_name, node_id, topic, consumer_group; rename the label; use alerts.severities to change a severity, and alerts.resourceLabels to match the ruleSelector of Prometheus" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.majority-survives-zone-loss.controllers.count" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: fewer than half of the voting members in any one zone; use at least 3 zones with 3, or 5 or more, members; two data centers cannot fail over automatically (see docs/disaster-recovery.md)" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.copies-survive-zone-loss" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at least 2 name servers, and 1 replica per broker group, with zones.enabled; raise the count, or set zones.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.backup-needs-brokers.backup" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: backup and restore only in a release with brokers; enable it in the brokers' release, which also covers the name servers' KV config" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.backup-needs-brokers.restore" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: backup and restore only in a release with brokers; enable it in the brokers' release, which also covers the name servers' KV config" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.schedule-ranges-ascend" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: cron ranges from a lower to a higher value; split a range that wraps around, such as 22-2, into 22-23,0-2" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.service-names-are-free" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, and none that the chart uses for its own Services; remove the entry or choose another name; to free the name in a new release, set fullnameOverride" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.service-role-is-deployed" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Proxy while proxy.enabled is true, and NameServer while nameServers.source is Own; enable the component, or move the entry to the release that runs it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.env-from-has-one-source.nameServers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: either configMapRef or secretRef in each entry; write one entry for each ConfigMap or Secret" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.env-from-has-one-source.brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: either configMapRef or secretRef in each entry; write one entry for each ConfigMap or Secret" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.env-from-has-one-source.controllers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: either configMapRef or secretRef in each entry; write one entry for each ConfigMap or Secret" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.env-from-has-one-source.proxy" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: either configMapRef or secretRef in each entry; write one entry for each ConfigMap or Secret" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.env-from-has-one-source.console" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: either configMapRef or secretRef in each entry; write one entry for each ConfigMap or Secret" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.store-is-recordable" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: the default store, without RocksDB or light queues, while backup.continuous.enabled is true; set backup.continuous.enabled to false, or use a release without this key" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.recording-has-brokers" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: false in a release without brokers; enable it in the release that has the brokers" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.drill-has-recording" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: false, unless backup.continuous.enabled is true; enable the continuous backup, which is what the drill restores" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.drill-can-decrypt" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a Secret name when backups are encrypted and the drill is enabled; name the Secret with the age private key, or set backup.drill.enabled to false" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.backup-schedule-ranges-ascend" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: cron ranges from a lower to a higher value; split a range that wraps around, such as 22-2, into 22-23,0-2" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.service-account-is-free" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a name that the chart does not use for its Jobs; choose another name, or leave it empty" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.issuer-kind-exists" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: Issuer or ClusterIssuer in the group cert-manager.io; correct the kind, or set tls.issuerRef.group to that of the external issuer" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq.rule.stop-keeps-data" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: true only if the data is on volumes that outlive the pods; keep the release running, or set allowDataLossOnStop to true to start empty later" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $violation := $violations }}
{{- $path := first $violation }}
{{- $matters := not (and $.Values.fullnameOverride (eq $path "Release.Name")) }}
{{- range $place := $hidden }}
{{- if or (eq $path $place) (hasPrefix (print $place ".") $path) (hasPrefix (print $place "[") $path) }}
{{- $matters = false }}
{{- end }}
{{- end }}
{{- if $matters }}
{{- $findings = append $findings (last $violation) }}
{{- end }}
{{- end }}
{{- if not $findings }}
{{- $findings = include "rocketmq.newViolations" . | fromJson | values }}
{{- end }}
{{- if $findings }}
{{- fail (printf "invalid values:\n%s" (join "\n" (sortAlpha $findings))) }}
{{- end }}
{{- end }}
