//! A transfer as the journal and the lock store it, with its parts and their limits.

use std::collections::BTreeSet;

use midships_client_rocketmq::{ProductVersion, SubscriptionGroup, TopicConfiguration};
use midships_engine::step::Limits;
use midships_model::rocketmq_topic_transfer::Messages;
use serde::{Deserialize, Serialize};

use crate::desired::Broker;
use crate::steps::turning::SETTLE_SECONDS;
use crate::steps::verdicts::BATCH;

/// How many attempts a step has beside those that its batches of commands need.
const ATTEMPTS: usize = 20;

/// How long a step may take that waits for nobody but servers, in seconds.
const PROMPT_SECONDS: u64 = 300;

/// How often clients say that they live, in seconds (`heartbeatBrokerInterval` of the product's clients).
const HEARTBEAT_SECONDS: u64 = 30;

/// How long a step pauses between two looks while consumers are at work, in milliseconds.
const SLOW_POLL: u64 = 5_000;

/// A topic that goes from some groups of brokers to others, as it was found.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Transfer {
    /// The topic.
    pub topic: String,
    /// Who moves it: namespace and full name of a release.
    pub owner: String,
    /// The masters that have it.
    pub source: Vec<Broker>,
    /// The masters that get it.
    pub target: Vec<Broker>,
    /// All other masters that the name servers list.
    pub others: Vec<Broker>,
    /// All name servers that any of these brokers uses.
    pub name_servers: Vec<String>,
    /// What the topic is like at the source.
    pub configuration: TopicConfiguration,
    /// The lowest version of the source's masters.
    pub version: ProductVersion,
    /// The target's masters that did not have it, by the names of their groups.
    pub new_at: BTreeSet<String>,
    /// The masters of both sides that make a group when a consumer comes with one that they do not know, by the names of
    /// their groups.
    pub makes_groups: BTreeSet<String>,
    /// Who consumes it.
    pub groups: Vec<MovedGroup>,
    /// Its entry in the order configuration, where it has one.
    pub entry: Option<MovedEntry>,
    /// What is done about messages of special kinds.
    pub messages: Messages,
    /// How often clients look at the routes, in seconds.
    pub route_refresh_seconds: u64,
    /// How long consumers may take, in seconds.
    pub drain_seconds: u64,
    /// What happens to messages that no consumer is reading.
    #[serde(default)]
    pub unread: Unread,
}

/// What happens to messages that no consumer is reading.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Unread {
    /// They block the transfer.
    #[default]
    Block,
    /// They stay readable on the source. Known consumer groups must still catch up.
    Keep,
    /// They are deleted. Only connected consumers must catch up.
    Discard,
}

/// A subscription group that consumes the topic, as it was found at the source.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct MovedGroup {
    /// What it is like.
    pub configuration: SubscriptionGroup,
    /// The target's masters that did not have it.
    pub new_at: BTreeSet<String>,
    /// Its topic of messages that are tried again, where it has one.
    pub retry: Option<TopicConfiguration>,
    /// The target's masters that did not have that topic.
    pub retry_new_at: BTreeSet<String>,
}

impl MovedGroup {
    pub(super) fn name(&self) -> &str {
        &self.configuration.name
    }
}

/// An entry of the order configuration on its way.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct MovedEntry {
    /// What it was.
    pub previous: String,
    /// The same with the target.
    pub both: String,
    /// The same with the target and without the source.
    pub wanted: String,
}

/// A part of a transfer: a condition that one step establishes.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TransferPart {
    /// Every name server has the claim.
    TopicClaimed,
    /// The target has the groups.
    GroupsInTarget,
    /// The target has the topic and takes messages of it.
    TopicInTarget,
    /// The source is closed for the topic, and nothing arrives there any more.
    SourceClosed,
    /// Nothing is left at the source.
    SourceDrained,
    /// The source does not have the topic.
    TopicDeleted,
    /// The source does not have the groups that nothing else uses there.
    GroupsDeleted,
    /// The target has the topics of messages that are tried again.
    RetryTopicsInTarget,
    /// No name server has the claim.
    ClaimReleased,
}

impl TransferPart {
    /// All parts of a transfer, in their order; without those that remove the topic where the source keeps it.
    pub fn all(keeps_source: bool) -> impl Iterator<Item = Self> {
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
    pub fn name(self) -> &'static str {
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

    /// Whether a transfer can still be taken back once this has begun.
    #[must_use]
    pub fn undoable(self) -> bool {
        !matches!(
            self,
            Self::TopicDeleted | Self::GroupsDeleted | Self::ClaimReleased
        )
    }

    pub(super) fn limits(self, transfer: &Transfer) -> Limits {
        let turning = 3 * transfer.turn_seconds();
        let seconds = match self {
            Self::TopicClaimed | Self::RetryTopicsInTarget | Self::ClaimReleased => PROMPT_SECONDS,
            Self::GroupsInTarget | Self::GroupsDeleted => {
                PROMPT_SECONDS + 3 * transfer.leave_seconds()
            }
            // Consumers have to get what lies at one side, doing or undoing.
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

impl Transfer {
    /// How long it takes until every client has looked at the routes and ended what it was in the middle of.
    fn turn_seconds(&self) -> u64 {
        self.route_refresh_seconds + SETTLE_SECONDS
    }

    /// How long it takes until no consumer says any more that it lives to a broker that no route names: it looks at the
    /// routes, and drops the broker when it says so next.
    pub(super) fn leave_seconds(&self) -> u64 {
        2 * self.route_refresh_seconds + HEARTBEAT_SECONDS + SETTLE_SECONDS
    }

    /// For how long a closed queue must not have grown: two looks of clients at the routes, and no less than one with its end.
    pub(super) fn still_seconds(&self) -> u64 {
        (2 * self.route_refresh_seconds).max(self.turn_seconds())
    }

    /// How many attempts a step has. Past the point of no return it is tried until its time is over.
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

    /// The same with other budgets, which a plan takes from whoever makes it.
    #[must_use]
    pub fn with_budgets(mut self, route_refresh_seconds: u64, drain_seconds: u64) -> Self {
        self.route_refresh_seconds = route_refresh_seconds;
        self.drain_seconds = drain_seconds;
        self
    }
}
