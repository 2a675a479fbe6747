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
use midships_engine::journal::hexadecimal;
use midships_engine::step::Problem;
use midships_engine::task::Control;
use ring::rand::{SecureRandom, SystemRandom};

use crate::connection::Connection;
use crate::restore::{Overwrite, Restore, Restored};
use crate::{Servers, threads};

/// Where the official Redis 8 image keeps its modules.
const MODULES: &str = "/usr/local/lib/redis/modules";

/// Restores every object into a server started from `program`, and returns the number of keys found there.
///
/// # Errors
/// When the server does not start, the restore fails, or a key count differs.
pub fn run(control: &Control, source: &Source, program: &Path) -> Result<u64> {
    let mut total = 0;
    for object in &source.objects {
        let databases = object
            .details
            .get("databases")
            .and_then(|count| count.parse().ok());
        let server = Temporary::start(control, program, databases.unwrap_or(0).max(16))?;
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
    fn start(control: &Control, program: &Path, databases: u32) -> Result<Self> {
        let failed = |why: String| {
            Problem::new(
                program.display(),
                why,
                "check that the server program is installed, or pass --server-program",
            )
        };
        let mut server =
            Self::spawn(program, databases).map_err(|error| failed(error.to_string()))?;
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

    fn spawn(program: &Path, databases: u32) -> io::Result<Self> {
        let address = TcpListener::bind("127.0.0.1:0")?.local_addr()?;
        let mut random = [0; 24];
        SystemRandom::new()
            .fill(&mut random)
            .map_err(|_| io::Error::other("no random numbers"))?;
        let (password, file) = (hexadecimal(&random[8..]), hexadecimal(&random[..8]));
        let mut lines = vec![
            format!("bind 127.0.0.1\nport {}", address.port()),
            format!("requirepass {password}\ndatabases {databases}"),
            format!("save \"\"\ndbfilename {file}.rdb"),
            "proto-max-bulk-len 64gb\nclient-query-buffer-limit 64gb".to_owned(),
        ];
        let modules = std::fs::read_dir(MODULES)
            .into_iter()
            .flatten()
            .flatten()
            .map(|entry| entry.path());
        let modules = modules.filter(|path| path.extension().is_some_and(|it| it == "so"));
        lines.extend(modules.map(|path| format!("loadmodule {}", path.display())));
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
