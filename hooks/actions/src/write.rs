//! The preview and the Kubernetes Event that precede every change to messages or client
//! connections.

use midships_client_kubernetes::caller::Result;
use midships_client_kubernetes::{Api, JournalAndLeaseStore, ReleaseRef, UserFacingError};
use serde::Serialize;
use serde_json::Value;

/// Describes the effect of a change to messages or clients, before the change is made.
#[derive(Clone, Debug, Serialize)]
pub struct Preview {
    /// The name of the write in upper camel case, which is also the reason of its Event.
    pub action: &'static str,
    /// A one-sentence description of the change, with counts.
    pub summary: String,
    /// How many messages, offsets or connections are affected. If 0, there is nothing to do.
    pub count: u64,
    /// Whether the count may be out of date, so that the write is performed even with 0.
    #[serde(skip)]
    pub may_be_stale: bool,
    /// Additional details as human-readable text.
    #[serde(skip)]
    pub text: String,
    /// Additional details as JSON, for machine-readable output.
    pub details: Value,
}

impl Preview {
    /// A preview without details.
    #[must_use]
    pub fn new(action: &'static str, count: u64, summary: String) -> Self {
        Self {
            action,
            summary,
            count,
            may_be_stale: false,
            text: String::new(),
            details: Value::Null,
        }
    }

    /// Sets the human-readable and the JSON details.
    #[must_use]
    pub fn with(self, text: String, details: Value) -> Self {
        Self {
            text,
            details,
            ..self
        }
    }

    /// Creates a Kubernetes Event on the release's journal, with the caller's permissions. Call
    /// this before the write, because the write may be interrupted.
    ///
    /// # Errors
    /// When the Event cannot be created.
    pub async fn record(&self, api: &dyn Api, place: &ReleaseRef) -> Result<()> {
        let client = api
            .client(&place.namespace)
            .ok_or_else(|| UserFacingError::unusable("this connection cannot create Events"))?;
        let mut store = JournalAndLeaseStore::new(client, &place.full_name);
        // Read the journal to learn its UID, because `kubectl describe` finds Events by the UID of
        // their object.
        let _ = store.read_journal().await;
        Ok(store
            .create_notice(self.action, &self.summary, "midships")
            .await?)
    }
}
