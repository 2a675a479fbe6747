//! The `brokers` values, and the memory sizes and drain times that are derived from them.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::configuration::configuration_schema;
use super::constants::DRAIN_MARGIN_SECONDS;
use super::heap::two_fifths_unless_set;
use super::{jvm, settings};
use crate::fields::configuration::ConfigurationValue;
use crate::fields::{Image, PodSettings, Resources, Storage};

/// Whether replication or a flush to disk is synchronous or asynchronous.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum SyncMode {
    /// Acknowledge without waiting.
    #[schemars(extend("x-help-zh" = "不等待即确认"))]
    Asynchronous,
    /// Acknowledge after completion.
    #[schemars(extend("x-help-zh" = "完成后再确认"))]
    Synchronous,
}

/// How a scale-out treats ordered topics.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum OrderedTopicPolicy {
    /// Keep them on their current groups, preserving per-key order.
    #[schemars(extend("x-help-zh" = "保留在原来的组，同一键的消息仍在一起"))]
    Leave,
    /// Extend them to new groups. A key can then map to a different queue.
    #[schemars(extend("x-help-zh" = "新组也获得这些主题，同一键的消息可能换到其他队列"))]
    Spread,
}

/// How a scale-out treats the PVCs that an earlier scale-in has retained.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum RetainedPvcPolicy {
    /// Refuse the upgrade and list the PVCs.
    #[schemars(extend("x-help-zh" = "拒绝升级，并列出这些卷"))]
    Refuse,
    /// Start new brokers with the old messages, topics, subscription groups and offsets.
    #[schemars(extend("x-help-zh" = "新 Broker 使用卷上原有的消息、主题、订阅组和位点"))]
    Reuse,
}

/// The brokers: groups of one master and its replicas.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is an independent values key"
)]
pub struct Brokers {
    /// Deploy brokers. When false, the release contains only name servers.
    #[schemars(title = "Enable brokers")]
    #[schemars(extend("x-title-zh" = "启用 Broker", "x-help-zh" = "是否部署 Broker；否则只有 NameServer。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub enabled: bool,
    /// RocketMQ cluster name (`brokerClusterName`). Leave empty for the release's full name.
    #[schemars(
        title = "Cluster name",
        regex(pattern = r"^[A-Za-z0-9_-]*$"),
        length(max = 64)
    )]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "集群名", "x-help-zh" = "RocketMQ 集群名（brokerClusterName）。留空则使用 Release 的全名。", "x-level" = "advanced", "x-mutability" = "create-only"))]
    pub cluster_name: String,
    /// Broker groups are named `PREFIX-0`, `PREFIX-1` and so on (`brokerName`); leave empty to use the namespace and release. Sites
    /// that share name servers need different names.
    #[serde(default)]
    #[schemars(
        title = "Broker name prefix",
        regex(pattern = r"^[A-Za-z0-9_-]*$"),
        length(max = 64)
    )]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Broker 名称前缀", "x-help-zh" = "Broker 组命名为 前缀-0、前缀-1 等（brokerName）；留空则使用命名空间和 Release 名称。共用 NameServer 的站点须使用不同的名称。", "x-level" = "advanced", "x-mutability" = "create-only"))]
    pub name_prefix: String,
    /// Number of broker groups, each with one master. Scale-in drains and removes the highest-numbered groups.
    #[schemars(title = "Broker groups", range(min = 1, max = 32))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Broker 组数", "x-help-zh" = "Broker 组的数量，每组一个主节点。缩容时排空并移除编号最大的组。", "x-level" = "basic", "x-mutability" = "add_brokers/remove_brokers"))]
    pub groups: u32,
    /// Number of replicas (slaves) of each master.
    #[schemars(title = "Replicas per group", range(min = 0, max = 4))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "每组副本数", "x-help-zh" = "每组主节点的副本数量。", "x-level" = "basic", "x-mutability" = "online/remove_brokers"))]
    pub replicas_per_group: u32,
    /// Whether a send waits for one replica, if the group has any (`brokerRole`). With `Asynchronous`, losing a master's volume loses unreplicated
    /// messages.
    #[schemars(title = "Replication mode")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "复制方式", "x-help-zh" = "发送是否等待副本确认（brokerRole）。异步复制时，主节点的卷丢失会丢失尚未复制的消息。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub replication: SyncMode,
    /// Whether a send waits for the disk flush (`flushDiskType`). With `Asynchronous`, a broker crash loses nothing, but a node
    /// power failure can lose the last ten seconds.
    #[schemars(title = "Flush mode")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "刷盘方式", "x-help-zh" = "发送是否等待刷盘（flushDiskType）。异步刷盘时，Broker 崩溃不丢消息，但节点断电可能丢失最后十秒的消息。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub flush: SyncMode,
    /// Allow an upgrade to drain and restart brokers for a new image, resources or configuration, or for new name servers before
    /// 4.9.4. When false, such changes are refused.
    #[schemars(title = "Allow rolling restart")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "允许滚动重启", "x-help-zh" = "镜像、资源、配置的更改需要重启时（低于 4.9.4 的版本更改 NameServer 时也需要），升级是否可以逐个排空并重启 Broker；否则拒绝此类更改。", "x-level" = "basic", "x-mutability" = "online"))]
    pub allow_restart: bool,
    /// Index, from 0, of the broker group whose topics, subscription groups and order settings are copied to new groups.
    #[schemars(title = "Source group for scale-out", range(min = 0, max = 31))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "扩容的来源组", "x-help-zh" = "新增的组在接收消息之前，从哪个组（从 0 起）复制主题、订阅组和主题顺序。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub new_groups_from: u32,
    /// Whether new groups receive topics that are marked as ordered by their config, message type or `ORDER_TOPIC_CONFIG`.
    #[schemars(title = "Ordered topics on scale-out")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "扩容时的顺序主题", "x-help-zh" = "增加组时如何处理顺序主题（由主题配置、消息类型或顺序配置标明）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub ordered_topics: OrderedTopicPolicy,
    /// How to handle PVCs left by an earlier scale-in when brokers with the same names are added.
    #[schemars(title = "Retained PVCs on scale-out")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "扩容时的遗留 PVC", "x-help-zh" = "新增的组或副本存在以前同名 Broker 留下的卷时如何处理。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub kept_volumes: RetainedPvcPolicy,
    /// How long scale-in waits for consumers to read the remaining messages. On timeout, the groups are not removed.
    #[schemars(title = "Drain timeout", range(min = 1, max = 1440))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "排空超时", "x-help-zh" = "减少组时，等待消费者取完剩余消息的最长时间；超时则保留这些组。", "x-unit" = "min", "x-level" = "advanced", "x-mutability" = "online"))]
    pub drain_minutes: u32,
    /// Allow scale-in to drop dead-letter messages (`%DLQ%`). When false, they block the scale-in.
    #[schemars(title = "Discard dead letters")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "丢弃死信", "x-help-zh" = "减少组时，死信（%DLQ%）是否可以随 Broker 一起删除；否则拒绝。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub discard_dead_letters: bool,
    /// Allow scale-in to drop messages that no connected consumer group is reading, and to remove brokers that are down. When
    /// false, both block the scale-in. An upgrade that turns it on without a scale-in also gives up the messages that no replica can restore.
    #[serde(default)]
    #[schemars(title = "Discard unread messages")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "丢弃未读消息", "x-help-zh" = "允许缩容时丢弃没有在线消费组读取的消息，并移除已宕机的 Broker。关闭时，这两种情况都会阻止缩容。如果某次升级开启此项且不缩容，还会放弃任何从节点都无法恢复的消息。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub discard_unread_messages: bool,
    /// How often your clients refresh topic routes (`pollNameServerInterval`). Drain waits are derived from it.
    #[schemars(title = "Client route refresh interval", range(min = 1, max = 600))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "客户端路由刷新间隔", "x-help-zh" = "客户端刷新主题路由的间隔（pollNameServerInterval）。排空的等待时间由它得出。", "x-unit" = "s", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub client_route_refresh_seconds: u32,
    /// Size of each commit log file (`mappedFileSizeCommitLog`); index files scale with it. Must match any existing data on the
    /// volumes.
    #[schemars(title = "Commit log file size", range(min = 8, max = 1024))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "CommitLog 文件大小", "x-help-zh" = "每个 CommitLog 文件的大小（mappedFileSizeCommitLog），索引文件随之调整。须与卷上已有的数据一致。", "x-unit" = "MB", "x-level" = "expert", "x-mutability" = "create-only"))]
    pub commit_log_file_megabytes: u32,
    /// Additional `broker.conf` properties, such as `autoCreateTopicEnable: true`; numbers take no units, and properties managed by
    /// the chart are rejected. Common runtime settings, such as `fileReservedTime`, apply without a restart.
    #[schemars(title = "Extra configuration", schema_with = "configuration_schema")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "附加配置", "x-help-zh" = "broker.conf 的附加配置项；数字不能带单位，由 chart 管理的项会被拒绝。fileReservedTime 等常用动态配置无需重启即可生效。", "x-level" = "advanced", "x-mutability" = "restart", "x-online-keys" = settings::ONLINE.map(|(key, _)| key)))]
    pub configuration: BTreeMap<String, ConfigurationValue>,
    /// Image of the brokers.
    #[schemars(title = "Image", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "镜像", "x-help-zh" = "Broker 的镜像。"))]
    pub image: Image,
    /// CPU and memory of each broker.
    #[schemars(title = "Resources", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "资源", "x-help-zh" = "每个 Broker 的 CPU 和内存。"))]
    pub resources: Resources,
    /// JVM heap (`-Xmx`); 0 means 40% of the memory limit.
    #[schemars(title = "JVM heap size", range(min = 0, max = 65536))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "JVM 堆大小", "x-help-zh" = "Java 堆大小（-Xmx）。0 表示内存上限的五分之二。", "x-unit" = "MB", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub heap_megabytes: u32,
    /// JVM direct memory (`-XX:MaxDirectMemorySize`); 0 means 25% of the memory limit.
    #[schemars(title = "JVM direct memory", range(min = 0, max = 65536))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "JVM 直接内存", "x-help-zh" = "Java 直接内存（-XX:MaxDirectMemorySize）。0 表示内存上限的四分之一。", "x-unit" = "MB", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub direct_memory_megabytes: u32,
    /// Additional JVM options, such as `-XX:MaxGCPauseMillis=50`. Heap and direct memory sizes are rejected.
    #[serde(default)]
    #[schemars(title = "JVM options", inner(regex(pattern = jvm::OPTION_PATTERN), length(max = 1024)), length(max = 64))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "JVM 参数", "x-help-zh" = "附加的 JVM 参数，如 -XX:MaxGCPauseMillis=50。不能在此设置堆和直接内存的大小。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub jvm_options: Vec<String>,
    /// Volume for each broker's message store.
    #[schemars(title = "Storage", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "存储", "x-help-zh" = "Broker 保存消息的位置。"))]
    pub storage: Storage,
    /// Scheduling, metadata and other pod settings.
    #[schemars(title = "Pod settings", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Pod 设置", "x-help-zh" = "调度、元数据及其他 Pod 设置。"))]
    pub pod: PodSettings,
    /// Numbers of the groups whose messages `discardUnreadMessages` gives up after the loss of a volume. Required if several groups
    /// cannot be restored. It does not affect a scale-in.
    #[schemars(title = "Groups to give up", length(max = 32), inner(range(min = 0, max = 31)), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".enabled == true && .discardUnreadMessages == true", "x-title-zh" = "要放弃的组", "x-help-zh" = "存储卷丢失后，discardUnreadMessages 要放弃其消息的组的编号。多个组无法恢复时必须填写。不影响缩容。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.6.0"))]
    #[serde(default)]
    pub discard_groups: Vec<u32>,
    /// How the brokers' objects are named. Set it to `Roles` when you enable controllers on an existing release.
    #[schemars(title = "Broker names")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Broker 命名", "x-help-zh" = "Broker 对象的命名方式。为已有 Release 启用 Controller 时请设为 Roles。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.6.0"))]
    #[serde(default)]
    pub naming: BrokerNamingScheme,
}

impl Brokers {
    /// The desired value of each broker property that can change at runtime: the configured value, or else the default.
    #[must_use]
    pub fn online_settings(&self) -> BTreeMap<String, String> {
        settings::ONLINE
            .iter()
            .map(|(key, otherwise)| {
                let set = self.configuration.get(*key);
                let text =
                    set.map_or_else(|| (*otherwise).to_owned(), ConfigurationValue::to_string);
                ((*key).to_owned(), text)
            })
            .collect()
    }

    /// The heap of each broker in MB. The default is two fifths of the memory limit.
    #[must_use]
    pub(crate) fn heap(&self) -> Option<u64> {
        two_fifths_unless_set(self.heap_megabytes, &self.resources)
    }

    /// The direct memory of each broker in MB. The default is a quarter of the memory limit.
    #[must_use]
    pub(crate) fn direct_memory(&self) -> Option<u64> {
        match self.direct_memory_megabytes {
            0 => Some(self.resources.limits.memory.mebibytes()? / 4),
            set => Some(set.into()),
        }
    }

    /// The seconds that a drained broker waits, so that every producer has refreshed its routes and stopped sending to it.
    #[must_use]
    pub(crate) fn drain_seconds(&self) -> u32 {
        self.client_route_refresh_seconds + DRAIN_MARGIN_SECONDS
    }
}

/// How the `StatefulSet`, the Service and the PVC of a broker are named.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum BrokerNamingScheme {
    /// By number with controllers, and by role without them.
    #[default]
    #[schemars(extend("x-help-zh" = "有 Controller 时按编号命名，否则按角色命名"))]
    Auto,
    /// Always by the original role. With controllers, the pod named `master` may be a replica.
    #[schemars(extend("x-help-zh" = "始终按最初的角色命名。有 Controller 时，名为 master 的 Pod 可能是从节点"))]
    Roles,
}
