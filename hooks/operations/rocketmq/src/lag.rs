//! Counts a master's undelivered messages: consumer lag, and delayed, transactional and POP
//! messages.
//!
//! Sources: RocketMQ's `ConsumerOffsetManager`, `ScheduleMessageService`, `TimerMetrics`,
//! `TransactionalMessageServiceImpl` and `PopReviveService`, 4.5.0 to 5.5.0.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use midships_client_rocketmq::system::RETRY_PREFIX;
use midships_client_rocketmq::{ProductVersion, Request, TopicConfiguration};
use midships_engine::step::{Problem, RequestFailure};

use crate::desired::Broker;
use crate::metadata::{is_dead_letters, is_system_group, user_groups, user_topics};
use crate::view::ObservationReader;
use crate::vocabulary::Query;

/// The key prefix of the runtime entries for each delay level. A value such as `7,9` gives the
/// delivered offset and the end offset.
const DELAYED: &str = "scheduleMessageOffset_";

/// The topic of uncommitted transactional (half) messages, and the group that the broker reads it
/// with.
const HALF: (&str, &str) = ("RMQ_SYS_TRANS_HALF_TOPIC", "CID_RMQ_SYS_TRANS");

/// The prefix of the POP revive log topic, which the cluster name follows, and its consumer group.
/// A 5.x broker records there the messages that it has handed out by POP.
pub(crate) const REVIVED: (&str, &str) = ("rmq_sys_REVIVE_LOG_", "CID_RMQ_SYS_REVIVE_GROUP");

/// The runtime entry that counts the timer messages which the broker has not scheduled yet.
const UNTIMED: &str = "timerOffsetBehind";

/// The runtime entry that counts the messages in the timer wheel.
const IN_WHEEL: &str = "timerCongestNum";

/// The broker setting that keeps timer messages in `RocksDB`, where [`IN_WHEEL`] does not count them.
const ROCKSDB_TIMER_SETTING: &str = "timerRocksDBEnable";

/// The topic in which timer messages wait until the broker schedules them.
pub(crate) const WHEEL: &str = "rmq_sys_wheel_timer";

/// The broker setting that enables the timer wheel. Without it, POP revive entries never become
/// due.
const TIMER_SETTING: &str = "timerWheelEnable";

/// The broker setting that moves POP state into a store that no request exposes.
const HIDDEN_POP_SETTING: &str = "popConsumerKVServiceEnable";

/// The message model in which every consumer gets all messages and stores its offsets locally.
pub(crate) const BROADCASTING: &str = "BROADCASTING";

/// A placeholder consumer group name, used to count the messages of a topic that has no consumers.
/// The group has no offsets, so every retained message counts as unread.
const NO_GROUP: &str = "MIDSHIPS_NO_CONSUMER";

/// A count of undelivered messages.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub(crate) struct UndeliveredMessages {
    /// The master's pod.
    pub pod: String,
    /// The recipient that has not read them, such as `group billing`.
    pub who: String,
    /// The topic that holds the messages.
    pub topic: String,
    /// The zero-based queue ID, if the count is for a single queue.
    pub queue: Option<u32>,
    /// The number of messages.
    pub count: i64,
}

impl fmt::Display for UndeliveredMessages {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            pod,
            who,
            topic,
            count,
            ..
        } = self;
        write!(formatter, "{count} messages for {who} in topic {topic}")?;
        if let Some(queue) = self.queue {
            write!(formatter, " queue {queue}")?;
        }
        write!(formatter, " at {pod}")
    }
}

/// The undelivered messages on one master.
#[derive(Clone, Debug, Default)]
pub(crate) struct MasterBacklog {
    /// The counts, by recipient, topic and queue.
    pub(crate) remainders: Vec<UndeliveredMessages>,
    /// The broadcasting groups, which a drain does not wait for.
    pub(crate) broadcast: BTreeSet<String>,
    /// The POP revive log entries that the broker has not processed.
    ///
    /// The last entries may be acknowledgements, and the broker never advances its offset past
    /// those. They count as done once the log stops changing and no timer message is pending.
    pub(crate) handed_out: Vec<UndeliveredMessages>,
    /// The sum of the revive log's end offsets and consumed offsets, to detect a change in any of
    /// them.
    pub(crate) places: i64,
    /// Whether the broker processes the revive log at all.
    pub(crate) goes_by: bool,
}

/// The error to report if a master's settings make its undelivered messages impossible to count.
pub(crate) fn check_countable(
    master: &Broker,
    view: ObservationReader<'_>,
) -> Result<Option<Problem>, RequestFailure> {
    let settings = view.settings(&master.address)?;
    let is_hidden = settings
        .properties
        .get(HIDDEN_POP_SETTING)
        .is_some_and(|value| value == "true");
    Ok(is_hidden.then(|| Problem {
        object: format!("broker {}", master.pod),
        why: format!(
            "`{HIDDEN_POP_SETTING}` is true, so unacknowledged POP messages cannot be counted"
        ),
        remedy: format!(
            "set `{HIDDEN_POP_SETTING}: false` in `brokers.configuration`, then scale in with a second upgrade"
        ),
    }))
}

/// The queries needed to count a master's undelivered messages, given the responses so far.
pub(crate) fn queries(
    master: &Broker,
    discard_unread: bool,
    view: ObservationReader<'_>,
) -> Vec<Query> {
    let ask = |request: Request| Query::rocketmq(&master.address, request);
    let mut wanted = vec![
        ask(Request::BrokerConfiguration),
        ask(Request::TopicConfigurations),
        ask(Request::SubscriptionGroups),
        ask(Request::ConsumerOffsets),
        ask(Request::RuntimeInformation),
    ];
    if view
        .settings(&master.address)
        .is_ok_and(|settings| settings.version >= ProductVersion::FIRST_OF_FIVE)
    {
        wanted.push(ask(Request::TimerMetrics));
    }
    let Ok(topics) = view.topic_configurations(&master.address) else {
        return wanted;
    };
    let own = internal_groups(master).into_iter();
    let there = own.filter(|(topic, _)| topics.contains_key(topic));
    wanted.extend(there.map(|(topic, _)| ask(Request::TopicStatistics { topic })));
    for topic in user_topics(master, view).unwrap_or_default() {
        let topic = topic.name.clone();
        if !is_dead_letters(&topic) {
            wanted.push(ask(Request::TopicGroups {
                topic: topic.clone(),
            }));
        }
        wanted.push(ask(Request::TopicStatistics { topic }));
    }
    for group in unrecorded(master, view).unwrap_or_default().into_keys() {
        wanted.push(ask(Request::ConsumerConnections {
            group: group.to_owned(),
        }));
    }
    if discard_unread {
        let groups = user_groups(master, view).unwrap_or_default().into_keys();
        wanted.extend(groups.map(|group| {
            ask(Request::ConsumerConnections {
                group: group.to_owned(),
            })
        }));
    }
    for topic in topics_with_read_only_queues(master, view).unwrap_or_default() {
        wanted.push(ask(progress(NO_GROUP, topic)));
        let groups = waiting(master, topic, &BTreeSet::new(), view).unwrap_or_default();
        wanted.extend(groups.into_iter().map(|group| ask(progress(group, topic))));
    }
    wanted
}

/// The topics with read-only queues on a 4.x broker. It reports the end offsets of such queues only
/// in the statistics of a consumer group.
fn topics_with_read_only_queues<'a>(
    master: &Broker,
    view: ObservationReader<'a>,
) -> Result<Vec<&'a TopicConfiguration>, RequestFailure> {
    if view.settings(&master.address)?.version >= ProductVersion::FIRST_OF_FIVE {
        return Ok(Vec::new());
    }
    let mut topics = user_topics(master, view)?;
    topics.retain(|topic| topic.read_queues > topic.write_queues && !is_dead_letters(&topic.name));
    Ok(topics)
}

fn progress(group: &str, topic: &TopicConfiguration) -> Request {
    Request::ConsumeStatistics {
        group: group.to_owned(),
        topic: Some(topic.name.clone()),
    }
}

/// The subscription groups whose lag in a topic must be counted.
fn waiting<'a>(
    master: &Broker,
    topic: &TopicConfiguration,
    broadcast: &BTreeSet<String>,
    view: ObservationReader<'a>,
) -> Result<BTreeSet<&'a str>, RequestFailure> {
    let groups = view.subscription_groups(&master.address)?;
    let offsets = view.consumer_offsets(&master.address)?;
    let recorded = offsets
        .groups
        .iter()
        .filter(|(group, topics)| topics.contains_key(&topic.name) && groups.contains_key(*group))
        .map(|(group, _)| group.as_str());
    let unrecorded = unrecorded(master, view)?
        .into_iter()
        .filter(|(_, topics)| topics.contains(topic.name.as_str()))
        .map(|(group, _)| group);
    // If this is a retry topic, also count the group that it belongs to, because a short-lived
    // group may have no offset for its own retry topic.
    let retried = topic.name.strip_prefix(RETRY_PREFIX);
    let retried = retried.and_then(|group| groups.get_key_value(group));
    Ok(recorded
        .chain(unrecorded)
        .chain(retried.map(|(group, _)| group.as_str()))
        .filter(|group| !broadcast.contains(*group) && !is_system_group(group))
        .collect())
}

/// The topics that the broker itself consumes, each with the group that it uses.
pub(crate) fn internal_groups(master: &Broker) -> [(String, &'static str); 2] {
    [
        (HALF.0.to_owned(), HALF.1),
        (format!("{}{}", REVIVED.0, master.cluster), REVIVED.1),
    ]
}

/// The groups that subscribe to topics without having an offset for them, with those topics.
fn unrecorded<'a>(
    master: &Broker,
    view: ObservationReader<'a>,
) -> Result<BTreeMap<&'a str, BTreeSet<&'a str>>, RequestFailure> {
    let offsets = view.consumer_offsets(&master.address)?;
    let mut found: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for topic in user_topics(master, view)? {
        if is_dead_letters(&topic.name) {
            continue;
        }
        for group in view.topic_groups(&master.address, &topic.name)? {
            let recorded = offsets
                .groups
                .get(group)
                .is_some_and(|topics| topics.contains_key(&topic.name));
            if !recorded && !is_system_group(group) {
                found.entry(group).or_default().insert(&topic.name);
            }
        }
    }
    Ok(found)
}

/// Counts the undelivered messages on a master. With `discard_unread`, the user has accepted the
/// loss of messages that no connected consumer is reading, so those are not counted.
pub(crate) fn lag(
    master: &Broker,
    discard_unread: bool,
    view: ObservationReader<'_>,
) -> Result<MasterBacklog, RequestFailure> {
    let settings = view.settings(&master.address)?;
    let mut lag = MasterBacklog {
        goes_by: settings
            .properties
            .get(TIMER_SETTING)
            .is_none_or(|value| value != "false"),
        ..MasterBacklog::default()
    };
    for group in unrecorded(master, view)?.into_keys() {
        let connections = view.consumer_connections(&master.address, group)?;
        let model = connections.and_then(|found| found.message_model.as_deref());
        if model == Some(BROADCASTING) {
            lag.broadcast.insert(group.to_owned());
        }
    }
    for topic in user_topics(master, view)? {
        if is_dead_letters(&topic.name) {
            continue;
        }
        if !discard_unread {
            lag.remainders
                .extend(without_consumer(master, topic, view)?);
        }
        for group in waiting(master, topic, &lag.broadcast, view)? {
            if discard_unread && view.consumer_connections(&master.address, group)?.is_none() {
                continue;
            }
            let who = format!("group {group}");
            let behind = behind(master, topic, group, settings.version, view)?;
            lag.remainders.extend(
                behind
                    .into_iter()
                    .map(|(queue, count)| remainder(master, &who, &topic.name, Some(queue), count)),
            );
        }
    }
    let delayed = delayed(master, view)?.into_iter();
    lag.remainders.extend(delayed.map(|(_, _, left)| left));
    if settings.version >= ProductVersion::FIRST_OF_FIVE {
        lag.remainders.extend(timed(master, view)?);
    }
    internal(master, view, &mut lag)?;
    Ok(lag)
}

/// The messages of a topic to which no subscription group has subscribed or committed an offset.
pub(crate) fn without_consumer(
    master: &Broker,
    topic: &TopicConfiguration,
    view: ObservationReader<'_>,
) -> Result<Option<UndeliveredMessages>, RequestFailure> {
    // Retry and dead-letter topics belong to one group and have their own rules.
    if topic.name.starts_with(RETRY_PREFIX) || is_dead_letters(&topic.name) {
        return Ok(None);
    }
    let known = view.subscription_groups(&master.address)?;
    let offsets = &view.consumer_offsets(&master.address)?.groups;
    let has_offset = |group: &String| {
        offsets
            .get(group)
            .is_some_and(|topics| topics.contains_key(&topic.name))
    };
    // Find the groups that the broker lists for the topic without an offset: they have connected
    // consumers. Groups with an offset count only if they still exist, because offsets can outlive
    // their group.
    let connected = view
        .topic_groups(&master.address, &topic.name)?
        .iter()
        .filter(|group| !has_offset(group));
    if known
        .keys()
        .filter(|group| has_offset(group))
        .chain(connected)
        .any(|group| !is_system_group(group))
    {
        return Ok(None);
    }
    let version = view.settings(&master.address)?.version;
    let count: i64 = behind(master, topic, NO_GROUP, version, view)?
        .iter()
        .map(|(_, count)| count)
        .sum();
    Ok((count > 0).then(|| {
        remainder(
            master,
            "a consumer group that has not started",
            &topic.name,
            None,
            count,
        )
    }))
}

/// The queues of a topic in which a group is not at the end, with the number of messages.
pub(crate) fn behind(
    master: &Broker,
    topic: &TopicConfiguration,
    group: &str,
    version: ProductVersion,
    view: ObservationReader<'_>,
) -> Result<Vec<(u32, i64)>, RequestFailure> {
    let offsets = view.consumer_offsets(&master.address)?;
    let places = view.topic_statistics(&master.address, &topic.name)?;
    let mut found = Vec::new();
    for place in &places.queues {
        let from = offsets.offset(group, &topic.name, place.queue);
        // Expired messages can no longer be consumed.
        let from = from.unwrap_or_default().max(place.minimum_offset);
        if place.maximum_offset > from {
            found.push((place.queue, place.maximum_offset - from));
        }
    }
    if version < ProductVersion::FIRST_OF_FIVE && topic.read_queues > topic.write_queues {
        let told = view.consume_statistics(&master.address, progress(group, topic))?;
        for place in &told.queues {
            let count = place.broker_offset - place.consumer_offset.max(0);
            if place.queue >= topic.write_queues && count > 0 {
                found.push((place.queue, count));
            }
        }
    }
    Ok(found)
}

fn remainder(
    master: &Broker,
    who: &str,
    topic: &str,
    queue: Option<u32>,
    count: i64,
) -> UndeliveredMessages {
    UndeliveredMessages {
        pod: master.pod.clone(),
        who: who.to_owned(),
        topic: topic.to_owned(),
        queue,
        count,
    }
}

/// The undelivered messages of each delay level, as the level, its delivered offset and the count.
pub(crate) fn delayed<'a>(
    master: &Broker,
    view: ObservationReader<'a>,
) -> Result<Vec<(&'a str, i64, UndeliveredMessages)>, RequestFailure> {
    let mut found = Vec::new();
    for (key, value) in view.runtime(&master.address)? {
        let Some(level) = key.strip_prefix(DELAYED) else {
            continue;
        };
        let places = value
            .split_once(',')
            .and_then(|(done, end)| Some((done.parse::<i64>().ok()?, end.parse::<i64>().ok()?)));
        let (done, end) = places.ok_or_else(|| RequestFailure {
            object: master.address.clone(),
            why: format!(
                "its runtime information reports `{value}` for `{key}`; expected two integers"
            ),
        })?;
        if end > done {
            let who = format!("delay level {level}");
            let topic = "SCHEDULE_TOPIC_XXXX";
            let left = remainder(master, &who, topic, None, end - done);
            found.push((level, done, left));
        }
    }
    Ok(found)
}

/// The undelivered timer messages. These include pending POP revive entries.
pub(crate) fn timed(
    master: &Broker,
    view: ObservationReader<'_>,
) -> Result<Vec<UndeliveredMessages>, RequestFailure> {
    let who = "scheduled delivery";
    let runtime = view.runtime(&master.address)?;
    let settings = view.settings(&master.address)?;
    // A broker does not save its per-topic timer counts when it stops, so after a restart they can
    // be too high until its daily recount. If the timer wheel reports no messages, ignore only the
    // count of the POP revive topic. Other topics' counts stay, because a cancellation counts as -1
    // in the wheel's total and could hide an application's message.
    let is_wheel_empty = runtime.get(IN_WHEEL).is_some_and(|count| count == "0")
        && settings
            .properties
            .get(ROCKSDB_TIMER_SETTING)
            .is_none_or(|value| value != "true");
    let topics = view.timer_metrics(&master.address)?.topics.iter();
    let mut found: Vec<UndeliveredMessages> = topics
        .filter(|(_, timed)| timed.count > 0)
        .filter(|(topic, _)| !(is_wheel_empty && topic.starts_with(REVIVED.0)))
        .map(|(topic, timed)| remainder(master, who, topic, None, timed.count))
        .collect();
    let number = |key| runtime.get(key).and_then(|text| text.parse::<i64>().ok());
    // After a restart, the per-topic timer counts can also be too low. A message in the timer wheel
    // that they do not account for may belong to any topic.
    let counted: i64 = found.iter().map(|left| left.count).sum();
    let uncounted = (number(IN_WHEEL).unwrap_or(0) - counted).max(0);
    let count = number(UNTIMED).unwrap_or(0).max(0) + uncounted;
    if count > 0 {
        found.push(remainder(master, who, WHEEL, None, count));
    }
    Ok(found)
}

/// Adds the half messages and POP revive entries that the broker has not processed.
pub(crate) fn internal(
    master: &Broker,
    view: ObservationReader<'_>,
    lag: &mut MasterBacklog,
) -> Result<(), RequestFailure> {
    let topics = view.topic_configurations(&master.address)?;
    let offsets = view.consumer_offsets(&master.address)?;
    for (topic, group) in internal_groups(master) {
        if !topics.contains_key(&topic) {
            continue;
        }
        let is_half = group == HALF.1;
        for place in &view.topic_statistics(&master.address, &topic)?.queues {
            let offset = offsets.offset(group, &topic, place.queue);
            // For half messages, the committed offset is the next entry to read. For the POP revive
            // log, it is the last entry that was read.
            let from = match offset {
                None => 0,
                Some(next) if is_half => next,
                Some(last) => last + 1,
            };
            let count = place.maximum_offset - from.max(place.minimum_offset);
            if !is_half {
                lag.places += place.maximum_offset + from;
            }
            if count <= 0 {
                continue;
            }
            let (left, who) = if is_half {
                (&mut lag.remainders, "open transactions")
            } else {
                (&mut lag.handed_out, "POP consumers")
            };
            left.push(remainder(master, who, &topic, Some(place.queue), count));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
