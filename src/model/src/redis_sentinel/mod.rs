//! The values of the `redis-sentinel` chart: a Redis or Valkey master with replicas, and Sentinels that perform failover.
//!
//! The per-server fields are those of the `redis` chart.

pub(crate) mod definition;
pub mod haproxy;
pub mod outside;
mod risks;
pub(crate) mod rules;
pub mod sentinels;
pub mod servers;
mod site_rules;

use std::collections::BTreeMap;

use schemars::Schema;

use self::haproxy::HaproxyService;
use self::outside::SentinelExternalAccess;
use self::sentinels::Sentinels;
use self::servers::SentinelServers;
use crate::fields::servers::ServerChartValues;
use crate::fields::{restarts, reword};
use crate::redis::OPERATION_SECONDS;
use crate::redis::backup::RedisBackup;
use crate::redis::haproxy::Haproxy;
use crate::redis::persistence::Persistence;
use crate::redis::replication::Replication;
use crate::redis::server::Server;
use crate::redis::servers::online;
use crate::redis::shared_values::{self, redis_values};
use crate::redis::takeover::TakeoverSettings;
use crate::redis::tuning::Tuning;
use crate::zones::Zones;

/// The chart's name.
pub const CHART: &str = "redis-sentinel";
/// The Sentinel port for plaintext connections.
pub const SENTINEL_PORT: u16 = 26379;
/// The Sentinel port for TLS connections.
pub const SENTINEL_TLS_PORT: u16 = 26380;
/// The time allowed for one Sentinel to restart and become ready, in seconds.
pub const SENTINEL_RESTART_SECONDS: u32 = 60;
/// Matches the master name under which Sentinel monitors the servers.
pub const MASTER_NAME_PATTERN: &str = "^[A-Za-z0-9._-]+$";

redis_values! {
    /// Values of the `redis-sentinel` chart.
    #[schemars(transform = reworded)]
    #[schemars(transform = restarts::redis_replicated)]
    #[schemars(transform = restarts::sentinel_alerts)]
    pub struct Values {
        domain {
            /// DNS domain of the Kubernetes cluster.
            #[schemars(
                title = "Cluster domain",
                regex(pattern = r"^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"),
                length(max = 60)
            )]
            #[schemars(extend("x-title-zh" = "集群域名", "x-help-zh" = "Kubernetes 集群的 DNS 域名。", "x-level" = "expert", "x-mutability" = "create-only"))]
            cluster_domain: String = "cluster.local".to_owned(),
        }
        topology {
            /// Name that clients use to query Sentinel for the master (`sentinel monitor`).
            #[schemars(title = "Master name", regex(pattern = MASTER_NAME_PATTERN), length(min = 1, max = 63))]
            #[schemars(extend("x-title-zh" = "主节点名称", "x-help-zh" = "客户端向 Sentinel 查询主节点时使用的名称。", "x-level" = "basic", "x-mutability" = "create-only"))]
            master_name: String = "mymaster".to_owned(),
            /// Replica count, write safety and pod placement.
            #[schemars(title = "Replication", extend("x-title-zh" = "主从复制", "x-help-zh" = "副本数量、写入安全和 Pod 调度。"))]
            servers: SentinelServers = SentinelServers::default(),
            /// Sentinels monitor the servers and perform failover.
            #[schemars(title = "Sentinels", extend("x-title-zh" = "Sentinel", "x-help-zh" = "Sentinel 监控服务器并执行故障转移。"))]
            sentinels: Sentinels = Sentinels::default(),
            /// Image, resources and pod settings of each Redis server.
            #[schemars(title = "Server", extend("x-title-zh" = "服务器", "x-help-zh" = "每台 Redis 服务器的镜像、资源和 Pod 设置。"))]
            server: Server = Server::default(),
        }
        access {
            /// Access for Sentinel-aware clients outside the Kubernetes cluster.
            #[schemars(title = "External access", extend("x-title-zh" = "集群外访问", "x-help-zh" = "集群外查询 Sentinel 的客户端如何访问 Sentinel 和服务器。"))]
            outside: SentinelExternalAccess = SentinelExternalAccess::default(),
            /// A single endpoint for clients without Sentinel support, inside or outside the cluster.
            #[schemars(title = "HAProxy", extend("x-title-zh" = "HAProxy", "x-help-zh" = "供不查询 Sentinel 的客户端使用的统一地址，也可对集群外开放。"))]
            #[schemars(transform = crate::fields::rolled_out)]
            haproxy: Haproxy<HaproxyService> = Haproxy::default(),
        }
        sites {
            /// Placement that survives the loss of an availability zone.
            #[serde(default)]
            #[schemars(title = "Availability zones", extend("x-title-zh" = "可用区", "x-help-zh" = "可承受单个可用区故障的部署方式。"))]
            zones: Zones = Zones::default(),
            /// A standby at another site, for disaster recovery.
            #[serde(default)]
            #[schemars(title = "Cross-site replication", extend("x-title-zh" = "跨站点复制", "x-help-zh" = "用于容灾的异地备站点。"))]
            replication: Replication = Replication::default(),
            /// Migrate the data of a master from another chart or an operator.
            #[serde(default)]
            #[schemars(title = "Takeover", extend("x-title-zh" = "接管", "x-help-zh" = "从其他 Chart 或 Operator 的主节点迁移数据。"))]
            takeover: TakeoverSettings = TakeoverSettings::default(),
        }
    }
    backup: RedisBackup,
    tuning: Tuning::default(),
    persistence: Persistence::default(),
    shared: ServerChartValues::default(),

    impl ServerValues {
        fn online_settings(&self) -> BTreeMap<String, String> {
            let mut settings = online(&self.groups(), self.data_megabytes());
            let servers = &self.servers;
            for (key, value) in [
                ("min-replicas-to-write", servers.min_replicas),
                ("min-replicas-max-lag", servers.min_replicas_lag_seconds),
            ] {
                settings.insert(key.to_owned(), value.to_string());
            }
            settings
        }

        /// The estimate allows time for a rolling restart of all servers and all Sentinels.
        fn estimate_seconds(&self) -> u32 {
            let restarts = self.restart_seconds().saturating_mul(self.servers.count());
            let sentinels = SENTINEL_RESTART_SECONDS.saturating_mul(self.sentinels.count);
            OPERATION_SECONDS
                .saturating_add(restarts)
                .saturating_add(sentinels)
        }
    }
}

/// Adapts the help of shared fields to a master with replicas, which have no JVM.
fn reworded(schema: &mut Schema) {
    let texts = [
        shared_values::MEMORY_LIMIT,
        (
            "server.pod.affinity",
            "Pod affinity, in Kubernetes format. Replaces the rules generated from `servers.antiAffinity`.",
            "写法同 Kubernetes，取代 servers.antiAffinity 生成的内容。",
        ),
        shared_values::HAPROXY_ANTI_AFFINITY,
        shared_values::HAPROXY_SPREAD,
        (
            "networkPolicy.enabled",
            "Allow connections only from pods in the cluster, except to Services with external access.",
            "是否创建网络策略。启用后只有集群内的 Pod 可以连接服务器、Sentinel 和 HAProxy，对外开放时除外。",
        ),
        (
            "persistence.mode",
            "How data is stored on disk (`save`, `appendonly`); switching between RDB and AOF converts it at restart. With `None`, all data is lost if all servers restart at once.",
            "数据的落盘方式（save、appendonly），在 RDB 与 AOF 之间切换时数据在重启时转换。选 None 时，所有服务器同时重启会丢失全部数据。",
        ),
        (
            "sentinels.storage.mode",
            "Type of the Sentinel state volume. `EmptyDir` is rejected, because a Sentinel that loses its state can vote twice and cause a split brain.",
            "Sentinel 状态卷的类型。不允许 EmptyDir，因为丢失状态的 Sentinel 可能重复投票并导致脑裂。",
        ),
        (
            "authentication.secretKey",
            "Key of the password in the Secret; its value must be one non-empty line. On version 6.2 or later, a password under `previous-KEY` is also accepted, for rotation.",
            "Secret 中存有密码的键，内容为非空的一行。自 6.2 起，名称前加 previous- 的键中的旧密码仍可使用。",
        ),
        (
            "tls.secretName",
            "Secret with `tls.crt`, `tls.key` and `ca.crt`; enables TLS on ports 6380 (Redis) and 26380 (Sentinel) and between all pods (version 6.0 or later). Sentinel then returns the TLS port to clients.",
            "包含 tls.crt、tls.key 和 ca.crt 的 Secret，用于在端口 6380（Redis）、26380（Sentinel）及所有 Pod 之间启用 TLS（6.0 或更高版本）。此时 Sentinel 向客户端返回 TLS 端口。",
        ),
    ];
    for (path, english, chinese) in texts {
        reword(schema, path, english, chinese);
    }
    shared_values::require_stop_for_tls(schema);
}

/// The content of `desired.json`, which the hook reads at startup: the release's names and values.
pub type Desired = crate::desired::DesiredRelease<Values>;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::servers::ServerValues;

    #[test]
    fn times_follow_from_the_number_of_servers_and_sentinels() {
        let mut values = Values::default();
        assert_eq!(values.estimate_seconds(), 600 + 3 * (92 + 300) + 3 * 60);
        values.servers.replicas = 4;
        values.sentinels.count = 5;
        assert_eq!(values.estimate_seconds(), 600 + 5 * (92 + 300) + 5 * 60);
    }

    #[test]
    fn what_bounds_losses_is_told_to_a_running_server() {
        let settings = Values::default().online_settings();
        assert_eq!(settings["min-replicas-to-write"], "1");
        assert_eq!(settings["min-replicas-max-lag"], "10");
    }
}
