//! The hook inputs of the released charts migrate to the values that the current charts store.
//!
//! Otherwise an upgrade with unchanged values would count as a change, and would not spare a server with unpersisted data.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use midships_model::condition::{at, put};
use midships_model::input::{DESIRED, HookInput};
use midships_model::pins;
use serde_json::Value;

use super::ordinary_values::{parse, stored};
use super::{checkout, helm_on, helms, text};

/// The directory of each released values file. The first release's are at the top.
fn fixtures() -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../hooks/hook/tests/released");
    let list = |directory: PathBuf| fs::read_dir(directory).into_iter().flatten();
    let releases = list(root.clone()).map(|entry| entry.unwrap().path());
    let cases = releases
        .chain([root])
        .flat_map(|release| list(release.join("releases")));
    cases.map(|entry| entry.unwrap().path()).collect()
}

fn differences(path: &str, migrated: &Value, current: &Value) -> Vec<String> {
    match (migrated.as_object(), current.as_object()) {
        // A chart selects the images of its own version.
        _ if migrated == current || [".hook.image.tag", ".console.image.tag"].contains(&path) => {
            Vec::new()
        }
        (Some(old), Some(new)) => (old.keys().chain(new.keys()))
            .collect::<BTreeSet<_>>()
            .into_iter()
            .flat_map(|key| differences(&format!("{path}.{key}"), &migrated[key], &current[key]))
            .collect(),
        _ => vec![format!("{path} is {migrated} instead of {current}")],
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn every_released_input_migrates_to_the_values_of_the_current_chart() {
    let (root, fixtures) = (checkout(), fixtures());
    assert!(!fixtures.is_empty());
    let (mut rendered, mut problems) = (BTreeMap::new(), BTreeMap::new());
    for fixture in fixtures {
        let read = |name: &str| fs::read_to_string(fixture.join(name));
        // Of the two builds of 0.1.0, only fixtures with changed newer fields have more than `desired.json`.
        let mut keys: BTreeMap<String, String> = read("input.json").map_or_else(
            |_| BTreeMap::new(),
            |text| serde_json::from_str(&text).unwrap(),
        );
        keys.insert(DESIRED.to_owned(), read(DESIRED).unwrap());
        let migrated = HookInput::read(&|key| keys.get(key).cloned())
            .unwrap()
            .desired;
        // Most values files are the same in several releases.
        let current = rendered
            .entry((migrated.chart, read("values.yaml").unwrap()))
            .or_insert_with_key(|(chart, values)| {
                let mut values: Value = serde_yaml::from_str(values).unwrap();
                for pin in pins::of(chart) {
                    if at(&values, pin.path).is_none() {
                        put(&mut values, pin.path, &pin.before());
                    }
                }
                let output = helm_on(
                    chart,
                    &helms()[1],
                    root.path(),
                    &["template", "shop"],
                    values.to_string(),
                );
                assert!(output.status.success(), "{}", text(&output.stderr));
                stored(&parse(&text(&output.stdout)), DESIRED)["values"].take()
            });
        for difference in differences("", &migrated.values, current) {
            problems.insert(difference, fixture.clone());
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}
