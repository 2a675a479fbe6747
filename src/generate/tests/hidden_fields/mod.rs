//! Hidden fields do not affect the manifests.

use midships_generate::{merged, models};

use super::{checkout, helms, made, sample, trees};

/// What a release is made of beside what only says which values it was given.
fn effect(rendered: &str) -> String {
    let rendered = super::without_pin_state(rendered);
    let lines = rendered.lines().filter(|line| {
        let line = line.trim_start();
        !line.starts_with("desired.json")
            && !line.starts_with("{\"format\"")
            && !line.contains("checksum/")
    });
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn what_is_hidden_has_no_effect() {
    let root = checkout();
    let program = &helms()[0];
    let mut numbers = trees::Numbers(7);
    for (chart, base) in [
        (
            "rocketmq",
            "nameServers: {source: Release, release: {name: base}}",
        ),
        (
            "rocketmq",
            "nameServers: {source: Addresses, addresses: ['a:9876']}",
        ),
        ("rocketmq", "brokers: {enabled: false}"),
        ("rocketmq", "networkPolicy: {enabled: false}"),
        (
            "rocketmq",
            "brokers: {storage: {mode: EmptyDir}}\nnameServers: {storage: {mode: EmptyDir}}",
        ),
        (
            "rocketmq",
            "brokers: {storage: {mode: HostPath, hostPath: /srv/b}}\nnameServers: {storage: {mode: HostPath, hostPath: /srv/n}}",
        ),
        ("nfs-storage", "nfs: {server: a, path: /b}"),
        ("rabbitmq", "outside: {type: LoadBalancer}"),
        ("redis", "persistence: {mode: Snapshots}"),
        (
            "redis",
            "{persistence: {mode: None, storage: {mode: EmptyDir}}, authentication: {source: None}}",
        ),
        (
            "redis",
            "{outside: {type: NodePort}, metrics: {enabled: true}}",
        ),
        (
            "redis",
            "{outside: {type: LoadBalancer}, networkPolicy: {enabled: false}}",
        ),
        ("redis-cluster", "persistence: {mode: Snapshots}"),
        (
            "redis-cluster",
            "{authentication: {source: None}, persistence: {mode: None, storage: {mode: HostPath, hostPath: /srv}}}",
        ),
    ] {
        let render = |values: &str| effect(&made(chart, program, root.path(), values, &[]));
        let model = models().find(|model| model.chart == chart).unwrap();
        let description = model.description().unwrap();
        let expected = render(base);
        let values = merged(chart, base).unwrap();
        let given: serde_json::Value = serde_yaml::from_str(base).unwrap();
        let fields = description.fields();
        let hidden: Vec<_> = fields
            .iter()
            .filter(|field| !field.visible.holds(&values))
            .collect();
        assert!(!hidden.is_empty(), "{base}");
        let variants = (0..4).map(|_| {
            let mut changed = given.clone();
            for field in &hidden {
                let value = trees::good(field, &mut numbers);
                // Bounds hold for what is hidden too.
                if jsonschema::validator_for(field.schema)
                    .unwrap()
                    .is_valid(&value)
                {
                    trees::put(&mut changed, field.path, value);
                }
            }
            changed.to_string()
        });
        for changed in sample::one_of(variants.collect()) {
            assert_eq!(render(&changed), expected, "{base} and {changed}");
        }
    }
}
