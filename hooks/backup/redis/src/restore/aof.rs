//! Refuses a plain file that holds only part of a server's data, because the rest is in an AOF.

use std::io::{BufRead, BufReader, Read};
use std::time::{Duration, SystemTime};

use midships_backup::Result;
use midships_backup::manifest::BackupFile;
use midships_backup::source::RestoreSource;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_rdb::{FileMetadata, Reader};

use crate::backup::unreadable;

const COMPLETE_FILE: &str = "create a complete file with `redis-cli -h HOST --rdb complete.rdb`, and restore it from a directory without an AOF. \
     If the server is gone, first start one on a copy of its data: `redis-server --dir COPY --appendonly yes`";

fn incomplete(object: &BackupFile, why: &str) -> Problem {
    Problem::new(
        &object.file,
        format!("not a complete snapshot: {why}"),
        COMPLETE_FILE,
    )
}

/// Verifies the file's checksum, and that no later writes exist after its RDB content or in an AOF next to it.
pub(super) fn require_complete(
    control: &TaskHandle,
    source: &RestoreSource,
    object: &BackupFile,
) -> Result<()> {
    let origin = source.read(control, object, |content| read(object, content))?;
    let (directory, name) = object.file.rsplit_once('/').unwrap_or(("", &object.file));
    let mut entries = source.list(directory).unwrap_or_else(|problem| {
        control.log(&format!(
            "WARNING: cannot look for a newer AOF next to {name}: {}",
            problem.why
        ));
        Vec::new()
    });
    let own = entries
        .iter()
        .find(|entry| entry.name == name)
        .and_then(|entry| entry.file);
    // Ignore the files that are being restored themselves. Each holds one shard, and is not a part of an AOF.
    entries.retain(|entry| {
        source
            .objects
            .iter()
            .all(|it| it.file.rsplit('/').next() != Some(&entry.name))
    });
    let mut increments = entries
        .iter()
        .filter(|entry| entry.name.ends_with(".incr.aof"))
        .peekable();
    if origin.is_aof_base || increments.peek().is_some() {
        let is_whole = increments.peek().is_some()
            && increments.all(|entry| matches!(entry.file, Some((0, _))));
        return is_whole.then_some(()).ok_or_else(|| {
            incomplete(
                object,
                "it is the base of an AOF, whose later writes are in other files",
            )
        });
    }
    let is_aof =
        |name: &str| name.contains("appendonly") || name.split('.').any(|part| part == "aof");
    for entry in entries.clone() {
        if entry.file.is_none() && is_aof(&entry.name) {
            let path = format!("{directory}/{}", entry.name);
            let listed = source.list(path.trim_start_matches('/'));
            entries.extend(listed.map_err(|_| {
                incomplete(
                    object,
                    &format!("{} is unreadable, and may hold later writes", entry.name),
                )
            })?);
        }
    }
    // Also use the creation time inside the RDB file, which survives copying, unlike the
    // modification time. It has only whole seconds, so round it up.
    let recorded = origin.created.and_then(|seconds| {
        SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(seconds.unsigned_abs() + 1))
    });
    let saved = recorded
        .into_iter()
        .chain(own.map(|(_, modified)| modified))
        .min();
    let newer = entries.iter().find(|entry| {
        is_aof(&entry.name)
            && entry
                .file
                .is_some_and(|(size, modified)| size > 0 && Some(modified) > saved)
    });
    newer.map_or(Ok(()), |entry| {
        Err(incomplete(
            object,
            &format!("the AOF next to it, {}, is newer", entry.name),
        ))
    })
}

fn read(object: &BackupFile, content: &mut dyn Read) -> Result<FileMetadata> {
    let failed = |error| unreadable(object, &error);
    let mut content = BufReader::new(content);
    // Detect an AOF without an RDB preamble. It starts with a command (`*`) or a timestamp (`#`).
    if let [b'*' | b'#', ..] = content.fill_buf().map_err(|error| failed(error.into()))? {
        return Err(incomplete(object, "it is an AOF, not an RDB file"));
    }
    let mut reader = Reader::new(&mut content).map_err(failed)?;
    let keys = reader.count_keys().map_err(failed)?;
    if reader.has_trailing_data().map_err(failed)? {
        return Err(incomplete(
            object,
            &format!("more data follows its {keys} keys, such as the commands of an AOF"),
        ));
    }
    Ok(reader.origin())
}
