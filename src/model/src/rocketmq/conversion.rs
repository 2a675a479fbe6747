//! Checks an upgrade that enables controllers: the changes that may accompany it, and the refused changes of broker names.

use super::brokers::BrokerNamingScheme;
use crate::change::{ChangeEffect, FieldChange};
use crate::description::is_within;
use crate::risk::{RiskKind, UpgradeAssessment};
use crate::view::ReleaseValues;

const ENABLED: &str = "controllers.enabled";
const NAMING: &str = "brokers.naming";
/// The values sections that must not change in the upgrade that enables controllers. The operations that apply those changes would need the
/// controllers before they exist, or the old pods would miss the change.
const SERVER_SECTIONS: [&str; 6] = [
    "accessControl",
    "brokers",
    "clusterDomain",
    "nameServers",
    "outside",
    "tls",
];

/// If `changes` enable controllers, the paths of the other changes that must be made in a separate upgrade.
#[must_use]
pub fn conflicts(changes: &[FieldChange]) -> Vec<String> {
    if !changes
        .iter()
        .any(|change| change.path == ENABLED && change.new == true)
    {
        return Vec::new();
    }
    let conflicting = changes.iter().filter(|change| {
        // Adding replicas normally needs no operation. It still conflicts, because the switch to
        // controllers would wait for the new replicas.
        (matches!(
            change.effect,
            ChangeEffect::Restart | ChangeEffect::Operation(_)
        ) || change.path == "brokers.replicasPerGroup")
            && change.path != "brokers.replication"
            && SERVER_SECTIONS
                .iter()
                .any(|section| is_within(&change.path, section))
    });
    conflicting.map(|change| change.path.clone()).collect()
}

/// Adds the refusals and the downtime that result from changing `controllers.enabled` or `brokers.naming`. `old` and `new` must include the
/// defaults.
pub(super) fn assess(
    old: ReleaseValues<'_>,
    new: ReleaseValues<'_>,
    assessment: &mut UpgradeAssessment,
) {
    let is_elected = |values: ReleaseValues<'_>| values.controllers().enabled();
    let is_numbered = |values: ReleaseValues<'_>| {
        is_elected(values) && !values.brokers().naming().is(BrokerNamingScheme::Roles)
    };
    if is_elected(old) && !is_elected(new) {
        return assessment.refuse(
            &[ENABLED],
            (
                "Controllers cannot be disabled once a broker group has registered with them.",
                "Broker 组在 Controller 注册后，不能再关闭 Controller。",
            ),
        );
    }
    if is_numbered(old) != is_numbered(new) {
        return assessment.refuse(
            &[if is_elected(old) { NAMING } else { ENABLED }],
            (
                "This would rename the brokers' volumes. A release that was installed without controllers needs brokers.naming: \
                 Roles with them. Any other keeps its value.",
                "此更改会重命名 Broker 的存储卷。安装时未启用 Controller 的 Release，启用后须设置 brokers.naming: Roles；\
                 其他 Release 须保持原值。",
            ),
        );
    }
    if is_elected(old) || !is_elected(new) {
        return;
    }
    // The controllers do not exist yet, so their create-only fields may still change.
    assessment
        .changes
        .retain(|it| it.path == ENABLED || !is_within(&it.path, "controllers"));
    assessment.refuse(
        &conflicts(&assessment.changes),
        (
            "Make this change in another upgrade than the one that enables controllers.",
            "请在启用 Controller 之外的另一次升级中进行此更改。",
        ),
    );
    if new.brokers().allow_restart() == Some(false) {
        assessment.refuse(
            &[ENABLED],
            (
                "This restarts the brokers. Set brokers.allowRestart to true to allow it.",
                "此更改会重启 Broker。如需允许，请将 brokers.allowRestart 设为 true。",
            ),
        );
    }
    assessment.warn(
        RiskKind::Downtime,
        &[ENABLED],
        (
            "Each broker group stops for one broker start. Its consumers pause, and so do the producers of topics on only that group.",
            "每个 Broker 组会停止一次，时长为一次 Broker 启动。其消费者将暂停，仅位于该组的主题的生产者也将暂停。",
        ),
    );
}
