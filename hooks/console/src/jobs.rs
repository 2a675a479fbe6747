//! Creates Jobs from the `CronJob` templates that charts install, and finds their pods.

use std::collections::BTreeMap;

use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use midships_client_kubernetes::Api;
use midships_client_kubernetes::caller::resources;

use crate::problem::Result;

/// The API group of Jobs.
pub(crate) const BATCH: &str = "/apis/batch/v1";

/// Builds a Job as `kubectl create job --from` does. The `CronJob` owns the Job, so uninstalling
/// the release deletes it.
///
/// With `is_controlled`, the `CronJob` is also the Job's controller. The Job then counts toward the
/// `CronJob`'s last success time, and is subject to its history limits.
pub(crate) fn from_template(cron_job: &CronJob, name: String, is_controlled: bool) -> Job {
    let template = cron_job.spec.clone().unwrap_or_default().job_template;
    let manual = (
        "cronjob.kubernetes.io/instantiate".to_owned(),
        "manual".to_owned(),
    );
    let owner = OwnerReference {
        api_version: "batch/v1".to_owned(),
        kind: "CronJob".to_owned(),
        name: cron_job.metadata.name.clone().unwrap_or_default(),
        uid: cron_job.metadata.uid.clone().unwrap_or_default(),
        controller: Some(is_controlled),
        block_owner_deletion: None,
    };
    Job {
        metadata: ObjectMeta {
            name: Some(name),
            labels: template.metadata.and_then(|metadata| metadata.labels),
            annotations: Some(BTreeMap::from([manual])),
            owner_references: Some(vec![owner]),
            ..ObjectMeta::default()
        },
        spec: template.spec,
        status: None,
    }
}

/// The pods of this Job, without those of an earlier Job with the same name.
pub(crate) async fn pods(api: &dyn Api, namespace: &str, job: &Job) -> Result<Vec<Pod>> {
    let uid = job.metadata.uid.as_deref().unwrap_or_default();
    let labels = format!("batch.kubernetes.io/controller-uid={uid}");
    Ok(resources(api, Some(namespace)).list(&labels).await?)
}
