//! The fields of the hook program, which every chart with operations has.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::pod::SecurityContexts;
use super::{Image, PassThroughObject, Resources, annotations_schema, labels_schema};

/// The policy for printing the log of a hook Job in Helm's output.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum HookLogOutputPolicy {
    /// When the Job fails, but never in a cluster that runs Flux.
    #[default]
    #[schemars(extend("x-help-zh" = "Job 失败时输出；集群中有 Flux 时不输出"))]
    Auto,
    /// Only when the Job fails.
    #[schemars(extend("x-help-zh" = "仅在 Job 失败时输出"))]
    OnFailure,
    /// On success and on failure.
    #[schemars(extend("x-help-zh" = "成功和失败时都输出"))]
    Always,
    /// Never. Use `kubectl logs` instead.
    #[schemars(extend("x-help-zh" = "不输出，请使用 kubectl logs 查看"))]
    Never,
}

/// Settings of the hook Jobs, which run operations before and after an upgrade.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(transform = secured_online)]
pub struct HookJobSettings {
    /// Container image of the hook Jobs.
    #[schemars(title = "Image", extend("x-title-zh" = "镜像", "x-help-zh" = "Hook Job 的容器镜像。"))]
    pub image: Image,
    /// CPU and memory of each hook Job.
    #[schemars(title = "Resources", extend("x-title-zh" = "资源", "x-help-zh" = "每个 Hook Job 的 CPU 和内存。"))]
    pub resources: Resources,
    /// Time limit of a hook Job, including retries and independent of Helm's timeout (`activeDeadlineSeconds`). 0 means one hour,
    /// or the longest estimate in the release's NOTES plus ten minutes if that is longer.
    #[schemars(title = "Job deadline", range(min = 0, max = 604_800))]
    #[schemars(extend("x-title-zh" = "Job 时限", "x-help-zh" = "Hook Job 的总时限，包含重试，与 Helm 超时无关（activeDeadlineSeconds）。0 表示一小时或 NOTES 中的最长估计时间加十分钟，取较长者。", "x-unit" = "s", "x-level" = "advanced", "x-mutability" = "online"))]
    pub deadline_seconds: u32,
    /// When Helm prints hook Job logs (`helm.sh/hook-output-log-policy`). `Auto` omits the annotation if the Flux API is present,
    /// because it crashes helm-controller 1.4 to 1.6.
    #[serde(default)]
    #[schemars(title = "Print Job logs")]
    #[schemars(extend("x-title-zh" = "输出 Job 日志", "x-help-zh" = "Helm 何时输出 Hook Job 的日志（helm.sh/hook-output-log-policy）。该注解会使 helm-controller 1.4 至 1.6 崩溃，因此集群中有 Flux API 时 Auto 不添加它。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub output_logs: HookLogOutputPolicy,
    /// Additional labels for hook pods.
    #[schemars(title = "Pod labels", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "Pod 标签", "x-help-zh" = "Hook Pod 的附加标签。", "x-level" = "expert", "x-mutability" = "online"))]
    pub labels: BTreeMap<String, String>,
    /// Annotations for hook pods, for example to disable sidecar injection.
    #[schemars(title = "Pod annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "Pod 注解", "x-help-zh" = "Hook Pod 的注解，例如用于禁用 sidecar 注入。", "x-level" = "expert", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
    /// Labels that a node must have to run hook pods (`nodeSelector`).
    #[schemars(title = "Node selector", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "节点选择器", "x-help-zh" = "运行 Hook Pod 的节点必须具有的标签（nodeSelector）。", "x-level" = "expert", "x-mutability" = "online"))]
    pub node_selector: BTreeMap<String, String>,
    /// Tolerations of hook pods, in Kubernetes format.
    #[schemars(title = "Tolerations")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "容忍度", "x-help-zh" = "Hook Pod 的容忍度，写法同 Kubernetes。", "x-level" = "expert", "x-mutability" = "online"))]
    pub tolerations: Vec<PassThroughObject>,
    /// The security contexts.
    #[serde(flatten)]
    pub security: SecurityContexts,
}

/// The security contexts apply only to Jobs, so a change restarts nothing.
fn secured_online(schema: &mut schemars::Schema) {
    for name in ["securityContext", "containerSecurityContext"] {
        if let Some(field) = schema.pointer_mut(&format!("/properties/{name}/x-mutability")) {
            *field = "online".into();
        }
    }
}
