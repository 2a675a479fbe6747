//! The chart `midships-console`: the web console and HTTP API for releases.

use midships_model::midships_console::Values;
use midships_model::model::ChartModel;
use serde_json::{Value, json};

use super::entry::{ChartEntry, sources};
use super::facts::{ChartKind, ChartTemplateVariables, reference, requested, version};
use crate::totals::count;

pub(super) const ENTRY: ChartEntry = ChartEntry {
    model: ChartModel::of::<Values>(),
    kind: ChartKind::Console,
    title: "midships console",
    about: "Web console and HTTP API for midships releases and their operations, using each caller's RBAC permissions.",
    keywords: &["console", "rocketmq", "redis", "operations", "api"],
    icon: include_str!("../templates/midships-console/icon.svg"),
    sources: sources!(
        "midships-console":
        "about.md",
        "Chart.yaml",
        "templates/NOTES.txt",
        "templates/_names.tpl",
        "templates/console.yaml",
        "templates/desired.yaml",
        "templates/network-policy.yaml",
        "templates/ways.yaml",
    ),
    read_by_the_hook: &[],
    facts,
    workloads: |values| vec![(count(values, "console.replicas"), "console", None)],
    rule_tables: || json!({}),
    warnings: |_| Vec::new(),
};

/// Computes the chart's template variables from its complete values.
fn facts(values: &Value) -> Result<ChartTemplateVariables, serde_json::Error> {
    let values: Values = serde_json::from_value(values.clone())?;
    let console = &values.console;
    let pods = [(console.replicas, &console.resources)];
    let (requested_cpu, requested_memory) = requested(&pods);
    Ok(ChartTemplateVariables {
        product: "midships",
        app_version: version(&console.image).to_owned(),
        what_notes_say: "console URL and an example API request",
        what_test_does: None,
        who_asks: "Resource requests of all pods",
        requested_cpu,
        requested_memory,
        credentials: Value::Null,
        own: json!({ "consoleImage": reference(&values.image_registry, &console.image) }),
    })
}
