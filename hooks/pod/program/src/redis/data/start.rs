//! Sees that the server finds its data, whichever kind of file it kept before.
//!
//! A server with an AOF reads only that, and one without reads only the RDB file. Each would start empty where only the other file
//! exists, and then save that.

use midships_pod_decisions::redis::files::{
    DIRECTORY, HAD_AOF, HAD_RDB, MANIFEST, SINGLE, SNAPSHOT, STARTING,
};

use super::store::{REPLACED, mark_files, remove_aof, scan, start_of};
use super::{conversion, repair};
use crate::outcome::Result;
use crate::redis::image::{self, Version};
use crate::redis::settings::{Keeps, Settings};
use crate::{files, log, status, volume};

/// The `databases` setting of the last start, which bounds the database numbers in the AOF.
const LAST_DATABASES: &str = "midships-databases";
/// The write commands that were disabled at the last start, and so are not in the AOF.
const LAST_DISABLED: &str = "midships-disabled-commands";
fn fault() -> Option<String> {
    let damage = scan().damage()?;
    let is_of_manifest = damage.starts_with(&format!("/data/{MANIFEST}"));
    Some(volume::describe_damage(
        &damage,
        if is_of_manifest {
            "metadata-damaged"
        } else {
            "data-damaged"
        },
    ))
}

/// Waits until the server would load exactly the data that it last had.
pub(in crate::redis) async fn await_complete(keeps: Keeps) -> Result {
    if keeps == Keeps::Nothing {
        return Ok(());
    }
    if files::exists(REPLACED) && !scan().has_aof() {
        remove_aof()?;
    }
    files::remove(REPLACED)?;
    scan()
        .stray_aof(keeps == Keeps::Snapshots)
        .into_iter()
        .try_for_each(files::set_aside)?;
    status::await_no_fault(async || fault()).await;
    // From 7.0, the server would make an empty file the base of its AOF, where it looks truncated.
    if files::size(SINGLE) == 0 {
        files::remove(SINGLE)
    } else {
        Ok(())
    }
}

/// Fails before a repair or a conversion touches files that this server cannot load. An empty file with the same header tests that.
fn refuse_newer_format(settings: &Settings, version: &Version) -> Result {
    let (found, fix) = (scan(), "restore the previous value of version");
    if found.size(MANIFEST) > 0 && version.series < (7, 0) {
        return Err(format!("/data/{DIRECTORY} was written by version 7.0 or later. This older server would ignore it and start empty: {fix}").into());
    }
    let base = match (found.size(MANIFEST), found.size(SINGLE)) {
        (0, 0) => SNAPSHOT.to_owned(),
        (0, _) => SINGLE.to_owned(),
        _ => found.manifest().base.unwrap_or_default(),
    };
    let start = String::from_utf8_lossy(&start_of(&base, 32)).into_owned();
    let header = start
        .get(..9)
        .filter(|it| it.starts_with("REDIS") || it.starts_with("VALKEY"));
    let Some(header) = header.filter(|_| {
        !settings
            .value("rdb-version-check")
            .is_some_and(|it| it.contains("relaxed"))
    }) else {
        return Ok(());
    };
    let sample = files::spelled("/run/redis/format.rdb");
    std::fs::write(&sample, [header.as_bytes(), &[255], &[0; 8]].concat())?;
    let (_, report) = image::run("check-rdb", &[&sample], "").unwrap_or_default();
    if report.contains("handle RDB format") || report.contains("Wrong signature") {
        let words: Vec<_> = start
            .split(|it: char| !matches!(it, 'a'..='z' | '0'..='9' | '.' | '-'))
            .filter(|it| !it.is_empty())
            .collect();
        let writer = words
            .windows(2)
            .find_map(|pair| Some(format!("{} {}", pair[0].strip_suffix("-ver")?, pair[1])));
        let writer = writer.as_deref().unwrap_or("another version");
        return Err(format!("/data/{base} was written by {writer} in the format {header}, which this server cannot load. The data is unchanged: {fix}").into());
    }
    Ok(())
}

/// A server loads an RDB file even if it never saves one, so a cache would return to its last full sync. The files of an earlier
/// persistence mode are kept under another name.
pub(in crate::redis) fn empty_cache() -> Result {
    if files::exists(LAST_DATABASES) || files::exists(HAD_RDB) || scan().has_aof() {
        [SNAPSHOT, DIRECTORY, SINGLE]
            .into_iter()
            .try_for_each(files::set_aside)?;
    }
    [SNAPSHOT, HAD_AOF, HAD_RDB, LAST_DATABASES]
        .into_iter()
        .try_for_each(files::remove)
}

/// Repairs the files, if this server can load them.
pub(in crate::redis) async fn repair(settings: &Settings, version: &Version) -> Result {
    refuse_newer_format(settings, version)?;
    repair::after_failed_start().await
}

/// Converts the files to the kind that the server will read.
pub(in crate::redis) async fn convert(
    keeps: Keeps,
    settings: &Settings,
    version: &Version,
) -> Result {
    // A full volume must not keep the server from starting, here and below.
    drop(files::mark(STARTING));
    let databases = settings.number("databases").unwrap_or(16);
    let writes = [
        "EVAL", "EVALSHA", "FLUSHALL", "FLUSHDB", "MOVE", "PFDEBUG", "SORT", "SWAPDB",
    ];
    let renamed = settings
        .values("rename-command")
        .filter_map(|line| line.split(' ').next());
    let disabled: Vec<_> = renamed.filter(|command| writes.contains(command)).collect();
    if scan().has_aof() {
        // A server with too few databases ignores the failed SELECT, and applies the following commands to the wrong one.
        let needed = files::read(LAST_DATABASES)
            .trim()
            .parse()
            .or_else(|_| conversion::databases_in_aof())?;
        // A server does not start with an AOF that has a disabled command.
        let recorded = files::read(LAST_DISABLED);
        let has_disabled = disabled
            .iter()
            .any(|command| !recorded.lines().any(|line| line == *command));
        if keeps != Keeps::AppendOnly || needed > databases || has_disabled {
            conversion::aof_to_snapshot(settings, databases, needed).await?;
        }
    }
    if keeps == Keeps::AppendOnly && files::size(SNAPSHOT) > 0 && !scan().has_aof() {
        volume::need_space(
            files::size(SNAPSHOT),
            &format!("creating an AOF from /data/{SNAPSHOT}"),
        )?;
        // An AOF may begin with a snapshot, and end after it.
        files::copy(SNAPSHOT, SINGLE)?;
        log::say(&format!("no AOF found; created one from /data/{SNAPSHOT}"));
    }
    // The server is about to move this file, so its recorded size no longer applies.
    if files::size(SINGLE) > 0 && version.series >= (7, 0) {
        files::remove(HAD_AOF)?;
    }
    drop(mark_files(&scan()));
    for (record, text) in [
        (LAST_DATABASES, databases.to_string()),
        (LAST_DISABLED, disabled.join("\n")),
    ] {
        // Without a record, the next start searches or converts the AOF.
        drop(files::update(record, &format!("{text}\n")).or_else(|_| files::remove(record)));
    }
    Ok(())
}
