//! `remove_brokers`: drains broker groups before a scale-in, and keeps the remaining masters
//! writable.
//!
//! Invariant: no broker is removed while it has a message that a subscription group has not read or
//! that the broker has yet to deliver. Every topic keeps a writable master.
//!
//! The pre-upgrade phase marks the masters to be removed and makes them read-only. Clients switch
//! to other groups, consumers read the remaining messages, and a second mark records the drain. If
//! a wait times out, the plan is rolled back: the masters become writable again, and the
//! StatefulSets are unchanged. Otherwise the masters stay read-only until Helm deletes them. If the
//! upgrade then fails and older values are restored, the next phase to run makes the marked masters
//! that remain writable again.
//!
//! A replica is removed only if its master has all of its messages, judging by the ends of their
//! commit logs.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use midships_client_kubernetes::StatefulSet;
use midships_client_rocketmq::Request;
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::{
    Limits, Operation, OperationIdentity, PlanningOutcome, Problem, RequestFailure, Responses,
};
use midships_model::rocketmq::{ORDER_CONFIGURATION, OrderedTopicPolicy};

use crate::desired::{Broker, DesiredRelease, Phase, without_one_master};
use crate::health::{self, ReleaseHealth};
use crate::lag;
use crate::losses::{self, ScaleInSafeguards, check_topics_remain_writable, dead_letters};
use crate::metadata::{DRAINED_MARK, LEAVING_MARK, is_compacted, static_topics, user_topics};
use crate::scene::PlanContext;
use crate::steps::key_values::{disagreement, order_queries};
use crate::steps::{BrokerRemoval, RocketmqStep, ScaleInStepKind, ShortenedOrderEntry};
use crate::survey::{self, PlanningResult, nothing, or_wait, wait_for_unresponsive, waiting};
use crate::view::{ObservationReader, ask_log_end, list_of, settings_query};
use crate::vocabulary::{Answer, Query};

/// The separator between the groups in an order configuration entry.
const PLACES: char = ';';

/// The pod label that names the component, and its value for brokers.
const COMPONENT_LABEL: &str = "midships/component";
const BROKER_COMPONENT: &str = "broker";

/// Drains the brokers that a scale-in removes, before Helm deletes them.
#[derive(Clone, Debug)]
pub struct RemoveBrokers {
    desired: DesiredRelease,
    phase: Phase,
}

impl RemoveBrokers {
    /// Creates the operation that drains the brokers which the new values remove.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self { desired, phase }
    }

    /// The StatefulSets of the brokers that the new values remove.
    fn surplus<'a>(&self, view: ObservationReader<'a>) -> Vec<&'a StatefulSet> {
        let kept = [
            self.desired.name_server_set(),
            self.desired.controller_set(),
        ];
        let sets = view.stateful_sets(&self.desired.full_name);
        sets.unwrap_or_default()
            .iter()
            .filter(|set| !kept.contains(&set.name) && !self.desired.has_broker_set(&set.name))
            .collect()
    }

    /// The surplus StatefulSets that must be checked or drained. Skips brokers that never served,
    /// which have no messages, and brokers that are down if the user has accepted their loss.
    fn leaving<'a>(&self, view: ObservationReader<'a>) -> Vec<&'a StatefulSet> {
        let mut sets = self.surplus(view);
        sets.retain(|set| {
            let is_down = self
                .desired
                .standing_broker(set)
                .is_some_and(|broker| view.is_down(&broker));
            !(self.health(view).never_served(&set.name)
                || is_down && self.desired.drain.discard_unread)
        });
        sets
    }

    fn health<'a>(&self, view: ObservationReader<'a>) -> ReleaseHealth<'a> {
        ReleaseHealth::of(&self.desired.full_name, view)
    }

    /// The name servers that these brokers use, except failing ones.
    fn name_servers(
        &self,
        brokers: &[&Broker],
        view: ObservationReader<'_>,
    ) -> Result<Vec<String>, RequestFailure> {
        let mut used = used_name_servers(brokers.iter().copied(), view)?;
        used.retain(|server| !self.health(view).is_failing_at(server));
        Ok(used)
    }

    fn leaving_brokers(&self, view: ObservationReader<'_>) -> Vec<Broker> {
        let leaving = self.leaving(view).into_iter();
        leaving
            .filter_map(|set| self.desired.standing_broker(set))
            .collect()
    }

    /// The masters of the groups being removed.
    fn leaving_masters(&self, view: ObservationReader<'_>) -> Vec<Broker> {
        let mut leaving = self.leaving_brokers(view);
        leaving.retain(|broker| broker.is_master() && !self.keeps_group(&broker.name));
        leaving
    }

    /// Whether the desired release has a group.
    fn keeps_group(&self, name: &str) -> bool {
        self.desired
            .brokers
            .iter()
            .any(|broker| broker.name == name)
    }

    /// The elected masters that are removed from a remaining group, and so need a switchover.
    fn leaving_elected(&self, view: ObservationReader<'_>) -> Vec<Broker> {
        let mut leaving = self.leaving_brokers(view);
        leaving.retain(|broker| broker.is_master() && self.keeps_group(&broker.name));
        leaving
    }

    /// Finds a broker group without exactly one master during a scale-in with controllers. Such a
    /// group blocks the scale-in whether it loses a broker or takes over traffic, because its
    /// messages and topics cannot be determined.
    fn without_master(&self, view: ObservationReader<'_>) -> Option<String> {
        let leaving = self.leaving_brokers(view);
        if leaving.is_empty() || !self.desired.is_elected() {
            return None;
        }
        let sets = view
            .stateful_sets(&self.desired.full_name)
            .unwrap_or_default();
        let staying = self.desired.brokers.iter();
        let staying =
            staying.filter(|broker| sets.iter().any(|set| set.name == broker.stateful_set()));
        without_one_master(&staying.chain(&leaving)).map(str::to_owned)
    }

    /// The switchover steps for masters that are removed from remaining groups.
    fn switchover_steps(
        &self,
        view: ObservationReader<'_>,
    ) -> Result<Vec<RocketmqStep>, RequestFailure> {
        let leaving = self.leaving_brokers(view);
        let sets = view.stateful_sets(&self.desired.full_name)?;
        // Build the steps' context from the brokers that exist now instead of the desired ones:
        // added brokers are not created yet, and removed brokers still run.
        let mut scene = PlanContext::of(&self.desired, Vec::new());
        scene
            .brokers
            .retain(|broker| sets.iter().any(|set| set.name == broker.stateful_set()));
        let used = used_name_servers(&scene.brokers, view)?;
        scene.leaving = leaving.iter().map(|broker| broker.pod.clone()).collect();
        scene.name_servers.clone_from(&used);
        scene.kept_name_servers = used;
        scene.brokers.extend(
            leaving
                .into_iter()
                .map(|broker| Broker { id: None, ..broker }),
        );
        let elected = self.leaving_elected(view).into_iter();
        let steps = elected.map(|broker| RocketmqStep::MasterHandedOver {
            scene: scene.clone(),
            pod: broker.pod,
        });
        Ok(steps.collect())
    }

    /// The replicas that are removed from remaining groups, each with its master.
    fn leaving_replicas<'a>(&'a self, view: ObservationReader<'_>) -> Vec<(Broker, &'a Broker)> {
        let masters = self.staying_masters(view);
        let leaving = self.leaving_brokers(view).into_iter();
        leaving
            .filter_map(|replica| {
                let master = masters.iter().find(|master| master.name == replica.name)?;
                Some((replica, *master))
            })
            .collect()
    }

    /// The pod of a removed broker that has no StatefulSet, so that Helm would not delete it. This
    /// happens when an upgrade fails between deleting a StatefulSet and recreating it.
    fn orphan(&self, sets: &[StatefulSet], view: ObservationReader<'_>) -> Option<String> {
        let pods = view.pods(&self.desired.full_name).unwrap_or_default();
        let orphan = pods.iter().find(|pod| {
            let set = pod.name.strip_suffix("-0").unwrap_or(&pod.name);
            let component = pod.labels.get(COMPONENT_LABEL).map(String::as_str);
            component == Some(BROKER_COMPONENT)
                && !pod.terminating
                && !self.desired.has_broker_set(set)
                && !sets.iter().any(|other| other.name == set)
        });
        orphan.map(|pod| pod.name.clone())
    }

    /// The existing masters that remain, except failing ones, which only the new values can fix.
    fn staying_masters(&self, view: ObservationReader<'_>) -> Vec<&Broker> {
        let sets = view
            .stateful_sets(&self.desired.full_name)
            .unwrap_or_default();
        let stands = |broker: &&Broker| sets.iter().any(|set| set.name == broker.stateful_set());
        self.desired
            .masters()
            .filter(stands)
            .filter(|master| !self.health(view).is_failing(&master.pod))
            .collect()
    }

    fn plan_before(&self, view: ObservationReader<'_>) -> PlanningResult {
        let sets = view.stateful_sets(&self.desired.full_name)?;
        if sets.is_empty() {
            return Ok(survey::release_absent());
        }
        if let Some(pod) = self.orphan(sets, view) {
            let why = "the new values remove this broker, but no StatefulSet owns its pod, so \
                       Helm would not delete it";
            return Ok(waiting(Problem {
                object: format!("pod {pod}"),
                why: why.to_owned(),
                remedy: "upgrade with the previous `brokers.groups` and \
                         `brokers.replicasPerGroup` to recreate the StatefulSet, then scale \
                         in with a second upgrade"
                    .to_owned(),
            }));
        }
        let leaving = self.leaving(view);
        if leaving.is_empty() {
            let staying = self.staying_masters(view);
            return Ok(opening(staying.into_iter().filter_map(|master| {
                let groups = view.subscription_groups(&master.address).ok()?;
                groups.contains_key(LEAVING_MARK).then(|| master.clone())
            })));
        }
        if let Some(group) = self.without_master(view) {
            let why = "it has no master, or more than one, so brokers cannot be removed safely";
            return Ok(waiting(Problem {
                object: format!("group {group}"),
                why: why.to_owned(),
                remedy: format!(
                    "{Upgrade} with working values that keep all brokers, then \
                         scale in with a second upgrade"
                ),
            }));
        }
        if !self.leaving_elected(view).is_empty() {
            return Ok(self.plan_switchovers(view));
        }
        Ok(self.plan_leaving(&leaving, view))
    }

    /// Plans the switchovers. The same upgrade must not remove a whole group.
    fn plan_switchovers(&self, view: ObservationReader<'_>) -> PlanningOutcome<RocketmqStep> {
        if let Some(master) = self.leaving_masters(view).first() {
            return PlanningOutcome::Refused(Problem {
                object: "brokers.groups".to_owned(),
                why: format!(
                    "this upgrade removes group {} and, through `brokers.replicasPerGroup`, also \
                     the master of another group",
                    master.name
                ),
                remedy: "change `brokers.replicasPerGroup` and `brokers.groups` in two upgrades"
                    .to_owned(),
            });
        }
        match self.switchover_steps(view) {
            Ok(steps) => PlanningOutcome::Steps(steps),
            Err(unanswered) => wait_for_unresponsive(&unanswered.object, &unanswered.why),
        }
    }

    fn plan_leaving(
        &self,
        leaving: &[&StatefulSet],
        view: ObservationReader<'_>,
    ) -> PlanningOutcome<RocketmqStep> {
        let staying = self.staying_masters(view);
        if self.desired.brokers.is_empty() {
            return PlanningOutcome::Refused(Problem {
                object: "brokers".to_owned(),
                why: "the new values remove every group, so no broker could take over the topics"
                    .to_owned(),
                remedy: "keep `brokers.enabled: true`, or uninstall the release".to_owned(),
            });
        }
        let is_unknown = |set: &&&StatefulSet| self.desired.standing_broker(set).is_none();
        if let Some(set) = leaving.iter().find(is_unknown) {
            return PlanningOutcome::Refused(Problem {
                object: format!("StatefulSet {}", set.name),
                why: "it has this release's label, but its name and environment do not identify a \
                      broker"
                    .to_owned(),
                remedy: "if the chart did not create it, remove its `midships/cluster` label"
                    .to_owned(),
            });
        }
        let masters = self.leaving_masters(view);
        if let Some(master) = masters.iter().find(|master| view.is_down(master)) {
            return survey::waiting(Problem {
                object: view.describe_pod(&self.desired.full_name, &master.pod),
                why: "the broker is down, so it cannot be drained, and it may hold unread messages"
                    .to_owned(),
                remedy: format!(
                    "{Upgrade} with working values that keep this group and remove \
                         it afterwards, or set `brokers.discardUnreadMessages: true`"
                ),
            });
        }
        let asked: Vec<&Broker> = masters.iter().chain(staying.iter().copied()).collect();
        let settings = match survey::settings_of(&self.desired, &asked, view) {
            Ok(settings) => settings,
            Err(planning) => return *planning,
        };
        if let Some(planning) = self.check_replicas(view) {
            return planning;
        }
        if let Some(problem) = self.check_last_replica(view) {
            return PlanningOutcome::Refused(problem);
        }
        if masters.is_empty() {
            let number = leaving.len();
            return nothing(format!("{number} replicas can be removed safely"));
        }
        let staying_settings: Vec<_> = settings
            .into_iter()
            .filter(|(broker, _)| staying.iter().any(|master| master.pod == broker.pod))
            .collect();
        if let Some(planning) = survey::check_all_open(&self.desired, view, &staying_settings) {
            return planning;
        }
        match self.plan_removal(&masters, &staying, view) {
            Ok(planning) => planning,
            Err(unanswered) => wait_for_unresponsive(&unanswered.object, &unanswered.why),
        }
    }

    /// Refuses to remove the last replica of a master that currently replicates synchronously. The
    /// master would keep waiting for a replica until it restarts.
    fn check_last_replica(&self, view: ObservationReader<'_>) -> Option<Problem> {
        let keeps_replica = |master: &Broker| {
            let mut brokers = self.desired.brokers.iter();
            brokers.any(|other| other.name == master.name && !other.is_master())
        };
        let leaving = self.leaving_replicas(view);
        let (_, master) = leaving.iter().find(|(_, master)| {
            let settings = view.settings(&master.address);
            !self.desired.is_elected()
                && !keeps_replica(master)
                && settings.is_ok_and(|settings| settings.waits_for_replicas())
        })?;
        Some(Problem {
            object: "brokers.replicasPerGroup".to_owned(),
            why: format!(
                "{} uses synchronous replication until it restarts, and no replica would remain",
                master.pod
            ),
            remedy: "set `brokers.replication: Asynchronous` first, then remove the replicas in a \
                     second upgrade"
                .to_owned(),
        })
    }

    /// Waits while a replica being removed has messages that its master lacks, for example after
    /// the master lost its volume.
    ///
    /// A replica that does not respond is skipped, because it may be removed for being broken. The
    /// whole check is skipped if the user has accepted the loss with
    /// `brokers.discardUnreadMessages`.
    fn check_replicas(&self, view: ObservationReader<'_>) -> Option<PlanningOutcome<RocketmqStep>> {
        if self.desired.drain.discard_unread {
            return None;
        }
        for (replica, master) in self.leaving_replicas(view) {
            match losses::replica_ahead(&replica, master, view) {
                Ok(None) => {}
                Ok(Some(problem)) => return Some(survey::waiting(problem)),
                Err(unanswered) => {
                    return Some(wait_for_unresponsive(&unanswered.object, &unanswered.why));
                }
            }
        }
        // Also check for an empty master, as after the loss of a volume, whose removed replica has
        // messages. This covers masters that are failing or also being removed, whose logs cannot
        // be compared byte for byte with those of their replicas.
        let surplus = self
            .surplus(view)
            .into_iter()
            .filter_map(|set| self.desired.standing_broker(set));
        let masters = surplus
            .filter(Broker::is_master)
            .chain(self.desired.masters().cloned());
        let mut empty = masters.filter(|master| {
            self.health(view).never_served(master.stateful_set())
                || view.log_end(&master.address) == Ok(0)
        });
        let leaving = self.leaving_brokers(view);
        empty.find_map(|master| {
            let replica = leaving.iter().find(|other| {
                other.name == master.name
                    && other.pod != master.pod
                    && view.log_end(&other.address) != Ok(0)
            })?;
            Some(survey::waiting(losses::only_copy(
                replica,
                format!(
                    "its master {} is empty, so it may hold the only copy of the group's messages",
                    master.pod
                ),
            )))
        })
    }

    fn plan_removal(
        &self,
        masters: &[Broker],
        staying: &[&Broker],
        view: ObservationReader<'_>,
    ) -> Result<PlanningOutcome<RocketmqStep>, RequestFailure> {
        for master in masters {
            if let Some(problem) = self.obstacle(master, staying, view)? {
                return Ok(PlanningOutcome::Refused(problem));
            }
        }
        let name_servers = self.name_servers(staying, view)?;
        let entries = match self.entries(masters, &name_servers, view)? {
            Ok(entries) => entries,
            Err(problem) => return Ok(PlanningOutcome::Refused(problem)),
        };
        let discard_unread = self.desired.drain.discard_unread;
        for master in masters.iter().filter(|_| !discard_unread) {
            if let Some(problem) = losses::unread(master, view)? {
                return Ok(PlanningOutcome::Refused(problem));
            }
        }
        if entries.is_empty() && all_drained(masters, discard_unread, view)? {
            return Ok(nothing(format!(
                "{} groups are drained and can be removed",
                masters.len()
            )));
        }
        let mut heirs = self.leaving_brokers(view);
        heirs.retain(|broker| {
            self.desired.is_elected()
                && !broker.is_master()
                && masters.iter().any(|master| master.name == broker.name)
        });
        let mut remaining = self.desired.lasting_brokers();
        remaining.retain(|broker| {
            broker.id.is_none_or(|id| id == 0)
                && staying.iter().any(|master| master.name == broker.name)
        });
        let replicas = self
            .leaving_replicas(view)
            .into_iter()
            .filter(|_| !discard_unread);
        let removal = BrokerRemoval {
            safeguards: ScaleInSafeguards {
                remaining,
                replicas: replicas
                    .map(|(replica, master)| (replica, master.clone()))
                    .collect(),
                keep_dead_letters: !self.desired.drain.discard_dead_letters,
                discard_unread,
            },
            masters: masters.to_vec(),
            heirs,
            name_servers,
            entries,
            route_refresh_seconds: self.desired.route_refresh_seconds,
            drain_seconds: self.desired.drain.seconds,
        };
        let mut parts = Vec::new();
        if !removal.entries.is_empty() {
            parts.push(ScaleInStepKind::OrderConfigurationShortened);
        }
        parts.extend([
            ScaleInStepKind::MastersClosed,
            ScaleInStepKind::ClientsTurned,
            ScaleInStepKind::GroupsDrained,
        ]);
        let step = |part| RocketmqStep::GroupsRemoved {
            removal: removal.clone(),
            part,
        };
        Ok(PlanningOutcome::Steps(
            parts.into_iter().map(step).collect(),
        ))
    }

    /// The reason why a master cannot be removed, if any.
    fn obstacle(
        &self,
        master: &Broker,
        staying: &[&Broker],
        view: ObservationReader<'_>,
    ) -> Result<Option<Problem>, RequestFailure> {
        if let Some(problem) = lag::check_countable(master, view)? {
            return Ok(Some(problem));
        }
        if let Some(problem) = check_drainable(master, view)? {
            return Ok(Some(problem));
        }
        match check_topics_remain_writable(master, staying, view)? {
            Some(problem) if staying.len() < self.desired.masters().count() => Ok(Some(Problem {
                remedy: format!(
                    "a remaining group is down: {Upgrade} with working values that \
                         keep this group, and remove it afterwards"
                ),
                ..problem
            })),
            Some(problem) => Ok(Some(problem)),
            None if self.desired.drain.discard_dead_letters => Ok(None),
            None => dead_letters(master, view),
        }
    }

    /// The order configuration entries that name a removed group, or the reason not to change them.
    ///
    /// An interrupted run may have shortened an entry on only some name servers, so the entries are
    /// compared without the removed groups.
    fn entries(
        &self,
        masters: &[Broker],
        name_servers: &[String],
        view: ObservationReader<'_>,
    ) -> Result<Result<BTreeMap<String, ShortenedOrderEntry>, Problem>, RequestFailure> {
        let leaving: BTreeSet<&str> = masters.iter().map(|master| master.name.as_str()).collect();
        let leaves = |place: &str| leaving.contains(place.split(':').next().unwrap_or(place));
        let mut found: BTreeMap<&str, (&str, ShortenedOrderEntry)> = BTreeMap::new();
        for server in name_servers {
            for (topic, previous) in view.key_values(server, ORDER_CONFIGURATION)? {
                let places = previous.split(PLACES).filter(|place| !leaves(place));
                let wanted = places.collect::<Vec<_>>().join(&PLACES.to_string());
                let entry = ShortenedOrderEntry {
                    previous: previous.clone(),
                    wanted,
                };
                let (first, known) = found
                    .entry(topic)
                    .or_insert_with(|| (server, entry.clone()));
                if known.wanted != entry.wanted {
                    return Ok(Err(disagreement(
                        ORDER_CONFIGURATION,
                        topic,
                        (first, &known.previous),
                        (server, previous),
                    )));
                }
                if known.previous.len() < previous.len() {
                    known.previous = entry.previous;
                }
            }
        }
        let mut entries = BTreeMap::new();
        for (topic, (_, entry)) in found {
            let ShortenedOrderEntry { previous, wanted } = &entry;
            if wanted == previous {
                continue;
            }
            let why = if wanted.trim_matches(PLACES).is_empty() {
                "its order configuration lists no remaining group"
            } else if self.desired.ordered_topics == OrderedTopicPolicy::Spread {
                entries.insert(topic.to_owned(), entry);
                continue;
            } else {
                "its order configuration lists a group being removed, so messages with the same \
                 key would move to other queues"
            };
            return Ok(Err(Problem {
                object: format!("topic {topic}"),
                why: format!("{why}: `{previous}`"),
                remedy: "stop its producers and list only remaining groups (mqadmin \
                         updateOrderConf), or set `brokers.orderedTopics: Spread` to accept \
                         out-of-order delivery"
                    .to_owned(),
            }));
        }
        Ok(Ok(entries))
    }

    fn plan_after(&self, view: ObservationReader<'_>) -> PlanningResult {
        let mut marked = Vec::new();
        for master in self.desired.masters() {
            let groups = view.subscription_groups(&master.address)?;
            if groups.contains_key(LEAVING_MARK) {
                marked.push(master.clone());
            }
        }
        Ok(opening(marked.into_iter()))
    }
}

/// Plans to make masters writable again that a cancelled scale-in had marked for removal.
fn opening(marked: impl Iterator<Item = Broker>) -> PlanningOutcome<RocketmqStep> {
    let masters: Vec<Broker> = marked.collect();
    if masters.is_empty() {
        return nothing("no broker needs to be drained or made writable again");
    }
    PlanningOutcome::Steps(vec![RocketmqStep::MastersOpened { masters }])
}

/// The name servers that these brokers use now. The desired ones may not exist yet.
fn used_name_servers<'b>(
    staying: impl IntoIterator<Item = &'b Broker>,
    view: ObservationReader<'_>,
) -> Result<Vec<String>, RequestFailure> {
    let mut used = BTreeSet::new();
    for master in staying {
        let settings = view.settings(&master.address)?;
        used.extend(
            list_of(settings.name_servers())
                .into_iter()
                .map(str::to_owned),
        );
    }
    Ok(used.into_iter().collect())
}

/// Whether all these masters are read-only, marked as drained, and still have no unread messages.
fn all_drained(
    masters: &[Broker],
    discard_unread: bool,
    view: ObservationReader<'_>,
) -> Result<bool, RequestFailure> {
    for master in masters {
        if !is_marked(master, view)?
            || view.settings(&master.address)?.is_open()
            || !lag::lag(master, discard_unread, view)?
                .remainders
                .is_empty()
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Whether a master has both placeholder subscription groups: the one that marks it for removal,
/// and the one that marks it as drained.
fn is_marked(master: &Broker, view: ObservationReader<'_>) -> Result<bool, RequestFailure> {
    let groups = view.subscription_groups(&master.address)?;
    Ok(groups.contains_key(LEAVING_MARK) && groups.contains_key(DRAINED_MARK))
}

/// Refuses if this master has topics that cannot be drained: static topics, whose queues are mapped
/// to it, and compacted topics, which retain the last message of each key.
fn check_drainable(
    master: &Broker,
    view: ObservationReader<'_>,
) -> Result<Option<Problem>, RequestFailure> {
    let fixed = static_topics(view.topic_table(&master.address)?);
    let refused = |topic: &str, why: &str, remedy: &str| {
        Some(Problem {
            object: format!("topic {topic}"),
            why: format!("{why} {}, which would be removed", master.pod),
            remedy: format!("{remedy}, then retry the upgrade"),
        })
    };
    for topic in user_topics(master, view)? {
        if fixed.contains(topic.name.as_str()) {
            return Ok(refused(
                &topic.name,
                "it is a static topic with queues mapped to",
                "move its queues (mqadmin remappingStaticTopic)",
            ));
        }
        if is_compacted(topic) {
            return Ok(refused(
                &topic.name,
                "it is a compacted topic that keeps the last message of each key on",
                "republish its messages to a topic on the remaining groups and delete this topic",
            ));
        }
    }
    Ok(None)
}

impl Operation for RemoveBrokers {
    type Step = RocketmqStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("remove_brokers", self.phase, &self.desired.digest).within(Limits {
            rounds: 8,
            ..survey::limits(&self.desired, self.phase)
        })
    }

    fn observe(&self, seen: &Responses<Query, Answer>) -> Vec<Query> {
        let view = ObservationReader::new(seen);
        let cluster = &self.desired.full_name;
        let ask = |broker: &Broker, request| Query::rocketmq(&broker.address, request);
        if self.phase == Phase::After {
            return view.unasked(
                self.desired
                    .masters()
                    .map(|master| ask(master, Request::SubscriptionGroups))
                    .collect(),
            );
        }
        let mut wanted = health::queries(cluster, view);
        let surplus = self
            .surplus(view)
            .into_iter()
            .filter_map(|set| self.desired.standing_broker(set));
        wanted.extend(surplus.map(|broker| settings_query(&broker)));
        let leaving = self.leaving_masters(view);
        let staying = self.staying_masters(view);
        if self.leaving(view).is_empty() {
            wanted.extend(
                staying
                    .into_iter()
                    .map(|master| ask(master, Request::SubscriptionGroups)),
            );
            return view.unasked(wanted);
        }
        if !self.leaving_elected(view).is_empty() {
            // A switchover needs only the brokers' settings, which show the elected masters.
            return view.unasked(wanted);
        }
        for (replica, master) in self.leaving_replicas(view) {
            wanted.extend(losses::replica_queries(&replica, master, view));
        }
        for broker in self.leaving_brokers(view) {
            wanted.extend(ask_log_end(&broker, view));
        }
        for master in leaving.iter().chain(staying.iter().copied()) {
            wanted.push(ask(master, Request::BrokerConfiguration));
            if !leaving.is_empty() {
                wanted.push(ask(master, Request::TopicConfigurations));
            }
        }
        wanted.extend(survey::naming_queries(&self.desired, view));
        if !leaving.is_empty() {
            let used = self.name_servers(&staying, view).unwrap_or_default();
            wanted.extend(order_queries(&used));
        }
        for master in &leaving {
            wanted.extend(lag::queries(
                master,
                self.desired.drain.discard_unread,
                view,
            ));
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
