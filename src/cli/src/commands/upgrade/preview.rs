//! Collects what an upgrade will do, and decides whether it may start.

use midships_generate::{
    ChangeEffect, ChangePreview, FieldChange, Masker, RiskKind, UpgradeRisk, UpgradeSide, change,
    write_yaml,
};
use midships_model::live_setting::{Comparison, GUARDED_FIELDS, LiveSetting};
use midships_model::version::numbers;
use serde::Serialize;
use serde_json::Value;

use super::kept_defaults::KeptDefaults;
use super::manifests::PodChanges;
use super::plan::JobPlan;
use crate::arguments::ApplyOptions;
use crate::commands::helm::history::differences;

const OWN_VERSION: &str = env!("CARGO_PKG_VERSION");

/// Everything that is known about an upgrade before it starts. `docs/reference/cli.md` describes the JSON form.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct UpgradePreview {
    pub changes: Vec<FieldChange>,
    /// Changed values whose effect is unknown or follows from `changes`, such as the size of an offering.
    pub other_changes: Vec<ChangedValue>,
    pub risks: Vec<UpgradeRisk>,
    /// `None` if the manifests were not rendered.
    pub pods: Option<PodChanges>,
    /// The kind and name of each object that Helm deletes.
    pub deleted_objects: Vec<String>,
    /// The kind and name of each object that Helm creates or changes.
    pub changed_objects: Vec<String>,
    /// The changes of those objects and of the deleted ones, on request.
    pub diff: Option<String>,
    /// The settings in which the servers differ from both the old and the new values. `None` if they were not compared.
    pub live_settings: Option<Vec<LiveSetting>>,
    /// The ready pods that did not report their settings, so that `live_settings` may be incomplete.
    pub uncompared_pods: Vec<String>,
    /// What clients notice of the restarts.
    pub pause: Option<&'static str>,
    /// `None` if the pre-upgrade Job was not planned.
    pub plan: Option<JobPlan>,
    /// The values that this command adds, so that changed defaults leave the release as it is.
    pub kept_defaults: Option<KeptDefaults>,
    /// The reasons that stop the upgrade.
    pub refusals: Vec<String>,
    /// Warnings, and the parts that could not be previewed.
    pub notes: Vec<String>,
    pub helm_command: Option<String>,
    /// The tool or chart that has the release's values, if this command may not change them.
    pub managed_by: Option<&'static str>,
    pub values_to_commit: Option<Value>,
    /// The fields that `values_to_commit` omits because they hold secrets. The user copies them from their own files.
    pub secret_values: Vec<String>,
    /// The refusals that the pre-upgrade Job is expected to make. `conclude` moves them to `refusals` or `notes`.
    #[serde(skip)]
    pub predicted: Vec<String>,
    /// Whether the Job may decide otherwise, because it knows more than the preview.
    #[serde(skip)]
    pub is_uncertain: bool,
    /// Whether the effects of the changed values are known.
    #[serde(skip)]
    pub is_assessed: bool,
    /// Whether there can be changes that no list has, as after a failed revision.
    #[serde(skip)]
    pub has_unknown_changes: bool,
}

/// A value that an upgrade changes.
#[derive(Debug, Serialize)]
pub(crate) struct ChangedValue {
    pub path: String,
    pub old: Value,
    pub new: Value,
}

impl UpgradePreview {
    /// Records the values that keep the release as it is.
    pub(crate) fn keep_defaults(&mut self, kept: Option<KeptDefaults>) {
        if let Some(KeptDefaults { values, adoption }) = &kept {
            self.notes.push(format!(
                "The chart has new defaults. This upgrade keeps the release as it is, by adding {values}. Add them to your values file too, if you have one."
            ));
            self.notes.extend(
                adoption
                    .iter()
                    .map(|step| format!("To adopt a default, set {step}")),
            );
        }
        self.kept_defaults = kept;
    }

    /// Adds what `midships change` reports for a built-in chart. `versions` are the old and the new version of that chart.
    /// Returns whether this chart's effects are known, because `is_assessed` may stem from another chart.
    pub(crate) fn assess(
        &mut self,
        chart: &str,
        versions: [&str; 2],
        [old, new]: [&Value; 2],
    ) -> bool {
        let own = numbers(OWN_VERSION);
        if let Some(newer) = versions.iter().find(|version| numbers(version) > own) {
            let why =
                format!("chart version {newer} is newer than this program; use midships {newer}");
            self.cannot_assess(&why);
            return false;
        }
        if numbers(versions[1]) < own {
            self.is_uncertain = true;
            self.notes.push(format!(
                "The effects are those of chart version {OWN_VERSION}. Version {} may lack a field or an operation.",
                versions[1]
            ));
        }
        match change(chart, &write_yaml(old), &write_yaml(new)) {
            Ok(ChangePreview::Changes(found)) => {
                let refused = found
                    .changes
                    .iter()
                    .filter(|change| change.effect == ChangeEffect::Refused);
                (self.predicted)
                    .extend(refused.map(|change| format!("{}: {}", change.path, change.text)));
                self.changes.extend(found.changes);
                self.risks.extend(found.risks);
                self.is_assessed = true;
                return true;
            }
            Ok(ChangePreview::Refused(UpgradeSide::New, findings)) => {
                self.predicted
                    .extend(findings.iter().map(ToString::to_string));
            }
            Ok(ChangePreview::Refused(UpgradeSide::Old, findings)) => {
                let first = findings
                    .first()
                    .map(ToString::to_string)
                    .unwrap_or_default();
                self.cannot_assess(&format!(
                    "this program does not accept the current values ({first})"
                ));
            }
            Err(error) => self.cannot_assess(&error.to_string()),
        }
        false
    }

    /// Adds the risks of another assessment that this one lacks.
    pub(crate) fn add_risks_of(&mut self, other: Self) {
        self.is_assessed &= other.is_assessed;
        for risk in other.risks {
            if self.risks.iter().all(|known| known.text != risk.text) {
                self.risks.push(risk);
            }
        }
        self.risks.sort_by_key(|risk| risk.kind);
    }

    /// Records the objects that Helm deletes. A PVC takes its data with it.
    pub(crate) fn delete(&mut self, objects: Vec<String>) {
        let claims: Vec<String> = objects
            .iter()
            .filter(|object| object.starts_with("PersistentVolume"))
            .cloned()
            .collect();
        if !claims.is_empty() {
            let (text, text_zh) = (
                "Helm deletes this volume.".to_owned(),
                "Helm 将删除该卷。".to_owned(),
            );
            self.risks.insert(
                0,
                UpgradeRisk {
                    kind: RiskKind::DataLoss,
                    paths: claims,
                    text,
                    text_zh,
                },
            );
        }
        self.deleted_objects = objects;
    }

    /// Whether the upgrade gives pods new PVCs.
    pub(crate) fn replaces_volumes(&self) -> bool {
        let effect = ChangeEffect::Operation("replace_volumes".to_owned());
        self.changes.iter().any(|change| change.effect == effect)
    }

    /// Records why the effects of the changed values are unknown.
    pub(crate) fn cannot_assess(&mut self, why: &str) {
        self.notes
            .push(format!("The effects and risks cannot be previewed: {why}."));
    }

    /// Adds the changed values that `changes` does not cover.
    pub(crate) fn add_other_changes(&mut self, old: &Value, new: &Value) {
        for (path, sides) in differences(old, new) {
            let covers =
                |change: &FieldChange| format!("{path}.").starts_with(&format!("{}.", change.path));
            if !self.changes.iter().any(covers) {
                let mut masker = Masker::default();
                let [old, new] =
                    sides.map(|side| masker.value(&path, side.unwrap_or(&Value::Null)));
                self.other_changes.push(ChangedValue { path, old, new });
            }
        }
    }

    /// Rates the live settings that the Jobs or a restart reset. Returns the refusals of the pre-upgrade Job.
    fn add_live_settings(&mut self, mut settings: Vec<LiveSetting>) -> Vec<String> {
        let mut refusals = Vec::new();
        settings.dedup();
        for setting in &mut settings {
            let restarts = self
                .pods
                .as_ref()
                .is_some_and(|pods| pods.restart.contains(&setting.pod));
            if setting.is_kept && restarts && setting.blocks_restart {
                refusals.push(format!(
                    "{}: {}; {}",
                    setting.field,
                    setting.refusal(),
                    setting.advice()
                ));
            } else if restarts {
                setting.is_kept = false;
            }
            let (text, text_zh) = match setting.risk.filter(|_| !setting.is_kept) {
                Some(RiskKind::DataLoss) => (
                    "Resetting this live setting can delete data.",
                    "重置此运行时设置可能删除数据。",
                ),
                Some(_) => (
                    "Clients that depend on this live setting can be rejected.",
                    "依赖此运行时设置的客户端可能被拒绝。",
                ),
                None => continue,
            };
            match self.risks.iter_mut().find(|risk| risk.text == text) {
                Some(risk) if risk.paths.contains(&setting.name) => {}
                Some(risk) => risk.paths.push(setting.name.clone()),
                None => self.risks.extend(setting.risk.map(|kind| UpgradeRisk {
                    kind,
                    paths: vec![setting.name.clone()],
                    text: text.to_owned(),
                    text_zh: text_zh.to_owned(),
                })),
            }
        }
        self.risks.sort_by_key(|risk| risk.kind);
        self.live_settings = Some(settings);
        refusals
    }

    fn has_risk(&self, kind: RiskKind) -> bool {
        self.risks.iter().any(|risk| risk.kind == kind)
    }

    /// Whether the change has downtime or can lose data, or that is unknown.
    pub(crate) fn is_disruptive(&self) -> bool {
        !self.is_assessed || self.has_risk(RiskKind::DataLoss) || self.has_risk(RiskKind::Downtime)
    }

    /// Whether running Helm would change a value, an object, a server or the release's status.
    pub(crate) fn has_changes(&self) -> bool {
        self.has_unknown_changes
            || !(self.changes.is_empty() && self.other_changes.is_empty())
            || !(self.changed_objects.is_empty() && self.deleted_objects.is_empty())
            || self
                .pods
                .as_ref()
                .is_some_and(|pods| !pods.restart.is_empty())
            || self
                .plan
                .as_ref()
                .is_some_and(|plan| !plan.lines.is_empty())
            || self.live_settings.iter().flatten().any(|it| !it.is_kept)
    }

    /// Decides which findings stop the upgrade.
    pub(crate) fn conclude(&mut self, options: &ApplyOptions) {
        let (mut certain, mut uncertain) = (Vec::new(), Vec::new());
        // `plan` assumes that the user has consented to no loss.
        let consents = self.has_risk(RiskKind::DataLoss);
        if let Some(plan) = &mut self.plan {
            // The plan has seen the servers, so it holds after a failed revision too.
            let list = if plan.is_certain && !consents {
                &mut certain
            } else {
                &mut uncertain
            };
            list.append(&mut plan.refusals);
        }
        match self.plan.as_mut().and_then(|plan| plan.live_settings.take()) {
            Some(Comparison { settings, unread, notes, .. }) => {
                self.notes.extend(notes);
                certain.extend(self.add_live_settings(settings));
                self.notes.extend((!unread.is_empty()).then(|| {
                    format!(
                        "Settings that were changed by hand on {} were not compared, because a server did not respond; see `midships doctor`.",
                        unread.join(", ")
                    )
                }));
                self.uncompared_pods = unread;
            }
            None if self.refusals.is_empty() && self.predicted.is_empty() => self
                .notes
                .push("Settings that were changed on the servers by hand were not compared; `midships doctor` lists them.".to_owned()),
            None => {}
        }
        if self.is_uncertain || (options.skip_plan && self.managed_by.is_none()) {
            // A refused change is assessed no further, so its risks are unknown if the Job accepts it.
            self.is_assessed &= self.predicted.is_empty();
            uncertain.append(&mut self.predicted);
        }
        self.predicted.append(&mut certain);
        self.refusals.extend_from_slice(&self.predicted);
        self.notes
            .extend(uncertain.iter().map(|refusal| may_refuse(refusal)));
        let loses_data = self.has_risk(RiskKind::DataLoss);
        // A new value replaces a change by hand, even one that keeps more data.
        let is_guarded = |change: &FieldChange| {
            GUARDED_FIELDS
                .iter()
                .any(|it| format!("{}.", change.path).starts_with(&format!("{it}.")))
        };
        let restarts_uncompared = (self.pods.iter().flat_map(|pods| &pods.restart))
            .any(|pod| self.uncompared_pods.contains(pod));
        if restarts_uncompared
            || (self.live_settings.is_none() || !self.uncompared_pods.is_empty())
                && self.managed_by.is_none()
                && self.changes.iter().any(is_guarded)
        {
            self.is_assessed = false;
        }
        if options.fail_on_data_loss
            && self.refusals.is_empty()
            && (loses_data || !self.is_assessed)
        {
            let why = if loses_data {
                "the change can lose data"
            } else {
                "the risks are unknown"
            };
            self.refusals.push(format!(
                "--fail-on-data-loss: {why}; omit the flag to accept that"
            ));
        }
    }
}

fn may_refuse(refusal: &str) -> String {
    format!("The pre-upgrade Job may refuse this: {refusal}")
}

#[cfg(test)]
mod tests {
    use clap::{Args, FromArgMatches};

    use super::*;

    #[test]
    fn an_assessed_chart_does_not_vouch_for_the_next() {
        let (mut preview, values) = (UpgradePreview::default(), serde_json::json!({}));
        assert!(preview.assess("redis", [OWN_VERSION; 2], [&values; 2]));
        assert!(!preview.assess("redis", ["999.0.0"; 2], [&values; 2]));
        assert!(!preview.assess("no-such-chart", [OWN_VERSION; 2], [&values; 2]));
    }

    #[test]
    fn a_server_that_did_not_respond_is_not_taken_for_unchanged() {
        for (restarted, is_refused) in [("r-0", true), ("r-1", false)] {
            let plan = JobPlan {
                lines: Vec::new(),
                refusals: Vec::new(),
                is_certain: true,
                live_settings: Some(Comparison::failed(["r-0".to_owned()])),
            };
            let pods = PodChanges {
                restart: vec![restarted.to_owned()],
                ..PodChanges::default()
            };
            let mut preview = UpgradePreview {
                plan: Some(plan),
                pods: Some(pods),
                is_assessed: true,
                ..UpgradePreview::default()
            };
            let command = ApplyOptions::augment_args(clap::Command::new("upgrade"));
            let flags = command.get_matches_from(["upgrade", "r", "--fail-on-data-loss"]);
            preview.conclude(&ApplyOptions::from_arg_matches(&flags).unwrap());
            assert!(preview.notes[0].contains("on r-0 were not compared"));
            assert_eq!(!preview.refusals.is_empty(), is_refused);
        }
    }
}
