//! Replaces the AOF with an RDB file, through a temporary server that only this process can reach.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read};
use std::time::Duration;

use midships_pod_decisions::redis::files::SNAPSHOT;
use tokio::process::{Child, Command};

use crate::outcome::Result;
use crate::redis::image;
use crate::redis::session::Session;
use crate::redis::settings::{NOBODY, Settings};
use crate::{files, log};

/// It replaces the real file only after it has been verified.
const CONVERTED: &str = "midships-converted.rdb";
const SOCKET: &str = "/run/redis/second.sock";
const CONFIGURATION: &str = "/run/redis/second.conf";
const ROLL_BACK: &str = "roll back the last change of values";

/// The number of databases needed to replay an AOF that has no record of it.
pub(super) fn databases_in_aof() -> Result<u64> {
    let (manifest, mut highest, mut line) = (super::store::scan().manifest(), 0, Vec::new());
    for name in manifest
        .files()
        .into_iter()
        .filter(|name| name.strip_suffix(".aof").is_some() && files::exists(name))
    {
        let (mut file, mut arguments) = (
            BufReader::new(files::about(name, std::fs::File::open(files::path(name)))?),
            0_u8,
        );
        while files::about(name, (&mut file).take(4096).read_until(b'\n', &mut line))? > 0 {
            let word = line.trim_ascii_end();
            if arguments > 0 {
                let number = String::from_utf8_lossy(word)
                    .parse()
                    .ok()
                    .filter(|number| *number < 20_000);
                highest = highest.max(number.unwrap_or(0));
            }
            // Each of at most two arguments follows a line with its length.
            arguments = if word == b"SELECT" || word.eq_ignore_ascii_case(b"SWAPDB") {
                4
            } else {
                arguments.saturating_sub(1)
            };
            line.clear();
        }
    }
    Ok(highest + 1)
}

struct Temporary {
    process: Child,
    session: Session,
}

impl Temporary {
    /// It inherits the real configuration, because settings such as `proto-max-bulk-len` change how a file is loaded. As a replica
    /// without a master it neither expires nor evicts keys, so its key counts are stable.
    async fn start(settings: &Settings, append_only: &str, databases: u64) -> Result<Self> {
        let omitted = [
            "tls-",
            "cluster-",
            "min-replicas-",
            "save ",
            "maxmemory ",
            "rename-command ",
        ];
        let inherited = settings
            .0
            .lines()
            .filter(|line| !omitted.iter().any(|start| line.starts_with(start)));
        let mut own = Settings(inherited.flat_map(|line| [line, "\n"]).collect());
        own.add(&image::module_lines(&settings.0));
        own.add(&format!(
            "port 0\nunixsocket {}\ndbfilename {CONVERTED}\nappendonly {append_only}\ndatabases {databases}\n\
             auto-aof-rewrite-percentage 0\nsave \"\"\nreplicaof {NOBODY}\nreplica-serve-stale-data yes",
            files::spelled(SOCKET)
        ));
        files::write_private(CONFIGURATION, &own.0)?;
        let mut command = Command::new(image::program("server")?);
        let mut process = command
            .arg(files::path(CONFIGURATION))
            .stdout(std::io::stderr())
            .kill_on_drop(true)
            .spawn()?;
        while process.try_wait()?.is_none() {
            if let Ok(session) = Session::at_socket(SOCKET, Duration::from_hours(24)).await
                && session.tell(&["PING"]).await.is_ok()
            {
                return Ok(Self { process, session });
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        Err("the temporary server has stopped".into())
    }

    async fn key_counts(&self) -> Result<BTreeMap<u64, u64>> {
        let info = self.session.info(&["INFO", "keyspace"]).await?;
        let count = |(name, value): (&str, &str)| {
            Some((
                name.strip_prefix("db")?.parse().ok()?,
                value
                    .strip_prefix("keys=")?
                    .split(',')
                    .next()?
                    .parse()
                    .ok()?,
            ))
        };
        Ok(info.all().filter_map(count).collect())
    }

    /// The next server needs the memory.
    async fn stop(mut self) -> Result {
        drop(self.session.tell(&["SHUTDOWN", "NOSAVE"]).await);
        self.process.wait().await?;
        Ok(())
    }
}

async fn write_and_verify(settings: &Settings, databases: u64, needed: u64) -> Result {
    let source = Temporary::start(settings, "yes", needed.max(databases)).await;
    let source = source.map_err(|_| {
        format!("cannot load the AOF, which is unchanged: see the log lines above, and {ROLL_BACK}")
    })?;
    let expected = source.key_counts().await?;
    let counts = expected
        .iter()
        .map(|(database, keys)| format!("db{database}={keys}"))
        .collect::<Vec<_>>()
        .join(" ");
    if let Some(last) = expected.keys().last().filter(|last| **last >= databases) {
        let fix = format!("set tuning.databases to at least {}", last + 1);
        return Err(format!("tuning.databases is {databases}, but database {last} has keys ({counts}). The data is unchanged: {fix}").into());
    }
    let saved = source.session.tell(&["SAVE"]).await;
    saved.map_err(|error| format!("cannot write an RDB file ({error}). The AOF is unchanged: check persistence.storage.size"))?;
    source.stop().await?;
    match Temporary::start(settings, "no", databases).await {
        Ok(copy) if copy.key_counts().await? == expected => copy.stop().await,
        _ => Err(format!("the new RDB file does not have the AOF's key counts ({counts}). The AOF is unchanged: {ROLL_BACK}").into()),
    }
}

/// Converts the AOF. The new file is loaded with the new settings, and must have the same key counts.
pub(super) async fn aof_to_snapshot(settings: &Settings, databases: u64, needed: u64) -> Result {
    log::say("converting the AOF to an RDB file");
    write_and_verify(settings, databases, needed)
        .await
        .inspect_err(|_| drop(files::remove(CONVERTED)))?;
    files::rename(CONVERTED, SNAPSHOT)?;
    super::store::remove_aof()
}
