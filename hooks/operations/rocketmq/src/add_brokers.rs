//! `add_brokers`: copies topics, subscription groups and the order configuration to new broker
//! groups before they receive traffic.
//!
//! The pre-upgrade phase checks for PVCs retained from an earlier broker of the same name. Such a
//! volume has old messages, topics and offsets, which the new broker would serve as its own.
//!
//! A group counts as new if its master has no user topics, no user subscription groups and no
//! messages, or if it has the placeholder subscription group (the *mark*) that an interrupted
//! addition leaves. Other groups are never changed, because a topic may be limited to some groups
//! on purpose.
//!
//! Invariant: a topic becomes writable on a new group only after every subscription group exists
//! there and has an offset for each queue. No message is skipped, even by consumers that are
//! offline. The order is therefore: users, subscription groups, read-only topics, offsets, and finally
//! write permission. That last step checks everything again, and copies anything created in the
//! meantime.
//!
//! Only the mark can be undone, and only before anything is copied. Copied topics stay, because
//! they may hold messages as soon as they are writable. Each step works out what is still missing,
//! so a later run can continue with or without the journal. Removing the new groups is a separate
//! operation.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::{RegisteredBroker, Request, TopicConfiguration};
use midships_engine::step::{
    Operation, OperationIdentity, PlanningOutcome, Problem, RequestFailure, Responses,
};
use midships_model::fields::StorageMode;
use midships_model::rocketmq::{OrderedTopicPolicy, RetainedPvcPolicy};

use crate::desired::{Broker, DesiredRelease, Phase};
use crate::health::{self, ReleaseHealth};
use crate::metadata::{self, MARK, user_groups, user_topics};
use crate::recovery::lost_volumes;
use crate::scene::PlanContext;
use crate::steps::addition::{agreed_order, copied_topics, missing_users, user_queries, version};
use crate::steps::key_values::order_queries;
use crate::steps::{DeletedBrokers, RocketmqStep, ScaleOutCopy, ScaleOutStepKind};
use crate::survey::{self, nothing, wait_for_unresponsive};
use crate::view::{
    ObservationReader, ask_claims, ask_config_map, ask_elections, ask_inventory, ask_log_end,
    ask_pods, ask_stateful_sets,
};
use crate::vocabulary::{Answer, Query};

/// The maximum number of PVCs that an error message lists.
const NAMED: usize = 5;

/// Copies topics, subscription groups and the order configuration to a release's new broker groups.
#[derive(Clone, Debug)]
pub struct AddBrokers {
    desired: DesiredRelease,
    phase: Phase,
    /// Whether to copy topics only to masters that lost their volume or whose earlier copy was
    /// interrupted.
    only_repairs: bool,
}

/// Whether a master still needs topics copied to it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum MasterState {
    /// It has user topics, user subscription groups or messages.
    Used,
    /// It has no user data.
    Empty,
    /// The master has the placeholder subscription group that marks an unfinished scale-out.
    Marked,
}

/// The source and targets of the copy, and the state of each master.
type AdditionFindings = (ScaleOutCopy, Vec<(Broker, MasterState)>);

impl AddBrokers {
    /// Creates the operation that fills a release's new groups.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self {
            desired,
            phase,
            only_repairs: false,
        }
    }

    /// Creates an operation that copies topics only to masters that lost their volume or whose
    /// earlier copy was interrupted. Other groups may be empty on purpose.
    pub(crate) fn repairing(desired: DesiredRelease, phase: Phase) -> Self {
        Self {
            desired,
            phase,
            only_repairs: true,
        }
    }

    fn reuses_volumes(&self) -> bool {
        self.desired.kept_volumes == RetainedPvcPolicy::Reuse
    }

    /// The brokers that this upgrade adds. Empty on the first install.
    fn added_brokers(&self, view: ObservationReader<'_>) -> Vec<&Broker> {
        let Ok((sets, pods)) = view.sets_and_pods(&self.desired.full_name) else {
            return Vec::new();
        };
        // Count a broker as existing if it has a StatefulSet or a pod, because a volume expansion
        // deletes the StatefulSet but leaves its pod running.
        let stands = |broker: &&Broker| {
            sets.iter().any(|set| set.name == broker.stateful_set())
                || pods
                    .iter()
                    .any(|pod| pod.name == broker.pod && !pod.terminating)
        };
        let brokers = self.desired.brokers.iter();
        brokers
            .filter(|broker| !sets.is_empty() && !stands(broker))
            .collect()
    }

    /// The controllers' stale records of brokers that will be added with empty volumes.
    fn stale_registrations(
        &self,
        coming: &[&Broker],
        view: ObservationReader<'_>,
    ) -> Result<DeletedBrokers, RequestFailure> {
        let mut gone = DeletedBrokers {
            controllers: self.desired.controllers.clone(),
            cluster: coming
                .first()
                .map_or_else(String::new, |broker| broker.cluster.clone()),
            groups: BTreeMap::new(),
        };
        // Look for stale records only if the brokers use PVCs. HostPath directories cannot be
        // inspected, so a recreated broker may still have its old identity.
        let is_seen = self.desired.fixed.broker_data.mode == StorageMode::StorageClass;
        let controllers = self.desired.controller_set();
        let stands = view
            .stateful_sets(&self.desired.full_name)?
            .iter()
            .any(|set| set.name == controllers);
        if coming.is_empty() || !self.desired.is_elected() || !is_seen || !stands {
            return Ok(gone);
        }
        if ReleaseHealth::of(&self.desired.full_name, view).never_served(&controllers) {
            return Ok(gone);
        }
        let claims = view.claims(&self.desired.full_name)?;
        let begins_with_nothing = |broker: &Broker| {
            let claim = claim_of(broker);
            coming.iter().any(|other| other.pod == broker.pod)
                && !claims.iter().any(|other| other.name == claim)
        };
        let names: BTreeSet<&str> = coming.iter().map(|broker| broker.name.as_str()).collect();
        for name in names {
            let (_, Some(election)) = view.leader(&gone.controllers, name)? else {
                continue;
            };
            let members = || {
                self.desired
                    .brokers
                    .iter()
                    .filter(|broker| broker.name == name)
            };
            // Treat all of the controllers' records of a broker group as stale if the group has no
            // PVC at all, because no broker can then still own one of the recorded IDs.
            let is_new = members().all(begins_with_nothing)
                && members().all(|broker| {
                    let group = broker.stateful_set().rsplit_once('-').unwrap_or_default().0;
                    let kept = format!("data-{group}-");
                    !claims.iter().any(|claim| claim.name.starts_with(&kept))
                });
            let is_gone = |known: &&RegisteredBroker| {
                let mut new = members().filter(|broker| begins_with_nothing(broker));
                is_new || new.any(|broker| broker.is_at(&known.address))
            };
            let known: Vec<&RegisteredBroker> = election.brokers().filter(is_gone).collect();
            if let Some(alive) = known.iter().find(|known| known.alive) {
                return Err(RequestFailure {
                    object: format!("broker {}", alive.address),
                    why: "the controllers received a heartbeat from the previous broker at this address within the last 10 s"
                        .to_owned(),
                });
            }
            let stays = |elected: &RegisteredBroker| known.iter().all(|gone| gone.id != elected.id);
            if !is_new && !known.is_empty() && !election.in_sync.iter().any(stays) {
                return Err(RequestFailure {
                    object: format!("group {name}"),
                    why: "no broker that still has its volume is in sync, so no master could be elected".to_owned(),
                });
            }
            if !known.is_empty() {
                let ids = known.into_iter().map(|known| known.id).collect();
                gone.groups.insert(name.to_owned(), ids);
            }
        }
        Ok(gone)
    }

    /// Refuses to add brokers that would start on retained PVCs, unless the values allow it.
    fn plan_before(
        &self,
        view: ObservationReader<'_>,
    ) -> Result<PlanningOutcome<RocketmqStep>, RequestFailure> {
        let (sets, _) = view.sets_and_pods(&self.desired.full_name)?;
        if sets.is_empty() {
            return Ok(survey::release_absent());
        }
        let coming = self.added_brokers(view);
        let gone = self.stale_registrations(&coming, view)?;
        let forgetting = |why: String| {
            if gone.groups.is_empty() {
                PlanningOutcome::Nothing { why }
            } else {
                PlanningOutcome::Steps(vec![RocketmqStep::BrokersForgotten { gone: gone.clone() }])
            }
        };
        // Allow retained PVCs in a rollback. It cannot change `keptVolumes`, and the PVCs are the
        // ones that the restored revision used.
        if coming.is_empty() || self.reuses_volumes() || health::is_rollback(&self.desired, view) {
            return Ok(forgetting(format!(
                "{} brokers will be added",
                coming.len()
            )));
        }
        let inventory = view.inventory(&self.desired.full_name)?;
        let volumes = coming
            .iter()
            .filter_map(|broker| inventory.volume(&broker.pod));
        let kept: Vec<String> = volumes
            .filter(|volume| !volume.is_blank && volume.unused_at.is_none())
            .map(|volume| volume.claim.name.clone())
            .collect();
        if kept.is_empty() {
            return Ok(forgetting(format!(
                "{} brokers will be added; none has a retained PVC with data",
                coming.len()
            )));
        }
        let named: Vec<&str> = kept.iter().take(NAMED).map(String::as_str).collect();
        let named = named.join(" ");
        Ok(PlanningOutcome::Refused(Problem {
            object: "brokers.keptVolumes".to_owned(),
            why: format!(
                "{} brokers to be added have retained PVCs with old messages, topics and offsets: {named}",
                kept.len()
            ),
            remedy: format!(
                "set `brokers.keptVolumes: Reuse` to keep that data, or delete the PVCs to start empty (kubectl delete \
                 persistentvolumeclaim {named})"
            ),
        }))
    }

    /// Finds the new masters and the master to copy from.
    fn addition(
        &self,
        view: ObservationReader<'_>,
    ) -> Result<Option<AdditionFindings>, RequestFailure> {
        view.inventory(&self.desired.full_name)?;
        let is_lost = |master: &Broker| {
            ReleaseHealth::of(&self.desired.full_name, view).lost_volume(master, &self.desired)
        };
        let mut found = Vec::new();
        for master in self.desired.masters() {
            found.push((master.clone(), state(master, is_lost(master), view)?));
        }
        let mut masters = self.desired.masters();
        let Some(source) = masters.find(|master| master.name == self.desired.source_group) else {
            return Ok(None);
        };
        // If the master to copy from has lost its volume, it needs the topics too. Copy from the
        // first group that is in use instead.
        let mut used = found
            .iter()
            .filter(|(_, state)| *state == MasterState::Used)
            .map(|(master, _)| master);
        let source = if is_lost(source) && used.clone().all(|master| master != source) {
            used.next().unwrap_or(source)
        } else {
            source
        };
        let targets: Vec<Broker> = found
            .iter()
            .filter(|(master, state)| *state != MasterState::Used && master.name != source.name)
            .filter(|(master, state)| {
                !self.only_repairs || *state == MasterState::Marked || is_lost(master)
            })
            .filter(|(master, _)| lost_volumes::only_copy(master, &self.desired, view).is_none())
            .map(|(master, _)| master.clone())
            .collect();
        // A repair must not wait for a replica that is down.
        let is_new = |broker: &&Broker| {
            targets
                .iter()
                .any(|it| it.name == broker.name && it.pod != broker.pod)
        };
        let replicas = self
            .desired
            .brokers
            .iter()
            .filter(is_new)
            .filter(|_| !self.only_repairs);
        let addition = ScaleOutCopy {
            replicas: replicas.cloned().collect(),
            source: source.clone(),
            targets,
            name_servers: self.desired.name_servers.clone(),
            spread: self.desired.ordered_topics == OrderedTopicPolicy::Spread,
        };
        Ok(Some((addition, found)))
    }

    fn survey(
        &self,
        view: ObservationReader<'_>,
    ) -> Result<PlanningOutcome<RocketmqStep>, RequestFailure> {
        let nothing = |why: String| Ok(PlanningOutcome::Nothing { why });
        let Some((addition, found)) = self.addition(view)? else {
            return Ok(PlanningOutcome::Refused(Problem {
                object: "brokers.newGroupsFrom".to_owned(),
                why: format!("the release has no group `{}`", self.desired.source_group),
                remedy: "set it to the zero-based index of an existing group".to_owned(),
            }));
        };
        if addition.targets.is_empty() {
            return nothing(format!(
                "none of the {} groups needs topics copied to it",
                found.len()
            ));
        }
        let source = &addition.source;
        if found
            .iter()
            .any(|(master, state)| *state == MasterState::Marked && master.name == source.name)
        {
            return Ok(PlanningOutcome::Refused(Problem {
                object: format!("broker {}", source.pod),
                why: "it is the source for new groups, but the copy of its own topics is incomplete"
                    .to_owned(),
                remedy: "set `brokers.newGroupsFrom` to a group that has all topics, then retry the upgrade"
                    .to_owned(),
            }));
        }
        let topics = copied_topics(&addition, view)?;
        let has_marks = found.iter().any(|(_, state)| *state == MasterState::Marked);
        let has_users =
            |target| missing_users(&addition, target, view).is_ok_and(|it| it.is_empty());
        if topics.is_empty()
            && user_groups(source, view)?.is_empty()
            && !has_marks
            && addition.targets.iter().all(has_users)
        {
            return nothing(format!(
                "{} groups are new, and group {} has no topics or subscription groups to copy",
                addition.targets.len(),
                source.name
            ));
        }
        if let Some(problem) = Self::check_attributes(&addition, &topics, view)? {
            return Ok(PlanningOutcome::Refused(problem));
        }
        if addition.spread
            && let Err(problem) = agreed_order(&addition, view)?
        {
            return Ok(PlanningOutcome::Refused(problem));
        }
        let empty = found.into_iter().filter(|(master, state)| {
            *state == MasterState::Empty && addition.targets.contains(master)
        });
        let unmarked = empty.map(|(master, _)| master.name).collect();
        Ok(PlanningOutcome::Steps(self.steps(&addition, unmarked)))
    }

    /// Refuses topics with attributes that a new master's version does not support.
    fn check_attributes(
        addition: &ScaleOutCopy,
        topics: &[&TopicConfiguration],
        view: ObservationReader<'_>,
    ) -> Result<Option<Problem>, RequestFailure> {
        let from = version(&addition.source, view)?;
        for target in &addition.targets {
            let to = version(target, view)?;
            for topic in topics {
                if let Some(attribute) = metadata::unknown_attribute(topic, from, to) {
                    return Ok(Some(Problem {
                        object: format!("topic {}", topic.name),
                        why: format!(
                            "it has the attribute `{attribute}` on {} (RocketMQ {from}), which the new broker {} \
                             (RocketMQ {to}) does not support",
                            addition.source.pod, target.pod
                        ),
                        remedy: format!(
                            "upgrade all brokers to RocketMQ {from}, or remove the attribute (mqadmin updateTopic -a \
                             -{attribute}), then retry the upgrade"
                        ),
                    }));
                }
            }
        }
        Ok(None)
    }

    fn steps(&self, addition: &ScaleOutCopy, unmarked: Vec<String>) -> Vec<RocketmqStep> {
        let mut parts = Vec::new();
        if !unmarked.is_empty() {
            parts.push(ScaleOutStepKind::GroupsMarked(unmarked));
        }
        for part in [
            ScaleOutStepKind::SubscriptionGroupsCopied,
            ScaleOutStepKind::TopicsCopied,
            ScaleOutStepKind::OffsetsBegun,
        ] {
            let names = addition.targets.iter().map(|target| target.name.clone());
            parts.extend(names.map(part));
        }
        parts.push(ScaleOutStepKind::TopicsEqual);
        if addition.spread {
            parts.push(ScaleOutStepKind::OrderConfigurationExtended);
        }
        let step = |part| RocketmqStep::GroupsAdded {
            addition: addition.clone(),
            part,
        };
        let mut steps: Vec<RocketmqStep> = parts.into_iter().map(step).collect();
        steps.push(RocketmqStep::BrokersRegistered {
            scene: PlanContext::of(&self.desired, self.desired.name_servers.clone()),
        });
        steps.push(step(ScaleOutStepKind::MarksRemoved));
        steps
    }
}

/// The name of a broker's PVC.
fn claim_of(broker: &Broker) -> String {
    format!("data-{}", broker.pod)
}

fn state(
    master: &Broker,
    lost_volume: bool,
    view: ObservationReader<'_>,
) -> Result<MasterState, RequestFailure> {
    if view
        .subscription_groups(&master.address)?
        .contains_key(MARK)
    {
        return Ok(MasterState::Marked);
    }
    // If the broker has a trace topic, a non-empty commit log does not prove that it is in use:
    // clients that reached the new broker early may have written message traces.
    let is_traced = metadata::is_traced(
        view.topic_configurations(&master.address)?,
        &view.settings(&master.address)?,
    );
    // If the master lost its volume, its subscription groups and retry topics do not prove that it
    // is in use, because consumers with cached routes recreate them on an empty broker.
    let is_used = (!lost_volume && !user_groups(master, view)?.is_empty())
        || user_topics(master, view)?
            .iter()
            .any(|topic| !(lost_volume && topic.name.starts_with('%')))
        || (view.log_end(&master.address)? > 0 && !is_traced);
    Ok(if is_used {
        MasterState::Used
    } else {
        MasterState::Empty
    })
}

impl Operation for AddBrokers {
    type Step = RocketmqStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("add_brokers", self.phase, &self.desired.digest)
            .within(survey::limits(&self.desired, self.phase))
    }

    fn observe(&self, seen: &Responses<Query, Answer>) -> Vec<Query> {
        let view = ObservationReader::new(seen);
        let cluster = &self.desired.full_name;
        let mut wanted = vec![ask_pods(cluster)];
        if self.phase == Phase::Before {
            wanted.push(ask_stateful_sets(cluster));
            let coming = self.added_brokers(view);
            if !coming.is_empty() && (self.desired.is_elected() || !self.reuses_volumes()) {
                wanted.push(ask_claims(cluster));
                wanted.push(ask_inventory(cluster));
                wanted.push(ask_config_map(&self.desired.after_config_map()));
            }
            for broker in coming {
                wanted.extend(ask_elections(&self.desired.controllers, &broker.name));
            }
            return view.unasked(wanted);
        }
        let masters: Vec<&Broker> = self.desired.masters().collect();
        // With a single group, there is no source to copy from.
        if masters.len() > 1 {
            wanted.extend(lost_volumes::queries(&self.desired, view));
            wanted.extend(survey::naming_queries(&self.desired, view));
            for master in &masters {
                wanted.extend(ask_log_end(master, view));
                wanted.extend(
                    [Request::SubscriptionGroups, Request::TopicConfigurations]
                        .map(|request| Query::rocketmq(&master.address, request)),
                );
            }
            if let Ok(Some((addition, _))) = self.addition(view)
                && !addition.targets.is_empty()
            {
                wanted.extend(order_queries(&self.desired.name_servers));
                wanted.extend(
                    addition
                        .targets
                        .iter()
                        .flat_map(|target| user_queries(&addition, target, view)),
                );
            }
        }
        view.unasked(wanted)
    }

    fn plan(&self, seen: &Responses<Query, Answer>) -> PlanningOutcome<RocketmqStep> {
        let view = ObservationReader::new(seen);
        if self.phase == Phase::Before {
            return self.plan_before(view).unwrap_or_else(|unanswered| {
                wait_for_unresponsive(&unanswered.object, &unanswered.why)
            });
        }
        let masters: Vec<&Broker> = self.desired.masters().collect();
        if masters.len() < 2 {
            return nothing("there is no other group to copy topics from");
        }
        if let Err(planning) = survey::settings_of(&self.desired, &masters, view) {
            return *planning;
        }
        match self.survey(view) {
            Ok(planning) => planning,
            Err(unanswered) => wait_for_unresponsive(&unanswered.object, &unanswered.why),
        }
    }
}
