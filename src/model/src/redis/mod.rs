//! The values of the `redis` chart, a standalone Redis or Valkey server. The submodules are shared with the Sentinel and Cluster charts.

pub(crate) mod access_rules;
pub mod authentication;
pub mod backup;
pub mod cluster_standby;
pub(crate) mod definition;
pub mod directives;
pub(crate) mod features;
pub mod haproxy;
pub(crate) mod image_rules;
pub mod metrics;
pub mod other_site;
pub mod outside;
pub mod patterns;
pub mod persistence;
pub mod replication;
pub(crate) mod risks;
pub(crate) mod role;
pub(crate) mod rules;
pub mod rules_of_servers;
pub mod server;
pub mod servers;
pub mod settings;
pub(crate) mod shared_rules;
pub(crate) mod shared_values;
pub mod small_volume;
pub mod takeover;
mod timing;
pub mod tls;
pub mod tuning;
pub mod version;

use std::collections::BTreeMap;

use schemars::Schema;
use serde_json::Value;

use self::backup::RedisBackup;
use self::haproxy::Haproxy;
use self::metrics::Metrics;
use self::outside::ExternalAccess;
use self::persistence::{FsyncPolicy, Persistence, PersistenceMode, SavePoint};
use self::server::{EvictionPolicy, Memory, Server, ServerImage, ServerPod};
use self::shared_values::redis_values;
pub use self::timing::{
    DEADLINE_MARGIN_SECONDS, LEAST_DEADLINE_SECONDS, MEGABYTES_A_SECOND, OPERATION_SECONDS,
    STOP_SECONDS,
};
use self::tuning::Tuning;
use crate::fields::defaults::{image, resources, storage};
use crate::fields::monitoring::ServiceMonitor;
use crate::fields::restarts;
use crate::fields::servers::ServerChartValues;
use crate::fields::{PullPolicy, reword};
use crate::redis::replication::Replication;
use crate::redis::takeover::TakeoverSettings;

/// The chart's name.
pub const CHART: &str = "redis";
/// The client port for plaintext connections.
pub const PORT: u16 = 6379;
/// The client port for TLS connections.
pub const TLS_PORT: u16 = 6380;

redis_values! {
    /// Values of the `redis` chart.
    #[schemars(transform = reworded)]
    #[schemars(transform = restarts::redis_standalone)]
    pub struct Values {
        domain {}
        topology {
            /// Image, resources and pod settings of the Redis server.
            #[schemars(title = "Server", extend("x-title-zh" = "服务器", "x-help-zh" = "Redis 服务器的镜像、资源和 Pod 设置。"))]
            server: Server = Server::default(),
        }
        access {
            /// Access from outside the Kubernetes cluster. In-cluster clients keep using the existing Service.
            #[schemars(title = "External access", extend("x-title-zh" = "集群外访问", "x-help-zh" = "集群外的客户端如何访问服务器；集群内的客户端继续使用原来的 Service。"))]
            outside: ExternalAccess = ExternalAccess::default(),
            /// Optional proxy for clients that should not connect to Redis directly.
            #[schemars(title = "HAProxy", extend("x-title-zh" = "HAProxy", "x-help-zh" = "服务器之前的 HAProxy，供不应直接访问服务器的客户端使用。"))]
            #[schemars(transform = crate::fields::rolled_out)]
            haproxy: Haproxy<ExternalAccess> = Haproxy::default(),
        }
        sites {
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
    // The volume is the only copy. With replicas, a failover loses the last writes whatever the disk has.
    persistence: Persistence { flush: FsyncPolicy::Always, ..Persistence::default() },
    shared: ServerChartValues { spread_over_nodes: None, ..ServerChartValues::default() },

    impl ServerValues {
        /// The estimate allows time for one restart of the server.
        fn estimate_seconds(&self) -> u32 {
            OPERATION_SECONDS.saturating_add(self.restart_seconds())
        }
    }
}

/// Adapts the help of shared fields to a standalone server, which has no peers and no JVM.
fn reworded(schema: &mut Schema) {
    let texts = [
        shared_values::MEMORY_LIMIT,
        (
            "haproxy.service.type",
            "Type of the HAProxy Service. Its in-cluster name is the same for every type.",
            "HAProxy Service 的类型。各类型的集群内名称相同。",
        ),
        shared_values::HAPROXY_ANTI_AFFINITY,
        shared_values::HAPROXY_SPREAD,
        (
            "networkPolicy.enabled",
            "Allow connections only from pods in the cluster, except to Services with external access.",
            "是否创建网络策略。启用后只有集群内的 Pod 可以连接，服务器对外开放时除外。",
        ),
        (
            "persistence.storage.onScaleIn",
            "Has no effect: a standalone server does not scale in, and a stop keeps its PVC.",
            "不起作用：单机服务器不会缩容，停止时也会保留 PVC。",
        ),
    ];
    for (path, english, chinese) in texts {
        reword(schema, path, english, chinese);
    }
    // In this chart the HAProxy Service exists for every type, so its annotations always apply.
    let annotations = "/properties/haproxy/properties/service/properties/annotations";
    if let Some(Value::Object(annotations)) = schema.pointer_mut(annotations) {
        annotations.shift_remove("x-visible-if");
    }
}

/// The content of `desired.json`, which the hook reads at startup: the release's names and values.
pub type Desired = crate::desired::DesiredRelease<Values>;

impl Default for Server {
    fn default() -> Self {
        Self {
            image: ServerImage {
                repository: String::new(),
                tag: String::new(),
                exact_tag: true,
                pull_policy: PullPolicy::IfNotPresent,
            },
            resources: resources("100m", "512Mi", "1Gi"),
            pod: ServerPod::default(),
            resize_in_place: false,
        }
    }
}

impl Default for Memory {
    fn default() -> Self {
        Self {
            percent: 0,
            policy: EvictionPolicy::Nothing,
        }
    }
}

impl Default for Persistence {
    fn default() -> Self {
        let save_points = [(3600, 1), (300, 100), (60, 10_000)];
        Self {
            mode: PersistenceMode::AppendOnly,
            save_points: save_points
                .map(|(seconds, changes)| SavePoint { seconds, changes })
                .into(),
            flush: FsyncPolicy::EverySecond,
            rewrite_percent: 100,
            rewrite_least_megabytes: 64,
            storage: storage("8Gi"),
        }
    }
}

impl Default for Metrics {
    fn default() -> Self {
        Self {
            enabled: false,
            image: image("oliver006/redis_exporter", "v1.101.1"),
            resources: resources("10m", "32Mi", "128Mi"),
            service_monitor: ServiceMonitor {
                enabled: false,
                interval_seconds: 30,
                labels: BTreeMap::new(),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fields::ByteQuantity;
    use crate::redis::servers::ServerValues;

    #[test]
    fn memory_for_data_is_less_where_a_second_process_writes() {
        let mut values = Values::default();
        assert_eq!(values.data_megabytes(), Some(614));
        values.persistence.mode = PersistenceMode::None;
        assert_eq!(values.data_megabytes(), Some(768));
        values.memory.percent = 50;
        assert_eq!(values.data_megabytes(), Some(512));
    }

    #[test]
    fn times_follow_from_the_memory_unless_they_are_set() {
        let mut values = Values::default();
        assert_eq!(values.stop_seconds(), 60 + 32);
        assert_eq!(values.estimate_seconds(), 600 + 92 + 300);
        assert_eq!(values.deadline_seconds(), 3600);
        values.server.resources.limits.memory = ByteQuantity("128Gi".to_owned());
        assert_eq!(values.deadline_seconds(), 600 + 60 + 4096 + 300 + 600);
        values.hook.deadline_seconds = 7000;
        assert_eq!(values.deadline_seconds(), 7000);
    }
}
