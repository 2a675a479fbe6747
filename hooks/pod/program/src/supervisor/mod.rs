//! Process 1. It forwards signals, reaps orphans and exits with the server's status.
//!
//! The server may hold the only copy of the data in memory, so nothing that happens to the agent ends it.

mod output;
mod probes;

use std::process::{Child, Command, Stdio};
use std::time::Duration;

use futures::StreamExt;
use rustix::process::{Pid, Signal, WaitOptions, kill_process, wait};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::{Instant, sleep_until};

use crate::environment::{Role, variable};
use crate::outcome::Result;
use crate::{files, status};

/// The exit status of a container that is stopped before its server has started.
const TERMINATED: u8 = 143;
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// How long the agent may hand over, which for a broker includes its drain. The server needs the rest of the grace period.
fn longest_handover() -> Duration {
    let drain = variable("DRAIN_SECONDS").parse::<u64>();
    Duration::from_secs(drain.map_or(55, |seconds| seconds + 70))
}

fn this_program(step: &str, role: Role) -> Command {
    let mut command = Command::new("/proc/self/exe");
    std::os::unix::process::CommandExt::arg0(&mut command, "midships-pod");
    command.args([step, role.name()]).stdin(Stdio::null());
    command
}

fn id(child: &Child) -> Option<Pid> {
    Pid::from_raw(child.id().try_into().ok()?)
}

fn send(process: Option<Pid>, signal: Signal) {
    // A process that has just ended needs no signal.
    let _ = process.map(|process| kill_process(process, signal));
}

pub(crate) async fn run(role: Role) -> Result<u8> {
    let mut streams = Vec::new();
    for number in [
        Signal::CHILD,
        Signal::TERM,
        Signal::INT,
        Signal::HUP,
        Signal::QUIT,
        Signal::USR1,
        Signal::USR2,
    ] {
        let mut stream = signal(SignalKind::from_raw(number.as_raw()))?;
        streams.push(
            futures::stream::poll_fn(move |context| stream.poll_recv(context))
                .map(move |()| number),
        );
    }
    let mut signals = futures::stream::select_all(streams);
    if role != Role::Haproxy {
        // These outlive a container.
        for stale in [&status::UNREADY, &status::FACTS] {
            files::remove(stale)?;
        }
        probes::listen()
            .await
            .inspect_err(|error| status::explain_end(&error.to_string()))?;
    }

    let mut preparation = tokio::process::Command::from(this_program("prepare", role));
    let preparation = preparation
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?;
    let mut prepared = std::pin::pin!(preparation.wait_with_output());
    let prepared = loop {
        tokio::select! {
            prepared = &mut prepared => break prepared?,
            signal = signals.next() => if matches!(signal, Some(Signal::TERM | Signal::INT | Signal::USR1)) {
                return Ok(TERMINATED);
            },
        }
    };
    if !prepared.status.success() {
        let code = prepared.status.code().and_then(|code| code.try_into().ok());
        return Ok(code.unwrap_or(1));
    }
    let words: Vec<String> = serde_json::from_slice(&prepared.stdout)?;
    let (server, copying) = output::start(&words, role)?;
    probes::expect_server();

    let (server, mut agent, mut is_stopping) = (id(&server), None, false);
    // When the agent starts or, during a stop, when the server gets its signal.
    let mut due = Some(Instant::now());
    loop {
        tokio::select! {
            () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => if is_stopping {
                due = None;
                send(server, Signal::TERM);
            } else {
                agent = this_program("agent", role).spawn().ok().as_ref().and_then(id);
                due = agent.is_none().then(|| Instant::now() + RESTART_DELAY);
            },
            Some(signal) = signals.next() => match signal {
                Signal::CHILD => while let Ok(Some((process, end))) = wait(WaitOptions::NOHANG) {
                    if Some(process) == server {
                        send(agent, Signal::KILL);
                        copying.finish();
                        let code = end.exit_status().or(end.terminating_signal().map(|number| 128 + number));
                        return Ok(code.and_then(|code| code.try_into().ok()).unwrap_or(1));
                    } else if Some(process) == agent {
                        agent = None;
                        due = Some(Instant::now() + if is_stopping { Duration::ZERO } else { RESTART_DELAY });
                    }
                },
                Signal::TERM | Signal::INT if is_stopping && agent.is_some() => {}
                Signal::TERM | Signal::INT => {
                    is_stopping = true;
                    send(agent, Signal::TERM);
                    due = Some(Instant::now() + agent.map_or(Duration::ZERO, |_| longest_handover()));
                }
                other => send(server, other),
            },
        }
    }
}
