//! Reads objects as their `k8s-openapi` types.

use k8s_openapi::api::core::v1::Event;
use kube::api::{Api, ListParams};

use crate::client::{Client, Namespaced};
use crate::error::Result;

impl Client {
    /// The object with this name, if it exists.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn get<K: Namespaced>(&self, name: &str) -> Result<Option<K>> {
        let api: Api<K> = Api::namespaced(self.api.clone(), &self.namespace);
        self.bounded(format!("{} {name}", K::kind(&())), api.get_opt(name))
            .await
    }

    /// The objects that match a label selector, sorted by name.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn list<K: Namespaced>(&self, labels: &str) -> Result<Vec<K>> {
        self.list_with(labels, Some).await
    }

    /// Like [`Self::list`], but keeps only what `convert` returns for each object.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn list_with<K: Namespaced, T>(
        &self,
        labels: &str,
        convert: impl Fn(K) -> Option<T>,
    ) -> Result<Vec<T>> {
        self.pages(
            format!("{} list", K::kind(&())),
            ListParams::default().labels(labels),
            convert,
        )
        .await
    }

    /// The Events of the object with this UID.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn events(&self, uid: &str) -> Result<Vec<Event>> {
        self.pages(
            "Event list".to_owned(),
            ListParams::default().fields(&format!("involvedObject.uid={uid}")),
            Some,
        )
        .await
    }
}
