//! Keeps an apply that skips the hooks from deleting a shard or a broker. Only the pre-upgrade Job lifts the protection, after a drain.
//!
//! The chart renders Argo CD's annotation. It cannot render Helm's, because an uninstall would then keep the servers too. An upgrade
//! reads that annotation from the live object and an uninstall from the manifest, so the hook sets it on the live object.

use midships_client_kubernetes::dynamic::{Kind, name_of};
use midships_client_kubernetes::{Client, Error};
use serde_json::{Value, json};

use super::rollout::Rollout;
use super::snapshot::Snapshot;
use crate::log;
use crate::objects::{annotation, is_terminating, items, label, reference, text};

const SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";
const NO_PRUNE: &str = "Prune=false";
const RESOURCE_POLICY: &str = "helm.sh/resource-policy";
/// Marks a resource policy as the hook's own.
const KEPT: &str = "midships/kept-until-drained";

fn objects(snapshot: &Snapshot) -> impl Iterator<Item = (Kind, &Value)> {
    let sets = snapshot.sets.iter().map(|set| (Kind::STATEFUL_SET, set));
    sets.chain(
        snapshot
            .services
            .iter()
            .map(|service| (Kind::SERVICE, service)),
    )
    .filter(|(_, object)| !is_terminating(object))
}

fn is_member(object: &Value) -> bool {
    ["midships/shard", "midships/group"]
        .iter()
        .any(|key| !label(object, key).is_empty())
}

/// A release that Argo CD has taken over from Helm still has Helm's annotation.
fn is_from_helm(object: &Value) -> bool {
    !annotation(object, "meta.helm.sh/release-name").is_empty()
        && annotation(object, "argocd.argoproj.io/tracking-id").is_empty()
}

/// A post-renderer can add the policy so that an object outlives the release. It must then get no owner.
fn is_kept_by_user(object: &Value) -> bool {
    annotation(object, RESOURCE_POLICY) == "keep" && annotation(object, KEPT).is_empty()
}

/// The object's sync options, with or without the protection.
fn sync_options(object: &Value, is_protected: bool) -> Option<String> {
    let others = annotation(object, SYNC_OPTIONS)
        .split(',')
        .filter(|option| !["", NO_PRUNE].contains(&option.trim()));
    let options: Vec<_> = others.chain(is_protected.then_some(NO_PRUNE)).collect();
    (!options.is_empty()).then(|| options.join(","))
}

/// The metadata that an object lacks to be protected.
fn protection(object: &Value, owners: &[Value]) -> Option<Value> {
    let is_kept = !annotation(object, KEPT).is_empty();
    let present = items(&object["metadata"]["ownerReferences"]);
    if is_from_helm(object) {
        let is_complete = is_kept && owners.iter().all(|owner| present.contains(owner));
        (!is_complete && !is_kept_by_user(object))
            .then(|| json!({"annotations": {RESOURCE_POLICY: "keep", KEPT: "true"}, "ownerReferences": owners}))
    } else if is_kept {
        // Argo CD neither prunes nor deletes an object that has Helm's protection.
        Some(
            json!({"annotations": {RESOURCE_POLICY: null, KEPT: null, SYNC_OPTIONS: sync_options(object, true)}, "ownerReferences": null}),
        )
    } else {
        (!annotation(object, SYNC_OPTIONS).contains(NO_PRUNE))
            .then(|| json!({"annotations": {SYNC_OPTIONS: sync_options(object, true)}}))
    }
}

/// Protects the desired members after an apply. Before one, it protects those that would be removed, which older charts did not.
pub async fn protect(client: &Client, rollout: &Rollout, snapshot: &Snapshot) -> Result<(), Error> {
    let is_due = |object: &Value| {
        is_member(object) && rollout.workload(object).is_none() == rollout.applied.is_some()
    };
    let members: Vec<_> = objects(snapshot)
        .filter(|(_, object)| is_due(object))
        .collect();
    // Removing a subchart runs none of its hooks, so garbage collection has to remove what Helm keeps. It waits for all owners, and
    // two of different kinds make an accident harmless.
    let mut owners = Vec::new();
    if rollout.applied.is_none() && members.iter().any(|(_, object)| is_from_helm(object)) {
        let name = rollout.object("after");
        let (map, account) = tokio::try_join!(
            client.objects(Kind::CONFIG_MAP).get(&name),
            client.objects(Kind::SERVICE_ACCOUNT).get(&name)
        )?;
        owners.extend(
            map.zip(account)
                .into_iter()
                .flat_map(|(map, account)| [reference(&map), reference(&account)]),
        );
    }
    for (kind, object) in members {
        if let Some(metadata) = protection(object, &owners) {
            client
                .objects(kind)
                .patch_metadata(object, metadata)
                .await?;
        }
    }
    Ok(())
}

/// Lets the apply delete the objects that the revision removes.
pub async fn release(client: &Client, rollout: &Rollout, snapshot: &Snapshot) -> Result<(), Error> {
    let user_keeps =
        text(&rollout.desired.values["commonAnnotations"][SYNC_OPTIONS]).contains(NO_PRUNE);
    for (kind, object) in objects(snapshot).filter(|(_, object)| rollout.workload(object).is_none())
    {
        if is_member(object) || annotation(object, SYNC_OPTIONS).contains(NO_PRUNE) {
            let policy = is_kept_by_user(object).then_some("keep");
            // A changed value would conflict with Helm's server-side apply if the member came back.
            let options = sync_options(object, user_keeps).filter(|_| !is_from_helm(object));
            client
                .objects(kind)
                .patch_metadata(
                    object,
                    json!({"annotations": {RESOURCE_POLICY: policy, KEPT: null, SYNC_OPTIONS: options}}),
                )
                .await?;
        }
    }
    Ok(())
}

/// Deletes the Services of removed brokers that Helm has lost track of. Returns whether no member still waits for a drain.
pub async fn clean_up(
    client: &Client,
    rollout: &Rollout,
    snapshot: &Snapshot,
) -> Result<bool, Error> {
    let is_surplus = |object: &Value| {
        is_member(object) && !is_terminating(object) && rollout.workload(object).is_none()
    };
    if !objects(snapshot).any(|(_, object)| is_surplus(object)) {
        return Ok(true);
    }
    let mut sets = client
        .objects(Kind::STATEFUL_SET)
        .list(&rollout.selector())
        .await?;
    sets.retain(is_surplus);
    for service in snapshot
        .services
        .iter()
        .filter(|service| is_surplus(service) && is_from_helm(service))
    {
        if sets.iter().all(|set| name_of(set) != name_of(service)) {
            client.objects(Kind::SERVICE).delete(service).await?;
        }
    }
    for set in &sets {
        log::note(&format!(
            "WARNING: StatefulSet {} is not in the values but may hold data; run `helm upgrade` to drain it",
            name_of(set)
        ));
    }
    Ok(sets.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_that_the_user_keeps_gets_no_owner() {
        let object = json!({"metadata": {"annotations": {"meta.helm.sh/release-name": "r", RESOURCE_POLICY: "keep"}}});
        assert_eq!(protection(&object, &[json!({"uid": "a"})]), None);
    }

    #[test]
    fn the_users_sync_options_are_kept() {
        let object = |options| json!({"metadata": {"annotations": {SYNC_OPTIONS: options}}});
        assert_eq!(
            sync_options(&object("Delete=false,Prune=false"), false).unwrap(),
            "Delete=false"
        );
        assert_eq!(sync_options(&object("Prune=false"), false), None);
        assert_eq!(
            protection(&object("Delete=false"), &[]).unwrap(),
            object("Delete=false,Prune=false")["metadata"]
        );
        assert_eq!(protection(&object("Prune=false"), &[]), None);
    }

    #[test]
    fn helms_protection_is_written_once_and_removed_for_argo_cd() {
        let owners = [json!({"uid": "a"}), json!({"uid": "b"})];
        let mut object = json!({"metadata": {"annotations": {"meta.helm.sh/release-name": "r"}}});
        object["metadata"] = protection(&object, &owners).unwrap();
        object["metadata"]["annotations"]["meta.helm.sh/release-name"] = json!("r");
        assert_eq!(
            (
                annotation(&object, RESOURCE_POLICY),
                protection(&object, &owners)
            ),
            ("keep", None)
        );
        object["metadata"]["annotations"]["argocd.argoproj.io/tracking-id"] = json!("shop");
        let expected = json!({"annotations": {RESOURCE_POLICY: null, KEPT: null, SYNC_OPTIONS: NO_PRUNE}, "ownerReferences": null});
        assert_eq!(protection(&object, &[]), Some(expected));
    }
}
