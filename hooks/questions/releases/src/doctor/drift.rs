//! Findings about objects that were deleted or changed after the release was applied.

use serde_json::Value;

use super::catalog::FindingKind;
use super::commands::quote;
use super::difference::{FieldDifference, differences};
use super::finding::{Diagnosis, Remedy, UNDO};
use super::observation::ReleaseSnapshot;
use super::rendered::RenderedObject;
use super::services;

/// The longest JSON patch, in bytes, that is still suggested as a command to paste.
const MAX_PATCH: usize = 2000;

pub(super) fn examine(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    let (mut changed, is_from_helm) = (Vec::new(), seen.is_from_helm());
    for object in &seen.objects {
        if !object.live.is_null() {
            changed.push((object, changes(seen, object, is_from_helm)));
        } else if object.kind != "StatefulSet" || !found.has(FindingKind::WorkloadMissing) {
            let remedy = seen.reapply("Apply the release again.", false);
            let evidence = format!("{} {} does not exist", object.kind, object.name);
            if services::is_for_clients(object) {
                found.add(FindingKind::ServiceUnreachable, &evidence, remedy.clone());
            }
            found.add(FindingKind::ObjectMissing, evidence, remedy);
        }
    }
    changed.retain(|(_, changes)| !changes.is_empty());
    let remedy = undo(seen, &changed);
    for (object, changes) in &changed {
        for change in changes {
            let evidence = format!("{} {}: {change}", object.kind, object.name);
            found.add(FindingKind::ObjectChanged, evidence, remedy.clone());
            // Drop the finding that recommends a restart, because a restart would roll out this
            // manual change of the pod template.
            if change.pointer.starts_with("/spec/template") {
                found.remove(FindingKind::RestartPending);
            }
        }
        if let Some(evidence) = services::obstacle(object, changes) {
            found.add(FindingKind::ServiceUnreachable, evidence, remedy.clone());
        }
    }
    services::examine(seen, (!changed.is_empty()).then_some(&remedy), found);
}

/// The differences between a rendered object and the live one, except those that another check
/// reports.
fn changes(
    seen: &ReleaseSnapshot,
    object: &RenderedObject,
    is_from_helm: bool,
) -> Vec<FieldDifference> {
    let mut changes = differences(&object.wanted, &object.live, is_from_helm);
    changes.retain(
        |change| match (object.kind.as_str(), change.pointer.as_str()) {
            ("StatefulSet", "/spec/replicas") => !change.is_lower() && !object.wanted.is_null(),
            ("Deployment", "/spec/replicas") => change.live != 0,
            ("CronJob", "/spec/suspend") => {
                object.name != seen.object("backup") || change.live != true
            }
            // Ignore changes to PVCs, because users and autoscalers expand volumes on purpose.
            (kind, _) => kind != "PersistentVolumeClaim",
        },
    );
    changes
}

fn undo(seen: &ReleaseSnapshot, changed: &[(&RenderedObject, Vec<FieldDifference>)]) -> Remedy {
    let all = || changed.iter().flat_map(|(_, changes)| changes);
    // If a StatefulSet was scaled by hand, the fix must run the Helm hooks, because only they can
    // remove a server safely.
    let needs_hooks = changed.iter().any(|(object, changes)| {
        object.kind == "StatefulSet"
            && changes
                .iter()
                .any(|change| change.pointer == "/spec/replicas")
    });
    if !seen.is_from_helm()
        && !needs_hooks
        && changed.iter().all(|(object, _)| !object.wanted.is_null())
        && all()
            .map(|change| change.undo().to_string().len())
            .sum::<usize>()
            <= MAX_PATCH
    {
        return patches(seen, changed, |_| true)
            .fold(seen.reconcile(UNDO), |remedy, patch| remedy.after(&patch));
    }
    let before = patches(seen, changed, FieldDifference::survives_apply);
    before.fold(seen.reapply(UNDO, needs_hooks), |remedy, patch| {
        remedy.after(&patch)
    })
}

/// Builds one `kubectl patch` command per object, to undo the changes that `select` accepts.
/// Objects whose rendered manifest is unknown are skipped.
fn patches(
    seen: &ReleaseSnapshot,
    changed: &[(&RenderedObject, Vec<FieldDifference>)],
    select: fn(&FieldDifference) -> bool,
) -> impl Iterator<Item = String> {
    let known = changed
        .iter()
        .filter(|(object, _)| !object.wanted.is_null());
    known.filter_map(move |(object, changes)| {
        let (added, others): (Vec<_>, Vec<_>) = changes
            .iter()
            .filter(|change| select(change))
            .partition(|change| change.is_addition());
        // Remove added items last and in reverse order, because removing a list item shifts the
        // indexes of later items.
        let operations: Vec<_> = others
            .into_iter()
            .chain(added.into_iter().rev())
            .map(FieldDifference::undo)
            .collect();
        (!operations.is_empty()).then(|| {
            let (kind, name) = (quote(&object.kind.to_lowercase()), quote(&object.name));
            seen.kubectl(&format!(
                "patch {kind} {name} --type json -p {}",
                quote(&Value::from(operations).to_string())
            ))
        })
    })
}
