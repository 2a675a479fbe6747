//! Resends the dead letters of a consumer group to that group only, through its retry topic.
//!
//! The plan fixes the end of each queue, so a message that fails again waits for the next resend. A batch is sent before its offset is
//! committed, so an interrupted run repeats at most that batch.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::LocalBoxFuture;
use midships_answers::{Column, Problem, printable, table};
use midships_client_kubernetes::UserFacingError;
use midships_client_rocketmq::request::TOOLS_GROUP;
use midships_client_rocketmq::{
    MessageReply, MessageRequest, Request, StoredMessage, SubscriptionGroup, TopicConfiguration,
};
use midships_engine::step::Problem as Failure;
use midships_engine::task::TaskHandle;
use midships_questions_rocketmq::QueryScope;
use midships_questions_rocketmq::dead_letters::{READABLE, original_topic, parked, topic_of};
use midships_questions_rocketmq::masters::{BrokerTransport, Master, masters};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::destination::{self, ConsumerType, POP_REMEDY, pop_topic, push_topic};
use super::survey::{all_masters, unanswered};
use crate::write::Preview;

/// The number of consecutive failures after which the Job gives up. With the pauses in between, the
/// retries outlast a failover.
const ATTEMPTS: u32 = 24;
const PAUSE: Duration = Duration::from_secs(5);
/// The message properties to remove from a resent copy, because they would delay it, make it a
/// transaction, or count its earlier failures.
const STALE_PROPERTIES: [&str; 13] = [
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
const STALE_PROPERTY_PREFIXES: [&str; 2] = ["TIMER_", "__CRC32#"];

/// A planned resend of a consumer group's dead letters. It is passed to the Job as its input.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Resend {
    group: String,
    /// When the resend was planned. This distinguishes two resends of the same offsets.
    planned: String,
    /// Whether to include the dead letters that were resent before.
    is_repeat: bool,
    /// The type of the group's consumers. If `None`, a message goes to the pop retry topic for its
    /// original topic if the broker has one, and otherwise to the push retry topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    consumer_type: Option<ConsumerType>,
    queues: Vec<ResendRange>,
}

/// The offset range to resend from one dead-letter queue.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
struct ResendRange {
    broker: String,
    queue: u32,
    start: u64,
    end: u64,
    /// The retry topics that may receive the messages, shown in the preview.
    #[serde(default, rename = "retryTopics")]
    retry_topics: Vec<String>,
}

/// The state that the journal keeps for a restarted Job. The progress itself is stored on the
/// brokers, as committed offsets.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub(super) struct ResendCheckpoint {
    planned: String,
    /// The queues, as `BROKER/QUEUE`, whose offset a repeated resend has already rewound.
    rewound: BTreeSet<String>,
    /// The temporary consumer groups that this resend has created and not yet deleted, as pairs of
    /// broker and group name.
    placeholders: BTreeSet<(String, String)>,
}

/// The checkpoint, lease and logging functions that a resend needs from the Job that runs it.
pub(super) trait ResendJobContext {
    fn checkpoint(&self) -> ResendCheckpoint;
    fn save(&self, checkpoint: &ResendCheckpoint) -> Result<(), Failure>;
    /// Fails unless the Job still holds the lease.
    fn permit(&self) -> Result<(), Failure>;
    fn report(&self, text: &str);
    fn pause(&self) -> Result<(), Failure>;
}

impl ResendJobContext for TaskHandle {
    fn checkpoint(&self) -> ResendCheckpoint {
        Self::checkpoint(self).unwrap_or_default()
    }

    fn save(&self, checkpoint: &ResendCheckpoint) -> Result<(), Failure> {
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

/// The error that ended one attempt of a resend.
enum AttemptError {
    /// A broker has failed; the next attempt may succeed.
    Broker(Problem),
    Job(Failure),
}

impl From<Problem> for AttemptError {
    fn from(problem: Problem) -> Self {
        Self::Broker(problem)
    }
}

impl From<Failure> for AttemptError {
    fn from(failure: Failure) -> Self {
        Self::Job(failure)
    }
}

impl Resend {
    /// Plans the resend of the group's current dead letters. With `is_repeat`, also includes those
    /// that were resent before.
    pub fn plan<'a>(
        brokers: &'a dyn BrokerTransport,
        scope: &'a QueryScope,
        group: &'a str,
        is_repeat: bool,
    ) -> LocalBoxFuture<'a, Result<Self, UserFacingError>> {
        Self::plan_for(brokers, scope, group, is_repeat, None)
    }

    /// Like [`Self::plan`], for consumers of a given type. If `consumer_type` is `None`, it is
    /// inferred from the connected consumers and the existing retry topics.
    pub fn plan_for<'a>(
        brokers: &'a dyn BrokerTransport,
        scope: &'a QueryScope,
        group: &'a str,
        is_repeat: bool,
        consumer_type: Option<ConsumerType>,
    ) -> LocalBoxFuture<'a, Result<Self, UserFacingError>> {
        Box::pin(async move {
            let masters = all_masters(brokers, scope, group).await?;
            let mut queues = Vec::new();
            for master in &masters {
                for found in parked(master, group).await.map_err(unanswered)? {
                    let offsets = if is_repeat {
                        found.stored
                    } else {
                        found.waiting
                    };
                    if offsets.is_empty() {
                        continue;
                    }
                    if is_ordered(master, group).await.map_err(unanswered)? {
                        return Err(UserFacingError::conflict(format!(
                            "group {} consumes in order, so brokers would return a resent message to its dead letters; read them with \
                             `rocketmq dead-letters --body`, and let the application handle them",
                            printable(group)
                        )));
                    }
                    queues.push(ResendRange {
                        broker: master.name.clone(),
                        queue: found.queue,
                        start: offsets.start,
                        end: offsets.end,
                        retry_topics: Vec::new(),
                    });
                }
            }
            let mut plan = Self {
                group: group.to_owned(),
                planned: jiff::Timestamp::now().to_string(),
                is_repeat,
                consumer_type,
                queues,
            };
            plan.choose_retry_topics(&masters).await?;
            Ok(plan)
        })
    }

    async fn choose_retry_topics(&mut self, masters: &[Master<'_>]) -> Result<(), UserFacingError> {
        let group = &self.group;
        let mut found = Vec::new();
        for master in masters {
            if self.queues.iter().any(|span| span.broker == master.name) {
                let topics = destination::pop_topics(master, group).await;
                found.push((master, topics.map_err(unanswered)?));
            }
        }
        // A pop retry topic remains after its group has switched back to push consumers, so a
        // connected push consumer takes precedence.
        if self.consumer_type.is_none()
            && found.iter().any(|(_, topics)| !topics.is_empty())
            && destination::has_push_consumer(masters, group)
                .await
                .map_err(unanswered)?
        {
            self.consumer_type = Some(ConsumerType::Push);
        }
        for (master, existing) in found {
            let mut topics = match self.consumer_type {
                Some(ConsumerType::Push) => Vec::new(),
                Some(ConsumerType::Pop) => vec![pop_topic(group, "TOPIC")],
                None => existing,
            };
            if !topics.is_empty()
                && let Some(obstacle) = destination::pop_obstacle(master)
                    .await
                    .map_err(unanswered)?
            {
                return Err(UserFacingError::conflict(format!(
                    "{obstacle}; {POP_REMEDY}"
                )));
            }
            if self.consumer_type != Some(ConsumerType::Pop) {
                topics.push(push_topic(group));
            }
            for span in self
                .queues
                .iter_mut()
                .filter(|span| span.broker == master.name)
            {
                span.retry_topics = topics.iter().map(printable).collect();
            }
        }
        Ok(())
    }

    /// Excludes the dead letters that arrived after an earlier preview. `end_of` returns the end
    /// offset that the preview showed for a broker and queue ID.
    #[must_use]
    pub fn up_to(mut self, end_of: impl Fn(&str, u32) -> Option<u64>) -> Self {
        self.queues.retain_mut(|span| {
            span.end = span.end.min(end_of(&span.broker, span.queue).unwrap_or(0));
            span.start < span.end
        });
        self
    }

    /// Describes the planned resend without sending anything.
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
            .map(|span| {
                [
                    span.broker.clone(),
                    (span.end - span.start).to_string(),
                    span.retry_topics.join(", "),
                ]
            })
            .collect();
        let columns = [
            Column::Text("BROKER"),
            Column::Number("MESSAGES"),
            Column::Text("RETRY TOPICS"),
        ];
        let text = format!(
            "{}\n{}",
            table(columns, &rows),
            destination::explanation(&self.group, self.consumer_type)
        );
        Preview::new("ResendDeadLetters", count, summary)
            .with(text, json!({"group": self.group, "queues": self.queues}))
    }

    /// Resends the dead letters from within a Job, and returns a summary.
    pub fn run<'a>(
        &'a self,
        brokers: &'a dyn BrokerTransport,
        scope: &'a QueryScope,
        control: &'a TaskHandle,
    ) -> LocalBoxFuture<'a, Result<String, Failure>> {
        Box::pin(self.run_in(brokers, scope, control))
    }

    pub(super) async fn run_in(
        &self,
        brokers: &dyn BrokerTransport,
        scope: &QueryScope,
        job: &dyn ResendJobContext,
    ) -> Result<String, Failure> {
        let mut run = ResendRun {
            resend: self,
            job,
            checkpoint: job.checkpoint(),
            sent: 0,
            expired: BTreeMap::new(),
            prepared: BTreeSet::new(),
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
                Err(AttemptError::Job(failure)) => return Err(failure),
                Err(AttemptError::Broker(problem)) => problem,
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
    // Not every client responds to this request, so without a response, assume that the group does
    // not consume in order. A wrong guess loses nothing: at worst, the broker turns a resent message
    // into a dead letter again.
    let reply = master
        .call_for_messages(MessageRequest::IsOrdered {
            group: group.to_owned(),
            client,
        })
        .await;
    Ok(reply == Ok(MessageReply::IsOrdered(true)))
}

struct ResendRun<'a> {
    resend: &'a Resend,
    job: &'a dyn ResendJobContext,
    checkpoint: ResendCheckpoint,
    /// How many messages this pod has sent and committed.
    sent: u64,
    /// How many dead letters have expired since the plan was made, by index into the plan's
    /// `queues`.
    expired: BTreeMap<usize, u64>,
    /// The pop retry topics that are ready for messages, as pairs of broker and topic name.
    prepared: BTreeSet<(String, String)>,
}

impl ResendRun<'_> {
    async fn attempt(
        &mut self,
        brokers: &dyn BrokerTransport,
        scope: &QueryScope,
    ) -> Result<String, AttemptError> {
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
        span: &ResendRange,
    ) -> Result<(), AttemptError> {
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
                    .call_for_messages(MessageRequest::Send(Box::new(retry_message(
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

    /// Chooses the retry topic for a dead letter, so that only this group receives it. Pop
    /// consumers have one retry topic per original topic.
    async fn retry_topic(
        &mut self,
        master: &Master<'_>,
        groups: &mut BTreeMap<String, SubscriptionGroup>,
        letter: &StoredMessage,
    ) -> Result<String, AttemptError> {
        let (group, original) = (
            &self.resend.group,
            original_topic(letter, &self.resend.group),
        );
        if self.resend.consumer_type == Some(ConsumerType::Push) {
            return Ok(push_topic(group));
        }
        // Brokers accept a message for a pop retry topic only if the group `GROUP_TOPIC` exists.
        let name = format!("{group}_{original}");
        let (topic, placeholder) = (
            pop_topic(group, original),
            (master.name.clone(), name.clone()),
        );
        let is_foreign =
            groups.contains_key(&name) && !self.checkpoint.placeholders.contains(&placeholder);
        let is_popped = self.resend.consumer_type == Some(ConsumerType::Pop)
            || destination::has_newer_pop_topic(master, group, original);
        if is_foreign && (is_popped || letter.property("RETRY_TOPIC") == topic) {
            let why =
                format!("group {name} shares its retry topic, and would receive the messages too");
            return Err(Failure::new(
                format!("group {group}"),
                why,
                "delete that group if it is unused, and resend again; if this group has push consumers, pass --consumer-type push",
            )
            .into());
        }
        if !is_popped && (is_foreign || !master.topics.contains_key(&topic)) {
            return Ok(push_topic(group));
        }
        self.prepare(master, &topic).await?;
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
        Ok(topic)
    }

    /// Ensures that pop consumers will read a retry topic from its first message, as a broker does before its own first retry.
    async fn prepare(&mut self, master: &Master<'_>, topic: &str) -> Result<(), AttemptError> {
        let key = (master.name.clone(), topic.to_owned());
        if self.prepared.contains(&key) {
            return Ok(());
        }
        if let Some(Problem { object, why, .. }) = destination::pop_obstacle(master).await? {
            return Err(Failure::new(object, why, POP_REMEDY).into());
        }
        self.job.permit()?;
        if !master.topics.contains_key(topic) {
            let create = Request::PutTopic {
                configuration: TopicConfiguration::plain(topic, 1),
                without_attributes: BTreeSet::new(),
            };
            master.call(create).await?;
        }
        if master.offset(&self.resend.group, topic, 0).is_none() {
            let commit = Request::PutConsumerOffset {
                group: self.resend.group.clone(),
                topic: topic.to_owned(),
                queue: 0,
                offset: 0,
            };
            master.call(commit).await?;
        }
        self.prepared.insert(key);
        Ok(())
    }
}

/// Converts a dead letter into a new message for a retry topic. The copy keeps its ID, keys, tag
/// and user properties.
fn retry_message(mut letter: StoredMessage, retry_topic: String, group: &str) -> StoredMessage {
    let original = original_topic(&letter, group).to_owned();
    letter.properties.retain(|name, _| {
        !STALE_PROPERTIES.contains(&name.as_str())
            && !STALE_PROPERTY_PREFIXES
                .iter()
                .any(|prefix| name.starts_with(prefix))
    });
    // Clients report `RETRY_TOPIC` to the application as the message's topic.
    letter.properties.insert("RETRY_TOPIC".to_owned(), original);
    (letter.topic, letter.queue) = (retry_topic, 0);
    letter
}
