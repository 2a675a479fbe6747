//! Counts a topic's undelivered messages on the masters that it leaves, and decides when they are
//! drained.
//!
//! Brokers do not report the topic of delayed messages, or of messages handed out by POP. Once
//! everything else is consumed, the drain therefore records how many are pending and waits for
//! those. Any that belong to the topic arrive in its queues or in a retry topic, which restarts the
//! drain.
//!
//! The POP revive log is checked only if one of the topic's groups may use POP. Its last entries
//! may be acknowledgements, which a broker never moves past, so they count as done once the log
//! stops changing.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::{ConsumerConnections, Request};
use midships_engine::step::{Memory, Moment, Progress, RequestFailure, Verdict};
use midships_model::rocketmq_topic_transfer::{PendingMessagePolicy, RetryMessagePolicy};
use midships_operations_workloads::verdict::wait_with;

use super::departure::is_used_elsewhere;
use super::plan::{TopicTransferPlan, UnreadMessagePolicy};
use super::topics::{ask_each, retried_by_pop};
use crate::desired::Broker;
use crate::lag::{self, BROADCASTING, MasterBacklog, UndeliveredMessages};
use crate::metadata::{is_system_group, retry_topic};
use crate::query::Observation;
use crate::steps::condition::Assessment;
use crate::steps::verdicts::since;
use crate::view::ObservationReader;
use crate::vocabulary::{Command, Query};

/// The maximum number of recipients that a progress message lists.
const NAMED: usize = 8;

/// How long POP revive entries must stay unchanged to count as acknowledgements. A broker processes
/// other entries within 30 s of their due time (`PopReviveService`, RocketMQ 5.0.0 to 5.5.0).
const REVIVE_STILL_SECONDS: u64 = 60;

/// The consume type of groups that fetch by POP and acknowledge each message individually.
pub(crate) const POP: &str = "CONSUME_POP";

/// The prefix of the memory keys for the offset that each delay level must reach.
const AWAITED: &str = "awaited/";

/// A topic's backlog on a set of masters.
#[derive(Debug, Default)]
pub(super) struct Backlog {
    /// The counts of undelivered messages.
    pub(super) remainders: Vec<UndeliveredMessages>,
    /// The progress of each delay level, whose messages may belong to any topic.
    stages: Vec<DelayLevelProgress>,
    /// The POP revive log entries that the brokers have not processed.
    handed_out: Vec<UndeliveredMessages>,
    /// The sum of the revive logs' end offsets and consumed offsets, to detect a change in any of
    /// them.
    places: i64,
    /// The number of messages ever stored in the checked queues.
    written: i64,
}

/// The delivery progress of one delay level on one broker.
#[derive(Debug)]
struct DelayLevelProgress {
    key: String,
    done: i64,
    end: i64,
    remainder: UndeliveredMessages,
}

/// The queries needed to count the backlog, given the responses so far.
pub(super) fn queries(
    transfer: &TopicTransferPlan,
    masters: &[&Broker],
    view: ObservationReader<'_>,
) -> Vec<Query> {
    let mut wanted = Vec::new();
    for request in [
        Request::BrokerConfiguration,
        Request::TopicConfigurations,
        Request::SubscriptionGroups,
        Request::ConsumerOffsets,
        Request::RuntimeInformation,
    ] {
        wanted.extend(ask_each(masters.iter().copied(), &request));
    }
    for master in masters {
        let ask = |request: Request| Query::rocketmq(&master.address, request);
        let Ok(topics) = view.topic_configurations(&master.address) else {
            continue;
        };
        if !topics.contains_key(&transfer.topic) {
            continue;
        }
        let topic = transfer.topic.clone();
        wanted.push(ask(Request::TopicGroups { topic }));
        let mut counted = vec![transfer.topic.clone()];
        for group in groups(transfer, master, view).unwrap_or_default() {
            counted.extend(retried(transfer, group));
            wanted.push(ask(Request::ConsumerConnections {
                group: group.to_owned(),
            }));
        }
        counted.extend(lag::internal_groups(master).map(|(topic, _)| topic));
        let there = counted
            .into_iter()
            .filter(|topic| topics.contains_key(topic));
        wanted.extend(there.map(|topic| ask(Request::TopicStatistics { topic })));
        if view
            .settings(&master.address)
            .is_ok_and(|settings| Request::TimerMetrics.is_known_by(settings.version))
        {
            wanted.push(ask(Request::TimerMetrics));
        }
    }
    wanted
}

/// The groups that consume the topic at a master.
fn groups<'a>(
    transfer: &TopicTransferPlan,
    master: &Broker,
    view: ObservationReader<'a>,
) -> Result<BTreeSet<&'a str>, RequestFailure> {
    consuming(&transfer.topic, master, view)
}

/// The existing subscription groups that subscribe to a topic or have an offset for it on a master.
pub(crate) fn consuming<'a>(
    topic: &str,
    master: &Broker,
    view: ObservationReader<'a>,
) -> Result<BTreeSet<&'a str>, RequestFailure> {
    let known = view.subscription_groups(&master.address)?;
    let offsets = view.consumer_offsets(&master.address)?;
    let recorded = offsets
        .groups
        .iter()
        .filter(|(_, topics)| topics.contains_key(topic));
    let named = view.topic_groups(&master.address, topic)?.iter();
    Ok(named
        .chain(recorded.map(|(group, _)| group))
        .map(String::as_str)
        .filter(|group| known.contains_key(*group) && !is_system_group(group))
        .collect())
}

/// A group's retry topics that may hold messages of the topic.
fn retried(transfer: &TopicTransferPlan, group: &str) -> impl Iterator<Item = String> {
    [retry_topic(group)]
        .into_iter()
        .chain(retried_by_pop(group, &transfer.topic))
}

fn is_broadcasting(connections: Option<&ConsumerConnections>) -> bool {
    connections.is_some_and(|found| found.message_model.as_deref() == Some(BROADCASTING))
}

/// Counts the backlog on those of the masters that have the topic.
pub(super) fn count_backlog(
    transfer: &TopicTransferPlan,
    masters: &[&Broker],
    view: ObservationReader<'_>,
) -> Result<Backlog, RequestFailure> {
    let mut left = Backlog::default();
    for master in masters {
        let topics = view.topic_configurations(&master.address)?;
        let Some(topic) = topics.get(&transfer.topic) else {
            continue;
        };
        let version = view.settings(&master.address)?.version;
        left.written += written(master, &topic.name, view)?;
        if transfer.unread == UnreadMessagePolicy::Block {
            left.remainders
                .extend(lag::without_consumer(master, topic, view)?);
        }
        let mut pops_any = false;
        for group in groups(transfer, master, view)? {
            let connections = view.consumer_connections(&master.address, group)?;
            if is_broadcasting(connections)
                || (connections.is_none() && transfer.unread == UnreadMessagePolicy::Discard)
            {
                continue;
            }
            let mut consumed = vec![topic];
            let pops = retried_by_pop(group, &transfer.topic);
            // Check whether the group consumes in POP mode. Assume that it does if it has no
            // connected consumers to show its mode.
            pops_any |= connections.is_none_or(|found| found.consume_type.as_deref() == Some(POP))
                || pops.iter().any(|name| topics.contains_key(name));
            consumed.extend(pops.iter().filter_map(|name| topics.get(name)));
            // Wait for a group's retry messages only if it consumes no other topic. Otherwise the
            // group stays on this broker and still receives them, and the retries of its other
            // topics might never end.
            if transfer.messages.retry == RetryMessagePolicy::Wait
                && !is_used_elsewhere(transfer, group, master, view)?
            {
                consumed.extend(topics.get(&retry_topic(group)));
            }
            for of in consumed {
                if of.name != topic.name {
                    left.written += written(master, &of.name, view)?;
                }
                let behind = lag::behind(master, of, group, version, view)?;
                left.remainders
                    .extend(
                        behind
                            .into_iter()
                            .map(|(queue, count)| UndeliveredMessages {
                                pod: master.pod.clone(),
                                who: format!("group {group}"),
                                topic: of.name.clone(),
                                queue: Some(queue),
                                count,
                            }),
                    );
            }
        }
        kept_by_the_broker(transfer, master, pops_any, view, &mut left)?;
    }
    Ok(left)
}

/// A broker's undelivered timer messages, which exist only since 5.0.0.
pub(crate) fn timed(
    master: &Broker,
    view: ObservationReader<'_>,
) -> Result<Vec<UndeliveredMessages>, RequestFailure> {
    let version = view.settings(&master.address)?.version;
    if Request::TimerMetrics.is_known_by(version) {
        lag::timed(master, view)
    } else {
        Ok(Vec::new())
    }
}

/// How many messages were ever stored in the queues of a topic.
fn written(
    master: &Broker,
    topic: &str,
    view: ObservationReader<'_>,
) -> Result<i64, RequestFailure> {
    let places = &view.topic_statistics(&master.address, topic)?.queues;
    Ok(places.iter().map(|place| place.maximum_offset).sum())
}

fn kept_by_the_broker(
    transfer: &TopicTransferPlan,
    master: &Broker,
    pops_any: bool,
    view: ObservationReader<'_>,
    left: &mut Backlog,
) -> Result<(), RequestFailure> {
    let [_, revived] = lag::internal_groups(master);
    let mut own = MasterBacklog::default();
    lag::internal(master, view, &mut own)?;
    if transfer.messages.half != PendingMessagePolicy::Discard {
        left.remainders.extend(own.remainders);
    }
    let timed = timed(master, view)?;
    if pops_any {
        // Also count the POP revive entries that are still in the timer wheel, where they wait
        // before they reach the revive log.
        let waiting = timed.iter().filter(|timed| timed.topic == revived.0);
        left.remainders.extend(waiting.cloned());
        left.handed_out.extend(own.handed_out);
        left.places += own.places;
    }
    if transfer.messages.delayed == PendingMessagePolicy::Discard {
        return Ok(());
    }
    for (level, done, remainder) in lag::delayed(master, view)? {
        left.stages.push(DelayLevelProgress {
            key: format!("{AWAITED}{}/{level}", master.name),
            done,
            end: done + remainder.count,
            remainder,
        });
    }
    let retried: BTreeSet<String> = groups(transfer, master, view)?
        .into_iter()
        .flat_map(|group| retried(transfer, group))
        .collect();
    left.remainders
        .extend(timed.into_iter().filter(|remainder| {
            let topic = &remainder.topic;
            // Also count timer messages that the broker has not scheduled yet (`WHEEL`), because
            // their topic is unknown until then.
            *topic == transfer.topic || retried.contains(topic) || topic == lag::WHEEL
        }));
    Ok(())
}

impl Backlog {
    /// The total number of undelivered messages in the backlog.
    fn count(&self) -> i64 {
        self.remainders
            .iter()
            .map(|remainder| remainder.count)
            .sum()
    }

    /// Describes the backlog by recipient, largest first.
    pub(super) fn told(&self) -> String {
        let mut counts: BTreeMap<&str, i64> = BTreeMap::new();
        for remainder in &self.remainders {
            *counts.entry(&remainder.who).or_default() += remainder.count;
        }
        let mut counts: Vec<(&str, i64)> = counts.into_iter().collect();
        counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        let named: Vec<String> = counts
            .iter()
            .take(NAMED)
            .map(|(who, count)| format!("{count} messages for {who}"))
            .collect();
        let more = counts.len().saturating_sub(NAMED);
        let more = if more > 0 {
            format!(", and more for {more} others")
        } else {
            String::new()
        };
        format!("{}{more}", named.join(", "))
    }
}

/// Waits until the masters are drained. Reports the backlog, the consumption rate and the estimated
/// time left.
pub(super) fn drained(
    transfer: &TopicTransferPlan,
    masters: &[&Broker],
    seen: &Observation,
) -> Assessment {
    let left = count_backlog(transfer, masters, ObservationReader::new(seen))?;
    if !left.remainders.is_empty() {
        return Ok(consuming_goes_on(&left, &seen.memory, seen.now));
    }
    let remembered: Memory = seen
        .memory
        .iter()
        .filter(|(key, _)| key.starts_with(AWAITED))
        .map(|(key, end)| (key.clone(), *end))
        .collect();
    let unchanged = seen.memory.get("written") == Some(&left.written);
    let mut memory = if unchanged {
        remembered
    } else {
        let stages = left.stages.iter();
        stages.map(|stage| (stage.key.clone(), stage.end)).collect()
    };
    memory.insert("written".to_owned(), left.written);
    let unmoved = seen.memory.get("places") == Some(&left.places);
    let (rest, begun) = since(
        &seen.memory,
        if unmoved { "rest" } else { "moved" },
        seen.now,
    );
    memory.extend([
        ("places".to_owned(), left.places),
        ("rest".to_owned(), begun),
    ]);
    let noted = left
        .handed_out
        .iter()
        .filter(|_| rest < REVIVE_STILL_SECONDS);
    let waiting: Vec<String> = left
        .stages
        .iter()
        .filter(|stage| memory.get(&stage.key).is_some_and(|end| stage.done < *end))
        .map(|stage| &stage.remainder)
        .chain(noted)
        .map(ToString::to_string)
        .collect();
    if waiting.is_empty() {
        return Ok(Verdict::Done);
    }
    let named: Vec<&str> = waiting.iter().take(NAMED).map(String::as_str).collect();
    let why = format!(
        "all groups have caught up; pending messages that may belong to the topic: {}",
        named.join("; ")
    );
    Ok(wait_with(why, memory))
}

fn consuming_goes_on(left: &Backlog, memory: &Memory, now: Moment) -> Verdict<Command> {
    let count = left.count();
    let first = memory.get("first").copied().unwrap_or(count).max(count);
    let (seconds, begun) = since(memory, "begun", now);
    let number = |count: i64| u64::try_from(count).unwrap_or_default();
    let gone = number(first - count);
    let pace = match (gone.checked_div(seconds), gone) {
        (None, _) | (_, 0) => String::new(),
        (Some(rate), _) => {
            let time = (number(count) * seconds).div_ceil(gone);
            format!("; {rate} per second, about {time} s remaining")
        }
    };
    Verdict::Wait {
        why: format!("unread: {}{pace}", left.told()),
        progress: Some(Progress {
            done: gone,
            total: number(first),
            unit: "messages".to_owned(),
        }),
        memory: Memory::from([("first".to_owned(), first), ("begun".to_owned(), begun)]),
    }
}
