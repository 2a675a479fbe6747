//! Keeps an upgrade that skips the hooks from deleting a shard or a broker. Only the pre-upgrade
//! Job lifts the protection, after a drain.
//!
//! The chart renders Argo CD's `Prune=false` annotation. It cannot render Helm's `keep` resource
//! policy, because an uninstall would then keep the servers too. Helm reads that policy from the
//! live object in an upgrade, but from the manifest in an uninstall, so the hook sets it on the
//! live object.

use k8s_openapi::api::core::v1::Service;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;

use crate::objects::ObjectMetadataAccess;
use crate::rollout::{HelmRollout, served_pod};
use crate::snapshot::ReleaseObjectSnapshot;
use crate::steps::{ObjectKind, TargetObject};

pub(super) const SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";
const NO_PRUNE: &str = "Prune=false";
const RESOURCE_POLICY: &str = "helm.sh/resource-policy";
/// The annotation that shows that the hook, and not the user, set Helm's resource policy.
const KEPT: &str = "midships/kept-until-drained";

fn objects(
    live: &ReleaseObjectSnapshot,
) -> impl Iterator<Item = (ObjectKind, &dyn ObjectMetadataAccess)> {
    let sets = live
        .sets
        .iter()
        .map(|set| (ObjectKind::StatefulSet, set as &dyn ObjectMetadataAccess));
    sets.chain(
        live.services
            .iter()
            .map(|service| (ObjectKind::Service, service as _)),
    )
    .filter(|(_, object)| !object.is_terminating())
}

fn is_member(object: &dyn ObjectMetadataAccess) -> bool {
    !object.label("midships/shard").is_empty() || !object.label("midships/group").is_empty()
}

/// Whether Helm manages the object. Argo CD's tracking ID is checked too, because an object keeps
/// Helm's annotation after a move to Argo CD.
fn is_from_helm(object: &dyn ObjectMetadataAccess) -> bool {
    !object.annotation("meta.helm.sh/release-name").is_empty()
        && object
            .annotation("argocd.argoproj.io/tracking-id")
            .is_empty()
}

/// Whether the user set the `keep` resource policy, for example with a post-renderer, so that the
/// object outlives the release. Such an object must get no owner reference.
fn is_kept_by_user(object: &dyn ObjectMetadataAccess) -> bool {
    object.annotation(RESOURCE_POLICY) == "keep" && object.annotation(KEPT).is_empty()
}

/// Returns the object's Argo CD sync options, with `Prune=false` added or removed.
pub(super) fn sync_options(
    object: &dyn ObjectMetadataAccess,
    is_protected: bool,
) -> Option<String> {
    let others = object
        .annotation(SYNC_OPTIONS)
        .split(',')
        .filter(|option| !["", NO_PRUNE].contains(&option.trim()));
    let options: Vec<_> = others.chain(is_protected.then_some(NO_PRUNE)).collect();
    (!options.is_empty()).then(|| options.join(","))
}

/// Returns the object's owner references, with those added by any version of the hook replaced by
/// `own`.
fn owners(
    object: &dyn ObjectMetadataAccess,
    cluster: &str,
    own: &[OwnerReference],
) -> Vec<OwnerReference> {
    let is_own =
        |owner: &OwnerReference| owner.api_version == "v1" && owner.name.starts_with(cluster);
    let others = object
        .meta()
        .owner_references
        .iter()
        .flatten()
        .filter(|owner| !is_own(owner));
    others.chain(own).cloned().collect()
}

/// Whether a Service of the release is protected from deletion during upgrades. A Service that is
/// reachable from outside the cluster is not, so that it disappears with the values that expose it.
/// The exception is a Service that was protected before it was exposed.
#[must_use]
pub fn is_guarded(service: &Service) -> bool {
    if served_pod(service).is_none() || service.label("midships/shard").is_empty() {
        return !service.label("midships/group").is_empty()
            && !service.name().ends_with("-outside");
    }
    let kind = service.spec.as_ref().and_then(|spec| spec.type_.as_deref());
    kind == Some("ClusterIP")
        || !service.annotation(KEPT).is_empty()
        || service.annotation(SYNC_OPTIONS).contains(NO_PRUNE)
}

/// Protects the StatefulSets and Services of shards and brokers from deletion. Once the manifests
/// are applied, objects that the revision removes are skipped, so that the deployment tool can
/// delete them.
///
/// Removing a subchart runs none of its hooks, so owner references let garbage collection delete
/// the objects that Helm keeps. There are two owners, the headless Service and the server
/// ConfigMap, so that deleting all objects of one kind does not delete the servers.
pub(crate) fn protect(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<TargetObject> {
    let due = objects(live).filter(|(_, object)| {
        is_member(*object) && (rollout.applied.is_some() || rollout.renders(*object))
    });
    let targets = due.map(|(kind, object)| {
        let mut target = TargetObject::new(kind, object);
        let is_owned = is_from_helm(object) && !is_kept_by_user(object);
        target.owners = Some(owners(
            object,
            &rollout.desired.full_name,
            if is_owned { &live.owners } else { &[] },
        ));
        if is_owned {
            return target
                .annotated(RESOURCE_POLICY, Some("keep"))
                .annotated(KEPT, Some("true"));
        }
        // Remove the hook's Helm resource policy, because Argo CD neither prunes nor deletes an
        // object that has it.
        if !object.annotation(KEPT).is_empty() {
            target = target
                .annotated(RESOURCE_POLICY, None)
                .annotated(KEPT, None);
        }
        if !is_from_helm(object) && !object.annotation(SYNC_OPTIONS).contains(NO_PRUNE) {
            target = target.annotated(SYNC_OPTIONS, sync_options(object, true).as_deref());
        }
        target
    });
    targets.collect()
}

/// Removes the deletion protection from the objects that the revision removes, so that the
/// deployment tool can delete them.
pub(crate) fn lift(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<TargetObject> {
    let user_keeps = rollout.desired.view().common_annotations()[SYNC_OPTIONS]
        .as_str()
        .is_some_and(|options| options.contains(NO_PRUNE));
    let removed = objects(live).filter(|(_, object)| {
        !rollout.renders(*object)
            && (is_member(*object) || object.annotation(SYNC_OPTIONS).contains(NO_PRUNE))
    });
    let targets = removed.map(|(kind, object)| {
        // Under Helm, remove the sync options instead of editing them. A changed value would
        // conflict with server-side apply if the shard or broker were added again.
        let options = sync_options(object, user_keeps).filter(|_| !is_from_helm(object));
        TargetObject::new(kind, object)
            .annotated(RESOURCE_POLICY, is_kept_by_user(object).then_some("keep"))
            .annotated(KEPT, None)
            .annotated(SYNC_OPTIONS, options.as_deref())
    });
    targets.collect()
}

fn surplus<'a>(
    rollout: &'a HelmRollout,
    live: &'a ReleaseObjectSnapshot,
    wanted: ObjectKind,
) -> impl Iterator<Item = &'a dyn ObjectMetadataAccess> {
    objects(live)
        .filter(move |(kind, object)| {
            *kind == wanted && is_member(*object) && !rollout.renders(*object)
        })
        .map(|(_, object)| object)
}

/// Returns the Services of removed brokers and servers, which Helm no longer tracks. The Services
/// of an undrained shard are left out, because they still serve its keys. The deletion step also
/// keeps a broker's Service while the broker's StatefulSet exists.
pub(crate) fn surplus_services(
    rollout: &HelmRollout,
    live: &ReleaseObjectSnapshot,
) -> Vec<TargetObject> {
    let undrained = undrained(rollout, live);
    let services = surplus(rollout, live, ObjectKind::Service).filter(|service| {
        is_from_helm(*service)
            && served_pod(*service).is_none_or(|(set, _)| !undrained.contains(&set))
    });
    services
        .map(|service| TargetObject::new(ObjectKind::Service, service))
        .collect()
}

/// Returns the names of the StatefulSets that the applied values no longer include, but that still
/// exist because they have not been drained.
#[must_use]
pub fn undrained<'a>(rollout: &'a HelmRollout, live: &'a ReleaseObjectSnapshot) -> Vec<&'a str> {
    surplus(rollout, live, ObjectKind::StatefulSet)
        .map(ObjectMetadataAccess::name)
        .collect()
}
