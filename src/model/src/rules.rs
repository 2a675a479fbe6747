//! Cross-field validation rules, which JSON Schema cannot express. Each is declared once for the generator, the charts and the hook.

pub(crate) mod buffer;
mod checks;
pub(crate) mod common;
pub mod containers;
pub(crate) mod emit;
pub(crate) mod evaluate;
mod examples;
pub(crate) mod expression;
pub(crate) mod manifest;
pub(crate) mod pods;
pub(crate) mod prelude;
pub(crate) mod schedule;
pub(crate) mod select;
pub(crate) mod servers;
pub(crate) mod shared;
pub(crate) mod spec;
#[cfg(test)]
pub(crate) mod tests;
pub mod text;

use std::fmt;

use serde::Serialize;

use crate::description::{ChartDescription, FieldDescription};

/// The rule ID reported for a required field that is empty.
pub const REQUIRED: &str = "required";

/// The Helm release whose values are validated.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct HelmRelease {
    /// The release name, `.Release.Name` in templates.
    pub name: String,
    /// The release namespace, `.Release.Namespace` in templates.
    pub namespace: String,
}

/// The input of a rule's check.
#[derive(Debug)]
pub struct RuleInput<'a, V> {
    /// All values, defaults included.
    pub values: &'a V,
    /// The release, if known. Rules about object names are skipped without it.
    pub release: Option<&'a HelmRelease>,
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
    pub fn new(path: impl Into<String>, found: impl fmt::Display) -> Self {
        Self {
            path: path.into(),
            found: found.to_string(),
            because: Vec::new(),
        }
    }

    /// Adds the path of another field that contributes to the violation.
    #[must_use]
    pub fn because(mut self, path: impl Into<String>) -> Self {
        self.because.push(path.into());
        self
    }
}

/// A test case for a rule. Tests run it against both the Rust check and the Helm template.
#[derive(Clone, Copy, Debug)]
pub struct RuleTestCase {
    /// The release's name.
    pub release: &'static str,
    /// The values as JSON, to be merged over the defaults.
    pub values: &'static str,
    /// The paths that the rule must report; empty if it must accept the values.
    pub paths: &'static [&'static str],
}

/// A cross-field check on values of type `V`, in Rust and as a Helm template, with its messages and test cases.
#[derive(Debug)]
pub struct Rule<V> {
    /// The stable ID that findings report, such as `names-fit`.
    pub id: &'static str,
    /// A description of the allowed values, for error messages.
    pub allowed: &'static str,
    /// Instructions for fixing a violation.
    pub hint: &'static str,
    /// The Rust implementation, which returns every violation.
    pub check: fn(&RuleInput<V>) -> Vec<Violation>,
    /// The same check as a Helm template, which writes a line `path|found` for each violation, in the same order and wording.
    ///
    /// It is rendered once per section, with `<< section >>` replaced by the section's name and `<< chart >>` by the chart's.
    pub template: &'static str,
    /// The values sections, such as `brokers`, that the rule is applied to. A rule without sections
    /// has a single empty name.
    pub sections: &'static [&'static str],
    /// Cases that must be accepted or refused.
    pub examples: &'static [RuleTestCase],
}

/// A [`Rule`] without its Rust check, and therefore independent of the values type: its messages, template and test cases.
#[derive(Clone, Copy, Debug)]
pub struct RuleText {
    /// The stable ID that findings report, such as `names-fit`.
    pub id: &'static str,
    /// A description of the allowed values, for error messages.
    pub allowed: &'static str,
    /// Instructions for fixing a violation.
    pub hint: &'static str,
    /// The check as a Helm template.
    pub template: &'static str,
    /// The values sections, such as `brokers`, that the rule is applied to.
    pub sections: &'static [&'static str],
    /// Cases that must be accepted or refused.
    pub examples: &'static [RuleTestCase],
}

impl<V> Rule<V> {
    /// Returns the parts of the rule that do not depend on the values type.
    #[must_use]
    pub const fn text(&self) -> RuleText {
        RuleText {
            id: self.id,
            allowed: self.allowed,
            hint: self.hint,
            template: self.template,
            sections: self.sections,
            examples: self.examples,
        }
    }
}

/// A span in a user's file. Lines and columns start at 1, columns count characters, and the end is exclusive.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct SourceSpan {
    /// The zero-based byte offset of the start.
    pub start: usize,
    /// The exclusive byte offset of the end.
    pub end: usize,
    /// The line on which the span starts.
    pub line: usize,
    /// The column of the first character.
    pub column: usize,
    /// The line on which the span ends.
    pub end_line: usize,
    /// The column after the last character.
    pub end_column: usize,
}

/// A secondary location of a finding, such as another field that contributes to it.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct RelatedLocation {
    /// The field's path in the values.
    pub path: String,
    /// The field's span in the user's file; `None` if the file does not contain it.
    pub place: Option<SourceSpan>,
    /// A short note on how the field relates to the finding.
    pub label: String,
}

/// A suggested edit to the user's file.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct Suggestion {
    /// The span to replace.
    pub place: SourceSpan,
    /// The replacement text.
    pub text: String,
}

/// Whether a finding refuses the values or only warns.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub enum Severity {
    /// The values are refused.
    #[default]
    Error,
    /// The values are accepted, but are probably a mistake.
    Warning,
}

/// A validation error or warning: its location, the value found, the allowed values and the fix.
#[derive(Clone, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct Finding {
    /// The field's path in the values, such as `brokers.groups`; empty for the document as a whole.
    pub path: String,
    /// The ID of the violated rule: one from the chart's rule table, or a built-in rule about fields or YAML.
    pub rule: String,
    /// The offending value, or a description of it.
    pub found: String,
    /// A description of the allowed values.
    pub allowed: String,
    /// Instructions for fixing the problem; may be empty.
    pub hint: String,
    /// The span in the user's file; `None` if there is no file or it does not contain the value.
    pub place: Option<SourceSpan>,
    /// Other fields and spans that contribute to the finding.
    pub related: Vec<RelatedLocation>,
    /// A suggested replacement, if the intended text is clear enough.
    pub suggestion: Option<Suggestion>,
    /// Whether this is an error or a warning.
    pub severity: Severity,
}

impl fmt::Display for Finding {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.path.is_empty() {
            write!(formatter, "{}: ", self.path)?;
        }
        write!(formatter, "found {}; allowed: {}", self.found, self.allowed)?;
        if self.hint.is_empty() {
            Ok(())
        } else {
            write!(formatter, "; {}", self.hint)
        }
    }
}

impl Finding {
    /// The finding for a required field that is empty while its condition holds.
    #[must_use]
    pub fn missing(field: &FieldDescription<'_>) -> Self {
        let hint = match field.visible.terms.last() {
            Some(term) => format!("set the field, or change {}", term.path),
            None => "set the field".to_owned(),
        };
        Self {
            path: field.path.to_owned(),
            rule: REQUIRED.to_owned(),
            found: "no value".to_owned(),
            allowed: if field.visible.is_always() {
                "a value".to_owned()
            } else {
                format!("a value when {}", field.visible)
            },
            hint,
            related: field
                .visible
                .terms
                .iter()
                .map(|term| because(term.path.clone()))
                .collect(),
            ..Self::default()
        }
    }
}

/// Validates values against a chart's rules and required fields.
///
/// Fields that do not apply to these values are skipped. The findings are sorted by path, and have no source spans yet.
///
/// # Errors
/// When the values cannot be serialized, which never happens for the structs of this crate.
pub fn check<V: Serialize>(
    rules: &[Rule<V>],
    subject: &RuleInput<V>,
    description: &ChartDescription,
) -> Result<Vec<Finding>, serde_json::Error> {
    let values = serde_json::to_value(subject.values)?;
    let missing = description.missing(&values);
    let mut findings: Vec<Finding> = missing.iter().map(Finding::missing).collect();
    for rule in rules {
        let violations = (rule.check)(subject)
            .into_iter()
            .filter(|violation| description.condition(&violation.path).holds(&values));
        findings.extend(violations.map(|violation| Finding {
            path: violation.path,
            rule: rule.id.to_owned(),
            found: violation.found,
            allowed: rule.allowed.to_owned(),
            hint: rule.hint.to_owned(),
            related: violation.because.into_iter().map(because).collect(),
            ..Finding::default()
        }));
    }
    findings.sort();
    Ok(findings)
}

/// Marks the field at `path` as contributing to a finding. The result has no source span yet.
#[must_use]
pub fn because(path: String) -> RelatedLocation {
    RelatedLocation {
        path,
        place: None,
        label: "related setting".to_owned(),
    }
}
