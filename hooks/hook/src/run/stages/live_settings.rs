//! Protects the settings that someone has changed by hand to keep data.

use midships_engine::step::Problem;
use midships_model::change::ChangeEffect;
use midships_model::live_setting::LiveSetting;
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_questions_releases::memory_limits::LoweredLimit;

use super::stopped_data::running;
use crate::input::arguments::Phase;
use crate::output::failure::Failure;
use crate::run::environment::Environment;
use crate::run::installation::InstalledRelease;
use crate::run::job::JobRun;
use crate::run::settled::{self, SettledSettings};

/// The changes by hand that the operations leave.
pub(crate) fn kept(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<Vec<LiveSetting>, Failure> {
    if run.unchanged_settings.is_empty() {
        return Ok(Vec::new());
    }
    let values = it
        .rollout
        .applied_desired()
        .map_or(run.file.values(), |it| &it.values);
    let limit = LoweredLimit::lowest(values, it.live.pods.iter());
    let mut settings = if run.phase == Phase::Before {
        let (release, access) = running(run)?;
        release.live_settings(&access, limit)
    } else {
        run.release.live_settings(run.access, limit)
    };
    settings.retain(|it| it.is_kept && run.unchanged_settings.contains(&it.name));
    Ok(settings)
}

/// Refuses an upgrade or an action that restarts or stops a server whose data needs a change by hand.
pub(crate) fn check_restarts(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let (new, old) = (&it.rollout.desired, it.rollout.applied_desired());
    let has_new_template = ["server", "broker"]
        .iter()
        .any(|name| old.is_some_and(|old| old.templates.get(*name) != new.templates.get(*name)));
    let new_volumes = ChangeEffect::Operation("replace_volumes".to_owned());
    let restarts_all = has_new_template
        || new.is_stopped()
        || it
            .changes()
            .unwrap_or_default()
            .iter()
            .any(|it| it.effect == new_volumes);
    let due = it.pending_restarts();
    if !restarts_all && due.is_empty() {
        return Ok(());
    }
    for setting in kept(run, it)? {
        if setting.blocks_restart
            && (restarts_all || due.iter().any(|pod| pod.name() == setting.pod))
        {
            Err(Problem::new(
                &setting.field,
                setting.refusal(),
                setting.advice(),
            ))?;
        }
    }
    Ok(())
}

/// Warns of the changes by hand that this run has left, and records that the servers have been given all other values.
pub(crate) fn record(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let warnings: Vec<_> = kept(run, it)?.iter().map(LiveSetting::warning).collect();
    run.warn(&warnings);
    let wanted = run.release.guarded_settings();
    if !wanted.is_empty() {
        run.env
            .set_mark(settled::MARK, &SettledSettings::read(None, &wanted).mark());
    }
    Ok(())
}
