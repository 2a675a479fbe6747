//! What a rule reads, and what it reports.

use std::any::Any;
use std::fmt;

use serde_json::Value;

/// The Helm release whose values are validated.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct HelmRelease {
    /// The release name, `.Release.Name` in templates.
    pub name: String,
    /// The release namespace, `.Release.Namespace` in templates.
    pub namespace: String,
}

/// One field that breaks a rule.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Violation {
    /// The field's path in the values, such as `brokers.groups`, or `Release.Name`.
    pub path: String,
    /// The offending value, or a description of it.
    pub found: String,
    /// The paths of the other fields that contribute to the violation.
    pub because: Vec<String>,
}

impl Violation {
    /// A violation at a path.
    #[must_use]
    pub(crate) fn new(path: impl Into<String>, found: impl fmt::Display) -> Self {
        Self {
            path: path.into(),
            found: found.to_string(),
            because: Vec::new(),
        }
    }

    /// Adds the path of another field that contributes to the violation.
    #[must_use]
    pub(crate) fn because(mut self, path: impl Into<String>) -> Self {
        self.because.push(path.into());
        self
    }
}

/// The input of a rule's check.
#[derive(Clone)]
pub(crate) struct RuleInput<'a> {
    /// All values, as the chart's values struct serializes them.
    pub values: &'a Value,
    /// The chart's values struct.
    pub typed: &'a dyn Any,
    /// The release, if known. A condition that reads it does not hold otherwise.
    pub release: Option<&'a HelmRelease>,
    /// The prefix of the release's object names, if known.
    pub full_name: Option<String>,
    /// Computes a number in place of the chart's named template of that name.
    pub helper: &'a dyn Fn(&str) -> Option<u64>,
    /// The sections of the rule that runs.
    pub sections: &'a [&'a str],
}

impl RuleInput<'_> {
    pub(crate) fn typed<V: Any>(&self) -> Option<&V> {
        self.typed.downcast_ref()
    }
}
