//! Plans the steps of a requested switchover, rebuild or write stop, or refuses it before anything
//! changes.

use std::collections::BTreeMap;

use midships_engine::step::{
    Limits, Moment, Operation, OperationIdentity, PlanningOutcome, Problem,
};

use crate::group::{GroupKind, GroupMember, ReplicationGroup, ReplicationRole};
use crate::rebuild;
use crate::step::{MemberStep, Observation, StepGoal, observed};
use crate::switchover::{NextAction, releases, reopenings, stop_writes};

/// The operation that a user has requested.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum MemberRequest {
    /// Makes a pod the master of its group. Without a pod name, every group switches to its best replica.
    Switchover(Option<String>),
    /// Discards a pod's PVC, given the pod's name and the PVC's UID. The replacement PVC has
    /// another UID, so a repeated request discards nothing.
    Discard(String, String),
    /// Waits until a pod has its data again.
    Refill(String),
    /// Makes each elected master read-only and lets its replicas catch up, because any of them may
    /// be elected after the next start.
    Stop,
    /// Like [`MemberRequest::Discard`], for several pods that are down, such as those of a lost node.
    DiscardAll {
        /// The UID of each pod's PVC.
        claims: BTreeMap<String, String>,
        /// Whether the user accepts the loss of data that only these pods may hold.
        accepts_loss: bool,
    },
    /// Undoes the write blocks and failover preferences that a failed or abandoned request has
    /// left, in every group.
    Reopen,
}

impl MemberRequest {
    /// The pods whose PVCs it discards, each with the UID of that PVC.
    #[must_use]
    pub fn claims(&self) -> Vec<(&String, &String)> {
        match self {
            Self::Discard(pod, claim) => vec![(pod, claim)],
            Self::DiscardAll { claims, .. } => claims.iter().collect(),
            _ => Vec::new(),
        }
    }

    /// The pods that the request names.
    fn pods(&self) -> Vec<&String> {
        match self {
            Self::Switchover(pod) => pod.iter().collect(),
            Self::Refill(pod) => vec![pod],
            _ => self.claims().into_iter().map(|(pod, _)| pod).collect(),
        }
    }
}

/// Validates a [`MemberRequest`] against the groups of a release, and plans its steps.
#[derive(Clone, Debug)]
pub struct MemberOperation {
    request: MemberRequest,
    groups: Vec<ReplicationGroup>,
    job: String,
    open_plan: Option<Problem>,
}

/// The reason why a request cannot be planned.
enum PlanningObstacle {
    Lasting(Problem),
    /// A temporary obstacle, which may clear within the operation's time limit.
    Passing(Problem),
}

impl MemberOperation {
    /// Creates the operation for a request. `groups` are all groups of the release. `job`
    /// identifies the request, so that a stored plan is resumed only by a retry of the same
    /// request.
    #[must_use]
    pub fn new(request: MemberRequest, mut groups: Vec<ReplicationGroup>, job: &str) -> Self {
        let pods = request.pods();
        groups.retain(|group| {
            let is_named = pods.iter().any(|pod| group.member(pod).is_some());
            match &request {
                MemberRequest::Switchover(pod) => {
                    group.kind.has_switchover() && (is_named || pod.is_none())
                }
                MemberRequest::Stop => group.kind == GroupKind::Elected,
                MemberRequest::Reopen => {
                    !matches!(group.kind, GroupKind::Voters | GroupKind::Peers)
                }
                _ => is_named,
            }
        });
        Self {
            request,
            groups,
            job: job.to_owned(),
            open_plan: None,
        }
    }

    /// Declares that another operation is unfinished. Rebuilding a serving member then fails with
    /// the error `refusal`, because that operation may depend on the member. A member that is down
    /// can still be rebuilt, since that operation may be waiting for it.
    #[must_use]
    pub fn during(mut self, refusal: Option<Problem>) -> Self {
        self.open_plan = refusal;
        self
    }

    fn switchover(group: &ReplicationGroup, to: Option<&String>) -> Result<Vec<StepGoal>, String> {
        let master = group.master()?;
        let switch = |target: &GroupMember| {
            target
                .unfit()
                .map_or_else(|| Ok(vec![StepGoal::switch(&master.pod, &target.pod)]), Err)
        };
        let Some(to) = to else {
            return switch(group.successor()?);
        };
        if master.pod != *to {
            return match group.member(to) {
                Some(target) if target.follows() => switch(target),
                Some(target) if target.is_claim_deleted => {
                    Err(format!("the PVC of pod {to} is being deleted"))
                }
                _ => Err(format!("pod {to} is not a ready replica in sync")),
            };
        }
        // The target is already the master, but an abandoned switchover may have left write blocks
        // or failover preferences to undo.
        let other = group
            .members
            .iter()
            .find(|member| matches!(member.role, ReplicationRole::Replica { .. }));
        Ok(Vec::from_iter(
            other
                .filter(|_| !releases(group).is_empty())
                .map(|other| StepGoal::switch(&other.pod, to)),
        ))
    }

    fn discard(
        &self,
        group: &ReplicationGroup,
        member: &GroupMember,
        claim: &str,
        now: Moment,
    ) -> Result<Vec<StepGoal>, PlanningObstacle> {
        let problem =
            |why: &str, remedy: &str| Problem::new(format!("pod {}", member.pod), why, remedy);
        let accepts_loss = matches!(
            self.request,
            MemberRequest::DiscardAll {
                accepts_loss: true,
                ..
            }
        );
        if member.is_durable() {
            if let Some(refusal) = &self.open_plan {
                return Err(PlanningObstacle::Lasting(refusal.clone()));
            }
            if self.request.claims().len() > 1 {
                return Err(PlanningObstacle::Lasting(problem(
                    "it is ready, and only pods that are down can be rebuilt together",
                    "rebuild the pods that are down first, then each ready pod by itself",
                )));
            }
        }
        rebuild::check(group, member, accepts_loss, now).map_err(|mut objection| {
            if objection.is_acceptable {
                objection.remedy +=
                    ". To give up that data, run the rebuild with --accept-data-loss";
            }
            PlanningObstacle::Lasting(problem(&objection.why, &objection.remedy))
        })?;
        if let Some(why) = &member.eviction_refusal {
            return Err(PlanningObstacle::Passing(problem(
                why,
                "remove that cause; if its PodDisruptionBudget refuses, get the other pods ready first, or rebuild those that are down; `doctor` shows them",
            )));
        }
        let mut goals = Vec::new();
        if let Ok(successor) = group.successor()
            && member.role == ReplicationRole::Master
            && group.kind.has_switchover()
        {
            goals.push(StepGoal::MasterSwitched {
                from: member.pod.clone(),
                to: successor.pod.clone(),
                accepts_loss,
            });
        }
        goals.push(StepGoal::VolumeDiscarded {
            pod: member.pod.clone(),
            claim: claim.to_owned(),
            accepts_loss,
        });
        Ok(goals)
    }

    fn goals(
        &self,
        group: &ReplicationGroup,
        now: Moment,
    ) -> Result<Vec<StepGoal>, PlanningObstacle> {
        let when = |is_due: bool, goal| Ok(Vec::from_iter(is_due.then_some(goal)));
        match &self.request {
            MemberRequest::Switchover(to) => Self::switchover(group, to.as_ref()).map_err(|why| {
                PlanningObstacle::Lasting(Problem::new(
                    "switchover",
                    why,
                    "choose a replica that `topology` shows in sync, or repair one first as `doctor` advises",
                ))
            }),
            MemberRequest::Discard(..) | MemberRequest::DiscardAll { .. } => {
                let mut goals = Vec::new();
                for (pod, claim) in self.request.claims() {
                    let has_claim = |member: &&GroupMember| {
                        member.claim.as_ref().is_some_and(|old| old.uid == *claim)
                    };
                    if let Some(member) = group.member(pod).filter(has_claim) {
                        goals.extend(self.discard(group, member, claim, now)?);
                    }
                }
                Ok(goals)
            }
            MemberRequest::Refill(pod) => when(
                !group
                    .member(pod)
                    .is_some_and(|member| rebuild::is_refilled(group, member)),
                StepGoal::MemberRefilled { pod: pod.clone() },
            ),
            // Plan no step for a group whose writes cannot be stopped, because an unhealthy group
            // must not keep the release from being stopped.
            MemberRequest::Stop => when(
                !matches!(stop_writes(group, now), Ok(NextAction::Done) | Err(_)),
                StepGoal::WritesStopped,
            ),
            MemberRequest::Reopen => when(!reopenings(group).is_empty(), StepGoal::MastersReopened),
        }
    }

    /// The error to report if the request names no suitable member.
    fn unsuitable_member(&self) -> Option<Problem> {
        let is_member = |pod: &&String| self.groups.iter().any(|group| group.member(pod).is_some());
        match &self.request {
            MemberRequest::Switchover(pod) if self.groups.is_empty() => Some(Problem::new(
                pod.as_ref()
                    .map_or_else(|| "switchover".to_owned(), |pod| format!("pod {pod}")),
                "only the data servers of Redis Sentinel 6.2 or later, Redis Cluster and RocketMQ with controllers can switch over",
                "name such a pod; use `restart` for others, `rebalance` for RabbitMQ, and `replication.role` for a standby",
            )),
            request => {
                let pod = request.pods().into_iter().find(|pod| !is_member(pod))?;
                Some(Problem::new(
                    format!("pod {pod}"),
                    "it is not a member",
                    "name a pod with a volume",
                ))
            }
        }
    }
}

impl Operation for MemberOperation {
    type Step = MemberStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity {
            name: match self.request {
                MemberRequest::Switchover(_) => "switch_over",
                MemberRequest::Discard(..) | MemberRequest::DiscardAll { .. } => "discard_volume",
                MemberRequest::Refill(_) => "refill_member",
                MemberRequest::Stop => "stop_writes",
                MemberRequest::Reopen => "reopen_masters",
            },
            phase: if self.request == MemberRequest::Stop {
                "before"
            } else {
                "after"
            },
            fingerprint: self.job.clone(),
            limits: Limits {
                seconds: 30,
                ..Limits::default()
            },
        }
    }

    fn observe(&self, seen: &Observation) -> Vec<String> {
        seen.unasked(self.groups.iter().map(|group| group.name.clone()))
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<MemberStep> {
        if let Some(problem) = self.unsuitable_member() {
            return PlanningOutcome::Refused(problem);
        }
        let mut steps = Vec::new();
        for name in self.groups.iter().map(|group| &group.name) {
            let goals = match observed(seen, name) {
                Ok(group) => self.goals(group, seen.now),
                // Skip a group that cannot be observed, so that the other groups are still made
                // writable.
                Err(_) if self.request == MemberRequest::Reopen => continue,
                Err(why) => Err(PlanningObstacle::Passing(Problem::new(
                    name,
                    why,
                    "run `doctor`, and try again when the servers respond",
                ))),
            };
            match goals {
                Ok(goals) => steps.extend(goals.into_iter().map(|goal| MemberStep {
                    group: name.clone(),
                    goal,
                })),
                Err(PlanningObstacle::Lasting(problem)) => {
                    return PlanningOutcome::Refused(problem);
                }
                Err(PlanningObstacle::Passing(otherwise)) => {
                    return PlanningOutcome::Wait {
                        why: format!("{}: {}", otherwise.object, otherwise.why),
                        otherwise,
                    };
                }
            }
        }
        if !steps.is_empty() {
            return PlanningOutcome::Steps(steps);
        }
        let why = match self.request {
            MemberRequest::Stop if self.groups.is_empty() => {
                "the masters keep their roles across a stop"
            }
            MemberRequest::Reopen => "no master has its writes blocked",
            _ => "the request has been carried out already",
        };
        PlanningOutcome::Nothing {
            why: why.to_owned(),
        }
    }
}
