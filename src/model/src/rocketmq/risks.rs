//! Downtime, data loss and forbidden changes in an upgrade of RocketMQ. The pre-upgrade Job rejects
//! the same changes.

use super::advertising::AdvertisedHostSource;
use super::topics::lifted_restriction;
use super::{Brokers, NameServerSource, SyncMode, Values};
use crate::description::is_within;
use crate::fields::StorageMode;
use crate::risk::RiskKind::{DataLoss, Downtime, Irreversible, Precondition};
use crate::risk::UpgradeAssessment;

pub(super) fn assess(old: &Values, new: &Values, assessment: &mut UpgradeAssessment) {
    // Server pods use the hook image (in an init container) only with TLS, controllers or load balancer
    // addresses. Otherwise, changing the hook settings restarts nothing.
    let is_plain = new.tls.secret_name.is_empty()
        && new.outside.advertise != AdvertisedHostSource::LoadBalancer;
    if is_plain && !new.controllers.enabled {
        assessment.mark_online(&["hook"]);
    } else if is_plain || !new.proxy.enabled {
        assessment.mark_online(&["hook.image.repository", "hook.image.tag"]);
    }
    assess_rollback(old, new, assessment);
    assess_image(
        "nameServers.image.tag",
        &old.name_servers.image.tag,
        &new.name_servers.image.tag,
        assessment,
    );
    if new.brokers.enabled {
        assess_image(
            "brokers.image.tag",
            &old.brokers.image.tag,
            &new.brokers.image.tag,
            assessment,
        );
        broker_restarts(&old.brokers, &new.brokers, assessment);
        assess_messages(&old.brokers, &new.brokers, assessment);
    }
    if new.name_servers.source == NameServerSource::Own && new.name_servers.count == 1 {
        let mut restarts = assessment.restarts_outside("brokers");
        let shared = [
            "nameServers",
            "imageRegistry",
            "imagePullSecrets",
            "nameLabel",
            "tls",
        ];
        restarts.retain(|path| shared.iter().any(|group| is_within(path, group)));
        assessment.warn(
            Downtime,
            &restarts,
            (
                "The only name server restarts. Running clients use cached routes, but new \
                 clients cannot start meanwhile.",
                "唯一的 NameServer 将重启。运行中的客户端使用缓存的路由，但期间新客户端无法启动。",
            ),
        );
        if new.name_servers.storage.mode == StorageMode::EmptyDir {
            assessment.warn(
                Precondition,
                &restarts,
                (
                    "The upgrade is refused if the name server holds KV config, which would be \
                     lost with its EmptyDir.",
                    "若 NameServer 存有 KV 配置，升级会被拒绝，因为这些配置会随 EmptyDir 丢失。",
                ),
            );
        }
    }
}

/// Adds the points of no return that only the hook refuses, because they depend on the state that the upgrade leaves on the brokers.
fn assess_rollback(old: &Values, new: &Values, assessment: &mut UpgradeAssessment) {
    let restricts = |path: &str| {
        let mut lists = assessment.changes.iter().filter(|it| it.path == path);
        lists.any(|change| {
            let mut entries = change.new.as_array().into_iter().flatten();
            entries.any(|entry| {
                let mut before = change.old.as_array().into_iter().flatten();
                let before = before.find(|it| it["name"] == entry["name"]);
                let mut fields = entry.as_object().into_iter().flatten();
                fields.any(|(key, value)| {
                    before.is_none_or(|it| it[key].is_null())
                        && lifted_restriction(key, value, before.is_some()).is_some()
                })
            })
        })
    };
    let gets_replica =
        old.brokers.replicas_per_group == 0 && new.brokers.replication == SyncMode::Synchronous;
    let (keys, tls) = (&old.access_control, &old.tls);
    let rows = [
        ("topics", restricts("topics")),
        ("consumerGroups", restricts("consumerGroups")),
        ("brokers.replicasPerGroup", gets_replica),
        (
            "accessControl.enforced",
            new.access_control.enforced && keys.secret_name.is_empty(),
        ),
        (
            "tls.enforced",
            new.tls.enforced && tls.secret_name.is_empty(),
        ),
    ];
    let paths: Vec<&str> = rows
        .into_iter()
        .filter_map(|(path, applies)| applies.then_some(path))
        .collect();
    assessment.warn(
        Irreversible,
        &paths,
        (
            "A rollback is refused, because the brokers would keep requiring this. Undo it with an upgrade.",
            "回滚会被拒绝，因为 Broker 仍会保留此要求。请通过升级来撤销。",
        ),
    );
}

/// The version that a tag such as `5.4.0-jdk17` starts with.
fn version(tag: &str) -> Option<[u32; 3]> {
    crate::version::numbers(tag).try_into().ok()
}

fn assess_image(path: &str, old: &str, new: &str, assessment: &mut UpgradeAssessment) {
    let reason = match (version(old), version(new)) {
        (_, None) => (
            "The tag must start with a RocketMQ version, such as 5.4.0-custom, so that a \
             downgrade can be ruled out.",
            "标签必须以 RocketMQ 版本号开头（如 5.4.0-custom），以便排除降级。",
        ),
        (Some(old), Some(new)) if new < old => (
            "RocketMQ cannot be downgraded once the newer version has run, because the older one \
             may not read its data.",
            "新版本运行过后 RocketMQ 不能降级，因为旧版本可能无法读取其数据。",
        ),
        (Some(old), Some(new)) if old < [4, 9, 0] && new >= [5, 0, 0] => (
            "Only RocketMQ 4.9 can be upgraded to 5.x. Upgrade to 4.9.7 first.",
            "只有 RocketMQ 4.9 可以升级到 5.x，请先升级到 4.9.7。",
        ),
        _ => return,
    };
    assessment.refuse(&[path], reason);
}

fn broker_restarts(old: &Brokers, new: &Brokers, assessment: &mut UpgradeAssessment) {
    let mut restarts = assessment.restarts_outside("nameServers");
    let host = new.image.repository.split_once('/');
    if host.is_some_and(|(host, _)| host.contains(['.', ':']) || host == "localhost") {
        restarts.retain(|path| path != "imageRegistry");
    }
    if version(&old.image.tag).is_some_and(|version| version < [4, 9, 4]) {
        restarts.extend(
            [
                "nameServers.count",
                "nameServers.release",
                "nameServers.addresses",
            ]
            .map(String::from),
        );
    }
    if old.storage.mode == StorageMode::EmptyDir {
        assessment.refuse(
            &restarts,
            (
                "This restarts the brokers, and with brokers.storage.mode EmptyDir all their \
                 messages would be lost.",
                "此更改会重启 Broker，而 brokers.storage.mode 为 EmptyDir 时其全部消息都会丢失。",
            ),
        );
    } else if !new.allow_restart {
        assessment.refuse(
            &restarts,
            (
                "This restarts the brokers. Set brokers.allowRestart to true to allow it.",
                "此更改会重启 Broker。如需允许，请将 brokers.allowRestart 设为 true。",
            ),
        );
    }
    if old.groups.min(new.groups) == 1 {
        assessment.warn(
            Downtime,
            &restarts,
            (
                "There is only one broker group, so sends fail while its master restarts or \
                 switches over.",
                "只有一个 Broker 组，其主节点重启或切换期间发送会失败。",
            ),
        );
    }
    if old.replicas_per_group.min(new.replicas_per_group) == 0 {
        assessment.warn(
            Downtime,
            &restarts,
            (
                "Brokers have no replicas, so a broker's messages are unavailable to consumers \
                 while it restarts.",
                "Broker 没有副本，重启期间消费者无法读取其消息。",
            ),
        );
    }
}

fn assess_messages(old: &Brokers, new: &Brokers, assessment: &mut UpgradeAssessment) {
    if new.groups < old.groups {
        if new.discard_unread_messages || new.discard_dead_letters {
            assessment.warn(
                DataLoss,
                &["brokers.groups"],
                (
                    "The removed groups lose the messages that brokers.discardUnreadMessages or \
                     brokers.discardDeadLetters allows to be dropped.",
                    "被移除的组将丢失 brokers.discardUnreadMessages 或 brokers.discardDeadLetters \
                     允许丢弃的消息。",
                ),
            );
        } else {
            assessment.warn(
                Precondition,
                &["brokers.groups"],
                (
                    "Unread and dead-letter messages block the scale-in. Consumed messages on the \
                     removed groups can no longer be replayed.",
                    "未读消息和死信会阻止缩容。被移除的组上已消费的消息无法再回溯。",
                ),
            );
        }
    }
    if new.replicas_per_group == 0 {
        assessment.warn(
            DataLoss,
            &["brokers.replicasPerGroup"],
            (
                "No replicas remain. From then on, a lost volume loses the group's messages.",
                "不再有副本。此后卷丢失则该组的消息丢失。",
            ),
        );
    }
    for (path, timing) in [
        ("brokers.replication", new.replication),
        ("brokers.flush", new.flush),
    ] {
        if timing == SyncMode::Asynchronous {
            assessment.warn(
                DataLoss,
                &[path],
                (
                    "From then on, a node failure can lose the latest acknowledged messages.",
                    "此后节点故障可能丢失最近已确认的消息。",
                ),
            );
        }
    }
    let setting =
        |brokers: &Brokers, key: &str| brokers.online_settings().remove(key).unwrap_or_default();
    let hours = |brokers: &Brokers| setting(brokers, "fileReservedTime").parse::<i32>().ok();
    let forces = |brokers: &Brokers| {
        setting(brokers, "cleanFileForciblyEnable").eq_ignore_ascii_case("true")
    };
    // A broker ignores a value that it cannot parse, and uses its default.
    let default = hours(&Values::default().brokers);
    if hours(new).or(default) < hours(old).or(default) || (forces(new) && !forces(old)) {
        assessment.warn(
            DataLoss,
            &["brokers.configuration"],
            (
                "Retention becomes shorter (fileReservedTime, cleanFileForciblyEnable). Older \
                 messages are deleted even if unread.",
                "消息保留时间将缩短（fileReservedTime、cleanFileForciblyEnable）。\
                 较早的消息即使未读也会被删除。",
            ),
        );
    }
}
