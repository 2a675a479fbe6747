//! Checks that servers agree on membership, roles and slot ownership.

use std::collections::{BTreeMap, BTreeSet};

use midships_answers::Problem;
use midships_client_redis::{ClusterNodes, Health, NodeId, Role, Slot, Slots};

use crate::landscape::{
    DiscoveredServer, DiscoveredTopology, address, address_in, display_address, ranges,
};

/// Finds disagreements between cluster nodes, and unassigned slots.
pub(super) fn cluster_disagreements(landscape: &DiscoveredTopology) -> Vec<Problem> {
    let Some(reference) = landscape.reference() else {
        return Vec::new();
    };
    let names = names(landscape);
    let mut problems = Vec::new();
    for found in &landscape.found {
        let Some(view) = &found.view else { continue };
        let mut whys = differences_of_slots(reference, view, &names);
        whys.extend(differences_of_nodes(landscape, view, &names));
        problems.extend(
            whys.into_iter()
                .map(|why| Problem::new(found.address(), why)),
        );
    }
    problems.extend(failures(landscape, &names));
    let covered: Slots = reference.owners().into_values().collect();
    let lacking = Slots::all().without(&covered);
    if !lacking.is_empty() {
        let why = format!(
            "has {} unassigned slots: {}",
            lacking.len(),
            ranges(&lacking)
        );
        problems.push(Problem::new("the cluster", why));
    }
    problems
}

/// The address to show for each node ID.
fn names(landscape: &DiscoveredTopology) -> BTreeMap<&NodeId, String> {
    let mut names = BTreeMap::new();
    for view in landscape.views() {
        for node in view.all().filter(|node| !node.host.is_empty()) {
            names.insert(&node.id, address(&node.host, node.port));
        }
    }
    names
}

fn name(names: &BTreeMap<&NodeId, String>, id: &NodeId) -> String {
    names.get(id).cloned().unwrap_or_else(|| id.to_string())
}

/// Describes the slots whose owner in `view` differs from the majority view.
fn differences_of_slots(
    reference: &ClusterNodes,
    view: &ClusterNodes,
    names: &BTreeMap<&NodeId, String>,
) -> Vec<String> {
    let (most, mine) = (by_slot(reference), by_slot(view));
    let mut different: BTreeMap<(Option<&NodeId>, Option<&NodeId>), Slots> = BTreeMap::new();
    for slot in Slots::all().iter() {
        let (theirs, own) = (most.get(&slot).copied(), mine.get(&slot).copied());
        if theirs != own {
            different.entry((theirs, own)).or_default().insert(slot);
        }
    }
    let owner = |id: Option<&NodeId>| id.map_or_else(|| "no node".to_owned(), |id| name(names, id));
    different
        .into_iter()
        .map(|((theirs, own), slots)| {
            let (slots, theirs, own) = (ranges(&slots), owner(theirs), owner(own));
            format!("assigns slots {slots} to {own}, but most nodes assign them to {theirs}")
        })
        .collect()
}

fn by_slot(view: &ClusterNodes) -> BTreeMap<Slot, &NodeId> {
    let owners = view.owners().into_iter();
    owners
        .flat_map(|(id, slots)| slots.iter().map(move |slot| (slot, id)).collect::<Vec<_>>())
        .collect()
}

/// Describes the nodes that `view` lacks, or lists with another role than they report themselves.
fn differences_of_nodes(
    landscape: &DiscoveredTopology,
    view: &ClusterNodes,
    names: &BTreeMap<&NodeId, String>,
) -> Vec<String> {
    let mut whys = Vec::new();
    let others = landscape.views();
    for own in others.map(|other| &other.myself) {
        if own.id == view.myself.id {
            continue;
        }
        let told = name(names, &own.id);
        match view.others.get(&own.id) {
            None => whys.push(format!("does not list node {told} in CLUSTER NODES")),
            Some(seen) if seen.role != own.role => whys.push(format!(
                "lists {told} as {}, but that node reports itself as {}",
                role(&seen.role, names),
                role(&own.role, names)
            )),
            Some(_) => {}
        }
    }
    whys
}

fn role(role: &Role, names: &BTreeMap<&NodeId, String>) -> String {
    match role {
        Role::Master => "a master".to_owned(),
        Role::Replica { of: Some(id) } => format!("a replica of {}", name(names, id)),
        Role::Replica { of: None } => "a replica".to_owned(),
        Role::Unknown => "a node without a role".to_owned(),
    }
}

/// The nodes that other nodes flag as failing.
fn failures(landscape: &DiscoveredTopology, names: &BTreeMap<&NodeId, String>) -> Vec<Problem> {
    let mut said: BTreeMap<(&NodeId, Health), usize> = BTreeMap::new();
    let views: Vec<&ClusterNodes> = landscape.views().collect();
    for node in views.iter().flat_map(|view| view.all()) {
        *said.entry((&node.id, node.health)).or_default() += 1;
    }
    said.into_iter()
        .filter_map(|((id, health), number)| {
            let flag = match health {
                Health::Well => return None,
                Health::Suspected => "is flagged as possibly failing (PFAIL) by",
                Health::Failed => "is flagged as failed (FAIL) by",
            };
            let why = format!("{flag} {number} of {} nodes", views.len());
            Some(Problem::new(name(names, id), why))
        })
        .collect()
}

/// Finds disagreements among Sentinels, and between Sentinels and the monitored servers.
pub(super) fn sentinel_disagreements(landscape: &DiscoveredTopology) -> Vec<Problem> {
    let mut problems = BTreeSet::new();
    let mut masters: BTreeMap<&str, BTreeMap<String, Vec<&str>>> = BTreeMap::new();
    let sentinels: Vec<&DiscoveredServer> = landscape
        .found
        .iter()
        .filter(|found| found.watched.is_some())
        .collect();
    for found in &sentinels {
        for (set, watched) in found.watched.iter().flatten() {
            let master = address_in(&watched.master).map(|known| display_address(landscape, known));
            let of_set = masters.entry(set).or_default();
            of_set
                .entry(master.unwrap_or_default())
                .or_default()
                .push(found.address());
            if let Some(why) = &watched.without_quorum {
                let why = format!("cannot fail over {set}: {why}");
                problems.insert(Problem::new(found.address(), why));
            }
            let (known, all) = (watched.sentinels.len() + 1, sentinel_count(landscape, set));
            if known < all {
                let why = format!("has discovered only {known} of {all} Sentinels for {set}");
                problems.insert(Problem::new(found.address(), why));
            }
            problems.extend(flagged_problems(found, watched));
        }
    }
    for (set, of_set) in masters {
        if of_set.len() > 1 {
            let opinions = of_set
                .iter()
                .map(|(master, by)| format!("{master} according to {}", by.join(", ")));
            let opinions: Vec<String> = opinions.collect();
            let why = format!("has more than one master: {}", opinions.join("; "));
            problems.insert(Problem::new(set, why));
        }
        problems.extend(role_conflicts(landscape, set, of_set.keys()));
    }
    problems.into_iter().collect()
}

/// The number of Sentinels that monitor the master `set`.
fn sentinel_count(landscape: &DiscoveredTopology, set: &str) -> usize {
    let watching = landscape.watching();
    watching.filter(|watched| watched.contains_key(set)).count()
}

/// The servers and Sentinels that one Sentinel flags as unhealthy.
fn flagged_problems(
    found: &DiscoveredServer,
    watched: &crate::landscape::MonitoredMaster,
) -> Vec<Problem> {
    let all = std::iter::once(&watched.master)
        .chain(&watched.replicas)
        .chain(&watched.sentinels);
    let mut problems = Vec::new();
    for fields in all {
        let (Some(flags), Some(address)) = (fields.get("flags"), address_in(fields)) else {
            continue;
        };
        let bad = ["o_down", "s_down", "disconnected", "failover_in_progress"];
        let bad: Vec<&str> = flags.split(',').filter(|flag| bad.contains(flag)).collect();
        if !bad.is_empty() {
            let why = format!(
                "is flagged {} by Sentinel {}",
                bad.join(", "),
                found.address()
            );
            problems.push(Problem::new(address, why));
        }
    }
    problems
}

/// The servers whose own role differs from the one that the Sentinels report.
fn role_conflicts<'a>(
    landscape: &DiscoveredTopology,
    set: &str,
    masters: impl Iterator<Item = &'a String>,
) -> Vec<Problem> {
    let masters: BTreeSet<&String> = masters.collect();
    let watched = landscape
        .found
        .iter()
        .filter_map(|found| found.watched.as_ref()?.get(set));
    let members: BTreeSet<String> = watched
        .flat_map(|watched| std::iter::once(&watched.master).chain(&watched.replicas))
        .filter_map(address_in)
        .map(|known| display_address(landscape, known))
        .collect();
    let mut problems = Vec::new();
    for member in &members {
        let Some(found) = landscape.at(member) else {
            continue;
        };
        match (found.is_master(), masters.contains(member)) {
            (true, false) => problems.push(Problem::new(
                member,
                format!("reports itself as a master, but Sentinel lists it as a replica of {set}"),
            )),
            (false, true) => problems.push(Problem::new(
                member,
                format!(
                    "reports itself as a replica, but Sentinel lists it as the master of {set}"
                ),
            )),
            _ => {}
        }
    }
    problems
}
