//! RocketMQ controllers, which elect each group's master from the brokers that have all acknowledged messages.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::{Image, PodSettings, Resources, Storage};

/// The port on which a controller serves brokers and operations. With [`ConsensusImplementation::DLedger`] it also carries the Raft
/// traffic.
pub const CONTROLLER_PORT: u16 = 9878;
/// The port for Raft traffic between controllers with [`ConsensusImplementation::JRaft`].
pub const CONTROLLER_RAFT_PORT: u16 = 9880;
/// The upper bound of `controllers.count`.
pub const MOST_CONTROLLERS: u32 = 7;
/// The seconds that a restarted controller must be ready before the next one restarts. It finds the leader within a few seconds.
pub const SETTLE_SECONDS: u32 = 15;
/// The memory in MB that a controller needs in addition to its heap and direct memory.
pub const CONTROLLER_MEMORY_BESIDE_HEAP: u64 = 96;

/// The consensus implementation of the controllers.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum ConsensusImplementation {
    /// The RocketMQ default.
    #[schemars(extend("x-help-zh" = "RocketMQ 默认实现"))]
    DLedger,
    /// `SOFAJRaft`, which compacts its log with snapshots. Requires 5.2.0 or later.
    #[schemars(extend("x-help-zh" = "SOFAJRaft，通过快照压缩所保存的内容。自 5.2.0 起"))]
    JRaft,
}

/// The controllers, which elect the master of each broker group.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Controllers {
    /// Promote an in-sync replica when a master fails (`enableControllerMode`); otherwise its group accepts no messages until the
    /// master returns. Failover loses unreplicated messages unless `brokers.replication` is `Synchronous`.
    #[schemars(title = "Enable controllers")]
    #[schemars(extend("x-title-zh" = "启用 Controller", "x-help-zh" = "是否部署 Controller（enableControllerMode）。组的主节点停止时，Controller 将已同步的副本提升为主节点；没有 Controller 时，主节点恢复后该组才能再接收消息。brokers.replication 为 Synchronous 时已确认的消息不会因此丢失，为 Asynchronous 时副本尚未取走的消息会丢失。", "x-level" = "basic", "x-mutability" = "enable_controllers"))]
    pub enabled: bool,
    /// Number of controllers; must be odd. A majority must be running, so 3 tolerate one failure.
    #[schemars(title = "Replicas", range(min = 1, max = 7))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "副本数", "x-help-zh" = "Controller 的数量，须为奇数。需要多数存活，3 个可容忍 1 个故障。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub count: u32,
    /// With two or more replicas per group, reject sends while only the master is in sync (`minInSyncReplicas`). When false, the
    /// master then acknowledges alone.
    #[schemars(title = "Require a replica")]
    #[schemars(extend("x-visible-if" = ".enabled == true && brokers.replication == Synchronous", "x-title-zh" = "要求有副本同步", "x-help-zh" = "每组有两个或更多副本时，若只剩主节点处于同步状态则拒绝发送（minInSyncReplicas）。关闭时主节点会单独确认。", "x-level" = "advanced", "x-mutability" = "restart", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub require_replica: bool,
    /// Raft implementation (`controllerType`). The two use incompatible storage formats.
    #[schemars(title = "Consensus implementation")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "一致性协议", "x-help-zh" = "Raft 实现（controllerType）。两者的存储格式互不兼容。", "x-level" = "advanced", "x-mutability" = "create-only"))]
    pub consensus: ConsensusImplementation,
    /// Image of the controllers.
    #[schemars(title = "Image", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "镜像", "x-help-zh" = "Controller 的镜像。"))]
    pub image: Image,
    /// CPU and memory of each controller.
    #[schemars(title = "Resources", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "资源", "x-help-zh" = "每个 Controller 的 CPU 和内存。"))]
    pub resources: Resources,
    /// JVM heap (`-Xmx`); 0 means half the memory limit. Direct memory is a quarter of the remainder.
    #[schemars(title = "JVM heap size", range(min = 0, max = 65536))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "JVM 堆大小", "x-help-zh" = "Java 堆大小（-Xmx）。0 表示内存上限的一半。堆以外内存的四分之一用作直接内存。", "x-unit" = "MB", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub heap_megabytes: u32,
    /// Additional JVM options, such as `-XX:MaxGCPauseMillis=50`. Heap and direct memory sizes are rejected.
    #[serde(default)]
    #[schemars(title = "JVM options", inner(regex(pattern = super::jvm::OPTION_PATTERN), length(max = 1024)), length(max = 64))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "JVM 参数", "x-help-zh" = "附加的 JVM 参数，如 -XX:MaxGCPauseMillis=50。不能在此设置堆和直接内存的大小。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub jvm_options: Vec<String>,
    /// Volume for each controller's broker metadata and in-sync replica sets.
    #[schemars(title = "Storage", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "存储", "x-help-zh" = "Controller 保存 Broker 及其同步状态的位置。"))]
    pub storage: Storage,
    /// Scheduling, metadata and other pod settings.
    #[schemars(title = "Pod settings", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Pod 设置", "x-help-zh" = "调度、元数据及其他 Pod 设置。"))]
    pub pod: PodSettings,
}
