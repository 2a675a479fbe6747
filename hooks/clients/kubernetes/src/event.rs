//! Publishes the progress of operations as Kubernetes Events on the release's own objects, where
//! users look first.

use k8s_openapi::api::core::v1 as core;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use k8s_openapi::jiff::Timestamp;

use crate::client::FIELD_MANAGER;
use crate::error::Result;
use crate::store::JournalAndLeaseStore;

/// The length in bytes at which an Event's message is truncated. The newer Events API allows 1,024.
const LONGEST: usize = 1_000;

/// The reason of an Event, as `kubectl get events` shows it.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Ord, PartialOrd, Hash)]
pub enum Reason {
    /// The plan of an operation was created, or an interrupted operation was resumed.
    OperationStarted,
    /// The desired state was reached.
    OperationDone,
    /// An operation was refused before it changed anything.
    OperationRefused,
    /// An operation needs manual intervention.
    OperationStuck,
    /// An operation was rolled back.
    OperationUnwound,
    /// Another run of the hook took over the operation.
    OperationSuperseded,
    /// An operation waits for a pod that cannot start.
    OperationWaiting,
    /// An existing release has a configuration that would be rejected in a new installation.
    ConfigurationWarning,
}

impl Reason {
    /// The value of the Event's `reason` field.
    #[must_use]
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::OperationStarted => "OperationStarted",
            Self::OperationDone => "OperationDone",
            Self::OperationRefused => "OperationRefused",
            Self::OperationStuck => "OperationStuck",
            Self::OperationUnwound => "OperationUnwound",
            Self::OperationSuperseded => "OperationSuperseded",
            Self::OperationWaiting => "OperationWaiting",
            Self::ConfigurationWarning => "ConfigurationWarning",
        }
    }

    /// The Event's type: `Warning` if it needs the user's attention, otherwise `Normal`.
    #[must_use]
    pub(crate) fn kind(self) -> &'static str {
        match self {
            Self::OperationStarted | Self::OperationDone | Self::OperationSuperseded => "Normal",
            Self::OperationRefused
            | Self::OperationStuck
            | Self::OperationUnwound
            | Self::OperationWaiting
            | Self::ConfigurationWarning => "Warning",
        }
    }
}

impl JournalAndLeaseStore {
    /// Creates an Event on the ConfigMap that holds the release's operation journal. It needs only
    /// the permission to create Events.
    ///
    /// # Errors
    /// When the request fails. Events are informational, so the caller may continue.
    pub async fn create_event(&self, reason: Reason, text: &str, reporter: &str) -> Result<()> {
        self.publish(event(self, reason, text, reporter, Timestamp::now()))
            .await
    }

    /// Creates a `Warning` Event whose reason is free text instead of a [`Reason`].
    ///
    /// # Errors
    /// As [`Self::create_event`].
    pub async fn create_warning(&self, reason: &str, text: &str, reporter: &str) -> Result<()> {
        self.publish(core::Event {
            reason: Some(reason.to_owned()),
            ..event(
                self,
                Reason::ConfigurationWarning,
                text,
                reporter,
                Timestamp::now(),
            )
        })
        .await
    }

    /// Creates a `Normal` Event whose reason is free text instead of a [`Reason`].
    ///
    /// # Errors
    /// As [`Self::create_event`].
    pub async fn create_notice(&self, reason: &str, text: &str, reporter: &str) -> Result<()> {
        let mut notice = event(
            self,
            Reason::OperationStarted,
            text,
            reporter,
            Timestamp::now(),
        );
        notice.reason = Some(reason.to_owned());
        self.publish(notice).await
    }

    async fn publish(&self, event: core::Event) -> Result<()> {
        let object = format!("Event {}", event.reason.as_deref().unwrap_or_default());
        let events = self.client().resources().about(object);
        events.create(&event).await.map(drop)
    }
}

fn event(
    store: &JournalAndLeaseStore,
    reason: Reason,
    text: &str,
    reporter: &str,
    now: Timestamp,
) -> core::Event {
    let about = store.journal_reference();
    let namespace = store.client().namespace().to_owned();
    core::Event {
        metadata: ObjectMeta {
            generate_name: Some(format!("{}.", about.name)),
            namespace: Some(namespace.clone()),
            ..ObjectMeta::default()
        },
        involved_object: core::ObjectReference {
            api_version: Some("v1".to_owned()),
            kind: Some("ConfigMap".to_owned()),
            name: Some(about.name),
            namespace: Some(namespace),
            uid: about.uid,
            ..core::ObjectReference::default()
        },
        reason: Some(reason.name().to_owned()),
        type_: Some(reason.kind().to_owned()),
        message: Some(shortened(text)),
        count: Some(1),
        first_timestamp: Some(Time(now)),
        last_timestamp: Some(Time(now)),
        source: Some(core::EventSource {
            component: Some(FIELD_MANAGER.to_owned()),
            host: None,
        }),
        reporting_component: Some(FIELD_MANAGER.to_owned()),
        reporting_instance: Some(reporter.to_owned()),
        ..core::Event::default()
    }
}

/// Truncates a long text at a character boundary, and appends an ellipsis.
fn shortened(text: &str) -> String {
    if text.len() <= LONGEST {
        return text.to_owned();
    }
    let end = (0..=LONGEST)
        .rev()
        .find(|end| text.is_char_boundary(*end))
        .unwrap_or(0);
    format!("{}…", text.get(..end).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_text_is_cut_at_a_character() {
        assert_eq!(shortened("short"), "short");
        let long = "é".repeat(LONGEST);
        let cut = shortened(&long);
        assert!(
            cut.len() <= 1_024 && cut.ends_with("é…"),
            "{} bytes",
            cut.len()
        );
    }
}
