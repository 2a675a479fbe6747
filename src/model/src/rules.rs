//! Cross-field validation rules, which JSON Schema cannot express. Each is declared once for the generator, the charts and the hook.

pub(crate) mod checks;
pub(crate) mod common;
pub mod containers;
pub(crate) mod emit;
pub(crate) mod evaluate;
mod examples;
pub(crate) mod expression;
mod input;
pub(crate) mod pods;
pub(crate) mod prelude;
pub(crate) mod schedule;
pub(crate) mod servers;
pub(crate) mod shared;
#[cfg(test)]
pub(crate) mod tests;
pub mod text;

use std::fmt;

use crate::description::{ChartDescription, FieldDescription};

use self::checks::RuleStatement;
pub(crate) use self::input::RuleInput;
pub use self::input::{HelmRelease, Violation};

/// The rule ID reported for a required field that is empty.
pub const REQUIRED: &str = "required";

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

/// A cross-field check, with its messages and test cases. Any chart with the fields that it reads can use it.
#[derive(Clone, Copy)]
pub struct Rule {
    /// The stable ID that findings report, such as `names-fit`.
    pub id: &'static str,
    pub(crate) allowed: &'static str,
    /// Instructions for fixing a violation.
    pub hint: &'static str,
    pub(crate) check: RuleStatement,
    /// The values sections, such as `brokers`, that the rule is applied to. A rule without sections has a single empty name.
    pub sections: &'static [&'static str],
    /// Cases that must be accepted or refused.
    pub examples: &'static [RuleTestCase],
}

impl Rule {
    pub(crate) const fn with(
        self,
        sections: &'static [&'static str],
        examples: &'static [RuleTestCase],
    ) -> Self {
        Self {
            sections,
            examples,
            ..self
        }
    }

    /// A description of the allowed values, for error messages.
    #[must_use]
    pub fn allowed(&self) -> String {
        format!("{}{}", self.allowed, self.check.listed.join(", "))
    }

    /// The check as a Helm template, which writes a line `path|found` for each violation. It is rendered once per section, with
    /// `<< section >>` replaced by the section's name and `<< chart >>` by the chart's.
    #[must_use]
    pub fn template(&self) -> String {
        emit::template(&self.check)
    }

    /// The violations in the fields that apply to these values. They have no source spans yet.
    pub(crate) fn findings(
        &self,
        input: &RuleInput<'_>,
        description: &ChartDescription,
    ) -> Vec<Finding> {
        let input = RuleInput {
            sections: self.sections,
            ..input.clone()
        };
        let violations = evaluate::violations(&self.check, &input).into_iter();
        let applying = violations.filter(|it| description.condition(&it.path).holds(input.values));
        let finding = |violation: Violation| Finding {
            path: violation.path,
            rule: self.id.to_owned(),
            found: violation.found,
            allowed: self.allowed(),
            hint: self.hint.to_owned(),
            related: violation.because.into_iter().map(because).collect(),
            ..Finding::default()
        };
        applying.map(finding).collect()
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

/// Marks the field at `path` as contributing to a finding. The result has no source span yet.
#[must_use]
pub fn because(path: String) -> RelatedLocation {
    RelatedLocation {
        path,
        place: None,
        label: "related setting".to_owned(),
    }
}
