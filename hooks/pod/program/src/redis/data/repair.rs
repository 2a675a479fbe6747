//! Repairs the end of an AOF, which a server that was killed may leave half written. The original stays beside it.

use std::fs::OpenOptions;
use std::io::{Read, Seek, SeekFrom};

use midships_pod_decisions::redis::files::{HAD_AOF, STARTING};
use midships_pod_decisions::redis::torn_write::{InvalidEnd, Objection};

use crate::environment::{self, PROGRAM};
use crate::outcome::Result;
use crate::redis::image;
use crate::{files, log, status, volume};

const MOST_COPIES: u32 = 20;

/// Runs the image's checker. Returns `None` for a valid file, and otherwise how many bytes are valid, if it says so.
fn check(file: &str) -> Result<Option<Vec<u64>>> {
    // Valkey's checker does not know the snapshots of Valkey 9.
    if super::store::start_of(file, 6) == b"VALKEY" {
        return Ok(None);
    }
    let (is_valid, report) = image::run("check-aof", &[&files::spelled(file)], "")?;
    let valid = |line: &str| {
        line.strip_prefix("AOF analyzed: ")?
            .split_once("ok_up_to=")?
            .1
            .split(',')
            .next()?
            .parse()
            .ok()
    };
    Ok((!is_valid).then(|| report.lines().filter_map(valid).collect()))
}

/// Has the checker cut off all from the first damage on, after a copy.
fn cut(file: &str, copy: &str) -> Result {
    volume::need_space(
        files::size(file),
        &format!("a backup of the truncated AOF /data/{file}"),
    )?;
    files::copy(file, copy)?;
    match image::run("check-aof", &["--fix", &files::spelled(file)], "y\n")? {
        (true, _) => Ok(()),
        (false, report) => Err(format!(
            "cannot truncate /data/{file}: {}",
            report.lines().last().unwrap_or_default()
        )
        .into()),
    }
}

/// The operator's command, which discards writes.
pub(crate) fn truncate(path: &str) -> Result {
    let file = path.strip_prefix("/data/").unwrap_or(path);
    if !files::exists(STARTING)
        || !super::store::scan().manifest().files().contains(&file)
        || check(file)?.is_none()
    {
        return Err(format!("{path} is not a damaged file of the AOF that keeps the server from starting, so nothing was changed").into());
    }
    let copy = Some(format!("{file}.before"))
        .filter(|copy| !files::exists(copy))
        .unwrap_or_else(|| files::name_aside(file));
    cut(file, &copy)?;
    // The next start must not take the shorter file for new damage.
    let found = super::store::scan();
    if found.recorded_size(file) > 0 {
        files::write(
            HAD_AOF,
            &format!("{file} {} {}\n", found.size(file), found.boot_id),
        )?;
    }
    log::say(&format!(
        "truncated /data/{file}; the original is saved as /data/{copy}"
    ));
    Ok(())
}

/// Waits until somebody has made a damaged file valid.
async fn await_repair(file: &str, valid: u64, objection: Objection) {
    let reason = match objection {
        Objection::WritesFollow => "valid writes follow",
        Objection::MayBeAcknowledged => "acknowledged writes may have been cut off",
    };
    let fault = format!(
        "[aof-corrupt /data/{file}] /data/{file} is corrupt at byte {valid} of {}, and {reason}. The file is unchanged and the server is not \
         running. It starts as soon as the file is valid. Restore the volume from a backup, or discard all writes from that byte on: \
         kubectl exec {} -c server -- {PROGRAM} truncate-aof /data/{file}",
        files::size(file),
        environment::pod()
    );
    let state = || (files::size(file), files::modified(file));
    let mut seen = state();
    status::await_no_fault(async || {
        let is_changed = std::mem::replace(&mut seen, state()) != seen;
        (!is_changed || !matches!(check(file), Ok(None))).then(|| fault.clone())
    })
    .await;
}

async fn repair(file: &str, is_last: bool, recorded: u64) -> Result {
    // The checker opens the file for writing, and reports a failure to do so like damage.
    let opened = OpenOptions::new()
        .read(true)
        .write(true)
        .open(files::path(file));
    let mut source = opened.map_err(|error| format!("cannot open /data/{file}: {error}"))?;
    log::say(&format!("the previous start failed: checking /data/{file}"));
    let Some(mut valid) = check(file)? else {
        return Ok(());
    };
    let Some(valid) = valid.pop() else {
        await_repair(file, 0, Objection::WritesFollow).await;
        return Ok(());
    };
    let (mut end, mut buffer) = (InvalidEnd::default(), vec![0; 1 << 16]);
    source.seek(SeekFrom::Start(valid))?;
    while let count @ 1.. = source.read(&mut buffer)? {
        end.extend(&buffer[..count]);
    }
    if let Some(objection) = end
        .objection(valid, recorded)
        .or((!is_last).then_some(Objection::MayBeAcknowledged))
    {
        await_repair(file, valid, objection).await;
        return Ok(());
    }
    let copy = (1..=MOST_COPIES)
        .map(|number| format!("{file}.damaged-{number}"))
        .find(|copy| !files::exists(copy));
    let copy = copy.ok_or(format!("{MOST_COPIES} backups /data/{file}.damaged-* exist already: delete those that you no longer need"))?;
    let removed = files::size(file).saturating_sub(valid);
    cut(file, &copy)?;
    log::say(&format!(
        "removed an incomplete write of {removed} bytes from the end of /data/{file}; the original is saved as /data/{copy}"
    ));
    Ok(())
}

/// Checks the files that hold commands, if the last start failed.
pub(super) async fn after_failed_start() -> Result {
    let found = super::store::scan();
    let manifest = found.manifest();
    let all = manifest.files();
    let checked = &all[all.len() - manifest.increments.len().max(1)..];
    for file in checked
        .iter()
        .filter(|file| found.has(STARTING) && found.size(file) > 0)
    {
        repair(
            file,
            Some(file) == checked.last(),
            found.recorded_size(file),
        )
        .await?;
    }
    Ok(())
}
