//! Proves that a backup can be restored: each shard goes into a temporary server, through the same code as a real restore.

use std::path::Path;

use midships_backup::Result;
use midships_backup::codec::damaged;
use midships_backup::manifest::BackupFile;
use midships_backup::source::RestoreSource;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use crate::restore::{OverwritePolicy, Restore, RestoreCounts};
use crate::temporary::{ServerLaunchMethod, TemporaryServer};
use crate::usage::{MemoryUsage, detail};

/// The directory of the bundled modules in the official Redis 8 image.
const MODULES: &str = "/usr/local/lib/redis/modules";

/// The prefixes of the settings that decide what a server accepts, and how much memory it takes.
const LIMITS: [&str; 12] = [
    "maxmemory",
    "databases ",
    "proto-max-bulk-len ",
    "client-query-buffer-limit ",
    "rename-command ",
    "sanitize-dump-payload ",
    "hash-",
    "hll-",
    "list-",
    "set-max-",
    "zset-max-",
    "stream-",
];

/// The release whose configuration and shard count a backup is tested against.
#[derive(Clone, Copy, Debug)]
pub struct RestoreDrillTarget<'a> {
    configuration: &'a str,
    shards: u64,
}

impl<'a> RestoreDrillTarget<'a> {
    /// A release with this `redis.conf` and this number of shards.
    #[must_use]
    pub fn new(configuration: &'a str, shards: u64) -> Self {
        Self {
            configuration,
            shards,
        }
    }

    pub(crate) fn settings(self) -> Vec<String> {
        let is_limit = |line: &str| LIMITS.iter().any(|prefix| line.starts_with(prefix));
        // Modules on a release's extra volumes are not mounted in this pod, so they cannot be
        // loaded. The restore reports a missing module if a key needs it.
        let is_module = |line: &str| {
            line.starts_with("loadmodule ")
                && line
                    .split(' ')
                    .nth(1)
                    .is_some_and(|path| Path::new(path).exists())
        };
        let mut lines: Vec<_> = self
            .configuration
            .lines()
            .filter(|line| is_limit(line) || is_module(line))
            .map(str::to_owned)
            .collect();
        if self.configuration.contains("# bundled modules") {
            lines.extend(bundled_modules().filter(|line| !self.configuration.contains(line)));
        }
        lines
    }

    /// Checks the total memory. After a scale-in, each file can fit into one shard although all files together do not fit.
    fn require_room(self, source: &RestoreSource, limit: u64) -> Result<()> {
        let needed: u64 = source
            .objects
            .iter()
            .filter_map(MemoryUsage::recorded)
            .map(|usage| usage.data)
            .sum();
        let room = limit * self.shards;
        if self.shards < source.objects.len() as u64 && (1..needed).contains(&room) {
            let why = format!(
                "not enough memory: about {} MiB are needed, but all shards together have {} MiB",
                needed >> 20,
                room >> 20
            );
            return Err(Problem::new(
                source.name(),
                why,
                "add shards or memory, or take a new backup",
            ));
        }
        Ok(())
    }
}

pub(crate) fn bundled_modules() -> impl Iterator<Item = String> {
    let paths = std::fs::read_dir(MODULES)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path());
    paths
        .filter(|path| path.extension().is_some_and(|it| it == "so"))
        .map(|path| format!("loadmodule {}", path.display()))
}

/// The limits of the server that was backed up, as far as the manifest has them.
pub(crate) fn recorded_limits(object: &BackupFile) -> [String; 3] {
    [
        format!(
            "databases {}",
            detail(object, "databases").unwrap_or(0).max(16)
        ),
        format!(
            "maxmemory {}",
            MemoryUsage::recorded(object).map_or(0, |usage| usage.limit)
        ),
        "proto-max-bulk-len 64gb\nclient-query-buffer-limit 64gb".to_owned(),
    ]
}

fn recorded_settings(object: &BackupFile) -> Vec<String> {
    recorded_limits(object)
        .into_iter()
        .chain(bundled_modules())
        .collect()
}

/// Restores every object into a server started from `program`, with the `maxmemory` that the manifest records. Returns the number
/// of keys found there.
///
/// # Errors
/// When the server does not start, the restore fails, or a key count differs.
pub fn run(control: &TaskHandle, source: &RestoreSource, program: &Path) -> Result<u64> {
    run_for(control, source, program, None)
}

/// Like [`run`], but with the current limits of a release.
///
/// # Errors
/// When the backup could not be restored into that release.
pub fn run_for(
    control: &TaskHandle,
    source: &RestoreSource,
    program: &Path,
    release: Option<RestoreDrillTarget>,
) -> Result<u64> {
    let mut total = 0;
    for object in &source.objects {
        let settings =
            release.map_or_else(|| recorded_settings(object), RestoreDrillTarget::settings);
        let server =
            TemporaryServer::start(control, ServerLaunchMethod::Program(program), &settings)?;
        if let Some(release) = release {
            release.require_room(
                source,
                server.servers.shards(control)?[0].head.number("maxmemory"),
            )?;
        }
        let mut shard = source.clone();
        shard.objects = vec![object.clone()];
        let restore = Restore {
            control,
            servers: &server.servers,
            source: &shard,
            overwrite: OverwritePolicy::Never,
            save: &|_| Ok(()),
        };
        // The restore compares the file with the manifest, and fails if the server has too few keys.
        let RestoreCounts {
            keys,
            expired,
            found,
            ..
        } = restore
            .run(None)
            .or_else(|problem| server.require_running().and(Err(problem)))?;
        let counts =
            format!("{keys} live and {expired} expired keys in the backup, {found} in the server");
        if found > keys {
            return Err(damaged(&object.file, counts));
        }
        control.log(&format!("{}: {counts}", object.name));
        total += found;
    }
    Ok(total)
}
