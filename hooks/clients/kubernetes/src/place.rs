//! Identifies a release, and finds its objects.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::{Resource, ResourceExt};
use midships_model::input::HookInput;
use serde::de::DeserializeOwned;

use crate::caller::{Api, Result, UserFacingError, resources};
use crate::objects::CLUSTER_LABEL;
use crate::resources::ResourceApi;

/// The label selector of the hook's Jobs and `ConfigMap`s.
pub const OF_HOOKS: &str = "midships/component=hook";
/// The name suffixes of the `ConfigMap`s that hold the desired state of a release's deployed
/// revision.
pub(crate) const APPLIED: [&str; 3] = ["-after", "-transfer", WITHOUT_OPERATIONS];
/// The name suffix of the desired-state ConfigMap in a chart that runs no operations, and therefore
/// has no operation journal.
pub const WITHOUT_OPERATIONS: &str = "-desired";

/// Whether a hook `ConfigMap` with this name describes a deployed revision.
#[must_use]
pub fn is_applied(name: &str) -> bool {
    APPLIED.iter().any(|suffix| name.ends_with(suffix))
}

/// The namespace and full name that identify a release.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct ReleaseRef {
    /// The namespace in which the release is installed.
    pub namespace: String,
    /// The release's full name, which is the prefix of its objects' names.
    pub full_name: String,
}

#[allow(
    clippy::missing_errors_doc,
    reason = "each method fails when its request does"
)]
impl ReleaseRef {
    /// The objects of a kind in the release's namespace.
    pub fn resources<'a, K: Resource<DynamicType = ()>>(
        &self,
        api: &'a dyn Api,
    ) -> ResourceApi<'a, K, UserFacingError> {
        resources(api, Some(&self.namespace))
    }

    /// The release's objects of a kind, sorted by name.
    pub async fn objects<K>(&self, api: &dyn Api) -> Result<Vec<K>>
    where
        K: Resource<DynamicType = ()> + DeserializeOwned,
    {
        let labels = format!("{CLUSTER_LABEL}={}", self.full_name);
        self.resources(api).list(&labels).await
    }

    /// Like [`Self::objects`], but only those of the hook.
    pub async fn hook_objects<K>(&self, api: &dyn Api) -> Result<Vec<K>>
    where
        K: Resource<DynamicType = ()> + DeserializeOwned,
    {
        let labels = format!("{CLUSTER_LABEL}={},{OF_HOOKS}", self.full_name);
        self.resources(api).list(&labels).await
    }

    /// The full name of one of the release's pods. Users may omit the release's prefix.
    #[must_use]
    pub fn pod_name(&self, name: &str) -> String {
        let prefix = format!("{}-", self.full_name);
        // The prefix alone does not show that a pod name is complete: a release named `server` has
        // the pod `server-server-0`, whose short name is `server-0`.
        let is_whole = name
            .strip_prefix(&prefix)
            .is_some_and(|rest| !rest.starts_with(|first: char| first.is_ascii_digit()));
        if is_whole {
            name.to_owned()
        } else {
            prefix + name
        }
    }

    /// Reads the hook's input, including the desired state, for the release's deployed revision.
    pub async fn applied(&self, api: &dyn Api) -> Result<HookInput> {
        input_of(self.applied_map(&self.hook_objects(api).await?)?)
    }

    /// Finds the `ConfigMap` that describes the deployed revision among `maps`, the release's hook
    /// `ConfigMap`s.
    ///
    /// # Errors
    /// When there is none.
    pub fn applied_map<'a>(&self, maps: &'a [ConfigMap]) -> Result<&'a ConfigMap> {
        self.named(maps, &APPLIED).ok_or_else(|| {
            UserFacingError::absent(format!(
                "midships release `{}` not found in namespace {}",
                self.full_name, self.namespace
            ))
        })
    }

    /// The first `ConfigMap` whose name is the release's full name followed by one of `suffixes`.
    #[must_use]
    pub fn named<'a>(&self, maps: &'a [ConfigMap], suffixes: &[&str]) -> Option<&'a ConfigMap> {
        maps.iter().find(|map| {
            let name = map.metadata.name.as_deref().unwrap_or_default();
            name.strip_prefix(self.full_name.as_str())
                .is_some_and(|suffix| suffixes.contains(&suffix))
        })
    }
}

/// Reads a hook `ConfigMap`.
///
/// # Errors
/// When this version cannot parse it.
pub fn input_of(map: &ConfigMap) -> Result<HookInput> {
    HookInput::read(&|key| map.data.as_ref()?.get(key).cloned()).map_err(|error| {
        UserFacingError::unusable(format!(
            "ConfigMap {}: cannot parse desired.json: {error}; to rewrite it, run `helm upgrade` with a chart version that \
             matches this program",
            map.name_any()
        ))
    })
}
