//! The TLS changes that require stopping the release, and those that are impossible even then.

use serde_json::Value;

use crate::risk::{Assessment, RiskKind};

/// Returns the reason, in English and Chinese, why `tls` cannot change even while the release is
/// stopped. `old` and `new` must include the defaults.
#[must_use]
pub fn obstacle(old: &Value, new: &Value) -> Option<(&'static str, &'static str)> {
    let is_linked = |values: &Value| {
        let differs = |pointer, own| values.pointer(pointer).is_some_and(|value| value != own);
        differs("/replication/role", "None")
            || differs("/nameServers/source", "Own")
            || values["brokers"]["enabled"] == false
            || values.pointer("/nameServers/extraAddresses/0").is_some()
            || values["takeover"]["enabled"] == true
    };
    if is_linked(old) || is_linked(new) {
        return Some((
            "The servers at the other end of replication, takeover or nameServers keep running, and could not connect afterward. \
             Unlink the release first, for example with replication.role: None.",
            "replication、takeover 或 nameServers 另一端的服务器仍在运行，更改后将无法连接。请先解除关联，例如设置 replication.role: None。",
        ));
    }
    // The hook makes elected masters read-only before a stop, and needs their current TLS settings to connect.
    (new["controllers"]["enabled"] == true && old["stopped"] != true).then_some((
        "With controllers, stop the release first, and change TLS in the next upgrade.",
        "使用 Controller 时，请先停止 Release，再在下一次升级中更改 TLS。",
    ))
}

/// Adds the refusals that depend on whether the release is stopped.
pub(crate) fn assess(chart: &str, old: &Value, new: &Value, assessment: &mut Assessment) {
    if old["stopped"] == true || new["stopped"] == true {
        // The hook does not see the other fields, which only describe the issued certificate.
        let paths = ["secretName", "enforced", "verifyClients", "interNode"];
        if let Some(reason) = obstacle(old, new) {
            assessment.refuse(&paths.map(|name| format!("tls.{name}")), reason);
        } else if chart == "rocketmq" {
            assessment.warn(
                RiskKind::Precondition,
                &["tls.secretName", "tls.enforced"],
                (
                    "Brokers of other releases that use these name servers need matching TLS settings.",
                    "使用这些 NameServer 的其他 Release 的 Broker 需要匹配的 TLS 设置。",
                ),
            );
        }
        return;
    }
    let has = |values: &Value, pointer| values.pointer(pointer).is_some_and(|name| name != "");
    let (was_secured, is_secured) = (has(old, "/tls/secretName"), has(new, "/tls/secretName"));
    let splits_servers = match chart {
        "redis-sentinel" | "redis-cluster" => was_secured != is_secured,
        "rocketmq" => was_secured && !is_secured && old["controllers"]["enabled"] == true,
        _ => false,
    };
    if splits_servers {
        assessment.refuse(
            &["tls.secretName", "tls.issuerRef"],
            (
                "Servers with and without TLS cannot connect to each other. Make this change while the release is stopped.",
                "启用与未启用 TLS 的服务器无法互相连接。请在 Release 停止期间进行此更改。",
            ),
        );
    } else if has(old, "/tls/issuerRef/name") && has(new, "/tls/issuerRef/name") {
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
