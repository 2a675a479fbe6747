//! Describes the shards and Sentinels as groups, and carries out their switchovers.
//!
//! Under Sentinel, the master hands over with `FAILOVER`, which loses no write even if this Job dies. `SENTINEL FAILOVER` then only makes
//! the Sentinels announce the result.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures::future::{LocalBoxFuture, join_all};
use midships_client_redis::{Answer, CallError, Client, FailoverMode, InfoFields, Request};
use midships_engine::step::RequestFailure;
use midships_engine::world::CommandFault;
use midships_model::redis::cluster_standby::DataOrigin;
use midships_operations_members::{
    GroupKind, GroupMember, LogComparison, ReplicationGroup, ReplicationRole, ServerInstruction,
};
use midships_operations_redis::{DesiredRelease, Server, standby};

use crate::engine::members::{ReplicaGroupClient, declined};

const PRIORITY: &str = "replica-priority";
/// Sentinels promote the replica with the lowest priority above 0.
const PREFERRED: &str = "1";

/// Keeps a replica of a cluster from starting a failover.
const NO_FAILOVER: &str = "cluster-replica-no-failover";

/// By how many bytes the replication offsets of two servers in a Redis Cluster standby may differ
/// while both receive the primary's writes from `backup feed`.
const FEEDER_BURST: u64 = 16 << 20;

/// How long a Sentinel may need to learn of a new replica.
const DISCOVERY: Duration = Duration::from_secs(15);
const DISCOVERY_POLL: Duration = Duration::from_millis(250);
/// How long the clients of a former master stay connected while the Sentinels still name it.
const ANNOUNCEMENT: Duration = Duration::from_secs(3);

type ReplyFields = BTreeMap<String, String>;

/// The servers of a Redis release.
pub(crate) struct RedisMembers {
    pub desired: DesiredRelease,
    pub client: Client,
}

impl RedisMembers {
    async fn ask<T: redis::FromRedisValue>(
        &self,
        server: &Server,
        words: &[&str],
    ) -> Result<T, String> {
        let response = async { self.client.connect(&server.address).await?.ask(words).await }.await;
        let response = response.map_err(|error: CallError| error.after_address(&server.address))?;
        redis::from_redis_value(response).map_err(|error| error.to_string())
    }

    async fn information(&self, server: &Server) -> Result<InfoFields, String> {
        Ok(InfoFields::of(
            &self.ask::<String>(server, &["INFO"]).await?,
        ))
    }

    async fn setting(&self, server: &Server, name: &str) -> Result<String, String> {
        Ok(self
            .ask::<ReplyFields>(server, &["CONFIG", "GET", name])
            .await?
            .remove(name)
            .unwrap_or_default())
    }

    fn server(&self, pod: &str) -> Option<&Server> {
        self.desired.servers().find(|server| server.pod == pod)
    }

    /// The setting and value that keep a failover from choosing a replica.
    fn exclusion(&self) -> (&'static str, &'static str) {
        if self.desired.is_cluster() {
            (NO_FAILOVER, "yes")
        } else {
            (PRIORITY, "0")
        }
    }

    /// Fills in a member, and returns its `INFO`.
    async fn describe(&self, member: &mut GroupMember, kind: GroupKind) -> Option<InfoFields> {
        let server = self.server(&member.pod)?;
        let information = self.information(server).await.ok()?;
        if information.text("role") == Some("master") {
            // In a Redis Cluster, count a server as a master only if it owns slots. An empty server
            // that has not joined the cluster also reports the master role.
            let nodes = if kind == GroupKind::Coordinated {
                Some(
                    self.client
                        .call(&server.address, &Request::Nodes)
                        .await
                        .ok()?,
                )
            } else {
                None
            };
            if !matches!(nodes, Some(Answer::Nodes(nodes)) if nodes.myself.slots.is_empty()) {
                (member.role, member.offset) = (
                    ReplicationRole::Master,
                    information.value("master_repl_offset"),
                );
            }
        } else {
            let is_linked = information.text("master_link_status") == Some("up");
            member.role = ReplicationRole::Replica {
                is_in_sync: is_linked && information.truth("master_sync_in_progress") != Some(true),
            };
            member.offset = information.value("slave_repl_offset");
        }
        member.is_preferred =
            kind == GroupKind::Monitored && self.setting(server, PRIORITY).await.ok()? == PREFERRED;
        let is_loading = information.truth("loading") == Some(true);
        member.is_empty = !is_loading
            && !information
                .all()
                .any(|(name, value)| name.starts_with("db") && value.starts_with("keys="));
        // Give a server that has keys an offset of at least 1, because data that was loaded from
        // disk has no replication offset.
        member.offset = member
            .offset
            .map(|offset| offset.max((!member.is_empty).into()));
        if member.is_claim_deleted {
            let (name, value) = self.exclusion();
            member.is_excluded = self.setting(server, name).await.ok()? == value;
        }
        Some(information)
    }

    /// Fills in all members, and returns their run IDs, by which Sentinels know them under any address.
    async fn describe_all(&self, group: &mut ReplicationGroup) -> Vec<Option<String>> {
        let (kind, members) = (group.kind, &mut group.members);
        let mut reports =
            join_all(members.iter_mut().map(|member| self.describe(member, kind))).await;
        let master = members
            .iter()
            .position(|member| member.role == ReplicationRole::Master);
        if let Some(master) = master {
            // Query the master again, so that no replica appears to be ahead of it.
            reports[master] = self.describe(&mut members[master], kind).await;
        }
        let is_fed = self.desired.is_cluster_standby();
        for (member, report) in members.iter_mut().zip(&reports).filter(|_| is_fed) {
            // Count a standby's server as ready only once it has synced or has keys. Its pod is
            // ready before the first sync, but holds no copy of the data until then.
            let stream = report
                .as_ref()
                .and_then(|it| DataOrigin::parse(it.text("master_replid")?));
            member.is_ready &= stream.is_some() || (report.is_some() && !member.is_empty);
        }
        for index in 0..members.len() {
            let peer = || {
                (0..members.len())
                    .filter(|other| *other != index && members[*other].is_ready)
                    .max_by_key(|other| members[*other].offset)
            };
            let place = master.or_else(peer);
            let holder = place.and_then(|holder| reports[holder].as_ref());
            members[index].lineage = reports[index]
                .as_ref()
                .zip(holder)
                .map_or(LogComparison::Unknown, |(own, holder)| {
                    standby::lineage(own, holder)
                });
            // These servers replicate from `backup feed`. That link does not prove that the
            // continuous backup could refill a new volume, so a server counts as in sync only if a
            // peer has its data too.
            if is_fed && reports[index].is_some() {
                let theirs = place
                    .and_then(|peer| members[peer].offset)
                    .map(|offset| offset + FEEDER_BURST);
                let is_in_sync = members[index].lineage == LogComparison::Shared
                    && theirs >= members[index].offset;
                members[index].role = ReplicationRole::Replica { is_in_sync };
            }
        }
        reports
            .iter()
            .map(|report| Some(report.as_ref()?.text("run_id")?.to_owned()))
            .collect()
    }

    async fn exclude(&self, server: &Server) -> Result<(), String> {
        if self.information(server).await?.text("role") == Some("master") {
            return Err("this version cannot hand over; run `restart` for this pod first, which makes it a replica".to_owned());
        }
        let (name, value) = self.exclusion();
        self.ask(server, &["CONFIG", "SET", name, value]).await
    }

    /// Returns each responding Sentinel with its view of the master and of the replicas.
    async fn views(&self) -> Vec<(&Server, ReplyFields, Vec<ReplyFields>)> {
        let Some(watch) = self.desired.watch() else {
            return Vec::new();
        };
        let views = watch.sentinels.iter().map(async |sentinel| {
            let master = self
                .ask(sentinel, &["SENTINEL", "MASTER", &watch.master_name])
                .await
                .ok()?;
            Some((
                sentinel,
                master,
                self.ask(sentinel, &["SENTINEL", "SLAVES", &watch.master_name])
                    .await
                    .ok()?,
            ))
        });
        join_all(views).await.into_iter().flatten().collect()
    }

    /// Waits until every responding Sentinel could fail over, and returns a warning otherwise. They learn of replicas only every 10 seconds.
    pub(crate) async fn await_known_replicas(&self) -> Option<String> {
        if self.desired.servers().count() < 2 || self.desired.is_standby() {
            return None;
        }
        let started = Instant::now();
        loop {
            let views = self.views().await;
            let (sentinel, ..) = views.iter().find(|(.., replicas)| replicas.is_empty())?;
            if started.elapsed() > DISCOVERY {
                return Some(format!(
                    "Sentinel {} knows no replica yet, so it cannot fail over",
                    sentinel.pod
                ));
            }
            tokio::time::sleep(DISCOVERY_POLL).await;
        }
    }

    async fn hand_over(&self, target: &Server) -> Result<(), String> {
        let (host, port) = (
            self.setting(target, "replica-announce-ip").await?,
            self.setting(target, "replica-announce-port").await?,
        );
        for server in self.desired.servers().filter(|server| *server != target) {
            let information = self.information(server).await.unwrap_or_default();
            // `FAILOVER` takes the address under which the master lists the replica.
            let listed = information.all().filter_map(|(_, fields)| {
                fields
                    .strip_prefix(&format!("ip={host},port="))?
                    .split(',')
                    .next()
            });
            let listed = listed
                .into_iter()
                .find(|listed| port == "0" || *listed == port);
            if let Some(port) = listed.filter(|_| information.text("role") == Some("master")) {
                return self
                    .ask(server, &["FAILOVER", "TO", &host, port, "TIMEOUT", "3000"])
                    .await;
            }
        }
        Err("no master lists it as a replica".to_owned())
    }

    /// Makes the Sentinels announce `target` as the master. `SENTINEL FAILOVER` away from a working
    /// master would lose writes, so it is sent only if the master that they know is already a
    /// replica.
    async fn announce(&self, target: &Server) -> Result<(), String> {
        let (views, watch) = (
            self.views().await,
            self.desired.watch().ok_or("the release has no Sentinels")?,
        );
        let (sentinel, master, _) = views.first().ok_or("no Sentinel responds")?;
        if views.iter().any(|(_, other, _)| {
            other.get("runid") != master.get("runid")
                || other
                    .get("flags")
                    .is_some_and(|flags| flags.contains("failover"))
        }) {
            return Ok(());
        }
        for server in self.desired.servers().filter(|server| *server != target) {
            let information = self.information(server).await.unwrap_or_default();
            if information.text("run_id") == master.get("runid").map(String::as_str)
                && information.text("role") == Some("slave")
            {
                self.ask::<()>(sentinel, &["SENTINEL", "FAILOVER", &watch.master_name])
                    .await?;
                return self.disconnect_clients(server, master.get("runid")).await;
            }
        }
        Ok(())
    }

    /// Closes the connections of the former master, because some clients ask the Sentinels only when they reconnect. Sentinel does
    /// that when it demotes a master, but `FAILOVER` has demoted this one.
    async fn disconnect_clients(
        &self,
        server: &Server,
        run_id: Option<&String>,
    ) -> Result<(), String> {
        let announced = async {
            while (self.views().await.iter()).any(|(_, master, _)| master.get("runid") == run_id) {
                tokio::time::sleep(DISCOVERY_POLL).await;
            }
        };
        // A client that is sent back too early finds a replica, and asks again.
        let _ = tokio::time::timeout(ANNOUNCEMENT, announced).await;
        self.ask(server, &["CLIENT", "KILL", "TYPE", "normal"])
            .await
    }
}

impl ReplicaGroupClient for RedisMembers {
    fn groups(&self) -> Vec<ReplicationGroup> {
        let desired = &self.desired;
        let kind = match desired.watch() {
            // A standby's servers are peers without a master, because each replicates from the
            // primary site.
            _ if desired.is_standby() => GroupKind::Peers,
            _ if desired.is_cluster() => GroupKind::Coordinated,
            Some(_) if desired.version.number() >= (6, 2) => GroupKind::Monitored,
            _ => GroupKind::Fixed,
        };
        let pods = |servers: &[Server]| {
            servers
                .iter()
                .map(|server| server.pod.clone())
                .collect::<Vec<_>>()
        };
        let shards = desired.shards.iter().map(|shard| {
            ReplicationGroup::new(
                format!("StatefulSet {}", desired.stateful_set(shard.number)),
                kind,
                pods(&shard.servers),
            )
        });
        shards
            .chain(desired.watch().map(|watch| {
                ReplicationGroup::new("the Sentinels", GroupKind::Voters, pods(&watch.sentinels))
            }))
            .collect()
    }

    fn observe<'a>(
        &'a self,
        group: &'a mut ReplicationGroup,
    ) -> LocalBoxFuture<'a, Result<(), RequestFailure>> {
        Box::pin(async move {
            let kind = group.kind;
            let ids = self.describe_all(group).await;
            let views = if kind == GroupKind::Monitored {
                self.views().await
            } else {
                Vec::new()
            };
            for (member, id) in group
                .members
                .iter_mut()
                .zip(&ids)
                .filter(|(_, id)| id.is_some() && !views.is_empty())
            {
                let is_it = |fields: &ReplyFields| fields.get("runid") == id.as_ref();
                let is_eligible = |fields: &ReplyFields| {
                    fields
                        .get("slave-priority")
                        .is_some_and(|it| it == PREFERRED)
                        && fields.get("flags").is_some_and(|it| it == "slave")
                };
                member.is_favorite = views.iter().all(|(_, _, replicas)| {
                    replicas
                        .iter()
                        .any(|fields| is_it(fields) && is_eligible(fields))
                });
                if views.iter().all(|(_, master, _)| is_it(master)) {
                    group.announced = Some(member.pod.clone());
                }
            }
            Ok(())
        })
    }

    fn order<'a>(
        &'a self,
        pod: &'a str,
        order: ServerInstruction,
    ) -> LocalBoxFuture<'a, Result<(), CommandFault>> {
        Box::pin(async move {
            let server = self
                .server(pod)
                .ok_or_else(|| declined(pod, "is not a server"))?;
            let usual = self
                .desired
                .settings
                .get(PRIORITY)
                .map_or("100", String::as_str);
            match order {
                ServerInstruction::Prefer => {
                    self.ask(server, &["CONFIG", "SET", PRIORITY, PREFERRED])
                        .await
                }
                ServerInstruction::Release => {
                    self.ask(server, &["CONFIG", "SET", PRIORITY, usual]).await
                }
                ServerInstruction::Promote if self.desired.is_cluster() => self
                    .client
                    .call(&server.address, &Request::Failover(FailoverMode::Agreed))
                    .await
                    .map(drop)
                    .map_err(|error| error.to_string()),
                ServerInstruction::Promote => self.hand_over(server).await,
                ServerInstruction::Announce => self.announce(server).await,
                ServerInstruction::Fence(_) => self.exclude(server).await,
            }
            .map_err(|why| declined(pod, why))
        })
    }
}
