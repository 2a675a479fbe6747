//! What a volume remembers of its past: where, when and with which version a broker ran on it.

use std::time::Duration;

use midships_pod_store::Volume;
use midships_pod_store::markers::{ABORT, CHECKPOINT, LOCK, TABLE_COPIES, now};

use crate::environment::variable;
use crate::log;
use crate::outcome::{Incompatible, Result};

const NAMESPACE: &str = "midships-namespace";
const HOUR: u64 = 3600;

/// The namespace of the last start, if that is another one.
pub(in crate::rocketmq) fn other_namespace(volume: &Volume) -> Option<String> {
    Some(volume.read(NAMESPACE).trim().to_owned())
        .filter(|it| !it.is_empty() && *it != variable("NAMESPACE"))
}

/// Fails if the volume was copied from another namespace.
pub(in crate::rocketmq) fn require_own(volume: &Volume) -> Result {
    other_namespace(volume).filter(|_| variable("ORIGINAL_IS_GONE") != "true").map_or(Ok(()), |original| {
        Err(format!(
            "refusing to start: this volume was copied from namespace {original}. With controllers or shared name servers, the copy would \
             interfere with the original. Install with nameServers.source=Own and without controllers. If brokers.naming is Roles, keep the \
             controllers, give them empty volumes, and run kubectl midships recover-controllers. If the original no longer exists, you can \
             instead set the variable MIDSHIPS_ORIGINAL_IS_GONE to \"true\" in brokers.pod.env and, with controllers, controllers.pod.env."
        )
        .into())
    })
}

pub(in crate::rocketmq) fn record_namespace(volume: &Volume) {
    let line = variable("NAMESPACE") + "\n";
    if volume.read(NAMESPACE) != line {
        // A server must also start on a full volume.
        drop(volume.write(NAMESPACE, &line));
    }
}

/// The file that the broker wrote last, and when. Every few seconds it rewrites one in `config`; which ones depends on its settings.
pub(super) fn last_heartbeat(volume: &Volume) -> Option<(Duration, String)> {
    let files = volume
        .children("store/config")
        .into_iter()
        .chain([CHECKPOINT.to_owned()]);
    files
        .filter(|file| file != TABLE_COPIES)
        .filter_map(|file| Some((volume.modified(&file)?, file)))
        .max()
}

/// When a broker last ran on the volume. It is recorded, because a start changes the files' times and may be repeated.
pub(in crate::rocketmq) fn last_run(volume: &Volume) -> u64 {
    let recorded = volume.read("last-run").trim().parse().ok();
    recorded
        .filter(|_| volume.is_newer("last-run", LOCK))
        .unwrap_or_else(|| {
            let time = last_heartbeat(volume)
                .map_or_else(now, |(time, _)| time)
                .as_secs();
            drop(volume.write("last-run", &format!("{time}\n")));
            time
        })
}

/// Commit log files expire by their modification time. After a long stop, they would be deleted before consumers could read them, so the
/// time without a broker is added.
pub(in crate::rocketmq) fn pause_retention(volume: &Volume) -> Result {
    let Some((time, heartbeat)) = last_heartbeat(volume) else {
        return Ok(());
    };
    let downtime = now().saturating_sub(time);
    if downtime.as_secs() < HOUR {
        return Ok(());
    }
    for (_, file) in volume.log_files("store") {
        let shifted = (volume.modified(&file).unwrap_or_default() + downtime).min(now());
        volume
            .date(&file, shifted)
            .or_else(|_| volume.touch(&file))?;
    }
    volume.touch(&heartbeat)?;
    log::say(&format!(
        "the broker was down for {} h; message retention is extended by that time",
        downtime.as_secs() / HOUR
    ));
    if downtime.as_secs() >= 72 * HOUR {
        log::say(
            "WARNING: RocketMQ drops undecided transactions older than fileReservedTime, and timer messages that were due over 7 days ago",
        );
    }
    Ok(())
}

pub(in crate::rocketmq) fn spelled(version: [u32; 3]) -> String {
    version.map(|number| number.to_string()).join(".")
}

/// Fails unless a version can use the store. An older broker truncates the commit log at the first record that it cannot parse.
pub(in crate::rocketmq) fn require_compatible(
    volume: &Volume,
    version: Option<[u32; 3]>,
) -> Result {
    // The volumes of older charts have no record, but only version 5 creates these files.
    let is_of_five = volume.has("store/timerwheel") || volume.has("store/compaction");
    let Some((old, new)) = volume
        .version()
        .or(is_of_five.then_some([5, 0, 0]))
        .zip(version)
    else {
        return Ok(());
    };
    if new[..2] < old[..2] || (old < [4, 9, 0] && new[0] >= 5) {
        let (old, new, later) = (
            spelled(old),
            spelled(new),
            volume.version().map_or(" or later", |_| ""),
        );
        return Err(Incompatible(format!(
            "refusing to start RocketMQ {new} on data that was written by {old}{later}. The data is unchanged: set brokers.image.tag to that \
             version. Downgrades are not supported, and 5.x requires 4.9 first."
        ))
        .into());
    }
    Ok(())
}

/// Notes where a fixed master's log ends before its stop. A replica that is down then has nothing that the master lacks.
pub(in crate::rocketmq) fn record_stop(volume: &Volume, log_end: u64) {
    drop(
        volume
            .intact_since()
            .map(|since| volume.write("last-stop", &format!("{log_end} {since}\n"))),
    );
}

/// The next content of `intact-since`, and the offset that the log must reach for it, if the last broker has shut down cleanly.
pub(in crate::rocketmq) fn continuity(volume: &Volume) -> Option<(u64, String)> {
    if volume.is_empty() {
        return Some((0, format!("{} first", now().as_secs())));
    }
    let record = volume.read("last-stop");
    let (end, since) = record.trim_end().split_once(' ')?;
    (!volume.has(ABORT) && volume.is_newer("last-stop", LOCK))
        .then_some((end.parse().ok()?, since.to_owned()))
}
