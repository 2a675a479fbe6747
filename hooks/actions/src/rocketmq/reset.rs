//! Resets the offsets of a consumer group.
//!
//! The group must be stopped: a running client would overwrite the offsets with its own, and the
//! brokers' reset request only notifies clients. That request is also sent to brokers that run the
//! key-value pop service, because the service ignores committed offsets.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use futures::future::{LocalBoxFuture, try_join_all};
use futures::{StreamExt, TryStreamExt, stream};
use midships_answers::{Column, Problem, or_nothing, printable, table};
use midships_client_kubernetes::UserFacingError;
use midships_client_rocketmq::system::{DEAD_LETTER_PREFIX, RETRY_PREFIX};
use midships_client_rocketmq::{MessageRequest, Request};
use midships_questions_rocketmq::QueryScope;
use midships_questions_rocketmq::masters::{BrokerTransport, Master};
use serde::Serialize;
use serde_json::json;

use super::survey::{POP_SERVICE, all_masters, unanswered};
use crate::write::Preview;

/// How many queues are read or written concurrently.
const AT_ONCE: usize = 16;

/// The position from which a consumer group continues after a reset.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum ResetTarget {
    /// The oldest stored message.
    Start,
    /// The next message that arrives.
    End,
    /// The first message stored at this time or later, in Unix milliseconds.
    Time(i64),
    /// Explicit offsets for some queues. Other queues are unchanged.
    Offsets(Vec<ResetPosition>),
}

/// An offset in one queue, written `TOPIC/BROKER/QUEUE=OFFSET`.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct ResetPosition {
    /// The name of the topic that the queue belongs to.
    pub topic: String,
    /// The name of the broker group that stores the queue.
    pub broker: String,
    /// The queue's ID within its topic and broker.
    pub queue: u32,
    /// The offset of the message that is consumed next.
    pub offset: u64,
}

impl fmt::Display for ResetPosition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{}/{}/{}={}",
            self.topic, self.broker, self.queue, self.offset
        )
    }
}

impl FromStr for ResetPosition {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = || {
            let (topic, rest) = text.split_once('/')?;
            let (broker, rest) = rest.rsplit_once('/')?;
            let (queue, offset) = rest.split_once('=')?;
            Some(Self {
                topic: topic.to_owned(),
                broker: broker.to_owned(),
                queue: queue.parse().ok()?,
                offset: offset.parse().ok()?,
            })
        };
        parse().ok_or("expected TOPIC/BROKER/QUEUE=OFFSET")
    }
}

/// The planned change of the group's offset in one queue.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
struct OffsetChange {
    #[serde(flatten)]
    to: ResetPosition,
    /// The committed offset before the reset, or `None` if the group has never committed one.
    from: Option<u64>,
    /// `from`, clamped to the messages that the queue holds. Without a committed offset, this is
    /// the oldest message.
    #[serde(skip)]
    effective: u64,
}

/// A planned reset of a consumer group's offsets.
#[derive(Clone, Debug)]
pub struct OffsetReset {
    group: String,
    moves: Vec<OffsetChange>,
}

impl OffsetReset {
    /// Plans the reset of a group's offsets in the topic that `scope` names. If it names none, the
    /// reset covers all topics in which the group has an offset, except retry and dead-letter
    /// topics.
    pub fn plan<'a>(
        brokers: &'a dyn BrokerTransport,
        scope: &'a QueryScope,
        group: &'a str,
        target: &'a ResetTarget,
    ) -> LocalBoxFuture<'a, Result<Self, UserFacingError>> {
        Box::pin(async move {
            let masters = stopped_masters(brokers, scope, group).await?;
            let topics = topics(&masters, scope, group, target)?;
            let with_pop_service = &with_pop_service(&masters, group).await?;
            let pairs = masters
                .iter()
                .flat_map(|master| topics.iter().map(move |topic| (master, *topic)));
            let queues = stream::iter(pairs).map(async |(master, topic)| {
                let queues = master.queues(topic).await?.into_iter();
                Ok::<_, Problem>(queues.map(move |(queue, held)| (master, topic, queue, held)))
            });
            let queues: Vec<_> = queues
                .buffered(AT_ONCE)
                .try_collect()
                .await
                .map_err(unanswered)?;
            let queues: Vec<_> = queues.into_iter().flatten().collect();
            if let ResetTarget::Offsets(positions) = target {
                let fits = |position: &&ResetPosition| {
                    queues.iter().any(|(master, topic, queue, held)| {
                        (&master.name, *topic, *queue)
                            == (&position.broker, &position.topic, position.queue)
                            && position.offset <= held.end
                    })
                };
                if let Some(wrong) = positions.iter().find(|it| !fits(it)) {
                    return Err(UserFacingError::conflict(format!(
                        "--offsets: {} names no queue, or is past its end; `rocketmq offsets` lists the queues",
                        printable(wrong.to_string())
                    )));
                }
            }
            let moves = stream::iter(queues).map(async |(master, topic, queue, held)| {
                let from = master.offset(group, topic, queue);
                let offset = match target {
                    ResetTarget::Start => held.start,
                    ResetTarget::End => held.end,
                    ResetTarget::Time(time) => {
                        master.first_at(topic, queue, held.clone(), *time).await?
                    }
                    ResetTarget::Offsets(positions) => match positions.iter().find(|position| {
                        (&position.broker, &*position.topic, position.queue)
                            == (&master.name, topic, queue)
                    }) {
                        Some(named) => named.offset.max(held.start),
                        None => return Ok(None),
                    },
                };
                let to = ResetPosition {
                    topic: topic.to_owned(),
                    broker: master.name.clone(),
                    queue,
                    offset,
                };
                let effective = from.unwrap_or(0).min(held.end).max(held.start);
                // The pop service keeps its own position, which cannot be read, so reset it even if
                // the committed offset already matches.
                let may_differ = from != Some(offset) || with_pop_service.contains(&master.name);
                Ok(may_differ.then_some(OffsetChange {
                    to,
                    from,
                    effective,
                }))
            });
            let moves: Vec<_> = moves
                .buffered(AT_ONCE)
                .try_collect()
                .await
                .map_err(unanswered)?;
            Ok(Self {
                group: group.to_owned(),
                moves: moves.into_iter().flatten().collect(),
            })
        })
    }

    /// Returns the positions to reset to in order to undo this reset.
    #[must_use]
    pub fn undo(&self) -> Vec<ResetPosition> {
        let before = |it: &OffsetChange| ResetPosition {
            offset: it.effective,
            ..it.to.clone()
        };
        self.moves.iter().map(before).collect()
    }

    /// Describes the planned reset without changing anything. `undo` is the command line that
    /// reverts it.
    #[must_use]
    pub fn preview(&self, undo: &str) -> Preview {
        let again: u64 = self
            .moves
            .iter()
            .map(|it| it.effective.saturating_sub(it.to.offset))
            .sum();
        let skipped: u64 = self
            .moves
            .iter()
            .map(|it| it.to.offset.saturating_sub(it.effective))
            .sum();
        let summary = format!(
            "Reset {} offsets of group {}: it reads {again} messages again, and skips {skipped} unread messages.",
            self.moves.len(),
            printable(&self.group)
        );
        let columns = [
            Column::Text("TOPIC"),
            Column::Text("BROKER"),
            Column::Number("QUEUE"),
            Column::Number("FROM"),
            Column::Number("TO"),
        ];
        let row = |OffsetChange { to, from, .. }: &OffsetChange| {
            [
                printable(&to.topic),
                to.broker.clone(),
                to.queue.to_string(),
                or_nothing(*from),
                to.offset.to_string(),
            ]
        };
        let rows: Vec<_> = self.moves.iter().map(row).collect();
        let text = format!("{}\nTo undo it:\n  {undo}\n", table(columns, &rows));
        let details = json!({"group": self.group, "queues": self.moves, "readAgain": again, "skipped": skipped, "undo": undo});
        Preview::new("ResetOffsets", rows.len() as u64, summary).with(text, details)
    }

    /// Writes the offsets, and verifies them by reading them back. Fails if the offsets have
    /// changed since the plan, because the undo command would then be wrong.
    pub fn apply<'a>(
        &'a self,
        brokers: &'a dyn BrokerTransport,
        scope: &'a QueryScope,
    ) -> LocalBoxFuture<'a, Result<String, UserFacingError>> {
        Box::pin(async move {
            let masters = stopped_masters(brokers, scope, &self.group).await?;
            if self.differs(&masters, |it| it.from).is_some() {
                return Err(UserFacingError::conflict(
                    "the group's offsets have changed since the preview; stop its consumers, and run this again",
                ));
            }
            let with_pop_service = &with_pop_service(&masters, &self.group).await?;
            let puts = masters.iter().flat_map(|master| {
                self.moves
                    .iter()
                    .filter(|it| it.to.broker == master.name)
                    .map(move |it| (master, &it.to))
            });
            let written = stream::iter(puts).map(|(master, to)| {
                self.write(master, to, with_pop_service.contains(&master.name))
            });
            let partly = |why: &dyn fmt::Display| {
                UserFacingError::unusable(format!(
                    "{why}. Some offsets may have changed; run this again, or the undo command above"
                ))
            };
            written
                .buffer_unordered(AT_ONCE)
                .try_collect::<Vec<_>>()
                .await
                .map_err(|problem| partly(&problem))?;
            let masters = all_masters(brokers, scope, &self.group)
                .await
                .map_err(|refusal| partly(&refusal))?;
            match self.differs(&masters, |it| Some(it.to.offset)) {
                Some(OffsetChange { to, .. }) => Err(partly(&format!(
                    "the broker did not keep {to}: a consumer is running, or an earlier reset by mqadmin is pending, which only mqadmin can change until a consumer reads"
                ))),
                None => Ok(format!(
                    "Reset {} offsets, and read them back. Start the consumers.",
                    self.moves.len()
                )),
            }
        })
    }

    async fn write(
        &self,
        master: &Master<'_>,
        to: &ResetPosition,
        has_pop_service: bool,
    ) -> Result<(), Problem> {
        let (queue, offset) = (to.queue, to.offset);
        let commit = Request::PutConsumerOffset {
            group: self.group.clone(),
            topic: to.topic.clone(),
            queue,
            offset,
        };
        master.call(commit).await?;
        if has_pop_service {
            let reset = MessageRequest::ResetOffset {
                group: self.group.clone(),
                topic: to.topic.clone(),
                queue,
                offset,
            };
            master.call_for_messages(reset).await?;
        }
        Ok(())
    }

    /// Returns the planned change of the first queue whose committed offset differs from
    /// `expected`.
    fn differs(
        &self,
        masters: &[Master<'_>],
        expected: fn(&OffsetChange) -> Option<u64>,
    ) -> Option<&OffsetChange> {
        self.moves.iter().find(|change| {
            let master = masters
                .iter()
                .find(|master| master.name == change.to.broker);
            master.is_none_or(|master| {
                master.offset(&self.group, &change.to.topic, change.to.queue) != expected(change)
            })
        })
    }
}

/// The brokers whose key-value pop service may hold a position of the group in memory.
async fn with_pop_service(
    masters: &[Master<'_>],
    group: &str,
) -> Result<BTreeSet<String>, UserFacingError> {
    let mut names = BTreeSet::new();
    for master in masters {
        let settings = master.configuration().await.map_err(unanswered)?;
        let is_on = |name: &str| settings.get(name).is_some_and(|value| value == "true");
        // Skip a broker that does not know the consumer group, because it serves none of that
        // group's pop consumers.
        if !is_on(POP_SERVICE)
            || !master
                .groups()
                .await
                .map_err(unanswered)?
                .contains_key(group)
        {
            continue;
        }
        if !is_on("useServerSideResetOffset") {
            return Err(UserFacingError::conflict(format!(
                "brokers.configuration: {} has {POP_SERVICE} without useServerSideResetOffset, so pop and gRPC consumers would ignore \
                 the new offsets; set useServerSideResetOffset to true, upgrade, and run this again",
                master.name
            )));
        }
        names.insert(master.name.clone());
    }
    Ok(names)
}

async fn stopped_masters<'a>(
    brokers: &'a dyn BrokerTransport,
    scope: &'a QueryScope,
    group: &str,
) -> Result<Vec<Master<'a>>, UserFacingError> {
    let masters = all_masters(brokers, scope, group).await?;
    let clients = try_join_all(masters.iter().map(|master| master.clients(group)))
        .await
        .map_err(unanswered)?;
    let clients: BTreeSet<_> = clients.into_iter().flatten().collect();
    match clients.first() {
        Some(client) => Err(UserFacingError::conflict(format!(
            "group {} has {} connected consumers, such as {}, which would overwrite the new offsets; stop them first",
            printable(group),
            clients.len(),
            printable(client)
        ))),
        None => Ok(masters),
    }
}

fn topics<'a>(
    masters: &'a [Master<'_>],
    scope: &'a QueryScope,
    group: &str,
    target: &'a ResetTarget,
) -> Result<BTreeSet<&'a str>, UserFacingError> {
    let mut topics: BTreeSet<&str> = match (target, &scope.topic) {
        (ResetTarget::Offsets(positions), _) => {
            return Ok(positions.iter().map(|it| it.topic.as_str()).collect());
        }
        (_, Some(topic)) => [topic.as_str()].into(),
        (_, None) => {
            let consumed = masters
                .iter()
                .filter_map(|master| master.offsets.groups.get(group))
                .flat_map(|topics| topics.keys());
            consumed
                .map(String::as_str)
                .filter(|topic| {
                    !topic.starts_with(RETRY_PREFIX) && !topic.starts_with(DEAD_LETTER_PREFIX)
                })
                .collect()
        }
    };
    topics.retain(|topic| {
        masters
            .iter()
            .any(|master| master.topics.contains_key(*topic))
    });
    match &scope.topic {
        _ if !topics.is_empty() => Ok(topics),
        Some(topic) => Err(UserFacingError::absent(format!(
            "--topic: topic {} does not exist; `rocketmq topics` lists the topics",
            printable(topic)
        ))),
        None => Err(UserFacingError::conflict(format!(
            "group {} has no offsets on the brokers; name a topic with --topic. Broadcasting consumers keep their offsets themselves",
            printable(group)
        ))),
    }
}
