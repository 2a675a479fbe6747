//! The pre-upgrade backup to a PVC under Argo CD.
//!
//! The same sync may create the PVC, and a `PreSync` pod that mounted it would never start. The hook Job therefore has no volume, and
//! starts a second Job if the PVC exists.

use std::time::Duration;

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use midships_client_kubernetes::ApplyMode;
use midships_client_kubernetes::job::manual::JobPodState;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_operations_guards::objects::{ObjectMetadataAccess, reference};
use serde_json::{Value, json};

use crate::tasks::job::ReleaseHandle;

/// Returns the spec of a separate Job that mounts the backup PVC and takes the backup. Returns
/// `None` if this hook Job takes the backup itself.
pub(crate) fn spec() -> Option<Value> {
    serde_json::from_str(&std::env::var("MIDSHIPS_BACKUP_JOB").ok()?).ok()
}

/// Returns the text `PVC NAME`, for use in a message, if the PVC `name` does not exist.
pub(crate) fn missing_claim(
    release: &ReleaseHandle,
    name: &str,
) -> Result<Option<String>, Problem> {
    let claims = release.request(async |client| client.list::<PersistentVolumeClaim>("").await)?;
    Ok(claims
        .iter()
        .all(|claim| claim.name() != name)
        .then(|| format!("PVC {name}")))
}

/// Runs the separate Job that mounts the backup PVC and takes the backup, and relays its log.
pub(crate) fn run(
    control: &TaskHandle,
    release: &ReleaseHandle,
    spec: &Value,
) -> Result<String, Problem> {
    let name = format!("{}-pvc-backup", release.full_name);
    release.request(async |client| {
        let jobs = client.resources::<Job>();
        let own = client
            .get::<Job>(&format!("{}-pre-backup", release.full_name))
            .await?;
        let metadata =
            json!({"name": name, "ownerReferences": own.iter().map(reference).collect::<Vec<_>>()});
        jobs.apply(
            json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec}),
            ApplyMode::Normal,
        )
        .await
    })?;
    let failed = |why: &str| {
        Problem::new(
            format!("Job {name}"),
            why,
            "fix the backups, then sync again",
        )
    };
    let (mut relayed, mut waits_for) = (0, String::new());
    loop {
        control.pause(Duration::from_secs(1))?;
        match release.request(async |client| client.job_run(&name).await)? {
            JobPodState::Started { log, exit_code } => {
                for line in log
                    .lines()
                    .skip(relayed)
                    .filter(|line| !line.starts_with(">>>"))
                {
                    control.log(line.split_once(' ').map_or(line, |(_, message)| message));
                }
                relayed = log.lines().count();
                match exit_code {
                    Some(0) => return Ok(format!("Job {name} took the backup")),
                    Some(_) => {
                        let logged = log
                            .lines()
                            .find_map(|line| line.strip_prefix(">>> REASON: "));
                        let reason = logged
                            .map(str::to_owned)
                            .or_else(|| release.out_of_memory(&name));
                        return Err(failed(reason.as_deref().unwrap_or("it crashed")));
                    }
                    None => {}
                }
            }
            JobPodState::Pending(why) if why != waits_for => {
                control.log(&format!("waiting for Job {name}: {why}"));
                waits_for = why;
            }
            JobPodState::Pending(_) => {}
            JobPodState::Lost => return Err(failed("it was deleted, evicted or timed out")),
        }
    }
}
