//! Backs up a release before a restore overwrites it.
//!
//! Only the target's own backup Job has the Secrets, the PVC and the ServiceAccount of its destination, so this starts one.

use std::time::{Duration, Instant};

use midships_client_kubernetes::job::manual::JobPodState;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_model::backup::Backup;
use midships_model::backup::location::StoreType;
use midships_model::job_result::JobResult;

use crate::output::context::job_name;
use crate::tasks::job::ReleaseHandle;

const START_TIMEOUT: Duration = Duration::from_mins(3);

/// Backs up the target, and returns instructions for undoing the restore. Returns `None` if the
/// target has no backup destination. `keys` are the key patterns of a `backup restore` command, or
/// `None` if the `redis-restore` chart runs the restore.
pub(crate) fn back_up(
    control: &TaskHandle,
    target: &ReleaseHandle,
    keys: Option<&[String]>,
) -> Result<Option<String>, Problem> {
    let backup = target
        .applied()?
        .map(|settings| settings.backup())
        .transpose()?
        .unwrap_or_default()
        .common;
    if !backup.enabled {
        control.log(
            "WARNING: the target has no backup destination, so the overwrite cannot be undone",
        );
        return Ok(None);
    }
    control.begin("backing up the target before the overwrite", 0);
    let id = run_job(control, target).map_err(|mut problem| {
        problem.remedy += "; to overwrite without a backup, ";
        problem.remedy += keys.map_or("set backupFirst=false", |_| "add --skip-backup");
        problem
    })?;
    let advice = match keys {
        None => advice(target, &backup, &id),
        Some([]) => {
            format!("to undo, run `backup restore` with --backup {id} --overwrite everything")
        }
        Some(_) => format!(
            "to undo, run `backup restore` with --backup {id} --overwrite matching-keys and the same --keys"
        ),
    };
    control.log(&advice);
    Ok(Some(advice))
}

fn advice(target: &ReleaseHandle, backup: &Backup, id: &str) -> String {
    let location = &backup.destination;
    let source = match location.kind {
        StoreType::Pvc => format!("PVC {}", location.claim_name),
        StoreType::S3 => format!("bucket {}", location.s3.bucket),
    };
    format!(
        "to undo, install redis-restore with target={},backup={id},overwrite=Everything and the target's backup.destination ({source}) as source",
        target.full_name
    )
}

/// Runs the target's backup Job, and returns the ID of the new backup.
fn run_job(control: &TaskHandle, target: &ReleaseHandle) -> Result<String, Problem> {
    let (cron_job, own) = (
        format!("{}-backup", target.full_name),
        job_name().unwrap_or_default(),
    );
    control.permit()?;
    let started = target.request(async |client| {
        client
            .start_job_beside(&cron_job, &own, "--before-restore")
            .await
    })?;
    let job = started.ok_or_else(|| {
        Problem::new(
            format!("CronJob {cron_job}"),
            "does not exist",
            "upgrade the target release to a current chart",
        )
    })?;
    let failed = |why: &str| {
        Problem::new(
            format!("Job {job}"),
            format!("the backup before the overwrite failed: {why}"),
            "fix the target's backups, then retry",
        )
    };
    let began = Instant::now();
    loop {
        control.pause(Duration::from_secs(1))?;
        match target.request(async |client| client.job_run(&job).await)? {
            JobPodState::Started {
                log,
                exit_code: Some(code),
            } => {
                return match JobResult::split(&log).0.pop() {
                    Some(JobResult::CreatedBackup(id)) if code == 0 => Ok(id),
                    Some(JobResult::Problem(why)) => Err(failed(&why)),
                    _ => Err(failed(
                        target
                            .out_of_memory(&job)
                            .as_deref()
                            .unwrap_or("see its log"),
                    )),
                };
            }
            JobPodState::Pending(why) if began.elapsed() > START_TIMEOUT => {
                return Err(failed(&why));
            }
            JobPodState::Lost => return Err(failed("it was deleted, evicted or timed out")),
            JobPodState::Pending(_) | JobPodState::Started { .. } => {}
        }
    }
}
