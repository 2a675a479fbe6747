//! Cuts and pads the consume queues of a staged store.

use std::fs::OpenOptions;
use std::io;
use std::os::unix::fs::FileExt;

use super::input::number;
use crate::Volume;
use crate::commit_log::first_offset;

const ENTRY: u64 = 20;
const USUAL_ENTRIES: u64 = 300_000;
/// An entry for the second byte of the commit log, which has expired. For offset 0, a broker reads the oldest file that it still has.
const EXPIRED: [u8; 20] = [0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0];

/// Takes a `TOPIC/ID`, the offset at which to cut it and the offset up to which to pad it, for each queue.
pub(super) fn set_ends(volume: &Volume, store: &str, words: &[&str]) -> io::Result<()> {
    let topics = volume.children(&format!("{store}/consumequeue"));
    let files = topics
        .iter()
        .flat_map(|topic| volume.children(topic))
        .flat_map(|queue| volume.children(&queue));
    let entries = files
        .map(|file| volume.size(&file) / ENTRY)
        .find(|entries| *entries > 0);
    let (ends, []) = words.as_chunks() else {
        return Err(io::Error::other("each queue needs two offsets"));
    };
    ends.iter().try_for_each(|[queue, from, to]| {
        let queue = format!("{store}/consumequeue/{queue}");
        set_end(
            volume,
            &queue,
            entries.unwrap_or(USUAL_ENTRIES),
            number(from)?,
            number(to)?,
        )
    })
}

/// Writes to a file of so many entries, from a queue offset on.
fn write_entries(
    volume: &Volume,
    name: &str,
    entries: u64,
    offset: u64,
    bytes: &[u8],
) -> io::Result<()> {
    volume.change(name, |path| {
        let file = OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(false)
            .open(path)?;
        file.set_len(entries * ENTRY)?;
        file.write_all_at(bytes, offset % entries * ENTRY)
    })
}

fn set_end(volume: &Volume, queue: &str, entries: u64, from: u64, to: u64) -> io::Result<()> {
    let file_of = |offset: u64| format!("{queue}/{:020}", offset / entries * entries * ENTRY);
    volume.make_directory(queue)?;
    let last = from
        .checked_sub(1)
        .map(|last| (file_of(last), last % entries));
    if last.as_ref().is_none_or(|(file, _)| volume.has(file)) {
        for file in volume.children(queue) {
            if first_offset(&file) >= Some(from * ENTRY) {
                volume.remove(&file)?;
            }
        }
        if let Some((file, index)) = &last {
            // If it were cut in place, a repeated command could take its length for that of a whole file.
            let (cut, kept) = (
                format!("{queue}/.cut"),
                volume.bytes(file, 0, (index + 1) * ENTRY),
            );
            volume.remove(&cut)?;
            write_entries(volume, &cut, entries, 0, &kept)?;
            volume.rename(&cut, file)?;
        }
    }
    if from >= to {
        return Ok(());
    }
    let (padding, mut offset) = match last {
        // Commit log offsets must not decrease within a queue, so its last entry is repeated.
        Some((file, index)) => (volume.bytes(&file, index * ENTRY, ENTRY), from),
        None => (EXPIRED.to_vec(), (to - 1) / entries * entries),
    };
    if padding.len() != EXPIRED.len() {
        return Err(io::Error::other(format!(
            "{queue} has no entry before offset {from}"
        )));
    }
    while offset < to {
        let count = (entries - offset % entries).min(to - offset);
        let bytes = padding.repeat(count.try_into().map_err(io::Error::other)?);
        write_entries(volume, &file_of(offset), entries, offset, &bytes)?;
        offset += count;
    }
    Ok(())
}
