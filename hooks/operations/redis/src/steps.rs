//! The conditions that operations establish on a cluster, each observed and judged by itself.

use std::collections::BTreeMap;

use midships_client_kubernetes::growth::GrownClaim;
use midships_client_redis::Request;
use midships_engine::step::{Direction, Limits, Step, Verdict};
use serde::{Deserialize, Serialize};

use crate::announcement::{self, Announcement};
use crate::atomic;
use crate::dead_pods::Fleet;
use crate::definitions;
use crate::desired::{Server, Shard, Shown, Watch};
use crate::flushing::{self, Flushing};
pub use crate::formation::ShardSlots;
use crate::formation::{assigned, forgotten};
pub(crate) use crate::formation::{attached, met, serving, without_master};
use crate::handing_over;
use crate::imports::Imports;
use crate::leaving::Leaving;
use crate::master_zones;
use crate::membership;
use crate::moving;
use crate::renewal;
use crate::restart::{self, Renewal};
use crate::rotate_passwords::Told;
use crate::settings;
use crate::standby::{self, Site};
use crate::view::{
    View, ask_claims, ask_cluster, ask_filled, ask_memory, ask_nodes, ask_pods, ask_replication,
    ask_sentinels, ask_slot_migrations, ask_stateful_sets,
};
use crate::vocabulary::{Answer, Command, Query};
use crate::volumes;
pub use crate::waits::Observation;
pub(crate) use crate::waits::{patient, told, waiting};
use crate::workloads::Adjustment;

/// How long all slots may take to move, in seconds, and in how many goes.
const MOVING_SECONDS: u64 = 24 * 3_600;
const MOVES: u32 = 100_000;
/// How many goes in a row may fail, and how long the pause is between two, in milliseconds.
const FAILURES: u32 = 5;
const PAUSE: u64 = 100;
/// How long something may take that a kubelet brings about, such as the growth of volumes, in seconds.
const KUBELET_SECONDS: u64 = 900;
/// How long masters may take to hand their shards over, and replicas to get what their masters have, in seconds.
const HANDING_OVER_SECONDS: u64 = 900;
/// The limits of a step that repairs members or replaces pods.
const REPAIR_SECONDS: u64 = 300;
const REPAIR_ATTEMPTS: u32 = 200;

/// A condition.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(tag = "condition", rename_all = "snake_case")]
pub enum RedisStep {
    /// Slots that were nobody's are the masters'.
    SlotsAssigned {
        /// The shards of the cluster.
        shards: Vec<Shard>,
        /// The slots that were nobody's, and who gets them.
        slots: Vec<ShardSlots>,
    },
    /// Slots are with the shards that shall have them.
    SlotsPlaced {
        /// The shards of the cluster, those that leave among them.
        shards: Vec<Shard>,
        /// Who had them when the plan was made.
        before: Vec<ShardSlots>,
        /// Who shall have them.
        after: Vec<ShardSlots>,
        /// When masters flush meanwhile, if they keep append-only files.
        flushing: Option<Flushing>,
    },
    /// Shards that leave have no slots. A master that gives up its last one makes itself a replica of who gets it, and its replicas
    /// follow it: from then on it can only go forward.
    ShardsEmptied {
        /// The shards of the cluster, those that leave among them.
        shards: Vec<Shard>,
        /// Who had slots before.
        before: Vec<ShardSlots>,
        /// Who shall have them.
        after: Vec<ShardSlots>,
        /// When masters flush meanwhile, if they keep append-only files.
        flushing: Option<Flushing>,
    },
    /// No slot is on its way, and nobody has keys of a slot that is another one's.
    SlotsRepaired {
        /// The shards of the cluster, those that leave among them.
        shards: Vec<Shard>,
        /// When masters flush meanwhile, if they keep append-only files.
        flushing: Option<Flushing>,
    },
    /// Shards that leave are nobody's: the others do not know them, and they do not know anybody.
    NodesForgotten {
        /// The shards that stay.
        staying: Vec<Shard>,
        /// The shards that leave.
        leaving: Vec<Shard>,
    },
    /// No server that leaves is a master, and those that stay have what their masters have.
    MastersStay {
        /// The shards that stay, with those of their servers that leave.
        shards: Vec<Shard>,
        /// The same shards with the servers that stay.
        staying: Vec<Shard>,
    },
    /// All servers know each other.
    NodesMet {
        /// The shards of the cluster.
        shards: Vec<Shard>,
    },
    /// All servers of a shard but its master copy that.
    ReplicasAttached {
        /// The shards of the cluster.
        shards: Vec<Shard>,
    },
    /// A server's pod is of its newest template, serves, and has what its master has.
    NodeRestarted {
        /// The shards of the cluster.
        shards: Vec<Shard>,
        /// The server and its pod.
        renewal: Renewal,
    },
    /// A server that is in no cluster is of its newest template, serves, and has what its master has.
    ServerRestarted {
        /// All servers of the release.
        servers: Vec<Server>,
        /// Those who watch them, where somebody does.
        watch: Option<Watch>,
        /// The server and its pod.
        renewal: Renewal,
    },
    /// A Sentinel is of its newest template, and knows the others and all replicas.
    SentinelRestarted {
        /// The Sentinels.
        watch: Watch,
        /// How many replicas there are.
        replicas: usize,
        /// The Sentinel and its pod.
        renewal: Renewal,
    },
    /// Of servers that Sentinels watch, none that leaves is the master, and no write waits for more replicas than stay.
    WatchedMasterStays {
        /// Who leaves, and who stays.
        set: Leaving,
    },
    /// Running servers and Sentinels take the passwords of the Secret, and no others.
    PasswordsRotated {
        /// Who is told.
        #[serde(flatten)]
        everybody: Told,
        /// Which passwords these are.
        shown: Shown,
    },
    /// A running server of a cluster announces where it is reached, and all others reach it there.
    AddressAnnounced {
        /// The shards of the cluster.
        shards: Vec<Shard>,
        /// The server.
        server: Server,
        /// What it announced when the plan was made.
        before: Announcement,
        /// What it shall announce.
        after: Announcement,
    },
    /// Running servers have settings that they take without a restart.
    ServersConfigured {
        /// The servers.
        servers: Vec<Server>,
        /// The settings, with what they shall be.
        settings: BTreeMap<String, String>,
    },
    /// Claims ask for more, and have it.
    ClaimsGrown {
        /// The release's full name.
        cluster: String,
        /// The claims, with what each shall have.
        claims: Vec<GrownClaim>,
    },
    /// A StatefulSet that asks for volumes of another size is gone; its pods go on.
    RoomMade {
        /// The release's full name.
        cluster: String,
        /// The name of the StatefulSet.
        stateful_set: String,
        /// How many mebibytes each claim of the new one asks for.
        mebibytes: u64,
    },
    /// StatefulSets are changed in a way that Helm cannot.
    WorkloadsAdjusted {
        /// The release's full name.
        cluster: String,
        /// The change.
        adjustment: Adjustment,
    },
    /// No Pending or crash-looping pod is on an outdated template.
    PodsReplaced {
        /// The pods of the release.
        fleet: Fleet,
    },
    /// Servers that lost their volume are members again, and their old node IDs are forgotten.
    MembersRepaired {
        /// The shards of the cluster.
        shards: Vec<Shard>,
        /// Whether slots without a surviving copy are assigned again, empty.
        discards_lost_slots: bool,
    },
    /// New servers have the ACL users and functions of the others.
    DefinitionsCopied {
        /// The shards.
        shards: Vec<Shard>,
        /// Whether they form a cluster.
        is_cluster: bool,
    },
    /// The servers are a standby of another release, or have been promoted.
    RoleChanged {
        /// The release and its desired role.
        site: Site,
    },
    /// No zone has half of the masters.
    MastersSpread {
        /// The release's full name.
        cluster: String,
        /// The shards of the cluster.
        shards: Vec<Shard>,
    },
    /// All servers agree on who has which slots, and serve them.
    ClusterServing {
        /// The shards of the cluster.
        shards: Vec<Shard>,
    },
}

impl RedisStep {
    /// Whether it moves slots, which takes as long as there is to move.
    fn moves(&self) -> bool {
        matches!(
            self,
            Self::SlotsPlaced { .. } | Self::ShardsEmptied { .. } | Self::SlotsRepaired { .. }
        )
    }

    /// Whether it lets servers rejoin that lost their volume, because it would wait for them for ever.
    fn rejoins(&self) -> bool {
        self.moves() || matches!(self, Self::NodeRestarted { .. } | Self::MastersStay { .. })
    }

    /// The verdict of a step that does not need every server to respond.
    fn assess_while_down(&self, seen: &Observation) -> Option<Verdict<Command>> {
        let view = View::new(seen);
        Some(match self {
            Self::NodeRestarted { shards, renewal } => restart::assess(shards, renewal, seen),
            Self::ServerRestarted {
                servers,
                watch,
                renewal,
            } => renewal::assess_server(servers, watch.as_ref(), renewal, seen),
            Self::SentinelRestarted {
                watch,
                replicas,
                renewal,
            } => renewal::assess_sentinel(watch, *replicas, renewal, seen),
            Self::WatchedMasterStays { set } => set.assess(seen),
            Self::RoleChanged { site } => standby::assess(site, seen),
            Self::MastersSpread { cluster, shards } => master_zones::assess(cluster, shards, seen),
            Self::PodsReplaced { fleet } => fleet
                .assess(view)
                .unwrap_or_else(|one| waiting(told(&[one]), None)),
            Self::MembersRepaired {
                shards,
                discards_lost_slots,
            } => membership::assess(shards, *discards_lost_slots, view),
            Self::DefinitionsCopied { shards, is_cluster } => {
                definitions::assess(shards, *is_cluster, view)
            }
            Self::WorkloadsAdjusted {
                cluster,
                adjustment,
            } => adjustment
                .assess(cluster, view)
                .unwrap_or_else(|one| waiting(told(&[one]), None)),
            _ => return None,
        })
    }

    fn flushing(&self) -> Option<Flushing> {
        match self {
            Self::SlotsPlaced { flushing, .. }
            | Self::ShardsEmptied { flushing, .. }
            | Self::SlotsRepaired { flushing, .. } => *flushing,
            _ => None,
        }
    }

    /// A verdict on slots, with masters that flush as they shall.
    fn flushed(&self, verdict: Verdict<Command>, seen: &Observation) -> Verdict<Command> {
        match self.flushing() {
            Some(flushing) => flushing.around(verdict, self.shards(), seen),
            None => verdict,
        }
    }

    fn shards(&self) -> &[Shard] {
        match self {
            Self::NodesForgotten { staying, .. } => staying,
            Self::SlotsAssigned { shards, .. }
            | Self::SlotsRepaired { shards, .. }
            | Self::SlotsPlaced { shards, .. }
            | Self::ShardsEmptied { shards, .. }
            | Self::MastersStay { shards, .. }
            | Self::NodesMet { shards }
            | Self::ReplicasAttached { shards }
            | Self::NodeRestarted { shards, .. }
            | Self::AddressAnnounced { shards, .. }
            | Self::MembersRepaired { shards, .. }
            | Self::MastersSpread { shards, .. }
            | Self::ClusterServing { shards } => shards,
            Self::ServerRestarted { .. }
            | Self::SentinelRestarted { .. }
            | Self::WatchedMasterStays { .. }
            | Self::PasswordsRotated { .. }
            | Self::ServersConfigured { .. }
            | Self::ClaimsGrown { .. }
            | Self::PodsReplaced { .. }
            | Self::WorkloadsAdjusted { .. }
            | Self::DefinitionsCopied { .. }
            | Self::RoleChanged { .. }
            | Self::RoomMade { .. } => &[],
        }
    }
}

impl Step for RedisStep {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn name(&self) -> String {
        match self {
            Self::SlotsAssigned { .. } => "slots_assigned",
            Self::SlotsPlaced { .. } => "slots_placed",
            Self::SlotsRepaired { .. } => "slots_repaired",
            Self::ShardsEmptied { .. } => "shards_emptied",
            Self::NodesForgotten { .. } => "nodes_forgotten",
            Self::MastersStay { .. } => "masters_stay",
            Self::WatchedMasterStays { .. } => "watched_master_stays",
            Self::NodesMet { .. } => "nodes_met",
            Self::ReplicasAttached { .. } => "replicas_attached",
            Self::ClusterServing { .. } => "cluster_serving",
            Self::PasswordsRotated { .. } => "passwords_rotated",
            Self::ServersConfigured { .. } => "servers_configured",
            Self::ClaimsGrown { .. } => "claims_grown",
            Self::WorkloadsAdjusted { adjustment, .. } => adjustment.name(),
            Self::PodsReplaced { .. } => "pods_replaced",
            Self::RoleChanged { .. } => "role_changed",
            Self::MastersSpread { .. } => "masters_spread",
            Self::MembersRepaired { .. } => "members_repaired",
            Self::DefinitionsCopied { .. } => "definitions_copied",
            Self::RoomMade { stateful_set, .. } => return format!("room_made/{stateful_set}"),
            Self::AddressAnnounced { server, .. } => {
                return format!("address_announced/{}", server.pod);
            }
            Self::NodeRestarted { renewal, .. } => {
                return format!("node_restarted/{}", renewal.server.pod);
            }
            Self::ServerRestarted { renewal, .. } => {
                return format!("server_restarted/{}", renewal.server.pod);
            }
            Self::SentinelRestarted { renewal, .. } => {
                return format!("sentinel_restarted/{}", renewal.server.pod);
            }
        }
        .to_owned()
    }

    fn limits(&self) -> Limits {
        let usual = Limits {
            attempts: 20,
            ..Limits::default()
        };
        match self {
            _ if self.moves() => Limits {
                seconds: MOVING_SECONDS,
                attempts: MOVES,
                failures: FAILURES,
                poll_milliseconds: PAUSE,
                ..usual
            },
            // Each of the shards may have its turn.
            Self::MastersStay { shards, .. } | Self::MastersSpread { shards, .. } => Limits {
                seconds: HANDING_OVER_SECONDS,
                attempts: usual.attempts + u32::try_from(shards.len()).unwrap_or(u32::MAX),
                ..usual
            },
            Self::WatchedMasterStays { .. }
            | Self::ReplicasAttached { .. }
            | Self::RoleChanged { .. }
            | Self::ClusterServing { .. } => Limits {
                seconds: HANDING_OVER_SECONDS,
                ..usual
            },
            Self::NodeRestarted { renewal, .. }
            | Self::ServerRestarted { renewal, .. }
            | Self::SentinelRestarted { renewal, .. } => Limits {
                seconds: renewal.seconds.max(usual.seconds),
                ..usual
            },
            // The kubelet looks once in a while: at a pod that has to be told of its volume, and at the Secret that HAProxy reads.
            Self::ClaimsGrown { .. } | Self::PasswordsRotated { .. } => Limits {
                seconds: KUBELET_SECONDS,
                ..usual
            },
            // Servers rejoin one at a time, and an election may be retried only after a minute.
            Self::MembersRepaired { .. }
            | Self::PodsReplaced { .. }
            | Self::WorkloadsAdjusted { .. } => Limits {
                seconds: REPAIR_SECONDS,
                attempts: REPAIR_ATTEMPTS,
                ..usual
            },
            // What a server does not take it will not take the next time.
            Self::ServersConfigured { .. } => Limits::default(),
            _ => usual,
        }
    }

    fn observe(&self, direction: Direction, seen: &Observation) -> Vec<Query> {
        let view = View::new(seen);
        let members = || self.shards().iter().flat_map(|shard| &shard.servers);
        let mut wanted: Vec<Query> = ask_nodes(self.shards()).collect();
        if let Self::ServersConfigured { servers, settings } = self {
            wanted.extend(settings::queries(servers, settings));
        }
        match self {
            Self::ServerRestarted { servers, watch, .. } => {
                wanted.extend(ask_replication(servers));
                wanted.extend(definitions::ask_users(servers));
                wanted.extend(watch.iter().flat_map(ask_sentinels));
            }
            Self::NodeRestarted { .. } => wanted.extend(definitions::ask_users(members())),
            Self::PodsReplaced { fleet } => wanted.extend(fleet.queries(view)),
            Self::DefinitionsCopied { shards, is_cluster } => {
                wanted.extend(definitions::queries(shards, *is_cluster, view));
            }
            Self::SlotsPlaced { .. } if direction == Direction::Undoing => {
                wanted.extend(members().map(ask_memory));
            }
            Self::SentinelRestarted { watch, .. } => wanted.extend(ask_sentinels(watch)),
            Self::WatchedMasterStays { set } => wanted.extend(set.queries()),
            Self::RoleChanged { site } => wanted.extend(site.queries(seen)),
            Self::MastersSpread { cluster, shards } => {
                wanted.extend(master_zones::queries(cluster, shards));
            }
            Self::PasswordsRotated { everybody, .. } => wanted.extend(everybody.queries()),
            Self::AddressAnnounced { server, .. } => wanted.push(announcement::ask(server)),
            Self::ClaimsGrown { cluster, .. } => {
                wanted.extend([ask_claims(cluster), ask_pods(cluster)]);
            }
            Self::WorkloadsAdjusted {
                cluster,
                adjustment,
            } => wanted.extend(adjustment.queries(cluster)),
            Self::RoomMade { cluster, .. } => wanted.extend(volumes::room_queries(cluster)),
            _ => {}
        }
        if let Self::NodesForgotten { leaving, .. } = self {
            wanted.extend(ask_nodes(leaving));
            let servers = leaving.iter().flat_map(|shard| &shard.servers);
            wanted.extend(servers.map(|server| Query::redis(&server.address, Request::Keys)));
        }
        if self.moves() {
            wanted.extend(ask_cluster(self.shards()));
            wanted.extend(ask_slot_migrations(self.shards()));
            wanted.extend(atomic::ask_keys(self.shards(), seen));
        }
        if self.rejoins() || matches!(self, Self::MembersRepaired { .. }) {
            wanted.extend(membership::queries(self.shards(), view));
        }
        if self.flushing().is_some() {
            wanted.extend(flushing::ask(self.shards()));
        }
        if matches!(self, Self::SlotsRepaired { .. }) {
            wanted.extend(ask_filled(View::new(seen), self.shards()));
        }
        if let Self::NodeRestarted { renewal, .. }
        | Self::ServerRestarted { renewal, .. }
        | Self::SentinelRestarted { renewal, .. } = self
        {
            wanted.push(ask_stateful_sets(&renewal.cluster));
            wanted.push(ask_pods(&renewal.cluster));
        }
        if matches!(
            self,
            Self::ClusterServing { .. }
                | Self::NodeRestarted { .. }
                | Self::AddressAnnounced { .. }
                | Self::MastersStay { .. }
        ) {
            wanted.extend(ask_cluster(self.shards()));
            let servers = self.shards().iter().flat_map(|shard| &shard.servers);
            wanted.extend(ask_replication(servers));
        }
        seen.unasked(wanted)
    }

    fn assess(&self, direction: Direction, seen: &Observation) -> Verdict<Command> {
        let view = View::new(seen);
        if self.rejoins()
            && let Ok(landscape) = view.landscape(self.shards())
            && let Some(act @ Verdict::Act { .. }) = membership::rejoin(&landscape, false, view)
        {
            return act;
        }
        if direction == Direction::Doing
            && let Some(verdict) = self.assess_while_down(seen)
        {
            return verdict;
        }
        if self.moves() {
            let commands = moving::reopened(&view.answering(self.shards()));
            if !commands.is_empty() {
                return Verdict::Act {
                    commands,
                    why: "restoring ASK redirects after a failover during slot migration"
                        .to_owned(),
                };
            }
        }
        let landscape = match view.landscape(self.shards()) {
            Ok(landscape) => landscape,
            Err(silent) if self.moves() => return patient(told(&silent), seen),
            Err(silent) => return waiting(told(&silent), None),
        };
        if direction == Direction::Undoing {
            return match self {
                Self::SlotsPlaced { before, after, .. } => {
                    self.flushed(moving::assess(&landscape, view, after, before, seen), seen)
                }
                Self::AddressAnnounced { server, before, .. } => {
                    announcement::assess(&landscape, server, before, seen)
                }
                // Nothing of the others takes anything from anybody, and the next plan goes on from it.
                _ => Verdict::Done,
            };
        }
        match self {
            Self::ClaimsGrown { cluster, claims } => volumes::grown(cluster, claims, seen),
            Self::RoomMade {
                cluster,
                stateful_set,
                mebibytes,
            } => volumes::room(cluster, stateful_set, *mebibytes, seen),
            Self::PasswordsRotated { everybody, shown } => everybody.assess(*shown, seen),
            Self::ServersConfigured { servers, settings } => {
                settings::assess(servers, settings, seen)
            }
            Self::SlotsPlaced { before, after, .. } | Self::ShardsEmptied { before, after, .. } => {
                self.flushed(moving::assess(&landscape, view, before, after, seen), seen)
            }
            Self::SlotsRepaired { .. } => match moving::repair(&landscape, view, seen) {
                Ok(verdict) => self.flushed(verdict, seen),
                Err(unanswered) => patient(told(&[unanswered]), seen),
            },
            Self::MastersStay { staying, .. } => {
                handing_over::assess(&landscape, staying, view, &seen.memory)
            }
            Self::NodesForgotten { leaving, .. } => forgotten(&landscape, leaving, view),
            Self::SlotsAssigned { slots, .. } => assigned(&landscape, slots),
            Self::NodesMet { .. } => met(&landscape, seen),
            Self::ReplicasAttached { .. } => attached(&landscape, |_| false),
            // They are judged before.
            Self::NodeRestarted { .. }
            | Self::ServerRestarted { .. }
            | Self::SentinelRestarted { .. }
            | Self::PodsReplaced { .. }
            | Self::WorkloadsAdjusted { .. }
            | Self::MembersRepaired { .. }
            | Self::DefinitionsCopied { .. }
            | Self::RoleChanged { .. }
            | Self::MastersSpread { .. }
            | Self::WatchedMasterStays { .. } => Verdict::Done,
            Self::AddressAnnounced { server, after, .. } => {
                announcement::assess(&landscape, server, after, seen)
            }
            Self::ClusterServing { .. } => serving(&landscape, view),
        }
    }

    fn relief(&self, seen: &Observation) -> Vec<Command> {
        if let Self::RoleChanged { site } = self {
            return site.unfence(seen);
        }
        let flushing = self.flushing();
        let mut commands =
            flushing.map_or_else(Vec::new, |one| one.taken_back(self.shards(), seen));
        let view = View::new(seen);
        if self.moves()
            && let Some(imports) = Imports::seen(&view.answering(self.shards()), view)
        {
            commands.extend(imports.cancellations());
        }
        commands
    }

    fn undoable(&self) -> bool {
        match self {
            // Who gives back its last slot makes itself a replica of who gets it, which it was not before.
            Self::SlotsPlaced { before, .. } => before.iter().all(|of| !of.slots.is_empty()),
            Self::AddressAnnounced { .. } => true,
            _ => false,
        }
    }

    /// Every operation plans from what the servers report, and `repair_members` and `repair_slots` finish what any step leaves half done.
    fn severable(&self) -> bool {
        true
    }
}
