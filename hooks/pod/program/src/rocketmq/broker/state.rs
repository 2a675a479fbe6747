//! What a start leaves for the agent, which can be restarted at any moment.

use midships_pod_decisions::rocketmq::start::Facts;
use serde::{Deserialize, Serialize};

use crate::outcome::Result;
use crate::rocketmq::group::Mode;
use crate::{files, status};

const FILE: &str = "/var/rocketmq/start.json";
/// The settings that the broker has started with. It saves each change there.
pub(super) const CONFIGURATION: &str = "/var/rocketmq/broker.conf";
/// Exists on the volume from a start without a store until the broker has all that RocketMQ does not replicate at once.
pub(super) const INCOMPLETE: &str = "incomplete";
/// Exists from an operator's consent until a replica has caught up.
pub(super) const SINGLE_COPY: &str = "/var/rocketmq/single-copy";

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(super) struct State {
    pub mode: Mode,
    pub version: Option<[u32; 3]>,
    /// The offset that a fixed master's log must reach, and what it then records in `intact-since`.
    pub continuity: Option<(u64, String)>,
    /// Whether the broker has listened, and its start is recorded on the volume.
    pub is_recorded: bool,
    /// Whether the pod has been ready.
    pub has_opened: bool,
}

impl State {
    pub(super) fn read() -> Result<Self> {
        Ok(serde_json::from_str(&files::read(FILE))?)
    }

    pub(super) fn save(&self) -> Result {
        files::write(FILE, &serde_json::to_string(self)?)
    }
}

pub(super) fn publish(facts: &Facts) -> Result {
    files::update(&status::FACTS, &serde_json::to_string(facts)?)
}

pub(super) fn published() -> Facts {
    serde_json::from_str(&files::read(&status::FACTS)).unwrap_or_default()
}
