//! What every server chart renders for Argo CD, which can skip hooks and orders them by sync wave.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::ordinary_values::parse;
use super::{checkout, helms, made};

fn annotation<'a>(object: &'a Value, key: &str) -> &'a str {
    object["metadata"]["annotations"][key]
        .as_str()
        .unwrap_or_default()
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn data_outlives_skipped_hooks_and_presync_needs_nothing_from_the_sync() {
    let root = checkout();
    for chart in [
        "redis",
        "redis-sentinel",
        "redis-cluster",
        "rocketmq",
        "rabbitmq",
    ] {
        let section = if chart == "rocketmq" {
            "nameServers"
        } else {
            "persistence"
        };
        let values = json!({
            section: {"storage": {"onScaleIn": "Delete", "onUninstall": "Delete"}},
            "commonAnnotations": {"argocd.argoproj.io/sync-wave": "3", "argocd.argoproj.io/sync-options": "Delete=false"},
            "backup": {"enabled": true, "beforeUpgrade": true, "destination": {"type": "PVC", "claimName": "backups"}},
        });
        let objects = parse(&made(
            chart,
            &helms()[1],
            root.path(),
            &values.to_string(),
            &[],
        ));
        let sets: Vec<_> = objects
            .iter()
            .filter(|object| object["kind"] == "StatefulSet")
            .collect();
        assert!(!sets.is_empty(), "{chart}");
        for set in sets {
            assert_eq!(
                annotation(set, "argocd.argoproj.io/sync-options"),
                "Delete=false,Prune=false",
                "{chart}"
            );
            // The standalone server cannot be scaled.
            assert!(
                chart == "redis"
                    || set["spec"]["persistentVolumeClaimRetentionPolicy"]["whenScaled"]
                        == "Retain",
                "{chart}"
            );
        }
        let mut weights = BTreeSet::new();
        for object in &objects {
            let is_presync = annotation(object, "helm.sh/hook").contains("pre-");
            if annotation(object, "helm.sh/hook") != "test" {
                assert_eq!(
                    annotation(object, "argocd.argoproj.io/sync-wave").is_empty(),
                    is_presync,
                    "{}",
                    object["metadata"]
                );
            }
            if is_presync && object["kind"] == "Job" {
                assert!(
                    weights.insert(annotation(object, "helm.sh/hook-weight")),
                    "{chart}"
                );
                assert!(
                    !object["spec"]["template"]["spec"]["volumes"]
                        .to_string()
                        .contains("claimName"),
                    "{chart}"
                );
            }
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn only_the_replacement_checks_may_create_a_pod() {
    for is_on in [true, false] {
        let rendered = made(
            "rabbitmq",
            &helms()[1],
            checkout().path(),
            &format!("checkReplacements: {is_on}"),
            &[],
        );
        assert_eq!(rendered.contains("-rabbitmq-probe"), is_on);
    }
}
