//! What a pod tells its peers, beside what its server tells them.

use midships_pod_decisions::redis::history::{self, DataAtStart, History, Position};
use midships_pod_decisions::redis::witness::Sighting;
use serde::{Deserialize, Serialize};

use crate::outcome::Result;
use crate::{files, status};

/// Pods of different chart versions read each other's facts, so fields can only be added.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Facts {
    pub history: History,
    /// Whether the server has served or replicated since its start.
    pub has_joined: bool,
    /// For how many seconds such a replica has not heard from its master.
    pub silence: u64,
    /// The position of a master that accepts writes, and the addresses of its replicas that are in sync.
    pub progress: Option<(Position, Vec<String>)>,
    /// Whether the pod is stopping.
    pub is_leaving: bool,
    /// What a Sentinel remembers of the master.
    pub sighting: Option<Sighting>,
}

impl Facts {
    pub(super) fn own() -> Self {
        serde_json::from_str(&files::read(&status::FACTS)).unwrap_or_default()
    }

    pub(super) fn publish(&self) -> Result {
        files::update(&status::FACTS, &serde_json::to_string(self)?)
    }

    /// Until when the server had the newest data, by this pod's clock if it has joined.
    pub(super) fn time(&self) -> u64 {
        if self.has_joined {
            files::now().saturating_sub(self.silence)
        } else {
            self.history.age.time
        }
    }
}

pub(super) fn recorded_history() -> Option<History> {
    History::parse(&files::read(history::FILE))
}

/// Records and publishes how new the data is, before the server touches its files.
pub(super) fn record_start(data: DataAtStart, is_cluster: bool) -> Result<History> {
    let write = |history: &History| {
        files::update(history::FILE, &history.text(is_cluster))
            .map_err(|error| std::io::Error::other(error.to_string()))
    };
    // A full volume must not keep the server from starting.
    let (history, _) = History::begin(recorded_history(), data, write);
    Facts {
        history,
        ..Facts::default()
    }
    .publish()?;
    Ok(history)
}
