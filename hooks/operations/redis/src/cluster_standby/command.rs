//! The commands of a role change.

use midships_client_redis::site_role::Order;

use crate::vocabulary::Command;

/// The keys of a ConfigMap to set, or to remove.
pub(super) type Entries = Vec<(String, Option<String>)>;

/// What the operations of a site command. Each is harmless when repeated or late.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum SiteCommand {
    /// A command of the usual operations.
    Usual(Command),
    /// Gives an order to a server, unless it has restarted.
    Order {
        /// Its address.
        address: String,
        /// The run ID that it has reported.
        run_id: String,
        /// The order.
        order: Order,
    },
    /// Changes the ConfigMap with the state of the site.
    Record {
        /// The release's full name.
        cluster: String,
        /// The keys to set or to remove.
        entries: Entries,
    },
}

/// Sets a key to a value as JSON.
pub(super) fn set(key: &str, value: &impl serde::Serialize) -> (String, Option<String>) {
    (key.to_owned(), serde_json::to_string(value).ok())
}

/// Removes keys.
pub(super) fn remove(keys: &[&str]) -> Entries {
    keys.iter().map(|key| ((*key).to_owned(), None)).collect()
}
