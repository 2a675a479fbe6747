//! The values of the `redis-cluster` chart, a sharded Redis or Valkey cluster. The per-server fields are those of the `redis` chart.

pub(crate) mod definition;
pub mod outside;
pub mod replication;
mod risks;
pub(crate) mod rules;
pub mod shards;
mod standby_rules;
mod zone_rules;

use std::collections::BTreeMap;

use schemars::Schema;

use self::outside::ClusterExternalAccess;
use self::replication::ClusterReplication;
use self::shards::Shards;
use crate::fields::servers::ServerChartValues;
use crate::fields::{restarts, reword};
use crate::redis::backup::ClusterBackup;
use crate::redis::persistence::Persistence;
use crate::redis::server::Server;
use crate::redis::servers::online;
use crate::redis::shared_values::{self, redis_values};
use crate::redis::tuning::Tuning;
use crate::redis::{OPERATION_SECONDS, settings};
use crate::zones::Zones;

/// The chart's name.
pub const CHART: &str = "redis-cluster";
/// The offset of the cluster bus port from the client port.
pub const BUS_ABOVE: u16 = 10_000;
/// The number of databases in cluster mode.
pub const DATABASES: u32 = 1;
/// A conservative slot migration rate in MB per second, assuming small keys on a busy machine.
pub const MEGABYTES_MOVED_A_SECOND: u64 = 4;

redis_values! {
    /// Values of the `redis-cluster` chart.
    #[schemars(transform = reworded)]
    #[schemars(transform = restarts::redis_replicated)]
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
            /// Cluster topology, failover and pod placement.
            #[schemars(title = "Shards", extend("x-title-zh" = "分片", "x-help-zh" = "集群拓扑、故障转移和 Pod 调度。"))]
            shards: Shards = Shards::default(),
            /// Image, resources and pod settings of each Redis server.
            #[schemars(title = "Server", extend("x-title-zh" = "服务器", "x-help-zh" = "每台 Redis 服务器的镜像、资源和 Pod 设置。"))]
            server: Server = Server::default(),
        }
        access {
            /// Access to each server from outside the pod network.
            #[schemars(title = "External access", extend("x-title-zh" = "集群外访问", "x-help-zh" = "Pod 网络之外的客户端如何访问每台服务器。"))]
            outside: ClusterExternalAccess = ClusterExternalAccess::default(),
        }
        sites {
            /// A standby in another region, which follows the continuous backup of the primary.
            #[schemars(title = "Cross-site replication")]
            #[schemars(extend("x-title-zh" = "跨站点复制", "x-help-zh" = "位于其他地域的备站点，跟随主站点的持续备份。"))]
            #[serde(default)]
            replication: ClusterReplication = ClusterReplication::default(),
            /// Placement that survives the loss of an availability zone.
            #[serde(default)]
            #[schemars(title = "Availability zones", extend("x-title-zh" = "可用区", "x-help-zh" = "可承受单个可用区故障的部署方式。"))]
            zones: Zones = Zones::default(),
        }
    }
    backup: ClusterBackup,
    tuning: Tuning { databases: DATABASES, ..Tuning::default() },
    persistence: Persistence::default(),
    shared: ServerChartValues::default(),

    impl ServerValues {
        fn online_settings(&self) -> BTreeMap<String, String> {
            let mut settings = online(&self.groups(), self.data_megabytes());
            let shards = &self.shards;
            let coverage = settings::yes_or_no(shards.require_full_coverage);
            let timeout = shards.node_timeout_milliseconds.to_string();
            settings.insert("cluster-node-timeout".to_owned(), timeout);
            settings.insert(
                "cluster-require-full-coverage".to_owned(),
                coverage.to_owned(),
            );
            settings
        }

        /// The estimate allows time for a rolling restart of all servers, and for shards to migrate all their data in parallel.
        fn estimate_seconds(&self) -> u32 {
            let restarts = self.restart_seconds().saturating_mul(self.shards.servers());
            let moved = self.data_megabytes().unwrap_or_default() / MEGABYTES_MOVED_A_SECOND;
            OPERATION_SECONDS
                .saturating_add(restarts)
                .saturating_add(u32::try_from(moved).unwrap_or(u32::MAX))
        }
    }
}

/// Adapts the help of shared fields to a cluster of several servers, which have no JVM.
fn reworded(schema: &mut Schema) {
    let texts = [
        shared_values::MEMORY_LIMIT,
        (
            "server.pod.affinity",
            "Pod affinity, in Kubernetes format. Replaces the rules generated from `shards.antiAffinity`.",
            "写法同 Kubernetes，取代 shards.antiAffinity 生成的内容。",
        ),
        (
            "networkPolicy.enabled",
            "Allow client connections only from pods in the cluster, and cluster bus connections only from this release. External access lifts the restriction on the ports that it exposes.",
            "是否创建网络策略。启用后只有集群内的 Pod 可以连接，服务器之间通信的端口只对本 Release 的服务器开放；服务器对外开放时除外。",
        ),
        (
            "persistence.mode",
            "How data is stored on disk (`save`, `appendonly`); switching between RDB and AOF converts it at restart. With `None`, a shard loses its keys if its master restarts while no replica is running.",
            "数据的落盘方式（save、appendonly），在 RDB 与 AOF 之间切换时数据在重启时转换。选 None 时，若主节点重启时没有副本在运行，该分片的键全部丢失。",
        ),
        (
            "persistence.storage.mode",
            "Type of the data volume. `EmptyDir` is rejected even without persistence, because `nodes.conf` must survive pod recreation.",
            "数据卷的类型。即使不持久化也不允许 EmptyDir，因为 nodes.conf 必须在 Pod 重建后保留。",
        ),
        (
            "persistence.storage.onScaleIn",
            "Whether to keep the PVCs of removed shards and replicas. Must equal `onUninstall`.",
            "是否保留被移除的分片和副本的 PVC。须与 onUninstall 相同。",
        ),
        (
            "tuning.databases",
            "Number of logical databases (`databases`). Must be 1 in Redis Cluster.",
            "数据库的数量（databases）：集群只有 1 个。",
        ),
        (
            "tls.secretName",
            "Secret with `tls.crt` (valid for server and client authentication), `tls.key` and `ca.crt`; enables TLS on port 6380 and between servers (version 6.0 or later). Before 7.0, plaintext clients are also redirected to port 6380.",
            "包含 tls.crt（须同时可用于服务端和客户端认证）、tls.key 和 ca.crt 的 Secret，用于在端口 6380 及服务器之间启用 TLS（6.0 或更高版本）。7.0 之前，明文客户端也会被重定向到端口 6380。",
        ),
    ];
    for (path, english, chinese) in texts {
        reword(schema, path, english, chinese);
    }
    shared_values::require_stop_for_tls(schema);
}

impl Values {
    /// The `cluster-announce-*` port directives, each with the first server's node port. Empty without node ports.
    ///
    /// Before Redis 6.2 a server announces only one client port, which is the TLS port if TLS is enabled.
    #[must_use]
    pub fn announced_ports(&self) -> BTreeMap<&'static str, u16> {
        let [plain, tls, bus] = self.outside.first_ports(&self.tls);
        let one_for_both = tls.2 && !self.version.announces_tls_port();
        let announced = [
            (
                "cluster-announce-port",
                if one_for_both { tls } else { plain },
            ),
            (
                "cluster-announce-tls-port",
                (tls.0, tls.1, tls.2 && !one_for_both),
            ),
            ("cluster-announce-bus-port", bus),
        ];
        let announced = announced.into_iter().filter(|(_, port)| port.2);
        announced
            .map(|(setting, (_, first, _))| (setting, first))
            .collect()
    }
}

/// The content of `desired.json`, which the hook reads at startup: the release's names and values.
pub type Desired = crate::desired::DesiredRelease<Values>;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::servers::ServerValues;
    use crate::redis::version::Version;

    #[test]
    fn times_follow_from_the_number_of_servers_and_their_memory() {
        let mut values = Values::default();
        assert_eq!(values.shards.servers(), 6);
        assert_eq!(values.estimate_seconds(), 600 + 6 * (92 + 300) + 614 / 4);
        assert_eq!(values.deadline_seconds(), 3705);
        values.shards.count = 10;
        values.shards.replicas_per_shard = 2;
        assert_eq!(values.estimate_seconds(), 600 + 30 * (92 + 300) + 614 / 4);
    }

    #[test]
    fn old_servers_announce_one_port_for_all_clients() {
        let mut values = Values::default();
        assert!(values.announced_ports().is_empty());
        values.outside.node_ports = true;
        let (plain, tls) = ("cluster-announce-port", "cluster-announce-tls-port");
        let bus = ("cluster-announce-bus-port", 30_800);
        let announced = |values: &Values| Vec::from_iter(values.announced_ports());
        assert_eq!(announced(&values), [bus, (plain, 30_000)]);
        values.tls.secret_name = "orders-tls".to_owned();
        assert_eq!(announced(&values), [bus, (plain, 30_000), (tls, 30_400)]);
        values.tls.enforced = true;
        assert_eq!(announced(&values), [bus, (tls, 30_400)]);
        values.version = Version::Redis6_0;
        assert_eq!(announced(&values), [bus, (plain, 30_400)]);
    }

    #[test]
    fn what_the_cluster_takes_while_it_runs_is_among_the_settings() {
        let mut values = Values::default();
        let settings = values.online_settings();
        assert_eq!(settings["cluster-node-timeout"], "15000");
        assert_eq!(settings["cluster-require-full-coverage"], "no");
        values.shards.require_full_coverage = true;
        values.shards.node_timeout_milliseconds = 5000;
        let settings = values.online_settings();
        assert_eq!(settings["cluster-node-timeout"], "5000");
        assert_eq!(settings["cluster-require-full-coverage"], "yes");
    }
}
