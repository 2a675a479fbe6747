//! One server's replication state.

use midships_client_redis::role::{ANNOUNCED_IP, MIN_REPLICAS};
use midships_client_redis::{self as redis, InfoFields, Request};
use midships_operations_workloads::discard::{self, LogComparison, LogRange};

use crate::query::Observation;
use crate::vocabulary::{Answer, Query};

/// An address where nothing listens. A standby server announces it as its own, so that the
/// primary's Sentinels cannot reach the server and undo its promotion. The pods also use
/// it as the master address of a server that must not sync yet.
pub(super) const NOWHERE: (&str, u16) = ("127.0.0.1", 1);
/// The `min-replicas-to-write` value that blocks writes during a switchover. The pod program uses
/// a different value for a server that is still joining, so the two cases can be told apart.
pub(super) const FENCE: &str = "999999";

/// A server's role and replication state, as returned for [`Request::RoleStatus`].
#[derive(Clone, Copy)]
pub(super) struct ReplicationStatus<'a>(pub &'a InfoFields);

impl<'a> ReplicationStatus<'a> {
    pub(crate) fn query(address: &str) -> Query {
        Query::redis(address, Request::RoleStatus)
    }

    /// The status of the server at an address, or why there is none.
    pub(crate) fn at(address: &str, seen: &'a Observation) -> Result<Self, &'a str> {
        match seen.answer(&Self::query(address)) {
            Some(Ok(Answer::Redis(redis::Answer::Information(status)))) => Ok(Self(status)),
            Some(Err(unanswered)) => Err(&unanswered.why),
            _ => Err("was not queried"),
        }
    }

    pub(crate) fn is_master(self) -> bool {
        self.0.text("role") == Some("master")
    }

    pub(crate) fn is_standby(self) -> bool {
        !self.is_master() && self.0.text(ANNOUNCED_IP) == Some(NOWHERE.0)
    }

    pub(crate) fn is_fenced(self) -> bool {
        self.0.text(MIN_REPLICAS) == Some(FENCE)
    }

    pub(crate) fn is_linked(self) -> bool {
        self.0.text("master_link_status") == Some("up")
    }

    /// Whether the server is still loading data, so that its key count and offset are incomplete.
    pub(crate) fn is_loading(self) -> bool {
        self.0.truth("loading") == Some(true)
    }

    /// The address of the master that this server replicates from.
    pub(crate) fn upstream(self) -> Option<String> {
        let master = (self.0.text("master_host")?, self.0.value("master_port")?);
        (master != NOWHERE).then(|| address(master.0, master.1))
    }

    pub(crate) fn offset(self) -> i64 {
        self.0.value("master_repl_offset").unwrap_or(0)
    }

    /// The number and key count of each database that has keys.
    pub(crate) fn databases(self) -> impl Iterator<Item = (u32, u64)> {
        self.0.all().filter_map(|(name, value)| {
            let keys = value.strip_prefix("keys=")?.split(',').next()?;
            Some((name.strip_prefix("db")?.parse().ok()?, keys.parse().ok()?))
        })
    }

    pub(crate) fn keys(self) -> u64 {
        self.databases().map(|(_, keys)| keys).sum()
    }

    /// The number of all keys in a database, and of those without an expiry.
    pub(crate) fn counts(self, database: u32) -> (u64, u64) {
        let line = self.0.text(&format!("db{database}")).unwrap_or_default();
        let [keys, expiring] = ["keys", "expires"].map(|name| {
            field(line, name)
                .and_then(|it| it.parse().ok())
                .unwrap_or(0_u64)
        });
        (keys, keys.saturating_sub(expiring))
    }

    /// Whether this replica has failed to run a replicated command, so that its data may differ from its master's.
    pub(crate) fn has_diverged(self) -> bool {
        self.0.value::<u64>("unexpected_error_replies") > Some(0)
    }

    pub(crate) fn has_same_history(self, other: Self) -> bool {
        self.0.text("master_replid") == other.0.text("master_replid")
    }

    /// Whether this server has every write that the server `other` has.
    pub(crate) fn includes(self, other: Self) -> bool {
        // Add 1 to each offset so that no server counts as empty, because one that has loaded its
        // data from disk may have keys at offset 0.
        let extent =
            |status: Self| LogRange::new(0, status.offset().unsigned_abs().saturating_add(1));
        discard::check(extent(other), extent(self), lineage(other.0, self.0)).is_ok()
    }
}

/// Whether the data of `server` is contained in, or has diverged from, the data of the server
/// `holder`, according to the `INFO replication` of both.
#[must_use]
pub fn lineage(server: &InfoFields, holder: &InfoFields) -> LogComparison {
    let (server, holder) = (ReplicationStatus(server), ReplicationStatus(holder));
    if holder.has_same_history(server) {
        return LogComparison::Shared;
    }
    // The replication IDs differ, so check whether `holder` was promoted from the same history. A
    // promoted server reports its previous ID (`master_replid2`) and the offset at which that
    // history ended (`second_repl_offset`).
    if holder.0.text("master_replid2") != server.0.text("master_replid") {
        LogComparison::Unknown
    } else if holder.0.value("second_repl_offset") > Some(server.offset()) {
        LogComparison::Shared
    } else {
        LogComparison::Diverged
    }
}

/// A field of a value such as `keys=5,expires=0`.
fn field<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    line.split(',')
        .find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

pub(super) fn address(host: &str, port: u16) -> String {
    if host.contains(':') {
        format!("[{host}]:{port}")
    } else {
        format!("{host}:{port}")
    }
}
