//! The fields, defaults and trait implementations that the three Redis charts share.

use schemars::Schema;

/// Declares a Redis chart's `Values`, with `Default` and `ServerValues`.
///
/// The chart's own fields are written `name: Type = default`, in blocks that place them between the shared fields, because forms and
/// `values.yaml` follow the field order. `topology` must contain `server`.
macro_rules! redis_values {
    (
        $(#[$meta:meta])*
        pub struct Values {
            domain { $($(#[$domain_meta:meta])* $domain:ident: $domain_type:ty = $domain_default:expr,)* }
            topology { $($(#[$topology_meta:meta])* $topology:ident: $topology_type:ty = $topology_default:expr,)* }
            access { $($(#[$access_meta:meta])* $access:ident: $access_type:ty = $access_default:expr,)* }
            sites { $($(#[$sites_meta:meta])* $sites:ident: $sites_type:ty = $sites_default:expr,)* }
        }
        backup: $backup:ty,
        tuning: $tuning:expr,
        persistence: $persistence:expr,
        shared: $shared:expr,
        impl ServerValues { $($method:item)* }
    ) => {
        #[derive(Clone, Debug, serde::Deserialize, Eq, schemars::JsonSchema, PartialEq, serde::Serialize)]
        #[serde(rename_all = "camelCase")]
        #[schemars(deny_unknown_fields)]
        $(#[$meta])*
        pub struct Values {
            /// Redis or Valkey version. Changing to a version that cannot read the current RDB and AOF format is refused.
            #[schemars(title = "Version")]
            #[schemars(extend("x-title-zh" = "版本", "x-help-zh" = "Redis 或 Valkey 的版本。不能改为无法读取当前 RDB 和 AOF 格式的版本。", "x-level" = "basic", "x-mutability" = "restart"))]
            pub version: $crate::redis::version::Version,
            /// Registry prepended to each image repository. Leave empty for Docker Hub.
            #[schemars(
                title = "Image registry",
                regex(pattern = $crate::fields::IMAGE_REGISTRY_PATTERN),
                length(max = 255)
            )]
            #[schemars(extend("x-title-zh" = "镜像仓库地址", "x-help-zh" = "添加在每个镜像仓库名之前的 Registry 地址。留空则使用 Docker Hub。", "x-level" = "basic", "x-mutability" = "restart"))]
            pub image_registry: String,
            /// Names of the Secrets used to pull images (`imagePullSecrets`).
            #[schemars(title = "Image pull Secrets", inner(regex(pattern = $crate::fields::NAME_PATTERN), length(max = 253)), extend("uniqueItems" = true))]
            #[schemars(extend("x-widget" = "secret", "x-title-zh" = "镜像拉取 Secret", "x-help-zh" = "拉取镜像所用 Secret 的名称（imagePullSecrets）。", "x-level" = "advanced", "x-mutability" = "restart"))]
            pub image_pull_secrets: Vec<String>,
            $($(#[$domain_meta])* pub $domain: $domain_type,)*
            /// Additional labels for all objects except pods and PVCs.
            #[schemars(title = "Common labels", schema_with = "crate::fields::labels_schema")]
            #[schemars(extend("x-title-zh" = "通用标签", "x-help-zh" = "所有对象（不含 Pod 与卷）的附加标签。", "x-level" = "advanced", "x-mutability" = "online"))]
            pub common_labels: std::collections::BTreeMap<String, String>,
            /// Annotations for all objects except pods and PVCs.
            #[schemars(title = "Common annotations", schema_with = "crate::fields::annotations_schema")]
            #[schemars(extend("x-title-zh" = "通用注解", "x-help-zh" = "所有对象（不含 Pod 与卷）的注解。", "x-level" = "advanced", "x-mutability" = "online"))]
            pub common_annotations: std::collections::BTreeMap<String, String>,
            $($(#[$topology_meta])* pub $topology: $topology_type,)*
            /// Memory available for data, and the eviction policy.
            #[schemars(title = "Memory", extend("x-title-zh" = "内存", "x-help-zh" = "数据可用的内存及淘汰策略。"))]
            pub memory: $crate::redis::server::Memory,
            /// RDB snapshots, AOF and data volumes.
            #[schemars(title = "Persistence", extend("x-title-zh" = "持久化", "x-help-zh" = "RDB 快照、AOF 和数据卷。"))]
            pub persistence: $crate::redis::persistence::Persistence,
            /// Common `redis.conf` settings.
            #[schemars(title = "Tuning", extend("x-title-zh" = "调优", "x-help-zh" = "常用的 redis.conf 配置项。"))]
            pub tuning: $crate::redis::tuning::Tuning,
            /// Password authentication for clients.
            #[schemars(title = "Authentication", extend("x-title-zh" = "身份验证", "x-help-zh" = "客户端的密码认证。"))]
            pub authentication: $crate::redis::authentication::Authentication,
            /// Encryption in transit. Requires version 6.0 or later.
            #[schemars(title = "TLS", extend("x-title-zh" = "TLS", "x-help-zh" = "传输加密。需要 6.0 或更高版本。"))]
            pub tls: $crate::redis::tls::Tls,
            /// Restrict which pods can connect.
            #[schemars(title = "Network policy", extend("x-title-zh" = "网络策略", "x-help-zh" = "限制可以连接的 Pod。"))]
            pub network_policy: $crate::fields::network::NetworkPolicy,
            $($(#[$access_meta])* pub $access: $access_type,)*
            /// Prometheus metrics.
            #[schemars(title = "Metrics", extend("x-title-zh" = "指标", "x-help-zh" = "向 Prometheus 提供的服务器指标。"))]
            pub metrics: $crate::redis::metrics::Metrics,
            /// Prometheus alert rules and their delivery.
            #[serde(default)]
            #[schemars(title = "Alerts", extend("x-title-zh" = "告警", "x-help-zh" = "Prometheus 告警规则及其发送方式。"))]
            pub alerts: $crate::monitoring::redis::RedisAlerts,
            /// Dashboard for Grafana.
            #[serde(default)]
            #[schemars(title = "Grafana dashboard", extend("x-title-zh" = "Grafana 仪表盘", "x-help-zh" = "供 Grafana 使用的仪表盘。"))]
            pub grafana_dashboard: $crate::monitoring::values::GrafanaDashboard,
            $($(#[$sites_meta])* pub $sites: $sites_type,)*
            /// Scheduled repairs that need no Helm command.
            #[serde(default)]
            #[schemars(title = "Self-healing", extend("x-title-zh" = "自愈", "x-help-zh" = "无需执行 Helm 命令的定时修复。"))]
            pub self_healing: $crate::fields::self_healing::SelfHealing,
            /// Backups to S3-compatible storage or a PVC.
            #[serde(default)]
            #[schemars(title = "Backup", extend("x-title-zh" = "备份", "x-help-zh" = "备份到兼容 S3 的存储或 PVC。"))]
            pub backup: $backup,
            /// Fill a new, empty release from a backup or from RDB files.
            #[serde(default)]
            #[schemars(title = "Restore", extend("x-title-zh" = "恢复", "x-help-zh" = "用备份或 RDB 文件填充新的空 Release。"))]
            pub restore: $crate::backup::Restore,
            /// Helm hook Jobs that run operations before and after an upgrade.
            #[schemars(title = "Hook Jobs", extend("x-title-zh" = "Hook Job", "x-help-zh" = "在升级前后执行操作的 Helm Hook Job。"))]
            #[schemars(transform = $crate::fields::restarts::nothing)]
            pub hook: $crate::fields::hook::HookJobSettings,
            /// The values that every chart with servers has.
            #[serde(flatten)]
            pub shared: $crate::fields::servers::ServerChartValues,
            /// A copy of the server log on the data volume, which outlives the pod.
            #[schemars(title = "Log files")]
            #[schemars(extend("x-title-zh" = "日志文件", "x-help-zh" = "在数据卷上保留一份服务器日志，Pod 删除后仍然存在。"))]
            #[serde(default)]
            pub log_files: $crate::fields::servers::LogFiles,
            /// Upgrade to Redis 8.8 or 8.10 although streams exist. After `XDEL` and `XTRIM`, those versions can write files that they
            /// cannot load again (redis/redis#15808). When false, such an upgrade is refused.
            #[schemars(title = "Upgrade despite streams")]
            #[schemars(extend("x-title-zh" = "存在 Stream 时仍升级", "x-help-zh" = "即使存在 Stream 也升级到 Redis 8.8 或 8.10。执行 XDEL 和 XTRIM 之后，这些版本可能写出自己无法再加载的文件（redis/redis#15808）。关闭时，此类升级会被拒绝。", "x-level" = "expert", "x-mutability" = "online", "x-since" = "0.8.0"))]
            #[serde(default)]
            pub allow_unsafe_streams: bool,
            /// Port on which server pods answer the kubelet's probes and each other. Sentinel pods use the next one. Change it if a
            /// sidecar uses it, or the node with `hostNetwork`.
            #[schemars(title = "Status port", range(min = 1024, max = 65534))]
            #[schemars(extend("x-title-zh" = "状态端口", "x-help-zh" = "服务器 Pod 应答 kubelet 探针及彼此查询的端口，Sentinel 的 Pod 使用下一个端口。被 Sidecar 占用，或启用 hostNetwork 时被节点占用，则需更改。", "x-level" = "expert", "x-mutability" = "restart", "x-since" = "0.8.0"))]
            #[serde(default = "crate::redis::shared_values::default_status_port")]
            pub status_port: u16,
        }

        impl Default for Values {
            fn default() -> Self {
                Self {
                    version: $crate::redis::version::Version::DEFAULT,
                    image_registry: String::new(),
                    image_pull_secrets: Vec::new(),
                    $($domain: $domain_default,)*
                    common_labels: std::collections::BTreeMap::new(),
                    common_annotations: std::collections::BTreeMap::new(),
                    $($topology: $topology_default,)*
                    memory: $crate::redis::server::Memory::default(),
                    persistence: $persistence,
                    tuning: $tuning,
                    authentication: $crate::redis::authentication::Authentication::default(),
                    tls: $crate::redis::tls::Tls::default(),
                    network_policy: $crate::fields::network::NetworkPolicy::default(),
                    $($access: $access_default,)*
                    metrics: $crate::redis::metrics::Metrics::default(),
                    alerts: $crate::monitoring::redis::RedisAlerts::default(),
                    grafana_dashboard: $crate::monitoring::values::GrafanaDashboard::default(),
                    $($sites: $sites_default,)*
                    self_healing: $crate::fields::self_healing::SelfHealing::default(),
                    backup: <$backup>::default(),
                    restore: $crate::backup::Restore { allow_missing_slots: Some(false), ..Default::default() },
                    hook: $crate::fields::defaults::hook(),
                    shared: $shared,
                    log_files: $crate::fields::servers::LogFiles::default(),
                    allow_unsafe_streams: false,
                    status_port: $crate::redis::shared_values::default_status_port(),
                }
            }
        }

        impl $crate::redis::servers::ServerValues for Values {
            fn groups(&self) -> $crate::redis::servers::SharedFieldGroups<'_> {
                $crate::redis::servers::SharedFieldGroups {
                    version: self.version,
                    common_labels: &self.common_labels,
                    server: &self.server,
                    memory: &self.memory,
                    persistence: &self.persistence,
                    tuning: &self.tuning,
                    tls: &self.tls,
                    network_policy: &self.network_policy,
                    metrics: &self.metrics,
                    hook: &self.hook,
                    allow_unsafe_streams: self.allow_unsafe_streams,
                }
            }

            $($method)*
        }
    };
}
pub(crate) use redis_values;

pub(crate) const fn default_status_port() -> u16 {
    9122
}

/// The path of a field, and the English and Chinese texts that replace its generic help.
type HelpOverride = (&'static str, &'static str, &'static str);

pub(crate) const MEMORY_LIMIT: HelpOverride = (
    "server.resources.limits.memory",
    "Maximum memory of the Redis container. `maxmemory` is derived from it and `memory.percent`.",
    "Redis 容器的内存上限。maxmemory 由它和 memory.percent 得出。",
);
pub(crate) const HAPROXY_ANTI_AFFINITY: HelpOverride = (
    "haproxy.pod.antiAffinity",
    "How strictly HAProxy pods are scheduled on different nodes (`podAntiAffinity`).",
    "HAProxy 的 Pod 分布到不同节点的严格程度。",
);
pub(crate) const HAPROXY_SPREAD: HelpOverride = (
    "haproxy.pod.topologySpread",
    "Spread HAProxy pods across zones or other topology domains (`topologySpreadConstraints`).",
    "HAProxy 的 Pod 在可用区等拓扑域之间的均匀程度。",
);

/// Allows `tls.secretName` to change only while the release is stopped, for the charts whose
/// servers connect to each other.
pub(crate) fn require_stop_for_tls(schema: &mut Schema) {
    let secret = "/properties/tls/properties/secretName/x-mutability";
    if let Some(mutability) = schema.pointer_mut(secret) {
        *mutability = "while-stopped".into();
    }
}
