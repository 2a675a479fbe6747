//! `nameServers.configuration`: the properties that the chart sets itself.

use super::NameServers;
use crate::rules::prelude::*;

/// The property that makes a name server include the order configuration in topic routes. The chart turns it on by default.
pub const SERVE_ORDER: &str = "orderMessageEnable";

const MANAGED: [&str; 7] = [
    "bindAddress",
    "configStorePath",
    "enableControllerInNamesrv",
    "kvConfigPath",
    "listenPort",
    "rocketmqHome",
    "useTLS",
];

impl NameServers {
    /// Whether the release's own name servers include the configuration of ordered topics in the routes that they return to producers.
    #[must_use]
    pub fn serves_order(&self) -> bool {
        let configured = self.configuration.get(SERVE_ORDER);
        configured.is_none_or(|value| value.to_string().eq_ignore_ascii_case("true"))
    }
}

pub(super) const KEYS_ARE_NOT_MANAGED: Rule = Rule {
    id: "name-server-configuration-is-not-managed",
    allowed: "properties that the chart does not manage",
    hint: "remove the key; use nameServers.storage, outside, tls or controllers instead",
    check: each_entry(
        "nameServers.configuration",
        &reject(KEY).when(&[KEY.is_in(&MANAGED)]),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"nameServers":{"configuration":{"orderMessageEnable":false}}}"#),
        refused(
            r#"{"nameServers":{"configuration":{"listenPort":9877}}}"#,
            &["nameServers.configuration.listenPort"],
        ),
    ],
};
