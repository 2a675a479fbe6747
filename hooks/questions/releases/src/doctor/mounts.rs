//! The Secrets without which a pod cannot start.

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::fields::main_container;
use serde_json::{Value, json};

use crate::access::{items, text};

/// A key of a Secret that a pod needs.
#[derive(Debug)]
pub(super) struct SecretMount {
    pub secret: String,
    /// The key in the Secret, or empty if the pod mounts the whole Secret.
    pub key: String,
    pub pod: String,
    /// The name of the pod's main container, and the path of the file in which it mounts the key.
    /// The kubelet keeps that file when the Secret is deleted.
    pub file: Option<(String, String)>,
}

/// Returns the non-optional Secret keys that a pod's volumes and environment variables refer to.
pub(super) fn of(pod: &Pod) -> Vec<SecretMount> {
    let (spec, mut mounts) = (json!(pod.spec), Vec::new());
    let main = &json!(pod.spec.as_ref().and_then(main_container));
    let mut add = |source: &Value, key: &str, file| {
        if source["optional"] != true {
            mounts.push(SecretMount {
                secret: format!("{}{}", text(source, "/secretName"), text(source, "/name")),
                key: key.to_owned(),
                pod: pod.name_any(),
                file,
            });
        }
    };
    for volume in items(&spec["volumes"]) {
        let mount = items(&main["volumeMounts"])
            .find(|it| it["name"] == volume["name"] && it["subPath"].is_null());
        let projected = items(&volume["projected"]["sources"]).map(|source| &source["secret"]);
        for source in projected
            .chain([&volume["secret"]])
            .filter(|it| it.is_object())
        {
            if source["items"].is_null() {
                add(source, "", None);
            }
            for item in items(&source["items"]) {
                let path = mount
                    .map(|mount| format!("{}/{}", text(mount, "/mountPath"), text(item, "/path")));
                add(
                    source,
                    text(item, "/key"),
                    path.map(|path| (text(main, "/name").to_owned(), path)),
                );
            }
        }
    }
    let variables = items(&spec["containers"]).flat_map(|container| items(&container["env"]));
    for source in variables
        .map(|variable| &variable["valueFrom"]["secretKeyRef"])
        .filter(|it| it.is_object())
    {
        add(source, text(source, "/key"), None);
    }
    mounts
}
