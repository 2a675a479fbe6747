//! What all writes to messages and clients share: a preview before, and an Event.

use midships_client_kubernetes::caller::Result;
use midships_client_kubernetes::{DynApi, Place, Refusal, Store};
use serde::Serialize;
use serde_json::Value;

/// What a write would do.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Preview {
    /// The name of the write in upper camel case, which is also the reason of its Event.
    pub action: &'static str,
    /// One sentence, with counts.
    pub summary: String,
    /// How many things it changes. With 0, there is nothing to do.
    pub count: u64,
    /// Whether the count may be out of date, so that the write is performed even with 0.
    #[serde(skip)]
    pub may_be_stale: bool,
    /// More lines for people.
    #[serde(skip)]
    pub text: String,
    /// The same for programs.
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

    /// Adds the details.
    #[must_use]
    pub fn with(self, text: String, details: Value) -> Self {
        Self {
            text,
            details,
            ..self
        }
    }

    /// Leaves an Event on the release's journal, with the caller's permissions. Call it before the write, which may be interrupted.
    ///
    /// # Errors
    /// When the Event cannot be created.
    pub async fn record(&self, api: &dyn DynApi, place: &Place) -> Result<()> {
        let client = api
            .client(&place.namespace)
            .ok_or_else(|| Refusal::unusable("this connection cannot create Events"))?;
        let mut store = Store::new(client, &place.full_name);
        // `kubectl describe` finds an Event by the UID of its object.
        let _ = store.read_journal().await;
        Ok(store
            .create_notice(self.action, &self.summary, "midships")
            .await?)
    }
}
