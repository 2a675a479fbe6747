//! The alert rules and the Grafana dashboard of a chart. They are data files, so Helm parses them only when they are enabled.

use midships_model::monitoring::catalog::{Alert, DESIRED_PODS, MonitoringCatalog};
use midships_model::monitoring::{Unit, catalog_of};
use serde_json::{Value, json};

/// The width of Grafana's grid.
const COLUMNS: usize = 24;

/// The monitoring files of a chart by path. A chart without servers has none.
pub(crate) fn files(chart: &str) -> Vec<(&'static str, Value)> {
    catalog_of(chart).map_or_else(Vec::new, |catalog| {
        vec![
            ("monitoring/alert-templates.json", alerts(catalog)),
            ("monitoring/dashboard.json", dashboard(catalog)),
        ]
    })
}

fn alerts(catalog: &MonitoringCatalog) -> Value {
    let rule = |alert: &Alert, heading: &str| {
        json!({
            "name": catalog.name_of(alert),
            "requires": alert.requires,
            "severity": alert.severity,
            "for": alert.duration,
            "expr": catalog.expand(&alert.trigger.expression()),
            "summary": alert.summary,
            "description": format!("@namespace@/@fullName@: {}", alert.description),
            "anchor": heading.to_lowercase(),
        })
    };
    let own = catalog.alerts.iter();
    let own = own.map(|alert| rule(alert, &catalog.name_of(alert)));
    // Alerts that Redis, RabbitMQ and RocketMQ share have one runbook entry, so their anchor has no
    // product prefix.
    let common = catalog.common_alerts.iter();
    let common = common.map(|alert| rule(alert, alert.name));
    json!({ "record": DESIRED_PODS, "alerts": own.chain(common).collect::<Vec<_>>() })
}

fn dashboard(catalog: &MonitoringCatalog) -> Value {
    let (product, metric) = (catalog.product, catalog.discovery_metric);
    let namespaces = format!("label_values({metric}, namespace)");
    let pods = format!("label_values({metric}{{namespace=\"$namespace\"}}, pod)");
    json!({
        "uid": format!("midships-{}", product.to_lowercase()),
        "title": format!("{product} (midships)"),
        "description": format!("Health, traffic and capacity of one {product} release."),
        "tags": ["midships", product.to_lowercase()],
        "schemaVersion": 39,
        "graphTooltip": 1,
        "refresh": "1m",
        "time": { "from": "now-1h", "to": "now" },
        "templating": { "list": [
            { "type": "datasource", "name": "datasource", "label": "Data source", "query": "prometheus" },
            variable("Namespace", &namespaces, ""),
            variable("Release", &pods, &format!("/^(.+)-{}$/", catalog.servers)),
        ] },
        "panels": panels(catalog),
    })
}

fn data_source() -> Value {
    json!({ "type": "prometheus", "uid": "${datasource}" })
}

fn variable(label: &str, query: &str, regex: &str) -> Value {
    json!({
        "type": "query",
        "name": label.to_lowercase(),
        "label": label,
        "datasource": data_source(),
        "query": query,
        "regex": regex,
        // In Grafana, `refresh: 2` reloads the variable when the time range changes. Its options
        // are sorted alphabetically.
        "refresh": 2,
        "sort": 1,
    })
}

fn panels(catalog: &MonitoringCatalog) -> Vec<Value> {
    let panel = |kind: &str, title: &str, help: &str, unit: Unit, query: &str, legend: &str| {
        json!({
            "type": kind,
            "title": title,
            "description": help,
            "datasource": data_source(),
            "fieldConfig": {
                "defaults": { "unit": unit_id(unit), "min": 0, "color": { "mode": "palette-classic" } },
                "overrides": [],
            },
            "targets": [{
                "refId": "A",
                "expr": catalog.query(query, "$namespace", "${release}", "$__rate_interval"),
                "legendFormat": legend,
                // Stat panels use an instant query. A range query would keep showing the last value
                // from before an outage.
                "instant": kind == "stat",
                "range": kind != "stat",
            }],
        })
    };
    let mut grid = PanelLayout::default();
    let stats = catalog.overview.iter();
    grid.add_line(
        4,
        stats.map(|stat| {
            panel(
                "stat",
                stat.title,
                stat.description,
                stat.unit,
                stat.query,
                stat.title,
            )
        }),
    );
    for (title, graphs) in catalog.rows {
        let heading = json!({ "type": "row", "title": title, "collapsed": false, "panels": [] });
        grid.add_line(1, std::iter::once(heading));
        for line in graphs.chunks(if graphs.len() == 4 { 2 } else { 3 }) {
            grid.add_line(
                8,
                line.iter().map(|graph| {
                    panel(
                        "timeseries",
                        graph.title,
                        graph.description,
                        graph.unit,
                        graph.query,
                        graph.legend,
                    )
                }),
            );
        }
    }
    grid.panels
}

/// Lays out panels from top to bottom.
#[derive(Default)]
struct PanelLayout {
    panels: Vec<Value>,
    bottom: usize,
}

impl PanelLayout {
    fn add_line(&mut self, height: usize, line: impl ExactSizeIterator<Item = Value>) {
        let width = COLUMNS / line.len().max(1);
        for (column, mut panel) in line.enumerate() {
            panel["id"] = json!(self.panels.len() + 1);
            panel["gridPos"] =
                json!({ "x": column * width, "y": self.bottom, "w": width, "h": height });
            self.panels.push(panel);
        }
        self.bottom += height;
    }
}

const fn unit_id(unit: Unit) -> &'static str {
    match unit {
        Unit::Count => "short",
        Unit::PerSecond => "ops",
        Unit::Bytes => "bytes",
        Unit::BytesPerSecond => "binBps",
        Unit::Ratio => "percentunit",
        Unit::Seconds => "s",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::models;

    #[test]
    fn every_threshold_is_used_by_an_alert() {
        for model in models() {
            let Some(catalog) = catalog_of(model.chart) else {
                continue;
            };
            let rules = alerts(catalog).to_string();
            let description = model.description().unwrap();
            let thresholds = &description.defaults()["alerts"]["thresholds"];
            for name in thresholds.as_object().unwrap().keys() {
                assert!(rules.contains(&format!("@{name}@")), "{name}");
            }
        }
    }
}
