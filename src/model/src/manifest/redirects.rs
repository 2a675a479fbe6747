//! The manifest field that selects the addresses to which a Redis Cluster redirects clients.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Fields of `shards` in `redis-cluster`.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[non_exhaustive]
pub struct Redirects {
    /// Redirect clients to a Service name for each server, which survives a restart, instead of the pod IP. Recommended if all clients
    /// resolve cluster DNS names. It has no effect before version 7.0, or with TLS, load balancers or `NodePort` Services.
    #[schemars(title = "Announce host names")]
    #[schemars(extend("x-title-zh" = "公布主机名", "x-help-zh" = "将客户端重定向到每个节点各自的 Service 名称（重启后不变），而不是 Pod IP。所有客户端都能解析集群 DNS 名称时建议开启。7.0 之前，或启用 TLS、负载均衡器、NodePort 时不起作用。", "x-level" = "basic", "x-mutability" = "online", "x-since" = "0.7.0"))]
    pub announce_hostnames: bool,
}
