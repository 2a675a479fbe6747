//! One site of a Redis Cluster with its feeder and its recorder. A server's data is the number of its shard's writes that it has.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_kubernetes::inventory::ReleaseInventory;
use midships_client_kubernetes::{self as kubernetes, ConfigMap, StatefulSet};
use midships_client_redis::site_role::RoleChangeCommand;
use midships_client_redis::{self as redis, InfoFields, Request, SLOTS, Slots};
use midships_engine::simulation::{BEGINNING, Simulation};
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;
use midships_model::redis::cluster_standby::{
    ANNOUNCED, DRAINED, DataOrigin, ProblemCause, SEALED, STATUS, StandbyProblem, StandbyRecord,
    StandbyStatus, StopResponse,
};
use midships_model::redis::other_site::SiteStatus;
use midships_operations_redis::{Answer, Command, DesiredRelease, Query, layout};

pub(crate) const CHAIN: &str = "20260131T020000Z-0013fa";
pub(crate) const TICK: u64 = 500;
const RESTART: u64 = 2_000;

#[derive(Clone, Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "they vary independently")]
pub(crate) struct Server {
    pub pod: String,
    pub shard: usize,
    pub is_standby: bool,
    /// Whether the feeder has sent its data.
    pub is_fed: bool,
    pub writes: u64,
    /// The writes in its RDB file.
    pub saved: u64,
    pub up_from: Moment,
    pub fence: u64,
    pub slots: Slots,
    /// A slot of another shard in which it has a key.
    pub stray: Slots,
    is_replica: bool,
    known: BTreeSet<usize>,
    /// How often it has restarted.
    pub run: u32,
    /// Whether its volume has no room for an RDB file.
    pub is_full: bool,
    saves: u64,
    has_failed_to_save: bool,
    /// The order that its next restart carries out, however late. A pod of an older chart does not recognize a stale one.
    pub order: Option<RoleChangeCommand>,
}

#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "they vary independently")]
pub(crate) struct Site {
    pub now: Moment,
    pub servers: Vec<Server>,
    pub state: BTreeMap<String, String>,
    pub revision: u64,
    pub configuration: String,
    /// The writes per shard that some server must keep.
    pub acknowledged: Vec<u64>,
    pub has_feeder: bool,
    pub has_recorder: bool,
    pub is_recorder_stuck: bool,
    /// Whether the other site accepts writes. Only a forced promotion may then start a master.
    pub is_other_primary: bool,
    pub may_split: bool,
    /// Whether the feeder refuses to replace the data without a confirmation.
    pub declines: bool,
    /// A server, and when it restarts. With `true` it stays down.
    pub accident: Option<(usize, Moment, bool)>,
    /// Whether each restart takes longer than the one before, as under the kubelet's back-off.
    pub backs_off: bool,
    pub drained: Option<(u64, Vec<u64>)>,
    pub is_sealed: bool,
    pub announced: Option<u64>,
    /// The chain that it records, and the one that its feeder has sent.
    pub own_chain: String,
    pub followed: String,
    layout: Vec<Slots>,
    /// The same as the feeder stores it.
    pub slots: Vec<String>,
    pub breach: Option<String>,
}

fn silent(why: &str) -> RequestFailure {
    RequestFailure {
        object: "the simulation".to_owned(),
        why: why.to_owned(),
    }
}

impl Site {
    fn new(desired: &DesiredRelease) -> Self {
        let servers = desired.shards.iter().flat_map(|shard| {
            shard.servers.iter().map(|it| Server {
                pod: it.pod.clone(),
                shard: shard.number as usize,
                writes: 100,
                saved: 90,
                ..Server::default()
            })
        });
        let layout = layout::fresh(desired.shards.len());
        Self {
            slots: layout.iter().map(ToString::to_string).collect(),
            layout,
            now: BEGINNING,
            servers: servers.collect(),
            state: BTreeMap::new(),
            revision: 5,
            configuration: String::new(),
            acknowledged: vec![100; desired.shards.len()],
            has_feeder: false,
            has_recorder: true,
            is_recorder_stuck: false,
            is_other_primary: false,
            may_split: false,
            declines: false,
            accident: None,
            drained: None,
            backs_off: false,
            is_sealed: false,
            announced: None,
            own_chain: "own".to_owned(),
            followed: CHAIN.to_owned(),
            breach: None,
        }
    }

    /// A cluster whose clients keep writing.
    pub(crate) fn primary(desired: &DesiredRelease) -> Self {
        let mut site = Self::new(desired);
        let (layout, all) = (site.layout.clone(), 0..site.servers.len());
        for server in &mut site.servers {
            (server.is_replica, server.known) =
                (!server.pod.ends_with("-0"), all.clone().collect());
            if !server.is_replica {
                server.slots = layout[server.shard].clone();
            }
        }
        site
    }

    /// A standby that has yet to apply the last writes.
    pub(crate) fn standby(desired: &DesiredRelease) -> Self {
        let mut site = Self::new(desired);
        site.has_feeder = true;
        for server in &mut site.servers {
            (server.is_standby, server.is_fed) = (true, true);
        }
        site.feed();
        site
    }

    pub(crate) fn record(&self) -> StandbyRecord {
        StandbyRecord::read(&self.state)
    }

    /// Returns to the start of the harness's clock.
    pub(crate) fn rewind(&mut self) {
        self.now = BEGINNING;
        self.servers.iter_mut().for_each(|it| it.up_from = 0);
    }

    pub(crate) fn advance_by(&mut self, milliseconds: u64) {
        self.advance(self.now + milliseconds);
    }

    pub(crate) fn is_up(&self, server: &Server) -> bool {
        server.up_from <= self.now
    }

    fn is_serving(&self, index: usize) -> bool {
        let known = self.servers[index].known.iter().chain([&index]);
        known
            .collect::<BTreeSet<_>>()
            .into_iter()
            .map(|it| self.servers[*it].slots.len())
            .sum::<u16>()
            >= SLOTS
    }

    /// The servers on which a write would succeed.
    pub(crate) fn writable(&self) -> Vec<usize> {
        let accepts = |(index, it): &(usize, &Server)| {
            !it.slots.is_empty() && it.fence == 0 && self.is_up(it) && self.is_serving(*index)
        };
        self.servers
            .iter()
            .enumerate()
            .filter(accepts)
            .map(|(index, _)| index)
            .collect()
    }

    /// A container restarts, and the pod program carries out the stored order.
    pub(crate) fn restart(&mut self, index: usize) {
        if let Some(order) = self.servers[index].order.take() {
            if order == RoleChangeCommand::Demote
                && self.writable().contains(&index)
                && !self.may_split
            {
                self.breach =
                    Some("a stale order has demoted a master that accepts writes".to_owned());
            }
            self.leave_cluster(index);
            self.take_role(index, &order);
        }
        let server = &mut self.servers[index];
        let back_off = if self.backs_off {
            (5_000 << server.run.min(6)).min(300_000)
        } else {
            0
        };
        (server.run, server.fence, server.up_from) =
            (server.run + 1, 0, self.now + RESTART + back_off);
        (server.saves, server.has_failed_to_save) = (0, false);
    }

    fn leave_cluster(&mut self, index: usize) {
        let server = &mut self.servers[index];
        (server.slots, server.known, server.is_replica) =
            (Slots::default(), BTreeSet::new(), false);
        for other in &mut self.servers {
            other.known.remove(&index);
        }
    }

    /// With `is_whole`, the server also gets the request to shut down.
    fn order(
        &mut self,
        index: usize,
        order: &RoleChangeCommand,
        is_whole: bool,
    ) -> Result<(), CommandFault> {
        let server = &mut self.servers[index];
        match order {
            RoleChangeCommand::Save => {
                (server.saves, server.has_failed_to_save) = (server.saves + 1, server.is_full);
                if !server.is_full {
                    server.saved = server.writes;
                }
            }
            RoleChangeCommand::DropSlots(slots) => server.slots = server.slots.without(slots),
            RoleChangeCommand::Withdraw(_) => server.order = None,
            _ => {
                server.order = Some(order.clone());
                if *order == RoleChangeCommand::Demote && server.is_full {
                    return Err(CommandFault::Declined(silent("Errors trying to SHUTDOWN")));
                }
                if is_whole {
                    self.restart(index);
                }
            }
        }
        Ok(())
    }

    fn give(&mut self, command: &Command, is_whole: bool) -> Result<(), CommandFault> {
        let Command::Order {
            address,
            run_id,
            order,
        } = command
        else {
            return Ok(());
        };
        let index = self.find(address).map_err(CommandFault::Declined)?;
        if *run_id != self.servers[index].run.to_string() {
            return Ok(());
        }
        self.order(index, order, is_whole)
    }

    fn take_role(&mut self, index: usize, order: &RoleChangeCommand) {
        let server = &mut self.servers[index];
        match order {
            RoleChangeCommand::Demote => (server.is_standby, server.saved) = (true, server.writes),
            RoleChangeCommand::Promote => {
                // Only a cluster node has an AOF.
                if server.is_standby {
                    server.writes = server.saved;
                }
                (server.is_standby, server.is_fed) = (false, false);
                server.slots = self.layout[server.shard]
                    .iter()
                    .take(3)
                    .collect::<Slots>()
                    .or(&server.stray);
                if self.is_other_primary && !self.may_split {
                    self.breach = Some("a server was promoted beside a primary".to_owned());
                }
            }
            _ => {
                (
                    server.is_standby,
                    server.is_fed,
                    server.writes,
                    server.saved,
                ) = (false, false, 0, 0);
            }
        }
    }

    fn feed(&mut self) {
        let (record, mut status) = (self.record(), StandbyStatus::default());
        let is_fed = self.servers.iter().any(|it| it.is_fed);
        let is_accepted =
            !self.declines || record.accepted.as_deref().is_some_and(|it| it != "used");
        (status.updated, status.configuration) = (
            i64::try_from(self.now * 1_000).unwrap(),
            self.configuration.clone(),
        );
        if self.declines && !is_accepted {
            status.trouble = Some(StandbyProblem::new(
                ProblemCause::Declined,
                "replication",
                "local data",
                "set replication.discardLocalData",
            ));
        } else if self.declines {
            self.servers
                .iter_mut()
                .filter(|it| it.is_standby)
                .for_each(|it| it.is_fed = true);
        }
        status.awaits_promotion = !is_fed && !self.declines;
        if is_fed {
            (status.chain, status.applied, status.is_synced) =
                (CHAIN.to_owned(), Some(1_000_000), true);
            status.layouts.insert(CHAIN.to_owned(), self.slots.clone());
        }
        if let Some(stop) = record.stop {
            let mut stopped = StopResponse {
                id: stop.id,
                is_final: record
                    .status
                    .and_then(|it| it.stop)
                    .is_some_and(|it| it.id == stop.id),
                ..StopResponse::default()
            };
            if self.is_other_primary && !stop.is_forced {
                stopped.is_final = true;
                stopped.refusal = Some(StandbyProblem::new(
                    ProblemCause::Declined,
                    "replication.role",
                    "still a primary",
                    "set replication.forcePromotion",
                ));
            } else if is_fed {
                // The first server of the first shard lags, so that the choice matters.
                let now = self.now;
                let linked = self
                    .servers
                    .iter_mut()
                    .enumerate()
                    .filter(|(_, it)| it.is_fed && it.up_from <= now);
                linked.for_each(|(index, it)| it.writes = if index == 0 { it.writes } else { 110 });
                let best = |shard| {
                    self.servers
                        .iter()
                        .filter(|it| it.shard == shard)
                        .map(|it| it.writes)
                        .max()
                        .unwrap()
                };
                stopped.offsets = (0..self.acknowledged.len()).map(best).collect();
                (stopped.chain, stopped.time, stopped.is_complete) =
                    (CHAIN.to_owned(), Some(2_000_000), !self.is_other_primary);
                stopped.is_final &= stopped.offsets.iter().all(|it| *it >= 110) || stop.is_forced;
                if stopped.is_final && !stop.is_forced {
                    self.acknowledged
                        .iter_mut()
                        .for_each(|it| *it = (*it).max(110));
                }
            }
            status.stop = Some(stopped);
        }
        self.state
            .insert(STATUS.to_owned(), serde_json::to_string(&status).unwrap());
    }

    fn record_writes(&mut self) {
        let masters: Vec<_> = self
            .servers
            .iter()
            .filter(|it| !it.slots.is_empty() && self.is_up(it))
            .collect();
        if self
            .servers
            .iter()
            .all(|it| it.is_standby && self.is_up(it))
        {
            let record = self.record();
            self.is_sealed |= self.drained.is_some() && !SiteStatus::of(&record, 0).is_promoted;
        } else if masters.iter().any(|it| it.fence == 0) {
            (self.drained, self.is_sealed) = (None, false);
        } else if masters.len() == self.acknowledged.len()
            && masters.iter().all(|it| it.fence == masters[0].fence)
        {
            self.drained = Some((masters[0].fence, self.acknowledged.clone()));
        }
    }

    /// The servers and their clients act.
    pub(crate) fn serve(&mut self) {
        if let Some((index, _, stays_down)) =
            self.accident.take_if(|(_, time, _)| *time <= self.now)
        {
            self.restart(index);
            let server = &mut self.servers[index];
            // Its shutdown saves the data.
            server.saved = server.writes;
            if stays_down {
                server.up_from = Moment::MAX;
            }
        }
        for index in self.writable() {
            let shard = self.servers[index].shard;
            self.servers[index].writes += 1;
            self.acknowledged[shard] = self.servers[index].writes;
            let (writes, now) = (self.servers[index].writes, self.now);
            self.servers
                .iter_mut()
                .filter(|it| it.is_replica && it.shard == shard && it.up_from <= now)
                .for_each(|it| it.writes = writes);
        }
    }

    fn tick(&mut self) {
        self.serve();
        if self.has_feeder {
            self.feed();
        }
        if self.has_recorder && !self.is_recorder_stuck {
            self.announced = self.record().intent;
        }
        if self.has_recorder && !self.is_recorder_stuck && self.now.is_multiple_of(6 * TICK) {
            self.record_writes();
        }
    }

    fn find(&self, address: &str) -> Result<usize, RequestFailure> {
        let found = self
            .servers
            .iter()
            .position(|it| address.starts_with(&format!("{}.", it.pod)) && self.is_up(it));
        found.ok_or_else(|| silent("connection refused"))
    }

    fn id(&self, index: usize) -> String {
        format!(
            "{:040x}",
            index + 1 + 1_000 * usize::from(self.servers[index].is_standby)
        )
    }

    fn nodes(&self, own: usize) -> String {
        let line = |index: usize| {
            let server = &self.servers[index];
            let master = self
                .servers
                .iter()
                .position(|it| it.shard == server.shard && !it.slots.is_empty());
            let (role, master) = match master.filter(|_| server.is_replica) {
                Some(master) => ("slave", self.id(master)),
                None => ("master", "-".to_owned()),
            };
            let myself = if index == own { "myself," } else { "" };
            // Listing the ranges of a set is slow in a test build.
            let slots = self
                .layout
                .iter()
                .position(|it| *it == server.slots)
                .map(|shard| self.slots[shard].clone());
            let slots = slots.unwrap_or_else(|| {
                if server.slots.is_empty() {
                    String::new()
                } else {
                    server.slots.to_string().replace(',', " ")
                }
            });
            format!(
                "{} 10.0.0.{index}:6379@16379 {myself}{role} {master} 0 0 1 connected {slots}\n",
                self.id(index)
            )
        };
        self.servers[own]
            .known
            .iter()
            .copied()
            .chain([own])
            .collect::<BTreeSet<_>>()
            .into_iter()
            .map(line)
            .collect()
    }

    fn info(&self, index: usize) -> InfoFields {
        let server = &self.servers[index];
        let id = if server.is_fed {
            DataOrigin::new(
                "east",
                &self.followed,
                server.shard,
                self.acknowledged.len(),
            )
            .id()
        } else {
            "1".repeat(40)
        };
        let keys = if server.writes > 0 {
            format!("db0:keys={},expires=0", server.writes)
        } else {
            String::new()
        };
        InfoFields::of(&format!(
            "run_id:{}\ncluster_enabled:{}\nloading:0\nrole:{}\nmaster_replid:{id}\nmaster_repl_offset:{}\nmin-replicas-to-write:{}\n\
             rdb_bgsave_in_progress:0\nrdb_changes_since_last_save:{}\ncluster_state:{}\nmaster_link_status:up\n\
             rdb_saves:{}\nrdb_last_bgsave_status:{}\naof_enabled:{}\nreplica-announce-ip:{}\n{keys}",
            server.run,
            u8::from(!server.is_standby),
            if server.is_standby || server.is_replica {
                "slave"
            } else {
                "master"
            },
            server.writes,
            server.fence,
            server.writes.saturating_sub(server.saved),
            if self.is_serving(index) { "ok" } else { "fail" },
            server.saves,
            if server.has_failed_to_save {
                "err"
            } else {
                "ok"
            },
            u8::from(!server.is_standby),
            if server.order.is_some() {
                "midships-order-any"
            } else {
                ""
            },
        ))
    }

    fn config_map(&self, name: &str) -> Option<ConfigMap> {
        let mut data = BTreeMap::new();
        match name.rsplit('-').next()? {
            "standby" => data.clone_from(&self.state),
            "recorder" if self.has_recorder => {
                data.insert("recoverable".to_owned(), String::new());
                data.extend(
                    self.drained.as_ref().map(|(fence, _)| {
                        (DRAINED.to_owned(), format!("{fence} {}", self.own_chain))
                    }),
                );
                data.extend(
                    self.is_sealed
                        .then(|| (SEALED.to_owned(), self.own_chain.clone())),
                );
                data.extend(
                    self.announced
                        .map(|id| (ANNOUNCED.to_owned(), id.to_string())),
                );
            }
            "after" => drop(data.insert("revision".to_owned(), self.revision.to_string())),
            _ => return None,
        }
        Some(ConfigMap {
            name: name.to_owned(),
            version: "1".to_owned(),
            data,
        })
    }

    fn stateful_sets(&self) -> Vec<StatefulSet> {
        let set = |shard: usize| StatefulSet {
            name: format!("shop-redis-cluster-shard-{shard}"),
            labels: [("midships/shard".to_owned(), shard.to_string())].into(),
            replicas: self
                .servers
                .iter()
                .filter(|it| it.shard == shard)
                .count()
                .try_into()
                .unwrap(),
            ..StatefulSet::default()
        };
        self.servers
            .iter()
            .map(|it| it.shard)
            .collect::<BTreeSet<_>>()
            .into_iter()
            .map(set)
            .collect()
    }
}

impl Simulation for Site {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, now: Moment, query: &Query) -> Result<Answer, RequestFailure> {
        self.advance(now);
        Ok(match query {
            Query::Kubernetes(kubernetes::Query::ConfigMap { name }) => {
                Answer::Kubernetes(kubernetes::Answer::ConfigMap(self.config_map(name)))
            }
            Query::Kubernetes(kubernetes::Query::StatefulSets { .. }) => {
                Answer::Kubernetes(kubernetes::Answer::StatefulSets(self.stateful_sets()))
            }
            Query::Inventory(_) => Answer::Inventory(ReleaseInventory::default()),
            Query::Redis {
                address,
                request: Request::Nodes,
            } => {
                let index = Some(self.find(address)?).filter(|it| !self.servers[*it].is_standby);
                let nodes = self.nodes(index.ok_or_else(|| silent("cluster support disabled"))?);
                Answer::Redis(redis::Answer::Nodes(nodes.parse().unwrap()))
            }
            Query::Redis { address, .. } => {
                Answer::Redis(redis::Answer::Information(self.info(self.find(address)?)))
            }
            other => return Err(silent(&format!("{other:?} is not simulated"))),
        })
    }

    fn perform(&mut self, now: Moment, command: &Command) -> Result<(), CommandFault> {
        self.advance(now);
        match command {
            Command::Record { entries, .. } => {
                for (key, value) in entries {
                    self.state.remove(key);
                    self.state
                        .extend(value.clone().map(|value| (key.clone(), value)));
                }
            }
            Command::Order { .. } => self.give(command, true)?,
            Command::Redis { address, request } => {
                let index = self.find(address).map_err(CommandFault::Declined)?;
                match request {
                    Request::Configure { value, .. } => {
                        self.servers[index].fence = value.parse().unwrap();
                    }
                    Request::AddSlots(slots) => {
                        self.servers[index].slots = self.servers[index].slots.or(slots);
                    }
                    Request::Meet { host, .. } => {
                        let other: usize = host.rsplit('.').next().unwrap().parse().unwrap();
                        if !self.servers[index]
                            .slots
                            .and(&self.servers[other].slots)
                            .is_empty()
                        {
                            self.breach = Some(
                                "two masters claim a slot, so one deletes its keys".to_owned(),
                            );
                        }
                        self.servers[index].known.insert(other);
                        self.servers[other].known.insert(index);
                    }
                    Request::SetEpoch(_) => {}
                    other => panic!("{other:?}"),
                }
            }
            other => panic!("{other:?}"),
        }
        Ok(())
    }

    /// An order is stored first, and then the server is shut down.
    fn requests(&self, command: &Command) -> usize {
        1 + usize::from(matches!(
            command,
            Command::Order {
                order: RoleChangeCommand::Demote
                    | RoleChangeCommand::Promote
                    | RoleChangeCommand::Join,
                ..
            }
        ))
    }

    fn perform_partly(&mut self, now: Moment, command: &Command, _: usize) {
        self.advance(now);
        drop(self.give(command, false));
    }

    fn advance(&mut self, to: Moment) {
        // Nothing changes during a long wait.
        self.now = self.now.max(to.saturating_sub(30_000) / TICK * TICK);
        while self.now + TICK <= to {
            self.now += TICK;
            self.tick();
        }
    }

    fn fingerprint(&self) -> String {
        let record = self.record();
        let servers = self.servers.iter().map(|it| {
            format!(
                "{:?} {} {} {} {} {}\n",
                it.order,
                it.is_standby,
                it.is_fed,
                it.fence > 0,
                it.slots,
                it.writes == 0
            )
        });
        let keys = (
            record.intent.is_some(),
            record.stop.is_some(),
            record.handover.is_some(),
            record.promotion.map(|it| it.is_serving),
            record.accepted,
        );
        format!("{}{keys:?}", servers.collect::<String>())
    }

    fn appearance(&self) -> String {
        let record = self.record();
        let servers = self.servers.iter().map(|it| {
            (
                self.is_up(it),
                it.known.len(),
                it.saves,
                it.is_standby && it.saved == it.writes,
            )
        });
        let stopped = record
            .status
            .map(|it| (it.is_synced, it.stop.map(|it| it.is_final)));
        format!(
            "{} {} {:?} {stopped:?} {} {}",
            self.announced.is_some(),
            self.fingerprint(),
            servers.collect::<Vec<_>>(),
            self.drained.is_some(),
            self.is_sealed
        )
    }

    fn invariant(&self) -> Result<(), String> {
        for (shard, writes) in self.acknowledged.iter().enumerate() {
            if self
                .servers
                .iter()
                .all(|it| it.shard != shard || it.writes < *writes)
            {
                return Err(format!("shard {shard} has lost acknowledged writes"));
            }
        }
        let is_handed_over = self.is_sealed && self.servers.iter().all(|it| it.is_standby);
        if is_handed_over
            && self
                .drained
                .as_ref()
                .is_some_and(|(_, stored)| *stored != self.acknowledged)
        {
            return Err("the recording is sealed without an acknowledged write".to_owned());
        }
        self.breach.clone().map_or(Ok(()), Err)
    }
}
