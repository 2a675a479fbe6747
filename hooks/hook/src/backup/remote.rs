//! Runs a backup command for a release in a Job, which has the release's Secrets and PVC, and prints its log.

use clap::ValueEnum;
use midships_answers::terminal;
use midships_backup_redis::restore::OverwritePolicy;
use midships_engine::step::Problem;

use super::arguments::{
    BackupCommand, BackupSelection, HistoryArguments, RecordArguments, RestoreArguments,
    SourceRelease,
};
use super::preview;
use crate::input::arguments::ON_TERMINAL;
use crate::input::times;
use crate::kubernetes::{connection, job_log, lookup};
use crate::output::context::OutputFormat;
use crate::output::exit::Exit;
use crate::output::failure::Failure;

/// Runs the command in a Job. Returns `None` if the command names no release.
pub(crate) fn run(command: &BackupCommand) -> Option<Result<Exit, Failure>> {
    let json = |output: &OutputFormat| {
        matches!(output, OutputFormat::Json).then(|| "--output=json".to_owned())
    };
    let (place, verb, flags) = match command {
        BackupCommand::Create(create) => (&create.place, "create", Ok(Vec::new())),
        BackupCommand::List {
            place,
            origin,
            output,
        } => (
            place,
            "list",
            Ok(from(origin).into_iter().chain(json(output)).collect()),
        ),
        BackupCommand::Verify { selection, output } => (
            &selection.place,
            "verify",
            Ok([backup(selection)]
                .into_iter()
                .chain(json(output))
                .collect()),
        ),
        BackupCommand::Drill { selection, .. } => {
            (&selection.place, "drill", Ok(vec![backup(selection)]))
        }
        BackupCommand::History(history) => (
            &history.place,
            "history",
            Ok(history_flags(history)
                .chain(json(&history.output))
                .collect()),
        ),
        BackupCommand::Keys(report) => {
            let flags = [
                backup(&report.selection),
                format!("--limit={}", report.limit),
                format!("--depth={}", report.depth),
                literal("separators", &report.separators),
            ];
            (
                &report.selection.place,
                "keys",
                Ok(flags.into_iter().chain(json(&report.output)).collect()),
            )
        }
        BackupCommand::Restore(restore) => {
            (&restore.selection.place, "restore", restore_flags(restore))
        }
        BackupCommand::Sandbox | BackupCommand::Feed(_) => return None,
        BackupCommand::Download {
            selection: BackupSelection { place, .. },
            ..
        }
        | BackupCommand::Record(RecordArguments { place, .. }) => (
            place,
            "",
            Err(Failure::Usage(
                "this command needs --store instead of a release".to_owned(),
            )),
        ),
    };
    let release = place.release.as_deref()?;
    Some(flags.and_then(|flags| {
        connection::block_on(in_job(
            command,
            place.namespace.as_deref(),
            release,
            verb,
            flags,
        ))
        .flatten()
    }))
}

fn backup(selection: &BackupSelection) -> String {
    format!("--backup={}", selection.backup)
}

fn from(origin: &SourceRelease) -> Option<String> {
    origin
        .from
        .as_ref()
        .map(|directory| format!("--from={directory}"))
}

/// Formats a flag with `$` escaped, because Kubernetes expands `$(NAME)` in container arguments.
fn literal(flag: &str, value: &str) -> String {
    format!("--{flag}={}", value.replace('$', "$$"))
}

fn keys(patterns: &[String]) -> impl Iterator<Item = String> {
    patterns.iter().map(|pattern| literal("keys", pattern))
}

fn history_flags(history: &HistoryArguments) -> impl Iterator<Item = String> {
    let flags = [
        from(&history.origin),
        history.since.map(|time| format!("--since={time}")),
        history.until.map(|time| format!("--until={time}")),
        Some(format!("--limit={}", history.limit)),
    ];
    flags.into_iter().flatten().chain(keys(&history.keys))
}

fn restore_flags(restore: &RestoreArguments) -> Result<Vec<String>, Failure> {
    OverwritePolicy::from(restore.overwrite).check(&restore.keys)?;
    let flags = [
        Some(
            restore
                .moment()?
                .as_ref()
                .map_or_else(|| backup(&restore.selection), times::as_flag),
        ),
        from(&restore.origin),
        restore
            .overwrite
            .to_possible_value()
            .map(|it| format!("--overwrite={}", it.get_name())),
        restore.skip_backup.then(|| "--skip-backup".to_owned()),
        restore
            .skip_memory_check
            .then(|| "--skip-memory-check".to_owned()),
        restore
            .skip_failed_commands
            .then(|| "--skip-failed-commands".to_owned()),
    ];
    Ok(flags
        .into_iter()
        .flatten()
        .chain(keys(&restore.keys))
        .collect())
}

async fn in_job(
    command: &BackupCommand,
    namespace: Option<&str>,
    release: &str,
    verb: &str,
    flags: Vec<String>,
) -> Result<Exit, Failure> {
    let (client, found) = lookup::find(namespace, release).await?;
    let refuse = |why: String, remedy: &str| {
        Failure::from(Problem::new(format!("release {release}"), why, remedy))
    };
    let full_name = match &lookup::without_manual_transfers(&found)[..] {
        [one] => one.clone(),
        [] => {
            return Err(refuse(
                format!("not found in namespace {}", client.namespace()),
                "see `midships releases`",
            ));
        }
        several => {
            return Err(refuse(
                format!("has the clusters {}", several.join(", ")),
                "name one as RELEASE/FULLNAME",
            ));
        }
    };
    let (suffix, remedy) = match verb {
        "drill" => ("drill", "upgrade with backup.drill.enabled=true"),
        "restore" => (
            "replay",
            "upgrade a Redis or RocketMQ release with backup.enabled=true, or install the redis-restore chart",
        ),
        _ => ("backup", "upgrade with backup.enabled=true"),
    };
    let cron_job = format!("{full_name}-{suffix}");
    let job = if let BackupCommand::Restore(restore) = command {
        if preview::is_needed(restore) {
            preview::confirm_release(restore, &client, &full_name).await?;
        }
        client
            .start_resumable_job(&cron_job, flags)
            .await?
            .and_then(|job| job.metadata.name)
    } else {
        let edit = |arguments: &mut Vec<String>| {
            if let Some(subcommand) = arguments.get_mut(1) {
                verb.clone_into(subcommand);
            }
            arguments.extend(flags);
        };
        let counts = matches!(verb, "create" | "drill");
        let variable = (terminal::fits_tables() && !counts).then_some(ON_TERMINAL);
        client
            .start_job_with(&cron_job, counts, variable, edit)
            .await?
    };
    let job = job.ok_or_else(|| refuse(format!("CronJob {cron_job} does not exist"), remedy))?;
    job_log::follow(&client, &job).await
}
