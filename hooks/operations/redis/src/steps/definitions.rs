//! Decides which ACL users and function libraries a server gets from the others.
//!
//! Redis replicates functions within a shard, but not between shards, and ACL users not at all. Users are only copied to a server that has
//! none, so that a user who was deliberately changed or deleted on one server stays so. Users from `authentication.users` are never
//! copied, or a rolling restart would bring back those that the values have removed.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_redis::{self as redis, Request};
use midships_engine::step::{RequestFailure, Verdict};
use midships_operations_workloads::verdict::{act, wait};

use super::condition::{Assessment, StepBehavior};
use crate::desired::{Server, Shard};
use crate::query::Observation;
use crate::view::{
    ClusterTopology, ObservationReader, another, ask_nodes, ask_replication, describe_failures,
};
use crate::vocabulary::{Command, Query};

/// Copies ACL users and functions to new servers.
pub(crate) struct CopyUsersAndFunctionsStep<'a> {
    pub shards: &'a [Shard],
    pub is_cluster: bool,
}

impl StepBehavior for CopyUsersAndFunctionsStep<'_> {
    fn queries(&self, seen: &Observation) -> Vec<Query> {
        queries(self.shards, self.is_cluster, ObservationReader::new(seen))
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(assess(
            self.shards,
            self.is_cluster,
            ObservationReader::new(seen),
        ))
    }
}

/// The queries for the ACL users of some servers.
pub(crate) fn ask_users<'a>(
    servers: impl IntoIterator<Item = &'a Server>,
) -> impl Iterator<Item = Query> {
    servers
        .into_iter()
        .map(|server| Query::redis(&server.address, Request::Users))
}

/// The queries that [`assess`] needs.
pub(crate) fn queries(
    shards: &[Shard],
    is_cluster: bool,
    view: ObservationReader<'_>,
) -> Vec<Query> {
    let servers = || shards.iter().flat_map(|shard| &shard.servers);
    let mut queries: Vec<Query> = ask_users(servers()).collect();
    if !is_cluster {
        queries.extend(ask_replication(servers()));
        return queries;
    }
    queries.extend(ask_nodes(shards));
    let landscape = view.answering(shards);
    let masters = || shards.iter().filter_map(|shard| landscape.master(shard));
    if masters().any(|one| one.myself().slots.is_empty()) {
        queries.extend(masters().map(|one| Query::redis(&one.server.address, Request::Libraries)));
    }
    queries
}

/// Copies users and libraries to masters without slots, and users to replicas.
pub(crate) fn assess(
    shards: &[Shard],
    is_cluster: bool,
    view: ObservationReader<'_>,
) -> Verdict<Command> {
    let commands = || {
        let mut commands = Vec::new();
        for server in shards.iter().flat_map(|shard| &shard.servers) {
            if is_cluster {
                view.nodes(server)?;
            } else {
                view.replication(server)?;
            }
        }
        let landscape = view.answering(shards);
        for shard in shards {
            let master = if is_cluster {
                landscape.master(shard).map(|one| one.server)
            } else {
                master_of_set(&shard.servers, view)
            };
            let Some(master) = master else {
                continue;
            };
            if is_cluster && landscape.owner(shard).is_none() {
                let owners = owners(&landscape);
                commands.extend(copy_users(&owners, master, view)?);
                commands.extend(copy_libraries(&owners, master, view)?);
            }
            for replica in &shard.servers {
                commands.extend(copy_users(&[master], replica, view)?);
            }
        }
        Ok(commands)
    };
    verdict(commands())
}

/// Restores the ACL users of a restarted cluster server. A replica gets its master's users, and a
/// master gets those of the other masters.
pub(crate) fn restore_in_cluster(
    server: &Server,
    landscape: &ClusterTopology<'_>,
    view: ObservationReader<'_>,
) -> Verdict<Command> {
    let shard = landscape
        .shards()
        .iter()
        .find(|shard| shard.servers.contains(server));
    let sources = match shard.and_then(|shard| landscape.master(shard)) {
        Some(master) if master.server != server => vec![master.server],
        _ => owners(landscape),
    };
    verdict(copy_users(&sources, server, view).map(Vec::from_iter))
}

/// Gives a restarted replica the users of its master.
pub(crate) fn restore_in_set(
    server: &Server,
    servers: &[Server],
    view: ObservationReader<'_>,
) -> Verdict<Command> {
    verdict(copy_users(master_of_set(servers, view).as_slice(), server, view).map(Vec::from_iter))
}

fn master_of_set<'a>(servers: &'a [Server], view: ObservationReader<'_>) -> Option<&'a Server> {
    servers.iter().find(|server| {
        view.replication(server)
            .is_ok_and(|state| state.text("role") == Some("master"))
    })
}

fn owners<'a>(landscape: &ClusterTopology<'a>) -> Vec<&'a Server> {
    landscape
        .shards()
        .iter()
        .filter_map(|shard| landscape.owner(shard))
        .map(|one| one.server)
        .collect()
}

/// Copies the ACL users that all source servers have in common. A source without users has lost
/// them in a restart and is ignored.
fn copy_users(
    sources: &[&Server],
    target: &Server,
    view: ObservationReader<'_>,
) -> Result<Option<Command>, RequestFailure> {
    if !users(target, view)?.is_empty() {
        return Ok(None);
    }
    let mut common: Option<(String, BTreeSet<String>)> = None;
    for source in sources {
        let theirs = users(source, view)?;
        if !theirs.is_empty() {
            let (_, names) = common.get_or_insert_with(|| (source.address.clone(), theirs.clone()));
            names.retain(|name| theirs.contains(name));
        }
    }
    // Do not copy users that the values declare for the target. The declared user replaces one of
    // the same name that was created by hand.
    if let Some((_, names)) = &mut common
        && let redis::Answer::DeclaredUsers { declared, .. } =
            view.answer(target, Request::Users)?
    {
        names.retain(|name| !declared.contains(name));
    }
    let common = common.filter(|(_, names)| !names.is_empty());
    Ok(common
        .map(|(from, names)| Command::redis(&target.address, Request::CopyUsers { from, names })))
}

/// Copies every Redis function library that any source server has. If sources have different code
/// for a library, the first source wins.
fn copy_libraries(
    sources: &[&Server],
    target: &Server,
    view: ObservationReader<'_>,
) -> Result<Vec<Command>, RequestFailure> {
    let present = libraries(target, view)?;
    let (mut decided, mut commands) = (BTreeSet::new(), Vec::new());
    for source in sources {
        let missing = libraries(source, view)?
            .iter()
            .filter(|(name, digest)| decided.insert(*name) && present.get(*name) != Some(digest));
        let names: BTreeSet<String> = missing.map(|(name, _)| name.clone()).collect();
        if !names.is_empty() {
            commands.push(Command::redis(
                &target.address,
                Request::CopyLibraries {
                    from: source.address.clone(),
                    names,
                },
            ));
        }
    }
    Ok(commands)
}

fn users<'a>(
    server: &Server,
    view: ObservationReader<'a>,
) -> Result<&'a BTreeSet<String>, RequestFailure> {
    match view.answer(server, Request::Users)? {
        redis::Answer::Users(names) | redis::Answer::DeclaredUsers { others: names, .. } => {
            Ok(names)
        }
        _ => Err(another(server)),
    }
}

fn libraries<'a>(
    server: &Server,
    view: ObservationReader<'a>,
) -> Result<&'a BTreeMap<String, [u8; 32]>, RequestFailure> {
    match view.answer(server, Request::Libraries)? {
        redis::Answer::Libraries(digests) => Ok(digests),
        _ => Err(another(server)),
    }
}

fn verdict(commands: Result<Vec<Command>, RequestFailure>) -> Verdict<Command> {
    let why = "copying ACL users and functions to servers that lack them";
    commands.map_or_else(
        |silent| wait(describe_failures(&[silent])),
        |all| act(all, why),
    )
}
