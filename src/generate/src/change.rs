//! Previews the effects of a values change, for `midships change` and for upgrade forms.

use midships_model::change::{ChangeEffect, FieldChange};
use midships_model::risk::{UpgradeAssessment, UpgradeRisk};
use midships_model::rules::Finding;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;
use snafu::{ResultExt, Snafu};

use crate::redact::mask_findings;
use crate::validate::{self, ValidateError, ValidationTarget};

/// An error that prevented a change from being previewed.
#[derive(Debug, Snafu)]
pub enum ChangeError {
    /// The values could not be validated.
    #[snafu(display("{source}"))]
    Validate {
        /// The underlying error.
        source: ValidateError,
    },
}

/// Identifies the old or the new values of an upgrade.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum UpgradeSide {
    /// The release's current values.
    Old,
    /// The values to upgrade to.
    New,
}

/// A preview of an upgrade: every changed field, its effect and the risks.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Changes")]
pub struct UpgradeChanges {
    /// The fields that change, in the order of the model.
    pub changes: Vec<FieldChange>,
    /// The operations that the upgrade runs, each once.
    pub operations: Vec<String>,
    /// Recommended Helm timeout in seconds, an upper estimate. Null if no operation runs.
    pub timeout_seconds: Option<u32>,
    /// Data loss, downtime, points of no return and preconditions of the upgrade, in that order.
    pub risks: Vec<UpgradeRisk>,
}

impl UpgradeChanges {
    /// How many changes would be refused.
    #[must_use]
    pub fn refused(&self) -> usize {
        let refused = self.changes.iter();
        refused
            .filter(|change| change.effect == ChangeEffect::Refused)
            .count()
    }
}

/// The result of previewing a change of values.
#[derive(Clone, Debug, PartialEq)]
pub enum ChangePreview {
    /// Both sets of values are valid, and these are the effects of the upgrade.
    Changes(UpgradeChanges),
    /// The old or the new values are invalid, so the change was not assessed.
    Refused(UpgradeSide, Vec<Finding>),
}

/// Previews the upgrade of a chart from `old` to `new`. Both are the text of a values file.
///
/// # Errors
/// When no chart has that name.
pub fn change(chart: &str, old: &str, new: &str) -> Result<ChangePreview, ChangeError> {
    let target = ValidationTarget::named(chart).context(ValidateSnafu)?;
    Ok(between(&target, old, new))
}

/// Previews the upgrade from `old` to `new` values. Fields that an offering sets are reported under
/// their paths in the base chart.
pub(crate) fn between(target: &ValidationTarget<'_>, old: &str, new: &str) -> ChangePreview {
    let mut sides = Vec::new();
    for (side, text) in [(UpgradeSide::Old, old), (UpgradeSide::New, new)] {
        let mut findings = validate::check(target, text, None);
        if !findings.is_empty() {
            mask_findings(&mut findings, text);
            return ChangePreview::Refused(side, findings);
        }
        sides.push(validate::merged_with_defaults(target.described(), text));
    }
    let findings = validate::advisories::introduced(target, &target.complete(&sides[0]), new);
    if !findings.is_empty() {
        return ChangePreview::Refused(UpgradeSide::New, findings);
    }
    let (old, new) = (&sides[0], &sides[1]);
    let mut assessment = target.assess(target, old, new);
    assessment.add_points_of_no_return(&target.assess(target, new, old));
    let UpgradeAssessment { changes, risks } = assessment;
    let mut operations = Vec::new();
    for change in &changes {
        if let ChangeEffect::Operation(name) = &change.effect
            && !operations.contains(name)
        {
            operations.push(name.clone());
        }
    }
    let timeout_seconds = if operations.is_empty() {
        None
    } else {
        target
            .entry
            .model
            .estimate(&target.complete(new), &operations)
    };
    ChangePreview::Changes(UpgradeChanges {
        changes,
        operations,
        timeout_seconds,
        risks,
    })
}

/// Formats a value as one line of YAML, for display.
#[must_use]
pub fn shown(value: &Value) -> String {
    crate::yaml::scalar(value)
}

#[cfg(test)]
mod risk_tests;

#[cfg(test)]
mod tests {
    use super::*;
    use std::fmt::Write;

    fn told(old: &str, new: &str) -> String {
        told_of("rocketmq", old, new)
    }

    fn told_of(chart: &str, old: &str, new: &str) -> String {
        match change(chart, old, new).unwrap() {
            ChangePreview::Refused(side, findings) => format!("{side:?}: {}", findings[0]),
            ChangePreview::Changes(changes) => {
                let mut told = String::new();
                for change in &changes.changes {
                    let (old, new) = (shown(&change.old), shown(&change.new));
                    let effect = serde_json::to_value(&change.effect).unwrap();
                    writeln!(told, "{}: {old} to {new}: {effect}", change.path).unwrap();
                }
                let (operations, timeout) = (&changes.operations, changes.timeout_seconds);
                writeln!(told, "{operations:?} {timeout:?}").unwrap();
                told
            }
        }
    }

    #[test]
    fn each_change_says_what_it_takes() {
        let old = "brokers: {groups: 3, storage: {size: 20Gi}}\n";
        let new = "
nameServers: {count: 3}
brokers: {groups: 2, allowRestart: true, image: {tag: 5.5.0}, storage: {size: 40Gi}}
";
        insta::assert_snapshot!(told(old, new), @r#"
        nameServers.count: 2 to 3: {"effect":"operation","operation":"change_name_servers"}
        brokers.groups: 3 to 2: {"effect":"operation","operation":"remove_brokers"}
        brokers.image.tag: "5.4.0" to "5.5.0": {"effect":"restart"}
        brokers.storage.size: "20Gi" to "40Gi": {"effect":"operation","operation":"grow_volumes"}
        ["change_name_servers", "remove_brokers", "grow_volumes"] Some(3840)
        "#);
    }

    #[test]
    fn growing_is_no_restart_and_what_does_not_matter_takes_nothing() {
        let old = "brokers: {storage: {mode: EmptyDir}}\n";
        let new = "brokers: {groups: 4, storage: {mode: EmptyDir, size: 9Gi, className: fast}}\n";
        insta::assert_snapshot!(told(old, new), @r#"
        brokers.groups: 2 to 4: {"effect":"operation","operation":"add_brokers"}
        brokers.storage.size: "20Gi" to "9Gi": {"effect":"refused"}
        brokers.storage.className: "" to fast: {"effect":"nothing"}
        ["add_brokers"] Some(3480)
        "#);
        insta::assert_snapshot!(told("brokers: {replicasPerGroup: 1}", "brokers: {replicasPerGroup: 2}\n"), @r#"
        brokers.replicasPerGroup: 1 to 2: {"effect":"online"}
        [] None
        "#);
        insta::assert_snapshot!(told("brokers: {replicasPerGroup: 1}", "brokers: {replicasPerGroup: 0}\n"), @r#"
        brokers.replicasPerGroup: 1 to 0: {"effect":"operation","operation":"remove_brokers"}
        ["remove_brokers"] Some(2880)
        "#);
    }

    #[test]
    fn values_that_make_no_sense_are_refused_with_their_side() {
        let refused = "New: brokers.groups: found 0; allowed: 1 to 32; the nearest allowed value is 1; the default is 2";
        assert_eq!(told("", "brokers: {groups: 0}"), refused);
        let refused = told("brokers: [", "");
        assert!(refused.starts_with("Old: found invalid YAML"), "{refused}");
    }

    #[test]
    fn what_a_deployment_reads_is_rolled_out() {
        let old = "nfs: {server: a, path: /b}\n";
        let new = "
nfs: {server: a, path: /c, mountOptions: [hard]}
storageClass: {isDefault: true, onDelete: Archive}
provisioner: {replicas: 2, image: {tag: v4.0.3}, resources: {limits: {memory: 256Mi}}}
";
        insta::assert_snapshot!(told_of("nfs-storage", old, new), @r#"
        nfs.path: "/b" to "/c": {"effect":"refused"}
        nfs.mountOptions: [] to [hard]: {"effect":"online"}
        storageClass.isDefault: false to true: {"effect":"online"}
        storageClass.onDelete: Retain to Archive: {"effect":"nothing"}
        provisioner.replicas: 1 to 2: {"effect":"online"}
        provisioner.image.tag: v4.0.2 to v4.0.3: {"effect":"rollout"}
        provisioner.resources.limits.memory: "128Mi" to "256Mi": {"effect":"rollout"}
        [] None
        "#);
    }

    #[test]
    fn no_change_is_no_change() {
        insta::assert_snapshot!(told("", "nameServers: {count: 2}"), @r"[] None");
    }
}
