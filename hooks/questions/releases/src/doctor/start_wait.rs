//! Reads from a container's log which peers its start waits for.

use super::reason_code::{CodedLine, first_sentence};

pub(super) const CONSENT: &str = "--accept-data-loss";

/// The peers that a start waits for, and the reason that it logged.
#[derive(Debug, Eq, PartialEq)]
pub(super) struct PeerWait {
    pub pods: Vec<String>,
    pub reason: String,
}

impl PeerWait {
    /// Parses log lines, oldest first. Returns `None` unless the pod is still waiting for peers.
    pub(crate) fn of_log<'a>(lines: impl DoubleEndedIterator<Item = &'a str>) -> Option<Self> {
        let coded = lines.rev().filter_map(CodedLine::parse);
        let mut current = coded.take_while(|line| line.code != "wait-ended");
        let line = current.find(|line| line.code == "peers-awaited")?;
        Some(Self {
            pods: line.arguments.into_iter().map(str::to_owned).collect(),
            reason: first_sentence(line.text).to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    /// What the chart's functions log.
    fn read(commands: &str) -> Option<PeerWait> {
        let script = include_str!("../../../../../charts/rocketmq/scripts/absence.sh")
            .replace("/tmp/", "$directory/");
        let setup = r#"directory="$(mktemp -d)"; trap 'rm -r "$directory"' EXIT"#;
        let output = Command::new("sh")
            .args(["-c", &format!("{setup}\n{script}\n{commands}")])
            .output()
            .unwrap();
        PeerWait::of_log(String::from_utf8(output.stdout).unwrap().lines())
    }

    #[test]
    fn the_last_wait_of_a_start_script_counts_until_it_ends() {
        let waits = "is_given_up a-0 first; is_given_up 'a-0 a-1' 'they are late'; echo other";
        let expected = PeerWait {
            pods: vec!["a-0".to_owned(), "a-1".to_owned()],
            reason: "they are late".to_owned(),
        };
        assert_eq!(read(waits), Some(expected));
        assert_eq!(read(&format!("{waits}; stop_waiting")), None);
    }
}
