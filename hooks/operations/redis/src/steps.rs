//! The steps. Each is one type that implements `Condition`, with one entry in the list below.

pub(crate) mod addresses;
pub(crate) mod condition;
pub(crate) mod dead_pods;
pub(crate) mod definitions;
pub(crate) mod formation;
mod handing_over;
pub(crate) mod leaving;
pub(crate) mod master_zones;
pub(crate) mod membership;
mod migration;
pub(crate) mod passwords;
mod renewal;
pub(crate) mod restart;
mod role;
pub(crate) mod settings;
mod takeover;
mod volumes;
pub(crate) mod workloads;

use std::collections::BTreeMap;

use midships_client_kubernetes::growth::GrownClaim;
use midships_engine::step::{Direction, Limits, Step, Verdict};
use midships_operations_workloads::steps;
use midships_operations_workloads::verdict::wait;
use serde::{Deserialize, Serialize};

use self::condition::{Condition, Pending};
use self::dead_pods::Fleet;
use self::leaving::Leaving;
use self::migration::{Goal, Migration};
use self::passwords::Told;
use self::restart::Renewal;
use self::workloads::Adjustment;
use crate::announcement::Announcement;
use crate::desired::{Server, Shard, Shown, Watch};
use crate::flushing::Flushing;
pub use crate::query::Observation;
pub use crate::shard_slots::ShardSlots;
use crate::standby::{Site, Takeover};
use crate::view::{View, ask_nodes};
use crate::vocabulary::{Answer, Command, Query};

steps! {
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
        } as "slots_assigned" => &formation::SlotsAssigned { shards, slots },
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
        } as "slots_placed"
            => &Migration { shards, flushing: *flushing, goal: Goal::Placed(before, after) },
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
        } as "shards_emptied"
            => &Migration { shards, flushing: *flushing, goal: Goal::Emptied(before, after) },
        /// No slot is on its way, and nobody has keys of a slot that is another one's.
        SlotsRepaired {
            /// The shards of the cluster, those that leave among them.
            shards: Vec<Shard>,
            /// When masters flush meanwhile, if they keep append-only files.
            flushing: Option<Flushing>,
        } as "slots_repaired" => &Migration { shards, flushing: *flushing, goal: Goal::Repaired },
        /// Shards that leave are nobody's: the others do not know them, and they do not know anybody.
        NodesForgotten {
            /// The shards that stay.
            staying: Vec<Shard>,
            /// The shards that leave.
            leaving: Vec<Shard>,
        } as "nodes_forgotten" => &formation::NodesForgotten { staying, leaving },
        /// No server that leaves is a master, and those that stay have what their masters have.
        MastersStay {
            /// The shards that stay, with those of their servers that leave.
            shards: Vec<Shard>,
            /// The same shards with the servers that stay.
            staying: Vec<Shard>,
        } as "masters_stay" => &handing_over::MastersStay { shards, staying },
        /// All servers know each other.
        NodesMet {
            /// The shards of the cluster.
            shards: Vec<Shard>,
        } as "nodes_met" => &formation::NodesMet(shards),
        /// All servers of a shard but its master copy that.
        ReplicasAttached {
            /// The shards of the cluster.
            shards: Vec<Shard>,
        } as "replicas_attached" => &formation::ReplicasAttached(shards),
        /// A server's pod is of its newest template, serves, and has what its master has.
        NodeRestarted {
            /// The shards of the cluster.
            shards: Vec<Shard>,
            /// The server and its pod.
            renewal: Renewal,
        } as format!("node_restarted/{}", renewal.server.pod)
            => &restart::NodeRestarted { shards, renewal },
        /// A server that is in no cluster is of its newest template, serves, and has what its master has.
        ServerRestarted {
            /// All servers of the release.
            servers: Vec<Server>,
            /// Those who watch them, where somebody does.
            watch: Option<Watch>,
            /// The server and its pod.
            renewal: Renewal,
        } as format!("server_restarted/{}", renewal.server.pod)
            => &renewal::ServerRestarted { servers, watch: watch.as_ref(), renewal },
        /// A Sentinel is of its newest template, and knows the others and all replicas.
        SentinelRestarted {
            /// The Sentinels.
            watch: Watch,
            /// How many replicas there are.
            replicas: usize,
            /// The Sentinel and its pod.
            renewal: Renewal,
        } as format!("sentinel_restarted/{}", renewal.server.pod)
            => &renewal::SentinelRestarted { watch, replicas: *replicas, renewal },
        /// Of servers that Sentinels watch, none that leaves is the master, and no write waits for more replicas than stay.
        WatchedMasterStays {
            /// Who leaves, and who stays.
            set: Leaving,
        } as "watched_master_stays" => set,
        /// Running servers and Sentinels take the passwords of the Secret, and no others.
        PasswordsRotated {
            /// Who is told.
            #[serde(flatten)]
            everybody: Told,
            /// Which passwords these are.
            shown: Shown,
        } as "passwords_rotated" => &passwords::PasswordsRotated { everybody, shown: *shown },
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
        } as format!("address_announced/{}", server.pod)
            => &addresses::AddressAnnounced { shards, server, before, after },
        /// Running servers have settings that they take without a restart.
        ServersConfigured {
            /// The servers.
            servers: Vec<Server>,
            /// The settings, with what they shall be.
            settings: BTreeMap<String, String>,
        } as "servers_configured" => &settings::ServersConfigured { servers, settings },
        /// Claims ask for more, and have it.
        ClaimsGrown {
            /// The release's full name.
            cluster: String,
            /// The claims, with what each shall have.
            claims: Vec<GrownClaim>,
        } as "claims_grown" => &volumes::ClaimsGrown { cluster, claims },
        /// A StatefulSet that asks for volumes of another size is gone; its pods go on.
        RoomMade {
            /// The release's full name.
            cluster: String,
            /// The name of the StatefulSet.
            stateful_set: String,
            /// How many mebibytes each claim of the new one asks for.
            mebibytes: u64,
        } as format!("room_made/{stateful_set}")
            => &volumes::RoomMade { cluster, stateful_set, mebibytes: *mebibytes },
        /// StatefulSets are changed in a way that Helm cannot.
        WorkloadsAdjusted {
            /// The release's full name.
            cluster: String,
            /// The change.
            adjustment: Adjustment,
        } as adjustment.name() => &workloads::WorkloadsAdjusted { cluster, adjustment },
        /// No Pending or crash-looping pod is on an outdated template.
        PodsReplaced {
            /// The pods of the release.
            fleet: Fleet,
        } as "pods_replaced" => fleet,
        /// Servers that lost their volume are members again, and their old node IDs are forgotten.
        MembersRepaired {
            /// The shards of the cluster.
            shards: Vec<Shard>,
            /// Whether slots without a surviving copy are assigned again, empty.
            discards_lost_slots: bool,
        } as "members_repaired"
            => &membership::MembersRepaired { shards, discards_lost_slots: *discards_lost_slots },
        /// New servers have the ACL users and functions of the others.
        DefinitionsCopied {
            /// The shards.
            shards: Vec<Shard>,
            /// Whether they form a cluster.
            is_cluster: bool,
        } as "definitions_copied"
            => &definitions::DefinitionsCopied { shards, is_cluster: *is_cluster },
        /// The servers are a standby of another release, or have been promoted.
        RoleChanged {
            /// The release and its desired role.
            site: Site,
        } as "role_changed" => &role::RoleChanged(site),
        /// No zone has half of the masters.
        MastersSpread {
            /// The release's full name.
            cluster: String,
            /// The shards of the cluster.
            shards: Vec<Shard>,
        } as "masters_spread" => &master_zones::MastersSpread { cluster, shards },
        /// All servers agree on who has which slots, and serve them.
        ClusterServing {
            /// The shards of the cluster.
            shards: Vec<Shard>,
        } as "cluster_serving" => &formation::ClusterServing(shards),
        /// The source of a takeover accepts no writes, and the standby has all of its data.
        SourceFenced {
            /// The standby and its source.
            takeover: Takeover,
        } as "source_fenced" => &takeover::SourceFenced(takeover),
        /// The standby has replaced its source.
        StandbyPromoted {
            /// The standby and its source.
            takeover: Takeover,
        } as "standby_promoted" => &takeover::StandbyPromoted(takeover),
    }
}

impl Step for RedisStep {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn name(&self) -> String {
        self.listed_name()
    }

    fn limits(&self) -> Limits {
        self.dispatch(|step| step.limits())
    }

    fn observe(&self, direction: Direction, seen: &Observation) -> Vec<Query> {
        self.dispatch(|step| {
            let mut wanted = step.queries(seen);
            wanted.extend(ask_nodes(step.shards()));
            if step.rejoins() {
                wanted.extend(membership::queries(step.shards(), View::new(seen)));
            }
            if direction == Direction::Undoing {
                wanted.extend(step.undo_queries());
            }
            seen.unasked(wanted)
        })
    }

    fn assess(&self, direction: Direction, seen: &Observation) -> Verdict<Command> {
        let view = View::new(seen);
        self.dispatch(|step| {
            if step.rejoins()
                && let Ok(landscape) = view.landscape(step.shards())
                && let Some(act @ Verdict::Act { .. }) = membership::rejoin(&landscape, false, view)
            {
                return Ok(act);
            }
            match direction {
                Direction::Doing => step.assess(seen),
                Direction::Undoing => step.undo(seen),
            }
        })
        .unwrap_or_else(|Pending(why)| wait(why))
    }

    fn relief(&self, seen: &Observation) -> Vec<Command> {
        self.dispatch(|step| step.relief(seen))
    }

    fn undoable(&self) -> bool {
        self.dispatch(|step| step.undoable())
    }

    /// Every operation plans from what the servers report, and `repair_members` and `repair_slots` finish what any step leaves half done.
    fn severable(&self) -> bool {
        true
    }
}
