//! Keeps a changed default away from a volume that ran with another value, when neither Helm nor a Job could refuse it.

use std::collections::BTreeSet;

/// The marker file.
pub const FILE: &str = "midships-pins";

/// The line of the record while a start waits.
pub const REFUSED: &str = "refused";

/// The fields whose defaults must not change an existing release, as lines of `PATH=JSON`.
#[derive(Clone, Debug, Default)]
pub struct Pins {
    /// The values in the chart.
    pub wanted: String,
    /// The fields that the user has not set, each with the value to assume for a volume without a record.
    pub defaulted: String,
    /// Whether the chart has compared the fields with the last revision.
    pub is_compared: bool,
    /// The content of [`FILE`].
    pub record: String,
}

fn same_field<'a>(lines: &'a str, like: &str) -> Option<&'a str> {
    let path = like.split('=').next();
    lines.lines().find(|line| line.split('=').next() == path)
}

impl Pins {
    /// Whether the record has a line.
    #[must_use]
    pub fn has(&self, line: &str) -> bool {
        self.record.lines().any(|recorded| recorded == line)
    }

    /// What a volume with data has, for each field that a default would change. A rollback may return to a default that it has run with.
    #[must_use]
    pub fn contradictions(&self) -> Vec<&str> {
        // The last revision may be an install which this volume has refused.
        if self.is_compared && !self.has(REFUSED) {
            return Vec::new();
        }
        let contradicted = self.defaulted.lines().filter_map(|assumed| {
            let wanted = same_field(&self.wanted, assumed)?;
            let had = same_field(&self.record, assumed).unwrap_or(assumed);
            (had != wanted && !self.has(&format!("default:{wanted}"))).then_some(had)
        });
        contradicted.collect()
    }

    /// The record of a volume that runs with the chart's values.
    #[must_use]
    pub fn next_record(&self) -> String {
        let earlier = self.record.lines().filter(|it| it.starts_with("default:"));
        let defaults = self.defaulted.lines();
        let defaults = defaults.filter_map(|it| same_field(&self.wanted, it));
        let lines: BTreeSet<String> = (self.wanted.lines().chain(earlier))
            .map(|line| format!("{line}\n"))
            .chain(defaults.map(|line| format!("default:{line}\n")))
            .collect();
        lines.into_iter().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_volume_changes_its_value_only_to_a_stated_one_or_an_earlier_default() {
        // Each revision has a value, and whether the user has stated it.
        for revisions in 0..6_u32.pow(4) {
            let (mut record, mut had, mut defaults) = (String::new(), 0, Vec::new());
            for revision in (0..4).map(|index| revisions / 6_u32.pow(index) % 6) {
                let (value, is_stated) = (revision / 2, revision % 2 == 1);
                let pins = Pins {
                    wanted: format!("version={value}\nversionOther=1\n"),
                    defaulted: if is_stated { "" } else { "version=0\n" }.to_owned(),
                    is_compared: false,
                    record: record.clone(),
                };
                if is_stated || value == had || defaults.contains(&value) {
                    assert_eq!(pins.contradictions(), [""; 0], "{pins:?}");
                    defaults.extend((!is_stated).then_some(value));
                    (record, had) = (pins.next_record(), value);
                } else {
                    assert_eq!(pins.contradictions(), [format!("version={had}")]);
                }
            }
        }
    }
}
