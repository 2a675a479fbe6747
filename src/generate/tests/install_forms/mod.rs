//! The short forms, the output of all forms, and the review that the renderer shows.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use midships_generate::{HelmRelease, Offering, OfferingReadResult, Severity, outputs, review};
use midships_model::description::ChartDescription;
use serde_json::{Value, json};

const SERVERS: [&str; 5] = [
    "redis",
    "redis-sentinel",
    "redis-cluster",
    "rabbitmq",
    "rocketmq",
];
static FILES: LazyLock<BTreeMap<String, Vec<u8>>> = LazyLock::new(|| outputs().unwrap());

fn text(chart: &str, kind: &str) -> &'static str {
    std::str::from_utf8(&FILES[&format!("schemas/{chart}.{kind}")]).unwrap()
}

fn file(chart: &str, kind: &str) -> Value {
    serde_json::from_str(text(chart, kind)).unwrap()
}

fn short(chart: &str) -> ChartDescription {
    let initial = file(chart, "short.json-forms.schema.json")["default"].take();
    ChartDescription::of_finished(chart, file(chart, "short.model.json"), initial).unwrap()
}

fn errors(chart: &str, values: &Value, before: Option<&str>) -> Vec<String> {
    let findings = review(chart, &values.to_string(), before, None)
        .unwrap()
        .findings;
    let errors = findings
        .into_iter()
        .filter(|one| one.severity == Severity::Error);
    errors.map(|one| one.path).collect()
}

#[test]
fn a_short_form_is_a_valid_offering_that_opens_with_at_most_ten_inputs_and_those_about_the_disks() {
    for chart in SERVERS {
        if let OfferingReadResult::Refused(findings) =
            Offering::read(text(chart, "short.offering.yaml"), None, &[]).unwrap()
        {
            panic!("{chart}: {findings:#?}");
        }
        let form = short(chart);
        let mut fields = form.fields();
        for language in ["en", "zh-CN"] {
            let questions = text(chart, &format!("short.questions.{language}.yaml"));
            assert_eq!(questions.matches("- variable:").count(), fields.len());
        }
        fields.retain(|field| field.visible.holds(form.defaults()));
        assert!(form.schema_at("minimumVolumeSize").is_some(), "{chart}");
        fields.retain(|field| field.path != "minimumVolumeSize");
        let classes = fields
            .iter()
            .filter(|field| field.schema["x-widget"] == "storage-class")
            .count();
        assert!(
            (1..=2).contains(&classes) && (5..=10).contains(&(fields.len() - classes)),
            "{chart}"
        );
        let untouched = review(chart, &form.defaults().to_string(), None, None).unwrap();
        assert_eq!(untouched.findings, [], "{chart}");
        let full = file(chart, "json-forms.schema.json");
        assert_eq!(form.defaults()["version"], full["default"]["version"]);
    }
}

#[test]
fn no_choice_causes_an_error_outside_the_short_form() {
    for chart in SERVERS {
        let form = short(chart);
        for field in form.fields() {
            let choices = match (field.schema["enum"].as_array(), field.default) {
                (Some(choices), _) => choices.clone(),
                (_, Value::Bool(is_on)) => vec![json!(!is_on)],
                (_, Value::Number(_)) => ["minimum", "maximum"]
                    .map(|key| field.schema[key].clone())
                    .to_vec(),
                _ => continue,
            };
            for choice in choices {
                let mut values = form.defaults().clone();
                *values
                    .pointer_mut(&format!("/{}", field.path.replace('.', "/")))
                    .unwrap() = choice;
                for path in errors(chart, &values, None) {
                    assert!(
                        form.schema_at(&path).is_some(),
                        "{chart}: {path} with {values}"
                    );
                }
            }
        }
    }
}

#[test]
fn forms_show_plain_text_and_submit_no_published_default() {
    let is_form = |name: &str| {
        [".rjsf.", ".json-forms.", "questions."]
            .iter()
            .any(|kind| name.contains(kind))
    };
    for (name, bytes) in FILES.iter().filter(|(name, _)| is_form(name)) {
        let mut unwanted = vec![
            "`",
            "add_nodes",
            "_brokers",
            "_volumes",
            "change_",
            "midships/hook",
            "midships/console\"",
            "runbook.md\"",
        ];
        if name.contains(".short.") {
            unwanted.extend(["Changing this", "is lost", "更改会", "丢失", "in quotes"]);
        }
        let lines = std::str::from_utf8(bytes).unwrap().lines();
        for line in
            lines.filter(|line| !line.contains("\"mutability\":") && !line.contains("\"pattern\":"))
        {
            assert!(
                !unwanted.iter().any(|text| line.contains(text)),
                "{name}: {line}"
            );
        }
    }
}

#[test]
fn totals_include_optional_components_and_sidecars() {
    let sidecar = json!({"name": "logs", "image": "logs:1", "resources": {"limits": {"cpu": 1, "memory": "100Mi"}}});
    let on = json!({"enabled": true});
    // Pods, millicores, and MiB of memory and storage.
    for (chart, values, expected) in [
        (
            "redis",
            json!({"haproxy": on, "server": {"pod": {"sidecars": [sidecar]}}}),
            [3, 1200, 740, 8192],
        ),
        (
            "redis-sentinel",
            json!({"metrics": on, "alerts": on}),
            [6, 660, 1824, 24_768],
        ),
        (
            "redis-cluster",
            json!({"shards": {"count": 4}}),
            [8, 800, 4096, 65_536],
        ),
        (
            "rabbitmq",
            json!({"replicas": 1, "persistence": {"storage": {"mode": "EmptyDir"}}}),
            [1, 260, 528, 0],
        ),
        (
            "rocketmq",
            json!({"proxy": on, "controllers": on}),
            [13, 2050, 8448, 131_072],
        ),
        (
            "rocketmq",
            json!({"brokers": {"enabled": false}}),
            [2, 200, 512, 2048],
        ),
    ] {
        let review = review(chart, &values.to_string(), None, None).unwrap();
        let totals = review.totals.unwrap_or_else(|| panic!("{review:?}"));
        let found = [
            totals.pods,
            totals.cpu_millicores,
            totals.memory_bytes >> 20,
            totals.storage_bytes >> 20,
        ];
        assert_eq!(found, expected, "{chart}");
    }
    for invalid in ["replicas: 2", "[", "3"] {
        assert_eq!(
            review("rabbitmq", invalid, None, None).unwrap().totals,
            None
        );
    }
}

#[test]
fn an_install_and_an_upgrade_refuse_different_values() {
    let smaller = json!({"persistence": {"storage": {"size": "4Gi"}}});
    assert!(errors("redis", &smaller, None).is_empty());
    assert_eq!(
        errors("redis", &smaller, Some("{}")),
        ["persistence.storage.size"]
    );
    let typo = json!({"brokers": {"configuration": {"deleteWen": "04"}}});
    assert_eq!(
        errors("rocketmq", &typo, None),
        ["brokers.configuration.deleteWen"]
    );
    assert!(errors("rocketmq", &typo, Some(&typo.to_string())).is_empty());
}

#[test]
fn the_full_name_follows_overrides() {
    let release = HelmRelease {
        name: "carts".to_owned(),
        namespace: "shop".to_owned(),
    };
    for (values, name) in [
        ("", "carts-redis"),
        ("nameOverride: cache", "carts-cache"),
        ("fullnameOverride: cache", "cache"),
    ] {
        let review = review("redis", values, None, Some(&release)).unwrap();
        assert_eq!(review.full_name.unwrap(), name);
    }
}

#[test]
fn a_server_setting_names_its_field_or_the_extra_configuration() {
    for (chart, name, expected) in [
        ("redis", "hz", vec![Some("tuning.configuration")]),
        (
            "redis",
            "lazyfree-lazy-eviction",
            vec![Some("tuning.lazyFreeing")],
        ),
        ("redis-cluster", "port", vec![None]),
        (
            "rabbitmq",
            "disk_free_limit.absolute",
            vec![Some("tuning.diskFreeLimit")],
        ),
        ("rabbitmq", "cluster_formation", vec![None]),
        (
            "rocketmq",
            "maxMessageSize",
            vec![Some("brokers.configuration"), Some("proxy.configuration")],
        ),
        ("rocketmq", "listenPort", vec![None, None]),
        ("nfs-storage", "hz", vec![]),
    ] {
        let settings = midships_generate::server_settings(chart).unwrap();
        let named = settings.iter().filter(|setting| setting.name == name);
        let fields: Vec<_> = named.map(|setting| setting.field.as_deref()).collect();
        assert_eq!(fields, expected, "{chart} {name}");
    }
}

#[test]
fn a_file_is_loaded_unless_the_form_would_change_it() {
    let load = |text: &str| midships_generate::load_values("rabbitmq", text.as_bytes()).unwrap();
    assert_eq!(load("replicas: 2").unwrap()["replicas"], 2);
    for (text, rule) in [
        ("server: {image: {tag: 4.10}}", "yaml-number"),
        ("replica: 3", "unknown-field"),
        ("replicas: 3\n---\nreplicas: 5", "yaml-documents"),
    ] {
        assert_eq!(load(text).unwrap_err()[0].rule, rule, "{text}");
    }
}
