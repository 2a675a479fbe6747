//! `restart_name_servers`: applies a new image, resources or settings with a rolling restart.
//!
//! Invariant: while a name server is down, every other one lists all the brokers that it listed.

use midships_client_kubernetes::{self as kubernetes, DataVolume};
use midships_engine::step::{
    Operation, OperationIdentity, PlanningOutcome, Problem, RequestFailure, Responses,
};
use midships_operations_workloads::restart::is_outdated as set_is_newer;

use crate::desired::{DesiredRelease, Phase};
use crate::fixed::is_encryption_changing;
use crate::health::{self, ReleaseHealth};
use crate::restart_targets::NameServerRestart;
use crate::steps::{RocketmqStep, key_values};
use crate::survey::{self, PlanningResult, nothing, or_wait, steps_or, wait_for_unresponsive};
use crate::version;
use crate::view::{ObservationReader, ask_config_map, ask_name_server};
use crate::vocabulary::{Answer, Query};

/// Restarts a release's outdated name server pods, one at a time.
#[derive(Clone, Debug)]
pub struct RestartNameServers {
    desired: DesiredRelease,
    phase: Phase,
}

impl RestartNameServers {
    /// Creates the operation that applies a release's name server pod template.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self { desired, phase }
    }

    fn set<'a>(&self, sets: &'a [kubernetes::StatefulSet]) -> Option<&'a kubernetes::StatefulSet> {
        let name = self.desired.name_server_set();
        sets.iter().find(|set| set.name == name)
    }

    /// Validates the restarts and version changes before Helm applies anything.
    fn plan_before(&self, view: ObservationReader<'_>) -> PlanningResult {
        let sets = view.stateful_sets(&self.desired.full_name)?;
        if sets.is_empty() {
            return Ok(survey::release_absent());
        }
        let Some(set) = self.set(sets).filter(|set| self.changes(set)) else {
            return Ok(nothing("the name server pod template is unchanged"));
        };
        let tag = &self.desired.name_server_tag;
        // Skip the version check in a rollback, or while pods are failing. Name servers are
        // upgraded before brokers and store only a JSON file, so they must not block a rollback.
        let health = ReleaseHealth::of(&self.desired.full_name, view);

        let is_recovering = health::is_rollback(&self.desired, view) || health.any_failing();
        for pod in &self.desired.own_name_servers {
            let address = self.desired.own_address(pod);
            if !is_recovering
                && !version::is_tagged(&set.image, tag)
                && let Ok(running) = view.name_server_version(&address)
                && let Err(problem) = version::check(
                    &format!("name server {pod}"),
                    "nameServers.image.tag",
                    running,
                    tag,
                )
            {
                return Ok(PlanningOutcome::Refused(problem));
            }
        }
        if let Some(planning) = self.check_only_copy(view, set) {
            return Ok(planning);
        }
        Ok(nothing(format!(
            "{} name servers will get a rolling restart after the upgrade",
            self.desired.own_name_servers.len()
        )))
    }

    /// Whether the upgrade changes this StatefulSet's pod template.
    fn changes(&self, set: &kubernetes::StatefulSet) -> bool {
        set.template != self.desired.name_server_template
    }

    /// Refuses a restart that would delete the only copy of the key-value configuration.
    fn check_only_copy(
        &self,
        view: ObservationReader<'_>,
        set: &kubernetes::StatefulSet,
    ) -> Option<PlanningOutcome<RocketmqStep>> {
        let [pod] = self.desired.own_name_servers.as_slice() else {
            return None;
        };
        if set.data != DataVolume::EmptyDir
            || ReleaseHealth::of(&self.desired.full_name, view).is_failing(pod)
        {
            return None;
        }
        let address = self.desired.own_address(pod);
        for namespace in &self.desired.key_value_namespaces {
            match view.key_values(&address, namespace) {
                Ok(held) if held.is_empty() => {}
                Ok(held) => {
                    return Some(PlanningOutcome::Refused(Problem {
                        object: format!("name server {pod}"),
                        why: format!(
                            "it needs a restart and holds the only copy of {} keys in the key-value namespace \
                             {namespace}; with `nameServers.storage.mode: EmptyDir` a restart deletes them",
                            held.len()
                        ),
                        remedy: "set `nameServers.count: 2` in a separate upgrade first".to_owned(),
                    }));
                }
                Err(unanswered) => {
                    return Some(wait_for_unresponsive(&unanswered.object, &unanswered.why));
                }
            }
        }
        None
    }

    fn plan_after(&self, view: ObservationReader<'_>) -> PlanningResult {
        let cluster = &self.desired.full_name;
        let (sets, pods) = view.sets_and_pods(cluster)?;
        if self.desired.own_name_servers.is_empty() {
            return Ok(nothing("this release uses external name servers"));
        }
        if self.follows_brokers(pods) {
            return Ok(nothing(
                "brokers still use TLS, so they restart before the name servers",
            ));
        }
        let steps = self.steps(sets, pods)?;
        Ok(steps_or(steps, "all name servers are up to date"))
    }

    /// Whether brokers must restart first, which is the case when TLS is being disabled.
    ///
    /// A broker that uses TLS cannot reach a name server without a certificate, but a name server
    /// that still has one accepts plaintext.
    pub(crate) fn follows_brokers(&self, pods: &[kubernetes::Pod]) -> bool {
        !self.desired.encrypted && is_encryption_changing(&self.desired, pods)
    }

    /// A restart step for each name server on an outdated revision.
    pub(crate) fn steps(
        &self,
        sets: &[kubernetes::StatefulSet],
        pods: &[kubernetes::Pod],
    ) -> Result<Vec<RocketmqStep>, RequestFailure> {
        let mut steps = Vec::new();
        if self.desired.own_name_servers.is_empty() {
            return Ok(steps);
        }
        let set = self.set(sets).ok_or_else(|| RequestFailure {
            object: self.desired.name_server_set(),
            why: "does not exist yet".to_owned(),
        })?;
        for name in &self.desired.own_name_servers {
            // A missing pod will be created from the latest template.
            let Some(pod) = pods.iter().find(|pod| pod.name == *name) else {
                continue;
            };
            if set_is_newer(pod, &set.name, sets)? {
                steps.push(RocketmqStep::NameServerRestarted {
                    renewal: self.renewal(name, set),
                });
            }
        }
        Ok(steps)
    }

    fn renewal(&self, pod: &str, set: &kubernetes::StatefulSet) -> NameServerRestart {
        let address = self.desired.own_address(pod);
        let others = self.desired.name_servers.iter();
        NameServerRestart {
            cluster: self.desired.full_name.clone(),
            pod: pod.to_owned(),
            stateful_set: set.name.clone(),
            others: others.filter(|other| **other != address).cloned().collect(),
            address,
            brokers: self.desired.lasting_brokers(),
            key_value_namespaces: self.desired.key_value_namespaces.clone(),
            ephemeral: set.data == DataVolume::EmptyDir,
        }
    }
}

impl Operation for RestartNameServers {
    type Step = RocketmqStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("restart_name_servers", self.phase, &self.desired.digest)
    }

    fn observe(&self, seen: &Responses<Query, Answer>) -> Vec<Query> {
        let view = ObservationReader::new(seen);
        let cluster = &self.desired.full_name;
        let mut wanted = health::queries(cluster, view);
        let changes = view
            .stateful_sets(cluster)
            .is_ok_and(|sets| self.set(sets).is_some_and(|set| self.changes(set)));
        if self.phase == Phase::Before && changes {
            wanted.push(ask_config_map(&self.desired.after_config_map()));
            for pod in &self.desired.own_name_servers {
                let address = self.desired.own_address(pod);
                wanted.extend(ask_name_server(&address));
                let held = key_values::queries(&address, &self.desired.key_value_namespaces);
                wanted.extend(held);
            }
        }
        view.unasked(wanted)
    }

    fn plan(&self, seen: &Responses<Query, Answer>) -> PlanningOutcome<RocketmqStep> {
        let view = ObservationReader::new(seen);
        or_wait(match self.phase {
            Phase::Before => self.plan_before(view),
            Phase::After => self.plan_after(view),
        })
    }
}
