//! The commands of a role change.

use midships_client_redis::site_role::RoleChangeCommand;

use crate::vocabulary::Command;

/// The keys of a ConfigMap to set, or to remove.
pub(super) type ConfigMapEntries = Vec<(String, Option<String>)>;

/// A command that the operations of a site issue. Each is safe to repeat or to deliver late.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum SiteCommand {
    /// A command of the usual operations.
    Usual(Command),
    /// Sends an order to a server, unless it has restarted since it was observed.
    Order {
        /// The server's address, as `host:port`.
        address: String,
        /// The `run_id` that the server reported, which changes with every restart.
        run_id: String,
        /// The role change or related action to carry out.
        order: RoleChangeCommand,
    },
    /// Changes the ConfigMap with the state of the site.
    Record {
        /// The release's full name.
        cluster: String,
        /// The keys to set or to remove.
        entries: ConfigMapEntries,
    },
}

/// An entry that sets `key` to `value`, encoded as JSON.
pub(super) fn set(key: &str, value: &impl serde::Serialize) -> (String, Option<String>) {
    (key.to_owned(), serde_json::to_string(value).ok())
}

/// Entries that remove `keys`.
pub(super) fn remove(keys: &[&str]) -> ConfigMapEntries {
    keys.iter().map(|key| ((*key).to_owned(), None)).collect()
}
