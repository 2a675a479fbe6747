//! Finds the pods whose StatefulSet revision is outdated in a way that is not worth a restart.

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use serde_json::Value;

use crate::client::Client;
use crate::error::Result;
use crate::objects::{self, Pod};

/// The subcommands with which server pods run the hook image.
const HOOK_COMMANDS: [&str; 3] = ["place", "rabbitmq-agent", "service-address"];

/// A pod template without its hook image, or `None` if it has none.
fn without_hook_image(mut template: Value) -> Option<Value> {
    let mut is_found = false;
    for list in ["/spec/initContainers", "/spec/containers"] {
        for container in template
            .pointer_mut(list)
            .and_then(Value::as_array_mut)
            .into_iter()
            .flatten()
        {
            if HOOK_COMMANDS
                .iter()
                .any(|command| container["args"][0] == *command)
            {
                container["image"] = Value::Null;
                is_found = true;
            }
        }
    }
    // The RabbitMQ chart 0.1.0 listed the keys of the TLS Secret. The server reads the same files without that list.
    for volume in template
        .pointer_mut("/spec/volumes")
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
    {
        if volume["name"] == "certificates" && volume["secret"].is_object() {
            volume["secret"]["items"] = Value::Null;
        }
    }
    is_found.then_some(template)
}

fn is_equivalent(revisions: &[ControllerRevision], old: &str, new: &str) -> bool {
    let template = |name: &str| {
        let revision = revisions
            .iter()
            .find(|revision| revision.metadata.name.as_deref() == Some(name))?;
        without_hook_image(revision.data.as_ref()?.0["spec"]["template"].clone())
    };
    template(old).is_some_and(|old| Some(old) == template(new))
}

impl Client {
    /// The ready pods that differ from their StatefulSet only in the hook image, each with the current revision.
    /// Returns `None` while the StatefulSet controller has not observed the latest change.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn equivalent_pods(&self, cluster: &str) -> Result<Option<Vec<(Pod, String)>>> {
        let (sets, pods) = tokio::try_join!(
            self.of_cluster::<StatefulSet, StatefulSet>("StatefulSets", cluster),
            self.of_cluster::<k8s_openapi::api::core::v1::Pod, Pod>("pods", cluster),
        )?;
        let mut outdated = Vec::new();
        for set in sets {
            if without_hook_image(serde_json::json!(set)["spec"]["template"].take()).is_none() {
                continue;
            }
            let set = objects::StatefulSet::from(set);
            let Some(revision) = &set.revision else {
                return Ok(None);
            };
            // A pod that is not ready may need the new image.
            let own = pods.iter().filter(|pod| {
                pod.ready
                    && pod
                        .name
                        .rsplit_once('-')
                        .is_some_and(|(name, _)| name == set.name)
                    && set.is_newer_than(pod) == Ok(true)
            });
            outdated.extend(own.map(|pod| (pod.clone(), revision.clone())));
        }
        if !outdated.is_empty() {
            let revisions = self
                .of_cluster::<ControllerRevision, _>("ControllerRevisions", cluster)
                .await?;
            outdated.retain(|(pod, new)| {
                pod.revision
                    .as_ref()
                    .is_some_and(|old| is_equivalent(&revisions, old, new))
            });
        }
        Ok(Some(outdated))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn only_the_hook_image_may_differ() {
        let revisions = [("old", "4.2", "1"), ("hook", "4.2", "2"), ("both", "4.3", "2")].map(|(name, server, hook)| {
            let pod = json!({"containers": [{"image": server}, {"image": hook, "args": ["rabbitmq-agent"]}]});
            from_value(json!({"metadata": {"name": name}, "revision": 1, "data": {"spec": {"template": {"spec": pod}}}})).unwrap()
        });
        assert!(is_equivalent(&revisions, "old", "hook"));
        assert!(!is_equivalent(&revisions, "old", "both"));
        assert!(!is_equivalent(&revisions, "pruned", "unknown"));
    }
}
