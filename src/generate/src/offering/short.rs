//! The short install form of each server chart.
//!
//! A short form is a built-in offering without sizes or locked values of its own. Its fields therefore keep their paths, and its
//! output is valid for the base chart.

use midships_model::description::{ChartDescription, DescriptionError};
use midships_model::rabbitmq;
use serde_json::{Value, json};

use super::file::OfferingFile;
use super::findings::FindingCollector;
use super::narrowed::{SchemaPurpose, narrowed};
use super::states::FieldExposureTable;
use crate::yaml;

/// Embeds the offering file of each short form. Each file ends in its `exposed` list, to which the
/// shared backup fields are appended.
macro_rules! sources {
    ($($chart:literal),+) => {
        [$((
            $chart,
            concat!(
                include_str!(concat!("short/", $chart, ".yaml")),
                include_str!("short/backup-destination.yaml.part"),
            ),
        )),+]
    };
}

const SOURCES: [(&str, &str); 5] = sources!(
    "redis",
    "redis-sentinel",
    "redis-cluster",
    "rabbitmq",
    "rocketmq"
);

/// The offering file that defines a chart's short form, if it has one.
pub(crate) fn source(chart: &str) -> Option<&'static str> {
    let found = SOURCES.iter().find(|(name, _)| *name == chart);
    found.map(|(_, source)| *source)
}

/// The fields of a short form.
pub(crate) fn describe(
    source: &str,
    base: &ChartDescription,
) -> Result<ChartDescription, DescriptionError> {
    let file: OfferingFile = serde_json::from_value(yaml::compose(source).root.value())
        .map_err(|source| DescriptionError::Defaults { source })?;
    // Findings are discarded here. Tests validate these built-in files, and doing so on every run
    // would be too slow.
    let states = FieldExposureTable::of_file(&file, base, &mut FindingCollector::default());
    let (mut schema, defaults) = narrowed(&file, base, &states, SchemaPurpose::Forms);
    for field in base.fields() {
        let pointer = format!("/properties/{}", field.path.replace('.', "/properties/"));
        let Some(own) = schema.pointer_mut(&pointer) else {
            continue;
        };
        // The short form's default differs from the chart's. Mark it as recommended, so that forms
        // submit it explicitly.
        if own["default"] != *field.default {
            own["x-recommended"] = own["default"].clone();
        }
        match (file.chart.as_str(), field.path) {
            // Offer only odd node counts. They are set here, because an offering file can list only
            // strings as choices.
            (rabbitmq::CHART, "replicas") => {
                let most = own["maximum"].as_u64().unwrap_or(1);
                own["enum"] = (1..=most).step_by(2).collect::<Value>();
            }
            // Remove the help of the version choices: it describes upgrade paths, and this is an
            // install form.
            (rabbitmq::CHART, "version") => {
                let count = own["enum"].as_array().map_or(0, Vec::len);
                for key in ["x-enum-help", "x-enum-help-zh"] {
                    own[key] = json!(vec![""; count]);
                }
            }
            _ => {}
        }
    }
    schema["description"] = json!(file.description);
    ChartDescription::of_finished(&file.chart, schema, defaults)
}
