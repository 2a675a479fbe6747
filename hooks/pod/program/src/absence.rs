//! Lets a start wait for peers that may have newer data, until they respond or an operator gives them up.

use std::time::{Duration, Instant};

use crate::environment::PROGRAM;
use crate::outcome::Result;
use crate::{files, log};

const AWAITED: &str = "/tmp/midships-awaited";
const GIVEN_UP: &str = "/tmp/midships-given-up";
/// The server's own lines may push the message out of the part of the log that `doctor` reads.
const REPETITION: Duration = Duration::from_secs(20);

/// The pods that an operator has given up.
pub(crate) fn given_up() -> Vec<String> {
    files::read(GIVEN_UP)
        .split_whitespace()
        .map(str::to_owned)
        .collect()
}

/// Tells the operator how to end a wait.
#[derive(Default)]
pub(crate) struct Wait(Option<Instant>);

impl Wait {
    /// Whether an operator has given up exactly these pods. Announces the wait otherwise.
    pub(crate) fn is_given_up(&mut self, pods: &[&str], reason: &str) -> bool {
        let is_given_up = given_up() == pods;
        if !is_given_up {
            self.announce(pods, reason);
        }
        is_given_up
    }

    pub(crate) fn announce(&mut self, pods: &[&str], reason: &str) {
        let pods = pods.join(" ");
        if files::read(AWAITED).trim_end() != pods
            || self.0.is_none_or(|then| then.elapsed() >= REPETITION)
        {
            self.0 = Some(Instant::now());
            drop(files::write(AWAITED, &format!("{pods}\n")));
            log::say(&format!(
                "[peers-awaited {pods}] {reason}. To start without them, and lose what only they have, run in this pod: {PROGRAM} \
                 start-without {pods} --accept-data-loss"
            ));
        }
    }
}

/// Fails with the pods that this one waits for, if there are any.
pub(crate) fn require_none() -> Result {
    match files::read(AWAITED).trim_end() {
        "" => Ok(()),
        pods => Err(format!("waiting for {pods}, which may have newer data; this pod's log has the command that gives them up").into()),
    }
}

/// Ends the wait. Consent covers only one.
pub(crate) fn end() -> Result {
    if files::exists(AWAITED) || files::exists(GIVEN_UP) {
        files::remove(AWAITED)?;
        files::remove(GIVEN_UP)?;
        log::say("[wait-ended] no longer waiting for other pods");
    }
    Ok(())
}

/// The operator's consent, which must name exactly the awaited pods.
pub(crate) fn give_up(consent: &str) -> Result {
    let awaited = files::read(AWAITED);
    let pods = awaited.trim_end();
    if pods.is_empty() {
        return Err("this pod is not waiting for another one, so nothing was changed".into());
    }
    if consent != format!("{pods} --accept-data-loss") {
        let command = format!("{PROGRAM} start-without {pods} --accept-data-loss");
        return Err(format!(
            "nothing was changed. To lose the data that only {pods} may have, run: {command}"
        )
        .into());
    }
    files::write(GIVEN_UP, &awaited)?;
    log::say(&format!("starting without {pods}"));
    Ok(())
}
