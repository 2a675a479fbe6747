//! The servers that Sentinel monitors: replica count, write safety (`min-replicas-to-write`) and pod placement.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::{AntiAffinity, TopologySpreadConstraint};

/// The upper bound of `servers.replicas`.
pub const MOST_REPLICAS: u32 = 8;

/// A master and its replicas. The Sentinels decide which server is the master.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct SentinelServers {
    /// Number of replicas of the master. With 1, writes are rejected while it restarts, unless `minReplicas` is 0.
    #[schemars(title = "Replicas", range(min = 1, max = MOST_REPLICAS))]
    #[schemars(extend("x-title-zh" = "副本数", "x-help-zh" = "主节点之外的副本数量。只有一个副本时，除非 minReplicas 为 0，否则它重启期间拒绝写入。", "x-level" = "basic", "x-mutability" = "change_replicas"))]
    pub replicas: u32,
    /// The master rejects writes with fewer healthy replicas (`min-replicas-to-write`), which limits write loss in a network
    /// partition to `minReplicasLagSeconds`; 0 removes that limit. Replication is asynchronous, so a crash can still lose the
    /// latest writes.
    #[schemars(title = "Min replicas to write", range(min = 0, max = MOST_REPLICAS))]
    #[schemars(extend("x-title-zh" = "写入所需最少副本数", "x-help-zh" = "健康副本少于该数量时主节点拒绝写入（min-replicas-to-write），网络分区时最多丢失 minReplicasLagSeconds 秒的写入；0 表示不设限。复制是异步的，崩溃时仍可能丢失最近的写入。", "x-level" = "basic", "x-mutability" = "online"))]
    pub min_replicas: u32,
    /// A replica stops counting toward `minReplicas` after this long without an acknowledgment (`min-replicas-max-lag`).
    #[schemars(title = "Max replica lag", range(min = 2, max = 3600))]
    #[schemars(extend("x-title-zh" = "副本最大延迟", "x-help-zh" = "副本多少秒没有应答后不再算作跟上主节点（min-replicas-max-lag）。", "x-unit" = "s", "x-level" = "advanced", "x-mutability" = "online"))]
    pub min_replicas_lag_seconds: u32,
    /// How strictly servers are scheduled on different nodes. `Hard` is refused if there are fewer nodes than servers.
    #[schemars(title = "Pod anti-affinity")]
    #[schemars(extend("x-title-zh" = "Pod 反亲和性", "x-help-zh" = "服务器分布到不同节点的严格程度。Hard 时一个节点上不会有两台服务器；节点数少于服务器数时，将被拒绝。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub anti_affinity: AntiAffinity,
    /// Spread servers across zones or other topology domains (`topologySpreadConstraints`).
    #[schemars(title = "Topology spread constraints")]
    #[schemars(extend("x-title-zh" = "拓扑分布约束", "x-help-zh" = "服务器在可用区等拓扑域之间的均匀程度（topologySpreadConstraints）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub topology_spread: Vec<TopologySpreadConstraint>,
}

impl Default for SentinelServers {
    /// Two replicas, so that one can restart while the other satisfies `min-replicas-to-write`, which limits data loss in a failover.
    fn default() -> Self {
        Self {
            replicas: 2,
            min_replicas: 1,
            min_replicas_lag_seconds: 10,
            anti_affinity: AntiAffinity::Soft,
            topology_spread: Vec::new(),
        }
    }
}

impl SentinelServers {
    /// The total number of servers, including the master.
    #[must_use]
    pub const fn count(&self) -> u32 {
        self.replicas + 1
    }
}
