//! The fields that the `pod` groups and `hook` share.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::kubernetes::{container_security_schema, containers_schema, pod_security_schema};
use super::metadata::PassThroughObject;
use super::quantity::{QUANTITY_PATTERN, RESOURCE_NAME_PATTERN};

/// Fields of every `pod` group and of `hook`.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SecurityContexts {
    /// Overrides keys of `podSecurityContext` for these pods.
    #[schemars(title = "Pod security context", schema_with = "pod_security_schema")]
    #[schemars(extend("x-title-zh" = "Pod 安全上下文", "x-help-zh" = "为这些 Pod 覆盖 podSecurityContext 中的键。", "x-widget" = "yaml", "x-privileged" = true, "x-level" = "expert", "x-mutability" = "restart"))]
    pub security_context: PassThroughObject,
    /// Overrides keys of the top-level `containerSecurityContext` for these pods.
    #[schemars(
        title = "Container security context",
        schema_with = "container_security_schema"
    )]
    #[schemars(extend("x-title-zh" = "容器安全上下文", "x-help-zh" = "为这些 Pod 覆盖顶层 containerSecurityContext 中的键。", "x-widget" = "yaml", "x-privileged" = true, "x-level" = "expert", "x-mutability" = "restart"))]
    pub container_security_context: PassThroughObject,
}

/// Fields of every `pod` group.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PodAdditions {
    /// The security contexts.
    #[serde(flatten)]
    pub security: SecurityContexts,
    /// Additional init containers, in Kubernetes format. They run after the chart's own.
    #[schemars(title = "Init containers", schema_with = "containers_schema")]
    #[schemars(extend("x-title-zh" = "Init 容器", "x-help-zh" = "附加的 Init 容器，写法同 Kubernetes，在 Chart 自带的之后运行。", "x-widget" = "yaml", "x-privileged" = true, "x-level" = "expert", "x-mutability" = "restart"))]
    pub init_containers: Vec<Value>,
    /// Additional containers, in Kubernetes format. One without a `securityContext` gets that of the chart's containers.
    #[schemars(title = "Sidecars", schema_with = "containers_schema")]
    #[schemars(extend("x-title-zh" = "Sidecar 容器", "x-help-zh" = "附加的容器，写法同 Kubernetes。未设置 securityContext 时沿用 Chart 容器的设置。", "x-widget" = "yaml", "x-privileged" = true, "x-level" = "expert", "x-mutability" = "restart"))]
    pub sidecars: Vec<Value>,
    /// Use the node's network. Needs one node per pod, the `privileged` Pod Security Standard and usually `networkPolicy.enabled: false`.
    #[schemars(title = "Host network")]
    #[schemars(extend("x-title-zh" = "主机网络", "x-help-zh" = "使用节点的网络。每个 Pod 需要一个节点和 privileged 安全标准，通常还需关闭 networkPolicy.enabled。", "x-privileged" = true, "x-level" = "expert", "x-mutability" = "restart"))]
    pub host_network: bool,
}

/// The schema of a probe's timing and thresholds. Users cannot set the handler, such as `exec`, because rolling restarts rely on what the
/// probes check.
/// The timing of the probes of a pod.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Probes {
    /// Overrides the timing and thresholds of the main container's readiness probe, such as `periodSeconds`.
    #[schemars(title = "Readiness probe", schema_with = "probe_schema")]
    #[schemars(extend("x-title-zh" = "就绪探针", "x-help-zh" = "覆盖主容器就绪探针的时间和阈值，如 periodSeconds。", "x-widget" = "yaml", "x-privileged" = true, "x-since" = "0.2.0", "x-level" = "expert", "x-mutability" = "restart"))]
    #[serde(default)]
    pub readiness_probe: PassThroughObject,
    /// Overrides the timing and thresholds of the main container's liveness probe, such as `failureThreshold`.
    #[schemars(title = "Liveness probe", schema_with = "liveness_schema")]
    #[schemars(extend("x-title-zh" = "存活探针", "x-help-zh" = "覆盖主容器存活探针的时间和阈值，如 failureThreshold。", "x-widget" = "yaml", "x-privileged" = true, "x-since" = "0.2.0", "x-level" = "expert", "x-mutability" = "restart"))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub liveness_probe: Option<PassThroughObject>,
}

impl Default for Probes {
    fn default() -> Self {
        Self {
            readiness_probe: PassThroughObject::new(),
            liveness_probe: Some(PassThroughObject::new()),
        }
    }
}

fn probe_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "propertyNames": { "enum": ["initialDelaySeconds", "periodSeconds", "timeoutSeconds", "failureThreshold", "successThreshold"] },
        "additionalProperties": { "type": "integer", "minimum": 0, "maximum": 86400 }
    })
}

/// The schema of a liveness probe, whose `successThreshold` Kubernetes requires to be 1.
fn liveness_schema(generator: &mut SchemaGenerator) -> Schema {
    let mut schema = probe_schema(generator);
    let threshold = json!({ "type": ["integer", "null"], "minimum": 1, "maximum": 1 });
    schema.insert(
        "patternProperties".to_owned(),
        json!({ "^successThreshold$": threshold }),
    );
    schema
}

pub(super) fn resources_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "propertyNames": { "pattern": RESOURCE_NAME_PATTERN },
        "additionalProperties": { "type": ["string", "number"], "pattern": QUANTITY_PATTERN, "minimum": 0 }
    })
}
