//! `change_name_servers`: moves every broker to the desired name server list without disrupting
//! clients.
//!
//! Invariant: each broker is always registered with a name server that clients know, and at most
//! one broker is down at a time.
//!
//! In the pre-upgrade phase, brokers that can reload their list stop using the name servers that
//! Helm will remove. Those name servers keep listing the brokers until their pods are gone:
//! otherwise they would tell a client that starts at that moment that its topic does not exist. The
//! rest happens in the post-upgrade phase, once the new name servers are up. Brokers that read
//! their list only at startup then get a rolling restart, replicas first.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use midships_client_kubernetes::{self as kubernetes, DataVolume};
use midships_client_rocketmq::Request;
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::{
    Limits, Operation, OperationIdentity, PlanningOutcome, Problem, Responses,
};
use midships_model::fields::StorageMode;
use sha2::{Digest, Sha256};

use crate::desired::{Broker, DesiredRelease, Phase};
use crate::fixed;
use crate::health::{self, ReleaseHealth};
use crate::recovery::stateful_sets;
use crate::scene::PlanContext;
use crate::steps::{self, BrokerNameServers, RestartReason, RocketmqStep};
use crate::survey::{self, PlanningResult, nothing, or_wait};
use crate::view::{
    BrokerSettings, ObservationReader, ask_config_map, ask_pods, ask_stateful_sets, list_of,
};
use crate::vocabulary::{Answer, Query};

/// How long a name server keeps listing a broker that stopped registering, plus a margin, in
/// seconds. Registrations expire after 120 s, and the name server checks them every 10 s.
const EXPIRY_SECONDS: u64 = 150;

/// The margin added to a broker's longest interval between reloads of its list, in seconds.
const RELOAD_MARGIN_SECONDS: u64 = 5;

type Observation = Responses<Query, Answer>;

/// Moves a release's brokers to the desired name server list.
#[derive(Clone, Debug)]
pub struct ChangeNameServers {
    desired: DesiredRelease,
    phase: Phase,
}

impl ChangeNameServers {
    /// Creates the operation that applies a release's name server list.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self { desired, phase }
    }
}

impl Operation for ChangeNameServers {
    type Step = RocketmqStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity {
            name: "change_name_servers",
            phase: self.phase.as_str(),
            fingerprint: {
                let mut hash = Sha256::new();
                let mut add = |text: &str| {
                    hash.update(text.as_bytes());
                    hash.update([0]);
                };
                add(&self.desired.full_name);
                self.desired
                    .name_servers
                    .iter()
                    .for_each(|server| add(server));
                add("key-values");
                self.desired
                    .key_value_namespaces
                    .iter()
                    .for_each(|namespace| add(namespace));
                // A plan created when restarts were allowed must not be resumed once they are forbidden.
                add(if self.desired.allow_restart {
                    "restarts"
                } else {
                    "no restarts"
                });
                // A plan that waits for a pod on a broken template must not be resumed when the template is corrected.
                add(self.desired.broker_template.as_deref().unwrap_or_default());
                add(self
                    .desired
                    .name_server_template
                    .as_deref()
                    .unwrap_or_default());
                add("brokers");
                for broker in &self.desired.brokers {
                    add(&broker.address);
                    add(&broker.name);
                }
                hex::encode(hash.finalize())
            },
            limits: {
                let seconds = match self.phase {
                    Phase::Before => EXPIRY_SECONDS,
                    Phase::After => self.desired.patience_seconds,
                };
                Limits {
                    seconds,
                    ..Limits::default()
                }
            },
        }
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        let view = ObservationReader::new(seen);
        let cluster = &self.desired.full_name;
        let mut wanted = vec![
            ask_stateful_sets(cluster),
            ask_pods(cluster),
            ask_config_map(&self.desired.broker_config_map()),
        ];
        match self.phase {
            Phase::Before => {
                wanted.extend(health::queries(cluster, view));
                wanted.extend(self.queries_before(view));
            }
            Phase::After => wanted.extend(self.queries_after(view)),
        }
        for found in self
            .desired
            .brokers
            .iter()
            .filter_map(|broker| view.settings(&broker.address).ok())
        {
            let used = list_of(found.name_servers());
            if used.is_disjoint(&list_of(&self.desired.list())) {
                wanted.extend(
                    used.into_iter()
                        .map(|server| Query::rocketmq(server, Request::ClusterInfo)),
                );
            }
        }
        view.unasked(wanted)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RocketmqStep> {
        let view = ObservationReader::new(seen);
        or_wait(match self.phase {
            Phase::Before => self.plan_before(view),
            Phase::After => self.plan_after(view),
        })
    }
}

/// The servers that Helm will remove or keep, according to the existing StatefulSets.
struct ServerChanges<'a> {
    /// The addresses of this release's name servers that Helm will remove.
    servers: Vec<String>,
    /// The StatefulSets of existing brokers that the new values remove.
    brokers: Vec<&'a kubernetes::StatefulSet>,
    /// The desired brokers that already exist.
    standing: Vec<&'a Broker>,
}

impl ChangeNameServers {
    fn leaving<'a>(&'a self, sets: &'a [kubernetes::StatefulSet]) -> ServerChanges<'a> {
        let name_server_set = self.desired.name_server_set();
        let servers = sets
            .iter()
            .filter(|set| set.name == name_server_set)
            .flat_map(|set| (0..set.replicas).map(move |ordinal| format!("{}-{ordinal}", set.name)))
            .filter(|pod| !self.desired.own_name_servers.contains(pod))
            .map(|pod| self.desired.own_address(&pod))
            .collect();
        let desired: BTreeSet<&str> = self
            .desired
            .brokers
            .iter()
            .map(Broker::stateful_set)
            .collect();
        let standing: BTreeSet<&str> = sets.iter().map(|set| set.name.as_str()).collect();
        ServerChanges {
            servers,
            brokers: sets
                .iter()
                .filter(|set| set.name != name_server_set && !desired.contains(set.name.as_str()))
                .collect(),
            standing: self
                .desired
                .brokers
                .iter()
                .filter(|broker| standing.contains(broker.stateful_set()))
                .collect(),
        }
    }

    /// Whether the upgrade changes the name servers that brokers must use.
    fn changes(&self, view: ObservationReader<'_>, leaving: &ServerChanges<'_>) -> bool {
        let read = view
            .config_map(&self.desired.broker_config_map())
            .ok()
            .flatten();
        let applied = read.and_then(|map| map.data.get("name-servers"));
        !leaving.servers.is_empty()
            || applied.map(|list| list.trim()) != Some(self.desired.list().as_str())
    }

    fn queries_before(&self, view: ObservationReader<'_>) -> Vec<Query> {
        let Ok(sets) = view.stateful_sets(&self.desired.full_name) else {
            return Vec::new();
        };
        let leaving = self.leaving(sets);
        if sets.is_empty() || !self.changes(view, &leaving) {
            return Vec::new();
        }
        let servers: BTreeSet<&String> = self
            .desired
            .name_servers
            .iter()
            .chain(&leaving.servers)
            .collect();
        let mut wanted: Vec<Query> = leaving
            .standing
            .iter()
            .map(|broker| Query::rocketmq(&broker.address, Request::BrokerConfiguration))
            .collect();
        for server in servers {
            wanted.push(Query::rocketmq(server, Request::ClusterInfo));
            wanted.extend(steps::key_values::queries(
                server,
                &self.desired.key_value_namespaces,
            ));
        }
        wanted.extend(survey::naming_queries(&self.desired, view));
        wanted
    }

    fn plan_before(&self, view: ObservationReader<'_>) -> PlanningResult {
        let (sets, pods) = view.sets_and_pods(&self.desired.full_name)?;
        if sets.is_empty() {
            return Ok(survey::release_absent());
        }
        let mut leaving = self.leaving(sets);
        let configuration = view.config_map(&self.desired.broker_config_map())?;
        let health = ReleaseHealth::of(&self.desired.full_name, view);
        let binding = stateful_sets::binding(&self.desired, sets, view);
        let has_store = leaving.standing.is_empty()
            || leaving
                .standing
                .iter()
                .any(|broker| !health.never_served(broker.stateful_set()));
        let mut started = pods.to_vec();
        started.retain(|pod| !health.never_started(&pod.name));
        if let Some(problem) =
            fixed::changed(&self.desired, &binding, configuration.filter(|_| has_store))
                .or_else(|| fixed::encrypted_together(&self.desired, sets, &started))
        {
            return Ok(PlanningOutcome::Refused(problem));
        }
        if !self.changes(view, &leaving) {
            return Ok(nothing("the name server list is unchanged"));
        }
        // Skip name servers whose pods are failing, because they have no clients to move. Also skip
        // brokers that are down, so that they do not block an upgrade that fixes failing pods. They
        // get the new list when they start, or in the post-upgrade phase.
        leaving
            .servers
            .retain(|server| !health.is_failing_at(server));
        leaving
            .standing
            .retain(|broker| !(view.is_down(broker) && health.any_failing()));
        // Until Helm applies the change, brokers can use only the desired name servers that already
        // respond.
        let remaining: Vec<String> = self
            .desired
            .name_servers
            .iter()
            .filter(|server| view.cluster_info(server).is_ok())
            .cloned()
            .collect();
        if !leaving.servers.is_empty()
            && let Some(planning) = self.check_foreign_brokers(view, &leaving)
        {
            return Ok(planning);
        }
        let settings = match survey::settings_of(&self.desired, &leaving.standing, view) {
            Ok(settings) => settings,
            Err(planning) => return Ok(*planning),
        };
        if settings.is_empty() {
            return Ok(nothing("this release has no running brokers"));
        }
        if let Some(planning) = self
            .check_lists(view, &settings)
            .or_else(|| self.check_restarts(view, &settings, sets))
        {
            return Ok(planning);
        }
        if leaving.servers.is_empty() {
            return Ok(nothing(format!(
                "{} brokers can accept the new list; no running name server is removed",
                settings.len()
            )));
        }
        if remaining.is_empty() {
            if self.only_new_values_help(view, &leaving) {
                return Ok(nothing(
                    "the remaining name servers cannot start until the new values are applied",
                ));
            }
            let why = format!(
                "none of the new name servers responds yet: `{}`",
                self.desired.list()
            );
            return Ok(PlanningOutcome::Wait {
                why: why.clone(),
                otherwise: in_two_upgrades("nameServers", why),
            });
        }
        Ok(self.plan_leaving(view, &leaving, &settings, remaining))
    }

    /// Whether only the upgrade can restore service: every name server that stays is failing, and
    /// those being removed hold no key-value configuration that would be lost.
    fn only_new_values_help(
        &self,
        view: ObservationReader<'_>,
        leaving: &ServerChanges<'_>,
    ) -> bool {
        let health = ReleaseHealth::of(&self.desired.full_name, view);
        let namespaces = &self.desired.key_value_namespaces;
        let is_empty = |server: &String| {
            namespaces
                .iter()
                .all(|name| view.key_values(server, name).is_ok_and(BTreeMap::is_empty))
        };
        let own = &self.desired.own_name_servers;
        own.iter().all(|pod| health.is_failing(pod))
            && (leaving.servers.iter().all(is_empty)
                || own
                    .iter()
                    .any(|pod| health.has_used_claim(&self.desired.name_server_set(), pod)))
    }

    /// Waits, then refuses, while a name server to be removed lists brokers of other releases.
    fn check_foreign_brokers(
        &self,
        view: ObservationReader<'_>,
        leaving: &ServerChanges<'_>,
    ) -> Option<PlanningOutcome<RocketmqStep>> {
        let going = leaving.brokers.iter();
        let going = going.filter_map(|set| self.desired.standing_broker(set));
        let own: BTreeSet<String> = self
            .desired
            .brokers
            .iter()
            .cloned()
            .chain(going)
            .map(|broker| broker.name)
            .collect();
        for server in &leaving.servers {
            let Ok(info) = view.cluster_info(server) else {
                continue;
            };
            let strangers: Vec<&str> = info
                .brokers
                .keys()
                .map(String::as_str)
                .filter(|name| !own.contains(*name))
                .collect();
            if !strangers.is_empty() {
                let names = strangers.join(", ");
                return Some(PlanningOutcome::Wait {
                    why: format!("{server} lists brokers of other releases: {names}"),
                    otherwise: Problem {
                        object: format!("name server {server}"),
                        why: format!("brokers of other releases are registered there: {names}"),
                        remedy: "remove this name server from those releases first".to_owned(),
                    },
                });
            }
        }
        None
    }

    /// Refuses a list that shares no name server with a broker's current list. Also refuses if the
    /// name servers disagree on the key-value configuration that new ones must receive.
    fn check_lists(
        &self,
        view: ObservationReader<'_>,
        settings: &[(&Broker, BrokerSettings<'_>)],
    ) -> Option<PlanningOutcome<RocketmqStep>> {
        let list = self.desired.list();
        let wanted = list_of(&list);
        for (broker, found) in settings {
            let used = list_of(found.name_servers());
            // Refuse a completely different list only if one of the broker's old name servers
            // responds. If none does, as after an install with wrong addresses, no client depends
            // on them.
            if used.is_disjoint(&wanted)
                && used.iter().any(|server| view.cluster_info(server).is_ok())
            {
                return Some(PlanningOutcome::Refused(in_two_upgrades(
                    &format!("broker {}", broker.pod),
                    format!(
                        "it uses the name servers `{}`, and none of them is in the new list `{list}`",
                        found.name_servers()
                    ),
                )));
            }
        }
        let (mut kept, targets) = self.kept_and_new(settings);
        kept.retain(|server| {
            !ReleaseHealth::of(&self.desired.full_name, view).is_failing_at(server)
        });
        if targets.is_empty() || kept.is_empty() {
            return None;
        }
        self.desired
            .key_value_namespaces
            .iter()
            .find_map(
                |namespace| match steps::key_values::agreed(&kept, namespace, view) {
                    Ok(Err(problem)) => Some(PlanningOutcome::Refused(problem)),
                    Ok(Ok(_)) => None,
                    Err(unanswered) => Some(survey::wait_for_unresponsive(
                        &unanswered.object,
                        &unanswered.why,
                    )),
                },
            )
    }

    /// Returns the desired name servers that all brokers already use, and those that no broker
    /// uses.
    fn kept_and_new(
        &self,
        settings: &[(&Broker, BrokerSettings<'_>)],
    ) -> (Vec<String>, Vec<String>) {
        let used: Vec<BTreeSet<&str>> = settings
            .iter()
            .map(|(_, found)| list_of(found.name_servers()))
            .collect();
        let servers = &self.desired.name_servers;
        let all = |server: &&String| used.iter().all(|list| list.contains(server.as_str()));
        let none = |server: &&String| !used.iter().any(|list| list.contains(server.as_str()));
        (
            servers.iter().filter(all).cloned().collect(),
            servers.iter().filter(none).cloned().collect(),
        )
    }

    /// The step that gives new name servers the key-value configuration.
    fn copy_key_values_step(&self, sources: Vec<String>, targets: Vec<String>) -> RocketmqStep {
        let own: BTreeSet<String> = self
            .desired
            .own_name_servers
            .iter()
            .map(|pod| self.desired.own_address(pod))
            .collect();
        let (targets, foreign_targets) =
            targets.into_iter().partition(|server| own.contains(server));
        RocketmqStep::KeyValuesCopied {
            namespaces: self.desired.key_value_namespaces.clone(),
            sources,
            targets,
            foreign_targets,
        }
    }

    /// Refuses restarts that are forbidden or would lose messages. Waits while a master is
    /// read-only or a broker is stopping, because clients would have fewer brokers to switch to.
    fn check_restarts(
        &self,
        view: ObservationReader<'_>,
        settings: &[(&Broker, BrokerSettings<'_>)],
        sets: &[kubernetes::StatefulSet],
    ) -> Option<PlanningOutcome<RocketmqStep>> {
        let desired: BTreeSet<&str> = self
            .desired
            .name_servers
            .iter()
            .map(String::as_str)
            .collect();
        let restarting: Vec<_> = settings
            .iter()
            .filter(|(_, found)| {
                found.version.reloads_name_servers() == Some(false)
                    && list_of(found.name_servers()) != desired
            })
            .collect();
        for (broker, found) in &restarting {
            if !self.desired.allow_restart {
                return Some(PlanningOutcome::Refused(Problem {
                    object: format!("broker {}", broker.pod),
                    why: format!(
                        "RocketMQ {} reads its name server list only when it starts, and \
                         `brokers.allowRestart` is false",
                        found.version
                    ),
                    remedy: "set `brokers.allowRestart: true` to allow a rolling restart, or upgrade to RocketMQ 4.9.4 or later"
                        .to_owned(),
                }));
            }
            let set = broker.stateful_set();
            // Check whether the broker uses `emptyDir` storage. Fall back to the values if its
            // StatefulSet is missing, as after an interrupted upgrade that left only the pod.
            let is_volatile = sets.iter().find(|found| found.name == set).map_or(
                self.desired.fixed.broker_data.mode == StorageMode::EmptyDir,
                |found| found.data == DataVolume::EmptyDir,
            );
            if is_volatile {
                return Some(PlanningOutcome::Refused(Problem {
                    object: format!("broker {}", broker.pod),
                    why: format!(
                        "RocketMQ {} needs a restart to change its name server list, and with `brokers.storage.mode: \
                         EmptyDir` a restart deletes its messages",
                        found.version
                    ),
                    remedy: "keep the current name servers, or migrate to a release with `brokers.storage.mode: StorageClass`"
                        .to_owned(),
                }));
            }
        }
        if restarting.is_empty() {
            None
        } else {
            survey::check_all_open(&self.desired, view, settings)
        }
    }

    /// Plans the steps that move brokers off the name servers that Helm will remove.
    fn plan_leaving(
        &self,
        view: ObservationReader<'_>,
        leaving: &ServerChanges<'_>,
        settings: &[(&Broker, BrokerSettings<'_>)],
        remaining: Vec<String>,
    ) -> PlanningOutcome<RocketmqStep> {
        let list = remaining.join(";");
        let (online, restarted): (Vec<_>, Vec<_>) = settings
            .iter()
            .partition(|(_, found)| found.version.reloads_name_servers() == Some(true));
        // Brokers that need a restart keep their old list until the post-upgrade phase, so they
        // must already be registered with a remaining name server.
        for (broker, _) in &restarted {
            let known = remaining.iter().any(|server| {
                view.cluster_info(server)
                    .is_ok_and(|info| broker.is_registered(info))
            });
            if !known {
                let why = format!("it is not registered with any remaining name server: `{list}`");
                let object = format!("broker {}", broker.pod);
                return PlanningOutcome::Wait {
                    why: format!("{object}: {why}"),
                    otherwise: in_two_upgrades(&object, why),
                };
            }
        }
        let told: Vec<BrokerNameServers> = online
            .iter()
            .filter(|(_, found)| found.name_servers() != list)
            .map(|(broker, found)| BrokerNameServers {
                broker: (*broker).clone(),
                previous: found.name_servers().to_owned(),
            })
            .collect();
        if told.is_empty() {
            return nothing("no broker uses the name servers being removed");
        }
        let brokers: Vec<Broker> = told.iter().map(|told| told.broker.clone()).collect();
        let seconds = online
            .iter()
            .map(|(_, found)| found.reload_seconds())
            .max()
            .unwrap_or(120)
            + RELOAD_MARGIN_SECONDS;
        let mut steps = Vec::new();
        let targets = self.servers_without_brokers(view, &remaining);
        if !targets.is_empty() {
            steps.push(self.copy_key_values_step(leaving.servers.clone(), targets));
        }
        let scene = PlanContext {
            brokers: brokers.clone(),
            name_servers: remaining,
            ..PlanContext::of(&self.desired, Vec::new())
        };
        steps.push(RocketmqStep::BrokersTold {
            list: list.clone(),
            brokers: told,
        });
        steps.push(RocketmqStep::BrokersRegistered { scene });
        steps.push(RocketmqStep::BrokersReleased {
            list,
            brokers,
            seconds,
        });
        PlanningOutcome::Steps(steps)
    }

    /// The name servers that list no broker of this release, which means that they are new.
    fn servers_without_brokers(
        &self,
        view: ObservationReader<'_>,
        servers: &[String],
    ) -> Vec<String> {
        servers
            .iter()
            .filter(|server| {
                view.cluster_info(server).is_ok_and(|info| {
                    !self
                        .desired
                        .brokers
                        .iter()
                        .any(|broker| broker.is_registered(info))
                })
            })
            .cloned()
            .collect()
    }

    fn queries_after(&self, view: ObservationReader<'_>) -> Vec<Query> {
        let Ok(_) = view.stateful_sets(&self.desired.full_name) else {
            return Vec::new();
        };
        let scene = PlanContext::of(&self.desired, Vec::new()).as_seen(view);
        let mut wanted = steps::registration::queries(&scene);
        wanted.extend(
            self.desired
                .brokers
                .iter()
                .map(|broker| Query::rocketmq(&broker.address, Request::BrokerConfiguration)),
        );
        wanted.extend(self.desired.name_servers.iter().flat_map(|server| {
            steps::key_values::queries(server, &self.desired.key_value_namespaces)
        }));
        wanted.extend(survey::naming_queries(&self.desired, view));
        wanted
    }

    fn plan_after(&self, view: ObservationReader<'_>) -> PlanningResult {
        let (_, pods) = view.sets_and_pods(&self.desired.full_name)?;
        if let Some(planning) = self.check_name_servers(view, pods) {
            return Ok(planning);
        }
        if self.desired.brokers.is_empty() {
            return Ok(nothing(format!(
                "{} name servers are available",
                self.desired.name_servers.len()
            )));
        }
        let brokers: Vec<&Broker> = self.desired.brokers.iter().collect();
        let settings = match survey::settings_of(&self.desired, &brokers, view) {
            Ok(settings) => settings,
            Err(planning) => return Ok(*planning),
        };
        if let Some(planning) = self.check_config_map(view) {
            return Ok(planning);
        }
        Ok(self.plan_list_update(view, &settings))
    }

    /// Waits until every desired name server responds and the pods of the removed ones are gone.
    fn check_name_servers(
        &self,
        view: ObservationReader<'_>,
        pods: &[kubernetes::Pod],
    ) -> Option<PlanningOutcome<RocketmqStep>> {
        let mut missing = Vec::new();
        for server in &self.desired.name_servers {
            if let Err(unanswered) = view.cluster_info(server) {
                let pod = server.split('.').next().unwrap_or(server);
                let told = if self.desired.own_name_servers.iter().any(|own| own == pod) {
                    view.describe_pod(&self.desired.full_name, pod)
                } else {
                    server.clone()
                };
                missing.push(format!("{told}: {}", unanswered.why));
            }
        }
        let leaving: Vec<&str> = pods
            .iter()
            .filter(|pod| {
                pod.labels
                    .get("midships/component")
                    .is_some_and(|name| name == "name-server")
                    && !self.desired.own_name_servers.contains(&pod.name)
            })
            .map(|pod| pod.name.as_str())
            .collect();
        if missing.is_empty() && leaving.is_empty() {
            return None;
        }
        let mut why = Vec::new();
        if !missing.is_empty() {
            why.push(format!(
                "name servers are not responding: {}",
                missing.join("; ")
            ));
        }
        if !leaving.is_empty() {
            why.push(format!(
                "name servers are still terminating: {}",
                leaving.join(", ")
            ));
        }
        let why = why.join("; ");
        Some(PlanningOutcome::Wait {
            why: why.clone(),
            otherwise: Problem {
                object: "nameServers".to_owned(),
                why,
                remedy: "check these pods (kubectl describe pod), then upgrade with corrected values or roll back; \
                 brokers keep their current name server list"
                    .to_owned(),
            },
        })
    }

    /// Refuses if the ConfigMap would give brokers a different list at their next start.
    fn check_config_map(
        &self,
        view: ObservationReader<'_>,
    ) -> Option<PlanningOutcome<RocketmqStep>> {
        let name = self.desired.broker_config_map();
        let found = match view.config_map(&name) {
            Ok(found) => found.and_then(|map| map.data.get("name-servers")),
            Err(unanswered) => {
                return Some(survey::wait_for_unresponsive(
                    &unanswered.object,
                    &unanswered.why,
                ));
            }
        };
        if found.map(|list| list.trim()) == Some(self.desired.list().as_str()) {
            return None;
        }
        Some(PlanningOutcome::Refused(Problem {
            object: format!("ConfigMap {name}, key `name-servers`"),
            why: format!(
                "brokers would read `{}` at their next start, but the values require `{}`",
                found.map_or("nothing", |list| list.trim()),
                self.desired.list()
            ),
            remedy: format!(
                "{Upgrade} again with the intended values, and do not edit this ConfigMap by hand"
            ),
        }))
    }

    fn plan_list_update(
        &self,
        view: ObservationReader<'_>,
        settings: &[(&Broker, BrokerSettings<'_>)],
    ) -> PlanningOutcome<RocketmqStep> {
        let list = self.desired.list();
        let wanted = list_of(&list);
        let mut told = Vec::new();
        let mut restarted = Vec::new();
        for (broker, found) in settings {
            let online = found.version.reloads_name_servers() == Some(true);
            if online && found.name_servers() != list {
                told.push(BrokerNameServers {
                    broker: (*broker).clone(),
                    previous: found.name_servers().to_owned(),
                });
            } else if !online && list_of(found.name_servers()) != wanted {
                restarted.push(*broker);
            }
        }
        let (kept, targets) = self.kept_and_new(settings);
        let scene = PlanContext::of(&self.desired, kept.clone());
        if told.is_empty() && restarted.is_empty() {
            return Self::plan_nothing(view, &scene);
        }
        let sets = view
            .stateful_sets(&self.desired.full_name)
            .unwrap_or_default();
        if let Some(planning) = self
            .check_lists(view, settings)
            .or_else(|| self.check_restarts(view, settings, sets))
        {
            return planning;
        }
        let mut steps = Vec::new();
        if !targets.is_empty() && !kept.is_empty() {
            steps.push(self.copy_key_values_step(kept, targets));
        }
        if !told.is_empty() {
            steps.push(RocketmqStep::BrokersTold {
                list,
                brokers: told,
            });
        }
        // Restart replicas first, while their masters keep serving.
        restarted.sort_by_key(|broker| (broker.is_master(), broker.pod.clone()));
        for broker in restarted {
            steps.push(RocketmqStep::BrokerRestarted {
                scene: scene.clone(),
                pod: broker.pod.clone(),
                reason: RestartReason::NameServers,
            });
        }
        steps.push(RocketmqStep::BrokersRegistered { scene });
        PlanningOutcome::Steps(steps)
    }

    /// Returns the planning result when every broker already has the desired name server list:
    /// nothing to do, or a wait for the registrations that are still missing.
    fn plan_nothing(
        view: ObservationReader<'_>,
        scene: &PlanContext,
    ) -> PlanningOutcome<RocketmqStep> {
        let scene = scene.as_seen(view);
        let (missing, done, total) = steps::registration::missing(&scene, view);
        if missing.is_empty() {
            return nothing(format!(
                "{} brokers are registered with {} name servers",
                scene.brokers.len(),
                scene.name_servers.len()
            ));
        }
        let why = format!("{done} of {total} registrations: {}", missing.join("; "));
        PlanningOutcome::Wait {
            why: why.clone(),
            otherwise: Problem {
                object: "brokers".to_owned(),
                why,
                remedy: "check the brokers' logs and their network access to these name servers"
                    .to_owned(),
            },
        }
    }
}

fn in_two_upgrades(object: &str, why: String) -> Problem {
    Problem {
        object: object.to_owned(),
        why,
        remedy: "change it in two upgrades: add the new name servers first, then remove the old \
                 ones"
            .to_owned(),
    }
}
