//! A broker's pod is renewed: drained where clients have another master to turn to, cleared, and waited for until it has caught up.

use std::collections::BTreeSet;

use midships_client_kubernetes::Pod;
use midships_client_rocketmq::Request;
use midships_client_rocketmq::system::is_temporary;
use midships_engine::step::{Memory, Moment, Problem, Progress, Unanswered, Verdict};
use midships_operations_workloads::verdict::{act, wait, wait_with};
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, Condition};
use super::turning::{SETTLE_SECONDS, STILL_PATIENCE_SECONDS, turning};
use super::verdicts::{OUTDATED, countdown, evicting, is_believed, since, wait_again};
use crate::desired::{Broker, without_one_master};
use crate::guard;
use crate::query::Observation;
use crate::scene::Scene;
use crate::view::{
    ALL_IN_SYNC_SETTING, BrokerSettings, OPEN, PERMISSION_SETTING, READ_ONLY, REFUSE_UNTIL_SETTING,
    View, ask_elections, ask_log_end, ask_pods, ask_stateful_sets, settings_query,
};
use crate::vocabulary::{Command, Query};

/// For how long a master refuses messages so that another one can take over, in seconds. It ends by itself, whatever becomes of
/// this program.
const REFUSAL_SECONDS: Moment = 120;

/// How much of that has to be left when another one is elected, in seconds: as much as clocks may differ.
const REFUSAL_LEFT_SECONDS: Moment = 60;

/// How long what a master took before it refused messages may take until it is stored, in seconds: milliseconds, if nothing halts it.
const STORING_SECONDS: Moment = 3;

/// Why a broker has to be renewed.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// It runs with another list of name servers than the desired one.
    NameServers,
    /// Its pod was made of another template than its `StatefulSet` has.
    Template,
    /// It leaves a group that stays, and so must not be elected: it is not restarted, only no master any more.
    Leaves,
}

/// Restarts a broker, or only switches over from it if it is being removed.
pub(crate) struct BrokerRestarted<'a> {
    pub scene: &'a Scene,
    pub pod: &'a str,
    pub reason: Reason,
}

impl Condition for BrokerRestarted<'_> {
    /// The drain, the stop and the start, and a wait of 10 minutes for other brokers.
    fn seconds(&self) -> u64 {
        2 * self.scene.route_refresh_seconds + SETTLE_SECONDS + STILL_PATIENCE_SECONDS + 900
    }

    fn queries(&self, _: bool, view: View<'_>) -> Vec<Query> {
        let mut wanted = self.scene.identities();
        let scene = self.scene.as_seen(view);
        if let Some(broker) = scene.broker(self.pod) {
            wanted.extend(queries(&scene, broker, self.reason, view));
        }
        wanted
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = View::new(seen);
        let scene = &self.scene.as_seen(view);
        let Some(broker) = scene.broker(self.pod) else {
            return Ok(Verdict::Fail(Problem::new(
                format!("pod {}", self.pod),
                "the plan does not contain this broker",
                "this is a midships bug; report it and attach the journal",
            )));
        };
        let look = Look {
            scene,
            broker,
            reason: self.reason,
            view,
            seen,
        };
        look.renewed()
    }

    /// Opens the masters that this step has closed.
    fn relief(&self, seen: &Observation) -> Vec<Command> {
        let view = View::new(seen);
        let scene = &self.scene.as_seen(view);
        let Some(broker) = scene.broker(self.pod) else {
            return Vec::new();
        };
        let master = match affected(scene, broker) {
            Some(master) => master,
            // One that has handed its group over is closed still.
            None if scene.is_elected() => broker,
            None => return Vec::new(),
        };
        let stays = view.pods(&scene.cluster).is_ok_and(|pods| {
            pods.iter()
                .any(|pod| pod.name == master.pod && !pod.terminating)
        });
        match view.settings(&master.address) {
            // That it refuses messages ends by itself: another one may have been elected just now.
            Ok(settings) if stays && is_lowered(scene, settings) => {
                vec![update(master, permission(scene, OPEN, scene.synchronous))]
            }
            _ => Vec::new(),
        }
    }
}

/// One look at a broker that is renewed.
struct Look<'a> {
    scene: &'a Scene,
    broker: &'a Broker,
    reason: Reason,
    view: View<'a>,
    seen: &'a Observation,
}

/// The master whose clients have to turn to others while a broker is away: its own if it is one, else that of its
/// group, but only where sends wait for a replica. An elected master stops to wait for one that goes.
fn affected<'a>(scene: &'a Scene, broker: &'a Broker) -> Option<&'a Broker> {
    if broker.is_master() {
        Some(broker)
    } else if scene.synchronous && !scene.is_elected() {
        scene.master_of(broker)
    } else {
        None
    }
}

/// What has to be known of a broker that is renewed, of its group and of the other masters, and, while its master is
/// open and it has not been renewed, of what is written where.
fn queries(scene: &Scene, broker: &Broker, reason: Reason, view: View<'_>) -> Vec<Query> {
    let mut wanted = vec![ask_pods(&scene.cluster)];
    if reason == Reason::Template {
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
        Reason::Template => scene.is_outdated(broker, view) != Ok(false),
        Reason::NameServers => view
            .settings(&broker.address)
            .is_ok_and(|settings| !scene.is_list(settings.name_servers())),
        Reason::Leaves => broker.is_master(),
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

/// Whether nothing but its pod counts now, so that no broker has to be asked.
fn is_awaited(scene: &Scene, broker: &Broker, reason: Reason, view: View<'_>) -> bool {
    let Ok(pods) = view.pods(&scene.cluster) else {
        return true;
    };
    let Some(pod) = pods.iter().find(|pod| pod.name == broker.pod) else {
        return true;
    };
    let goes = match reason {
        Reason::Template => scene.is_outdated(broker, view) != Ok(false),
        Reason::NameServers => false,
        Reason::Leaves => true,
    };
    pod.terminating || (!pod.ready && !goes)
}

impl Look<'_> {
    fn renewed(&self) -> Assessment {
        let (scene, broker, view) = (self.scene, self.broker, self.view);
        let pods = view.pods(&scene.cluster)?;
        let Some(pod) = pods.iter().find(|pod| pod.name == broker.pod) else {
            return Ok(wait(format!("pod {} is being created", broker.pod)));
        };
        if pod.terminating {
            return Ok(wait(view.describe_pod(&scene.cluster, &broker.pod)));
        }
        let by_template = self.reason == Reason::Template && scene.is_outdated(broker, view)?;
        if self.reason == Reason::Leaves && !broker.is_master() {
            return self.handed_over();
        }
        if !pod.ready && !by_template {
            return Ok(wait(view.describe_pod(&scene.cluster, &broker.pod)));
        }
        if !pod.ready {
            if !is_believed(self.seen) {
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
        if self.reason == Reason::NameServers && !scene.is_list(settings.name_servers()) {
            let why = format!("broker {} uses an outdated name server list", broker.pod);
            return self.leaving(pod, settings, &why);
        }
        if self.reason == Reason::Leaves {
            let why = format!(
                "broker {} is being removed but is still the master of its group",
                broker.pod
            );
            return self.leaving(pod, settings, &why);
        }
        self.returned(settings)
    }

    fn clearance(&self, pod: &Pod) -> Result<guard::Clearance, String> {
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

    /// The broker has to go: clients are turned away first, but only as long as no other broker is away or closed, so
    /// that a wait for another one never leaves a master closed.
    fn leaving(&self, pod: &Pod, settings: BrokerSettings<'_>, why: &str) -> Assessment {
        if !is_believed(self.seen) {
            return Ok(wait_again(why.to_owned()));
        }
        let (scene, broker, view) = (self.scene, self.broker, self.view);
        let master = affected(scene, broker);
        let open = match master {
            Some(master) if master.pod == broker.pod => settings.is_open(),
            Some(master) => view.settings(&master.address)?.is_open(),
            None => true,
        };
        // Another one may have been elected of which this one has not heard yet: it must not take messages then.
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
        // Where there is no other master, clients have nowhere to turn to.
        if let Some(master) = master
            && scene.other_masters(master).next().is_some()
        {
            let topics = self.written_only_at(master, open)?;
            if self.refuses(settings) {
                // Its clients have turned away, or have nowhere to turn to.
            } else if topics.is_empty() {
                if let Some(verdict) = self.draining(master, open)? {
                    return Ok(verdict);
                }
            } else {
                // A drain would only make the time longer in which these cannot be written.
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
            return self.handing_over();
        }
        Ok(act([Command::Restart(clearance)], why))
    }

    /// The address of the leading controller, and a broker that is in sync, serves and stays, with the id that it has there.
    fn successor(&self) -> Result<Option<(&str, &Broker, i64)>, Unanswered> {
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

    /// Why an elected master cannot hand its group over now, if it cannot: known before it is closed.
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

    /// A topic or a consumer group that only the master has. At each fetch, a replica of 5.3.2 to 5.4.0 drops them all for a while.
    fn unfetched(&self, successor: &Broker) -> Result<Option<String>, Unanswered> {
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

    /// Whether a broker refuses messages for as long as it takes to have another one elected.
    fn refuses(&self, settings: BrokerSettings<'_>) -> bool {
        !settings.is_open()
            && settings.refuses_until() >= self.seen.now + 1_000 * REFUSAL_LEFT_SECONDS
    }

    /// Has another broker elected that is in sync and serves, once the master takes no message any more: one that it stored while
    /// it becomes a replica would be acknowledged, and then cut off its log.
    fn handing_over(&self) -> Assessment {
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
                // What consumers give back is refused by this alone.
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

    /// A broker that leaves is no master any more: another one is, and takes messages.
    fn handed_over(&self) -> Assessment {
        let (scene, broker) = (self.scene, self.broker);
        if scene.master_of(broker).is_none() {
            return Ok(wait(format!("group {} is electing a master", broker.name)));
        }
        // Should it stay after all and be elected, it must not be closed.
        if is_lowered(scene, self.view.settings(&broker.address)?) {
            return Ok(opening(scene, broker));
        }
        Ok(self.clients_learning().unwrap_or(Verdict::Done))
    }

    /// The topics of an open master that no other master takes messages for. One that is closed already has been
    /// judged.
    fn written_only_at(&self, master: &Broker, open: bool) -> Result<Vec<String>, Unanswered> {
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
            // Every broker has a topic of its own name, and those of consumers that came to it.
            .filter(|name| *name != master.name && !name.starts_with('%'))
            .collect())
    }

    /// What has to be done or waited for until clients write elsewhere; nothing once they do.
    fn draining(
        &self,
        master: &Broker,
        open: bool,
    ) -> Result<Option<Verdict<Command>>, Unanswered> {
        if open {
            let why = format!("making broker {} read-only", master.pod);
            return Ok(Some(act([close(self.scene, master)], why)));
        }
        let stored = self.view.log_end(&master.address)?;
        let turning = turning(self.seen, self.scene.route_refresh_seconds, stored);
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

    /// A wait while a replica lacks what its master had at the look before: nobody else could be read from meanwhile.
    fn replicas_behind(&self) -> Result<Option<Verdict<Command>>, Unanswered> {
        let replicas = self
            .scene
            .brokers
            .iter()
            .filter(|other| other.name == self.broker.name && !other.is_master());
        for replica in replicas {
            if let Some((why, progress, mut memory)) = self.behind(self.broker, replica)? {
                // The drain goes on meanwhile.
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

    /// How far a replica is behind what its master had when this was first looked at; nothing once it has that.
    fn behind(
        &self,
        master: &Broker,
        replica: &Broker,
    ) -> Result<Option<(String, Option<Progress>, Memory)>, Unanswered> {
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

    /// The broker is up to date: what is left until it serves as before.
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
            return self.returned_to_others();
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
        if let Some(wait) = self.clients_learning() {
            return Ok(wait);
        }
        Ok(self.replicas_behind()?.unwrap_or(Verdict::Done))
    }

    /// A broker of a group whose master is elected is back: it has caught up, counts as in sync, and clients know who is the
    /// master now.
    fn returned_to_others(&self) -> Assessment {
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
        Ok(self.clients_learning().unwrap_or(Verdict::Done))
    }

    /// The next master may be drained only when clients write to that of this group again.
    fn clients_learning(&self) -> Option<Verdict<Command>> {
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

/// Closes a master for writing. Where masters are elected, what it stores nevertheless, such as messages that are tried again,
/// is acknowledged only when whoever may be elected has it.
fn close(scene: &Scene, master: &Broker) -> Command {
    update(master, permission(scene, READ_ONLY, true))
}

/// Whether a broker is closed, or waits for more brokers than it did before it was closed.
fn is_lowered(scene: &Scene, settings: BrokerSettings<'_>) -> bool {
    let waits = settings.properties.get(ALL_IN_SYNC_SETTING);
    let waits_for_all = waits.map(String::as_str) == Some("true");
    !settings.is_open() || (scene.is_elected() && waits_for_all != scene.synchronous)
}

/// Opens a master for writing, and has it acknowledge as it did before it was closed.
fn reopen(scene: &Scene, master: &Broker) -> Command {
    let mut properties = permission(scene, OPEN, scene.synchronous);
    if scene.is_elected() {
        properties.push((REFUSE_UNTIL_SETTING, 0.to_string()));
    }
    update(master, properties)
}

/// The settings by which a master may be written or not.
fn permission(scene: &Scene, permission: &str, waits_for_all: bool) -> Vec<(&'static str, String)> {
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

fn opening(scene: &Scene, broker: &Broker) -> Verdict<Command> {
    let why = format!("broker {} is read-only", broker.pod);
    act([reopen(scene, broker)], why)
}
