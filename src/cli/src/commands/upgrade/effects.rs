//! Fills in a preview from the revision that is applied and the one that a dry run has planned.

use std::collections::BTreeSet;

use midships_generate::{Masker, shown, write_yaml};
use midships_model::charts;
use midships_model::input::HookInput;
use midships_model::view::ReleaseValues;
use serde_json::{Value, json};

use super::managed::merged;
use super::manifests::{self, PodChanges};
use super::preview::UpgradePreview;
use crate::commands::Error;
use crate::commands::helm::history::differences;
use crate::commands::helm::revision::Revision;
use crate::commands::helm::tools::text;

/// A revision's supplied values, merged with its chart's defaults.
pub(crate) fn computed(revision: &Revision) -> Result<Value, Error> {
    let supplied = json!(revision.supplied().as_object().cloned().unwrap_or_default());
    merged(&[
        &write_yaml(&revision.record["chart"]["values"]),
        &write_yaml(&supplied),
    ])
}

/// The effects and risks of the values that differ between two revisions.
pub(crate) fn of_values(old: &Revision, new: &Revision) -> Result<UpgradePreview, Error> {
    let mut preview = UpgradePreview::default();
    let values = [computed(old)?, computed(new)?];
    // The hook's input has the values of the base chart, also for an offering or a subchart.
    let (before, after) = (old.inputs(), new.inputs());
    let pairs = after.iter().filter_map(|new| {
        let is_same = |old: &&HookInput| old.desired.full_name == new.desired.full_name;
        Some((before.iter().find(is_same)?.clone(), new.clone()))
    });
    let mut pairs: Vec<_> = pairs.collect();
    if pairs.is_empty() {
        pairs.extend(old.input().zip(new.input()));
    }
    let mut is_complete = true;
    for (old, new) in pairs.iter().map(|(old, new)| (&old.desired, &new.desired)) {
        is_complete &= preview.assess(
            &new.chart,
            [&old.chart_version, &new.chart_version],
            [&old.values, &new.values],
        );
    }
    if pairs.is_empty() {
        preview.assess(
            new.chart(),
            [old.version(), new.version()],
            values.each_ref(),
        );
    }
    preview.is_assessed &= is_complete;
    preview.add_other_changes(&values[0], &values[1]);
    let versions = [old, new].map(|revision| json!({ "chart version": revision.version() }));
    preview.add_other_changes(&versions[0], &versions[1]);
    let unchanged = differences(old.supplied(), new.supplied())
        .into_iter()
        .filter_map(|(path, [was, is])| {
            let is_kept = differences(&values[0], &values[1])
                .iter()
                .all(|(changed, _)| *changed != path);
            was.filter(|_| is_kept && is.is_none_or(Value::is_null))
                .map(|was| (shown(&Masker::default().value(&path, was)), path))
        });
    preview.notes.extend(unchanged.map(|(value, path)| {
        format!(
            "{path} stays {value}, the default of this copy of the chart. After `--reuse-values`, the stored copy has your values as \
             its defaults; set the value that you want, or pass --registry and --version."
        )
    }));
    let known = text(&old.record, "/info/notes");
    let warnings = text(&new.record, "/info/notes")
        .lines()
        .filter(|line| line.starts_with("WARNING") && !known.contains(line));
    preview.notes.extend(warnings.map(str::to_owned));
    Ok(preview)
}

/// Adds the pods that change and the objects that Helm deletes. `live` has the release's StatefulSets and pods.
pub(crate) fn add_objects(
    old: &Revision,
    new: &Revision,
    live: &[Value],
    preview: &mut UpgradePreview,
) {
    let mut due: BTreeSet<String> = manifests::outdated(live);
    if preview.replaces_volumes() {
        due.extend(manifests::with_new_claims(&old.objects, &new.objects));
    }
    let edited = manifests::edited_by_hand(live);
    if !edited.is_empty() {
        preview.notes.push(format!(
            "The pod template of {} was edited outside Helm. Helm reverts the fields that the chart sets, or reports a conflict unless you pass --force-conflicts.",
            edited.iter().map(|set| text(set, "/metadata/name")).collect::<Vec<_>>().join(", ")
        ));
        due.extend(manifests::pods(&edited).into_keys());
    }
    let input = new.input();
    let values = input
        .as_ref()
        .map(|input| input.desired.values.clone())
        .unwrap_or_default();
    let kept =
        (ReleaseValues::of(&values).brokers().allow_restart() == Some(false)).then_some("broker");
    let pods = PodChanges::between(&old.objects, &new.objects, &due, kept);
    if let Some(input) = input.filter(|_| !pods.restart.is_empty()) {
        preview.pause = charts::product(&input.desired.chart).map(|product| product.restart_pause);
        add_restart_risks(&input, &pods.restarting_components, preview);
        if input.desired.checks_admission() {
            preview.notes.push(
                "The pre-upgrade Job also tests whether the new pods are admitted, fit and get their images, and may refuse them.".to_owned(),
            );
        }
        if input.rendering.resizes_pods {
            preview.notes.push("A pod that only gets more CPU or memory is resized without a restart, where that is possible.".to_owned());
        }
        if old.version() != new.version() {
            preview.notes.push(
                "A pod keeps running if the new chart changes nothing that needs a restart."
                    .to_owned(),
            );
        }
    }
    preview.pods = Some(pods);
    preview.changed_objects = manifests::changed(&old.objects, &new.objects);
    preview.delete(manifests::deleted(&old.objects, &new.objects));
}

/// Adds the risks of restarts that no changed value explains, such as one that is still due. They are those of any restarting change.
fn add_restart_risks(
    input: &HookInput,
    components: &BTreeSet<String>,
    preview: &mut UpgradePreview,
) {
    let old = input.desired.values.clone();
    let mut new = old.clone();
    for (component, group) in [("server", "server"), ("broker", "brokers")] {
        if components.contains(component) {
            new[group]["pod"]["annotations"]["restart"] = json!("due");
        }
    }
    let mut restart = UpgradePreview::default();
    restart.assess(
        &input.desired.chart,
        [&input.desired.chart_version; 2],
        [&old, &new],
    );
    for risk in &mut restart.risks {
        risk.paths = vec!["restart".to_owned()];
    }
    preview.add_risks_of(restart);
}
