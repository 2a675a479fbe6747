//! Checks that a chart's templates and its model use the same fields.

use std::collections::BTreeSet;

use midships_model::description::{ChartDescription, DescriptionError, is_within};
use snafu::{ResultExt, Snafu};

use crate::registry::{self, ChartEntry};
use crate::rendered::Chart;

/// An error that prevented a chart from being linted.
#[derive(Debug, Snafu)]
pub enum LintError {
    /// No built-in chart has the requested name.
    #[snafu(display("unknown chart `{name}`; available charts: {}", registry::names()))]
    NoChart {
        /// The name of the chart.
        name: String,
    },
    /// The fields cannot be described.
    #[snafu(display("failed to describe the fields: {source}"))]
    Model {
        /// The underlying error.
        source: DescriptionError,
    },
    /// A template is not valid UTF-8.
    #[snafu(display("the template `{path}` is not UTF-8: {source}"))]
    Text {
        /// The template's path in the chart.
        path: String,
        /// The underlying error.
        source: std::str::Utf8Error,
    },
}

/// Returns the mismatches between a chart's templates and the fields in `description`.
///
/// # Errors
/// When a template cannot be read.
pub(crate) fn between(
    entry: &ChartEntry,
    chart: &Chart,
    description: &ChartDescription,
) -> Result<Vec<String>, LintError> {
    let fields: BTreeSet<String> = description
        .fields()
        .into_iter()
        .map(|field| field.path)
        .map(ToOwned::to_owned)
        .collect();
    let mut read = BTreeSet::new();
    let mut wrong = Vec::new();
    for (path, bytes) in chart
        .files
        .iter()
        // `_offering.tpl` only sets values, and the offering author's manifests are checked
        // separately.
        .filter(|(path, _)| path.starts_with("templates/") && *path != "templates/_offering.tpl")
    {
        let text = std::str::from_utf8(bytes).context(TextSnafu { path })?;
        for value in values_read(text) {
            if !is_known(&value, &fields) {
                wrong.push(format!(
                    "{path} reads .Values.{value}, which is not in the model"
                ));
            }
            // A field that only validation rules read still counts as unused.
            if path != "templates/_rules.tpl" {
                read.insert(value);
            }
        }
    }
    for field in &fields {
        let by_template = read.iter().any(|value| is_within(field, value));
        if by_template == entry.read_by_the_hook.contains(&field.as_str()) {
            wrong.push(if by_template {
                format!("{field} is read by a template; remove it from read_by_the_hook")
            } else {
                format!("{field} is unused; read it in a template or add it to read_by_the_hook")
            });
        }
    }
    wrong.sort();
    wrong.dedup();
    Ok(wrong)
}

/// The paths after `.Values.` in a template.
fn values_read(text: &str) -> BTreeSet<String> {
    text.split(".Values.")
        .skip(1)
        .map(|rest| {
            let end = rest
                .find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '.')
                .unwrap_or(rest.len());
            rest[..end].trim_end_matches('.').to_owned()
        })
        .collect()
}

/// Whether a path names a field, a group of fields, or something inside a field that is a mapping.
fn is_known(value: &str, fields: &BTreeSet<String>) -> bool {
    fields.iter().any(|field| is_within(field, value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    #[test]
    fn unknown_values_and_unread_fields_are_found() {
        let template = "{{ .Values.brokers.grops }} {{ $.Values.brokers.image.tag }}";
        let files = BTreeMap::from([("templates/a.yaml".to_owned(), template.into())]);
        let chart = Chart {
            name: "rocketmq".to_owned(),
            version: "0".to_owned(),
            files,
        };
        let entry = crate::registry::named(&chart.name).unwrap();
        let wrong = between(entry, &chart, &entry.description(&[]).unwrap()).unwrap();
        let first = "brokers.clientRouteRefreshSeconds is unused; read it in a template or add it to read_by_the_hook";
        assert!(wrong.iter().any(|line| line == first), "{wrong:#?}");
        assert!(
            wrong
                .iter()
                .any(|line| line.contains(".Values.brokers.grops"))
        );
        assert!(
            !wrong
                .iter()
                .any(|line| line.starts_with("brokers.image.tag"))
        );
        assert!(
            !wrong
                .iter()
                .any(|line| line.starts_with("brokers.allowRestart"))
        );
    }
}
