//! Adjusts the generated values until the chart's own validation passes, so that the mapping tables
//! need not repeat the chart's limits.

use std::collections::{BTreeMap, BTreeSet};

use midships_generate::{Finding, rejected_directives, validate, without_effect, write_yaml};
use midships_model::redis::directives::DIRECTIVE_IS_KNOWN;
use serde_json::json;

use crate::draft::ValuesDraft;
use crate::error::{Error, IncompleteSnafu};
use crate::key::InputKey;
use crate::rabbitmq::definitions::TOO_LARGE;
use crate::report::KeyImportStatus;
use crate::secrets::InputPasswords;
use crate::table::{NO_EQUIVALENT, is_one_of};
use crate::units::{mebibytes, quantity};

/// The number of rounds that may adjust values. Later rounds only remove assignments, which
/// guarantees termination.
const ADJUSTING_ROUNDS: usize = 24;
/// The validation rules that the `check` command reports only as warnings, but whose violation
/// fails an install.
const ADVISORIES: &str =
    "configuration-key-is-known configuration-value-parses image-matches-version values-fit-helm";

/// Removes the values that may hold a password, or that only the source's tooling can evaluate.
pub(crate) fn remove_unsafe_values(draft: &mut ValuesDraft, passwords: &InputPasswords) {
    let mut steps = Vec::new();
    draft.assignments.retain(|assignment| {
        // Do not treat these variables as unresolved placeholders: RabbitMQ expands them itself in
        // LDAP patterns.
        let text = assignment
            .value
            .to_string()
            .replace("${username}", "")
            .replace("${vhost}", "")
            .replace("${ad_", "");
        let note = if passwords.may_be_in(&assignment.field, &assignment.value) {
            "may hold a credential, so it is not printed"
        } else if is_one_of(&text, "*{{* *${* *<path:* *ENC[*") {
            "templates and placeholders are not evaluated"
        } else if assignment.field.starts_with("tuning.")
            && is_one_of(&text, "*\"/opt/bitnami/* *\"/bitnami/*")
        {
            "the official image does not have Bitnami's paths"
        } else {
            return true;
        };
        assignment.revise(
            KeyImportStatus::Unsupported,
            &format!("{note}; set {} yourself", assignment.label()),
        );
        if !assignment.key.is_given() {
            steps.push(format!(
                "Review {}, which could not be set: {note}.",
                assignment.label()
            ));
        }
        false
    });
    for step in steps {
        draft.step(step);
    }
}

/// Adjusts or removes assignments until validation passes, and corrects the report entries of their
/// input keys.
pub(crate) fn until_valid(draft: &mut ValuesDraft) -> Result<(), Error> {
    for round in 0.. {
        let mut values = json!({});
        let paths: BTreeMap<String, usize> = draft
            .visible()
            .into_iter()
            .map(|(index, one)| (one.write(&mut values), index))
            .collect();
        let text = write_yaml(&values);
        let mut findings = validate(draft.chart, &text, None)?;
        if findings.is_empty() {
            findings = without_effect(draft.chart, &text)?;
            findings.retain(|finding| {
                finding.rule == "no-effect" || is_one_of(&finding.rule, ADVISORIES)
            });
            findings.extend(rejected_directives(draft.chart, &text)?);
            findings.retain(|finding| !assignments_at(&paths, &finding.path).is_empty());
        }
        if findings.is_empty() {
            break;
        }
        // Fix malformed values first. Validation resets a malformed list to its default, so the other findings may be
        // mere consequences of that.
        let is_malformed = |finding: &Finding| {
            is_one_of(
                &finding.rule,
                "wrong-* missing-* yaml-* unknown-field out-of-range",
            )
        };
        if findings.iter().any(is_malformed) {
            findings.retain(is_malformed);
        }
        if round >= ADJUSTING_ROUNDS
            || !findings
                .iter()
                .any(|finding| adjust(draft, finding).is_some())
        {
            remove(draft, &paths, &findings)?;
        }
    }
    for assignment in draft
        .assignments
        .iter()
        .filter(|one| !one.field.ends_with("[]"))
    {
        if let Some(last) = draft
            .assigned(&assignment.field)
            .filter(|last| last.value != assignment.value)
        {
            let winner = if last.key.is_given() {
                last.key.path()
            } else {
                "a default of the source"
            };
            assignment.revise(
                KeyImportStatus::Changed,
                &format!("{winner} sets the same field and takes precedence"),
            );
        }
    }
    Ok(())
}

/// Changes a size, such as a memory limit or a volume size, by one step toward satisfying the
/// validation rule that failed.
fn adjust(draft: &mut ValuesDraft, finding: &Finding) -> Option<()> {
    let size = |field: &str| mebibytes(draft.get(field));
    let raised = |field: &str, step: u64| {
        let size = size(field)?;
        Some((
            field.to_owned(),
            json!(quantity((size + size / 4 + 1).next_multiple_of(step))),
        ))
    };
    let (field, value) = match finding.rule.as_str() {
        "volume-holds-data" => raised("persistence.storage.size", 1024)?,
        "memory-fits" | "watermark-exceeds-idle-memory" => {
            raised("server.resources.limits.memory", 64)?
        }
        rule if is_one_of(rule, "*-memory-fits *-heap-fits") => raised(
            &format!(
                "{}.resources.limits.memory",
                finding.path.split('.').next()?
            ),
            128,
        )?,
        "volume-exceeds-free-limit" => (
            "tuning.diskFreeLimit".to_owned(),
            json!(quantity(size("persistence.storage.size")? / 4)),
        ),
        "commit-log-fits-volume" => (
            "brokers.commitLogFileMegabytes".to_owned(),
            json!(
                1_u64
                    << (size("brokers.storage.size")? / 5)
                        .checked_ilog2()
                        .filter(|power| *power >= 3)?
            ),
        ),
        "requests-are-within-limits" if !finding.path.contains(".other") => {
            let limit = finding.path.replace(".requests.", ".limits.");
            if draft.assigned(&limit).is_some() {
                (finding.path.clone(), draft.get(&limit).clone())
            } else {
                (limit, json!(quantity(size(&finding.path)? * 2)))
            }
        }
        rule if rule.contains("grace-period") => (finding.path.clone(), json!(0)),
        rule if rule.contains("-are-kept-") => {
            let policies = draft
                .assignments
                .iter()
                .filter(|one| one.field.contains(".storage.on"));
            (
                policies
                    .map(|one| one.field.clone())
                    .find(|field| draft.get(field) == "Delete")?,
                json!("Retain"),
            )
        }
        _ => return None,
    };
    let note = format!(
        "set to {value}, because {} allows only {}",
        finding.path, finding.allowed
    );
    draft.adjust(&field, value, &note);
    Some(())
}

/// Finds the assignments that a validation finding at `path` is about, as indexes: the one that
/// sets `path` or a parent of it, or else all that set something below it.
fn assignments_at(paths: &BTreeMap<String, usize>, path: &str) -> Vec<usize> {
    let parents = path.rmatch_indices(['.', '[']).map(|(end, _)| &path[..end]);
    if let Some(index) = std::iter::once(path)
        .chain(parents)
        .find_map(|path| paths.get(path))
    {
        return vec![*index];
    }
    let is_below = |other: &str| {
        other
            .strip_prefix(path)
            .is_some_and(|rest| rest.starts_with(['.', '[']))
    };
    paths
        .iter()
        .filter(|entry| is_below(entry.0))
        .map(|entry| *entry.1)
        .collect()
}

fn remove(
    draft: &mut ValuesDraft,
    paths: &BTreeMap<String, usize>,
    findings: &[Finding],
) -> Result<(), Error> {
    let mut removed = BTreeSet::new();
    for finding in findings {
        let group = finding.path.rsplit_once('.').map(|(group, _)| group);
        let suspects = std::iter::once(finding.path.as_str())
            .chain(finding.related.iter().map(|related| related.path.as_str()))
            .chain(group);
        let Some(indexes) = suspects
            .map(|path| assignments_at(paths, path))
            .find(|indexes| !indexes.is_empty())
        else {
            return IncompleteSnafu {
                field: &finding.path,
                allowed: &finding.allowed,
            }
            .fail();
        };
        for index in indexes.into_iter().filter(|index| removed.insert(*index)) {
            let assignment = &draft.assignments[index];
            // The report omits the validation finding's `found` and `hint` texts, because they can
            // quote input values such as passwords.
            let (status, note) = match finding.rule.as_str() {
                "no-effect" => (
                    KeyImportStatus::NotNeeded,
                    "has no effect with the other values".to_owned(),
                ),
                "labels-are-not-owned" => (
                    KeyImportStatus::NotNeeded,
                    "the chart sets this label".to_owned(),
                ),
                "values-fit-config-map" | "values-fit-helm" => {
                    (KeyImportStatus::Unsupported, TOO_LARGE.to_owned())
                }
                DIRECTIVE_IS_KNOWN => (
                    KeyImportStatus::Unsupported,
                    format!(
                        "the server starts only with {}; if the source runs another version, pass --source-version",
                        finding.allowed
                    ),
                ),
                "unknown-field" => (KeyImportStatus::Unsupported, NO_EQUIVALENT.to_owned()),
                _ => (
                    KeyImportStatus::Unsupported,
                    format!("{} allows only {}", assignment.label(), finding.allowed),
                ),
            };
            assignment.revise(status, &note);
            if status == KeyImportStatus::Unsupported && !assignment.key.is_given() {
                let label = assignment.label();
                draft.report_lost(&InputKey::default(), &label, &note);
            }
        }
    }
    let assignments = std::mem::take(&mut draft.assignments)
        .into_iter()
        .enumerate();
    draft.assignments = assignments
        .filter(|(index, _)| !removed.contains(index))
        .map(|(_, one)| one)
        .collect();
    Ok(())
}
