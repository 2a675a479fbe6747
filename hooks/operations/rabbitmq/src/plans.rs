//! The planners. Each is a function from the desired state and one observation to steps, a wait or a refusal.

pub(crate) mod definitions;
pub(crate) mod membership;
pub(crate) mod recovery;
pub(crate) mod rollout;
pub(crate) mod storage;
pub(crate) mod version;

use midships_client_kubernetes::inventory::ObservedStatefulSet;
use midships_engine::step::Verdict;
use midships_model::input::stored_values;
use midships_model::view::ReleaseValues;
use serde_json::Value;

use crate::DesiredRelease;
use crate::agent::{AgentReport, MembershipState};
use crate::cluster::{ObservedCluster, PendingReason, Result};
use crate::steps::StepGoal;
use crate::steps::condition::StepBehavior;

/// Which Job is running.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum JobKind {
    Before,
    After,
    Scheduled,
}

/// The input of a planner.
pub(crate) struct PlanContext<'a> {
    pub(crate) desired: &'a DesiredRelease,
    pub(crate) cluster: ObservedCluster<'a>,
    pub(crate) run: JobKind,
}

pub(crate) type Plan = Result<Vec<StepGoal>>;

pub(crate) const NOTHING: Plan = Ok(Vec::new());

impl PlanContext<'_> {
    /// Plans one step unless its condition already holds.
    fn ensure(&self, step: impl StepBehavior + Into<StepGoal>) -> Plan {
        match step.assess(&self.cluster)? {
            Verdict::Done => NOTHING,
            Verdict::Fail(problem) => Err(PendingReason::Refused(problem)),
            Verdict::Act { .. } | Verdict::Wait { .. } => Ok(vec![step.into()]),
        }
    }

    /// Whether work on a pod must be left to the post-upgrade Job, because its server may need the
    /// new Helm values to start.
    fn needs_apply(&self, ordinal: u32) -> bool {
        let cluster = &self.cluster;
        self.run == JobKind::Before
            && cluster.broker(ordinal).is_err()
            && (cluster.inventory.is_failing(&cluster.names.pod(ordinal))
                || cluster
                    .report(ordinal)
                    .is_ok_and(|report| report.is_locked_out))
    }

    /// Whether any node may ever have accepted a message.
    fn has_served(&self) -> bool {
        let cluster = &self.cluster;
        let is_member = |report: &AgentReport| report.record.role == MembershipState::Member;
        let is_unknown = |workload: &ObservedStatefulSet| {
            (0..).zip(workload.pods()).any(|(ordinal, pod)| {
                !cluster.reports.contains_key(&ordinal)
                    && !cluster.inventory.is_unused(workload, &pod)
            })
        };
        !cluster.matching(is_member).is_empty()
            || cluster
                .inventory
                .workload(&cluster.names.stateful_set)
                .is_some_and(is_unknown)
    }

    /// The number of nodes that Helm applied last, or 0 before the first install. If it is unreadable, any node may exist.
    /// Only the pre-upgrade Job may read it.
    fn applied_replicas(&self) -> Result<u32> {
        let Some(map) = self.cluster.applied()? else {
            return Ok(0);
        };
        let replicas = ReleaseValues::of(&stored_values(&map.data)).replicas();
        let replicas = replicas.and_then(|count| count.try_into().ok());
        Ok(replicas.unwrap_or(midships_model::rabbitmq::MAX_REPLICAS))
    }

    /// The values that Helm applied last, or null. Only the pre-upgrade Job may read them.
    fn applied_values(&self) -> Result<Value> {
        let applied = self.cluster.applied()?;
        Ok(applied.map_or(Value::Null, |map| stored_values(&map.data)))
    }
}
