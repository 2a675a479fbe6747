//! `plan`: prints what `run` would do.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_model::job_result::JobResult;

use crate::families;
use crate::families::registration::{OperationScope, Release, RunContext};
use crate::input::arguments::{JobInput, Phase, SecretMounts};
use crate::input::desired::DesiredFile;
use crate::kubernetes::admission;
use crate::kubernetes::connection::with_client;
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log;
use crate::run::comparison::compare_planned;
use crate::run::settled::{self, SettledSettings};

/// Prints the plans of one phase, or of both upgrade phases, and changes nothing.
pub(crate) fn plan(phase: Option<Phase>, source: &JobInput) -> Exit {
    let clock = Clock::start();
    preview(phase, source, clock).unwrap_or_else(|failure| failure.conclude(clock, None))
}

fn preview(
    phase: Option<Phase>,
    JobInput { desired, access }: &JobInput,
    clock: Clock,
) -> Result<Exit, Failure> {
    let file = DesiredFile::read(desired)?;
    let release = families::release(&file)?;
    admission::wait(&release.addresses());
    if phase == Some(Phase::Before) {
        // These checks precede the operations in the Job. One that cannot run must not hide the plans.
        let checked = release
            .preflight(file.values(), access)
            .and_then(|()| release.check_scale_in(access));
        if let Err(refusal @ Failure::Refused(_)) = checked {
            return Err(refusal);
        }
    }
    // Without a comparison, a reader says that there was none.
    let unchanged = compare_servers(&file, release.as_ref(), access).unwrap_or_default();
    let session = release.connect(&RunContext {
        clock,
        access,
        phase,
        is_run: false,
        scope: OperationScope::Usual,
        skips_restarts: false,
        has_deleted_claim: false,
        memory_limit: None,
        given_up: Some(&BTreeSet::new()),
        unchanged_settings: &unchanged,
    })?;
    Ok(session.plan(
        phase
            .as_ref()
            .map_or(&[Phase::Before, Phase::After], std::slice::from_ref),
    ))
}

/// Reports the settings in which the servers differ from both the applied and the new values. Returns the guarded settings whose values
/// are unchanged.
fn compare_servers(
    file: &DesiredFile,
    release: &dyn Release,
    access: &SecretMounts,
) -> Option<BTreeSet<String>> {
    let name = &families::cluster(file)?.full_name;
    let (applied, lease, pods) = with_client(&file.desired.namespace, async |client| {
        let [applied, lease] = ["after", "operations"].map(|suffix| format!("{name}-{suffix}"));
        let selector = format!("{CLUSTER_LABEL}={name}");
        Ok(futures::try_join!(
            client.resources::<ConfigMap>().get(&applied),
            client.resources::<ConfigMap>().get(&lease),
            client.resources::<Pod>().list(&selector)
        )?)
    })
    .ok()?;
    let applied = DesiredFile::applied(name, &applied.data?).ok()??;
    let (running, marks) = (
        families::release(&applied).ok()?,
        lease.data.unwrap_or_default(),
    );
    let mark = marks.get(settled::MARK).map(String::as_str);
    let unchanged = SettledSettings::read(mark, &running.guarded_settings())
        .unchanged(&release.guarded_settings());
    if !log::has_reader() {
        return Some(unchanged);
    }
    let mut found = compare_planned(
        [(&applied, running.as_ref()), (file, release)],
        access,
        &pods,
    );
    for setting in &mut found.settings {
        setting.is_kept &= unchanged.contains(&setting.name);
    }
    log::result(&JobResult::LiveSettings(found));
    Some(unchanged)
}
