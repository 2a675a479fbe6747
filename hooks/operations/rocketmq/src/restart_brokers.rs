//! `restart_brokers`: applies a new image, resources or configuration with a rolling restart that
//! does not disrupt clients.
//!
//! Invariant: at most one broker is down at a time, some master is always writable, and no master
//! stops before its replicas have caught up. Settings that a running broker accepts are applied
//! without a restart.

use std::collections::BTreeMap;

use midships_client_kubernetes::{DataVolume, StatefulSet};
use midships_client_rocketmq::Request;
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::{Operation, OperationIdentity, PlanningOutcome, Problem, Responses};
use midships_operations_workloads::restart::is_outdated as set_is_newer;

use crate::desired::{Broker, DesiredRelease, Phase};
use crate::health::{self, ReleaseHealth};
use crate::live_settings::protects_data;
use crate::metadata::user_topics;
use crate::restart_name_servers::RestartNameServers;
use crate::scene::PlanContext;
use crate::steps::{BrokerSettingsChange, RestartReason, RocketmqStep};
use crate::survey::{self, PlanningResult, nothing, or_wait, wait_for_unresponsive};
use crate::version;
use crate::view::{BrokerSettings, ObservationReader, ask_log_end};
use crate::vocabulary::{Answer, Query};

/// Applies a new broker pod template with a rolling restart, and runtime settings without one.
#[derive(Clone, Debug)]
pub struct RestartBrokers {
    desired: DesiredRelease,
    phase: Phase,
}

impl RestartBrokers {
    /// Creates the operation that applies a release's broker pod template and settings.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self { desired, phase }
    }

    /// The desired brokers that already exist, with their StatefulSets.
    fn existing_brokers<'a>(
        &'a self,
        sets: &'a [StatefulSet],
    ) -> Vec<(&'a Broker, &'a StatefulSet)> {
        self.desired
            .brokers
            .iter()
            .filter_map(|broker| {
                let name = broker.stateful_set();
                Some((broker, sets.iter().find(|set| set.name == name)?))
            })
            .collect()
    }

    /// The existing brokers whose pod template this upgrade, or an earlier one, changes.
    fn changing<'a>(&'a self, view: ObservationReader<'a>) -> Vec<(&'a Broker, &'a StatefulSet)> {
        let cluster = &self.desired.full_name;
        let sets = view.stateful_sets(cluster).unwrap_or_default();
        let pods = view.pods(cluster).unwrap_or_default();
        let mut standing = self.existing_brokers(sets);
        standing.retain(|(broker, set)| {
            let pod = pods.iter().find(|pod| pod.name == broker.pod);
            set.template != self.desired.broker_template
                || pod.is_some_and(|pod| set_is_newer(pod, &set.name, sets) == Ok(true))
        });
        standing
    }

    /// Validates the restarts and version changes before Helm applies anything.
    fn plan_before(&self, view: ObservationReader<'_>) -> PlanningResult {
        let cluster = &self.desired.full_name;
        let (sets, pods) = view.sets_and_pods(cluster)?;
        if sets.is_empty() {
            return Ok(survey::release_absent());
        }
        let changing = self.changing(view);
        let health = ReleaseHealth::of(cluster, view);
        // Detect failing pods, as after a failed revision. The restart check is then skipped,
        // because rejecting the upgrade here would also keep those pods from being replaced. The
        // post-upgrade phase replaces them first, and then refuses to restart the healthy ones.
        let is_recovering = sets.iter().any(|set| {
            (0..set.replicas).any(|ordinal| {
                let pod = format!("{}-{ordinal}", set.name);
                health.never_started(&pod)
                    || health.is_failing(&pod)
                        && (set.data != DataVolume::EmptyDir || self.desired.drain.discard_unread)
            })
        });
        // If the values change the template again, leave out pods that are older than the
        // StatefulSet's current template. They may already run the desired one, and then need no
        // restart.
        let mut restarted = changing.clone();
        restarted.retain(|(broker, set)| {
            set.template == self.desired.broker_template
                || !pods
                    .iter()
                    .any(|pod| pod.name == broker.pod && set.is_newer_than(pod) == Ok(true))
        });
        if !is_recovering && let Some(problem) = self.check_restarts_allowed(&restarted, view) {
            return Ok(PlanningOutcome::Refused(problem));
        }
        for (broker, set) in &changing {
            if version::is_tagged(&set.image, &self.desired.broker_tag) {
                continue;
            }
            let running = match view.settings(&broker.address) {
                Ok(found) => found.version,
                Err(unanswered) => {
                    let pod = pods.iter().find(|pod| pod.name == broker.pod);
                    if pod.is_none_or(|pod| !pod.has_run) || health.never_started(&broker.pod) {
                        // A broker that has never run has no data for another version to read.
                        continue;
                    }
                    let Some(running) = pod.and_then(|pod| version::of_image(&pod.image)) else {
                        let told = view.describe_pod(cluster, &broker.pod);
                        return Ok(wait_for_unresponsive(&told, &unanswered.why));
                    };
                    running
                }
            };
            let object = format!("broker {}", broker.pod);
            let tag = &self.desired.broker_tag;
            if let Err(problem) = version::check(&object, "brokers.image.tag", running, tag) {
                return Ok(PlanningOutcome::Refused(problem));
            }
        }
        Ok(PlanningOutcome::Nothing {
            why: if changing.is_empty() {
                "the broker pod template is unchanged".to_owned()
            } else {
                let number = changing.len();
                format!("{number} brokers will get a rolling restart after the upgrade")
            },
        })
    }

    /// Refuses restarts that the values do not allow, or that would lose messages.
    fn check_restarts_allowed(
        &self,
        changing: &[(&Broker, &StatefulSet)],
        view: ObservationReader<'_>,
    ) -> Option<Problem> {
        if !changing.is_empty() && !self.desired.allow_restart {
            return Some(Problem {
                object: "brokers".to_owned(),
                why: format!(
                    "{} brokers need a restart to apply a new image, resources, configuration or pod settings, but \
                     `brokers.allowRestart` is false",
                    changing.len()
                ),
                remedy: format!(
                    "{Upgrade} with `brokers.allowRestart: true` to allow a rolling restart, or revert these \
                 changes"
                ),
            });
        }
        let is_empty = |broker: &Broker| {
            view.log_end(&broker.address) == Ok(0)
                && user_topics(broker, view).is_ok_and(|topics| topics.is_empty())
        };
        let (broker, _) = changing
            .iter()
            .find(|(broker, set)| set.data == DataVolume::EmptyDir && !is_empty(broker))?;
        Some(Problem {
            object: format!("broker {}", broker.pod),
            why: "it needs a restart, and with `brokers.storage.mode: EmptyDir` a restart deletes its messages"
                .to_owned(),
            remedy: "revert these changes, or migrate to a release with `brokers.storage.mode: StorageClass`"
                .to_owned(),
        })
    }

    fn plan_after(&self, view: ObservationReader<'_>) -> PlanningResult {
        let cluster = &self.desired.full_name;
        let (sets, pods) = view.sets_and_pods(cluster)?;
        if self.desired.brokers.is_empty() {
            return Ok(nothing("this release has no brokers"));
        }
        let mut outdated = Vec::new();
        for broker in &self.desired.brokers {
            // A missing pod will be created from the latest template.
            let Some(pod) = pods.iter().find(|pod| pod.name == broker.pod) else {
                continue;
            };
            if set_is_newer(pod, broker.stateful_set(), sets)? {
                outdated.push(broker);
            }
        }
        let brokers: Vec<&Broker> = self.desired.brokers.iter().collect();
        let settings = match survey::settings_of(&self.desired, &brokers, view) {
            Ok(settings) => settings,
            Err(planning) => return Ok(*planning),
        };
        let told = self.differing(&settings, &outdated);
        if outdated.is_empty() && told.is_empty() {
            return Ok(nothing(format!("{} brokers are up to date", brokers.len())));
        }
        if !outdated.is_empty() {
            let standing: Vec<_> = self
                .existing_brokers(sets)
                .into_iter()
                .filter(|(broker, _)| outdated.contains(broker))
                .collect();
            if let Some(problem) = self.check_restarts_allowed(&standing, view) {
                return Ok(PlanningOutcome::Refused(problem));
            }
            if let Some(planning) = survey::check_all_open(&self.desired, view, &settings) {
                return Ok(planning);
            }
        }
        let mut steps = self.steps(outdated, told);
        let name_servers = RestartNameServers::new(self.desired.clone(), self.phase);
        if name_servers.follows_brokers(pods) {
            steps.extend(name_servers.steps(sets, pods)?);
        }
        Ok(PlanningOutcome::Steps(steps))
    }

    /// The brokers whose runtime-changeable settings differ from the desired ones. Skips brokers
    /// that will read them at their restart, keys that a broker's version does not have, and changes by hand that keep messages.
    fn differing(
        &self,
        settings: &[(&Broker, BrokerSettings<'_>)],
        outdated: &[&Broker],
    ) -> Vec<BrokerSettingsChange> {
        let mut told = Vec::new();
        for (broker, found) in settings {
            if outdated.contains(broker) {
                continue;
            }
            let mut set = BrokerSettingsChange {
                broker: (*broker).clone(),
                previous: BTreeMap::new(),
                settings: BTreeMap::new(),
            };
            for (key, wanted) in &self.desired.broker_settings {
                if let Some(has) = found.properties.get(key)
                    && has != wanted
                    && !(self.desired.unchanged_settings.contains(key)
                        && protects_data(key, wanted, has))
                {
                    set.previous.insert(key.clone(), has.clone());
                    set.settings.insert(key.clone(), wanted.clone());
                }
            }
            if !set.settings.is_empty() {
                told.push(set);
            }
        }
        told
    }

    fn steps(
        &self,
        mut outdated: Vec<&Broker>,
        told: Vec<BrokerSettingsChange>,
    ) -> Vec<RocketmqStep> {
        let mut steps = Vec::new();
        if !told.is_empty() {
            steps.push(RocketmqStep::SettingsApplied { brokers: told });
        }
        if outdated.is_empty() {
            return steps;
        }
        let name_servers = self.desired.name_servers.clone();
        let scene = PlanContext::of(&self.desired, name_servers);
        // Restart replicas first, while their masters keep serving.
        outdated.sort_by_key(|broker| (broker.is_master(), broker.pod.clone()));
        steps.extend(
            outdated
                .into_iter()
                .map(|broker| RocketmqStep::BrokerRestarted {
                    scene: scene.clone(),
                    pod: broker.pod.clone(),
                    reason: RestartReason::Template,
                }),
        );
        steps.push(RocketmqStep::BrokersRegistered { scene });
        steps
    }
}

impl Operation for RestartBrokers {
    type Step = RocketmqStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("restart_brokers", self.phase, &self.desired.digest)
            .within(survey::limits(&self.desired, self.phase))
    }

    fn observe(&self, seen: &Responses<Query, Answer>) -> Vec<Query> {
        let view = ObservationReader::new(seen);
        let cluster = &self.desired.full_name;
        let mut wanted = health::queries(cluster, view);
        let asked: Vec<&Broker> = match self.phase {
            Phase::Before => self
                .changing(view)
                .into_iter()
                .map(|(broker, _)| broker)
                .collect(),
            Phase::After => self.desired.brokers.iter().collect(),
        };
        wanted.extend(
            asked
                .iter()
                .map(|broker| Query::rocketmq(&broker.address, Request::BrokerConfiguration)),
        );
        if self.phase == Phase::After {
            for (broker, set) in self.changing(view) {
                if set.data == DataVolume::EmptyDir {
                    wanted.extend(ask_log_end(broker, view));
                    wanted.push(Query::rocketmq(
                        &broker.address,
                        Request::TopicConfigurations,
                    ));
                }
            }
            wanted.extend(survey::naming_queries(&self.desired, view));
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
