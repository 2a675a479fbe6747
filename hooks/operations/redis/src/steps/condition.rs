//! The trait that every step implements, and the limits that steps share.

use midships_engine::step::{Limits, RequestFailure, Verdict};

use crate::desired::Shard;
use crate::query::Observation;
use crate::view::{ObservationReader, describe_failures};
use crate::vocabulary::{Command, Query};

/// The time limit for changes that depend on the kubelet, such as volume expansion.
pub(super) const KUBELET_SECONDS: u64 = 900;
/// The time limit for switchovers, and for replicas to sync with their masters.
pub(super) const HANDING_OVER_SECONDS: u64 = 900;
/// The time limit, in seconds, of a step that repairs cluster membership or replaces pods.
const REPAIR_SECONDS: u64 = 300;
const REPAIR_ATTEMPTS: u32 = 200;

/// Why a step has to wait before it can be evaluated.
#[derive(Debug)]
pub(crate) struct PendingReason(pub String);

impl From<RequestFailure> for PendingReason {
    fn from(silent: RequestFailure) -> Self {
        Self(describe_failures(&[silent]))
    }
}

impl From<Vec<RequestFailure>> for PendingReason {
    fn from(silent: Vec<RequestFailure>) -> Self {
        Self(describe_failures(&silent))
    }
}

pub(crate) type Assessment = Result<Verdict<Command>, PendingReason>;

/// The interface of one Redis step: how to observe, reach and undo a state of the release. The
/// engine's `Step` trait documents the contract.
pub(crate) trait StepBehavior {
    /// The shards whose servers are queried with `CLUSTER NODES`, in addition to `queries`.
    fn shards(&self) -> &[Shard] {
        &[]
    }

    /// Whether the step first rejoins servers that lost their volume to the cluster. A step needs
    /// this if it would otherwise wait for those servers forever.
    fn rejoins(&self) -> bool {
        false
    }

    fn limits(&self) -> Limits {
        limits(Limits::default().seconds)
    }

    fn queries(&self, _seen: &Observation) -> Vec<Query> {
        Vec::new()
    }

    fn assess(&self, seen: &Observation) -> Assessment;

    fn undoable(&self) -> bool {
        false
    }

    /// The queries that `undo` needs in addition to the step's regular ones.
    fn undo_queries(&self) -> Vec<Query> {
        Vec::new()
    }

    /// By default nothing is undone, and the next plan continues from the current state.
    fn undo(&self, seen: &Observation) -> Assessment {
        ObservationReader::new(seen).landscape(self.shards())?;
        Ok(Verdict::Done)
    }

    fn relief(&self, _seen: &Observation) -> Vec<Command> {
        Vec::new()
    }
}

/// The default limits of a step, with the given timeout in seconds.
pub(super) fn limits(seconds: u64) -> Limits {
    Limits {
        seconds,
        attempts: 20,
        ..Limits::default()
    }
}

/// The limits of a step that may need one switchover per shard.
pub(super) fn switchover_limits(shards: &[Shard]) -> Limits {
    let mut limits = limits(HANDING_OVER_SECONDS);
    limits.attempts += u32::try_from(shards.len()).unwrap_or(u32::MAX);
    limits
}

/// The limits of a step that repairs cluster membership. They are generous, because servers rejoin
/// one at a time, and a failover election may be retried only after a minute.
pub(super) fn repair_limits() -> Limits {
    Limits {
        attempts: REPAIR_ATTEMPTS,
        ..limits(REPAIR_SECONDS)
    }
}
