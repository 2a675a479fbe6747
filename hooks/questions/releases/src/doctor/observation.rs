//! Reads the Kubernetes objects that a diagnosis is based on.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use jiff::Timestamp;
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::{ConfigMap, Node, PersistentVolumeClaim, Pod, Secret};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::ResourceExt;
use midships_client_kubernetes::logs::ContainerLog;
use midships_client_kubernetes::nodes::{self, StrandedPod};
use midships_client_kubernetes::objects::RESTART_ANNOTATION;
use midships_client_kubernetes::place::input_of;
use midships_client_kubernetes::release::Revision;
use midships_client_kubernetes::{Client, diagnosis};
use midships_engine::journal::hash;
use midships_model::desired::DesiredRelease;
use midships_model::redis_cluster::replication::ClusterReplication;
use midships_model::view::{Account, ReleaseValues, Thresholds, User};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::finding::Diagnosis;
use super::mounts::{self, SecretMount};
use super::rendered::{self, RenderedObject};
use super::unready::{self, UnreadyReasons};
use crate::access::ReleaseConnectionInfo;
use crate::api::{Api, ReleaseRef, Result, UserFacingError, labelled, resources};
use crate::details::{component_of, has_condition};
use crate::families;
use crate::family::Family;
use crate::memory_limits::section_of;

/// The annotation in which the scheduler names the node for a new volume.
const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
/// How many unready pods are examined closely. The others usually have the same reason.
const MAX_UNREADY: usize = 4;
/// How many Secrets of declared users are read.
const MAX_USERS: usize = 32;

/// Helm's record of a release.
#[derive(Debug, Default)]
pub(super) struct HelmHistory {
    /// The number and status of each revision, oldest first.
    pub revisions: Vec<(u64, String)>,
    /// Helm's description of the newest revision.
    pub description: String,
    /// When the newest revision was created.
    pub created: Option<Timestamp>,
    /// The top-level chart of the newest revision.
    pub chart: String,
    /// The number and the manifest of the revision that is in the cluster.
    pub applied: Option<(u64, String)>,
    /// Whether Helm 4 applies the release server-side.
    pub is_server_side: bool,
}

/// A snapshot of the Kubernetes objects of a release. Parts that could not be read are empty.
#[derive(Debug)]
pub(super) struct ReleaseSnapshot {
    pub now: Timestamp,
    /// The kubeconfig context, if several Kubernetes clusters are queried.
    pub context: Option<String>,
    pub desired: DesiredRelease<Value>,
    /// The hash of `desired.json`.
    pub digest: String,
    pub is_stopped: bool,
    /// The `replication` values of a Redis Cluster, which are not part of `desired`.
    pub replication: ClusterReplication,
    /// The Helm revision that rendered the applied manifests.
    pub revision: Option<u64>,
    /// The hook's ConfigMaps for this release, including the journal and the lease.
    pub maps: Vec<ConfigMap>,
    /// The pods, without those of Jobs and agents.
    pub pods: Vec<Pod>,
    /// The pods of Jobs and agents, which have the component label `hook`.
    pub hook_pods: Vec<Pod>,
    pub sets: Option<Vec<StatefulSet>>,
    pub claims: Vec<PersistentVolumeClaim>,
    pub deployments: Vec<Deployment>,
    pub jobs: Vec<Job>,
    pub cron_jobs: Vec<CronJob>,
    pub helm: HelmHistory,
    pub tls: Option<Secret>,
    /// The cluster's nodes. They are read only if a pod is missing or not ready.
    pub nodes: Vec<Node>,
    pub stranded: Vec<StrandedPod>,
    pub blockers: Vec<diagnosis::PodStartProblem>,
    pub unready: BTreeMap<String, UnreadyReasons>,
    /// Whether the values enable the Secret with the connection details for applications.
    pub has_connection: bool,
    /// The rendered objects with their live state. Empty until [`Self::read_rendered`] has run.
    pub objects: Vec<RenderedObject>,
    pub endpoints: Option<Vec<EndpointSlice>>,
    pub mounts: Vec<SecretMount>,
    /// The referenced Secrets by name, with `None` for a Secret that does not exist.
    pub secrets: BTreeMap<String, Option<Secret>>,
}

impl ReleaseSnapshot {
    /// Reads the objects of a release, and records in `found` the parts that could not be read.
    pub(crate) async fn read(
        api: &dyn Api,
        place: &ReleaseRef,
        found: &mut Diagnosis,
    ) -> Result<Self> {
        let map = async |suffix| {
            let name = format!("{}-{suffix}", place.full_name);
            place
                .resources::<ConfigMap>(api)
                .about(&name)
                .find(&name)
                .await
        };
        let (maps, pods, sets, claims, deployments, jobs, cron_jobs, journal, lease, list) = futures::join!(
            place.hook_objects::<ConfigMap>(api),
            place.objects::<Pod>(api),
            place.objects(api),
            place.objects(api),
            place.objects(api),
            place.objects(api),
            place.objects(api),
            map("journal"),
            map("operations"),
            map("objects"),
        );
        let mut maps = maps?;
        let (hook_pods, pods): (Vec<_>, Vec<_>) = pods?
            .into_iter()
            .partition(|pod| component_of(&pod.metadata).as_deref() == Some("hook"));
        if place.applied_map(&maps).and_then(input_of).is_err()
            && let Some(rendered) = applied_map_from_helm(api, place, &pods).await
        {
            maps.insert(0, rendered);
        }
        let applied = input_of(place.applied_map(&maps)?)?;
        let desired = applied.desired;
        maps.extend(
            [journal, lease, list]
                .into_iter()
                .filter_map(|map| found.value_or_record("journal", map).flatten()),
        );
        let client = api.client(&place.namespace);
        let tls = async {
            match desired.view().tls_secret() {
                "" => Ok(None),
                name => place.resources(api).about(name).find(name).await,
            }
        };
        let (helm, tls) = Box::pin(async {
            futures::join!(
                helm(client.as_ref(), &desired.release, applied.revision),
                tls
            )
        })
        .await;
        let (replication, is_stopped) = (desired.cluster_replication(), desired.is_stopped());
        let mut seen = Self {
            now: Timestamp::now(),
            context: api.context().map(str::to_owned),
            desired,
            digest: hash(&applied.text),
            is_stopped,
            replication,
            revision: applied.revision,
            maps,
            pods,
            hook_pods,
            sets: found.value_or_record("StatefulSets", sets),
            claims: found.value_or_record("PVCs", claims).unwrap_or_default(),
            deployments: found
                .value_or_record("Deployments", deployments)
                .unwrap_or_default(),
            jobs: found.value_or_record("Jobs", jobs).unwrap_or_default(),
            cron_jobs: found
                .value_or_record("backups", cron_jobs)
                .unwrap_or_default(),
            helm: found
                .value_or_record("Helm release", helm)
                .unwrap_or_default(),
            tls: found.value_or_record("certificate", tls).flatten(),
            nodes: Vec::new(),
            stranded: Vec::new(),
            blockers: Vec::new(),
            unready: BTreeMap::new(),
            has_connection: applied.rendering.connection.is_some(),
            objects: Vec::new(),
            endpoints: None,
            mounts: Vec::new(),
            secrets: BTreeMap::new(),
        };
        if let Some(client) = client.filter(|_| !seen.is_complete()) {
            Box::pin(seen.read_reasons(api, &client)).await;
            seen.stranded = Box::pin(client.stranded(&seen.pods, &seen.claims))
                .await
                .unwrap_or_else(|_| seen.stranded_by_scheduler());
        }
        Ok(seen)
    }

    /// Reads the release's rendered objects, and the endpoints and Secrets that they refer to.
    pub(crate) async fn read_rendered(
        &mut self,
        api: &dyn Api,
        place: &ReleaseRef,
        found: &mut Diagnosis,
    ) {
        let manifests = match (&self.helm.applied, self.list()) {
            (Some((_, manifest)), None) => rendered::of_manifest(manifest, &place.full_name),
            (_, Some(list)) => Ok(rendered::of_list(list)),
            (None, None) => Err(UserFacingError::absent(
                "there is neither a readable Helm revision nor the list of objects of chart version 0.4.0",
            )),
        };
        let manifests = match found.value_or_record("drift", manifests) {
            Some(manifests) => manifests,
            // Without rendered manifests, the live Services are enough to check client
            // connectivity.
            None => rendered::of_live(&place.objects(api).await.unwrap_or_default()),
        };
        self.mounts = self.pods.iter().flat_map(mounts::of).collect();
        let values = self.desired.view();
        let accounts = values
            .topology()
            .users()
            .into_iter()
            .map(Account::secret_name);
        let users = values
            .authentication()
            .users()
            .into_iter()
            .map(User::secret_name);
        let users = accounts
            .chain(users)
            .filter(|name| !name.is_empty())
            .take(MAX_USERS);
        let connection = self.object("connection");
        let names = self
            .mounts
            .iter()
            .map(|mount| mount.secret.as_str())
            .chain(users);
        let mut names: BTreeSet<_> = names
            .chain(self.has_connection.then_some(&*connection))
            .collect();
        names.remove("");
        let secrets = names.into_iter().map(async |name| {
            Ok((
                name.to_owned(),
                place.resources::<Secret>(api).find(name).await?,
            ))
        });
        let (kinds, endpoints, secrets) = futures::join!(
            rendered::read(api, place, manifests),
            place.objects(api),
            join_all(secrets)
        );
        for (kind, objects) in kinds {
            self.objects
                .extend(found.value_or_record(&kind, objects).into_iter().flatten());
        }
        self.endpoints = found.value_or_record("endpoints", endpoints);
        self.secrets = found
            .value_or_record("Secrets", secrets.into_iter().collect())
            .unwrap_or_default();
    }

    /// Returns the ConfigMap in which the chart lists its objects, unless Helm applied the release
    /// last. Helm and Argo CD can each take a release over from the other.
    pub(crate) fn list(&self) -> Option<&ConfigMap> {
        let list = self.map("objects")?;
        let applied = self.map("after").and_then(|map| input_of(map).ok());
        // The ConfigMap alone does not prove that Argo CD applied the release: Helm also renders it
        // when Helm creates the namespace.
        let is_helms = self.helm.applied.as_ref().is_some_and(|(_, manifest)| {
            manifest.contains(&format!("name: {}\n", list.name_any()))
                && list
                    .managed_fields()
                    .iter()
                    .all(|entry| entry.manager.as_deref() != Some("argocd-controller"))
        });
        (!is_helms && applied.is_none_or(|it| it.rendering.git_ops)).then_some(list)
    }

    /// The `KEY = VALUE` lines of a file in the ConfigMap `FULLNAME-SUFFIX`, as it was rendered.
    pub(crate) fn settings(&self, suffix: &str, file: &str) -> BTreeMap<&str, &str> {
        let name = self.object(suffix);
        let map = self
            .objects
            .iter()
            .find(|it| it.kind == "ConfigMap" && it.name == name);
        let text = map.and_then(|map| {
            map.wanted["data"][file]
                .as_str()
                .or(map.live["data"][file].as_str())
        });
        let lines = text
            .unwrap_or_default()
            .lines()
            .filter(|line| !line.starts_with('#'));
        let pairs = lines.filter_map(|line| line.split_once('='));
        pairs
            .map(|(key, value)| (key.trim(), value.trim()))
            .collect()
    }

    /// The text under a key of a Secret, without the trailing newline that servers ignore.
    pub(crate) fn secret(&self, name: &str, key: &str) -> Option<&str> {
        let content = self.secrets.get(name)?.as_ref()?.data.as_ref()?.get(key)?;
        Some(std::str::from_utf8(&content.0).ok()?.trim_end_matches('\n'))
    }

    /// Deserializes the values into the chart's typed values struct.
    pub(crate) fn typed<V: DeserializeOwned>(&self) -> Result<DesiredRelease<V>> {
        serde_json::from_value(json!(self.desired)).map_err(|error| {
            UserFacingError::unusable(format!(
                "the values are not those of this version of midships: {error}"
            ))
        })
    }

    /// Whether a pod is ready and runs the current pod template. Other pods are expected to differ
    /// from the Helm values, so they are not checked for drift.
    pub(crate) fn is_current(&self, name: &str) -> bool {
        self.is_ready(name)
            && self.sets.iter().flatten().all(|set| {
                let mut own = self.members(set).filter(|pod| pod.name_any() == name);
                own.all(|pod| {
                    // A request for a restart does not change what the pod should run.
                    let mut pod = pod.clone();
                    pod.annotations_mut().remove(RESTART_ANNOTATION);
                    !is_outdated(set, &pod)
                })
            })
    }

    /// The pods for which [`Self::is_current`] holds.
    pub(crate) fn current_pods(&self) -> impl Iterator<Item = &Pod> {
        let pods = self.pods.iter();
        pods.filter(|pod| self.is_current(&pod.name_any()))
    }

    /// The top-level section of the values that has a pod's `storage`.
    pub(crate) fn section(&self, name: &str) -> &'static str {
        let pod = self.pods.iter().find(|pod| pod.name_any() == name);
        match pod.and_then(section_of) {
            None | Some("server") => "persistence",
            Some(section) => section,
        }
    }

    /// Whether another pod of the same broker group or StatefulSet is ready, and so may hold this
    /// pod's data.
    pub(crate) fn has_ready_peer(&self, name: &str) -> bool {
        let group = |pod: &Pod| {
            labelled(&pod.metadata, "midships/group")
                .unwrap_or(set_of(pod))
                .to_owned()
        };
        let own = self
            .pods
            .iter()
            .find(|pod| pod.name_any() == name)
            .map(group);
        self.pods.iter().any(|peer| {
            peer.name_any() != name && Some(group(peer)) == own && has_condition(peer, "Ready")
        })
    }

    /// Whether every pod exists and is ready.
    pub(crate) fn is_complete(&self) -> bool {
        let wanted = self
            .sets
            .iter()
            .flatten()
            .filter_map(|set| set.spec.as_ref()?.replicas);
        self.pods.iter().all(|pod| has_condition(pod, "Ready"))
            && i32::try_from(self.pods.len()).is_ok_and(|count| count >= wanted.sum())
    }

    async fn read_reasons(&mut self, api: &dyn Api, client: &Client) {
        let running = self.pods.iter().filter(|pod| {
            !has_condition(pod, "ContainersReady") && !ContainerLog::of(pod).is_empty()
        });
        let unready = join_all(
            running
                .take(MAX_UNREADY)
                .map(async |pod| (pod.name_any(), unready::read(client, pod).await)),
        );
        // Ignore an error when listing nodes, because most callers lack the permission. A pod's
        // conditions also show that its node is down.
        let nodes = resources::<Node>(api, None).list("");
        let (blockers, unready, nodes) =
            futures::join!(client.diagnose(&self.desired.full_name), unready, nodes);
        (self.blockers, self.unready) = (blockers, unready.into_iter().collect());
        self.nodes = nodes.unwrap_or_default();
    }

    /// Infers from the scheduler's messages which pods cannot be scheduled because of their
    /// volume's node. This is for callers who may not read PVs or Nodes.
    pub(crate) fn stranded_by_scheduler(&self) -> Vec<StrandedPod> {
        let is_about_node = self.blockers.iter().any(|blocker| {
            blocker.reason == "Unschedulable"
                && blocker.is_about_volume_node()
                && !blocker.is_about_cordon()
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
            Some(StrandedPod::new(&pod.name_any(), &claim.uid()?, node, true))
        })
        .collect()
    }

    /// Reads the addresses and credentials for querying the servers. Pods on dead nodes are
    /// skipped, because connections to them would only time out.
    pub(crate) async fn reach(
        &self,
        api: &dyn Api,
        place: &ReleaseRef,
    ) -> Result<ReleaseConnectionInfo> {
        let pods = self.pods.iter().filter(|pod| self.dead_node(pod).is_none());
        let reached = families::reach(api, place, self.desired.clone(), pods.cloned().collect());
        Ok(reached.await?.1)
    }

    /// The release's product family (Redis, RabbitMQ or RocketMQ), or `None` if its chart only runs
    /// an operation and has no servers.
    pub(crate) fn family(&self) -> Option<&'static Family> {
        families::of_chart(&self.desired.chart)
    }

    /// The typed view of the applied values.
    pub(crate) fn values(&self) -> ReleaseValues<'_> {
        self.desired.view()
    }

    /// Reads a field of `alerts.thresholds`, which `doctor` shares with the Prometheus alerts.
    /// Returns `default` for older releases, which lack those values.
    pub(crate) fn threshold<'a>(
        &'a self,
        field: fn(Thresholds<'a>) -> Option<u64>,
        default: u32,
    ) -> u64 {
        field(self.values().alerts().thresholds()).unwrap_or(default.into())
    }

    /// The name `FULLNAME-SUFFIX`.
    pub(crate) fn object(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.desired.full_name)
    }

    /// The ConfigMap `FULLNAME-SUFFIX`.
    pub(crate) fn map(&self, suffix: &str) -> Option<&ConfigMap> {
        self.maps
            .iter()
            .find(|map| map.name_any() == self.object(suffix))
    }

    /// Returns the value of a key in the ConfigMap that holds the operations lease.
    pub(crate) fn lease(&self, key: &str) -> Option<&str> {
        self.map("operations")?
            .data
            .as_ref()?
            .get(key)
            .map(String::as_str)
    }

    /// The pods of a component.
    pub(crate) fn pods_of(&self, component: &str) -> impl Iterator<Item = &Pod> {
        self.pods
            .iter()
            .filter(move |pod| labelled(&pod.metadata, "midships/component") == Some(component))
    }

    /// The pods of a StatefulSet.
    pub(crate) fn members<'a>(&'a self, set: &'a StatefulSet) -> impl Iterator<Item = &'a Pod> {
        self.pods.iter().filter(|pod| set_of(pod) == set.name_any())
    }

    /// Whether a pod exists and is ready.
    pub(crate) fn is_ready(&self, name: &str) -> bool {
        self.pods
            .iter()
            .any(|pod| pod.name_any() == name && has_condition(pod, "Ready"))
    }

    /// Returns the name of the pod's node if that node is down.
    pub(crate) fn dead_node<'a>(&self, pod: &'a Pod) -> Option<&'a str> {
        let name = pod.spec.as_ref()?.node_name.as_deref()?;
        let is_dead = match self.nodes.iter().find(|node| node.name_any() == name) {
            Some(node) => !nodes::is_ready(node),
            None => nodes::is_cut_off(pod),
        };
        is_dead.then_some(name)
    }
}

/// Whether a pod has an older template than its StatefulSet.
pub(super) fn is_outdated(set: &StatefulSet, pod: &Pod) -> bool {
    midships_client_kubernetes::StatefulSet::from(set.clone()).is_newer_than(&pod.clone().into())
        == Ok(true)
}

/// The name of a pod's StatefulSet.
pub(super) fn set_of(pod: &Pod) -> &str {
    let name = pod.metadata.name.as_deref().unwrap_or_default();
    name.rsplit_once('-').map_or(name, |(set, _)| set)
}

async fn helm(
    client: Option<&Client>,
    release: &str,
    rendered: Option<u64>,
) -> Result<HelmHistory> {
    let Some(client) = client else {
        return Ok(HelmHistory::default());
    };
    let revisions = client.revisions(release).await?;
    let Some((number, _)) = revisions.last() else {
        return Ok(HelmHistory::default());
    };
    let newest = client.revision(release, *number).await?;
    // Find the newest revision whose manifests are in the cluster. A revision that failed before
    // its apply changed no object, and a rollback reapplies the manifests of an older revision.
    let mut candidates = revisions.iter().rev();
    let applied =
        candidates.find(|(number, status)| status == "deployed" || Some(*number) == rendered);
    let applied = match applied {
        Some((number, _)) if *number == newest.number => Some(newest.clone()),
        Some((number, _)) => Some(client.revision(release, *number).await?),
        None => None,
    };
    Ok(HelmHistory {
        revisions,
        created: (newest.created())
            .and_then(|time| Timestamp::from_millisecond(time.try_into().ok()?).ok()),
        chart: newest.chart().unwrap_or_default().to_owned(),
        is_server_side: applied.as_ref().is_some_and(Revision::is_server_side),
        applied: applied.map(|it| (it.number, it.manifest().to_owned())),
        description: newest.description,
    })
}

/// Recovers the ConfigMap with the applied values from Helm's release record, for a release whose
/// live ConfigMap was deleted or damaged.
async fn applied_map_from_helm(
    api: &dyn Api,
    place: &ReleaseRef,
    pods: &[Pod],
) -> Option<ConfigMap> {
    let release = labelled(&pods.first()?.metadata, "app.kubernetes.io/instance")?;
    let (_, manifest) = helm(api.client(&place.namespace).as_ref(), release, None)
        .await
        .ok()?
        .applied?;
    let name = format!("{}-after", place.full_name);
    let mut objects = rendered::of_manifest(&manifest, &place.full_name)
        .ok()?
        .into_iter();
    serde_json::from_value(
        objects.find(|it| it["kind"] == "ConfigMap" && it["metadata"]["name"] == name)?,
    )
    .ok()
}
