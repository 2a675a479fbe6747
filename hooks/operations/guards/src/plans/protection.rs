//! Keeps an apply that skips the hooks from deleting a shard or a broker. Only the pre-upgrade Job lifts the protection, after a drain.
//!
//! The chart renders Argo CD's annotation. It cannot render Helm's, because an uninstall would then keep the servers too. An upgrade
//! reads that annotation from the live object and an uninstall from the manifest, so the hook sets it on the live object.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;

use crate::objects::Object;
use crate::rollout::Rollout;
use crate::snapshot::Snapshot;
use crate::steps::{Kind, Target};

const SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";
const NO_PRUNE: &str = "Prune=false";
const RESOURCE_POLICY: &str = "helm.sh/resource-policy";
/// Marks a resource policy as the hook's own.
const KEPT: &str = "midships/kept-until-drained";

fn objects(live: &Snapshot) -> impl Iterator<Item = (Kind, &dyn Object)> {
    let sets = live
        .sets
        .iter()
        .map(|set| (Kind::StatefulSet, set as &dyn Object));
    sets.chain(
        live.services
            .iter()
            .map(|service| (Kind::Service, service as _)),
    )
    .filter(|(_, object)| !object.is_terminating())
}

fn is_member(object: &dyn Object) -> bool {
    !object.label("midships/shard").is_empty() || !object.label("midships/group").is_empty()
}

/// A release that Argo CD has taken over from Helm still has Helm's annotation.
fn is_from_helm(object: &dyn Object) -> bool {
    !object.annotation("meta.helm.sh/release-name").is_empty()
        && object
            .annotation("argocd.argoproj.io/tracking-id")
            .is_empty()
}

/// A post-renderer can add the policy so that an object outlives the release. It must then get no owner.
fn is_kept_by_user(object: &dyn Object) -> bool {
    object.annotation(RESOURCE_POLICY) == "keep" && object.annotation(KEPT).is_empty()
}

/// The object's sync options, with or without the protection.
fn sync_options(object: &dyn Object, is_protected: bool) -> Option<String> {
    let others = object
        .annotation(SYNC_OPTIONS)
        .split(',')
        .filter(|option| !["", NO_PRUNE].contains(&option.trim()));
    let options: Vec<_> = others.chain(is_protected.then_some(NO_PRUNE)).collect();
    (!options.is_empty()).then(|| options.join(","))
}

/// The object's owners, with those that any version of the hook has added replaced by `own`.
fn owners(object: &dyn Object, cluster: &str, own: &[OwnerReference]) -> Vec<OwnerReference> {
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

/// Protects the members. After an apply, those that it removes are left for the deployment tool to delete.
///
/// Removing a subchart runs none of its hooks, so garbage collection has to remove what Helm keeps. It waits for both owners, the
/// headless Service and the server configuration, and no cleanup of one kind of object deletes both.
pub fn protect(rollout: &Rollout, live: &Snapshot) -> Vec<Target> {
    let due = objects(live).filter(|(_, object)| {
        is_member(*object) && (rollout.applied.is_some() || rollout.workload(*object).is_some())
    });
    let targets = due.map(|(kind, object)| {
        let mut target = Target::new(kind, object);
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
        // Argo CD neither prunes nor deletes an object that has Helm's protection.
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

/// Lets the apply delete the objects that the revision removes.
pub fn lift(rollout: &Rollout, live: &Snapshot) -> Vec<Target> {
    let user_keeps = rollout.desired.values["commonAnnotations"][SYNC_OPTIONS]
        .as_str()
        .is_some_and(|options| options.contains(NO_PRUNE));
    let removed = objects(live).filter(|(_, object)| {
        rollout.workload(*object).is_none()
            && (is_member(*object) || object.annotation(SYNC_OPTIONS).contains(NO_PRUNE))
    });
    let targets = removed.map(|(kind, object)| {
        // A changed value would conflict with Helm's server-side apply if the member came back.
        let options = sync_options(object, user_keeps).filter(|_| !is_from_helm(object));
        Target::new(kind, object)
            .annotated(RESOURCE_POLICY, is_kept_by_user(object).then_some("keep"))
            .annotated(KEPT, None)
            .annotated(SYNC_OPTIONS, options.as_deref())
    });
    targets.collect()
}

fn surplus<'a>(
    rollout: &'a Rollout,
    live: &'a Snapshot,
    wanted: Kind,
) -> impl Iterator<Item = &'a dyn Object> {
    objects(live)
        .filter(move |(kind, object)| {
            *kind == wanted && is_member(*object) && rollout.workload(*object).is_none()
        })
        .map(|(_, object)| object)
}

/// The Services of removed brokers that Helm has lost track of. The step keeps those whose StatefulSet still exists.
pub fn surplus_services(rollout: &Rollout, live: &Snapshot) -> Vec<Target> {
    let services = surplus(rollout, live, Kind::Service).filter(|service| is_from_helm(*service));
    services
        .map(|service| Target::new(Kind::Service, service))
        .collect()
}

/// After an apply, the names of the StatefulSets that are not in the values and still wait for a drain.
#[must_use]
pub fn undrained<'a>(rollout: &'a Rollout, live: &'a Snapshot) -> Vec<&'a str> {
    surplus(rollout, live, Kind::StatefulSet)
        .map(Object::name)
        .collect()
}
