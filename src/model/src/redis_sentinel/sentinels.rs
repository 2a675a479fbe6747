//! The Sentinel settings: count, quorum, failure detection and pods.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::defaults::{resources, storage};
use crate::fields::pod::{PodAdditions, Probes};
use crate::fields::{
    AntiAffinity, NAME_OR_EMPTY_PATTERN, PassThroughObject, Resources, Storage,
    TopologySpreadConstraint, annotations_schema, labels_schema,
};

/// The smallest number of Sentinels that tolerates the loss of one.
pub(crate) const FEWEST_SENTINELS: u32 = 3;
/// The upper bound of `sentinels.count`.
pub const MOST_SENTINELS: u32 = 9;

/// Scheduling settings and additions for the pods of Sentinels and HAProxy.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
pub struct SentinelPod {
    /// Additional pod labels.
    #[schemars(title = "Pod labels", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "Pod 标签", "x-help-zh" = "Pod 的附加标签。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub labels: BTreeMap<String, String>,
    /// Additional pod annotations.
    #[schemars(title = "Pod annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "Pod 注解", "x-help-zh" = "Pod 的注解。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub annotations: BTreeMap<String, String>,
    /// Labels that a node must have to run the pods (`nodeSelector`).
    #[schemars(title = "Node selector", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "节点选择器", "x-help-zh" = "运行 Pod 的节点必须具有的标签（nodeSelector）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub node_selector: BTreeMap<String, String>,
    /// Pod tolerations, in Kubernetes format (`tolerations`).
    #[schemars(title = "Tolerations")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "容忍度", "x-help-zh" = "Pod 容忍的节点污点，写法同 Kubernetes（tolerations）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub tolerations: Vec<PassThroughObject>,
    /// How strictly Sentinels are scheduled on different nodes. If a node with a majority of them fails, failover is impossible.
    #[schemars(title = "Pod anti-affinity")]
    #[schemars(extend("x-title-zh" = "Pod 反亲和性", "x-help-zh" = "Sentinel 分布到不同节点的严格程度。若多数在同一节点上，该节点失效后无法选出新的主节点。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub anti_affinity: AntiAffinity,
    /// Pod affinity, in Kubernetes format. Replaces the rules generated from `antiAffinity`.
    #[schemars(title = "Affinity")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "亲和性", "x-help-zh" = "写法同 Kubernetes，取代 antiAffinity 生成的内容。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub affinity: PassThroughObject,
    /// Spread Sentinels across zones or other topology domains (`topologySpreadConstraints`).
    #[schemars(title = "Topology spread constraints")]
    #[schemars(extend("x-title-zh" = "拓扑分布约束", "x-help-zh" = "Sentinel 在可用区等拓扑域之间的均匀程度（topologySpreadConstraints）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub topology_spread: Vec<TopologySpreadConstraint>,
    /// Pod `priorityClassName`. Leave empty for the cluster default.
    #[schemars(
        title = "Priority class",
        regex(pattern = NAME_OR_EMPTY_PATTERN),
        length(max = 253)
    )]
    #[schemars(extend("x-title-zh" = "优先级类", "x-help-zh" = "Pod 的 priorityClassName。留空则使用集群默认值。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub priority_class_name: String,
    /// The security contexts, and the user's containers.
    #[serde(flatten)]
    pub additions: PodAdditions,
    /// The timing of the probes.
    #[serde(flatten)]
    pub probes: Probes,
}

/// The Sentinels, which monitor the servers and promote a replica when a majority cannot reach the
/// master.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Sentinels {
    /// Number of Sentinels. Must be odd, because an even number tolerates no more failures.
    #[schemars(title = "Sentinels", range(min = FEWEST_SENTINELS, max = MOST_SENTINELS))]
    #[schemars(extend("x-title-zh" = "Sentinel 数量", "x-help-zh" = "Sentinel 的数量，须为奇数：再多一个并不能容忍更多的失效。", "x-level" = "basic", "x-mutability" = "change_sentinels"))]
    pub count: u32,
    /// Number of Sentinels that must see the master as down to start a failover; 0 means a majority. The failover itself always
    /// needs a majority vote.
    #[schemars(title = "Quorum", range(min = 0, max = MOST_SENTINELS))]
    #[schemars(extend("x-title-zh" = "仲裁数", "x-help-zh" = "多少个 Sentinel 认为主节点失效后才选择新的主节点。0 表示多数。无论如何，选择须经多数同意。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub quorum: u32,
    /// How long the master can be unresponsive before a Sentinel marks it down (`down-after-milliseconds`). A command that blocks
    /// for longer has the same effect.
    #[schemars(title = "Down-after timeout", range(min = 1000, max = 300_000))]
    #[schemars(extend("x-title-zh" = "判定失效时间", "x-help-zh" = "主节点无响应多久后被 Sentinel 视为失效（down-after-milliseconds）。被一条命令占用更久的服务器同样会被视为失效。", "x-unit" = "ms", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub down_after_milliseconds: u32,
    /// Time limit of one failover attempt (`failover-timeout`). A retry starts after twice this time.
    #[schemars(title = "Failover timeout", range(min = 5000, max = 3_600_000))]
    #[schemars(extend("x-title-zh" = "故障转移超时", "x-help-zh" = "一次故障转移允许的时间，两倍时间之后才会再次尝试（failover-timeout）。", "x-unit" = "ms", "x-level" = "expert", "x-mutability" = "restart"))]
    pub failover_timeout_milliseconds: u32,
    /// Number of replicas that resynchronize at once after a failover (`parallel-syncs`). A syncing replica serves stale data or
    /// none.
    #[schemars(title = "Parallel syncs", range(min = 1, max = 8))]
    #[schemars(extend("x-title-zh" = "并行同步数", "x-help-zh" = "故障转移后同时从新主节点同步数据的副本数量（parallel-syncs）。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub parallel_syncs: u32,
    /// Run the metrics exporter beside each Sentinel too. It always runs while `alerts.enabled` is true.
    #[serde(default)]
    #[schemars(title = "Sentinel metrics")]
    #[schemars(extend("x-visible-if" = "metrics.enabled == true", "x-title-zh" = "Sentinel 指标", "x-help-zh" = "同时在每个 Sentinel 旁运行 exporter。启用 alerts.enabled 时始终运行。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub metrics: bool,
    /// CPU and memory of a Sentinel.
    #[schemars(title = "Resources", extend("x-title-zh" = "资源", "x-help-zh" = "每个 Sentinel 的 CPU 和内存。"))]
    pub resources: Resources,
    /// Volume for each Sentinel's state: its votes and the current master.
    #[schemars(title = "Storage", extend("x-title-zh" = "存储", "x-help-zh" = "Sentinel 保存投票记录和当前主节点的位置。"))]
    pub storage: Storage,
    /// Scheduling, metadata and other pod settings.
    #[schemars(title = "Pod settings", extend("x-title-zh" = "Pod 设置", "x-help-zh" = "调度、元数据及其他 Pod 设置。"))]
    pub pod: SentinelPod,
}

impl Default for SentinelPod {
    fn default() -> Self {
        Self {
            labels: BTreeMap::new(),
            annotations: BTreeMap::new(),
            node_selector: BTreeMap::new(),
            tolerations: Vec::new(),
            anti_affinity: AntiAffinity::Soft,
            affinity: PassThroughObject::new(),
            topology_spread: Vec::new(),
            priority_class_name: String::new(),
            additions: PodAdditions::default(),
            probes: Probes::default(),
        }
    }
}

impl Default for Sentinels {
    fn default() -> Self {
        Self {
            count: FEWEST_SENTINELS,
            quorum: 0,
            down_after_milliseconds: 5000,
            failover_timeout_milliseconds: 60_000,
            parallel_syncs: 1,
            metrics: false,
            // Request far more CPU than a Sentinel normally uses. On a busy node the request sets
            // its CPU share, and a slow Sentinel prolongs the write outage of a failover.
            resources: resources("100m", "32Mi", "64Mi"),
            storage: storage("64Mi"),
            pod: SentinelPod::default(),
        }
    }
}

impl Sentinels {}
