//! Everything that a stage can read or change outside its process.

use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Event, PersistentVolumeClaim, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use midships_client_kubernetes::client::NamespacedResource;
use midships_client_kubernetes::diagnosis::PodStartProblem;
use midships_client_kubernetes::exec::Output;
use midships_client_kubernetes::growth::ClaimExpansionRequest;
use midships_client_kubernetes::inventory::zones::PodZones;
use midships_client_kubernetes::nodes::StrandedPod;
use midships_client_kubernetes::{ApplyMode, Error, Reason};
use midships_engine::remedy::RemedyContext;
use midships_engine::step::{Moment, PlanningOutcome};
use midships_engine::world::{CommandFault, StoreFault, StoredJournal};
use midships_operations_guards::{GuardOperation, ReleaseObjectSnapshot, SnapshotQuery};
use midships_operations_members::{MemberOperation, MemberStep, ReplicationGroup};
use serde_json::{Value, json};

use crate::engine::execution::PhaseExecution;
use crate::engine::members::{ReplicaGroupClient, SwitchoverAndRebuildAdapter};
use crate::engine::succession::JobRank;
use crate::engine::tenure::LeaseOwnership;
use crate::families::registration::Release;
use crate::input::arguments::{Phase, RequestedAction};
use crate::input::desired::DesiredFile;
use crate::output::failure::Failure;

/// The Kubernetes API, in the namespace of one release and with the permissions of its Job.
pub(crate) trait Kubernetes {
    /// The object with this name, if it exists.
    fn get<K: NamespacedResource>(&self, name: &str) -> Result<Option<K>, Error>;

    /// Lists the objects that match a label selector, mapped and filtered by `convert`.
    fn list_with<K: NamespacedResource, T>(
        &self,
        labels: &str,
        convert: impl Fn(K) -> Option<T>,
    ) -> Result<Vec<T>, Error>;

    /// The objects that match a label selector.
    fn list<K: NamespacedResource>(&self, labels: &str) -> Result<Vec<K>, Error> {
        self.list_with(labels, Some)
    }

    /// Creates or updates an object with server-side apply.
    fn apply<K: NamespacedResource>(&self, object: Value, mode: ApplyMode) -> Result<K, Error>;

    /// Sends a strategic merge patch, if the object exists.
    fn patch<K: NamespacedResource>(&self, name: &str, patch: Value) -> Result<(), Error>;

    /// Deletes one of the hook's own objects, if it exists. Only operations delete servers and their volumes.
    fn delete<K: NamespacedResource>(&self, name: &str) -> Result<(), Error>;

    /// Requests a larger volume.
    fn expand(&self, claim: &ClaimExpansionRequest) -> Result<(), CommandFault>;

    /// Runs a program in a container.
    fn exec(&self, pod: &str, container: &str, command: &[String]) -> Result<Output, Error>;

    /// The Events of the object with this UID.
    fn events(&self, uid: &str) -> Result<Vec<Event>, Error>;

    /// Creates an Event for each message. A failure is only logged.
    fn publish(&self, reason: Reason, messages: &[String]);

    /// Reads the release's Kubernetes objects that `scope` selects.
    fn snapshot(&self, scope: &SnapshotQuery) -> Result<ReleaseObjectSnapshot, Error>;

    /// Fills in the members of these groups from their pods and PVCs.
    fn describe_members(&self, groups: &mut [ReplicationGroup]) -> Result<(), Error>;

    /// Why the release's pods do not start.
    fn diagnose(&self) -> Vec<PodStartProblem>;

    /// The zones of the release's pods.
    fn zones(&self) -> Result<PodZones, Error>;

    /// The pods whose local volumes are on a node that is down.
    fn stranded(
        &self,
        pods: &[Pod],
        claims: &[PersistentVolumeClaim],
    ) -> Result<Vec<StrandedPod>, Error>;

    /// A section of the release's journal.
    fn journal(&self, section: &'static str) -> Result<StoredJournal, StoreFault>;
}

/// The part of a strategic merge patch that replaces all owners.
pub(crate) fn replacing_owners(owners: &[OwnerReference]) -> Value {
    let items = owners
        .iter()
        .map(|owner| json!(owner))
        .chain([json!({"$patch": "replace"})]);
    if owners.is_empty() {
        Value::Null
    } else {
        items.collect()
    }
}

/// A slow query about a pod's data, whose result the [`ReplicaGroupClient`] keep for later observations.
#[derive(Clone, Copy, Debug)]
pub(crate) enum DataInspection<'a> {
    /// Compares the logs in this pod's group with [`ReplicaGroupClient::compare`].
    Log(&'a str),
    /// Searches for data that only this pod has with [`ReplicaGroupClient::inspect`].
    SoleData(&'a str),
    /// Compares the state outside the log with [`ReplicaGroupClient::compare_state`].
    State { pod: &'a str, is_leaving: bool },
}

/// The surroundings of one Job: Kubernetes, its process, the release's lease, and the servers.
pub(crate) trait Environment: Kubernetes {
    /// The current time, from a monotonic clock.
    fn now(&self) -> Moment;

    /// [`Self::now`] as a timestamp.
    fn time(&self) -> Timestamp {
        Timestamp::from_millisecond(self.now().cast_signed()).unwrap_or(Timestamp::MAX)
    }

    /// The time since `start`.
    fn elapsed(&self, start: Moment) -> Duration {
        Duration::from_millis(self.now().saturating_sub(start))
    }

    /// Blocks for `duration`.
    fn pause(&self, duration: Duration);

    /// Writes a line to the Job's log.
    fn log(&self, text: &str);

    /// The name of the Job, which its retries share.
    fn job_name(&self) -> String;

    /// A name that no other process has.
    fn identity(&self) -> String;

    /// Whether the chart was rendered without a cluster, as by Argo CD.
    fn is_offline(&self) -> bool;

    /// Sets the deployment tool, such as Helm or Argo CD, for which later error messages suggest
    /// their fixes.
    fn set_deployment(&self, deployment: RemedyContext);

    /// Waits for the lease if the run needs it, and returns this Job's rank among the release's
    /// Jobs.
    fn take_turn(
        &self,
        phase: Phase,
        requested: &RequestedAction,
    ) -> Result<Option<JobRank>, Failure>;

    /// Updates this Job's rank after more is known about the release.
    fn set_succession(&self, succession: Option<JobRank>);

    /// Whether a Job that outranks this one is unfinished.
    fn has_successor(&self, succession: &JobRank) -> Result<bool, Error>;

    /// Whether the run holds the lease. `None` if the lease does not exist.
    fn hold(&self) -> Option<LeaseOwnership>;

    /// An extra key of the lease, unless it is empty.
    fn mark(&self, key: &str) -> Option<String>;

    /// Sets an extra key of the lease, if the run holds the lease.
    fn set_mark(&self, key: &str, value: &str);

    /// Like [`Self::set_mark`], but also writes while the lease is free.
    fn leave_mark(&self, key: &str, value: &str);

    /// Validates the values, and returns the family's access to their servers.
    fn release(&self, file: &DesiredFile) -> Result<Box<dyn Release>, Failure>;

    /// Waits briefly until the network policies let this pod reach these addresses.
    fn await_network(&self, addresses: &[String]);

    /// Creates the execution settings for a phase, with all release-specific settings off.
    fn execution(&self, phase: Phase) -> PhaseExecution<'_>;

    /// Runs a guard, which is an operation that protects the release's Kubernetes objects. It uses
    /// the journal and the lease that have the name prefix `store`.
    fn run_guard(
        &self,
        guard: &GuardOperation<'_>,
        store: &str,
        execution: &PhaseExecution<'_>,
    ) -> Result<(), Failure>;

    /// Runs a switchover, a rebuild or a write stop.
    fn run_members(
        &self,
        members: SwitchoverAndRebuildAdapter,
        operation: &MemberOperation,
        execution: &PhaseExecution<'_>,
    ) -> Result<(), Failure>;

    /// Plans a switchover, a rebuild or a write stop, without taking the lease or changing
    /// anything.
    fn plan_members(
        &self,
        members: SwitchoverAndRebuildAdapter,
        operation: &MemberOperation,
    ) -> Result<PlanningOutcome<MemberStep>, Failure>;

    /// Queries the state of the groups with these names. Servers that do not respond stay unknown.
    fn observe_members(
        &self,
        members: SwitchoverAndRebuildAdapter,
        groups: &[String],
    ) -> Result<Vec<ReplicationGroup>, Failure>;

    /// Runs these slow inspections of the pods' data, in order.
    fn examine(
        &self,
        servers: &dyn ReplicaGroupClient,
        all: &[DataInspection<'_>],
    ) -> Result<(), Error>;

    /// Keeps an upgrade that turns on `restore` from locking out the clients of a running release.
    fn keep_open(&self, file: &DesiredFile) -> Result<(), Failure>;

    /// Lets clients connect again after an upgrade has turned off an unfinished restore.
    fn abandon_restore(&self, file: &DesiredFile) -> Result<(), Failure>;
}
