//! Reconciles the labels and annotations of PVCs with the Helm values. The volume claim template
//! cannot carry them, because it is immutable.

use std::collections::BTreeMap;

use midships_model::fields::PassThroughObject;

use super::claims::of_members;
use crate::objects::ObjectMetadataAccess;
use crate::rollout::HelmRollout;
use crate::snapshot::ReleaseObjectSnapshot;
use crate::steps::{ObjectKind, TargetObject};

/// The annotations that list the keys which the hook has set, so that it removes only those.
const OWN_LABELS: &str = "midships/labels";
const OWN_ANNOTATIONS: &str = "midships/annotations";

/// Returns the declared labels or annotations, plus a `None` value for each key in the
/// comma-separated `previous` list that is no longer declared.
fn entries(declared: &PassThroughObject, previous: &str) -> BTreeMap<String, Option<String>> {
    let removed = previous.split_terminator(',').map(|key| (key, None));
    let wanted = declared.iter().map(|(key, value)| (&**key, value.as_str()));
    removed
        .chain(wanted)
        .filter(|(key, _)| !key.starts_with("midships/"))
        .map(|(key, value)| (key.to_owned(), value.map(str::to_owned)))
        .collect()
}

fn keys(declared: &PassThroughObject) -> Option<String> {
    let keys: Vec<_> = declared.keys().map(String::as_str).collect();
    (!keys.is_empty()).then(|| keys.join(","))
}

/// Returns the PVCs with their desired labels and annotations. In the post-upgrade Job, skips PVCs
/// for which the values declare none, because the Role then allows no patch.
pub(crate) fn targets(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Vec<TargetObject> {
    let targets = of_members(rollout, live).filter_map(|(workload, claim, _)| {
        let declared = rollout.claims(workload);
        if rollout.applied.is_none()
            && declared.labels.is_empty()
            && declared.annotations.is_empty()
        {
            return None;
        }
        let mut target = TargetObject::new(ObjectKind::Claim, claim);
        for (key, value) in entries(&declared.labels, claim.annotation(OWN_LABELS)) {
            match value {
                Some(value) => drop(target.labels.insert(key, value)),
                None => target.removed_labels.push(key),
            }
        }
        target.annotations = entries(&declared.annotations, claim.annotation(OWN_ANNOTATIONS));
        Some(
            target
                .annotated(OWN_LABELS, keys(&declared.labels).as_deref())
                .annotated(OWN_ANNOTATIONS, keys(&declared.annotations).as_deref()),
        )
    });
    targets.collect()
}
