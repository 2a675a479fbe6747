//! The access layer to Kubernetes: typed requests for the objects of one kind, sent through a [`Transport`].

use std::fmt;
use std::marker::PhantomData;

use futures::future::BoxFuture;
use http::{HeaderValue, Request, header};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::policy::v1::Eviction;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{self as meta, DeleteOptions, ObjectMeta};
use kube::Resource;
pub use kube::api::ListParams;
use kube::api::{
    DeleteParams, GetParams, LogParams, Patch, PatchParams, PostParams, Preconditions,
};
use kube::core::request;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::error::Error;

/// The `Accept` header for a list that has only the metadata of each object.
pub const AS_METADATA: &str = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io";

/// Sends requests to the API server with one user's or process's credentials.
pub trait Transport<E = Error>: Sync {
    /// Sends a request once, and returns the body of a successful response. Errors name `object`.
    fn send<'a>(
        &'a self,
        object: &'a str,
        request: Request<Vec<u8>>,
    ) -> BoxFuture<'a, Result<Vec<u8>, E>>;
}

/// The error of a [`Transport`].
pub trait TransportError: From<Error> {
    /// Whether the object does not exist.
    fn is_not_found(&self) -> bool;
}

impl TransportError for Error {
    fn is_not_found(&self) -> bool {
        matches!(self, Self::Refused { code: 404, .. })
    }
}

/// The objects of one kind. `K` is their `k8s-openapi` type, or [`Value`] to keep the fields of newer Kubernetes versions.
pub struct ResourceApi<'a, K, E = Error> {
    transport: &'a dyn Transport<E>,
    requests: kube::core::Request,
    kind: String,
    label: Option<String>,
    field_manager: Option<&'static str>,
    objects: PhantomData<fn() -> K>,
}

impl<K, E> fmt::Debug for ResourceApi<'_, K, E> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.requests.url_path)
    }
}

type BuiltRequest = Result<Request<Vec<u8>>, request::Error>;

#[derive(Deserialize)]
struct ListPage<K> {
    items: Option<Vec<K>>,
    metadata: Option<meta::ListMeta>,
}

#[allow(
    clippy::missing_errors_doc,
    reason = "each method fails when its request does"
)]
impl<'a, K, E: TransportError> ResourceApi<'a, K, E> {
    /// The objects in a namespace, or in the whole cluster.
    pub fn of(transport: &'a dyn Transport<E>, namespace: Option<&str>) -> Self
    where
        K: Resource<DynamicType = ()>,
    {
        Self::at(transport, &K::url_path(&(), namespace), &K::kind(&()))
    }

    /// The objects under a URL path.
    pub fn at(transport: &'a dyn Transport<E>, path: &str, kind: &str) -> Self {
        Self {
            transport,
            requests: kube::core::Request::new(path),
            kind: kind.to_owned(),
            label: None,
            field_manager: None,
            objects: PhantomData,
        }
    }

    /// Sets the name that error messages use for the request. The default is the kind and the name,
    /// or the plural for a list.
    #[must_use]
    pub fn about(mut self, label: impl Into<String>) -> Self {
        self.label = Some(label.into());
        self
    }

    pub(crate) fn managed_by(mut self, field_manager: &'static str) -> Self {
        self.field_manager = Some(field_manager);
        self
    }

    /// The same Kubernetes objects, deserialized as another Rust type.
    #[must_use]
    pub fn cast<T>(self) -> ResourceApi<'a, T, E> {
        ResourceApi {
            label: self.label,
            field_manager: self.field_manager,
            ..ResourceApi::at(self.transport, &self.requests.url_path, &self.kind)
        }
    }

    /// The object with this name.
    pub async fn get(self, name: &str) -> Result<K, E>
    where
        K: DeserializeOwned,
    {
        let request = self.requests.get(name, &GetParams::default());
        read(self.transport, &self.object(name), request).await
    }

    /// The object with this name, if it exists.
    pub async fn find(self, name: &str) -> Result<Option<K>, E>
    where
        K: DeserializeOwned,
    {
        optional(self.get(name).await)
    }

    /// The objects that match a label selector, sorted by name.
    pub async fn list(self, labels: &str) -> Result<Vec<K>, E>
    where
        K: DeserializeOwned + Resource,
    {
        let mut found = self
            .select(ListParams::default().labels(labels), Some)
            .await?;
        found.sort_by_cached_key(|object| object.meta().name.clone());
        Ok(found)
    }

    /// Lists the selected objects and keeps the results of `convert`. With a `limit`, only one page
    /// of full objects is in memory at a time.
    pub async fn select<T>(
        self,
        mut selector: ListParams,
        mut convert: impl FnMut(K) -> Option<T>,
    ) -> Result<Vec<T>, E>
    where
        K: DeserializeOwned,
    {
        let (object, mut found) = (self.object(""), Vec::new());
        loop {
            let page: ListPage<K> =
                read(self.transport, &object, self.requests.list(&selector)).await?;
            found.extend(page.items.into_iter().flatten().filter_map(&mut convert));
            let token = page.metadata.and_then(|metadata| metadata.continue_);
            selector.continue_token = token.filter(|token| !token.is_empty());
            if selector.continue_token.is_none() {
                return Ok(found);
            }
        }
    }

    /// Lists the objects that match a label selector. `format` is the `Accept` header that selects
    /// the form of the response, such as [`AS_METADATA`].
    pub async fn list_as<T: DeserializeOwned>(
        self,
        labels: &str,
        format: &'static str,
    ) -> Result<T, E> {
        let mut request = self.requests.list(&ListParams::default().labels(labels));
        if let Ok(request) = &mut request {
            let format = HeaderValue::from_static(format);
            request.headers_mut().insert(header::ACCEPT, format);
        }
        read(self.transport, &self.object(""), request).await
    }

    /// Creates an object.
    pub async fn create(self, object: &K) -> Result<K, E>
    where
        K: DeserializeOwned + Serialize,
    {
        let request = encode(object).and_then(|body| self.requests.create(&self.post(false), body));
        read(self.transport, &self.object(""), request).await
    }

    /// Replaces an object, unless it has changed since it was read.
    pub(crate) async fn replace(self, name: &str, object: &K) -> Result<K, E>
    where
        K: DeserializeOwned + Serialize,
    {
        let request =
            encode(object).and_then(|body| self.requests.replace(name, &self.post(false), body));
        read(self.transport, &self.object(name), request).await
    }

    /// Sends a strategic merge patch.
    pub async fn patch(self, name: &str, patch: Value) -> Result<(), E> {
        let patch = Patch::Strategic(patch);
        self.write(
            name,
            self.requests.patch(name, &self.patch_params(), &patch),
        )
        .await
    }

    /// Like [`Self::patch`], but a missing object is not an error.
    pub async fn patch_existing(self, name: &str, patch: Value) -> Result<(), E> {
        optional(self.patch(name, patch).await).map(drop)
    }

    /// Sends a strategic merge patch to a subresource.
    pub async fn patch_subresource(
        self,
        name: &str,
        subresource: &str,
        patch: Value,
    ) -> Result<(), E> {
        let (options, patch) = (self.patch_params(), Patch::Strategic(patch));
        let request = self
            .requests
            .patch_subresource(subresource, name, &options, &patch);
        self.write(name, request).await
    }

    /// Sends a JSON merge patch.
    pub async fn merge(self, name: &str, patch: Value) -> Result<(), E> {
        let patch = Patch::Merge(patch);
        self.write(
            name,
            self.requests.patch(name, &self.patch_params(), &patch),
        )
        .await
    }

    /// Creates or updates an object with server-side apply. RBAC can restrict that to one object
    /// name, which it cannot do for a `create` request.
    pub async fn apply(self, object: Value, mode: ApplyMode) -> Result<K, E>
    where
        K: DeserializeOwned,
    {
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let options = PatchParams {
            dry_run: mode == ApplyMode::DryRun,
            force: mode == ApplyMode::Force,
            ..self.patch_params()
        };
        let request = self.requests.patch(name, &options, &Patch::Apply(&object));
        read(self.transport, &self.object(name), request).await
    }

    /// Deletes an object, and returns whether it existed.
    pub(crate) async fn delete(self, name: &str, options: &DeleteParams) -> Result<bool, E> {
        let deleted = self.write(name, self.requests.delete(name, options)).await;
        Ok(optional(deleted)?.is_some())
    }

    /// Deletes an object and its dependents, if it exists. With a `uid`, it fails if the object has been replaced.
    pub async fn delete_by_uid(self, name: &str, uid: Option<&str>) -> Result<(), E> {
        let options = DeleteParams::background().preconditions(preconditions(uid, None));
        self.delete(name, &options).await.map(drop)
    }

    async fn write(&self, name: &str, request: BuiltRequest) -> Result<(), E> {
        send(self.transport, &self.object(name), request)
            .await
            .map(drop)
    }

    fn object(&self, name: &str) -> String {
        let plural = self.requests.url_path.rsplit('/').next();
        match (&self.label, name) {
            (Some(label), _) => label.clone(),
            (None, "") => plural.unwrap_or_default().to_owned(),
            (None, name) => format!("{} {name}", self.kind),
        }
    }

    fn post(&self, dry_run: bool) -> PostParams {
        PostParams {
            dry_run,
            field_manager: self.field_manager.map(str::to_owned),
        }
    }

    fn patch_params(&self) -> PatchParams {
        PatchParams {
            field_manager: self.field_manager.map(str::to_owned),
            ..PatchParams::default()
        }
    }
}

impl<E: TransportError> ResourceApi<'_, Pod, E> {
    /// Evicts the pod with this name and UID, within its `PodDisruptionBudget`.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn evict(self, name: &str, uid: &str, dry_run: bool) -> Result<(), E> {
        // Build the `Eviction` here, because the `kube` library's own eviction request serializes
        // the delete options as `delete_options`, which the API server ignores.
        let eviction = Eviction {
            metadata: ObjectMeta {
                name: Some(name.to_owned()),
                ..ObjectMeta::default()
            },
            delete_options: Some(DeleteOptions {
                preconditions: Some(meta::Preconditions {
                    uid: Some(uid.to_owned()),
                    resource_version: None,
                }),
                ..DeleteOptions::default()
            }),
        };
        let request = encode(&eviction).and_then(|body| {
            self.requests
                .create_subresource("eviction", name, &self.post(dry_run), body)
        });
        self.write(name, request).await
    }
}

impl ResourceApi<'_, Pod> {
    /// The log of a container.
    pub(crate) async fn log(self, name: &str, options: &LogParams) -> Result<String, Error> {
        let request = self.requests.logs(name, options);
        let log = send(self.transport, &self.object(name), request).await?;
        Ok(String::from_utf8_lossy(&log).into_owned())
    }
}

/// The options of a server-side apply.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ApplyMode {
    /// Fail if another manager owns a field.
    Normal,
    /// Take over the fields of other managers.
    Force,
    /// Only check whether the object would be admitted.
    DryRun,
}

/// The UID and the `resourceVersion` that an object must have to be deleted.
pub(crate) fn preconditions(uid: Option<&str>, version: Option<&str>) -> Preconditions {
    Preconditions {
        uid: uid.map(str::to_owned),
        resource_version: version.map(str::to_owned),
    }
}

/// Sends a request that the other methods do not cover, and parses the response.
///
/// # Errors
/// When the request fails, or the response is not a `T`.
pub(crate) async fn read<T: DeserializeOwned, E: TransportError>(
    transport: &dyn Transport<E>,
    object: &str,
    request: BuiltRequest,
) -> Result<T, E> {
    let body = send(transport, object, request).await?;
    Ok(
        serde_json::from_slice(&body).map_err(|error| Error::Unreached {
            object: object.to_owned(),
            why: error.to_string(),
        })?,
    )
}

async fn send<E: TransportError>(
    transport: &dyn Transport<E>,
    object: &str,
    request: BuiltRequest,
) -> Result<Vec<u8>, E> {
    let request = request.map_err(|error| Error::Unreadable {
        object: object.to_owned(),
        why: error.to_string(),
    })?;
    transport.send(object, request).await
}

fn encode(object: &impl Serialize) -> Result<Vec<u8>, request::Error> {
    serde_json::to_vec(object).map_err(request::Error::SerializeBody)
}

fn optional<T, E: TransportError>(result: Result<T, E>) -> Result<Option<T>, E> {
    match result {
        Err(error) if error.is_not_found() => Ok(None),
        result => result.map(Some),
    }
}
