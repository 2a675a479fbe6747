//! The steps. Each is one type that implements `Condition`, with one entry in the list below.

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

use midships_client_kubernetes::growth::GrownClaim;
use midships_client_kubernetes::pinning::Policy;
use midships_engine::step::{Direction, Limits, Step, Unanswered, Verdict};
use midships_operations_workloads::steps;
use midships_operations_workloads::verdict::wait;
use serde::{Deserialize, Serialize};

use self::condition::Condition;
use crate::desired::{Broker, Desired};
pub use crate::losses::Safeguards;
use crate::query::Observation;
pub use crate::restart_targets::{NameServerRenewal, Server, Silent};
pub use crate::scene::Scene;
use crate::view::View;
use crate::vocabulary::{Answer, Command, Query};
pub use addition::{Addition, AdditionPart};
pub use broker_restart::Reason;
pub use cleanup::Cleanup;
pub use declaration::Declaration;
pub use forgetting::Gone;
pub use lists::ToldBroker;
pub use removal::{Removal, RemovalPart, ShortenedEntry};
pub use settings::SetBroker;
pub use transfer::{Transfer, TransferPart};

steps! {
    /// A step of an operation.
    #[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "step", rename_all = "snake_case", deny_unknown_fields)]
    pub enum RocketmqStep {
        /// The targets hold the key-value configuration that the sources agree on: in name servers of
        /// this release nothing else, in those of others beside what they have.
        KeyValuesCopied {
            /// The namespaces of the configuration.
            namespaces: Vec<String>,
            /// The name servers that were in use before.
            sources: Vec<String>,
            /// The name servers of this release that are new.
            targets: Vec<String>,
            /// The name servers of others that are new to this release.
            foreign_targets: Vec<String>,
        } as "key_values_copied"
            => &key_values::KeyValuesCopied { namespaces, sources, targets, foreign_targets },
        /// Every broker that takes a new list online is set to it.
        BrokersTold {
            /// The list, joined by `;`.
            list: String,
            /// The brokers.
            brokers: Vec<ToldBroker>,
        } as "brokers_told" => &lists::BrokersTold { list, brokers },
        /// Every name server lists every broker under its address, and every topic of every master.
        BrokersRegistered {
            /// What the plan is about.
            scene: Scene,
        } as "brokers_registered" => &registration::BrokersRegistered(scene),
        /// Every broker has had the time to look at its list again, so that it no longer reports to a
        /// name server that is not in it.
        BrokersReleased {
            /// The list, joined by `;`.
            list: String,
            /// The brokers.
            brokers: Vec<Broker>,
            /// The longest time between two looks, with a margin, in seconds.
            seconds: u64,
        } as "brokers_released" => &lists::BrokersReleased { list, brokers, seconds: *seconds },
        /// A broker is up to date, for which its pod is renewed; it has caught up and takes messages,
        /// and clients know it.
        BrokerRestarted {
            /// What the plan is about.
            scene: Scene,
            /// The broker's pod.
            pod: String,
            /// What makes it out of date.
            reason: Reason,
        } as format!("broker_restarted/{pod}")
            => &broker_restart::BrokerRestarted { scene, pod, reason: *reason },
        /// A broker that leaves a group which stays is not its master; another one is, and clients have turned to other groups
        /// before.
        MasterHandedOver {
            /// What the plan is about.
            scene: Scene,
            /// The broker's pod.
            pod: String,
        } as format!("master_handed_over/{pod}")
            => &broker_restart::BrokerRestarted { scene, pod, reason: Reason::Leaves },
        /// Controllers do not remember brokers that are gone with their volumes.
        BrokersForgotten {
            /// The brokers.
            gone: Gone,
        } as "brokers_forgotten" => gone,
        /// Brokers have these values of what they take while they run.
        SettingsApplied {
            /// The brokers with their values.
            brokers: Vec<SetBroker>,
        } as "settings_applied" => &settings::SettingsApplied(brokers),
        /// A name server's pod is of the template that its StatefulSet has, and it lists what the
        /// others list.
        NameServerRestarted {
            /// The name server and what has to be known for it.
            renewal: NameServerRenewal,
        } as format!("name_server_restarted/{}", renewal.pod)
            => &name_server_restart::NameServerRestarted(renewal),
        /// Groups that are new have, of what another group knows, this part.
        GroupsAdded {
            /// The groups, and the one from which they get it.
            addition: Addition,
            /// The part.
            part: AdditionPart,
        } as part.name() => &addition::GroupsAdded { addition, part },
        /// Groups that leave have, of what has to be before they can, this part.
        GroupsRemoved {
            /// The groups.
            removal: Removal,
            /// The part.
            part: RemovalPart,
        } as part.name() => &removal::GroupsRemoved { removal, part: *part },
        /// A topic that goes from some groups to others has come so far.
        TopicTransferred {
            /// The topic and both sides.
            transfer: Box<Transfer>,
            /// The part.
            part: TransferPart,
        } as part.name() => &transfer::TopicTransferred { transfer, part: *part },
        /// Masters that were to leave and stay take messages.
        MastersOpened {
            /// The masters.
            masters: Vec<Broker>,
        } as "masters_opened" => &reopening::MastersOpened(masters),
        /// A pod that did not serve is of the template that its StatefulSet has, or serves by now.
        PodRenewed {
            /// The pod.
            silent: Silent,
        } as format!("pod_renewed/{}", silent.pod) => &pod_renewal::PodRenewed(silent),
        /// Claims have volumes as large as they shall be.
        ClaimsGrown {
            /// The cluster: the release's full name.
            cluster: String,
            /// The claims.
            claims: Vec<GrownClaim>,
        } as "claims_grown" => &volumes::ClaimsGrown { cluster, claims },
        /// A StatefulSet of another size is gone, so that Helm can make it anew; its pods go on.
        RoomMade {
            /// The cluster: the release's full name.
            cluster: String,
            /// The StatefulSet.
            stateful_set: String,
            /// How many mebibytes its claims have at least.
            mebibytes: u64,
        } as format!("room_made/{stateful_set}")
            => &volumes::RoomMade { cluster, stateful_set, mebibytes: *mebibytes },
        /// The pods of a StatefulSet are pinned to the nodes that hold their HostPath data.
        PodsPinned {
            /// The release's full name.
            cluster: String,
            /// The StatefulSet and how it is pinned.
            policy: Policy,
        } as format!("pods_pinned/{}", policy.set) => &placement::PodsPinned { cluster, policy },
        /// StatefulSets and PVCs that a failed revision left are cleaned up.
        CleanedUp {
            /// The release's full name.
            cluster: String,
            /// The changes.
            cleanups: Vec<Cleanup>,
        } as "cleaned_up" => &cleanup::CleanedUp { cluster, cleanups },
        /// A master that was left read-only accepts writes.
        BrokerReopened {
            /// The master.
            broker: Broker,
        } as format!("broker_reopened/{}", broker.pod) => &reopening::BrokerReopened(broker),
        /// Every broker group has the declared topics and consumer groups.
        TopicsDeclared {
            /// What is declared, and where.
            declaration: Box<Declaration>,
        } as "topics_declared" => declaration.as_ref(),
        /// Name servers include the order configuration in topic routes.
        OrderServed {
            /// Their addresses.
            name_servers: Vec<String>,
        } as "order_served" => &order_serving::OrderServed(name_servers),
    }
}

impl RocketmqStep {
    /// The step that makes these changes, if there are any.
    pub(crate) fn cleaning(desired: &Desired, cleanups: Vec<Cleanup>) -> Option<Self> {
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
        seen.unasked(self.dispatch(|step| step.queries(undoing, View::new(seen))))
    }

    fn assess(&self, direction: Direction, seen: &Observation) -> Verdict<Command> {
        self.dispatch(|step| match direction {
            Direction::Doing => step.assess(seen),
            Direction::Undoing => step.undo(seen),
        })
        .unwrap_or_else(|Unanswered { object, why }| wait(format!("{object}: {why}")))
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
