//! An offering renders and validates like its base chart.

use midships_generate::{Offering, write_files};

use super::{checkout, examples, helm_on, made, sampled_helms, text};

/// Values with which each example is tried: of each size, and with fields that it leaves.
fn values_of_examples() -> Vec<(Offering, Vec<&'static str>)> {
    let values = |name: &str| match name {
        "order-queue" => vec![
            "",
            "{size: medium, commonLabels: {team: a}, imageRegistry: mirror.example}",
            "{size: large, brokers: {storage: {className: fast}}, networkPolicy: {clients: [{pods: {a: b}}]}}",
        ],
        "shared-name-servers" => vec!["", "nameServers: {count: 5, storage: {mode: EmptyDir}}"],
        "billed-cache" => vec![
            "costCenter: '0815'",
            "{costCenter: 4711, evictionSamples: 20}",
        ],
        "team-cache" => vec![
            "",
            "server: {resources: {limits: {memory: 4096Mi, cpu: 0.5}}}",
        ],
        "team-rabbitmq" => {
            vec!["{version: '4.2', persistence: {storage: {size: 100Gi, className: fast}}}"]
        }
        _ => vec![
            "brokers: {clusterName: orders}",
            "{nameServers: {release: {count: 3}}, brokers: {clusterName: a, groups: 3, configuration: {a: 1}}}",
        ],
    };
    let all = examples::all().into_iter();
    all.map(|offering| {
        let values = values(offering.name());
        (offering, values)
    })
    .collect()
}

/// What is rendered, but for what tells from which chart it was.
fn without_origin(rendered: &str) -> Vec<&str> {
    let tells = ["  offering.json: ", "  defaults.json: "];
    let lines = rendered.lines();
    lines
        .filter(|line| !tells.iter().any(|key| line.starts_with(key)))
        .collect()
}

/// Removes the text of the extra manifests, if the line has the stored values.
fn without_manifests(line: &str) -> String {
    let Some(quoted) = line.strip_prefix("  desired.json: ") else {
        return line.to_owned();
    };
    let text: String = serde_json::from_str(quoted).unwrap();
    let mut desired: serde_json::Value = serde_json::from_str(&text).unwrap();
    desired["values"]["extraManifests"].take();
    desired.to_string()
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn an_offering_is_its_base_chart_with_the_values_that_it_stands_for() {
    let root = checkout();
    let root = root.path();
    for (offering, all_values) in values_of_examples() {
        let name = offering.name();
        write_files(root, name, &offering.outputs().unwrap()).unwrap();
        for program in sampled_helms() {
            let output = helm_on(name, &program, root, &["lint", "--strict"], all_values[0]);
            assert!(
                output.status.success(),
                "{}{}",
                text(&output.stdout),
                text(&output.stderr)
            );
            for values in &all_values {
                assert_eq!(offering.validate(values, None), []);
                let own = made(name, &program, root, values, &[]);
                let mut completed = offering.complete(&offering.merged(values));
                // The manifests can read the offering's own fields, which the base chart lacks.
                if let Some(manifests) = completed.get_mut("extraManifests") {
                    let mut text = manifests.to_string();
                    for (name, value) in offering.merged(values).as_object().unwrap() {
                        text = text.replace(
                            &format!(".Values.{name} "),
                            &format!("`{}` ", value.as_str().unwrap_or_default()),
                        );
                    }
                    *manifests = serde_json::from_str(&text).unwrap();
                }
                let completed = completed.to_string();
                let base = made(offering.base(), &program, root, &completed, &[]);
                let [own, base] = [&own, &base].map(|rendered| {
                    let rendered = super::without_pin_state(rendered);
                    let lines = without_origin(&rendered).into_iter();
                    lines.map(without_manifests).collect::<Vec<_>>()
                });
                assert_eq!(own, base, "{name}: {values}");
            }
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn nothing_from_outside_sets_what_an_offering_locks() {
    let root = checkout();
    let root = root.path();
    let offering = examples::named("order-queue");
    write_files(root, "order-queue", &offering.outputs().unwrap()).unwrap();
    let locked = "{size: medium, brokers: {groups: 7, flush: Synchronous, pod: {labels: {a: b}}}, clusterDomain: x.y}";
    for program in sampled_helms() {
        let output = helm_on(
            "order-queue",
            &program,
            root,
            &["template", "orders"],
            locked,
        );
        assert!(!output.status.success());
        for path in ["groups", "flush", "pod", "clusterDomain"] {
            assert!(
                text(&output.stderr).contains(path),
                "{path}: {}",
                text(&output.stderr)
            );
        }
        // Who switches the schema off gets the same as who asks for nothing, whatever the value is.
        for wrong in ["null", "5", "[]", "{resources: text, storage: null}"] {
            let values = format!("{{size: medium, brokers: {wrong}, nameServers: {wrong}}}");
            let forced = made(
                "order-queue",
                &program,
                root,
                &values,
                &["--skip-schema-validation"],
            );
            // What is exposed in the group goes with it.
            let asked = "{size: medium, brokers: {storage: {className: null}}}";
            let expected = made(
                "order-queue",
                &program,
                root,
                asked,
                &["--skip-schema-validation"],
            );
            assert_eq!(forced, expected, "{wrong}");
        }
        let forced = made(
            "order-queue",
            &program,
            root,
            locked,
            &["--skip-schema-validation"],
        );
        assert_eq!(
            forced,
            made("order-queue", &program, root, "size: medium", &[])
        );
        let no_size = "size: huge";
        let arguments = ["template", "orders", "--skip-schema-validation"];
        let output = helm_on("order-queue", &program, root, &arguments, no_size);
        let refusal = "size: found huge; allowed: small, medium, large";
        assert!(
            text(&output.stderr).contains(refusal),
            "{}",
            text(&output.stderr)
        );
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn an_offering_refuses_what_a_check_refuses() {
    let root = checkout();
    let root = root.path();
    let text = "\
chart: rocketmq
name: queue
version: 1.0.0
title: Queue
description: A queue.
locked: {nameServers: {source: Release, release: {name: shared}}}
presets: {brokers: {storage: {mode: EmptyDir}}}
exposed:
  - {path: brokers.enabled}
  - {path: brokers.clusterName, required: true}
  - {path: brokers.storage.mode, choices: [EmptyDir]}
";
    let offering = examples::sound(text);
    write_files(root, "queue", &offering.outputs().unwrap()).unwrap();
    for values in [
        "",
        "brokers: {clusterName: a}",
        "brokers: {enabled: false}",
        "{brokers: {clusterName: a, heapMegabytes: 9000}}",
        "{brokers: {clusterName: a, groups: 0}}",
        "{brokers: {clusterName: a, storage: {mode: HostPath}}}",
        "{brokers: {clusterName: a, pod: {terminationGracePeriodSeconds: 1}}}",
        "nameServers: {source: Own}",
    ] {
        let expected = offering.validate(values, None).is_empty();
        for program in sampled_helms() {
            let output = helm_on("queue", &program, root, &["template", "orders"], values);
            let context = format!("{values}: {}", self::text(&output.stderr));
            assert_eq!(output.status.success(), expected, "{context}");
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn named_templates_of_two_offerings_in_one_parent_do_not_meet() {
    let root = checkout();
    let root = root.path();
    let charts = root.join("charts");
    std::fs::create_dir_all(charts.join("parent/charts")).unwrap();
    let about = "apiVersion: v2\nname: parent\nversion: 0.1.0\n";
    std::fs::write(charts.join("parent/Chart.yaml"), about).unwrap();
    for name in ["order-queue", "shared-name-servers"] {
        let outputs = examples::named(name).outputs().unwrap();
        write_files(&charts.join("parent"), name, &outputs).unwrap();
    }
    let values = "{order-queue: {size: medium}, shared-name-servers: {nameOverride: shared, nameServers: {count: 4}}}";
    for program in sampled_helms() {
        let of = |chart: &str| {
            let output = helm_on("parent", &program, root, &["template", "orders"], values);
            let rendered = text(&output.stdout);
            assert!(output.status.success(), "{}", text(&output.stderr));
            let source = format!("# Source: parent/charts/{chart}/templates/name-servers.yaml");
            let own = rendered
                .split("---\n")
                .filter(|object| object.starts_with(&source));
            own.collect::<String>()
        };
        assert!(of("order-queue").contains("replicas: 3\n"));
        assert!(of("shared-name-servers").contains("replicas: 4\n"));
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn helm_and_check_enforce_the_bounds_of_a_quantity_in_every_spelling() {
    let (root, offering) = (tempfile::tempdir().unwrap(), examples::named("team-cache"));
    write_files(root.path(), offering.name(), &offering.outputs().unwrap()).unwrap();
    let cases = [
        ("memory", true, "4Gi 4096Mi 4294967296 4G 512Mi 0.5Gi"),
        ("memory", false, "4097Mi 4294967297 5G 1Ti 5e9"),
        ("cpu", true, "2 2000m 0.1 100m '1.5'"),
        ("cpu", false, "2001m 2.5 1k '' null 0"),
    ];
    let cases = cases.iter().flat_map(|(name, is_good, amounts)| {
        amounts
            .split(' ')
            .map(move |amount| (name, *is_good, amount))
    });
    for ((name, is_good, amount), program) in super::with_helms(3, cases) {
        let values = format!("server: {{resources: {{limits: {{{name}: {amount}}}}}}}");
        let findings = offering.validate(&values, None);
        let output = helm_on(
            offering.name(),
            &program,
            root.path(),
            &["template", "orders"],
            &values,
        );
        let refusal = text(&output.stderr);
        assert_eq!(
            (findings.is_empty(), output.status.success()),
            (is_good, is_good),
            "{values}: {findings:?} {refusal}"
        );
        assert!(
            is_good || refusal.contains("choose a value in this range"),
            "{refusal}"
        );
    }
}
