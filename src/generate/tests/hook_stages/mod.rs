//! Which hook Jobs a chart runs and the input that it gives them, for what `lookup` finds in the cluster.

use std::fs;

use serde_json::{Value, json};

use super::ordinary_values::{parse, stored};
use super::{checkout, helms, made};

const CHARTS: [&str; 5] = [
    "rocketmq",
    "rabbitmq",
    "redis",
    "redis-sentinel",
    "redis-cluster",
];

/// A chart that serves `lookup` from `global`, by kind, namespace and name. The empty name is the list.
struct Chart {
    name: &'static str,
    root: tempfile::TempDir,
}

impl Chart {
    fn new(name: &'static str) -> Self {
        let root = checkout();
        for file in ["_platform.tpl", "hooks.yaml", "post-upgrade.yaml"] {
            let path = root.path().join(format!("charts/{name}/templates/{file}"));
            let source = fs::read_to_string(&path).unwrap();
            fs::write(
                path,
                source.replace("lookup \"v1\"", "index $.Values.global"),
            )
            .unwrap();
        }
        Self { name, root }
    }

    /// Renders the release `orders` in a namespace that has these PVCs and nothing else.
    fn render(&self, mut values: Value, claims: &[Value], flags: &[&str]) -> Vec<Value> {
        values["hook"]["image"]["pullPolicy"] = json!("Never");
        for (kind, items) in [
            ("ConfigMap", &[][..]),
            ("Service", &[]),
            ("PersistentVolumeClaim", claims),
        ] {
            values["global"][kind]["shop"][""]["items"] = json!(items);
        }
        parse(&made(
            self.name,
            &helms()[1],
            self.root.path(),
            &values.to_string(),
            flags,
        ))
    }

    /// The hook events of the objects of a kind whose name has this suffix.
    fn events(&self, objects: &[Value], kind: &str, suffix: &str) -> String {
        let name = format!("orders-{}-{suffix}", self.name);
        let named = objects
            .iter()
            .filter(|object| object["kind"] == kind && object["metadata"]["name"] == name);
        named
            .filter_map(|object| object["metadata"]["annotations"]["helm.sh/hook"].as_str())
            .collect()
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn the_pre_install_job_runs_for_a_connection_secret_and_for_unbound_claims() {
    for chart in CHARTS.map(Chart::new) {
        let claim = |spec| json!({"metadata": {"labels": {"midships/cluster": format!("orders-{}", chart.name)}}, "spec": spec});
        let prepares = |objects: &[Value]| {
            chart
                .events(objects, "Job", "before")
                .contains("pre-install")
        };
        let unconnected = json!({"connectionSecret": {"enabled": false}});
        let kept = chart.render(
            unconnected.clone(),
            &[claim(json!({"volumeName": "pv"}))],
            &[],
        );
        assert!(!prepares(&kept), "{}", chart.name);
        if chart.name != "rocketmq" {
            let own = json!({"authentication": {"source": "Secret", "secretName": "own"}});
            assert!(prepares(&chart.render(own, &[], &[])), "{}", chart.name);
        }
        assert!(
            chart
                .events(&kept, "Job", "before")
                .ends_with("pre-upgrade,pre-rollback"),
            "{}",
            chart.name
        );
        let undone = chart.render(
            unconnected,
            &[claim(json!({"storageClassName": "typo"}))],
            &[],
        );
        assert!(
            prepares(&undone)
                && undone
                    .iter()
                    .filter_map(|object| object["data"]["rendering.json"].as_str())
                    .any(|text| text.contains(r#""hasInstallStore":true"#)),
            "{}",
            chart.name
        );
        let connected = chart.render(json!({"connectionSecret": {"enabled": true}}), &[], &[]);
        assert!(prepares(&connected), "{}", chart.name);
        assert_eq!(
            chart.events(&connected, "ConfigMap", "connection-owner"),
            "post-delete"
        );
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn the_owners_of_servers_exist_and_are_no_hook_objects() {
    for chart in ["redis-cluster", "rocketmq"].map(Chart::new) {
        let objects = chart.render(json!({}), &[], &[]);
        let owners = stored(&objects, "rendering.json")["owners"].take();
        for (index, kind) in ["Service", "ConfigMap"].into_iter().enumerate() {
            let owner = objects.iter().find(|object| {
                object["kind"] == kind && object["metadata"]["name"] == owners[index]
            });
            assert_ne!(
                owner.unwrap()["metadata"]["labels"]["midships/component"],
                "hook"
            );
        }
    }
}
