//! The migration report, which lists the data that moved and the data that stayed on the source.

use std::collections::BTreeSet;

use midships_backup::Result;

/// Keeps each part of the report well within the size limit of a ConfigMap.
const MOST_LINES: usize = 400;

#[derive(Default)]
pub(super) struct MigrationReport {
    /// Definitions that were not copied, or that differ.
    pub warnings: BTreeSet<String>,
    /// How queues and messages behave differently after the move.
    pub changes: Vec<String>,
    /// Queues whose messages cannot move.
    pub remaining: Vec<String>,
    /// One line of message counts for each queue that has moved or can move.
    pub counts: Vec<String>,
}

fn truncate_list(items: &[String], most: usize) -> Vec<String> {
    let rest = (items.len() > most).then(|| format!("and {} more", items.len() - most));
    items.iter().take(most).cloned().chain(rest).collect()
}

/// Joins the first five items into one line, and appends the number of omitted items.
pub(super) fn listed(items: &[String]) -> String {
    truncate_list(items, 5).join("; ")
}

impl MigrationReport {
    pub(crate) fn render(&self, result: &Result<String>) -> String {
        let mut lines = vec![match result {
            Ok(summary) => format!("Done: {summary}"),
            Err(problem) => format!(
                "Not finished: {}: {}. Fix: {}",
                problem.object, problem.why, problem.remedy
            ),
        }];
        let warnings: Vec<_> = self.warnings.iter().cloned().collect();
        for (label, part) in [
            ("STAYS ON THE SOURCE: ", &self.remaining),
            ("WARNING: ", &warnings),
            ("CHANGES: ", &self.changes),
            ("", &self.counts),
        ] {
            lines.extend(
                truncate_list(part, MOST_LINES)
                    .iter()
                    .map(|line| format!("{label}{line}")),
            );
        }
        lines.join("\n") + "\n"
    }
}
