//! Defines every finding once: its ID, severity, place in the ranking and titles.

use schemars::JsonSchema;
use serde::Serialize;

/// How urgent a finding is.
#[derive(Clone, Copy, Debug, Eq, JsonSchema, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Clients cannot read or write, or an enabled component does not work.
    Critical,
    /// Clients are served, but the release needs attention.
    Warning,
    /// For information. It does not change the exit code.
    Notice,
}

/// How a finding (a problem that `doctor` reports) relates to other findings, which affects its
/// severity and rank.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum FindingRelation {
    /// The fault makes servers unavailable. It becomes critical if there is also an outage.
    Cause,
    /// An object or server differs from the values. Drift is the likely cause of any critical
    /// finding, so it becomes critical if there is one.
    Drift,
    /// A loss of service that unavailable servers can explain.
    Outage,
    /// The finding reports a change that is still waiting to be applied, such as a pod restart.
    Pending,
    /// The finding is independent of other findings.
    Other,
}

/// The ID, default severity and titles that all findings of one kind share.
pub(crate) struct FindingDefinition {
    pub id: &'static str,
    pub severity: Severity,
    pub nature: FindingRelation,
    pub title: &'static str,
    pub title_zh: &'static str,
}

macro_rules! kinds {
    ($($kind:ident, $id:literal, $severity:ident, $nature:ident, $title:literal, $zh:literal;)*) => {
        /// The kinds of findings. At equal severity, an earlier one ranks first, so causes precede their symptoms.
        #[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
        pub(crate) enum FindingKind { $($kind),* }

        impl FindingKind {
            #[cfg(test)]
            pub(crate) const ALL: &[Self] = &[$(Self::$kind),*];

            pub(crate) const fn definition(self) -> FindingDefinition {
                match self {
                    $(Self::$kind => FindingDefinition {
                        id: $id, severity: Severity::$severity, nature: FindingRelation::$nature, title: $title, title_zh: $zh,
                    }),*
                }
            }
        }
    };
}

kinds! {
    NodeDown,            "node-down",            Warning,  Cause,   "A node is down",                       "节点宕机";
    VolumeStranded,      "volume-stranded",      Warning,  Cause,   "A volume is on a lost node",           "存储卷位于已丢失的节点";
    WorkloadMissing,     "workload-missing",     Warning,  Cause,   "A StatefulSet is missing",             "缺少 StatefulSet";
    WorkloadScaled,      "workload-scaled",      Warning,  Cause,   "A StatefulSet was scaled by hand",     "StatefulSet 被手动缩容";
    ObjectMissing,       "object-missing",       Warning,  Drift,   "An object was deleted",                "对象已被删除";
    ObjectChanged,       "object-changed",       Warning,  Drift,   "An object was changed by hand",        "对象被手动修改";
    SecretMissing,       "secret-missing",       Warning,  Drift,   "A Secret is missing",                  "缺少 Secret";
    CertificateInvalid,  "certificate-invalid",  Critical, Other,   "The TLS certificate is not valid",     "TLS 证书无效";
    DiskFull,            "disk-full",            Critical, Other,   "A disk is full",                       "磁盘已满";
    VolumeReadOnly,      "volume-read-only",     Warning,  Cause,   "A volume is read-only",                "存储卷为只读";
    VolumePermissions,   "volume-permissions",   Warning,  Cause,   "A server may not access its files",    "服务器无权访问其文件";
    MetadataDamaged,     "metadata-damaged",     Warning,  Cause,   "A server's metadata is damaged",       "服务器的元数据已损坏";
    FilesDeleted,        "files-deleted",        Warning,  Other,   "A server's data files were deleted",   "服务器的数据文件已被删除";
    DataDamaged,         "data-damaged",         Warning,  Cause,   "A server's data is damaged",           "服务器的数据已损坏";
    PodNotStarting,      "pod-not-starting",     Warning,  Cause,   "A pod cannot start",                   "Pod 无法启动";
    PeerAwaited,         "peer-awaited",         Warning,  Cause,   "A server waits for a missing peer",    "服务器正在等待缺失的成员";
    VolumeLost,          "volume-lost",          Warning,  Cause,   "A server has lost its volume",         "服务器丢失了存储卷";
    GroupUnregistered,   "group-unregistered",   Warning,  Cause,   "A broker group is not registered",     "Broker 组未在 Controller 注册";
    Maintenance,         "maintenance-mode",     Warning,  Cause,   "A node is in maintenance mode",        "节点处于维护模式";
    CredentialsRejected, "credentials-rejected", Critical, Other,   "Servers reject the Secret",            "服务器拒绝 Secret 中的凭据";
    ScriptBusy,          "script-busy",          Critical, Other,   "A script blocks a server",             "脚本阻塞了服务器";
    WritesPaused,        "writes-paused",        Critical, Other,   "Writes are paused",                    "写入已暂停";
    ServerDrift,         "server-drift",         Warning,  Drift,   "Servers differ from the values",       "服务器与 values 不一致";
    MemoryFull,          "memory-full",          Critical, Other,   "Memory is full",                       "内存已满";
    PersistenceFailing,  "persistence-failing",  Critical, Other,   "Persistence is failing",               "持久化失败";
    BrokerReadOnly,      "broker-read-only",     Warning,  Cause,   "A master is read-only",                "主节点为只读";
    ReplicationBroken,   "replication-broken",   Warning,  Cause,   "A replica is not replicating",         "副本未在复制";
    ReplicaDiverged,     "replica-diverged",     Warning,  Other,   "A replica differs from its master",    "副本与主节点不一致";
    ReplicaPartial,      "replica-partial",      Warning,  Other,   "A replica lacks older messages",       "从节点缺少较早的消息";
    TopicLost,           "topic-lost",           Warning,  Other,   "Unread messages have no topic",        "未读消息缺少 Topic";
    QueueLost,           "queue-lost",           Warning,  Other,   "A master has lost a consume queue",    "主节点丢失了消费队列";
    ReplicaInconsistent, "replica-inconsistent", Warning,  Other,   "A replica would respond differently",  "从节点的响应与主节点不同";
    OffsetBeyondEnd,     "offset-beyond-end",    Warning,  Other,   "A group will skip new messages",       "消费组将跳过新消息";
    LostInStop,          "lost-in-stop",         Warning,  Other,   "Data is missing since a stop",         "停止后有数据缺失";
    VolumeTerminating,   "volume-terminating",   Warning,  Other,   "A pod's PVC is being deleted",         "Pod 的 PVC 正在被删除";
    StandbyDisconnected, "standby-disconnected", Critical, Other,   "The standby is not replicating",       "备用站点未在复制";
    Partition,           "partition",            Critical, Other,   "The cluster is split",                 "集群已分裂";
    TwoPrimaries,        "two-primaries",        Critical, Other,   "Two sites are primaries",              "两个站点同为主站点";
    PrimaryMissing,      "primary-missing",      Critical, Other,   "A standby has no primary",             "备用站点没有主站点";
    SiteLinkDown,        "site-link-down",       Warning,  Other,   "A link between sites is down",         "站点间的链路已中断";
    PodNotReady,         "pod-not-ready",        Warning,  Cause,   "A pod is not ready",                   "Pod 未就绪";
    ServerUnresponsive,  "server-unresponsive",  Warning,  Cause,   "A server does not respond",            "服务器无响应";
    ServiceUnreachable,  "service-unreachable",  Critical, Outage,  "Clients cannot connect",               "客户端无法连接";
    QuorumLost,          "quorum-lost",          Critical, Outage,  "The quorum is lost",                   "失去多数派";
    NoMaster,            "no-master",            Critical, Outage,  "Data has no master",                   "数据没有主节点";
    WritesRejected,      "writes-rejected",      Critical, Outage,  "Writes are rejected",                  "写入被拒绝";
    QueueUnavailable,    "queue-unavailable",    Critical, Outage,  "Queues are unavailable",               "队列不可用";
    TopicUnavailable,    "topic-unavailable",    Critical, Other,   "A topic cannot be used",               "Topic 不可用";
    ComponentDown,       "component-down",       Critical, Outage,  "A component is down",                  "组件不可用";
    ConnectionsFull,     "connections-full",     Critical, Other,   "The connection limit is reached",      "连接数已达上限";
    ProbeFailed,         "probe-failed",         Critical, Outage,  "A test write failed",                  "测试写入失败";
    JobNotEnding,        "job-not-ending",       Warning,  Other,   "A sidecar keeps a Job from ending",    "Sidecar 使 Job 无法结束";
    HelmPending,         "helm-pending",         Warning,  Other,   "The Helm release is pending",          "Helm Release 处于挂起状态";
    OperationFailed,     "operation-failed",     Warning,  Other,   "An operation failed",                  "操作失败";
    HelmFailed,          "helm-failed",          Warning,  Other,   "The last Helm revision failed",        "最近的 Helm 修订版本失败";
    PlanOpen,            "plan-open",            Warning,  Pending, "A plan is open",                       "存在未完成的计划";
    HooksSkipped,        "hooks-skipped",        Warning,  Pending, "The hooks were skipped",               "Hook 被跳过";
    RestartPending,      "restart-pending",      Warning,  Pending, "A restart is pending",                 "有待执行的重启";
    TopologyProblem,     "topology-problem",     Warning,  Other,   "The servers report a problem",         "服务器报告了问题";
    PodCrashed,          "pod-crashed",          Warning,  Other,   "A container crashed recently",         "容器最近发生过崩溃";
    QueueFull,           "queue-full",           Warning,  Other,   "A queue is full",                      "队列已满";
    MessagesUnroutable,  "messages-unroutable",  Warning,  Other,   "Unroutable messages are dropped",      "无法路由的消息被丢弃";
    ShovelStopped,       "shovel-stopped",       Warning,  Other,   "A shovel is not running",              "Shovel 未在运行";
    DiskFullSoon,        "disk-full-soon",       Warning,  Other,   "A disk will stop writes soon",         "磁盘即将导致写入停止";
    DiskFilling,         "disk-filling",         Warning,  Other,   "A disk is filling up",                 "磁盘即将写满";
    MemoryLimitLowered,  "memory-limit-lowered", Warning,  Other,   "A memory limit is below the values",   "内存限制低于配置值";
    MemoryHigh,          "memory-high",          Warning,  Other,   "Memory use is high",                   "内存使用率高";
    ConnectionsHigh,     "connections-high",     Warning,  Other,   "Connections are near their limit",     "连接数接近上限";
    FlushBehind,         "flush-behind",         Warning,  Other,   "A broker flushes too slowly",          "Broker 刷盘过慢";
    ReplicationLag,      "replication-lag",      Warning,  Other,   "A replica is lagging",                 "副本存在延迟";
    GroupPaused,         "group-paused",         Warning,  Other,   "A consumer group is paused",           "消费组已暂停";
    RedeliveryLoop,      "redelivery-loop",      Warning,  Other,   "Messages are redelivered in a loop",   "消息被反复重新投递";
    ConsumersStuck,      "consumers-stuck",      Warning,  Other,   "Consumers are stuck",                  "消费者停滞";
    ConsumersMissing,    "consumers-missing",    Warning,  Other,   "Messages wait without a consumer",     "消息积压且没有消费者";
    Backlog,             "backlog",              Warning,  Other,   "Consumers are falling behind",         "消费者处理落后";
    DeliveryLimit,       "delivery-limit",       Notice,   Other,   "Redelivered messages can be dropped",  "重新投递的消息可能被丢弃";
    DeadLetters,         "dead-letters",         Warning,  Other,   "There are dead letters",               "存在死信";
    CertificateExpiring, "certificate-expiring", Warning,  Other,   "The TLS certificate expires soon",     "TLS 证书即将过期";
    CaExpiresFirst,      "ca-expires-first",     Warning,  Other,   "The CA will not outlast the renewal",  "CA 无法持续到证书续期之后";
    CertificateStale,    "certificate-stale",    Warning,  Other,   "Servers use an old certificate",       "服务器仍在使用旧证书";
    BackupFailed,        "backup-failed",        Warning,  Other,   "The last backup failed",               "最近一次备份失败";
    BackupSuspended,     "backup-suspended",     Warning,  Other,   "Backups are suspended",                "备份已暂停";
    BackupOld,           "backup-old",           Warning,  Other,   "There is no recent backup",            "没有近期备份";
    SiteRole,            "site-role",            Notice,   Other,   "The release is one of two sites",      "该 Release 是两个站点之一";
    RecordingBehind,     "recording-behind",     Warning,  Other,   "The continuous backup is behind",      "持续备份滞后";
    RecordingGap,        "recording-gap",        Warning,  Other,   "The continuous backup has a gap",      "持续备份存在缺口";
    SingleNode,          "single-node",          Warning,  Other,   "All copies are on one node",           "所有副本位于同一节点";
    LongStop,            "long-stop",            Warning,  Other,   "A start will drop messages",           "启动时将丢弃部分消息";
    Stopped,             "stopped",              Notice,   Other,   "The release is stopped",               "Release 已停止";
    OperationRunning,    "operation-running",    Notice,   Other,   "An operation is running",              "有操作正在运行";
    VolumeOutdated,      "volume-outdated",      Notice,   Other,   "A PVC differs from the values",        "PVC 与配置值不一致";
    AgentOutdated,       "agent-outdated",       Notice,   Pending, "Pods run an older agent image",        "Pod 使用旧的 Agent 镜像";
    VersionUnmaintained, "version-unmaintained", Notice,   Other,   "The version is not maintained",        "该版本已不再维护";
    NoFailover,          "no-failover",          Notice,   Other,   "There is no automatic failover",       "没有自动故障转移";
    NoBackup,            "no-backup",            Notice,   Other,   "There is no backup",                   "没有备份";
    MixedPatchVersions,  "mixed-patch-versions", Notice,   Other,   "Servers run different patch versions", "服务器的补丁版本不一致";
    PodIpRedirects,      "pod-ip-redirects",     Notice,   Other,   "Clients are redirected to pod IPs",    "客户端被重定向到 Pod IP";
    QueuesUnreplicated,  "queues-unreplicated",  Notice,   Other,   "Durable queues have only one copy",    "持久化队列只有一份拷贝";
}
