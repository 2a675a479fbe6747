//! The fields of the hook program, which every chart with operations has.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Image, Passed, Resources, annotations_schema, labels_schema};

/// When Helm prints the log of a hook Job.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum OutputLogs {
    /// Choose by Helm version; never in a cluster that runs Flux.
    #[default]
    #[schemars(extend("x-help-zh" = "按 Helm 版本选择；集群中有 Flux 时不输出"))]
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

/// The program that carries out operations before and after an upgrade.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Hook {
    /// Image of the hook program.
    #[schemars(title = "Image", extend("x-title-zh" = "镜像", "x-help-zh" = "钩子程序的镜像。"))]
    pub image: Image,
    /// CPU and memory of the hook program.
    #[schemars(title = "Resources", extend("x-title-zh" = "资源", "x-help-zh" = "钩子程序的 CPU 和内存。"))]
    pub resources: Resources,
    /// How long a hook Job may run, over all its attempts. It goes on when Helm's own timeout is over. 0: an hour, or ten
    /// minutes more than the longest estimate that the release's notes print, whichever is longer.
    #[schemars(title = "Deadline", range(min = 0, max = 604_800))]
    #[schemars(extend("x-title-zh" = "时限", "x-help-zh" = "钩子任务的总时限，Helm 超时后任务继续运行。0 表示一小时，或发布说明中的估计时间再加十分钟，取较长者。", "x-unit" = "s", "x-level" = "advanced", "x-mutability" = "online"))]
    pub deadline_seconds: u32,
    /// When Helm prints hook Job logs (`helm.sh/hook-output-log-policy`). `Auto` omits the annotation if the Flux API is present,
    /// because it crashes helm-controller 1.4 to 1.6.
    #[serde(default)]
    #[schemars(title = "Print Job logs")]
    #[schemars(extend("x-title-zh" = "输出 Job 日志", "x-help-zh" = "Helm 何时输出 Hook Job 的日志（helm.sh/hook-output-log-policy）。该注解会使 helm-controller 1.4 至 1.6 崩溃，因此集群中有 Flux API 时 Auto 不添加它。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub output_logs: OutputLogs,
    /// Labels that the hook pods get in addition.
    #[schemars(title = "Labels", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "标签", "x-help-zh" = "钩子 Pod 的附加标签。", "x-level" = "expert", "x-mutability" = "online"))]
    pub labels: BTreeMap<String, String>,
    /// Annotations of the hook pods, such as those that keep a sidecar away.
    #[schemars(title = "Annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "注解", "x-help-zh" = "钩子 Pod 的注解。", "x-level" = "expert", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
    /// Labels that a node must have for the hook pods.
    #[schemars(title = "Node selector", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "节点选择", "x-help-zh" = "钩子 Pod 所在节点必须具有的标签。", "x-level" = "expert", "x-mutability" = "online"))]
    pub node_selector: BTreeMap<String, String>,
    /// Taints of nodes that the hook pods tolerate, as in a Kubernetes pod.
    #[schemars(title = "Tolerations")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "容忍", "x-help-zh" = "钩子 Pod 容忍的节点污点。", "x-level" = "expert", "x-mutability" = "online"))]
    pub tolerations: Vec<Passed>,
}
