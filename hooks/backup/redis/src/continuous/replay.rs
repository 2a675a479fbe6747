//! Rebuilds the data of a recovery point as an ordinary backup in scratch space, which a restore
//! then copies into any topology.
//!
//! A temporary server receives each shard's base and log as a replica. A master would expire keys during the replay, so a later
//! `PERSIST` or `INCR` would give a different result than it originally did. A server that loads an AOF has the same problem with
//! hash fields.

mod failures;
mod replica;
mod rewrite;
mod script;

use std::io;
use std::path::Path;

use midships_backup::Result;
use midships_backup::codec::{DecryptionKeys, Encoding, damaged};
use midships_backup::draft::{BackupDestination, BackupWriter};
use midships_backup::manifest::{BackupContents, BackupFile};
use midships_backup::source::RestoreSource;
use midships_backup::store::Store;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use tempfile::TempDir;

use self::failures::FailedCommands;
use self::replica::{BaseShardSnapshot, ReplayServer, with_exit_reason};
use self::script::{ReplayScript, ScriptWriter};
use super::ContinuousBackup;
use super::commands::{self, CommandVisitor};
use super::parser::Command;
use super::point::LogPosition;
use crate::backup;
use crate::drill::{self, RestoreDrillTarget};
use crate::snapshot::SnapshotRequest;
use crate::temporary::{ServerLaunchMethod, TemporaryServer};
use crate::usage::{self, detail};

/// The server program, scratch directory and server configuration for a replay.
#[derive(Clone, Copy, Debug)]
pub struct ReplayEnvironment<'a> {
    /// The path of the Redis or Valkey server binary.
    pub program: &'a Path,
    /// A directory with room for the log after the base, and for the compressed result.
    pub scratch: &'a Path,
    /// The release whose modules and renamed commands the log may use.
    pub release: Option<RestoreDrillTarget<'a>>,
}

/// Optional settings for a replay.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReplayOptions<'a> {
    /// The socket of [`crate::sandbox::serve`]. If set, the sandbox starts the server instead of this process.
    pub sandbox: Option<&'a Path>,
    /// Accept a result that lacks the commands that the server rejected.
    pub skip_failed_commands: bool,
}

/// The rebuilt data of a recovery point, as a temporary backup. Dropping it deletes the files.
pub struct ReplayedBackup {
    /// The backup to restore from.
    pub source: RestoreSource,
    failures: FailedCommands,
    _directory: TempDir,
}

impl ReplayedBackup {
    /// Describes the commands that were skipped, and their keys. `None` if the data is exact.
    #[must_use]
    pub fn skipped(&self) -> Option<String> {
        self.failures.summary()
    }
}

fn no_room(error: io::Error) -> Problem {
    Problem::new(
        "scratch space",
        error,
        "free some disk space, or raise the limit for ephemeral storage, then retry",
    )
}

/// Writes the replay script of each shard, up to the recovery point.
struct ScriptWriters(Vec<ScriptWriter>, LogPosition);

impl CommandVisitor for ScriptWriters {
    fn bytes(&mut self, shard: usize, bytes: &[u8]) -> Result<()> {
        self.0[shard].bytes(bytes).map_err(no_room)
    }

    fn word(&mut self, shard: usize, command: &Command) {
        self.0[shard].word(command);
    }

    fn command(&mut self, shard: usize, end: LogPosition, command: &Command) -> Result<()> {
        if end < self.1 {
            self.0[shard].command(command, end.time).map_err(no_room)?;
        }
        Ok(())
    }
}

impl ContinuousBackup {
    /// Rebuilds the data of a recovery point from a base backup and the recorded log.
    ///
    /// # Errors
    /// When the chain is damaged, or the temporary server cannot load it or rejects a command.
    pub fn replay(
        &self,
        control: &TaskHandle,
        point: LogPosition,
        workshop: ReplayEnvironment,
    ) -> Result<ReplayedBackup> {
        self.replay_with(control, point, workshop, ReplayOptions::default())
    }

    /// Like [`ContinuousBackup::replay`], with optional settings.
    ///
    /// # Errors
    /// As [`ContinuousBackup::replay`].
    pub fn replay_with(
        &self,
        control: &TaskHandle,
        point: LogPosition,
        workshop: ReplayEnvironment,
        choices: ReplayOptions,
    ) -> Result<ReplayedBackup> {
        let (chain, base) = self.origin(point)?;
        let source = RestoreSource::backup(
            &chain.base_store(),
            &base.manifest.id,
            self.identities.clone(),
        )?;
        let directory = tempfile::tempdir_in(workshop.scratch).map_err(no_room)?;
        let scripts = self.scripts(control, point, directory.path())?;
        let (host, working_directory) = match choices.sandbox {
            Some(socket) => (ServerLaunchMethod::Sandbox(socket), None),
            None => (
                ServerLaunchMethod::Program(workshop.program),
                Some(directory.path()),
            ),
        };
        let destination = BackupDestination {
            store: Store::directory(directory.path())?.child("result"),
            encoding: Encoding::default(),
            installation: String::new(),
            trigger: usage::REPLAYED,
        };
        let failures = std::cell::RefCell::new(FailedCommands::default());
        let manifest = destination.create(control, &|draft| {
            let (mut objects, failures) = (Vec::new(), &mut *failures.borrow_mut());
            for (index, (object, script)) in source.objects.iter().zip(&scripts).enumerate() {
                let settings = &settings(workshop, working_directory, object);
                let shard = BaseShardSnapshot {
                    source: &source,
                    object,
                    script,
                    host,
                    settings,
                };
                let replica = ReplayServer::replay(control, shard, failures)?;
                script.file.set_len(0).map_err(no_room)?;
                let saved = save(control, &replica.server, draft, index, object);
                objects.push(
                    saved.map_err(|problem| with_exit_reason(control, &replica.server, problem))?,
                );
            }
            match failures.refusal() {
                Some(refusal) if !choices.skip_failed_commands => Err(refusal),
                _ => Ok(BackupContents {
                    objects,
                    ..base.manifest.contents.clone()
                }),
            }
        })?;
        Ok(ReplayedBackup {
            source: RestoreSource::backup(
                &destination.store,
                &manifest.id,
                DecryptionKeys::default(),
            )?,
            failures: failures.into_inner(),
            _directory: directory,
        })
    }

    fn scripts(
        &self,
        control: &TaskHandle,
        point: LogPosition,
        directory: &Path,
    ) -> Result<Vec<ReplayScript>> {
        let (chain, base) = self.origin(point)?;
        let version = &base.manifest.contents.version;
        let writer = |object| {
            ScriptWriter::new(
                directory,
                version,
                detail(object, "streamDatabase").unwrap_or(0),
            )
        };
        let writers = base.manifest.contents.objects.iter().map(writer);
        let mut scripts =
            ScriptWriters(writers.collect::<io::Result<_>>().map_err(no_room)?, point);
        control.begin(
            &format!(
                "reading the log of window {} up to {}",
                chain.id,
                point.time()
            ),
            0,
        );
        commands::read(
            control,
            &self.identities,
            (chain, base),
            point.time,
            &mut scripts,
        )?;
        let finished = scripts.0.into_iter().map(ScriptWriter::finish);
        finished.collect::<io::Result<_>>().map_err(no_room)
    }
}

/// Stores a snapshot of the temporary server, with the slots and memory limit of the shard in `base`.
fn save(
    control: &TaskHandle,
    server: &TemporaryServer,
    draft: &BackupWriter,
    index: usize,
    base: &BackupFile,
) -> Result<BackupFile> {
    control.begin(&format!("saving {}", base.name), 0);
    let mut shard = server.servers.shards(control)?.swap_remove(0);
    let slots = base
        .details
        .get("slots")
        .map(|slots| slots.parse())
        .transpose();
    shard.slots = slots.map_err(|error| damaged(&base.file, error))?;
    let snapshot = SnapshotRequest::prepare(&server.servers, &shard.head)?.start(control)?;
    let mut object = backup::store(control, draft, index, &shard, snapshot)?;
    usage::inherit_limit(&mut object, base);
    Ok(object)
}

/// The temporary server's configuration. It lifts the release's current limits, which may be stricter than during the recording.
fn settings(
    workshop: ReplayEnvironment,
    directory: Option<&Path>,
    base: &BackupFile,
) -> Vec<String> {
    let mut lines = workshop.release.map_or_else(
        || drill::bundled_modules().collect(),
        RestoreDrillTarget::settings,
    );
    lines.retain(|line| !(line.starts_with("rename-command ") && line.ends_with("\"\"")));
    lines.extend(drill::recorded_limits(base));
    lines.push("maxmemory 0\nmaxmemory-clients 0".to_owned());
    lines.extend(directory.map(|directory| {
        let quoted = directory
            .to_string_lossy()
            .replace('\\', "\\\\")
            .replace('"', "\\\"");
        format!("dir \"{quoted}\"")
    }));
    lines
}
