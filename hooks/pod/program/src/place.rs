//! The init containers, which run in the hook image.

use crate::environment::PROGRAM;
use crate::files;
use crate::outcome::Result;
use crate::redis::passwords;

/// Copies this program into the pod, with the scripts that the manual names.
pub(crate) fn program(directory: &str) -> Result {
    // An init container runs again after a reboot, and a file that is being executed cannot be overwritten.
    let (part, target) = (
        format!("{directory}/part"),
        format!("{directory}/midships-pod"),
    );
    files::about(&part, std::fs::copy("/proc/self/exe", files::path(&part)))?;
    files::about(
        &target,
        std::fs::rename(files::path(&part), files::path(&target)),
    )?;
    for command in ["cli", "salvage", "start-without"] {
        let (name, script) = (
            format!("{directory}/{command}.sh"),
            format!("exec {} {command} \"$@\"\n", files::spelled(PROGRAM)),
        );
        files::about(&name, std::fs::write(files::path(&name), script))?;
    }
    // The exporter does not start without its file.
    if let Some(password) = passwords::of_secret()? {
        passwords::tell_exporter(&password)?;
    }
    Ok(())
}

/// Hands the HostPath directory, which the kubelet has created for root, to `USER:GROUP`.
pub(crate) fn own(owner: &str) -> Result {
    let (user, group) = owner
        .split_once(':')
        .ok_or("the owner must be USER:GROUP")?;
    files::about(
        "",
        std::os::unix::fs::chown(files::path(""), Some(user.parse()?), Some(group.parse()?)),
    )
}
