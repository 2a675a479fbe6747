//! Counts the keys of Redis servers, to compare a start with its stop.

use futures::future::join_all;
use midships_client_redis::{Client, InfoFields};
use midships_operations_redis::DesiredRelease;

use super::stopping::information;
use crate::families::counts::DataCount;

/// The fields of `INFO keyspace` that count keys with a TTL, and hashes whose fields have one.
const EXPIRING: [&str; 3] = ["expires=", "subexpiry=", "keys_with_volatile_items="];
/// Parts of the names of the commands that can remove a key or give it a TTL.
const REMOVING: [&str; 13] = [
    "del", "unlink", "flush", "pop", "rem", "trim", "expire", "getex", "rename", "move", "migrate",
    "store", "sort",
];

fn field(line: &str, name: &str) -> u64 {
    let mut pairs = line.split(',');
    pairs
        .find_map(|pair| pair.strip_prefix(name)?.parse().ok())
        .unwrap_or(0)
}

/// The calls that did not fail, in a line of `INFO commandstats`.
pub(crate) fn successful_calls(line: &str) -> u64 {
    field(line, "calls=").saturating_sub(field(line, "failed_calls="))
}

/// Counts the keys without a TTL in a server's `INFO all`. Loading the data does not change its command statistics.
fn count(name: String, info: &InfoFields) -> DataCount {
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
pub(crate) async fn counts(client: &Client, desired: &DesiredRelease) -> Vec<DataCount> {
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
    use super::*;

    fn info(fields: &str) -> InfoFields {
        InfoFields::of(&fields.replace(' ', "\n"))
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
