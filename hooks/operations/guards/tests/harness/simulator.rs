//! The objects of one release, with UID and version preconditions, slow deletion and garbage collection.

use std::collections::BTreeSet;
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use midships_engine::simulation::Simulation;
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;
use midships_operations_guards::objects::{ObjectMetadataAccess, REVISION};
use midships_operations_guards::steps::{Command, ObjectKind, RESIZE_REFUSED};
use midships_operations_guards::{ReleaseObjectSnapshot, SnapshotQuery};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// How long a finalizer holds a deleted object.
const FINALIZER_MILLISECONDS: u64 = 1_500;

pub(crate) fn parse<K: DeserializeOwned>(object: Value) -> K {
    serde_json::from_value(object).unwrap()
}

/// An object whose UID is derived from its kind and name.
pub(crate) fn object<K: DeserializeOwned + k8s_openapi::Resource>(
    name: &str,
    mut fields: Value,
) -> K {
    let metadata = &mut fields["metadata"];
    (metadata["name"], metadata["uid"]) = (json!(name), json!(format!("{}/{name}", K::KIND)));
    metadata["resourceVersion"] = json!("1");
    parse(fields)
}

pub(crate) fn owner(kind: &str, name: &str) -> OwnerReference {
    parse(json!({"apiVersion": "v1", "kind": kind, "name": name, "uid": format!("{kind}/{name}")}))
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Cluster {
    pub live: ReleaseObjectSnapshot,
    /// The UIDs of the objects that must survive.
    pub precious: BTreeSet<String>,
    /// Whether the API server lacks the `resize` subresource.
    pub refuses_resizes: bool,
    /// The UIDs of deleted objects, with the time at which each is gone.
    deleted: Vec<(String, Moment)>,
}

impl Cluster {
    fn all(&mut self) -> Vec<(ObjectKind, &mut ObjectMeta)> {
        let live = &mut self.live;
        let sets = live
            .sets
            .iter_mut()
            .map(|it| (ObjectKind::StatefulSet, &mut it.metadata));
        sets.chain(
            live.pods
                .iter_mut()
                .map(|it| (ObjectKind::Pod, &mut it.metadata)),
        )
        .chain(
            live.claims
                .iter_mut()
                .map(|it| (ObjectKind::Claim, &mut it.metadata)),
        )
        .chain(
            live.services
                .iter_mut()
                .map(|it| (ObjectKind::Service, &mut it.metadata)),
        )
        .chain(
            live.jobs
                .iter_mut()
                .map(|it| (ObjectKind::Job, &mut it.metadata)),
        )
        .chain(
            live.old_scripts
                .iter_mut()
                .map(|it| (ObjectKind::ConfigMap, &mut it.metadata)),
        )
        .collect()
    }

    pub(crate) fn metadata(&mut self, uid: &str) -> Option<&mut ObjectMeta> {
        self.all()
            .into_iter()
            .map(|(_, metadata)| metadata)
            .find(|metadata| metadata.uid.as_deref() == Some(uid))
    }

    /// The UIDs of the objects that are not being deleted.
    pub(crate) fn uids(&self) -> BTreeSet<String> {
        let mut copy = self.clone();
        let living = copy
            .all()
            .into_iter()
            .filter(|(_, metadata)| metadata.deletion_timestamp.is_none());
        living
            .filter_map(|(_, metadata)| metadata.uid.clone())
            .collect()
    }

    /// The UIDs of the objects that garbage collection deletes when all objects of these kinds are deleted.
    pub(crate) fn collected(&mut self, kinds: &[&str]) -> Vec<String> {
        let is_orphan = |owners: &Vec<OwnerReference>| {
            !owners.is_empty()
                && owners
                    .iter()
                    .all(|owner| kinds.contains(&owner.kind.as_str()))
        };
        let orphans = self
            .all()
            .into_iter()
            .filter(|(_, metadata)| metadata.owner_references.as_ref().is_some_and(is_orphan));
        orphans
            .filter_map(|(_, metadata)| metadata.uid.clone())
            .collect()
    }

    fn delete(&mut self, uid: &str, now: Moment) {
        if let Some(metadata) = self
            .metadata(uid)
            .filter(|metadata| metadata.deletion_timestamp.is_none())
        {
            metadata.deletion_timestamp = parse(json!("2026-01-01T00:00:00Z"));
            self.deleted
                .push((uid.to_owned(), now + FINALIZER_MILLISECONDS));
        }
    }
}

impl Simulation for Cluster {
    type Query = SnapshotQuery;
    type Answer = Arc<ReleaseObjectSnapshot>;
    type Command = Command;

    fn ask(
        &mut self,
        _: Moment,
        _: &SnapshotQuery,
    ) -> Result<Arc<ReleaseObjectSnapshot>, RequestFailure> {
        Ok(Arc::new(self.live.clone()))
    }

    fn perform(&mut self, now: Moment, command: &Command) -> Result<(), CommandFault> {
        match command {
            Command::Delete(target) | Command::Orphan(target) => self.delete(&target.uid, now),
            Command::DeleteClaim(claim) => {
                if self.metadata(&claim.uid).is_some_and(|metadata| {
                    metadata.resource_version.as_ref() != Some(&claim.version)
                }) {
                    return Err(CommandFault::Declined(RequestFailure {
                        object: claim.name.clone(),
                        why: "modified".to_owned(),
                    }));
                }
                self.delete(&claim.uid, now);
            }
            Command::Resize(target) => {
                for pod in self
                    .live
                    .pods
                    .iter_mut()
                    .filter(|pod| pod.uid() == target.uid)
                {
                    if self.refuses_resizes {
                        pod.metadata.annotations =
                            parse(json!({RESIZE_REFUSED: target.labels[REVISION]}));
                    } else {
                        pod.spec = parse(
                            json!({"containers": [{"name": "server", "resources": target.resources["server"]}]}),
                        );
                    }
                }
            }
            Command::Edit(target) => {
                if let Some(metadata) = self.metadata(&target.uid) {
                    let labels = metadata.labels.get_or_insert_default();
                    labels.retain(|key, _| !target.removed_labels.contains(key));
                    labels.extend(target.labels.clone());
                    let annotations = metadata.annotations.get_or_insert_default();
                    annotations.retain(|key, _| !target.annotations.contains_key(key));
                    annotations.extend(
                        target
                            .annotations
                            .iter()
                            .filter_map(|(key, value)| Some((key.clone(), value.clone()?))),
                    );
                    metadata.owner_references =
                        target.owners.clone().or(metadata.owner_references.take());
                    metadata.resource_version = Some("2".to_owned());
                }
            }
        }
        Ok(())
    }

    fn advance(&mut self, to: Moment) {
        let stays = |object: &dyn ObjectMetadataAccess| {
            !self
                .deleted
                .iter()
                .any(|(uid, gone)| uid == object.uid() && *gone <= to)
        };
        for pod in &mut self.live.pods {
            if let (Some(spec), Some(status)) = (&pod.spec, &mut pod.status) {
                status.container_statuses = parse(json!(spec.containers));
            }
        }
        self.live.sets.retain(|it| stays(it));
        self.live.claims.retain(|it| stays(it));
        self.live.services.retain(|it| stays(it));
        self.live.jobs.retain(|it| stays(it));
        self.live.old_scripts.take_if(|it| !stays(it));
    }

    fn fingerprint(&self) -> String {
        let mut copy = self.clone();
        let living = copy
            .all()
            .into_iter()
            .filter(|(_, metadata)| metadata.deletion_timestamp.is_none());
        json!(living.collect::<Vec<_>>()).to_string()
    }

    fn appearance(&self) -> String {
        json!(self.clone().all()).to_string()
    }

    fn invariant(&self) -> Result<(), String> {
        self.precious
            .difference(&self.uids())
            .next()
            .map_or(Ok(()), |uid| Err(format!("{uid} was deleted")))
    }
}
