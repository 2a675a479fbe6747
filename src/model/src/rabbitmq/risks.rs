//! Downtime, data loss and forbidden changes in a RabbitMQ upgrade.

use super::topology::{DEFAULT_VHOST, Topology, limits_messages};
use super::values::Values;
use super::version::Version;
use crate::fields::StorageMode;
use crate::risk::RiskKind::{DataLoss, Downtime, Irreversible, Precondition};
use crate::risk::UpgradeAssessment;

pub(super) fn assess(old: &Values, new: &Values, assessment: &mut UpgradeAssessment) {
    assessment.mark_online(&["hook.image.repository", "hook.image.tag"]);
    assess_version(old, new, assessment);
    assess_restarts(old, new, assessment);
    assess_membership(old, new, assessment);
    assess_access(old, new, assessment);
    assess_queue_types(old, new, assessment);
    assess_topology(&old.topology, &new.topology, assessment);
    if new.migration.enabled && new.migration.move_messages {
        assessment.warn(
            Precondition,
            &["migration.enabled", "migration.moveMessages"],
            (
                "Messages are removed from the source, and a rollback does not return them. \
                 Switch the clients to this release first.",
                "消息会从源集群移除，回滚不会将其退回。请先将客户端切换到本 Release。",
            ),
        );
    }
}

fn assess_version(old: &Values, new: &Values, assessment: &mut UpgradeAssessment) {
    if new.version < old.version {
        assessment.refuse(
            &["version"],
            ("RabbitMQ cannot be downgraded.", "RabbitMQ 不能降级。"),
        );
    } else if !old.version.upgrades_to(new.version) {
        assessment.refuse(
            &["version"],
            (
                "This upgrade skips a required version. Upgrade to 4.2 first.",
                "此升级跳过了必经版本，请先升级到 4.2。",
            ),
        );
    } else if old.version.supports_mnesia()
        && !new.version.supports_mnesia()
        && !new.feature_flags.khepri
    {
        assessment.warn(
            Precondition,
            &["version"],
            (
                "A cluster created before 4.2 must also set featureFlags.khepri to true.",
                "在 4.2 之前创建的集群还须将 featureFlags.khepri 设为 true。",
            ),
        );
    }
    if old.version < Version::V4_3
        && new.version >= Version::V4_3
        && !new.tuning.permit_deprecated_features
    {
        assessment.warn(
            Downtime,
            &["version", "tuning.permitDeprecatedFeatures"],
            (
                "Older Celery and Spring AMQP clients need tuning.permitDeprecatedFeatures.",
                "较旧的 Celery 和 Spring AMQP 客户端需要启用 tuning.permitDeprecatedFeatures。",
            ),
        );
    }
    let text = ("All nodes must be running.", "所有节点都必须在运行。");
    assessment.warn(Precondition, &["version"], text);
    if new.feature_flags.khepri {
        assessment.warn(Precondition, &["featureFlags.khepri"], text);
        let text = (
            "This cannot be rolled back. Take a backup first.",
            "此更改无法回滚。请先备份。",
        );
        assessment.warn(Irreversible, &["featureFlags.khepri"], text);
    }
}

fn assess_queue_types(old: &Values, new: &Values, assessment: &mut UpgradeAssessment) {
    let retypes_vhost = new.topology.vhosts.iter().any(|vhost| {
        let before = old.topology.vhosts.iter().find(|it| it.name == vhost.name);
        before.map_or(vhost.name == DEFAULT_VHOST, |it| {
            it.default_queue_type != vhost.default_queue_type
        })
    });
    let [before, after] = [old, new].map(|it| it.tuning.configuration.get("default_queue_type"));
    for (path, applies) in [
        ("topology.vhosts", retypes_vhost),
        ("tuning.configuration", before != after),
    ] {
        let text = (
            "A rollback is refused once queues have the new default queue type.",
            "一旦有队列使用新的默认队列类型，回滚就会被拒绝。",
        );
        assessment.warn(Irreversible, applies.then_some(path).as_slice(), text);
    }
}

fn assess_restarts(old: &Values, new: &Values, assessment: &mut UpgradeAssessment) {
    let paths = assessment.restarts_outside("");
    let downtime = if old.replicas.min(new.replicas) == 1 {
        (
            "The only node restarts, so clients cannot connect until it is back.",
            "唯一的节点将重启，恢复之前客户端无法连接。",
        )
    } else {
        (
            "Classic queues are unavailable while their node restarts, and lose transient \
          messages. Replicated queues stay available to clients that reconnect.",
            "经典队列在其节点重启期间不可用，且会丢失非持久消息。\
          多副本队列对重连的客户端保持可用。",
        )
    };
    assessment.warn(Downtime, &paths, downtime);
    if old.persistence.storage.mode == StorageMode::EmptyDir {
        assessment.warn(
            DataLoss,
            &paths,
            (
                "Storage is EmptyDir, so recreating the pod loses all messages.",
                "存储为 EmptyDir，重建 Pod 会丢失全部消息。",
            ),
        );
    }
}

fn assess_membership(old: &Values, new: &Values, assessment: &mut UpgradeAssessment) {
    if new.replicas < old.replicas {
        let (kind, text) = if new.scale_in.discard_messages {
            (
                DataLoss,
                (
                    "Messages in classic queues on the removed nodes are lost.",
                    "被移除节点上经典队列中的消息将丢失。",
                ),
            )
        } else {
            (
                Precondition,
                (
                    "Classic queues on the removed nodes must be empty and unused.",
                    "被移除节点上的经典队列必须为空且未被使用。",
                ),
            )
        };
        assessment.warn(kind, &["replicas"], text);
    }
    if !new.recovery.confirmation.is_empty() {
        assessment.warn(
            DataLoss,
            &["recovery"],
            (
                "Forced recovery loses everything that the surviving node had not received.",
                "强制恢复会丢失幸存节点尚未收到的全部数据。",
            ),
        );
    }
    if new.cookie.allow_rotation {
        assessment.warn(
            Downtime,
            &["cookie"],
            (
                "If the cookie has changed, all nodes stop at once.",
                "若 Cookie 已更改，所有节点将同时停止。",
            ),
        );
    } else {
        assessment.warn(
            Precondition,
            &["cookie.source", "cookie.secretName", "cookie.secretKey"],
            (
                "A different cookie requires cookie.allowRotation.",
                "更换 Cookie 需要启用 cookie.allowRotation。",
            ),
        );
    }
}

fn assess_access(old: &Values, new: &Values, assessment: &mut UpgradeAssessment) {
    let (before, after) = (&old.topology, &new.topology);
    let paths: Vec<&str> = [
        ("authentication", true),
        ("tls.secretName", new.tls.secret_name.is_empty()),
        ("tls.verifyClients", new.tls.verify_clients),
        ("plugins", loses_entry(&old.plugins, &new.plugins)),
        ("topology.users", loses_entry(&before.users, &after.users)),
        (
            "topology.permissions",
            loses_entry(&before.permissions, &after.permissions),
        ),
    ]
    .into_iter()
    .filter_map(|(path, applies)| applies.then_some(path))
    .collect();
    assessment.warn(
        Downtime,
        &paths,
        (
            "Clients that depend on the previous credentials or protocols can be rejected.",
            "依赖原有凭据或协议的客户端可能被拒绝。",
        ),
    );
}

fn assess_topology(old: &Topology, new: &Topology, assessment: &mut UpgradeAssessment) {
    let immutable = (
        "An existing entry cannot be changed. Use a policy, or declare a new name.",
        "已有条目不能更改，请使用策略或声明新的名称。",
    );
    if changes_entry(&old.queues, &new.queues, |queue| {
        [&queue.vhost, &queue.name]
    }) {
        assessment.warn(Precondition, &["topology.queues"], immutable);
    }
    if changes_entry(&old.exchanges, &new.exchanges, |exchange| {
        [&exchange.vhost, &exchange.name]
    }) {
        assessment.warn(Precondition, &["topology.exchanges"], immutable);
    }
    let adds_limit = new
        .policies
        .iter()
        .filter(|policy| !old.policies.contains(policy))
        .flat_map(|policy| policy.definition.keys())
        .any(|key| limits_messages(key));
    if adds_limit {
        assessment.warn(
            DataLoss,
            &["topology.policies"],
            (
                "Length limits and TTLs can drop messages that are already queued.",
                "长度限制和 TTL 可能丢弃队列中已有的消息。",
            ),
        );
    }
    if loses_entry(&old.bindings, &new.bindings) {
        assessment.warn(
            DataLoss,
            &["topology.bindings"],
            (
                "Queued messages are kept, but new messages that match no binding are dropped.",
                "队列中的消息会保留，但不匹配任何绑定的新消息将被丢弃。",
            ),
        );
    }
}

fn loses_entry<T: PartialEq>(old: &[T], new: &[T]) -> bool {
    old.iter().any(|entry| !new.contains(entry))
}

fn changes_entry<T: PartialEq>(old: &[T], new: &[T], key: fn(&T) -> [&String; 2]) -> bool {
    old.iter().any(|before| {
        new.iter()
            .any(|after| key(before) == key(after) && before != after)
    })
}
