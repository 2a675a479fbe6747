//! Sends the read requests ([`Query`]) and write requests ([`Command`]) of operations to the
//! Kubernetes API.

use std::collections::BTreeMap;

use futures::future::BoxFuture;
use k8s_openapi::ByteString;
use k8s_openapi::api::apps::v1 as apps;
use k8s_openapi::api::core::v1 as core;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::DeleteParams;
use midships_engine::step::RequestFailure;
use midships_engine::world::CommandFault;
use serde_json::json;

use crate::client::{Client, TIMEOUT};
use crate::error::{Error, Result};
use crate::objects::{Answer, CLUSTER_LABEL, Command, ConfigMap, Pvc, Query};
use crate::resources::{ApplyMode, preconditions};

impl Client {
    /// Runs one query. Reads are consistent, and never come from the API server's cache.
    ///
    /// # Errors
    /// When the request fails. A missing ConfigMap is not an error.
    pub async fn ask(&self, query: &Query) -> Result<Answer> {
        self.respond(query).await
    }

    fn respond<'a>(&'a self, query: &'a Query) -> BoxFuture<'a, Result<Answer>> {
        Box::pin(async move {
            Ok(match query {
                Query::Pods { cluster } => {
                    Answer::Pods(self.of_cluster::<core::Pod, _>("pods", cluster).await?)
                }
                Query::StatefulSets { cluster } => {
                    let sets = self.of_cluster::<apps::StatefulSet, _>("StatefulSets", cluster);
                    Answer::StatefulSets(sets.await?)
                }
                Query::Claims { cluster } => {
                    let claims = self.of_cluster::<core::PersistentVolumeClaim, _>("PVCs", cluster);
                    Answer::Claims(claims.await?)
                }
                Query::ConfigMap { name } => {
                    let found = self.get::<core::ConfigMap>(name).await?;
                    Answer::ConfigMap(found.map(ConfigMap::from))
                }
            })
        })
    }

    /// Performs one command once.
    ///
    /// # Errors
    /// [`CommandFault::Declined`] if nothing was changed: a UID or version precondition failed, the
    /// PodDisruptionBudget forbids the eviction, or a permission is missing.
    /// [`CommandFault::Unanswered`] if the outcome is unknown.
    pub async fn perform(&self, command: &Command) -> Result<(), CommandFault> {
        self.command(command).await
    }

    fn command<'a>(&'a self, command: &'a Command) -> BoxFuture<'a, Result<(), CommandFault>> {
        match command {
            Command::EvictPod { name, uid } => Box::pin(self.evict(name, uid, false)),
            Command::SetConfigMapKey {
                name,
                version,
                key,
                value,
            } => Box::pin(async move {
                // Setting a key takes two requests. They share one timeout, because the engine
                // allows that much time for the command as a whole.
                let set = self.set_key(name, version, key, value.as_deref());
                let late = |_| Error::Late {
                    object: format!("ConfigMap {name}"),
                    seconds: TIMEOUT.as_secs(),
                };
                let set = tokio::time::timeout(TIMEOUT, set).await;
                set.map_err(|elapsed| late(elapsed).command_fault())?
            }),
            Command::GrowClaim {
                name,
                uid,
                version,
                mebibytes,
            } => Box::pin(self.grow(name, uid, version, *mebibytes)),
            Command::OrphanPods { name, uid } => Box::pin(self.orphan(name, uid)),
        }
    }

    /// Checks with a dry run that a pod could be evicted now.
    ///
    /// # Errors
    /// As [`Client::perform`].
    pub async fn check_eviction(&self, name: &str, uid: &str) -> Result<(), CommandFault> {
        self.evict(name, uid, true).await
    }

    async fn evict(&self, name: &str, uid: &str, dry_run: bool) -> Result<(), CommandFault> {
        let pods = self.resources::<core::Pod>().about(format!("pod {name}"));
        let evicted = pods.evict(name, uid, dry_run).await;
        evicted.map_err(|error| match &error {
            Error::Refused { code: 404, .. } => {
                declined(&error, format!("the pod with UID {uid} no longer exists"))
            }
            Error::Refused {
                code: 409, message, ..
            } => declined(
                &error,
                format!("the pod with UID {uid} was replaced: {message}"),
            ),
            _ => error.command_fault(),
        })
    }

    async fn set_key(
        &self,
        name: &str,
        version: &str,
        key: &str,
        value: Option<&str>,
    ) -> Result<(), CommandFault> {
        let maps = || self.resources::<core::ConfigMap>();
        let found = maps().get(name).await;
        let mut found = found.map_err(|error| precondition_fault(&error, version))?;
        let current = found.metadata.resource_version.clone().unwrap_or_default();
        if current != version {
            return Err(CommandFault::Declined(RequestFailure {
                object: format!("ConfigMap {name}"),
                why: format!(
                    "modified concurrently: resourceVersion is {current}, expected {version}"
                ),
            }));
        }
        let data = found.data.get_or_insert_default();
        match value {
            Some(text) => data.insert(key.to_owned(), text.to_owned()),
            None => data.remove(key),
        };
        found.metadata.managed_fields = None;
        let replaced = maps().replace(name, &found).await;
        replaced
            .map(drop)
            .map_err(|error| precondition_fault(&error, version))
    }

    async fn grow(
        &self,
        name: &str,
        uid: &str,
        version: &str,
        mebibytes: u64,
    ) -> Result<(), CommandFault> {
        let patch = json!({
            "metadata": { "uid": uid, "resourceVersion": version },
            "spec": { "resources": { "requests": { "storage": format!("{mebibytes}Mi") } } }
        });
        let claims = self.resources::<core::PersistentVolumeClaim>();
        let grown = claims.about(format!("PVC {name}")).merge(name, patch).await;
        grown.map_err(|error| precondition_fault(&error, version))
    }

    async fn orphan(&self, name: &str, uid: &str) -> Result<(), CommandFault> {
        let options = DeleteParams::orphan().preconditions(preconditions(Some(uid), None));
        let sets = self.resources::<apps::StatefulSet>();
        match sets.delete(name, &options).await {
            Ok(_) => Ok(()),
            Err(error @ Error::Refused { code: 409, .. }) => Err(declined(
                &error,
                format!("the StatefulSet with UID {uid} was replaced"),
            )),
            Err(error) => Err(error.command_fault()),
        }
    }

    /// Creates a Secret for a release, unless the name is taken. Returns whether it
    /// was created.
    ///
    /// # Errors
    /// When the request fails or is rejected.
    pub async fn create_secret(
        &self,
        name: &str,
        data: BTreeMap<String, ByteString>,
        cluster: &str,
    ) -> Result<bool> {
        let secret = core::Secret {
            metadata: ObjectMeta {
                name: Some(name.to_owned()),
                labels: Some([(CLUSTER_LABEL.to_owned(), cluster.to_owned())].into()),
                ..ObjectMeta::default()
            },
            data: Some(data),
            ..core::Secret::default()
        };
        let secrets = self.resources().about(format!("Secret {name}"));
        match secrets.create(&secret).await {
            Err(Error::Refused { code: 409, .. }) => Ok(false),
            created => created.map(|_| true),
        }
    }

    /// Writes `data` to a ConfigMap with server-side apply. This replaces the keys that an earlier
    /// call set, and leaves Helm's keys alone. A missing ConfigMap is created. RBAC can restrict
    /// server-side apply to one object name, which it cannot do for a `create` request. If `owners`
    /// lists PVCs, Kubernetes deletes the ConfigMap once all of them are deleted.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn apply_config_map(
        &self,
        name: &str,
        data: &BTreeMap<&str, String>,
        owners: &[Pvc],
    ) -> Result<()> {
        let owner = |claim: &Pvc| json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "name": claim.name, "uid": claim.uid});
        let mut map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data});
        if !owners.is_empty() {
            map["metadata"]["ownerReferences"] = owners.iter().map(owner).collect();
        }
        let maps = self.resources::<core::ConfigMap>();
        maps.apply(map, ApplyMode::Force).await.map(drop)
    }
}

/// Classifies the error of a write that required the object to have this `resourceVersion`.
fn precondition_fault(error: &Error, version: &str) -> CommandFault {
    match error {
        Error::Refused { code: 404, .. } => declined(error, "not found".to_owned()),
        Error::Refused { code: 409, .. } => declined(
            error,
            format!("modified concurrently: resourceVersion is no longer {version}"),
        ),
        _ => error.command_fault(),
    }
}

fn declined(error: &Error, why: String) -> CommandFault {
    CommandFault::Declined(RequestFailure {
        object: error.object().to_owned(),
        why,
    })
}
