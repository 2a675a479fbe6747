//! Constructed observations for the tests.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::finding::Diagnosis;
use super::observation::{HelmHistory, ReleaseSnapshot};

pub(super) fn typed<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

/// A healthy release at revision 2, with one StatefulSet for each `(suffix, component, replicas)`.
pub(super) fn healthy(chart: &str, values: Value, sets: &[(&str, &str, usize)]) -> ReleaseSnapshot {
    let (mut pods, mut objects) = (Vec::new(), Vec::new());
    for (suffix, component, replicas) in sets {
        let mut labels = json!({"midships/component": component, "controller-revision-hash": "a", "statefulset.kubernetes.io/pod-name": ""});
        if *component == "broker" {
            labels["midships/group"] = json!("0");
        }
        let name = format!("r-{chart}-{suffix}");
        for ordinal in 0..*replicas {
            pods.push(typed(json!({
                "metadata": {"name": format!("{name}-{ordinal}"), "labels": labels},
                "spec": {"nodeName": format!("node{}", pods.len() % 3), "containers": []},
                "status": {"conditions": [{"type": "Ready", "status": "True"}, {"type": "ContainersReady", "status": "True"}]}
            })));
        }
        objects.push(typed(json!({"metadata": {"name": name, "labels": labels}, "spec": {"replicas": replicas}, "status": {"updateRevision": "a"}})));
    }
    let mut desired = json!({
        "format": 1, "chart": chart, "chartVersion": "0.7.0", "release": "r", "namespace": "shop", "fullName": format!("r-{chart}"), "templates": {}
    });
    desired["values"] = values;
    ReleaseSnapshot {
        now: "2030-01-10T00:00:00Z".parse().unwrap(),
        context: None,
        desired: typed(desired),
        digest: "new".to_owned(),
        is_stopped: false,
        replication: midships_model::redis_cluster::replication::ClusterReplication::default(),
        revision: Some(2),
        maps: vec![typed(
            json!({"metadata": {"name": format!("r-{chart}-operations")}, "data": {"epoch": "1", "reconciled": "new"}}),
        )],
        pods,
        hook_pods: Vec::new(),
        sets: Some(objects),
        claims: Vec::new(),
        deployments: Vec::new(),
        jobs: Vec::new(),
        cron_jobs: Vec::new(),
        helm: HelmHistory {
            revisions: vec![(1, "superseded".to_owned()), (2, "deployed".to_owned())],
            chart: chart.to_owned(),
            ..HelmHistory::default()
        },
        tls: None,
        nodes: Vec::new(),
        stranded: Vec::new(),
        blockers: Vec::new(),
        unready: BTreeMap::new(),
        has_connection: false,
        objects: Vec::new(),
        endpoints: None,
        mounts: Vec::new(),
        secrets: BTreeMap::new(),
    }
}

pub(super) fn sentinel() -> ReleaseSnapshot {
    let values = json!({
        "version": "Redis 8.8", "servers": {"replicas": 1, "minReplicas": 1}, "sentinels": {"count": 3},
        "server": {"resources": {"limits": {"memory": "512Mi"}}}, "backup": {"schedule": "0 2 * * *"}
    });
    healthy(
        "redis-sentinel",
        values,
        &[("server", "server", 2), ("sentinel", "sentinel", 3)],
    )
}

pub(super) fn ids(found: &Diagnosis) -> Vec<&str> {
    found.findings.iter().map(|finding| finding.id).collect()
}
