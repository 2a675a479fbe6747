//! Checks and watches the data volume.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

use crate::environment::{self, PROGRAM};
use crate::outcome::Result;
use crate::{files, log};

pub(crate) fn usage_file() -> String {
    environment::runtime_file("volume-usage")
}

/// Restores the owner's access to the files, as after a careless copy, and logs whether the volume accepts a write. The server is
/// started either way, since it can run on a full volume.
pub(crate) fn check() {
    let (volume, test) = (files::path(""), files::path(".write-test"));
    restore_access(&volume, fs::metadata(&volume).map_or(0, |it| it.dev()));
    match fs::write(&test, "test\n") {
        Ok(()) => log::say("[volume-writable] the data volume is writable"),
        Err(error) => log::say(&format!("cannot write to the data volume: {error}")),
    }
    drop(fs::remove_file(test));
}

fn restore_access(path: &Path, device: u64) {
    let Some(found) = fs::symlink_metadata(path)
        .ok()
        .filter(|it| it.dev() == device)
    else {
        return;
    };
    let needed = if found.is_dir() { 0o700 } else { 0o600 };
    if found.mode() & needed != needed
        && fs::set_permissions(path, Permissions::from_mode(found.mode() | needed)).is_ok()
    {
        log::say(&format!("restored the permissions of {}", path.display()));
    }
    if found.is_dir() {
        for entry in fs::read_dir(path).into_iter().flatten().flatten() {
            restore_access(&entry.path(), device);
        }
    }
}

/// The used and the available KiB.
pub(crate) fn space() -> Result<(u64, u64)> {
    files::about("", midships_pod_store::space(&files::path("")))
}

/// Fails unless so many bytes are free, with some to spare.
pub(crate) fn need_space(bytes: u64, purpose: &str) -> Result {
    let (wanted, (_, free)) = (bytes / 1024 + 1024, space()?);
    if free < wanted {
        let problem = format!("the volume has {free} KiB free, but {purpose} needs {wanted} KiB");
        return Err(format!(
            "[volume-full] {problem}: nothing was changed; raise persistence.storage.size"
        )
        .into());
    }
    Ok(())
}

/// Appends the time and the used KiB for `doctor`. At one line a minute, the file has the last two days and a half.
pub(crate) fn record_usage() -> Result {
    let earlier = files::read(&usage_file());
    let dropped = earlier.lines().count().saturating_sub(3600);
    let kept: String = earlier.split_inclusive('\n').skip(dropped).collect();
    files::write(
        &usage_file(),
        &format!("{kept}{} {}\n", files::now(), space()?.0),
    )
}

/// Describes a fault, with the command that an operator can run.
pub(crate) fn describe_damage(fault: &str, code: &str) -> String {
    let container = if environment::rocketmq_part().is_some() {
        "broker"
    } else {
        "server"
    };
    format!(
        "[{code} salvage] {fault}. No file was changed. Restore it, or start from the remaining files, which may lack data: kubectl exec {} \
         -c {container} -- {PROGRAM} salvage",
        environment::pod()
    )
}
