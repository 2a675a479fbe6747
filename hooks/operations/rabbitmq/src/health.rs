//! The all-node check that hook Jobs and `helm test` share.

use std::collections::BTreeSet;

use midships_client_kubernetes::Pod;
use midships_client_rabbitmq::Node;
use midships_engine::remedy::Remedy::Rollback;

use crate::NodeNames;
use crate::agent::{AgentReport, MembershipState, ServerView};
use crate::names::{listed, short};

const DRAINED: &str = "is in maintenance mode; run `rabbitmq-upgrade revive` in its pod";

/// Explains why a node's management API does not respond, and how to fix that. `view` is what
/// another node knows about the node.
pub(crate) fn unresponsive_problem(
    report: &AgentReport,
    pod: Option<&Pod>,
    view: Option<&Node>,
) -> String {
    let status = &report.status;
    match view {
        _ if report.is_locked_out => format!(
            "it rejects the internal user `midships`; keep `internal` in auth_backends, or {Rollback}"
        ),
        _ if pod.is_some_and(|pod| pod.terminating) => "it is terminating".to_owned(),
        _ if !report.is_started || report.record.role != MembershipState::Member => status.clone(),
        Some(node) if node.running && node.being_drained => format!("it {DRAINED}"),
        Some(node) if node.running => {
            "it runs, but its management API is closed; if it is not starting, run \
            `rabbitmqctl resume_listeners` in the pod, or delete the pod"
                .to_owned()
        }
        Some(_) => format!(
            "{status}; if it was stopped with `stop_app`, run `rabbitmqctl start_app` in the pod, \
             otherwise check its log and its network"
        ),
        None => format!(
            "{status}; if it was stopped, suspended or put in maintenance mode, run `rabbitmqctl start_app`, \
             `rabbitmqctl resume_listeners` or `rabbitmq-upgrade revive` in the pod"
        ),
    }
}

/// Why one node's view is not that of a complete, running and unpartitioned cluster of `replicas` nodes.
#[must_use]
pub fn membership_problem(names: &NodeNames, replicas: u32, server: &ServerView) -> Option<String> {
    let expected: BTreeSet<String> = (0..replicas).map(|ordinal| names.node(ordinal)).collect();
    let found: BTreeSet<String> = server
        .members
        .iter()
        .map(|member| member.name.clone())
        .collect();
    if found != expected {
        let members = listed(found.iter().map(|node| short(node)));
        return Some(format!(
            "lists the members {members}, but the release has {replicas} nodes; \
             unless a scaling is in progress, check `rabbitmqctl cluster_status` in each pod"
        ));
    }
    server.members.iter().find_map(|member| {
        let state = if !member.running {
            "is not running; check its pod and the network between the pods".to_owned()
        } else if member.being_drained {
            DRAINED.to_owned()
        } else if member.partitions.is_empty() {
            return None;
        } else {
            format!(
                "is partitioned from {}; repair the network, then delete the pods of the minority",
                listed(member.partitions.iter().map(|node| short(node)))
            )
        };
        Some(format!("reports that {} {state}", short(&member.name)))
    })
}

/// Describes the first memory or disk alarm that a server reports, and names the Helm value that
/// resolves it.
#[must_use]
pub fn alarm(server: &ServerView) -> Option<String> {
    let member = server
        .members
        .iter()
        .find(|member| member.mem_alarm || member.disk_free_alarm)?;
    let (resource, field) = if member.mem_alarm {
        ("memory", "server.resources.limits.memory")
    } else {
        ("disk", "persistence.storage.size")
    };
    Some(format!(
        "reports a {resource} alarm on {}, which blocks publishers (see `{field}`)",
        short(&member.name)
    ))
}
