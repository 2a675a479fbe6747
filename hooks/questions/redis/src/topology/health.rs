//! Determines the state and the problems of individual servers.

use midships_answers::{Problem, ProblemKind};
use midships_client_redis::{ClusterNodes, Health, InfoFields, MigrationDirection};

use crate::figures;
use crate::landscape::{DiscoveredServer, DiscoveredTopology, address, display_address};
use crate::topology::server::{ReplicationRole, Server, State, find_discovered};

/// The percentage of `maxmemory` at which memory usage is reported as a problem.
const MUCH_MEMORY_PERCENT: u64 = 90;

/// The state of a server. Failure reports from its peers take precedence over its own response.
pub(super) fn state(landscape: &DiscoveredTopology, server: &Server) -> State {
    let said = match &server.id {
        Some(id) => state_from_peers(landscape, id),
        None => state_from_sentinels(landscape, &server.address),
    };
    let found = find_discovered(landscape, server);
    match (said, found) {
        (Some(State::Failed), _) => State::Failed,
        (_, None) => State::Silent,
        (_, Some(found)) if found.information.truth("loading") == Some(true) => State::Loading,
        (Some(said), _) => said,
        (None, _) => State::Well,
    }
}

/// The state of a node according to its peers. It counts as failed only if a majority says so,
/// because a single peer may itself be partitioned.
fn state_from_peers(landscape: &DiscoveredTopology, id: &str) -> Option<State> {
    let views = landscape.views();
    let said: Vec<Health> = views
        .flat_map(ClusterNodes::all)
        .filter(|node| node.id.as_str() == id)
        .map(|node| node.health)
        .collect();
    let failed = said
        .iter()
        .filter(|health| **health == Health::Failed)
        .count();
    if failed * 2 > said.len() {
        Some(State::Failed)
    } else if said.iter().any(|health| *health != Health::Well) {
        Some(State::Suspected)
    } else {
        None
    }
}

fn state_from_sentinels(landscape: &DiscoveredTopology, address: &str) -> Option<State> {
    let mut worst = None;
    for watched in landscape.watching() {
        for watched in watched.values() {
            for fields in std::iter::once(&watched.master).chain(&watched.replicas) {
                let is_it = crate::landscape::address_in(fields)
                    .is_some_and(|known| display_address(landscape, known) == address);
                let flags = fields.get("flags").filter(|_| is_it);
                let says =
                    |flag| flags.is_some_and(|flags| flags.split(',').any(|has| has == flag));
                if says("o_down") {
                    return Some(State::Failed);
                }
                if says("s_down") {
                    worst = Some(State::Suspected);
                }
            }
        }
    }
    worst
}

/// Finds the problems of individual servers.
pub(super) fn server_problems(landscape: &DiscoveredTopology, servers: &[Server]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for server in servers {
        problems.extend(replication_problem(server));
        if let (Some(used), Some(maximum)) = (server.used_memory_bytes, server.maximum_memory_bytes)
            && maximum > 0
            && used >= maximum / 100 * MUCH_MEMORY_PERCENT
        {
            let (used, maximum) = (figures::bytes(used), figures::bytes(maximum));
            let why = format!("uses {used} of its {maximum} maxmemory");
            problems.push(Problem::new(&server.address, why).of_kind(ProblemKind::MemoryFull));
        }
    }
    for found in &landscape.found {
        problems.extend(self_reported_problems(found));
    }
    problems.extend(without_replica(servers));
    problems
}

fn replication_problem(server: &Server) -> Option<Problem> {
    if server.part != ReplicationRole::Replica {
        return None;
    }
    let Some(master) = &server.master else {
        return Some(Problem::new(
            &server.address,
            "is a replica of an unknown master",
        ));
    };
    let link = server.link().filter(|_| server.is_linked == Some(false))?;
    let why = format!("is not connected to its master {master}: {link}");
    Some(Problem::new(&server.address, why))
}

/// The problems that a server reports about itself.
fn self_reported_problems(found: &DiscoveredServer) -> Vec<Problem> {
    let mut problems = Vec::new();
    if let Some(cluster) = &found.cluster
        && cluster.text("cluster_state") != Some("ok")
    {
        let state = cluster.text("cluster_state").unwrap_or("unknown");
        let why = format!("is not serving keys: cluster_state is {state}");
        problems.push(Problem::new(found.address(), why).of_kind(ProblemKind::NotServing));
    }
    let mut whys = persistence_failures(&found.information);
    if let Some(view) = &found.view {
        whys.extend(open_slots(view));
        let meeting = view.all().filter(|node| node.is_meeting);
        whys.extend(meeting.map(|node| {
            let address = address(&node.host, node.port);
            format!("has a pending CLUSTER MEET handshake with {address}")
        }));
    }
    problems.extend(
        whys.into_iter()
            .map(|why| Problem::new(found.address(), why)),
    );
    problems
}

/// Describes failed RDB and AOF writes. By default, a server then rejects writes.
fn persistence_failures(information: &InfoFields) -> Vec<String> {
    let mut whys = Vec::new();
    for (name, what) in [
        ("rdb_last_bgsave_status", "RDB save"),
        ("aof_last_write_status", "AOF write"),
        ("aof_last_bgrewrite_status", "AOF rewrite"),
    ] {
        if information.text(name) == Some("err") {
            whys.push(format!(
                "failed its last {what} ({name}:err); check the server log"
            ));
        }
    }
    whys
}

/// Describes the slots that a server is migrating or importing.
fn open_slots(view: &ClusterNodes) -> Vec<String> {
    let migrations = view.myself.migrations.iter();
    migrations
        .map(|(slot, migration)| {
            let (direction, id) = match migration {
                MigrationDirection::To(id) => ("migrating to", id),
                MigrationDirection::From(id) => ("importing from", id),
            };
            let other = view.others.get(id);
            let other = other.map_or_else(|| id.to_string(), |node| address(&node.host, node.port));
            format!("has open slot {slot}, {direction} {other}")
        })
        .collect()
}

/// The masters without an available replica, if other masters have one.
fn without_replica(servers: &[Server]) -> Vec<Problem> {
    let has_replica = |master: &&Server| {
        servers.iter().any(|server| {
            server.master.as_ref() == Some(&master.address)
                && !matches!(server.state, State::Failed | State::Silent)
        })
    };
    let masters = || {
        let masters = servers
            .iter()
            .filter(|server| server.part == ReplicationRole::Master);
        masters.filter(|server| match server.slot_count {
            Some(slots) => slots > 0,
            // Skip a failed or unresponsive master. After a failover, it is expected to have no
            // replicas.
            None => !matches!(server.state, State::Failed | State::Silent),
        })
    };
    if !masters().any(|master| has_replica(&master)) {
        return Vec::new();
    }
    masters()
        .filter(|master| !has_replica(master))
        .map(|master| {
            let why = "has no available replica, unlike other masters";
            Problem::new(&master.address, why)
        })
        .collect()
}
