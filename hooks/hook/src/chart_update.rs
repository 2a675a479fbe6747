//! Keeps a new chart version from restarting servers. Some server pods contain the hook image, which changes with every version.

use std::collections::BTreeMap;
use std::time::Duration;

use midships_client_kubernetes::inventory::Change;
use midships_client_kubernetes::{Client, Error};
use midships_engine::world::CommandFault;
use serde_json::Value;

use crate::clock::Clock;
use crate::failure::Failure;
use crate::log;

const POLL: Duration = Duration::from_millis(250);
const POLLS: u32 = 240;

/// Labels the pods that differ only in the hook image as up to date. They get the new image at their next restart.
///
/// This needs no lease: a late write can only name another equivalent revision.
pub async fn keep_pods(client: &Client, cluster: &str, clock: Clock) -> Result<(), Failure> {
    for _ in 0..POLLS {
        let pods = match client.equivalent_pods(cluster).await {
            // The Role of an older chart does not allow this.
            Err(Error::Refused { code: 403, .. }) => return Ok(()),
            result => result?,
        };
        let Some(pods) = pods else {
            tokio::time::sleep(POLL).await;
            continue;
        };
        for (pod, revision) in pods {
            log::line(
                clock.now(),
                &format!(
                    "pod {} keeps running, and gets the new hook image at its next restart",
                    pod.name
                ),
            );
            if let Err(CommandFault::Declined(fault) | CommandFault::Unanswered(fault)) =
                client.change(&Change::Relabel(pod, revision)).await
            {
                return Err(Failure::Crash(format!("{}: {}", fault.object, fault.why)));
            }
        }
        return Ok(());
    }
    Err(Failure::Crash(
        "the StatefulSet controller has not observed the latest change".to_owned(),
    ))
}

/// The applied pod template digests, if the hook image is the only value that changes.
///
/// The pre-upgrade checks then expect no restart. The post-upgrade Job compares the real templates, and repeats those checks.
pub fn kept_templates(
    applied: &BTreeMap<String, String>,
    values: &Value,
    manifest: Option<&String>,
) -> Option<Value> {
    let mut old: Value = serde_json::from_str(applied.get("desired.json")?).ok()?;
    let image = old
        .pointer_mut("/values/hook")?
        .as_object_mut()?
        .remove("image")?;
    let is_kept = image != values["hook"]["image"]
        && applied.get("manifest.json") == manifest
        && includes(values, &old["values"]);
    is_kept.then(|| old["templates"].take())
}

/// A newer chart has more fields.
fn includes(new: &Value, old: &Value) -> bool {
    match old.as_object() {
        Some(fields) if !fields.is_empty() => {
            fields.iter().all(|(key, value)| includes(&new[key], value))
        }
        _ => new == old,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn no_restart_is_expected_if_only_the_hook_image_changes() {
        let old = json!({"templates": {"broker": "old"}, "values": {"hook": {"image": 1, "labels": {}}, "heap": 1}});
        let applied = [("desired.json".to_owned(), old.to_string())].into();
        let values =
            |heap| json!({"hook": {"image": 2, "labels": {}}, "heap": heap, "added": true});
        assert_eq!(
            kept_templates(&applied, &values(1), None),
            Some(json!({"broker": "old"}))
        );
        assert_eq!(kept_templates(&applied, &values(2), None), None);
        assert_eq!(
            kept_templates(&applied, &values(1), Some(&"sidecars".to_owned())),
            None
        );
    }
}
