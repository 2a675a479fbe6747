//! Describes the broker groups, controllers and name servers as groups, and carries out the brokers' switchovers.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use futures::future::{LocalBoxFuture, join_all};
use midships_client_kubernetes as kubernetes;
use midships_client_rocketmq::{Client, MasterElectionState, Reply, Request};
use midships_engine::step::RequestFailure;
use midships_engine::world::CommandFault;
use midships_operations_members::{
    GroupKind, GroupMember, LogComparison, ReplicationGroup, ReplicationRole, ServerInstruction,
};
use midships_operations_rocketmq::view::{
    ALL_IN_SYNC_SETTING, ID_SETTING, OPEN, PERMISSION_SETTING, READ_ONLY, REFUSE_UNTIL_SETTING,
    UNTIL_REPLICA_RETURNS,
};
use midships_operations_rocketmq::{Broker, DesiredRelease};
use midships_questions_releases::commit_log::CommitLog;

use super::adapter::RocketmqAdapter;
use super::copies::LogComparisons;
use super::handover::SwitchoverTracker;
use super::store::files::BrokerFiles;
use crate::engine::members::{ReplicaGroupClient, declined};

const FLUSH_SETTING: &str = "flushDiskType";
/// Without controllers, a replica that lags by fewer bytes than this counts as in sync. A volume is
/// still discarded only at zero lag.
const SMALL_LAG: u64 = 16 << 20;

/// The servers of a RocketMQ release.
pub(crate) struct RocketmqMembers {
    pub desired: DesiredRelease,
    pub servers: RocketmqAdapter,
    pub copies: LogComparisons,
    pub handovers: SwitchoverTracker,
    /// The output of the script command `intact-since`, which reports since when a master has lost
    /// no data. It is keyed by the master's pod and start time.
    pub intact_since: RefCell<BTreeMap<(String, u64), String>>,
    /// Whether the release is being stopped. The block on a master's writes must then expire by
    /// itself, because no later Job lifts it if Helm never applies the stop.
    pub is_stopping: bool,
}

impl RocketmqMembers {
    fn client(&self) -> &Client {
        self.servers.client()
    }

    fn broker(&self, pod: &str) -> Option<&Broker> {
        self.desired.brokers.iter().find(|broker| broker.pod == pod)
    }

    /// The leading controller, and its election record for a broker's group.
    async fn election(&self, broker: &Broker) -> Option<(&String, MasterElectionState)> {
        let (leader, election) = self
            .servers
            .election(&self.desired.controllers, &broker.name)
            .await
            .ok()?;
        Some((leader, election?))
    }

    async fn describe(
        &self,
        member: &mut GroupMember,
        election: Option<&MasterElectionState>,
    ) -> Option<CommitLog> {
        let broker = self.broker(&member.pod)?;
        member.is_mirrored = broker.is_master() && self.desired.synchronous;
        // Controllers have no setting that excludes a replica from elections, so there is nothing
        // to wait for.
        member.is_excluded = true;
        // Read the settings, which show whether writes are blocked, before the commit log offset.
        // The offset is then never older than that state.
        let Reply::Configuration(settings) = self
            .servers
            .call(broker, Request::BrokerConfiguration)
            .await
            .ok()?
        else {
            return None;
        };
        let log = self.servers.commit_log(broker).await.ok()?;
        (member.offset, member.log_start) = (Some(log.end), self.copies.extent(&log).start);
        member.log_bytes = log.end.saturating_sub(log.start);
        member.has_kept_writes |= settings
            .get(FLUSH_SETTING)
            .is_some_and(|it| it == "SYNC_FLUSH");
        if let Some(line) = self
            .intact_since
            .borrow()
            .get(&(member.pod.clone(), log.boot))
        {
            let seconds = line
                .split(' ')
                .next()
                .and_then(|word| word.parse::<u64>().ok());
            // Ignore a time from before the volume was created. It was copied from a volume
            // snapshot, and proves nothing about this volume.
            member.intact_since = seconds
                .map(|it| it.saturating_mul(1000))
                .filter(|since| *since >= member.volume_created);
            member.has_kept_writes |= member.intact_since.is_some() && line.ends_with(" first");
        }
        if election.is_some() {
            // With controllers, a broker cannot have diverged, because it truncates its commit log
            // to match the elected master's.
            member.lineage = LogComparison::Shared;
        }
        member.fenced_until = settings
            .get(REFUSE_UNTIL_SETTING)
            .and_then(|time| time.parse().ok())
            .filter(|time| ![0, UNTIL_REPLICA_RETURNS].contains(time));
        member.role = match settings.get(ID_SETTING)?.parse::<i64>().ok()? {
            0 => ReplicationRole::Master,
            1.. => ReplicationRole::Replica {
                is_in_sync: election.is_some_and(|election| broker.is_in_sync(election)),
            },
            _ => ReplicationRole::Unknown,
        };
        Some(log)
    }

    /// Returns the `[replica, master]` pairs that include this pod.
    async fn pairs(&self, pod: &str) -> Vec<[&Broker; 2]> {
        let (brokers, group) = (
            &self.desired.brokers,
            self.broker(pod).map_or("", |it| &it.name),
        );
        let Some(master) = self.servers.master(brokers, group).await else {
            return Vec::new();
        };
        let replicas = brokers
            .iter()
            .filter(|it| it.name == group && *it != master && (it.pod == pod || master.pod == pod));
        replicas.map(|replica| [replica, master]).collect()
    }

    /// Records in `members` how each replica's queues and metadata differ from its master's.
    async fn describe_handovers(
        &self,
        members: &mut [GroupMember],
        logs: &[Option<CommitLog>],
    ) -> Option<()> {
        let index = members
            .iter()
            .position(|member| member.role == ReplicationRole::Master)?;
        let (master, boot) = (
            self.broker(&members[index].pod)?,
            logs[index].as_ref().map_or(0, |it| it.boot),
        );
        let (is_fenced, mut unreplicated) = (members[index].fenced_until.is_some(), None);
        for (member, log) in members
            .iter_mut()
            .zip(logs)
            .filter(|(it, _)| it.pod != master.pod)
        {
            if let Some(log) = log {
                let pair = [self.broker(&member.pod)?, master];
                self.handovers.follow(pair, is_fenced, member).await;
                unreplicated =
                    unreplicated.or(self.handovers.describe(pair, [log.boot, boot], member));
            }
        }
        members[index].unreplicated = unreplicated;
        Some(())
    }

    async fn request(
        &self,
        broker: &Broker,
        order: ServerInstruction,
    ) -> Result<(String, Request), &'static str> {
        let (until, permission, waits_for_all) = match order {
            // The read-only permission routes producers to other broker groups. It does not expire,
            // so it is not set for a stop, after which no Job may follow to reset it.
            ServerInstruction::Fence(until) => {
                (until, (!self.is_stopping).then_some(READ_ONLY), true)
            }
            ServerInstruction::Release => (0, Some(OPEN), self.desired.synchronous),
            ServerInstruction::Promote => {
                let (leader, election) =
                    self.election(broker).await.ok_or("no controller leads")?;
                let elected = election
                    .in_sync
                    .iter()
                    .find(|elected| broker.is_at(&elected.address))
                    .ok_or("it is not in sync")?;
                return Ok((
                    leader.clone(),
                    Request::ElectMaster {
                        cluster: broker.cluster.clone(),
                        group: broker.name.clone(),
                        id: elected.id,
                    },
                ));
            }
            ServerInstruction::Prefer | ServerInstruction::Announce => {
                return Err("RocketMQ has no monitors");
            }
        };
        let mut properties = vec![(REFUSE_UNTIL_SETTING, until.to_string())];
        properties.extend(permission.map(|permission| (PERMISSION_SETTING, permission.to_owned())));
        properties.extend(
            self.desired
                .is_elected()
                .then(|| (ALL_IN_SYNC_SETTING, waits_for_all.to_string())),
        );
        let properties = properties
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value))
            .collect();
        Ok((
            broker.address.clone(),
            Request::UpdateBrokerConfiguration { properties },
        ))
    }
}

impl ReplicaGroupClient for RocketmqMembers {
    fn groups(&self) -> Vec<ReplicationGroup> {
        let desired = &self.desired;
        let kind = if desired.is_elected() {
            GroupKind::Elected
        } else {
            GroupKind::Fixed
        };
        let names: BTreeSet<_> = desired.brokers.iter().map(|broker| &broker.name).collect();
        let brokers = names.into_iter().map(|name| {
            let members = desired.brokers.iter().filter(|broker| broker.name == *name);
            ReplicationGroup::new(
                format!("broker group {name}"),
                kind,
                members.map(|broker| broker.pod.clone()),
            )
        });
        let pods = |set: String, count| (0..count).map(move |ordinal| format!("{set}-{ordinal}"));
        brokers
            .chain([
                ReplicationGroup::new(
                    "the controllers",
                    GroupKind::Voters,
                    pods(desired.controller_set(), desired.controllers.len()),
                ),
                ReplicationGroup::new(
                    "the name servers",
                    GroupKind::Peers,
                    pods(desired.name_server_set(), desired.own_name_servers.len()),
                ),
            ])
            .collect()
    }

    fn observe<'a>(
        &'a self,
        group: &'a mut ReplicationGroup,
    ) -> LocalBoxFuture<'a, Result<(), RequestFailure>> {
        Box::pin(async move {
            let Some(first) = group
                .members
                .first()
                .and_then(|member| self.broker(&member.pod))
            else {
                return Ok(());
            };
            let election = self.election(first).await.map(|(_, election)| election);
            let members = &mut group.members;
            let logs = join_all(
                members
                    .iter_mut()
                    .map(|member| self.describe(member, election.as_ref())),
            )
            .await;
            // The master is queried again, so that no replica appears to be ahead of it.
            let master = match members
                .iter_mut()
                .find(|member| member.role == ReplicationRole::Master)
            {
                Some(master) => self.describe(master, election.as_ref()).await,
                None => None,
            };
            Box::pin(self.describe_handovers(members, &logs)).await;
            for (member, log) in members
                .iter_mut()
                .zip(logs)
                .filter(|_| group.kind == GroupKind::Fixed)
            {
                if let (ReplicationRole::Replica { is_in_sync }, Some(log)) =
                    (&mut member.role, log)
                {
                    *is_in_sync = master
                        .as_ref()
                        .is_some_and(|master| master.end <= log.end + SMALL_LAG);
                    member.lineage = match &master {
                        Some(master) => self.copies.lineage(&member.pod, &log, master),
                        None if log.unindexed > 0 => LogComparison::Diverged,
                        None => LogComparison::Shared,
                    };
                }
            }
            Ok(())
        })
    }

    fn compare<'a>(
        &'a self,
        client: &'a kubernetes::Client,
        pod: &'a str,
    ) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            // With controllers no comparison is needed, because a replica truncates its log to its
            // master's.
            if !self.desired.is_elected() {
                for [replica, master] in self.pairs(pod).await {
                    self.copies.compare(client, replica, master).await;
                }
            }
        })
    }

    fn compare_state<'a>(
        &'a self,
        client: &'a kubernetes::Client,
        pod: &'a str,
        is_leaving: bool,
    ) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            self.handovers.require(pod);
            for pair in self.pairs(pod).await {
                if is_leaving {
                    self.handovers.await_tables(pair).await;
                }
                self.handovers.compare(client, pair).await;
            }
        })
    }

    fn inspect<'a>(
        &'a self,
        client: &'a kubernetes::Client,
        pod: &'a str,
    ) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            if !self.desired.is_elected()
                && let Some([_, master]) = self.pairs(pod).await.pop()
                && let Ok(log) = self.servers.commit_log(master).await
                && let Ok(mut lines) = BrokerFiles(client, master).run(&["intact-since"]).await
            {
                self.intact_since.borrow_mut().extend(
                    lines
                        .pop_first()
                        .map(|line| ((master.pod.clone(), log.boot), line)),
                );
            }
        })
    }

    fn order<'a>(
        &'a self,
        pod: &'a str,
        order: ServerInstruction,
    ) -> LocalBoxFuture<'a, Result<(), CommandFault>> {
        Box::pin(async move {
            let broker = self
                .broker(pod)
                .ok_or_else(|| declined(pod, "is not a broker"))?;
            if order == ServerInstruction::Prefer {
                for pair in self
                    .pairs(pod)
                    .await
                    .into_iter()
                    .filter(|[replica, _]| replica.pod == pod)
                {
                    self.handovers
                        .copy_offsets(pair)
                        .await
                        .map_err(CommandFault::Declined)?;
                }
                return Ok(());
            }
            let (address, request) = self
                .request(broker, order)
                .await
                .map_err(|why| declined(pod, why))?;
            self.servers
                .keeping_boot(broker, self.client().call(&address, &request))
                .await
                .map(drop)
                .map_err(|error| declined(pod, error))
        })
    }
}
