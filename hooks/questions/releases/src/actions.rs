//! Starts the Jobs that a user asks for, with that user's permissions. Each is the release's post-upgrade Job with more arguments.

use std::collections::BTreeSet;

use jiff::Timestamp;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod};
use kube::{Resource, ResourceExt};
use midships_client_kubernetes::dynamic::Kind;
use midships_client_kubernetes::objects::{CLUSTER_LABEL, RESTART_ANNOTATION};
use midships_client_kubernetes::{Client, Store, nodes};
use midships_engine::journal::Journal;
use midships_engine::step::Problem;
use midships_engine::world::Stored;
use midships_model::desired::Desired;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::api::{Api, Place, Refusal, Result};
use crate::details::{
    component_of, desired_of, has_condition, has_current_hook, has_hook_since, maps_of, pods_of,
    says_stopped, standing,
};
use crate::families;

/// The prefix of the journal keys under which switchovers and rebuilds record their plans.
pub const ACTION_JOURNAL: &str = "actions.";
/// The prefix of the names of the operations that perform rolling restarts.
pub const RESTARTS: &str = "restart_";
/// The lease key with the creation time of the last pre-upgrade Job.
pub const UPGRADE_STARTED: &str = "upgradeStartedMilliseconds";
const FLAG: &str = "--action=";
/// The annotation by which `kubectl rollout restart` restarts a Deployment.
const RESTARTED: &str = "kubectl.kubernetes.io/restartedAt";

/// Something that a user can ask for.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Action {
    /// Run the post-upgrade Job again.
    Reconcile,
    /// Restart one pod, or all, in the safe order.
    Restart,
    /// Make a pod the master. Without one, every master hands over to its best replica.
    Switchover,
    /// Spread RabbitMQ's queue leaders across the nodes.
    Rebalance,
    /// Replace a pod's volume, and refill it from its peers.
    Rebuild,
}

/// The refusal of an action while another operation is unfinished, since that may depend on where the masters are. Operations whose
/// names start with `own` do not count.
#[must_use]
pub fn open_plan(journal: &Stored, own: Option<&str>) -> Option<Problem> {
    let journal = match Journal::verify(journal) {
        Ok(journal) => journal,
        Err(error) => {
            return Some(Problem::new(
                "journal",
                error,
                "run `reconcile` first, which says how to repair it",
            ));
        }
    };
    let operation = &journal.open()?.plan.operation;
    let is_harmless =
        operation == "rebalance_leaders" || own.is_some_and(|own| operation.starts_with(own));
    (!is_harmless).then(|| {
        Problem::new(
            format!("operation {operation}"),
            "it is unfinished",
            "wait for its Job, or run `reconcile` first",
        )
    })
}

/// The first pod that serves from a PVC which is being deleted.
#[must_use]
pub fn doomed_pod<'a>(pods: &'a [Pod], claims: &[PersistentVolumeClaim]) -> Option<&'a str> {
    let serving = pods
        .iter()
        .filter(|pod| has_condition(pod, "Ready") && pod.metadata.deletion_timestamp.is_none());
    let is_deleted = |claim: &PersistentVolumeClaim| claim.metadata.deletion_timestamp.is_some();
    serving
        .filter_map(|pod| pod.metadata.name.as_deref())
        .find(|pod| nodes::data_claim(pod, claims).is_some_and(is_deleted))
}

/// The refusal to restart or stop servers while there is a [`doomed_pod`].
#[must_use]
pub fn doomed_volume(pod: &str) -> Problem {
    Problem::new(
        format!("pod {pod}"),
        "its PVC is being deleted, so it loses its data at its next restart, and must not become a master",
        "run `rebuild` for it first",
    )
}

/// Starts an action, and returns the name of its Job.
///
/// # Errors
/// When the action does not fit the release, or the caller may not start it. Refusals that depend on the servers come from the Job.
pub async fn start(
    api: &impl Api,
    place: &Place,
    action: Action,
    pod: Option<&str>,
) -> Result<String> {
    launch(api, place, action, pod.as_slice(), false).await
}

/// Starts one rebuild for several pods. With `accepts_loss`, it may discard data that only they hold.
///
/// # Errors
/// As [`start`].
pub async fn start_rebuild(
    api: &impl Api,
    place: &Place,
    pods: &[&str],
    accepts_loss: bool,
) -> Result<String> {
    launch(api, place, Action::Rebuild, pods, accepts_loss).await
}

async fn launch(
    api: &impl Api,
    place: &Place,
    action: Action,
    names: &[&str],
    accepts_loss: bool,
) -> Result<String> {
    let client = api
        .client(&place.namespace)
        .ok_or_else(|| Refusal::unusable("this connection cannot start Jobs"))?;
    let (maps, mut pods) = futures::try_join!(maps_of(api, place), pods_of(api, place))?;
    let applied = standing(&maps, place)?;
    let release = desired_of(applied)?;
    if says_stopped(applied) {
        return Err(Refusal::conflict(
            "the release is stopped; set `stopped` to false and deploy it first",
        ));
    }
    if action != Action::Reconcile && !has_current_hook(&release) {
        return Err(Refusal::conflict(
            "this action needs the chart and the hook image of version 0.3.0 or later; upgrade the release first",
        ));
    }
    let takes_turns = has_hook_since(&release, 4);
    if (names.len() > 1 || accepts_loss) && !takes_turns {
        return Err(Refusal::conflict(
            "several pods and --accept-data-loss need the chart and the hook image of version 0.4.0 or later; upgrade the release first",
        ));
    }
    pods.retain(|pod| component_of(&pod.metadata).as_deref() != Some("hook"));
    let targets = names
        .iter()
        .map(|name| find(&pods, place, name).map(ResourceExt::name_any))
        .collect::<Result<BTreeSet<_>>>()?;
    require_no_upgrade(&client, place).await?;
    let (mut arguments, mut rules): (Vec<_>, _) = (
        targets.iter().map(|pod| format!("--pod={pod}")).collect(),
        None,
    );
    match (action, targets.first()) {
        (Action::Reconcile | Action::Rebalance, Some(_)) => {
            return Err(Refusal::conflict(
                "pod: this action applies to the whole release; omit it",
            ));
        }
        (Action::Rebuild, None) => {
            return Err(Refusal::conflict(
                "pod: name the pod whose volume is replaced",
            ));
        }
        (Action::Rebalance, _) if release.chart != midships_model::rabbitmq::CHART => {
            return Err(Refusal::conflict(
                "only RabbitMQ has queue leaders to rebalance; use `switchover`",
            ));
        }
        (Action::Reconcile, _) => {
            arguments.extend(has_current_hook(&release).then(|| format!("{FLAG}reconcile")));
        }
        (Action::Restart, _) => {
            check_restart(&client, place, &pods).await?;
            pods.retain(|pod| targets.is_empty() || targets.contains(&pod.name_any()));
            request_restart(&client, &release, &pods).await?;
            arguments = Vec::from_iter(takes_turns.then(|| format!("{FLAG}restart")));
        }
        (Action::Switchover, _) => arguments.push(format!("{FLAG}switchover")),
        (Action::Rebalance, _) => arguments.push(format!("{FLAG}rebalance")),
        (Action::Rebuild, Some(_)) => {
            arguments.extend(claim_arguments(&client, &targets).await?);
            arguments.push(format!("{FLAG}rebuild"));
            arguments.extend(accepts_loss.then(|| "--accept-data-loss".to_owned()));
            let claims: Vec<_> = targets.iter().map(|pod| format!("data-{pod}")).collect();
            rules = Some(json!([
                {"apiGroups": [""], "resources": ["persistentvolumeclaims"], "resourceNames": claims, "verbs": ["delete"]},
                {"apiGroups": [""], "resources": ["pods/eviction"], "resourceNames": targets, "verbs": ["create"]}
            ]));
        }
    }
    if takes_turns {
        arguments.extend(
            failed_upgrade(&client, &release)
                .await
                .map(|started| format!("--failed-upgrade={started}")),
        );
    }
    let cron_job = format!("{}-after", place.full_name);
    let job = client.start_resumable_job(&cron_job, arguments).await?;
    let job = job.ok_or_else(|| {
        Refusal::absent(format!(
            "CronJob {cron_job} does not exist; deploy the release again"
        ))
    })?;
    if let Some(rules) = rules
        && let Err(refusal) = Box::pin(lend(&client, &job, &cron_job, rules)).await
    {
        client.delete_job(&job.name_any()).await?;
        return Err(Refusal {
            detail: format!(
                "a rebuild needs permission to delete the PVC and to create Roles and RoleBindings: {refusal}"
            ),
            ..refusal
        });
    }
    Ok(job.name_any())
}

/// The arguments that name each pod's PVC by UID.
async fn claim_arguments(client: &Client, pods: &BTreeSet<String>) -> Result<Vec<String>> {
    let mut arguments = Vec::new();
    for pod in pods {
        let claim = client
            .get::<PersistentVolumeClaim>(&format!("data-{pod}"))
            .await?;
        let claim = claim.ok_or_else(|| {
            Refusal::conflict(format!("pod {pod} has no PVC to replace; use `restart`"))
        })?;
        arguments.push(format!("--claim={}", claim.uid().unwrap_or_default()));
    }
    Ok(arguments)
}

fn refusal(problem: &Problem) -> Refusal {
    Refusal::conflict(format!(
        "{}: {}; {}",
        problem.object, problem.why, problem.remedy
    ))
}

/// The Job checks this too, but a refused restart must not leave pods marked.
async fn check_restart(client: &Client, place: &Place, pods: &[Pod]) -> Result<()> {
    let claims = client
        .list(&format!("{CLUSTER_LABEL}={}", place.full_name))
        .await
        .unwrap_or_default();
    if let Some(pod) = doomed_pod(pods, &claims) {
        return Err(refusal(&doomed_volume(pod)));
    }
    let journal = Store::new(client.clone(), &place.full_name)
        .read_journal()
        .await
        .unwrap_or_default();
    open_plan(&journal, Some(RESTARTS)).map_or(Ok(()), |problem| Err(refusal(&problem)))
}

/// The Job checks this too. Here it comes before any pod is marked, and also protects releases with an older hook.
async fn require_no_upgrade(client: &Client, place: &Place) -> Result<()> {
    let name = format!("{}-before", place.full_name);
    if client
        .job(&name)
        .await
        .is_ok_and(|job| job.is_some_and(|job| job.is_unfinished))
    {
        return Err(refusal(&upgrade_in_progress(&place.full_name)));
    }
    Ok(())
}

/// The refusal of an action while the pre-upgrade Job runs.
#[must_use]
pub fn upgrade_in_progress(full_name: &str) -> Problem {
    Problem::new(
        format!("Job {full_name}-before"),
        "an upgrade or a rollback is in progress, and actions yield to it",
        "run this command again when it has finished. If it is stuck, delete that Job first",
    )
}

/// The start of the last upgrade, if Helm has given up on it. The Job may not read Helm's records, and would wait for the apply.
async fn failed_upgrade(client: &Client, release: &Desired<Value>) -> Option<u64> {
    // The lease comes first, so that the status is that of the same upgrade or of a later one.
    let lease = client
        .get::<ConfigMap>(&format!("{}-operations", release.full_name))
        .await
        .ok()??;
    let started = lease.data?.get(UPGRADE_STARTED)?.parse().ok()?;
    let (_, status) = client.revisions(&release.release).await.ok()?.pop()?;
    (status == "failed").then_some(started)
}

/// The pod with this name, which may omit the release's prefix.
fn find<'a>(pods: &'a [Pod], place: &Place, name: &str) -> Result<&'a Pod> {
    let names = [name.to_owned(), format!("{}-{name}", place.full_name)];
    pods.iter()
        .find(|pod| names.contains(&pod.name_any()))
        .ok_or_else(|| {
            let known: Vec<_> = pods.iter().take(12).map(ResourceExt::name_any).collect();
            Refusal::absent(format!(
                "pod {name} is not part of this release; its pods include {}",
                known.join(", ")
            ))
        })
}

/// Marks pods as outdated. The mark goes with the pod, so a Job that is retried restarts none twice.
async fn request_restart(client: &Client, release: &Desired<Value>, pods: &[Pod]) -> Result<()> {
    let family = families::of_chart(&release.chart).ok_or_else(|| {
        Refusal::conflict(format!("chart {} has no servers to restart", release.chart))
    })?;
    if let Some(why) = (family.restart_refusal)(&release.chart, &release.values) {
        return Err(Refusal::conflict(why));
    }
    let now = Timestamp::now().to_string();
    let mut rolled = BTreeSet::new();
    for pod in pods {
        let name = pod.name_any();
        let set = name.rsplit_once('-').unwrap_or_default().0;
        // Kubernetes itself restarts the pods of Deployments and the RocketMQ controllers, one at a time.
        let workload = match pod.labels().get("pod-template-hash") {
            Some(hash) => Some((
                Kind::DEPLOYMENT,
                set.trim_end_matches(hash.as_str()).trim_end_matches('-'),
            )),
            None => (component_of(&pod.metadata).as_deref() == Some("controller"))
                .then_some((Kind::STATEFUL_SET, set)),
        };
        match workload {
            Some(_) if pods.len() == 1 => return Err(Refusal::conflict(format!("pod {name} needs no ordering; restart it with `kubectl delete pod`"))),
            Some((kind, workload)) if rolled.insert(workload.to_owned()) => {
                client.objects(kind).patch(workload, json!({"spec": {"template": {"metadata": {"annotations": {RESTARTED: now}}}}})).await?;
            }
            Some(_) => {}
            None => client.objects(Kind::POD).patch(&name, json!({"metadata": {"uid": pod.uid(), "annotations": {RESTART_ANNOTATION: now}}})).await?,
        }
    }
    Ok(())
}

/// Gives the Job's account more rules for as long as the Job exists. Kubernetes allows only rules that the caller has.
async fn lend(client: &Client, job: &Job, account: &str, rules: Value) -> Result<()> {
    let (name, group) = (job.name_any(), "rbac.authorization.k8s.io");
    let (version, metadata) = (
        format!("{group}/v1"),
        json!({"name": name, "ownerReferences": [job.owner_ref(&())]}),
    );
    let role = json!({"apiVersion": version, "kind": "Role", "metadata": metadata, "rules": rules});
    client.objects(Kind::ROLE).apply(&role, false).await?;
    let binding = json!({
        "apiVersion": version, "kind": "RoleBinding", "metadata": metadata,
        "roleRef": {"apiGroup": group, "kind": "Role", "name": name},
        "subjects": [{"kind": "ServiceAccount", "name": account, "namespace": client.namespace()}]
    });
    client
        .objects(Kind::ROLE_BINDING)
        .apply(&binding, false)
        .await?;
    Ok(())
}
