//! The manifest fields of everyday operations: stop and start, pending restarts and in-place resize.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Top-level fields of the charts that have servers.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[non_exhaustive]
pub struct Stop {
    /// Stop all pods, and keep the Services, Secrets and PVCs. Backups, self-healing and alerts pause. Set to false to start again.
    #[schemars(title = "Stopped")]
    #[schemars(extend("x-title-zh" = "停止", "x-help-zh" = "停止所有 Pod，保留 Service、Secret 和 PVC。备份、自愈和告警随之暂停。设为 false 即可重新启动。", "x-level" = "advanced", "x-mutability" = "stop_or_start", "x-since" = "0.3.0"))]
    pub stopped: bool,
    /// Allow a stop that loses the data, because it is only in memory or on an `EmptyDir`.
    #[schemars(title = "Allow data loss on stop")]
    #[schemars(extend("x-visible-if" = ".stopped == true", "x-title-zh" = "允许停止时丢失数据", "x-help-zh" = "数据仅存于内存或 EmptyDir 时仍允许停止，这些数据将丢失。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub allow_data_loss_on_stop: bool,
}

/// Fields of `selfHealing`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[non_exhaustive]
pub struct HealingRestarts {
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

/// Fields of `server` in the Redis charts.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Resize {
    /// Give running pods more CPU or memory without a restart, where Kubernetes can. You need `patch` on `pods/resize` to enable it.
    #[schemars(title = "Resize in place")]
    #[schemars(extend("x-title-zh" = "原地扩容", "x-help-zh" = "在 Kubernetes 支持时，不重启即可为运行中的 Pod 增加 CPU 或内存。启用此项需要 pods/resize 的 patch 权限。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    resize_in_place: bool,
}

/// Fields of `brokers`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[non_exhaustive]
pub struct BrokerFields {
    /// Numbers of the groups whose messages `discardUnreadMessages` gives up after the loss of a volume. Required if several groups
    /// cannot be restored. It does not affect a scale-in.
    #[schemars(title = "Groups to give up", length(max = 32), inner(range(min = 0, max = 31)), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".enabled == true && .discardUnreadMessages == true", "x-title-zh" = "要放弃的组", "x-help-zh" = "存储卷丢失后，discardUnreadMessages 要放弃其消息的组的编号。多个组无法恢复时必须填写。不影响缩容。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.6.0"))]
    pub discard_groups: Vec<u32>,
    /// How the brokers' objects are named. Set it to `Roles` when you enable controllers on an existing release.
    #[schemars(title = "Broker names")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Broker 命名", "x-help-zh" = "Broker 对象的命名方式。为已有 Release 启用 Controller 时请设为 Roles。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.6.0"))]
    pub naming: Naming,
}

/// How the `StatefulSet`, the Service and the PVC of a broker are named.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[non_exhaustive]
pub enum Naming {
    /// By number with controllers, and by role without them.
    #[default]
    #[schemars(extend("x-help-zh" = "有 Controller 时按编号命名，否则按角色命名"))]
    Auto,
    /// Always by the original role. With controllers, the pod named `master` may be a replica.
    #[schemars(extend("x-help-zh" = "始终按最初的角色命名。有 Controller 时，名为 master 的 Pod 可能是从节点"))]
    Roles,
}

/// Fields of `topology` in the RabbitMQ chart.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[non_exhaustive]
pub struct TopologyFields {
    /// Allow a new default queue type in a virtual host that has queues of the old one. Their clients must set `x-queue-type`.
    #[schemars(title = "Allow a new default queue type")]
    #[schemars(extend("x-title-zh" = "允许更改默认队列类型", "x-help-zh" = "虚拟主机中仍有旧默认类型的队列时，也允许更改默认队列类型。这些队列的客户端必须设置 x-queue-type。", "x-level" = "expert", "x-mutability" = "online", "x-since" = "0.6.0"))]
    pub allow_default_queue_type_change: bool,
}
