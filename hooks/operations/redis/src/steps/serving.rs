//! Decides whether a cluster serves all its slots, which several steps wait for.

use midships_client_redis::Node;
use midships_engine::step::Verdict;
use midships_operations_workloads::verdict::wait;

use crate::view::{ClusterTopology, ObservationReader};
use crate::vocabulary::Command;

/// Done once every server reports `cluster_state:ok`, all agree on the slot owners and the replicas, and each replica is connected.
pub(crate) fn serving(
    landscape: &ClusterTopology<'_>,
    view: ObservationReader<'_>,
) -> Verdict<Command> {
    let mut missing = Vec::new();
    let mut first_owners = None;
    for one in landscape.servers() {
        let pod = &one.server.pod;
        let state = view
            .cluster(one.server)
            .map(|cluster| cluster.text("cluster_state").unwrap_or("unknown"));
        match state {
            Ok("ok") => {}
            Ok(state) => missing.push(format!("{pod} reports cluster_state:{state}")),
            Err(unanswered) => missing.push(format!("{}: {}", unanswered.object, unanswered.why)),
        }
        let owners = one.nodes.owners();
        if *first_owners.get_or_insert_with(|| owners.clone()) != owners {
            missing.push(format!("{pod} disagrees about slot ownership"));
        }
        for other in landscape.servers().filter(|one| !one.myself().is_master()) {
            let known = one.nodes.others.get(&other.myself().id);
            if known.is_some_and(Node::is_master) {
                missing.push(format!(
                    "{pod} does not list {} as a replica yet",
                    other.server.pod
                ));
            }
        }
        let is_replica = !one.myself().is_master();
        let link = view
            .replication(one.server)
            .map(|told| told.text("master_link_status") == Some("up"));
        match link {
            Ok(true) => {}
            Ok(false) if !is_replica => {}
            Ok(false) => missing.push(format!("{pod} is not connected to its master")),
            Err(unanswered) => missing.push(format!("{}: {}", unanswered.object, unanswered.why)),
        }
    }
    if missing.is_empty() {
        Verdict::Done
    } else {
        wait(missing.join("; "))
    }
}
