//! The journaled steps of a restore.

use midships_engine::remedy::Remedy::Reapply;
use midships_engine::step::{Direction, Limits, Problem, RequestFailure, Responses, Step, Verdict};
use midships_operations_workloads::verdict::{act, remembering};
use serde::{Deserialize, Serialize};

use super::vocabulary::{
    Command, Observation, Query, RestoreObservationReader, RestoreQueryAnswer, SourceReplica,
};
use crate::desired::Broker;

/// The maximum number of topics whose consume queues one copy command transfers. Commit log and
/// index files are large, and are copied one at a time.
const TOPICS_PER_COPY: usize = 200;
/// The timeout of a store copy, in seconds. It is so long that in practice the Job's deadline
/// applies.
pub(crate) const COPY_SECONDS: u64 = 24 * 3600;
/// How long a pod may be unavailable during a copy. Kubernetes restarts a container within five minutes.
const SILENCE_MILLISECONDS: i64 = 15 * 60 * 1000;
const SILENT_SINCE: &str = "silentSince";

/// A condition that a restore establishes.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(
    tag = "step",
    rename_all = "snake_case",
    rename_all_fields = "camelCase"
)]
pub enum RestoreStep {
    /// The master's store is a copy of a replica's.
    StoreCopied {
        /// The empty master.
        master: Broker,
        /// The most advanced replica.
        source: SourceReplica,
    },
    /// A replica has deleted its messages, as `brokers.discardUnreadMessages` demands.
    ReplicaCleared {
        /// The empty master.
        master: Broker,
        /// The replica to clear.
        replica: Broker,
    },
    /// The master may start empty instead of waiting for a restore, because the user has accepted
    /// the loss with `brokers.discardUnreadMessages`.
    MasterReleased {
        /// The empty master.
        master: Broker,
    },
    /// The master has loaded its store.
    MasterStarted {
        /// The restored master.
        master: Broker,
        /// The least offset at which its commit log must end.
        log_end: i64,
        /// The timeout for the start, in seconds.
        seconds: u64,
    },
}

type Assessment = Result<Verdict<Command>, RequestFailure>;

/// The first batch of missing store files or directories: as many as one copy command transfers.
pub(crate) fn next_parts(mut missing: Vec<String>) -> Vec<String> {
    let topics = missing
        .iter()
        .take(TOPICS_PER_COPY)
        .take_while(|part| part.starts_with("consumequeue/"));
    missing.truncate(topics.count().max(1));
    missing
}

/// Waits for a pod. If `remedy` gives advice for the user, the wait fails with that advice after
/// [`SILENCE_MILLISECONDS`].
pub(crate) fn await_pod<Q: Ord, A, C>(
    seen: &Responses<Q, A>,
    RequestFailure { object, why }: RequestFailure,
    remedy: Option<&str>,
) -> Verdict<C> {
    let now = i64::try_from(seen.now).unwrap_or(i64::MAX);
    let since = seen.memory.get(SILENT_SINCE).copied().unwrap_or(now);
    match remedy.filter(|_| now - since > SILENCE_MILLISECONDS) {
        Some(remedy) => Verdict::Fail(Problem::new(object, why, remedy)),
        None => remembering(format!("{object}: {why}"), SILENT_SINCE, since),
    }
}

fn copy(
    master: &Broker,
    source: &SourceReplica,
    facts: RestoreObservationReader<'_>,
) -> Assessment {
    let replica = &source.replica;
    if facts.log_end(replica)? != source.log_end {
        return Ok(Verdict::Fail(Problem::new(
            format!("broker {}", replica.pod),
            "its commit log changed while it was being copied",
            format!("{Reapply} to choose the most advanced replica again"),
        )));
    }
    let (parts, staged) = (
        facts.parts(replica)?,
        facts.paths(&Query::Staged(master.clone(), source.clone()))?,
    );
    let missing: Vec<_> = parts.difference(staged).cloned().collect();
    let (master, source) = (master.clone(), source.clone());
    let why = format!(
        "restoring {} from {}: {} of {} parts copied",
        master.pod,
        replica.pod,
        parts.len() - missing.len(),
        parts.len()
    );
    if missing.is_empty() {
        let (expired, topics) = (
            staged.difference(parts).cloned().collect(),
            facts.unsynced_topics(replica)?.clone(),
        );
        return Ok(act(
            [Command::Activate {
                master,
                source,
                expired,
                topics,
            }],
            why,
        ));
    }
    Ok(act(
        [Command::Copy {
            master,
            source,
            parts: next_parts(missing),
        }],
        why,
    ))
}

impl RestoreStep {
    fn judge(&self, facts: RestoreObservationReader<'_>) -> Assessment {
        Ok(match self {
            Self::MasterStarted {
                master, log_end, ..
            } => match facts.log_end(master)? {
                found if found >= *log_end => Verdict::Done,
                found => Verdict::Fail(Problem::new(
                    format!("broker {}", master.pod),
                    format!(
                        "its commit log ends at offset {found}, but the replica's ends at {log_end}"
                    ),
                    format!(
                        "delete the master's PVC and pod, then {Reapply} to restore it again. If this repeats, the replica's last \
                         messages are damaged: delete the replica's pod, so that it drops them too"
                    ),
                )),
            },
            Self::StoreCopied { master, .. }
            | Self::ReplicaCleared { master, .. }
            | Self::MasterReleased { master }
                if !facts.is_empty(master)? =>
            {
                Verdict::Done
            }
            Self::StoreCopied { master, source } => copy(master, source, facts)?,
            Self::ReplicaCleared { replica, .. } => match facts.log_end(replica)? {
                0 => Verdict::Done,
                log_end => act(
                    [Command::Clear(SourceReplica {
                        replica: replica.clone(),
                        log_end,
                    })],
                    format!("discarding the messages of {}", replica.pod),
                ),
            },
            Self::MasterReleased { master } => act(
                [Command::Release(master.clone())],
                format!("starting {} without its messages", master.pod),
            ),
        })
    }
}

impl Step for RestoreStep {
    type Query = Query;
    type Answer = RestoreQueryAnswer;
    type Command = Command;

    fn name(&self) -> String {
        match self {
            Self::StoreCopied { master, .. } => format!("store_copied/{}", master.pod),
            Self::ReplicaCleared { replica, .. } => format!("replica_cleared/{}", replica.pod),
            Self::MasterReleased { master } => format!("master_released/{}", master.pod),
            Self::MasterStarted { master, .. } => format!("master_started/{}", master.pod),
        }
    }

    fn limits(&self) -> Limits {
        let (seconds, attempts) = match self {
            Self::StoreCopied { .. } => (COPY_SECONDS, u32::MAX),
            Self::ReplicaCleared { .. } | Self::MasterReleased { .. } => (600, 100),
            Self::MasterStarted { seconds, .. } => (*seconds, 1),
        };
        Limits {
            seconds,
            attempts,
            failures: 5,
            ..Limits::default()
        }
    }

    fn observe(&self, direction: Direction, seen: &Observation) -> Vec<Query> {
        let facts = RestoreObservationReader(seen);
        seen.unasked(match self.clone() {
            _ if direction == Direction::Undoing => Vec::new(),
            Self::StoreCopied { master, source } => {
                let (replica, staged) = (source.replica.clone(), Query::Staged(master.clone(), source));
                let is_complete = matches!((facts.parts(&replica), facts.paths(&staged)), (Ok(parts), Ok(staged)) if parts.is_subset(staged));
                let topics = is_complete.then(|| Query::UnsyncedTopics(replica.clone()));
                [Query::IsEmpty(master), Query::LogEnd(replica.clone()), Query::Parts(replica), staged].into_iter().chain(topics).collect()
            }
            Self::ReplicaCleared { master, replica } => vec![Query::IsEmpty(master), Query::LogEnd(replica)],
            Self::MasterReleased { master } => vec![Query::IsEmpty(master)],
            Self::MasterStarted { master, .. } => vec![Query::LogEnd(master)],
        })
    }

    fn assess(&self, direction: Direction, seen: &Observation) -> Verdict<Command> {
        if direction == Direction::Undoing {
            return Verdict::Done;
        }
        self.judge(RestoreObservationReader(seen))
            .unwrap_or_else(|reason| {
                let remedy = format!("get the pod running, then {Reapply} to resume the copy");
                await_pod(
                    seen,
                    reason,
                    matches!(self, Self::StoreCopied { .. }).then_some(&remedy),
                )
            })
    }

    fn undoable(&self) -> bool {
        false
    }

    /// The step is safe to abandon: the files copied so far stay staged for the next plan, and no
    /// server reads them.
    fn severable(&self) -> bool {
        true
    }
}
