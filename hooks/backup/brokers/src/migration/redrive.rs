//! Moves the messages of a dead-letter queue to another queue of the same virtual host, with the migration's shovel and its checks.
//!
//! The plan fixes the number of messages, so consumers that reject them again cannot make the move
//! loop. Each shovel deletes itself after one batch, even if the Job is gone. The journal counts
//! only the batches that the Job saw finish, so an interrupted batch is repeated.

mod tally;

use std::time::Duration;

use midships_backup::Result;
use midships_client_rabbitmq::Client;
use midships_client_rabbitmq::definitions::DefinitionId;
use midships_client_rabbitmq::export::without_uris;
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_model::rabbitmq::migration::Migration;
use midships_model::rabbitmq::version::Version;
use serde::{Deserialize, Serialize};

use self::tally::{BatchOutcome, MovedMessageCounter};
use super::cluster::ManagementApi;
use super::decision::{MoveDecision, decide, estimate};
use super::queues::{self, Queue, QueueKey};
use super::{preflight, shovels};
use crate::block_on;
use crate::rabbitmq::RabbitmqDefinitionsClient;

/// The name prefix of redrive shovels and exchanges. It starts with the migration's prefix, so that
/// backups omit these objects.
const PREFIX: &str = "midships-migration-redrive-";
const BATCH: u64 = 5_000;
const POLL: Duration = Duration::from_secs(2);
/// The number of polls until a queue's message counts reflect the last shovel's work.
const SETTLE: u64 = shovels::SETTLE.as_secs() / POLL.as_secs();
/// The number of polls for which errors or a lack of progress are tolerated.
const PATIENCE: u64 = 60;
const AGAIN: &str =
    "fix that and run the command again; the messages that have not moved are still in their queue";

/// A planned move of dead letters from one queue to another. It is passed to the Job as its input.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct DeadLetterRedrive {
    /// The virtual host of both queues.
    pub vhost: String,
    /// The source queue, which holds the dead letters.
    pub queue: String,
    /// The target queue.
    pub to: String,
    /// The number of messages to move, as counted for the preview.
    pub count: u64,
    /// How many messages the target queue had room for, if it has a length limit.
    pub room: Option<u64>,
    /// A unique ID that distinguishes two moves of the same queue.
    id: String,
}

/// The progress that the journal keeps, so that a restarted Job can resume.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
struct RedriveCheckpoint {
    id: String,
    moved: u64,
    /// How many of the `moved` messages could not be confirmed to have left the source queue.
    unconfirmed: u64,
}

/// Why messages cannot move.
enum MoveError {
    Temporary(Problem),
    Lasting(Problem),
}

impl From<Problem> for MoveError {
    fn from(problem: Problem) -> Self {
        Self::Temporary(problem)
    }
}

fn cluster(release: &RabbitmqDefinitionsClient) -> ManagementApi {
    ManagementApi::new(release.client.clone(), release.addresses.clone(), |error| {
        Problem::new("RabbitMQ", without_uris(&error.to_string()), AGAIN)
    })
}

fn has_shovels(release: &RabbitmqDefinitionsClient) -> bool {
    // Any shovel plugin suffices, because all others depend on `rabbitmq_shovel`.
    release
        .plugins
        .iter()
        .any(|name| name.starts_with("rabbitmq_shovel"))
}

/// Deletes the shovels and exchanges of all redrives, and returns the number of shovels. Shovels
/// are deleted first, because they publish to the exchanges.
async fn remove(cluster: &ManagementApi) -> Result<usize> {
    let count = shovels::remove(cluster, "parameters", PREFIX).await?;
    shovels::remove(cluster, "exchanges", PREFIX).await?;
    Ok(count)
}

/// Deletes the shovels and exchanges left by a redrive Job that was killed and not retried. Returns
/// the number of shovels.
///
/// # Errors
/// When a request fails.
pub fn clean_up(release: &RabbitmqDefinitionsClient) -> Result<usize> {
    if !has_shovels(release) {
        return Ok(0);
    }
    block_on(remove(&cluster(release)))
}

impl DeadLetterRedrive {
    /// Plans the move of the messages that `queue` holds now.
    ///
    /// # Errors
    /// When the messages cannot move, or the target queue could drop them.
    pub async fn plan(
        release: &RabbitmqDefinitionsClient,
        vhost: &str,
        queue: &str,
        to: &str,
    ) -> Result<Self> {
        if queue == to {
            return Err(Problem::new(
                "--to",
                "it is the same as --queue",
                "name the queue whose consumers should get the messages",
            ));
        }
        if !has_shovels(release) {
            return Err(Problem::new(
                "plugins",
                "the move needs a shovel",
                "add rabbitmq_shovel to plugins and upgrade, which restarts the nodes in turn",
            ));
        }
        let mut plan = Self {
            vhost: vhost.to_owned(),
            queue: queue.to_owned(),
            to: to.to_owned(),
            count: 0,
            room: None,
            id: format!(
                "{:.16}",
                hash(&format!("{:?}", std::time::SystemTime::now()))
            ),
        };
        let cluster = cluster(release);
        let (source, room) = Box::pin(plan.check(&cluster))
            .await
            .map_err(|(MoveError::Temporary(problem) | MoveError::Lasting(problem))| problem)?;
        (plan.count, plan.room) = (source.messages.unwrap_or(0), room);
        Ok(plan)
    }

    /// Moves the messages from within a Job, and returns a summary.
    ///
    /// # Errors
    /// When the Job is cancelled, or messages stop moving.
    pub fn run(
        &self,
        control: &TaskHandle,
        release: &RabbitmqDefinitionsClient,
        version: Version,
    ) -> Result<String> {
        let run = RedriveRun {
            plan: self,
            control,
            cluster: cluster(release),
            version,
            poll: POLL,
        };
        block_on(Box::pin(run.to_end()))
    }

    fn summary(&self, checkpoint: &RedriveCheckpoint) -> String {
        let Self {
            queue, to, count, ..
        } = self;
        match checkpoint.unconfirmed {
            0 => format!("{count} messages have moved from queue {queue:?} to {to:?}"),
            unconfirmed => format!(
                "at least {} of {count} messages have moved from queue {queue:?} to {to:?}; the other {unconfirmed} are still in the \
                 queue, or new dead letters have replaced them",
                count.saturating_sub(unconfirmed)
            ),
        }
    }

    fn stopped_early(&self, checkpoint: &RedriveCheckpoint) -> Problem {
        let why = format!(
            "only {} of {} messages are known to have moved to {:?}; its shovel was deleted, or the target rejected messages",
            checkpoint.moved.saturating_sub(checkpoint.unconfirmed),
            self.count,
            self.to
        );
        let remedy = "the others are still in their queue; to move them, raise any length limit of the target and run the command again";
        Problem::new(self.key(&self.queue).to_string(), why, remedy)
    }

    fn key(&self, name: &str) -> QueueKey {
        QueueKey {
            vhost: self.vhost.clone(),
            name: name.to_owned(),
        }
    }

    fn settings(&self) -> Migration {
        let mut settings = Migration::default();
        (settings.vhosts, settings.allow_type_change) = (vec![self.vhost.clone()], true);
        settings
    }

    /// Reads the source queue and the target queue, in that order.
    async fn queues(
        &self,
        cluster: &ManagementApi,
    ) -> std::result::Result<(Queue, Queue), MoveError> {
        let mut queues = queues::read(cluster, &self.settings()).await?;
        let mut take = |flag: &str, name: &str| {
            let key = self.key(name);
            let absent = Problem::new(
                flag,
                format!("{key} does not exist"),
                "pass names from `rabbitmq queues`",
            );
            queues.remove(&key).ok_or(MoveError::Lasting(absent))
        };
        Ok((take("--queue", &self.queue)?, take("--to", &self.to)?))
    }

    /// Checks that the messages can move safely. Returns the source queue and, if the target has a
    /// length limit, how many messages fit.
    async fn check(
        &self,
        cluster: &ManagementApi,
    ) -> std::result::Result<(Queue, Option<u64>), MoveError> {
        let (source, mut target) = self.queues(cluster).await?;
        if source.messages == Some(0) {
            return Ok((source, None));
        }
        let problem = |why: &str, remedy: &str| {
            Problem::new(
                format!("the move from {:?} to {:?}", self.queue, self.to),
                why,
                remedy,
            )
        };
        if source.has_low_delivery_limit() {
            // Refuse the move. A shovel requeues the messages that it prefetched beyond its batch,
            // and each requeue counts toward the source queue's delivery limit.
            let why = "the source has a delivery limit below 10, so it could drop the messages that a shovel returns";
            return Err(MoveError::Lasting(problem(
                why,
                "raise the limit in its policy, or declare a permanent shovel in topology.shovels",
            )));
        }
        if target.setting("dead-letter-exchange").is_some() {
            // Ignore the target's message TTL: an expired message becomes a dead letter again, so
            // it is not lost.
            for (settings, key) in [
                (&mut target.arguments, "x-message-ttl"),
                (&mut target.policy, "message-ttl"),
            ] {
                settings
                    .as_object_mut()
                    .and_then(|settings| settings.remove(key));
            }
        }
        if let Some(alarm) = preflight::alarm(&cluster.nodes().await?) {
            return Err(problem(&alarm, AGAIN).into());
        }
        let decision = decide(
            &self.settings(),
            &self.key(&self.queue),
            &source,
            Some(&target),
        );
        let decision = match (decision, estimate(&source, &target)) {
            (MoveDecision::Full | MoveDecision::Oversized, Some(0)) => MoveDecision::Full,
            (MoveDecision::Full | MoveDecision::Oversized, Some(room)) => MoveDecision::Batch(room),
            _ => decision,
        };
        let why = decision
            .obstacle()
            .unwrap_or_default()
            .replace(" here", " at the target");
        match decision {
            MoveDecision::Move => Ok((source, None)),
            MoveDecision::Batch(room) => Ok((source, Some(room))),
            MoveDecision::Never(_) => Err(MoveError::Lasting(problem(
                &why,
                "otherwise, choose other queues or let an application consume the messages",
            ))),
            MoveDecision::Oversized if !target.rejects_overflow() => Err(problem(
                &why,
                "or set the target's overflow to reject-publish, so that they can move in parts; then run the command again",
            )
            .into()),
            _ => Err(problem(&why, "then run the command again").into()),
        }
    }
}

struct RedriveRun<'a> {
    plan: &'a DeadLetterRedrive,
    control: &'a TaskHandle,
    cluster: ManagementApi,
    version: Version,
    poll: Duration,
}

impl RedriveRun<'_> {
    async fn to_end(&self) -> Result<String> {
        let mut created = Vec::new();
        let mut result = self.move_all(&mut created).await;
        // A cancelled Job cleans up too, but deletes only its own shovel, because a later Job may
        // be using the exchange.
        if self.control.permit().is_err() {
            created.retain(|id| matches!(id, DefinitionId::Shovel(..)));
        }
        for id in created.iter().rev() {
            if let Err(problem) = self.cluster.delete(id).await {
                let remedy = "run `midships reconcile` to delete it";
                result = result.and(Err(Problem::new(id.to_string(), problem.why, remedy)));
                break;
            }
        }
        result
    }

    /// Moves the messages in batches. Adds each shovel and exchange to `created` before declaring
    /// it, because a failed request may still take effect.
    async fn move_all(&self, created: &mut Vec<DefinitionId>) -> Result<String> {
        let (
            Self {
                control, cluster, ..
            },
            DeadLetterRedrive {
                vhost,
                queue,
                to,
                count,
                id,
                ..
            },
        ) = (self, self.plan);
        let saved = control
            .checkpoint::<RedriveCheckpoint>()
            .filter(|saved| saved.id == *id);
        let is_resumed = saved.is_some();
        let mut checkpoint = saved.unwrap_or_else(|| RedriveCheckpoint {
            id: id.clone(),
            ..RedriveCheckpoint::default()
        });
        control.save(&checkpoint)?;
        control.permit()?;
        cluster
            .call(async |client: &Client, address: &str| {
                client.admit_internal_user(address, vhost).await
            })
            .await?;
        if remove(cluster).await? > 0 || is_resumed {
            // Wait until the queue's counts reflect the work of earlier shovels, because they are
            // the baseline for counting moved messages.
            for _ in 0..SETTLE {
                control.pause(self.poll)?;
            }
        }
        let mut tally = None;
        let emptied =
            format!("queue {queue:?} is empty; up to {count} messages have moved to {to:?}");
        let (from, target) = (self.plan.key(queue), self.plan.key(to));
        while checkpoint.moved < *count {
            control.begin(
                &format!("{} of {count} messages moved", checkpoint.moved),
                0,
            );
            let Some((source, room)) = self.await_room().await? else {
                return Ok(emptied);
            };
            let batch = room.min(count - checkpoint.moved).min(BATCH);
            let shovel = shovels::new_id(PREFIX, &from);
            control.permit()?;
            *created = vec![
                DefinitionId::Exchange(vhost.clone(), shovels::name(PREFIX, to)),
                shovel.clone(),
            ];
            let exchange = shovels::destination(cluster, PREFIX, &target).await?;
            let fields = shovels::definition(
                (&shovels::local_uri(vhost), &from, &source),
                &exchange,
                Some(batch),
                self.version,
            );
            control.permit()?;
            cluster.declare(&shovel, &fields).await?;
            if !self.await_end(&shovel).await? {
                return Ok(emptied);
            }
            let counted = tally.get_or_insert_with(|| MovedMessageCounter::starting_at(&source));
            counted.add(batch);
            match self.await_verdict(counted).await? {
                None => return Ok(emptied),
                Some(BatchOutcome::Complete) => {}
                Some(BatchOutcome::Unconfirmed(missing)) => {
                    // The queue's counts cannot show whether these messages moved. Report them as
                    // unconfirmed in the summary, because repeating the batch could loop forever.
                    checkpoint.unconfirmed += missing.min(batch);
                    tally = None;
                }
                Some(BatchOutcome::Short(missing)) => {
                    checkpoint.moved += batch.saturating_sub(missing);
                    control.save(&checkpoint)?;
                    return Err(self.plan.stopped_early(&checkpoint));
                }
            }
            checkpoint.moved += batch;
            control.save(&checkpoint)?;
        }
        Ok(self.plan.summary(&checkpoint))
    }

    /// Waits for the source queue's counts to reflect the last batch, and evaluates them. Returns
    /// `None` if the queue is empty because it had fewer messages than planned.
    async fn await_verdict(&self, tally: &MovedMessageCounter) -> Result<Option<BatchOutcome>> {
        let mut polls = 0;
        loop {
            match self.plan.queues(&self.cluster).await {
                Ok((source, _)) => match tally.verdict(&source) {
                    BatchOutcome::Complete => return Ok(Some(BatchOutcome::Complete)),
                    // Stop waiting after twice the delay of the message counts. Acknowledgement
                    // statistics lag longer, because RabbitMQ first emits and then collects them.
                    verdict if polls >= 2 * SETTLE => {
                        return Ok((source.messages != Some(0)).then_some(verdict));
                    }
                    _ => {}
                },
                Err(MoveError::Temporary(_)) if polls < PATIENCE => {}
                Err(MoveError::Temporary(problem) | MoveError::Lasting(problem)) => {
                    return Err(problem);
                }
            }
            polls += 1;
            self.control.pause(self.poll)?;
        }
    }

    /// Waits until messages can move. Returns the source queue and how many messages may move, or
    /// `None` if the source is empty.
    async fn await_room(&self) -> Result<Option<(Queue, u64)>> {
        let mut polls = 0;
        loop {
            match self.plan.check(&self.cluster).await {
                Ok((source, None)) if source.messages > Some(0) => {
                    return Ok(Some((source, u64::MAX)));
                }
                // Whether the source is empty, and how much room a length-limited target has, are
                // read from message counts. These lag, so wait until they are current.
                Ok((source, room)) if polls >= SETTLE => return Ok(room.map(|room| (source, room))),
                Ok(_) => {}
                Err(MoveError::Temporary(problem)) if polls < PATIENCE => {
                    self.control.begin(&format!("waiting: {}", problem.why), 0);
                }
                Err(MoveError::Temporary(problem) | MoveError::Lasting(problem)) => {
                    return Err(problem);
                }
            }
            polls += 1;
            self.control.pause(self.poll)?;
        }
    }

    /// Waits for the shovel to finish its batch and delete itself, and returns `true`. Returns
    /// `false` if the source becomes empty first, because the shovel would wait for new dead
    /// letters.
    async fn await_end(&self, shovel: &DefinitionId) -> Result<bool> {
        let (mut lowest, mut polls) = (u64::MAX, 0);
        loop {
            self.control.pause(self.poll)?;
            polls += 1;
            let observed = async {
                let is_running = shovels::own(&self.cluster, "parameters", PREFIX)
                    .await?
                    .contains(shovel);
                Ok((
                    is_running,
                    self.plan.queues(&self.cluster).await?.0.messages,
                ))
            };
            match observed.await {
                Ok((false, _)) => return Ok(true),
                Ok((_, Some(left))) if left < lowest => (lowest, polls) = (left, 0),
                Ok((_, Some(0))) if polls >= SETTLE => return Ok(false),
                Err(MoveError::Lasting(problem)) => return Err(problem),
                Err(MoveError::Temporary(problem)) if polls >= PATIENCE => return Err(problem),
                Ok(_) if polls >= PATIENCE => {
                    let why = "its shovel makes no progress; a consumer may hold its messages, or a node may have an alarm or log an error";
                    return Err(Problem::new(
                        self.plan.key(&self.plan.queue).to_string(),
                        why,
                        AGAIN,
                    ));
                }
                _ => {}
            }
        }
    }
}

#[cfg(test)]
mod tests;
