//! The fields that extend the groups of a pod: `pod`, `hook`, and the requests and limits of `resources`.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use serde_json::{Value, json};

use super::PassThroughObject;
use super::kubernetes::{
    container_security_schema, containers_schema, env_from_schema, pod_security_schema,
};
use super::quantity::{QUANTITY_PATTERN, RESOURCE_NAME_PATTERN};

/// Fields of every `pod` group and of `hook`.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(extend("x-mutability-of" = "tolerations"))]
pub(crate) struct SecurityContextFields {
    /// Overrides keys of `podSecurityContext` for these pods.
    #[schemars(title = "Pod security context", schema_with = "pod_security_schema")]
    #[schemars(extend("x-title-zh" = "Pod 安全上下文", "x-help-zh" = "为这些 Pod 覆盖 podSecurityContext 中的键。", "x-widget" = "yaml", "x-privileged" = true))]
    security_context: PassThroughObject,
    /// Overrides keys of the top-level `containerSecurityContext` for these pods.
    #[schemars(
        title = "Container security context",
        schema_with = "container_security_schema"
    )]
    #[schemars(extend("x-title-zh" = "容器安全上下文", "x-help-zh" = "为这些 Pod 覆盖顶层 containerSecurityContext 中的键。", "x-widget" = "yaml", "x-privileged" = true))]
    container_security_context: PassThroughObject,
}

/// Fields of every `pod` group.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(extend("x-mutability-of" = "tolerations"))]
pub(crate) struct ExtraPodFields {
    /// Additional init containers, in Kubernetes format. They run after the chart's own.
    #[schemars(title = "Init containers", schema_with = "containers_schema")]
    #[schemars(extend("x-title-zh" = "Init 容器", "x-help-zh" = "附加的 Init 容器，写法同 Kubernetes，在 Chart 自带的之后运行。", "x-widget" = "yaml", "x-privileged" = true))]
    init_containers: Vec<Value>,
    /// Additional containers, in Kubernetes format. One without a `securityContext` gets that of the chart's containers.
    #[schemars(title = "Sidecars", schema_with = "containers_schema")]
    #[schemars(extend("x-title-zh" = "Sidecar 容器", "x-help-zh" = "附加的容器，写法同 Kubernetes。未设置 securityContext 时沿用 Chart 容器的设置。", "x-widget" = "yaml", "x-privileged" = true))]
    sidecars: Vec<Value>,
    /// Use the node's network. Needs one node per pod, the `privileged` Pod Security Standard and usually `networkPolicy.enabled: false`.
    #[schemars(title = "Host network")]
    #[schemars(extend("x-title-zh" = "主机网络", "x-help-zh" = "使用节点的网络。每个 Pod 需要一个节点和 privileged 安全标准，通常还需关闭 networkPolicy.enabled。", "x-privileged" = true))]
    host_network: bool,
}

/// Fields of the `pod` groups that have `env`.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(extend("x-mutability-of" = "env"))]
pub(crate) struct EnvironmentSources {
    /// Sources of environment variables for the main container, in Kubernetes format (`envFrom`).
    #[schemars(title = "Environment sources", schema_with = "env_from_schema")]
    #[schemars(extend("x-title-zh" = "环境变量来源", "x-help-zh" = "主容器环境变量的来源，写法同 Kubernetes（envFrom）。", "x-widget" = "yaml", "x-privileged" = true, "x-since" = "0.2.0"))]
    env_from: Vec<Value>,
}

/// Fields of every `pod` group.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(extend("x-mutability-of" = "tolerations"))]
pub(crate) struct ReadinessProbeFields {
    /// Overrides the timing and thresholds of the main container's readiness probe, such as `periodSeconds`.
    #[schemars(title = "Readiness probe", schema_with = "probe_schema")]
    #[schemars(extend("x-title-zh" = "就绪探针", "x-help-zh" = "覆盖主容器就绪探针的时间和阈值，如 periodSeconds。", "x-widget" = "yaml", "x-privileged" = true, "x-since" = "0.2.0"))]
    readiness_probe: PassThroughObject,
}

/// Fields of the `pod` groups that have a liveness probe.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(extend("x-mutability-of" = "tolerations"))]
pub(crate) struct LivenessProbeFields {
    /// Overrides the timing and thresholds of the main container's liveness probe, such as `failureThreshold`.
    #[schemars(title = "Liveness probe", schema_with = "liveness_schema")]
    #[schemars(extend("x-title-zh" = "存活探针", "x-help-zh" = "覆盖主容器存活探针的时间和阈值，如 failureThreshold。", "x-widget" = "yaml", "x-privileged" = true, "x-since" = "0.2.0"))]
    liveness_probe: PassThroughObject,
}

/// The schema of a probe's timing and thresholds. Users cannot set the handler, such as `exec`, because rolling restarts rely on what the
/// probes check.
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

/// Fields of resource requests and limits.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(extend("x-mutability-of" = "cpu"))]
pub(crate) struct ExtendedResourceFields {
    /// Other resources, such as `ephemeral-storage`. They can also be written next to `cpu` and `memory`.
    #[schemars(title = "Other resources", schema_with = "resources_schema")]
    #[schemars(extend("x-title-zh" = "其他资源", "x-help-zh" = "其他资源，如 ephemeral-storage。也可以直接与 cpu 和 memory 并列书写。"))]
    other: PassThroughObject,
}

fn resources_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "propertyNames": { "pattern": RESOURCE_NAME_PATTERN },
        "additionalProperties": { "type": ["string", "number"], "pattern": QUANTITY_PATTERN, "minimum": 0 }
    })
}
