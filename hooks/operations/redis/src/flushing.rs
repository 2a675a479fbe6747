//! While slots move, masters write to their files before they acknowledge.
//!
//! With `appendfsync everysec` a server keeps what it has acknowledged in memory for up to two seconds while its last flush goes on, and
//! arriving slots make flushes long. A target that is killed then comes back without keys that their source has deleted, and a source with
//! keys that have left; replicas copy that. With either other word it writes first. Source: `flushAppendOnlyFile` in `aof.c`.

use midships_client_redis::Request;
use midships_engine::step::Verdict;
use midships_model::redis::persistence::Flush;
use serde::{Deserialize, Serialize};

use crate::desired::{Desired, Server, Shard};
use crate::query::Observation;
use crate::view::{View, ask_configuration, members, told};
use crate::vocabulary::{Command, Query};
use crate::waits::patient;

/// The setting that says when a server flushes its append-only file.
pub const SETTING: &str = "appendfsync";

/// When masters flush their append-only files.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Flushing {
    /// While slots move, instead of each second.
    pub moving: Flush,
    /// When none does any more.
    pub otherwise: Flush,
}

impl Flushing {
    /// That of some shards of a release; none where it keeps no append-only file.
    ///
    /// A flush for each batch of keys would keep both masters and their clients waiting for the disks. It is had only where nobody could take
    /// over from a master whose node loses its power.
    pub(crate) fn of(desired: &Desired, shards: &[Shard]) -> Option<Self> {
        let word = desired.settings.get(SETTING)?;
        let mut all = [Flush::Always, Flush::EverySecond, Flush::Never].into_iter();
        let otherwise = all.find(|flush| flush.word() == word)?;
        let moving = match otherwise {
            Flush::EverySecond if shards.iter().all(|one| one.servers.len() > 1) => Flush::Never,
            Flush::EverySecond => Flush::Always,
            same => same,
        };
        Some(Self { moving, otherwise })
    }

    /// Puts what masters are told before a verdict that moves keys, and takes it back before one that says that all have moved.
    pub(crate) fn around(
        self,
        verdict: Verdict<Command>,
        shards: &[Shard],
        seen: &Observation,
    ) -> Verdict<Command> {
        let view = View::new(seen);
        let begins =
            matches!(&verdict, Verdict::Act { commands, .. } if commands.iter().any(moves_keys));
        if !begins && !matches!(verdict, Verdict::Done) {
            return verdict;
        }
        let silent = members(shards).find_map(|server| view.configuration(server, &names()).err());
        if let Some(unanswered) = silent {
            return patient(told(&[unanswered]), seen);
        }
        if let Verdict::Act { commands, why } = verdict {
            // At each go, since one that has started anew has what its configuration says.
            let is_master =
                |server: &&Server| view.nodes(server).is_ok_and(|all| all.myself.is_master());
            let masters = members(shards).filter(is_master);
            let first = changed(masters, Flush::EverySecond, self.moving, view);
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

    /// What has all servers that answer flush as when no slot moves.
    pub(crate) fn taken_back(self, shards: &[Shard], seen: &Observation) -> Vec<Command> {
        if self.moving == self.otherwise {
            return Vec::new();
        }
        let view = View::new(seen);
        changed(members(shards), self.moving, self.otherwise, view)
    }
}

/// The questions when servers flush.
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
            | Command::Import(_)
            | Command::Redis {
                request: Request::MigrateSlots { .. },
                ..
            }
    )
}

/// What has those of some servers that flush in one way do it in another.
fn changed<'a>(
    servers: impl Iterator<Item = &'a Server>,
    from: Flush,
    to: Flush,
    view: View<'_>,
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
