//! The async runtime, the Kubernetes client and the identity of this process.

use std::pin::Pin;

use futures::future::maybe_done;
use midships_client_kubernetes::Client;
use tokio::runtime::Handle;

use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log;

/// The environment variable with the name of a Job's pod.
pub(crate) const IDENTITY: &str = "MIDSHIPS_IDENTITY";

/// A Tokio runtime whose `block_on` erases the type of the future. Tokio's scheduler code is then
/// compiled once, instead of twice for each type of future.
#[derive(Debug)]
pub(crate) struct Runtime(tokio::runtime::Runtime);

impl Runtime {
    /// Runs a future to its end.
    pub(crate) fn block_on<T>(&self, work: impl Future<Output = T>) -> T {
        let mut work = Box::pin(maybe_done(work));
        loop {
            self.drive(work.as_mut());
            if let Some(output) = work.as_mut().take_output() {
                return output;
            }
        }
    }

    fn drive(&self, work: Pin<&mut dyn Future<Output = ()>>) {
        self.0.block_on(work);
    }

    pub(crate) fn handle(&self) -> &Handle {
        self.0.handle()
    }

    /// Ends the runtime without waiting for blocking tasks.
    pub(crate) fn shutdown_background(self) {
        self.0.shutdown_background();
    }
}

/// Creates a single-threaded runtime, which is enough because the program mostly waits for I/O.
pub(crate) fn runtime() -> Result<Runtime, String> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map(Runtime)
        .map_err(|error| format!("unable to start: {error}"))
}

/// Runs a future to its end. Call it outside any async runtime.
pub(crate) fn block_on<T>(work: impl Future<Output = T>) -> Result<T, Failure> {
    Ok(runtime().map_err(Failure::Crash)?.block_on(work))
}

/// Connects to Kubernetes and runs `work`. Call it outside any async runtime.
pub(crate) fn with_client<T>(
    namespace: &str,
    work: impl AsyncFnOnce(&Client) -> Result<T, Failure>,
) -> Result<T, Failure> {
    block_on(async { work(&Client::connect(Some(namespace)).await?).await })?
}

/// Runs an async command on a new runtime. An error is printed to standard error, and gives
/// [`Exit::Crash`], the exit code that allows a retry.
pub(crate) fn run_command(
    command: impl Future<Output = Result<Exit, Box<dyn std::error::Error>>>,
) -> Exit {
    runtime()
        .map_err(Into::into)
        .and_then(|runtime| runtime.block_on(command))
        .unwrap_or_else(|error| {
            log::complain(&error.to_string());
            Exit::Crash
        })
}

/// Returns a unique name for this process: the pod or host name, the process ID and the current
/// time.
pub(crate) fn identity(clock: Clock) -> String {
    let host = std::env::var(IDENTITY).unwrap_or_else(|_| {
        rustix::system::uname()
            .nodename()
            .to_string_lossy()
            .into_owned()
    });
    format!("{host}/{}-{:x}", std::process::id(), clock.now())
}
