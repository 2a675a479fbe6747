//! The egress rules for namespaces that deny egress by default.

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::kubernetes::egress_rules_schema;
use crate::fields::network::RANGE_PATTERN;

/// Fields at the root of an operation chart, whose values have no `networkPolicy` of their own.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct OperationPolicy {
    /// Network policies of the Jobs.
    #[schemars(title = "Network policy")]
    #[schemars(extend("x-title-zh" = "网络策略", "x-help-zh" = "Job 的网络策略。"))]
    network_policy: Policy,
}

/// Fields of `networkPolicy`.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Policy {
    /// Egress rules, for namespaces that deny egress by default.
    #[schemars(title = "Egress")]
    #[schemars(extend("x-title-zh" = "出站规则", "x-help-zh" = "出站规则，用于默认拒绝出站流量的命名空间。"))]
    egress: Egress,
}

/// Where the release's pods may connect.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Egress {
    /// Limit egress to DNS, the pods of midships releases and the destinations below.
    #[schemars(title = "Enable egress rules")]
    #[schemars(extend("x-title-zh" = "启用出站规则", "x-help-zh" = "仅允许访问 DNS、midships Release 的 Pod 以及下列目标。", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0"))]
    enabled: bool,
    /// CIDRs of the Kubernetes API server. If empty, the pods that use the API, such as Jobs, may connect anywhere.
    #[schemars(title = "API server CIDRs", inner(regex(pattern = RANGE_PATTERN)))]
    #[schemars(extend("x-title-zh" = "API 服务器 CIDR", "x-help-zh" = "Kubernetes API 服务器的 CIDR。留空时，使用 API 的 Pod（如 Job）可访问任意地址。", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0"))]
    api_server_cidrs: Vec<String>,
    /// Additional egress rules for all pods, in Kubernetes format, such as for backup storage or another site.
    #[schemars(title = "Extra rules", schema_with = "egress_rules_schema")]
    #[schemars(extend("x-title-zh" = "附加规则", "x-help-zh" = "所有 Pod 的附加出站规则，写法同 Kubernetes，例如用于备份存储或其他站点。", "x-widget" = "yaml", "x-privileged" = true, "x-mutability" = "online", "x-since" = "0.2.0"))]
    extra_rules: Vec<Value>,
}
