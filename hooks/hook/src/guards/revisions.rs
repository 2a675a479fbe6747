//! Labels pods as up to date when only a new chart version has changed their template. They get it at their next restart.

use midships_client_kubernetes::dynamic::{Kind, name_of};
use midships_client_kubernetes::{Client, Error};
use serde_json::{Value, json};

use super::rollout::{Legacy, Rollout};
use super::snapshot::Snapshot;
use crate::log;
use crate::objects::{DIGEST, REVISION, annotation, is_ready, items, label, text};

/// The pod annotation with the digest of a template that the pod is not restarted for.
pub const SKIPPED_TEMPLATE: &str = "midships/skipped-template";
/// The subcommands with which server pods run the hook image.
const HOOK_COMMANDS: [&str; 3] = ["place", "rabbitmq-agent", "service-address"];

fn edit_each(template: &mut Value, lists: &[&str], edit: impl Fn(&mut Value)) {
    for list in lists {
        template["spec"][list]
            .as_array_mut()
            .into_iter()
            .flatten()
            .for_each(&edit);
    }
}

fn ignore_chart_version(template: &mut Value) {
    edit_each(template, &["initContainers", "containers"], |container| {
        if container
            .pointer("/args/0")
            .is_some_and(|command| HOOK_COMMANDS.contains(&text(command)))
        {
            container["image"] = Value::Null;
        }
    });
    // The RabbitMQ chart 0.1.0 listed the keys of the TLS Secret. The server reads the same files without that list.
    edit_each(template, &["volumes"], |volume| {
        if volume["name"] == "certificates" && volume["secret"].is_object() {
            volume["secret"]["items"] = Value::Null;
        }
    });
}

/// Removes what qualified image names and `global` have added.
fn ignore_new_defaults(template: &mut Value, legacy: &Legacy, values: &Value) {
    let global = format!("{}/", text(&values["imageRegistry"]));
    let prefixes: &[&str] = if legacy.values.contains_key("/imageRegistry") {
        &[&global]
    } else {
        &["docker.io/library/", "docker.io/"]
    };
    edit_each(template, &["initContainers", "containers"], |container| {
        if let Some(short) = prefixes
            .iter()
            .find_map(|prefix| text(&container["image"]).strip_prefix(prefix))
        {
            container["image"] = json!(short.trim_start_matches("library/"));
        } else if let Some(short) = text(&container["image"]).strip_prefix("library/") {
            container["image"] = json!(short);
        }
    });
    if let Some(own) = legacy.values.get("/imagePullSecrets") {
        let secrets = &mut template["spec"]["imagePullSecrets"];
        *secrets = items(secrets)
            .iter()
            .filter(|secret| items(own).contains(&secret["name"]))
            .cloned()
            .collect();
    }
}

fn is_equivalent(mut templates: [Value; 2], rollout: &Rollout) -> bool {
    let has_user = templates[1]
        .pointer("/spec/securityContext/runAsUser")
        .is_some();
    let drops_user = templates[0]
        .pointer("/spec/securityContext/runAsUser")
        .is_some()
        && !has_user;
    for template in &mut templates {
        ignore_chart_version(template);
        if let Some(legacy) = &rollout.rendering.legacy {
            ignore_new_defaults(template, legacy, &rollout.desired.values);
            if legacy.omits_ids && drops_user {
                for key in ["runAsUser", "runAsGroup", "fsGroup", "supplementalGroups"] {
                    template["spec"]["securityContext"][key] = Value::Null;
                }
            }
        }
    }
    templates[0] == templates[1]
}

/// Relabels the pods, in the snapshot too. This needs no lease: a late write can only name another equivalent revision.
pub async fn keep_pods(
    client: &Client,
    rollout: &Rollout,
    snapshot: &mut Snapshot,
) -> Result<(), Error> {
    if !rollout.rendering.keeps_pods || snapshot.outdated().next().is_none() {
        return Ok(());
    }
    let revisions = client
        .objects(Kind::REVISION)
        .list(&rollout.selector())
        .await?;
    let template = |name: &str| {
        Some(
            revisions
                .iter()
                .find(|revision| name_of(revision) == name)?["data"]["spec"]["template"]
                .clone(),
        )
    };
    let mut kept = Vec::new();
    for (set, pod) in snapshot
        .outdated()
        .filter(|(set, _)| rollout.workload(set).is_some())
    {
        let new = text(&set["status"]["updateRevision"]);
        let is_skipped =
            pod["metadata"]["annotations"][SKIPPED_TEMPLATE] == annotation(set, DIGEST);
        // A pod that is not ready may need the new template.
        let templates = template(label(pod, REVISION))
            .zip(template(new))
            .filter(|_| is_ready(pod));
        if is_skipped || templates.is_some_and(|templates| is_equivalent(templates.into(), rollout))
        {
            log::note(&format!(
                "pod {} keeps running, and gets the new chart's pod template at its next restart",
                name_of(pod)
            ));
            client
                .objects(Kind::POD)
                .patch_metadata(pod, json!({"labels": {REVISION: new}}))
                .await?;
            kept.push((name_of(pod).to_owned(), json!(new)));
        }
    }
    for (name, revision) in kept {
        if let Some(pod) = snapshot.pods.iter_mut().find(|pod| name_of(pod) == name) {
            pod["metadata"]["labels"][REVISION] = revision;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(server: &str, hook: &str) -> Value {
        json!({"spec": {"containers": [{"image": server}, {"image": hook, "args": ["rabbitmq-agent"]}]}})
    }

    #[test]
    fn under_helm_only_the_hook_image_may_differ() {
        let rollout = Rollout::example(1, &Value::Null);
        for (image, expected) in [
            ("redis:7", true),
            ("redis:8", false),
            ("docker.io/library/redis:7", false),
        ] {
            assert_eq!(
                is_equivalent([pod("redis:7", "1"), pod(image, "2")], &rollout),
                expected,
                "{image}"
            );
        }
    }

    #[test]
    fn new_defaults_restart_nothing_but_new_values_do() {
        let mut rollout = Rollout::example(1, &json!({"imageRegistry": "mirror"}));
        rollout.rendering.legacy = Some(Legacy::default());
        assert!(is_equivalent(
            [pod("redis:7", ""), pod("docker.io/library/redis:7", "")],
            &rollout
        ));
        assert!(!is_equivalent(
            [pod("redis:7", ""), pod("mirror/redis:7", "")],
            &rollout
        ));
        rollout.rendering.legacy = serde_json::from_value(
            json!({"omitsIds": true, "values": {"/imageRegistry": "", "/imagePullSecrets": []}}),
        )
        .unwrap();
        let (mut old, mut new) = (pod("redis:7", ""), pod("mirror/redis:7", ""));
        old["spec"]["securityContext"] = json!({"runAsUser": 999, "fsGroup": 999});
        new["spec"]["imagePullSecrets"] = json!([{"name": "shared"}]);
        assert!(is_equivalent([old.clone(), new.clone()], &rollout));
        new["spec"]["securityContext"] = json!({"runAsUser": 5});
        assert!(!is_equivalent([old, new], &rollout));
    }
}
