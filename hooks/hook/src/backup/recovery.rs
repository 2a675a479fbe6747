//! The Job that `backup restore RELEASE` starts. It restores a point in time, a backup or selected
//! keys into that release.

use midships_backup_redis::restore::OverwritePolicy;
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use midships_engine::task::TaskOptions;
use midships_model::backup as values;
use serde_json::json;

use super::arguments::RestoreArguments;
use super::messages;
use super::restore::{self, ON_DEMAND};
use super::restore_request::{RestoreCheckpoint, RestoreRequest, task_names};
use crate::input::times;
use crate::output::context::job_name;
use crate::output::failure::Failure;
use crate::tasks::job::ReleaseSettings;

/// A restore of selected keys has its own entry in the journal. It must not count as a restore of
/// the whole release, whether it finishes or not.
const SOME_KEYS: TaskOptions = TaskOptions {
    name: task_names::SOME_KEYS,
    ..ON_DEMAND
};

pub(crate) fn run(arguments: &RestoreArguments) -> Result<(), Failure> {
    let place = &arguments.selection.place;
    let path = place
        .desired
        .as_deref()
        .ok_or_else(|| Failure::Usage("--on-request needs --desired".to_owned()))?;
    let settings = ReleaseSettings::read(path)?;
    let (release, backup) = (&settings.release, settings.backup()?.common);
    if settings.file.desired.is_stopped() {
        return Err(Problem::new(
            "stopped",
            "the release has no running servers",
            "set it to false first",
        )
        .into());
    }
    if let Some(moment) = arguments.moment()?.filter(|_| !settings.is_redis()) {
        return messages::restore::run(arguments, &settings, &moment);
    }
    let wanted = values::Restore {
        source: backup.destination,
        release: arguments.origin.from.clone().unwrap_or_default(),
        backup: arguments.selection.backup.clone(),
        identity_secret_name: backup.encryption.identity_secret_name,
        ..values::Restore::default()
    };
    let moment = arguments.moment()?.as_ref().map(times::as_flag);
    let digest = hash(&json!([wanted.release, wanted.backup, moment, arguments.keys]).to_string());
    let (is_whole, overwrite) = (arguments.keys.is_empty(), arguments.overwrite.into());
    release.run(if is_whole { &ON_DEMAND } else { &SOME_KEYS }, &|control| {
        let mut fresh = RestoreCheckpoint {
            owner: job_name().unwrap_or_default(),
            request: digest.clone(),
            ..RestoreCheckpoint::default()
        };
        let unfinished = control.checkpoint::<RestoreCheckpoint>().filter(|it| it.request == digest && it.is_unfinished() && is_whole);
        let mut request =
            RestoreRequest::of_release(release, &wanted, overwrite, &place.access)?.with(arguments)?;
        match unfinished {
            // Resume the unfinished restore. Otherwise, the keys that it has already written would
            // make the same command refuse the target as not empty.
            Some(unfinished) if overwrite == OverwritePolicy::Never => control.save(&RestoreCheckpoint {
                owner: fresh.owner.clone(),
                ..unfinished
            })?,
            Some(unfinished) if request.can_move_on() => fresh.began = unfinished.began,
            // An overwrite starts again, with a new safety backup. It reuses the source of the
            // first attempt, because `latest` would now resolve to that attempt's partial data.
            Some(unfinished) => {
                control.log("an earlier run of this command did not finish, so the same data is restored again");
                (fresh.backup, fresh.point, fresh.began) = (unfinished.backup, unfinished.point, unfinished.began);
            }
            None => {}
        }
        request.backup_first = (!arguments.skip_backup).then_some(release);
        request.run(control, fresh)
    })?;
    if is_whole {
        restore::conclude(&settings, &place.access)
    } else {
        Ok(())
    }
}
