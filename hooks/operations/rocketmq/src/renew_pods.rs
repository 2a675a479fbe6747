//! `renew_pods`: recreates pods that do not serve from the template that Helm has applied.
//!
//! Kubernetes does not replace a pod on an outdated revision, even if that revision never started,
//! for example because its image does not exist. Such a pod has no clients, so it needs neither a
//! drain nor a check of the other servers.

use std::collections::BTreeSet;

use midships_client_kubernetes::DataVolume;
use midships_engine::step::{Operation, OperationIdentity, PlanningOutcome, Responses};
use midships_operations_workloads::restart::is_outdated as set_is_newer;

use crate::desired::{DesiredRelease, Phase};
use crate::guard;
use crate::health::{self, ReleaseHealth};
use crate::restart_targets::{ServerKind, UnresponsivePod};
use crate::steps::RocketmqStep;
use crate::survey::{self, nothing, wait_for_unresponsive};
use crate::view::ObservationReader;
use crate::vocabulary::{Answer, Query};

/// Recreates a release's pods that are on an outdated revision and do not serve.
#[derive(Clone, Debug)]
pub struct RecreatePodsOperation {
    desired: DesiredRelease,
    phase: Phase,
}

impl RecreatePodsOperation {
    /// Creates the operation that replaces a release's unhealthy, outdated pods.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self { desired, phase }
    }

    /// Every desired pod of the release.
    fn pods(&self) -> impl Iterator<Item = UnresponsivePod> + '_ {
        let desired = &self.desired;
        let name_servers = desired.own_name_servers.iter().map(|pod| UnresponsivePod {
            cluster: desired.full_name.clone(),
            pod: pod.clone(),
            stateful_set: desired.name_server_set(),
            address: desired.own_address(pod),
            server: ServerKind::NameServer,
        });
        let brokers = desired.brokers.iter().map(|broker| UnresponsivePod {
            cluster: desired.full_name.clone(),
            pod: broker.pod.clone(),
            stateful_set: broker.stateful_set().to_owned(),
            address: broker.address.clone(),
            server: ServerKind::Broker,
        });
        let controllers = desired
            .controllers
            .iter()
            .enumerate()
            .map(|(number, address)| UnresponsivePod {
                cluster: desired.full_name.clone(),
                pod: format!("{}-{number}", desired.controller_set()),
                stateful_set: desired.controller_set(),
                address: address.clone(),
                server: ServerKind::Controller,
            });
        name_servers.chain(brokers).chain(controllers)
    }
}

impl Operation for RecreatePodsOperation {
    type Step = RocketmqStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("renew_pods", self.phase, &self.desired.digest)
    }

    fn observe(&self, seen: &Responses<Query, Answer>) -> Vec<Query> {
        let view = ObservationReader::new(seen);
        let cluster = &self.desired.full_name;
        let mut wanted = health::queries(cluster, view);
        // Probe only the pods that are not ready.
        let unready: BTreeSet<&str> = view
            .pods(cluster)
            .unwrap_or_default()
            .iter()
            .filter(|pod| !pod.ready)
            .map(|pod| pod.name.as_str())
            .collect();
        let silent = self.pods().filter(|pod| unready.contains(pod.pod.as_str()));
        wanted.extend(silent.map(|pod| pod.query()));
        view.unasked(wanted)
    }

    fn plan(&self, seen: &Responses<Query, Answer>) -> PlanningOutcome<RocketmqStep> {
        let view = ObservationReader::new(seen);
        let cluster = &self.desired.full_name;
        let (sets, pods) = match view.sets_and_pods(cluster) {
            Ok(found) => found,
            Err(unanswered) => return wait_for_unresponsive(&unanswered.object, &unanswered.why),
        };
        if sets.is_empty() && self.phase == Phase::Before {
            return survey::release_absent();
        }
        let mut steps = Vec::new();
        for silent in self.pods() {
            let found = pods.iter().find(|pod| pod.name == silent.pod);
            let Some(pod) = found.filter(|pod| !pod.terminating) else {
                continue;
            };
            if guard::clear_silent(&silent, pod, seen).is_none() {
                continue;
            }
            // An interrupted upgrade may have deleted the StatefulSet; Helm recreates it.
            let Some(set) = sets.iter().find(|set| set.name == silent.stateful_set) else {
                continue;
            };
            let loses_messages = silent.server == ServerKind::Broker
                && set.data == DataVolume::EmptyDir
                && !ReleaseHealth::of(cluster, view).never_started(&pod.name);
            if loses_messages && !self.desired.drain.discard_unread {
                continue;
            }
            match set_is_newer(pod, &silent.stateful_set, sets) {
                Ok(true) => steps.push(RocketmqStep::PodRenewed { silent }),
                Ok(false) => {}
                Err(unanswered) => {
                    return wait_for_unresponsive(&unanswered.object, &unanswered.why);
                }
            }
        }
        if steps.is_empty() {
            nothing("no unhealthy pods on an outdated revision")
        } else {
            PlanningOutcome::Steps(steps)
        }
    }
}
