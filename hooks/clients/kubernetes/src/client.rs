//! A namespaced Kubernetes client. Every request has a timeout, and none is retried automatically.

use std::fmt::Debug;
use std::future::Future;
use std::time::Duration;

use futures::future::BoxFuture;
use http::Request;
use k8s_openapi::api::batch::v1 as batch;
use k8s_openapi::api::core::v1 as core;
use kube::Resource;
use kube::api::ListParams;
use kube::config::Config;
use kube::core::NamespaceResourceScope;
use serde::de::DeserializeOwned;

use crate::error::{Error, Result};
use crate::kubeconfig::ContextSelection;
use crate::objects::{CLUSTER_LABEL, ConfigMap};
use crate::resources::{ResourceApi, Transport, read};
use crate::{login, transport};

/// The timeout of a request, including the connection. The engine that runs operations assumes that
/// a write takes effect within this time or not at all, as far as a client can ensure that.
pub const TIMEOUT: Duration = Duration::from_secs(4);

/// The field manager name under which the API server records the hook's writes.
pub(crate) const FIELD_MANAGER: &str = "midships-hook";

/// The label that names the Helm release of an object.
pub const RELEASE_LABEL: &str = "app.kubernetes.io/instance";

/// The number of objects per page of a list request. Paging limits how many complete objects are in
/// memory at once.
const PAGE: u32 = 32;

/// A namespaced Kubernetes resource type.
pub trait NamespacedResource:
    Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + DeserializeOwned
{
}

impl<
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + DeserializeOwned,
> NamespacedResource for K
{
}

/// A Kubernetes API client that is bound to one namespace.
#[derive(Clone)]
pub struct Client {
    pub(crate) api: kube::Client,
    pub(crate) namespace: String,
}

impl std::fmt::Debug for Client {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The inner client may hold credentials, so only the namespace is shown.
        formatter
            .debug_struct("Client")
            .field("namespace", &self.namespace)
            .finish_non_exhaustive()
    }
}

impl Client {
    /// Creates a client from the user's kubeconfig: the files in `KUBECONFIG`, or else
    /// `~/.kube/config`. The namespace defaults to that of the current context.
    ///
    /// # Errors
    /// [`Error::NoConfiguration`] when no kubeconfig can be read, [`Error::Unusable`] when its content cannot be used.
    pub(crate) async fn from_kubeconfig(namespace: Option<&str>) -> Result<Self> {
        Self::from_selection(&ContextSelection::current(), namespace).await
    }

    /// Like [`Client::from_kubeconfig`], but for an explicit file or context.
    ///
    /// # Errors
    /// When the kubeconfig cannot be read or lacks the context.
    pub async fn from_selection(
        selection: &ContextSelection,
        namespace: Option<&str>,
    ) -> Result<Self> {
        let api = login::connect(selection, TIMEOUT).await?;
        Ok(Self::with_default_namespace(api, namespace))
    }

    /// Creates a client from the environment. As in kubectl, a kubeconfig with a current context
    /// takes precedence over the pod's ServiceAccount token.
    ///
    /// # Errors
    /// As [`Client::in_cluster`] and [`Client::from_kubeconfig`].
    pub async fn connect(namespace: Option<&str>) -> Result<Self> {
        if Self::is_in_cluster() {
            let configuration =
                Config::incluster_env().map_err(|error| Error::NoConfiguration {
                    why: format!("in-cluster configuration: {error}"),
                })?;
            return Self::new(configuration, namespace);
        }
        Self::from_kubeconfig(namespace).await
    }

    /// Whether [`Client::connect`] uses the token of the pod that this process runs in.
    #[must_use]
    pub fn is_in_cluster() -> bool {
        std::env::var_os("KUBERNETES_SERVICE_HOST").is_some()
            && !ContextSelection::current().names_a_cluster()
    }

    /// Wraps an existing `kube` client, and binds it to `namespace`.
    #[must_use]
    pub fn over(api: kube::Client, namespace: &str) -> Self {
        Self {
            api,
            namespace: namespace.to_owned(),
        }
    }

    /// Creates a client that shares this client's connection, but is bound to another namespace.
    #[must_use]
    pub fn in_namespace(&self, namespace: &str) -> Self {
        Self::over(self.api.clone(), namespace)
    }

    fn new(configuration: Config, namespace: Option<&str>) -> Result<Self> {
        let api = transport::open(configuration, TIMEOUT)?;
        Ok(Self::with_default_namespace(api, namespace))
    }

    fn with_default_namespace(api: kube::Client, namespace: Option<&str>) -> Self {
        let selected = ContextSelection::current().namespace;
        let namespace = namespace
            .or(selected.as_deref())
            .unwrap_or(api.default_namespace())
            .to_owned();
        Self { api, namespace }
    }

    /// The namespace that this client is bound to.
    #[must_use]
    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    /// The objects of a kind in the namespace. The API server records this program as the manager of the fields that it writes, so that
    /// Helm's server-side apply leaves them alone.
    #[must_use]
    pub fn resources<K: NamespacedResource>(&self) -> ResourceApi<'_, K> {
        ResourceApi::of(self, Some(&self.namespace)).managed_by(FIELD_MANAGER)
    }

    /// Applies the timeout to one request and classifies its errors.
    pub(crate) async fn bounded<T>(
        &self,
        object: String,
        request: impl Future<Output = kube::Result<T>>,
    ) -> Result<T> {
        match tokio::time::timeout(TIMEOUT, request).await {
            Ok(Ok(answer)) => Ok(answer),
            Ok(Err(error)) => Err(Error::of_call(object, &error)),
            Err(_) => Err(Error::Late {
                object,
                seconds: TIMEOUT.as_secs(),
            }),
        }
    }

    /// Sends an arbitrary request in any namespace. It is meant for the CLI and the console.
    ///
    /// # Errors
    /// When the request fails or is rejected.
    pub async fn request<T: DeserializeOwned>(
        &self,
        object: &str,
        request: Request<Vec<u8>>,
    ) -> Result<T> {
        read(self, object, Ok(request)).await
    }

    /// The object with this name, if it exists.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn get<K: NamespacedResource>(&self, name: &str) -> Result<Option<K>> {
        self.resources().find(name).await
    }

    /// The objects that match a label selector, sorted by name.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn list<K: NamespacedResource>(&self, labels: &str) -> Result<Vec<K>> {
        self.list_with(labels, Some).await
    }

    /// Like [`Self::list`], but keeps only what `convert` returns for each object.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn list_with<K: NamespacedResource, T>(
        &self,
        labels: &str,
        convert: impl Fn(K) -> Option<T>,
    ) -> Result<Vec<T>> {
        let selector = ListParams::default().labels(labels);
        self.pages(format!("{} list", K::kind(&())), selector, convert)
            .await
    }

    /// The Events of the object with this UID.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn events(&self, uid: &str) -> Result<Vec<core::Event>> {
        let selector = ListParams::default().fields(&format!("involvedObject.uid={uid}"));
        self.pages("Event list".to_owned(), selector, Some).await
    }

    /// The objects of a kind that belong to a release, sorted by name.
    pub(crate) async fn of_cluster<K: NamespacedResource, T: From<K>>(
        &self,
        kind: &str,
        cluster: &str,
    ) -> Result<Vec<T>> {
        let selector = ListParams::default().labels(&format!("{CLUSTER_LABEL}={cluster}"));
        self.pages(format!("{kind} of {cluster}"), selector, |item: K| {
            Some(item.into())
        })
        .await
    }

    pub(crate) async fn pages<K: NamespacedResource, T>(
        &self,
        object: String,
        selector: ListParams,
        convert: impl Fn(K) -> Option<T>,
    ) -> Result<Vec<T>> {
        let named = |mut item: K| {
            item.meta_mut().managed_fields = None;
            Some((item.meta().name.clone(), convert(item)?))
        };
        let objects = self.resources().about(object);
        let mut found = objects.select(selector.limit(PAGE), named).await?;
        found.sort_by_cached_key(|(name, _)| name.clone());
        Ok(found.into_iter().map(|(_, item)| item).collect())
    }

    /// The ConfigMaps of a Helm release, sorted by name. It is meant for the CLI, because the
    /// release's Jobs lack the RBAC permission to list them.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn config_maps_of_release(&self, release: &str) -> Result<Vec<ConfigMap>> {
        let object = format!("ConfigMaps of the release {release}");
        let selector = ListParams::default().labels(&format!("{RELEASE_LABEL}={release}"));
        self.pages(object, selector, |map: core::ConfigMap| Some(map.into()))
            .await
    }

    /// Like [`Self::config_maps_of_release`], but selects by the release's full name, which is the
    /// prefix of its objects' names.
    ///
    /// # Errors
    /// When the API server does not respond.
    pub async fn config_maps_of_cluster(&self, cluster: &str) -> Result<Vec<ConfigMap>> {
        self.of_cluster::<core::ConfigMap, _>("ConfigMaps", cluster)
            .await
    }

    /// Whether a Job exists and has neither completed nor failed permanently. It is meant for the
    /// CLI.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn job_unfinished(&self, name: &str) -> Result<bool> {
        let job = self.get::<batch::Job>(name).await?;
        Ok(job.is_some_and(|job| unfinished(&job)))
    }
}

impl Transport for Client {
    fn send<'a>(
        &'a self,
        object: &'a str,
        request: Request<Vec<u8>>,
    ) -> BoxFuture<'a, Result<Vec<u8>>> {
        Box::pin(async move {
            let body = self.bounded(object.to_owned(), self.api.request_text(request));
            Ok(body.await?.into_bytes())
        })
    }
}

/// Whether a Job may still act: it has no `Complete` or `Failed` condition, or a pod is still
/// running, as can happen after its deadline.
pub(crate) fn unfinished(job: &batch::Job) -> bool {
    let Some(status) = &job.status else {
        return true;
    };
    let ended = status.conditions.iter().flatten().any(|condition| {
        matches!(condition.type_.as_str(), "Complete" | "Failed") && condition.status == "True"
    });
    !ended || status.active.unwrap_or(0) > 0 || status.terminating.unwrap_or(0) > 0
}

#[cfg(test)]
mod tests {
    use super::*;

    fn job(status: &serde_json::Value) -> batch::Job {
        serde_json::from_value(serde_json::json!({"metadata": {"name": "a"}, "status": status}))
            .unwrap()
    }

    #[test]
    fn a_job_is_unfinished_until_a_condition_ends_it_and_its_pods_are_gone() {
        assert!(unfinished(&batch::Job::default()));
        assert!(unfinished(&job(&serde_json::json!({"active": 1}))));
        assert!(unfinished(&job(&serde_json::json!({}))));
        let failing =
            serde_json::json!({"conditions": [{"type": "FailureTarget", "status": "True"}]});
        assert!(unfinished(&job(&failing)));
        for kind in ["Complete", "Failed"] {
            let ended = serde_json::json!({"conditions": [{"type": kind, "status": "True"}]});
            assert!(!unfinished(&job(&ended)), "{kind}");
            let going = serde_json::json!({"conditions": [{"type": kind, "status": "True"}], "terminating": 1});
            assert!(unfinished(&job(&going)), "{kind} with a pod that goes");
        }
    }
}
