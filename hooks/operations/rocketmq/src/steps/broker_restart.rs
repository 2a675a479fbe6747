//! Restarts one broker: drains it if clients have another master, checks the guard, evicts the pod,
//! and waits until the broker has caught up.

use std::collections::BTreeSet;

use midships_client_kubernetes::Pod;
use midships_client_rocketmq::Request;
use midships_client_rocketmq::settings::pause;
use midships_client_rocketmq::system::is_temporary;
use midships_engine::step::{Memory, Moment, Problem, Progress, RequestFailure, Verdict};
use midships_operations_workloads::verdict::{act, wait, wait_with};
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior};
use super::turning::{SETTLE_SECONDS, STILL_PATIENCE_SECONDS, producer_switch_progress};
use super::verdicts::{OUTDATED, countdown, evicting, since, wait_again, was_seen_outdated};
use crate::desired::{Broker, without_one_master};
use crate::guard;
use crate::query::Observation;
use crate::scene::PlanContext;
use crate::view::{
    ALL_IN_SYNC_SETTING, BrokerSettings, OPEN, ObservationReader, PERMISSION_SETTING, READ_ONLY,
    REFUSE_UNTIL_SETTING, ask_elections, ask_log_end, ask_pods, ask_stateful_sets, settings_query,
};
use crate::vocabulary::{Command, Query};

/// How long a master rejects sends during a switchover, in seconds. The rejection expires by
/// itself, even if the hook crashes.
const REFUSAL_SECONDS: Moment = 120;

/// How many seconds the master must still be going to reject sends when its successor is elected.
/// This allows for clock skew.
const REFUSAL_LEFT_SECONDS: Moment = 60;

/// How long to wait for a master's in-flight writes to be stored, in seconds. They normally take
/// milliseconds.
const STORING_SECONDS: Moment = 3;

/// Why a broker must restart or give up its master role.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RestartReason {
    /// Its name server list differs from the desired one.
    NameServers,
    /// Its pod is on an outdated revision of its StatefulSet.
    Template,
    /// It is being removed from a remaining group, so it needs a switchover but no restart.
    Leaves,
}

/// Restarts a broker, or only switches over from it if it is being removed.
pub(crate) struct RestartBrokerStep<'a> {
    pub scene: &'a PlanContext,
    pub pod: &'a str,
    pub reason: RestartReason,
}

impl StepBehavior for RestartBrokerStep<'_> {
    /// The timeout covers the broker's drain, stop and start, plus 10 minutes of waiting for other
    /// brokers.
    fn seconds(&self) -> u64 {
        2 * self.scene.route_refresh_seconds + SETTLE_SECONDS + STILL_PATIENCE_SECONDS + 900
    }

    fn queries(&self, _: bool, view: ObservationReader<'_>) -> Vec<Query> {
        let mut wanted = self.scene.identities();
        let scene = self.scene.as_seen(view);
        if let Some(broker) = scene.broker(self.pod) {
            wanted.extend(queries(&scene, broker, self.reason, view));
        }
        wanted
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        let scene = &self.scene.as_seen(view);
        let Some(broker) = scene.broker(self.pod) else {
            return Ok(Verdict::Fail(Problem::new(
                format!("pod {}", self.pod),
                "the plan does not contain this broker",
                "this is a midships bug; report it and attach the journal",
            )));
        };
        let look = BrokerObservation {
            scene,
            broker,
            reason: self.reason,
            view,
            seen,
        };
        look.renewed()
    }

    /// Makes the master writable again if this step made it read-only.
    fn relief(&self, seen: &Observation) -> Vec<Command> {
        let view = ObservationReader::new(seen);
        let scene = &self.scene.as_seen(view);
        let Some(broker) = scene.broker(self.pod) else {
            return Vec::new();
        };
        let master = match affected(scene, broker) {
            Some(master) => master,
            // After a switchover, the former master is still read-only.
            None if scene.is_elected() => broker,
            None => return Vec::new(),
        };
        let stays = view.pods(&scene.cluster).is_ok_and(|pods| {
            pods.iter()
                .any(|pod| pod.name == master.pod && !pod.terminating)
        });
        match view.settings(&master.address) {
            // Restore the master's permission, but let its timed rejection of sends
            // (`startAcceptSendRequestTimeStamp`) expire by itself, because another master may just
            // have been elected.
            Ok(settings) if stays && is_lowered(scene, settings) => {
                vec![update(master, permission(scene, OPEN, scene.synchronous))]
            }
            _ => Vec::new(),
        }
    }
}

/// One observation of the broker being restarted.
struct BrokerObservation<'a> {
    scene: &'a PlanContext,
    broker: &'a Broker,
    reason: RestartReason,
    view: ObservationReader<'a>,
    seen: &'a Observation,
}

/// The master that producers must leave while a broker is down, if any.
///
/// That is the broker itself if it is a master. For the only replica of a group, it is the master if
/// replication is synchronous and roles are fixed: an elected master stops waiting for a replica
/// that is down.
fn affected<'a>(scene: &'a PlanContext, broker: &'a Broker) -> Option<&'a Broker> {
    let group = scene
        .brokers
        .iter()
        .filter(|other| other.name == broker.name && !scene.leaving.contains(&other.pod));
    if broker.is_master() {
        Some(broker)
    } else if scene.synchronous && !scene.is_elected() && group.count() <= 2 {
        scene.master_of(broker)
    } else {
        None
    }
}

/// The queries for the broker, its group and the other masters. While the broker is outdated and
/// its master is writable, they include each master's topics.
fn queries(
    scene: &PlanContext,
    broker: &Broker,
    reason: RestartReason,
    view: ObservationReader<'_>,
) -> Vec<Query> {
    let mut wanted = vec![ask_pods(&scene.cluster)];
    if reason == RestartReason::Template {
        wanted.push(ask_stateful_sets(&scene.cluster));
    }
    wanted.extend(affected(scene, broker).map(settings_query));
    if is_awaited(scene, broker, reason, view) {
        return wanted;
    }
    wanted.push(settings_query(broker));
    let servers = scene.name_servers.iter();
    wanted.extend(servers.map(|server| Query::rocketmq(server, Request::ClusterInfo)));
    let group = scene
        .brokers
        .iter()
        .filter(|other| other.name == broker.name);
    wanted.extend(group.clone().flat_map(|other| ask_log_end(other, view)));
    wanted.extend(ask_elections(&scene.controllers, &broker.name));
    let Some(master) = affected(scene, broker) else {
        return wanted;
    };
    let outdated = match reason {
        RestartReason::Template => scene.is_outdated(broker, view) != Ok(false),
        RestartReason::NameServers => view
            .settings(&broker.address)
            .is_ok_and(|settings| !scene.is_list(settings.name_servers())),
        RestartReason::Leaves => broker.is_master(),
    };
    if outdated && scene.is_elected() {
        let tables = [Request::TopicConfigurations, Request::SubscriptionGroups];
        wanted.extend(group.flat_map(|member| {
            tables
                .clone()
                .map(|it| Query::rocketmq(&member.address, it))
        }));
    }
    if outdated {
        let others = scene.other_masters(master);
        wanted.extend(others.clone().map(settings_query));
        if view
            .settings(&master.address)
            .is_ok_and(|settings| settings.is_open())
        {
            wanted.extend(
                others
                    .chain([master])
                    .map(|other| Query::rocketmq(&other.address, Request::TopicConfigurations)),
            );
        }
    }
    wanted
}

/// Whether the step is only waiting for the pod, so that no broker needs to be queried.
fn is_awaited(
    scene: &PlanContext,
    broker: &Broker,
    reason: RestartReason,
    view: ObservationReader<'_>,
) -> bool {
    let Ok(pods) = view.pods(&scene.cluster) else {
        return true;
    };
    let Some(pod) = pods.iter().find(|pod| pod.name == broker.pod) else {
        return true;
    };
    let goes = match reason {
        RestartReason::Template => scene.is_outdated(broker, view) != Ok(false),
        RestartReason::NameServers => false,
        RestartReason::Leaves => true,
    };
    pod.terminating || (!pod.ready && !goes)
}

impl BrokerObservation<'_> {
    fn renewed(&self) -> Assessment {
        let (scene, broker, view) = (self.scene, self.broker, self.view);
        let pods = view.pods(&scene.cluster)?;
        let Some(pod) = pods.iter().find(|pod| pod.name == broker.pod) else {
            return Ok(wait(format!("pod {} is being created", broker.pod)));
        };
        if pod.terminating {
            return Ok(wait(view.describe_pod(&scene.cluster, &broker.pod)));
        }
        let by_template =
            self.reason == RestartReason::Template && scene.is_outdated(broker, view)?;
        if self.reason == RestartReason::Leaves && !broker.is_master() {
            return self.finish_switchover();
        }
        if !pod.ready && !by_template {
            return Ok(wait(view.describe_pod(&scene.cluster, &broker.pod)));
        }
        if !pod.ready {
            if !was_seen_outdated(self.seen) {
                return Ok(wait_again(view.describe_pod(&scene.cluster, &broker.pod)));
            }
            let why = format!(
                "pod {} is not ready and is on an outdated revision",
                pod.name
            );
            return Ok(evicting(self.clearance(pod), why));
        }
        let settings = view.settings(&broker.address)?;
        if by_template {
            let why = format!("broker {} is on an outdated revision", broker.pod);
            return self.leaving(pod, settings, &why);
        }
        if self.reason == RestartReason::NameServers && !scene.is_list(settings.name_servers()) {
            let why = format!("broker {} uses an outdated name server list", broker.pod);
            return self.leaving(pod, settings, &why);
        }
        if self.reason == RestartReason::Leaves {
            let why = format!(
                "broker {} is being removed but is still the master of its group",
                broker.pod
            );
            return self.leaving(pod, settings, &why);
        }
        self.returned(settings)
    }

    fn clearance(&self, pod: &Pod) -> Result<guard::EvictionPermit, String> {
        let scene = self.scene;
        if scene.is_elected()
            && let Some(group) = without_one_master(&scene.brokers.iter())
        {
            return Err(format!("group {group} has no master, or more than one"));
        }
        let mut brokers = scene.brokers.clone();
        brokers.retain(|other| !scene.leaving.contains(&other.pod));
        guard::clear(
            self.broker,
            pod,
            &brokers,
            &scene.kept_name_servers,
            &scene.cluster,
            affected(scene, self.broker),
            self.seen,
        )
    }

    /// Drains and stops the broker. Producers are moved away only while no other broker is down or
    /// read-only, so that waiting for another broker never leaves this master read-only.
    fn leaving(&self, pod: &Pod, settings: BrokerSettings<'_>, why: &str) -> Assessment {
        if !was_seen_outdated(self.seen) {
            return Ok(wait_again(why.to_owned()));
        }
        let (scene, broker, view) = (self.scene, self.broker, self.view);
        let master = affected(scene, broker);
        let open = match master {
            Some(master) if master.pod == broker.pod => settings.is_open(),
            Some(master) => view.settings(&master.address)?.is_open(),
            None => true,
        };
        // If the restart has to wait, a read-only master is normally made writable again. Do not do
        // that once it rejects sends for a switchover, because a successor may have been elected
        // without its knowledge.
        let is_left = open || self.refuses(settings);
        let clearance = match self.clearance(pod) {
            Ok(clearance) => clearance,
            Err(why) if is_left => return Ok(wait_again(why)),
            Err(why) => {
                let closed = master.unwrap_or(broker);
                let why = format!("making broker {} writable again: {why}", closed.pod);
                return Ok(act([reopen(scene, closed)], why));
            }
        };
        if let Some(lacking) = self.lacking_successor() {
            if is_left {
                return Ok(wait_again(lacking));
            }
            let why = format!("making broker {} writable again: {lacking}", broker.pod);
            return Ok(act([reopen(scene, broker)], why));
        }
        let mut why = why.to_owned();
        // Without another master, producers have nowhere to switch to.
        if let Some(master) = master
            && scene.other_masters(master).next().is_some()
        {
            let topics = self.written_only_at(master, open)?;
            if self.refuses(settings) {
                // Skip the drain. The switchover has begun, so producers have already moved to
                // other masters or have none to move to.
            } else if topics.is_empty() {
                if let Some(verdict) = self.draining(master, open)? {
                    return Ok(verdict);
                }
            } else {
                // Skip the drain. Some topics are writable only on this master, and a drain would
                // only prolong the time in which they are not writable.
                let named: Vec<&str> = topics.iter().take(5).map(String::as_str).collect();
                why = format!(
                    "{why}; broker {} is not drained first, because {} topics are writable nowhere else: {}",
                    master.pod,
                    topics.len(),
                    named.join(", ")
                );
            }
        }
        if broker.is_master()
            && let Some(verdict) = self.replicas_behind()?
        {
            return Ok(verdict);
        }
        if broker.is_master() && scene.is_elected() {
            return self.switch_over();
        }
        Ok(act([Command::Restart(clearance)], why))
    }

    /// The leading controller's address, and a ready, in-sync broker that remains, with its ID.
    fn successor(&self) -> Result<Option<(&str, &Broker, i64)>, RequestFailure> {
        let (scene, broker, view) = (self.scene, self.broker, self.view);
        let (leader, election) = view.election(&scene.controllers, &broker.name)?;
        let pods = view.pods(&scene.cluster)?;
        let serves = |other: &Broker| {
            let pod = pods.iter().find(|pod| pod.name == other.pod);
            pod.is_some_and(|pod| pod.ready && !pod.terminating)
        };
        Ok(election.in_sync.iter().find_map(|elected| {
            let other = scene.brokers.iter().find(|other| {
                other.name == broker.name
                    && other.pod != broker.pod
                    && other.is_at(&elected.address)
                    && !scene.leaving.contains(&other.pod)
            })?;
            (elected.alive && serves(other)).then_some((leader, other, elected.id))
        }))
    }

    /// Why a switchover is not possible now, if so. Checked before the master becomes read-only.
    fn lacking_successor(&self) -> Option<String> {
        let broker = self.broker;
        if !broker.is_master() || !self.scene.is_elected() {
            return None;
        }
        match self.successor() {
            Ok(Some(_)) => None,
            Ok(None) => Some(format!(
                "switchover is not possible: no other broker of group {} is in sync with {}",
                broker.name, broker.pod
            )),
            Err(unanswered) => Some(format!("{}: {}", unanswered.object, unanswered.why)),
        }
    }

    /// Finds a topic or consumer group that the future master lacks. Replicas on RocketMQ 5.3.2 to
    /// 5.4.0 briefly drop all of them each time they fetch the master's metadata.
    fn unfetched(&self, successor: &Broker) -> Result<Option<String>, RequestFailure> {
        let (view, own, other) = (self.view, &self.broker.address, &successor.address);
        let (topics, groups) = (
            view.topic_configurations(other)?,
            view.subscription_groups(other)?,
        );
        let topics = (view.topic_configurations(own)?.keys())
            .filter(|name| !topics.contains_key(*name))
            .map(|name| ("topic", name));
        let groups = (view.subscription_groups(own)?.keys())
            .filter(|name| !groups.contains_key(*name))
            .map(|name| ("consumer group", name));
        let missing = topics.chain(groups).find(|(_, name)| !is_temporary(name));
        Ok(missing.map(|(kind, name)| format!("{kind} {name}")))
    }

    /// Whether the broker will keep rejecting sends for long enough to elect a successor.
    fn refuses(&self, settings: BrokerSettings<'_>) -> bool {
        !settings.is_open()
            && settings.refuses_until() >= self.seen.now + 1_000 * REFUSAL_LEFT_SECONDS
    }

    /// Elects a ready, in-sync successor once the master has stopped accepting messages.
    ///
    /// A message stored while the master becomes a replica would be acknowledged and then truncated
    /// from its log.
    fn switch_over(&self) -> Assessment {
        let (broker, view, now) = (self.broker, self.view, self.seen.now);
        let Some((leader, successor, id)) = self.successor()? else {
            return Ok(wait_again(format!(
                "no replica can take over from {}",
                broker.pod
            )));
        };
        if let Some(entry) = self.unfetched(successor)? {
            let why = format!("broker {} has not fetched {entry} yet", successor.pod);
            return Ok(wait_with(why, self.seen.memory.clone()));
        }
        let settings = view.settings(&broker.address)?;
        if !self.refuses(settings) {
            let until = now + 1_000 * REFUSAL_SECONDS;
            let properties = [
                (REFUSE_UNTIL_SETTING, until.to_string()),
                // Also make the broker read-only. The setting above does not block messages that
                // consumers send back for a retry.
                (PERMISSION_SETTING, READ_ONLY.to_owned()),
                (ALL_IN_SYNC_SETTING, true.to_string()),
            ];
            let why = format!(
                "stopping writes to broker {} before the switchover to {}",
                broker.pod, successor.pod
            );
            return Ok(act([update(broker, properties)], why));
        }
        let refused_since = settings.refuses_until() - 1_000 * REFUSAL_SECONDS;
        if now < refused_since + 1_000 * STORING_SECONDS {
            let why = format!("broker {} is finishing in-flight writes", broker.pod);
            return Ok(wait_with(why, self.seen.memory.clone()));
        }
        Ok(Verdict::Act {
            commands: vec![Command::Rocketmq {
                address: leader.to_owned(),
                request: Request::ElectMaster {
                    cluster: broker.cluster.clone(),
                    group: broker.name.clone(),
                    id,
                },
            }],
            why: format!(
                "switchover: electing broker {} as master before {} stops",
                successor.pod, broker.pod
            ),
        })
    }

    /// Finishes the step for a broker being removed: another broker must be master, and clients
    /// must have found it.
    fn finish_switchover(&self) -> Assessment {
        let (scene, broker) = (self.scene, self.broker);
        if scene.master_of(broker).is_none() {
            return Ok(wait(format!("group {} is electing a master", broker.name)));
        }
        // Make the former master writable again, in case the scale-in is cancelled and it is
        // re-elected.
        if is_lowered(scene, self.view.settings(&broker.address)?) {
            return Ok(opening(scene, broker));
        }
        Ok(self.wait_for_route_refresh().unwrap_or(Verdict::Done))
    }

    /// The topics that are writable only on this master. The check is skipped for a read-only
    /// master, which passed it before it was made read-only.
    fn written_only_at(&self, master: &Broker, open: bool) -> Result<Vec<String>, RequestFailure> {
        if !open {
            return Ok(Vec::new());
        }
        let view = self.view;
        let mut elsewhere = BTreeSet::new();
        for other in self.scene.other_masters(master) {
            let table = view.topic_configurations(&other.address)?;
            elsewhere.extend(
                table
                    .values()
                    .filter(|topic| topic.is_written())
                    .map(|topic| topic.name.as_str()),
            );
        }
        let own = view.topic_configurations(&master.address)?;
        Ok(own
            .values()
            .filter(|topic| topic.is_written() && !elsewhere.contains(topic.name.as_str()))
            .map(|topic| topic.name.clone())
            // Skip the topic named after the broker, and the retry and dead-letter topics.
            .filter(|name| *name != master.name && !name.starts_with('%'))
            .collect())
    }

    /// The next action or wait of the drain; `None` once producers write elsewhere.
    fn draining(
        &self,
        master: &Broker,
        open: bool,
    ) -> Result<Option<Verdict<Command>>, RequestFailure> {
        if open {
            let why = format!("making broker {} read-only", master.pod);
            let mut properties = closed(self.scene);
            let mark = self
                .view
                .settings(&master.address)?
                .properties
                .get(pause::SETTING);
            if master.pod != self.broker.pod && mark.is_some_and(|mark| mark == pause::POSSIBLE) {
                properties.push((pause::SETTING, pause::BEGUN.to_owned()));
            }
            return Ok(Some(act([update(master, properties)], why)));
        }
        let stored = self.view.log_end(&master.address)?;
        let turning = producer_switch_progress(self.seen, self.scene.route_refresh_seconds, stored);
        Ok(turning.map(|(progress, mut memory)| {
            memory.insert(OUTDATED.to_owned(), 1);
            Verdict::Wait {
                why: format!(
                    "producers are switching from broker {} to other groups",
                    master.pod
                ),
                progress: Some(progress),
                memory,
            }
        }))
    }

    /// Waits until every replica has caught up, because only the replicas can serve reads while the
    /// master is down.
    fn replicas_behind(&self) -> Result<Option<Verdict<Command>>, RequestFailure> {
        let replicas = self
            .scene
            .brokers
            .iter()
            .filter(|other| other.name == self.broker.name && !other.is_master());
        for replica in replicas {
            if let Some((why, progress, mut memory)) = self.behind(self.broker, replica)? {
                // Carry over the timestamps that the step stored while it drained the master, so
                // that the drain's waits do not start again.
                memory.extend(self.seen.memory.clone());
                return Ok(Some(Verdict::Wait {
                    why,
                    progress,
                    memory,
                }));
            }
        }
        Ok(None)
    }

    /// A replica's progress toward the log end that its master had at the first check; `None` once
    /// it has reached it.
    fn behind(
        &self,
        master: &Broker,
        replica: &Broker,
    ) -> Result<Option<(String, Option<Progress>, Memory)>, RequestFailure> {
        let there = self.view.log_end(&replica.address)?;
        let key = format!("goal of {}", replica.pod);
        let remembered = self.seen.memory.get(&key).copied();
        let goal = match remembered {
            Some(goal) if there >= goal => return Ok(None),
            Some(goal) => goal,
            None => self.view.log_end(&master.address)?,
        };
        let number = |offset: i64| u64::try_from(offset).unwrap_or(0);
        let progress = Progress {
            done: number(there.min(goal)),
            total: number(goal),
            unit: "bytes".to_owned(),
        };
        Ok(Some((
            format!("broker {} is catching up with its master", replica.pod),
            Some(progress),
            Memory::from([(key, goal)]),
        )))
    }

    /// Finishes the step for an up-to-date broker, by waiting until it serves as before.
    fn returned(&self, settings: BrokerSettings<'_>) -> Assessment {
        let (scene, broker, view) = (self.scene, self.broker, self.view);
        if !settings.is_open() {
            return Ok(opening(scene, broker));
        }
        for server in &scene.name_servers {
            if !broker.is_registered(view.cluster_info(server)?) {
                return Ok(wait(format!(
                    "{server} does not list broker {}",
                    broker.pod
                )));
            }
        }
        if scene.is_elected() {
            return self.wait_for_group_sync();
        }
        if !broker.is_master() {
            if let Some(master) = scene.master_of(broker)
                && let Some((why, progress, memory)) = self.behind(master, broker)?
            {
                return Ok(Verdict::Wait {
                    why,
                    progress,
                    memory,
                });
            }
            return match affected(scene, broker) {
                Some(master) if !view.settings(&master.address)?.is_open() => {
                    Ok(opening(scene, master))
                }
                _ => Ok(Verdict::Done),
            };
        }
        if let Some(wait) = self.wait_for_route_refresh() {
            return Ok(wait);
        }
        Ok(self.replicas_behind()?.unwrap_or(Verdict::Done))
    }

    /// With controllers, waits until the whole group is in sync and clients know the current
    /// master.
    fn wait_for_group_sync(&self) -> Assessment {
        let (scene, broker, view) = (self.scene, self.broker, self.view);
        let Some(master) = scene.master_of(broker) else {
            return Ok(wait(format!("group {} is electing a master", broker.name)));
        };
        let (_, election) = view.election(&scene.controllers, &broker.name)?;
        let lacks = scene
            .brokers
            .iter()
            .find(|other| other.name == broker.name && !other.is_in_sync(election));
        if let Some(other) = lacks {
            return Ok(wait(format!(
                "broker {} is not in sync with its master {} yet",
                other.pod, master.pod
            )));
        }
        Ok(self.wait_for_route_refresh().unwrap_or(Verdict::Done))
    }

    /// Waits for one route refresh. The next master may be drained only after producers use this
    /// group again.
    fn wait_for_route_refresh(&self) -> Option<Verdict<Command>> {
        let (scene, broker) = (self.scene, self.broker);
        let (passed, started) = since(&self.seen.memory, "serving", self.seen.now);
        (passed < scene.route_refresh_seconds).then(|| {
            countdown(
                format!(
                    "clients are refreshing their routes to broker {}",
                    broker.pod
                ),
                (passed, scene.route_refresh_seconds),
                "serving",
                started,
            )
        })
    }
}

/// Makes a master read-only. It still stores some messages, such as retries, so with controllers it
/// must then wait for every electable replica before it acknowledges.
fn closed(scene: &PlanContext) -> Vec<(&'static str, String)> {
    permission(scene, READ_ONLY, true)
}

/// Whether a broker is read-only, or still waits for all in-sync replicas (`allAckInSyncStateSet`)
/// because a drain enabled that.
fn is_lowered(scene: &PlanContext, settings: BrokerSettings<'_>) -> bool {
    let waits = settings.properties.get(ALL_IN_SYNC_SETTING);
    let waits_for_all = waits.map(String::as_str) == Some("true");
    !settings.is_open() || (scene.is_elected() && waits_for_all != scene.synchronous)
}

/// Makes a master writable, and restores its acknowledgement setting.
fn reopen(scene: &PlanContext, master: &Broker) -> Command {
    let mut properties = permission(scene, OPEN, scene.synchronous);
    if scene.is_elected() {
        properties.push((REFUSE_UNTIL_SETTING, 0.to_string()));
    }
    update(master, properties)
}

/// The broker properties that set a master's permission and, with controllers, its acknowledgement
/// mode.
fn permission(
    scene: &PlanContext,
    permission: &str,
    waits_for_all: bool,
) -> Vec<(&'static str, String)> {
    let mut properties = vec![(PERMISSION_SETTING, permission.to_owned())];
    if scene.is_elected() {
        properties.push((ALL_IN_SYNC_SETTING, waits_for_all.to_string()));
    }
    properties
}

fn update(
    broker: &Broker,
    properties: impl IntoIterator<Item = (&'static str, String)>,
) -> Command {
    let properties = properties.into_iter();
    let request = Request::UpdateBrokerConfiguration {
        properties: properties
            .map(|(setting, value)| (setting.to_owned(), value))
            .collect(),
    };
    Command::rocketmq(&broker.address, request)
}

fn opening(scene: &PlanContext, broker: &Broker) -> Verdict<Command> {
    let why = format!("broker {} is read-only", broker.pod);
    act([reopen(scene, broker)], why)
}
