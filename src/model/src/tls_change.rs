//! The TLS changes that require stopping the release, and those that are impossible even then.

use serde_json::Value;

use crate::redis::role::Role;
use crate::risk::{RiskKind, UpgradeAssessment};
use crate::rocketmq::name_servers::NameServerSource;
use crate::view::ReleaseValues;

/// The `tls` fields that decide how servers connect. The others only describe the issued certificate.
pub const FIELDS: [&str; 4] = [
    "tls.secretName",
    "tls.enforced",
    "tls.verifyClients",
    "tls.interNode",
];

/// Returns the reason, in English and Chinese, why `tls` cannot change even while the release is
/// stopped. `old` and `new` must include the defaults.
#[must_use]
pub fn obstacle(old: &Value, new: &Value) -> Option<(&'static str, &'static str)> {
    obstacle_between(ReleaseValues::of(old), ReleaseValues::of(new))
}

pub(crate) fn obstacle_between(
    old: ReleaseValues<'_>,
    new: ReleaseValues<'_>,
) -> Option<(&'static str, &'static str)> {
    let is_linked = |values: ReleaseValues<'_>| {
        values.replication().role().is_other_than(Role::None)
            || values
                .name_servers()
                .source()
                .is_other_than(NameServerSource::Own)
            || values.brokers().enabled() == Some(false)
            || !values.name_servers().extra_addresses().is_empty()
            || values.takeover().enabled()
    };
    if is_linked(old) || is_linked(new) {
        return Some((
            "The servers at the other end of replication, takeover or nameServers keep running, and could not connect afterward. \
             Unlink the release first, for example with replication.role: None.",
            "replication、takeover 或 nameServers 另一端的服务器仍在运行，更改后将无法连接。请先解除关联，例如设置 replication.role: None。",
        ));
    }
    // With controllers, the release must already be stopped: the hook makes the elected masters read-only before a stop, and needs their
    // current TLS settings to connect.
    (new.controllers().enabled() && !old.stopped()).then_some((
        "With controllers, stop the release first, and change TLS in the next upgrade.",
        "使用 Controller 时，请先停止 Release，再在下一次升级中更改 TLS。",
    ))
}

/// Adds the refusals that depend on whether the release is stopped. `splits_servers` says whether the chart's servers could not connect
/// to each other while the change is rolled out.
pub(crate) fn assess(
    old: ReleaseValues<'_>,
    new: ReleaseValues<'_>,
    splits_servers: bool,
    assessment: &mut UpgradeAssessment,
) {
    if old.stopped() || new.stopped() {
        if let Some(reason) = obstacle_between(old, new) {
            assessment.refuse(&FIELDS, reason);
        }
        return;
    }
    if splits_servers {
        assessment.refuse(
            &["tls.secretName", "tls.issuerRef"],
            (
                "Servers with and without TLS cannot connect to each other. Make this change while the release is stopped.",
                "启用与未启用 TLS 的服务器无法互相连接。请在 Release 停止期间进行此更改。",
            ),
        );
    } else if [old, new]
        .iter()
        .all(|values| !values.tls().issuer_ref().name().is_empty())
    {
        assessment.warn(
            RiskKind::Precondition,
            &["tls.issuerRef"],
            (
                "The running servers trust only the current CA. Change the issuer together with `stopped`.",
                "运行中的服务器只信任当前的 CA。请与 stopped 一起更改签发者。",
            ),
        );
    }
}
