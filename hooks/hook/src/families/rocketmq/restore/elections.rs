//! Finds the groups in which a rolling restart or a scale-in is about to elect another master.

use std::collections::BTreeSet;

use midships_actions::checks::open_plan;
use midships_client_kubernetes::{Client, JournalAndLeaseStore};
use midships_engine::step::Problem;
use midships_operations_rocketmq::{Broker, DesiredRelease, Phase};

use crate::families::rocketmq::adapter::RocketmqAdapter;
use crate::output::failure::Failure;

/// Returns the masters that this phase restarts or removes, and the brokers that may replace them.
pub(crate) async fn affected(
    client: &Client,
    servers: &RocketmqAdapter,
    desired: &DesiredRelease,
    phase: Phase,
) -> Result<Vec<Broker>, Failure> {
    let journal = JournalAndLeaseStore::new(client.clone(), &desired.full_name)
        .read_journal()
        .await;
    // Return no brokers while a plan is unfinished. The replicas were already checked when that
    // plan began, and the plan may have left a master read-only.
    if journal.is_ok_and(|stored| open_plan(&stored, None).is_some()) {
        return Ok(Vec::new());
    }
    let inventory = client.inventory(&desired.full_name).await?;
    let (mut brokers, mut groups) = (Vec::new(), BTreeSet::new());
    for set in inventory.workloads.iter().map(|it| &it.set) {
        let (Some(broker), stays) = (
            desired.standing_broker(set),
            desired.has_broker_set(&set.name),
        ) else {
            continue;
        };
        let is_leaving = match phase {
            Phase::Before => !stays,
            Phase::After => inventory
                .member(&broker.pod)
                .is_some_and(|it| set.is_newer_than(&it.pod) != Ok(false)),
        };
        // Treat a broker that does not respond to this request as a master, because it may be one.
        if is_leaving && servers.is_master(&broker).await != Ok(false) {
            groups.insert(broker.name.clone());
            brokers.push(broker);
        } else if stays {
            brokers.push(broker);
        }
    }
    brokers.retain(|broker| groups.contains(&broker.name));
    Ok(brokers)
}

/// Refuses the run if a replica differs from its master in a way that clients would see, or cannot
/// be compared. The operations handle brokers that do not respond.
pub(crate) async fn require_alike(
    client: &Client,
    servers: &RocketmqAdapter,
    brokers: &[Broker],
    remedy: &str,
) -> Result<(), Failure> {
    for replica in brokers {
        let Some(master) = servers
            .master(brokers, &replica.name)
            .await
            .filter(|it| *it != replica)
        else {
            continue;
        };
        let difference = match servers.compare(client, replica, master).await {
            Ok(found) => found.repairable(false),
            Err(fault) => servers
                .commit_log(replica)
                .await
                .is_ok()
                .then_some(fault.why),
        };
        if let Some(text) = difference {
            Err(Problem::new(
                format!("pod {}", replica.pod),
                format!("it may be elected, but it {text}"),
                remedy,
            ))?;
        }
    }
    Ok(())
}
