//! The master of each broker group, with the requests that the message commands share.

use std::collections::BTreeMap;
use std::ops::Range;

use futures::future::{LocalBoxFuture, join_all};
use midships_answers::Problem;
use midships_client_rocketmq::message_requests::MOST_BY_KEY;
use midships_client_rocketmq::{
    Answer, CallError, Client, ConsumerOffsets, MessageReply, MessageRequest, ProductVersion,
    Reply, Request, StoredMessage, SubscriptionGroup, TopicConfiguration,
};

use crate::QueryScope;
use crate::ask::{AdminTransport, QuerySession, mismatched_response};
use crate::landscape::Topology;

/// The transport to name servers and brokers, for queries that also read messages.
pub trait BrokerTransport {
    /// Sends a request once.
    fn request<'a>(
        &'a self,
        address: &'a str,
        request: &'a Request,
    ) -> LocalBoxFuture<'a, Result<Answer, CallError>>;

    /// The expected number of broker groups. Name servers drop a group that is down, so their list alone cannot reveal it.
    fn groups(&self) -> usize {
        1
    }

    /// Sends a request about messages once.
    fn request_messages<'a>(
        &'a self,
        address: &'a str,
        request: &'a MessageRequest,
    ) -> LocalBoxFuture<'a, Result<MessageReply, CallError>>;
}

impl BrokerTransport for Client {
    fn request<'a>(
        &'a self,
        address: &'a str,
        request: &'a Request,
    ) -> LocalBoxFuture<'a, Result<Answer, CallError>> {
        Box::pin(self.call(address, request))
    }

    fn request_messages<'a>(
        &'a self,
        address: &'a str,
        request: &'a MessageRequest,
    ) -> LocalBoxFuture<'a, Result<MessageReply, CallError>> {
        Box::pin(self.call_for_messages(address, request))
    }
}

impl AdminTransport for &dyn BrokerTransport {
    async fn call(&self, address: &str, request: &Request) -> Result<Answer, CallError> {
        self.request(address, request).await
    }
}

/// The master of a broker group, with its topics and consumer offsets as of its discovery.
pub struct Master<'a> {
    brokers: &'a dyn BrokerTransport,
    version: ProductVersion,
    /// The broker name.
    pub name: String,
    /// The master's address, as `host:port`.
    pub address: String,
    /// Its topics, by name.
    pub topics: BTreeMap<String, TopicConfiguration>,
    /// The offsets of its consumer groups.
    pub offsets: ConsumerOffsets,
}

/// Finds the masters of the brokers that `scope` selects. Each broker group without a responding
/// master is reported as a problem.
pub fn masters<'a>(
    brokers: &'a dyn BrokerTransport,
    scope: &'a QueryScope,
) -> LocalBoxFuture<'a, (Vec<Master<'a>>, Vec<Problem>)> {
    Box::pin(async move {
        let mut landscape = Topology::ask(&QuerySession::new(&brokers), scope).await;
        // Ignore unreachable name servers, as long as one name server lists the brokers.
        let mut problems: Vec<_> = landscape
            .problems
            .iter()
            .filter(|_| landscape.brokers.is_empty())
            .cloned()
            .collect();
        let sources = landscape.sources();
        if problems.is_empty() && sources.len() < brokers.groups() {
            let why = format!(
                "list only {} of {} broker groups",
                sources.len(),
                brokers.groups()
            );
            problems.push(Problem::new("the name servers", why));
        }
        let found = join_all(sources.into_iter().map(async |broker| {
            if broker.id != 0 {
                return Err(Problem::new(broker.name, "has no registered master"));
            }
            let call = async |request| {
                let answer = brokers.request(&broker.address, &request).await;
                answer.map_err(|error| problem(&broker.name, &broker.address, &error))
            };
            let (topics, offsets) = futures::try_join!(
                call(Request::TopicConfigurations),
                call(Request::ConsumerOffsets)
            )?;
            let version = topics.version;
            let (Reply::TopicConfigurations(topics), Reply::ConsumerOffsets(offsets)) =
                (topics.reply, offsets.reply)
            else {
                return Err(mismatched_response(&broker.name));
            };
            Ok(Master {
                brokers,
                version,
                name: broker.name,
                address: broker.address,
                topics: topics.topics,
                offsets,
            })
        }));
        let found = found
            .await
            .into_iter()
            .filter_map(|master| master.map_err(|problem| problems.push(problem)).ok());
        (found.collect(), problems)
    })
}

#[allow(
    clippy::missing_errors_doc,
    reason = "each method fails when its request does"
)]
impl Master<'_> {
    /// Sends an admin request to this master, and converts a failure to a problem.
    pub async fn call(&self, request: Request) -> Result<Reply, Problem> {
        let answer = self.brokers.request(&self.address, &request).await;
        answer
            .map(|answer| answer.reply)
            .map_err(|error| problem(&self.name, &self.address, &error))
    }

    /// Sends a [`MessageRequest`] to this master, and converts a failure to a problem.
    pub async fn call_for_messages(
        &self,
        request: MessageRequest,
    ) -> Result<MessageReply, Problem> {
        let reply = self.brokers.request_messages(&self.address, &request).await;
        reply.map_err(|error| problem(&self.name, &self.address, &error))
    }

    /// The messages that a request returns.
    pub(crate) async fn messages(
        &self,
        request: MessageRequest,
    ) -> Result<Vec<StoredMessage>, Problem> {
        match self.call_for_messages(request).await? {
            MessageReply::Messages(messages) => Ok(messages),
            _ => Err(mismatched_response(&self.name)),
        }
    }

    /// Looks up a key in the broker's index, within a range of store times. Also returns whether more messages may match.
    pub(crate) async fn lookup(
        &self,
        topic: &str,
        key: &str,
        times: &Range<i64>,
    ) -> Result<(Vec<StoredMessage>, bool), Problem> {
        let query = async |count| {
            // Widen the range by a second on each side, because the broker's index stores times in
            // seconds.
            let (since, until) = (
                times.start.saturating_sub(1_000).max(0),
                times.end.saturating_add(1_000),
            );
            let found = self
                .messages(MessageRequest::Query {
                    topic: topic.to_owned(),
                    key: key.to_owned(),
                    since,
                    until,
                    count,
                })
                .await?;
            let is_cut_off = found.len() >= count;
            Ok((found, is_cut_off))
        };
        match query(MOST_BY_KEY).await {
            // On RocketMQ 4, retry with a single message. With TLS, it never finishes a response with several messages
            // (`FileRegionEncoder` miscounts the bytes).
            Err(_) if self.version < ProductVersion::FIRST_OF_FIVE => query(1).await,
            found => found,
        }
    }

    /// The range of stored offsets in each queue of a topic. The map is empty if the broker lacks the topic.
    pub async fn queues(&self, topic: &str) -> Result<BTreeMap<u32, Range<u64>>, Problem> {
        if !self.topics.contains_key(topic) {
            return Ok(BTreeMap::new());
        }
        let Reply::TopicStatistics(statistics) = self
            .call(Request::TopicStatistics {
                topic: topic.to_owned(),
            })
            .await?
        else {
            return Err(mismatched_response(&self.name));
        };
        let offset = |number: i64| number.try_into().unwrap_or(0);
        let queues = statistics.queues.iter();
        Ok(queues
            .map(|queue| {
                (
                    queue.queue,
                    offset(queue.minimum_offset)..offset(queue.maximum_offset),
                )
            })
            .collect())
    }

    /// The configuration of its consumer groups, by name.
    pub async fn groups(&self) -> Result<BTreeMap<String, SubscriptionGroup>, Problem> {
        match self.call(Request::SubscriptionGroups).await? {
            Reply::SubscriptionGroups(found) => Ok(found.groups),
            _ => Err(mismatched_response(&self.name)),
        }
    }

    /// Its settings, by name.
    pub async fn configuration(&self) -> Result<BTreeMap<String, String>, Problem> {
        match self.call(Request::BrokerConfiguration).await? {
            Reply::Configuration(settings) => Ok(settings),
            _ => Err(mismatched_response(&self.name)),
        }
    }

    /// The IDs of a group's connected clients.
    pub async fn clients(&self, group: &str) -> Result<Vec<String>, Problem> {
        match self
            .call(Request::ConsumerConnections {
                group: group.to_owned(),
            })
            .await?
        {
            Reply::ConsumerConnections(found) => Ok(found
                .into_iter()
                .flat_map(|found| found.clients)
                .map(|client| client.id)
                .collect()),
            _ => Err(mismatched_response(&self.name)),
        }
    }

    /// The offset that a group had committed when the master was found.
    #[must_use]
    pub fn offset(&self, group: &str, topic: &str, queue: u32) -> Option<u64> {
        self.offsets.offset(group, topic, queue)?.try_into().ok()
    }

    /// Pulls the first messages of a non-empty offset range of a queue: at least one, and at most
    /// 32.
    pub async fn pull(
        &self,
        topic: &str,
        queue: u32,
        offsets: &Range<u64>,
    ) -> Result<Vec<StoredMessage>, Problem> {
        let (offset, count) = (
            offsets.start,
            offsets.end.saturating_sub(offsets.start).min(32),
        );
        let mut messages = self
            .messages(MessageRequest::Pull {
                topic: topic.to_owned(),
                queue,
                offset,
                count,
            })
            .await?;
        messages.retain(|message| offsets.contains(&message.offset));
        if messages.is_empty() {
            let why = format!(
                "no longer has offset {offset} of queue {queue} of topic {topic}; it may have just expired"
            );
            return Err(Problem::new(&self.name, why));
        }
        Ok(messages)
    }

    /// Reads the first `limit` messages in an offset range of a queue, and passes each to `take`.
    pub(crate) async fn read(
        &self,
        topic: &str,
        queue: u32,
        mut offsets: Range<u64>,
        limit: u64,
        mut take: impl FnMut(StoredMessage),
    ) -> Result<(), Problem> {
        offsets.end = offsets.end.min(offsets.start.saturating_add(limit));
        while !offsets.is_empty() {
            for message in self.pull(topic, queue, &offsets).await? {
                offsets.start = message.offset + 1;
                take(message);
            }
        }
        Ok(())
    }

    /// The offset of the first message that was stored at `time` or later, or the end of `offsets`.
    ///
    /// The broker's own search is only a starting point: it may return an earlier message, or any message of the same millisecond.
    pub async fn first_at(
        &self,
        topic: &str,
        queue: u32,
        mut offsets: Range<u64>,
        time: i64,
    ) -> Result<u64, Problem> {
        if offsets.is_empty() {
            return Ok(offsets.end);
        }
        let MessageReply::Offset(near) = self
            .call_for_messages(MessageRequest::Search {
                topic: topic.to_owned(),
                queue,
                time,
            })
            .await?
        else {
            return Err(mismatched_response(&self.name));
        };
        let mut guesses = [near, near.saturating_sub(1), near.saturating_add(1)].into_iter();
        while !offsets.is_empty() {
            let probe = guesses
                .find(|guess| offsets.contains(guess))
                .unwrap_or(offsets.start.midpoint(offsets.end));
            let found = self.pull(topic, queue, &(probe..probe + 1)).await?;
            if found.iter().all(|message| message.stored < time) {
                offsets.start = probe + 1;
            } else {
                offsets.end = probe;
            }
        }
        Ok(offsets.start)
    }
}

fn problem(name: &str, address: &str, error: &CallError) -> Problem {
    Problem::new(name, error.after_address(address))
}
