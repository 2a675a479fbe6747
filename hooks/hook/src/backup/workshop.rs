//! Finds what a temporary server needs: its program, scratch space and the release's configuration.

use std::path::{Path, PathBuf};

use midships_backup_redis::continuous::replay::{ReplayEnvironment, ReplayOptions};
use midships_backup_redis::drill::RestoreDrillTarget;
use midships_backup_redis::sandbox;
use midships_engine::step::Problem;
use tokio::signal::unix::{SignalKind, signal};

use super::arguments::StoreArguments;
use crate::input::desired::DesiredFile;
use crate::kubernetes::connection;
use crate::output::failure::Failure;
use crate::tasks::job::mismatch;
use crate::tasks::storage;

// The mount points in the template redis/templates/backup.yaml.
const SERVER_CONFIGURATION: &str = "/backup/server/redis.conf";
const SCRATCH: &str = "/tmp";
const SANDBOX: &str = "/backup/sandbox";
const SOCKET: &str = "/backup/sandbox/socket";

fn installed_program() -> &'static Path {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let has_redis =
        std::env::split_paths(&path).any(|directory| directory.join("redis-server").exists());
    Path::new(if has_redis {
        "redis-server"
    } else {
        "valkey-server"
    })
}

/// `backup sandbox`: runs the temporary servers that replay a continuous backup, in a separate
/// container of the Job that has no credentials.
pub(crate) fn serve_sandbox() -> Result<(), Failure> {
    let (failed, failure) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || failed.send(sandbox::serve(Path::new(SOCKET), installed_program())));
    let served = connection::block_on(async {
        // Handle SIGTERM explicitly, because the first process of a container ignores a signal for
        // which it has no handler.
        let mut terminate = signal(SignalKind::terminate())?;
        tokio::select! {
            _ = terminate.recv() => Ok(()),
            served = failure => served.unwrap_or(Ok(())),
        }
    });
    served?.map_err(|error| Failure::Crash(format!("{SOCKET}: {error}")))
}

/// Owns the paths and the configuration that a [`ReplayEnvironment`] borrows to start temporary servers.
pub(crate) struct TemporaryServerSetup {
    program: PathBuf,
    scratch: PathBuf,
    /// The servers' configuration and the number of shards. Older charts do not mount the configuration.
    release: Option<(String, u64)>,
}

impl TemporaryServerSetup {
    pub(crate) fn of(place: &StoreArguments, program: Option<&Path>) -> Result<Self, Problem> {
        let program = program.unwrap_or_else(|| installed_program()).to_owned();
        let Some(desired) = &place.desired else {
            return Ok(Self {
                program,
                scratch: storage::spool_directory(),
                release: None,
            });
        };
        let file = DesiredFile::read(desired).map_err(mismatch)?;
        let shards = file.desired.view().shards().count();
        let configuration = std::fs::read_to_string(SERVER_CONFIGURATION).ok();
        Ok(Self {
            program,
            scratch: SCRATCH.into(),
            release: configuration.map(|text| (text, shards.unwrap_or(1))),
        })
    }

    /// Returns the replay options. A Job uses the sandbox container if its chart provides one.
    pub(crate) fn choices(&self) -> ReplayOptions<'static> {
        ReplayOptions {
            sandbox: (self.release.is_some() && Path::new(SANDBOX).exists())
                .then_some(Path::new(SOCKET)),
            ..ReplayOptions::default()
        }
    }

    pub(crate) fn workshop(&self) -> ReplayEnvironment<'_> {
        let release = self
            .release
            .as_ref()
            .map(|(configuration, shards)| RestoreDrillTarget::new(configuration, *shards));
        ReplayEnvironment {
            program: &self.program,
            scratch: &self.scratch,
            release,
        }
    }
}
