//! The steps. Each is one type that implements `StepBehavior`, with one entry in the list below.

pub(crate) mod addition;
mod broker_restart;
mod cleanup;
pub(crate) mod condition;
mod declaration;
mod forgetting;
pub mod key_values;
mod lists;
mod name_server_restart;
pub(crate) mod order_serving;
mod placement;
mod pod_renewal;
pub mod registration;
mod removal;
pub(crate) mod reopening;
mod settings;
pub mod transfer;
mod turning;
mod verdicts;
mod volumes;

use midships_client_kubernetes::growth::DesiredClaimSize;
use midships_client_kubernetes::pinning::NodePinningPolicy;
use midships_engine::step::{Direction, Limits, RequestFailure, Step, Verdict};
use midships_operations_workloads::steps;
use midships_operations_workloads::verdict::wait;
use serde::{Deserialize, Serialize};

use self::condition::StepBehavior;
use crate::desired::{Broker, DesiredRelease};
pub use crate::losses::ScaleInSafeguards;
use crate::query::Observation;
pub use crate::restart_targets::{NameServerRestart, ServerKind, UnresponsivePod};
pub use crate::scene::PlanContext;
use crate::view::ObservationReader;
use crate::vocabulary::{Answer, Command, Query};
pub use addition::{ScaleOutCopy, ScaleOutStepKind};
pub use broker_restart::RestartReason;
pub use cleanup::ObjectCleanup;
pub use declaration::TopicAndGroupDeclarations;
pub use forgetting::DeletedBrokers;
pub use lists::BrokerNameServers;
pub use removal::{BrokerRemoval, ScaleInStepKind, ShortenedOrderEntry};
pub use settings::BrokerSettingsChange;
pub use transfer::{TopicTransferPlan, TransferStepKind};

steps! {
    /// A step of an operation.
    #[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "step", rename_all = "snake_case", deny_unknown_fields)]
    pub enum RocketmqStep {
        /// The targets have the key-value configuration that the sources agree on. This release's
        /// name servers have no other keys; foreign ones keep their own.
        KeyValuesCopied {
            /// The namespaces of the configuration.
            namespaces: Vec<String>,
            /// The name servers that were in use before.
            sources: Vec<String>,
            /// This release's new name servers.
            targets: Vec<String>,
            /// The newly used name servers that this release does not own.
            foreign_targets: Vec<String>,
        } as "key_values_copied"
            => &key_values::CopyKeyValuesStep { namespaces, sources, targets, foreign_targets },
        /// Every broker that can reload its name server list is set to the new one.
        BrokersTold {
            /// The list, joined by `;`.
            list: String,
            /// The brokers, each with its previous list.
            brokers: Vec<BrokerNameServers>,
        } as "brokers_told" => &lists::SetNameServerListStep { list, brokers },
        /// Every name server lists every broker under its address, and every topic of every master.
        BrokersRegistered {
            /// The context that the plan's steps share.
            scene: PlanContext,
        } as "brokers_registered" => &registration::AwaitBrokerRegistrationStep(scene),
        /// Every broker has had time to reload its list, so that it no longer registers with a
        /// removed name server.
        BrokersReleased {
            /// The list, joined by `;`.
            list: String,
            /// The brokers whose list was changed.
            brokers: Vec<Broker>,
            /// The longest interval between reloads, plus a margin, in seconds.
            seconds: u64,
        } as "brokers_released" => &lists::AwaitNameServerListReloadStep { list, brokers, seconds: *seconds },
        /// A broker has restarted and is up to date. It has caught up, accepts messages, and is in
        /// the clients' routes.
        BrokerRestarted {
            /// The context that the plan's steps share.
            scene: PlanContext,
            /// The broker's pod.
            pod: String,
            /// The reason for the restart.
            reason: RestartReason,
        } as format!("broker_restarted/{pod}")
            => &broker_restart::RestartBrokerStep { scene, pod, reason: *reason },
        /// A broker being removed from a remaining group is no longer its master. Producers switch
        /// to other groups before the switchover.
        MasterHandedOver {
            /// The context that the plan's steps share.
            scene: PlanContext,
            /// The broker's pod.
            pod: String,
        } as format!("master_handed_over/{pod}")
            => &broker_restart::RestartBrokerStep { scene, pod, reason: RestartReason::Leaves },
        /// The controllers have no record of brokers whose volumes are gone.
        BrokersForgotten {
            /// The brokers to unregister.
            gone: DeletedBrokers,
        } as "brokers_forgotten" => gone,
        /// Running brokers have these values for the settings that need no restart.
        SettingsApplied {
            /// The brokers with their values.
            brokers: Vec<BrokerSettingsChange>,
        } as "settings_applied" => &settings::ApplyBrokerSettingsStep(brokers),
        /// A name server's pod is on the current revision, and lists the same brokers and topics as
        /// the others.
        NameServerRestarted {
            /// The name server to restart, its peers, and the brokers that it must list afterwards.
            renewal: NameServerRestart,
        } as format!("name_server_restarted/{}", renewal.pod)
            => &name_server_restart::RestartNameServerStep(renewal),
        /// One part of the copy to new broker groups is complete.
        GroupsAdded {
            /// The source and the new groups.
            addition: ScaleOutCopy,
            /// The part of the copy to the new broker groups that this step performs.
            part: ScaleOutStepKind,
        } as part.name() => &addition::ScaleOutCopyStep { addition, part },
        /// One part of the preparation for a scale-in is complete.
        GroupsRemoved {
            /// The groups being removed.
            removal: BrokerRemoval,
            /// The part of the removal that this step performs.
            part: ScaleInStepKind,
        } as part.name() => &removal::BrokerRemovalStep { removal, part: *part },
        /// One part of a topic transfer is complete.
        TopicTransferred {
            /// The topic, its source and its target.
            transfer: Box<TopicTransferPlan>,
            /// The part of the transfer that this step performs.
            part: TransferStepKind,
        } as part.name() => &transfer::TopicTransferStep { transfer, part: *part },
        /// The masters of a cancelled scale-in are writable again.
        MastersOpened {
            /// The masters that the scale-in had marked for removal.
            masters: Vec<Broker>,
        } as "masters_opened" => &reopening::CancelScaleInStep(masters),
        /// A pod that did not serve is on the current revision, or has started to serve.
        PodRenewed {
            /// The pod to replace.
            silent: UnresponsivePod,
        } as format!("pod_renewed/{}", silent.pod) => &pod_renewal::RecreatePodStep(silent),
        /// PVCs have been expanded to the desired size.
        ClaimsGrown {
            /// The cluster: the release's full name.
            cluster: String,
            /// The PVCs with their new sizes.
            claims: Vec<DesiredClaimSize>,
        } as "claims_grown" => &volumes::ExpandPvcsStep { cluster, claims },
        /// A StatefulSet with the old volume size is deleted, orphaning its pods, so that Helm can
        /// recreate it.
        RoomMade {
            /// The cluster: the release's full name.
            cluster: String,
            /// The StatefulSet's name.
            stateful_set: String,
            /// The size that its PVCs must have reached, in mebibytes.
            mebibytes: u64,
        } as format!("room_made/{stateful_set}")
            => &volumes::OrphanPodsStep { cluster, stateful_set, mebibytes: *mebibytes },
        /// The pods of a StatefulSet are pinned to the nodes that hold their HostPath data.
        PodsPinned {
            /// The release's full name.
            cluster: String,
            /// The StatefulSet and how it is pinned.
            policy: NodePinningPolicy,
        } as format!("pods_pinned/{}", policy.set) => &placement::PinPodsToNodesStep { cluster, policy },
        /// StatefulSets and PVCs that a failed revision left are cleaned up.
        CleanedUp {
            /// The release's full name.
            cluster: String,
            /// The deletions and annotations to apply.
            cleanups: Vec<ObjectCleanup>,
        } as "cleaned_up" => &cleanup::CleanupStep { cluster, cleanups },
        /// A master that was left read-only accepts writes.
        BrokerReopened {
            /// The read-only master.
            broker: Broker,
        } as format!("broker_reopened/{}", broker.pod) => &reopening::MakeMasterWritableStep(broker),
        /// Every broker group has the declared topics and consumer groups.
        TopicsDeclared {
            /// The declarations, and the brokers that they apply to.
            declaration: Box<TopicAndGroupDeclarations>,
        } as "topics_declared" => declaration.as_ref(),
        /// Name servers include the order configuration in topic routes.
        OrderServed {
            /// The addresses of the name servers to configure.
            name_servers: Vec<String>,
        } as "order_served" => &order_serving::EnableOrderedTopicRoutesStep(name_servers),
    }
}

impl RocketmqStep {
    /// The step that makes these changes, if there are any.
    pub(crate) fn cleaning(desired: &DesiredRelease, cleanups: Vec<ObjectCleanup>) -> Option<Self> {
        (!cleanups.is_empty()).then(|| Self::CleanedUp {
            cluster: desired.full_name.clone(),
            cleanups,
        })
    }
}

impl Step for RocketmqStep {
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
        let undoing = direction == Direction::Undoing;
        seen.unasked(self.dispatch(|step| step.queries(undoing, ObservationReader::new(seen))))
    }

    fn assess(&self, direction: Direction, seen: &Observation) -> Verdict<Command> {
        self.dispatch(|step| match direction {
            Direction::Doing => step.assess(seen),
            Direction::Undoing => step.undo(seen),
        })
        .unwrap_or_else(|RequestFailure { object, why }| wait(format!("{object}: {why}")))
    }

    fn undoable(&self) -> bool {
        self.dispatch(|step| step.undoable())
    }

    fn relief(&self, seen: &Observation) -> Vec<Command> {
        self.dispatch(|step| step.relief(seen))
    }

    fn severable(&self) -> bool {
        self.dispatch(|step| step.severable())
    }
}
