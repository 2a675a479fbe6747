//! The interface between a product family (Redis, RabbitMQ or RocketMQ) and the step engine: an
//! [`Adapter`] that runs queries and commands on the servers, and the family's operations.

use std::convert::Infallible;
use std::future::Future;

use k8s_openapi::api::core::v1::Pod;
use midships_client_kubernetes::{self as kubernetes, Client};
use midships_engine::runner::PlanningTime;
use midships_engine::step::{Operation, Problem, RequestFailure};
use midships_engine::world::CommandFault;
use midships_risks::deleted_files;

/// Executes the queries and commands of a family's steps. Every command ends within
/// [`midships_client_kubernetes::TIMEOUT`].
pub(crate) trait Adapter {
    /// A read-only request of a step.
    type Query;
    /// The response to a query.
    type Answer;
    /// A change that a step requests.
    type Command;

    /// Runs one query.
    fn ask(
        &self,
        kubernetes: &Client,
        query: &Self::Query,
    ) -> impl Future<Output = Result<Self::Answer, RequestFailure>>;

    /// Performs one command once.
    fn perform(
        &self,
        kubernetes: &Client,
        command: &Self::Command,
    ) -> impl Future<Output = Result<(), CommandFault>>;

    /// The pods that a command evicts or deletes. The hook saves their logs, and before an eviction
    /// it checks that the replacement pod would be admitted.
    fn removed_pods(_command: &Self::Command) -> PodRemoval {
        PodRemoval::NONE
    }

    /// Returns a problem if the command would stop a server that must keep running. An eviction
    /// that also discards the pod's volume is checked separately.
    fn stop_refusal(
        &self,
        _kubernetes: &Client,
        _command: &Self::Command,
    ) -> impl Future<Output = Option<Problem>> {
        async { None }
    }
}

/// Refuses to stop a pod whose server still uses data files that were deleted from its volume.
pub(crate) async fn deleted_files_refusal(client: &Client, name: &str) -> Option<Problem> {
    let pod = server_pod(client, name).await?;
    let risk = deleted_files::stop_risk(client, &pod).await??;
    Some(risk.refusal_of_restart(name))
}

/// Reads a StatefulSet's pod, if it exists and the API server responds.
pub(crate) async fn server_pod(client: &Client, name: &str) -> Option<Pod> {
    let selector = format!("statefulset.kubernetes.io/pod-name={name}");
    client.list::<Pod>(&selector).await.ok()?.pop()
}

/// The pods that one command removes.
pub(crate) enum PodRemoval {
    /// An evicted pod, which its StatefulSet recreates.
    Evicted(String),
    /// Pods that are deleted together with their StatefulSet.
    Deleted(Vec<String>),
}

impl PodRemoval {
    /// The value for a command that removes no pod.
    pub(crate) const NONE: Self = Self::Deleted(Vec::new());

    /// Refuses an eviction while the pod's server still uses data files that were deleted.
    pub(crate) async fn deleted_files_refusal(self, client: &Client) -> Option<Problem> {
        match self {
            Self::Evicted(pod) => deleted_files_refusal(client, &pod).await,
            Self::Deleted(_) => None,
        }
    }

    /// The names of the pods.
    pub(crate) fn pods(&self) -> &[String] {
        match self {
            Self::Evicted(pod) => std::slice::from_ref(pod),
            Self::Deleted(pods) => pods,
        }
    }
}

/// A list of operations, in order.
pub(crate) type Operations<S> = Vec<Box<dyn Operation<Step = S>>>;

/// The operations of one phase.
pub(crate) struct PhaseOperations<S> {
    /// The operations that reconcile the release.
    pub operations: Operations<S>,
    /// The lossless repairs that self-healing runs. Each plans nothing on a healthy release.
    pub repairs: Operations<S>,
    /// Whether the operations are planned in turn, or all before the first one runs.
    pub surveys: PlanningTime,
}

/// An error from a call to a server, which can be converted to the engine's fault types.
pub(crate) trait ServerCallError {
    /// Describes the error, for a message that already starts with the server's address.
    fn after_address(&self, address: &str) -> String;

    /// Whether the server may have executed the request despite the error.
    fn may_have_taken_effect(&self) -> bool;

    /// Converts the error to the failure of a query.
    fn unanswered(&self, address: &str) -> RequestFailure {
        RequestFailure {
            object: address.to_owned(),
            why: self.after_address(address),
        }
    }

    /// Converts the error to the failure of a command: `Declined` only if it cannot have taken
    /// effect.
    fn of_command(&self, address: &str) -> CommandFault {
        let unanswered = self.unanswered(address);
        if self.may_have_taken_effect() {
            CommandFault::Unanswered(unanswered)
        } else {
            CommandFault::Declined(unanswered)
        }
    }
}

impl ServerCallError for midships_client_redis::CallError {
    fn after_address(&self, address: &str) -> String {
        self.after_address(address)
    }

    fn may_have_taken_effect(&self) -> bool {
        self.may_have_taken_effect()
    }
}

impl ServerCallError for midships_client_rocketmq::CallError {
    fn after_address(&self, address: &str) -> String {
        self.after_address(address)
    }

    fn may_have_taken_effect(&self) -> bool {
        self.may_have_taken_effect()
    }
}

/// Evicts a pod that has passed its restart checks, unless its UID has changed since.
pub(crate) async fn evict(client: &Client, name: &str, uid: &str) -> Result<(), CommandFault> {
    let evict = kubernetes::Command::EvictPod {
        name: name.to_owned(),
        uid: uid.to_owned(),
    };
    client.perform(&evict).await
}

/// An [`Adapter`] without queries or commands, for a run that executes no steps and needs only the
/// lease, the journal and Events.
pub(crate) struct NoOpAdapter;

impl Adapter for NoOpAdapter {
    type Query = Infallible;
    type Answer = Infallible;
    type Command = Infallible;

    async fn ask(&self, _: &Client, query: &Infallible) -> Result<Infallible, RequestFailure> {
        match *query {}
    }

    async fn perform(&self, _: &Client, command: &Infallible) -> Result<(), CommandFault> {
        match *command {}
    }
}
