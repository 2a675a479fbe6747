//! Refuses a new name prefix, which the templates can detect only with `lookup`.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use midships_client_kubernetes::client::RELEASE_LABEL;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::step::Problem;

use crate::objects::{Object, template};
use crate::rollout::Rollout;
use crate::snapshot::Snapshot;

/// Identifies the Application of an object, with either of Argo CD's tracking methods.
fn application(object: &dyn Object) -> &str {
    object
        .annotation("argocd.argoproj.io/tracking-id")
        .split_once(':')
        .map_or_else(|| object.label(RELEASE_LABEL), |(name, _)| name)
}

/// The label selector of the StatefulSets that the same chart has created under other names.
#[must_use]
pub fn selector(rollout: &Rollout) -> String {
    format!(
        "app.kubernetes.io/name={},{CLUSTER_LABEL},{CLUSTER_LABEL}!={}",
        rollout.desired.chart, rollout.desired.full_name
    )
}

/// Checks those StatefulSets, given the pre-upgrade Job. If both names have servers, it only returns a warning, because a refusal would
/// also block the way back.
///
/// # Errors
/// When this is the first sync under a new name.
pub fn check(
    rollout: &Rollout,
    live: &Snapshot,
    job: &Job,
    others: &[StatefulSet],
) -> Result<Option<String>, Problem> {
    let former = others
        .iter()
        .filter(|set| !set.is_terminating() && application(*set) == application(job))
        .filter(|set| template(set).label(RELEASE_LABEL) == rollout.desired.release)
        .map(|set| set.label(CLUSTER_LABEL))
        .find(|name| {
            rollout
                .rendering
                .siblings
                .iter()
                .all(|sibling| sibling != name)
        });
    let Some(old) = former else {
        return Ok(None);
    };
    let delete = format!(
        "`kubectl delete statefulset -n {} -l {CLUSTER_LABEL}={old}`",
        rollout.desired.namespace
    );
    if live.sets.is_empty() {
        return Err(Problem::new(
            "nameOverride, fullnameOverride",
            format!(
                "cannot rename {old} to {}, because the new servers would start empty",
                rollout.desired.full_name
            ),
            format!(
                "restore the previous value or set fullnameOverride to {old}. To start empty, first run {delete}"
            ),
        ));
    }
    Ok(Some(format!(
        "this release also has servers named {old}. If you do not need their data, run {delete}"
    )))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::objects::parse;

    #[test]
    fn other_releases_applications_and_subcharts_are_not_renames() {
        let object = |application: &str, release, name| {
            json!({
                "metadata": {"labels": {CLUSTER_LABEL: name}, "annotations": {"argocd.argoproj.io/tracking-id": format!("{application}:x")}},
                "spec": {"template": {"metadata": {"labels": {RELEASE_LABEL: release}}}},
            })
        };
        let (mut rollout, job) = (
            crate::rollout::tests::example(1, &Value::Null),
            parse(object("shop", "", "")),
        );
        rollout.rendering.siblings = vec!["sibling".to_owned()];
        let sets = [
            ("other", "orders", "a"),
            ("shop", "other", "b"),
            ("shop", "orders", "sibling"),
            ("shop", "orders", "old"),
        ];
        let sets =
            sets.map(|(application, release, name)| parse(object(application, release, name)));
        let mut live = Snapshot::default();
        assert_eq!(check(&rollout, &live, &job, &sets[..3]), Ok(None));
        assert!(
            check(&rollout, &live, &job, &sets)
                .unwrap_err()
                .why
                .starts_with("cannot rename old to r")
        );
        live.sets.push(StatefulSet::default());
        assert!(
            check(&rollout, &live, &job, &sets)
                .unwrap()
                .unwrap()
                .contains("servers named old")
        );
    }
}
