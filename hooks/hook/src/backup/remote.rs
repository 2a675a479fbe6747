//! Runs a backup command for a release in a Job, which has the release's Secrets and PVC, and prints its log.

use midships_engine::step::Problem;

use super::arguments::{Backup, Place};
use crate::input::arguments::Output;
use crate::kubernetes::{connection, job_log, lookup};
use crate::output::exit::Exit;
use crate::output::failure::Failure;

/// Returns `None` if the command names no release.
pub fn run(command: &Backup) -> Option<Result<Exit, Failure>> {
    let (place, verb, backup, output) = match command {
        Backup::Create(create) => (&create.place, "create", None, None),
        Backup::List { place, output } => (place, "list", None, Some(output)),
        Backup::Verify { selection, output } => (
            &selection.place,
            "verify",
            Some(&selection.backup),
            Some(output),
        ),
        Backup::Drill { selection, .. } => {
            (&selection.place, "drill", Some(&selection.backup), None)
        }
        Backup::Restore(restore) => {
            return local_only(
                &restore.selection.place,
                "to restore into a release, install the redis-restore chart",
            );
        }
        Backup::Download { selection, .. } => {
            return local_only(
                &selection.place,
                "download needs --store instead of a release",
            );
        }
    };
    let release = place.release.as_deref()?;
    let mut flags = Vec::from_iter(backup.map(|id| format!("--backup={id}")));
    if let Some(Output::Json) = output {
        flags.push("--output=json".to_owned());
    }
    Some(connection::block_on(in_job(place.namespace.as_deref(), release, verb, flags)).flatten())
}

fn local_only(place: &Place, advice: &str) -> Option<Result<Exit, Failure>> {
    place
        .release
        .is_some()
        .then(|| Err(Failure::Usage(advice.to_owned())))
}

async fn in_job(
    namespace: Option<&str>,
    release: &str,
    verb: &str,
    flags: Vec<String>,
) -> Result<Exit, Failure> {
    let (client, found) = lookup::find(namespace, release).await?;
    let refuse = |why: String, remedy: &str| {
        Failure::from(Problem::new(format!("release {release}"), why, remedy))
    };
    let full_name = match &lookup::without_asked_for(&found)[..] {
        [one] => one.clone(),
        [] => {
            return Err(refuse(
                format!("not found in namespace {}", client.namespace()),
                "see `midships-hook releases`",
            ));
        }
        several => {
            return Err(refuse(
                format!("has the clusters {}", several.join(", ")),
                "name one as RELEASE/FULLNAME",
            ));
        }
    };
    let (suffix, field) = if verb == "drill" {
        ("drill", "backup.drill.enabled")
    } else {
        ("backup", "backup.enabled")
    };
    let cron_job = format!("{full_name}-{suffix}");
    let edit = |arguments: &mut Vec<String>| {
        if let Some(subcommand) = arguments.get_mut(1) {
            verb.clone_into(subcommand);
        }
        arguments.extend(flags);
    };
    let job = client
        .start_job(&cron_job, matches!(verb, "create" | "drill"), edit)
        .await?;
    let job = job.ok_or_else(|| {
        refuse(
            format!("CronJob {cron_job} does not exist"),
            &format!("upgrade with {field}=true"),
        )
    })?;
    job_log::follow(&client, &job).await
}
