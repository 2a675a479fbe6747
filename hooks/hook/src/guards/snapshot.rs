//! The live StatefulSets of a release, with their pods and Services.

use std::time::Duration;

use midships_client_kubernetes::Client;
use midships_client_kubernetes::dynamic::{Kind, name_of};
use serde_json::Value;

use super::rollout::Rollout;
use crate::failure::Failure;
use crate::objects::{REVISION, items, label, ordinal};

const POLL: Duration = Duration::from_millis(250);
const POLLS: u32 = 240;

/// The objects at one time.
#[derive(Debug, Default)]
pub struct Snapshot {
    pub sets: Vec<Value>,
    pub pods: Vec<Value>,
    /// The Services whose addresses RocketMQ brokers register. Each has the name of its StatefulSet.
    pub services: Vec<Value>,
}

impl Snapshot {
    /// Reads the objects. After an apply, it waits until the revisions of the StatefulSets are known.
    pub async fn read(client: &Client, rollout: &Rollout) -> Result<Self, Failure> {
        let selector = rollout.selector();
        for _ in 0..POLLS {
            let sets = client.objects(Kind::STATEFUL_SET).list(&selector).await?;
            if rollout.applied.is_some() || sets.iter().all(is_observed) {
                let pods = client
                    .objects(Kind::POD)
                    .list(&format!("{selector},{REVISION}"))
                    .await?;
                let mut services = Vec::new();
                if rollout.desired.values.get("brokers").is_some() {
                    services = client
                        .objects(Kind::SERVICE)
                        .list(&format!("{selector},midships/group"))
                        .await?;
                    services.retain(|service| !name_of(service).ends_with("-outside"));
                }
                return Ok(Self {
                    sets,
                    pods,
                    services,
                });
            }
            tokio::time::sleep(POLL).await;
        }
        Err(Failure::Crash(
            "the StatefulSet controller has not observed the latest change".to_owned(),
        ))
    }

    /// Each pod that has a StatefulSet, after that StatefulSet.
    pub fn members(&self) -> impl Iterator<Item = (&Value, &Value)> {
        self.pods.iter().filter_map(|pod| {
            Some((
                self.sets
                    .iter()
                    .find(|set| ordinal(pod, name_of(set)).is_some())?,
                pod,
            ))
        })
    }

    /// The members that wait for the hook to restart them.
    pub fn outdated(&self) -> impl Iterator<Item = (&Value, &Value)> {
        self.members().filter(|(set, pod)| is_outdated(set, pod))
    }

    /// Whether an outdated pod lacks a Secret of its new template.
    pub fn mounts_new_secret(&self) -> bool {
        self.outdated().any(|(set, pod)| {
            secrets(&set["spec"]["template"]).any(|new| secrets(pod).all(|old| old != new))
        })
    }
}

fn is_observed(set: &Value) -> bool {
    set["status"]["observedGeneration"] == set["metadata"]["generation"]
}

/// Whether a pod waits for the hook to restart it.
pub fn is_outdated(set: &Value, pod: &Value) -> bool {
    set["spec"]["updateStrategy"]["type"] == "OnDelete"
        && is_observed(set)
        && set["status"]["updateRevision"] != label(pod, REVISION)
}

fn secrets(pod: &Value) -> impl Iterator<Item = &str> {
    items(&pod["spec"]["volumes"]).iter().flat_map(|volume| {
        let projected = items(&volume["projected"]["sources"])
            .iter()
            .map(|source| &source["secret"]["name"]);
        projected
            .chain([&volume["secret"]["secretName"]])
            .filter_map(Value::as_str)
    })
}
