//! An offering's own fields reach the objects, and their text stays text.

use midships_generate::{Offering, write_files};
use midships_model::condition::word;
use serde_json::{Value, json};

use super::own_field_cases::{Case, yaml};
use super::{examples, helm_on, sampled_helms, text, with_helms};

fn objects(offering: &Offering, program: &str, values: &str) -> Result<Vec<Value>, String> {
    let root = tempfile::tempdir().unwrap();
    write_files(root.path(), offering.name(), &offering.outputs().unwrap()).unwrap();
    let output = helm_on(
        offering.name(),
        program,
        root.path(),
        &["template", "orders"],
        values,
    );
    if !output.status.success() {
        return Err(text(&output.stderr));
    }
    let rendered = text(&output.stdout);
    Ok(rendered.split("\n---\n").map(examples::value).collect())
}

fn named<'a>(objects: &'a [Value], name: &str) -> &'a Value {
    objects
        .iter()
        .find(|object| object["metadata"]["name"] == name)
        .unwrap()
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn own_fields_set_labels_settings_and_manifests() {
    let offering = examples::named("billed-cache");
    for program in sampled_helms() {
        let all = objects(
            &offering,
            &program,
            "{costCenter: 4711, tier: gold, evictionSamples: 7}",
        )
        .unwrap();
        assert_eq!(
            named(&all, "orders-redis-billing")["data"],
            json!({"costCenter": "4711", "tier": "gold"})
        );
        assert_eq!(
            named(&all, "orders-redis")["metadata"]["labels"]["example.org/cost-center"],
            "4711"
        );
        assert!(
            named(&all, "orders-redis-configuration")
                .to_string()
                .contains("maxmemory-samples 7")
        );
        for wrong in [
            "",
            "costCenter: abc",
            "{costCenter: 4711, tier: tin}",
            "{costCenter: 4711, evictionSamples: 2}",
        ] {
            assert!(!offering.validate(wrong, None).is_empty(), "{wrong}");
            assert!(objects(&offering, &program, wrong).is_err(), "{wrong}");
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn the_text_of_an_own_field_stays_text() {
    let offering = examples::sound(
        r#"{chart: rabbitmq, name: plan, version: 1.0.0, title: P, description: P.,
        fields: [{name: note, title: Note, help: N., sets: [commonAnnotations.note]}, {name: quota, type: integer, title: Q, help: Q., default: 2000000}],
        locked: {extraManifests: ['{apiVersion: v1, kind: ConfigMap, metadata: {name: own}, data: {note: {{ quote .Values.note }}, quota: "{{ .Values.quota }}"}}']}}"#,
    );
    for (program, note) in sampled_helms().iter().cycle().zip([
        r#"{{ fail "a" }}, b: "c" \n # 名"#,
        "}, kind: Secret, x: {",
        "null",
        "010",
    ]) {
        let all = objects(&offering, program, &json!({ "note": note }).to_string()).unwrap();
        assert_eq!(
            named(&all, "own")["data"],
            json!({"note": note, "quota": "2000000"})
        );
        assert_eq!(
            named(&all, "orders-rabbitmq")["metadata"]["annotations"]["note"],
            note
        );
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn helm_has_every_function_that_a_manifest_may_use() {
    // Older versions of Helm lack these.
    let newer = [
        "mustToToml",
        "mustToYaml",
        "toYamlPretty",
        "fromToml",
        "sha512sum",
    ];
    let functions = include_str!("../../src/offering/helm-functions.txt").split_whitespace();
    let calls: Vec<String> = functions
        .filter(|name| !newer.contains(name))
        .map(|name| format!("{{{{ {name} }}}}"))
        .collect();
    let manifest = format!("{{{{ if false }}}}{}{{{{ end }}}}", calls.concat());
    let file = json!({"chart": "redis", "name": "plan", "version": "1.0.0", "title": "P", "description": "P.", "locked": {"extraManifests": [manifest]}});
    for program in sampled_helms() {
        objects(&examples::sound(&file.to_string()), &program, "").unwrap();
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn helm_and_check_agree_on_generated_fields_and_values() {
    let (mut accepted, mut refused) = (0, 0);
    for (seed, program) in with_helms(7, 0..6) {
        let case = Case::new(seed);
        let root = tempfile::tempdir().unwrap();
        write_files(root.path(), "plan", &case.offering.outputs().unwrap()).unwrap();
        for mut values in case.rounds.clone() {
            let mut expected = case.refused(&values);
            refused += expected.len();
            // Helm names all values that its schema refuses, or else the first that a template does.
            let rendered = loop {
                let given = yaml(&json!(values));
                let output = helm_on(
                    "plan",
                    &program,
                    root.path(),
                    &["template", "orders"],
                    &given,
                );
                if output.status.success() {
                    break text(&output.stdout);
                }
                let (error, count) = (text(&output.stderr), values.len());
                let context = format!("seed {seed}, {given}\n{error}");
                values.retain(|name, _| {
                    let is_named = error.contains(name.as_str());
                    assert!(
                        !is_named || expected.contains(name),
                        "only Helm refuses {name}: {context}"
                    );
                    !is_named
                });
                assert!(values.len() < count, "{context}");
            };
            expected.retain(|name| values.contains_key(name));
            assert_eq!(
                expected, [""; 0],
                "only `check` refuses these: seed {seed}, {values:?}"
            );
            let all: Vec<Value> = rendered.split("\n---\n").map(examples::value).collect();
            for (name, value) in &values {
                assert_eq!(
                    named(&all, "own")["data"][name],
                    word(value),
                    "seed {seed}, {name}"
                );
            }
            accepted += values.len();
        }
    }
    assert!(
        accepted > 20 && refused > 20,
        "{accepted} accepted, {refused} refused"
    );
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_boolean_is_written_in_the_words_of_the_server() {
    let offering = examples::sound(
        "{chart: redis, name: plan, version: 1.0.0, title: P, description: P.,
        fields: [{name: compress, type: boolean, title: C, help: C., sets: [tuning.configuration.rdbcompression, commonLabels.a]}]}",
    );
    for (program, (value, word)) in sampled_helms()
        .iter()
        .cycle()
        .zip([(true, "yes"), (false, "no")])
    {
        let all = objects(&offering, program, &format!("compress: {value}")).unwrap();
        let configuration = named(&all, "orders-redis-configuration");
        assert!(
            configuration
                .to_string()
                .contains(&format!("rdbcompression {word}"))
        );
        assert_eq!(configuration["metadata"]["labels"]["a"], value.to_string());
    }
}
