//! Catches Ctrl-C and SIGTERM, so that a command can clean up and say what keeps running.

use std::process::{Child, Command};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use snafu::ResultExt;

use crate::commands::{Error, RuntimeSnafu};

static INTERRUPTED: AtomicBool = AtomicBool::new(false);

/// Records the signals from now on, instead of ending the process.
#[cfg(unix)]
pub(crate) fn catch() -> Result<(), Error> {
    use tokio::signal::unix::{SignalKind, signal};

    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_io()
        .build();
    let runtime = runtime.context(RuntimeSnafu)?;
    let register = |kind| {
        runtime
            .block_on(async { signal(kind) })
            .context(RuntimeSnafu)
    };
    let mut interrupt = register(SignalKind::interrupt())?;
    let mut terminate = register(SignalKind::terminate())?;
    thread::spawn(move || {
        runtime.block_on(async {
            tokio::select! { _ = interrupt.recv() => {}, _ = terminate.recv() => {} }
        });
        INTERRUPTED.store(true, Ordering::SeqCst);
    });
    Ok(())
}

/// Leaves Ctrl-C to end the process.
#[cfg(not(unix))]
pub(crate) fn catch() -> Result<(), Error> {
    Ok(())
}

/// Whether a signal has arrived.
pub(crate) fn has_happened() -> bool {
    INTERRUPTED.load(Ordering::SeqCst)
}

/// Fails if a signal has arrived. Call it only before Helm has started.
pub(crate) fn check() -> Result<(), Error> {
    if has_happened() {
        let state = "The release was not changed.".to_owned();
        return Err(Error::Interrupted { state });
    }
    Ok(())
}

/// Asks Helm to stop. It then marks its revision as failed, whereas `Child::kill` would leave the release pending.
pub(crate) fn pass_on(helm: &Child) {
    // A terminal has already sent the signal to Helm, which may have ended.
    let _ended = Command::new("sh")
        .args(["-c", "kill -TERM \"$0\"", &helm.id().to_string()])
        .output();
}
