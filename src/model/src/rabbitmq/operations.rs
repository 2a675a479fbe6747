//! Settings that control scaling, version upgrades and recovery.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Feature flags. An enabled flag can never be disabled.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct FeatureFlags {
    /// Enable the stable feature flags, except Khepri, before a version upgrade. When false, the upgrade is refused while one is
    /// disabled.
    #[schemars(title = "Enable stable flags")]
    #[schemars(extend("x-title-zh" = "启用稳定特性标志", "x-help-zh" = "版本升级前启用除 Khepri 外的稳定特性标志。关闭时，若有标志未启用则拒绝升级。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub enable_stable: bool,
    /// Migrate the metadata store from Mnesia to Khepri (`khepri_db`). This cannot be undone. Requires 4.0 or later, and is
    /// required to upgrade to 4.3. Clusters created on 4.2 or later already use Khepri.
    #[schemars(title = "Migrate to Khepri")]
    #[schemars(extend("x-title-zh" = "迁移到 Khepri", "x-help-zh" = "将元数据存储从 Mnesia 迁移到 Khepri（khepri_db），不可撤销。需要 4.0 或更高版本，升级到 4.3 时必须启用。在 4.2 及以上版本创建的集群已使用 Khepri。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub khepri: bool,
}

/// Placement of quorum queues and streams.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct QueuePlacement {
    /// Number of replicas to which quorum queues and streams are grown, limited by the node count. An odd number, or 0 for a
    /// replica on every node.
    #[schemars(title = "Replicas per queue", range(min = 0, max = 7))]
    #[schemars(extend("x-title-zh" = "每个队列的副本数", "x-help-zh" = "仲裁队列和流扩展到的副本数，不超过节点数。须为奇数，0 表示每个节点一个副本。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub replicas: u32,
    /// Spread queue leaders evenly across the nodes after scaling and rolling restarts.
    #[schemars(title = "Rebalance leaders")]
    #[schemars(extend("x-title-zh" = "重新平衡 Leader", "x-help-zh" = "扩缩容和滚动重启后，将队列 Leader 均匀分布到各节点。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub rebalance: bool,
}

/// Scale-in safeguards.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ScaleIn {
    /// Remove nodes even if their classic queues hold messages, which are then lost. When false, such a scale-in is refused.
    #[schemars(title = "Discard classic queue messages")]
    #[schemars(extend("x-title-zh" = "丢弃经典队列的消息", "x-help-zh" = "即使节点上的经典队列仍有消息也将其移除，这些消息会丢失。关闭时此类缩容会被拒绝。", "x-level" = "expert", "x-mutability" = "online"))]
    pub discard_messages: bool,
}

/// Forced recovery after most nodes have lost their data.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ForcedRecovery {
    /// One-time text that confirms a forced recovery, copied from the refused upgrade. Messages that the surviving node had not
    /// received are lost.
    #[schemars(title = "Confirmation", length(max = 255))]
    #[schemars(extend("x-title-zh" = "确认文本", "x-help-zh" = "用于确认强制恢复的一次性文本，从被拒绝的升级输出中复制。幸存节点未收到的消息将丢失。", "x-level" = "expert", "x-mutability" = "online"))]
    pub confirmation: String,
}
