//! A setting of a running server that differs from the values, usually because someone has changed it by hand.

use serde::{Deserialize, Serialize};

use crate::risk::RiskKind;

/// The fields and groups that decide the settings whose reset can delete data.
pub const GUARDED_FIELDS: [&str; 6] = [
    "brokers.configuration",
    "memory",
    "persistence.mode",
    "server.resources.limits.memory",
    "topology.policies",
    "topology.queues",
];

/// One difference between a server and the values.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct LiveSetting {
    /// The pod whose restart resets the setting. Empty if the setting outlasts restarts.
    pub pod: String,
    /// The setting, as the server names it.
    pub name: String,
    /// The field of the values that decides the setting.
    pub field: String,
    /// A description of the difference.
    pub text: String,
    /// What resetting it can cause.
    pub risk: Option<RiskKind>,
    /// Whether the hook Jobs leave it as it is.
    pub is_kept: bool,
    /// Whether the server has data that needs the setting, so that it must not restart.
    pub blocks_restart: bool,
}

/// The result of comparing a release's servers with its values.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Comparison {
    /// The differences that were found.
    pub settings: Vec<LiveSetting>,
    /// The pods whose own settings were compared.
    #[serde(skip)]
    pub read: Vec<String>,
    /// The pods that did not respond, and may differ in any setting.
    pub unread: Vec<String>,
    /// What else was not compared. None of it protects data.
    pub notes: Vec<String>,
}

impl Comparison {
    /// The comparison in which none of these pods responded.
    pub fn failed(pods: impl IntoIterator<Item = String>) -> Self {
        pods.into_iter().map(|pod| (pod, None)).collect()
    }
}

/// Collects each pod's differences, which are `None` if it did not respond.
impl FromIterator<(String, Option<Vec<LiveSetting>>)> for Comparison {
    fn from_iter<I: IntoIterator<Item = (String, Option<Vec<LiveSetting>>)>>(pods: I) -> Self {
        let mut comparison = Self::default();
        for (pod, settings) in pods {
            match settings {
                Some(settings) => {
                    comparison.settings.extend(settings);
                    comparison.read.push(pod);
                }
                None => comparison.unread.push(pod),
            }
        }
        comparison
    }
}

impl LiveSetting {
    /// Why a setting is kept, and the two ways to end that.
    #[must_use]
    pub fn advice(&self) -> String {
        format!(
            "put the live value into {}, or set it back on the server, for example with `midships cli`",
            self.field
        )
    }

    /// The warning about a setting that the Jobs leave.
    #[must_use]
    pub fn warning(&self) -> String {
        format!(
            "{}. That is left as it is, because undoing it can delete data; {}",
            self.text,
            self.advice()
        )
    }

    /// Why an upgrade that restarts the pod is refused.
    #[must_use]
    pub fn refusal(&self) -> String {
        format!(
            "{}. This change can restart or stop the pod, which would undo that and can delete data",
            self.text
        )
    }
}
