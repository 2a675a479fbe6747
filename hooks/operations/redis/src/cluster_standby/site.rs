//! The servers and the stored state of one site: a Redis Cluster release that is either the primary
//! or the standby of another one.

use midships_client_redis::role::MIN_REPLICAS;
use midships_client_redis::site_role::{self, RoleChangeCommand};
use midships_client_redis::size::DataSetSize;
use midships_client_redis::{self as redis, InfoFields, Request};
use midships_engine::journal::hash;
use midships_engine::step::{Problem, Verdict};
use midships_model::redis::cluster_standby::{
    DataOrigin, FIRST_FENCE, SUFFIX, StandbyProblem, StandbyRecord,
};
use midships_model::redis::replication::Role;
use midships_model::redis_cluster::replication::ClusterReplication;
use midships_operations_workloads::verdict::act;
use serde::{Deserialize, Serialize};

use super::command::ConfigMapEntries;
use crate::desired::{DesiredRelease, Server, Shard};
use crate::query::{Answer, Observation, Query};
use crate::steps::condition::PendingReason;
use crate::view::{ObservationReader, ask_config_map};
use crate::vocabulary::Command;

pub(super) type Assessment = Result<Verdict<Command>, PendingReason>;

const SINCE: &str = "since";
/// The kubelet's maximum `CrashLoopBackOff` delay. Promotion and demotion restart the container,
/// and the kubelet delays those restarts like crashes.
pub(super) const BACK_OFF_SECONDS: u64 = 300;

/// A hash of the values that the standby's replication process (the feeder) reads at startup.
#[must_use]
pub fn configuration(desired: &DesiredRelease, replication: &ClusterReplication) -> String {
    let ClusterReplication {
        source,
        primary_release,
        delay_minutes,
        ..
    } = replication;
    hash(&format!(
        "{source:?} {primary_release} {delay_minutes} {:?} {}",
        desired.shards, replication.identity_secret_name
    ))
}

/// A Redis Cluster release as one site of a primary-standby pair: its shards, its desired role and
/// the values that a role change needs.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct ClusterSite {
    pub(super) cluster: String,
    pub(super) role: Role,
    pub(super) shards: Vec<Shard>,
    /// The value of `forcePromotion` on a primary, or of `discardLocalData` on a standby.
    pub(super) is_confirmed: bool,
    pub(super) promote_at: String,
    pub(super) discards_lost_slots: bool,
    pub(super) configuration: String,
    /// How long a server may take to restart, or to sync.
    pub(super) seconds: u64,
}

/// A Redis server of this site, with the status that it reported.
#[derive(Clone, Copy)]
pub(super) struct RespondingServer<'a> {
    pub server: &'a Server,
    pub shard: u32,
    pub info: &'a InfoFields,
}

impl RespondingServer<'_> {
    pub(crate) fn is_standby(self) -> bool {
        self.info.truth("cluster_enabled") != Some(true)
    }

    pub(crate) fn is_loading(self) -> bool {
        self.info.truth("loading") == Some(true)
    }

    /// Identifies the primary's write log that this standby server has replicated, from the
    /// server's replication ID.
    pub(crate) fn stream(self) -> Option<DataOrigin> {
        let stream = DataOrigin::parse(self.info.text("master_replid")?)?;
        (self.is_standby() && !self.is_loading() && stream.shard == self.shard as usize)
            .then_some(stream)
    }

    pub(crate) fn offset(self) -> u64 {
        self.info.value("master_repl_offset").unwrap_or(0)
    }

    pub(crate) fn has_keys(self) -> bool {
        self.is_loading() || DataSetSize::of(self.info).keys > 0
    }

    pub(crate) fn permanent_keys(self) -> u64 {
        DataSetSize::of(self.info).permanent.unwrap_or(0)
    }

    /// The `min-replicas-to-write` value with which a demotion has blocked this server's writes, or
    /// `None` if they are not blocked.
    pub(crate) fn fence(self) -> Option<u64> {
        self.info
            .value(MIN_REPLICAS)
            .filter(|fence| *fence >= FIRST_FENCE)
    }

    /// The command that blocks the server's writes by setting `min-replicas-to-write` to `fence`. A
    /// `fence` of 0 resumes them.
    pub(crate) fn set_fence(self, fence: u64) -> Command {
        let request = Request::Configure {
            name: MIN_REPLICAS.to_owned(),
            value: fence.to_string(),
        };
        Command::redis(&self.server.address, request)
    }

    /// The command that cancels the promotion or demotion that the server's next restart would
    /// carry out, or `None` if none is pending.
    pub(crate) fn withdrawal(self) -> Option<Command> {
        // A standby server announces its pod name as its address, because the process that it
        // replicates from (the feeder) identifies it by that name.
        let address = if self.is_standby() {
            &self.server.pod
        } else {
            ""
        };
        site_role::has_order(self.info)
            .then(|| self.order(RoleChangeCommand::Withdraw(address.to_owned())))
    }

    pub(crate) fn is_saving(self) -> bool {
        self.info.truth("rdb_bgsave_in_progress") == Some(true)
    }

    pub(crate) fn has_failed_to_save(self) -> bool {
        self.info.text("rdb_last_bgsave_status") == Some("err")
    }

    pub(crate) fn order(self, order: RoleChangeCommand) -> Command {
        Command::Order {
            address: self.server.address.clone(),
            run_id: self.info.text("run_id").unwrap_or_default().to_owned(),
            order,
        }
    }
}

impl ClusterSite {
    pub(super) fn of(desired: &DesiredRelease, replication: &ClusterReplication) -> Self {
        Self {
            cluster: desired.full_name.clone(),
            role: replication.role,
            shards: desired.shards.clone(),
            is_confirmed: match replication.role {
                Role::Standby => replication.discard_local_data,
                _ => replication.force_promotion,
            },
            promote_at: replication.promote_at.clone(),
            discards_lost_slots: desired.requirements.discards_lost_slots,
            configuration: configuration(desired, replication),
            seconds: desired.renewal_seconds.max(desired.patience_seconds),
        }
    }

    /// A copy of the site with only the servers that match `keeps`.
    pub(super) fn only(&self, keeps: impl Fn(&Server) -> bool) -> Self {
        let mut site = self.clone();
        site.shards
            .iter_mut()
            .for_each(|shard| shard.servers.retain(&keeps));
        site.shards.retain(|shard| !shard.servers.is_empty());
        site
    }

    /// A copy of the site with only the servers that responded.
    pub(super) fn responding(&self, seen: &Observation) -> Self {
        self.only(|server| self.member(&server.pod, seen).is_some())
    }

    /// Whether `replication.discardLocalData` is set and has not been used yet.
    pub(super) fn has_unused_consent(&self, record: &StandbyRecord) -> bool {
        self.is_confirmed && record.accepted.is_none()
    }

    /// The servers that respond and are cluster nodes.
    pub(super) fn nodes<'a>(&'a self, seen: &'a Observation) -> Vec<RespondingServer<'a>> {
        self.members(seen).filter(|one| !one.is_standby()).collect()
    }

    fn config_map(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.cluster)
    }

    /// The queries that show the role of each server.
    pub(super) fn first_queries(&self) -> Vec<Query> {
        let servers = self.shards.iter().flat_map(|shard| &shard.servers);
        let state = (self.role != Role::None).then(|| ask_config_map(&self.config_map(SUFFIX)));
        servers
            .map(|server| Query::redis(&server.address, Request::RoleStatus))
            .chain(state)
            .collect()
    }

    pub(super) fn queries(&self, seen: &Observation) -> Vec<Query> {
        let mut queries = self.first_queries();
        let nodes = self
            .members(seen)
            .filter(|one| !one.is_standby() && self.role != Role::None);
        queries.extend(nodes.map(|one| Query::redis(&one.server.address, Request::Nodes)));
        queries.extend(
            (self.role != Role::None).then(|| ask_config_map(&self.config_map("recorder"))),
        );
        seen.unasked(queries)
    }

    pub(super) fn members<'a>(
        &'a self,
        seen: &'a Observation,
    ) -> impl Iterator<Item = RespondingServer<'a>> {
        let servers = self
            .shards
            .iter()
            .flat_map(|shard| shard.servers.iter().map(|server| (shard.number, server)));
        servers.filter_map(|(shard, server)| {
            match seen.answer(&Query::redis(&server.address, Request::RoleStatus)) {
                Some(Ok(Answer::Redis(redis::Answer::Information(info)))) => {
                    Some(RespondingServer {
                        server,
                        shard,
                        info,
                    })
                }
                _ => None,
            }
        })
    }

    pub(super) fn member<'a>(
        &'a self,
        pod: &str,
        seen: &'a Observation,
    ) -> Option<RespondingServer<'a>> {
        self.members(seen).find(|one| one.server.pod == pod)
    }

    /// Requires that every server has responded.
    pub(super) fn all_respond(&self, seen: &Observation) -> Result<(), PendingReason> {
        let servers = self.shards.iter().flat_map(|shard| &shard.servers);
        let silent: Vec<_> = servers
            .map(|server| server.pod.as_str())
            .filter(|pod| self.member(pod, seen).is_none())
            .collect();
        if silent.is_empty() {
            Ok(())
        } else {
            Err(PendingReason(format!(
                "no response from {}",
                silent.join(", ")
            )))
        }
    }

    /// Reads the site's promotion and demotion state from its ConfigMap. Returns `None` if the
    /// ConfigMap does not exist.
    pub(super) fn stored(
        &self,
        seen: &Observation,
    ) -> Result<Option<StandbyRecord>, PendingReason> {
        Ok(ObservationReader::new(seen)
            .config_map(&self.config_map(SUFFIX))?
            .map(|map| StandbyRecord::read(&map.data)))
    }

    pub(super) fn record(&self, seen: &Observation) -> Result<StandbyRecord, PendingReason> {
        self.stored(seen)?.ok_or_else(|| {
            PendingReason(format!(
                "ConfigMap {} does not exist",
                self.config_map(SUFFIX)
            ))
        })
    }

    /// Whether the site's state ConfigMap already has the given keys and values.
    pub(super) fn has(
        &self,
        entries: &ConfigMapEntries,
        seen: &Observation,
    ) -> Result<bool, PendingReason> {
        let map = ObservationReader::new(seen).config_map(&self.config_map(SUFFIX))?;
        Ok(entries
            .iter()
            .all(|(key, value)| map.and_then(|map| map.data.get(key)) == value.as_ref()))
    }

    pub(super) fn write(
        &self,
        entries: ConfigMapEntries,
        why: impl Into<String>,
    ) -> Verdict<Command> {
        act(
            [Command::Record {
                cluster: self.cluster.clone(),
                entries,
            }],
            why,
        )
    }

    /// Reads one key from the status ConfigMap of the recorder, the Deployment that uploads the
    /// site's writes to the bucket.
    pub(super) fn recorder<'a>(
        &self,
        key: &str,
        seen: &'a Observation,
    ) -> Result<Option<&'a str>, PendingReason> {
        let map = ObservationReader::new(seen).config_map(&self.config_map("recorder"))?;
        Ok(map.and_then(|map| map.data.get(key)).map(String::as_str))
    }

    /// Whether the site runs a recorder, which uploads its writes to the bucket. A recorder counts
    /// even before it has reported a status.
    pub(super) fn has_recorder(&self, seen: &Observation) -> Result<bool, PendingReason> {
        Ok(ObservationReader::new(seen)
            .config_map(&self.config_map("recorder"))?
            .is_some())
    }

    /// Whether a Redis Cluster is running at this site: some responding server is a cluster node
    /// with keys or slots.
    pub(super) fn has_cluster(&self, seen: &Observation) -> bool {
        self.nodes(seen).iter().any(|one| one.has_keys())
            || !ObservationReader::new(seen)
                .answering(&self.shards)
                .owned()
                .is_empty()
    }

    pub(super) fn is_being_promoted(&self, seen: &Observation) -> bool {
        self.members(seen).any(RespondingServer::is_standby)
            || self
                .record(seen)
                .is_ok_and(|record| record.promotion.is_some())
    }
}

/// The time of an observation in microseconds.
pub(super) fn now(seen: &Observation) -> i64 {
    i64::try_from(seen.now).unwrap_or(0).saturating_mul(1_000)
}

/// Tells the step to keep waiting, until `seconds` have passed since it first waited here. After
/// that, returns `None`.
pub(super) fn wait_up_to(
    seconds: i64,
    why: impl Into<String>,
    seen: &Observation,
) -> Option<Verdict<Command>> {
    let since = seen.memory.get(SINCE).copied().unwrap_or(now(seen));
    (now(seen) - since < seconds * 1_000_000)
        .then(|| midships_operations_workloads::verdict::remembering(why, SINCE, since))
}

pub(super) fn failure(trouble: &StandbyProblem) -> Verdict<Command> {
    Verdict::Fail(Problem::new(&trouble.object, &trouble.why, &trouble.remedy))
}
