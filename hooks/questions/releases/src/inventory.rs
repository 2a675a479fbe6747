//! The version, last backup and certificate expiry of many releases, with few requests.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::LocalBoxFuture;
use futures::{StreamExt, stream};
use jiff::Timestamp;
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::{Resource, ResourceExt};
use midships_client_kubernetes::place::input_of;
use midships_client_tls::Validity;
use midships_model::desired::DesiredRelease;
use midships_model::fields::certificates::{AUTHORITIES_KEY, CERTIFICATE_KEY};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::api::{Api, ReleaseRef, labelled, resources};
use crate::backup_jobs::BackupAction;
use crate::details::{CLUSTER, JobState, OF_HOOKS, state_of};
use crate::families;
use crate::partial::{UnreadablePart, value_or_record};
use crate::releases::Release;

/// The maximum number of concurrent requests.
pub(crate) const AT_ONCE: usize = 8;

/// What is known about a release besides its health.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Facts")]
pub struct ReleaseFacts {
    /// Release namespace.
    pub namespace: String,
    /// Name prefix of the release's objects.
    pub full_name: String,
    /// The product and version in the values, such as `Redis 8.8`.
    pub version: String,
    /// Whether backups are enabled.
    pub has_backups: bool,
    /// When a backup last succeeded; null if none is known.
    pub last_backup: Option<String>,
    /// Whether TLS is enabled.
    pub has_tls: bool,
    /// When the certificate or its CA expires; null if the Secret could not be read.
    pub certificate_expiry: Option<String>,
}

/// The facts about the releases that have servers.
#[derive(Clone, Debug, Default, JsonSchema, PartialEq, Serialize)]
pub struct Inventory {
    /// In the order of the release list.
    pub releases: Vec<ReleaseFacts>,
    /// Resources that could not be read.
    pub unknown: Vec<UnreadablePart>,
}

/// Kubernetes objects, grouped by namespace and release name.
type ObjectsByRelease<T> = BTreeMap<(String, String), Vec<T>>;

/// Lists the objects of some releases: with one request if the caller may list in all namespaces, otherwise by namespace.
pub(crate) async fn objects_of<T: DeserializeOwned + Resource<DynamicType = ()>>(
    api: &dyn Api,
    labels: &str,
    releases: &[&Release],
    unknown: &mut Vec<UnreadablePart>,
) -> ObjectsByRelease<T> {
    let read = |namespace| resources::<T>(api, namespace).list(labels);
    let namespaces: BTreeSet<_> = releases.iter().map(|it| it.namespace.as_str()).collect();
    let mut lists = Vec::new();
    if namespaces.len() > 1 {
        lists.push(read(None).await);
        lists.retain(|list| !list.as_ref().is_err_and(|refusal| refusal.status == 403));
    }
    if lists.is_empty() {
        let reads = stream::iter(namespaces).map(|namespace| read(Some(namespace)));
        lists = reads.buffered(AT_ONCE).collect().await;
    }
    let mut found = ObjectsByRelease::new();
    let objects = lists
        .into_iter()
        .filter_map(|list| value_or_record(&T::plural(&()), list, unknown));
    for object in objects.flatten() {
        let release = labelled(object.meta(), CLUSTER).map(str::to_owned);
        if let Some(key) = object.namespace().zip(release) {
            found.entry(key).or_default().push(object);
        }
    }
    found
}

/// The objects of one release.
pub(crate) fn own<'a, T>(objects: &'a ObjectsByRelease<T>, release: &Release) -> &'a [T] {
    let key = (release.namespace.clone(), release.full_name.clone());
    objects.get(&key).map_or(&[], Vec::as_slice)
}

/// The releases that have servers, with their values.
pub(crate) async fn with_values<'a>(
    api: &dyn Api,
    releases: &'a [Release],
    unknown: &mut Vec<UnreadablePart>,
) -> Vec<(&'a Release, DesiredRelease<Value>)> {
    let releases = releases.iter();
    let releases: Vec<_> = releases
        .filter(|it| families::of_chart(&it.chart).is_some())
        .collect();
    let maps = objects_of::<ConfigMap>(api, OF_HOOKS, &releases, unknown).await;
    let read = releases.into_iter().filter_map(|release| {
        let place = ReleaseRef {
            namespace: release.namespace.clone(),
            full_name: release.full_name.clone(),
        };
        let applied = input_of(place.applied_map(own(&maps, release)).ok()?);
        Some((
            release,
            value_or_record(&release.full_name, applied, unknown)?.desired,
        ))
    });
    read.collect()
}

/// Reads the version, last backup and certificate expiry of each of the `releases`.
pub async fn inventory(api: &dyn Api, releases: &[Release]) -> Inventory {
    read(api, releases).await
}

fn read<'a>(api: &'a dyn Api, releases: &'a [Release]) -> LocalBoxFuture<'a, Inventory> {
    Box::pin(async move {
        let mut unknown = Vec::new();
        let releases = with_values(api, releases, &mut unknown).await;
        let has_backups = |desired: &DesiredRelease<Value>| desired.view().backup().enabled();
        let backed_up = releases.iter().filter(|(_, desired)| has_backups(desired));
        let backed_up: Vec<_> = backed_up.map(|(release, _)| *release).collect();
        let schedules = objects_of::<CronJob>(api, OF_HOOKS, &backed_up, &mut unknown).await;
        let jobs = objects_of::<Job>(api, OF_HOOKS, &backed_up, &mut unknown).await;
        let facts = stream::iter(&releases).map(async |(release, desired)| {
            let (full_name, secret) = (&release.full_name, desired.view().tls_secret());
            let template = BackupAction::Create.template(full_name);
            let schedule = own(&schedules, release)
                .iter()
                .find(|it| it.name_any() == template);
            let backup = schedule.and_then(|it| last_backup(full_name, it, own(&jobs, release)));
            ReleaseFacts {
                namespace: release.namespace.clone(),
                full_name: full_name.clone(),
                version: families::of_chart(&desired.chart)
                    .map(|family| (family.version)(desired.view()))
                    .unwrap_or_default(),
                has_backups: has_backups(desired),
                last_backup: backup.map(|time| time.to_string()),
                has_tls: !secret.is_empty(),
                certificate_expiry: expiry(api, &release.namespace, secret)
                    .await
                    .map(|time| time.to_string()),
            }
        });
        Inventory {
            releases: facts.buffered(AT_ONCE).collect().await,
            unknown,
        }
    })
}

/// Returns when the certificate or CA in a Secret expires. Read errors are ignored, because a
/// read-only role usually cannot read Secrets.
async fn expiry(api: &dyn Api, namespace: &str, name: &str) -> Option<Timestamp> {
    if name.is_empty() {
        return None;
    }
    let secret: Secret = resources(api, Some(namespace)).get(name).await.ok()?;
    validities(&secret)
        .into_iter()
        .filter_map(|(_, validity)| Some(validity?.end))
        .min()
}

/// The certificates under a key of a Secret.
pub(crate) fn certificates(secret: &Secret, key: &str) -> Vec<CertificateDer<'static>> {
    let pem = secret.data.as_ref().and_then(|data| data.get(key));
    CertificateDer::pem_slice_iter(pem.map_or(&[][..], |pem| &pem.0))
        .flatten()
        .collect()
}

/// Returns the validity periods of the certificate and the CA in a TLS Secret, each with its key in
/// the Secret.
pub(crate) fn validities(secret: &Secret) -> [(&'static str, Option<Validity>); 2] {
    [
        (
            CERTIFICATE_KEY,
            Validity::of_chain(&certificates(secret, CERTIFICATE_KEY)),
        ),
        (
            AUTHORITIES_KEY,
            Validity::of_bundle(&certificates(secret, AUTHORITIES_KEY)),
        ),
    ]
}

/// When a scheduled or on-demand backup of a release last succeeded.
pub(crate) fn last_backup(full_name: &str, schedule: &CronJob, jobs: &[Job]) -> Option<Timestamp> {
    let recorded = schedule
        .status
        .as_ref()
        .and_then(|status| status.last_successful_time.as_ref());
    let completed = jobs
        .iter()
        .filter(|job| BackupAction::of_job(full_name, job) == Some(BackupAction::Create))
        .filter(|job| state_of(job) == JobState::Complete)
        .filter_map(|job| job.status.as_ref()?.completion_time.as_ref());
    completed.chain(recorded).map(|time| time.0).max()
}
