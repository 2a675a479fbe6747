//! The steps. Each is one type that implements `StepBehavior`, with one entry in the list below.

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
mod serving;
pub(crate) mod settings;
mod takeover;
mod volumes;
pub(crate) mod workloads;

use std::collections::BTreeMap;

use midships_client_kubernetes::growth::DesiredClaimSize;
use midships_engine::step::{Direction, Limits, Step, Verdict};
use midships_operations_workloads::steps;
use midships_operations_workloads::verdict::wait;
use serde::{Deserialize, Serialize};

use self::condition::{PendingReason, StepBehavior};
use self::dead_pods::ReleasePods;
use self::leaving::SentinelScaleIn;
use self::migration::{MigrateSlotsStep, SlotGoal};
use self::passwords::RotationTargets;
use self::restart::Renewal;
use self::workloads::StatefulSetChange;
use crate::announcement::AnnouncedAddress;
use crate::cluster_standby::step::RoleChangeStep;
use crate::desired::{ProvidedPasswords, Server, Shard, Watch};
use crate::flushing::FsyncPolicies;
pub use crate::query::Observation;
pub use crate::shard_slots::ShardSlots;
use crate::standby::{ReplicationSite, TakeoverMigration};
use crate::view::{ObservationReader, ask_nodes};
use crate::vocabulary::{Answer, Command, Query};

steps! {
    /// One step of a Redis operation: a state to reach, with the parameters that the journal stores
    /// for it.
    #[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "condition", rename_all = "snake_case")]
    pub enum RedisStep {
        /// The previously unassigned slots are owned by masters.
        SlotsAssigned {
            /// The shards of the cluster.
            shards: Vec<Shard>,
            /// The unassigned slots, grouped by their new shard.
            slots: Vec<ShardSlots>,
        } as "slots_assigned" => &formation::AssignSlotsStep { shards, slots },
        /// Slots are owned by their planned shards.
        SlotsPlaced {
            /// The shards of the cluster, including those being removed.
            shards: Vec<Shard>,
            /// The slot owners when the plan was made.
            before: Vec<ShardSlots>,
            /// The desired slot owners.
            after: Vec<ShardSlots>,
            /// The `appendfsync` override during the migration, if the servers use an AOF.
            flushing: Option<FsyncPolicies>,
        } as "slots_placed"
            => &MigrateSlotsStep { shards, flushing: *flushing, goal: SlotGoal::Placed(before, after) },
        /// The shards being removed own no slots. This cannot be undone: a master that loses its
        /// last slot becomes a replica of the new owner, and so do its replicas.
        ShardsEmptied {
            /// The shards of the cluster, including those being removed.
            shards: Vec<Shard>,
            /// The slot owners before this step.
            before: Vec<ShardSlots>,
            /// The desired slot owners.
            after: Vec<ShardSlots>,
            /// The `appendfsync` override during the migration, if the servers use an AOF.
            flushing: Option<FsyncPolicies>,
        } as "shards_emptied"
            => &MigrateSlotsStep { shards, flushing: *flushing, goal: SlotGoal::Emptied(before, after) },
        /// No slot is open, and no master has keys in a slot that it does not own.
        SlotsRepaired {
            /// The shards of the cluster, including those being removed.
            shards: Vec<Shard>,
            /// The `appendfsync` override during the migration, if the servers use an AOF.
            flushing: Option<FsyncPolicies>,
        } as "slots_repaired" => &MigrateSlotsStep { shards, flushing: *flushing, goal: SlotGoal::Repaired },
        /// The remaining servers have forgotten the removed ones (`CLUSTER FORGET`).
        NodesForgotten {
            /// The remaining servers, by shard.
            staying: Vec<Shard>,
            /// The servers being removed, by shard.
            leaving: Vec<Shard>,
        } as "nodes_forgotten" => &formation::ClusterForgetStep { staying, leaving },
        /// No server being removed is a master, and the remaining replicas are in sync.
        MastersStay {
            /// The remaining shards, including their servers that are being removed.
            shards: Vec<Shard>,
            /// The same shards with only the remaining servers.
            staying: Vec<Shard>,
        } as "masters_stay" => &handing_over::ScaleInSwitchoverStep { shards, staying },
        /// All servers know each other.
        NodesMet {
            /// The shards of the cluster.
            shards: Vec<Shard>,
        } as "nodes_met" => &formation::ClusterMeetStep(shards),
        /// Every server that is not its shard's master replicates from that master.
        ReplicasAttached {
            /// The shards of the cluster.
            shards: Vec<Shard>,
        } as "replicas_attached" => &formation::AttachReplicasStep(shards),
        /// A cluster server is on the current revision, ready, and in sync with its master.
        NodeRestarted {
            /// The shards of the cluster.
            shards: Vec<Shard>,
            /// The server and its pod.
            renewal: Renewal,
        } as format!("node_restarted/{}", renewal.server.pod)
            => &restart::RestartClusterNodeStep { shards, renewal },
        /// A server outside a cluster is on the current revision, ready, and in sync with its
        /// master.
        ServerRestarted {
            /// All servers of the release.
            servers: Vec<Server>,
            /// The Sentinels, if the release has any.
            watch: Option<Watch>,
            /// The server and its pod.
            renewal: Renewal,
        } as format!("server_restarted/{}", renewal.server.pod)
            => &renewal::RestartServerStep { servers, watch: watch.as_ref(), renewal },
        /// A Sentinel is on the current revision, has a quorum, and knows all replicas.
        SentinelRestarted {
            /// All Sentinels of the release.
            watch: Watch,
            /// The number of replicas that the Sentinel must know.
            replicas: usize,
            /// The Sentinel and its pod.
            renewal: Renewal,
        } as format!("sentinel_restarted/{}", renewal.server.pod)
            => &renewal::RestartSentinelStep { watch, replicas: *replicas, renewal },
        /// The master of a Sentinel release is not being removed, and writes require no more
        /// replicas than will remain.
        WatchedMasterStays {
            /// The removed and the remaining servers.
            set: SentinelScaleIn,
        } as "watched_master_stays" => set,
        /// Running servers and Sentinels accept exactly the passwords in the Secret.
        PasswordsRotated {
            /// The servers and Sentinels whose passwords are changed.
            #[serde(flatten)]
            everybody: RotationTargets,
            /// The passwords that the Secret provides.
            shown: ProvidedPasswords,
        } as "passwords_rotated" => &passwords::RotatePasswordsStep { everybody, shown: *shown },
        /// A cluster server announces a new address, and all other servers are connected to it
        /// there.
        AddressAnnounced {
            /// The shards of the cluster.
            shards: Vec<Shard>,
            /// The server whose address changes.
            server: Server,
            /// Its address when the plan was made, which an undo restores.
            before: AnnouncedAddress,
            /// The address to announce.
            after: AnnouncedAddress,
        } as format!("address_announced/{}", server.pod)
            => &addresses::AnnounceAddressStep { shards, server, before, after },
        /// Running servers have the desired values of settings that need no restart.
        ServersConfigured {
            /// The servers to configure.
            servers: Vec<Server>,
            /// The desired value of each setting.
            settings: BTreeMap<String, String>,
        } as "servers_configured" => &settings::ConfigureServersStep { servers, settings },
        /// PVCs have been expanded.
        ClaimsGrown {
            /// The release's full name.
            cluster: String,
            /// The PVCs with their desired sizes.
            claims: Vec<DesiredClaimSize>,
        } as "claims_grown" => &volumes::ExpandPvcsStep { cluster, claims },
        /// A StatefulSet with an outdated volume size is deleted, orphaning its pods.
        RoomMade {
            /// The release's full name.
            cluster: String,
            /// The name of the StatefulSet.
            stateful_set: String,
            /// The PVC size of the new StatefulSet, in MiB.
            mebibytes: u64,
        } as format!("room_made/{stateful_set}")
            => &volumes::OrphanPodsStep { cluster, stateful_set, mebibytes: *mebibytes },
        /// StatefulSets are changed in a way that Helm cannot.
        WorkloadsAdjusted {
            /// The release's full name.
            cluster: String,
            /// The change to make.
            adjustment: StatefulSetChange,
        } as adjustment.name() => &workloads::ChangeStatefulSetsStep { cluster, adjustment },
        /// No Pending or crash-looping pod is on an outdated template.
        PodsReplaced {
            /// The pods of the release.
            fleet: ReleasePods,
        } as "pods_replaced" => fleet,
        /// Servers that lost their volume are members again, and their old node IDs are forgotten.
        MembersRepaired {
            /// The shards of the cluster.
            shards: Vec<Shard>,
            /// Whether slots without a surviving copy are assigned again, empty.
            discards_lost_slots: bool,
        } as "members_repaired"
            => &membership::RepairMembershipStep { shards, discards_lost_slots: *discards_lost_slots },
        /// New servers have the ACL users and functions of the others.
        DefinitionsCopied {
            /// The shards whose servers are compared.
            shards: Vec<Shard>,
            /// Whether the shards form a Redis Cluster.
            is_cluster: bool,
        } as "definitions_copied"
            => &definitions::CopyUsersAndFunctionsStep { shards, is_cluster: *is_cluster },
        /// The servers are a standby of another release, or have been promoted.
        RoleChanged {
            /// The release and its desired role.
            site: ReplicationSite,
        } as "role_changed" => &role::ChangeSiteRoleStep(site),
        /// No zone, or no node, has half of the masters.
        MastersSpread {
            /// What must not have half of them.
            #[serde(default)]
            domain: master_zones::FailureDomain,
            /// The release's full name.
            cluster: String,
            /// The shards of the cluster.
            shards: Vec<Shard>,
        } as "masters_spread" => &master_zones::SpreadMastersStep { domain: *domain, cluster, shards },
        /// All servers agree on slot ownership and report a healthy cluster.
        ClusterServing {
            /// The shards of the cluster.
            shards: Vec<Shard>,
        } as "cluster_serving" => &formation::AwaitHealthyClusterStep(shards),
        /// The external master that is being taken over accepts no writes, and the standby has all
        /// of its data.
        SourceFenced {
            /// The standby release and the external master that it replaces.
            takeover: TakeoverMigration,
        } as "source_fenced" => &takeover::BlockSourceWritesStep(takeover),
        /// The standby has been promoted in place of the external master that it replicated from.
        StandbyPromoted {
            /// The standby release and the external master that it replaces.
            takeover: TakeoverMigration,
        } as "standby_promoted" => &takeover::PromoteStandbyStep(takeover),
        /// A step of the promotion or demotion of a Redis Cluster site. It has its own `condition`.
        #[serde(untagged)]
        SiteChanged {
            /// The site and its goal.
            #[serde(flatten)]
            step: RoleChangeStep,
        } as step.name() => step,
    }
}

impl From<RoleChangeStep> for RedisStep {
    fn from(step: RoleChangeStep) -> Self {
        Self::SiteChanged { step }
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
                wanted.extend(membership::queries(
                    step.shards(),
                    ObservationReader::new(seen),
                ));
            }
            if direction == Direction::Undoing {
                wanted.extend(step.undo_queries());
            }
            seen.unasked(wanted)
        })
    }

    fn assess(&self, direction: Direction, seen: &Observation) -> Verdict<Command> {
        let view = ObservationReader::new(seen);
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
        .unwrap_or_else(|PendingReason(why)| wait(why))
    }

    fn relief(&self, seen: &Observation) -> Vec<Command> {
        self.dispatch(|step| step.relief(seen))
    }

    fn undoable(&self) -> bool {
        self.dispatch(|step| step.undoable())
    }

    /// Any step is safe to abandon. Every operation plans from what the servers report, and
    /// `repair_members` and `repair_slots` finish what a step leaves half done.
    fn severable(&self) -> bool {
        true
    }
}
