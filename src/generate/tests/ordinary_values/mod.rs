//! Spellings and fields that other Helm charts have, checked by `validate` and rendered by Helm.

use std::collections::BTreeSet;
use std::path::Path;

use midships_generate::{
    ChartModel, HelmRelease, merged, models, validate, without_effect, write_files,
};
use serde_json::{Value, json};

use super::{
    NAMESPACE, checkout, examples, helm_on, helms, least, made, sampled_helms, text, trees,
};

/// Parses rendered manifests. A duplicate key fails the test.
pub(crate) fn parse(rendered: &str) -> Vec<Value> {
    let mut objects: Vec<Value> = serde_yaml::from_str_multiple(rendered).unwrap();
    objects.retain(Value::is_object);
    objects
}

/// The pods and pod templates among the objects.
pub(crate) fn pods(objects: &[Value]) -> Vec<&Value> {
    let paths = ["", "/spec/template", "/spec/jobTemplate/spec/template"];
    let candidates = objects
        .iter()
        .flat_map(|object| paths.map(|path| object.pointer(path)));
    let pods: Vec<_> = candidates
        .flatten()
        .filter(|pod| pod["spec"]["containers"].is_array())
        .collect();
    assert!(!pods.is_empty());
    pods
}

/// A pod's init containers and containers.
pub(crate) fn containers(pod: &Value) -> Vec<&Value> {
    let lists = ["initContainers", "containers"].map(|key| pod["spec"][key].as_array());
    lists.into_iter().flatten().flatten().collect()
}

/// Valid values of a chart with its optional workloads enabled.
pub(crate) fn all_workloads(model: &ChartModel) -> Value {
    let mut values: Value = serde_yaml::from_str(least(model)).unwrap();
    let description = model.description().unwrap();
    for path in ["haproxy.enabled", "proxy.enabled", "metrics.enabled"] {
        if description.schema_at(path).is_some() {
            trees::put(&mut values, path, json!(true));
        }
    }
    values
}

/// The JSON in the first `ConfigMap` that has the key.
pub(crate) fn stored(objects: &[Value], key: &str) -> Value {
    let text = objects
        .iter()
        .find_map(|object| object["data"][key].as_str());
    serde_json::from_str(text.unwrap()).unwrap()
}

/// Renders valid values, and asserts that the hook receives what `merged` computes, without Secrets.
pub(crate) fn render(chart: &str, program: &str, root: &Path, values: &str) -> Vec<Value> {
    assert_eq!(
        validate(chart, values, None).unwrap(),
        [],
        "{chart}: {values}"
    );
    let objects = parse(&made(chart, program, root, values, &[]));
    let mut expected = merged(chart, values).unwrap();
    if let Some(Value::Array(manifests)) = expected.get_mut("extraManifests") {
        manifests.retain(|manifest| manifest["kind"] != "Secret");
    }
    // The chart names the Secrets that it generates.
    for (pointer, suffix) in [
        ("/accessControl/secretName", "keys"),
        ("/connectionSecret/accountSecretName", "application"),
    ] {
        if let Some(name) = expected
            .pointer_mut(pointer)
            .filter(|name| chart == "rocketmq" && **name == "")
        {
            let desired = stored(&objects, "desired.json");
            let generated = format!("{}-{suffix}", desired["fullName"].as_str().unwrap());
            if desired["values"].pointer(pointer).unwrap() == &generated {
                *name = generated.into();
            }
        }
    }
    assert_eq!(
        stored(&objects, "desired.json")["values"],
        expected,
        "{chart}"
    );
    objects
}

const SPELLINGS: &str = "
x-place: &place {disk: ssd}
imagePullSecrets: [{name: one}, two]
global: {imagePullSecrets: [two, {name: three}], storageClass: null, unrelated: 1}
commonLabels: {team: null}
memory:
tuning: {configuration: {hz: null}, databases: null}
networkPolicy: {clients: [{pods: {a: b, c: null}, namespaces: null}]}
persistence: {storage: {size: 10G}}
hook: {resources: {requests: {cpu: null, memory: 0}, limits: {memory: 129e6}}}
server:
  x-note: ignored
  pod: {nodeSelector: *place, annotations: null, env: [{name: A, value: null}]}
  resources:
    requests: {cpu: 0.5, memory: 1073741824, hugepages-2Mi: null}
    limits: {cpu: '1.5', memory: 1.5Gi, ephemeral-storage: 2Gi, example.com/fpga: 1}
";

/// Mistakes, each with the path that `validate` reports.
const MISTAKES: [(&str, &str); 13] = [
    ("fullNameOverride: a", "fullNameOverride"),
    ("sever:", "sever"),
    ("imagePullSecrets: [{nane: a}]", "imagePullSecrets[0]"),
    (
        "hook: {resources: {limits: {memroy: 1Gi}}}",
        "hook.resources.limits.memroy",
    ),
    (
        "hook: {resources: {limits: {memory: 512m}}}",
        "hook.resources.limits.memory",
    ),
    (
        "hook: {resources: {requests: {memory: 32}}}",
        "hook.resources.requests.memory",
    ),
    (
        "hook: {resources: {limits: {cpu: 0.01}}}",
        "hook.resources.requests.cpu",
    ),
    (
        "hook: {resources: {limits: {a/b: 1GB}}}",
        "hook.resources.limits.a/b",
    ),
    (
        "hook: {resources: {requests: {a/b: 1Gi}, limits: {a/b: 1G}}}",
        "hook.resources.requests.a/b",
    ),
    (
        "podSecurityContext: {runAsUsr: 1}",
        "podSecurityContext.runAsUsr",
    ),
    (
        "server: {pod: {sidecars: [{name: a}]}}",
        "server.pod.sidecars[0].image",
    ),
    (
        "server: {pod: {sidecars: [{name: server, image: a}]}}",
        "server.pod.sidecars[0].name",
    ),
    (
        "fullnameOverride: a-name-that-is-too-long-for-the-label-of-a-pod-0",
        "fullnameOverride",
    ),
];

#[test]
fn ordinary_spellings_are_normalized_and_typos_are_refused() {
    assert_eq!(validate("redis", SPELLINGS, None).unwrap(), []);
    let values = merged("redis", SPELLINGS).unwrap();
    assert_eq!(values["imagePullSecrets"], json!(["one", "two", "three"]));
    assert_eq!(
        values["hook"]["resources"]["requests"],
        json!({"cpu": "", "memory": "0", "other": {}})
    );
    assert_eq!(values["tuning"], merged("redis", "").unwrap()["tuning"]);
    for (values, path) in MISTAKES {
        let findings = validate("redis", values, None).unwrap();
        let paths: Vec<_> = findings.iter().map(|finding| &finding.path).collect();
        assert_eq!(paths, [path], "{values}");
    }
}

#[test]
fn a_full_name_override_makes_any_release_name_usable() {
    let release = HelmRelease {
        name: "1".repeat(50),
        namespace: NAMESPACE.to_owned(),
    };
    let count = |values| validate("redis", values, Some(&release)).unwrap().len();
    assert_eq!((count(""), count("fullnameOverride: cache")), (2, 0));
}

#[test]
fn ignored_values_get_a_warning() {
    for (values, path) in [
        (
            "global: {cattle: {systemDefaultRegistry: 'https://a'}}",
            "global.cattle.systemDefaultRegistry",
        ),
        ("global: {imageRegistery: a}", "global.imageRegistery"),
        ("global: {storageClass: {name: a}}", "global.storageClass"),
        (
            "hook: {resources: {limits: {memory: null}}}",
            "hook.resources.limits.memory",
        ),
    ] {
        let warnings = without_effect("rocketmq", values).unwrap();
        assert_eq!(warnings[0].path, path);
    }
    assert_eq!(
        without_effect("rocketmq", "global: {storageClass: a, domain: b}").unwrap(),
        []
    );
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn helm_agrees_on_ordinary_spellings_and_typos() {
    let root = checkout();
    for program in sampled_helms() {
        let objects = render("redis", &program, root.path(), SPELLINGS);
        let set = objects
            .iter()
            .find(|object| object["kind"] == "StatefulSet");
        assert_eq!(
            set.unwrap()["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"],
            json!({"cpu": "1.5", "memory": "1.5Gi", "ephemeral-storage": "2Gi", "example.com/fpga": "1"})
        );
        for (values, _) in MISTAKES {
            let output = helm_on(
                "redis",
                &program,
                root.path(),
                &["template", "orders"],
                values,
            );
            let error = text(&output.stderr);
            assert!(
                error.contains("the schema") || error.contains("invalid values"),
                "{values}: {error}"
            );
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn shared_fields_reach_every_pod_of_every_chart() {
    let root = checkout();
    for model in models() {
        let (chart, mut values) = (model.chart, all_workloads(model));
        values["fullnameOverride"] = json!("custom");
        values["global"] = json!({"imageRegistry": "mirror.example/", "imagePullSecrets": ["pull"], "storageClass": "fast"});
        values["podSecurityContext"] = json!({"runAsUser": 1_000_680_000, "runAsGroup": null});
        values["containerSecurityContext"] = json!({"readOnlyRootFilesystem": false});
        values["serviceAccount"] = json!({"annotations": {"role": "reader"}});
        values["extraManifests"] = json!([
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "literal"}, "stringData": {"a": "{{ hidden }}"}},
            "{apiVersion: v1, kind: ConfigMap, metadata: {name: of-{{ .Release.Name }} } }",
        ]);
        for field in model.description().unwrap().fields() {
            if let Some((_, list @ ("sidecars" | "initContainers"))) = field.path.rsplit_once('.') {
                let container = json!([{"name": list.to_lowercase(), "image": "mirror.example/a"}]);
                trees::put(&mut values, field.path, container);
            }
        }
        let objects = render(chart, &helms()[1], root.path(), &values.to_string());
        for pod in pods(&objects) {
            let spec = &pod["spec"];
            assert_eq!(spec["securityContext"]["runAsUser"], 1_000_680_000, "{pod}");
            assert_eq!(spec["securityContext"].get("runAsGroup"), None, "{pod}");
            assert_eq!(spec["imagePullSecrets"], json!([{"name": "pull"}]), "{pod}");
            for container in containers(pod) {
                assert!(
                    container["image"]
                        .as_str()
                        .unwrap()
                        .starts_with("mirror.example/"),
                    "{container}"
                );
                assert_eq!(
                    container["securityContext"]["readOnlyRootFilesystem"],
                    false
                );
                assert_eq!(
                    container["securityContext"]["allowPrivilegeEscalation"],
                    false
                );
            }
            if spec["restartPolicy"].is_null() {
                let last = |key: &str| &spec[key].as_array().unwrap().last().unwrap()["name"];
                assert_eq!(
                    [last("initContainers"), last("containers")],
                    ["initcontainers", "sidecars"]
                );
            }
        }
        let mut names = BTreeSet::new();
        for object in &objects {
            let name = object["metadata"]["name"].as_str().unwrap();
            assert!(!name.starts_with("orders"), "{name}");
            assert!(
                names.insert((object["kind"].as_str().unwrap(), name)),
                "{chart}: {name} twice"
            );
            if let Some(claim) = object.pointer("/spec/volumeClaimTemplates/0/spec") {
                assert_eq!(claim["storageClassName"], "fast");
            }
            assert_eq!(
                object.to_string().contains("{{ hidden }}"),
                name == "literal"
            );
        }
        assert!(
            names.contains(&("ConfigMap", "of-orders")) && names.contains(&("Secret", "literal"))
        );
        assert!(
            objects
                .iter()
                .any(|object| object["metadata"]["annotations"]["role"] == "reader"),
            "{chart}"
        );
        assert_eq!(
            stored(&objects, "desired.json")["values"]["fullnameOverride"],
            "custom"
        );
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn offerings_accept_ordinary_spellings_and_keep_their_locks() {
    let offering = examples::sound(
        "
chart: redis
name: cache
version: 1.0.0
title: Cache
description: A cache.
others: Hidden
locked:
  imageRegistry: approved.example
  server: {resources: {limits: {cpu: 0.5, ephemeral-storage: 3Gi}}}
",
    );
    let root = tempfile::tempdir().unwrap();
    write_files(root.path(), "cache", &offering.outputs().unwrap()).unwrap();
    for (values, is_valid) in [
        (
            "{global: {imageRegistry: other.example}, server: null, x-a: 1}",
            true,
        ),
        (
            "server: {resources: {limits: {ephemeral-storage: 9Gi}}}",
            false,
        ),
        ("server: {pod: {sidecars: [{name: a, image: b}]}}", false),
        ("extraManifests: ['kind: Pod']", false),
    ] {
        assert_eq!(
            offering.validate(values, None).is_empty(),
            is_valid,
            "{values}"
        );
        let output = helm_on(
            "cache",
            &helms()[1],
            root.path(),
            &["template", "orders"],
            values,
        );
        let rendered = text(&output.stdout);
        assert_eq!(
            rendered.contains("ephemeral-storage: 3Gi"),
            is_valid,
            "{}",
            text(&output.stderr)
        );
        assert!(!rendered.contains("other.example"));
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn only_manifests_with_a_secret_are_kept_from_viewers() {
    let object = |kind: &str, key: &str, rest: Value| json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": "a"}, key: rest});
    let secret = object("Secret", "stringData", json!({"a": "hunter2"}));
    let public = [
        object(
            "ReferenceGrant",
            "spec",
            json!({"to": [{"kind": "Secret"}]}),
        ),
        object("ConfigMap", "data", json!({"sample": "kind: Secret"})),
        json!("apiVersion: v1\nkind: Gateway\nmetadata: {name: a}\nspec: {refs: [{kind: Secret}]}"),
    ];
    let hidden = [
        secret.clone(),
        object("List", "items", json!([secret])),
        json!(secret.to_string()),
        json!(
            "apiVersion: v1\r\nkind:\r\n  'Secret'\r\nmetadata: {name: a}\r\nstringData: {a: hunter2}"
        ),
    ];
    let root = checkout();
    for (helm, extra) in helms()
        .iter()
        .cycle()
        .zip(hidden.iter().map(Some).chain([None]))
    {
        let values = json!({"extraManifests": public.iter().chain(extra).collect::<Vec<_>>()});
        let objects = parse(&made("redis", helm, root.path(), &values.to_string(), &[]));
        assert_eq!(
            stored(&objects, "desired.json")["values"]["extraManifests"],
            json!(public),
            "{extra:?}"
        );
        assert_eq!(
            stored(&objects, "rendering.json")["hasAllManifests"],
            extra.is_none()
        );
    }
}
