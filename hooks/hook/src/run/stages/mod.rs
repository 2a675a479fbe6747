//! Runs the stages of a hook Job. Each submodule has the stages of one topic.

mod blank_servers;
mod checks;
mod components;
mod connection_secret;
mod grown_claims;
mod guards;
mod hook_objects;
mod live_settings;
mod members;
mod new_pods;
mod operations;
mod probe;
mod rebuild;
mod records;
mod secrets;
mod stop;
mod stopped_data;
mod volume_change;
mod volume_order;
mod zones;

use midships_client_kubernetes::Reason;
use midships_engine::report::Outcome;
use midships_model::desired::DesiredRelease;
use midships_operations_members::MemberRequest;

use self::members::SwitchoverAndRebuildRunner;
use super::environment::Environment;
use super::installation::InstalledRelease;
use super::job::JobRun;
use super::triggers::Stage;
use crate::output::failure::Failure;
use crate::output::log::format_problem;

/// Runs the stages until one fails. If a stage that fences masters has started by then, every group
/// is made writable again.
pub(crate) fn perform_all(
    run: &JobRun<'_, impl Environment>,
    stages: impl IntoIterator<Item = Stage>,
) -> Result<(), Failure> {
    let mut may_have_fenced = false;
    let result = stages.into_iter().try_for_each(|stage| {
        may_have_fenced |= stage.may_fence();
        run.require_lease()?;
        match &run.installation {
            Some(installation) => perform(run, installation, stage),
            None => perform_without_servers(run, stage),
        }
    });
    if result.is_err() && may_have_fenced {
        members::reopen_after_failure(run);
    }
    if let Err(Failure::Refused(_) | Failure::Ended(Outcome::Refused(_), _)) = result {
        records::refusal(run);
    }
    match result {
        // Treat a superseded self-healing run as a success. Yielding the lease is routine for it,
        // and a failed Job would raise alerts.
        Err(Failure::Ended(Outcome::Superseded, _)) if run.is_scheduled() => Ok(()),
        Err(Failure::Refused(problem)) => {
            run.publish(Reason::OperationRefused, &[format_problem(&problem)]);
            Err(Failure::Refused(problem))
        }
        result => result,
    }
}

fn perform_without_servers(
    run: &JobRun<'_, impl Environment>,
    stage: Stage,
) -> Result<(), Failure> {
    match stage {
        Stage::AwaitSecrets => secrets::wait(run),
        Stage::Operate => operations::operate(run)?,
        _ => return Err(Failure::Usage(format!("stage {stage:?} needs servers"))),
    }
    Ok(())
}

fn perform(
    run: &JobRun<'_, impl Environment>,
    installation: &InstalledRelease,
    stage: Stage,
) -> Result<(), Failure> {
    let (env, release, access) = (run.env, &run.release, run.access);
    let (rollout, values) = (&installation.rollout, run.file.values());
    let members = || SwitchoverAndRebuildRunner::of(run);
    match stage {
        Stage::AdmitClients => operations::admit_clients(run, installation)?,
        Stage::AnnounceReturn => checks::leftovers(run, installation)?,
        Stage::AwaitComponents => components::wait(env, installation)?,
        Stage::AwaitNewPods => new_pods::wait(env, &rollout.desired.full_name),
        Stage::AwaitSecrets | Stage::Operate => perform_without_servers(run, stage)?,
        Stage::AwaitStop => stop::wait(env, &rollout.desired.full_name)?,
        Stage::CheckCredentials => secrets::check_credentials(run, installation)?,
        Stage::CheckDeferrable => secrets::check_deferrable(run, installation)?,
        Stage::CheckLiveSettings => live_settings::check_restarts(run, installation)?,
        Stage::CheckNew => release.check_new(access)?,
        Stage::CheckRendering => checks::rendering(env, installation)?,
        Stage::CheckReplacements => probe::check_replacements(run, installation)?,
        Stage::CheckScaleIn => release.check_scale_in(access)?,
        Stage::CheckStart => stop::check_start(run, installation)?,
        Stage::CheckStopRisks => stopped_data::check_risks(run, installation)?,
        Stage::CheckStoppedChanges => stop::check(run, installation)?,
        Stage::CheckVolumeChange => volume_change::check(run, installation)?,
        Stage::CheckVolumes => checks::deleted_claims(run, installation)?,
        Stage::CheckZones => zones::check(env, installation)?,
        Stage::CleanUp => release.clean_up(access, run.phase)?,
        Stage::CompareCounts => stopped_data::compare_counts(run, installation)?,
        Stage::ConnectionSecret(stage) => connection_secret::reconcile(run, rollout, stage)?,
        Stage::Discard => rebuild::discard_requested(run, installation)?,
        Stage::DiscardStranded => rebuild::discard_stranded(run, installation)?,
        Stage::Done(why) => env.log(&format!("Done: {why}")),
        Stage::Guards(stage) => guards::run(run, installation, stage)?,
        Stage::KeepOpen => env.keep_open(&run.file)?,
        Stage::LoadCertificate => operations::load_certificate(run)?,
        Stage::OwnHookObjects => hook_objects::set_owners(env, rollout)?,
        Stage::Preflight => {
            release.preflight(values, access)?;
            if !installation.is_new() {
                checks::patch_release(run, installation)?;
                let applied = rollout.applied_desired().map(DesiredRelease::view);
                release.check_changes(
                    &installation.changes().unwrap_or_default(),
                    applied,
                    access,
                )?;
            }
        }
        Stage::RecordCounts => stopped_data::record_counts(run, installation)?,
        Stage::RecordInSync => members::record_in_sync(run),
        Stage::RecordReconciled => records::reconciled(run),
        Stage::RecordSettings => live_settings::record(run, installation)?,
        Stage::RecordSuccess => records::success(env, installation)?,
        Stage::RecoverControllers => {
            release.recover_controllers(
                access,
                run.requested.accept_data_loss,
                &run.execution(),
            )?;
        }
        Stage::Refill => rebuild::refill(run, &run.rebuilt.take())?,
        Stage::RefuseStopped => Err(stop::refusal_of_actions())?,
        Stage::Reopen => members::reopen(run, run.execution()),
        Stage::ReplaceVolumes => volume_change::replace(run, installation)?,
        Stage::ReportBlankServers => blank_servers::report(run, &rollout.desired.full_name),
        Stage::RequireNoPlan => checks::no_open_plan(run)?,
        Stage::RevokePasswordJob => hook_objects::revoke_password_job(env, rollout)?,
        Stage::SaveData => operations::save_data(run, installation)?,
        Stage::StopWrites if release.has_elected_masters() => {
            members()?.run(&MemberRequest::Stop)?;
        }
        Stage::StopWrites => env.log("the masters keep their roles across a stop"),
        Stage::Switchover => {
            members()?.run(&MemberRequest::Switchover(
                run.requested.pod.first().cloned(),
            ))?;
        }
        Stage::UseConsent => records::consent_used(run),
        Stage::Warn => run.warn(&release.warnings(values, access)?),
        Stage::WarnOfLongStop => stop::warn_of_losses(run, installation),
    }
    Ok(())
}
