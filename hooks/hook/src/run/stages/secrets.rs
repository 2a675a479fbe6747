//! The stages around the Secrets with which a Job reaches the servers.

use crate::input::arguments::Phase;
use crate::input::late_secrets;
use crate::output::failure::Failure;
use crate::output::log::told;
use crate::run::environment::Environment;
use crate::run::installation::Installation;
use crate::run::job::Run;

/// Waits for the Secrets that the apply creates.
pub fn wait(run: &Run<'_, impl Environment>) {
    if run.phase == Phase::After && run.file.rendering.creates_secrets {
        late_secrets::wait_with(
            || run.release.missing_secret(run.access),
            |text| run.env.log(text),
            |duration| run.env.pause(duration),
        );
    }
}

/// Refuses the changes that cannot be applied before such a Secret exists.
pub fn check_deferrable(run: &Run<'_, impl Environment>, it: &Installation) -> Result<(), Failure> {
    if let Some(missing) = run.release.missing_secret(run.access) {
        late_secrets::check_deferrable(&missing, &it.changes()?)?;
        run.env.log(&format!("{missing} does not exist yet"));
    }
    Ok(())
}

/// Checks the credentials Secret, and waits until the servers admit this pod.
pub fn check_credentials(
    run: &Run<'_, impl Environment>,
    it: &Installation,
) -> Result<(), Failure> {
    if let Some(mount) = &run.access.credentials {
        run.warn(it.check_secret(mount)?.as_ref().map(told).as_slice());
    }
    run.env.await_network(&run.release.addresses());
    Ok(())
}
