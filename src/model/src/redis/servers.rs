//! The field groups that all Redis charts share, and the settings derived from them.

use std::collections::BTreeMap;

use serde::Serialize;

use super::metrics::Metrics;
use super::persistence::{Persistence, PersistenceMode};
use super::server::{MEMORY_PERCENT, MEMORY_PERCENT_OF_WRITERS, Memory, Server};
use super::settings::{ONLINE, word, yes_or_no};
use super::small_volume;
use super::timing::{
    DEADLINE_MARGIN_SECONDS, LEAST_DEADLINE_SECONDS, MEGABYTES_A_SECOND, STOP_SECONDS,
};
use super::tls::Tls;
use super::tuning::Tuning;
use super::version::Version;
use crate::fields::hook::HookJobSettings;
use crate::fields::network::NetworkPolicy;

/// A borrowed view of the field groups that all Redis charts have.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SharedFieldGroups<'a> {
    /// The product and its version.
    pub version: Version,
    /// Labels of all objects.
    pub common_labels: &'a BTreeMap<String, String>,
    /// The image, resources and pod settings of each server.
    pub server: &'a Server,
    /// The `maxmemory` share and the eviction policy.
    pub memory: &'a Memory,
    /// The RDB, AOF and volume settings.
    pub persistence: &'a Persistence,
    /// The remaining `redis.conf` settings.
    pub tuning: &'a Tuning,
    /// The certificate Secret and TLS enforcement.
    pub tls: &'a Tls,
    /// The clients that the NetworkPolicy admits.
    pub network_policy: &'a NetworkPolicy,
    /// The exporter and its `ServiceMonitor`.
    pub metrics: &'a Metrics,
    /// The settings of the hook Jobs.
    pub hook: &'a HookJobSettings,
    /// Whether an upgrade may reach a version that corrupts streams.
    pub allow_unsafe_streams: bool,
}

/// Implemented by the values of each chart that runs Redis or Valkey servers.
pub trait ServerValues: 'static {
    /// Borrows the field groups that all Redis charts share.
    fn groups(&self) -> SharedFieldGroups<'_>;

    /// The estimated maximum duration of an operation, in seconds.
    fn estimate_seconds(&self) -> u32;

    /// `maxmemory` as a percentage of the memory limit. The default depends on whether persistence is enabled.
    fn data_percent(&self) -> u32 {
        let groups = self.groups();
        match (groups.memory.percent, groups.persistence.mode) {
            (0, PersistenceMode::None) => MEMORY_PERCENT,
            (0, _) => MEMORY_PERCENT_OF_WRITERS,
            (set, _) => set,
        }
    }

    /// A server's `maxmemory` in MB, or `None` if the memory limit is malformed.
    fn data_megabytes(&self) -> Option<u64> {
        let groups = self.groups();
        let limit = groups.server.resources.limits.memory.mebibytes()?;
        let share = limit * u64::from(self.data_percent()) / 100;
        let capacity = small_volume::capacity(groups.persistence, limit)
            .filter(|_| groups.memory.percent == 0);
        Some(capacity.map_or(share, |capacity| capacity.min(share)))
    }

    /// The default termination grace period in seconds. It grows with the memory limit, to leave time for saving the data.
    fn stop_seconds(&self) -> u32 {
        let limit = self.groups().server.resources.limits.memory.mebibytes();
        let writing = limit.unwrap_or_default() / MEGABYTES_A_SECOND;
        STOP_SECONDS.saturating_add(u32::try_from(writing).unwrap_or(u32::MAX))
    }

    /// The time allowed for one server to stop and start, in seconds.
    fn restart_seconds(&self) -> u32 {
        let starting = self.groups().server.pod.startup_seconds;
        self.stop_seconds().saturating_add(starting)
    }

    /// The hook Job deadline in seconds: the configured value, or else the estimate plus a margin, and at least an hour.
    fn deadline_seconds(&self) -> u32 {
        match self.groups().hook.deadline_seconds {
            0 => {
                let estimate = self.estimate_seconds();
                LEAST_DEADLINE_SECONDS.max(estimate.saturating_add(DEADLINE_MARGIN_SECONDS))
            }
            set => set,
        }
    }

    /// The desired value of each directive that can be changed with `CONFIG SET`: the configured value, or else the server's default.
    fn online_settings(&self) -> BTreeMap<String, String> {
        online(&self.groups(), self.data_megabytes())
    }
}

impl Tuning {
    /// The runtime directives that depend only on `tuning` fields. Directives that some versions lack are omitted.
    pub(super) fn online_settings(&self) -> Vec<(&'static str, String)> {
        let lazy = || yes_or_no(self.lazy_freeing).to_owned();
        vec![
            ("timeout", self.timeout_seconds.to_string()),
            ("tcp-keepalive", self.tcp_keepalive_seconds.to_string()),
            ("maxclients", self.max_clients.to_string()),
            (
                "slowlog-log-slower-than",
                self.slow_microseconds.to_string(),
            ),
            ("slowlog-max-len", self.slow_remembered.to_string()),
            (
                "latency-monitor-threshold",
                self.latency_milliseconds.to_string(),
            ),
            ("notify-keyspace-events", self.keyspace_events.clone()),
            ("lazyfree-lazy-eviction", lazy()),
            ("lazyfree-lazy-expire", lazy()),
            ("lazyfree-lazy-server-del", lazy()),
            ("replica-lazy-flush", lazy()),
            (
                "activedefrag",
                yes_or_no(self.active_defragmentation).to_owned(),
            ),
            (
                "hash-max-ziplist-entries",
                self.compact_hash_fields.to_string(),
            ),
            (
                "hash-max-ziplist-value",
                self.compact_hash_bytes.to_string(),
            ),
            (
                "zset-max-ziplist-entries",
                self.compact_sorted_set_members.to_string(),
            ),
            (
                "zset-max-ziplist-value",
                self.compact_sorted_set_bytes.to_string(),
            ),
        ]
    }
}

/// The desired value of each directive that can be changed with `CONFIG SET`, given `maxmemory` in MB.
pub(crate) fn online(
    groups: &SharedFieldGroups<'_>,
    data_megabytes: Option<u64>,
) -> BTreeMap<String, String> {
    let tuning = groups.tuning;
    let set = &tuning.configuration;
    let others = ONLINE.iter().map(|(key, otherwise)| {
        let text = set.get(*key).map(word);
        (*key, text.unwrap_or_else(|| (*otherwise).to_owned()))
    });
    let mut settings = tuning.online_settings();
    settings.extend(others);
    let lazy = yes_or_no(tuning.lazy_freeing);
    if groups.version.has_lazy_deletes() {
        settings.push(("lazyfree-lazy-user-del", lazy.to_owned()));
    }
    if groups.version.has_lazy_flushes() {
        settings.push(("lazyfree-lazy-user-flush", lazy.to_owned()));
    }
    settings.extend(of_memory(groups.memory, data_megabytes));
    settings.extend(of_persistence(groups.persistence));
    let settings = settings.into_iter();
    settings.map(|(key, text)| (key.to_owned(), text)).collect()
}

fn of_memory(memory: &Memory, data_megabytes: Option<u64>) -> Vec<(&'static str, String)> {
    let policy = serde_json::to_value(memory.policy).ok();
    let policy = policy.and_then(|policy| policy.as_str().map(ToOwned::to_owned));
    let megabytes = data_megabytes.map(|megabytes| format!("{megabytes}mb"));
    let settings = [("maxmemory-policy", policy), ("maxmemory", megabytes)];
    let settings = settings.into_iter();
    settings
        .filter_map(|(key, text)| Some((key, text?)))
        .collect()
}

fn of_persistence(persistence: &Persistence) -> Vec<(&'static str, String)> {
    let points = persistence.save_points.iter();
    let points: Vec<String> = points
        .map(|point| format!("{} {}", point.seconds, point.changes))
        .collect();
    let points = if persistence.mode.has_snapshots() {
        points.join(" ")
    } else {
        String::new()
    };
    let mut settings = vec![("save", points)];
    if persistence.mode.has_append_only_file() {
        settings.extend([
            ("appendfsync", persistence.flush.word().to_owned()),
            (
                "auto-aof-rewrite-percentage",
                persistence.rewrite_percent.to_string(),
            ),
            (
                "auto-aof-rewrite-min-size",
                format!("{}mb", persistence.rewrite_least_megabytes),
            ),
        ]);
    }
    settings
}
