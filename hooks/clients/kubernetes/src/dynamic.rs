//! Access to Kubernetes objects as untyped JSON, for kinds that are chosen at run time. These are
//! wrappers around [`ResourceApi`], which new code uses directly.

use kube::api::ListParams;
use serde_json::{Value, json};

use crate::client::{Client, FIELD_MANAGER};
use crate::error::Result;
use crate::resources::{ApplyMode, ResourceApi};

/// A kind of namespaced Kubernetes object, such as Pod or Secret.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ResourceKind {
    api: &'static str,
    name: &'static str,
}

impl ResourceKind {
    /// The `v1` `PersistentVolumeClaim` kind.
    pub const CLAIM: Self = Self::new("api/v1", "PersistentVolumeClaim");
    /// The `v1` ConfigMap kind.
    pub const CONFIG_MAP: Self = Self::new("api/v1", "ConfigMap");
    /// The `apps/v1` Deployment kind.
    pub const DEPLOYMENT: Self = Self::new("apis/apps/v1", "Deployment");
    /// The `batch/v1` Job kind.
    pub const JOB: Self = Self::new("apis/batch/v1", "Job");
    /// The `v1` Pod kind.
    pub const POD: Self = Self::new("api/v1", "Pod");
    /// The `apps/v1` `ControllerRevision` kind.
    pub const REVISION: Self = Self::new("apis/apps/v1", "ControllerRevision");
    /// The RBAC Role kind.
    pub const ROLE: Self = Self::new("apis/rbac.authorization.k8s.io/v1", "Role");
    /// The RBAC RoleBinding kind.
    pub const ROLE_BINDING: Self = Self::new("apis/rbac.authorization.k8s.io/v1", "RoleBinding");
    /// The `v1` Secret kind.
    pub const SECRET: Self = Self::new("api/v1", "Secret");
    /// The `v1` Service kind.
    pub const SERVICE: Self = Self::new("api/v1", "Service");
    /// The `v1` ServiceAccount kind.
    pub const SERVICE_ACCOUNT: Self = Self::new("api/v1", "ServiceAccount");
    /// The `apps/v1` StatefulSet kind.
    pub const STATEFUL_SET: Self = Self::new("apis/apps/v1", "StatefulSet");
    const EVENT: Self = Self::new("api/v1", "Event");

    const fn new(api: &'static str, name: &'static str) -> Self {
        Self { api, name }
    }
}

/// The objects of one kind in the client's namespace.
#[derive(Clone, Copy, Debug)]
pub struct DynamicObjectApi<'a> {
    client: &'a Client,
    kind: ResourceKind,
}

impl Client {
    /// The objects of a kind.
    #[must_use]
    pub fn objects(&self, kind: ResourceKind) -> DynamicObjectApi<'_> {
        DynamicObjectApi { client: self, kind }
    }

    /// The Warning Events of the namespace.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn warnings(&self) -> Result<Vec<Value>> {
        self.objects(ResourceKind::EVENT)
            .select(ListParams::default().fields("type=Warning"))
            .await
    }

    /// The Events of an object.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn events_of(&self, object: &Value) -> Result<Vec<Value>> {
        let uid = object["metadata"]["uid"].as_str().unwrap_or_default();
        self.objects(ResourceKind::EVENT)
            .select(ListParams::default().fields(&format!("involvedObject.uid={uid}")))
            .await
    }
}

impl<'a> DynamicObjectApi<'a> {
    fn resources(self) -> ResourceApi<'a, Value> {
        let (ResourceKind { api, name }, namespace) = (self.kind, self.client.namespace());
        let path = format!("/{api}/namespaces/{namespace}/{}s", name.to_lowercase());
        ResourceApi::at(self.client, &path, name).managed_by(FIELD_MANAGER)
    }

    async fn select(self, selector: ListParams) -> Result<Vec<Value>> {
        let objects = self.resources().about(format!("{} list", self.kind.name));
        objects.select(selector, Some).await
    }
}

impl DynamicObjectApi<'_> {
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
        self.resources().find(name).await
    }

    /// Sends a strategic merge patch, if the object exists.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn patch(self, name: &str, patch: Value) -> Result<()> {
        self.resources().patch_existing(name, patch).await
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
        let objects = self.resources();
        objects.patch_subresource(name, subresource, patch).await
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

    /// Creates an object with server-side apply. RBAC can restrict that to one object name, which
    /// it cannot do for a `create` request.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn apply(self, object: &Value, dry_run: bool) -> Result<Value> {
        let mode = if dry_run {
            ApplyMode::DryRun
        } else {
            ApplyMode::Normal
        };
        self.resources().apply(object.clone(), mode).await
    }

    /// Deletes an object, if it exists. It fails if the object has been replaced.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn delete(self, object: &Value) -> Result<()> {
        let uid = object["metadata"]["uid"].as_str();
        self.resources().delete_by_uid(name_of(object), uid).await
    }
}

/// The name of an object.
#[must_use]
pub fn name_of(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}
