//! Moves messages until the source is empty and has no clients.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_engine::step::Problem;
use serde_json::Value;

use super::cluster::CURRENT;
use super::decision::{MoveDecision, decide};
use super::queues::{Queue, QueueKey, Queues};
use super::report::listed;
use super::session::MigrationSession;
use super::shovels::{SETTLE, Shovels};
use super::{definitions, preflight};
use crate::rabbitmq::text;

const POLL: Duration = Duration::from_secs(2);
/// How long errors or a lack of progress are tolerated.
const PATIENCE: Duration = Duration::from_mins(2);
/// The maximum number of concurrent shovels. Each costs two connections and a buffer.
const MOST_SHOVELS: usize = 32;

fn format_message_count(queue: Option<&Queue>) -> String {
    queue
        .map_or(Some(0), |queue| queue.messages)
        .map_or_else(|| "unknown".to_owned(), |count| count.to_string())
}

/// Reports which messages could move and which could not, without moving any.
pub(super) async fn preview(session: &mut MigrationSession<'_>) -> Result<String> {
    let (source, target) = session.queues().await?;
    let mut total = 0;
    for (key, queue) in &source {
        let decision = decide(&session.values.migration, key, queue, target.get(key));
        let line = format!("{key}: {} messages", format_message_count(Some(queue)));
        if let (MoveDecision::Never(_) | MoveDecision::Missing | MoveDecision::Skip, Some(why)) =
            (decision, decision.obstacle())
        {
            session.report.remaining.push(format!("{line}: {why}"));
        } else if queue.messages != Some(0) {
            total += queue.messages.unwrap_or(0);
            session.report.counts.push(format!("{line} to move"));
        }
    }
    Ok(format!(
        "copied {} definitions; to move {total} messages, switch the clients and set migration.moveMessages=true",
        session.record.created
    ))
}

/// The remaining messages, obstacles and clients that one poll found on the source.
#[derive(Default)]
struct DrainStatus {
    /// The number of queues that can still move. `messages` is their total backlog.
    queues: usize,
    messages: u64,
    /// Why messages do not move.
    obstacles: Vec<String>,
    clients: Vec<String>,
    has_failed_shovel: bool,
}

impl DrainStatus {
    fn describe(&self) -> String {
        let parts = [
            (self.queues > 0).then(|| {
                format!(
                    "{} messages in {} queues are left to move",
                    self.messages, self.queues
                )
            }),
            (!self.clients.is_empty()).then(|| {
                format!(
                    "clients are still connected to the source: {}",
                    listed(&self.clients)
                )
            }),
            (!self.obstacles.is_empty())
                .then(|| format!("cannot move: {}", listed(&self.obstacles))),
        ];
        let text = parts
            .into_iter()
            .flatten()
            .reduce(|all, part| format!("{all}; {part}"));
        text.unwrap_or_else(|| "verifying that the source stays empty".to_owned())
    }

    fn problem(&self) -> Problem {
        let (field, remedy) = if !self.obstacles.is_empty() {
            (
                "migration",
                "fix the cause, consume these messages on the source, or list their queues in migration.skipQueues",
            )
        } else if !self.clients.is_empty() {
            (
                "migration",
                "restart these clients so that they connect to this release, or set migration.ignoreClients=true",
            )
        } else {
            (
                "migration.timeoutMinutes",
                "allow more time, and stop any consumer that holds unacknowledged messages",
            )
        };
        Problem::new(
            field,
            self.describe(),
            format!("{remedy}; then upgrade again to continue"),
        )
    }
}

pub(super) async fn run(session: &mut MigrationSession<'_>, deadline: Instant) -> Result<String> {
    let mut drain = DrainState::default();
    let [mut responded, mut progressed, mut was_busy] = [Instant::now(); 3];
    let (mut messages, mut has_final_copy) = (0, false);
    loop {
        let began = Instant::now();
        match Box::pin(drain.poll(session)).await {
            Err(problem) if responded.elapsed() > PATIENCE || began > deadline => {
                return Err(problem);
            }
            Err(problem) => {
                session
                    .control
                    .begin(&format!("retrying: {}", problem.why), 0);
                was_busy = Instant::now();
            }
            Ok(status) => {
                responded = Instant::now();
                session.control.begin(&status.describe(), 0);
                if std::mem::replace(&mut messages, status.messages) != status.messages
                    || !status.clients.is_empty()
                {
                    progressed = responded;
                }
                let is_moving = status.queues > 0 || !drain.shovels.active.is_empty();
                if is_moving || (!status.clients.is_empty() && !status.has_failed_shovel) {
                    (was_busy, has_final_copy) = (responded, false);
                } else if began.saturating_duration_since(was_busy) > SETTLE {
                    if !status.obstacles.is_empty() {
                        return Err(status.problem());
                    }
                    if std::mem::replace(&mut has_final_copy, true) {
                        return Ok(summary(session));
                    }
                    // Copy the definitions again, because clients may have added users or bindings.
                    // This can take long, so one more poll follows.
                    definitions::copy(session).await?;
                    continue;
                }
                if began > deadline || (is_moving && progressed.elapsed() > PATIENCE) {
                    return Err(status.problem());
                }
            }
        }
        // Poll less often when a poll is slow, because listing many queues is expensive for both
        // clusters.
        tokio::time::sleep(began.elapsed().clamp(POLL, SETTLE)).await;
    }
}

fn summary(session: &MigrationSession<'_>) -> String {
    let record = &session.record;
    let rest = match session.report.remaining.len() {
        0 if session.values.migration.leave_plugin_messages => {
            "only delayed and retained messages can remain".to_owned()
        }
        0 => "no messages remain".to_owned(),
        count => format!("{count} skipped queues keep their messages"),
    };
    format!(
        "copied {} definitions and drained {} queues with a backlog of {} messages; {rest} in the migrated vhosts of the source",
        record.created,
        record.backlog.len(),
        record.backlog.values().sum::<u64>(),
    )
}

/// The state that the message move keeps between polls.
#[derive(Default)]
struct DrainState {
    shovels: Shovels,
    /// The queues that were missing on the target when the definitions were last copied.
    missing: BTreeSet<QueueKey>,
}

impl DrainState {
    async fn poll(&mut self, session: &mut MigrationSession<'_>) -> Result<DrainStatus> {
        let settings = &session.values.migration;
        let alarm = preflight::alarm(&preflight::check_nodes(session).await?);
        self.shovels.refresh(session).await?;
        let clients = self.clients(session).await?;
        let (source, target) = self.queues(session).await?;
        let decisions: BTreeMap<_, _> = source
            .iter()
            .map(|(key, queue)| (key, decide(settings, key, queue, target.get(key))))
            .collect();
        let mut ready = Vec::new();
        for (key, queue) in source.iter().filter(|(_, queue)| queue.messages > Some(0)) {
            let batch = match decisions[key] {
                MoveDecision::Move => None,
                MoveDecision::Batch(count) => Some(count),
                _ => continue,
            };
            let backlog = session.record.backlog.entry(key.to_string()).or_default();
            *backlog = queue.messages.unwrap_or(0).max(*backlog);
            if alarm.is_none() && self.shovels.may_start(key) {
                ready.push((key, queue, batch));
            }
        }
        // An empty queue keeps its shovel while clients may publish to it, unless another queue is
        // waiting for a shovel slot.
        let keeps_idle =
            !clients.is_empty() && self.shovels.active.len() + ready.len() <= MOST_SHOVELS;
        let unwanted =
            self.shovels
                .active
                .iter()
                .filter(|(key, shovel)| match decisions.get(key) {
                    Some(MoveDecision::Move) => source[key].messages == Some(0) && !keeps_idle,
                    Some(MoveDecision::Batch(count)) => !shovel.is_batch || *count == 0,
                    _ => true,
                });
        for key in unwanted.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            self.shovels.stop(&session.target, &key).await?;
        }
        ready.truncate(MOST_SHOVELS.saturating_sub(self.shovels.active.len()));
        if !ready.is_empty() {
            session.control.permit()?;
            session.record.write(&session.target).await?;
        }
        for (key, queue, batch) in ready {
            self.shovels.start(session, key, queue, batch).await?;
        }
        let mut status = self.assess(session, &source, &target);
        status.clients = clients;
        status
            .obstacles
            .splice(..0, alarm.filter(|_| status.queues > 0));
        Ok(status)
    }

    /// Reads the queues of both clusters. If the source has new queues with messages, copies the
    /// definitions first.
    async fn queues(&mut self, session: &mut MigrationSession<'_>) -> Result<(Queues, Queues)> {
        let (mut source, mut target) = session.queues().await?;
        let missing: BTreeSet<QueueKey> = source
            .iter()
            .filter(|(key, queue)| {
                queue.messages > Some(0)
                    && decide(&session.values.migration, key, queue, target.get(key))
                        == MoveDecision::Missing
            })
            .map(|(key, _)| key.clone())
            .collect();
        if !missing.is_subset(&self.missing) {
            for key in &missing {
                self.shovels.stop(&session.target, key).await?;
            }
            definitions::copy(session).await?;
            (source, target) = session.queues().await?;
        }
        self.missing = missing;
        self.missing.retain(|key| !target.contains_key(key));
        Ok((source, target))
    }

    /// Describes the source's client connections, excluding the migration's shovels. All
    /// connections count, because an idle publisher looks like any other client.
    async fn clients(&self, session: &MigrationSession<'_>) -> Result<Vec<String>> {
        let settings = &session.values.migration;
        if settings.ignore_clients {
            return Ok(Vec::new());
        }
        let mut users: BTreeMap<String, usize> = BTreeMap::new();
        let mut count = |connection: Value| {
            if settings.includes(text(&connection, "vhost")) {
                *users
                    .entry(text(&connection, "user").to_owned())
                    .or_default() += 1;
            }
        };
        session
            .source
            .cluster
            .scan("connections", &[CURRENT], &mut count)
            .await?;
        if let Some(count) = users.get_mut(&session.source.username) {
            *count = count.saturating_sub(
                self.shovels
                    .active
                    .values()
                    .filter(|shovel| shovel.is_connected)
                    .count(),
            );
        }
        users.retain(|_, count| *count > 0);
        let describe = |(user, count): (String, usize)| match &*user {
            "none" => format!("{count} of its own shovels or federation links"),
            _ => format!("{count} of user {user:?}"),
        };
        Ok(users.into_iter().map(describe).collect())
    }

    /// Counts the messages that remain on the source, and updates the report.
    fn assess(
        &self,
        session: &mut MigrationSession<'_>,
        source: &Queues,
        target: &Queues,
    ) -> DrainStatus {
        let (mut status, report) = (DrainStatus::default(), &mut session.report);
        report.counts.clear();
        report.remaining.clear();
        for (key, queue) in source {
            let (left, here) = (
                format_message_count(Some(queue)),
                format_message_count(target.get(key)),
            );
            if let Some(backlog) = session.record.backlog.get(&key.to_string()) {
                report.counts.push(format!(
                    "{key}: backlog {backlog}, now {left} on the source and {here} here"
                ));
            }
            if queue.messages == Some(0) {
                continue;
            }
            let decision = decide(&session.values.migration, key, queue, target.get(key));
            let failure = self.shovels.failure(key);
            status.has_failed_shovel |= failure.is_some();
            if let Some(why) = failure.or(decision.obstacle()) {
                let line = format!("{key}: {left} messages: {why}");
                status
                    .obstacles
                    .extend((decision != MoveDecision::Skip).then(|| line.clone()));
                report.remaining.push(line);
            }
            if failure.is_none()
                && !matches!(
                    decision,
                    MoveDecision::Skip | MoveDecision::Never(_) | MoveDecision::Missing
                )
            {
                status.queues += 1;
                status.messages += queue.messages.unwrap_or(0);
            }
        }
        status
    }
}
