//! Reads the Kubernetes objects that a diagnosis is based on.

use std::collections::BTreeMap;

use futures::future::join_all;
use jiff::Timestamp;
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::{ConfigMap, Node, PersistentVolumeClaim, Pod, Secret};
use kube::ResourceExt;
use midships_client_kubernetes::nodes::{self, Stranded};
use midships_client_kubernetes::place::input_of;
use midships_client_kubernetes::{Client, diagnosis};
use midships_engine::journal::hash;
use midships_model::desired::Desired;
use serde_json::Value;

use super::finding::Diagnosis;
use crate::access::{TLS_SECRET, text};
use crate::api::{DynApi, Place, Result, labelled, resources};
use crate::details::{component_of, has_condition, running_containers};

/// The annotation in which the scheduler names the node for a new volume.
const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
/// How many unready pods are examined closely. The others usually have the same reason.
const MAX_UNREADY: usize = 4;
/// What a pod's probe or log says while it waits for a hook to replace its lost data.
const LOST_VOLUME: [&str; 3] = [
    "has not joined the cluster yet",
    "waiting for a restore",
    "has lost its data",
];

/// Helm's record of a release.
#[derive(Debug, Default)]
pub(super) struct Helm {
    /// The number and status of each revision, oldest first.
    pub revisions: Vec<(u64, String)>,
    /// Helm's description of the newest revision.
    pub description: String,
    /// The top-level chart of the newest revision.
    pub chart: String,
}

/// Why a running pod is not ready.
#[derive(Debug, Default)]
pub(super) struct Unready {
    /// The output of its last failed probe.
    pub probe: Option<String>,
    /// Whether it waits for a hook to replace its lost data.
    pub has_lost_volume: bool,
}

/// The Kubernetes objects of a release. What could not be read is empty.
#[derive(Debug)]
pub(super) struct Observation {
    pub now: Timestamp,
    /// The cluster, if it is one of several.
    pub context: Option<String>,
    pub desired: Desired<Value>,
    /// The hash of `desired.json`.
    pub digest: String,
    pub is_stopped: bool,
    /// The Helm revision that rendered the applied manifests.
    pub revision: Option<u64>,
    /// The release's ConfigMaps of the hook, with its journal and lease.
    pub maps: Vec<ConfigMap>,
    /// The pods, without those of Jobs and agents.
    pub pods: Vec<Pod>,
    pub sets: Option<Vec<StatefulSet>>,
    pub claims: Vec<PersistentVolumeClaim>,
    pub deployments: Vec<Deployment>,
    pub jobs: Vec<Job>,
    pub cron_jobs: Vec<CronJob>,
    pub helm: Helm,
    pub tls: Option<Secret>,
    /// Read only if a pod is not ready.
    pub nodes: Vec<Node>,
    pub stranded: Vec<Stranded>,
    pub blockers: Vec<diagnosis::Finding>,
    pub unready: BTreeMap<String, Unready>,
}

impl Observation {
    /// Reads a release, and notes in `found` what the caller may not read.
    pub async fn read(api: &dyn DynApi, place: &Place, found: &mut Diagnosis) -> Result<Self> {
        let map = async |suffix| {
            let name = format!("{}-{suffix}", place.full_name);
            place
                .resources::<ConfigMap>(api)
                .about(&name)
                .find(&name)
                .await
        };
        let (maps, pods, sets, claims, deployments, jobs, cron_jobs, journal, lease) = futures::join!(
            place.hook_objects::<ConfigMap>(api),
            place.objects::<Pod>(api),
            place.objects(api),
            place.objects(api),
            place.objects(api),
            place.objects(api),
            place.objects(api),
            map("journal"),
            map("operations"),
        );
        let (mut maps, mut pods) = (maps?, pods?);
        pods.retain(|pod| component_of(&pod.metadata).as_deref() != Some("hook"));
        let applied = input_of(place.applied_map(&maps)?)?;
        let desired = applied.desired;
        maps.extend(
            [journal, lease]
                .into_iter()
                .filter_map(|map| found.known("journal", map).flatten()),
        );
        let client = api.client(&place.namespace);
        let tls = async {
            match text(&desired.values, TLS_SECRET) {
                "" => Ok(None),
                name => place.resources(api).about(name).find(name).await,
            }
        };
        let (helm, tls) =
            Box::pin(async { futures::join!(helm(client.as_ref(), &desired.release), tls) }).await;
        let mut seen = Self {
            now: Timestamp::now(),
            context: api.context().map(str::to_owned),
            desired,
            digest: hash(&applied.text),
            is_stopped: applied.rendering.is_stopped(),
            revision: applied.revision,
            maps,
            pods,
            sets: found.known("StatefulSets", sets),
            claims: found.known("PVCs", claims).unwrap_or_default(),
            deployments: found.known("Deployments", deployments).unwrap_or_default(),
            jobs: found.known("Jobs", jobs).unwrap_or_default(),
            cron_jobs: found.known("backups", cron_jobs).unwrap_or_default(),
            helm: found.known("Helm release", helm).unwrap_or_default(),
            tls: found.known("certificate", tls).flatten(),
            nodes: Vec::new(),
            stranded: Vec::new(),
            blockers: Vec::new(),
            unready: BTreeMap::new(),
        };
        if let Some(client) = client.filter(|_| !seen.is_complete()) {
            Box::pin(seen.read_reasons(api, &client)).await;
            seen.stranded = Box::pin(client.stranded(&seen.pods, &seen.claims))
                .await
                .unwrap_or_else(|_| seen.suspects());
        }
        Ok(seen)
    }

    /// Whether every pod exists and is ready.
    fn is_complete(&self) -> bool {
        let wanted = self
            .sets
            .iter()
            .flatten()
            .filter_map(|set| set.spec.as_ref()?.replicas);
        self.pods.iter().all(|pod| has_condition(pod, "Ready"))
            && i32::try_from(self.pods.len()).is_ok_and(|count| count >= wanted.sum())
    }

    async fn read_reasons(&mut self, api: &dyn DynApi, client: &Client) {
        let running = self.pods.iter().filter(|pod| {
            !has_condition(pod, "ContainersReady") && !running_containers(pod).is_empty()
        });
        let unready = join_all(
            running
                .take(MAX_UNREADY)
                .map(async |pod| (pod.name_any(), unready(client, pod).await)),
        );
        // Most callers may not list nodes. A pod's conditions show a dead node too.
        let nodes = resources::<Node>(api, None).list("");
        let (blockers, unready, nodes) =
            futures::join!(client.diagnose(&self.desired.full_name), unready, nodes);
        (self.blockers, self.unready) = (blockers, unready.into_iter().collect());
        self.nodes = nodes.unwrap_or_default();
    }

    /// The stranded pods according to the scheduler, for a caller who may not read PVs or Nodes.
    pub fn suspects(&self) -> Vec<Stranded> {
        let is_about_node = self.blockers.iter().any(|blocker| {
            blocker.reason == "Unschedulable"
                && blocker.is_about_volume_node()
                && !blocker.message.contains("were unschedulable")
        });
        let pods = self
            .pods
            .iter()
            .filter(|pod| is_about_node && nodes::is_unschedulable(pod));
        pods.filter_map(|pod| {
            let claim = nodes::data_claim(&pod.name_any(), &self.claims)?;
            claim.spec.as_ref()?.volume_name.as_ref()?;
            let node = claim
                .annotations()
                .get(SELECTED_NODE)
                .map_or("(unknown)", String::as_str);
            Some(Stranded::new(&pod.name_any(), &claim.uid()?, node, true))
        })
        .collect()
    }

    /// The text of the values at a JSON pointer, or an empty one.
    pub fn text(&self, pointer: &str) -> &str {
        text(&self.desired.values, pointer)
    }

    /// The number in the values at a JSON pointer.
    pub fn number(&self, pointer: &str) -> Option<u64> {
        self.desired.values.pointer(pointer)?.as_u64()
    }

    /// A field of `alerts.thresholds`, which findings share with the alerts. Older releases lack the group.
    pub fn threshold(&self, name: &str, default: u32) -> u64 {
        self.number(&format!("/alerts/thresholds/{name}"))
            .unwrap_or(default.into())
    }

    /// The name `FULLNAME-SUFFIX`.
    pub fn object(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.desired.full_name)
    }

    /// The ConfigMap `FULLNAME-SUFFIX`.
    pub fn map(&self, suffix: &str) -> Option<&ConfigMap> {
        self.maps
            .iter()
            .find(|map| map.name_any() == self.object(suffix))
    }

    /// A key of the lease.
    pub fn lease(&self, key: &str) -> Option<&str> {
        self.map("operations")?
            .data
            .as_ref()?
            .get(key)
            .map(String::as_str)
    }

    /// The pods of a component.
    pub fn pods_of(&self, component: &str) -> impl Iterator<Item = &Pod> {
        self.pods
            .iter()
            .filter(move |pod| labelled(&pod.metadata, "midships/component") == Some(component))
    }

    /// The pods of a StatefulSet.
    pub fn members<'a>(&'a self, set: &'a StatefulSet) -> impl Iterator<Item = &'a Pod> {
        self.pods.iter().filter(|pod| set_of(pod) == set.name_any())
    }

    /// Whether a pod exists and is ready.
    pub fn is_ready(&self, name: &str) -> bool {
        self.pods
            .iter()
            .any(|pod| pod.name_any() == name && has_condition(pod, "Ready"))
    }

    /// The node of a pod, if it has stopped reporting.
    pub fn dead_node<'a>(&self, pod: &'a Pod) -> Option<&'a str> {
        let name = pod.spec.as_ref()?.node_name.as_deref()?;
        let is_dead = match self.nodes.iter().find(|node| node.name_any() == name) {
            Some(node) => !nodes::is_ready(node),
            None => nodes::is_cut_off(pod),
        };
        is_dead.then_some(name)
    }
}

/// The name of a pod's StatefulSet.
pub(super) fn set_of(pod: &Pod) -> &str {
    let name = pod.metadata.name.as_deref().unwrap_or_default();
    name.rsplit_once('-').map_or(name, |(set, _)| set)
}

async fn helm(client: Option<&Client>, release: &str) -> Result<Helm> {
    let Some(client) = client else {
        return Ok(Helm::default());
    };
    let (revisions, newest) =
        futures::try_join!(client.revisions(release), client.newest_revision(release))?;
    Ok(newest.map_or_else(Helm::default, |newest| Helm {
        revisions,
        chart: newest.chart().unwrap_or_default().to_owned(),
        description: newest.description,
    }))
}

async fn unready(client: &Client, pod: &Pod) -> Unready {
    let (name, containers) = (pod.name_any(), running_containers(pod));
    let logs = join_all(
        containers
            .iter()
            .map(|container| client.log_mentions(&name, container, &LOST_VOLUME)),
    );
    let (events, logs) = futures::join!(
        client.events(pod.metadata.uid.as_deref().unwrap_or_default()),
        logs
    );
    let failed = events
        .unwrap_or_default()
        .into_iter()
        .filter(|event| event.reason.as_deref() == Some("Unhealthy"));
    let probe = failed
        .max_by_key(|event| event.last_timestamp.as_ref().map(|time| time.0))
        .and_then(|event| event.message);
    Unready {
        has_lost_volume: logs.contains(&true)
            || probe
                .as_ref()
                .is_some_and(|probe| LOST_VOLUME.iter().any(|phrase| probe.contains(phrase))),
        probe: probe.map(|probe| probe.trim().chars().take(300).collect()),
    }
}
