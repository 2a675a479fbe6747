//! The `midships-hook` program. It runs in the Helm hook Jobs and sidecars of the midships charts,
//! and is also the `kubectl midships` plugin.
//!
//! A hook Job reads the release's values from `desired.json`, takes the release's lease, and runs a
//! list of stages that validate a change and reconcile the servers. A *family* is the support for
//! one product: Redis, RabbitMQ or RocketMQ. The operations themselves are in other crates. This
//! crate connects them to the command line, Kubernetes and the servers.
//!
//! Start reading at [`commands::dispatch`], which parses the command line. Then follow
//! [`run::run`], the work of a hook Job, whose stages are listed in `run/triggers.rs`.
//!
//! - [`families`] registers the charts. Each implements
//!   [`Release`](families::registration::Release).
//! - [`engine`] runs operations in a [`RealWorld`](engine::world::RealWorld), through a family's
//!   [`Adapter`](engine::adapter::Adapter).
//! - [`backup`] has the backup and restore commands, and [`tasks`] what they share with the families.
//! - [`input`] reads arguments, values and mounted Secrets, and [`kubernetes`] finds releases.
//! - [`output`] turns a [`Failure`](output::failure::Failure) into a log summary and an [`Exit`]
//!   code.

mod backup;
mod commands;
mod engine;
mod families;
mod input;
mod kubernetes;
mod output;
mod run;
mod tasks;

use std::process::ExitCode;

use crate::output::exit::Exit;
use crate::output::log;

#[cfg(feature = "mimalloc")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    #[cfg(static_glibc)]
    midships_resolver::skip_modules();
    // A panic is a bug. It gets its own exit code, so that the Job does not retry it like a crash.
    std::panic::set_hook(Box::new(|information| {
        log::complain(&format!(
            "this is a midships-hook bug; report it with this log: {information}"
        ));
        std::process::exit(Exit::Bug.code());
    }));
    let exit = commands::dispatch().unwrap_or_else(|refusal| {
        // Clap also returns `--help` and `--version` as errors. If the output is closed, there is
        // nowhere to report that.
        let _ = refusal.print();
        if refusal.use_stderr() {
            Exit::Usage
        } else {
            Exit::Done
        }
    });
    exit.into()
}
