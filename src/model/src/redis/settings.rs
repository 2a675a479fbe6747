//! The `redis.conf` directives that can be changed without a restart.

use std::collections::BTreeMap;

use crate::fields::configuration::ConfigurationValue;

/// The directives without a field of their own that every version accepts in `CONFIG SET`, each with the default common to all versions.
///
/// The list comes from reading all directives from a fresh server of each version, and trying to set each one.
pub const ONLINE: [(&str, &str); 25] = [
    ("active-defrag-ignore-bytes", "104857600"),
    ("active-defrag-max-scan-fields", "1000"),
    ("active-defrag-threshold-lower", "10"),
    ("active-defrag-threshold-upper", "100"),
    ("activerehashing", "yes"),
    ("aof-rewrite-incremental-fsync", "yes"),
    (
        "client-output-buffer-limit",
        "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60",
    ),
    ("client-query-buffer-limit", "1073741824"),
    ("hll-sparse-max-bytes", "3000"),
    ("hz", "10"),
    ("lfu-decay-time", "1"),
    ("lfu-log-factor", "10"),
    ("list-compress-depth", "0"),
    ("list-max-ziplist-size", "-2"),
    ("loglevel", "notice"),
    ("lua-time-limit", "5000"),
    ("maxmemory-samples", "5"),
    ("no-appendfsync-on-rewrite", "no"),
    ("proto-max-bulk-len", "536870912"),
    ("rdb-save-incremental-fsync", "yes"),
    ("rdbcompression", "yes"),
    ("set-max-intset-entries", "512"),
    ("stop-writes-on-bgsave-error", "yes"),
    ("stream-node-max-bytes", "4096"),
    ("stream-node-max-entries", "100"),
];

/// The names of the directives that can change without a restart, joined by spaces for the
/// templates.
#[must_use]
pub fn online_keys() -> String {
    let keys: Vec<&str> = ONLINE.iter().map(|(key, _)| *key).collect();
    keys.join(" ")
}

/// The path of the values field that controls a directive. A directive without its own field is under `tuning.configuration`.
#[must_use]
pub fn field(setting: &str) -> String {
    let field = match setting {
        "maxmemory" => "memory.percent",
        "maxmemory-policy" => "memory.policy",
        "appendonly" => "persistence.mode",
        "save" => "persistence.savePoints",
        "appendfsync" => "persistence.flush",
        "auto-aof-rewrite-percentage" => "persistence.rewritePercent",
        "auto-aof-rewrite-min-size" => "persistence.rewriteLeastMegabytes",
        "timeout" => "tuning.timeoutSeconds",
        "tcp-keepalive" => "tuning.tcpKeepaliveSeconds",
        "maxclients" => "tuning.maxClients",
        "slowlog-log-slower-than" => "tuning.slowMicroseconds",
        "slowlog-max-len" => "tuning.slowRemembered",
        "latency-monitor-threshold" => "tuning.latencyMilliseconds",
        "notify-keyspace-events" => "tuning.keyspaceEvents",
        "activedefrag" => "tuning.activeDefragmentation",
        "hash-max-ziplist-entries" => "tuning.compactHashFields",
        "hash-max-ziplist-value" => "tuning.compactHashBytes",
        "zset-max-ziplist-entries" => "tuning.compactSortedSetMembers",
        "zset-max-ziplist-value" => "tuning.compactSortedSetBytes",
        "cluster-node-timeout" => "shards.nodeTimeoutMilliseconds",
        "cluster-require-full-coverage" => "shards.requireFullCoverage",
        "min-replicas-to-write" => "servers.minReplicas",
        "min-replicas-max-lag" => "servers.minReplicasLagSeconds",
        "replica-lazy-flush" => "tuning.lazyFreeing",
        lazy if lazy.starts_with("lazyfree-lazy-") => "tuning.lazyFreeing",
        other => return format!("tuning.configuration.{other}"),
    };
    field.to_owned()
}

/// For each directive that the chart derives from a field: its path in `tuning.configuration`, and that field.
pub(crate) fn managed_keys(online: BTreeMap<String, String>) -> Vec<(String, String)> {
    let at_startup = [
        ("aclfile", "authentication.users"),
        ("appendonly", "persistence.mode"),
        ("databases", "tuning.databases"),
        ("dir", "persistence.storage"),
        ("io-threads", "tuning.threads"),
        ("loadmodule", "tuning.modules"),
        ("masterauth", "authentication.source"),
        ("primaryauth", "authentication.source"),
        ("rename-command", "tuning.disabledCommands"),
        ("requirepass", "authentication.source"),
        ("tls-ca-cert-file", "tls.secretName"),
        ("tls-cert-file", "tls.secretName"),
        ("tls-key-file", "tls.secretName"),
        ("tls-port", "tls.secretName"),
        ("user", "authentication.users"),
    ];
    let mut fields: BTreeMap<_, _> = at_startup
        .map(|(key, field)| (key.to_owned(), field.to_owned()))
        .into();
    for key in online.into_keys() {
        let field = field(&key);
        if !field.starts_with("tuning.configuration.") {
            // Also reserve the directive's other spelling: Redis accepts both ziplist and listpack,
            // and both replica and slave.
            fields.insert(
                key.replace("ziplist", "listpack")
                    .replace("replica", "slave"),
                field.clone(),
            );
            fields.insert(key, field);
        }
    }
    let paths = fields.into_iter();
    paths
        .map(|(key, field)| (format!("tuning.configuration.{key}"), field))
        .collect()
}

/// Formats a value for `redis.conf`, in which booleans are `yes` and `no`.
#[must_use]
pub fn word(value: &ConfigurationValue) -> String {
    match value {
        ConfigurationValue::Truth(truth) => yes_or_no(*truth).to_owned(),
        other => other.to_string(),
    }
}

pub(crate) const fn yes_or_no(truth: bool) -> &'static str {
    if truth { "yes" } else { "no" }
}

#[cfg(test)]
mod tests;
