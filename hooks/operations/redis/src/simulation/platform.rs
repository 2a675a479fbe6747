//! Adds Helm and Kubernetes to the simulated servers: pods that never start, unbound and lost
//! volumes, full servers and ACL users.

use midships_client_kubernetes::inventory::{
    ObservedClaim, ObservedPod, ObservedStatefulSet, ReleaseInventory, WorkloadChange,
};
use midships_client_kubernetes::{self as kubernetes, DataVolume, Pod, Pvc, StatefulSet};
use midships_client_redis::migration::SlotMigrationTask;
use midships_client_redis::{ClusterBusLinkState, FailoverMode, InfoFields, Request};
use midships_engine::journal::hash;
use midships_engine::simulation::{BEGINNING, Simulation};
use midships_engine::step::RequestFailure;
use midships_engine::world::CommandFault;
use midships_model::fields::ByteQuantity;

use super::joining::{JoiningServers, NEVER};
use super::*;
use crate::vocabulary::{Answer, Command, Query};

const STARTING: Moment = 2 * SECOND;
/// Pod templates are numbered. Pods with this template number, or a higher one, stay Pending.
pub(super) const UNSCHEDULABLE: u32 = 100;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Topology {
    Standalone,
    Sentinel,
    Cluster,
}

/// The values of one Helm revision.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct Values {
    pub(super) mode: Topology,
    pub(super) shards: u32,
    pub(super) replicas: u32,
    pub(super) sentinels: usize,
    pub(super) template: u32,
    /// `maxmemory`, in keys.
    pub(super) capacity: usize,
    pub(super) limit: u64,
    pub(super) databases: u32,
    pub(super) shown: ProvidedPasswords,
    /// The StorageClass of the PVCs. Only the default class exists in the simulation.
    pub(super) class: &'static str,
    pub(super) volume: u64,
    pub(super) discards: bool,
}

impl Values {
    pub(super) fn of(mode: Topology) -> Self {
        Self {
            mode,
            shards: 2,
            replicas: 1,
            sentinels: 3,
            template: 0,
            capacity: 1_000,
            limit: 256,
            databases: 16,
            shown: ProvidedPasswords::Alone,
            class: "",
            volume: 1_024,
            discards: false,
        }
    }

    pub(super) fn desired(&self) -> DesiredRelease {
        let mut wanted = match self.mode {
            Topology::Standalone => single(),
            Topology::Sentinel => watched(self.replicas),
            Topology::Cluster => desired(self.shards, self.replicas),
        };
        if let TopologyKind::Watched(watch) = &mut wanted.kind {
            let pods = (0..self.sentinels).map(|number| format!("{}-{number}", watch.stateful_set));
            watch.sentinels = pods
                .map(|pod| Server {
                    address: format!("{pod}:26379"),
                    pod,
                })
                .collect();
        }
        let mut storage = midships_model::redis::Values::default().persistence.storage;
        storage.size = ByteQuantity(format!("{}Mi", self.volume));
        storage.class_name = self.class.to_owned();
        DesiredRelease {
            digest: hash(&format!("{self:?}")),
            settings: [(
                "maxmemory".to_owned(),
                (self.capacity * BYTES_OF_A_KEY).to_string(),
            )]
            .into(),
            shown: self.shown,
            volume_mebibytes: Some(self.volume),
            patience_seconds: 15,
            requirements: ServerRequirements {
                databases: Some(self.databases),
                memory_mebibytes: Some(self.limit),
                storage: Some(storage),
                templates: [("server".to_owned(), self.template.to_string())].into(),
                discards_lost_slots: self.discards,
                ..ServerRequirements::default()
            },
            ..wanted
        }
    }
}

/// A release on Kubernetes.
#[derive(Clone, Debug)]
pub(super) struct SimulatedKubernetes {
    pub(super) cluster: SimulatedCluster,
    /// The values that Helm applied last.
    pub(super) applied: Values,
    /// Whether new PVCs stay unbound.
    pub(super) is_out_of_storage: bool,
    /// Pods whose PVC is unbound, and pods whose node is down.
    unbound: BTreeSet<String>,
    stopped: BTreeSet<String>,
    /// Pods that have been ready on their volume.
    served: BTreeSet<String>,
    /// The addresses of the servers that have the ACL user, and of those that have the function library.
    pub(super) with_user: BTreeSet<String>,
    pub(super) with_library: BTreeSet<String>,
    /// If set, a random number generator that picks how long each stage of a pod's start takes, as
    /// on a busy machine.
    pub(super) delays: Option<fastrand::Rng>,
    /// The servers of a Sentinel release that have yet to find their master.
    joining: JoiningServers,
    /// The number from which the most recently created node ID was derived.
    number: usize,
}

fn declined(why: &str) -> RequestFailure {
    RequestFailure {
        object: "server".to_owned(),
        why: why.to_owned(),
    }
}

impl SimulatedKubernetes {
    /// A release that has been running, with keys, a user and a library.
    pub(super) fn running(values: Values) -> Self {
        let cluster = SimulatedCluster::standing(&values.desired());
        let all: BTreeSet<String> = cluster.servers.keys().cloned().collect();
        Self {
            cluster,
            with_user: all.clone(),
            with_library: all,
            ..Self::empty(values)
        }
    }

    /// A namespace before the install.
    pub(super) fn empty(values: Values) -> Self {
        let mut cluster = SimulatedCluster::fresh(&values.desired());
        cluster.servers.clear();
        cluster.sentinels.clear();
        cluster.shards.clear();
        cluster.claims.clear();
        Self {
            cluster,
            applied: values,
            is_out_of_storage: false,
            unbound: BTreeSet::new(),
            stopped: BTreeSet::new(),
            served: BTreeSet::new(),
            with_user: BTreeSet::new(),
            with_library: BTreeSet::new(),
            delays: None,
            joining: JoiningServers::default(),
            number: 100,
        }
    }

    /// Applies values as Helm would. Helm can delete only the first `known` shards, which are those
    /// of the earlier revision that it compares the new one with.
    pub(super) fn apply(&mut self, values: Values, known: u32) {
        let wanted = values.desired();
        let cluster = &mut self.cluster;
        let exists = |shard: &&Shard| !cluster.removed.contains(&wanted.stateful_set(shard.number));
        let mut shards: Vec<Shard> = cluster.shards.iter().filter(exists).cloned().collect();
        let is_same = (values.class, values.volume) == (self.applied.class, self.applied.volume);
        assert!(
            is_same || !shards.iter().any(|shard| wanted.has_shard(shard.number)),
            "a PVC template is immutable"
        );
        shards.retain(|shard| shard.number >= known && !wanted.has_shard(shard.number));
        let existing: BTreeSet<String> = cluster.pods().into_iter().map(|pod| pod.name).collect();
        (cluster.template, cluster.volume, self.applied) = (values.template, values.volume, values);
        cluster.removed.clear();
        cluster.add(&wanted);
        cluster.shards.extend(shards);
        let sentinels = wanted
            .watch()
            .into_iter()
            .flat_map(|watch| &watch.sentinels);
        let pods: BTreeSet<String> = cluster
            .shards
            .iter()
            .flat_map(|shard| &shard.servers)
            .chain(sentinels)
            .map(|server| server.pod.clone())
            .collect();
        for pod in existing.difference(&pods) {
            self.delete_pod(pod);
            self.delete_claim(pod);
        }
        for pod in pods.difference(&existing) {
            if self.is_out_of_storage
                || !(values.class.is_empty() || pod.contains("sentinel-sentinel"))
            {
                self.unbound.insert(pod.clone());
            }
            self.wipe(pod);
        }
    }

    fn delete_pod(&mut self, pod: &str) {
        self.cluster.servers.retain(|_, one| one.server.pod != pod);
        self.cluster
            .sentinels
            .retain(|_, one| one.server.pod != pod);
        self.stopped.remove(pod);
    }

    fn delete_claim(&mut self, pod: &str) {
        self.cluster.claims.remove(&format!("data-{pod}"));
        self.unbound.remove(pod);
    }

    /// Recreates a pod on an empty volume.
    fn wipe(&mut self, pod: &str) {
        self.number += 1;
        self.served.remove(pod);
        self.cluster.change(pod, |one| {
            (one.number, one.id, one.host) = (self.number, named(self.number), host(self.number));
            self.with_library.remove(&one.server.address);
            reset(one);
        });
        self.recreate(pod);
    }

    /// Recreates a pod from the current template.
    fn recreate(&mut self, pod: &str) {
        let [start, sync, join] =
            [(); 3].map(|()| self.delays.as_mut().map_or(0, |it| it.u64(..4) * SECOND));
        let cluster = &mut self.cluster;
        let template = cluster.template;
        let is_stuck =
            template >= UNSCHEDULABLE || self.unbound.contains(pod) || self.stopped.contains(pod);
        let up_from = if is_stuck {
            NEVER
        } else {
            cluster.now + STARTING + start
        };
        if let Some(one) = cluster
            .sentinels
            .values_mut()
            .find(|one| one.server.pod == pod)
        {
            (one.up_from, one.template, one.pods) = (up_from, template, one.pods + 1);
        }
        let found = cluster.servers.values().find(|one| one.server.pod == pod);
        let settings = found.map(|one| cluster.read(&one.server, one.number));
        cluster.change(pod, |one| {
            (one.up_from, one.template, one.pods) = (up_from, template, one.pods + 1);
            (one.linked_from, one.settings) = (up_from + SECOND + sync, settings.unwrap());
            if self.applied.mode == Topology::Sentinel {
                self.joining.isolate(one, SECOND + sync, SECOND + join);
            }
            self.with_user.remove(&one.server.address);
        });
    }

    /// Takes a pod's node down.
    pub(super) fn stop(&mut self, pod: &str) {
        self.stopped.insert(pod.to_owned());
        self.cluster.change(pod, |one| one.up_from = NEVER);
    }

    /// Brings back the nodes, and provides storage for the pods that `values` need.
    pub(super) fn provide_for(&mut self, values: Values) {
        self.is_out_of_storage = false;
        let mut pods = std::mem::take(&mut self.stopped);
        if self.applied.class.is_empty() {
            let needed = SimulatedCluster::fresh(&values.desired())
                .pods()
                .into_iter()
                .map(|pod| pod.name);
            pods.extend(needed.filter(|pod| self.unbound.remove(pod)));
        }
        for pod in pods {
            self.recreate(&pod);
        }
    }

    /// Deletes a pod with its volume, and returns whether that was the last copy of its slots.
    ///
    /// Nothing happens if only an older or partial copy would survive: asynchronous replication promises nothing then.
    pub(super) fn lose_volume(&mut self, pod: &str) -> bool {
        let servers = || self.cluster.servers.values();
        let lost = servers().find(|one| one.server.pod == pod).unwrap().clone();
        let mut siblings = servers()
            .filter(|one| {
                one.server.pod != pod && one.server.stateful_set() == lost.server.stateful_set()
            })
            .peekable();
        let is_last = siblings.peek().is_none();
        let has_copy = siblings.any(|one| {
            one.keys == lost.keys && (one.role != Role::Master || !one.slots.is_empty())
        });
        if self.cluster.open() > 0 || !(is_last || has_copy) {
            return false;
        }
        if is_last {
            self.cluster
                .written
                .retain(|(slot, _), _| !lost.slots.contains(*slot));
        }
        self.wipe(pod);
        is_last
    }

    /// Writes many keys with one hash tag.
    pub(super) fn skew(&mut self, slot: u16, keys: u32) {
        let (cluster, slot) = (&mut self.cluster, Slot::try_from(slot).unwrap());
        for key in KEYS..KEYS + keys {
            if let Some(address) = cluster.serving(cluster.now, slot, key)
                && !cluster.written.contains_key(&(slot, key))
            {
                cluster
                    .servers
                    .get_mut(&address)
                    .unwrap()
                    .keys
                    .entry(slot)
                    .or_default()
                    .insert(key, 0);
                cluster.written.insert((slot, key), 0);
            }
        }
    }

    /// Makes a replica the master in place of one that is gone.
    fn promote(&mut self, address: &str) {
        let servers = &mut self.cluster.servers;
        let epoch = servers
            .values()
            .flat_map(|one| {
                one.known
                    .values()
                    .map(|known| known.epoch)
                    .chain([one.epoch])
            })
            .max()
            .unwrap()
            + 1;
        let heir = servers.get_mut(address).unwrap();
        let Role::Replica { of: Some(former) } = std::mem::replace(&mut heir.role, Role::Master)
        else {
            return;
        };
        (heir.slots, heir.epoch) = (heir.known[&former].slots.clone(), epoch);
    }

    /// Removes the slots that a running master owns from the servers' records of nodes that are
    /// gone, as gossip would.
    fn drop_stale_claims(&mut self) {
        let (now, servers) = (self.cluster.now, &mut self.cluster.servers);
        let live: BTreeSet<NodeId> = servers
            .values()
            .filter(|one| one.up_from <= now)
            .map(|one| one.id.clone())
            .collect();
        let owned: Slots = servers
            .values()
            .filter(|one| live.contains(&one.id))
            .map(|one| &one.slots)
            .collect();
        for (id, known) in servers.values_mut().flat_map(|one| &mut one.known) {
            if !live.contains(id) {
                known.slots = known.slots.without(&owned);
            }
        }
    }

    pub(super) fn pods(&self) -> Vec<Pod> {
        let mut pods = self.cluster.pods();
        for pod in &mut pods {
            pod.has_run = pod.ready;
            if !pod.ready {
                (pod.phase, pod.node) = ("Pending".to_owned(), None);
            }
            if let Some(one) = self
                .cluster
                .servers
                .values()
                .find(|one| one.server.pod == pod.name)
            {
                pod.ready &= one.linked_from <= self.cluster.now
                    && (self.applied.mode != Topology::Sentinel || one.priority() > 0)
                    && (self.applied.mode != Topology::Cluster || one.knows() > 0);
            }
        }
        pods
    }

    fn stateful_sets(&self) -> Vec<StatefulSet> {
        let mut sets = self.cluster.stateful_sets();
        for set in &mut sets {
            set.template.clone_from(&set.revision);
            if let DataVolume::Claim { class, .. } = &mut set.data {
                *class = Some(self.applied.class.to_owned());
            }
        }
        sets
    }

    fn claims(&self) -> Vec<Pvc> {
        let mut claims = self.cluster.claims();
        for claim in &mut claims {
            claim
                .capacity
                .take_if(|_| self.unbound.contains(&claim.name["data-".len()..]));
        }
        claims
    }

    fn inventory(&self) -> ReleaseInventory {
        ReleaseInventory {
            observed: 0,
            workloads: self
                .stateful_sets()
                .into_iter()
                .map(|set| ObservedStatefulSet {
                    set,
                    ..ObservedStatefulSet::default()
                })
                .collect(),
            members: self
                .pods()
                .into_iter()
                .map(|pod| ObservedPod {
                    created: if self.served.contains(&pod.name) {
                        BEGINNING
                    } else {
                        0
                    },
                    was_ready: pod.ready,
                    pod,
                })
                .collect(),
            volumes: self
                .claims()
                .into_iter()
                .map(|claim| ObservedClaim {
                    is_blank: claim.capacity.is_none(),
                    claim,
                    ..ObservedClaim::default()
                })
                .collect(),
        }
    }

    fn change(&mut self, change: &WorkloadChange) {
        match change {
            WorkloadChange::OrphanPods(set) => {
                self.cluster.removed.insert(set.name.clone());
            }
            WorkloadChange::DeleteSet(set) => {
                self.cluster.removed.insert(set.name.clone());
                for ordinal in 0..set.replicas {
                    self.delete_pod(&format!("{}-{ordinal}", set.name));
                }
            }
            WorkloadChange::DeleteClaim(claim) => {
                assert_eq!(claim.capacity, None, "a bound PVC was deleted");
                self.delete_claim(&claim.name["data-".len()..]);
            }
            other => panic!("unexpected {other:?}"),
        }
    }

    /// Moves slots up to the first one that the target has no memory for, which stays open.
    fn migrate(&mut self, task: &SlotMigrationTask) -> Result<(), CommandFault> {
        let (source, target) = (
            &self.cluster.servers[&task.from.address],
            &self.cluster.servers[&task.to.address],
        );
        let capacity = target.settings["maxmemory"].parse::<usize>().unwrap() / BYTES_OF_A_KEY;
        let mut task = task.clone();
        task.slots = if task.under_way.is_empty() {
            task.slots.iter().take(MOVED).collect()
        } else {
            task.under_way.clone()
        };
        let mut keys = target.count();
        let mut moving = source
            .keys
            .iter()
            .filter(|(slot, _)| task.slots.contains(**slot));
        let Some((slot, _)) = moving.find(|(_, more)| {
            keys += more.len();
            keys > capacity
        }) else {
            return self.cluster.go(&task);
        };
        if task.under_way.is_empty() {
            self.cluster = self.cluster.clone().with_open(
                &source.server.pod,
                &target.server.pod,
                &Slots::from_iter([*slot]),
            );
        }
        Err(CommandFault::Unanswered(declined(
            "OOM command not allowed",
        )))
    }
}

fn reset(one: &mut SimulatedServer) {
    (one.role, one.slots, one.epoch, one.covered_from) = (Role::Master, Slots::default(), 0, None);
    one.keys.clear();
    one.known.clear();
    one.migrations.clear();
}

impl Simulation for SimulatedKubernetes {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, _: Moment, query: &Query) -> Result<Answer, RequestFailure> {
        let now = self.cluster.now;
        let mut answer = self.cluster.ask(now, query)?;
        match (&mut answer, query) {
            (Answer::Inventory(inventory), _) => *inventory = self.inventory(),
            (Answer::Kubernetes(kubernetes::Answer::Pods(pods)), _) => *pods = self.pods(),
            (Answer::Kubernetes(kubernetes::Answer::StatefulSets(sets)), _) => {
                *sets = self.stateful_sets();
            }
            (Answer::Kubernetes(kubernetes::Answer::Claims(claims)), _) => *claims = self.claims(),
            (Answer::Kubernetes(kubernetes::Answer::ConfigMap(Some(map))), _) => {
                let limits = serde_json::json!({"memory": format!("{}Mi", self.applied.limit)});
                let file =
                    serde_json::json!({"values": {"server": {"resources": {"limits": limits}}}});
                map.data.insert("desired.json".to_owned(), file.to_string());
            }
            (Answer::Redis(_), _) if self.cluster.desired.shown == ProvidedPasswords::Nothing => {
                return Err(declined("NOAUTH Authentication required."));
            }
            (Answer::Redis(redis::Answer::Nodes(nodes)), _) => {
                for node in nodes.others.values_mut() {
                    if !self
                        .cluster
                        .servers
                        .values()
                        .any(|one| one.id == node.id && one.up_from <= now)
                    {
                        node.link = ClusterBusLinkState::Disconnected;
                    }
                }
            }
            (Answer::Redis(answer), Query::Redis { address, request }) => match request {
                Request::Users if self.with_user.contains(address) => {
                    *answer = redis::Answer::Users(["shop".to_owned()].into());
                }
                Request::Libraries if self.with_library.contains(address) => {
                    *answer = redis::Answer::Libraries([("shop".to_owned(), [0; 32])].into());
                }
                Request::Information("keyspace") if self.cluster.servers[address].count() > 0 => {
                    *answer = redis::Answer::Information(InfoFields::of("db9:keys=2,expires=0"));
                }
                _ => {}
            },
            _ => {}
        }
        Ok(answer)
    }

    fn perform(&mut self, _: Moment, command: &Command) -> Result<(), CommandFault> {
        let now = self.cluster.now;
        match command {
            Command::Change(change) => self.change(change),
            Command::Restart(clearance) => {
                // Evict only a ready pod through the cluster simulation, which reports a violation
                // if another server is down. An unready pod is just recreated.
                if self
                    .pods()
                    .iter()
                    .any(|pod| pod.name == clearance.pod() && pod.ready)
                {
                    self.cluster.evict(clearance);
                }
                self.recreate(clearance.pod());
            }
            Command::Move(tasks) => {
                assert!(
                    !tasks
                        .iter()
                        .any(|one| tasks.iter().any(|other| one.from == other.to)),
                    "a master sends and receives at once"
                );
                return tasks.iter().try_for_each(|task| self.migrate(task));
            }
            Command::Redis {
                address,
                request: Request::Failover(FailoverMode::Forced | FailoverMode::Takeover),
            } => self.promote(address),
            Command::Redis {
                address,
                request: Request::ResetReplica,
            } => reset(self.cluster.servers.get_mut(address).unwrap()),
            Command::Redis {
                address,
                request: Request::CopyUsers { .. },
            } => {
                self.with_user.insert(address.clone());
            }
            Command::Redis {
                address,
                request: Request::CopyLibraries { .. },
            } => {
                self.with_library.insert(address.clone());
            }
            _ => return self.cluster.perform(now, command),
        }
        Ok(())
    }

    /// One tick per second is enough here, and halves the running time.
    fn advance(&mut self, to: Moment) {
        while self.cluster.now + SECOND <= to {
            self.cluster.now += SECOND - TICK;
            self.cluster.advance(self.cluster.now + TICK);
            match self.applied.mode {
                Topology::Cluster => self.drop_stale_claims(),
                Topology::Sentinel => self.joining.advance(&mut self.cluster, &self.unbound),
                Topology::Standalone => {
                    for one in self.cluster.servers.values_mut() {
                        one.slots = Slots::all();
                    }
                }
            }
            self.served.extend(
                self.pods()
                    .into_iter()
                    .filter(|pod| pod.ready)
                    .map(|pod| pod.name),
            );
        }
    }

    fn fingerprint(&self) -> String {
        self.cluster.fingerprint()
    }

    fn invariant(&self) -> Result<(), String> {
        self.cluster.breach.clone().map_or(Ok(()), Err)
    }
}
