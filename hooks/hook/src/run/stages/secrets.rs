//! The stages around the Secrets with which a Job reaches the servers.

use crate::input::arguments::Phase;
use crate::input::late_secrets;
use crate::output::failure::Failure;
use crate::output::log::format_problem;
use crate::run::environment::Environment;
use crate::run::installation::InstalledRelease;
use crate::run::job::JobRun;

/// Waits for the Secrets that the apply creates.
pub(crate) fn wait(run: &JobRun<'_, impl Environment>) {
    if run.phase == Phase::After && run.file.rendering.creates_secrets {
        late_secrets::wait_with(
            || run.release.missing_secret(run.access),
            |text| run.env.log(text),
            |duration| run.env.pause(duration),
        );
    }
}

/// Refuses the changes that cannot be applied until the Job's Secret is created or corrected.
pub(crate) fn check_deferrable(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let obstacle = run.release.missing_secret(run.access).map_or_else(
        || "a Secret is unusable, or the running servers reject it".to_owned(),
        |missing| format!("{missing} does not exist yet"),
    );
    late_secrets::check_deferrable(&obstacle, &it.changes()?)?;
    run.env.log(&obstacle);
    Ok(())
}

/// Checks the credentials Secret, and waits until the servers admit this pod.
pub(crate) fn check_credentials(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    if let Some(mount) = &run.access.credentials {
        run.warn(
            it.check_secret(mount)?
                .as_ref()
                .map(format_problem)
                .as_slice(),
        );
    }
    run.env.await_network(&run.release.addresses());
    Ok(())
}
