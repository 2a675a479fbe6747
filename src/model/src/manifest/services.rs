//! The entries of `extraServices`, and the roles that each chart offers.

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use crate::fields::{PassThroughObject, annotations_schema};

/// An additional `ClusterIP` Service.
#[derive(JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct ExtraService {
    /// Complete name of the Service. With TLS, add it to the certificate.
    #[schemars(regex(pattern = r"^[a-z]([a-z0-9-]*[a-z0-9])?$"), length(max = 63))]
    #[schemars(title = "Name", extend("x-title-zh" = "名称", "x-help-zh" = "Service 的完整名称。启用 TLS 时，请将其加入证书。"))]
    name: String,
    /// The servers that the Service routes to.
    #[schemars(title = "Role", extend("x-title-zh" = "角色", "x-help-zh" = "Service 转发到的服务器。"))]
    role: String,
    /// Annotations of the Service.
    #[serde(default, skip_serializing_if = "PassThroughObject::is_empty")]
    #[schemars(schema_with = "annotations_schema")]
    #[schemars(title = "Annotations", extend("x-title-zh" = "注解", "x-help-zh" = "Service 的注解。"))]
    annotations: PassThroughObject,
}

/// The name, English help and Chinese help of each role. A chart without servers has none.
pub(super) fn roles(chart: &str) -> &'static [[&'static str; 3]] {
    match chart {
        "redis" => &[
            ["Master", "The server.", "该服务器"],
            [
                "Replicas",
                "The same server, for clients with a separate read address.",
                "同一服务器，供使用独立读地址的客户端",
            ],
        ],
        "redis-sentinel" => &[
            [
                "Master",
                "The current master. Requires HAProxy.",
                "当前主节点，需要 HAProxy",
            ],
            [
                "Replicas",
                "The replicas with HAProxy, otherwise any server.",
                "启用 HAProxy 时为副本，否则为任意服务器",
            ],
            ["Sentinel", "The Sentinels.", "各 Sentinel"],
            [
                "Client",
                "The Sentinels, and any server on the Redis port.",
                "各 Sentinel，Redis 端口则指向任意服务器",
            ],
        ],
        "redis-cluster" | "rabbitmq" => &[["Client", "Any ready server.", "任意就绪的服务器"]],
        "rocketmq" => &[
            [
                "NameServer",
                "The release's own name servers.",
                "本 Release 的 NameServer",
            ],
            ["Proxy", "The proxies.", "各 Proxy"],
        ],
        _ => &[],
    }
}

/// Restricts `role` in the schema of `extraServices` to the chart's roles.
pub(super) fn restrict_roles(chart: &str, schema: &mut Value) {
    let choices = roles(chart).iter().map(|[name, english, chinese]| json!({ "const": name, "description": english, "x-help-zh": chinese }));
    schema["items"]["properties"]["role"]["oneOf"] = choices.collect();
}
