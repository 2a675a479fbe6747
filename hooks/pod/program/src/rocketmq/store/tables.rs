//! Keeps a complete copy of the topic and group tables, for the versions that rewrite them at each fetch.
//!
//! The tables are edited as text. They can be larger than the broker's memory allows twice, and chart 0.7 reads them line by line.

use std::io;
use std::time::Duration;

use midships_pod_store::Volume;
use midships_pod_store::markers::{
    ABORT, LOCK, TABLE_COPIES, TABLES, count_entries, now, rewrites_tables,
};

use super::records::last_heartbeat;
use crate::log;

const WATCHED: &str = "store/config/midships-whole/watched";
/// For how long a master's table must be unchanged. It may have been elected during a fetch that still goes on.
pub(in crate::rocketmq) const SETTLING: Duration = Duration::from_secs(3);

/// The files of one table.
pub(in crate::rocketmq) struct Table<'a> {
    volume: &'a Volume,
    file: String,
    /// The broker's previous version.
    previous: String,
    copy: String,
    /// Exists if the table may lack entries, and no copy has them.
    partial: String,
}

pub(in crate::rocketmq) fn all(volume: &Volume) -> [Table<'_>; 2] {
    TABLES.map(|name| Table {
        volume,
        file: format!("store/config/{name}"),
        previous: format!("store/config/{name}.bak"),
        copy: format!("{TABLE_COPIES}/{name}"),
        partial: format!("{TABLE_COPIES}/{name}.partial"),
    })
}

/// Whether the broker has finished writing a table.
fn is_written(text: &str) -> bool {
    text.lines().last() == Some("}")
}

/// The text before the entries of a table, the entries, and the text after them.
fn split(text: &str) -> Option<[&str; 3]> {
    let key = text
        .find("\"topicConfigTable\":")
        .or(text.find("\"subscriptionGroupTable\":"))?;
    let (head, rest) = text.split_at(key + text[key..].find('{')? + 1);
    let (entries, tail) = rest.split_at(rest.find("\n\t}")?);
    Some([head, entries, tail])
}

impl Table<'_> {
    fn entries(&self, file: &str) -> usize {
        count_entries(&self.volume.read(file))
    }

    pub(in crate::rocketmq) fn has_changed(&self) -> bool {
        self.volume.is_newer(&self.file, &self.copy)
    }

    pub(in crate::rocketmq) fn differs_from_copy(&self) -> bool {
        self.volume.has(&self.copy) && self.entries(&self.file) != self.entries(&self.copy)
    }

    /// Copies the table if it is provably complete, and returns whether it was.
    pub(in crate::rocketmq) fn keep(&self, is_master: bool) -> io::Result<bool> {
        let Some(time) = self.volume.modified(&self.file) else {
            return Ok(false);
        };
        let is_complete = || {
            // The previous version is empty exactly when the last write has ended a fetch.
            let previous = self.volume.read(&self.previous);
            (is_master && now() >= time + SETTLING)
                || (is_written(&previous) && count_entries(&previous) == 0)
        };
        let text = if is_complete() {
            self.volume.read(&self.file)
        } else {
            String::new()
        };
        if !is_written(&text)
            || count_entries(&text) == 0
            || !is_complete()
            || self.volume.modified(&self.file) != Some(time)
        {
            return Ok(false);
        }
        self.store_copy(&text, time)?;
        self.volume.remove(&self.partial).map(|()| true)
    }

    /// Before a stop: copies the table, or marks it if it has no copy.
    pub(in crate::rocketmq) fn keep_or_mark(&self, is_master: bool) -> io::Result<()> {
        if self.keep(is_master).unwrap_or(false)
            || self.volume.has(&self.copy)
            || !self.volume.has(&self.file)
        {
            return Ok(());
        }
        self.volume.write(&self.partial, "")
    }

    fn store_copy(&self, text: &str, time: Duration) -> io::Result<()> {
        self.volume.make_directory(TABLE_COPIES)?;
        self.volume.write(&self.copy, text)?;
        self.volume.date(&self.copy, time)
    }

    /// Whether the broker was killed while it deleted the entries.
    fn was_rewriting(&self) -> bool {
        let ended = last_heartbeat(self.volume)
            .map(|(time, _)| time.saturating_sub(Duration::from_secs(5)));
        let is_shrinking = || {
            self.entries(&self.file) < self.entries(&self.previous)
                && self.volume.modified(&self.file) > ended
        };
        self.volume.has(ABORT)
            && self.volume.has(&self.previous)
            && (!is_written(&self.volume.read(&self.file)) || is_shrinking())
    }

    /// Adds the entries of the copy to the table. Where both have one, the table's comes later and wins.
    fn complete(&self) -> io::Result<()> {
        let Some(time) = self.volume.modified(&self.copy) else {
            return Ok(());
        };
        let (copy, versions) = (self.volume.read(&self.copy), [&self.file, &self.previous]);
        let current = versions
            .into_iter()
            .map(|file| self.volume.read(file))
            .find(|text| is_written(text))
            .unwrap_or_default();
        if count_entries(&current) >= count_entries(&copy) {
            return Ok(());
        }
        log::say(&format!(
            "adding the entries that an interrupted fetch has removed from /data/{}",
            self.file
        ));
        let merged = split(&current)
            .filter(|_| count_entries(&current) > 0)
            .zip(split(&copy));
        let merged =
            merged.map(|([head, own, tail], [_, kept, _])| format!("{head}{kept},{own}{tail}"));
        if self
            .volume
            .write(&self.file, merged.as_ref().unwrap_or(&copy))
            .is_err()
        {
            // A rename needs no space. Entries that are newer than the copy return with the next fetch.
            log::say("cannot write to the volume: using the last complete copy");
            self.volume.remove(&format!("{}.part", self.file))?;
            return self.volume.rename(&self.copy, &self.file);
        }
        self.volume.date(&self.file, time)
    }
}

/// The copies are current unless a broker has run without a watcher since, as under an older chart.
fn is_watched(volume: &Volume) -> bool {
    volume.has(WATCHED) && !volume.is_newer(LOCK, WATCHED)
}

pub(in crate::rocketmq) fn mark_watched(volume: &Volume) -> io::Result<()> {
    if is_watched(volume) {
        return Ok(());
    }
    volume.make_directory(TABLE_COPIES)?;
    volume.write(WATCHED, "")
}

fn drop_outdated(volume: &Volume) -> io::Result<()> {
    if is_watched(volume) {
        Ok(())
    } else {
        volume.remove(TABLE_COPIES)
    }
}

/// Before a start changes any file's time: marks the tables that were incomplete when the broker was killed.
pub(in crate::rocketmq) fn mark_partial(volume: &Volume, can_be_replica: bool) -> io::Result<()> {
    drop_outdated(volume)?;
    for table in all(volume) {
        if can_be_replica
            && !volume.has(&table.copy)
            && rewrites_tables(volume.version())
            && table.was_rewriting()
        {
            drop(mark_watched(volume).and_then(|()| volume.write(&table.partial, "")));
        }
    }
    Ok(())
}

/// Before a start: completes the tables and, if the broker will rewrite them, copies them for its first fetch.
pub(in crate::rocketmq) fn restore(volume: &Volume, will_rewrite: bool) -> io::Result<()> {
    drop_outdated(volume)?;
    for table in all(volume) {
        table.complete()?;
        let text = volume.read(&table.file);
        if let Some(time) = volume
            .modified(&table.file)
            .filter(|_| will_rewrite && is_written(&text))
        {
            // On a full volume, the broker starts without a copy.
            drop(
                table
                    .store_copy(&text, time)
                    .and_then(|()| mark_watched(volume)),
            );
        }
    }
    Ok(())
}

pub(in crate::rocketmq) fn has_partial(volume: &Volume) -> bool {
    all(volume).iter().any(|table| volume.has(&table.partial))
}
