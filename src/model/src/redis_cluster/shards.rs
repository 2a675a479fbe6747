//! The topology of a Redis Cluster: shard and replica counts, failover and pod placement.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::{AntiAffinity, TopologySpreadConstraint};

/// The minimum number of shards. With two, losing one master leaves no majority to authorize a failover.
pub(crate) const FEWEST_SHARDS: u32 = 3;
/// The upper bound of `shards.count`.
pub const MOST_SHARDS: u32 = 64;
/// The maximum number of replicas per shard.
pub const MOST_REPLICAS: u32 = 4;

/// The shards of the cluster. Each has a share of the hash slots, one master and its replicas.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[allow(clippy::struct_excessive_bools, reason = "they are independent fields")]
pub struct Shards {
    /// Number of shards, each with one master. Scale-in migrates slots off the highest-numbered shards, then removes them.
    #[schemars(title = "Shards", range(min = FEWEST_SHARDS, max = MOST_SHARDS))]
    #[schemars(extend("x-title-zh" = "分片数", "x-help-zh" = "分片数量，每个分片一个主节点。缩容时先迁出编号最大的分片的槽，再移除这些分片。", "x-level" = "basic", "x-mutability" = "rebalance_slots/drain_shards"))]
    pub count: u32,
    /// Number of replicas of each master. With 0, a shard is unavailable during a restart and loses its data if its volume is lost.
    #[schemars(title = "Replicas per shard", range(min = 0, max = MOST_REPLICAS))]
    #[schemars(extend("x-title-zh" = "每分片副本数", "x-help-zh" = "每个分片主节点的副本数量。没有副本时，服务器重启期间无法访问该分片的键，卷丢失则键也丢失。", "x-level" = "basic", "x-mutability" = "change_replicas"))]
    pub replicas_per_shard: u32,
    /// How long a server can be unresponsive before failover starts (`cluster-node-timeout`). A command that blocks for longer also
    /// triggers failover.
    #[schemars(title = "Node timeout", range(min = 1000, max = 300_000))]
    #[schemars(extend("x-title-zh" = "节点超时", "x-help-zh" = "服务器无响应多久后被其他服务器视为失效，并由副本接替主节点（cluster-node-timeout）。被一条命令占用更久的服务器同样会被视为失效。", "x-unit" = "ms", "x-level" = "advanced", "x-mutability" = "online"))]
    pub node_timeout_milliseconds: u32,
    /// Reject commands on all shards while any slot is unavailable (`cluster-require-full-coverage`). When false, only commands for
    /// those slots fail.
    #[schemars(title = "Require full coverage")]
    #[schemars(extend("x-title-zh" = "要求完整覆盖", "x-help-zh" = "某个分片的键无法访问时，是否所有分片都拒绝命令（cluster-require-full-coverage）；否则只有涉及该分片的命令失败。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub require_full_coverage: bool,
    /// If every pod of a shard has lost its volume, serve that shard's slots again, empty. When false, the upgrade fails instead, so
    /// that you can restore a volume.
    #[serde(default)]
    #[schemars(title = "Discard lost slots")]
    #[schemars(extend("x-title-zh" = "放弃丢失的槽数据", "x-help-zh" = "分片的所有 Pod 都丢失卷时，以空数据恢复该分片的槽。关闭时升级会失败，以便先恢复卷。", "x-level" = "expert", "x-mutability" = "online"))]
    pub discard_lost_slots: bool,
    /// How strictly the pods of one shard are scheduled on different nodes. `Hard` is refused if there are fewer nodes than servers
    /// per shard.
    #[schemars(title = "Pod anti-affinity")]
    #[schemars(extend("x-title-zh" = "Pod 反亲和性", "x-help-zh" = "同一分片的 Pod 分布到不同节点的严格程度。Hard 作用于分片内，一个节点失效时分片不会失去两台服务器；节点数少于分片的服务器数时，将被拒绝。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub anti_affinity: AntiAffinity,
    /// Spread the pods of each shard across zones or other topology domains (`topologySpreadConstraints`).
    #[schemars(title = "Topology spread constraints")]
    #[schemars(extend("x-title-zh" = "拓扑分布约束", "x-help-zh" = "每个分片的 Pod 在可用区等拓扑域之间的均匀程度（topologySpreadConstraints）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub topology_spread: Vec<TopologySpreadConstraint>,
    /// Redirect clients to a Service name for each server, which survives a restart, instead of the pod IP. Disable it if a client
    /// cannot resolve cluster DNS names. It has no effect before version 7.0, or with TLS, load balancers or `NodePort` Services.
    #[schemars(title = "Announce host names")]
    #[schemars(extend("x-title-zh" = "公布主机名", "x-help-zh" = "将客户端重定向到每个节点各自的 Service 名称（重启后不变），而不是 Pod IP。有客户端无法解析集群 DNS 名称时请关闭。7.0 之前，或启用 TLS、负载均衡器、NodePort 时不起作用。", "x-level" = "basic", "x-mutability" = "online", "x-since" = "0.7.0"))]
    #[serde(default)]
    pub announce_hostnames: bool,
    /// Move slots although search indexes exist. New shards lack the indexes until you create them again, and before Redis 8.4,
    /// searches return duplicates afterwards. When false, such a change is refused.
    #[schemars(title = "Move slots despite search indexes")]
    #[schemars(extend("x-title-zh" = "存在搜索索引时仍迁移槽", "x-help-zh" = "即使存在搜索索引也迁移槽。新分片在重新创建索引之前没有索引；Redis 8.4 之前，迁移后的搜索结果会重复。关闭时，此类变更会被拒绝。", "x-level" = "expert", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub allow_search_indexes: bool,
}

impl Default for Shards {
    /// The smallest cluster that can fail over, with one replica per shard.
    ///
    /// The node timeout is the Redis default, which is long enough that a fork or CPU throttling does not trigger a failover.
    fn default() -> Self {
        Self {
            count: FEWEST_SHARDS,
            replicas_per_shard: 1,
            node_timeout_milliseconds: 15_000,
            require_full_coverage: false,
            discard_lost_slots: false,
            anti_affinity: AntiAffinity::Soft,
            topology_spread: Vec::new(),
            announce_hostnames: true,
            allow_search_indexes: false,
        }
    }
}

impl Shards {
    /// The total number of masters and replicas.
    #[must_use]
    pub const fn servers(&self) -> u32 {
        self.count * (1 + self.replicas_per_shard)
    }
}
