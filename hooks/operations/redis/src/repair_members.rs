//! `repair_members`: servers that lost their volume rejoin the cluster, and node IDs without a pod are forgotten.

use midships_engine::step::{Limits, Operation, Planning, Verdict};

use crate::desired::Desired;
use crate::membership;
use crate::steps::{Observation, RedisStep, told};
use crate::survey::{Run, absent, nothing};
use crate::view::{View, ask_nodes};
use crate::vocabulary::Query;

/// The operation, for one release.
#[derive(Clone, Debug)]
pub(crate) struct RepairMembers {
    desired: Desired,
    run: Run,
}

impl RepairMembers {
    pub(crate) fn new(desired: Desired, run: Run) -> Self {
        Self { desired, run }
    }
}

impl Operation for RepairMembers {
    type Step = RedisStep;

    fn name(&self) -> &'static str {
        "repair_members"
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
        let shards = &self.desired.shards;
        seen.unasked(ask_nodes(shards).chain(membership::queries(shards, View::new(seen))))
    }

    fn plan(&self, seen: &Observation) -> Planning<RedisStep> {
        let (view, shards) = (View::new(seen), &self.desired.shards);
        let is_upgrade = self.run == Run::After;
        // The rest of an upgrade needs every server. A scheduled run repairs the shards that it can.
        if is_upgrade && let Err(silent) = view.landscape(shards) {
            return absent(&format!("servers are not responding: {}", told(&silent)));
        }
        let discards_lost_slots = is_upgrade && self.desired.requirements.discards_lost_slots;
        match membership::assess(shards, discards_lost_slots, view) {
            Verdict::Done => nothing("no server needs to rejoin the cluster"),
            Verdict::Fail(problem) => Planning::Refused(problem),
            Verdict::Act { .. } | Verdict::Wait { .. } => {
                Planning::Steps(vec![RedisStep::MembersRepaired {
                    shards: shards.clone(),
                    discards_lost_slots,
                }])
            }
        }
    }
}
