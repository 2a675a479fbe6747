//! Overrides `appendfsync` during a slot migration, so that masters write to the AOF before they
//! acknowledge.
//!
//! With `everysec`, a server buffers acknowledged writes in memory for up to two seconds while an
//! fsync is running, and incoming slots make fsyncs slow. A target that is killed then restarts
//! without keys that the source has already deleted. A killed source restarts with keys that have
//! already moved. Replicas copy either state. With `always` or `no`, the server writes first. See
//! `flushAppendOnlyFile` in Redis's `aof.c`.

use midships_client_redis::Request;
use midships_engine::step::Verdict;
use midships_model::redis::persistence::FsyncPolicy;
use serde::{Deserialize, Serialize};

use crate::desired::{DesiredRelease, Server, Shard};
use crate::query::Observation;
use crate::view::{ObservationReader, ask_configuration, describe_failures, members};
use crate::vocabulary::{Command, Query};
use crate::waits::patient;

/// The setting that controls when a server calls fsync on its AOF.
pub const SETTING: &str = "appendfsync";

/// The `appendfsync` policies of the masters during and after a slot migration.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct FsyncPolicies {
    /// The policy that replaces `everysec` while slots migrate.
    pub moving: FsyncPolicy,
    /// The configured policy, which is restored after the migration.
    pub otherwise: FsyncPolicy,
}

impl FsyncPolicies {
    /// Chooses the policies for a migration. Returns `None` without an AOF.
    ///
    /// `no` would be faster, but a Job that is killed leaves the override behind, which must be harmless.
    pub(crate) fn of(desired: &DesiredRelease) -> Option<Self> {
        let word = desired.settings.get(SETTING)?;
        let mut all = [
            FsyncPolicy::Always,
            FsyncPolicy::EverySecond,
            FsyncPolicy::Never,
        ]
        .into_iter();
        let otherwise = all.find(|flush| flush.word() == word)?;
        let moving = match otherwise {
            FsyncPolicy::EverySecond => FsyncPolicy::Always,
            same => same,
        };
        Some(Self { moving, otherwise })
    }

    /// Wraps a step's verdict. Overrides `appendfsync` before commands that move keys, and restores
    /// the configured policy before the step reports `Done`.
    pub(crate) fn around(
        self,
        verdict: Verdict<Command>,
        shards: &[Shard],
        seen: &Observation,
    ) -> Verdict<Command> {
        let view = ObservationReader::new(seen);
        let begins =
            matches!(&verdict, Verdict::Act { commands, .. } if commands.iter().any(moves_keys));
        if !begins && !matches!(verdict, Verdict::Done) {
            return verdict;
        }
        let silent = members(shards).find_map(|server| view.configuration(server, &names()).err());
        if let Some(unanswered) = silent {
            return patient(describe_failures(&[unanswered]), seen);
        }
        if let Verdict::Act { commands, why } = verdict {
            // Check `appendfsync` before every batch of keys, because a server that restarts loses
            // the override.
            let is_master =
                |server: &&Server| view.nodes(server).is_ok_and(|all| all.myself.is_master());
            let masters = members(shards).filter(is_master);
            let first = changed(masters, FsyncPolicy::EverySecond, self.moving, view);
            let commands = [first, commands].concat();
            return Verdict::Act { commands, why };
        }
        let commands = self.taken_back(shards, seen);
        if commands.is_empty() {
            return Verdict::Done;
        }
        Verdict::Act {
            why: format!(
                "restoring appendfsync on {} servers after the slot migration",
                commands.len()
            ),
            commands,
        }
    }

    /// The commands that restore the configured policy on every server that responded.
    pub(crate) fn taken_back(self, shards: &[Shard], seen: &Observation) -> Vec<Command> {
        if self.moving == self.otherwise {
            return Vec::new();
        }
        let view = ObservationReader::new(seen);
        changed(members(shards), self.moving, self.otherwise, view)
    }
}

/// The queries for each server's `appendfsync`.
pub(crate) fn ask(shards: &[Shard]) -> impl Iterator<Item = Query> {
    members(shards).map(|server| ask_configuration(server, &names()))
}

fn names() -> [String; 1] {
    [SETTING.to_owned()]
}

fn moves_keys(command: &Command) -> bool {
    matches!(
        command,
        Command::Move(_)
            | Command::Redis {
                request: Request::MigrateSlots { .. },
                ..
            }
    )
}

/// The commands that set the policy `to` on the servers that currently have `from`.
fn changed<'a>(
    servers: impl Iterator<Item = &'a Server>,
    from: FsyncPolicy,
    to: FsyncPolicy,
    view: ObservationReader<'_>,
) -> Vec<Command> {
    let has = |server: &&Server| {
        let found = view.configuration(server, &names()).ok();
        let word = found.and_then(|found| found.get(SETTING));
        word.is_some_and(|word| word == from.word())
    };
    let request = Request::Configure {
        name: SETTING.to_owned(),
        value: to.word().to_owned(),
    };
    let command = |server: &Server| Command::redis(&server.address, request.clone());
    servers.filter(has).map(command).collect()
}
