//! The commands that promote or demote a Redis Cluster site.

use midships_client_redis::site_role::RoleChangeCommand;

use crate::vocabulary::Command;

/// The keys of a ConfigMap to set, or to remove.
pub(super) type ConfigMapEntries = Vec<(String, Option<String>)>;

/// A command that the operations of a site issue. Each is safe to repeat or to deliver late.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum SiteCommand {
    /// A command that is not specific to promotion or demotion, such as a Redis request or a pod
    /// eviction.
    Usual(Command),
    /// Sends a promotion or demotion command to a server, unless the server has restarted since it
    /// was observed.
    Order {
        /// The server's address, as `host:port`.
        address: String,
        /// The `run_id` that the server reported, which changes with every restart.
        run_id: String,
        /// The role change or related action to carry out.
        order: RoleChangeCommand,
    },
    /// Edits the ConfigMap that stores the progress of the site's promotion or demotion.
    Record {
        /// The release's full name.
        cluster: String,
        /// The keys to set or to remove.
        entries: ConfigMapEntries,
    },
}

/// Builds a ConfigMap entry that sets `key` to `value`, encoded as JSON.
pub(super) fn set(key: &str, value: &impl serde::Serialize) -> (String, Option<String>) {
    (key.to_owned(), serde_json::to_string(value).ok())
}

/// Builds the ConfigMap edits that remove `keys`.
pub(super) fn remove(keys: &[&str]) -> ConfigMapEntries {
    keys.iter().map(|key| ((*key).to_owned(), None)).collect()
}
