//! The node count and plugins.

use crate::prelude::*;
use crate::version::Series;

/// The RabbitMQ minor version to assume if the version is unknown: the newest that still permits
/// the deprecated features of older clients.
pub(super) const ASSUMED: Series = (4, 2);

pub(super) fn replicas(draft: &mut ValuesDraft, key: &InputKey) {
    let wanted = key.count(1);
    if wanted > 7 {
        key.unsupported("the chart runs at most 7 nodes");
    }
    let count = wanted.min(7) | 1;
    let note = if count == wanted {
        String::new()
    } else {
        format!("raised to {count}, because a majority needs an odd number of nodes")
    };
    draft.change("replicas", count, key, &note);
}

/// Maps plugins, given as a list or as names separated by spaces or commas.
pub(super) fn plugins(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    let text = key.text();
    let names = text.split([' ', ',', '\n']).filter(|name| !name.is_empty());
    for plugin in key
        .items()
        .into_iter()
        .chain(names.map(|name| key.part(name, name)))
    {
        match plugin.text().as_str() {
            "rabbitmq_prometheus" => draft.set("metrics.enabled", true, &plugin),
            name if is_one_of(
                name,
                "rabbitmq_management rabbitmq_management_agent rabbitmq_peer_discovery_*",
            ) =>
            {
                plugin.not_needed("management and peer discovery are built into the chart");
            }
            name => draft.set("plugins[]", name, &plugin),
        }
    }
}

/// Warns if the source has no memory limit. Call it after the resources are mapped.
pub(super) fn check_memory(draft: &mut ValuesDraft) {
    if draft.assigned("server.resources.limits.memory").is_none() {
        draft.step("Check server.resources.limits.memory. The source has no limit, but the chart blocks publishers at tuning.memoryPercent of one.");
    }
}
