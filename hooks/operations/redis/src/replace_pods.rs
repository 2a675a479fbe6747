//! `replace_pods`: Pending and crash-looping pods on an outdated template are replaced before anything waits for them.

use midships_engine::step::{Limits, Operation, Planning, Verdict};

use crate::dead_pods::Fleet;
use crate::desired::Desired;
use crate::steps::{Observation, RedisStep, told};
use crate::survey::{Run, absent, nothing};
use crate::view::View;
use crate::vocabulary::Query;

/// The operation, for one release.
#[derive(Clone, Debug)]
pub(crate) struct ReplacePods {
    desired: Desired,
    run: Run,
}

impl ReplacePods {
    pub(crate) fn new(desired: Desired, run: Run) -> Self {
        Self { desired, run }
    }

    fn fleet(&self) -> Fleet {
        Fleet::of(&self.desired, self.run == Run::Scheduled)
    }
}

impl Operation for ReplacePods {
    type Step = RedisStep;

    fn name(&self) -> &'static str {
        "replace_pods"
    }

    fn phase(&self) -> &'static str {
        self.run.phase().as_str()
    }

    fn fingerprint(&self) -> String {
        self.desired.digest.clone()
    }

    fn limits(&self) -> Limits {
        Limits::default()
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        seen.unasked(self.fleet().queries(View::new(seen)))
    }

    fn plan(&self, seen: &Observation) -> Planning<RedisStep> {
        let fleet = self.fleet();
        match fleet.assess(View::new(seen)) {
            Ok(Verdict::Done) => nothing("no unhealthy pods on an outdated revision"),
            Ok(_) => Planning::Steps(vec![RedisStep::PodsReplaced { fleet }]),
            Err(unanswered) => absent(&told(&[unanswered])),
        }
    }
}
