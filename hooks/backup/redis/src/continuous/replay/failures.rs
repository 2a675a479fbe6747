//! The commands that the temporary server rejected, and their keys.

use std::collections::BTreeSet;

use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use crate::pattern::quoted_key_name;

/// How many keys are logged, and how many of them a summary repeats.
pub(super) const MAX_KEYS: usize = 1_000;
const SUMMARIZED: usize = 10;

#[derive(Debug, Default)]
pub(super) struct FailedCommands {
    pub count: u64,
    commands: BTreeSet<String>,
    keys: BTreeSet<String>,
}

impl FailedCommands {
    /// Whether the list of failed keys has reached its limit.
    pub(crate) fn is_full(&self) -> bool {
        self.keys.len() >= MAX_KEYS
    }

    pub(crate) fn name_key(database: u64, key: &[u8]) -> String {
        match database {
            0 => quoted_key_name(key),
            _ => format!("{} in database {database}", quoted_key_name(key)),
        }
    }

    /// Records a failed command, and logs its keys unless they were logged before.
    pub(crate) fn add(&mut self, control: &TaskHandle, command: &[u8], keys: Vec<String>) {
        let command = command.escape_ascii().to_string();
        for key in keys {
            if !self.is_full() && !self.keys.contains(&key) {
                control.log(&format!("WARNING: {command} failed for key {key}"));
                self.keys.insert(key);
            }
        }
        if self.commands.len() < SUMMARIZED {
            self.commands.insert(command);
        }
    }

    /// `None` if every command succeeded.
    pub(crate) fn summary(&self) -> Option<String> {
        let listed = |names: &BTreeSet<String>| {
            names
                .iter()
                .take(SUMMARIZED)
                .cloned()
                .collect::<Vec<_>>()
                .join(", ")
        };
        let keys = match self.keys.len() {
            0 => String::new(),
            1..=SUMMARIZED => format!(", so these keys may be wrong: {}", listed(&self.keys)),
            count => format!(
                ", so {}{count} keys may be wrong: {} and the others in the log",
                if self.is_full() { "at least " } else { "" },
                listed(&self.keys)
            ),
        };
        let (count, commands) = (self.count, listed(&self.commands));
        (count > 0)
            .then(|| format!("{count} recorded commands failed in the replay ({commands}){keys}"))
    }

    pub(crate) fn refusal(&self) -> Option<Problem> {
        let remedy = "use a target with the recorded version and modules, or choose an earlier time; \
            to restore everything except these commands, add --skip-failed-commands";
        self.summary()
            .map(|why| Problem::new("the recording", why, remedy))
    }
}
