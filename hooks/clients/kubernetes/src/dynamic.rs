//! Objects as JSON, for code that treats several kinds alike or passes pod templates through unchanged.

use kube::api::{DeleteParams, GetParams, ListParams, Patch, PatchParams, Preconditions};
use kube::core::{Request, request};
use serde_json::{Value, json};

use crate::client::{Client, FIELD_MANAGER};
use crate::error::{Error, Result};

/// A namespaced kind.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Kind {
    api: &'static str,
    name: &'static str,
}

impl Kind {
    /// `PersistentVolumeClaims`.
    pub const CLAIM: Self = Self::new("api/v1", "PersistentVolumeClaim");
    /// ConfigMaps.
    pub const CONFIG_MAP: Self = Self::new("api/v1", "ConfigMap");
    /// Deployments.
    pub const DEPLOYMENT: Self = Self::new("apis/apps/v1", "Deployment");
    /// Jobs.
    pub const JOB: Self = Self::new("apis/batch/v1", "Job");
    /// Pods.
    pub const POD: Self = Self::new("api/v1", "Pod");
    /// `ControllerRevisions`.
    pub const REVISION: Self = Self::new("apis/apps/v1", "ControllerRevision");
    /// Roles.
    pub const ROLE: Self = Self::new("apis/rbac.authorization.k8s.io/v1", "Role");
    /// `RoleBindings`.
    pub const ROLE_BINDING: Self = Self::new("apis/rbac.authorization.k8s.io/v1", "RoleBinding");
    /// Secrets.
    pub const SECRET: Self = Self::new("api/v1", "Secret");
    /// Services.
    pub const SERVICE: Self = Self::new("api/v1", "Service");
    /// ServiceAccounts.
    pub const SERVICE_ACCOUNT: Self = Self::new("api/v1", "ServiceAccount");
    /// StatefulSets.
    pub const STATEFUL_SET: Self = Self::new("apis/apps/v1", "StatefulSet");
    const EVENT: Self = Self::new("api/v1", "Event");

    const fn new(api: &'static str, name: &'static str) -> Self {
        Self { api, name }
    }
}

/// The objects of one kind in the client's namespace.
#[derive(Clone, Copy, Debug)]
pub struct Objects<'a> {
    client: &'a Client,
    kind: Kind,
}

impl Client {
    /// The objects of a kind.
    #[must_use]
    pub fn objects(&self, kind: Kind) -> Objects<'_> {
        Objects { client: self, kind }
    }

    /// The Warning Events of the namespace.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn warnings(&self) -> Result<Vec<Value>> {
        self.objects(Kind::EVENT)
            .select(ListParams::default().fields("type=Warning"))
            .await
    }

    /// The Events of an object.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn events_of(&self, object: &Value) -> Result<Vec<Value>> {
        let uid = object["metadata"]["uid"].as_str().unwrap_or_default();
        self.objects(Kind::EVENT)
            .select(ListParams::default().fields(&format!("involvedObject.uid={uid}")))
            .await
    }
}

impl Objects<'_> {
    async fn send(
        self,
        name: &str,
        build: impl FnOnce(Request) -> Result<http::Request<Vec<u8>>, request::Error>,
    ) -> Result<Value> {
        let Kind { api, name: kind } = self.kind;
        let path = format!(
            "/{api}/namespaces/{}/{}s",
            self.client.namespace,
            kind.to_lowercase()
        );
        let object = format!("{kind} {name}");
        match build(Request::new(path)) {
            Ok(request) => self.client.request(&object, request).await,
            Err(error) => Err(Error::Unreadable {
                object,
                why: error.to_string(),
            }),
        }
    }

    async fn select(self, selector: ListParams) -> Result<Vec<Value>> {
        let mut list = self.send("list", |path| path.list(&selector)).await?;
        Ok(list["items"]
            .as_array_mut()
            .map(std::mem::take)
            .unwrap_or_default())
    }

    /// The objects that match a label selector.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn list(self, labels: &str) -> Result<Vec<Value>> {
        self.select(ListParams::default().labels(labels)).await
    }

    /// The object with this name, if it exists.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn get(self, name: &str) -> Result<Option<Value>> {
        optional(
            self.send(name, |path| path.get(name, &GetParams::default()))
                .await,
        )
    }

    /// Sends a strategic merge patch, if the object exists.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn patch(self, name: &str, patch: Value) -> Result<()> {
        optional(
            self.send(name, |path| {
                path.patch(
                    name,
                    &PatchParams::apply(FIELD_MANAGER),
                    &Patch::Strategic(patch),
                )
            })
            .await,
        )
        .map(drop)
    }

    /// Sends a strategic merge patch to a subresource.
    ///
    /// # Errors
    /// When the request fails, also if the object or the subresource does not exist.
    pub async fn patch_subresource(
        self,
        name: &str,
        subresource: &str,
        patch: Value,
    ) -> Result<()> {
        let (parameters, patch) = (PatchParams::apply(FIELD_MANAGER), Patch::Strategic(patch));
        self.send(name, |path| {
            path.patch_subresource(subresource, name, &parameters, &patch)
        })
        .await
        .map(drop)
    }

    /// Merges `metadata` into that of an object. It fails if the object has been replaced.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn patch_metadata(self, object: &Value, mut metadata: Value) -> Result<()> {
        metadata["uid"] = object["metadata"]["uid"].clone();
        self.patch(name_of(object), json!({"metadata": metadata}))
            .await
    }

    /// Creates an object with server-side apply. Unlike a plain create, a Role can limit that to one name.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn apply(self, object: &Value, dry_run: bool) -> Result<Value> {
        let (name, options) = (
            name_of(object),
            PatchParams {
                dry_run,
                ..PatchParams::apply(FIELD_MANAGER)
            },
        );
        self.send(name, |path| {
            path.patch(name, &options, &Patch::Apply(object))
        })
        .await
    }

    /// Deletes an object, if it exists. It fails if the object has been replaced.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn delete(self, object: &Value) -> Result<()> {
        let (name, uid) = (
            name_of(object),
            object["metadata"]["uid"].as_str().map(str::to_owned),
        );
        let options = DeleteParams::background().preconditions(Preconditions {
            uid,
            resource_version: None,
        });
        optional(self.send(name, |path| path.delete(name, &options)).await).map(drop)
    }
}

/// The name of an object.
#[must_use]
pub fn name_of(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}

fn optional(result: Result<Value>) -> Result<Option<Value>> {
    match result {
        Err(Error::Refused { code: 404, .. }) => Ok(None),
        result => result.map(Some),
    }
}
