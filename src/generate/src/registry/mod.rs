//! The registry of built-in charts. To add a chart, add a values module to the model, a folder of
//! templates, and an entry here.

mod entry;
mod facts;
mod midships_console;
mod nfs_storage;
mod rabbitmq;
mod redis;
mod redis_cluster;
mod redis_restore;
mod redis_sentinel;
mod rocketmq;
mod rocketmq_topic_transfer;

use midships_model::charts::CHART_COUNT;
use midships_model::model::ChartModel;

pub(crate) use self::entry::{ABOUT, ABOUT_OFFERING, ChartEntry};

/// Every built-in chart.
pub(crate) const CHARTS: [&ChartEntry; CHART_COUNT] = [
    &rocketmq::ENTRY,
    &nfs_storage::ENTRY,
    &rocketmq_topic_transfer::ENTRY,
    &redis::ENTRY,
    &redis_sentinel::ENTRY,
    &redis_cluster::ENTRY,
    &redis_restore::ENTRY,
    &rabbitmq::ENTRY,
    &midships_console::ENTRY,
];

/// Returns the models of all built-in charts.
pub fn models() -> impl Iterator<Item = &'static ChartModel> {
    CHARTS.iter().map(|entry| &entry.model)
}

/// Looks up a built-in chart by name.
pub(crate) fn named(chart: &str) -> Option<&'static ChartEntry> {
    CHARTS.into_iter().find(|entry| entry.model.chart == chart)
}

/// Lists the names of all built-in charts, for the error message about an unknown chart.
pub(crate) fn names() -> String {
    let names: Vec<&str> = models().map(|model| model.chart).collect();
    names.join(", ")
}

#[cfg(test)]
mod tests {
    use super::entry::SHARED;
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn charts_and_the_files_of_each_have_names_of_their_own() {
        let names: BTreeSet<&str> = CHARTS.iter().map(|entry| entry.model.chart).collect();
        assert_eq!(names.len(), CHARTS.len());
        for entry in CHARTS {
            let sources: BTreeSet<&str> = entry.all_sources().map(|(name, _)| name).collect();
            assert_eq!(sources.len(), SHARED.len() + entry.sources.len());
            assert!(entry.files().any(|name| name == "Chart.yaml"));
        }
        assert!(named("kafka").is_none());
    }
}
