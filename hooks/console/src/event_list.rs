//! Selects the Events of a release's objects.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::Event;
use midships_client_kubernetes::caller::resources;
use midships_questions_releases::releases::full_names;
use midships_questions_releases::scheduled::is_scheduled_job;
use schemars::JsonSchema;
use serde::Serialize;

use crate::caller::CallerToken;
use crate::problem::Result;
use crate::releases::ReleasePath;
use crate::state::SharedState;

/// A Kubernetes Event.
#[derive(Clone, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Told")]
pub(crate) struct ListedEvent {
    /// Time of the most recent occurrence.
    pub seen: Option<String>,
    /// Whether the Event type is `Warning`.
    pub is_warning: bool,
    /// The involved object, such as `Pod carts-redis-server-0`.
    pub object: String,
    /// Short, machine-readable reason.
    pub reason: String,
    /// Human-readable message.
    pub message: String,
    /// Number of occurrences.
    pub count: i32,
}

/// Lists the current Events of a release, newest first.
pub(crate) async fn list_events(
    shared: &SharedState,
    caller: &CallerToken,
    which: &ReleasePath,
) -> Result<Vec<ListedEvent>> {
    let api = shared.cluster().asked_by(caller);
    let namespace = which.namespace.as_str();
    let (all, names) = futures::join!(
        resources::<Event>(&api, Some(namespace)).list(""),
        full_names(&api, namespace),
    );
    Ok(release_events(&all?, which.release.as_str(), &names?))
}

/// Selects the Events of objects whose names start with the release's full name, but not with the longer full name of another
/// release.
fn release_events(all: &[Event], full_name: &str, names: &BTreeSet<String>) -> Vec<ListedEvent> {
    let begins = |name: &str, full_name: &str| {
        let rest = name.strip_prefix(full_name);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    };
    let is_own = |name: &str| {
        let mut others = names.iter().filter(|other| other.len() > full_name.len());
        begins(name, full_name) && !others.any(|other| begins(name, other))
    };
    let own = all.iter().filter_map(|event| {
        let object = &event.involved_object;
        let name = object.name.as_deref().unwrap_or_default();
        (is_own(name) && !is_schedule_noise(event, full_name)).then(|| ListedEvent {
            seen: event
                .last_timestamp
                .as_ref()
                .map(|time| time.0)
                .or(event.event_time.as_ref().map(|time| time.0))
                .map(|time| time.to_string()),
            is_warning: event.type_.as_deref() == Some("Warning"),
            object: format!("{} {name}", object.kind.as_deref().unwrap_or_default()),
            reason: event.reason.clone().unwrap_or_default(),
            message: event.message.clone().unwrap_or_default(),
            count: event.count.unwrap_or(1),
        })
    });
    let mut own: Vec<ListedEvent> = own.collect();
    own.sort_by(|one, other| other.seen.cmp(&one.seen));
    own
}

/// Whether an Event only records that a scheduled self-healing Job was created, ran or finished. These Events are so frequent that
/// they would bury all other Events.
fn is_schedule_noise(event: &Event, full_name: &str) -> bool {
    let object = &event.involved_object;
    let name = object.name.as_deref().unwrap_or_default();
    let is_scheduled = match object.kind.as_deref() {
        Some("CronJob") => name.strip_prefix(full_name) == Some("-after"),
        Some("Job") => is_scheduled_job(full_name, name),
        Some("Pod") => name
            .rsplit_once('-')
            .is_some_and(|(job, _)| is_scheduled_job(full_name, job)),
        _ => false,
    };
    is_scheduled && event.type_.as_deref() != Some("Warning")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn routine_events_of_self_healing_jobs_are_omitted() {
        for (kind, name, severity, expected) in [
            ("CronJob", "carts-after", "Normal", 0),
            ("Job", "carts-after-29974070", "Normal", 0),
            ("Pod", "carts-after-29974070-x7k2p", "Normal", 0),
            ("Pod", "carts-after-29974070-x7k2p", "Warning", 1),
            ("Job", "carts-after", "Normal", 1),
            ("Pod", "carts-after-24567", "Normal", 1),
            ("ConfigMap", "carts-journal", "Normal", 1),
        ] {
            let event = json!({"metadata": {}, "involvedObject": {"kind": kind, "name": name}, "type": severity});
            let listed = release_events(
                &[serde_json::from_value(event).unwrap()],
                "carts",
                &BTreeSet::new(),
            );
            assert_eq!(listed.len(), expected, "{kind} {name} {severity}");
        }
    }

    #[test]
    fn events_of_the_release_alone_are_told_the_newest_first() {
        let event = |name: &str, minute: u32| -> Event {
            serde_json::from_value(json!({
                "metadata": {}, "involvedObject": {"kind": "Pod", "name": name}, "reason": "Killing", "type": "Warning",
                "lastTimestamp": format!("2026-01-01T00:{minute:02}:00Z")
            }))
            .unwrap()
        };
        let all = [
            event("carts-redis-server-0", 1),
            event("carts-redis2-server-0", 2),
            event("carts-redis", 3),
            event("carts-redis-sessions-server-0", 4),
        ];
        let names = ["carts-redis", "carts-redis-sessions"].map(str::to_owned);
        let told = release_events(&all, "carts-redis", &names.into());
        let objects: Vec<&str> = told.iter().map(|told| told.object.as_str()).collect();
        assert_eq!(objects, ["Pod carts-redis", "Pod carts-redis-server-0"]);
        assert!(told[0].is_warning);
    }
}
