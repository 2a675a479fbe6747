//! Finds messages by ID, key or time, and which groups have consumed them.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::{LocalBoxFuture, join_all};
use futures::{StreamExt, TryStreamExt, stream};
use midships_answers::{
    Column, NOTHING, Problem, QueryResult, printable, table_with_optional, with_problems,
};
use midships_client_rocketmq::system::{
    DEAD_LETTER_PREFIX, RETRY_PREFIX, is_system_group, is_system_topic,
};
use midships_client_rocketmq::{MessageRequest, StoredMessage};
use serde::Serialize;

use crate::QueryScope;
use crate::dead_letters;
use crate::masters::{BrokerTransport, Master, masters};
use crate::message::{COLUMNS, ID, Message, contents};

/// The maximum number of concurrent requests to one broker.
const AT_ONCE: usize = 8;

/// The criteria of a message search. Without an ID or a key, the selected topic is read by store
/// time.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct SearchCriteria {
    /// A message ID or an offset message ID, or several with commas between them, as clients log them for a batch.
    pub id: Option<String>,
    /// One of the message's keys, or several of them with spaces between them.
    pub key: Option<String>,
    /// The earliest store time, in Unix milliseconds.
    pub since: Option<i64>,
    /// The store time before which the search ends.
    pub until: Option<i64>,
    /// The maximum number of messages to return.
    pub limit: u64,
    /// Whether bodies and properties are returned.
    pub with_content: bool,
}

/// Whether a consumer group has consumed a message.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConsumptionState {
    /// The group's offset is past the message. The group may also have filtered the message out, or be retrying it.
    Consumed,
    /// The group's offset has not reached the message.
    Waiting,
    /// The message is among the group's dead letters.
    DeadLetter,
    /// The message was a dead letter, and has been resent.
    Resent,
}

/// A message that was found.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct FoundMessage {
    /// The message's position and metadata.
    #[serde(flatten)]
    pub message: Message,
    /// The consumption state for each group that has an offset in the message's topic.
    pub groups: BTreeMap<String, ConsumptionState>,
}

/// The result of a search.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SearchResult {
    /// The messages, oldest first.
    pub messages: Vec<FoundMessage>,
    /// Whether more may match: the limit was reached, or a broker's index returned as many as it can.
    pub is_cut_off: bool,
    /// Failed requests, and other reasons why the search may be incomplete.
    pub problems: Vec<Problem>,
}

impl SearchResult {
    /// Searches the topic that `scope` names, or all application topics if it names none.
    pub fn ask<'a>(
        brokers: &'a dyn BrokerTransport,
        scope: &'a QueryScope,
        search: &'a SearchCriteria,
    ) -> LocalBoxFuture<'a, Self> {
        Box::pin(async move {
            let (masters, problems) = masters(brokers, scope).await;
            let mut result = Self {
                problems,
                ..Self::default()
            };
            let topic = scope.topic.as_deref();
            if let Some(topic) = topic.filter(|topic| {
                !masters.is_empty() && masters.iter().all(|it| !it.topics.contains_key(*topic))
            }) {
                result.problems.push(Problem::new(
                    format!("topic {}", printable(topic)),
                    "does not exist; `rocketmq topics` lists the topics",
                ));
            }
            let (mut all, each) = (
                Vec::new(),
                masters
                    .iter()
                    .map(|master| search.search_broker(master, topic)),
            );
            for (master, found) in masters.iter().zip(join_all(each).await) {
                match found {
                    Ok((messages, is_cut_off)) => {
                        result.is_cut_off |= is_cut_off;
                        all.extend(messages.into_iter().map(|message| (master, message)));
                    }
                    Err(problem) => result.problems.push(problem),
                }
            }
            all.sort_by_cached_key(|(_, it)| (it.stored.clone(), it.offset));
            result.is_cut_off |= all.len() as u64 > search.limit;
            all.truncate(search.limit.try_into().unwrap_or(usize::MAX));
            let found = stream::iter(all).map(async |(master, message)| {
                let groups = consumption(&masters, master, &message).await;
                (message, groups)
            });
            for (message, groups) in found.buffered(AT_ONCE).collect::<Vec<_>>().await {
                let groups = groups.unwrap_or_else(|problem| {
                    result.problems.push(problem);
                    BTreeMap::new()
                });
                result.messages.push(FoundMessage { message, groups });
            }
            result.problems.dedup();
            let upper = search.id.as_deref().map(str::to_ascii_uppercase);
            if result.messages.is_empty() && upper != search.id {
                // Nothing was found, so retry with the ID in upper case, which is how clients
                // generate IDs. The ID was first tried as given, because an application can set any
                // ID.
                return Self::ask(
                    brokers,
                    scope,
                    &SearchCriteria {
                        id: upper,
                        ..search.clone()
                    },
                )
                .await;
            }
            result
        })
    }
}

impl SearchCriteria {
    /// Returns the matching messages on one broker, and whether that broker may have more.
    async fn search_broker(
        &self,
        master: &Master<'_>,
        topic: Option<&str>,
    ) -> Result<(Vec<Message>, bool), Problem> {
        let (since, until) = (self.since.unwrap_or(0), self.until.unwrap_or(i64::MAX));
        let show = |message: &StoredMessage| Message::of(&master.name, message, self.with_content);
        let (mut found, mut is_cut_off) = (Vec::new(), false);
        if self.id.is_none() && self.key.is_none() {
            let topic = topic.unwrap_or_default();
            for (queue, mut offsets) in master.queues(topic).await? {
                if self.until.is_some() {
                    offsets.end = master
                        .first_at(topic, queue, offsets.clone(), until)
                        .await?;
                }
                offsets.start = master
                    .first_at(topic, queue, offsets.clone(), since)
                    .await?;
                is_cut_off |= offsets.end - offsets.start > self.limit;
                master
                    .read(topic, queue, offsets, self.limit, |message| {
                        found.push(show(&message));
                    })
                    .await?;
            }
            return Ok((found, is_cut_off));
        }
        let mut seen = BTreeSet::new();
        for term in self.terms() {
            let (mut messages, has_more) = self.lookup(master, topic, term).await?;
            is_cut_off |= has_more;
            // Drop duplicates, because a message that has the same key twice is indexed twice.
            messages.retain(|it| seen.insert(it.offset_id.clone()));
            found.extend(messages.iter().map(show));
        }
        Ok((found, is_cut_off))
    }

    /// The IDs or the key to look up.
    fn terms(&self) -> BTreeSet<&str> {
        let Some(id) = self.id.as_deref() else {
            return self.key.as_deref().into_iter().collect();
        };
        // Look up each comma-separated part and also the whole text, because an application can set
        // one ID that contains a comma.
        let parts = id.split(',').map(str::trim).filter(|part| !part.is_empty());
        parts.chain([id]).collect()
    }

    /// The messages with one ID or key on one broker, and whether it may have more.
    async fn lookup(
        &self,
        master: &Master<'_>,
        topic: Option<&str>,
        key: &str,
    ) -> Result<(Vec<StoredMessage>, bool), Problem> {
        let (since, until) = (self.since.unwrap_or(0), self.until.unwrap_or(i64::MAX));
        if let Some(log_offset) = log_offset(key, &master.address).filter(|_| self.id.is_some()) {
            // The offset message ID may belong to another broker with the same port. This broker
            // then has a different message at that offset, or none, so ignore errors.
            let mut viewed = master
                .messages(MessageRequest::View { log_offset })
                .await
                .unwrap_or_default();
            viewed.retain(|it| it.offset_id.eq_ignore_ascii_case(key));
            return Ok((viewed, false));
        }
        let words: Vec<_> = key.split(' ').filter(|word| !word.is_empty()).collect();
        // Look up an ID as a whole, but only the first of several keys, because the broker indexes
        // each of a message's keys separately.
        let indexed = words.first().filter(|_| self.id.is_none()).unwrap_or(&key);
        let (mut found, mut is_cut_off) = (Vec::new(), false);
        let is_searched = |name: &&String| {
            topic.map_or_else(
                || {
                    !is_system_topic(name, |it| it == master.name)
                        && !name.starts_with(RETRY_PREFIX)
                        && !name.starts_with(DEAD_LETTER_PREFIX)
                },
                |topic| topic == *name,
            )
        };
        let queries = stream::iter(master.topics.keys().filter(is_searched)).map(async |topic| {
            Ok::<_, Problem>((topic, master.lookup(topic, indexed, &(since..until)).await?))
        });
        let mut queries = queries.buffered(AT_ONCE);
        while let Some((topic, (mut messages, has_more))) = queries.try_next().await? {
            is_cut_off |= has_more;
            messages.retain(|it| it.topic == *topic && (since..until).contains(&it.stored));
            messages.retain(|message| {
                let has = |word: &&str| message.property("KEYS").split(' ').any(|own| own == *word);
                message.property(ID) == key || (!words.is_empty() && words.iter().all(has))
            });
            found.append(&mut messages);
        }
        Ok((found, is_cut_off))
    }
}

/// Extracts the commit log offset from an offset message ID, if the ID's port matches `address`.
///
/// An offset message ID encodes a broker's IP address, its port and the offset. An ordinary message ID has no port at that
/// position.
fn log_offset(id: &str, address: &str) -> Option<u64> {
    let (rest, offset) = id.split_at_checked(id.len().checked_sub(16)?)?;
    let (ip, port) = rest.split_at_checked(rest.len().checked_sub(8)?)?;
    let port = u32::from_str_radix(port, 16).ok()?;
    (matches!(ip.len(), 8 | 32) && address.ends_with(&format!(":{port}")))
        .then(|| u64::from_str_radix(offset, 16).ok())?
}

async fn consumption(
    masters: &[Master<'_>],
    master: &Master<'_>,
    message: &Message,
) -> Result<BTreeMap<String, ConsumptionState>, Problem> {
    let mut groups = BTreeMap::new();
    for (group, topics) in &master.offsets.groups {
        if is_system_group(group) || !topics.contains_key(&message.topic) {
            continue;
        }
        let by_offset = match master.offset(group, &message.topic, message.queue) {
            Some(offset) if offset > message.offset => ConsumptionState::Consumed,
            _ => ConsumptionState::Waiting,
        };
        let state = as_dead_letter(masters, group, &message.id).await?;
        groups.insert(printable(group), state.unwrap_or(by_offset));
    }
    Ok(groups)
}

/// The state of a message among a group's dead letters, if it is one.
///
/// All masters are checked, because a client can store a dead letter on any broker, and a repeated failure on a different one.
async fn as_dead_letter(
    masters: &[Master<'_>],
    group: &str,
    id: &str,
) -> Result<Option<ConsumptionState>, Problem> {
    let (topic, mut state) = (dead_letters::topic_of(group), None);
    for master in masters.iter().filter(|it| it.topics.contains_key(&topic)) {
        let (mut letters, _) = master.lookup(&topic, id, &(0..i64::MAX)).await?;
        letters.retain(|it| it.topic == topic && it.property(ID) == id);
        if letters.is_empty() {
            continue;
        }
        let queues = dead_letters::parked(master, group).await?;
        let is_resent = |letter: &StoredMessage| {
            queues
                .iter()
                .any(|it| it.queue == letter.queue && letter.offset < it.waiting.start)
        };
        if !letters.iter().all(is_resent) {
            return Ok(Some(ConsumptionState::DeadLetter));
        }
        state = Some(ConsumptionState::Resent);
    }
    Ok(state)
}

impl QueryResult for SearchResult {
    fn text(&self) -> String {
        let row = |FoundMessage { message, groups }: &FoundMessage| {
            let states = groups.iter().map(|(group, state)| match state {
                ConsumptionState::Consumed => format!("{group}: consumed"),
                ConsumptionState::Waiting => format!("{group}: waiting"),
                ConsumptionState::DeadLetter => format!("{group}: dead letter"),
                ConsumptionState::Resent => format!("{group}: resent"),
            });
            let states = states
                .reduce(|all, state| format!("{all}, {state}"))
                .unwrap_or_else(|| NOTHING.to_owned());
            let [stored, id, topic, tag, keys, place] = message.cells();
            [stored, id, topic, tag, keys, place, states]
        };
        let rows: Vec<_> = self.messages.iter().map(row).collect();
        let columns =
            std::array::from_fn(|index| Column::Text(COLUMNS.get(index).unwrap_or(&"GROUPS")));
        let mut text = if rows.is_empty() {
            "No message matches.\n".to_owned()
        } else {
            table_with_optional(columns, &rows, &["TAG", "BROKER/QUEUE/OFFSET"])
        };
        text += &contents(self.messages.iter().map(|found| &found.message));
        if self.is_cut_off {
            text += "\nMore messages may match. Narrow --since and --until, or raise --limit. A broker returns at most 64 for one key, and RocketMQ 4 with TLS only the newest.\n";
        }
        with_problems(text, &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
