//! The commands that only read.

use std::io;
use std::os::unix::fs::MetadataExt;

use super::input::Pod;
use crate::markers::VERSION;
use crate::{Volume, space};

/// The units in which a store is copied. A database is sent whole, with the metadata.
pub(super) fn parts(volume: &Volume, store: &str) -> Vec<String> {
    let of_kind = |kind: &str| {
        let directory = format!("{store}/{kind}");
        let names = if volume.is_database(&directory) {
            Vec::new()
        } else {
            volume.names(&directory)
        };
        names
            .into_iter()
            .map(|name| format!("{kind}/{name}"))
            .collect::<Vec<_>>()
    };
    ["commitlog", "consumequeue", "index"]
        .into_iter()
        .flat_map(of_kind)
        .collect()
}

/// As [`parts`], with the checkpoint.
pub(super) fn staged(volume: &Volume, stage: &str) -> Vec<String> {
    let mut found = parts(volume, stage);
    found.extend(
        volume
            .has(&format!("{stage}/checkpoint"))
            .then(|| "checkpoint".to_owned()),
    );
    found
}

pub(super) fn has_queue_database(volume: &Volume, store: &str) -> bool {
    ["consumequeue", "consumequeue_rocksdb"]
        .iter()
        .any(|name| volume.is_database(&format!("{store}/{name}")))
}

fn blocks(volume: &Volume, name: &str) -> u64 {
    let own = volume
        .path(name)
        .symlink_metadata()
        .map_or(0, |it| it.blocks());
    own + volume
        .children(name)
        .iter()
        .map(|child| blocks(volume, child))
        .sum::<u64>()
}

fn state(volume: &Volume, pod: Pod<'_>) -> io::Result<Vec<String>> {
    let created = volume
        .modified("new-replica")
        .map(|time| time.as_secs() * 1000);
    let has_joined_late = volume
        .first_stored()
        .zip(created)
        .is_some_and(|(stored, created)| stored < created);
    let facts = [
        (
            "joined-late",
            has_joined_late && pod.abilities.contains(&"aligns"),
        ),
        ("database", has_queue_database(volume, "store")),
        ("fixed-role", pod.has_fixed_role(volume)),
        ("empty", volume.is_empty()),
    ];
    let marks =
        ["new-replica", "stale-queues", "restore", "seed"].map(|mark| (mark, volume.has(mark)));
    let found = marks
        .into_iter()
        .chain(facts)
        .filter_map(|(word, holds)| holds.then_some(word));
    let mut lines: Vec<_> = pod
        .abilities
        .iter()
        .copied()
        .chain(found)
        .map(str::to_owned)
        .collect();
    lines.push(format!("version {}", volume.read(VERSION).trim()));
    lines.extend(
        volume
            .is_held()
            .then(|| format!("held {}", volume.read("held").trim())),
    );
    lines.extend(volume.controller_id().map(|id| format!("id {id}")));
    lines.extend(volume.epoch().map(|epoch| format!("epoch {epoch}")));
    // A part that is still arriving counts as missing, so its space counts as free.
    let incoming = volume
        .children("restore")
        .into_iter()
        .filter(|name| name.starts_with("restore/incoming-"));
    let arriving = incoming.map(|name| blocks(volume, &name)).sum::<u64>() / 2;
    let (used, free) = space(&volume.path(""))?;
    lines.push(format!(
        "kibibytes {} {}",
        used.saturating_sub(arriving),
        free + arriving
    ));
    Ok(lines)
}

/// The output of a command, if it is one of these.
pub(super) fn lines(
    volume: &Volume,
    pod: Pod<'_>,
    words: &[&str],
) -> io::Result<Option<Vec<String>>> {
    let below = |directory: &str| -> Vec<String> {
        let names = volume.names(&format!("store/{directory}")).into_iter();
        names.map(|name| format!("{directory}/{name}")).collect()
    };
    Ok(Some(match *words {
        ["is-empty"] => Vec::from_iter(volume.is_empty().then(|| "empty".to_owned())),
        ["parts", store] => parts(volume, store),
        ["staged", stage] => staged(volume, stage),
        ["volume"] => state(volume, pod)?,
        ["queues", ref topics @ ..] => topics.iter().copied().flat_map(below).collect(),
        ["used-queues"] => {
            let queues = below("consumequeue")
                .into_iter()
                .flat_map(|topic| below(&topic));
            queues.filter(|queue| !below(queue).is_empty()).collect()
        }
        // Where RocksDB holds the topic table, it cannot be edited.
        ["recent-topics"]
            if volume.has("store/config/topics") || volume.is_database("store/consumequeue") =>
        {
            Vec::new()
        }
        ["recent-topics"] => {
            let is_recent = |topic: &String| {
                volume.is_newer(&format!("store/{topic}"), "store/config/topics.json")
            };
            below("consumequeue")
                .into_iter()
                .filter(is_recent)
                .collect()
        }
        ["intact-since"] => Vec::from_iter(volume.intact_since()),
        _ => return Ok(None),
    }))
}
