//! Protects the settings that someone has changed by hand to keep data.

use std::time::Duration;

use midships_engine::step::Problem;
use midships_model::change::ChangeEffect;
use midships_model::live_setting::{Comparison, LiveSetting};
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_questions_releases::memory_limits::LoweredLimit;

use crate::input::arguments::Phase;
use crate::output::failure::Failure;
use crate::run::comparison::{compare, compare_planned};
use crate::run::environment::Environment;
use crate::run::installation::InstalledRelease;
use crate::run::job::{JobRun, applied_file};
use crate::run::settled::{self, SettledSettings};
use crate::run::triggers::ReleaseState;

/// How many times the servers are read before one counts as silent, and the pause in between.
const READINGS: u32 = 3;
const PAUSE: Duration = Duration::from_secs(2);
/// The beginnings of the paths that decide whether a Job can reach the servers.
const ACCESS_FIELDS: [&str; 5] = [
    "accessControl.secretName",
    "authentication.secret",
    "authentication.source",
    "networkPolicy.",
    "tls.",
];

/// The changes by hand that the operations leave, and the ready pods that may have more.
pub(crate) fn kept(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<Comparison, Failure> {
    if run.unchanged_settings.is_empty() {
        return Ok(Comparison::default());
    }
    let (release, pods) = (run.release.as_ref(), &it.live.pods);
    let applied = if run.phase == Phase::Before {
        applied_file(run.env, &run.file.desired.full_name)?
    } else {
        None
    };
    let mut found = if let Some(applied) = applied {
        let running = run.env.release(&applied)?;
        compare_planned(
            [(&applied, running.as_ref()), (&run.file, release)],
            run.access,
            pods,
        )
    } else {
        compare(
            release,
            run.access,
            LoweredLimit::lowest(run.file.values(), pods.iter()),
            pods,
        )
    };
    (found.settings).retain(|it| it.is_kept && run.unchanged_settings.contains(&it.name));
    Ok(found)
}

/// Refuses to restart or stop a server whose data needs a change by hand. The post-upgrade Job checks too, because pods also become
/// outdated without a pre-upgrade Job, as by the console's restart.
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
    let restarts = |name: &String| restarts_all || due.iter().any(|pod| pod.name() == name);
    // After an apply, servers can be unreachable until they have restarted, as with new TLS settings.
    let follows_apply = run.phase == Phase::After && run.requested.action.is_none();
    let mut found = kept(run, it)?;
    if follows_apply {
        found.unread.clear();
    }
    for _ in 1..READINGS {
        if found.unread.iter().any(restarts) {
            run.env.pause(PAUSE);
            found = kept(run, it)?;
        }
    }
    if let Some(setting) = (found.settings.iter()).find(|it| it.blocks_restart && restarts(&it.pod))
    {
        Err(Problem::new(
            &setting.field,
            setting.refusal(),
            setting.advice(),
        ))?;
    }
    let silence = "it did not report its settings, so a restart could undo a change by hand that its data needs";
    // The upgrade may be what lets the Job reach the servers again.
    let may_repair_access = run.situation().release == ReleaseState::WithoutSecret
        || it.changes().unwrap_or_default().iter().any(|change| {
            ACCESS_FIELDS
                .iter()
                .any(|start| change.path.starts_with(start))
        });
    for pod in found.unread.iter().filter(|pod| restarts(pod)) {
        // If hooks were skipped, such a change is applied already, and only the restart gives it to the server.
        let awaits_change =
            run.phase == Phase::After && it.live.outdated().any(|(_, own, _)| own.name() == pod);
        if !may_repair_access && !awaits_change {
            let remedy = "retry; if the server stays silent, see `midships doctor`, or restart it with `kubectl delete pod`";
            Err(Problem::new(format!("pod {pod}"), silence, remedy))?;
        }
        run.warn(&[format!("pod {pod}: {silence}")]);
    }
    Ok(())
}

/// Warns of the changes by hand that this run has left, and records that the servers have been given all other values.
pub(crate) fn record(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let warnings: Vec<_> = kept(run, it)?
        .settings
        .iter()
        .map(LiveSetting::warning)
        .collect();
    run.warn(&warnings);
    let wanted = run.release.guarded_settings();
    if !wanted.is_empty() {
        run.env
            .set_mark(settled::MARK, &SettledSettings::read(None, &wanted).mark());
    }
    Ok(())
}
