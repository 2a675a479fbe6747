//! `spread_masters`: no zone has half of a cluster's masters. The scheduler places pods, but failovers and restarts decide their roles.

use midships_engine::step::{Limits, Operation, Planning, Verdict};

use crate::desired::Desired;
use crate::master_zones;
use crate::steps::{Observation, RedisStep};
use crate::survey::{Run, absent, nothing};
use crate::vocabulary::Query;

/// The operation, for one release.
#[derive(Clone, Debug)]
pub(crate) struct SpreadMasters {
    desired: Desired,
    run: Run,
}

impl SpreadMasters {
    pub(crate) fn new(desired: Desired, run: Run) -> Self {
        Self { desired, run }
    }
}

impl Operation for SpreadMasters {
    type Step = RedisStep;

    fn name(&self) -> &'static str {
        "spread_masters"
    }

    fn phase(&self) -> &'static str {
        self.run.phase().as_str()
    }

    fn fingerprint(&self) -> String {
        self.desired.digest.clone()
    }

    fn limits(&self) -> Limits {
        Limits {
            seconds: self.desired.patience_seconds,
            ..Limits::default()
        }
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        seen.unasked(master_zones::queries(
            &self.desired.full_name,
            &self.desired.shards,
        ))
    }

    fn plan(&self, seen: &Observation) -> Planning<RedisStep> {
        let (cluster, shards) = (self.desired.full_name.clone(), self.desired.shards.clone());
        match master_zones::assess(&cluster, &shards, seen) {
            Verdict::Done => nothing("no zone has half of the masters"),
            Verdict::Act { .. } => {
                Planning::Steps(vec![RedisStep::MastersSpread { cluster, shards }])
            }
            Verdict::Wait { why, .. } if self.run == Run::Scheduled => nothing(&why),
            Verdict::Wait { why, .. } => absent(&why),
            Verdict::Fail(problem) => Planning::Refused(problem),
        }
    }
}
