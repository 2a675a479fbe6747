//! The schedule on which a release repairs itself without a Helm command.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// One cron field: a list of wildcards, values and ranges, each with an optional step.
macro_rules! cron_field {
    (item $value:literal) => {
        concat!("([*?]|(", $value, ")(-(", $value, "))?)(/0?[1-9][0-9]{0,3})?")
    };
    ($value:literal) => {
        concat!(cron_field!(item $value), "(,", cron_field!(item $value), ")*")
    };
}

/// The schedules that a `CronJob` accepts. JSON Schema has no flag for ignoring case, so names are spelled out.
pub const SCHEDULE_PATTERN: &str = concat!(
    "^(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|@every [1-9][0-9]{0,4}[hms]([0-9]{1,4}[ms]){0,2}|",
    cron_field!("[0-5]?[0-9]"),
    " +",
    cron_field!("[01]?[0-9]|2[0-3]"),
    " +",
    cron_field!("0?[1-9]|[12][0-9]|3[01]"),
    " +",
    cron_field!(
        "0?[1-9]|1[0-2]|[Jj](an|AN|u[nl]|U[NL])|[Ff](eb|EB)|[Mm](a[ry]|A[RY])|[Aa](pr|PR|ug|UG)|[Ss](ep|EP)|[Oo](ct|CT)|[Nn](ov|OV)|[Dd](ec|EC)"
    ),
    " +",
    cron_field!("0?[0-6]|[Ss](un|UN|at|AT)|[Mm](on|ON)|[Tt](ue|UE|hu|HU)|[Ww](ed|ED)|[Ff](ri|RI)"),
    ")$"
);

/// Scheduled repairs.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct SelfHealing {
    /// Run repairs on a schedule, without a Helm command. A scheduled run makes only repairs that lose no data, yields to Helm,
    /// and changes nothing in a healthy release.
    #[schemars(title = "Enable self-healing")]
    #[schemars(extend("x-title-zh" = "启用自愈", "x-help-zh" = "按计划自动修复，无需执行 Helm 命令。定时任务只执行不丢数据的修复，会让位于 Helm，且不改动健康的 Release。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub enabled: bool,
    /// When repairs run, in cron format (`spec.schedule` of the `CronJob`).
    #[schemars(title = "Schedule", regex(pattern = SCHEDULE_PATTERN), length(max = 255))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "执行计划", "x-help-zh" = "修复任务的执行时间，cron 格式（CronJob 的 spec.schedule）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub schedule: String,
    /// Also perform the rolling restarts that `kubectl rollout restart` or Reloader request, unless they would lose data.
    #[schemars(title = "Perform pending restarts")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "执行待处理的重启", "x-help-zh" = "同时执行 kubectl rollout restart 或 Reloader 请求的滚动重启，会丢失数据的除外。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub restarts: bool,
    /// Also give new volumes to the pods of a node that is deleted or tainted out-of-service, if other pods hold their data. This adds a
    /// `ClusterRole` that reads Nodes and PVs.
    #[schemars(title = "Rebuild after node loss")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "节点丢失后重建", "x-help-zh" = "节点被删除或带有 out-of-service 污点后，如果其他 Pod 持有数据，则为该节点上的 Pod 更换存储卷。此项会添加一个用于读取 Node 和 PV 的 ClusterRole。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.4.0"))]
    pub rebuild_after_node_loss: bool,
}

impl Default for SelfHealing {
    fn default() -> Self {
        Self {
            enabled: false,
            schedule: "*/5 * * * *".to_owned(),
            restarts: false,
            rebuild_after_node_loss: false,
        }
    }
}
