//! The transfer lock: a key that every name server holds while a topic is transferred.
//!
//! It keeps other releases from transferring the topic, and stores the transfer's plan in case the
//! journal is lost.

use midships_client_rocketmq::Request;
use midships_engine::remedy::Remedy::UndoTransfer;
use midships_engine::step::{Problem, RequestFailure};
use serde::{Deserialize, Serialize};

use super::plan::TopicTransferPlan;
use crate::steps::condition::Assessment;
use crate::steps::key_values::{delete_command, put_command};
use crate::steps::verdicts::acting;
use crate::view::ObservationReader;
use crate::vocabulary::{Command, Query};

/// The key-value namespace on the name servers that holds the transfer locks, by topic.
pub const CLAIMS: &str = "MIDSHIPS_TRANSFERS";

/// A transfer lock, as a name server stores it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub(crate) enum TransferLock {
    /// A lock that this version can read completely.
    Known(Box<TopicTransferPlan>),
    /// A lock of which only the owner can be read.
    Owned {
        /// Namespace and full name of the release.
        owner: String,
    },
}

impl TransferLock {
    /// Parses a lock. If it is unreadable, the whole text counts as its owner.
    #[must_use]
    pub(crate) fn read(text: &str) -> Self {
        serde_json::from_str(text).unwrap_or_else(|_| Self::Owned {
            owner: text.to_owned(),
        })
    }

    /// Namespace and full name of the release that moves the topic.
    #[must_use]
    pub(crate) fn owner(&self) -> &str {
        match self {
            Self::Known(transfer) => &transfer.owner,
            Self::Owned { owner } => owner,
        }
    }

    /// The problem to report when another release is transferring the topic.
    #[must_use]
    pub(crate) fn problem(&self, topic: &str, server: &str) -> Problem {
        Problem {
            object: format!("topic {topic}"),
            why: format!(
                "release {} is already transferring it: name server {server} holds the lock `{topic}` in the key-value \
                 namespace {CLAIMS}",
                self.owner()
            ),
            remedy: format!(
                "wait for that transfer to finish, or roll it back ({UndoTransfer}). If that release no longer exists, \
                 check the topic's route and delete the lock (mqadmin deleteKvConfig -s {CLAIMS} -k {topic})"
            ),
        }
    }
}

fn request() -> Request {
    Request::KeyValues {
        namespace: CLAIMS.to_owned(),
    }
}

/// The query for a name server's transfer locks.
pub(crate) fn query(server: &str) -> Query {
    Query::rocketmq(server, request())
}

pub(super) fn queries(transfer: &TopicTransferPlan) -> impl Iterator<Item = Query> {
    transfer.name_servers.iter().map(|server| query(server))
}

/// A topic's transfer lock on one name server, if any.
pub(crate) fn held(
    server: &str,
    topic: &str,
    view: ObservationReader<'_>,
) -> Result<Option<TransferLock>, RequestFailure> {
    let claims = view.key_values(server, CLAIMS)?;
    Ok(claims.get(topic).map(|text| TransferLock::read(text)))
}

/// The problem to report if another release holds the topic's lock.
pub(super) fn foreign(
    transfer: &TopicTransferPlan,
    view: ObservationReader<'_>,
) -> Result<Option<Problem>, RequestFailure> {
    for server in &transfer.name_servers {
        let claim = held(server, &transfer.topic, view)?;
        if let Some(claim) = claim.filter(|claim| claim.owner() != transfer.owner) {
            return Ok(Some(claim.problem(&transfer.topic, server)));
        }
    }
    Ok(None)
}

pub(super) fn made(transfer: &TopicTransferPlan, view: ObservationReader<'_>) -> Assessment {
    let mut commands = Vec::new();
    for server in &transfer.name_servers {
        if held(server, &transfer.topic, view)?.is_none() {
            // Serialization cannot fail for data that came from JSON. If it did, the owner's name
            // alone would still be a valid lock value.
            let value = serde_json::to_string(transfer).unwrap_or_else(|_| transfer.owner.clone());
            commands.push(put_command(server, CLAIMS, &transfer.topic, &value));
        }
    }
    Ok(acting(
        commands,
        "name servers do not have the transfer lock",
    ))
}

/// The commands that set or remove a name server key which records that the topic was made writable
/// on the source again. The key contains a colon, so it cannot collide with a topic name.
pub(super) fn mark_reopened(
    transfer: &TopicTransferPlan,
    wanted: bool,
    view: ObservationReader<'_>,
) -> Result<Vec<Command>, RequestFailure> {
    let key = format!("{}:reopened", transfer.topic);
    let mut commands = Vec::new();
    for server in &transfer.name_servers {
        match (
            wanted,
            view.key_values(server, CLAIMS)?.get(&key) == Some(&transfer.owner),
        ) {
            (true, false) => commands.push(put_command(server, CLAIMS, &key, &transfer.owner)),
            (false, true) => commands.push(delete_command(server, CLAIMS, &key)),
            _ => {}
        }
    }
    Ok(commands)
}

pub(super) fn released(transfer: &TopicTransferPlan, view: ObservationReader<'_>) -> Assessment {
    let mut commands = mark_reopened(transfer, false, view)?;
    for server in &transfer.name_servers {
        let claim = held(server, &transfer.topic, view)?;
        if claim.is_some_and(|claim| claim.owner() == transfer.owner) {
            commands.push(delete_command(server, CLAIMS, &transfer.topic));
        }
    }
    Ok(acting(
        commands,
        "name servers still have the transfer lock",
    ))
}
