//! The chart or offering that values are checked against, with its compiled schema.

use std::sync::OnceLock;

use jsonschema::Validator;
use midships_model::change::changes;
use midships_model::description::{Description, DescriptionError};
use midships_model::manifest::{with_issued_secret, with_minimum_volume_size};
use midships_model::risk::Assessment;
use midships_model::rules::{Finding, Release};
use serde_json::Value;
use snafu::{OptionExt, ResultExt, Snafu};

use super::judge::{Judged, judge};
use crate::offering::completion::Completion;
use crate::registry::{self, CHARTS, Entry};
use crate::yaml::Node;

/// Why values could not be checked at all.
#[derive(Debug, Snafu)]
pub enum ValidateError {
    /// There is no chart of that name.
    #[snafu(display("unknown chart `{name}`; available charts: {}", registry::names()))]
    NoChart {
        /// The name that was asked for.
        name: String,
    },
    /// The chart's own schema is at fault.
    #[snafu(display("the chart's schema cannot be used: {message}; this is a bug"))]
    Schema {
        /// Why.
        message: String,
    },
    /// The chart's own fields are at fault.
    #[snafu(display("the chart's fields cannot be described: {source}; this is a bug"))]
    Describe {
        /// Why.
        source: DescriptionError,
    },
    /// Values that were read do not become JSON again.
    #[snafu(display("the values cannot be used: {source}; this is a bug"))]
    Values {
        /// Why.
        source: serde_json::Error,
    },
}

/// The fields of a chart, ready to be asked: to compile their schema takes longer than to check values with it.
#[derive(Debug)]
pub(crate) struct Fields {
    /// What is known of them.
    pub description: Description,
    validator: Validator,
}

impl Fields {
    /// Compiles the schema of some fields.
    ///
    /// # Errors
    /// When the schema is at fault.
    pub(crate) fn new(description: Description) -> Result<Self, ValidateError> {
        let validator = compiled(description.schema())?;
        Ok(Self {
            description,
            validator,
        })
    }

    /// Asks the schema what it refuses of a document that is laid over the defaults.
    pub(crate) fn judge(&self, root: &Node, given: &Value) -> Judged {
        let (schema, defaults) = (self.description.schema(), self.description.defaults());
        judge(&self.validator, schema, defaults, root, given)
    }
}

/// A schema that can be asked.
///
/// # Errors
/// When it is at fault.
pub(crate) fn compiled(schema: &Value) -> Result<Validator, ValidateError> {
    jsonschema::validator_for(schema).map_err(|error| ValidateError::Schema {
        message: error.to_string(),
    })
}

/// What values are for.
#[derive(Clone, Copy)]
pub(crate) struct Target<'a> {
    /// The chart of this project whose rules hold.
    pub entry: &'static Entry,
    /// The fields that can be set.
    pub fields: &'a Fields,
    /// The fields of the chart that the rules are about.
    pub base: &'a Description,
    /// What makes values of the one values of the other.
    pub completion: &'a Completion,
}

impl<'a> Target<'a> {
    /// A chart as the model has it.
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
            completion: const { &Completion::NOTHING },
        })
    }

    /// Values of the base chart, of values with their defaults.
    pub(crate) fn complete(&self, values: &Value) -> Value {
        with_minimum_volume_size(with_issued_secret(self.completion.complete(values)))
    }

    /// What it takes to go from the values of a release of `from` to values of this chart, both with their defaults.
    pub(crate) fn assess(&self, from: &Self, old: &Value, new: &Value) -> Assessment {
        let model = &self.entry.model;
        let mut assessment = model.assess(&from.complete(old), &self.complete(new), self.base);
        let own = changes(self.described(), old, new).into_iter();
        let own = own.filter(|change| self.completion.is_only_for_manifests(&change.path));
        assessment.changes.extend(own);
        assessment
    }

    /// What is known of the fields that can be set.
    pub(crate) fn described(&self) -> &'a Description {
        &self.fields.description
    }

    /// What the rules say of values, defaults included; the findings have no places yet. Values that are none of the base
    /// chart's are passed over.
    pub(crate) fn rules(
        &self,
        values: &Value,
        release: Option<&Release>,
    ) -> Result<Vec<Finding>, ValidateError> {
        let completed = self.complete(values);
        let model = &self.entry.model;
        let found = model.check(&completed, release, self.base);
        let mut found = found.context(ValuesSnafu)?;
        for finding in &mut found {
            let own = self.completion.own_field_of(&finding.path);
            if let Some(name) = own.filter(|_| self.described().schema_at(&finding.path).is_none())
            {
                finding.path = name.to_owned();
            }
        }
        found.extend(self.completion.out_of_range(values));
        for field in self.described().missing(values) {
            if found.iter().all(|finding| finding.path != field.path) {
                found.push(Finding::missing(&field));
            }
        }
        Ok(found)
    }
}

/// The fields of a chart, compiled once.
fn fields(entry: &Entry) -> Result<&'static Fields, ValidateError> {
    static KNOWN: [OnceLock<Fields>; CHARTS.len()] = [const { OnceLock::new() }; CHARTS.len()];
    let chart = entry.model.chart;
    let place = CHARTS.iter().position(|known| known.model.chart == chart);
    let known = place.and_then(|place| KNOWN.get(place));
    let known = known.context(NoChartSnafu { name: chart })?;
    if let Some(fields) = known.get() {
        return Ok(fields);
    }
    let description = entry.description(&[]).context(DescribeSnafu)?;
    let fields = Fields::new(description)?;
    Ok(known.get_or_init(|| fields))
}
