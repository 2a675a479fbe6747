//! Messages for the container's log. `doctor` reads the reason codes in brackets.

use std::io::Write;

use crate::outcome::Result;

pub(crate) fn say(message: &str) {
    // One write, so that the server's lines cannot split it. A closed log must not end the process.
    drop(std::io::stderr().write_all(format!("{message}\n").as_bytes()));
}

/// Logs a lasting problem once.
#[derive(Default)]
pub(crate) struct Complaint(Option<String>);

impl Complaint {
    pub(crate) fn note(&mut self, outcome: Result) {
        let message = outcome.err().map(|error| error.to_string());
        if let Some(new) = message.as_ref().filter(|_| message != self.0) {
            say(new);
        }
        self.0 = message;
    }
}
