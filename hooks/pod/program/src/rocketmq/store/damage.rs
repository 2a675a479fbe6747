//! Finds store files that were cut off or deleted, which a broker would start without.

use std::collections::BTreeSet;
use std::io;

use midships_pod_store::Volume;
use midships_pod_store::commit_log::first_offset;
use midships_pod_store::markers::{ABORT, CHECKPOINT, EPOCHS, LOCK};

use crate::log;

const QUEUES: &str = "store/consumequeue";
/// Becomes `reindex` when all damaged queues are set aside. Without that mark, recovery would rebuild only their newest entries.
const SALVAGING: &str = "salvaging";

/// The first fault of the commit log.
pub(in crate::rocketmq) fn commit_log_fault(
    volume: &Volume,
    configured_size: Option<u64>,
) -> Option<String> {
    let all = volume.log_files("store");
    let (offset, first) = all.first()?;
    // The broker creates each file ahead of time, so a log that starts with an unused one has lost the file before.
    if *offset > 0 && !volume.bytes(first, 0, 1).is_empty() && !volume.has_message_at("store", 0) {
        return Some(format!(
            "[commit-log-gap /data/{first}] the commit log file before /data/{first} is missing"
        ));
    }
    let sizes: Vec<_> = all.iter().map(|(_, file)| volume.size(file)).collect();
    let largest = *sizes.iter().max()?;
    // A single file has no other to compare with, but every size is a number of MiB.
    let full = configured_size
        .filter(|_| largest % (1 << 20) != 0)
        .unwrap_or(largest);
    // A crash can leave the last file empty.
    let cut = sizes
        .strip_suffix(&[0])
        .unwrap_or(&sizes)
        .iter()
        .position(|size| *size != full)?;
    let (file, size) = (&all[cut].1, sizes[cut]);
    Some(format!(
        "[commit-log-truncated /data/{file} {full}] /data/{file} is truncated to {size} of {full} bytes"
    ))
}

/// The consume queue files that were cut off and the queues whose files were deleted since the last start, and the size of a whole file.
pub(super) fn damaged_queue_files(volume: &Volume) -> (Vec<String>, u64) {
    // The queues of a seed or a restore are incomplete until crash recovery has run.
    if !volume.has(LOCK) || volume.has("reindex") || volume.is_database(QUEUES) {
        return Default::default();
    }
    let locked = volume.modified(LOCK);
    // A former master can empty a queue when it drops its unreplicated messages, and records the new epoch afterwards. So can crash
    // recovery, in a start that ended before the broker locked the store.
    let emptied_until = Some(locked.max(volume.modified(EPOCHS)))
        .filter(|_| !volume.is_newer("queues-checked", LOCK));
    let (mut damaged, mut sizes) = (Vec::new(), Vec::new());
    for queue in volume
        .children(QUEUES)
        .iter()
        .flat_map(|topic| volume.children(topic))
    {
        let all = volume.children(&queue);
        if all.is_empty()
            && volume.path(&queue).is_dir()
            && emptied_until.is_some_and(|time| volume.modified(&queue) > time)
        {
            damaged.push(queue);
        }
        sizes.extend(
            all.into_iter()
                .filter(|file| first_offset(file).is_some())
                .map(|file| (volume.size(&file), file)),
        );
    }
    let full = sizes.iter().map(|(size, _)| *size).max().unwrap_or(0);
    let cut = sizes
        .into_iter()
        .filter(|(size, file)| (*size == 0 || *size != full) && volume.modified(file) > locked);
    damaged.extend(cut.map(|(_, file)| file));
    (damaged, full)
}

/// The first consume queue that has lost entries. The commit log cannot restore them exactly: it still has the messages of deleted topics,
/// and no longer has the offsets of expired ones.
pub(in crate::rocketmq) fn queue_fault(volume: &Volume) -> Option<String> {
    if volume.has(SALVAGING) {
        return Some("the salvage of a consume queue has not finished".to_owned());
    }
    let (damaged, full) = damaged_queue_files(volume);
    let is_mended = |file: &String| {
        // Entries have 20 bytes and no gaps. If an unused one remains, the cut has removed only zeros.
        let end = volume.bytes(file, volume.size(file).saturating_sub(40), 40);
        let is_mended = end == [0; 40] && volume.resize(file, full).is_ok();
        if is_mended {
            log::say(&format!("restored the unused end of /data/{file}"));
        }
        is_mended
    };
    let file = damaged.into_iter().find(|file| !is_mended(file))?;
    Some(format!(
        "/data/{file} is a damaged consume queue, so its messages would be invisible"
    ))
}

/// Moves the damaged queues out of the store, and has crash recovery build them again.
pub(super) fn set_queues_aside(volume: &Volume, time: u64) -> io::Result<()> {
    let kept = format!("before-{time}");
    volume.write(SALVAGING, "")?;
    volume.make_directory(&kept)?;
    volume.write(ABORT, "")?;
    if volume.has(CHECKPOINT) {
        volume.rename(CHECKPOINT, &format!("{kept}/checkpoint"))?;
    }
    volume.sync()?;
    let (damaged, _) = damaged_queue_files(volume);
    let queues: BTreeSet<Vec<_>> = damaged
        .iter()
        .map(|file| file.split('/').skip(2).take(2).collect())
        .collect();
    for queue in queues {
        let (topic, queue) = (queue[0], queue.join("/"));
        volume.make_directory(&format!("{kept}/consumequeue/{topic}"))?;
        volume.rename(
            &format!("{QUEUES}/{queue}"),
            &format!("{kept}/consumequeue/{queue}"),
        )?;
        log::say(&format!(
            "rebuilding /data/{QUEUES}/{queue} from the commit log; its files are kept in /data/{kept}/consumequeue/{queue}"
        ));
    }
    volume.rename(SALVAGING, "reindex")?;
    volume.sync()
}
