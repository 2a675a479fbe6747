//! Builds an `Operation` from an `observe` and a `plan` function, so that simple operations need
//! not each implement the phase, fingerprint and limits.

use midships_engine::step::{Operation, OperationIdentity, PlanningOutcome};

use crate::desired::DesiredRelease;
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::survey::{OperationTrigger, patient_limits};
use crate::vocabulary::Query;

/// The desired state that an operation plans for, and the hook or schedule that started it.
pub(crate) struct PlanInput {
    pub desired: DesiredRelease,
    pub run: OperationTrigger,
}

/// The name and planning functions of an operation, before they are combined with a release's
/// desired state.
pub(crate) struct Planner {
    pub name: &'static str,
    /// Whether planning waits as long as servers may take to start.
    pub waits_for_servers: bool,
    pub observe: fn(&PlanInput, &Observation) -> Vec<Query>,
    pub plan: fn(&PlanInput, &Observation) -> PlanningOutcome<RedisStep>,
}

impl Planner {
    pub(crate) fn bind(
        self,
        desired: DesiredRelease,
        run: OperationTrigger,
    ) -> impl Operation<Step = RedisStep> {
        PlannerOperation(self, PlanInput { desired, run })
    }
}

struct PlannerOperation(Planner, PlanInput);

impl Operation for PlannerOperation {
    type Step = RedisStep;

    fn identity(&self) -> OperationIdentity {
        let Self(planner, PlanInput { desired, run, .. }) = self;
        let identity = OperationIdentity::new(planner.name, run.phase(), &desired.digest);
        if planner.waits_for_servers {
            return identity.within(patient_limits(desired));
        }
        identity
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        (self.0.observe)(&self.1, seen)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        (self.0.plan)(&self.1, seen)
    }
}
