//! Refuses a first install whose servers could not use their volumes.

use midships_generate::read_yaml;
use serde_json::Value;

use super::nodes::ClusterNodes;
use crate::commands::Error;
use crate::commands::helm::tools::{ClusterCommandBuilder, problem, text};

/// The default provisioner of minikube. It creates a directory only on the first node, and sets no node affinity on the volume.
const MINIKUBE_PROVISIONER: &str = "k8s.io/minikube-hostpath";
const IS_DEFAULT: &str = "storageclass.kubernetes.io/is-default-class";

/// Fails if the planned release would use minikube's default provisioner on several nodes. The
/// check is skipped if the account may not list nodes or storage classes.
pub(crate) fn check(tools: &ClusterCommandBuilder, planned: &Value) -> Result<(), Error> {
    let classes = tools.list(&["storageclasses"]).unwrap_or_default();
    let classes: Vec<&Value> = classes
        .iter()
        .filter(|class| class["provisioner"] == MINIKUBE_PROVISIONER)
        .collect();
    if classes.is_empty() || !ClusterNodes::read(tools).is_ok_and(|nodes| nodes.count() > 1) {
        return Ok(());
    }
    let (objects, _) = read_yaml(text(planned, "/manifest")).unwrap_or_default();
    for workload in objects.iter().filter(|object| may_move(object)) {
        let claims = workload["spec"]["volumeClaimTemplates"].as_array();
        let mut claims = claims.into_iter().flatten();
        let used = claims.find_map(|claim| {
            classes
                .iter()
                .find(|class| class_matches_claim(class, claim))
        });
        if let Some(class) = used {
            return Err(problem(format!(
                "StatefulSet {} would use the StorageClass {}, whose volumes work only on minikube's first node. Run `minikube addons \
                 enable storage-provisioner-rancher` and set each storage.className to local-path, or keep the pods on the first node \
                 with pod.nodeSelector",
                text(workload, "/metadata/name"),
                text(class, "/metadata/name"),
            )));
        }
    }
    Ok(())
}

/// Whether the scheduler is free to choose the node for this workload's pods.
fn may_move(workload: &Value) -> bool {
    let pod = &workload["spec"]["template"]["spec"];
    let selector = pod["nodeSelector"].as_object();
    let mut keys = selector.into_iter().flat_map(|labels| labels.keys());
    pod["affinity"]["nodeAffinity"].is_null()
        && keys.all(|key| ["kubernetes.io/os", "kubernetes.io/arch"].contains(&key.as_str()))
}

fn class_matches_claim(class: &Value, claim: &Value) -> bool {
    match &claim["spec"]["storageClassName"] {
        Value::Null => class["metadata"]["annotations"][IS_DEFAULT] == "true",
        name => *name == class["metadata"]["name"],
    }
}
