//! `restore_masters`: rebuilds a master that has lost its volume from the most advanced replica of its group.
//!
//! Without controllers, RocketMQ replicates in one direction only, and a replica adopts the topics of whichever master it finds. The
//! start script therefore keeps an empty master from starting while a replica has messages. Until it starts, the replica's store does
//! not grow, so a file copy is consistent. The copy is staged beside the store and activated by one rename.

pub mod steps;
pub mod vocabulary;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use midships_client_kubernetes::inventory::ReleaseInventory;
use midships_engine::remedy::Remedy::Reapply;
use midships_engine::step::{
    Limits, Operation, OperationIdentity, PlanningOutcome, Problem, RequestFailure,
};
use midships_operations_workloads::discard::{self, LogComparison, LogRange};

use self::steps::RestoreStep;
use self::vocabulary::{
    Observation, Query, RestoreObservationReader, SourceReplica, UnreadyMaster,
};
use crate::desired::{Broker, DesiredRelease, Phase};
use crate::health::ReleaseHealth;
use crate::survey;

/// Rebuilds the masters of a release that have lost their volumes, from their replicas.
#[derive(Clone, Debug)]
pub struct RestoreMasters {
    desired: DesiredRelease,
    phase: Phase,
    is_patient: bool,
    /// The pods whose data `brokers.discardUnreadMessages` allows to be discarded. `None` means all
    /// pods.
    covered: Option<BTreeSet<String>>,
    /// The value of `brokers.discardGroups`.
    named: Vec<u32>,
}

/// The masters that are not ready. Controllers elect another master instead, and a master without replicas has no other copy.
#[must_use]
pub fn unready_masters(
    desired: &DesiredRelease,
    inventory: &ReleaseInventory,
) -> Vec<UnreadyMaster> {
    let is_ready = |master: &&Broker| {
        inventory
            .member(&master.pod)
            .is_some_and(|member| member.pod.ready)
    };
    let unready = |master: &Broker| UnreadyMaster {
        pod: master.pod.clone(),
        has_new_volume: ReleaseHealth::from(inventory).lost_volume(master, desired),
    };
    restorable(desired)
        .filter(|master| !is_ready(master) && inventory.workload(master.stateful_set()).is_some())
        .map(unready)
        .collect()
}

/// The masters that have replicas and are not elected.
pub fn restorable(desired: &DesiredRelease) -> impl Iterator<Item = &Broker> {
    desired
        .masters()
        .filter(|master| !desired.is_elected() && replicas(master, desired).next().is_some())
}

pub(crate) fn replicas<'a>(
    master: &'a Broker,
    desired: &'a DesiredRelease,
) -> impl Iterator<Item = &'a Broker> {
    desired
        .brokers
        .iter()
        .filter(|other| other.name == master.name && other.pod != master.pod)
}

impl RestoreMasters {
    /// Creates an operation that restores the masters that can be restored now. It does not wait
    /// for the others, because their pods may need the new values to start.
    #[must_use]
    pub fn now(desired: DesiredRelease, phase: Phase) -> Self {
        Self {
            desired,
            phase,
            is_patient: false,
            covered: None,
            named: Vec::new(),
        }
    }

    /// Like [`Self::now`], but the operation also waits for the pods that a restore needs, and
    /// fails if they do not start.
    #[must_use]
    pub fn patiently(desired: DesiredRelease) -> Self {
        Self {
            desired,
            phase: Phase::After,
            is_patient: true,
            covered: None,
            named: Vec::new(),
        }
    }

    /// Limits `brokers.discardUnreadMessages` to these pods, which were down when the user set it.
    #[must_use]
    pub fn covering(mut self, pods: BTreeSet<String>) -> Self {
        self.covered = Some(pods);
        self
    }

    /// Further limits `brokers.discardUnreadMessages` to the groups with these numbers, unless the
    /// list is empty.
    #[must_use]
    pub fn naming(mut self, groups: Vec<u32>) -> Self {
        self.named = groups;
        self
    }

    fn is_covered(&self, broker: &Broker) -> bool {
        self.desired.drain.discard_unread
            && self
                .covered
                .as_ref()
                .is_none_or(|pods| pods.contains(&broker.pod))
    }

    /// The number of a master's group.
    fn number(&self, master: &Broker) -> Option<u32> {
        let position = self.desired.masters().position(|other| other == master)?;
        position.try_into().ok()
    }

    /// Whether the user may have set `brokers.discardUnreadMessages` because of this group: a
    /// replica was down too, or the group cannot be restored now.
    fn may_be_consent_target(&self, master: &Broker, facts: RestoreObservationReader<'_>) -> bool {
        let had_no_replica = self.covered.is_some()
            && replicas(master, &self.desired).any(|replica| self.is_covered(replica));
        self.is_covered(master)
            && (had_no_replica
                || (facts.is_empty(master) == Ok(true) && self.source(master, facts).is_err()))
    }

    /// Whether the user has accepted the loss of this group's unrestorable messages.
    ///
    /// The values must identify the group unambiguously: by its number, or because it is the only
    /// group that they can refer to.
    fn is_loss_accepted(&self, master: &Broker, facts: RestoreObservationReader<'_>) -> bool {
        let is_meant = if self.named.is_empty() {
            let mut others = self.desired.masters().filter(|other| *other != master);
            !others.any(|other| self.may_be_consent_target(other, facts))
        } else {
            self.number(master)
                .is_some_and(|number| self.named.contains(&number))
        };
        // An unanswered query says nothing about a replica's data. Skip a replica only if it was
        // already down when the user consented.
        let is_known = |replica| match facts.log_end(replica) {
            Ok(_) => facts.parts(replica).is_ok(),
            Err(_) => self.is_covered(replica),
        };
        self.is_covered(master) && is_meant && replicas(master, &self.desired).all(is_known)
    }

    /// The unready masters that may be waiting for a restore, each with whether its volume is newer than the group.
    fn suspects<'a>(
        &'a self,
        unready: &'a [UnreadyMaster],
        facts: RestoreObservationReader<'a>,
    ) -> impl Iterator<Item = (&'a Broker, bool)> {
        unready.iter().filter_map(move |unready| {
            let master = self
                .desired
                .masters()
                .find(|master| master.pod == unready.pod)?;
            // Assume that a replica which does not respond has messages only if the master has a
            // new volume, or the user has accepted its data loss. During an install the replicas do
            // not respond yet either, and there is nothing to restore.
            let doubts = unready.has_new_volume || self.is_covered(master);
            let may_have_messages = replicas(master, &self.desired)
                .any(|replica| facts.log_end(replica).map_or(doubts, |end| end > 0));
            may_have_messages.then_some((master, unready.has_new_volume))
        })
    }

    fn steps(
        &self,
        master: &Broker,
        has_new_volume: bool,
        facts: RestoreObservationReader<'_>,
    ) -> Result<Vec<RestoreStep>, Problem> {
        match facts.is_empty(master) {
            Ok(true) => {}
            Err(unanswered) if has_new_volume => {
                return Err(Problem::new(
                    format!("broker {}", master.pod),
                    format!(
                        "it has a new volume, and its container is not available for a restore from a replica: {}",
                        unanswered.why
                    ),
                    format!(
                        "see why with `kubectl describe pod {}`, fix it, then {Reapply}",
                        master.pod
                    ),
                ));
            }
            Ok(false) | Err(_) => return Ok(Vec::new()),
        }
        let (source, cleared) = match self.source(master, facts) {
            Ok(None) => return Ok(Vec::new()),
            Ok(source) => (source, Vec::new()),
            Err(_) if self.is_loss_accepted(master, facts) => self.salvage(master, facts),
            Err(problem) => return Err(problem),
        };
        let (master, log_end) = (master.clone(), source.as_ref().map_or(0, |it| it.log_end));
        let cleared = cleared
            .into_iter()
            .map(|replica| RestoreStep::ReplicaCleared {
                master: master.clone(),
                replica,
            });
        let filled = match source {
            Some(source) => RestoreStep::StoreCopied {
                master: master.clone(),
                source,
            },
            None => RestoreStep::MasterReleased {
                master: master.clone(),
            },
        };
        let started = RestoreStep::MasterStarted {
            master: master.clone(),
            log_end,
            seconds: self.desired.patience_seconds,
        };
        Ok(cleared.chain([filled, started]).collect())
    }

    /// The most advanced replica that responds and can read its whole log. A replica that joined later lacks the older files.
    fn best(&self, master: &Broker, facts: RestoreObservationReader<'_>) -> Option<SourceReplica> {
        let rank = |replica| {
            Some((
                facts.log_end(replica).ok()?,
                (
                    Reverse(facts.log_start(replica)),
                    facts.parts(replica).ok()?.len(),
                ),
                replica,
            ))
        };
        replicas(master, &self.desired)
            .filter(|replica| facts.unreadable(replica).is_none())
            .filter_map(rank)
            .max_by_key(|(log_end, parts, _)| (*log_end, *parts))
            .map(|(log_end, _, replica)| SourceReplica {
                replica: replica.clone(),
                log_end,
            })
    }

    /// For a group whose loss the user has accepted: the best remaining source, and the replicas
    /// that must be cleared because they could never replicate from it.
    fn salvage(
        &self,
        master: &Broker,
        facts: RestoreObservationReader<'_>,
    ) -> (Option<SourceReplica>, Vec<Broker>) {
        let source = self.best(master, facts).filter(|it| it.log_end > 0);
        let held = source.as_ref().map_or(0, |it| it.log_end);
        let conflicts = |replica: &&Broker| {
            facts.log_end(replica).is_ok_and(|end| end > held)
                || facts.unreadable(replica).is_some()
        };
        (
            source,
            replicas(master, &self.desired)
                .filter(conflicts)
                .cloned()
                .collect(),
        )
    }

    /// Chooses the replica to restore a master from: the one that has every message that any
    /// replica of the group can serve.
    fn source(
        &self,
        master: &Broker,
        facts: RestoreObservationReader<'_>,
    ) -> Result<Option<SourceReplica>, Problem> {
        let refusal = |why: String, remedy: String| {
            Problem::new(
                format!("broker {}", master.pod),
                format!("it lost its volume, and {why}"),
                format!(
                    "{remedy}, then {Reapply}. To give up the messages of group {} that cannot be restored, upgrade with \
                     `brokers.discardUnreadMessages: true` and `brokers.discardGroups: {:?}`",
                    master.name,
                    self.number(master).as_slice()
                ),
            )
        };
        let mut candidates = Vec::new();
        for replica in replicas(master, &self.desired) {
            let unavailable = |unanswered: RequestFailure| {
                refusal(
                    format!(
                        "replica {}, which may have the most messages, does not respond: {}",
                        replica.pod, unanswered.why
                    ),
                    "fix that replica, or delete its PVC and pod if its volume is lost too"
                        .to_owned(),
                )
            };
            let log_end = facts.log_end(replica).map_err(unavailable)?;
            facts.parts(replica).map_err(unavailable)?;
            candidates.push((log_end, replica));
        }
        let best = self.best(master, facts);
        let held = LogRange::new(0, best.as_ref().map_or(0, |it| it.log_end.unsigned_abs()));
        for (log_end, replica) in &candidates {
            let own = LogRange::new(facts.log_start(replica), log_end.unsigned_abs());
            if let Some(best) = best
                .as_ref()
                .filter(|_| facts.unreadable(replica).is_none())
                && own.leads_up_to(LogRange::new(facts.log_start(&best.replica), held.end))
            {
                return Err(refusal(
                    format!(
                        "replica {} has older messages that the most advanced one, {}, has not received yet",
                        replica.pod, best.replica.pod
                    ),
                    "fix that replica if the log above says why it cannot receive them".to_owned(),
                ));
            }
            let bytes = facts.unreadable(replica).unwrap_or(0);
            // Count at least one byte for a replica whose whole log is unreadable, because it still
            // shows that the group had messages.
            let served = LogRange::new(
                0,
                log_end
                    .unsigned_abs()
                    .saturating_sub(bytes)
                    .max(bytes.min(1)),
            );
            if discard::check(served, held, LogComparison::Shared).is_err() {
                return Err(refusal(
                    format!(
                        "replica {} cannot read the last {bytes} bytes of its commit log: it has diverged from the master, or holds a \
                         partial message",
                        replica.pod
                    ),
                    format!(
                        "to restore the messages before those bytes and lose the rest, run `kubectl delete pod {}`",
                        replica.pod
                    ),
                ));
            }
        }
        Ok(best)
    }
}

impl Operation for RestoreMasters {
    type Step = RestoreStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("restore_masters", self.phase, &self.desired.digest).within(Limits {
            rounds: 5,
            ..survey::limits(&self.desired, self.phase)
        })
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        let facts = RestoreObservationReader(seen);
        let Ok(unready) = facts.unready() else {
            return seen.unasked([Query::UnreadyMasters]);
        };
        let masters = self
            .desired
            .masters()
            .filter(|master| unready.iter().any(|unready| unready.pod == master.pod));
        let log_ends = seen.unasked(
            masters
                .flat_map(|master| replicas(master, &self.desired))
                .cloned()
                .map(Query::LogEnd),
        );
        if !log_ends.is_empty() {
            return log_ends;
        }
        seen.unasked(self.suspects(unready, facts).flat_map(|(master, _)| {
            let sources =
                replicas(master, &self.desired).filter(move |_| facts.is_empty(master) == Ok(true));
            sources
                .cloned()
                .map(Query::Parts)
                .chain([Query::IsEmpty(master.clone())])
        }))
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RestoreStep> {
        let facts = RestoreObservationReader(seen);
        let wait = |problem: Problem| PlanningOutcome::Wait {
            why: format!("{}: {}", problem.object, problem.why),
            otherwise: problem,
        };
        let unready = match facts.unready() {
            Ok(unready) => unready,
            Err(RequestFailure { object, why }) => {
                return wait(Problem::new(
                    object,
                    why,
                    format!("check the Kubernetes API server, then {Reapply}"),
                ));
            }
        };
        let (mut groups, mut obstacle) = (Vec::new(), None);
        for (master, has_new_volume) in self.suspects(unready, facts) {
            match self.steps(master, has_new_volume, facts) {
                Ok(own) if own.is_empty() => {}
                Ok(own) => groups.push((self.source(master, facts).is_ok(), own)),
                Err(problem) => drop(obstacle.get_or_insert(problem)),
            }
        }
        // Discard a group's data only once no lossless restore is left to run. Such a restore can
        // take hours, during which the group's missing replica may return.
        if groups.iter().any(|(is_lossless, _)| *is_lossless) {
            groups.retain(|(is_lossless, _)| *is_lossless);
        }
        // Run all copies before waiting for any master to start, so that a master that fails to
        // load its store does not delay another's copy.
        let mut steps: Vec<_> = groups.into_iter().flat_map(|(_, steps)| steps).collect();
        steps.sort_by_key(|step| matches!(step, RestoreStep::MasterStarted { .. }));
        // One group's obstacle does not hold up the others. The next plan reports it.
        match obstacle.filter(|_| self.is_patient) {
            _ if !steps.is_empty() => PlanningOutcome::Steps(steps),
            Some(problem) => wait(problem),
            None => PlanningOutcome::Nothing {
                why: "no master is waiting for a restore".to_owned(),
            },
        }
    }
}
