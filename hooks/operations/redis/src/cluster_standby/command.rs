//! Edits of the ConfigMap with a Redis Cluster site's state.

/// The keys of a ConfigMap to set, or to remove.
pub(super) type ConfigMapEntries = Vec<(String, Option<String>)>;

/// Builds a ConfigMap entry that sets `key` to `value`, encoded as JSON.
pub(super) fn set(key: &str, value: &impl serde::Serialize) -> (String, Option<String>) {
    (key.to_owned(), serde_json::to_string(value).ok())
}

/// Builds the ConfigMap edits that remove `keys`.
pub(super) fn remove(keys: &[&str]) -> ConfigMapEntries {
    keys.iter().map(|key| ((*key).to_owned(), None)).collect()
}
