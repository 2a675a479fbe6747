//! Adapts operations to controller mode: observes which brokers are masters, then proceeds as with
//! fixed roles.

use std::collections::BTreeMap;

use midships_engine::step::{Operation, OperationIdentity, PlanningOutcome, Problem, Responses};

use crate::desired::{Broker, DesiredRelease, Phase, without_one_master};
use crate::steps::RocketmqStep;
use crate::survey::waiting;
use crate::view::{ObservationReader, ask_pods, ask_stateful_sets, settings_query};
use crate::vocabulary::{Answer, Query};

/// An operation on a release whose masters are elected.
pub struct ElectedMastersOperation<O> {
    desired: DesiredRelease,
    make: fn(DesiredRelease, Phase) -> O,
    phase: Phase,
    /// The operation without broker IDs, which supplies the name, fingerprint and limits.
    unseen: O,
}

impl<O: Operation<Step = RocketmqStep>> ElectedMastersOperation<O> {
    /// Wraps the operation that `make` builds from the desired state and the observed broker IDs.
    #[must_use]
    pub fn new(
        desired: DesiredRelease,
        phase: Phase,
        make: fn(DesiredRelease, Phase) -> O,
    ) -> Self {
        let unseen = make(desired.clone(), phase);
        Self {
            desired,
            make,
            phase,
            unseen,
        }
    }

    /// The brokers that have a pod, including those that the new values remove.
    fn existing_brokers(&self, view: ObservationReader<'_>) -> Vec<Broker> {
        let cluster = &self.desired.full_name;
        let Ok((sets, pods)) = view.sets_and_pods(cluster) else {
            return Vec::new();
        };
        let of_sets = sets
            .iter()
            .filter_map(|set| self.desired.standing_broker(set));
        let of_pods = self.desired.brokers.iter().cloned();
        let found: BTreeMap<String, Broker> = of_sets
            .chain(of_pods)
            .filter(|broker| pods.iter().any(|pod| pod.name == broker.pod))
            .map(|broker| (broker.pod.clone(), broker))
            .collect();
        found.into_values().collect()
    }

    /// The desired state with the currently observed broker IDs.
    fn desired(&self, view: ObservationReader<'_>) -> DesiredRelease {
        self.desired
            .with_ids(view.ids(self.existing_brokers(view).iter()))
    }

    fn seen(&self, view: ObservationReader<'_>) -> O {
        (self.make)(self.desired(view), self.phase)
    }
}

impl<O: Operation<Step = RocketmqStep>> Operation for ElectedMastersOperation<O> {
    type Step = RocketmqStep;

    fn identity(&self) -> OperationIdentity {
        let mut identity = self.unseen.identity();
        // One extra round finds the brokers, and another their roles.
        identity.limits.rounds += 2;
        identity
    }

    fn observe(&self, seen: &Responses<Query, Answer>) -> Vec<Query> {
        let view = ObservationReader::new(seen);
        let cluster = &self.desired.full_name;
        let mut wanted = vec![ask_stateful_sets(cluster), ask_pods(cluster)];
        wanted.extend(self.existing_brokers(view).iter().map(settings_query));
        let unasked = view.unasked(wanted);
        if unasked.is_empty() {
            self.seen(view).observe(seen)
        } else {
            unasked
        }
    }

    fn plan(&self, seen: &Responses<Query, Answer>) -> PlanningOutcome<RocketmqStep> {
        let view = ObservationReader::new(seen);
        // Require exactly one master per group only in the post-upgrade phase, because the new
        // values may be the fix for a group without a master.
        if self.phase == Phase::After
            && let Some(group) = without_one_master(&self.desired(view).brokers.iter())
        {
            let why = "it has no master, or more than one";
            return waiting(Problem {
                    object: format!("group {group}"),
                    why: why.to_owned(),
                    remedy: "restore a majority of the controllers and at least one in-sync broker of this group, then \
                     retry the upgrade"
                        .to_owned(),
                });
        }
        self.seen(view).plan(seen)
    }
}
