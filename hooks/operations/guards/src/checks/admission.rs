//! Builds the pod and the PVC that a StatefulSet would create to replace existing ones, and
//! interprets the result of creating them in a dry run.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use midships_client_kubernetes::Error;
use midships_client_kubernetes::nodes::data_claim;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::step::Problem;
use midships_model::fields::quantity::thousandths;

use super::quota::{self, ResourceAmounts};
use super::replacement::complete;
use crate::objects::{ObjectMetadataAccess, controller, is_ready, template};
use crate::snapshot::ReleaseObjectSnapshot;

/// A pod or PVC that a StatefulSet will create after its predecessor is deleted.
#[derive(Clone, Debug)]
pub struct ReplacementObject<K> {
    /// The object to submit in a dry run. It is named `FULLNAME-probe`, because the Job's Role is
    /// limited to that name.
    pub object: K,
    /// The kind and name of the object that is replaced, for error messages.
    subject: String,
    /// The quota usage that deleting the old object releases.
    freed: ResourceAmounts,
}

fn owner<'a>(live: &'a ReleaseObjectSnapshot, pod: &str) -> Option<&'a StatefulSet> {
    let (set, ordinal) = pod.rsplit_once('-')?;
    let set = live.sets.iter().find(|it| it.name() == set)?;
    let replicas = set.spec.as_ref()?.replicas.unwrap_or(1);
    (ordinal.parse::<i32>().ok()? < replicas).then_some(set)
}

fn rename(metadata: &mut ObjectMeta, set: &StatefulSet) {
    metadata.name = Some(format!("{}-probe", set.label(CLUSTER_LABEL)));
}

impl ReplacementObject<Pod> {
    /// Returns the pod that its StatefulSet would create in place of the pod `name`, or `None` if
    /// no StatefulSet would recreate it.
    #[must_use]
    pub fn of_pod(live: &ReleaseObjectSnapshot, name: &str) -> Option<Self> {
        let set = owner(live, name)?;
        let mut object = complete(&template(set));
        rename(&mut object.metadata, set);
        object.metadata.owner_references = Some(vec![controller(set)]);
        Some(Self {
            object,
            subject: format!("pod {name}"),
            freed: quota::of_pods(live.pods.iter().filter(|pod| pod.name() == name)),
        })
    }

    /// Like [`Self::of_pod`], but only for a ready pod. Replacing an unready pod stops no working
    /// server, and may repair it.
    #[must_use]
    pub fn of_server(live: &ReleaseObjectSnapshot, name: &str) -> Option<Self> {
        let is_serving = |pod: &Pod| pod.name() == name && is_ready(pod);
        Self::of_pod(live, name).filter(|_| live.pods.iter().any(is_serving))
    }
}

impl ReplacementObject<PersistentVolumeClaim> {
    /// Returns the replacement of the PVC of the pod `name`, or `None` if the pod has no PVC.
    #[must_use]
    pub fn of_claim(live: &ReleaseObjectSnapshot, name: &str) -> Option<Self> {
        let (set, old) = (owner(live, name)?, data_claim(name, &live.claims)?);
        let templates = set.spec.as_ref()?.volume_claim_templates.as_ref()?;
        let mut object = templates.first()?.clone();
        object.status = None;
        rename(&mut object.metadata, set);
        // The StatefulSet controller adds the selector's labels, and an admission policy may
        // require them.
        let selector = set.spec.as_ref()?.selector.match_labels.clone();
        let labels = object.metadata.labels.get_or_insert_default();
        labels.extend(selector.into_iter().flatten());
        let spec = old.spec.as_ref()?;
        let requests = spec.resources.as_ref().and_then(|it| it.requests.as_ref());
        let size = requests.and_then(|it| thousandths(&it.get("storage")?.0));
        let class = spec.storage_class_name.as_deref().unwrap_or_default();
        Some(Self {
            object,
            subject: format!("PVC {}", old.name()),
            freed: quota::of_claim(class, size.unwrap_or(0)),
        })
    }
}

/// Whether a dry-run request failed without an admission decision: the Job's Role from an older
/// chart does not permit the request, or a webhook with side effects rejects all dry runs.
#[must_use]
pub fn is_dry_run_unavailable(message: &str) -> bool {
    [
        "cannot patch resource",
        "cannot create resource",
        "does not support dry run",
    ]
    .iter()
    .any(|phrase| message.contains(phrase))
}

impl<K> ReplacementObject<K> {
    /// Interprets the `error` of the dry run, and returns why the old object must not be deleted.
    /// Returns `None` if the new object would be admitted once the old one is gone, or if this
    /// cluster allows no dry run.
    ///
    /// # Errors
    /// When the error is not an admission decision, so that the dry run must be repeated.
    pub fn refusal(&self, error: Error) -> Result<Option<Problem>, Error> {
        let Error::Refused {
            code: 400 | 403 | 422,
            message,
            ..
        } = &error
        else {
            return Err(error);
        };
        let remedy = if is_dry_run_unavailable(message) {
            return Ok(None);
        } else if message.contains("exceeded quota") {
            if !quota::is_exceeded(message, &self.freed) {
                return Ok(None);
            }
            "raise the ResourceQuota, or request fewer resources"
        } else if message.contains("pod updates may not change")
            || message.contains("spec is immutable")
        {
            "delete that probe, which an interrupted check has left"
        } else {
            "change the values or the admission policy that denies it"
        };
        Ok(Some(Problem::new(
            &self.subject,
            format!("it was left in place, because its replacement would be denied: {message}"),
            format!("{remedy}; to skip this check, set checkReplacements to false"),
        )))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::objects::parse;

    fn live(is_ready: &str) -> ReleaseObjectSnapshot {
        let spec =
            json!({"containers": [{"name": "server", "resources": {"limits": {"cpu": "1"}}}]});
        let claim =
            json!({"storageClassName": "old", "resources": {"requests": {"storage": "1Gi"}}});
        ReleaseObjectSnapshot {
            sets: vec![parse(json!({
                "metadata": {"name": "r-server", "labels": {CLUSTER_LABEL: "r"}},
                "spec": {"replicas": 1, "template": {"spec": spec}, "volumeClaimTemplates": [{"spec": claim}]}
            }))],
            pods: vec![parse(json!({
                "metadata": {"name": "r-server-0"}, "spec": spec, "status": {"conditions": [{"type": "Ready", "status": is_ready}]}
            }))],
            claims: vec![parse(
                json!({"metadata": {"name": "data-r-server-0"}, "spec": claim}),
            )],
            ..ReleaseObjectSnapshot::default()
        }
    }

    fn verdict<K>(successor: &ReplacementObject<K>, code: u16, message: &str) -> &'static str {
        let (object, message, causes) = (String::new(), message.to_owned(), Vec::new());
        match successor.refusal(Error::Refused {
            object,
            code,
            message,
            causes,
        }) {
            Ok(None) => "allowed",
            Ok(Some(_)) => "denied",
            Err(_) => "undecided",
        }
    }

    #[test]
    fn only_a_ready_pod_that_its_stateful_set_recreates_is_checked() {
        let successor = ReplacementObject::of_server(&live("True"), "r-server-0").unwrap();
        assert_eq!(successor.object.name(), "r-probe");
        assert!(ReplacementObject::of_server(&live("False"), "r-server-0").is_none());
        assert!(ReplacementObject::of_pod(&live("True"), "r-server-1").is_none());
    }

    #[test]
    fn every_denial_counts_but_a_full_quota_allows_a_pod_of_the_same_size() {
        let successor = ReplacementObject::of_pod(&live("True"), "r-server-0").unwrap();
        for (code, message, expected) in [
            (
                403,
                "exceeded quota: q, requested: limits.cpu=1,pods=1, used: limits.cpu=4,pods=4, limited: limits.cpu=4,pods=4",
                "allowed",
            ),
            (
                403,
                "exceeded quota: q, requested: limits.cpu=1100m, used: limits.cpu=4, limited: limits.cpu=4",
                "denied",
            ),
            (
                403,
                "exceeded quota: q, requested: count/pods=1, used: count/pods=5, limited: count/pods=4",
                "denied",
            ),
            (
                403,
                "maximum memory usage per Container is 200Mi, but limit is 256Mi",
                "denied",
            ),
            (
                400,
                "admission webhook \"policy\" denied the request",
                "denied",
            ),
            (
                403,
                "User \"r-after\" cannot patch resource \"pods\" in API group \"\"",
                "allowed",
            ),
            (500, "failed calling webhook", "undecided"),
        ] {
            assert_eq!(verdict(&successor, code, message), expected, "{message}");
        }
    }

    #[test]
    fn a_claim_releases_only_the_quota_of_its_own_class() {
        let successor = ReplacementObject::of_claim(&live("True"), "r-server-0").unwrap();
        for (resource, expected) in [
            ("requests.storage", "allowed"),
            (
                "old.storageclass.storage.k8s.io/requests.storage",
                "allowed",
            ),
            ("new.storageclass.storage.k8s.io/requests.storage", "denied"),
        ] {
            let message = format!(
                "exceeded quota: q, requested: {resource}=1Gi, used: {resource}=3Gi, limited: {resource}=3Gi"
            );
            assert_eq!(verdict(&successor, 403, &message), expected, "{resource}");
        }
    }
}
