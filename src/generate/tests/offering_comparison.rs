//! The comparison of two versions of an offering agrees with `check` and `change`, and suggests the nearest values.
#![cfg(test)]

mod examples;
#[expect(dead_code, reason = "only one kind of sample is needed")]
mod sample;

use fastrand::Rng;
use midships_generate::{
    ChangePreview, Offering, OfferingReadResult, ReleaseUpgrade, RiskKind, Severity,
    UpgradeOutcome, change,
};
use serde_json::{Value, json};

fn compare(old: &Offering, new: &Offering, values: &str) -> ReleaseUpgrade {
    let releases = [("orders".to_owned(), values.to_owned())];
    new.compare(old, &releases).releases.remove(0)
}

fn put(values: &mut Value, path: &str, value: Value) {
    *path.split('.').fold(values, |place, key| &mut place[key]) = value;
}

/// Fields with some of their values. One that starts with `<` is an amount, which an offering can bound.
const FIELDS: [(&str, &str); 9] = [
    ("version", "[Redis 7.2, Redis 7.4, Redis 8.8]"),
    ("server.image.tag", "['', 7.2.7, 7.4.1]"),
    ("<persistence.storage.size", "[4Gi, 8Gi, 16Gi]"),
    ("<server.resources.limits.memory", "[512Mi, 1Gi, 4Gi]"),
    ("server.resources.requests.memory", "[256Mi, 512Mi, 1Gi]"),
    ("persistence.storage.className", "['', fast]"),
    ("persistence.storage.replaceVolumes", "[false, true]"),
    ("persistence.storage.mode", "[StorageClass, EmptyDir]"),
    (
        "tuning.configuration",
        "[{}, {hz: 20}, {hide-user-data-from-log: true}]",
    ),
];

fn random_value(random: &mut Rng, values: &str) -> Value {
    let values = examples::value(values);
    values[random.usize(..values.as_array().unwrap().len())].clone()
}

/// A valid offering that locks, presets or bounds some of the fields.
fn random_offering(random: &mut Rng, chart: &str) -> Offering {
    loop {
        let mut file = json!({"chart": chart, "name": "plan", "version": "1.0.0", "title": "P", "description": "P."});
        let mut exposed = Vec::new();
        for (field, values) in FIELDS {
            let (path, value) = (field.trim_start_matches('<'), random_value(random, values));
            match random.u8(..8) {
                0 => put(&mut file, &format!("locked.{path}"), value),
                1 => put(&mut file, &format!("presets.{path}"), value),
                bound @ 2..6 if field != path => {
                    let key = if bound < 4 { "minimum" } else { "maximum" };
                    exposed.push(json!({"path": path, key: value}));
                    put(&mut file, &format!("presets.{path}"), value);
                }
                _ => {}
            }
        }
        // The volume size depends on the mode, so a form must have both.
        if file.pointer("/locked/persistence/storage/mode").is_none() {
            exposed.push(json!({"path": "persistence.storage.mode"}));
        }
        file["exposed"] = json!(exposed);
        if let OfferingReadResult::Offering(offering) =
            Offering::read(&file.to_string(), None, &[]).unwrap()
        {
            return *offering;
        }
    }
}

fn passes_check(offering: &Offering, values: &Value) -> bool {
    let text = values.to_string();
    let mut directives = offering.rejected_directives(&text).into_iter();
    offering.validate(&text, None).is_empty()
        && directives.all(|finding| finding.severity != Severity::Error)
}

/// What `change` says about the base chart's values: `None` for a refusal, or else whether data can be lost.
fn preview(old: (&Offering, &Value), new: (&Offering, &Value)) -> Option<bool> {
    let [before, after] = [old, new].map(|(offering, values)| {
        offering
            .complete(&offering.merged(&values.to_string()))
            .to_string()
    });
    match change(old.0.base(), &before, &after).unwrap() {
        ChangePreview::Changes(changes) if changes.refused() == 0 => Some(
            changes
                .risks
                .iter()
                .any(|risk| risk.kind == RiskKind::DataLoss),
        ),
        _ => None,
    }
}

/// The values after the edits, as a user would make them.
fn edited(mut values: Value, edits: &[String]) -> Value {
    for edit in edits {
        let edit = edit.split(" (the ").next().unwrap();
        if let Some((path, value)) = edit
            .strip_prefix("set ")
            .and_then(|rest| rest.split_once(" to "))
        {
            put(&mut values, path, examples::value(value));
        } else {
            let pointer = format!(
                "/{}",
                edit.strip_prefix("remove ").unwrap().replace('.', "/")
            );
            let (group, key) = pointer.rsplit_once('/').unwrap();
            values
                .pointer_mut(group)
                .unwrap()
                .as_object_mut()
                .unwrap()
                .remove(key)
                .unwrap();
        }
    }
    values
}

#[test]
fn the_verdict_is_that_of_check_and_change() {
    let mut outcomes = Vec::new();
    for seed in sample::one_in(6, 0..12) {
        let mut random = Rng::with_seed(seed);
        let chart = ["redis", "redis-sentinel", "redis-cluster"][random.usize(..3)];
        let [old, new] = [(); 2].map(|()| random_offering(&mut random, chart));
        for _ in 0..5 {
            let mut values = json!({});
            for (field, choices) in FIELDS {
                let path = field.trim_start_matches('<');
                if random.u8(..4) == 0 && old.description().schema_at(path).is_some() {
                    put(&mut values, path, random_value(&mut random, choices));
                }
            }
            let upgrade = compare(&old, &new, &values.to_string());
            let context = format!("seed {seed}, {values}: {upgrade:#?}");
            outcomes.push(upgrade.outcome);
            let is_invalid = upgrade.outcome == UpgradeOutcome::InvalidValues;
            assert_eq!(is_invalid, !passes_check(&old, &values), "{context}");
            if is_invalid {
                continue;
            }
            let verdict = |wanted: &Value| {
                preview((&old, &values), (&new, wanted)).filter(|_| passes_check(&new, wanted))
            };
            assert_eq!(
                upgrade.outcome == UpgradeOutcome::Upgrades,
                verdict(&values).is_some(),
                "{context}"
            );
            let wanted = edited(values.clone(), &upgrade.edits);
            let after_edits = verdict(&wanted);
            let loses_data = upgrade
                .risks
                .iter()
                .any(|risk| risk.kind == RiskKind::DataLoss);
            let expected = (upgrade.outcome != UpgradeOutcome::Stranded).then_some(loses_data);
            assert_eq!(after_edits, expected, "{context}");
            for edit in upgrade.edits.iter().filter(|_| expected.is_some()) {
                assert_eq!(edit.contains("can lose data"), loses_data, "{context}");
                let is_final = preview((&new, &wanted), (&old, &values)).is_none();
                assert!(is_final || !edit.contains("cannot be undone"), "{context}");
            }
        }
    }
    outcomes.dedup();
    assert!(
        outcomes.len() > 1,
        "these cases prove nothing: {outcomes:?}"
    );
}

#[test]
fn the_nearest_value_is_suggested_with_its_price() {
    let offering = |rest: &str| {
        examples::sound(&format!(
            "{{chart: redis, name: plan, version: 1.0.0, title: P, description: P., {rest}}}"
        ))
    };
    let bound = |path: &str, bounds: &str| format!("exposed: [{{path: {path}, {bounds}}}]");
    let memory = "server.resources.limits.memory";
    let limit = |amount: &str| format!("server: {{resources: {{limits: {{memory: {amount}}}}}}}");
    let sizes = |sizes: &[(&str, &str)]| {
        let choices = sizes.iter().map(|(name, amount)| {
            format!("{{name: {name}, help: H., values: {{{}}}}}", limit(amount))
        });
        format!(
            "sizes: {{default: {}, choices: [{}]}}",
            sizes[0].0,
            choices.collect::<Vec<_>>().join(", ")
        )
    };
    for (old, new, values, edit) in [
        (
            String::new(),
            format!(
                "others: Locked, {}",
                bound("persistence.storage.size", "minimum: 8Gi, maximum: 500Gi")
            ),
            "persistence: {storage: {size: 4Gi}}".to_owned(),
            r#"set persistence.storage.size to "8Gi" (the change of persistence.storage.size cannot be undone)"#,
        ),
        (
            String::new(),
            bound(memory, "minimum: 1Gi, maximum: 4Gi"),
            limit("768Mi"),
            r#"set server.resources.limits.memory to "1Gi""#,
        ),
        (
            String::new(),
            format!(
                "locked: {{server: {{resources: {{requests: {{memory: 900Mi}}}}}}}}, {}",
                bound(memory, "maximum: 4Gi")
            ),
            limit("768Mi"),
            r#"set server.resources.limits.memory to "900Mi""#,
        ),
        (
            String::new(),
            format!(
                "presets: {{version: Redis 8.8}}, {}",
                bound("version", "choices: [Redis 8.8, Redis 7.4, Redis 7.0]")
            ),
            "version: Redis 7.2".to_owned(),
            r#"set version to "Redis 7.4" (the change of version cannot be undone)"#,
        ),
        (
            sizes(&[("small", "1Gi"), ("medium", "2Gi")]),
            sizes(&[("huge", "4Gi"), ("small", "1Gi"), ("standard", "2560Mi")]),
            "size: medium".to_owned(),
            "set size to standard",
        ),
        (
            String::new(),
            bound(memory, "minimum: 1Gi"),
            format!(
                "{{persistence: {{storage: {{mode: EmptyDir}}}}, {}}}",
                limit("768Mi")
            ),
            r#"set server.resources.limits.memory to "1Gi" (the upgrade can lose data)"#,
        ),
    ] {
        let upgrade = compare(&offering(&old), &offering(&new), &values);
        assert_eq!(upgrade.edits, [edit], "{upgrade:#?}");
        assert_eq!(upgrade.outcome, UpgradeOutcome::NeedsNewValues);
    }
}

#[test]
fn a_smaller_volume_strands_only_a_release_that_cannot_replace_its_volumes() {
    for (chart, outcome) in [
        ("redis", UpgradeOutcome::Stranded),
        ("redis-sentinel", UpgradeOutcome::NeedsNewValues),
    ] {
        let [old, new] = ["100Gi", "20Gi"].map(|maximum| {
            examples::sound(&format!(
                "{{chart: {chart}, name: plan, version: 1.0.0, title: P, description: P., others: Locked, \
                 exposed: [{{path: persistence.storage.size, maximum: {maximum}}}]}}"
            ))
        });
        let upgrade = compare(&old, &new, "persistence: {storage: {size: 50Gi}}");
        assert_eq!(upgrade.outcome, outcome, "{upgrade:#?}");
        let is_suggested = upgrade
            .edits
            .iter()
            .any(|edit| edit.starts_with("set persistence.storage.replaceVolumes to true"));
        assert_eq!(
            is_suggested,
            outcome == UpgradeOutcome::NeedsNewValues,
            "{upgrade:#?}"
        );
    }
}
