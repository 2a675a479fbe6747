//! Values as people type them mean the same to Helm, the hook and `check`.

use midships_generate::{merged, validate};

use super::ordinary_values::{parse, render};
use super::{checkout, helm_on, helms, made, sampled_helms, text};

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn other_spellings_render_as_the_canonical_one() {
    let root = checkout();
    for program in sampled_helms() {
        for (chart, typed, canonical) in [
            ("rabbitmq", "version: 4.2", "version: '4.2'"),
            ("rabbitmq", "version: 4.0", "version: '4.0'"),
            ("redis", "version: 8.8", "version: Redis 8.8"),
            ("redis-sentinel", "version: '8.10'", "version: Redis 8.10"),
            (
                "redis-cluster",
                "version: valkey 9.0",
                "version: Valkey 9.0",
            ),
            (
                "rocketmq",
                "{commonLabels: {a: 20260131, b: false}, brokers: {pod: {annotations: {c: -0.5}, env: [{name: D, value: 0}]}}}",
                "{commonLabels: {a: '20260131', b: 'false'}, brokers: {pod: {annotations: {c: '-0.5'}, env: [{name: D, value: '0'}]}}}",
            ),
        ] {
            assert_eq!(
                merged(chart, typed).unwrap(),
                merged(chart, canonical).unwrap()
            );
            let [found, expected] =
                [typed, canonical].map(|values| render(chart, &program, root.path(), values));
            assert!(found == expected, "{typed}");
        }
        let flags = ["--set", "version=8.10,commonLabels.a=1"];
        let expected = render(
            "redis",
            &program,
            root.path(),
            "{version: Redis 8.10, commonLabels: {a: '1'}}",
        );
        assert!(parse(&made("redis", &program, root.path(), "", &flags)) == expected);
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn ambiguous_and_invalid_numbers_are_refused() {
    let root = checkout();
    for (values, by_check, by_helm) in [
        (
            "version: 8.10",
            "write it in quotes: \"8.10\"",
            "how YAML reads 8.10",
        ),
        ("version: 9.1", "did you mean `Valkey 9.1`", "version"),
        ("commonLabels: {a: -1}", "at most 63", "commonLabels"),
        (
            "commonLabels: {a: 12345678901234567891}",
            "in quotes",
            "commonLabels",
        ),
    ] {
        let findings = validate("redis", values, None).unwrap();
        assert!(
            findings.len() == 1 && findings[0].to_string().contains(by_check),
            "{findings:?}"
        );
        for program in sampled_helms() {
            let output = helm_on(
                "redis",
                &program,
                root.path(),
                &["template", "orders"],
                values,
            );
            assert!(
                !output.status.success() && text(&output.stderr).contains(by_helm),
                "{values}"
            );
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_dash_selects_volumes_without_a_class() {
    let root = checkout();
    for chart in ["redis", "rabbitmq"] {
        let objects = render(
            chart,
            &helms()[0],
            root.path(),
            "{global: {storageClass: fast}, persistence: {storage: {className: '-'}}}",
        );
        let class = objects.iter().find_map(|object| {
            object.pointer("/spec/volumeClaimTemplates/0/spec/storageClassName")
        });
        assert_eq!(class.unwrap(), "");
    }
}
