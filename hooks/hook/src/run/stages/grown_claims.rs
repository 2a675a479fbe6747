//! Gives a rebuilt member as much space as before, if a resizer has grown its PVC beyond the claim template.

use std::collections::BTreeMap;
use std::time::Duration;

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use midships_client_kubernetes::growth::{DesiredClaimSize, growth};
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_client_kubernetes::{Error, Pvc, nodes};
use midships_engine::world::CommandFault;
use midships_operations_guards::ReleaseObjectSnapshot;
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_operations_guards::volumes::VolumeClassAndSize;
use midships_operations_members::ReplicationGroup;

use crate::run::environment::Environment;

/// The key of the lease that keeps the sizes for the retry of a killed Job.
const MARK: &str = "grownClaims";
const POLL: Duration = Duration::from_secs(2);
const POLLS: u32 = 150;

/// PVC sizes in MiB, by pod name.
type PvcSizes = BTreeMap<String, u64>;

fn remembered(env: &impl Environment, pods: &[String]) -> PvcSizes {
    let mark = env.mark(MARK);
    let mut sizes: PvcSizes = serde_json::from_str(&mark.unwrap_or_default()).unwrap_or_default();
    sizes.retain(|pod, _| pods.contains(pod));
    sizes
}

/// Records the sizes that the new PVCs of these pods need.
pub(crate) fn remember(
    env: &impl Environment,
    live: &ReleaseObjectSnapshot,
    groups: &[ReplicationGroup],
    pods: &[String],
) {
    let mut sizes = sizes(live, groups, pods);
    for (pod, earlier) in remembered(env, pods) {
        let size = sizes.entry(pod).or_default();
        *size = earlier.max(*size);
    }
    if !sizes.is_empty() {
        env.set_mark(MARK, &serde_json::json!(sizes).to_string());
    }
}

/// Expands the new PVCs to the recorded sizes.
pub(crate) fn restore(env: &impl Environment, cluster: &str, pods: &[String]) -> Result<(), Error> {
    let sizes = remembered(env, pods);
    if !sizes.is_empty() {
        expand(env, cluster, &sizes)?;
        env.set_mark(MARK, "");
    }
    Ok(())
}

/// The largest request in the group of each pod, where that exceeds its claim template.
fn sizes(live: &ReleaseObjectSnapshot, groups: &[ReplicationGroup], pods: &[String]) -> PvcSizes {
    let size = |pod: &String| {
        let group = groups.iter().find(|group| group.member(pod).is_some())?;
        let claims = group
            .members
            .iter()
            .filter_map(|it| nodes::data_claim(&it.pod, &live.claims));
        let largest = claims
            .filter_map(VolumeClassAndSize::of_claim)
            .map(|it| it.mebibytes)
            .max()?;
        let (name, _) = pod.rsplit_once('-')?;
        let set = live.sets.iter().find(|set| set.name() == name)?;
        (largest > VolumeClassAndSize::of_template(set)?.mebibytes).then(|| (pod.clone(), largest))
    };
    pods.iter().filter_map(size).collect()
}

/// Expands the PVCs. A failure is only logged, because a member with a small volume is better than
/// none.
fn expand(env: &impl Environment, cluster: &str, sizes: &PvcSizes) -> Result<(), Error> {
    let wanted: Vec<_> = sizes
        .iter()
        .map(|(pod, size)| DesiredClaimSize::of(pod, *size))
        .collect();
    let mut obstacle = "the new PVCs are not bound".to_owned();
    'waiting: for _ in 0..POLLS {
        let selector = format!("{CLUSTER_LABEL}={cluster}");
        let summarize = |claim: PersistentVolumeClaim| {
            Some(Pvc::from(claim)).filter(|claim| claim.capacity.is_some())
        };
        if let Ok(growth) = growth(&wanted, &env.list_with(&selector, summarize)?) {
            if growth.told.is_empty() && growth.under_way.is_empty() {
                return Ok(());
            }
            obstacle = growth.under_way.join("; ");
            for claim in growth.told {
                env.log(&format!(
                    "expanding PVC {} to {} MiB, the size of its group's volumes",
                    claim.name, claim.mebibytes
                ));
                if let Err(CommandFault::Declined(fault)) = env.expand(&claim) {
                    obstacle = fault.why;
                    break 'waiting;
                }
            }
        }
        env.pause(POLL);
    }
    env.log(&format!(
        "WARNING: a new PVC may be smaller than the one that it replaces: {obstacle}. Raise storage.size to the size of the others"
    ));
    Ok(())
}
