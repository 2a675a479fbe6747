//! The start of a Sentinel release's servers. It gathers the facts for the pods' own election, and does what that decides.

use midships_pod_decisions::redis::election::{
    self, Decision, Member, Named, SentinelReport, Sentinels, Survey,
};
use midships_pod_decisions::redis::history::{Age, Origin, Position, Term};
use midships_pod_decisions::redis::witness::Sighting;

use super::*;
use crate::steps::leaving::PRIORITY;

/// A time that no simulation reaches.
pub(super) const NEVER: Moment = Moment::MAX / 2;
/// How many seconds the pods give a missing master.
const PATIENCE: u64 = 5;

/// A server that has started, and does not serve yet.
#[derive(Clone, Copy, Debug)]
struct Newcomer {
    /// How long its sync takes.
    sync: Moment,
    /// How long its pod takes from the decision to serve until it has reset the temporary settings.
    opening: Moment,
    opens_at: Option<Moment>,
}

/// What the Sentinels and the pods remember between two rounds.
#[derive(Clone, Debug, Default)]
pub(super) struct JoiningServers {
    newcomers: BTreeMap<String, Newcomer>,
    named: Option<Named>,
    seen: Option<Sighting>,
    masterless: u64,
}

/// A server's epoch stands for the term of its data, and is 0 on a new volume.
fn age(one: &SimulatedServer, now: Moment) -> Age {
    if one.epoch == 0 {
        return Age::default();
    }
    let versions = one.keys.values().flat_map(Keys::values);
    Age {
        time: now / SECOND,
        position: Some(Position {
            term: Term {
                epoch: one.epoch,
                run: 0,
            },
            offset: versions.map(|version| version + 1).sum(),
        }),
    }
}

impl JoiningServers {
    /// Starts a server isolated, as its pod does.
    pub(super) fn isolate(&mut self, one: &mut SimulatedServer, sync: Moment, opening: Moment) {
        (one.role, one.slots, one.linked_from) =
            (Role::Replica { of: None }, Slots::default(), NEVER);
        one.settings.insert(PRIORITY.to_owned(), "0".to_owned());
        let newcomer = Newcomer {
            sync,
            opening,
            opens_at: None,
        };
        self.newcomers.insert(one.server.pod.clone(), newcomer);
    }

    /// Lets one second pass. `blank` has the pods whose volume a Job would find new.
    pub(super) fn advance(&mut self, cluster: &mut SimulatedCluster, blank: &BTreeSet<String>) {
        let now = cluster.now;
        let follows = self.replicate(cluster);
        let servers = cluster.servers.values().zip(&follows);
        let members: Vec<_> = servers
            .map(|(one, follows)| Member {
                role: match one.role {
                    _ if one.up_from > now => election::Role::Silent,
                    Role::Master => election::Role::Master,
                    Role::Replica { of: None } => election::Role::Isolated,
                    _ => election::Role::Live {
                        is_linked: follows.is_some(),
                        offset: age(one, now).position.map_or(0, |it| it.offset),
                        silence: 0,
                    },
                },
                age: age(one, now),
                led: None,
                origin: Origin::default(),
                has_lost_writes: false,
                is_blank: blank.contains(&one.server.pod),
            })
            .collect();
        let named = self.named.map(|named| Named {
            member: named.member.filter(|member| *member < members.len()),
            ..named
        });
        let report = SentinelReport {
            named,
            expects_master: named
                .and_then(|it| it.member)
                .is_some_and(|member| members[member].role == election::Role::Master),
            seen: self.seen,
        };
        let sentinels = cluster.sentinels.values();
        let reports: Vec<_> = sentinels
            .map(|one| (one.up_from <= now).then_some(report))
            .collect();
        let mut is_masterless = false;
        for (me, follows) in follows.into_iter().enumerate() {
            let survey = Survey {
                me,
                members: &members,
                sentinels: Sentinels(&reports),
                follows,
                min_replicas: 1,
                is_cache: false,
                masterless: self.masterless,
                patience: PATIENCE,
                given_up: &[],
            };
            is_masterless = survey.is_masterless();
            if members[me].role != election::Role::Silent {
                self.act(cluster, &survey);
            }
        }
        self.masterless = if is_masterless {
            self.masterless + 1
        } else {
            0
        };
    }

    /// Passes the master's term on to its replicas and the Sentinels. Returns the member from which each server replicates.
    fn replicate(&mut self, cluster: &mut SimulatedCluster) -> Vec<Option<usize>> {
        let now = cluster.now;
        let mut servers = cluster.servers.values().enumerate();
        let master = servers.find(|(_, one)| one.role == Role::Master && one.up_from <= now);
        let master = master.map(|(member, one)| {
            let (age, holders) = (age(one, now), 0);
            self.seen = Some(Sighting { age, holders });
            self.named = Some(Named {
                member: Some(member),
                epoch: one.epoch,
            });
            let of = Some(one.id.clone());
            (member, one.epoch, Role::Replica { of })
        });
        let follow = |one: &mut SimulatedServer| {
            one.known.clear();
            let is_linked = one.up_from <= now && one.linked_from <= now;
            let (member, epoch, _) = master.as_ref().filter(|it| is_linked && it.2 == one.role)?;
            one.epoch = *epoch;
            Some(*member)
        };
        cluster.servers.values_mut().map(follow).collect()
    }

    /// One round of a pod whose server runs.
    fn act(&mut self, cluster: &mut SimulatedCluster, survey: &Survey<'_>) {
        let now = cluster.now;
        let mut servers: Vec<_> = cluster.servers.values_mut().collect();
        let pod = servers[survey.me].server.pod.clone();
        let Some(newcomer) = self.newcomers.get_mut(&pod) else {
            return;
        };
        if let Some(opens_at) = newcomer.opens_at {
            if opens_at <= now {
                let settings = &mut servers[survey.me].settings;
                settings.insert(PRIORITY.to_owned(), USUAL_PRIORITY.to_string());
                self.newcomers.remove(&pod);
            }
            return;
        }
        let replica_of = |master: &SimulatedServer| Role::Replica {
            of: Some(master.id.clone()),
        };
        match survey.decide() {
            Decision::Wait | Decision::Await(_) => {}
            Decision::Open => newcomer.opens_at = Some(now + newcomer.opening),
            Decision::Follow(master) => {
                let role = replica_of(servers[master]);
                let one = &mut *servers[survey.me];
                if one.role != role {
                    (one.role, one.linked_from) = (role, now + newcomer.sync);
                }
            }
            Decision::Promote(named) => {
                let heir = named.member.unwrap();
                let role = replica_of(servers[heir]);
                for (member, one) in servers.iter_mut().enumerate() {
                    if member == heir {
                        (one.role, one.slots) = (Role::Master, Slots::all());
                        (one.epoch, one.linked_from) = (named.epoch, now);
                    } else if one.role != (Role::Replica { of: None }) {
                        // The Sentinels point the servers that have joined to their new master.
                        (one.role, one.slots) = (role.clone(), Slots::default());
                    }
                }
            }
        }
    }
}
