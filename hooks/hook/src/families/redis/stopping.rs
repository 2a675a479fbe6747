//! Saves, checks and counts the data of Redis servers before they stop.

use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_actions::stop_risk::StopRisk;
use midships_client_redis::{CallError, Client, Information};
use midships_operations_redis::{Desired, Server};

use crate::families::counts::DataCount;
use crate::output::log;

const POLL: Duration = Duration::from_millis(250);
const REPORT_EVERY: u32 = 40;
/// How long a Job waits for a save before a stop or a restart.
pub const LONGEST_SAVE: Duration = Duration::from_mins(30);
/// The fields of `INFO keyspace` that count keys with a TTL, and hashes whose fields have one.
const EXPIRING: [&str; 3] = ["expires=", "subexpiry=", "keys_with_volatile_items="];
/// Parts of the names of the commands that can remove a key or give it a TTL.
const REMOVING: [&str; 13] = [
    "del", "unlink", "flush", "pop", "rem", "trim", "expire", "getex", "rename", "move", "migrate",
    "store", "sort",
];

async fn information(
    client: &Client,
    server: &Server,
    section: &str,
) -> Result<Information, CallError> {
    let mut connection = client.connect(&server.address).await?;
    Ok(Information::of(&connection.text(&["INFO", section]).await?))
}

/// The servers whose data outlasts their pods.
pub fn persistent(desired: &Desired) -> impl Iterator<Item = &Server> {
    desired
        .servers()
        .filter(|_| !desired.requirements.is_ephemeral)
}

/// Whether the servers have no AOF, so that a failed save at their shutdown loses all writes since the last one.
pub fn has_only_snapshots(desired: &Desired) -> bool {
    !desired.settings.contains_key("appendfsync")
}

fn unverified(server: &Server, error: &CallError) -> StopRisk {
    StopRisk::Unverified(error.after_address(&server.address))
}

/// Returns why stopping a server with the whole release would lose data. With `needs_proof`, a
/// server that cannot be queried is a risk too.
pub async fn risk(
    client: &Client,
    server: &Server,
    needs_proof: bool,
) -> Result<Option<StopRisk>, CallError> {
    match information(client, server, "persistence").await {
        Err(error) if needs_proof => Ok(Some(unverified(server, &error))),
        info => Ok(StopRisk::of_redis(&info?)),
    }
}

/// Returns why restarting a server would lose data. A server that is down may restart. So may a
/// server that the Job cannot reach because its TLS settings change: it was checked before Helm
/// applied the manifests.
pub async fn restart_risk(client: &Client, server: &Server, needs_proof: bool) -> Option<StopRisk> {
    match information(client, server, "default").await {
        Err(error @ CallError::NotLetIn { .. }) if needs_proof => Some(unverified(server, &error)),
        info => StopRisk::of_redis_restart(&info.ok()?),
    }
}

/// Whether the server has to save a snapshot now, to prove that it would keep its data. If the save
/// during its shutdown failed, it would be too late to cancel the stop.
fn needs_save(info: &Information, has_no_running_peer: bool) -> bool {
    let is_only_copy = has_no_running_peer
        || (info.text("role") == Some("master") && info.value("connected_slaves") == Some(0));
    let has_changes = info.value("rdb_changes_since_last_save") != Some(0_u64);
    info.truth("aof_enabled") == Some(false)
        && info.truth("loading") != Some(true)
        && (StopRisk::of_redis(info).is_some() || (is_only_copy && has_changes))
}

/// Whether the server's shard has no other server. Its number of replicas cannot tell, because that
/// includes a recorder, a standby and the target of a takeover.
pub fn is_alone(desired: &Desired, server: &Server) -> bool {
    (desired.shards.iter()).any(|shard| matches!(&shard.servers[..], [it] if it.pod == server.pod))
}

/// Starts a save, unless `has_started`. Returns whether it has ended, successfully or not.
async fn poll_save(
    client: &Client,
    server: &Server,
    has_started: &mut bool,
) -> Result<bool, CallError> {
    if !*has_started {
        let mut connection = client.connect(&server.address).await?;
        match connection.ask(&["BGSAVE"]).await {
            Ok(_) => *has_started = true,
            // A save that is running already proves nothing, because it may be a snapshot that is
            // streamed to a replica.
            Err(CallError::Refused { .. }) => {}
            Err(error) => return Err(error),
        }
    }
    let info = information(client, server, "persistence").await?;
    // A server that cannot fork refuses the command, and records the failure.
    let has_tried = *has_started || StopRisk::of_redis(&info).is_some();
    Ok(has_tried && info.truth("rdb_bgsave_in_progress") != Some(true))
}

/// Saves a snapshot where that is needed, and waits for it. Returns a risk if the save has not ended
/// within `limit`. [`risk`] reports a save that has failed, and a server that does not respond.
pub async fn save(
    client: &Client,
    server: &Server,
    has_no_running_peer: bool,
    limit: Duration,
) -> Option<StopRisk> {
    let is_needed = async || {
        let info = information(client, server, "default").await;
        info.is_ok_and(|info| needs_save(&info, has_no_running_peer))
    };
    is_needed().await.then_some(())?;
    let (started, mut has_started) = (Instant::now(), false);
    for poll in (0..).take_while(|_| started.elapsed() < limit) {
        if poll % REPORT_EVERY == 0 {
            log::note(&format!("waiting for pod {} to save its data", server.pod));
        }
        match poll_save(client, server, &mut has_started).await {
            Ok(true) => return None,
            Ok(false) => {}
            // The server may have restarted, and then its status is not that of this save.
            Err(_) if is_needed().await => has_started = false,
            Err(_) => return None,
        }
        tokio::time::sleep(POLL).await;
    }
    Some(StopRisk::UnfinishedSave(limit))
}

fn field(line: &str, name: &str) -> u64 {
    let mut pairs = line.split(',');
    pairs
        .find_map(|pair| pair.strip_prefix(name)?.parse().ok())
        .unwrap_or(0)
}

/// The calls that did not fail, in a line of `INFO commandstats`.
pub fn successful_calls(line: &str) -> u64 {
    field(line, "calls=").saturating_sub(field(line, "failed_calls="))
}

/// Counts the keys without a TTL in a server's `INFO all`. Loading the data does not change its command statistics.
fn count(name: String, info: &Information) -> DataCount {
    let (mut count, mut with_ttl, mut writes) = (DataCount::exact(name, 0), 0, 0);
    count.uptime_seconds = info.value("uptime_in_seconds").unwrap_or(0);
    count.removals = info.value("evicted_keys").unwrap_or(0);
    count.most_removed = count.removals;
    let has_scripts = (info.all())
        .any(|(key, _)| key.starts_with("cmdstat_eval") || key.starts_with("cmdstat_fcall"));
    for (key, line) in info.all() {
        let command = key.strip_prefix("cmdstat_").unwrap_or_default();
        let calls = successful_calls(line);
        if key.starts_with("db") {
            let expiring = EXPIRING.iter().map(|name| field(line, name)).sum::<u64>();
            with_ttl += expiring;
            count.value += field(line, "keys=").saturating_sub(expiring);
        } else if command.contains("set") && !command.contains('|') {
            writes += calls;
        } else if calls > 0 && REMOVING.iter().any(|it| command.contains(it)) {
            count.removals += calls;
            count.most_removed = count.most_removed.saturating_add(match command {
                // Each key in a request takes at least six bytes, so the bytes received limit how
                // many keys were deleted.
                "del" | "unlink" if !has_scripts => {
                    info.value("total_net_input_bytes").unwrap_or(u64::MAX) / 6
                }
                "del" | "unlink" | "flushdb" | "flushall" => u64::MAX,
                _ => calls,
            });
        }
    }
    // `SET` can give an existing key a TTL, which removes it from the count of keys without one.
    // Allow for that too.
    let expiring = with_ttl + info.value("expired_keys").unwrap_or(0);
    count.most_removed = count.most_removed.saturating_add(writes.min(expiring));
    count
}

/// Counts the keys without a TTL in each shard whose master responds. Returns no counts for a
/// standby, because it gets its data from its primary.
pub async fn counts(client: &Client, desired: &Desired) -> Vec<DataCount> {
    let is_kept = !desired.requirements.is_ephemeral && !desired.is_standby();
    let shards = desired.shards.iter().filter(|_| is_kept);
    let counts = shards.map(async |shard| {
        let queries = (shard.servers.iter()).map(|server| information(client, server, "all"));
        let masters = join_all(queries)
            .await
            .into_iter()
            .flatten()
            .filter(|info| {
                info.text("role") == Some("master") && info.truth("loading") != Some(true)
            });
        let set = desired.stateful_set(shard.number);
        masters
            .map(|info| count(format!("keys without a TTL in {set}"), &info))
            .max_by_key(|count| count.value)
    });
    join_all(counts).await.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::{TcpListener, TcpStream};
    use std::process::{Command, Stdio};

    use tempfile::TempDir;

    use super::*;

    fn info(fields: &str) -> Information {
        Information::of(&fields.replace(' ', "\n"))
    }

    #[test]
    fn a_snapshot_is_taken_of_an_only_copy_and_after_a_failure() {
        let changed = "aof_enabled:0 rdb_changes_since_last_save:1 role:master";
        for (fields, has_no_running_peer, expected) in [
            (format!("{changed} connected_slaves:0"), false, true),
            (format!("{changed} connected_slaves:1"), false, false),
            (format!("{changed} connected_slaves:1"), true, true),
            (format!("{changed} rdb_last_bgsave_status:err"), false, true),
            (changed.replace("enabled:0", "enabled:1"), true, false),
            (changed.replace("save:1", "save:0"), true, false),
            (format!("{changed} loading:1"), true, false),
        ] {
            let is_needed = needs_save(&info(&fields), has_no_running_peer);
            assert_eq!(is_needed, expected, "{fields}");
        }
    }

    /// Runs `trial` on a real server with one unsaved key, whose snapshots take about a second.
    async fn with_slow_server<T>(trial: impl AsyncFnOnce(&Client, &Server, TempDir) -> T) -> T {
        let directory = tempfile::tempdir().unwrap();
        let address = TcpListener::bind("127.0.0.1:0")
            .unwrap()
            .local_addr()
            .unwrap();
        let settings = "--bind 127.0.0.1 --repl-diskless-sync yes --repl-diskless-sync-delay 0 --rdb-key-save-delay 900000";
        let mut process = Command::new("redis-server")
            .args(settings.split(' '))
            .args(["--port", &address.port().to_string()])
            .current_dir(&directory)
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        let (pod, address) = ("r-0".to_owned(), address.to_string());
        let (client, server) = (Client::default(), Server { pod, address });
        let result = tokio::time::timeout(Duration::from_mins(1), async {
            until(&client, &server, "loading", "0").await;
            send(&client, &server, &["SET", "key", "value"]).await;
            trial(&client, &server, directory).await
        });
        let result = result.await;
        process.kill().unwrap();
        process.wait().unwrap();
        result.unwrap()
    }

    async fn send(client: &Client, server: &Server, command: &[&str]) {
        let mut connection = client.connect(&server.address).await.unwrap();
        connection.ask(command).await.unwrap();
    }

    async fn until(client: &Client, server: &Server, field: &str, text: &str) {
        while !(information(client, server, "persistence").await)
            .is_ok_and(|it| it.text(field) == Some(text))
        {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    #[tokio::test]
    async fn a_streamed_snapshot_does_not_count_as_a_save() {
        let risk = with_slow_server(async |client, server, directory| {
            directory.close().unwrap();
            let mut recorder = TcpStream::connect(&server.address).unwrap();
            recorder.write_all(b"REPLCONF capa eof\r\n").unwrap();
            recorder.read_exact(&mut [0; 5]).unwrap();
            recorder.write_all(b"SYNC\r\n").unwrap();
            until(client, server, "rdb_bgsave_in_progress", "1").await;
            let unfinished = save(client, server, true, LONGEST_SAVE).await;
            unfinished.or(restart_risk(client, server, true).await)
        });
        let expected = StopRisk::Unsaved("rdb_last_bgsave_status");
        assert_eq!(risk.await, Some(expected));
    }

    #[tokio::test]
    async fn a_save_that_does_not_start_or_end_in_time_is_a_risk() {
        let limit = Duration::from_millis(100);
        for earlier in ["PING", "BGSAVE", "BGREWRITEAOF"] {
            let results = with_slow_server(async |client, server, _directory| {
                send(client, server, &[earlier]).await;
                let hurried = save(client, server, true, limit).await;
                let patient = save(client, server, true, LONGEST_SAVE).await;
                let info = information(client, server, "persistence").await.unwrap();
                (hurried, patient, info.value("rdb_changes_since_last_save"))
            });
            let expected = (Some(StopRisk::UnfinishedSave(limit)), None, Some(0_u64));
            assert_eq!(results.await, expected, "{earlier}");
        }
    }

    #[test]
    fn only_what_clients_can_have_removed_excuses_missing_keys() {
        let keys =
            "db0:keys=70,expires=10 db3:keys=45,expires=0,subexpiry=5 total_net_input_bytes:600";
        for (statistics, least_explained) in [
            ("cmdstat_get:calls=900 cmdstat_config|set:calls=3", 100),
            ("cmdstat_set:calls=900", 115),
            ("cmdstat_lpop:calls=7,failed_calls=2", 105),
            ("cmdstat_del:calls=1", 200),
            ("evicted_keys:3", 103),
        ] {
            let count = count(String::new(), &info(&format!("{keys} {statistics}")));
            assert!(!count.is_below(least_explained), "{statistics}");
            assert!(count.is_below(least_explained + 1), "{statistics}");
        }
        for statistics in [
            "cmdstat_flushall:calls=1",
            "cmdstat_del:calls=1 cmdstat_evalsha:calls=1",
        ] {
            let count = count(String::new(), &info(&format!("{keys} {statistics}")));
            assert!(!count.is_below(u64::MAX), "{statistics}");
        }
    }
}
