//! Migrates the hook ConfigMaps of older releases. No other Rust code knows what they wrote.
//!
//! Up to 0.7, `desired.json` lacks the fields that came after the first release. Those that differ from their defaults are in
//! `manifest.json`, by dotted path. Before 0.3, parts of `rendering.json` have keys of their own.

use serde_json::{Value, json};

use crate::charts;
use crate::desired::DesiredRelease;
use crate::pins::{self, Pin};
use crate::version::numbers;

/// Turns the values of an older chart into those that this chart would store for the same release.
pub(crate) fn values(desired: &mut DesiredRelease<Value>, key: &dyn Fn(&str) -> Option<String>) {
    if numbers(&desired.chart_version) >= numbers(env!("CARGO_PKG_VERSION")) {
        return;
    }
    if let Some(values) = desired.values.as_object_mut() {
        values.shift_remove("global");
    }
    let changed = &parsed(key("manifest.json"))["values"];
    let fields =
        charts::description(&desired.chart).map(super::description::ChartDescription::fields);
    for field in fields.unwrap_or_default() {
        let place = field
            .path
            .split('.')
            .try_fold(&mut desired.values, |group, key| {
                (group.is_object() || group.is_null()).then(|| &mut group[key])
            });
        if let Some(place) = place.filter(|place| place.is_null()) {
            let pin = pins::of(&desired.chart).find(|pin| pin.path == field.path);
            let default = pin.map_or_else(|| field.default.clone(), Pin::before);
            *place = changed.get(field.path).cloned().unwrap_or(default);
        }
    }
}

/// `rendering.json` as this chart would store it.
pub(crate) fn rendering(key: &dyn Fn(&str) -> Option<String>) -> serde_json::Result<Value> {
    let mut rendering =
        key("rendering.json").map_or(Ok(json!({})), |text| serde_json::from_str(&text))?;
    for (field, old) in [
        ("gitOps", "gitops"),
        ("createsSecrets", "creates-secrets"),
        ("connection", "connection.json"),
    ] {
        if let (Some(fields), Some(text)) = (rendering.as_object_mut(), key(old)) {
            fields.entry(field).or_insert(serde_json::from_str(&text)?);
        }
    }
    Ok(rendering)
}

fn parsed(text: Option<String>) -> Value {
    text.and_then(|text| serde_json::from_str(&text).ok())
        .unwrap_or_default()
}
