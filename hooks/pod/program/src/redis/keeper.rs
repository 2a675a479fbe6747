//! Observes the server once a second. It records how new the data is, and decides whether the pod is ready.

use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_client_redis::InfoFields;
use midships_pod_decisions::redis::election::Sentinels;
use midships_pod_decisions::redis::files::{DIRECTORY, DataFiles, MANIFEST, STARTING};
use midships_pod_decisions::redis::history::{self, AofEnd, Observation, Standing, Stored};

use super::data::{self, upkeep::is_rewriting};
use super::facts::Facts;
use super::sentinels::{self, Addresses, Release};
use super::session::{self, Local, Replication, Session};
use super::settings::{CLOSED, Keeps, Settings, listed};
use super::{shards, standby};
use crate::environment::{self, Role, split_ordinal};
use crate::outcome::Result;
use crate::status::{self, Told};
use crate::{files, log};

const PERIOD: Duration = Duration::from_secs(history::PERIOD);

pub(super) struct Keeper {
    role: Role,
    pub keeps: Keeps,
    pub facts: Facts,
    addresses: Addresses,
    /// Why the server was not ready when it last responded.
    unready: Option<String>,
    /// When the history was last written, and what showed a change of the data then.
    recorded: Option<(Instant, [Option<u64>; 5])>,
    /// When a replica last heard from its master.
    contact: Instant,
    /// When a master of a cluster was last found ready. That check costs more than the rest of a round.
    ready_master: Option<Instant>,
    /// When a replica last found that its master has no terms.
    older_master: Option<Instant>,
}

fn is_recent(time: Option<Instant>) -> bool {
    time.is_some_and(|then| then.elapsed() < PERIOD)
}

impl Keeper {
    pub(super) fn new(role: Role) -> Self {
        let facts = Facts::own();
        Self {
            role,
            keeps: Settings::running().keeps(),
            contact: Instant::now()
                .checked_sub(Duration::from_secs(facts.silence))
                .unwrap_or_else(Instant::now),
            facts,
            addresses: Addresses::default(),
            unready: status::require_ready()
                .err()
                .map(|reason| reason.to_string()),
            recorded: None,
            ready_master: None,
            older_master: None,
        }
    }

    /// One round. `is_forced` writes the history even if it is not due.
    pub(super) async fn round(&mut self, local: &Local, is_forced: bool) -> Result {
        let mut outcome = self.observe(local, is_forced).await;
        let is_silent = |outcome: &Result| {
            outcome
                .as_ref()
                .is_err_and(|error| error.downcast_ref().is_some_and(session::is_silence))
        };
        // CLIENT KILL also closes this connection.
        if is_silent(&outcome) {
            outcome = self.observe(local, is_forced).await;
        }
        // A server that rejects the request, as during a long script or at its client limit, stays as ready as it was.
        let responds = !is_silent(&outcome) || status::responds(Duration::from_secs(1)).await;
        status::set_unready(if responds {
            self.unready.as_deref()
        } else {
            Some("the server does not respond")
        });
        if is_silent(&outcome) {
            outcome = Ok(());
        }
        self.facts.silence = self.contact.elapsed().as_secs();
        self.facts.publish().and(outcome)
    }

    async fn observe(&mut self, local: &Local, is_forced: bool) -> Result {
        let server = local.get().await?;
        // Before INFO, so that a rewrite in between makes the sizes incomparable.
        let manifest = if self.role == Role::Standalone {
            String::new()
        } else {
            files::read(MANIFEST)
        };
        let replies = server
            .all(&[&["INFO"], &["CONFIG", "GET", "min-replicas-to-write"]])
            .await?;
        let [info, min_replicas] = &replies[..] else {
            return Err(server.connection.malformed("two replies").into());
        };
        let (info, min_replicas) = (
            InfoFields::of(&session::text(info)),
            session::setting(min_replicas),
        );
        if info.truth("loading") != Some(false) {
            self.unready = Some("LOADING the server has not finished loading its data".to_owned());
            return Ok(());
        }
        // Between loading its data and its first timer, a replica of a cluster reports itself as a master.
        let is_node = info.truth("cluster_enabled") == Some(true);
        if is_node
            && info.is_master()
            && self.facts.history.lacks_term(info.id("master_replid"))
            && !server.nodes().await?.myself.is_master()
        {
            self.unready = Some("this replica has not connected to its master yet".to_owned());
            return Ok(());
        }
        // Only a standby announces no priority, or a server that has not joined or is handing over.
        let running = if info.text("slave_priority") == Some("0") {
            Settings::running()
        } else {
            Settings::default()
        };
        let primary = standby::primary(&running).filter(|_| self.role != Role::Cluster);
        let unready = match (self.role, primary) {
            (_, Some(primary)) => standby::why_unready(primary, &info),
            (Role::SentinelServer, _) => why_unready_with_sentinels(&info, &min_replicas),
            // A standby serves no clients. Its feeder reports whether it is up to date.
            (Role::Cluster, _)
                if !is_node || (info.is_master() && is_recent(self.ready_master)) =>
            {
                None
            }
            (Role::Cluster, _) => {
                let unready = shards::why_unready(&server, &info).await?;
                self.ready_master = (info.is_master() && unready.is_none()).then(Instant::now);
                unready
            }
            _ => None,
        };
        let mut outcome = files::remove(STARTING);
        let has_history =
            self.role == Role::SentinelServer || (is_node && !files::exists(shards::UNCONFIRMED));
        if has_history {
            let needed = min_replicas.parse().unwrap_or(0);
            let accepts_writes = info
                .value("min_slaves_good_slaves")
                .is_none_or(|good: u64| good >= needed);
            let recorded = self
                .record(
                    &server,
                    &info,
                    manifest,
                    (accepts_writes, primary.is_some()),
                    is_forced,
                )
                .await;
            outcome = outcome.and(recorded);
        }
        if self.role != Role::Cluster {
            // A replica with another priority may be between the steps of a role change.
            if primary.is_some()
                || (files::exists(standby::MARKER)
                    && standby::primary(&Settings::running()).is_none())
            {
                outcome = outcome.and(standby::record(primary));
            }
            outcome = outcome.and(standby::record_fence(min_replicas.parse()?));
        }
        // `doctor` reads reason codes in the log, because the Event of an HTTP probe has no reason.
        if let Some(coded) =
            unready.filter(|it| it.starts_with('[') && self.unready.as_deref() != Some(it))
        {
            log::say(coded);
        }
        self.unready = unready.map(str::to_owned);
        outcome
    }

    async fn record(
        &mut self,
        server: &Session,
        info: &InfoFields,
        manifest: String,
        flags: (bool, bool),
        is_forced: bool,
    ) -> Result {
        let (accepts_writes, is_standby) = flags;
        let (id, offset, before) = (info.id("master_replid"), info.offset(), self.facts.history);
        self.facts.progress = None;
        let is_unlinked = !info.is_master() && !info.is_linked();
        let silence = info.value("master_last_io_seconds_ago").unwrap_or(0);
        if !is_unlinked {
            self.contact = Instant::now()
                .checked_sub(Duration::from_secs(silence))
                .unwrap_or(self.contact);
            self.facts.has_joined |= self.role == Role::Cluster;
        }
        let changes = [
            "rdb_changes_since_last_save",
            "rdb_last_save_time",
            "aof_current_size",
            "aof_base_size",
            "aof_rewrite_in_progress",
        ]
        .map(|field| info.value(field));
        let lacks_term = before.lacks_term(id)
            && !is_standby
            && !is_unlinked
            && !is_recent(self.older_master.filter(|_| !info.is_master()));
        let is_due = is_forced
            || lacks_term
            || self
                .recorded
                .is_none_or(|(then, seen)| seen != changes || then.elapsed() >= PERIOD);
        if is_due {
            // The volume as of the INFO, because asking for the term takes time.
            let (stored, time) = (
                self.stored(info, manifest),
                files::now().saturating_sub(silence),
            );
            let standing = if info.is_master() {
                let (epoch, is_confirmed) = if lacks_term {
                    self.epoch(server).await?
                } else {
                    (0, false)
                };
                Standing::Master {
                    member: usize::try_from(split_ordinal(&environment::pod()).1)?,
                    accepts_writes,
                    epoch,
                    is_confirmed,
                }
            } else if is_unlinked {
                Standing::Unlinked
            } else if is_standby || (!lacks_term && before.lacks_term(id)) {
                Standing::ReplicaOfOlderChart
            } else if lacks_term {
                self.standing_of_replica(id).await
            } else {
                Standing::Replica(None)
            };
            self.facts.history = before.after(&Observation {
                time,
                id,
                offset,
                standing,
                stored,
            });
            // Without a position, the last term is still the least of the next one.
            self.facts.history.follow_terms(std::iter::once(before));
            self.recorded = Some((Instant::now(), changes));
        }
        let position = self
            .facts
            .history
            .position_of(id, offset)
            .filter(|_| info.is_master() && accepts_writes);
        self.facts.progress = position.map(|position| {
            (
                position,
                info.replicas()
                    .into_iter()
                    .map(|(address, _)| address)
                    .collect(),
            )
        });
        if is_due && self.keeps != Keeps::Nothing {
            files::update(
                history::FILE,
                &self.facts.history.text(self.role == Role::Cluster),
            )?;
        }
        Ok(())
    }

    /// What the volume holds of the server's data.
    fn stored(&self, info: &InfoFields, manifest: String) -> Stored {
        let number = |field| info.value::<u64>(field).unwrap_or(0);
        match self.keeps {
            Keeps::AppendOnly if number("aof_enabled") == 0 => Stored::Older,
            Keeps::AppendOnly
                if is_rewriting(info) || info.text("aof_last_bgrewrite_status") == Some("err") =>
            {
                // From 7.0, a file tells the rewrite after a full sync from a routine one.
                let follows_sync = if files::exists(DIRECTORY) {
                    files::exists("appendonlydir/temp-appendonly.aof.incr")
                } else {
                    !info.is_master()
                };
                if follows_sync {
                    Stored::Older
                } else {
                    Stored::Everything(None)
                }
            }
            Keeps::AppendOnly => {
                let (end, _) = DataFiles {
                    manifest,
                    ..DataFiles::default()
                }
                .aof_end();
                Stored::Everything(Some(AofEnd {
                    bytes: number("aof_current_size") + number("aof_buffer_length"),
                    ..end
                }))
            }
            Keeps::Snapshots => match data::store::snapshot_header() {
                Some(header)
                    if number("rdb_changes_since_last_save") == 0
                        && ["master_replid", "master_replid2"]
                            .map(|it| info.id(it))
                            .contains(&header.id) =>
                {
                    Stored::Everything(None)
                }
                header => Stored::Snapshot(header),
            },
            Keeps::Nothing => Stored::Older,
        }
    }

    /// The highest epoch in which this master is known to have been chosen, and whether that is certainly its newest.
    async fn epoch(&self, server: &Session) -> Result<(u64, bool)> {
        if self.role == Role::Cluster {
            let epoch = server
                .info(&["CLUSTER", "INFO"])
                .await?
                .value("cluster_my_epoch");
            return Ok((epoch.unwrap_or(0), epoch.is_some()));
        }
        let release = Release::look(&self.addresses).await;
        let reports = release.reports();
        Ok((
            Sentinels(&reports).least_epoch_of(release.me()),
            Sentinels(&reports).epoch_of(release.me()).is_some(),
        ))
    }

    /// Asks the other pods of the group for the term of a replication ID.
    async fn standing_of_replica(&mut self, id: u64) -> Standing {
        let hosts: Vec<_> = if self.role == Role::Cluster {
            shards::peers()
                .iter()
                .map(|pod| shards::host(pod))
                .collect()
        } else {
            listed("servers")
                .iter()
                .filter(|pod| **pod != environment::pod())
                .map(|pod| sentinels::pod_host(pod))
                .collect()
        };
        let told: Vec<Told<Facts>> = join_all(hosts.iter().map(|host| status::ask(host))).await;
        let histories = || {
            told.iter()
                .filter_map(Told::facts)
                .map(|facts| facts.history)
        };
        let lineage = histories()
            .filter_map(|it| it.lineage)
            .filter(|it| it.id == id)
            .max_by_key(|it| (it.is_confirmed, it.term));
        let has_master = told
            .iter()
            .filter_map(Told::facts)
            .any(|facts| facts.progress.is_some());
        if lineage.is_none() && !has_master && told.iter().any(|it| matches!(it, Told::Refused)) {
            self.older_master = Some(Instant::now());
            return Standing::ReplicaOfOlderChart;
        }
        Standing::Replica(lineage)
    }
}

/// A server starts with `replica-priority` 0 and an unreachable `min-replicas-to-write`, until it has joined.
fn why_unready_with_sentinels(info: &InfoFields, min_replicas: &str) -> Option<&'static str> {
    match (info.text("slave_priority") == Some("0"), info.is_linked()) {
        _ if info.truth("master_sync_in_progress") == Some(true) => Some("this server has not finished syncing with its master"),
        (true, true) => Some("replica-priority is 0, so no failover can choose this replica"),
        (true, false) => Some("this server has no link to a master, and replica-priority is 0"),
        _ => (info.is_master() && min_replicas == CLOSED)
            .then_some("min-replicas-to-write is 1000000, as it is until a majority of Sentinels has confirmed the master"),
    }
}
