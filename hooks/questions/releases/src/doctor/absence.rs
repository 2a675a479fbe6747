//! Reports a pod whose start waits for peers that may have newer data, with the command that starts
//! it without those peers.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::fields::data_mount;

use super::catalog::FindingKind;
use super::commands::quote;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use super::start_wait::{CONSENT, PeerWait};

const ADVICE: &str = "Bring the missing pods back with their volumes, and the start continues by itself. If they are gone for good, this \
                      command starts WITHOUT the data that only they have.";

/// Adds the finding for a pod that waits for its peers. The command loses data, so it is not marked
/// as a fix that a tool may run automatically.
pub(super) fn report(absence: &PeerWait, seen: &ReleaseSnapshot, pod: &Pod, found: &mut Diagnosis) {
    let (name, pods) = (
        pod.name_any(),
        absence
            .pods
            .iter()
            .map(|it| quote(it))
            .collect::<Vec<_>>()
            .join(" "),
    );
    let words: Vec<_> = absence
        .pods
        .iter()
        .map(String::as_str)
        .chain([CONSENT])
        .collect();
    let container = data_mount(pod).map_or("", |(container, _)| container);
    found.add(
        FindingKind::PeerAwaited,
        format!("pod {name} waits for {pods}: {}", absence.reason),
        Remedy::inspect(
            ADVICE,
            seen.pod_command(&name, container, "start-without", &words),
        ),
    );
}

/// Reports the Redis Cluster shards in which only replicas respond. Such a shard can stay without a
/// master, because a replica that has restarted never requests a failover.
pub(super) fn examine_shards(
    seen: &ReleaseSnapshot,
    masters: &[&str],
    responding: &[&str],
    found: &mut Diagnosis,
) {
    let shard_of = |pod: &str| pod.rsplit_once('-').map(|(shard, _)| shard.to_owned());
    let mut shards = BTreeMap::<_, Vec<_>>::new();
    for pod in seen.pods.iter().map(ResourceExt::name_any) {
        shards.entry(shard_of(&pod)).or_default().push(pod);
    }
    for pods in shards.into_values() {
        let (present, absent): (Vec<_>, Vec<_>) = pods
            .into_iter()
            .partition(|pod| responding.contains(&pod.as_str()));
        let (Some(replica), absent) = (present.first(), absent.join(" ")) else {
            continue;
        };
        // Skip a master whose start is waiting for its peers. It is not lost, and a separate
        // finding reports it.
        let waits = |pod: &str| seen.unready.get(pod).is_some_and(|it| it.absence.is_some());
        let has_master = present.iter().any(|pod| masters.contains(&pod.as_str()))
            || absent.split(' ').any(waits);
        if !absent.is_empty() && !has_master {
            let evidence = format!("pod {replica} waits for {absent}: its shard has no master");
            let command = seen.cli("rebuild", &format!("{absent} {CONSENT}"));
            found.add(
                FindingKind::PeerAwaited,
                evidence,
                Remedy::inspect(ADVICE, command),
            );
        }
    }
}
