//! Verifies that a standby can replace a master that midships does not manage.

use midships_engine::step::Problem;
use midships_model::redis::takeover::SourceWritePolicy;
use serde::{Deserialize, Serialize};

use super::site::{Member, ReplicationSite};
use super::source;
use super::status::ReplicationStatus;
use crate::fitting::{self, MEBIBYTE};
use crate::query::Observation;
use crate::vocabulary::{Command, Query};

/// The configuration file of every server that midships runs, as `INFO server` reports it.
pub const CONFIG_FILE: &str = "/run/redis/redis.conf";

/// A migration in which a standby release replaces its source, a Redis master that midships does
/// not manage.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct TakeoverMigration {
    pub(crate) site: ReplicationSite,
    /// The address of the external master that is being replaced.
    pub(crate) master: String,
    /// The master's replication ID, which a restart or failover changes.
    history: String,
    /// The servers whose writes are stopped, the master last. Empty if the user has stopped the clients.
    pub(crate) fenced: Vec<String>,
}

impl TakeoverMigration {
    /// Runs every check that is possible while the source accepts writes.
    pub(crate) fn plan(
        site: &ReplicationSite,
        writes: SourceWritePolicy,
        seen: &Observation,
    ) -> Result<Self, Problem> {
        if writes == SourceWritePolicy::Continue {
            return Err(Problem::new(
                "takeover.sourceWrites",
                "it is Continue, so the source would keep accepting writes that this release lacks",
                "set it to Stop to make the source reject writes, or to AlreadyStopped if you have stopped its clients",
            ));
        }
        let (master, status) = source::master(site, seen)?;
        for member in site.members(seen) {
            check_member(member, status)?;
        }
        let mut fenced = Vec::new();
        if writes == SourceWritePolicy::Stop {
            fenced = status.0.replication_peers();
            fenced.push(master.clone());
        }
        for address in &fenced {
            source::check_fenceable(address, seen)?;
        }
        Ok(Self {
            site: site.clone(),
            master,
            history: status
                .0
                .text("master_replid")
                .unwrap_or_default()
                .to_owned(),
            fenced,
        })
    }

    /// Returns the queries for the external master first, and those for the standby afterwards. The
    /// standby then has time to reach the replication offset that the master reported.
    pub(crate) fn queries(&self, seen: &Observation) -> Vec<Query> {
        let source = seen.unasked(
            self.fenced
                .iter()
                .chain([&self.master])
                .map(|address| ReplicationStatus::query(address)),
        );
        if source.is_empty() {
            self.site.local_queries()
        } else {
            source
        }
    }

    /// Returns the commands that stop or resume writes on the external servers. If the state of one
    /// of them could not be checked, also returns the reason.
    pub(crate) fn set_fence(
        &self,
        is_fenced: bool,
        seen: &Observation,
    ) -> (Vec<Command>, Option<String>) {
        let results = || {
            self.fenced
                .iter()
                .map(|address| source::set_fence(address, is_fenced, seen))
        };
        (
            results().flatten().flatten().collect(),
            results().find_map(Result::err),
        )
    }

    /// Whether the source servers belong to a midships release. Its pods persist the write block on
    /// their volumes, so that it survives a restart.
    pub(crate) fn records_fence(&self, seen: &Observation) -> bool {
        self.fenced.iter().any(|address| {
            ReplicationStatus::at(address, seen)
                .is_ok_and(|it| it.0.text("config_file") == Some(CONFIG_FILE))
        })
    }

    /// A counter that changes with every write to the external master. The replication offset is
    /// unsuitable, because pings and Sentinel messages advance it too.
    pub(crate) fn changes(&self, seen: &Observation) -> Option<i64> {
        ReplicationStatus::at(&self.master, seen)
            .ok()?
            .0
            .value("rdb_changes_since_last_save")
    }

    /// Whether a local server has been promoted from the external master's data, according to its
    /// replication IDs.
    pub(crate) fn is_promoted(&self, seen: &Observation) -> bool {
        self.site
            .members(seen)
            .iter()
            .any(|(_, one)| one.is_master() && one.0.text("master_replid2") == Some(&self.history))
    }

    /// Whether every local server is known to reject writes.
    pub(crate) fn is_unpromoted(&self, seen: &Observation) -> bool {
        self.site.servers.iter().all(|server| {
            ReplicationStatus::at(&server.address, seen).is_ok_and(ReplicationStatus::is_standby)
        })
    }

    /// Checks that the external master's writes are blocked and that every local server has all its
    /// keys. Returns the number of keys.
    pub(crate) fn verify(&self, seen: &Observation) -> Result<u64, String> {
        let master = &self.master;
        let source =
            ReplicationStatus::at(master, seen).map_err(|why| format!("{master} {why}"))?;
        if !source.is_master() || source.0.text("master_replid") != Some(&self.history) {
            return Err(format!("{master} has restarted or failed over"));
        }
        match self.set_fence(true, seen) {
            (_, Some(why)) => return Err(why),
            (commands, _) if !commands.is_empty() => {
                return Err(format!(
                    "{master} or a replica accepts writes again; pause its operator"
                ));
            }
            _ => {}
        }
        if let Some(why) = self.site.unknown(seen, |_| false) {
            return Err(why);
        }
        for (server, own) in self.site.members(seen) {
            check_member((server, own), source).map_err(|problem| problem.why)?;
            compare(own, source).map_err(|why| format!("pod {} {why}", server.pod))?;
        }
        Ok(source.keys())
    }
}

fn check_member((server, own): Member<'_>, source: ReplicationStatus<'_>) -> Result<(), Problem> {
    let pod = &server.pod;
    if !own.is_linked() || !own.has_same_history(source) {
        return Err(Problem::new(
            "replication.role",
            format!("pod {pod} is not replicating from the source"),
            "upgrade with the role Standby, then promote again. If `status` says that the sync was declined and the source's data is \
             the right one, also set replication.discardLocalData to true in that upgrade",
        ));
    }
    if own.has_diverged() {
        return Err(Problem::new(
            "tuning.disabledCommands",
            format!(
                "pod {pod} has rejected replicated commands, so its data differs from the source's"
            ),
            "allow the source's commands and load its modules, then delete this release's PVCs and pods so that it syncs again",
        ));
    }
    // Check that the data fits in `maxmemory`, because a replica ignores that limit until its
    // promotion.
    let (used, limit) = (fitting::used(own.0), fitting::number(own.0, "maxmemory"));
    if (1..used).contains(&limit) {
        return Err(Problem::new(
            "server.resources.limits.memory",
            format!(
                "pod {pod} uses {} MiB, but its maxmemory is {} MiB, so it would evict keys or reject writes",
                used.div_ceil(MEBIBYTE),
                limit / MEBIBYTE
            ),
            "raise it or memory.percent while the role is still Standby, then promote again",
        ));
    }
    Ok(())
}

/// Checks that a standby server has caught up with the external master and has the same key counts.
/// Equal offsets alone do not prove equal data, because a replica skips commands that it cannot
/// run.
fn compare(own: ReplicationStatus<'_>, source: ReplicationStatus<'_>) -> Result<(), String> {
    if own.offset() < source.offset() {
        return Err(format!(
            "is {} bytes behind the source",
            source.offset() - own.offset()
        ));
    }
    for (database, _) in own.databases().chain(source.databases()) {
        let (here, there) = (own.counts(database), source.counts(database));
        let have_expired = own.offset() > source.offset() && here.1 == there.1 && here.0 < there.0;
        if here != there && !have_expired {
            return Err(format!(
                "has {} keys in database {database} ({} without an expiry), but the source has {} ({})",
                here.0, here.1, there.0, there.1
            ));
        }
    }
    Ok(())
}
