//! The selection of the PVCs to replace, and the metadata of PVCs.

use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_operations_guards::volumes::{moves, new_templates};
use midships_operations_guards::{GuardOperation, GuardStage, HelmRollout};
use serde_json::{Value, json};

use crate::cases::{before, revision, run, running};
use crate::simulator::{Cluster, parse};

/// A class and a size in GiB.
type Shape = (&'static str, u32);

fn spec((class, size): Shape) -> Value {
    let class = Some(class).filter(|class| !class.is_empty());
    json!({"storageClassName": class, "resources": {"requests": {"storage": format!("{size}Gi")}}})
}

fn set_template(cluster: &mut Cluster, template: Shape) {
    let set = cluster.live.sets[0].spec.as_mut().unwrap();
    set.volume_claim_templates = parse(json!([{"spec": spec(template)}]));
}

/// One StatefulSet with two bound PVCs.
fn cluster(template: Shape, claims: [Shape; 2]) -> Cluster {
    let mut cluster = running(1, 2);
    set_template(&mut cluster, template);
    for (claim, shape) in cluster.live.claims.iter_mut().zip(claims) {
        let mut fields = spec(shape);
        fields["volumeName"] = json!("pv");
        claim.spec = parse(fields);
    }
    cluster
}

fn values((class, size): Shape, fields: &Value) -> HelmRollout {
    let mut rollout = revision(1, 2, &json!({}));
    rollout.desired.values["persistence"]["storage"] =
        json!({"mode": "StorageClass", "className": class, "size": format!("{size}Gi")});
    for (name, value) in fields.as_object().unwrap() {
        rollout.desired.values["persistence"]["storage"][name] = value.clone();
    }
    rollout
}

fn allowed(shape: Shape) -> HelmRollout {
    values(shape, &json!({"replaceVolumes": true}))
}

#[test]
fn a_new_size_or_class_brings_only_an_access_mode_that_is_in_use() {
    let (once, many) = ("ReadWriteOnce", "ReadWriteMany");
    // An older release may have left a template whose mode differs from that of the PVCs.
    for (template, wanted, is_refused) in [
        (once, once, false),
        (once, many, true),
        (many, once, false),
        (many, many, false),
    ] {
        let mut live = cluster(("a", 2), [("a", 2); 2]).live;
        let set = &mut live.sets[0];
        set.status.as_mut().unwrap().ready_replicas = Some(2);
        let templates = set.spec.as_mut().unwrap().volume_claim_templates.as_mut();
        let claims = live.claims.iter_mut().map(|claim| (claim, once));
        for (claim, mode) in claims.chain([(&mut templates.unwrap()[0], template)]) {
            claim.spec.as_mut().unwrap().access_modes = Some(vec![mode.to_owned()]);
        }
        for shape in [("a", 3), ("a", 1), ("b", 2)] {
            let mut rollout = before(allowed(shape));
            rollout.desired.values["persistence"]["storage"]["accessMode"] = json!(wanted);
            let found = new_templates(&rollout, &live).is_err();
            assert_eq!(found, is_refused, "{template} to {wanted} with {shape:?}");
            rollout.is_rollback = true;
            assert!(new_templates(&rollout, &live).is_ok());
        }
    }
}

#[test]
fn a_pvc_is_replaced_only_with_the_field_after_its_mark_and_from_the_new_template() {
    let shapes = || {
        ["", "a", "b"]
            .into_iter()
            .flat_map(|class| [1, 2].map(|size| (class, size)))
    };
    for (old, new) in shapes().flat_map(|old| shapes().map(move |new| (old, new))) {
        let class = if old.0.is_empty() { "default" } else { old.0 };
        // A resizer has grown the second PVC.
        let start = cluster(old, [(class, old.1), (class, 3)]);
        let without_field = before(values(new, &json!({})));
        assert!(moves(&without_field, &start.live).is_empty());
        assert_eq!(
            new_templates(&without_field, &start.live).is_err(),
            old.0 != new.0
        );

        let mut skipped = start.clone();
        set_template(&mut skipped, new);
        assert!(
            moves(&allowed(new), &skipped.live).is_empty(),
            "without the pre-upgrade Job"
        );

        let (rollout, is_due) = (before(allowed(new)), old.0 != new.0 || new.1 < old.1);
        let due = moves(&rollout, &start.live);
        assert_eq!(due.len(), if is_due { 2 } else { 0 }, "{old:?} to {new:?}");
        assert_eq!(
            due.iter().any(|one| one.loses_growth),
            is_due && old.1 == new.1
        );
        if is_due {
            let mut marked = run(
                GuardStage::Prepare,
                &rollout,
                start,
                &["replaced_claims_marked"],
                &[],
            );
            assert!(
                moves(&allowed(new), &marked.live).is_empty(),
                "before the apply"
            );
            let steps = ["stateful_sets_orphaned"];
            run(
                GuardStage::Finish,
                &rollout,
                marked.clone(),
                &steps,
                &["StatefulSet/r-0"],
            );
            set_template(&mut marked, new);
            assert_eq!(moves(&allowed(new), &marked.live).len(), 2);
            assert!(moves(&values(new, &json!({})), &marked.live).is_empty());
        }
    }
}

#[test]
fn a_rollback_midway_keeps_every_bound_pvc_and_deletes_one_that_was_never_provisioned() {
    let start = cluster(("a", 1), [("a", 1); 2]);
    let forward = before(allowed(("b", 1)));
    let mut midway = run(
        GuardStage::Prepare,
        &forward,
        start,
        &["replaced_claims_marked"],
        &[],
    );
    set_template(&mut midway, ("b", 1));
    midway.live.claims[1].spec = parse(spec(("b", 1)));
    midway.live.claims[1].metadata.annotations = None;
    let mut back = before(allowed(("a", 1)));
    back.is_rollback = true;
    let unmarked = run(
        GuardStage::Prepare,
        &back,
        midway,
        &["replaced_claims_marked"],
        &[],
    );
    let steps = ["stateful_sets_orphaned", "unprovisioned_claims_deleted"];
    run(
        GuardStage::Finish,
        &back,
        unmarked,
        &steps,
        &["PersistentVolumeClaim/data-r-0-1", "StatefulSet/r-0"],
    );
}

#[test]
fn only_the_declared_metadata_of_a_pvc_is_set_and_removed() {
    let mut start = cluster(("a", 1), [("a", 1); 2]);
    start.live.claims[0].metadata.labels = parse(json!({"foreign": "x"}));
    let metadata =
        json!({"labels": {"backup": ""}, "annotations": {"a/b": "c", "midships/drained": "true"}});
    let labeled = run(
        GuardStage::Label,
        &values(("a", 1), &metadata),
        start,
        &["claims_labeled"],
        &[],
    );
    let claim = &labeled.live.claims[0];
    assert_eq!(
        json!(claim.metadata.labels),
        json!({"foreign": "x", "backup": ""})
    );
    assert_eq!(
        ["a/b", "midships/drained"].map(|key| claim.annotation(key)),
        ["c", ""]
    );

    let without = values(("a", 1), &json!({}));
    assert!(
        GuardOperation::new(GuardStage::Label, &without, &labeled.live, "run")
            .steps(&labeled.live)
            .is_empty()
    );
    let cleared = run(
        GuardStage::Label,
        &before(without),
        labeled,
        &["claims_labeled"],
        &[],
    );
    let metadata = &cleared.live.claims[0].metadata;
    assert_eq!(
        json!([metadata.labels, metadata.annotations]),
        json!([{"foreign": "x"}, {}])
    );
}
