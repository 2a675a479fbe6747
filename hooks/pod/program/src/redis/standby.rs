//! The server of a standby release, or of a takeover's source, outside Redis Cluster. The hook Jobs change its role.

use midships_client_redis::InfoFields;
use midships_client_redis::sync_lock::LOCKED;

use super::data;
use super::image::Version;
use super::session::Replication;
use super::settings::{NOBODY, Settings};
use crate::environment::PROGRAM;
use crate::outcome::Result;
use crate::{files, log};

/// Names the primary whose data the volume holds. Only a sync from that address may replace the data.
pub(super) const MARKER: &str = "midships-standby";
/// Exists while a takeover has stopped the writes of this server, by adding [`FENCE`] to `min-replicas-to-write`.
const FENCED: &str = "midships-taken-over";
const FENCE: u64 = 900_000;
/// A standby announces a closed port here, because the primary's Sentinels would undo its promotion.
pub(super) const ANNOUNCED: &str = "127.0.0.1";
/// Exists if the release has an agent that checks the primary before each sync.
pub(super) const AGENT: &str = "/config/server/agent";
const TAKEOVER: &str = "/config/server/takeover";

/// The host and port from which a standby with this configuration replicates. The hook Jobs save each role change in it.
pub(super) fn primary(running: &Settings) -> Option<&str> {
    running
        .value("replicaof")
        .filter(|_| running.value("replica-announce-ip") == Some(ANNOUNCED))
}

/// The host and port to replicate from at a start, or `None` on a primary.
pub(super) fn upstream(last: &Settings) -> Option<String> {
    let [declared, recorded] =
        ["/config/server/primary", MARKER].map(|file| files::read(file).trim_end().to_owned());
    if !last.0.is_empty() {
        // A restarted container keeps its role, because the mounted ConfigMap can be a minute out of date.
        primary(last).map(str::to_owned)
    } else if declared.is_empty() {
        // The source may still accept writes, so only the hook Job promotes this copy.
        Some(recorded).filter(|it| !it.is_empty() && files::exists(TAKEOVER))
    } else if recorded != declared && data::store::scan().has_data() {
        log::say(
            "this volume has data that may not be on the primary; the next helm upgrade decides whether to replace it",
        );
        Some(NOBODY.to_owned())
    } else {
        Some(declared)
    }
}

/// Configures a standby, or a primary that a takeover has fenced. It must come after the passwords.
pub(super) fn configure(settings: &mut Settings, upstream: Option<&str>, version: &Version) {
    let Some(upstream) = upstream else {
        if files::exists(FENCED) {
            settings.add(&format!("min-replicas-to-write {}", min_replicas()));
        }
        return;
    };
    settings.add(&format!("replicaof {upstream}\nreplica-announce-ip {ANNOUNCED}\nreplica-announce-port 1\nreplica-priority 0"));
    if settings.has_tls() {
        settings.add("tls-replication yes");
    }
    // No primary accepts these credentials, so the server syncs only once the standby's agent has checked the primary.
    if files::exists(AGENT) || files::exists(TAKEOVER) {
        if version.series >= (6, 0) {
            settings.add(&format!("masteruser {LOCKED}"));
        }
        if version.series < (6, 0) || settings.value("requirepass").is_none() {
            settings.add(&format!("masterauth {LOCKED}"));
        }
    }
}

/// Keeps the marker in step with the role.
pub(super) fn record(primary: Option<&str>) -> Result {
    match primary {
        Some(NOBODY) => Ok(()),
        Some(primary) => files::update(MARKER, &format!("{primary}\n")),
        None => files::remove(MARKER),
    }
}

/// A standby is ready once it has synced. It stays ready when the primary is lost.
pub(super) fn why_unready(primary: &str, info: &InfoFields) -> Option<&'static str> {
    let has_keys = info
        .all()
        .any(|(name, value)| name.starts_with("db") && value.starts_with("keys="));
    if primary == NOBODY {
        Some(
            "this standby has data of its own and does not replicate; run helm upgrade, which replaces the data only if the primary has all \
             of it or replication.discardLocalData is true",
        )
    } else {
        (!info.is_linked() && info.offset() == 0 && !has_keys)
            .then_some("this standby has not synced with its primary yet")
    }
}

/// Keeps the fence's marker in step with `min-replicas-to-write`.
pub(super) fn record_fence(min_replicas: u64) -> Result {
    match min_replicas {
        0..100_000 => files::remove(FENCED),
        FENCE..910_000 => files::mark(FENCED),
        // A value with which a start or a switchover stops writes says nothing about the fence.
        _ => Ok(()),
    }
}

/// The configured `min-replicas-to-write`, with the fence if the volume has its marker.
pub(super) fn min_replicas() -> u64 {
    let configured = Settings::declared()
        .number("min-replicas-to-write")
        .unwrap_or(0);
    if !files::exists(FENCED) {
        return configured;
    }
    log::say(&format!(
        "rejecting writes, because another release has taken over from this one. To accept them again, without the writes since the cutover, \
         run this in each server pod: {PROGRAM} cli --local CONFIG SET min-replicas-to-write {configured}"
    ));
    configured + FENCE
}
