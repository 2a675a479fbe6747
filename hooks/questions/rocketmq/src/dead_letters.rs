//! The dead letters of a consumer group.
//!
//! RocketMQ cannot delete a message. A resend therefore commits an offset for the admin tools'
//! consumer group in the dead-letter topic, and the dead letters before that offset count as
//! resent.

use std::ops::Range;

use futures::future::LocalBoxFuture;
use midships_answers::{
    Column, Problem, QueryResult, printable, table_with_optional, with_problems,
};
use midships_client_rocketmq::StoredMessage;
use midships_client_rocketmq::request::TOOLS_GROUP;
use midships_client_rocketmq::system::{DEAD_LETTER_PREFIX, RETRY_PREFIX};
use serde::Serialize;

use crate::QueryScope;
use crate::masters::{BrokerTransport, Master, masters};
use crate::message::{COLUMNS, Message, contents};

/// The permission bit for reading a topic.
pub const READABLE: u32 = 4;

/// The dead letters in one queue of one broker.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DeadLetterQueue {
    /// The queue ID.
    pub queue: u32,
    /// The offsets of all dead letters that are still stored.
    pub stored: Range<u64>,
    /// The offsets of the dead letters that have not been resent.
    pub waiting: Range<u64>,
}

/// The dead-letter topic of a group.
#[must_use]
pub fn topic_of(group: &str) -> String {
    format!("{DEAD_LETTER_PREFIX}{group}")
}

/// The dead letters that a master has for a group.
///
/// # Errors
/// When the master does not respond.
pub async fn parked(master: &Master<'_>, group: &str) -> Result<Vec<DeadLetterQueue>, Problem> {
    let topic = topic_of(group);
    let queues = master.queues(&topic).await?.into_iter();
    let parked = queues.map(|(queue, stored)| {
        // Ignore a committed offset beyond the end of the queue. It refers to messages that the
        // broker has since lost.
        let resent = master
            .offset(TOOLS_GROUP, &topic, queue)
            .filter(|offset| *offset <= stored.end);
        let waiting = resent.unwrap_or(0).max(stored.start)..stored.end;
        DeadLetterQueue {
            queue,
            stored,
            waiting,
        }
    });
    Ok(parked.collect())
}

/// The topic to which a dead letter was originally sent.
///
/// This is normally the `RETRY_TOPIC` property. For a consumer in pop mode, that property names the retry topic
/// instead, so the retry prefix and the group name are removed from it.
#[must_use]
pub fn original_topic<'a>(letter: &'a StoredMessage, group: &str) -> &'a str {
    let named = letter.property("RETRY_TOPIC");
    let popped = named
        .strip_prefix(RETRY_PREFIX)
        .and_then(|rest| rest.strip_prefix(group)?.strip_prefix(['_', '+']));
    popped.unwrap_or(named)
}

/// Returns a problem if none of the masters knows a consumer group of this name.
pub async fn unknown_group(masters: &[Master<'_>], group: &str) -> Option<Problem> {
    for master in masters {
        if master.offsets.groups.contains_key(group)
            || master.topics.contains_key(&topic_of(group))
            || master
                .groups()
                .await
                .is_ok_and(|all| all.contains_key(group))
        {
            return None;
        }
    }
    (!masters.is_empty()).then(|| {
        Problem::new(
            format!("group {}", printable(group)),
            "does not exist; `rocketmq groups` lists the groups",
        )
    })
}

/// The dead letters of a group.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DeadLetters {
    /// The consumer group.
    pub group: String,
    /// The number of dead letters that have not been resent.
    pub waiting: u64,
    /// The number of dead letters that have been resent. They stay stored until they expire.
    pub resent: u64,
    /// The oldest dead letters that have not been resent.
    pub messages: Vec<Message>,
    /// Whether more are waiting after those in `messages`.
    pub is_cut_off: bool,
    /// Failed requests, and other reasons why the result may be incomplete.
    pub problems: Vec<Problem>,
}

impl DeadLetters {
    /// Counts the dead letters of a group, and reads at most `limit` of those that have not been resent.
    pub fn ask<'a>(
        brokers: &'a dyn BrokerTransport,
        scope: &'a QueryScope,
        group: &'a str,
        limit: u64,
        with_content: bool,
    ) -> LocalBoxFuture<'a, Self> {
        Self::ask_since(brokers, scope, group, None, limit, with_content)
    }

    /// Like [`DeadLetters::ask`], but reads only those that were stored from `since` on, in Unix milliseconds.
    pub fn ask_since<'a>(
        brokers: &'a dyn BrokerTransport,
        scope: &'a QueryScope,
        group: &'a str,
        since: Option<i64>,
        limit: u64,
        with_content: bool,
    ) -> LocalBoxFuture<'a, Self> {
        Box::pin(async move {
            let (masters, problems) = masters(brokers, scope).await;
            let mut found = Self {
                group: group.to_owned(),
                problems,
                ..Self::default()
            };
            for master in &masters {
                let read = found.add(master, since, limit, with_content).await;
                found.problems.extend(read.err());
            }
            found.problems.extend(unknown_group(&masters, group).await);
            found
                .messages
                .sort_by(|one, other| one.stored.cmp(&other.stored));
            found.is_cut_off |= found.messages.len() as u64 > limit;
            found
                .messages
                .truncate(limit.try_into().unwrap_or(usize::MAX));
            found
        })
    }

    async fn add(
        &mut self,
        master: &Master<'_>,
        since: Option<i64>,
        limit: u64,
        with_content: bool,
    ) -> Result<(), Problem> {
        let topic = topic_of(&self.group);
        for DeadLetterQueue {
            queue,
            stored,
            mut waiting,
        } in parked(master, &self.group).await?
        {
            self.waiting += waiting.end - waiting.start;
            self.resent += waiting.start - stored.start;
            if !waiting.is_empty()
                && master
                    .topics
                    .get(&topic)
                    .is_some_and(|it| it.permission & READABLE == 0)
            {
                let why = format!(
                    "has a write-only {topic}, as older brokers create it; a resend makes it readable"
                );
                return Err(Problem::new(&master.name, why));
            }
            if let Some(since) = since {
                waiting.start = master
                    .first_at(&topic, queue, waiting.clone(), since)
                    .await?;
            }
            self.is_cut_off |= waiting.end - waiting.start > limit;
            let take = |letter: StoredMessage| {
                let topic = printable(original_topic(&letter, &self.group));
                self.messages.push(Message {
                    topic,
                    ..Message::of(&master.name, &letter, with_content)
                });
            };
            master.read(&topic, queue, waiting, limit, take).await?;
        }
        Ok(())
    }
}

impl QueryResult for DeadLetters {
    fn text(&self) -> String {
        let Self {
            group,
            waiting,
            resent,
            messages,
            problems,
            ..
        } = self;
        let mut text = format!(
            "Group {} has {waiting} dead letters waiting, and {resent} that were resent.\n",
            printable(group)
        );
        if !messages.is_empty() {
            let rows: Vec<_> = messages.iter().map(Message::cells).collect();
            text = format!(
                "{text}\n{}{}",
                table_with_optional(
                    COLUMNS.map(Column::Text),
                    &rows,
                    &["TAG", "BROKER/QUEUE/OFFSET"]
                ),
                contents(messages.iter())
            );
            if *waiting > rows.len() as u64 {
                text += "\nOnly the oldest are listed; raise --limit for more.\n";
            }
        }
        with_problems(text, problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
