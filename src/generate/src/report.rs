//! Formats findings as compiler-style diagnostics, or as JSON.

use annotate_snippets::{AnnotationKind, Group, Level, Origin, Patch, Renderer, Snippet};
use midships_model::rules::{Finding, Severity, SourceSpan};
use schemars::{JsonSchema, SchemaGenerator};
use serde::Serialize;
use serde_json::Value;

use crate::redact;

/// The version of [`CheckReport`]: it changes when a field goes away or changes its meaning, not when one is added.
const VERSION: u32 = 1;

/// The longest note that is printed next to the marked source text instead of below it.
const LONGEST_LABEL: usize = 60;

/// Formats findings like compiler errors, with source lines, allowed values and suggestions. `text`
/// is the validated text, and `file` is its display name. Credentials in quoted lines are masked.
#[must_use]
pub fn render(findings: &[Finding], text: &str, file: &str, is_coloured: bool) -> String {
    let mut findings = findings.to_vec();
    redact::mask_findings(&mut findings, text);
    let text = &redact::source(text);
    let renderer = if is_coloured {
        Renderer::styled()
    } else {
        Renderer::plain()
    };
    let shown: Vec<String> = findings
        .iter()
        .map(|finding| renderer.render(&groups(finding, text, file)))
        .collect();
    shown.join("\n\n")
}

fn groups<'a>(finding: &'a Finding, text: &'a str, file: &'a str) -> Vec<Group<'a>> {
    let title = match finding.path.as_str() {
        "" => format!("found {}", finding.found),
        path => format!("{path}: found {}", finding.found),
    };
    let allowed = format!("allowed: {}", finding.allowed);
    let is_short = allowed.chars().count() <= LONGEST_LABEL;
    let related = || {
        let related = finding.related.iter();
        related.filter_map(|related| related.place.map(|place| (place, related.label.as_str())))
    };
    let level = match finding.severity {
        Severity::Error => Level::ERROR,
        Severity::Warning => Level::WARNING,
    };
    let mut group = Group::with_title(level.primary_title(title).id(&finding.rule));
    if finding.place.is_some() || related().next().is_some() {
        let mut snippet = Snippet::source(text).path(file);
        if let Some(place) = finding.place {
            let annotation = AnnotationKind::Primary.span(place.start..place.end);
            snippet = snippet.annotation(if is_short {
                annotation.label(allowed.clone())
            } else {
                annotation
            });
        }
        let marks = related().map(|(place, label)| {
            AnnotationKind::Context
                .span(place.start..place.end)
                .label(label)
        });
        group = group.element(snippet.annotations(marks));
    } else {
        group = group.element(Origin::path(file));
    }
    for related in finding
        .related
        .iter()
        .filter(|related| related.place.is_none())
    {
        group = group.element(Level::NOTE.message(format!("{} {}", related.path, related.label)));
    }
    if !is_short || finding.place.is_none() {
        group = group.element(Level::NOTE.message(allowed));
    }
    let Some(suggestion) = &finding.suggestion else {
        if !finding.hint.is_empty() {
            group = group.element(Level::HELP.message(finding.hint.as_str()));
        }
        return vec![group];
    };
    let SourceSpan { start, end, .. } = suggestion.place;
    let patch = Patch::new(start..end, suggestion.text.as_str());
    let fix = Level::HELP
        .secondary_title(finding.hint.as_str())
        .element(Snippet::source(text).path(file).patch(patch));
    vec![group, fix]
}

/// All findings about one file, as `midships check --format json` writes them.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(title = "Report of midships check")]
#[schemars(rename = "Report")]
pub struct CheckReport<'a> {
    /// Format version. New fields can be added without changing it.
    pub version: u32,
    /// Path of the checked file; `-` is standard input.
    pub file: &'a str,
    /// The chart that the values are for.
    pub chart: &'a str,
    /// Errors, sorted by position in the file. Empty if the values are valid.
    pub findings: Vec<Reported<'a>>,
    /// Warnings about values that are probably unintended.
    pub warnings: Vec<Reported<'a>>,
}

/// An error or warning.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Reported")]
pub struct Reported<'a> {
    /// The rule ID.
    pub rule: &'a str,
    /// The field's path in the values, such as `brokers.groups`; empty for the file as a whole.
    pub path: &'a str,
    /// Position; the members are null if the field is not in the file.
    #[serde(flatten)]
    pub range: SourceRange,
    /// The offending value.
    pub found: &'a str,
    /// The allowed values.
    pub allowed: &'a str,
    /// How to fix it. Can be empty.
    pub hint: &'a str,
    /// A suggested replacement, or null.
    pub suggestion: Option<TextReplacement<'a>>,
    /// Related fields.
    pub related: Vec<RelatedField<'a>>,
}

/// A source range. Lines and columns start at 1, columns count characters, and the end is exclusive.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Range")]
pub struct SourceRange {
    /// Start line.
    pub line: Option<usize>,
    /// Start column.
    pub column: Option<usize>,
    /// End line.
    pub end_line: Option<usize>,
    /// End column, exclusive.
    pub end_column: Option<usize>,
}

/// A replacement for a source range.
#[derive(Debug, JsonSchema, Serialize)]
#[schemars(rename = "Replacement")]
pub struct TextReplacement<'a> {
    /// The position of the text to replace.
    #[serde(flatten)]
    pub range: SourceRange,
    /// The replacement text.
    pub text: &'a str,
}

/// A field related to a finding.
#[derive(Debug, JsonSchema, Serialize)]
#[schemars(rename = "Other")]
pub struct RelatedField<'a> {
    /// Its path in the values.
    pub path: &'a str,
    /// Position; the members are null if the field is not in the file.
    #[serde(flatten)]
    pub range: SourceRange,
    /// How it relates to the finding.
    pub label: &'a str,
}

impl<'a> CheckReport<'a> {
    /// Builds the report for a values file that was validated against a chart.
    #[must_use]
    pub fn new(file: &'a str, chart: &'a str, findings: &'a [Finding]) -> Self {
        let reported = |finding: &'a Finding| Reported {
            rule: &finding.rule,
            path: &finding.path,
            range: SourceRange::of(finding.place),
            found: &finding.found,
            allowed: &finding.allowed,
            hint: &finding.hint,
            suggestion: finding
                .suggestion
                .as_ref()
                .map(|suggestion| TextReplacement {
                    range: SourceRange::of(Some(suggestion.place)),
                    text: &suggestion.text,
                }),
            related: finding
                .related
                .iter()
                .map(|related| RelatedField {
                    path: &related.path,
                    range: SourceRange::of(related.place),
                    label: &related.label,
                })
                .collect(),
        };
        let of = |severity| {
            let findings = findings.iter();
            let found = findings.filter(move |finding| finding.severity == severity);
            found.map(reported).collect()
        };
        Self {
            version: VERSION,
            file,
            chart,
            findings: of(Severity::Error),
            warnings: of(Severity::Warning),
        }
    }
}

impl SourceRange {
    fn of(place: Option<SourceSpan>) -> Self {
        Self {
            line: place.map(|place| place.line),
            column: place.map(|place| place.column),
            end_line: place.map(|place| place.end_line),
            end_column: place.map(|place| place.end_column),
        }
    }
}

/// The JSON Schema of [`CheckReport`].
#[must_use]
pub fn report_schema() -> Value {
    SchemaGenerator::default()
        .into_root_schema_for::<CheckReport<'static>>()
        .to_value()
}

#[cfg(test)]
mod tests {
    #[test]
    fn reports_do_not_quote_credentials() {
        let text = "password: hunter2\npassword: hunter3\n";
        let findings = crate::yaml::compose(text).findings;
        let report = super::render(&findings, text, "values.yaml", false);
        assert!(report.contains("2 | password: *******"), "{report}");
        assert!(!report.contains("hunter"), "{report}");
    }
}
