//! Alert rules, dashboard panels and key metrics of each product, and the values that configure
//! them.
//!
//! Series are selected by the standard target labels `namespace` and `pod`, so no relabeling is needed.

pub mod catalog;
pub mod common;
pub mod forecast;
pub mod rabbitmq;
pub mod redis;
pub mod rocketmq;
pub(crate) mod rules;
pub mod values;

use self::catalog::MonitoringCatalog;
pub use self::catalog::Unit;

/// The alert label that holds the namespace of the release.
pub const NAMESPACE_LABEL: &str = "namespace";
/// The alert label that holds the full name, which distinguishes the clusters of an umbrella release.
pub const CLUSTER_LABEL: &str = "midships_cluster";

/// A query that summarizes a release in one series.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct KeyMetric {
    /// A stable identifier.
    pub id: &'static str,
    /// The English title.
    pub title: &'static str,
    /// The Chinese title.
    pub title_zh: &'static str,
    /// The unit of the values.
    pub unit: Unit,
    /// The Prometheus query.
    pub query: String,
}

/// The alerts and dashboard panels of a chart's product, if the chart runs servers.
#[must_use]
pub fn catalog_of(chart: &str) -> Option<&'static MonitoringCatalog> {
    Some(crate::charts::servers(chart)?.catalog)
}

/// The key metrics of one release. The namespace and the name match literally, whatever they contain.
#[must_use]
pub fn key_metrics(chart: &str, namespace: &str, full_name: &str) -> Vec<KeyMetric> {
    let Some(catalog) = catalog_of(chart) else {
        return Vec::new();
    };
    let namespace = escape(namespace, |code| format!("\\U{code:08x}"));
    let full_name = escape(full_name, |code| format!("\\\\x{{{code:x}}}"));
    let metrics = catalog.overview.iter().map(|stat| KeyMetric {
        id: stat.id,
        title: stat.title,
        title_zh: stat.title_zh,
        unit: stat.unit,
        query: catalog.query(stat.query, &namespace, &full_name, "5m"),
    });
    metrics.collect()
}

/// Encodes every character that a DNS label cannot contain.
fn escape(name: &str, encode: fn(u32) -> String) -> String {
    let mut escaped = String::new();
    for character in name.chars() {
        if character.is_ascii_alphanumeric() || character == '-' {
            escaped.push(character);
        } else {
            escaped.push_str(&encode(character.into()));
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_selector_of_a_key_metric_is_scoped_to_the_release() {
        for chart in ["redis-cluster", "rocketmq", "rabbitmq"] {
            let metrics = key_metrics(chart, "shop", "orders");
            assert!(!metrics.is_empty());
            for KeyMetric { query, .. } in metrics {
                let scoped = query.matches(r#"{namespace="shop",pod=~"orders-"#).count();
                assert!(scoped > 0 && !query.contains('@'), "{query}");
                assert_eq!(scoped, query.matches('{').count(), "{query}");
            }
        }
        assert!(key_metrics("nfs-storage", "shop", "orders").is_empty());
    }

    #[test]
    fn names_cannot_widen_a_query() {
        let query = key_metrics("redis", "a\"", ".*").remove(0).query;
        let expected = r#"namespace="a\U00000022",pod=~"\\x{2e}\\x{2a}-"#;
        assert!(query.contains(expected), "{query}");
    }
}
