//! The first process of a server's container. It starts, watches and stops the server, with or without hook Jobs.
//!
//! [`supervisor`] is process 1, and decides nothing. It runs this program as `prepare`, which waits until the server may start and
//! prints its command, and then as `agent`, which can be restarted alone. Both gather facts for `midships-pod-decisions`, and act.

mod absence;
mod environment;
mod files;
mod inspect;
mod log;
mod outcome;
mod pins;
mod place;
mod redis;
mod rocketmq;
mod status;
mod supervisor;
mod volume;

use std::process::ExitCode;

use crate::environment::Role;
use crate::outcome::{Incompatible, Result};

const USAGE: &str = "usage: midships-pod cli [--local] [ARGUMENT...] | why-unready | salvage [aof|rdb|reindex] | truncate-aof FILE | \
                     start-without POD... --accept-data-loss | accept-single-copy";
/// Tells the hook that the server's version has not run on the data, so that any other can replace it.
const INCOMPATIBLE_DATA: u8 = 65;

/// Runs the command line.
#[must_use]
pub fn main() -> ExitCode {
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    let outcome = runtime.map_err(Into::into).and_then(|runtime| {
        let outcome = runtime.block_on(dispatch(&arguments));
        // A DNS lookup that has timed out must not delay the exit.
        runtime.shutdown_background();
        outcome
    });
    outcome.map_or_else(
        |error| {
            log::say(&error.to_string());
            ExitCode::from(if error.is::<Incompatible>() {
                INCOMPATIBLE_DATA
            } else {
                1
            })
        },
        ExitCode::from,
    )
}

async fn dispatch(arguments: &[std::ffi::OsString]) -> Result<u8> {
    let words: Vec<_> = arguments.iter().map(|it| it.to_string_lossy()).collect();
    let is_rocketmq = environment::rocketmq_part().is_some();
    match words.iter().map(AsRef::as_ref).collect::<Vec<&str>>()[..] {
        ["run", role] => return supervisor::run(role.parse()?).await,
        ["preflight"] => return redis::preflight::run().await,
        ["prepare", role] => {
            let command = match role.parse()? {
                Role::Rocketmq(part) => Box::pin(rocketmq::prepare(part)).await,
                role => redis::prepare(role).await,
            };
            let command = command.inspect_err(|error| status::explain_end(&error.to_string()))?;
            serde_json::to_writer(std::io::stdout(), &command)?;
        }
        ["agent", role] => match role.parse()? {
            Role::Rocketmq(part) => Box::pin(rocketmq::accompany(part)).await?,
            role => redis::accompany(role).await?,
        },
        ["java", role, ref rest @ ..] => rocketmq::java::become_server(role.parse()?, rest)?,
        ["store", ref command @ ..] => rocketmq::store::operate(command)?,
        ["request", address, code, ref body @ ..] => {
            rocketmq::calls::print(address, code.parse()?, &body.join(" ")).await?;
        }
        ["accept-single-copy"] => rocketmq::broker::write_stop::accept_single_copy().await?,
        ["cli", ..] if is_rocketmq => rocketmq::java::become_tool(&arguments[1..])?,
        ["salvage", ref task @ ..] if is_rocketmq => rocketmq::store::salvage(task)?,
        ["place", directory] => place::program(directory)?,
        ["own", owner] => place::own(owner)?,
        ["cli", ..] => redis::cli::open(Role::of_container()?, &arguments[1..]).await?,
        ["inspect", ref question @ ..] => inspect::run(question)?,
        ["why-unready"] => {
            status::require_ready().or_else(|reason| absence::require_none().and(Err(reason)))?;
        }
        ["salvage", ref source @ ..] => redis::data::salvage::run(source).await?,
        ["truncate-aof", file] => redis::data::repair::truncate(file)?,
        ["start-without", ref consent @ ..] => absence::give_up(&consent.join(" "))?,
        _ => return Err(USAGE.into()),
    }
    Ok(0)
}
