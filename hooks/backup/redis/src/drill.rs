//! Proves that a backup can be restored: each shard goes into a temporary server, through the same code as a real restore.

use std::io::{self, Write};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::codec::damaged;
use midships_backup::source::Source;
use midships_client_redis::{Client, Credentials};
use midships_engine::step::Problem;
use midships_engine::task::Control;

use crate::connection::{Connection, random_word};
use crate::restore::{Overwrite, Restore, Restored};
use crate::usage::{Usage, detail};
use crate::{Servers, threads};
use midships_backup::manifest::Object;

/// Where the official Redis 8 image keeps its modules.
const MODULES: &str = "/usr/local/lib/redis/modules";

/// The prefixes of the settings that decide what a server accepts, and how much memory it takes.
const LIMITS: [&str; 11] = [
    "maxmemory",
    "databases ",
    "proto-max-bulk-len ",
    "client-query-buffer-limit ",
    "rename-command ",
    "sanitize-dump-payload ",
    "hash-",
    "list-",
    "set-max-",
    "zset-max-",
    "stream-",
];

/// The release that a backup has to fit.
#[derive(Clone, Copy, Debug)]
pub struct Release<'a> {
    configuration: &'a str,
    shards: u64,
}

impl<'a> Release<'a> {
    /// A release with this `redis.conf` and this number of shards.
    #[must_use]
    pub fn new(configuration: &'a str, shards: u64) -> Self {
        Self {
            configuration,
            shards,
        }
    }

    fn settings(self) -> Vec<String> {
        let is_limit = |line: &str| LIMITS.iter().any(|prefix| line.starts_with(prefix));
        // A module on an extra volume is not in this pod. The restore reports it if a key needs it.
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

    /// After a scale-in, each file can fit although all of them do not.
    fn require_room(self, source: &Source, limit: u64) -> Result<()> {
        let needed: u64 = source
            .objects
            .iter()
            .filter_map(Usage::recorded)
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

fn bundled_modules() -> impl Iterator<Item = String> {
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
fn recorded_settings(object: &Object) -> Vec<String> {
    let lines = [
        format!(
            "databases {}",
            detail(object, "databases").unwrap_or(0).max(16)
        ),
        format!(
            "maxmemory {}",
            Usage::recorded(object).map_or(0, |usage| usage.limit)
        ),
        "proto-max-bulk-len 64gb\nclient-query-buffer-limit 64gb".to_owned(),
    ];
    lines.into_iter().chain(bundled_modules()).collect()
}

/// Restores every object into a server started from `program`, with the `maxmemory` that the manifest records. Returns the number
/// of keys found there.
///
/// # Errors
/// When the server does not start, the restore fails, or a key count differs.
pub fn run(control: &Control, source: &Source, program: &Path) -> Result<u64> {
    run_for(control, source, program, None)
}

/// Like [`run`], but with the current limits of a release.
///
/// # Errors
/// When the backup could not be restored into that release.
pub fn run_for(
    control: &Control,
    source: &Source,
    program: &Path,
    release: Option<Release>,
) -> Result<u64> {
    let mut total = 0;
    for object in &source.objects {
        let settings = release.map_or_else(|| recorded_settings(object), Release::settings);
        let server = Temporary::start(control, program, &settings)?;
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
            overwrite: Overwrite::Never,
            save: &|_| Ok(()),
        };
        // The restore compares the file with the manifest, and fails if the server has too few keys.
        let Restored {
            keys,
            expired,
            found,
            ..
        } = restore.run(None)?;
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

/// A server on loopback with a random password and no persistence, which is killed on drop.
struct Temporary {
    process: Child,
    servers: Servers,
}

impl Temporary {
    fn start(control: &Control, program: &Path, settings: &[String]) -> Result<Self> {
        let failed = |why: String| {
            Problem::new(
                program.display(),
                why,
                "check that the server program is installed, or pass --server-program",
            )
        };
        let mut server =
            Self::spawn(program, settings).map_err(|error| failed(error.to_string()))?;
        let is_ready = threads::poll(
            control,
            Instant::now() + Duration::from_mins(1),
            &mut || {
                if let Ok(Some(status)) = server.process.try_wait() {
                    return Err(failed(format!(
                        "the temporary server stopped with {status}"
                    )));
                }
                let Servers {
                    client, addresses, ..
                } = &server.servers;
                let info = Connection::open(client, &addresses[0]).and_then(|mut it| it.info());
                // Another process may have taken the port.
                Ok(info.is_ok_and(|info| info.value("process_id") == Some(server.process.id())))
            },
        )?;
        is_ready
            .then_some(server)
            .ok_or_else(|| failed("the temporary server did not start".to_owned()))
    }

    fn spawn(program: &Path, settings: &[String]) -> io::Result<Self> {
        let address = TcpListener::bind("127.0.0.1:0")?.local_addr()?;
        let (password, file) = (random_word()?, random_word()?);
        let lines = [
            settings.join("\n"),
            format!("bind 127.0.0.1\nport {}", address.port()),
            format!("requirepass {password}"),
            format!("save \"\"\ndbfilename {file}.rdb"),
        ];
        let credentials = Some(Credentials {
            user: None,
            password: password.into(),
            previous: None,
        });
        let mut server = Self {
            process: Command::new(program)
                .arg("-")
                .stdin(Stdio::piped())
                .stdout(Stdio::null())
                .spawn()?,
            servers: Servers {
                client: Client {
                    credentials,
                    ..Client::default()
                },
                addresses: vec![address.to_string()],
                patience: Duration::ZERO,
            },
        };
        if let Some(mut input) = server.process.stdin.take() {
            writeln!(input, "{}", lines.join("\n"))?;
        }
        Ok(server)
    }
}

impl Drop for Temporary {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
