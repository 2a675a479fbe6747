//! Moves a release to new volumes, and refuses a move that would lose data or could not finish.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use midships_client_kubernetes::fields::{data_mount, has_condition};
use midships_client_kubernetes::{ApplyMode, Error, pod_program};
use midships_engine::step::Problem;
use midships_operations_guards::GuardStage;
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_operations_guards::volumes::{VolumeReplacement, moves, new_templates};
use midships_operations_members::ReplicationRole;
use serde_json::json;

use super::members::SwitchoverAndRebuildRunner;
use super::volume_order::{await_quorum, discard, next, obstacle};
use super::{guards, rebuild};
use crate::families;
use crate::output::failure::Failure;
use crate::run::environment::{Environment, Kubernetes};
use crate::run::installation::InstalledRelease;
use crate::run::job::JobRun;

const POLL: Duration = Duration::from_millis(500);
const POLLS: u32 = 40;

/// Returns the PVCs that the revision replaces. Refuses a revision that changes a StorageClass
/// without `replaceVolumes`.
fn due(
    InstalledRelease { rollout, live, .. }: &InstalledRelease,
) -> Result<Vec<VolumeReplacement>, Problem> {
    new_templates(rollout, live)?;
    Ok(moves(rollout, live))
}

/// Before the apply, checks that every volume can be replaced without losing data.
pub(crate) fn check(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let moves = due(it)?;
    if moves.is_empty() {
        return Ok(());
    }
    let members = SwitchoverAndRebuildRunner::of(run)?;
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
    check_copies(&members, &moves, run.file.chart())?;
    for one in &moves {
        check_fit(run, one)?;
    }
    let probes_class = run.file.rendering.pods.is_some();
    let classes: BTreeSet<_> = moves
        .iter()
        .filter(|one| probes_class && one.new.class != one.old.class)
        .map(|one| (&one.section, one.new.class.as_str(), one.new.mebibytes))
        .collect();
    for (section, class, mebibytes) in classes
        .into_iter()
        .filter(|(_, it, _)| !["", "-"].contains(it))
    {
        check_class(
            run.env,
            &it.rollout.object("probe"),
            section,
            class,
            mebibytes,
        )?;
    }
    Ok(())
}

/// Discards and refills one PVC at a time, and never accepts a loss. The PVCs to replace are marked
/// in Kubernetes, so a retry finds the remaining ones.
pub(crate) fn replace(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let moves = due(it)?;
    if moves.is_empty() {
        return Ok(());
    }
    let members = SwitchoverAndRebuildRunner::of(run)?;
    let mut due: Vec<_> = moves
        .iter()
        .map(|one| (one.pod.clone(), one.uid.clone()))
        .collect();
    loop {
        let pods: Vec<_> = due.iter().map(|(pod, _)| pod.as_str()).collect();
        let groups = members.observe(&pods)?;
        let Some(volume) = next(&due, &groups).cloned() else {
            return Ok(());
        };
        run.env.log(&format!(
            "replacing the volume of pod {} ({} left)",
            volume.0,
            due.len()
        ));
        await_quorum(run.env, &volume, &groups, |request| {
            members.preview(request)
        })?;
        for one in moves.iter().filter(|one| one.uid == volume.1) {
            check_fit(run, one)?;
        }
        members.run(&discard(&volume))?;
        due.retain(|other| *other != volume);
        rebuild::refill(run, &[volume.0])?;
        guards::run(run, it, GuardStage::Label)?;
        run.require_lease()?;
    }
}

/// Checks that other members hold each member's data, as `rebuild` does. Volumes whose replacement
/// has begun are checked only when their turn comes, because a member may be down.
fn check_copies(
    members: &SwitchoverAndRebuildRunner<'_, impl Environment>,
    moves: &[VolumeReplacement],
    chart: &str,
) -> Result<(), Failure> {
    let unchecked = || moves.iter().filter(|one| !one.is_marked);
    let pods: Vec<_> = unchecked().map(|one| one.pod.as_str()).collect();
    for group in members.observe(&pods)? {
        for master in group
            .members
            .iter()
            .filter(|it| it.role == ReplicationRole::Master)
        {
            members.compare(&master.pod)?;
        }
    }
    for one in unchecked() {
        let request = discard(&(one.pod.clone(), one.uid.clone()));
        if let Some(problem) = obstacle(members.preview(&request)?) {
            let way = families::chart(chart).map_or("", |chart| chart.migration);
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

/// Refuses a volume for which a pod has too much data. NFS and local volumes can hold more than their nominal size.
fn check_fit(run: &JobRun<'_, impl Environment>, one: &VolumeReplacement) -> Result<(), Failure> {
    let (field, pod) = (format!("{}.storage.size", one.section), &one.pod);
    // Find the pod by its label, because the Job's Role allows `list` on pods, but not `get`.
    let selector = format!("statefulset.kubernetes.io/pod-name={pod}");
    let listed = run.env.list::<Pod>(&selector)?.pop();
    // Skip a pod that is down while its PVC is being replaced. An interrupted replacement may have
    // stopped it, and the pre-upgrade check has already measured its data.
    if one.is_marked
        && !listed
            .as_ref()
            .is_some_and(|pod| has_condition(pod, "Ready"))
    {
        return Ok(());
    }
    let used = measure(run.env, listed).map_err(|why| {
        Problem::new(
            &field,
            format!("the data of pod {pod} cannot be measured: {why}"),
            "get the pod running first; `doctor` shows why it is not",
        )
    })?;
    // Require spare room only if the new volume is smaller than the old one, or the data exceeds
    // the old volume's nominal size.
    let is_tighter = one.new.mebibytes < one.old.mebibytes || used > one.old.mebibytes;
    match run.release.volume_for(used) {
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
fn measure(env: &impl Kubernetes, pod: Option<Pod>) -> Result<u64, String> {
    let pod = pod.ok_or("it does not exist")?;
    let (container, path) = data_mount(&pod).ok_or("it has no data volume")?;
    let command = pod_program::inspection(&pod, &["size"], &["du", "-sk", path]);
    let output = env.exec(pod.name(), container, &command);
    let output = output.map_err(|error| error.to_string())?;
    // Ignore the exit code. `du` fails if it may not read `lost+found`, but still prints a total.
    let total = output.stdout.split_whitespace().next();
    let total = total.and_then(|total| total.parse::<u64>().ok());
    total
        .map(|kibibytes| kibibytes.div_ceil(1024))
        .ok_or_else(|| output.complaint().unwrap_or_default())
}

/// Checks that a StorageClass exists by creating a probe PVC, because a Job may not read the class.
/// The PVC's selector matches no volume, and keeps provisioners from creating one.
fn check_class(
    env: &impl Environment,
    name: &str,
    section: &str,
    class: &str,
    mebibytes: u64,
) -> Result<(), Failure> {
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
    env.delete::<PersistentVolumeClaim>(name)?;
    let probe = match env.apply::<PersistentVolumeClaim>(probe, ApplyMode::Normal) {
        Err(Error::Refused { message, .. }) => {
            return Err(unconfirmed(format!("a PVC of it was denied: {message}")));
        }
        probe => probe?,
    };
    let mut events = Ok(Vec::new());
    for _ in 0..POLLS {
        events = env.events(probe.uid());
        if events.as_ref().is_ok_and(|events| !events.is_empty()) {
            break;
        }
        env.pause(POLL);
    }
    env.delete::<PersistentVolumeClaim>(name)?;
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
