//! Refuses a new name prefix, which the templates can detect only with `lookup`.

use midships_client_kubernetes::Client;
use midships_client_kubernetes::client::RELEASE_LABEL;
use midships_client_kubernetes::dynamic::Kind;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::step::Problem;
use serde_json::Value;

use super::rollout::Rollout;
use super::snapshot::Snapshot;
use crate::failure::Failure;
use crate::log;
use crate::objects::{annotation, is_terminating, label};

/// Identifies the Application of an object, with either of Argo CD's tracking methods.
fn application(object: &Value) -> &str {
    annotation(object, "argocd.argoproj.io/tracking-id")
        .split_once(':')
        .map_or_else(|| label(object, RELEASE_LABEL), |(name, _)| name)
}

/// The full name of servers of this release that no chart of the new revision has.
fn former_name<'a>(rollout: &Rollout, job: &Value, sets: &'a [Value]) -> Option<&'a str> {
    sets.iter()
        .filter(|set| !is_terminating(set) && application(set) == application(job))
        .filter(|set| label(&set["spec"]["template"], RELEASE_LABEL) == rollout.desired.release)
        .map(|set| label(set, CLUSTER_LABEL))
        .find(|name| {
            !rollout
                .rendering
                .siblings
                .iter()
                .any(|sibling| sibling == name)
        })
}

/// Refuses the first sync under a new name. If both names have servers, a refusal would also block the way back.
pub async fn check(client: &Client, rollout: &Rollout, snapshot: &Snapshot) -> Result<(), Failure> {
    let new = &rollout.desired.full_name;
    let others = format!(
        "app.kubernetes.io/name={},{CLUSTER_LABEL},{CLUSTER_LABEL}!={new}",
        rollout.desired.chart
    );
    let sets = client.objects(Kind::STATEFUL_SET).list(&others).await?;
    let job = client
        .objects(Kind::JOB)
        .get(&rollout.object("before"))
        .await?
        .unwrap_or_default();
    let Some(old) = former_name(rollout, &job, &sets) else {
        return Ok(());
    };
    let delete = format!(
        "`kubectl delete statefulset -n {} -l {CLUSTER_LABEL}={old}`",
        rollout.desired.namespace
    );
    if snapshot.sets.is_empty() {
        return Err(Failure::Refused(Problem::new(
            "nameOverride, fullnameOverride",
            format!("cannot rename {old} to {new}, because the new servers would start empty"),
            format!(
                "restore the previous value or set fullnameOverride to {old}. To start empty, first run {delete}"
            ),
        )));
    }
    log::note(&format!(
        "WARNING: this release also has servers named {old}. If you do not need their data, run {delete}"
    ));
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn other_releases_applications_and_subcharts_are_not_renames() {
        let set = |application: &str, release, name| {
            json!({
                "metadata": {"labels": {CLUSTER_LABEL: name}, "annotations": {"argocd.argoproj.io/tracking-id": format!("{application}:x")}},
                "spec": {"template": {"metadata": {"labels": {RELEASE_LABEL: release}}}},
            })
        };
        let (mut rollout, job) = (Rollout::example(1, &Value::Null), set("shop", "", ""));
        rollout.rendering.siblings = vec!["sibling".to_owned()];
        let sets = [
            set("other", "orders", "a"),
            set("shop", "other", "b"),
            set("shop", "orders", "sibling"),
            set("shop", "orders", "old"),
        ];
        assert_eq!(former_name(&rollout, &job, &sets), Some("old"));
    }
}
