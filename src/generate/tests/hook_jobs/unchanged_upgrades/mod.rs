//! The pre-upgrade Jobs that a chart skips when `lookup` shows that they have nothing to do.

use std::fs;

use serde_json::{Value, json};

use super::ordinary_values::parse;
use super::{checkout, helms, made};

/// A default release whose chart serves `lookup` from `global`, by kind and name. The empty name is the list.
struct Release {
    chart: &'static str,
    root: tempfile::TempDir,
    cluster: Value,
}

impl Release {
    fn healthy(chart: &'static str) -> Self {
        let (root, name) = (checkout(), format!("orders-{chart}"));
        for file in ["_unchanged.tpl", "password.yaml", "secrets.yaml"] {
            let path = root.path().join(format!("charts/{chart}/templates/{file}"));
            let Ok(mut source) = fs::read_to_string(&path) else {
                continue;
            };
            for version in ["v1", "apps/v1", "batch/v1"] {
                source = source.replace(&format!("lookup \"{version}\""), "index $.Values.global");
            }
            fs::write(path, source).unwrap();
        }
        let found = json!({"metadata": {}});
        let mut release = Self {
            chart,
            root,
            cluster: json!({
                "ConfigMap": {
                    format!("{name}-after"): {},
                    format!("{name}-journal"): found,
                    format!("{name}-operations"): {"data": {"upgradePending": "false"}},
                },
                "Secret": {format!("{name}-password"): found, format!("{name}-hook"): found, format!("{name}-cookie"): found},
                "Job": {},
            }),
        };
        let (mut sets, mut claims) = (Vec::new(), Vec::new());
        for mut object in release.render(&release.cluster) {
            if object["kind"] == "ConfigMap"
                && object["metadata"]["name"] == format!("{name}-after")
            {
                release.cluster["ConfigMap"][format!("{name}-after")] = object;
            } else if object["kind"] == "StatefulSet" {
                let replicas = object["spec"]["replicas"].as_u64().unwrap();
                if object["spec"]["volumeClaimTemplates"].is_array() {
                    let labels = &object["spec"]["selector"]["matchLabels"];
                    claims.extend((0..replicas).map(|_| json!({"metadata": {"labels": labels}})));
                }
                object["status"] = json!({"readyReplicas": replicas, "updatedReplicas": replicas});
                sets.push(object);
            }
        }
        // Another system's objects do not count.
        sets.push(found.clone());
        claims.push(found);
        release.cluster["StatefulSet"][""]["items"] = sets.into();
        release.cluster["PersistentVolumeClaim"][""]["items"] = claims.into();
        release
    }

    fn render(&self, cluster: &Value) -> Vec<Value> {
        let mut values = json!({});
        for (kind, objects) in cluster.as_object().unwrap() {
            values["global"][kind]["shop"] = objects.clone();
        }
        let flags = ["--is-upgrade", "--namespace=shop"];
        parse(&made(
            self.chart,
            &helms()[1],
            self.root.path(),
            &values.to_string(),
            &flags,
        ))
    }

    /// The Jobs that run for a hook event, after a change to the cluster.
    fn jobs(&self, event: &str, change: impl FnOnce(&mut Value)) -> Vec<String> {
        let (mut cluster, prefix) = (self.cluster.clone(), format!("orders-{}-", self.chart));
        change(&mut cluster);
        self.render(&cluster)
            .iter()
            .filter(|object| object["kind"] == "Job")
            .map(|job| &job["metadata"])
            .filter(|job| {
                job["annotations"]["helm.sh/hook"]
                    .to_string()
                    .contains(event)
            })
            .map(|job| job["name"].as_str().unwrap().replace(&prefix, ""))
            .collect()
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn only_a_healthy_unchanged_release_skips_the_pre_upgrade_jobs() {
    for chart in [
        "rocketmq",
        "rabbitmq",
        "redis",
        "redis-sentinel",
        "redis-cluster",
    ] {
        let (release, name) = (Release::healthy(chart), format!("orders-{chart}"));
        assert_eq!(release.jobs("pre-upgrade", |_| ()), [""; 0], "{chart}");
        assert!(
            release
                .jobs("pre-rollback", |_| ())
                .contains(&"before".to_owned())
        );
        for (path, value) in [
            (
                format!("/ConfigMap/{name}-after/data/desired.json"),
                json!("{}"),
            ),
            (
                format!("/ConfigMap/{name}-after/data/manifest.json"),
                json!("{}"),
            ),
            (
                format!("/ConfigMap/{name}-journal"),
                json!({"data": {"plan": "{}"}}),
            ),
            (
                "/StatefulSet//items/0/status/readyReplicas".to_owned(),
                json!(0),
            ),
            (
                "/StatefulSet//items/0/status/updatedReplicas".to_owned(),
                json!(0),
            ),
            (
                "/Job".to_owned(),
                json!({format!("{name}-after"): {"metadata": {}}}),
            ),
        ] {
            let jobs = release.jobs("pre-upgrade", |cluster| {
                *cluster.pointer_mut(&path).unwrap() = value;
            });
            assert_eq!(jobs, ["before"], "{chart}: {path}");
        }
        if chart == "rocketmq" {
            continue;
        }
        // What a scale-in without hooks leaves behind.
        for kind in ["StatefulSet", "PersistentVolumeClaim"] {
            let jobs = release.jobs("pre-upgrade", |cluster| {
                let leftover = json!({"metadata": {"labels": {"midships/cluster": name}}, "spec": {"replicas": 0}, "status": {}});
                cluster[kind][""]["items"].as_array_mut().unwrap().push(leftover);
            });
            assert_eq!(jobs, ["before"], "{chart}: {kind}");
        }
        let jobs = release.jobs("pre-upgrade", |cluster| {
            cluster["Secret"][format!("{name}-password")] = json!({});
        });
        assert_eq!(jobs, ["make-password"], "{chart}");
    }
}
