//! Errors in an offering file.

use midships_model::rules::{Finding, Severity};

use crate::validate::dotted;

/// Collects findings about an offering file. Their source positions are added later.
#[derive(Debug, Default)]
pub(super) struct FindingCollector(pub Vec<Finding>);

impl FindingCollector {
    /// Adds a finding about the value at the path segments `steps`.
    pub(super) fn add(
        &mut self,
        steps: &[&str],
        rule: &str,
        found: String,
        allowed: String,
        hint: String,
    ) {
        self.0.push(finding(steps, rule, found, allowed, hint));
    }

    /// Sets the severity of the last finding.
    pub(super) fn set_severity(&mut self, severity: Severity) {
        if let Some(last) = self.0.last_mut() {
            last.severity = severity;
        }
    }
}

/// Creates a finding about the value at the path segments `steps`, without a source position.
pub(super) fn finding(
    steps: &[&str],
    rule: &str,
    found: String,
    allowed: String,
    hint: String,
) -> Finding {
    let steps: Vec<String> = steps.iter().map(ToString::to_string).collect();
    Finding {
        path: dotted(&steps),
        rule: rule.to_owned(),
        found,
        allowed,
        hint,
        ..Finding::default()
    }
}
