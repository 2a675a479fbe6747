//! Refuses an upgrade that changes the name prefix or the chart, because the new servers would
//! start empty. The templates can detect this only with `lookup`, which Argo CD does not support.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use midships_client_kubernetes::client::RELEASE_LABEL;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::step::Problem;

use crate::objects::{ObjectMetadataAccess, template};
use crate::rollout::HelmRollout;
use crate::snapshot::ReleaseObjectSnapshot;

/// Returns the name of an object's Argo CD Application, with either annotation or label tracking.
fn application(object: &dyn ObjectMetadataAccess) -> &str {
    object
        .annotation("argocd.argoproj.io/tracking-id")
        .split_once(':')
        .map_or_else(|| object.label(RELEASE_LABEL), |(name, _)| name)
}

/// The label selector of the StatefulSets that do not have this chart's name prefix.
#[must_use]
pub fn selector(rollout: &HelmRollout) -> String {
    format!("{CLUSTER_LABEL}!={}", rollout.desired.full_name)
}

/// Whether the first sync of this chart would replace `set`, a StatefulSet of the same Argo CD
/// Application.
fn is_replaced(rollout: &HelmRollout, set: &StatefulSet) -> bool {
    let name = set.label(CLUSTER_LABEL);
    if set.annotation("midships/shared") == "true" {
        return false;
    }
    if !name.is_empty() {
        return !rollout
            .rendering
            .siblings
            .iter()
            .any(|sibling| sibling == name);
    }
    // A subchart cannot see its sibling charts, which may share its Argo CD Application. Assume
    // that it replaces only StatefulSets of a chart with the same name or product.
    let has_name = |subchart: &str| {
        ["helm.sh/chart", "chart"].into_iter().any(|key| {
            let version = set.label(key).strip_prefix(&format!("{subchart}-"));
            version.is_some_and(|version| {
                version
                    .trim_start_matches('v')
                    .starts_with(char::is_numeric)
            }) || set
                .label(key)
                .replace("valkey", "redis")
                .starts_with(family(rollout))
        })
    };
    set.metadata.owner_references.is_none()
        && !application(set).is_empty()
        && rollout
            .rendering
            .subchart
            .as_deref()
            .is_some_and(|subchart| subchart.is_empty() || has_name(subchart))
}

fn family(rollout: &HelmRollout) -> &str {
    let chart = &rollout.desired.chart;
    chart.split('-').next().unwrap_or(chart)
}

fn chart_change(rollout: &HelmRollout, old: &str, otherwise: &str) -> Problem {
    let chart = &rollout.desired.chart;
    let family = family(rollout);
    Problem::new(
        "chart",
        format!("cannot change {old} to {chart}, because the new servers would start empty"),
        format!(
            "restore the previous chart, install this one as another Application and release, and migrate the data to it \
             (docs/{family}/migrate.md). {otherwise}"
        ),
    )
}

/// Checks whether this revision would replace one of `others`, the StatefulSets that match
/// [`selector`]. `job` is the pre-upgrade Job. If both the old and the new name have servers,
/// returns only a warning, because failing the check would also block reverting the rename.
///
/// # Errors
/// When this is the first sync under a new name, or of another chart.
pub fn check(
    rollout: &HelmRollout,
    live: &ReleaseObjectSnapshot,
    job: &Job,
    others: &[StatefulSet],
) -> Result<Option<String>, Problem> {
    let chart = rollout.desired.chart.as_str();
    let has_chart = |set: &StatefulSet| set.label("app.kubernetes.io/name") == chart;
    let applied = rollout
        .applied
        .as_ref()
        .and_then(|applied| applied.desired.as_ref());
    if let Some(applied) = applied.filter(|applied| applied.chart != chart)
        && !live.sets.iter().any(has_chart)
    {
        return Err(chart_change(
            rollout,
            &format!("{} from the chart {}", applied.full_name, applied.chart),
            "To start empty, delete the Application first",
        ));
    }
    let (renamed, changed): (Vec<_>, Vec<_>) = others
        .iter()
        .filter(|set| !set.is_terminating() && application(*set) == application(job))
        .filter(|set| is_replaced(rollout, set))
        .partition(|set| has_chart(set) && !set.label(CLUSTER_LABEL).is_empty());
    if let Some(set) = changed
        .first()
        .filter(|_| live.sets.is_empty() && applied.is_none())
    {
        return Err(chart_change(
            rollout,
            &format!("StatefulSet {} from another chart", set.name()),
            "To start empty, delete the StatefulSet first. If it stays in the Application, annotate it with midships/shared=true",
        ));
    }
    let Some(old) = renamed
        .iter()
        .find(|set| template(set).label(RELEASE_LABEL) == rollout.desired.release)
        .map(|set| set.label(CLUSTER_LABEL))
    else {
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
    fn another_chart_is_refused_unless_its_stateful_set_stays() {
        let mut rollout = crate::rollout::tests::example(1, &Value::Null);
        rollout.applied = None;
        rollout.rendering.siblings = vec!["sibling".to_owned()];
        let job = parse(json!({"metadata": {"labels": {RELEASE_LABEL: "shop"}}}));
        for (subchart, mut metadata, is_refused) in [
            ("", json!({}), true),
            (
                "",
                json!({"annotations": {"midships/shared": "true"}}),
                false,
            ),
            (
                "",
                json!({"annotations": {"argocd.argoproj.io/tracking-id": "other:x"}}),
                false,
            ),
            ("cache", json!({}), false),
            (
                "cache",
                json!({"labels": {"helm.sh/chart": "cache-19.0.1"}}),
                true,
            ),
            (
                "cache",
                json!({"labels": {"helm.sh/chart": "cache-ha-4.0.0"}}),
                false,
            ),
            ("cache", json!({"labels": {CLUSTER_LABEL: "removed"}}), true),
            (
                "cache",
                json!({"labels": {CLUSTER_LABEL: "sibling"}}),
                false,
            ),
        ] {
            rollout.rendering.subchart = Some(subchart.to_owned());
            metadata["labels"][RELEASE_LABEL] = json!("shop");
            let set = parse(json!({"metadata": metadata}));
            let refusal = check(&rollout, &ReleaseObjectSnapshot::default(), &job, &[set]).err();
            assert_eq!(
                refusal.map(|problem| problem.remedy.contains("migrate.md")),
                is_refused.then_some(true),
                "{subchart} {metadata}"
            );
        }
        let mut applied = rollout.desired.clone();
        applied.chart = "rabbitmq".to_owned();
        rollout.applied.get_or_insert_default().desired = Some(applied);
        let refusal = check(&rollout, &ReleaseObjectSnapshot::default(), &job, &[]).unwrap_err();
        assert!(refusal.why.contains("from the chart rabbitmq"));
    }

    #[test]
    fn other_releases_applications_and_subcharts_are_not_renames() {
        let chart = crate::rollout::tests::example(1, &Value::Null)
            .desired
            .chart;
        let object = |application: &str, release, name| {
            json!({
                "metadata": {"labels": {CLUSTER_LABEL: name, "app.kubernetes.io/name": chart}, "annotations": {"argocd.argoproj.io/tracking-id": format!("{application}:x")}},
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
        let mut live = ReleaseObjectSnapshot::default();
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
