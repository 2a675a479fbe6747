//! A real Job's requests to the Kubernetes API.

use std::cell::OnceCell;
use std::time::Duration;

use k8s_openapi::api::core::v1::{Event, PersistentVolumeClaim, Pod};
use midships_client_kubernetes::client::NamespacedResource;
use midships_client_kubernetes::diagnosis::PodStartProblem;
use midships_client_kubernetes::exec::Output;
use midships_client_kubernetes::growth::ClaimExpansionRequest;
use midships_client_kubernetes::inventory::zones::PodZones;
use midships_client_kubernetes::nodes::StrandedPod;
use midships_client_kubernetes::{ApplyMode, Client, Error, JournalAndLeaseStore, Reason};
use midships_engine::world::{CommandFault, StoreFault, StoredJournal};
use midships_operations_guards::{ReleaseObjectSnapshot, SnapshotQuery};
use midships_operations_members::ReplicationGroup;
use serde_json::Value;

use super::guards;
use crate::engine::members::SwitchoverAndRebuildAdapter;
use crate::engine::reporter::ProgressReporter;
use crate::engine::tenure::LeaseKeeper;
use crate::input::arguments::SecretMounts;
use crate::kubernetes::connection::{identity, runtime};
use crate::output::clock::Clock;
use crate::run::environment::Kubernetes;

const EXEC_TIMEOUT: Duration = Duration::from_mins(5);

/// The [`Kubernetes`] API access and the environment of a real hook Job.
pub(crate) struct JobRuntime {
    pub(super) clock: Clock,
    pub(super) namespace: String,
    pub(super) full_name: String,
    pub(super) access: SecretMounts,
    /// Absent before an install, and for a release without servers.
    pub(super) tenure: OnceCell<LeaseKeeper>,
}

impl JobRuntime {
    /// Opens a new connection, because an operation in between may have left a connection idle for hours.
    pub(super) fn request<T>(
        &self,
        work: impl AsyncFnOnce(&Client) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let runtime = runtime().map_err(|why| Error::Unusable { why })?;
        runtime.block_on(async { work(&Client::connect(Some(&self.namespace)).await?).await })
    }
}

impl Kubernetes for JobRuntime {
    fn get<K: NamespacedResource>(&self, name: &str) -> Result<Option<K>, Error> {
        self.request(async |client| client.get(name).await)
    }

    fn list_with<K: NamespacedResource, T>(
        &self,
        labels: &str,
        convert: impl Fn(K) -> Option<T>,
    ) -> Result<Vec<T>, Error> {
        self.request(async |client| client.list_with(labels, convert).await)
    }

    fn apply<K: NamespacedResource>(&self, object: Value, mode: ApplyMode) -> Result<K, Error> {
        self.request(async |client| client.resources().apply(object, mode).await)
    }

    fn patch<K: NamespacedResource>(&self, name: &str, patch: Value) -> Result<(), Error> {
        self.request(async |client| client.resources::<K>().patch_existing(name, patch).await)
    }

    fn delete<K: NamespacedResource>(&self, name: &str) -> Result<(), Error> {
        self.request(async |client| client.resources::<K>().delete_by_uid(name, None).await)
    }

    fn expand(&self, claim: &ClaimExpansionRequest) -> Result<(), CommandFault> {
        self.request(async |client| Ok(client.perform(&claim.command()).await))
            .map_err(|error| error.command_fault())?
    }

    fn exec(&self, pod: &str, container: &str, command: &[String]) -> Result<Output, Error> {
        self.request(async |client| client.exec(pod, container, command, EXEC_TIMEOUT).await)
    }

    fn events(&self, uid: &str) -> Result<Vec<Event>, Error> {
        self.request(async |client| client.events(uid).await)
    }

    fn publish(&self, reason: Reason, messages: &[String]) {
        // The messages are also in the log, so a failed connection loses nothing.
        let _ = self.request(async |client| {
            let store = JournalAndLeaseStore::new(client.clone(), &self.full_name);
            let reporter = ProgressReporter::new(identity(self.clock), None);
            for text in messages {
                reporter.event(&store, reason, text, self.clock.now()).await;
            }
            Ok(())
        });
    }

    fn snapshot(&self, scope: &SnapshotQuery) -> Result<ReleaseObjectSnapshot, Error> {
        self.request(async |client| guards::read(client, scope).await)
    }

    fn describe_members(&self, groups: &mut [ReplicationGroup]) -> Result<(), Error> {
        self.request(async |client| {
            SwitchoverAndRebuildAdapter::read_objects(client, &self.full_name, groups).await
        })
    }

    fn diagnose(&self) -> Vec<PodStartProblem> {
        self.request(async |client| Ok(client.diagnose(&self.full_name).await))
            .unwrap_or_default()
    }

    fn zones(&self) -> Result<PodZones, Error> {
        self.request(async |client| client.zones(&self.full_name).await)
    }

    fn stranded(
        &self,
        pods: &[Pod],
        claims: &[PersistentVolumeClaim],
    ) -> Result<Vec<StrandedPod>, Error> {
        self.request(async |client| client.stranded(pods, claims).await)
    }

    fn journal(&self, section: &'static str) -> Result<StoredJournal, StoreFault> {
        self.request(async |client| {
            let mut store =
                JournalAndLeaseStore::new(client.clone(), &self.full_name).section(section);
            Ok(store.read_journal().await)
        })
        .map_err(|error| error.store_fault())?
    }
}
