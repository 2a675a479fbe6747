//! The setup shared by `run` and `plan`: the runtime and the Kubernetes connection.

use midships_client_kubernetes::{Client, Store};
use midships_engine::step::Problem;
use tokio::runtime::Runtime;

use crate::clock::Clock;
use crate::failure::Failure;
use crate::family::Family;
use crate::world::RealWorld;

/// The environment variable with which the chart tells a Job's program the name of its pod.
pub const IDENTITY: &str = "MIDSHIPS_IDENTITY";

/// A problem with what to do about it, on one line.
pub fn told(problem: &Problem) -> String {
    format!("{}: {}; {}", problem.object, problem.why, problem.remedy)
}

/// The world of a release.
pub fn world<F: Family>(
    runtime: Runtime,
    clock: Clock,
    (namespace, full_name): (&str, &str),
    family: F,
) -> Result<RealWorld<F>, Failure> {
    let client = runtime.block_on(Client::connect(Some(namespace)))?;
    let store = Store::new(client, full_name);
    RealWorld::new(runtime, clock, store, family, identity(clock))
        .map_err(|error| Failure::Crash(format!("unable to listen for signals: {error}")))
}

/// Connects to Kubernetes and runs `work`. Call it outside any async runtime.
pub fn with_client<T>(
    namespace: &str,
    work: impl AsyncFnOnce(&Client) -> Result<T, Failure>,
) -> Result<T, Failure> {
    runtime()
        .map_err(Failure::Crash)?
        .block_on(async { work(&Client::connect(Some(namespace)).await?).await })
}

/// One thread is enough: the program waits most of the time.
pub fn runtime() -> Result<Runtime, String> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| format!("unable to start: {error}"))
}

/// A name that no other process has: the pod's or the host's, with the process and its start.
pub fn identity(clock: Clock) -> String {
    let host = std::env::var(IDENTITY).unwrap_or_else(|_| {
        rustix::system::uname()
            .nodename()
            .to_string_lossy()
            .into_owned()
    });
    format!("{host}/{}-{:x}", std::process::id(), clock.now())
}
