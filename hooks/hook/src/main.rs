//! The binary midships-hook: runs, plans and explains operations.

mod admission;
mod arguments;
mod backup;
mod backup_subject;
mod certificates;
mod check;
mod clock;
mod clusters;
mod connection_secret;
mod deployer;
mod desired;
mod exit;
mod failure;
mod families;
mod family;
mod guards;
mod installation;
mod late_secrets;
mod log;
mod log_filter;
mod nodes;
mod objects;
mod operate;
mod password;
mod plan;
mod pod;
mod questions;
mod redis;
mod redis_source;
mod registration;
mod releases;
mod reporter;
mod rocketmq;
mod run;
mod secrets;
mod session;
mod signing;
mod stall;
mod status;
mod succession;
mod sync_failure;
mod unlock;
mod watch;
mod world;
mod zones;

use std::process::ExitCode;

use clap::FromArgMatches;

use crate::arguments::{Action, Arguments};
use crate::exit::Exit;

fn main() -> ExitCode {
    // A panic is a bug, and the Job must not repeat it: its code is told apart from a crash.
    std::panic::set_hook(Box::new(|information| {
        log::complain(&format!(
            "this is a midships-hook bug; report it with this log: {information}"
        ));
        std::process::exit(Exit::Bug.code());
    }));
    let exit = dispatch().unwrap_or_else(|refusal| {
        // Help and version come this way too; a closed output leaves nothing to do.
        let _ = refusal.print();
        if refusal.use_stderr() {
            Exit::Usage
        } else {
            Exit::Done
        }
    });
    exit.into()
}

fn dispatch() -> Result<Exit, clap::Error> {
    let matches = families::command_line().try_get_matches()?;
    if let Some(exit) = families::dispatch(&matches) {
        return exit;
    }
    Ok(match Arguments::from_arg_matches(&matches)?.action {
        Action::Run(arguments) => run::run(&arguments),
        Action::Plan(arguments) => plan::plan(&arguments),
        Action::Releases(arguments) => releases::list(&arguments),
        Action::Operations(arguments) => releases::operations(&arguments),
        Action::Topology(arguments) => releases::topology(&arguments),
        Action::Status(arguments) => status::status(&arguments),
        Action::Watch(arguments) => watch::watch(&arguments),
        Action::Unlock(arguments) => unlock::unlock(&arguments),
        Action::Backup(command) => backup::run(&command),
        Action::Completions { shell } => completions(shell),
        Action::MakePassword(arguments) => password::make(&arguments),
        Action::CountNodes(arguments) => nodes::count(&arguments),
        Action::ReportFailure { namespace, jobs } => sync_failure::report(&namespace, &jobs),
        Action::Place(arguments) => pod::place(&arguments),
    })
}

fn completions(shell: clap_complete::Shell) -> Exit {
    // Buffered, because the generator panics on a closed pipe.
    let mut script = Vec::new();
    clap_complete::generate(
        shell,
        &mut families::command_line(),
        "midships-hook",
        &mut script,
    );
    log::say(String::from_utf8_lossy(&script).trim_end());
    Exit::Done
}
