//! Fills a directory beside the store, and turns it into the store, a seed or a replacement. No broker reads a partial one.

use std::fs::OpenOptions;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::time::Duration;

use super::{archive, report};
use crate::Volume;
use crate::markers::{FAR, INDEX_TIME, now};

pub(super) const INCOMING: &str = "restore/incoming-";
/// The unit of the position that `write` takes.
const BLOCK: u64 = 64 << 10;

fn drop_others(volume: &Volume, stage: &str) -> io::Result<()> {
    let all = volume.children("restore");
    all.iter()
        .filter(|other| *other != stage)
        .try_for_each(|other| volume.remove(other))
}

fn make_directories(volume: &Volume, stage: &str, names: [&str; 3]) -> io::Result<()> {
    names
        .iter()
        .try_for_each(|name| volume.make_directory(&format!("{stage}/{name}")))
}

pub(super) fn receive(
    volume: &Volume,
    name: &str,
    stage: &str,
    input: &mut dyn Read,
) -> io::Result<()> {
    let directory = format!("{INCOMING}{name}");
    drop_others(volume, stage)?;
    volume.make_directory(&directory)?;
    make_directories(volume, stage, ["commitlog", "consumequeue", "index"])?;
    archive::unpack(volume, &directory, input)?;
    volume.sync()?;
    volume.write(&format!("{directory}/received"), "")
}

/// The directory that was received under a name, if it is complete.
pub(super) fn received(volume: &Volume, name: &str) -> io::Result<String> {
    let directory = format!("{INCOMING}{name}");
    let has = |mark: &str| volume.has(&format!("{directory}/{mark}"));
    // The receiver may still be unpacking or flushing.
    for _ in 0..100 {
        if has("received") || !volume.has(&directory) {
            break;
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    if has("lock") && has("received") {
        return Ok(directory);
    }
    Err(io::Error::other("the archive is incomplete"))
}

/// Moves the received parts into the stage, unless it has them.
pub(super) fn add(volume: &Volume, name: &str, stage: &str) -> io::Result<()> {
    let directory = received(volume, name)?;
    for part in report::staged(volume, &directory) {
        if !volume.has(&format!("{stage}/{part}")) {
            volume.rename(&format!("{directory}/{part}"), &format!("{stage}/{part}"))?;
        }
    }
    Ok(())
}

/// Moves all that was received into the stage, and drops the parts `dropped`.
fn complete(volume: &Volume, directory: &str, stage: &str, dropped: &[&str]) -> io::Result<()> {
    for mark in ["lock", "received"] {
        volume.remove(&format!("{directory}/{mark}"))?;
    }
    for part in dropped {
        volume.remove(&format!("{stage}/{part}"))?;
    }
    for part in volume.names(directory) {
        volume.remove(&format!("{stage}/{part}"))?;
        volume.rename(&format!("{directory}/{part}"), &format!("{stage}/{part}"))?;
    }
    volume.patch(&format!("{stage}/checkpoint"), INDEX_TIME, FAR)?;
    volume.sync()
}

/// Adds JSON members to a topic table, with a new version so that replicas fetch it.
fn with_topics(table: &str, members: &str) -> String {
    let start = table
        .find("\"topicConfigTable\":")
        .and_then(|key| Some(key + table[key..].find('{')? + 1));
    let Some((head, tail)) = start.map(|start| table.split_at(start)) else {
        return format!("{{\"topicConfigTable\":{{{members}}}}}");
    };
    let text = format!("{head}{members},{tail}");
    let mut pieces = text.split("\"timestamp\":");
    let first = pieces.next().unwrap_or_default().to_owned();
    pieces.fold(first, |text, rest| {
        let rest = rest.trim_start_matches(|it: char| it == ' ' || it.is_ascii_digit());
        format!("{text}\"timestamp\":{}{rest}", now().as_millis())
    })
}

/// Makes the stage, with the received metadata, the store of an empty master.
pub(super) fn activate(
    volume: &Volume,
    name: &str,
    stage: &str,
    topics: &str,
    expired: &[&str],
) -> io::Result<()> {
    let directory = received(volume, name)?;
    // The replica has indexed its whole log, and crash recovery would index deleted topics again. Only RocksDB keeps entries in memory.
    if !report::has_queue_database(volume, &directory) {
        volume.remove(&format!("{directory}/abort"))?;
    }
    if !topics.is_empty() {
        let table = format!("{directory}/config/topics.json");
        let found = volume.read(&table);
        // A broker loads the previous version of a table that it was rewriting, unless this one is valid.
        if volume.has(&table) && !found.trim_end().ends_with('}') {
            return Err(io::Error::other("the replica was rewriting its topics"));
        }
        volume.make_directory(&format!("{directory}/config"))?;
        volume.write(&table, &with_topics(&found, topics))?;
    }
    complete(volume, &directory, stage, expired)?;
    // This fails if a broker has started on the volume.
    volume.rename(stage, "store")?;
    volume.remove("restore")?;
    volume.sync()
}

/// Makes the stage the seed that the next start merges.
pub(super) fn seal(
    volume: &Volume,
    name: &str,
    stage: &str,
    first_file: &str,
    epoch: &str,
) -> io::Result<()> {
    /// Recovery would otherwise add the timer messages since the checkpoint to the wheel a second time.
    const MASTER_TIMER_OFFSET: u64 = 24;
    let (directory, metadata) = (received(volume, name)?, format!("{stage}/.state"));
    // A repeated command finds an empty stage.
    if volume.has(&format!("{stage}/checkpoint")) && !volume.has("seed") {
        if volume.epoch().is_some() {
            // The start of chart 0.5.0 checks no epoch, so it must not recognize this seed.
            volume.write(
                &format!("{stage}/.elected-first"),
                &format!("{first_file}\n"),
            )?;
            volume.write(&format!("{stage}/.epoch"), &format!("{epoch}\n"))?;
        } else {
            volume.write(&format!("{stage}/.first"), &format!("{first_file}\n"))?;
        }
        volume.remove(&metadata)?;
        if volume.has(&format!("{directory}/config")) {
            volume.patch(
                &format!("{directory}/config/timercheck"),
                MASTER_TIMER_OFFSET,
                FAR,
            )?;
            volume.make_directory(&metadata)?;
            for part in volume.names(&directory) {
                if part == "config" || part.starts_with("timer") {
                    volume.rename(
                        &format!("{directory}/{part}"),
                        &format!("{metadata}/{part}"),
                    )?;
                }
            }
            volume.write(&format!("{metadata}/.copied"), "")?;
        }
        complete(volume, &directory, stage, &[])?;
        volume.rename(stage, "seed")?;
    }
    volume.remove("restore")
}

/// Prepares the stage of a restore from a recording, and prints the commit log files that it already has.
pub(super) fn open(
    volume: &Volume,
    stage: &str,
    digest: &str,
    out: &mut dyn Write,
) -> io::Result<()> {
    let record = format!("{stage}/midships-digest");
    drop_others(volume, stage)?;
    // Another version may have hidden or numbered other messages.
    if volume.read(&record).trim_end() != digest {
        volume.remove(stage)?;
    }
    volume.remove("replacement")?;
    volume.remove(&format!("{stage}/consumequeue"))?;
    make_directories(volume, stage, ["commitlog", "consumequeue", "config"])?;
    volume.write(&record, &format!("{digest}\n"))?;
    for name in volume.names(&format!("{stage}/commitlog")) {
        writeln!(
            out,
            "{name} {}",
            volume.size(&format!("{stage}/commitlog/{name}"))
        )?;
    }
    Ok(())
}

/// The position is explicit, so the command of a killed Job can only write the same bytes again.
pub(super) fn write(
    volume: &Volume,
    name: &str,
    block: u64,
    length: u64,
    input: &mut dyn Read,
) -> io::Result<()> {
    if block == 0 {
        volume.remove(name)?;
    }
    volume.change(name, |path| {
        let mut file = OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(false)
            .open(path)?;
        file.seek(SeekFrom::Start(block * BLOCK))?;
        let is_whole = io::copy(
            &mut io::BufReader::with_capacity(256 << 10, input.take(length)),
            &mut file,
        )? == length;
        is_whole
            .then_some(())
            .ok_or_else(|| io::Error::other("it is incomplete, because the connection was lost"))
    })
}

/// Makes the stage the replacement that the next start loads, and prints where it is now.
pub(super) fn offer(
    volume: &Volume,
    stage: &str,
    file_size: u64,
    out: &mut dyn Write,
) -> io::Result<()> {
    if volume.has(&format!("{stage}/checkpoint")) {
        for file in volume.children(&format!("{stage}/commitlog")) {
            volume.resize(&file, file_size)?;
        }
        // Files expire by their modification time.
        for line in volume.read(&format!("{stage}/midships-ages")).lines() {
            if let Some((file, Ok(age))) =
                line.split_once(' ').map(|(file, age)| (file, age.parse()))
            {
                drop(volume.date(
                    &format!("{stage}/commitlog/{file}"),
                    now().saturating_sub(Duration::from_secs(age)),
                ));
            }
        }
        // The first file starts crash recovery, which builds the queues and the index.
        for (name, content) in [
            ("abort", ""),
            ("lock", ""),
            ("midships-restored", &format!("{stage}\n")),
        ] {
            volume.write(&format!("{stage}/{name}"), content)?;
        }
        volume.sync()?;
        volume.rename(stage, "replacement")?;
    }
    let is_at = |place: &str| {
        volume
            .read(&format!("{place}/midships-restored"))
            .trim_end()
            == stage
    };
    if is_at("replacement") {
        for name in [
            "restore",
            "replacement/midships-ages",
            "replacement/midships-digest",
        ] {
            volume.remove(name)?;
        }
    }
    for place in ["replacement", "store"].into_iter().filter(|it| is_at(it)) {
        writeln!(out, "{place}")?;
    }
    Ok(())
}
