//! `backup`: creates, lists, verifies and restores backups.
//!
//! A command gets its settings in one of three ways. With a release name, it runs in a Job created from the release's CronJob. In
//! such a Job, it reads `--desired`. With `--store`, it runs locally and needs no Kubernetes.

pub(crate) mod arguments;
mod create;
mod delegate;
mod feed;
mod gate;
mod history;
mod inspect;
mod key_report;
mod live_copy;
mod local_store;
mod messages;
mod preview;
mod receipt;
mod record;
mod recovery;
mod remote;
mod restore;
mod restore_request;
mod running;
mod storage_test;
mod undo;
pub(crate) mod upgrade;
mod windows;
mod workshop;

use self::arguments::BackupCommand;
use crate::output::clock::Clock;
use crate::output::exit::Exit;

/// Runs a subcommand.
pub(crate) fn run(command: &BackupCommand) -> Exit {
    let done = |()| Exit::Done;
    let result = remote::run(command).unwrap_or_else(|| match command {
        BackupCommand::Create(arguments) => create::run(arguments).map(done),
        BackupCommand::Restore(arguments) if arguments.on_request => {
            recovery::run(arguments).map(done)
        }
        BackupCommand::Restore(arguments) => restore::run(arguments).map(done),
        BackupCommand::History(arguments) => history::run(arguments).map(done),
        BackupCommand::Keys(arguments) => key_report::run(arguments),
        BackupCommand::Record(arguments) => record::run(arguments).map(done),
        BackupCommand::Feed(arguments) => feed::run(arguments).map(done),
        BackupCommand::Sandbox => workshop::serve_sandbox().map(done),
        BackupCommand::List {
            place,
            origin,
            output,
        } => inspect::list(place, origin, *output),
        BackupCommand::Verify { selection, output } => inspect::verify(selection, *output),
        BackupCommand::Drill {
            selection,
            server_program,
        } => inspect::drill(selection, server_program.as_deref()).map(done),
        BackupCommand::Download { selection, to, at } => {
            inspect::download(selection, to, at.as_ref()).map(done)
        }
    });
    result.unwrap_or_else(|failure| failure.conclude(Clock::start(), None))
}
