//! Simulated StatefulSets, pods, PVCs and evictions.

use std::collections::BTreeMap;

use midships_client_kubernetes::growth::{ClaimExpansionRequest, OrphanPermit};
use midships_client_kubernetes::{DataVolume, Pod, Pvc, StatefulSet};
use midships_client_redis::{Role, Slots};
use midships_engine::simulation::BEGINNING;
use midships_engine::step::Moment;

use super::{
    COPYING, PasswordState, RESTARTING, SimulatedCluster, SimulatedSentinel, SimulatedServer,
    USUAL_PRIORITY, host, named,
};
use crate::desired::{DesiredRelease, SHARD_LABEL, Server, Shard};
use crate::guard::EvictionPermit;
use crate::live_settings::enforced_settings;
use crate::steps::addresses::{AnnounceSettings, OF_NODE, OF_POD};
use crate::steps::leaving::PRIORITY;

impl SimulatedCluster {
    pub(super) fn add(&mut self, desired: &DesiredRelease) {
        self.desired.clone_from(desired);
        let of_sentinel = (self.volume_of_sentinels, self.volume_of_sentinels, 0);
        for server in desired.watch().map_or(&[][..], |watch| &watch.sentinels) {
            let claim = format!("data-{}", server.pod);
            self.claims.entry(claim).or_insert(of_sentinel);
            let sentinel = SimulatedSentinel {
                server: server.clone(),
                up_from: BEGINNING,
                passwords: PasswordState::fresh(desired.shown),
                pods: 0,
                template: 0,
            };
            self.sentinels
                .entry(server.address.clone())
                .or_insert(sentinel);
        }
        self.shards.clone_from(&desired.shards);
        self.settings = enforced_settings(desired);
        for server in desired.servers() {
            let (claim, volume) = (format!("data-{}", server.pod), self.volume);
            self.claims.entry(claim).or_insert((volume, volume, 0));
            let number = self.servers.len() + 1;
            let settings = self.read(server, number);
            self.servers
                .entry(server.address.clone())
                .or_insert_with(|| SimulatedServer {
                    server: server.clone(),
                    id: named(number),
                    number,
                    host: host(number),
                    up_from: BEGINNING,
                    pods: 0,
                    template: 0,
                    settings,
                    passwords: PasswordState::fresh(desired.shown),
                    role: Role::Master,
                    slots: Slots::default(),
                    epoch: 0,
                    keys: BTreeMap::new(),
                    migrations: BTreeMap::new(),
                    recognized: Slots::default(),
                    given: None,
                    known: BTreeMap::new(),
                    forgotten: BTreeMap::new(),
                    linked_from: 0,
                    covered_from: None,
                });
        }
        self.check_announcements();
    }

    /// The settings that a server has after startup.
    pub(super) fn read(&self, server: &Server, number: usize) -> BTreeMap<String, String> {
        let mut settings = self.settings.clone();
        if self.desired.watch().is_some() {
            settings.insert(PRIORITY.to_owned(), USUAL_PRIORITY.to_string());
        }
        if let Some((shard, place)) = self.place(server) {
            settings.insert(OF_POD.to_owned(), host(number));
            let of_node = format!("/run/redis/on-192.0.2.{number}");
            settings.insert(OF_NODE.to_owned(), of_node);
            let announcement = self.desired.announcement(shard, place, server);
            let announced = AnnounceSettings::of(&settings).settings(&announcement);
            settings.extend(announced.unwrap_or_default());
        }
        settings
    }

    /// The shard number and the ordinal of a cluster server.
    fn place(&self, server: &Server) -> Option<(u32, u32)> {
        let shards = self.desired.shards.iter();
        let mut shards = shards.filter(|_| self.desired.is_cluster());
        shards.find_map(|shard| {
            let mut places = (0..).zip(&shard.servers);
            let (place, _) = places.find(|(_, other)| *other == server)?;
            Some((shard.number, place))
        })
    }

    /// Checks that no server announces an address that Helm has removed or not yet created.
    pub(super) fn check_announcements(&mut self) {
        let lost = self.servers.values().find(|one| {
            let announced = AnnounceSettings::of(&one.settings);
            let now = announced.announcement();
            let is_there = |(shard, place)| {
                now == self.desired.announcement_at_pod(&one.server)
                    || now == self.desired.announcement(shard, place, &one.server)
                    || (!now.by_name
                        && now.name == self.desired.announcement(shard, place, &one.server).name
                        && now.ports.is_empty())
            };
            announced.is_changeable()
                && !now.is_nameless()
                && !self.place(&one.server).is_none_or(is_there)
        });
        if let Some(one) = lost {
            let breach = format!("{} announces what is not there", one.server.pod);
            self.breach.get_or_insert(breach);
        }
    }

    /// The existing StatefulSets.
    pub(super) fn stateful_sets(&self) -> Vec<StatefulSet> {
        let claim = |mebibytes| DataVolume::Claim {
            size: format!("{mebibytes}Mi"),
            class: None,
            access_modes: vec!["ReadWriteOnce".to_owned()],
        };
        let set = |shard: &Shard| {
            let replicas = i64::try_from(shard.servers.len()).unwrap_or(0);
            StatefulSet {
                name: self.desired.stateful_set(shard.number),
                labels: BTreeMap::from([(SHARD_LABEL.to_owned(), shard.number.to_string())]),
                replicas,
                ready_replicas: replicas,
                revision: Some(self.template.to_string()),
                data: claim(self.volume),
                ..StatefulSet::default()
            }
        };
        let of_sentinels = self.desired.watch().map(|watch| StatefulSet {
            name: watch.stateful_set.clone(),
            replicas: i64::try_from(watch.sentinels.len()).unwrap_or(0),
            revision: Some(self.template.to_string()),
            data: claim(self.volume_of_sentinels),
            ..StatefulSet::default()
        });
        let sets = self.shards.iter().map(set).chain(of_sentinels);
        sets.filter(|set| !self.removed.contains(&set.name))
            .collect()
    }

    pub(super) fn pods(&self) -> Vec<Pod> {
        let shard = |server: &Server| {
            let set = server.pod.rsplit_once('-').map_or("", |(set, _)| set);
            let number = set.rsplit_once("-shard-").map(|(_, number)| number);
            number.map(|number| (SHARD_LABEL.to_owned(), number.to_owned()))
        };
        let pod = |server: &Server, uid: String, up_from: Moment, template: u32| Pod {
            name: server.pod.clone(),
            labels: shard(server).into_iter().collect(),
            uid,
            node: Some("node".to_owned()),
            phase: "Running".to_owned(),
            ready: up_from <= self.now,
            revision: Some(template.to_string()),
            ..Pod::default()
        };
        let servers = self.servers.values();
        let servers = servers.map(|one| pod(&one.server, one.uid(), one.up_from, one.template));
        let sentinels = self.sentinels.values();
        let sentinels = sentinels.map(|one| pod(&one.server, one.uid(), one.up_from, one.template));
        servers.chain(sentinels).collect()
    }

    pub(super) fn claims(&self) -> Vec<Pvc> {
        let claim = |(name, (asked, there, _)): (&String, &(u64, u64, Moment))| Pvc {
            name: name.clone(),
            uid: name.clone(),
            version: asked.to_string(),
            requested: Some(asked << 20),
            capacity: Some(there << 20),
            growth: None,
        };
        self.claims.iter().map(claim).collect()
    }

    /// Raises a PVC's request. Its capacity follows after a delay.
    pub(super) fn grow(&mut self, growth: &ClaimExpansionRequest) -> Result<(), String> {
        let now = self.now;
        match self.claims.get_mut(&growth.name) {
            Some((asked, _, since)) if *asked <= growth.mebibytes => {
                (*asked, *since) = (growth.mebibytes, now);
                Ok(())
            }
            _ => Err(format!(
                "volume claim {} cannot become smaller",
                growth.name
            )),
        }
    }

    /// Deletes a StatefulSet, orphaning its pods.
    pub(super) fn make_room(&mut self, room: &OrphanPermit) {
        let name = room.stateful_set();
        let small = self.claims.iter().any(|(claim, (asked, there, _))| {
            claim.starts_with(&format!("data-{name}-")) && there < asked
        });
        let pods = format!("{name}-");
        let servers = self
            .servers
            .values()
            .map(|one| (&one.server.pod, one.up_from));
        let sentinels = self
            .sentinels
            .values()
            .map(|one| (&one.server.pod, one.up_from));
        let mut all = servers.chain(sentinels);
        let away = all.any(|(pod, up_from)| pod.starts_with(&pods) && up_from > self.now);
        if small || away {
            self.breach.get_or_insert(format!(
                "StatefulSet {name} was deleted before its volumes had grown, or while a pod was away"
            ));
        }
        self.removed.insert(name.to_owned());
    }

    /// Evicts a pod. Its replacement starts after a delay.
    pub(super) fn evict(&mut self, clearance: &EvictionPermit) {
        let (now, template) = (self.now, self.template);
        let pod = clearance.pod();
        if self.sentinels.values().any(|one| one.server.pod == pod) {
            return self.evict_sentinel(clearance);
        }
        if self.desired.watch().is_some() {
            self.hand_over(clearance);
        }
        let away = self.servers.values().find(|one| one.up_from > now);
        let away = away.map(|one| one.server.pod.clone());
        let found = self.servers.values().find(|one| one.server.pod == pod);
        let settings = found.map(|one| self.read(&one.server, one.number));
        let found = self.servers.values_mut().find(|one| one.server.pod == pod);
        let Some(one) = found.filter(|one| one.uid() == clearance.uid()) else {
            return;
        };
        if let Some(away) = away.filter(|away| away != pod) {
            self.breach
                .get_or_insert(format!("pod {pod} was evicted while {away} was away"));
        }
        let is_replaced = self.shards.iter().any(|shard| {
            shard.servers.len() > 1 && shard.servers.iter().any(|server| server.pod == pod)
        });
        if is_replaced && !one.slots.is_empty() {
            self.breach
                .get_or_insert(format!("pod {pod} was evicted as a master"));
        }
        one.up_from = now + RESTARTING;
        one.pods += 1;
        one.template = template;
        one.settings = settings.unwrap_or_default();
        one.linked_from = one.up_from + COPYING;
    }

    /// Evicts a Sentinel. Its replacement starts after a delay.
    fn evict_sentinel(&mut self, clearance: &EvictionPermit) {
        let (now, template) = (self.now, self.template);
        let pod = clearance.pod();
        let away = self.sentinels.values().any(|one| one.up_from > now);
        let mut sentinels = self.sentinels.values_mut();
        let found = sentinels.find(|one| one.uid() == clearance.uid());
        let Some(one) = found.filter(|one| one.server.pod == pod) else {
            return;
        };
        if away {
            self.breach
                .get_or_insert(format!("pod {pod} was evicted while another one was away"));
        }
        one.up_from = now + RESTARTING;
        one.pods += 1;
        one.template = template;
    }

    /// Before a master's pod stops, the Sentinels promote a replica that they know to be in sync.
    fn hand_over(&mut self, clearance: &EvictionPermit) {
        let now = self.now;
        let is_master = self.servers.values().any(|one| {
            one.uid() == clearance.uid() && one.role == Role::Master && one.up_from <= now
        });
        if !is_master {
            return;
        }
        let servers = self.servers.values();
        let heirs = servers.filter(|one| one.is_heir(now));
        let heir = heirs.min_by_key(|one| one.priority());
        if let Some(address) = heir.map(|one| one.server.address.clone())
            && let Err(why) = self.fail_over(&address)
        {
            self.breach.get_or_insert(why);
        }
    }
}
