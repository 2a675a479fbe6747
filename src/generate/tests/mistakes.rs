//! The catalogue of mistakes: what a check says about each of them, and the documents that are made of it.
#![cfg(test)]

mod catalogue;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use catalogue::{MISTAKES, Mistake};
use midships_generate::{
    CHECKS, ChartModel, CheckReport, Finding, HelmRelease, decode, forbidden_changes, models,
    render, report_schema, validate, without_effect,
};
use midships_model::rules::Rule;

const DOCUMENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs");

fn findings(mistake: &Mistake) -> Vec<Finding> {
    let release = HelmRelease {
        name: mistake.release.to_owned(),
        namespace: "shop".to_owned(),
    };
    match decode(mistake.values) {
        (ref text, None) => {
            let mut findings = validate("rocketmq", text, Some(&release)).unwrap();
            if let Some(before) = mistake.before {
                findings.extend(forbidden_changes("rocketmq", before, text).unwrap());
            }
            findings.extend(without_effect("rocketmq", text).unwrap());
            findings
        }
        (_, Some(finding)) => vec![finding],
    }
}

fn line(finding: &Finding) -> usize {
    let related = finding.related.iter().find_map(|related| related.place);
    finding.place.or(related).map_or(0, |place| place.line)
}

fn shown(mistake: &Mistake) -> String {
    let text = String::from_utf8_lossy(mistake.values);
    let shown = render(&findings(mistake), &text, "values.yaml", false);
    let lines: Vec<&str> = shown.lines().map(str::trim_end).collect();
    lines.join("\n")
}

#[test]
fn a_check_names_rule_path_line_and_what_is_allowed() {
    for mistake in catalogue::all() {
        let found = findings(mistake);
        let is_named = found.iter().any(|finding| {
            finding.rule == mistake.rule
                && finding.path == mistake.path
                && line(finding) == mistake.line
                && finding.allowed.contains(mistake.allowed)
        });
        assert!(is_named, "{}:\n{}", mistake.title, shown(mistake));
        // A suggestion is worth its name: with it, the finding is gone.
        let suggestion = found
            .iter()
            .find(|finding| finding.rule == mistake.rule)
            .and_then(|finding| finding.suggestion.as_ref());
        if let Some(suggestion) = suggestion {
            let mut text = decode(mistake.values).0;
            let place = suggestion.place;
            text.replace_range(place.start..place.end, &suggestion.text);
            let after = validate("rocketmq", &text, None).unwrap();
            let is_left = after.iter().any(|finding| {
                finding.rule == mistake.rule
                    && finding.path == mistake.path
                    && line(finding) == mistake.line
            });
            assert!(!is_left, "{}: {text}", mistake.name);
        }
    }
}

#[test]
fn the_catalogue_has_every_check_and_each_name_once() {
    let names: BTreeSet<&str> = catalogue::all().map(|mistake| mistake.name).collect();
    assert_eq!(names.len(), catalogue::all().count());
    assert!(names.len() >= 50, "{}", names.len());
    let rules: BTreeSet<&str> = catalogue::all().map(|mistake| mistake.rule).collect();
    for (check, _) in CHECKS {
        assert!(rules.contains(check), "no mistake shows {check}");
    }
    let mut all = BTreeSet::new();
    for model in models() {
        let rules = [model.rules(), model.advisories.to_vec()].concat();
        let checks = CHECKS.iter().map(|(check, _)| *check);
        let known: BTreeSet<&str> = checks.chain(rules.iter().map(|rule| rule.id)).collect();
        // The transfer needs `topic` or `topics`, and its rule for that keeps the released id `required`.
        let shared = usize::from(model.chart == "rocketmq-topic-transfer");
        let count = CHECKS.len() + rules.len() - shared;
        assert_eq!(known.len(), count, "a rule's name twice: {}", model.chart);
        all.extend(known);
    }
    for mistake in catalogue::all() {
        for finding in findings(mistake) {
            assert!(all.contains(finding.rule.as_str()), "{}", finding.rule);
        }
    }
}

#[test]
fn helm_refuses_the_same_unless_it_is_said_why() {
    let answers = catalogue::answers();
    let names: BTreeSet<&str> = answers.keys().map(String::as_str).collect();
    let wanted: BTreeSet<&str> = catalogue::all().map(|mistake| mistake.name).collect();
    assert_eq!(
        names, wanted,
        "run the tests with Helm and MIDSHIPS_UPDATE=1"
    );
    for mistake in catalogue::all() {
        for answer in &answers[mistake.name] {
            assert_eq!(
                answer.is_taken,
                mistake.taken_by_helm.is_some(),
                "{}",
                mistake.name
            );
        }
    }
}

#[test]
fn the_documents_are_current() {
    catalogue::is_current(
        &format!("{DOCUMENTS}/reference/validation-errors.md"),
        &errors_page(),
    );
    catalogue::is_current(
        &format!("{DOCUMENTS}/reference/validation-rules.md"),
        &rules_page(),
    );

    let schema = serde_json::to_string_pretty(&report_schema()).unwrap();
    catalogue::is_current(
        &format!("{DOCUMENTS}/check-report.schema.json"),
        &format!("{schema}\n"),
    );
}

#[test]
fn reports_are_as_their_schema_says() {
    let schema = report_schema();
    let validator = jsonschema::validator_for(&schema).unwrap();
    for mistake in catalogue::all() {
        let findings = findings(mistake);
        let report = CheckReport::new("values.yaml", "rocketmq", &findings);
        let report = serde_json::to_value(&report).unwrap();
        assert!(validator.is_valid(&report), "{report:#}");
        let count = |key: &str| report[key].as_array().unwrap().len();
        assert_eq!(count("findings") + count("warnings"), findings.len());
    }
}

const GENERATED: &str =
    "<!-- Generated: MIDSHIPS_UPDATE=1 cargo test -p midships-generate --test mistakes -->";

/// One example per rule and section. Rules between fields are left to the other page, which has their full messages.
fn errors_page() -> String {
    let mut text = format!(
        "# Validation errors\n\n{GENERATED}\n\n\
        Example messages of [`midships check`](../platform/validation.md) for the `rocketmq` chart. Helm also rejects each input\n\
        unless noted. For conflicts between fields, see [validation rules](validation-rules.md).\n"
    );
    for (section, mistakes) in MISTAKES {
        write!(
            text,
            "\n## {section}\n\n| Rule | Example message | Note |\n| --- | --- | --- |\n"
        )
        .unwrap();
        let mut seen = BTreeSet::new();
        for mistake in *mistakes {
            let is_general = CHECKS.iter().any(|(rule, _)| *rule == mistake.rule);
            if (is_general || mistake.taken_by_helm.is_some())
                && seen.insert((mistake.rule, mistake.taken_by_helm.is_some()))
            {
                let found = findings(mistake);
                let finding = found
                    .iter()
                    .find(|finding| finding.rule == mistake.rule)
                    .unwrap();
                let (message, note) = (
                    cell(&finding.to_string()),
                    mistake.taken_by_helm.unwrap_or("-"),
                );
                writeln!(text, "| `{}` | {message} | {note} |", mistake.rule).unwrap();
            }
        }
    }
    text
}

fn cell(text: &str) -> String {
    text.replace('|', "\\|").replace('*', "\\*")
}

fn rules_page() -> String {
    let mut text = format!(
        "# Validation rules\n\n{GENERATED}\n\n\
        The rule IDs that [`midships check`](../platform/validation.md) reports. See also the\n\
        [example messages](validation-errors.md).\n\n\
        ## Fields and YAML\n\n| Rule | Reports |\n| --- | --- |\n"
    );
    for (check, reports) in CHECKS {
        writeln!(text, "| `{check}` | {reports} |").unwrap();
    }
    text += "\n## Chart rules\n\nThe charts enforce these rules too, with the same messages.\n";
    text += &rule_table(ChartModel::rules);
    text += "\n## Advisories\n\n\
        `helm install` and `helm upgrade` refuse a new violation of these rules, as do `midships change` and\n\
        `midships check --before`. A field that already violates one gets a warning in NOTES. Plain `midships check` always\n\
        warns. Under Argo CD, the pre-upgrade Job makes this decision.\n";
    text + &rule_table(|model| model.advisories.to_vec())
}

/// A table in which charts that share a rule share its row.
fn rule_table(rules_of: fn(&ChartModel) -> Vec<Rule>) -> String {
    let mut rows = BTreeMap::<_, Vec<_>>::new();
    for model in models() {
        for rule in rules_of(model) {
            rows.entry((rule.id, rule.allowed(), rule.hint))
                .or_default()
                .push(model.chart);
        }
    }
    let mut text = "\n| Rule | Charts | Allowed | Fix |\n| --- | --- | --- | --- |\n".to_owned();
    for ((id, allowed, hint), charts) in rows {
        let is_specific = models().any(|model| !model.hints(id).is_empty());
        let hint = if is_specific {
            "remove the key; if a field replaces it, the message names that field"
        } else {
            hint
        };
        let charts = if charts.len() == models().count() {
            "all".to_owned()
        } else {
            charts.join(", ")
        };
        writeln!(
            text,
            "| `{id}` | {charts} | {} | {} |",
            cell(&allowed),
            cell(hint)
        )
        .unwrap();
    }
    text
}

#[test]
fn an_invalid_key_is_refused_even_if_its_value_is_null() {
    let rules = |key: &str| -> BTreeSet<String> {
        let text = format!("brokers: {{resources: {{requests: {{other: {{{key}: null}}}}}}}}");
        let findings = validate("rocketmq", &text, None).unwrap();
        findings.into_iter().map(|finding| finding.rule).collect()
    };
    assert!(rules("disk").contains("wrong-key"));
    assert!(!rules("ephemeral-storage").contains("wrong-key"));
}

/// Misspells each field's key, and writes wrong values for it. Wherever a message suggests a replacement, the error must then be gone.
#[test]
fn every_suggested_replacement_removes_its_error() {
    let mut applied = 0;
    for model in models() {
        for (number, field) in model.description().unwrap().fields().iter().enumerate() {
            let default = midships_model::condition::word(field.default);
            let wrong = [
                default.to_lowercase(),
                default.to_uppercase(),
                format!("{default}B"),
                format!("'{default}'"),
                "1.10".to_owned(),
            ];
            let wrong = wrong
                .into_iter()
                .filter(|_| !field.default.is_array() && !field.default.is_object());
            let cases = wrong
                .map(|value| (field.path.to_owned(), value))
                .chain([(format!("{}x", field.path), field.default.to_string())]);
            // The mistakes take turns, because a check takes tens of milliseconds in a debug build.
            for (path, value) in cases.skip(number % 19).take(1) {
                let text = path
                    .rsplit('.')
                    .fold(value, |inner, key| format!("{{{key}: {inner}}}"));
                for finding in validate(model.chart, &text, None).unwrap() {
                    let Some(suggestion) = &finding.suggestion else {
                        continue;
                    };
                    let mut fixed = text.clone();
                    fixed.replace_range(
                        suggestion.place.start..suggestion.place.end,
                        &suggestion.text,
                    );
                    let after = validate(model.chart, &fixed, None).unwrap();
                    assert!(
                        after
                            .iter()
                            .all(|left| left.path != finding.path || left.rule != finding.rule),
                        "{text} became {fixed}: {after:?}"
                    );
                    applied += 1;
                }
            }
        }
    }
    assert!(applied > 50, "{applied}");
}
