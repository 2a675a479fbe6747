//! Moves a release to new volumes, and refuses a move that would lose data or could not finish.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use midships_client_kubernetes::fields::{data_mount, has_condition};
use midships_client_kubernetes::{Apply, Client, Error};
use midships_engine::step::Problem;
use midships_model::desired::Desired;
use midships_model::fields::Bytes;
use midships_model::{rabbitmq, rocketmq};
use midships_operations_guards::objects::Object;
use midships_operations_guards::volumes::Move;
use midships_operations_members::Role;
use serde_json::{Value, json};

use super::actions::Actions;
use super::volume_order::{await_quorum, discard, next, obstacle};
use crate::kubernetes::connection::with_client;
use crate::output::failure::Failure;
use crate::output::log;

const MEASURE_TIMEOUT: Duration = Duration::from_mins(5);
const POLL: Duration = Duration::from_millis(500);
const POLLS: u32 = 40;

/// Runs every check before the apply.
pub fn check(actions: &Actions<'_>, moves: &[Move], probes_class: bool) -> Result<(), Failure> {
    let desired = actions.desired;
    if let Some(one) = moves.iter().find(|one| one.loses_growth) {
        let (field, size) = (format!("{}.storage.size", one.section), one.old.mebibytes);
        return Err(Problem::new(
            &field,
            format!(
                "the PVC of pod {} has grown to {size} MiB, so its replacement would be smaller",
                one.pod
            ),
            format!("set `{field}` to at least {size}Mi, or to the smaller size that you want"),
        )
        .into());
    }
    check_copies(actions, moves)?;
    with_client(&desired.namespace, async |client| {
        for one in moves {
            check_fit(client, desired, one).await?;
        }
        let classes: BTreeSet<_> = moves
            .iter()
            .filter(|one| probes_class && one.new.class != one.old.class)
            .map(|one| (&one.section, one.new.class.as_str(), one.new.mebibytes))
            .collect();
        for (section, class, mebibytes) in classes
            .into_iter()
            .filter(|(_, it, _)| !["", "-"].contains(it))
        {
            check_class(client, desired, section, class, mebibytes).await?;
        }
        Ok(())
    })
}

/// Discards one PVC at a time, and calls `refill` with its pod. A retry finds the remaining ones by their marks.
pub fn replace(
    actions: &Actions<'_>,
    moves: &[Move],
    refill: impl Fn(String) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let desired = actions.desired;
    let mut due: Vec<_> = moves
        .iter()
        .map(|one| (one.pod.clone(), one.uid.clone()))
        .collect();
    loop {
        let pods: Vec<_> = due.iter().map(|(pod, _)| pod.as_str()).collect();
        let groups = actions.observe(&pods)?;
        let Some(volume) = next(&due, &groups).cloned() else {
            return Ok(());
        };
        log::note(&format!(
            "replacing the volume of pod {} ({} left)",
            volume.0,
            due.len()
        ));
        await_quorum(&volume, &groups, |request| actions.preview(request))?;
        for one in moves.iter().filter(|one| one.uid == volume.1) {
            with_client(&desired.namespace, async |client| {
                check_fit(client, desired, one).await
            })?;
        }
        actions.run(&discard(&volume))?;
        due.retain(|other| *other != volume);
        refill(volume.0)?;
    }
}

/// Applies the rule of `rebuild` to each member. A replacement that has begun may have left a member down, so it is not checked again
/// until each member's turn.
fn check_copies(actions: &Actions<'_>, moves: &[Move]) -> Result<(), Failure> {
    let unchecked = || moves.iter().filter(|one| !one.is_marked);
    let pods: Vec<_> = unchecked().map(|one| one.pod.as_str()).collect();
    for group in actions.observe(&pods)? {
        for master in group.members.iter().filter(|it| it.role == Role::Master) {
            actions.compare(&master.pod)?;
        }
    }
    for one in unchecked() {
        let request = discard(&(one.pod.clone(), one.uid.clone()));
        if let Some(problem) = obstacle(actions.preview(&request)?) {
            let way = match actions.desired.chart.as_str() {
                rabbitmq::CHART => "move the messages there with `migration`",
                rocketmq::CHART => "transfer the topics there",
                midships_model::redis_cluster::CHART => "restore a backup there",
                _ => "move the data there with `takeover` or a backup",
            };
            return Err(Problem::new(
                format!("{}.storage.replaceVolumes", one.section),
                format!(
                    "{} cannot get a new volume: {}",
                    problem.object, problem.why
                ),
                format!(
                    "{}. Or install a new release with the new storage, and {way}",
                    problem.remedy
                ),
            )
            .into());
        }
    }
    Ok(())
}

/// The volume size in MiB that a server needs for so much data, and why.
fn needed(desired: &Desired<Value>, used: u64) -> (u64, &'static str) {
    match desired.chart.as_str() {
        rocketmq::CHART => (used * 4 / 3, "a broker deletes messages early above 75%"),
        rabbitmq::CHART => {
            let limit = desired.values["tuning"]["diskFreeLimit"].as_str();
            let limit = limit.and_then(|limit| Bytes(limit.to_owned()).mebibytes());
            (
                used + used / 4 + limit.unwrap_or(0),
                "publishers are blocked at tuning.diskFreeLimit",
            )
        }
        _ => (2 * used, "a rewrite stores the data twice"),
    }
}

/// Refuses a volume for which a pod has too much data. NFS and local volumes can hold more than their nominal size.
async fn check_fit(client: &Client, desired: &Desired<Value>, one: &Move) -> Result<(), Failure> {
    let (field, pod) = (format!("{}.storage.size", one.section), &one.pod);
    let listed = client.listed_pod(pod).await?;
    // The check before the apply has measured it, and an interrupted replacement may have stopped the pod since.
    if one.is_marked
        && !listed
            .as_ref()
            .is_some_and(|pod| has_condition(pod, "Ready"))
    {
        return Ok(());
    }
    let used = measure(client, listed).await.map_err(|why| {
        Problem::new(
            &field,
            format!("the data of pod {pod} cannot be measured: {why}"),
            "get the pod running first; `doctor` shows why it is not",
        )
    })?;
    // A volume that does not shrink needs no more spare room than the old one had.
    let is_tighter = one.new.mebibytes < one.old.mebibytes || used > one.old.mebibytes;
    match needed(desired, used) {
        (size, reason) if is_tighter && size > one.new.mebibytes => Err(Problem::new(
            &field,
            format!(
                "pod {pod} has {used} MiB of data, which does not fit in {} MiB, because {reason}",
                one.new.mebibytes
            ),
            format!("set `{field}` to at least {size}Mi, or reduce the data first"),
        )
        .into()),
        _ => Ok(()),
    }
}

/// The MiB that a pod's files take. `df` would count the whole disk of a shared file system.
async fn measure(client: &Client, pod: Option<Pod>) -> Result<u64, String> {
    let pod = pod.ok_or("it does not exist")?;
    let (container, path) = data_mount(&pod).ok_or("it has no data volume")?;
    let command = ["du", "-sk", path].map(str::to_owned);
    let output = client
        .exec(pod.name(), container, &command, MEASURE_TIMEOUT)
        .await;
    let output = output.map_err(|error| error.to_string())?;
    // `du` fails, with a total, if it may not read lost+found.
    let total = output.stdout.split_whitespace().next();
    let total = total.and_then(|total| total.parse::<u64>().ok());
    total
        .map(|kibibytes| kibibytes.div_ceil(1024))
        .ok_or_else(|| output.complaint().unwrap_or_default())
}

/// A Job may not read a StorageClass, so it asks with a PVC. Its selector matches no volume, and keeps provisioners from creating one.
async fn check_class(
    client: &Client,
    desired: &Desired<Value>,
    section: &str,
    class: &str,
    mebibytes: u64,
) -> Result<(), Failure> {
    let (name, claims) = (format!("{}-probe", desired.full_name), || {
        client.resources::<PersistentVolumeClaim>()
    });
    let unconfirmed = |why: String| {
        Failure::from(Problem::new(
            format!("{section}.storage.className"),
            format!("nothing proves that StorageClass {class} can provide the new volumes: {why}"),
            "retry, after allowing one more PVC of that class and size if a quota denies it; to skip this check, set checkReplacements to false",
        ))
    };
    let probe = json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name},
        "spec": {
            "storageClassName": class, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": format!("{mebibytes}Mi")}},
            "selector": {"matchLabels": {"midships/probe": "none"}}
        }
    });
    claims().delete_by_uid(&name, None).await?;
    let probe = match claims().apply(probe, Apply::Normal).await {
        Err(Error::Refused { message, .. }) => {
            return Err(unconfirmed(format!("a PVC of it was denied: {message}")));
        }
        probe => probe?,
    };
    let mut events = Ok(Vec::new());
    for _ in 0..POLLS {
        events = client.events(probe.uid()).await;
        if events.as_ref().is_ok_and(|events| !events.is_empty()) {
            break;
        }
        tokio::time::sleep(POLL).await;
    }
    claims().delete_by_uid(&name, None).await?;
    let events = events.map_err(|error| unconfirmed(error.to_string()))?;
    if events.is_empty() {
        return Err(unconfirmed(
            "Kubernetes reported no Event for a PVC of it".to_owned(),
        ));
    }
    let missing = format!("{class:?} not found");
    if events
        .iter()
        .flat_map(|event| &event.message)
        .any(|message| message.contains(&missing))
    {
        return Err(Problem::new(
            format!("{section}.storage.className"),
            format!("StorageClass {class} does not exist"),
            "choose one that `kubectl get storageclass` lists; for static PVs of a class without an object, set checkReplacements to false",
        )
        .into());
    }
    Ok(())
}
