//! The scripts of Redis pods of 0.7 and older, under a deployment tool that renders without `lookup`.

use midships_engine::step::Step;
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_operations_guards::{GuardOperation, GuardStage, HelmRollout};
use serde_json::{Value, json};

use crate::cases::{acts, before, revision, run, running};
use crate::simulator::{Cluster, object, parse};

const UID: &str = "ConfigMap/r-scripts";
const SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";

fn offline() -> HelmRollout {
    revision(1, 2, &json!({"oldScripts": "r-scripts"}))
}

fn old_spec() -> Value {
    json!({"containers": [], "volumes": [{"name": "scripts", "configMap": {"name": "r-scripts"}}]})
}

/// A release whose members are protected, and whose ConfigMap nothing mounts.
fn release() -> Cluster {
    let start = running(1, 2);
    let mut cluster = run(
        GuardStage::Protect,
        &offline(),
        start,
        &["members_protected"],
        &[],
    );
    let metadata =
        json!({"labels": {"midships/cluster": "r"}, "annotations": {SYNC_OPTIONS: "Replace=true"}});
    let map = json!({"metadata": metadata, "data": {"start.sh": "exec redis-server"}});
    cluster.live.old_scripts = Some(object("r-scripts", map));
    cluster.precious.insert(UID.to_owned());
    cluster
}

/// The release with an old server, with an old HAProxy pod, and with a StatefulSet that would create an old pod.
fn in_use() -> [Cluster; 3] {
    let (mut server, mut haproxy, mut set) = (release(), release(), release());
    server.live.pods[1].spec = parse(old_spec());
    haproxy.live.other_pods = vec![object("r-haproxy-a", json!({"spec": old_spec()}))];
    set.live.sets[0].spec.as_mut().unwrap().template.spec = parse(old_spec());
    [server, haproxy, set]
}

fn planned(stage: GuardStage, rollout: &HelmRollout, cluster: &Cluster) -> Vec<String> {
    let steps = GuardOperation::new(stage, rollout, &cluster.live, "run").steps(&cluster.live);
    steps.iter().map(Step::name).collect()
}

#[test]
fn scripts_in_use_are_neither_pruned_nor_deleted() {
    for start in in_use() {
        // The Role of the post-upgrade Job cannot patch the ConfigMap.
        assert_eq!(planned(GuardStage::Protect, &offline(), &start), [""; 0]);
        let (data, rollout) = (
            start.live.old_scripts.clone().unwrap().data,
            before(offline()),
        );
        let end = run(
            GuardStage::Protect,
            &rollout,
            start,
            &["old_scripts_kept"],
            &[],
        );
        let map = end.live.old_scripts.as_ref().unwrap();
        assert_eq!(map.annotation(SYNC_OPTIONS), "Replace=true,Prune=false");
        assert_eq!(
            map.annotation("argocd.argoproj.io/compare-options"),
            "IgnoreExtraneous"
        );
        assert_eq!(map.data, data);
        for rollout in [rollout, offline()] {
            assert_eq!(planned(GuardStage::Finish, &rollout, &end), [""; 0]);
        }
    }
}

#[test]
fn unused_scripts_are_deleted_after_the_apply() {
    for stage in [GuardStage::Protect, GuardStage::Finish] {
        assert_eq!(planned(stage, &before(offline()), &release()), [""; 0]);
    }
    run(
        GuardStage::Finish,
        &offline(),
        release(),
        &["old_scripts_deleted"],
        &[UID],
    );
}

#[test]
fn a_planned_deletion_spares_the_scripts_after_a_rollback() {
    let (rollout, unused) = (offline(), release());
    let guard = GuardOperation::new(GuardStage::Finish, &rollout, &unused.live, "run");
    let step = &guard.steps(&unused.live)[0];
    assert!(acts(step, &rollout, &unused));
    for cluster in in_use() {
        assert!(!acts(step, &rollout, &cluster));
    }
}

#[test]
fn a_users_config_map_of_the_same_name_is_left_alone() {
    for (cluster, key) in [("r", "mine.lua"), ("", "start.sh")] {
        let mut start = release();
        let map = json!({"metadata": {"labels": {"midships/cluster": cluster}}, "data": {key: ""}});
        start.live.old_scripts = Some(object("r-scripts", map));
        assert_eq!(planned(GuardStage::Finish, &offline(), &start), [""; 0]);
    }
}
