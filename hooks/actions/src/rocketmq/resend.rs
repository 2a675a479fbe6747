//! Resends the dead letters of a consumer group to that group only, through its retry topic.
//!
//! The plan fixes the end of each queue, so a message that fails again waits for the next resend. A batch is sent before its offset is
//! committed, so an interrupted run repeats at most that batch.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::LocalBoxFuture;
use midships_answers::{Column, Problem, printable, table};
use midships_client_kubernetes::Refusal;
use midships_client_rocketmq::request::TOOLS_GROUP;
use midships_client_rocketmq::system::RETRY_PREFIX;
use midships_client_rocketmq::{
    MessageReply, MessageRequest, Request, StoredMessage, SubscriptionGroup,
};
use midships_engine::step::Problem as Failure;
use midships_engine::task::Control;
use midships_questions_rocketmq::Scope;
use midships_questions_rocketmq::dead_letters::{READABLE, original_topic, parked, topic_of};
use midships_questions_rocketmq::masters::{Brokers, Master, masters};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::survey::{all_masters, unanswered};
use crate::write::Preview;

/// Failures in a row after which the Job gives up. With the pauses, that outlasts a failover.
const ATTEMPTS: u32 = 24;
const PAUSE: Duration = Duration::from_secs(5);
/// The properties that would delay a copy, make it a transaction, or count its earlier failures.
const SPENT: [&str; 13] = [
    "DELAY",
    "TRAN_MSG",
    "PGROUP",
    "REAL_TOPIC",
    "REAL_QID",
    "RECONSUME_TIME",
    "MAX_RECONSUME_TIMES",
    "POP_CK",
    "1ST_POP_TIME",
    "WAIT",
    "MIN_OFFSET",
    "MAX_OFFSET",
    "INNER_MULTI_DISPATCH",
];
const SPENT_PREFIXES: [&str; 2] = ["TIMER_", "__CRC32#"];

/// The input of the Job.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Resend {
    group: String,
    /// When it was planned. It tells two resends of the same offsets apart.
    planned: String,
    /// Whether it includes the dead letters that were resent before.
    is_repeat: bool,
    queues: Vec<Span>,
}

/// The dead letters of one queue.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
struct Span {
    broker: String,
    queue: u32,
    start: u64,
    end: u64,
}

/// What the journal keeps between the attempts of a Job. The progress is on the brokers.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub(super) struct Checkpoint {
    planned: String,
    /// The queues, as `BROKER/QUEUE`, in which a repeat has moved the offset back.
    rewound: BTreeSet<String>,
    /// The placeholder groups that this task has created and not deleted yet, with their brokers.
    placeholders: BTreeSet<(String, String)>,
}

/// What a resend needs of its Job.
pub(super) trait Job {
    fn checkpoint(&self) -> Checkpoint;
    fn save(&self, checkpoint: &Checkpoint) -> Result<(), Failure>;
    /// Fails unless the Job still holds the lease.
    fn permit(&self) -> Result<(), Failure>;
    fn report(&self, text: &str);
    fn pause(&self) -> Result<(), Failure>;
}

impl Job for Control {
    fn checkpoint(&self) -> Checkpoint {
        Self::checkpoint(self).unwrap_or_default()
    }

    fn save(&self, checkpoint: &Checkpoint) -> Result<(), Failure> {
        Self::save(self, checkpoint)
    }

    fn permit(&self) -> Result<(), Failure> {
        Self::permit(self)
    }

    fn report(&self, text: &str) {
        self.log(text);
    }

    fn pause(&self) -> Result<(), Failure> {
        Self::pause(self, PAUSE)
    }
}

/// Why an attempt has ended.
enum Stop {
    /// A broker has failed; the next attempt may succeed.
    Broker(Problem),
    Job(Failure),
}

impl From<Problem> for Stop {
    fn from(problem: Problem) -> Self {
        Self::Broker(problem)
    }
}

impl From<Failure> for Stop {
    fn from(failure: Failure) -> Self {
        Self::Job(failure)
    }
}

impl Resend {
    /// Plans the resend of the dead letters that wait now. With `is_repeat`, it also takes those that were resent before.
    pub fn plan<'a>(
        brokers: &'a dyn Brokers,
        scope: &'a Scope,
        group: &'a str,
        is_repeat: bool,
    ) -> LocalBoxFuture<'a, Result<Self, Refusal>> {
        Box::pin(async move {
            let mut queues = Vec::new();
            for master in all_masters(brokers, scope, group).await? {
                for found in parked(&master, group).await.map_err(unanswered)? {
                    let offsets = if is_repeat {
                        found.stored
                    } else {
                        found.waiting
                    };
                    if offsets.is_empty() {
                        continue;
                    }
                    if is_ordered(&master, group).await.map_err(unanswered)? {
                        return Err(Refusal::conflict(format!(
                            "group {} consumes in order, so brokers would return a resent message to its dead letters; read them with \
                             `rocketmq dead-letters --body`, and let the application handle them",
                            printable(group)
                        )));
                    }
                    queues.push(Span {
                        broker: master.name.clone(),
                        queue: found.queue,
                        start: offsets.start,
                        end: offsets.end,
                    });
                }
            }
            Ok(Self {
                group: group.to_owned(),
                planned: jiff::Timestamp::now().to_string(),
                is_repeat,
                queues,
            })
        })
    }

    /// Leaves out what arrived after an earlier preview. `end_of` gives the end of a broker's queue in that preview.
    #[must_use]
    pub fn up_to(mut self, end_of: impl Fn(&str, u32) -> Option<u64>) -> Self {
        self.queues.retain_mut(|span| {
            span.end = span.end.min(end_of(&span.broker, span.queue).unwrap_or(0));
            span.start < span.end
        });
        self
    }

    /// What it would do.
    #[must_use]
    pub fn preview(&self) -> Preview {
        let count = self.queues.iter().map(|span| span.end - span.start).sum();
        let summary = format!(
            "Resend {count} dead letters of group {} to that group only.",
            printable(&self.group)
        );
        let rows: Vec<_> = self
            .queues
            .iter()
            .map(|span| [span.broker.clone(), (span.end - span.start).to_string()])
            .collect();
        let text = table([Column::Text("BROKER"), Column::Number("MESSAGES")], &rows);
        Preview::new("ResendDeadLetters", count, summary)
            .with(text, json!({"group": self.group, "queues": self.queues}))
    }

    /// Runs it in a Job, and returns its summary.
    pub fn run<'a>(
        &'a self,
        brokers: &'a dyn Brokers,
        scope: &'a Scope,
        control: &'a Control,
    ) -> LocalBoxFuture<'a, Result<String, Failure>> {
        Box::pin(self.run_in(brokers, scope, control))
    }

    pub(super) async fn run_in(
        &self,
        brokers: &dyn Brokers,
        scope: &Scope,
        job: &dyn Job,
    ) -> Result<String, Failure> {
        let mut run = Run {
            resend: self,
            job,
            checkpoint: job.checkpoint(),
            sent: 0,
            expired: BTreeMap::new(),
        };
        if run.checkpoint.planned != self.planned {
            run.checkpoint.planned.clone_from(&self.planned);
            run.checkpoint.rewound.clear();
        }
        job.save(&run.checkpoint)?;
        let mut failures = 0;
        loop {
            let before = run.sent;
            let problem = match run.attempt(brokers, scope).await {
                Ok(summary) => {
                    job.report(&format!(
                        "this pod has sent {} messages; earlier runs sent any others",
                        run.sent
                    ));
                    return Ok(summary);
                }
                Err(Stop::Job(failure)) => return Err(failure),
                Err(Stop::Broker(problem)) => problem,
            };
            failures = if run.sent > before { 1 } else { failures + 1 };
            if failures == ATTEMPTS {
                return Err(Failure::new(
                    problem.object,
                    problem.why,
                    "fix that and resend again, which continues here; no dead letter was lost",
                ));
            }
            job.report(&format!("retrying: {problem}"));
            job.pause()?;
        }
    }
}

async fn is_ordered(master: &Master<'_>, group: &str) -> Result<bool, Problem> {
    if master
        .groups()
        .await?
        .get(group)
        .and_then(|it| it.other.get("consumeMessageOrderly"))
        .is_some_and(|it| *it == true)
    {
        return Ok(true);
    }
    let Some(client) = master.clients(group).await?.pop() else {
        return Ok(false);
    };
    // Not every client responds to this. A message that is returned anyway waits as a new dead letter.
    let reply = master
        .call_for_messages(MessageRequest::IsOrdered {
            group: group.to_owned(),
            client,
        })
        .await;
    Ok(reply == Ok(MessageReply::IsOrdered(true)))
}

struct Run<'a> {
    resend: &'a Resend,
    job: &'a dyn Job,
    checkpoint: Checkpoint,
    /// How many messages this pod has sent and committed.
    sent: u64,
    /// How many have expired since the plan, by the index of their span.
    expired: BTreeMap<usize, u64>,
}

impl Run<'_> {
    async fn attempt(&mut self, brokers: &dyn Brokers, scope: &Scope) -> Result<String, Stop> {
        let Resend { group, queues, .. } = self.resend;
        let (found, mut problems) = masters(brokers, scope).await;
        let mut waiting = 0;
        for (index, span) in queues.iter().enumerate() {
            let Some(master) = found.iter().find(|master| master.name == span.broker) else {
                return Err(problems
                    .pop()
                    .unwrap_or_else(|| Problem::new(&span.broker, "is not registered"))
                    .into());
            };
            self.resend_span(master, index, span).await?;
            let queues = master.queues(&topic_of(group)).await?;
            waiting += queues
                .get(&span.queue)
                .map_or(0, |held| held.end.saturating_sub(span.end));
        }
        for (broker, name) in self.checkpoint.placeholders.clone() {
            if let Some(master) = found.iter().find(|master| master.name == broker) {
                self.job.permit()?;
                if master
                    .groups()
                    .await?
                    .get(&name)
                    .is_some_and(|it| !it.consume_enabled)
                {
                    master
                        .call(Request::DeleteSubscriptionGroup {
                            group: name.clone(),
                            with_offsets: true,
                        })
                        .await?;
                }
                self.checkpoint.placeholders.remove(&(broker, name));
                self.job.save(&self.checkpoint)?;
            }
        }
        let expired: u64 = self.expired.values().sum();
        let resent = queues.iter().map(|span| span.end - span.start).sum::<u64>() - expired;
        let notes =
            [(expired, "had expired"), (waiting, "new dead letters wait")].map(|(count, what)| {
                if count > 0 {
                    format!("; {count} {what}")
                } else {
                    String::new()
                }
            });
        Ok(format!(
            "{resent} dead letters of group {} are resent{}",
            printable(group),
            notes.concat()
        ))
    }

    async fn resend_span(
        &mut self,
        master: &Master<'_>,
        index: usize,
        span: &Span,
    ) -> Result<(), Stop> {
        let (group, queue) = (&self.resend.group, span.queue);
        let topic = topic_of(group);
        let commit = |offset| {
            master.call(Request::PutConsumerOffset {
                group: TOOLS_GROUP.to_owned(),
                topic: topic.clone(),
                queue,
                offset,
            })
        };
        let now = parked(master, group)
            .await?
            .into_iter()
            .find(|it| it.queue == queue);
        let Some(now) = now.filter(|now| now.stored.end >= span.end) else {
            let why = "has fewer dead letters than in the preview, probably after a failover";
            return Err(Failure::new(
                &master.name,
                why,
                "resend again, which takes those that it has",
            )
            .into());
        };
        let mut next = now.waiting.start;
        let key = format!("{}/{queue}", span.broker);
        if self.resend.is_repeat && !self.checkpoint.rewound.contains(&key) {
            self.job.permit()?;
            next = now.stored.start;
            commit(next).await?;
            self.checkpoint.rewound.insert(key);
            self.job.save(&self.checkpoint)?;
        }
        let committed = master
            .offset(TOOLS_GROUP, &topic, queue)
            .unwrap_or(0)
            .max(span.start);
        self.expired
            .entry(index)
            .or_insert(now.stored.start.min(span.end).saturating_sub(committed));
        if let Some(locked) = master
            .topics
            .get(&topic)
            .filter(|it| it.permission & READABLE == 0)
        {
            self.job.permit()?;
            let mut configuration = locked.clone();
            configuration.permission |= READABLE;
            master
                .call(Request::PutTopic {
                    configuration,
                    without_attributes: BTreeSet::new(),
                })
                .await?;
        }
        let mut groups = master.groups().await?;
        while next < span.end {
            let letters = master.pull(&topic, queue, &(next..span.end)).await?;
            let (first, count) = (next, letters.len() as u64);
            for letter in letters {
                next = letter.offset + 1;
                let retry_topic = self.retry_topic(master, &mut groups, &letter).await?;
                self.job.permit()?;
                master
                    .call_for_messages(MessageRequest::Send(Box::new(copy(
                        letter,
                        retry_topic,
                        group,
                    ))))
                    .await?;
            }
            commit(next).await?;
            self.sent += count;
            if first / 1_000 != next / 1_000 || next == span.end {
                self.job.report(&format!(
                    "{}: {} of {} resent",
                    span.broker,
                    next.saturating_sub(span.start),
                    span.end - span.start
                ));
            }
        }
        Ok(())
    }

    /// The retry topic that only this group reads. Pop consumers have one per topic.
    async fn retry_topic(
        &mut self,
        master: &Master<'_>,
        groups: &mut BTreeMap<String, SubscriptionGroup>,
        letter: &StoredMessage,
    ) -> Result<String, Stop> {
        let (group, original) = (
            &self.resend.group,
            original_topic(letter, &self.resend.group),
        );
        let newer = format!("{RETRY_PREFIX}{group}+{original}");
        if master.topics.contains_key(&newer) {
            return Ok(newer);
        }
        // Brokers take the older name for the retry topic of a group `GROUP_TOPIC`, and accept a message only if that group exists.
        let name = format!("{group}_{original}");
        let (older, placeholder) = (
            format!("{RETRY_PREFIX}{name}"),
            (master.name.clone(), name.clone()),
        );
        let is_foreign =
            groups.contains_key(&name) && !self.checkpoint.placeholders.contains(&placeholder);
        if is_foreign && letter.property("RETRY_TOPIC") == older {
            let why =
                format!("group {name} shares its retry topic, and would receive the messages too");
            return Err(Failure::new(
                format!("group {group}"),
                why,
                "delete that group if it is unused, and resend again",
            )
            .into());
        }
        if is_foreign || !master.topics.contains_key(&older) {
            return Ok(format!("{RETRY_PREFIX}{group}"));
        }
        if let Entry::Vacant(absent) = groups.entry(name.clone()) {
            self.checkpoint.placeholders.insert(placeholder);
            self.job.save(&self.checkpoint)?;
            let created = SubscriptionGroup {
                name,
                consume_enabled: false,
                other: serde_json::Map::new(),
            };
            master
                .call(Request::PutSubscriptionGroup {
                    group: created.clone(),
                })
                .await?;
            absent.insert(created);
        }
        Ok(older)
    }
}

/// A dead letter as a new message for a retry topic. It keeps its ID, keys, tag and user properties.
fn copy(mut letter: StoredMessage, retry_topic: String, group: &str) -> StoredMessage {
    let original = original_topic(&letter, group).to_owned();
    letter.properties.retain(|name, _| {
        !SPENT.contains(&name.as_str())
            && !SPENT_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
    });
    // Clients show the message under this topic.
    letter.properties.insert("RETRY_TOPIC".to_owned(), original);
    (letter.topic, letter.queue) = (retry_topic, 0);
    letter
}
