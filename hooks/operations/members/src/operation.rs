//! Plans a request, or refuses it before anything changes.

use midships_engine::step::{Limits, Moment, Operation, Planning, Problem};

use crate::group::{Group, Kind, Member, Role};
use crate::rebuild;
use crate::step::{Goal, MemberStep, Observation, observed};
use crate::switchover::{Next, releases, stop_writes};

/// What a user asks for.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Request {
    /// Makes a pod the master of its group. Without one, every group switches to its best replica.
    Switchover(Option<String>),
    /// Discards a pod's PVC, which has this UID. A repeated request therefore discards nothing.
    Discard(String, String),
    /// Waits until a pod has its data again.
    Refill(String),
    /// Closes each elected master and lets its replicas catch up, because any of them may be elected after the next start.
    Stop,
}

/// A request for one release.
#[derive(Clone, Debug)]
pub struct MemberOperation {
    request: Request,
    groups: Vec<Group>,
    job: String,
}

impl MemberOperation {
    /// `groups` are all groups of the release. `job` identifies the request, so that only a retry resumes its plan.
    #[must_use]
    pub fn new(request: Request, mut groups: Vec<Group>, job: &str) -> Self {
        groups.retain(|group| match &request {
            Request::Switchover(None) => group.kind.has_switchover(),
            Request::Switchover(Some(pod)) => {
                group.kind.has_switchover() && group.member(pod).is_some()
            }
            Request::Discard(pod, _) | Request::Refill(pod) => group.member(pod).is_some(),
            Request::Stop => group.kind == Kind::Elected,
        });
        Self {
            request,
            groups,
            job: job.to_owned(),
        }
    }

    fn goals(&self, group: &Group, now: Moment) -> Result<Vec<Goal>, String> {
        let switch = |from: &str, to: &str| Goal::MasterSwitched {
            from: from.to_owned(),
            to: to.to_owned(),
        };
        match &self.request {
            Request::Switchover(None) => {
                Ok(vec![switch(&group.master()?.pod, &group.successor()?.pod)])
            }
            Request::Switchover(Some(to)) => {
                let master = group.master()?;
                if master.pod != *to {
                    let follows = group.member(to).is_some_and(Member::follows);
                    return if follows {
                        Ok(vec![switch(&master.pod, to)])
                    } else {
                        Err(format!("pod {to} is not a ready replica in sync"))
                    };
                }
                // An abandoned switchover may have left settings behind.
                let other = group
                    .members
                    .iter()
                    .find(|member| matches!(member.role, Role::Replica { .. }));
                Ok(other
                    .filter(|_| !releases(group).is_empty())
                    .map(|other| switch(&other.pod, to))
                    .into_iter()
                    .collect())
            }
            Request::Discard(pod, claim) => {
                let Some(member) = group
                    .member(pod)
                    .filter(|member| member.claim.as_ref().is_some_and(|old| old.uid == *claim))
                else {
                    return Ok(Vec::new());
                };
                rebuild::check(group, member)?;
                let mut goals = vec![Goal::VolumeDiscarded {
                    pod: pod.clone(),
                    claim: claim.clone(),
                }];
                if member.role == Role::Master && group.kind.has_switchover() {
                    goals.insert(0, switch(pod, &group.successor()?.pod));
                }
                Ok(goals)
            }
            Request::Refill(pod) => Ok(vec![Goal::MemberRefilled { pod: pod.clone() }]),
            // A broken release can be stopped too.
            Request::Stop => Ok(match stop_writes(group, now) {
                Ok(Next::Done) | Err(_) => Vec::new(),
                Ok(_) => vec![Goal::WritesStopped],
            }),
        }
    }

    fn refusal(&self, why: &str) -> Problem {
        match &self.request {
            Request::Switchover(_) => Problem::new(
                "switchover",
                why,
                "choose a replica that `topology` shows in sync, or repair one first",
            ),
            Request::Stop => Problem::new("stopped", why, "try again when Kubernetes responds"),
            Request::Discard(pod, _) | Request::Refill(pod) => Problem::new(
                format!("pod {pod}"),
                why,
                "repair or add the other copies first; `doctor` shows what they lack",
            ),
        }
    }
}

impl Operation for MemberOperation {
    type Step = MemberStep;

    fn name(&self) -> &'static str {
        match self.request {
            Request::Switchover(_) => "switch_over",
            Request::Discard(..) => "discard_volume",
            Request::Refill(_) => "refill_member",
            Request::Stop => "stop_writes",
        }
    }

    fn phase(&self) -> &'static str {
        if self.request == Request::Stop {
            "before"
        } else {
            "after"
        }
    }

    fn fingerprint(&self) -> String {
        self.job.clone()
    }

    fn limits(&self) -> Limits {
        Limits {
            seconds: 30,
            ..Limits::default()
        }
    }

    fn observe(&self, seen: &Observation) -> Vec<String> {
        seen.unasked(self.groups.iter().map(|group| group.name.clone()))
    }

    fn plan(&self, seen: &Observation) -> Planning<MemberStep> {
        if self.groups.is_empty() {
            return Planning::Refused(match &self.request {
                Request::Stop => {
                    return Planning::Nothing {
                        why: "the masters keep their roles across a stop".to_owned(),
                    };
                }
                Request::Switchover(pod) => Problem::new(
                    pod.as_ref()
                        .map_or_else(|| "switchover".to_owned(), |pod| format!("pod {pod}")),
                    "only the data servers of Redis Sentinel 6.2 or later, Redis Cluster and RocketMQ with controllers can switch over",
                    "name such a pod; use `restart` for others, `rebalance` for RabbitMQ, and `replication.role` for a standby",
                ),
                Request::Discard(pod, _) | Request::Refill(pod) => Problem::new(
                    format!("pod {pod}"),
                    "it is not a member",
                    "name a pod with a volume",
                ),
            });
        }
        let mut steps = Vec::new();
        for name in self.groups.iter().map(|group| &group.name) {
            match observed(seen, name).map(|group| self.goals(group, seen.now)) {
                Ok(Ok(goals)) => steps.extend(goals.into_iter().map(|goal| MemberStep {
                    group: name.clone(),
                    goal,
                })),
                Ok(Err(why)) => return Planning::Refused(self.refusal(&why)),
                Err(why) => {
                    return Planning::Wait {
                        otherwise: self.refusal(&why),
                        why,
                    };
                }
            }
        }
        if steps.is_empty() {
            Planning::Nothing {
                why: "the request has been carried out already".to_owned(),
            }
        } else {
            Planning::Steps(steps)
        }
    }
}
