//! Each stage runs in the crash harness, and must end with exactly the expected objects.

use std::sync::{Arc, Mutex};

use midships_engine::harness::{Scenario, exercise_sampled};
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{SharedState, SimulatedWorld, locked};
use midships_engine::step::{Direction, Memory, Responses, Step, Verdict};
use midships_model::input::RenderTimeInput;
use midships_operations_guards::objects::{ObjectMetadataAccess, REVISION};
use midships_operations_guards::steps::GuardStep;
use midships_operations_guards::{
    AppliedRevision, DeclaredStatefulSet, GuardOperation, GuardStage, HelmRollout, undrained,
};
use serde_json::{Value, json};

use crate::simulator::{Cluster, object, owner, parse};

const KEEP: &str = "helm.sh/resource-policy";
const SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";
const DRAINED: &str = "midships/drained";
const HOOK_KINDS: [&str; 5] = ["ConfigMap", "ServiceAccount", "Role", "Job", "Secret"];

/// A revision with these shards of `replicas` pods each, whose PVCs are deleted at a scale-in.
pub(crate) fn revision(shards: usize, replicas: usize, rendering: &Value) -> HelmRollout {
    let desired = parse(json!({
        "format": 1, "chart": "redis-cluster", "chartVersion": "0.3.0", "release": "r", "namespace": "shop", "fullName": "r",
        "templates": {"server": "new"}, "values": {"hook": {"image": 1}, "persistence": {"storage": {"onScaleIn": "Delete"}}},
    }));
    let rendering: RenderTimeInput = parse(rendering.clone());
    HelmRollout::new(
        desired,
        rendering,
        (0..shards)
            .map(|shard| DeclaredStatefulSet::new("server", format!("r-{shard}"), replicas))
            .collect(),
    )
}

pub(crate) fn before(mut rollout: HelmRollout) -> HelmRollout {
    rollout.applied.insert(AppliedRevision::default()).desired = Some(rollout.desired.clone());
    rollout
}

/// Shards that Helm has installed, each with a Service, and with running pods on bound PVCs. All must survive.
pub(crate) fn running(shards: usize, replicas: usize) -> Cluster {
    let mut cluster = Cluster::default();
    let live = &mut cluster.live;
    live.owners = vec![
        owner("Service", "r-servers"),
        owner("ConfigMap", "r-configuration"),
    ];
    for shard in 0..shards {
        let metadata = json!({"labels": {"midships/shard": shard.to_string()}, "annotations": {"meta.helm.sh/release-name": "r", "midships/template": "old"}});
        let spec = json!({"replicas": replicas, "updateStrategy": {"type": "OnDelete"}, "volumeClaimTemplates": [{"spec": {}}]});
        live.sets.push(object(
            &format!("r-{shard}"),
            json!({"metadata": metadata, "spec": spec, "status": {"updateRevision": "one"}}),
        ));
        live.services
            .push(object(&format!("r-{shard}"), json!({"metadata": metadata})));
        for pod in (0..replicas).map(|ordinal| format!("r-{shard}-{ordinal}")) {
            let status =
                json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]});
            live.pods.push(object(
                &pod,
                json!({"metadata": {"labels": {REVISION: "one"}}, "status": status}),
            ));
            live.claims.push(object(
                &format!("data-{pod}"),
                json!({"spec": {"volumeName": pod}}),
            ));
        }
    }
    cluster.precious = cluster.uids();
    cluster
}

/// Runs a stage through the crash harness, and then once without faults. It must have these steps and delete these objects.
pub(crate) fn run(
    stage: GuardStage,
    rollout: &HelmRollout,
    mut start: Cluster,
    steps: &[&str],
    deleted: &[&str],
) -> Cluster {
    start
        .precious
        .retain(|uid| !deleted.contains(&uid.as_str()));
    let guard = GuardOperation::new(stage, rollout, &start.live, "run");
    assert_eq!(
        guard
            .steps(&start.live)
            .iter()
            .map(Step::name)
            .collect::<Vec<_>>(),
        steps
    );
    let scenario = Scenario {
        name: steps[0],
        start: start.clone(),
        operation: &guard,
        cannot_act: &[],
        cannot_undo: steps,
        schedules: 8,
        only: None,
    };
    if let Err(failure) = exercise_sampled(scenario) {
        panic!("{failure}");
    }
    let ground = Arc::new(Mutex::new(SharedState::new(start.clone())));
    assert_eq!(
        runner::run(&mut SimulatedWorld::new(&ground, "run"), &guard, "run"),
        Ok(Outcome::Done { changed: true })
    );
    let end = locked(&ground).simulation.clone();
    assert_eq!(
        start.uids().difference(&end.uids()).collect::<Vec<_>>(),
        deleted
    );
    assert_eq!(
        guard.steps(&end.live).len(),
        0,
        "a second run has nothing to do"
    );
    end
}

fn annotate(cluster: &mut Cluster, uid: &str, key: &str, value: &str) {
    cluster
        .metadata(uid)
        .unwrap()
        .annotations
        .get_or_insert_default()
        .insert(key.to_owned(), value.to_owned());
}

/// Whether a step that was planned earlier still acts on a cluster.
pub(crate) fn acts(step: &GuardStep, rollout: &HelmRollout, cluster: &Cluster) -> bool {
    let mut seen = Responses::new(0, Memory::new());
    seen.answers
        .insert(rollout.scope(), Ok(Arc::new(cluster.live.clone())));
    matches!(step.assess(Direction::Doing, &seen), Verdict::Act { .. })
}

#[test]
fn no_cleanup_of_hook_objects_collects_a_server_after_a_release_of_0_2_0_is_upgraded() {
    for rollout in [
        revision(2, 1, &json!({})),
        before(revision(2, 1, &json!({}))),
    ] {
        let mut start = running(2, 1);
        let foreign = parse(
            json!({"apiVersion": "example.org/v1", "kind": "Tenant", "name": "r", "uid": "tenant"}),
        );
        for set in &mut start.live.sets {
            set.metadata.owner_references = Some(vec![
                owner("ConfigMap", "r-after"),
                owner("ServiceAccount", "r-after"),
            ]);
        }
        start.live.services[0].metadata.owner_references = Some(vec![foreign]);
        assert_eq!(start.collected(&HOOK_KINDS).len(), 2);
        let mut end = run(
            GuardStage::Protect,
            &rollout,
            start,
            &["members_protected"],
            &[],
        );
        assert_eq!(end.collected(&HOOK_KINDS), [""; 0]);
        assert_eq!(end.collected(&["Service"]), [""; 0]);
        assert!(
            end.live
                .sets
                .iter()
                .all(|set| set.annotation(KEEP) == "keep")
        );
        // Removing the subchart deletes both owners.
        assert_eq!(
            end.collected(&["Service", "ConfigMap"]),
            ["StatefulSet/r-0", "StatefulSet/r-1", "Service/r-1"]
        );

        end.live.owners.clear();
        let mut end = run(
            GuardStage::Protect,
            &rollout,
            end,
            &["members_protected"],
            &[],
        );
        assert_eq!(
            end.collected(&["Service", "ConfigMap"]),
            [""; 0],
            "one owner alone is dangerous"
        );
    }
}

#[test]
fn the_service_of_a_server_stays_until_its_shard_is_drained() {
    let named = |shards: usize, has_services| {
        let HelmRollout {
            desired, rendering, ..
        } = revision(shards, 1, &json!({}));
        let workloads = (0..shards).map(|shard| {
            DeclaredStatefulSet::new("server", format!("r-{shard}"), 1)
                .with_pod_services(has_services)
        });
        HelmRollout::new(desired, rendering, workloads.collect())
    };
    let kept = |cluster: &Cluster| -> Vec<bool> {
        let services = cluster.live.services.iter();
        services
            .map(|service| service.annotation(KEEP) == "keep")
            .collect()
    };
    let mut start = running(2, 1);
    for service in &mut start.live.services {
        service.metadata.name = Some(format!("{}-0-outside", service.name()));
    }
    let mut protected = run(
        GuardStage::Protect,
        &named(2, true),
        start,
        &["members_protected"],
        &[],
    );
    assert_eq!(kept(&protected), [true, true]);

    // An apply without hooks has removed the second shard from the values.
    let smaller = named(1, true);
    let finish = GuardOperation::new(GuardStage::Finish, &smaller, &protected.live, "run");
    assert_eq!(finish.steps(&protected.live).len(), 0);
    protected.live.sets.pop();
    protected.precious = protected.uids();
    run(
        GuardStage::Finish,
        &smaller,
        protected,
        &["services_deleted"],
        &["Service/r-1"],
    );
}

#[test]
fn argo_cd_and_the_users_own_policy_get_no_owner() {
    let rollout = revision(2, 1, &json!({}));
    let mut start = running(2, 1);
    annotate(&mut start, "StatefulSet/r-1", KEEP, "keep");
    let mut taken_over = run(
        GuardStage::Protect,
        &rollout,
        start,
        &["members_protected"],
        &[],
    );
    annotate(
        &mut taken_over,
        "StatefulSet/r-0",
        "argocd.argoproj.io/tracking-id",
        "shop:x",
    );
    annotate(
        &mut taken_over,
        "StatefulSet/r-0",
        SYNC_OPTIONS,
        "Delete=false",
    );
    let end = run(
        GuardStage::Protect,
        &rollout,
        taken_over,
        &["members_protected"],
        &[],
    );
    let state = |end: &Cluster, index: usize| {
        [KEEP, SYNC_OPTIONS].map(|key| end.live.sets[index].annotation(key).to_owned())
    };
    assert_eq!(
        [state(&end, 0), state(&end, 1)],
        [["", "Delete=false,Prune=false"], ["keep", ""]]
    );
    assert!(
        end.live
            .sets
            .iter()
            .all(|set| set.metadata.owner_references.iter().flatten().count() == 0)
    );
    let end = run(
        GuardStage::Finish,
        &before(revision(0, 1, &json!({}))),
        end,
        &["protection_lifted"],
        &[],
    );
    assert_eq!(
        [state(&end, 0), state(&end, 1)],
        [["", "Delete=false"], ["keep", ""]]
    );
}

#[test]
fn a_scale_in_deletes_only_what_was_drained() {
    let mut start = run(
        GuardStage::Protect,
        &revision(2, 3, &json!({})),
        running(2, 3),
        &["members_protected"],
        &[],
    );
    // This pod was down, so its PVC may hold the only copy of some data.
    start.live.pods.retain(|pod| pod.name() != "r-0-2");
    start.precious.remove("Pod/r-0-2");
    annotate(
        &mut start,
        "PersistentVolumeClaim/data-r-0-0",
        DRAINED,
        "true",
    );
    let rollout = revision(1, 1, &json!({}));
    assert_eq!(undrained(&rollout, &start.live), ["r-1"]);
    let mut drained = run(
        GuardStage::Finish,
        &before(rollout.clone()),
        start,
        &["drained_claims_marked", "protection_lifted"],
        &[],
    );
    assert_eq!(
        drained
            .live
            .claims
            .iter()
            .map(|claim| claim.annotation(DRAINED))
            .collect::<Vec<_>>(),
        ["", "true", "", "", "", ""]
    );
    assert_eq!(
        drained
            .live
            .sets
            .iter()
            .map(|set| set.annotation(KEEP))
            .collect::<Vec<_>>(),
        ["keep", ""]
    );
    let guard = GuardOperation::new(GuardStage::Finish, &rollout, &drained.live, "run");
    assert_eq!(
        guard.steps(&drained.live).len(),
        0,
        "nothing is deleted before the apply"
    );

    let unapplied = drained.clone();
    drained.live.sets.pop();
    drained.precious.remove("StatefulSet/r-1");
    drained.live.sets[0].spec.as_mut().unwrap().replicas = Some(1);
    drained.live.jobs.push(object("r-restore", json!({})));
    assert_eq!(
        GuardOperation::new(GuardStage::Protect, &rollout, &drained.live, "run")
            .steps(&drained.live)
            .len(),
        0
    );
    for step in &guard.steps(&drained.live) {
        assert!(
            !acts(step, &rollout, &unapplied),
            "a rollback without hooks has undone the apply"
        );
    }
    let mut retaining = rollout.clone();
    retaining.desired.values["persistence"]["storage"]["onScaleIn"] = json!("Retain");
    run(
        GuardStage::Finish,
        &retaining,
        drained.clone(),
        &["services_deleted", "jobs_deleted"],
        &["Job/r-restore", "Service/r-1"],
    );
    let deleted = [
        "Job/r-restore",
        "PersistentVolumeClaim/data-r-0-1",
        "Service/r-1",
    ];
    run(
        GuardStage::Finish,
        &rollout,
        drained,
        &["drained_claims_deleted", "services_deleted", "jobs_deleted"],
        &deleted,
    );
}

#[test]
fn a_first_install_deletes_only_blank_claims() {
    let mut start = Cluster::default();
    let specs = [
        json!({"storageClassName": "typo"}),
        json!({"volumeName": "pv"}),
        json!({"dataSource": {"kind": "VolumeSnapshot", "name": "s"}}),
    ];
    start.live.claims.extend(
        specs
            .iter()
            .enumerate()
            .map(|(ordinal, spec)| object(&format!("data-r-0-{ordinal}"), json!({"spec": spec}))),
    );
    start
        .live
        .claims
        .push(object("backups", json!({"spec": {}})));
    start.precious = start.uids();
    let rollout = before(revision(1, 3, &json!({})));
    let steps =
        GuardOperation::new(GuardStage::Install, &rollout, &start.live, "run").steps(&start.live);
    let (mut bound, mut installed) = (start.clone(), start.clone());
    bound.live.claims[0].spec.as_mut().unwrap().volume_name = Some("late".to_owned());
    installed.live.sets = running(1, 3).live.sets;
    assert_eq!(
        [&start, &bound, &installed].map(|cluster| acts(&steps[0], &rollout, cluster)),
        [true, false, false]
    );
    let end = run(
        GuardStage::Install,
        &rollout,
        start,
        &["blank_claims_deleted"],
        &["PersistentVolumeClaim/data-r-0-0"],
    );
    assert_eq!(end.live.claims.len(), 3, "the PVC is gone before the apply");
}

#[test]
fn a_new_hook_image_relabels_only_ready_pods() {
    let mut start = running(1, 2);
    let template =
        |image| parse(json!({"spec": {"containers": [{"image": image, "args": ["place"]}]}}));
    start.live.templates = [
        ("one".to_owned(), template("0.2.0")),
        ("two".to_owned(), template("0.3.0")),
    ]
    .into();
    start.live.sets[0].status.as_mut().unwrap().update_revision = Some("two".to_owned());
    start.live.pods[1].status = None;
    let end = run(
        GuardStage::Prepare,
        &revision(1, 2, &json!({"keepsPods": true})),
        start,
        &["pods_relabeled"],
        &[],
    );
    assert_eq!(
        end.live
            .pods
            .iter()
            .map(|pod| pod.label(REVISION))
            .collect::<Vec<_>>(),
        ["two", "one"]
    );
}

#[test]
fn a_chart_update_and_its_rollback_keep_the_only_copy() {
    let mut rollout = revision(1, 1, &json!({"keepsPods": true}));
    rollout.desired.values["persistence"]["mode"] = json!("None");
    let mut changed = before(rollout.clone());
    changed.desired.values["persistence"]["storage"]["size"] = json!("2Gi");
    let start = running(1, 1);
    assert_eq!(
        GuardOperation::new(GuardStage::Prepare, &changed, &start.live, "run")
            .steps(&start.live)
            .len(),
        0,
        "new values may restart it"
    );
    let marked = run(
        GuardStage::Prepare,
        &before(rollout.clone()),
        start,
        &["restarts_skipped"],
        &[],
    );
    let original = marked.live.sets[0]
        .annotation("midships/template")
        .to_owned();
    let mut applied = marked;
    annotate(&mut applied, "StatefulSet/r-0", "midships/template", "new");
    applied.live.sets[0]
        .status
        .as_mut()
        .unwrap()
        .update_revision = Some("two".to_owned());
    let end = run(
        GuardStage::Prepare,
        &rollout,
        applied,
        &["pods_relabeled"],
        &[],
    );
    assert_eq!(end.live.pods[0].label(REVISION), "two");

    let mut reverted = end;
    annotate(
        &mut reverted,
        "StatefulSet/r-0",
        "midships/template",
        &original,
    );
    reverted.live.sets[0]
        .status
        .as_mut()
        .unwrap()
        .update_revision = Some("one".to_owned());
    let end = run(
        GuardStage::Prepare,
        &rollout,
        reverted,
        &["pods_relabeled"],
        &[],
    );
    assert_eq!(end.live.pods[0].label(REVISION), "one");
}

#[test]
fn a_pod_that_only_grows_is_resized_or_else_left_to_the_rolling_restart() {
    let rollout = revision(1, 2, &json!({"keepsPods": true, "resizesPods": true}));
    let spec = |memory| json!({"containers": [{"name": "server", "resources": {"limits": {"memory": memory}}}]});
    for (refuses_resizes, label) in [(false, "two"), (true, "one")] {
        let mut start = running(1, 2);
        start.refuses_resizes = refuses_resizes;
        start.live.sets[0].status = parse(json!({"updateRevision": "two"}));
        start.live.templates =
            parse(json!({"one": {"spec": spec("1Gi")}, "two": {"spec": spec("2Gi")}}));
        for pod in &mut start.live.pods {
            pod.spec = parse(spec("1Gi"));
        }
        let end = run(GuardStage::Resize, &rollout, start, &["pods_resized"], &[]);
        assert!(end.live.pods.iter().all(|pod| pod.label(REVISION) == label));
    }
}
