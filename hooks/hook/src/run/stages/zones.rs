//! Checks where the pods of any family really run. The scheduler spreads only new pods: a scale-in, or volumes from before
//! `zones.enabled`, can still leave too many in one zone.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1 as core;
use midships_client_kubernetes::Pod;
use midships_client_kubernetes::inventory::zones::PodZones;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::step::Problem;
use midships_model::zones::{QuorumMembers, critical_zone};

use crate::output::failure::Failure;
use crate::run::environment::Kubernetes;
use crate::run::installation::InstalledRelease;

/// The components whose pods replicate each other's state. Pods of different shards or broker
/// groups are not copies of each other.
const REPLICATED: [&str; 5] = ["server", "sentinel", "broker", "name-server", "controller"];

/// Refuses a release with `zones.enabled` that would not survive the loss of one zone. A rollback is never refused.
pub(crate) fn check(env: &impl Kubernetes, it: &InstalledRelease) -> Result<(), Failure> {
    let desired = &it.rollout.desired;
    if !desired.view().zones().enabled() || it.is_rollback() {
        return Ok(());
    }
    let (zones, selector) = (
        env.zones()?,
        format!("{CLUSTER_LABEL}={}", desired.full_name),
    );
    let pods = env.list_with(&selector, |pod: core::Pod| Some(Pod::from(pod)))?;
    let voters = QuorumMembers::of(&desired.chart)
        .and_then(|quorum| quorum.component.zip(quorum.size(&desired.values)));
    evaluate(&pods, &zones, voters).map_err(|why| {
        Failure::Refused(Problem {
            object: "zones.enabled".to_owned(),
            why,
            remedy: "label every node with its zone and move pods as docs/zones.md describes, \
                     or set zones.enabled to false"
                .to_owned(),
        })
    })
}

/// Fails if the loss of one zone would remove a majority or every copy. `voters` is the component
/// that elects leaders, with its desired size.
fn evaluate(pods: &[Pod], zones: &PodZones, voters: Option<(&str, usize)>) -> Result<(), String> {
    let size_of = |component: &str| {
        voters
            .filter(|voters| voters.0 == component)
            .map(|voters| voters.1)
    };
    let mut groups: BTreeMap<_, (Vec<&str>, Vec<&str>)> = BTreeMap::new();
    for pod in pods.iter().filter(|pod| !pod.terminating) {
        let label = |name: &str| pod.labels.get(name).map_or("", String::as_str);
        let group = ["midships/component", "midships/shard", "midships/group"].map(label);
        let ordinal: Option<usize> = pod
            .name
            .rsplit('-')
            .next()
            .and_then(|text| text.parse().ok());
        let is_removed = size_of(group[0]).is_some_and(|size| ordinal >= Some(size));
        if REPLICATED.contains(&group[0])
            && !is_removed
            && let Some(zone) = zones.get(&pod.name)
        {
            let zone = zone
                .as_deref()
                .ok_or_else(|| format!("pod {} has no topology.kubernetes.io/zone", pod.name))?;
            let (names, places) = groups.entry(group).or_default();
            names.push(&pod.name);
            places.push(zone);
        }
    }
    for ([component, ..], (names, places)) in groups {
        if let Some(size) = size_of(component)
            && let Some((zone, held)) = critical_zone(&places, size)
        {
            return Err(format!(
                "zone {zone} holds {held} of {size} {component} pods, so its loss leaves no majority"
            ));
        }
        if let [zone, _, ..] = places[..]
            && places.iter().all(|other| *other == zone)
        {
            return Err(format!(
                "zone {zone} holds every copy: {}",
                names.join(", ")
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Evaluates the pods of a component, with one letter for the zone of each.
    fn placed(component: &str, places: &str, voters: usize) -> Result<(), String> {
        let (pods, zones): (Vec<Pod>, PodZones) = places
            .char_indices()
            .map(|(index, zone)| {
                let name = format!("{component}-{index}");
                let labels = [("midships/component".to_owned(), component.to_owned())].into();
                let pod = Pod {
                    name: name.clone(),
                    labels,
                    ..Pod::default()
                };
                (pod, (name, (zone != '-').then(|| zone.to_string())))
            })
            .unzip();
        evaluate(&pods, &zones, Some(("sentinel", voters)))
    }

    #[test]
    fn only_the_voters_that_remain_count() {
        assert_eq!(placed("sentinel", "aabbc", 5), Ok(()));
        assert_eq!(placed("sentinel", "aab", 5), Ok(()));
        assert!(
            placed("sentinel", "aabbc", 3)
                .unwrap_err()
                .contains("zone a holds 2 of 3")
        );
    }

    #[test]
    fn copies_need_two_labeled_zones() {
        assert_eq!(placed("broker", "aab", 3), Ok(()));
        assert_eq!(placed("hook", "--", 3), Ok(()));
        assert!(
            placed("broker", "aa", 3)
                .unwrap_err()
                .contains("every copy")
        );
        assert!(
            placed("server", "a-", 3)
                .unwrap_err()
                .contains("server-1 has no")
        );
    }
}
