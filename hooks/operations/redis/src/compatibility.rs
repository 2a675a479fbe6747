//! Checks that slots can move between the servers of a cluster with all that they hold.

use std::collections::BTreeSet;

use midships_client_redis::{self as redis, Request};
use midships_engine::step::{Problem, RequestFailure};

use crate::desired::{DesiredRelease, Server};
use crate::formats::ProductMinorVersion;
use crate::view::{ObservationReader, another, ask_program};
use crate::vocabulary::Query;

pub(crate) fn queries(server: &Server) -> [Query; 3] {
    [
        ask_program(server),
        Query::redis(&server.address, Request::Modules),
        Query::redis(&server.address, Request::SearchIndexes),
    ]
}

fn names<'a>(
    server: &Server,
    request: Request,
    view: ObservationReader<'a>,
) -> Result<&'a BTreeSet<String>, RequestFailure> {
    match view.answer(server, request)? {
        redis::Answer::Names(names) => Ok(names),
        _ => Err(another(server)),
    }
}

fn version(
    server: &Server,
    view: ObservationReader<'_>,
) -> Result<ProductMinorVersion, RequestFailure> {
    ProductMinorVersion::running(view.program(server)?).ok_or_else(|| another(server))
}

/// Refuses to move slots unless all servers run the same version and modules. A master rejects keys that it cannot load, which leaves
/// their slot open, and a replica silently skips them. Both directions matter, because a migration can be undone.
pub(crate) fn mixed<'a>(
    servers: impl Iterator<Item = &'a Server>,
    view: ObservationReader<'_>,
) -> Result<Option<Problem>, RequestFailure> {
    let mut first: Option<(&str, String)> = None;
    for server in servers {
        let mut runs = version(server, view)?.to_string();
        let modules: Vec<_> = (names(server, Request::Modules, view)?.iter().cloned()).collect();
        if !modules.is_empty() {
            runs = format!("{runs} with the modules {}", modules.join(", "));
        }
        let (pod, other) = first.get_or_insert_with(|| (&server.pod, runs.clone()));
        if *other != runs {
            return Ok(Some(Problem::new(
                "shards.count",
                format!(
                    "slots cannot move while pod {pod} runs {other} and pod {} runs {runs}",
                    server.pod
                ),
                "finish the rolling restart first: upgrade with the current number of shards, then change that number",
            )));
        }
    }
    Ok(None)
}

/// Refuses a slot move that breaks search indexes. `MIGRATE` creates no index on a new shard. Before 8.4, a query also runs once for
/// each slot range of a shard, so any move duplicates results (redis/redis#14724).
pub(crate) fn broken_indexes(
    desired: &DesiredRelease,
    server: &Server,
    fills_new_shard: bool,
    view: ObservationReader<'_>,
) -> Result<Option<Problem>, RequestFailure> {
    let (runs, indexes) = (
        version(server, view)?,
        names(server, Request::SearchIndexes, view)?.len(),
    );
    let (why, remedy) = match (runs.is_redis_before((8, 4)), fills_new_shard) {
        _ if indexes == 0 || runs.is_valkey() || desired.requirements.allows_search_indexes => {
            return Ok(None);
        }
        (true, _) => (
            "searches return duplicates after slots have moved, and new shards lack the indexes",
            "upgrade to Redis 8.4 or later first",
        ),
        (false, true) => (
            "new shards would lack them",
            "drop the indexes, and create them again after the scale-out",
        ),
        (false, false) => return Ok(None),
    };
    Ok(Some(Problem::new(
        "shards.count",
        format!(
            "pod {} has {indexes} search indexes, and on {runs}, {why}",
            server.pod
        ),
        format!("{remedy}, or set shards.allowSearchIndexes to true to move the slots anyway"),
    )))
}
