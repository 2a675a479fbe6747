//! Gives a rebuilt member as much space as before, if a resizer has grown its PVC beyond the claim template.

use std::collections::BTreeMap;
use std::time::Duration;

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use midships_client_kubernetes::growth::{GrownClaim, growth};
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_client_kubernetes::{Claim, Client, nodes};
use midships_engine::world::CommandFault;
use midships_operations_guards::Snapshot;
use midships_operations_guards::objects::Object;
use midships_operations_guards::volumes::Shape;
use midships_operations_members::Group;

use super::actions::Actions;
use crate::kubernetes::connection::with_client;
use crate::output::failure::Failure;
use crate::output::log;

/// The key of the lease that keeps the sizes for the retry of a killed Job.
const MARK: &str = "grownClaims";
const POLL: Duration = Duration::from_secs(2);
const POLLS: u32 = 150;

/// MiB by pod.
type Sizes = BTreeMap<String, u64>;

fn remembered(actions: &Actions<'_>, pods: &[String]) -> Sizes {
    let mark = actions
        .execution
        .tenure
        .and_then(|tenure| tenure.mark(MARK));
    let mut sizes: Sizes = serde_json::from_str(&mark.unwrap_or_default()).unwrap_or_default();
    sizes.retain(|pod, _| pods.contains(pod));
    sizes
}

/// Records the sizes that the new PVCs of these pods need.
pub fn remember(actions: &Actions<'_>, live: &Snapshot, pods: &[String]) {
    let mut sizes = sizes(live, &actions.servers.groups(), pods);
    for (pod, earlier) in remembered(actions, pods) {
        let size = sizes.entry(pod).or_default();
        *size = earlier.max(*size);
    }
    if let Some(tenure) = actions.execution.tenure.filter(|_| !sizes.is_empty()) {
        tenure.set_mark(MARK, &serde_json::json!(sizes).to_string());
    }
}

/// Expands the new PVCs to the recorded sizes.
pub fn restore(actions: &Actions<'_>, pods: &[String]) -> Result<(), Failure> {
    let (desired, sizes) = (actions.desired, remembered(actions, pods));
    if let Some(tenure) = actions.execution.tenure.filter(|_| !sizes.is_empty()) {
        with_client(&desired.namespace, async |client| {
            expand(client, &desired.full_name, &sizes).await
        })?;
        tenure.set_mark(MARK, "");
    }
    Ok(())
}

/// The largest request in the group of each pod, where that exceeds its claim template.
fn sizes(live: &Snapshot, groups: &[Group], pods: &[String]) -> Sizes {
    let size = |pod: &String| {
        let group = groups.iter().find(|group| group.member(pod).is_some())?;
        let claims = group
            .members
            .iter()
            .filter_map(|it| nodes::data_claim(&it.pod, &live.claims));
        let largest = claims
            .filter_map(Shape::of_claim)
            .map(|it| it.mebibytes)
            .max()?;
        let (name, _) = pod.rsplit_once('-')?;
        let set = live.sets.iter().find(|set| set.name() == name)?;
        (largest > Shape::of_template(set)?.mebibytes).then(|| (pod.clone(), largest))
    };
    pods.iter().filter_map(size).collect()
}

/// A failure is only logged, because a member with a small volume is better than none.
async fn expand(client: &Client, cluster: &str, sizes: &Sizes) -> Result<(), Failure> {
    let wanted: Vec<_> = sizes
        .iter()
        .map(|(pod, size)| GrownClaim::of(pod, *size))
        .collect();
    let mut obstacle = "the new PVCs are not bound".to_owned();
    'waiting: for _ in 0..POLLS {
        let selector = format!("{CLUSTER_LABEL}={cluster}");
        let summarize = |claim: PersistentVolumeClaim| {
            Some(Claim::from(claim)).filter(|claim| claim.capacity.is_some())
        };
        if let Ok(growth) = growth(&wanted, &client.list_with(&selector, summarize).await?) {
            if growth.told.is_empty() && growth.under_way.is_empty() {
                return Ok(());
            }
            obstacle = growth.under_way.join("; ");
            for claim in growth.told {
                log::note(&format!(
                    "expanding PVC {} to {} MiB, the size of its group's volumes",
                    claim.name, claim.mebibytes
                ));
                if let Err(CommandFault::Declined(fault)) = client.perform(&claim.command()).await {
                    obstacle = fault.why;
                    break 'waiting;
                }
            }
        }
        tokio::time::sleep(POLL).await;
    }
    log::note(&format!(
        "WARNING: a new PVC may be smaller than the one that it replaces: {obstacle}. Raise storage.size to the size of the others"
    ));
    Ok(())
}
