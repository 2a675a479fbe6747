//! The queries and commands of a restore. They use `pods/exec`, because an empty master has no
//! running server.

use std::collections::{BTreeMap, BTreeSet};

use midships_engine::step::{RequestFailure, Responses};
use serde::{Deserialize, Serialize};

use crate::desired::Broker;

/// The replica that a master is restored from, with the end of its commit log at the time of the
/// copy.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SourceReplica {
    /// The replica to copy from.
    pub replica: Broker,
    /// Where its commit log ends.
    pub log_end: i64,
}

/// A read-only request of a restore.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub enum Query {
    /// The masters that have replicas and are not ready.
    UnreadyMasters,
    /// Where a broker's commit log ends.
    LogEnd(Broker),
    /// Whether no server has started on a broker's volume.
    IsEmpty(Broker),
    /// The parts of a broker's store: its commit log files, its index files and the consume queues of each topic.
    Parts(Broker),
    /// The store files and directories that have been completely copied from a replica to the
    /// master's staging directory.
    Staged(Broker, SourceReplica),
    /// The topics whose messages reached a replica before their configuration did.
    UnsyncedTopics(Broker),
}

/// The response to a [`Query`].
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum RestoreQueryAnswer {
    /// The response to [`Query::UnreadyMasters`].
    Unready(Vec<UnreadyMaster>),
    /// The response to [`Query::LogEnd`], in bytes.
    LogEnd(i64),
    /// The response to [`Query::IsEmpty`].
    IsEmpty(bool),
    /// The response to [`Query::Parts`] and [`Query::Staged`], as paths in the store.
    Parts(BTreeSet<String>),
    /// The response to [`Query::UnsyncedTopics`], with each topic's number of queues.
    Topics(BTreeMap<String, u32>),
    /// The response to [`Query::LogEnd`] from a broker that cannot read the end of its own log: it
    /// has diverged from its master, or replication stopped within a message.
    Unreadable {
        /// Where its commit log ends.
        log_end: i64,
        /// The number of bytes at the end of the log that the broker cannot serve.
        bytes: u64,
    },
    /// The response to [`Query::LogEnd`] from a broker that lacks older messages: its commit log
    /// starts within the retention period.
    Partial {
        /// Where its commit log starts.
        log_start: u64,
        /// Where its commit log ends.
        log_end: i64,
    },
}

/// A master that is not ready.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct UnreadyMaster {
    /// The name of its pod.
    pub pod: String,
    /// Whether its volume was created after its group.
    pub has_new_volume: bool,
}

/// A change that a restore makes. A copy may outlast its command; repeating the command then waits
/// for the same copy.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Command {
    /// Stages parts of the source's store on the master's volume, and drops what was staged from any other source.
    Copy {
        /// The master that receives the files.
        master: Broker,
        /// The replica that sends them.
        source: SourceReplica,
        /// The paths in the store.
        parts: Vec<String>,
    },
    /// Copies the replica's metadata, which is left until last because it keeps changing. Then
    /// makes the staged files the master's store, if the master has none.
    Activate {
        /// The master that receives the files.
        master: Broker,
        /// The replica that sends them.
        source: SourceReplica,
        /// The staged store files that the source replica has deleted since they were copied.
        /// Keeping them could leave a gap in the commit log.
        expired: Vec<String>,
        /// The topics to add to the copied configuration.
        topics: BTreeMap<String, u32>,
    },
    /// Restarts a replica with an empty store, if its commit log still ends at this offset.
    Clear(SourceReplica),
    /// Lets a master start empty.
    Release(Broker),
}

pub(super) type Observation = Responses<Query, RestoreQueryAnswer>;

/// Typed access to an observation.
#[derive(Clone, Copy)]
pub(super) struct RestoreObservationReader<'a>(pub &'a Observation);

impl<'a> RestoreObservationReader<'a> {
    fn read<T>(
        self,
        query: &Query,
        payload: impl FnOnce(&'a RestoreQueryAnswer) -> Option<T>,
    ) -> Result<T, RequestFailure> {
        let missing = || RequestFailure {
            object: format!("{query:?}"),
            why: "was not queried".to_owned(),
        };
        payload(
            self.0
                .answer(query)
                .ok_or_else(missing)?
                .as_ref()
                .map_err(Clone::clone)?,
        )
        .ok_or_else(missing)
    }

    pub(crate) fn unready(self) -> Result<&'a [UnreadyMaster], RequestFailure> {
        self.read(&Query::UnreadyMasters, |answer| {
            if let RestoreQueryAnswer::Unready(masters) = answer {
                Some(masters.as_slice())
            } else {
                None
            }
        })
    }

    pub(crate) fn log_end(self, broker: &Broker) -> Result<i64, RequestFailure> {
        self.read(&Query::LogEnd(broker.clone()), |answer| {
            if let RestoreQueryAnswer::LogEnd(end)
            | RestoreQueryAnswer::Partial { log_end: end, .. }
            | RestoreQueryAnswer::Unreadable { log_end: end, .. } = answer
            {
                Some(*end)
            } else {
                None
            }
        })
    }

    /// The offset at which a broker's commit log starts, or 0 if the broker has every message
    /// within the retention period.
    pub(crate) fn log_start(self, broker: &Broker) -> u64 {
        match self.0.answer(&Query::LogEnd(broker.clone())) {
            Some(Ok(RestoreQueryAnswer::Partial { log_start, .. })) => *log_start,
            _ => 0,
        }
    }

    /// How many bytes at the end of its log a broker cannot serve, if any.
    pub(crate) fn unreadable(self, broker: &Broker) -> Option<u64> {
        match self.0.answer(&Query::LogEnd(broker.clone()))? {
            Ok(RestoreQueryAnswer::Unreadable { bytes, .. }) => Some(*bytes),
            _ => None,
        }
    }

    pub(crate) fn is_empty(self, broker: &Broker) -> Result<bool, RequestFailure> {
        self.read(&Query::IsEmpty(broker.clone()), |answer| {
            if let RestoreQueryAnswer::IsEmpty(is_empty) = answer {
                Some(*is_empty)
            } else {
                None
            }
        })
    }

    pub(crate) fn parts(self, broker: &Broker) -> Result<&'a BTreeSet<String>, RequestFailure> {
        self.paths(&Query::Parts(broker.clone()))
    }

    pub(crate) fn paths(self, query: &Query) -> Result<&'a BTreeSet<String>, RequestFailure> {
        self.read(query, |answer| {
            if let RestoreQueryAnswer::Parts(parts) = answer {
                Some(parts)
            } else {
                None
            }
        })
    }

    pub(crate) fn unsynced_topics(
        self,
        broker: &Broker,
    ) -> Result<&'a BTreeMap<String, u32>, RequestFailure> {
        self.read(&Query::UnsyncedTopics(broker.clone()), |answer| {
            if let RestoreQueryAnswer::Topics(topics) = answer {
                Some(topics)
            } else {
                None
            }
        })
    }
}
