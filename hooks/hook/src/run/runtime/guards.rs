//! Connects the guards to Kubernetes: reads their snapshot, runs their checks, and runs their operations under the lease.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod, Service, ServiceAccount};
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use midships_client_kubernetes::client::Namespaced;
use midships_client_kubernetes::inventory::Change;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_client_kubernetes::{self as kubernetes, Apply, Client, Error, Resources, Store};
use midships_engine::journal::Journal;
use midships_engine::runner;
use midships_engine::step::Unanswered;
use midships_engine::world::CommandFault;
use midships_model::input::INIT_PASSWORD;
use midships_operations_guards::checks::{foreign_services, rename};
use midships_operations_guards::objects::{Object, REVISION, reference};
use midships_operations_guards::steps::{Command, Kind, RESIZE_REFUSED, Target};
use midships_operations_guards::{Guard, Rollout, Scope, Snapshot, Stage};
use serde_json::{Value, json};

use crate::engine::adapter::Adapter;
use crate::engine::execution::Execution;
use crate::engine::world::RealWorld;
use crate::kubernetes::connection::{identity, with_client};
use crate::kubernetes::lookup::GUARD_JOURNAL;
use crate::output::failure::Failure;
use crate::output::log;

const POLL: Duration = Duration::from_millis(250);
const POLLS: u32 = 240;

/// Reads the objects of a scope.
pub async fn read(client: &Client, scope: &Scope) -> Result<Snapshot, Error> {
    let (selector, mut live) = (
        format!("{CLUSTER_LABEL}={}", scope.cluster),
        Snapshot::default(),
    );
    live.sets = client.list(&selector).await?;
    live.pods = client.list(&format!("{selector},{REVISION}")).await?;
    live.claims = client.list(&selector).await?;
    if scope.has_services {
        live.services = client.list(&format!("{selector},midships/group")).await?;
        live.services
            .retain(|service| !service.name().ends_with("-outside"));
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
    Ok(live)
}

/// Reads the objects when a run starts. After an apply, it waits until the revisions of the StatefulSets are known.
pub async fn read_settled(client: &Client, rollout: &Rollout) -> Result<Snapshot, Failure> {
    for _ in 0..POLLS {
        let live = read(client, &rollout.scope()).await?;
        if rollout.applied.is_some() || live.is_observed() {
            return Ok(live);
        }
        tokio::time::sleep(POLL).await;
    }
    Err(Failure::Crash(
        "the StatefulSet controller has not observed the latest change".to_owned(),
    ))
}

/// Refuses the first sync under a new name, or of another chart.
pub async fn check_rename(
    client: &Client,
    rollout: &Rollout,
    live: &Snapshot,
) -> Result<(), Failure> {
    let job = client
        .get(&rollout.object("before"))
        .await?
        .unwrap_or_default();
    if let Some(warning) = rename::check(
        rollout,
        live,
        &job,
        &client.list(&rename::selector(rollout)).await?,
    )? {
        log::note(&format!("WARNING: {warning}"));
    }
    Ok(())
}

/// Refuses an install whose pods another system's Service would select.
pub async fn check_services(client: &Client, rollout: &Rollout) -> Result<(), Failure> {
    for service in client.list("").await? {
        if let Some(selector) = foreign_services::matching(rollout, &service) {
            foreign_services::check(rollout, &service, &selector, &client.list(&selector).await?)?;
        }
    }
    Ok(())
}

/// Helm does not delete hook objects at an uninstall, so they get an owner: the pre-upgrade Job for its own objects, and the journal for
/// the post-install Job, which would otherwise outlive an install that Helm has undone.
pub async fn own_hook_objects(client: &Client, rollout: &Rollout) -> Result<(), Failure> {
    let (name, kinds, owner) = if rollout.applied.is_some() {
        let kinds = [
            json::<ConfigMap>,
            json::<ServiceAccount>,
            json::<Role>,
            json::<RoleBinding>,
        ];
        let job = client.get::<Job>(&rollout.object("before")).await?;
        (
            "before",
            kinds.map(|kind| kind(client)).into(),
            job.as_ref().map(reference),
        )
    } else {
        let journal = client.get::<ConfigMap>(&rollout.object("journal")).await?;
        (
            "after",
            vec![json::<Job>(client)],
            journal.as_ref().map(reference),
        )
    };
    for objects in kinds.into_iter().filter(|_| owner.is_some()) {
        let patch = json!({"metadata": {"ownerReferences": [owner]}});
        if let Err(error) = objects.patch_existing(&rollout.object(name), patch).await {
            log::note(&format!(
                "WARNING: an uninstall may leave this object: {error}"
            ));
        }
    }
    Ok(())
}

/// Revokes the permissions of the Job that has created the password during an install.
pub async fn revoke_password_job(client: &Client, rollout: &Rollout) -> Result<(), Failure> {
    let name = rollout.object(INIT_PASSWORD);
    if rollout.rendering.disabled_jobs.contains(&name) {
        for kind in [json::<RoleBinding>, json::<Role>, json::<ServiceAccount>] {
            kind(client).delete_by_uid(&name, None).await?;
        }
    }
    Ok(())
}

/// The objects of a kind as JSON, to treat several kinds alike.
fn json<K: Namespaced>(client: &Client) -> Resources<'_, Value> {
    client.resources::<K>().cast()
}

/// The part of a strategic merge patch that replaces all owners.
pub fn replacing_owners(owners: &[OwnerReference]) -> Value {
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

/// Runs the operation of a stage. It takes the lease only if an object needs a change, or a killed run has left its plan open.
pub fn run(
    stage: Stage,
    rollout: &Rollout,
    start: &Snapshot,
    execution: &Execution<'_>,
) -> Result<(), Failure> {
    let (namespace, run) = (&rollout.desired.namespace, identity(execution.clock));
    let guard = Guard::new(stage, rollout, start, &run);
    let name = if stage == Stage::Install {
        rollout.object("before")
    } else {
        rollout.desired.full_name.clone()
    };
    let store = |client| Store::new(client, &name).section(GUARD_JOURNAL);
    if stage == Stage::Resize && start.outdated().next().is_none() {
        return Ok(());
    }
    let is_needed = with_client(namespace, async |client| {
        let has_steps = !guard
            .steps(&read(client, &rollout.scope()).await?)
            .is_empty();
        if stage == Stage::Install {
            // Helm creates the release's journal and lease only after this Job, which therefore has its own.
            let owners = client
                .get::<Job>(&name)
                .await?
                .as_ref()
                .map(|job| [reference(job)]);
            for suffix in ["journal", "operations"].into_iter().filter(|_| has_steps) {
                let metadata =
                    json!({"name": format!("{name}-{suffix}"), "ownerReferences": owners});
                let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata});
                client
                    .resources::<ConfigMap>()
                    .apply(map, Apply::Normal)
                    .await?;
            }
            return Ok(has_steps);
        }
        let journal = store(client.clone()).read_journal().await.ok();
        Ok(has_steps
            || journal
                .and_then(|stored| Journal::verify(&stored).ok())
                .is_some_and(|journal| journal.open().is_some()))
    })?;
    if !is_needed {
        return Ok(());
    }
    let world = RealWorld::connect(execution.clock, namespace, store, Guards)?;
    let execution = Execution {
        tenure: execution.tenure.filter(|_| stage != Stage::Install),
        ..*execution
    };
    execution.supervise(world, |world, identity| {
        runner::run(world, &guard, identity)
    })
}

/// Kubernetes refuses a resize before version 1.33, if it changes the `QoS` class, and if it exceeds a quota.
async fn resize(client: &Client, target: &Target) -> Result<(), Error> {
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

struct Guards;

impl Adapter for Guards {
    type Query = Scope;
    type Answer = Arc<Snapshot>;
    type Command = Command;

    async fn ask(&self, client: &Client, scope: &Scope) -> Result<Arc<Snapshot>, Unanswered> {
        read(client, scope)
            .await
            .map(Arc::new)
            .map_err(|error| error.unanswered())
    }

    async fn perform(&self, client: &Client, command: &Command) -> Result<(), CommandFault> {
        let objects = |kind| match kind {
            Kind::StatefulSet => json::<StatefulSet>(client),
            Kind::Pod => json::<Pod>(client),
            Kind::Claim => json::<PersistentVolumeClaim>(client),
            Kind::Service => json::<Service>(client),
            Kind::Job => json::<Job>(client),
        };
        let written = match command {
            Command::DeleteClaim(claim) => {
                return client.change(&Change::DeleteClaim(claim.clone())).await;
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
