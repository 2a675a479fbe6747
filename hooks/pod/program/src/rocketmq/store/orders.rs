//! Carries out what a hook Job has left on a broker's volume for its next start. Each step can be repeated after an interruption.

use std::io;
use std::time::Duration;

use midships_pod_store::Volume;
use midships_pod_store::markers::{
    ABORT, CHECKPOINT, EPOCHS, FAR, FIRST_EPOCH, INDEX_TIME, LOCK, now,
};

use crate::log;

/// Whether the broker must wait until a Job registers it again.
pub(in crate::rocketmq) fn take_hold(volume: &Volume) -> io::Result<bool> {
    if volume.has("hold") {
        volume.rename("hold", "held")?;
    }
    if !volume.is_held() {
        volume.remove("held")?;
    }
    Ok(volume.has("held"))
}

/// Replaces an unused store with the one that a restore has staged.
pub(in crate::rocketmq) fn load_replacement(volume: &Volume, is_elected: bool) -> io::Result<()> {
    if !volume.has("replacement") {
        return Ok(());
    }
    // The restore has noted where the messages of `helm test` end.
    let tests_end = volume
        .read("replacement/midships-replaces")
        .split_whitespace()
        .next()
        .and_then(|it| it.parse().ok());
    if volume.has_message_at("store", tests_end.unwrap_or(0)) {
        log::say("dropping the restored store, because this broker has taken messages since");
        return volume.remove("replacement");
    }
    log::say("loading the restored store");
    // The broker keeps its registration and its accounts.
    for kept in [
        "brokerIdentity",
        "midships-version",
        "config/users",
        "config/acls",
    ] {
        let (from, to) = (format!("store/{kept}"), format!("replacement/{kept}"));
        if volume.has(&from) && !volume.has(&to) {
            volume.rename(&from, &to)?;
        }
    }
    if is_elected && volume.has_message_at("replacement", 0) {
        volume.write("replacement/epochFileCheckpoint", FIRST_EPOCH)?;
    }
    volume.write("reindex", "")?;
    volume.sync()?;
    for name in ["store", "new-replica"] {
        volume.remove(name)?;
    }
    volume.rename("replacement", "store")
}

/// Carries out the orders that concern a replica, or the queues.
pub(in crate::rocketmq) fn apply(volume: &Volume, is_fixed_master: bool) -> io::Result<()> {
    if volume.has("discard-store") {
        log::say("deleting the messages of this replica, as the hook has ordered");
        volume.remove("store")?;
        volume.sync()?;
        volume.remove("discard-store")?;
    }
    if !is_fixed_master && volume.is_empty() {
        // RocketMQ sends an empty replica only the newest commit log file or, with controllers, only the log. Any Job may add the rest.
        drop(volume.write("new-replica", ""));
    }
    merge_seed(volume)?;
    prune_queues(volume)?;
    index_everything(volume)
}

/// Whether a Job has left a file for this very restart. What it describes changes while a broker runs.
fn is_fresh(volume: &Volume, name: &str) -> bool {
    volume.modified(name) > now().checked_sub(Duration::from_mins(10))
        && !volume.is_newer(LOCK, name)
        && !volume.is_newer(EPOCHS, name)
}

/// Marks the removal of a topic's queues as intended. `doctor` reports a directory that is newer than all its queues.
fn accept_removals(volume: &Volume, topic: &str) -> io::Result<()> {
    let queues = volume.children(topic);
    if queues.is_empty() && volume.path(topic).is_dir() {
        return volume.remove(topic);
    }
    queues.iter().try_for_each(|queue| volume.touch(queue))
}

/// Drops the queues of deleted topics, which a replica keeps.
fn prune_queues(volume: &Volume) -> io::Result<()> {
    if is_fresh(volume, "prune") {
        log::say("dropping the queues of deleted topics");
        let list = volume.read("prune");
        for (topic, id) in list
            .lines()
            .filter_map(|line| line.split_once('/'))
            .filter(|(topic, id)| !topic.is_empty() && !id.is_empty())
        {
            for topic in ["consumequeue", "consumequeue_ext", "batchconsumequeue"]
                .map(|kind| format!("store/{kind}/{topic}"))
            {
                volume.remove(&format!("{topic}/{id}"))?;
                accept_removals(volume, &topic)?;
            }
        }
    }
    volume.remove("prune")
}

/// Has crash recovery index the whole commit log, as `salvage reindex` has asked.
fn index_everything(volume: &Volume) -> io::Result<()> {
    if !volume.has(LOCK) || !volume.has("index-everything") {
        return volume.remove("index-everything");
    }
    volume.write(ABORT, "")?;
    volume.remove(CHECKPOINT)?;
    volume
        .children("store/consumequeue")
        .iter()
        .try_for_each(|topic| accept_removals(volume, topic))?;
    volume.rename("index-everything", "reindex")
}

fn move_into_store(volume: &Volume, directory: &str, part: &str) -> io::Result<()> {
    volume.remove(&format!("store/{part}"))?;
    volume.rename(&format!("{directory}/{part}"), &format!("store/{part}"))
}

fn remove_timer(volume: &Volume) -> io::Result<()> {
    let all = volume.children("store");
    all.iter()
        .filter(|it| *it == "store/timerlog" || it.starts_with("store/timerwheel"))
        .try_for_each(|it| volume.remove(it))
}

/// Merges the older commit log files and their queues into the store, if the log that they lead up to is still there.
fn merge_seed(volume: &Volume) -> io::Result<()> {
    // After an election, the donor's queues and metadata may no longer apply.
    if !volume.has("seed")
        || volume.is_empty()
        || volume.read("seed/.epoch").trim().parse().ok() != volume.epoch()
    {
        return volume.remove("seed");
    }
    // The master's metadata and timer wheel replace the replica's, if the copy is fresh.
    if is_fresh(volume, "seed/.state/.copied") {
        remove_timer(volume)?;
        volume.rename("seed/.state", "seed/.accepted")?;
    }
    volume
        .names("seed/.accepted")
        .iter()
        .try_for_each(|part| move_into_store(volume, "seed/.accepted", part))?;
    let first = volume.read("seed/.first") + &volume.read("seed/.elected-first");
    if volume.path("store/commitlog").join(first.trim()).is_file() {
        log::say("adding the older messages to the store");
        // Crash recovery indexes the messages after the seed's checkpoint. Without the master's timer wheel, that is rebuilt from its queue.
        volume.write(ABORT, "")?;
        volume.write("reindex", "")?;
        if !volume.has("seed/.accepted") {
            remove_timer(volume)?;
            volume.remove("store/config/timercheck")?;
        }
        let log_files = volume
            .names("seed/commitlog")
            .into_iter()
            .map(|name| format!("commitlog/{name}"));
        for part in log_files
            .chain(volume.names("seed"))
            .filter(|part| part != "commitlog")
        {
            move_into_store(volume, "seed", &part)?;
        }
        volume.remove("new-replica")?;
        // With metadata that was too old, the next Job seeds the replica again.
        if volume.has("seed/.state") {
            volume.write("stale-queues", "")?;
        } else {
            volume.remove("stale-queues")?;
        }
    }
    volume.sync()?;
    volume.remove("seed")
}

/// Keeps RocketMQ's crash recovery from doing harm.
pub(in crate::rocketmq) fn guard_recovery(
    volume: &Volume,
    version: Option<[u32; 3]>,
) -> io::Result<()> {
    // That of 4.9 runs before the delay levels are read, and makes every delayed message due. That version also indexes a store without
    // queues at a normal start. A broker writes to the lock at its first start.
    if matches!(version, Some([4, 9, _]))
        && volume.has("store/midships-restored")
        && volume.size(LOCK) == 0
    {
        volume.remove(ABORT)?;
    }
    if volume.has(ABORT) && volume.size(CHECKPOINT) > 0 {
        drop(volume.patch(CHECKPOINT, INDEX_TIME, FAR));
    }
    Ok(())
}
