//! Connects the guards, which are the operations that protect a release's Kubernetes objects, to
//! the API server: reads those objects, and performs the guards' commands.

use std::collections::BTreeSet;
use std::sync::Arc;

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod, Service};
use midships_client_kubernetes::client::NamespacedResource;
use midships_client_kubernetes::inventory::WorkloadChange;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_client_kubernetes::{self as kubernetes, Client, Error, ResourceApi};
use midships_engine::step::RequestFailure;
use midships_engine::world::CommandFault;
use midships_operations_guards::objects::{ObjectMetadataAccess, REVISION, reference};
use midships_operations_guards::steps::{Command, ObjectKind, RESIZE_REFUSED, TargetObject};
use midships_operations_guards::{ReleaseObjectSnapshot, SnapshotQuery};
use serde_json::{Value, json};

use crate::engine::adapter::Adapter;
use crate::output::log;
use crate::run::environment::replacing_owners;

/// Reads the release's Kubernetes objects that `scope` selects.
pub(crate) async fn read(
    client: &Client,
    scope: &SnapshotQuery,
) -> Result<ReleaseObjectSnapshot, Error> {
    let (selector, mut live) = (
        format!("{CLUSTER_LABEL}={}", scope.cluster),
        ReleaseObjectSnapshot::default(),
    );
    live.sets = client.list(&selector).await?;
    live.pods = client.list(&format!("{selector},{REVISION}")).await?;
    live.claims = client.list(&selector).await?;
    if scope.has_services {
        live.services = client.list(&selector).await?;
        live.services.retain(midships_operations_guards::is_guarded);
    }
    let revisions: BTreeSet<_> = live
        .outdated()
        .flat_map(|(_, pod, next)| [pod.label(REVISION), next])
        .collect();
    if scope.has_revisions && !revisions.is_empty() {
        let template = |revision: ControllerRevision| {
            let name = revisions.get(revision.name())?;
            Some((
                (*name).to_owned(),
                serde_json::from_value(revision.data?.0["spec"]["template"].take()).ok()?,
            ))
        };
        live.templates = client
            .list_with(&selector, template)
            .await?
            .into_iter()
            .collect();
    }
    if let Some((service, map)) = &scope.owners {
        let owners = client
            .get::<Service>(service)
            .await?
            .zip(client.get::<ConfigMap>(map).await?);
        live.owners.extend(
            owners
                .iter()
                .flat_map(|(service, map)| [reference(service), reference(map)]),
        );
    }
    for job in &scope.jobs {
        live.jobs.extend(client.get(job).await?);
    }
    if let Some(name) = &scope.old_scripts {
        live.old_scripts = client.get(name).await?;
    }
    if live.old_scripts.is_some() {
        live.other_pods = client.list(&selector).await?;
        live.other_pods.retain(|pod| pod.label(REVISION).is_empty());
    }
    Ok(live)
}

/// The objects of a kind as JSON, to treat several kinds alike.
fn json<K: NamespacedResource>(client: &Client) -> ResourceApi<'_, Value> {
    client.resources::<K>().cast()
}

/// Resizes a pod in place, or annotates it for a restart if Kubernetes refuses. That happens before
/// version 1.33, if the `QoS` class changes, or if a quota is exceeded.
async fn resize(client: &Client, target: &TargetObject) -> Result<(), Error> {
    let containers: Vec<_> = target
        .resources
        .iter()
        .map(|(name, resources)| json!({"name": name, "resources": resources}))
        .collect();
    let pods = || client.resources::<Pod>();
    match pods()
        .patch_subresource(
            &target.name,
            "resize",
            json!({"metadata": {"uid": target.uid}, "spec": {"containers": containers}}),
        )
        .await
    {
        Err(
            error @ Error::Refused {
                code: 400 | 403..=405 | 422,
                ..
            },
        ) => {
            log::note(&format!(
                "pod {} cannot be resized in place, so it is restarted: {error}",
                target.name
            ));
            pods().patch_existing(&target.name, json!({"metadata": {"uid": target.uid, "annotations": {RESIZE_REFUSED: target.labels.get(REVISION)}}})).await
        }
        resized => resized,
    }
}

/// Runs the Kubernetes queries and commands of the guards, which are the operations that protect a
/// release's objects.
pub(crate) struct GuardKubernetesClient;

impl Adapter for GuardKubernetesClient {
    type Query = SnapshotQuery;
    type Answer = Arc<ReleaseObjectSnapshot>;
    type Command = Command;

    async fn ask(
        &self,
        client: &Client,
        scope: &SnapshotQuery,
    ) -> Result<Arc<ReleaseObjectSnapshot>, RequestFailure> {
        read(client, scope)
            .await
            .map(Arc::new)
            .map_err(|error| error.unanswered())
    }

    async fn perform(&self, client: &Client, command: &Command) -> Result<(), CommandFault> {
        let objects = |kind| match kind {
            ObjectKind::StatefulSet => json::<StatefulSet>(client),
            ObjectKind::Pod => json::<Pod>(client),
            ObjectKind::Claim => json::<PersistentVolumeClaim>(client),
            ObjectKind::Service => json::<Service>(client),
            ObjectKind::Job => json::<Job>(client),
            ObjectKind::ConfigMap => json::<ConfigMap>(client),
        };
        let written = match command {
            Command::DeleteClaim(claim) => {
                return client
                    .change(&WorkloadChange::DeleteClaim(claim.clone()))
                    .await;
            }
            Command::Orphan(set) => {
                return client
                    .perform(&kubernetes::Command::OrphanPods {
                        name: set.name.clone(),
                        uid: set.uid.clone(),
                    })
                    .await;
            }
            Command::Delete(target) => {
                objects(target.kind)
                    .delete_by_uid(&target.name, Some(&target.uid))
                    .await
            }
            Command::Resize(target) => resize(client, target).await,
            Command::Edit(target) => {
                let mut metadata = json!({"uid": target.uid, "labels": target.labels, "annotations": target.annotations});
                for key in &target.removed_labels {
                    metadata["labels"][key] = Value::Null;
                }
                if let Some(owners) = &target.owners {
                    metadata["ownerReferences"] = replacing_owners(owners);
                }
                objects(target.kind)
                    .patch_existing(&target.name, json!({"metadata": metadata}))
                    .await
            }
        };
        written.map_err(|error| error.command_fault())
    }
}
