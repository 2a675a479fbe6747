//! Sizes the replication backlog of servers whose user has not set `repl-backlog-size`.
//!
//! The backlog counts towards `maxmemory`, so it takes only memory that the data does not need, and
//! shrinks as the data grows. A backlog size that the recorder sets, and a `maxmemory` that a
//! restore raises, are never whole mebibytes. That distinguishes them from the user's settings, so
//! nothing has to be stored.

use midships_backup::Result;

use crate::connection::Connection;
use crate::topology::Server;

const MEBIBYTE: u64 = 1 << 20;
/// The bytes added to a backlog size of whole mebibytes, to mark it as set by this module and not
/// by the user.
const MARK: u64 = 1_001;
const MAX_SIZE: u64 = 256 * MEBIBYTE;
const SIZE_WITHOUT_LIMIT: u64 = 64 * MEBIBYTE;

/// Makes a `maxmemory` value odd, which shows that a restore has raised it. Configured limits are
/// whole mebibytes, so they are even.
pub(crate) fn mark_as_raised(limit: u64) -> u64 {
    limit | 1
}

fn default_size(server: &Server) -> u64 {
    match server.product() {
        ("valkey", version) if !version.starts_with("7.") => 10 * MEBIBYTE,
        _ => MEBIBYTE,
    }
}

/// The size that the backlog shrinks to when the data needs its memory.
pub(crate) fn least_size(server: &Server) -> u64 {
    match server.number("repl_backlog_size") {
        size if size % MEBIBYTE == MARK => default_size(server),
        size => size,
    }
}

/// The size that the backlog should be changed to, if any.
pub(crate) fn next_size(server: &Server) -> Option<u64> {
    let (size, least) = (server.number("repl_backlog_size"), default_size(server));
    if least_size(server) != least {
        return None;
    }
    let used = server.number("used_memory").saturating_sub(
        server.number("mem_not_counted_for_evict") + server.number("mem_replication_backlog"),
    );
    let room = match server.number("maxmemory") {
        0 => SIZE_WITHOUT_LIMIT,
        limit if limit == mark_as_raised(limit) => 0,
        limit => (limit / 10)
            .min(limit.saturating_sub(used) / 2)
            .min(MAX_SIZE),
    };
    let wanted = match room / MEBIBYTE * MEBIBYTE {
        whole if whole > least => whole + MARK,
        _ => least,
    };
    let is_far = wanted.abs_diff(size) > size / 4;
    (wanted != size && (is_far || wanted == least)).then_some(wanted)
}

pub(crate) fn resize(connection: &mut Connection, size: u64) -> Result<()> {
    connection
        .call(&["CONFIG", "SET", "repl-backlog-size", &size.to_string()])
        .map(drop)
}
