//! Collects the parts of a bug report: findings, objects, Events, journals and logs.

use std::collections::BTreeSet;
use std::io;

use futures::future::join_all;
use futures::{StreamExt, stream};
use midships_answers::QueryResult;
use midships_client_kubernetes::logs::ContainerLog;
use midships_client_kubernetes::resources::ListParams;
use midships_client_kubernetes::{JournalAndLeaseStore, ResourceApi};
use midships_engine::journal;
use midships_questions_releases::api::path;
use midships_questions_releases::details::{CLUSTER, pods_of};
use midships_questions_releases::doctor::examine;
use midships_questions_releases::logs::Redactor;
use midships_questions_releases::logs::saved::SavedLogs;
use midships_questions_releases::releases::full_names;
use midships_questions_releases::{ReleaseRef, UserFacingError};
use serde_json::Value;

use super::archive::Archive;
use crate::commands::logs::{CONCURRENCY, MAX_BYTES, TIMEOUT};
use crate::kubernetes::lookup::{
    COPIES_JOURNAL, GUARD_JOURNAL, RESTORE_JOURNAL, UserKubernetesClient, unread,
};

const LOG_LINES: u32 = 5_000;

/// The kinds of objects in a report, which never include Secrets. They are read untyped, to keep
/// the fields of any Kubernetes version.
const KINDS: [(&str, &str); 11] = [
    ("/api/v1", "pods"),
    ("/api/v1", "services"),
    ("/api/v1", "persistentvolumeclaims"),
    ("/api/v1", "configmaps"),
    ("/apis/apps/v1", "statefulsets"),
    ("/apis/apps/v1", "deployments"),
    ("/apis/batch/v1", "jobs"),
    ("/apis/batch/v1", "cronjobs"),
    ("/apis/policy/v1", "poddisruptionbudgets"),
    ("/apis/networking.k8s.io/v1", "networkpolicies"),
    ("/apis/networking.k8s.io/v1", "ingresses"),
];

/// Adds every part. Only a failure to write the archive is an error.
pub(super) async fn add_all(
    archive: &mut Archive,
    api: &UserKubernetesClient,
    place: &ReleaseRef,
) -> io::Result<()> {
    findings(archive, api, place).await?;
    objects(archive, api, place).await?;
    events(archive, api, place).await?;
    journals(archive, api, place).await?;
    container_logs(archive, api, place).await?;
    saved_logs(archive, api, place).await
}

async fn findings(
    archive: &mut Archive,
    api: &UserKubernetesClient,
    place: &ReleaseRef,
) -> io::Result<()> {
    let Some(diagnosis) = archive.known("findings", Box::pin(examine(api, place)).await) else {
        return Ok(());
    };
    archive.json("findings.json", &diagnosis)?;
    archive.text("findings.txt", &diagnosis.text())
}

async fn items(
    api: &UserKubernetesClient,
    place: &ReleaseRef,
    (group, kind): (&str, &str),
    labels: &str,
) -> Result<Vec<Value>, UserFacingError> {
    let objects = ResourceApi::at(api, &path(group, Some(&place.namespace), kind), kind);
    objects
        .select(ListParams::default().labels(labels), Some)
        .await
}

async fn objects(
    archive: &mut Archive,
    api: &UserKubernetesClient,
    place: &ReleaseRef,
) -> io::Result<()> {
    let labels = format!("{CLUSTER}={}", place.full_name);
    let lists = join_all(KINDS.map(|kind| items(api, place, kind, &labels))).await;
    for ((_, kind), list) in KINDS.into_iter().zip(lists) {
        let name = format!("objects/{kind}.json");
        let Some(list) = archive.known(&name, list) else {
            continue;
        };
        archive.json(&name, &list)?;
        for map in list.iter().filter(|_| kind == "configmaps") {
            configuration(archive, map)?;
        }
    }
    Ok(())
}

/// Copies the servers' configuration and the release's values out of a ConfigMap, where they are hard to read.
fn configuration(archive: &mut Archive, map: &Value) -> io::Result<()> {
    let name = map["metadata"]["name"].as_str().unwrap_or_default();
    for (key, text) in map["data"].as_object().into_iter().flatten() {
        let (file, text) = (
            format!("configuration/{name}/{key}"),
            text.as_str().unwrap_or_default(),
        );
        match (key.as_str(), key.rsplit('.').next()) {
            ("desired.json", _) => match serde_json::from_str::<Value>(text) {
                Ok(desired) => archive.json(&file, &desired)?,
                Err(error) => archive.missing(&file, &error),
            },
            ("enabled_plugins", _) | (_, Some("conf" | "config" | "cfg" | "properties")) => {
                archive.text(&file, text)?;
            }
            _ => {}
        }
    }
    Ok(())
}

async fn events(
    archive: &mut Archive,
    api: &UserKubernetesClient,
    place: &ReleaseRef,
) -> io::Result<()> {
    let (events, releases) = futures::join!(
        items(api, place, ("/api/v1", "events"), ""),
        full_names(api, &place.namespace)
    );
    let read = events.and_then(|events| Ok((events, releases?)));
    let Some((mut events, releases)) = archive.known("events.json", read) else {
        return Ok(());
    };
    events.retain(|event| {
        let object = event["involvedObject"]["name"].as_str().unwrap_or_default();
        belongs(object, &place.full_name, &releases)
    });
    events.sort_by_cached_key(|event| {
        let times = ["lastTimestamp", "eventTime"].map(|time| event[time].as_str());
        times.into_iter().flatten().next().map(str::to_owned)
    });
    archive.json("events.json", &events)
}

/// Whether an Event's object belongs to the release. Events have no labels and outlive their
/// objects, so the release with the longest matching name prefix is taken as the owner.
fn belongs(object: &str, full_name: &str, releases: &BTreeSet<String>) -> bool {
    let is_named_after = |release: &str| {
        [Some(object), object.strip_prefix("data-")]
            .into_iter()
            .filter_map(|name| name?.strip_prefix(release))
            .any(|rest| rest.is_empty() || rest.starts_with('-'))
    };
    is_named_after(full_name)
        && !releases
            .iter()
            .any(|other| other.len() > full_name.len() && is_named_after(other))
}

async fn journals(
    archive: &mut Archive,
    api: &UserKubernetesClient,
    place: &ReleaseRef,
) -> io::Result<()> {
    for section in ["", GUARD_JOURNAL, RESTORE_JOURNAL, COPIES_JOURNAL] {
        let name = format!("journal.{section}txt");
        let mut store =
            JournalAndLeaseStore::new(api.client.clone(), &place.full_name).section(section);
        let read = store.read_journal().await;
        let Some(stored) = archive.known(&name, read.map_err(|fault| unread("journal", &fault)))
        else {
            break;
        };
        if section.is_empty() || !stored.data.is_empty() {
            archive.text(&name, &journal::describe(&stored))?;
        }
    }
    Ok(())
}

async fn container_logs(
    archive: &mut Archive,
    api: &UserKubernetesClient,
    place: &ReleaseRef,
) -> io::Result<()> {
    let pods = archive.known("logs", pods_of(api, place).await);
    let logs = pods.iter().flatten().flat_map(ContainerLog::of);
    let mut texts = stream::iter(logs)
        .map(async |log| {
            let text = api.client.log(&log, LOG_LINES, MAX_BYTES, TIMEOUT).await;
            (log, text)
        })
        .buffer_unordered(CONCURRENCY);
    while let Some((log, text)) = texts.next().await {
        let suffix = if log.is_previous { ".previous" } else { "" };
        let name = format!("logs/{}/{}{suffix}.log", log.pod, log.container);
        if let Some(text) = archive.known(&name, text) {
            archive.text(&name, &text)?;
        }
    }
    Ok(())
}

async fn saved_logs(
    archive: &mut Archive,
    api: &UserKubernetesClient,
    place: &ReleaseRef,
) -> io::Result<()> {
    let Some(saved) = archive.known("saved-logs", SavedLogs::read(api, place).await) else {
        return Ok(());
    };
    for log in saved.list() {
        let name = format!("saved-logs/{}.log", log.id.trim_end_matches(".gz"));
        // An empty redactor is enough here, because `archive.text` masks the release's secrets.
        if let Some(text) = archive.known(&name, saved.text(&log.id, &Redactor::default())) {
            archive.text(&name, &text)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_of_a_release_with_a_longer_name_are_left_out() {
        let releases = ["shop-redis", "shop-redis-sentinel"]
            .map(str::to_owned)
            .into();
        for (object, expected) in [
            ("shop-redis", true),
            ("shop-redis-after-x7k2p", true),
            ("data-shop-redis-server-0", true),
            ("shop-redis-sentinel-server-0", false),
            ("shop-redistribute", false),
        ] {
            assert_eq!(
                belongs(object, "shop-redis", &releases),
                expected,
                "{object}"
            );
        }
    }
}
