//! The health of a release, which follows from its findings.

use schemars::JsonSchema;
use serde::Serialize;

use crate::doctor::catalog::{FindingKind, Severity};

/// Release health, derived from its pods and hook Jobs.
#[derive(Clone, Copy, Debug, Eq, JsonSchema, PartialEq, Serialize)]
pub enum Health {
    /// All pods are ready and no operation is running.
    Serving,
    /// An operation is running. Scheduled self-healing Jobs and backups do not count.
    Operating,
    /// Pods are missing or not ready, or a standby is not replicating.
    Degraded,
    /// The last operation failed. See the Job log or the journal.
    Failed,
    /// The release's workloads or Jobs could not be read.
    Unknown,
    /// The operation of an operation chart, such as a topic transfer, has finished.
    Completed,
    /// The operation of an operation chart was rolled back on request.
    RolledBack,
    /// The operation of an operation chart has not started, or had nothing to do.
    Idle,
}

impl Health {
    /// Derives the health of a release that has servers from its `doctor` findings.
    pub(crate) fn of(findings: impl IntoIterator<Item = (FindingKind, Severity)>) -> Self {
        let effects: Vec<_> = findings.into_iter().map(Self::effect).collect();
        [Self::Operating, Self::Failed, Self::Degraded]
            .into_iter()
            .find(|health| effects.contains(health))
            .unwrap_or(Self::Serving)
    }

    /// Returns the health that a release would have with only this finding.
    pub(crate) fn effect(finding: (FindingKind, Severity)) -> Self {
        match finding {
            (FindingKind::OperationRunning, _) => Self::Operating,
            (FindingKind::OperationFailed, _) => Self::Failed,
            (
                FindingKind::NodeDown
                | FindingKind::VolumeStranded
                | FindingKind::WorkloadMissing
                | FindingKind::WorkloadScaled
                | FindingKind::DataDamaged
                | FindingKind::PodNotStarting
                | FindingKind::VolumeLost
                | FindingKind::PodNotReady,
                _,
            )
            | (_, Severity::Critical) => Self::Degraded,
            _ => Self::Serving,
        }
    }
}
