//! Counts the topics, consumer groups and messages that must outlast a stop.

use midships_operations_rocketmq::DesiredRelease;
use midships_questions_releases::replicas::totals;

use super::adapter::RocketmqAdapter;
use super::backup::groups;
use crate::families::counts::DataCount;
use crate::output::log;

/// Counts the topics, consumer groups and messages of each broker group whose master responds.
pub(crate) async fn counts(servers: &RocketmqAdapter, desired: &DesiredRelease) -> Vec<DataCount> {
    let (servers, mut counts) = (servers.pooled(), Vec::new());
    for group in groups(desired) {
        let name = &group[0].name;
        log::note(&format!("counting the topics and messages of {name}"));
        if let Some(master) = servers.master(&desired.brokers, name).await
            && let Ok(totals) = totals(servers.peer(master)).await
        {
            let count = |(what, value)| DataCount::exact(format!("{what} in {name}"), value);
            counts.extend(totals.map(count));
        }
    }
    counts
}
