//! The definitions of all built-in charts, and the functions that look one up.

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::Serialize;
use serde_json::{Value, json};

use crate::definition::{ChartDefinition, ProductFacts, ServerDefinition};
use crate::description::{ChartDescription, DescriptionError};
use crate::monitoring::forecast::VolumeForecastWindows;
use crate::view::ReleaseValues;
use crate::zones::QuorumMembers;
use crate::{
    midships_console, nfs_storage, rabbitmq, redis, redis_cluster, redis_restore, redis_sentinel,
    rocketmq, rocketmq_topic_transfer,
};

/// A chart's definition, and a function that returns the defaults of its values struct.
type Entry = (&'static ChartDefinition, fn() -> Value);

const fn entry<V: Default + Serialize>(definition: &'static ChartDefinition) -> Entry {
    (definition, || json!(V::default()))
}

/// The number of built-in charts. Every table of charts has this length, so none can omit a chart.
pub const CHART_COUNT: usize = 9;

static DEFINITIONS: [Entry; CHART_COUNT] = [
    entry::<midships_console::Values>(&midships_console::definition::DEFINITION),
    entry::<nfs_storage::Values>(&nfs_storage::definition::DEFINITION),
    entry::<rabbitmq::Values>(&rabbitmq::definition::DEFINITION),
    entry::<redis::Values>(&redis::definition::DEFINITION),
    entry::<redis_cluster::Values>(&redis_cluster::definition::DEFINITION),
    entry::<redis_restore::Values>(&redis_restore::DEFINITION),
    entry::<redis_sentinel::Values>(&redis_sentinel::definition::DEFINITION),
    entry::<rocketmq::Values>(&rocketmq::definition::DEFINITION),
    entry::<rocketmq_topic_transfer::Values>(&rocketmq_topic_transfer::DEFINITION),
];

/// The definition of a built-in chart.
pub(crate) fn of(chart: &str) -> Option<&'static ChartDefinition> {
    let mut definitions = DEFINITIONS.iter().map(|(definition, _)| *definition);
    definitions.find(|definition| definition.name == chart)
}

/// The server details in a built-in chart's definition; `None` if the chart runs no servers.
pub(crate) fn servers(chart: &str) -> Option<&'static ServerDefinition> {
    of(chart)?.servers.as_ref()
}

/// The facts about the product that a chart installs, if it has servers.
#[must_use]
pub fn product(chart: &str) -> Option<&'static ProductFacts> {
    Some(servers(chart)?.product)
}

/// Returns why a rolling restart is unsafe or disabled with these values, or `None` if it is allowed.
#[must_use]
pub fn restart_refusal(chart: &str, values: &Value) -> Option<&'static str> {
    servers(chart).map_or(Some("this chart has no servers to restart"), |servers| {
        (servers.restart_refusal)(ReleaseValues::of(values))
    })
}

impl VolumeForecastWindows {
    /// The forecast time ranges for a product or a chart, by its name. Any other name gets a window of three hours and a horizon of a day.
    #[must_use]
    pub fn of(name: &str) -> Self {
        let other = Self {
            window_hours: 3,
            horizon_hours: 24,
        };
        product(&name.to_ascii_lowercase()).map_or(other, |product| product.forecast)
    }
}

impl ChartDescription {
    /// The facts about the product that a built-in chart installs, if it has servers.
    #[must_use]
    pub fn product(&self) -> Option<&'static ProductFacts> {
        product(&self.chart)
    }

    /// Derives the description from a chart's values struct, and adds the manifest fields.
    ///
    /// # Errors
    /// When the defaults cannot be serialized or a condition is invalid.
    pub fn of<V: JsonSchema + Serialize + Default>(chart: &str) -> Result<Self, DescriptionError> {
        let settings = SchemaSettings::draft07().with(|settings| settings.inline_subschemas = true);
        let mut schema = settings
            .into_generator()
            .into_root_schema_for::<V>()
            .to_value();
        let mut defaults = serde_json::to_value(V::default())
            .map_err(|source| DescriptionError::Defaults { source })?;
        if let Some(definition) = of(chart) {
            definition.extend(&mut schema, &mut defaults);
        }
        crate::recovery::mark("", &mut schema);
        Self::from_schema(chart, schema, defaults)
    }
}

impl QuorumMembers {
    /// The quorum of a chart, if it has one.
    #[must_use]
    pub fn of(chart: &str) -> Option<Self> {
        servers(chart)?.quorum
    }
}

/// Removes the manifest fields from complete values, so that the chart's values struct can deserialize them.
#[must_use]
pub fn strip(values: &Value) -> Value {
    without(values.clone(), |_, _| true)
}

/// Takes values that include the defaults, and removes each manifest field (one that the values struct lacks) that equals its default.
#[must_use]
pub fn strip_defaults(values: Value) -> Value {
    without(values, |value, default| value == default)
}

/// Removes the manifest fields for which `matches` holds, given the value and the default. The chart is inferred from the values, because
/// the public functions [`strip`] and [`strip_defaults`] take no chart name.
fn without(mut values: Value, matches: fn(&Value, &Value) -> bool) -> Value {
    if let Some(definition) = recognize(&values) {
        (definition.extensions)().remove(&mut values, matches);
    }
    values
}

/// Infers the chart from its values. A chart scores 1 for each of its top-level fields that the values have, and -1 for each that they
/// lack. The highest score wins.
fn recognize(values: &Value) -> Option<&'static ChartDefinition> {
    let best = DEFINITIONS.iter().max_by_key(|(_, defaults)| {
        let defaults = defaults();
        let keys = defaults.as_object().into_iter().flatten();
        keys.map(|(key, _)| if values.get(key).is_some() { 1 } else { -1 })
            .sum::<i32>()
    });
    best.map(|(definition, _)| *definition)
}
