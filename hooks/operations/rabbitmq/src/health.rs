//! The all-node check that hook Jobs and `helm test` share.

use std::collections::BTreeSet;

use crate::Names;
use crate::agent::Server;
use crate::names::{listed, short};

/// Why one node's view is not that of a complete, running and unpartitioned cluster of `replicas` nodes.
#[must_use]
pub fn membership_problem(names: &Names, replicas: u32, server: &Server) -> Option<String> {
    let expected: BTreeSet<String> = (0..replicas).map(|ordinal| names.node(ordinal)).collect();
    let found: BTreeSet<String> = server
        .members
        .iter()
        .map(|member| member.name.clone())
        .collect();
    if found != expected {
        let members = listed(found.iter().map(|node| short(node)));
        return Some(format!(
            "lists the members {members}, but the release has {replicas} nodes"
        ));
    }
    server.members.iter().find_map(|member| {
        let state = if !member.running {
            "is not running".to_owned()
        } else if member.being_drained {
            "is in maintenance mode".to_owned()
        } else if member.partitions.is_empty() {
            return None;
        } else {
            format!(
                "is partitioned from {}",
                listed(member.partitions.iter().map(|node| short(node)))
            )
        };
        Some(format!("reports that {} {state}", short(&member.name)))
    })
}

/// The first resource alarm in one node's view, with the field that resolves it.
#[must_use]
pub fn alarm(server: &Server) -> Option<String> {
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
