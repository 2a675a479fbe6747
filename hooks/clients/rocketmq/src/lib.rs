//! A native admin client for RocketMQ's remoting protocol. It works with name servers, brokers and
//! controllers.
//!
//! The crate has three layers, and each can be used alone:
//!
//! - [`Frame`] is the wire format.
//! - [`encode`] turns a [`Request`] into a frame, and [`decode`] turns a frame into an [`Answer`].
//!   Neither does any I/O.
//! - [`Client`] sends frames over TCP, with a deadline and optional TLS and ACL signatures.
//!
//! Start with [`Request`], which lists the admin requests, and [`Client::call`]. [`MessageRequest`]
//! finds and resends stored messages, and [`follower`] streams a broker's commit log.

pub mod accounts;
pub mod answer;
pub mod client;
pub mod commit_log;
pub mod connections;
pub mod credentials;
mod decoding;
pub mod election;
pub mod fastjson;
pub mod follower;
pub mod frame;
mod message;
pub mod message_requests;
mod metadata;
mod node;
pub mod offsets;
pub mod properties;
pub mod recording;
pub mod replication;
pub mod request;
pub mod settings;
mod store_reports;
pub mod system;
pub mod timers;
pub mod tls;
pub mod topic_list;
pub mod version;

pub use answer::{
    Answer, BrokerGroup, ClusterInfo, DataVersion, DecodeError, Message, Reply, SubscriptionGroup,
    SubscriptionGroups, TopicConfiguration, TopicConfigurations, TopicQueueSettings, TopicRoute,
    decode,
};
pub use client::{CallError, Client, Timeouts, is_address};
pub use connections::{ClientConnection, ConsumerConnections};
pub use credentials::Credentials;
pub use election::{Elections, MasterElectionState, RegisteredBroker};
pub use frame::{Frame, FrameError};
pub use message::StoredMessage;
pub use message_requests::{MessageReply, MessageRequest};
pub use offsets::{
    ConsumeStatistics, ConsumerOffsets, DelayOffsets, QueueOffsetRange, QueueProgress,
    TopicStatistics,
};
pub use recording::RecordedExchange;
pub use replication::{ReplicaConnection, ReplicationStatus};
pub use request::{Request, encode};
pub use timers::{TimerMessageCount, TimerMetrics};
pub use tls::{TlsError, TlsSettings, TrustedCas};
pub use version::ProductVersion;
