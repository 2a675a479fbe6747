//! Validates a requested action, and creates the Job that performs it.

use std::collections::BTreeSet;

use futures::future::BoxFuture;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod};
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use kube::{Resource, ResourceExt};
use midships_client_kubernetes::caller::Result;
use midships_client_kubernetes::fields::component_of;
use midships_client_kubernetes::{Api, ApplyMode, Client, ReleaseRef, UserFacingError};
use midships_model::charts;
use midships_model::desired::DesiredRelease;
use midships_model::input::HookInput;
use midships_risks::deleted_files;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::checks::{UPGRADE_STARTED, conflict, upgrade_in_progress};
use crate::restart;

const FLAG: &str = "--action=";
const RBAC: &str = "rbac.authorization.k8s.io";

/// Something that a user can ask for.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq)]
#[serde(rename_all = "lowercase")]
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
    /// Register RocketMQ brokers with controllers that have lost their volumes. The console does not offer it.
    #[serde(skip)]
    RecoverControllers,
}

/// Starts an action, and returns the name of its Job. With `accepts_loss`, a rebuild may discard
/// data that only its pods hold, and a reconcile acknowledges the data that was lost when the
/// release was stopped.
///
/// Fails if the action does not apply to the release, or the caller lacks permission. Checks that
/// depend on the servers' state run later, in the Job.
pub fn start<'a>(
    api: &'a dyn Api,
    place: &'a ReleaseRef,
    action: Action,
    pods: &'a [&str],
    accepts_loss: bool,
) -> BoxFuture<'a, Result<String>> {
    Box::pin(launch(api, place, action, pods, accepts_loss))
}

async fn launch(
    api: &dyn Api,
    place: &ReleaseRef,
    action: Action,
    names: &[&str],
    accepts_loss: bool,
) -> Result<String> {
    let client = client(api, place)?;
    let (applied, mut pods) = futures::try_join!(place.applied(api), place.objects::<Pod>(api))?;
    check_release(&applied)?;
    let release = applied.desired;
    pods.retain(|pod| component_of(&pod.metadata).as_deref() != Some("hook"));
    let targets = names
        .iter()
        .map(|name| find_pod(&pods, place, name).map(ResourceExt::name_any))
        .collect::<Result<BTreeSet<_>>>()?;
    require_no_upgrade(&client, place).await?;
    let product = charts::product(&release.chart);
    if matches!(action, Action::Reconcile | Action::Restart)
        && product.is_some_and(|product| product.is_in_memory)
    {
        deleted_files::save_redis(&client, &pods).await?;
    }
    let (mut arguments, mut rules): (Vec<_>, _) = (
        targets.iter().map(|pod| format!("--pod={pod}")).collect(),
        None,
    );
    match (action, targets.first()) {
        (Action::Reconcile | Action::Rebalance | Action::RecoverControllers, Some(_)) => {
            return Err(UserFacingError::conflict(
                "pod: this action applies to the whole release; omit it",
            ));
        }
        (Action::Rebuild, None) => {
            return Err(UserFacingError::conflict(
                "pod: name the pod whose volume is replaced",
            ));
        }
        (Action::Rebalance, _) if !product.is_some_and(|product| product.has_queue_leaders) => {
            return Err(UserFacingError::conflict(
                "only RabbitMQ has queue leaders to rebalance; use `switchover`",
            ));
        }
        (Action::Reconcile, _) => arguments.push(format!("{FLAG}reconcile")),
        (Action::Restart, _) => {
            restart::check(&client, place, &pods).await?;
            let is_target = |pod: &str| targets.is_empty() || targets.contains(pod);
            pods.retain(|pod| is_target(&pod.name_any()));
            restart::check_admission(api, place, &is_target).await?;
            restart::request(&client, &release, &pods).await?;
            arguments = vec![format!("{FLAG}restart")];
        }
        (Action::Switchover, _) => arguments.push(format!("{FLAG}switchover")),
        (Action::Rebalance, _) => arguments.push(format!("{FLAG}rebalance")),
        (Action::Rebuild, Some(_)) => {
            arguments.extend(claim_arguments(&client, &targets).await?);
            arguments.push(format!("{FLAG}rebuild"));
            let probe = format!("{}-probe", place.full_name);
            let probe = release.checks_admission().then_some(probe);
            rules = Some(rebuild_rules(&targets, probe));
        }
        (Action::RecoverControllers, None) => {
            arguments.push(format!("{FLAG}recover-controllers"));
            rules = Some(recovery_rules(&release, &pods)?);
        }
    }
    let can_lose = rules.is_some() || action == Action::Reconcile;
    arguments.extend((accepts_loss && can_lose).then(|| "--accept-data-loss".to_owned()));
    let failed = failed_upgrade(&client, &release).await;
    arguments.extend(failed.map(|started| format!("--failed-upgrade={started}")));
    match rules {
        None => Ok(create_job(&client, place, arguments).await?.name_any()),
        Some(rules) => create_job_with(&client, place, arguments, rules).await,
    }
}

/// Creates a Job, and grants its ServiceAccount additional RBAC rules for as long as the Job
/// exists.
async fn create_job_with(
    client: &Client,
    place: &ReleaseRef,
    arguments: Vec<String>,
    (need, rules): ExtraRbacRules,
) -> Result<String> {
    let explain = |refusal: UserFacingError| UserFacingError {
        detail: format!("{need} and to create Roles and RoleBindings: {refusal}"),
        ..refusal
    };
    // Check first that the Role can be created. The Job starts before its Role exists, and could
    // run its first steps without it.
    let account = format!("{}-after", place.full_name);
    let rules = grantable_rules(client, &account, rules)
        .await
        .map_err(explain)?;
    let job = create_job(client, place, arguments).await?;
    let metadata = json!({"name": job.name_any(), "ownerReferences": [job.owner_ref(&())]});
    if let Err(refusal) = grant_rules(client, &metadata, &account, &rules).await {
        client.delete_job(&job.name_any()).await?;
        return Err(explain(refusal));
    }
    Ok(job.name_any())
}

/// The RBAC rules that an action's Job needs beyond those of the release, preceded by the start of
/// the error message for a caller who cannot grant them.
type ExtraRbacRules = (&'static str, Value);

fn rebuild_rules(pods: &BTreeSet<String>, probe: Option<String>) -> ExtraRbacRules {
    let claims: Vec<_> = pods.iter().map(|pod| format!("data-{pod}")).collect();
    let needed = [
        json!({"apiGroups": [""], "resources": ["persistentvolumeclaims"], "resourceNames": claims, "verbs": ["delete", "patch"]}),
        json!({"apiGroups": [""], "resources": ["pods/eviction"], "resourceNames": pods, "verbs": ["create"]}),
    ];
    let dry_run = probe.map(|name| {
        json!({"apiGroups": [""], "resources": ["persistentvolumeclaims"], "resourceNames": [name], "verbs": ["create", "patch"]})
    });
    let rules = needed.into_iter().chain(dry_run).collect();
    ("a rebuild needs permission to delete the PVC", rules)
}

fn recovery_rules(release: &DesiredRelease<Value>, pods: &[Pod]) -> Result<ExtraRbacRules> {
    if !release.view().controllers().enabled() {
        return Err(UserFacingError::conflict(
            "this release has no RocketMQ controllers; use `reconcile` to repair it",
        ));
    }
    let brokers = pods
        .iter()
        .filter(|pod| component_of(&pod.metadata).as_deref() == Some("broker"));
    let names: Vec<_> = brokers.map(ResourceExt::name_any).collect();
    // Refuse if there is no broker pod, because an RBAC rule with empty `resourceNames` would cover
    // every pod of the namespace.
    if names.is_empty() {
        return Err(UserFacingError::conflict(
            "no broker pod exists; start the brokers first",
        ));
    }
    let rules = json!([{"apiGroups": [""], "resources": ["pods/exec"], "resourceNames": names, "verbs": ["get", "create"]}]);
    Ok((
        "the recovery needs permission to exec into the brokers",
        rules,
    ))
}

/// Starts a Job that runs a journaled task, such as a resend of dead letters, and returns the Job's
/// name. `request` is the task's input. It appears in the Job's arguments, so it must not be
/// secret.
pub fn start_task<'a>(
    api: &'a dyn Api,
    place: &'a ReleaseRef,
    request: &'a Value,
) -> BoxFuture<'a, Result<String>> {
    Box::pin(async move {
        let client = client(api, place)?;
        check_release(&place.applied(api).await?)?;
        // Escape `$` in the JSON, because Kubernetes expands `$(NAME)` and `$$` in container
        // arguments, and a queue's name can contain both.
        let request = request.to_string().replace('$', r"\u0024");
        let arguments = vec![format!("{FLAG}task"), format!("--request={request}")];
        Ok(create_job(&client, place, arguments).await?.name_any())
    })
}

fn client(api: &dyn Api, place: &ReleaseRef) -> Result<Client> {
    api.client(&place.namespace)
        .ok_or_else(|| UserFacingError::unusable("this connection cannot start Jobs"))
}

async fn create_job(client: &Client, place: &ReleaseRef, arguments: Vec<String>) -> Result<Job> {
    let cron_job = format!("{}-after", place.full_name);
    let job = client.start_resumable_job(&cron_job, arguments).await?;
    job.ok_or_else(|| {
        UserFacingError::absent(format!(
            "CronJob {cron_job} does not exist; deploy the release again"
        ))
    })
}

/// Refuses a stopped release, and one whose hook is too old.
fn check_release(applied: &HookInput) -> Result<()> {
    let refusal = if applied.desired.is_stopped() {
        "the release is stopped; set `stopped` to false and deploy it first"
    } else if !applied.desired.is_supported() {
        midships_model::input::UNSUPPORTED
    } else {
        return Ok(());
    };
    Err(UserFacingError::conflict(refusal))
}

/// Returns the `--claim` arguments that identify each pod's PVC by UID.
async fn claim_arguments(client: &Client, pods: &BTreeSet<String>) -> Result<Vec<String>> {
    let mut arguments = Vec::new();
    for pod in pods {
        let claim = client
            .get::<PersistentVolumeClaim>(&format!("data-{pod}"))
            .await?;
        let claim = claim.ok_or_else(|| {
            UserFacingError::conflict(format!("pod {pod} has no PVC to replace; use `restart`"))
        })?;
        arguments.push(format!("--claim={}", claim.uid().unwrap_or_default()));
    }
    Ok(arguments)
}

/// Refuses an action while the pre-upgrade Job runs. The action's Job checks this too. This earlier
/// check runs before any pod is annotated for a restart.
async fn require_no_upgrade(client: &Client, place: &ReleaseRef) -> Result<()> {
    let name = format!("{}-before", place.full_name);
    if client
        .job(&name)
        .await
        .is_ok_and(|job| job.is_some_and(|job| job.is_unfinished))
    {
        return Err(conflict(&upgrade_in_progress(&place.full_name)));
    }
    Ok(())
}

/// Returns the start time of the last upgrade, if Helm has already ended it. The Job may not read
/// Helm's release records, so it would otherwise wait for manifests that are never applied.
async fn failed_upgrade(client: &Client, release: &DesiredRelease<Value>) -> Option<u64> {
    // Read the lease first, so that Helm's status belongs to the same upgrade or a later one.
    let lease = client
        .get::<ConfigMap>(&format!("{}-operations", release.full_name))
        .await
        .ok()??;
    let started = lease.data?.get(UPGRADE_STARTED)?.parse().ok()?;
    let newest = client.newest_revision(&release.release).await.ok()??;
    ends_upgrade(&newest.status, newest.created(), started).then_some(started)
}

/// Whether Helm's newest revision shows that the upgrade has ended. A `deployed` revision from
/// before `started` does not count, because the release may have moved to another deployment tool
/// since.
fn ends_upgrade(status: &str, created: Option<u64>, started: u64) -> bool {
    status == "failed" || (status == "deployed" && created >= Some(started))
}

/// Finds a pod by its name, with or without the release's prefix.
fn find_pod<'a>(pods: &'a [Pod], place: &ReleaseRef, name: &str) -> Result<&'a Pod> {
    let names = [name.to_owned(), place.pod_name(name)];
    pods.iter()
        .find(|pod| names.contains(&pod.name_any()))
        .ok_or_else(|| {
            let known: Vec<_> = pods.iter().take(12).map(ResourceExt::name_any).collect();
            UserFacingError::absent(format!(
                "pod {name} is not part of this release; its pods include {}",
                known.join(", ")
            ))
        })
}

fn role(metadata: &Value, rules: &Value) -> Value {
    json!({"apiVersion": format!("{RBAC}/v1"), "kind": "Role", "metadata": metadata, "rules": rules})
}

fn binding(metadata: &Value, account: &str, namespace: &str) -> Value {
    json!({
        "apiVersion": format!("{RBAC}/v1"), "kind": "RoleBinding", "metadata": metadata,
        "roleRef": {"apiGroup": RBAC, "kind": "Role", "name": metadata["name"]},
        "subjects": [{"kind": "ServiceAccount", "name": account, "namespace": namespace}]
    })
}

/// Returns the RBAC `rules` of a rebuild's Job, followed by smaller sets for a caller who cannot
/// grant them all. The first smaller set omits the third rule, which only allows a dry run of the
/// new PVC. The second also omits `patch`, which only allows expanding the new PVC to the size of
/// an expanded old one.
fn fallback_rule_sets(rules: Value) -> Vec<Value> {
    let mut without_dry_run = rules.clone();
    if let Some(rules) = without_dry_run.as_array_mut() {
        rules.truncate(2);
    }
    let mut least = without_dry_run.clone();
    if let Some(verbs) = least[0]["verbs"].as_array_mut() {
        verbs.retain(|verb| verb != "patch");
    }
    let mut all = vec![rules, without_dry_run, least];
    all.dedup();
    all
}

/// Uses dry runs to find the largest set of `rules` that the caller may grant to the Job.
/// Kubernetes lets callers grant only permissions that they hold.
async fn grantable_rules(client: &Client, account: &str, rules: Value) -> Result<Value> {
    let metadata = json!({"name": format!("{account}-dry-run")});
    let mut granted = Ok(Value::Null);
    for rules in fallback_rule_sets(rules) {
        let api = client.resources::<Role>().cast::<Value>();
        granted = api
            .apply(role(&metadata, &rules), ApplyMode::DryRun)
            .await
            .map(|_| rules);
        if granted.is_ok() {
            break;
        }
    }
    let (rules, bindings) = (granted?, client.resources::<RoleBinding>().cast::<Value>());
    match bindings
        .apply(
            binding(&metadata, account, client.namespace()),
            ApplyMode::DryRun,
        )
        .await
    {
        // If the caller may create RoleBindings, the dry run fails only because the Role does not
        // exist.
        Ok(_) | Err(midships_client_kubernetes::Error::Refused { code: 404, .. }) => Ok(rules),
        Err(error) => Err(error.into()),
    }
}

/// Grants `rules` to the Job's ServiceAccount, with a Role and a RoleBinding that are deleted with
/// the owner in `metadata`.
async fn grant_rules(
    client: &Client,
    metadata: &Value,
    account: &str,
    rules: &Value,
) -> Result<()> {
    let api = client.resources::<Role>().cast::<Value>();
    api.apply(role(metadata, rules), ApplyMode::Normal).await?;
    let bindings = client.resources::<RoleBinding>().cast::<Value>();
    bindings
        .apply(
            binding(metadata, account, client.namespace()),
            ApplyMode::Normal,
        )
        .await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_revision_without_hooks_ends_an_upgrade() {
        for (status, created, has_ended) in [
            ("failed", 4, true),
            ("deployed", 6, true),
            ("deployed", 4, false),
            ("pending-rollback", 6, false),
        ] {
            assert_eq!(
                ends_upgrade(status, Some(created), 5),
                has_ended,
                "{status} {created}"
            );
        }
    }
}
