//! The confirmation prompt that `backup restore` shows before it overwrites data.

use std::time::Duration;

use jiff::Timestamp;
use midships_backup_redis::continuous::point::RecoveryTarget;
use midships_client_kubernetes::Client;
use midships_engine::step::Problem;
use midships_questions_releases::{ReleaseRef, families};

use super::arguments::{OverwriteMode, RestoreArguments};
use crate::input::confirmation;
use crate::kubernetes::lookup::UserKubernetesClient;

const QUERY_TIMEOUT: Duration = Duration::from_secs(15);

/// Whether the user has to confirm this restore.
pub(crate) fn is_needed(restore: &RestoreArguments) -> bool {
    !matches!(restore.overwrite, OverwriteMode::Never) && restore.confirmation.is_needed()
}

/// Prompts the user to confirm a restore into a release.
pub(crate) async fn confirm_release(
    restore: &RestoreArguments,
    client: &Client,
    full_name: &str,
) -> Result<(), Problem> {
    let place = ReleaseRef {
        namespace: client.namespace().to_owned(),
        full_name: full_name.to_owned(),
    };
    let keys = tokio::time::timeout(QUERY_TIMEOUT, Box::pin(count_keys(client, &place))).await;
    confirm(
        restore,
        &confirmation::release(full_name, &place.namespace),
        keys.ok().flatten(),
    )
}

/// Prompts the user to confirm a restore into `target`. `keys` is its current number of keys.
pub(crate) fn confirm(
    restore: &RestoreArguments,
    target: &str,
    keys: Option<u64>,
) -> Result<(), Problem> {
    confirmation::ask(&text(restore, target, keys)?)
}

/// Counts the keys on all masters. Returns `None` if the user may not query the servers, or a
/// master does not respond.
async fn count_keys(client: &Client, place: &ReleaseRef) -> Option<u64> {
    let (family, access) = families::access(&UserKubernetesClient::of(client.clone()), place)
        .await
        .ok()?;
    let topology = (family.topology)(&access).await.ok()?.json;
    let masters = topology["servers"]
        .as_array()?
        .iter()
        .filter(|it| it["part"] == "master");
    masters
        .map(|it| it["keys"].as_u64())
        .reduce(|sum, keys| Some(sum? + keys?))?
}

fn text(restore: &RestoreArguments, target: &str, keys: Option<u64>) -> Result<String, Problem> {
    let source = match (restore.moment()?, restore.selection.backup.as_str()) {
        (Some(RecoveryTarget::At(time)), _) => {
            let age =
                jiff::SignedDuration::from_secs(Timestamp::now().duration_since(time).as_secs());
            format!("the data of {time} ({age:#} ago)")
        }
        (Some(RecoveryTarget::Before(point)), _) => {
            format!("the data just before the event at {}", point.time())
        }
        (Some(RecoveryTarget::BeforeDeletion(_)), _) => {
            "the data just before the last deletion of a matching key".to_owned()
        }
        (Some(RecoveryTarget::EndOf(window)), _) => format!("the end of window {window}"),
        (Some(_), _) => "the end of the newest window".to_owned(),
        (None, _) if !restore.file.is_empty() => restore.file.join(", "),
        (None, "latest") => "the newest backup".to_owned(),
        (None, id) => format!("backup {id}"),
    };
    let origin = restore
        .origin
        .from
        .as_ref()
        .map(|release| format!(", from {release}"));
    let replaced = match (restore.overwrite, &restore.keys[..]) {
        (OverwriteMode::Everything, _) => {
            "ALL keys and functions; those that the source lacks are deleted".to_owned()
        }
        (_, []) => "every key and function that the source has".to_owned(),
        (_, patterns) => format!(
            "the keys that match {}, if the source has them",
            patterns.join(" or ")
        ),
    };
    let undo = if restore.skip_backup || restore.selection.place.release.is_none() {
        "NOT possible, because no backup is taken first"
    } else {
        "possible, because the target is backed up first"
    };
    let count = keys.map_or("number of keys unknown".to_owned(), |keys| {
        format!("{keys} keys now")
    });
    Ok(format!(
        "Target:   {target} ({count})\nSource:   {source}{}\nReplaces: {replaced}\nUndo:     {undo}",
        origin.unwrap_or_default()
    ))
}
