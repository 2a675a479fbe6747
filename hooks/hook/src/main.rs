//! The binary midships-hook: runs, plans and explains operations.

mod arguments;
mod certificates;
mod check;
mod clock;
mod clusters;
mod desired;
mod exit;
mod failure;
mod family;
mod installation;
mod log;
mod log_filter;
mod nodes;
mod operate;
mod password;
mod plan;
mod pod;
mod questions;
mod redis;
mod releases;
mod reporter;
mod rocketmq;
mod run;
mod secrets;
mod signing;
mod status;
mod succession;
mod unlock;
mod watch;
mod world;

use std::process::ExitCode;

use clap::{CommandFactory, Parser};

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
    let arguments = match Arguments::try_parse() {
        Ok(arguments) => arguments,
        Err(refusal) => {
            // Help and version come this way too; a closed output leaves nothing to do.
            let _ = refusal.print();
            return if refusal.use_stderr() {
                Exit::Usage.into()
            } else {
                Exit::Done.into()
            };
        }
    };
    let exit = match arguments.action {
        Action::Run(arguments) => run::run(&arguments),
        Action::Plan(arguments) => plan::plan(&arguments),
        Action::Check(arguments) => check::check(&arguments),
        Action::Releases(arguments) => releases::list(&arguments),
        Action::Operations(arguments) => releases::operations(&arguments),
        Action::Topology(arguments) => releases::topology(&arguments),
        Action::Status(arguments) => status::status(&arguments),
        Action::Watch(arguments) => watch::watch(&arguments),
        Action::Unlock(arguments) => unlock::unlock(&arguments),
        Action::Rocketmq(arguments) => questions::rocketmq::ask(arguments),
        Action::Redis(arguments) => questions::redis::ask(&arguments),
        Action::Completions { shell } => completions(shell),
        Action::MakePassword(arguments) => password::make(&arguments),
        Action::CountNodes(arguments) => nodes::count(&arguments),
        Action::Place(arguments) => pod::place(&arguments),
        Action::Send(arguments) => pod::send(&arguments),
        Action::Encrypted(arguments) => pod::encrypted(&arguments),
    };
    exit.into()
}

fn completions(shell: clap_complete::Shell) -> Exit {
    // Buffered, because the generator panics on a closed pipe.
    let mut script = Vec::new();
    clap_complete::generate(
        shell,
        &mut Arguments::command(),
        "midships-hook",
        &mut script,
    );
    log::say(String::from_utf8_lossy(&script).trim_end());
    Exit::Done
}
