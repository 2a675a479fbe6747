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
    use super::*;

    #[test]
    fn the_last_wait_counts_until_it_ends() {
        let waits = "[peers-awaited a-0] first. To start
[peers-awaited a-0 a-1] they are late. To start
other";
        let expected = PeerWait {
            pods: vec!["a-0".to_owned(), "a-1".to_owned()],
            reason: "they are late".to_owned(),
        };
        assert_eq!(PeerWait::of_log(waits.lines()), Some(expected));
        assert_eq!(
            PeerWait::of_log(
                format!(
                    "{waits}
[wait-ended] done"
                )
                .lines()
            ),
            None
        );
    }
}
