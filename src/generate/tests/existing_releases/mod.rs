//! Values that existing releases have keep rendering: those that violate an advisory, and those that lack newer keys.

use midships_generate::{merged, models};
use serde_json::{Value, json};

use super::{checkout, checkout_with_notes, helm_on, helms, least, made, sampled_helms, text};

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn notes_warn_about_advisories_in_the_words_of_the_model() {
    let root = checkout_with_notes();
    for model in models() {
        let description = model.description().unwrap();
        for example in model.advisories.iter().flat_map(|rule| rule.examples) {
            let findings =
                model.advise(&merged(model.chart, example.values).unwrap(), &description);
            let expected: Vec<_> = findings.iter().map(ToString::to_string).collect();
            for program in sampled_helms() {
                // The placeholder hook image has a warning of its own.
                let image = ["--set", "hook.image.repository=registry.example/hook"];
                let rendered = made(model.chart, &program, root.path(), example.values, &image);
                let warnings: Vec<_> = rendered
                    .lines()
                    .filter_map(|line| line.strip_prefix("  WARNING: "))
                    // An unmaintained version is never refused, so it is not an advisory.
                    .filter(|warning| !warning.starts_with("this release runs "))
                    .collect();
                assert_eq!(warnings, expected, "{}", example.values);
            }
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn with_a_cluster_only_a_new_violation_is_refused() {
    let root = checkout();
    for (chart, path, values) in [
        (
            "redis",
            "server.image.tag",
            json!({"server": {"image": {"tag": "7.4"}}}),
        ),
        (
            "rocketmq",
            "brokers.configuration.fileReservedTime",
            json!({"brokers": {"configuration": {"fileReservedTime": "7d"}}}),
        ),
    ] {
        // Serve `lookup` from the values, by object name; the empty name is the list.
        let file = root
            .path()
            .join(format!("charts/{chart}/templates/_rules.tpl"));
        let rules = std::fs::read_to_string(&file).unwrap();
        std::fs::write(
            file,
            rules.replace(
                r#"lookup "v1" "ConfigMap" .Release.Namespace"#,
                "get .Values.global",
            ),
        )
        .unwrap();
        let stored = |old: &str| {
            let desired = json!({"values": merged(chart, old).unwrap()});
            json!({"data": {"desired.json": desired.to_string()}})
        };
        for (config_map, flag, is_refused) in [
            (json!({}), "--is-upgrade=false", true),
            (json!({}), "--is-upgrade", false),
            (stored(""), "--is-upgrade", true),
            (stored(&values.to_string()), "--is-upgrade", false),
        ] {
            let mut values = values.clone();
            values["global"] =
                json!({"": {"items": []}, format!("orders-{chart}-after"): config_map});
            for program in sampled_helms() {
                let output = helm_on(
                    chart,
                    &program,
                    root.path(),
                    &["template", "orders", flag],
                    values.to_string(),
                );
                let error = text(&output.stderr);
                assert_eq!(
                    output.status.success(),
                    !is_refused,
                    "{chart} {flag}: {error}"
                );
                assert_eq!(
                    error.contains(&format!("{path}: found")),
                    is_refused,
                    "{error}"
                );
            }
        }
    }
}

/// Removes the keys that the first release did not have.
fn remove_newer_keys(values: &mut Value) {
    if let Value::Object(members) = values {
        for key in [
            "selfHealing",
            "outputLogs",
            "lostNodes",
            "discardUnreadMessages",
            "discardLostSlots",
            "statusPort",
        ] {
            members.remove(key);
        }
        members.values_mut().for_each(remove_newer_keys);
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn charts_render_the_same_with_the_defaults_that_reuse_values_keeps() {
    let root = checkout_with_notes();
    for model in models() {
        let render = || -> Vec<String> {
            let rendered = made(model.chart, &helms()[0], root.path(), least(model), &[]);
            let rendered = super::without_pin_state(&rendered);
            let lines = rendered
                .lines()
                .filter(|line| !line.contains("desired.json: "));
            // A generated password differs in every rendering.
            lines
                .filter(|line| !line.starts_with("  password: "))
                .map(String::from)
                .collect()
        };
        let expected = render();
        let mut defaults = merged(model.chart, "").unwrap();
        remove_newer_keys(&mut defaults);
        let file = root
            .path()
            .join(format!("charts/{}/values.yaml", model.chart));
        std::fs::write(file, defaults.to_string()).unwrap();
        assert_eq!(render(), expected, "{}", model.chart);
    }
}
