//! The steps of a scale-in: stop writes to the groups being removed, and wait until their messages
//! are consumed.

use std::collections::BTreeMap;

use midships_client_rocketmq::Request;
use midships_engine::step::{Limits, Memory, Problem, Progress, RequestFailure, Verdict};
use midships_model::rocketmq::ORDER_CONFIGURATION;
use midships_operations_workloads::verdict::wait;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior, limits};
use super::key_values::{order_queries, put_command};
use super::turning::{SETTLE_SECONDS, STILL_PATIENCE_SECONDS, producer_switch_progress};
use super::verdicts::{acting, since};
use crate::desired::Broker;
use crate::lag::{self, MasterBacklog, UndeliveredMessages};
use crate::losses::ScaleInSafeguards;
use crate::metadata::{self, DRAINED_MARK, LEAVING_MARK};
use crate::query::Observation;
use crate::view::{
    OPEN, ObservationReader, PERMISSION_SETTING, READ_ONLY, ask_log_end, ask_pods, settings_query,
};
use crate::vocabulary::{Command, Query, set, tell};

/// The maximum number of backlogs that a progress message lists.
const NAMED: usize = 5;

/// How long the backlog must stay empty before the drain counts as complete, in seconds.
const EMPTY_SECONDS: u64 = 5;

/// How long POP revive entries must stay unchanged to count as acknowledgements. A broker processes
/// other entries within 30 s of their due time (`PopReviveService`, RocketMQ 5.0.0 to 5.5.0).
const REVIVE_STILL_SECONDS: u64 = 60;

/// The drain's poll interval, in milliseconds. It is long because each poll queries every topic.
const DRAIN_POLL_MILLISECONDS: u64 = 5_000;

/// An ordered topic's queue list (its `ORDER_TOPIC_CONFIG` entry) before and after a scale-in.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct ShortenedOrderEntry {
    /// The topic's queue list when the plan was created.
    pub previous: String,
    /// The topic's queue list without the removed broker groups.
    pub wanted: String,
}

/// The broker groups that a scale-in removes, and the settings of their drain.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct BrokerRemoval {
    /// The masters of the groups being removed.
    pub masters: Vec<Broker>,
    /// With controllers, the replicas that could be elected in their place. These must be read-only
    /// too.
    #[serde(default)]
    pub heirs: Vec<Broker>,
    /// The name servers that keep the order configuration.
    pub name_servers: Vec<String>,
    /// The entries of the order configuration that name these groups, by topic.
    pub entries: BTreeMap<String, ShortenedOrderEntry>,
    /// The interval at which clients refresh their routes, in seconds.
    pub route_refresh_seconds: u64,
    /// How long consumers may take to read the remaining messages, in seconds.
    pub drain_seconds: u64,
    /// The checks against data loss that are repeated while the groups drain.
    #[serde(default)]
    pub safeguards: ScaleInSafeguards,
}

/// A part of a removal: a condition that one step establishes.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ScaleInStepKind {
    /// No name server's order configuration names the groups.
    OrderConfigurationShortened,
    /// The groups' masters are read-only, and have the placeholder subscription group that marks
    /// them for removal.
    MastersClosed,
    /// Producers have had time to switch to other groups, and no more messages arrive.
    ClientsTurned,
    /// The groups have no undelivered messages, and their masters have the placeholder subscription
    /// group that marks them as drained.
    GroupsDrained,
}

impl ScaleInStepKind {
    /// The name of the condition.
    #[must_use]
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::OrderConfigurationShortened => "order_configuration_shortened",
            Self::MastersClosed => "masters_closed",
            Self::ClientsTurned => "clients_turned",
            Self::GroupsDrained => "groups_drained",
        }
    }

    /// How long it may take, in seconds.
    fn seconds(self, removal: &BrokerRemoval) -> u64 {
        match self {
            Self::OrderConfigurationShortened | Self::MastersClosed => 120,
            Self::ClientsTurned => {
                removal.route_refresh_seconds + SETTLE_SECONDS + STILL_PATIENCE_SECONDS + 120
            }
            Self::GroupsDrained => removal.drain_seconds,
        }
    }
}

/// Performs one part of a removal.
pub(crate) struct BrokerRemovalStep<'a> {
    pub removal: &'a BrokerRemoval,
    pub part: ScaleInStepKind,
}

impl StepBehavior for BrokerRemovalStep<'_> {
    fn limits(&self) -> Limits {
        let mut limits = limits(self.part.seconds(self.removal), self.undoable());
        if self.part == ScaleInStepKind::GroupsDrained {
            limits.poll_milliseconds = DRAIN_POLL_MILLISECONDS;
        }
        limits
    }

    fn queries(&self, undoing: bool, view: ObservationReader<'_>) -> Vec<Query> {
        let Self { removal, part } = *self;
        let masters = removal.masters.iter();
        let safeguards = &removal.safeguards;
        match part {
            // These steps have nothing to undo. They only wait, or mark a master as drained, which
            // undoing `MastersClosed` reverts.
            ScaleInStepKind::ClientsTurned | ScaleInStepKind::GroupsDrained if undoing => {
                Vec::new()
            }
            ScaleInStepKind::OrderConfigurationShortened => order_queries(&removal.name_servers),
            ScaleInStepKind::MastersClosed => {
                let mut wanted = marked_queries(&removal.masters);
                wanted.extend(removal.heirs.iter().map(settings_query));
                if undoing {
                    wanted.extend(masters.map(|master| ask_pods(master.release())));
                }
                wanted
            }
            ScaleInStepKind::ClientsTurned => masters
                .flat_map(|master| ask_log_end(master, view))
                .chain(marked_queries(&removal.masters))
                .chain(safeguards.queries(&removal.masters, view))
                .collect(),
            ScaleInStepKind::GroupsDrained => masters
                .flat_map(|master| lag::queries(master, safeguards.discard_unread, view))
                .chain(safeguards.queries(&removal.masters, view))
                .collect(),
        }
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        match self.part {
            ScaleInStepKind::OrderConfigurationShortened => shortened(self.removal, false, view),
            ScaleInStepKind::MastersClosed => Ok(with_heirs(self.removal, true, view)),
            ScaleInStepKind::ClientsTurned => wait_for_producers(self.removal, seen),
            ScaleInStepKind::GroupsDrained => drained(self.removal, seen),
        }
    }

    fn undoable(&self) -> bool {
        true
    }

    fn undo(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        match self.part {
            ScaleInStepKind::OrderConfigurationShortened => shortened(self.removal, true, view),
            ScaleInStepKind::MastersClosed => Ok(with_heirs(self.removal, false, view)),
            ScaleInStepKind::ClientsTurned | ScaleInStepKind::GroupsDrained => Ok(Verdict::Done),
        }
    }

    /// Makes the read-only masters writable again.
    fn relief(&self, seen: &Observation) -> Vec<Command> {
        match with_heirs(self.removal, false, ObservationReader::new(seen)) {
            Verdict::Act { commands, .. } => commands,
            _ => Vec::new(),
        }
    }
}

/// The queries for the masters' permissions, and for the placeholder subscription groups that mark
/// them for removal.
pub(super) fn marked_queries(masters: &[Broker]) -> Vec<Query> {
    let ask = |master: &Broker| {
        [
            settings_query(master),
            Query::rocketmq(&master.address, Request::SubscriptionGroups),
        ]
    };
    masters.iter().flat_map(ask).collect()
}

fn shortened(removal: &BrokerRemoval, undoing: bool, view: ObservationReader<'_>) -> Assessment {
    let mut commands = Vec::new();
    for server in &removal.name_servers {
        let held = view.key_values(server, ORDER_CONFIGURATION)?;
        for (topic, entry) in &removal.entries {
            let value = if undoing {
                &entry.previous
            } else {
                &entry.wanted
            };
            if held.get(topic) != Some(value) {
                commands.push(put_command(server, ORDER_CONFIGURATION, topic, value));
            }
        }
    }
    Ok(acting(
        commands,
        "order configuration entries need to be updated",
    ))
}

/// Like [`closed`], and also covers the replicas that could be elected in place of the masters.
fn with_heirs(
    removal: &BrokerRemoval,
    wanted: bool,
    view: ObservationReader<'_>,
) -> Verdict<Command> {
    let permission = if wanted { READ_ONLY } else { OPEN };
    let heirs = removal.heirs.iter().filter(|heir| {
        let settings = view.settings(&heir.address);
        settings.is_ok_and(|settings| settings.is_open() == wanted)
    });
    let commands: Vec<Command> = heirs
        .map(|heir| set(&heir.address, PERMISSION_SETTING, permission))
        .collect();
    match closed(&removal.masters, wanted, view) {
        Verdict::Done => acting(
            commands,
            "replicas of the groups being removed need their write permission updated",
        ),
        verdict => verdict,
    }
}

/// If `wanted`, marks the masters for removal with a placeholder subscription group and makes them
/// read-only. Otherwise reverses both.
///
/// The mark is set before a master becomes read-only, and removed after it is writable again. A
/// read-only master without the mark was therefore changed by something else.
pub(super) fn closed(
    masters: &[Broker],
    wanted: bool,
    view: ObservationReader<'_>,
) -> Verdict<Command> {
    let mut commands = Vec::new();
    let mut silent = Vec::new();
    for master in masters {
        let found = view.settings(&master.address).and_then(|settings| {
            let stays = settings.check_master(master);
            if wanted {
                stays.clone()?;
            } else if stays.is_err() && !settings.is_open() {
                // This broker is no longer the master. The new master now has the subscription
                // groups that mark the removal, so only make this broker writable again.
                commands.push(set(&master.address, PERMISSION_SETTING, OPEN));
            }
            let groups = view.subscription_groups(&master.address)?;
            Ok((settings.is_open(), stays.is_ok(), groups))
        });
        let (is_open, is_master, groups) = match found {
            Ok(found) => found,
            // Skip a master that is down. It is writable when it restarts, and the next run deletes
            // the subscription groups that mark it for removal.
            Err(_) if !wanted && view.is_down(master) => continue,
            Err(unanswered) => {
                silent.push(format!("broker {}: {}", master.pod, unanswered.why));
                continue;
            }
        };
        let is_marked = groups.contains_key(LEAVING_MARK);
        if wanted {
            if !is_marked {
                commands.push(marking(master, LEAVING_MARK));
            }
            if is_open {
                // An earlier drain is void once the master has been writable. Always delete the
                // subscription group that marks it as drained, because a stale observation may not
                // show that group.
                commands.push(unmarking(master, DRAINED_MARK));
                commands.push(set(&master.address, PERMISSION_SETTING, READ_ONLY));
            }
        } else if is_marked && is_master {
            if !is_open {
                commands.push(set(&master.address, PERMISSION_SETTING, OPEN));
            }
            commands.push(unmarking(master, DRAINED_MARK));
            commands.push(unmarking(master, LEAVING_MARK));
        }
    }
    if commands.is_empty() && !silent.is_empty() {
        return wait(silent.join("; "));
    }
    let what = if wanted {
        "commands make the masters being removed read-only"
    } else {
        "commands make masters writable again after a cancelled scale-in"
    };
    acting(commands, what)
}

fn marking(master: &Broker, mark: &str) -> Command {
    tell(master, metadata::marking(mark))
}

fn unmarking(master: &Broker, mark: &str) -> Command {
    tell(master, metadata::unmarking(mark))
}

/// Why the removal must stop, if so: a master changed or became writable, or a safeguard no longer
/// holds.
fn obstacle(
    removal: &BrokerRemoval,
    view: ObservationReader<'_>,
) -> Result<Option<Problem>, RequestFailure> {
    for master in &removal.masters {
        let settings = view.settings(&master.address)?;
        if let Err(unanswered) = settings.check_master(master) {
            return Ok(Some(Problem {
                object: unanswered.object,
                why: unanswered.why,
                remedy: "retry the upgrade; it will drain the new master".to_owned(),
            }));
        }
        if settings.is_open() {
            return Ok(Some(Problem {
                object: format!("broker {}", master.pod),
                why: "it became writable during the drain: it restarted, or its `brokerPermission` was changed"
                    .to_owned(),
                remedy: "retry the upgrade when nothing else is restarting or reconfiguring brokers".to_owned(),
            }));
        }
    }
    removal.safeguards.violation(&removal.masters, view)
}

/// Waits until producers have switched to the remaining groups.
fn wait_for_producers(removal: &BrokerRemoval, seen: &Observation) -> Assessment {
    let view = ObservationReader::new(seen);
    if let Some(problem) = obstacle(removal, view)? {
        return Ok(Verdict::Fail(problem));
    }
    let mut stored = 0;
    for master in &removal.masters {
        stored += view.log_end(&master.address)?;
    }
    let turning = producer_switch_progress(seen, removal.route_refresh_seconds, stored);
    Ok(
        turning.map_or(Verdict::Done, |(progress, memory)| Verdict::Wait {
            why: "producers are switching to the remaining groups".to_owned(),
            progress: Some(progress),
            memory,
        }),
    )
}

/// Waits until the backlog is empty. Reports its recipients, the consumption rate and the estimated
/// time left.
fn drained(removal: &BrokerRemoval, seen: &Observation) -> Assessment {
    let view = ObservationReader::new(seen);
    if let Some(problem) = obstacle(removal, view)? {
        return Ok(Verdict::Fail(problem));
    }
    let mut found = Vec::new();
    let mut unmarked = Vec::new();
    for master in &removal.masters {
        found.push(lag::lag(master, removal.safeguards.discard_unread, view)?);
        if !view
            .subscription_groups(&master.address)?
            .contains_key(DRAINED_MARK)
        {
            unmarked.push(marking(master, DRAINED_MARK));
        }
    }
    if unmarked.is_empty() && found.iter().all(|lag| lag.remainders.is_empty()) {
        return Ok(Verdict::Done);
    }
    let (memory, now) = (&seen.memory, seen.now);
    let places: i64 = found.iter().map(|lag| lag.places).sum();
    let is_still = memory.get("places") == Some(&places);
    let (still, since_still) = since(memory, if is_still { "still" } else { "moved" }, now);
    let noted: Vec<&UndeliveredMessages> = found
        .iter()
        .filter(|lag| !lag.goes_by || still < REVIVE_STILL_SECONDS)
        .flat_map(|lag| &lag.handed_out)
        .collect();
    let left: Vec<&UndeliveredMessages> = found.iter().flat_map(|lag| &lag.remainders).collect();
    let is_empty = left.is_empty() && noted.is_empty();
    let (empty, since_empty) = since(memory, if is_empty { "empty" } else { "left" }, now);
    if is_empty && empty >= EMPTY_SECONDS && !unmarked.is_empty() {
        let why = format!("{} groups are drained", found.len());
        return Ok(Verdict::Act {
            commands: unmarked,
            why,
        });
    }
    let count = |remainders: &[&UndeliveredMessages]| -> i64 {
        remainders.iter().map(|left| left.count).sum()
    };
    let total = count(&left) + count(&noted);
    let first = memory.get("first").copied().unwrap_or(total).max(total);
    let (passed, began) = since(memory, "began", now);
    let are_notes = left.is_empty() && found.iter().all(|lag| lag.goes_by);
    let why = if is_empty {
        "no unread messages; confirming".to_owned()
    } else if are_notes {
        format!(
            "{total} POP revive log entries have been unchanged for {still} of {REVIVE_STILL_SECONDS} s, after which they \
             count as acknowledgements"
        )
    } else {
        describe_backlog(&[left, noted].concat(), first, total, passed, &found)
    };
    let number = |count: i64| u64::try_from(count).unwrap_or_default();
    let mut remembered = Memory::from([
        ("places".to_owned(), places),
        ("still".to_owned(), since_still),
        ("first".to_owned(), first),
        ("began".to_owned(), began),
    ]);
    if is_empty {
        remembered.insert("empty".to_owned(), since_empty);
    }
    Ok(Verdict::Wait {
        why,
        progress: Some(Progress {
            done: number(first - total),
            total: number(first),
            unit: "messages".to_owned(),
        }),
        memory: remembered,
    })
}

/// Describes the backlog: the totals by recipient, the rate since the first poll, and the largest
/// queues.
fn describe_backlog(
    left: &[&UndeliveredMessages],
    first: i64,
    total: i64,
    seconds: u64,
    found: &[MasterBacklog],
) -> String {
    let mut groups: BTreeMap<&str, i64> = BTreeMap::new();
    for remainder in left {
        *groups.entry(&remainder.who).or_default() += remainder.count;
    }
    let groups: Vec<String> = groups
        .into_iter()
        .map(|(who, count)| format!("{who} {count}"))
        .collect();
    let mut sorted = left.to_vec();
    sorted.sort_by_key(|remainder| std::cmp::Reverse(remainder.count));
    let named: Vec<String> = sorted.iter().take(NAMED).map(ToString::to_string).collect();
    let more = match left.len().saturating_sub(NAMED) {
        0 => String::new(),
        more => format!("; and {more} more"),
    };
    let rate = u64::try_from(first - total).unwrap_or_default() / seconds.max(1);
    let pace = match u64::try_from(total).unwrap_or_default().checked_div(rate) {
        Some(to_go) => format!("{rate} per second, about {to_go} s remaining"),
        None => "0 per second (start the consumers, or set `brokers.discardUnreadMessages: true` to skip groups that are \
         not connected)".to_owned(),
    };
    let broadcast: Vec<&str> = found
        .iter()
        .flat_map(|lag| &lag.broadcast)
        .map(String::as_str)
        .collect();
    let broadcast = if broadcast.is_empty() {
        String::new()
    } else {
        format!(
            "; not waiting for broadcasting groups: {}",
            broadcast.join(", ")
        )
    };
    format!(
        "{total} unread messages ({}), {pace}: {}{more}{broadcast}",
        groups.join(", "),
        named.join("; ")
    )
}
