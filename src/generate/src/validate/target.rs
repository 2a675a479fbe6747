//! The chart or offering that values are checked against, with its compiled schema.

use std::sync::OnceLock;

use jsonschema::Validator;
use midships_model::change::changes;
use midships_model::description::{ChartDescription, DescriptionError};
use midships_model::fields::certificates::with_issued_secret;
use midships_model::fields::volume_size::with_minimum_volume_size;
use midships_model::risk::UpgradeAssessment;
use midships_model::rules::{Finding, HelmRelease};
use serde_json::Value;
use snafu::{OptionExt, ResultExt, Snafu};

use super::judge::{SchemaValidation, validate_document};
use super::size;
use crate::offering::completion::OfferingOverrides;
use crate::offering::pattern::with_ascii_boundaries;
use crate::registry::{self, CHARTS, ChartEntry};
use crate::yaml::Node;

/// An error that prevented values from being validated.
#[derive(Debug, Snafu)]
pub enum ValidateError {
    /// No built-in chart has the requested name.
    #[snafu(display("unknown chart `{name}`; available charts: {}", registry::names()))]
    NoChart {
        /// The requested chart name.
        name: String,
    },
    /// The chart's own schema does not compile, which is a bug.
    #[snafu(display("the chart's schema cannot be used: {message}; this is a bug"))]
    Schema {
        /// The schema compiler's error message.
        message: String,
    },
    /// The chart's fields cannot be described, which is a bug.
    #[snafu(display("the chart's fields cannot be described: {source}; this is a bug"))]
    Describe {
        /// The underlying error.
        source: DescriptionError,
    },
    /// The values could not be converted between JSON and the model's types, which is a bug.
    #[snafu(display("the values cannot be used: {source}; this is a bug"))]
    Values {
        /// The underlying error.
        source: serde_json::Error,
    },
}

/// A chart's field descriptions with their compiled schema. It is kept, because compiling takes
/// longer than validating.
#[derive(Debug)]
pub(crate) struct CompiledValuesSchema {
    /// The schema and defaults of the fields.
    pub description: ChartDescription,
    validator: Validator,
}

impl CompiledValuesSchema {
    /// Compiles the schema of a description.
    ///
    /// # Errors
    /// If the schema is invalid.
    pub(crate) fn new(description: ChartDescription) -> Result<Self, ValidateError> {
        let mut schema = description.schema().clone();
        for (_, field) in schema["properties"].as_object_mut().into_iter().flatten() {
            if let Some(pattern) = field["pattern"]
                .as_str()
                .filter(|_| field["x-text"] == true)
            {
                field["pattern"] = with_ascii_boundaries(pattern).into();
            }
        }
        let validator = compiled(&schema)?;
        Ok(Self {
            description,
            validator,
        })
    }

    /// Merges a document over the defaults, and validates the result against the schema.
    pub(crate) fn validate_document(&self, root: &Node, given: &Value) -> SchemaValidation {
        let (schema, defaults) = (self.description.schema(), self.description.defaults());
        validate_document(&self.validator, schema, defaults, root, given)
    }
}

/// Compiles a JSON Schema into a validator.
///
/// # Errors
/// If the schema is invalid.
pub(crate) fn compiled(schema: &Value) -> Result<Validator, ValidateError> {
    jsonschema::validator_for(schema).map_err(|error| ValidateError::Schema {
        message: error.to_string(),
    })
}

/// The built-in chart or offering that values are validated against.
#[derive(Clone, Copy)]
pub(crate) struct ValidationTarget<'a> {
    /// The built-in chart whose rules apply.
    pub entry: &'static ChartEntry,
    /// The fields that can be set.
    pub fields: &'a CompiledValuesSchema,
    /// All fields of the base chart, to which the rules refer.
    pub base: &'a ChartDescription,
    /// The overrides that turn the settable values into values of the base chart.
    pub completion: &'a OfferingOverrides,
}

impl<'a> ValidationTarget<'a> {
    /// Returns the target for a built-in chart.
    ///
    /// # Errors
    /// When no chart has that name.
    pub(crate) fn named(chart: &str) -> Result<Self, ValidateError> {
        let entry = registry::named(chart).context(NoChartSnafu { name: chart })?;
        let fields = fields(entry)?;
        Ok(Self {
            entry,
            fields,
            base: &fields.description,
            completion: const { &OfferingOverrides::NOTHING },
        })
    }

    /// Converts values, including their defaults, into complete values of the base chart.
    pub(crate) fn complete(&self, values: &Value) -> Value {
        with_minimum_volume_size(with_issued_secret(self.completion.complete(values)))
    }

    /// Assesses the upgrade from `old` values of the chart `from` to `new` values of this chart.
    /// Both must include their defaults.
    pub(crate) fn assess(&self, from: &Self, old: &Value, new: &Value) -> UpgradeAssessment {
        let model = &self.entry.model;
        let mut assessment = model.assess(&from.complete(old), &self.complete(new), self.base);
        let own = changes(self.described(), old, new).into_iter();
        let own = own.filter(|change| self.completion.is_only_for_manifests(&change.path));
        assessment.changes.extend(own);
        for change in &mut assessment.changes {
            let mut masker = crate::Masker::default();
            change.old = masker.value(&change.path, &change.old);
            change.new = masker.value(&change.path, &change.new);
        }
        assessment
    }

    /// Describes the fields that users can set.
    pub(crate) fn described(&self) -> &'a ChartDescription {
        &self.fields.description
    }

    /// Checks values, including their defaults, against the model's rules. The findings have no
    /// source positions yet. Values that do not belong to the base chart are skipped.
    pub(crate) fn rules(&self, values: &Value, release: Option<&HelmRelease>) -> Vec<Finding> {
        let completed = self.complete(values);
        let model = &self.entry.model;
        let mut found = model.check(&completed, release, self.base);
        for finding in &mut found {
            let own = self.completion.own_field_of(&finding.path);
            if let Some(name) = own.filter(|_| self.described().schema_at(&finding.path).is_none())
            {
                finding.path = name.to_owned();
            }
        }
        found.extend(self.completion.out_of_range(values));
        found.extend(size::error(&completed));
        for field in self.described().missing(values) {
            if found.iter().all(|finding| finding.path != field.path) {
                found.push(Finding::missing(&field));
            }
        }
        found
    }
}

/// The fields of a chart, compiled once.
fn fields(entry: &ChartEntry) -> Result<&'static CompiledValuesSchema, ValidateError> {
    static KNOWN: [OnceLock<CompiledValuesSchema>; CHARTS.len()] =
        [const { OnceLock::new() }; CHARTS.len()];
    let chart = entry.model.chart;
    let place = CHARTS.iter().position(|known| known.model.chart == chart);
    let known = place.and_then(|place| KNOWN.get(place));
    let known = known.context(NoChartSnafu { name: chart })?;
    if let Some(fields) = known.get() {
        return Ok(fields);
    }
    let description = entry.description(&[]).context(DescribeSnafu)?;
    let fields = CompiledValuesSchema::new(description)?;
    Ok(known.get_or_init(|| fields))
}
