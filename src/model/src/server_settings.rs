//! The settings of a chart's servers by their own names, and where the values set each of them.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

use crate::description::ChartDescription;
use crate::model::ChartModel;

/// A setting of a server. For RabbitMQ, it also stands for the keys that extend its name after a dot.
#[derive(Clone, Debug, Eq, JsonSchema, PartialEq, Serialize)]
pub struct ServerSetting {
    /// The name in the server's configuration file.
    pub name: String,
    /// The path of the server's map of extra configuration, such as `brokers.configuration`.
    pub map: String,
    /// The path of the field or group that sets it: `map` if it has none of its own, and null if only the chart can set it.
    pub field: Option<String>,
}

impl ChartModel {
    /// Lists the settings of the chart's servers.
    #[must_use]
    pub fn server_settings(&self, description: &ChartDescription) -> Vec<ServerSetting> {
        let mut fields: BTreeMap<_, _> = (self.setting_keys)()
            .into_iter()
            .map(|path| (path, None))
            .collect();
        let managed = (self.managed_keys)().into_iter();
        fields.extend(managed.map(|(path, field)| (path, Some(field))));
        // Ask the rules which keys are reserved, by setting all of them at once.
        let mut values = description.defaults().clone();
        for (section, name) in fields.keys().filter_map(|path| split(path)) {
            values[section]["configuration"][name] = json!("1");
            if let Some(enabled) = values[section].get_mut("enabled") {
                *enabled = json!(true);
            }
        }
        let mut reserved = self.check(&values, None, description);
        reserved.retain(|finding| finding.rule.contains("configuration-is-not-"));
        let settings = fields.into_iter().filter_map(|(path, field)| {
            let (section, name) = split(&path)?;
            let map = format!("{section}.configuration");
            let is_free = reserved.iter().all(|finding| finding.path != path);
            Some(ServerSetting {
                name: name.to_owned(),
                field: field.or_else(|| is_free.then(|| map.clone())),
                map,
            })
        });
        settings.collect()
    }
}

fn split(path: &str) -> Option<(&str, &str)> {
    path.split_once(".configuration.")
}
