//! `rabbitmq-migrate`: runs a release's migration under its lease.

use std::time::{Duration, Instant};

use midships_backup_brokers::migration::{self, SourceSecretMounts};
use midships_engine::task::TaskOptions;
use midships_model::rabbitmq::migration::Migration;
use midships_model::rabbitmq::{Desired, Values};

use super::backup::{self, TIMEOUT};
use crate::input::arguments::{JobInput, Phase, SecretMounts};
use crate::kubernetes::admission;
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log::{format_problem, note};
use crate::tasks::job::ReleaseSettings;

/// The name suffix of the Job and of its report.
const SUFFIX: &str = "migrate";
/// The request timeout of the cleanup. It is short, so that a node that hangs does not delay the
/// upgrade that repairs it.
pub(super) const CLEANUP_TIMEOUT: Duration = Duration::from_secs(10);
/// The migration yields the lease to an upgrade, because it may be waiting for that upgrade.
const TASK: TaskOptions = TaskOptions {
    name: "migrate",
    yields: true,
    log: note,
};

pub(crate) fn run(arguments: &JobInput) -> Exit {
    migrate(arguments).map_or_else(
        |failure| failure.conclude(Clock::start(), None),
        |()| Exit::Done,
    )
}

fn migrate(arguments: &JobInput) -> Result<(), Failure> {
    let settings = ReleaseSettings::read(&arguments.desired)?;
    let (release, file) = (&settings.release, settings.file.typed::<Values>()?);
    let wanted = &file.values.migration;
    let deadline = Instant::now() + Duration::from_mins(wanted.timeout_minutes.into());
    let target = backup::release(&file, &arguments.access, TIMEOUT)?;
    let mut addresses = target.addresses.clone();
    addresses.extend(wanted.management_url.split('/').nth(2).map(str::to_owned));
    admission::wait(&addresses);
    release.run(&TASK, &|control| {
        let applied = release
            .applied()?
            .map(|it| it.section::<Migration>("migration"))
            .transpose()?;
        if !wanted.enabled || applied.as_ref() != Some(wanted) {
            return Ok(
                "stopped, because a later revision changed or disabled the migration".to_owned(),
            );
        }
        let publish =
            |report: &str| release.apply(SUFFIX, &[("report", report.to_owned())].into(), &[]);
        migration::run(
            control,
            (&target, &file.values),
            &SourceSecretMounts::default(),
            deadline,
            &publish,
        )
    })
}

/// Removes what a disabled migration left. It also runs before the upgrade, which may remove the shovel plugin.
pub(crate) fn clean_up(file: &Desired, access: &SecretMounts, phase: Phase) -> Result<(), Failure> {
    if file.values.migration.enabled {
        return Ok(());
    }
    let is_after = phase == Phase::After;
    match migration::clean_up(&backup::release(file, access, CLEANUP_TIMEOUT)?, is_after) {
        Ok(count) if count > 0 => note(&format!(
            "deleted {count} shovels of an unfinished migration"
        )),
        Err(problem) if is_after => note(&format!(
            "WARNING: cannot check for migration shovels: {}",
            format_problem(&problem)
        )),
        // Ignore a failed cleanup before the upgrade, because the cluster may be down then.
        _ => {}
    }
    Ok(())
}
