//! A topic transfer with its steps and their limits, as stored in the release's journal and in the
//! transfer lock on the name servers.

use std::collections::BTreeSet;

use midships_client_rocketmq::{ProductVersion, SubscriptionGroup, TopicConfiguration};
use midships_engine::step::Limits;
use midships_model::rocketmq_topic_transfer::MessagePolicies;
use serde::{Deserialize, Serialize};

use crate::desired::Broker;
use crate::steps::turning::SETTLE_SECONDS;
use crate::steps::verdicts::BATCH;

/// The attempts that a step gets in addition to those for its batches of commands.
const ATTEMPTS: usize = 20;

/// The timeout of a step that waits only for servers, in seconds.
const PROMPT_SECONDS: u64 = 300;

/// The clients' heartbeat interval, in seconds (`heartbeatBrokerInterval` in RocketMQ's clients).
const HEARTBEAT_SECONDS: u64 = 30;

/// The poll interval of steps that wait for consumers, in milliseconds.
const SLOW_POLL: u64 = 5_000;

/// A topic transfer between broker groups, with the state found during planning.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct TopicTransferPlan {
    /// The topic's name.
    pub topic: String,
    /// The namespace and full name of the release that runs the transfer.
    pub owner: String,
    /// The masters that the topic leaves.
    pub source: Vec<Broker>,
    /// The masters that receive the topic.
    pub target: Vec<Broker>,
    /// All other masters that the name servers list.
    pub others: Vec<Broker>,
    /// All name servers that any of these brokers uses.
    pub name_servers: Vec<String>,
    /// The topic's configuration on the source.
    pub configuration: TopicConfiguration,
    /// The lowest version of the source's masters.
    pub version: ProductVersion,
    /// The group names of the target's masters that did not have the topic.
    pub new_at: BTreeSet<String>,
    /// The group names of the masters, on both sides, that had `autoCreateSubscriptionGroup`
    /// enabled.
    pub makes_groups: BTreeSet<String>,
    /// The subscription groups that consume the topic.
    pub groups: Vec<TransferredConsumerGroup>,
    /// The topic's queue list in `ORDER_TOPIC_CONFIG`, if it is an ordered topic.
    pub entry: Option<OrderEntryStages>,
    /// The policies for delayed, transactional, retry and dead-letter messages.
    pub messages: MessagePolicies,
    /// The interval at which clients refresh their routes, in seconds.
    pub route_refresh_seconds: u64,
    /// How long consumers may take to drain the topic, in seconds.
    pub drain_seconds: u64,
    /// The policy for messages that no consumer is reading.
    #[serde(default)]
    pub unread: UnreadMessagePolicy,
    /// Whether the user has confirmed that the target accepts the topic's clients.
    #[serde(default)]
    pub clients_have_access: bool,
}

/// The policy for messages that no consumer is reading.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UnreadMessagePolicy {
    /// Unread messages block the transfer.
    #[default]
    Block,
    /// Unread messages stay readable on the source. Known consumer groups must still catch up.
    Keep,
    /// Unread messages are deleted. Only connected consumers must catch up.
    Discard,
}

/// A subscription group that consumes the topic, as it was found at the source.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct TransferredConsumerGroup {
    /// The group's configuration on the source.
    pub configuration: SubscriptionGroup,
    /// The target's masters that did not have this subscription group.
    pub new_at: BTreeSet<String>,
    /// Its retry topic, if it has one.
    pub retry: Option<TopicConfiguration>,
    /// The target's masters that did not have the group's retry topic.
    pub retry_new_at: BTreeSet<String>,
}

impl TransferredConsumerGroup {
    pub(super) fn name(&self) -> &str {
        &self.configuration.name
    }
}

/// An ordered topic's queue list (its `ORDER_TOPIC_CONFIG` entry) at each stage of a transfer.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct OrderEntryStages {
    /// The topic's queue list before the transfer.
    pub previous: String,
    /// The topic's queue list during the transfer, with both the source and the target broker
    /// groups.
    pub both: String,
    /// The topic's final queue list, with the target broker groups and without the source ones.
    pub wanted: String,
}

/// A part of a transfer: a condition that one step establishes.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TransferStepKind {
    /// Every name server has the transfer lock.
    TopicClaimed,
    /// The target has the subscription groups.
    GroupsInTarget,
    /// The topic exists and is writable on the target.
    TopicInTarget,
    /// The topic is read-only on the source, and no more messages arrive there.
    SourceClosed,
    /// The source has no undelivered messages of the topic.
    SourceDrained,
    /// The source does not have the topic.
    TopicDeleted,
    /// The subscription groups that no other topic uses are deleted from the source.
    GroupsDeleted,
    /// The target has the retry topics.
    RetryTopicsInTarget,
    /// No name server has the transfer lock.
    ClaimReleased,
}

impl TransferStepKind {
    /// All parts of a transfer, in order. With `keeps_source`, the deletions are omitted.
    pub(crate) fn all(keeps_source: bool) -> impl Iterator<Item = Self> {
        let all = [
            Self::TopicClaimed,
            Self::GroupsInTarget,
            Self::TopicInTarget,
            Self::SourceClosed,
            Self::SourceDrained,
            Self::TopicDeleted,
            Self::GroupsDeleted,
            Self::RetryTopicsInTarget,
            Self::ClaimReleased,
        ];
        let removes = |part: &Self| matches!(part, Self::TopicDeleted | Self::GroupsDeleted);
        all.into_iter()
            .filter(move |part| !(keeps_source && removes(part)))
    }

    /// The name of the condition.
    #[must_use]
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::TopicClaimed => "topic_claimed",
            Self::GroupsInTarget => "groups_in_target",
            Self::TopicInTarget => "topic_in_target",
            Self::SourceClosed => "source_closed",
            Self::SourceDrained => "source_drained",
            Self::TopicDeleted => "topic_deleted",
            Self::GroupsDeleted => "groups_deleted",
            Self::RetryTopicsInTarget => "retry_topics_in_target",
            Self::ClaimReleased => "claim_released",
        }
    }

    /// Whether the transfer can still be rolled back once this part has started.
    #[must_use]
    pub(crate) fn undoable(self) -> bool {
        !matches!(
            self,
            Self::TopicDeleted | Self::GroupsDeleted | Self::ClaimReleased
        )
    }

    /// Whether the target must have the topic's users. That is checked again until the source is deleted, because users can be added.
    pub(super) fn needs_users(self) -> bool {
        matches!(
            self,
            Self::GroupsInTarget | Self::TopicInTarget | Self::SourceClosed | Self::SourceDrained
        )
    }

    pub(super) fn limits(self, transfer: &TopicTransferPlan) -> Limits {
        let turning = 3 * transfer.turn_seconds();
        let seconds = match self {
            Self::TopicClaimed | Self::RetryTopicsInTarget | Self::ClaimReleased => PROMPT_SECONDS,
            Self::GroupsInTarget | Self::GroupsDeleted => {
                PROMPT_SECONDS + 3 * transfer.leave_seconds()
            }
            // Whether they run or are undone, these steps may have to wait until the source or the
            // target is drained.
            Self::TopicInTarget | Self::SourceClosed | Self::TopicDeleted => {
                PROMPT_SECONDS + turning + transfer.drain_seconds
            }
            Self::SourceDrained => transfer.drain_seconds,
        };
        let waits = matches!(
            self,
            Self::GroupsInTarget
                | Self::TopicInTarget
                | Self::SourceClosed
                | Self::SourceDrained
                | Self::GroupsDeleted
        );
        let usual = Limits::default();
        Limits {
            seconds,
            attempts: transfer.attempts(self.undoable()),
            rounds: 6,
            poll_milliseconds: if waits {
                SLOW_POLL
            } else {
                usual.poll_milliseconds
            },
            ..usual
        }
    }
}

impl TopicTransferPlan {
    /// The time until every client has refreshed its routes and finished its in-flight requests.
    fn turn_seconds(&self) -> u64 {
        self.route_refresh_seconds + SETTLE_SECONDS
    }

    /// The time until consumers stop sending heartbeats to a broker that is in no route. A consumer
    /// refreshes its routes, then drops the broker at its next heartbeat.
    pub(super) fn leave_seconds(&self) -> u64 {
        2 * self.route_refresh_seconds + HEARTBEAT_SECONDS + SETTLE_SECONDS
    }

    /// How long a read-only queue must not grow before producers count as having left it: two route
    /// refreshes, and at least `turn_seconds`.
    pub(super) fn still_seconds(&self) -> u64 {
        (2 * self.route_refresh_seconds).max(self.turn_seconds())
    }

    /// The attempt limit of a step. For a step that cannot be undone, it is high enough to retry
    /// until the timeout.
    fn attempts(&self, undoable: bool) -> u32 {
        let queues = self
            .configuration
            .read_queues
            .max(self.configuration.write_queues);
        let queues = usize::try_from(queues).unwrap_or_default();
        let offsets = queues * self.groups.len() * self.target.len();
        let attempts = if undoable { ATTEMPTS } else { 600 };
        u32::try_from(attempts + offsets / BATCH).unwrap_or(u32::MAX)
    }

    pub(super) fn new_masters(&self) -> Vec<&Broker> {
        let target = self.target.iter();
        target
            .filter(|master| self.new_at.contains(&master.name))
            .collect()
    }

    pub(super) fn all_masters(&self) -> impl Iterator<Item = &Broker> {
        self.source.iter().chain(&self.target).chain(&self.others)
    }

    pub(super) fn closed_permission(&self) -> u32 {
        self.configuration.permission & !TopicConfiguration::WRITE
    }

    /// Replaces the route refresh interval and the drain timeout. A resumed transfer takes both
    /// from the current values instead of its stored plan.
    #[must_use]
    pub(crate) fn with_budgets(mut self, route_refresh_seconds: u64, drain_seconds: u64) -> Self {
        self.route_refresh_seconds = route_refresh_seconds;
        self.drain_seconds = drain_seconds;
        self
    }
}
