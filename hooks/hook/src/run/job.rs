//! One run of a hook Job: what it reads at its start, and what each of its stages does.

use std::cell::RefCell;

use k8s_openapi::api::core::v1::ConfigMap;
use midships_actions::checks::RESTARTS;
use midships_client_kubernetes::{Client, Reason, Store, degradation};
use midships_engine::remedy::Remedy::Reapply;
use midships_engine::report::Outcome;
use midships_engine::step::Problem;
use midships_operations_guards::volumes::{Move, moves, new_templates};
use midships_operations_guards::{Rollout, Snapshot, Stage as Guard, undrained};
use midships_operations_members::Request;
use midships_questions_releases::long_stop;

use super::actions::{self, Actions};
use super::connection_secret::{self, Stage as Secret};
use super::consent::{self, Circumstances, Consent};
use super::installation::Installation;
use super::stages::{self, Situation, Stage, State};
use super::{
    components, grown_claims, guards, new_pods, probe, rebuild, stop, turn, volume_change, zones,
};
use crate::engine::execution::Execution;
use crate::engine::reporter::Reporter;
use crate::engine::session::Session;
use crate::engine::succession::{Succession, Trigger};
use crate::engine::tenure::{Hold, Tenure};
use crate::families::registration::{Context, Release, Scope};
use crate::input::arguments::{Access, Action, Phase, Requested, Source};
use crate::input::desired::{File, is_offline};
use crate::input::late_secrets;
use crate::kubernetes::admission;
use crate::kubernetes::connection::{identity, with_client};
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log::{self, told};
use crate::{backup, families};

/// Runs one phase for a release.
pub fn run(phase: Phase, source: &Source, requested: &Requested) -> Exit {
    let (clock, mut tenure) = (Clock::start(), None);
    let (result, note) = match Run::start(phase, source, requested, clock, &mut tenure) {
        Ok(run) => {
            let result = run.perform_all();
            let note = result.as_ref().err().and_then(|failure| run.note(failure));
            (result, note)
        }
        Err(failure) => (Err(failure), None),
    };
    if let Some(tenure) = tenure {
        tenure.end(result.is_ok());
    }
    result.map_or_else(
        |failure| failure.conclude(clock, note.as_deref()),
        |()| Exit::Done,
    )
}

struct Run<'a> {
    phase: Phase,
    access: &'a Access,
    requested: &'a Requested,
    clock: Clock,
    /// The values, in which the `discard…` fields that do not apply to this run are off.
    file: File,
    release: Box<dyn Release>,
    /// Absent for a release without servers, whose stages do not use it.
    installation: Option<Installation>,
    /// Also absent before an install.
    tenure: Option<Tenure>,
    consent: Consent,
    /// The pods whose volumes this run replaces.
    rebuilt: RefCell<Vec<String>>,
}

impl<'a> Run<'a> {
    /// Takes the lease, and then reads the release. The caller ends the `tenure`, also after a failure.
    fn start(
        phase: Phase,
        source: &'a Source,
        requested: &'a Requested,
        clock: Clock,
        tenure: &mut Option<Tenure>,
    ) -> Result<Self, Failure> {
        let file = File::read(&source.desired)?;
        let mut run = Self {
            phase,
            access: &source.access,
            requested,
            clock,
            release: families::release(&file)?,
            file,
            installation: None,
            tenure: None,
            consent: Consent::default(),
            rebuilt: RefCell::default(),
        };
        let Some(mut desired) = families::cluster(&run.file).filter(|_| phase != Phase::Delete)
        else {
            return Ok(run);
        };
        *tenure = Tenure::open(clock, &desired.namespace, &desired.full_name)?;
        let succession = if let Some(tenure) = tenure {
            turn::take(tenure, &desired, (phase, requested), clock)?;
            tenure.succession()
        } else {
            with_client(&desired.namespace, async |client| {
                Ok(Succession::discover(client, &desired.full_name, clock.now()).await?)
            })?
        };
        if succession
            .as_ref()
            .is_some_and(|job| !job.trigger.is_hook())
            && phase == Phase::After
            && let Some(file) = turn::applied_file(&desired)?
        {
            desired = families::cluster(&file).unwrap_or(desired);
            (run.release, run.file) = (families::release(&file)?, file);
        }
        let rollout = Rollout::new(
            desired.clone(),
            run.file.rendering.clone(),
            run.release.workloads(),
        );
        let installation = with_client(&desired.namespace, async |client| {
            Installation::read(client, rollout, run.file.revision, phase, succession).await
        })?;
        let found = Circumstances {
            mark: &|key| tenure.as_ref()?.mark(key),
            now: clock.now(),
            down: installation.pods_down(),
        };
        run.consent = Consent::of(
            &desired.chart,
            &desired.values,
            installation.origin(),
            &found,
        );
        for (pointer, off) in &run.consent.withheld {
            run.file.set(pointer, off.clone());
        }
        run.release = families::release(&run.file)?;
        installation.hide_chart_update(&mut run.file);
        if let Some(tenure) = tenure {
            tenure.set_succession(installation.succession.clone());
            for (key, mark) in &run.consent.marks {
                tenure.set_mark(key, mark);
            }
        }
        (run.installation, run.tenure) = (Some(installation), tenure.clone());
        Ok(run)
    }

    fn situation(&self) -> Situation {
        let lacks_secret = || {
            self.file.rendering.creates_secrets
                && self.release.needs_secrets()
                && self.release.missing_secret(self.access).is_some()
        };
        Situation {
            phase: self.phase,
            trigger: self.installation.as_ref().and_then(Installation::trigger),
            action: self.requested.action,
            stops: self.file.rendering.is_stopped(),
            release: match &self.installation {
                None => State::WithoutServers,
                Some(installation) if installation.is_new() => State::New,
                Some(installation) if installation.was_stopped() => State::Stopped,
                Some(_) if lacks_secret() => State::WithoutSecret,
                Some(_) => State::Running,
            },
        }
    }

    fn perform_all(&self) -> Result<(), Failure> {
        let perform = |stage| self.require_lease().and_then(|()| self.perform(stage));
        match stages::run(&self.situation().stages(), perform, || {
            self.reopen_after_failure();
        }) {
            // A failed Job would raise alerts, and yielding is routine for the schedule.
            Err(Failure::Ended(Outcome::Superseded, _)) if self.is_scheduled() => Ok(()),
            Err(Failure::Refused(problem)) => {
                self.publish(Reason::OperationRefused, &[told(&problem)]);
                Err(Failure::Refused(problem))
            }
            result => result,
        }
    }

    /// What a user should know besides the reason of a failure.
    fn note(&self, failure: &Failure) -> Option<String> {
        let advice = self.installation.as_ref().and_then(Installation::advice);
        [
            failure
                .problem()
                .and_then(|problem| self.consent.explain(problem)),
            advice,
        ]
        .into_iter()
        .flatten()
        .reduce(|first, second| format!("{first}. Also, {second}"))
    }

    fn require_lease(&self) -> Result<(), Failure> {
        if self
            .tenure
            .as_ref()
            .is_some_and(|tenure| tenure.hold() == Hold::Ended)
        {
            log::line(self.clock.now(), &Outcome::Superseded.to_string());
            return Err(Failure::Ended(Outcome::Superseded, Vec::new()));
        }
        Ok(())
    }

    fn perform(&self, stage: Stage) -> Result<(), Failure> {
        match stage {
            Stage::AdmitClients => admit_clients(self)?,
            Stage::AnnounceReturn => self.warn(
                self.installation
                    .as_ref()
                    .and_then(Installation::describe_return)
                    .as_slice(),
            ),
            Stage::AwaitComponents => await_components(self)?,
            Stage::AwaitNewPods => await_new_pods(self)?,
            Stage::AwaitSecrets => await_secrets(self),
            Stage::AwaitStop => self.request(
                |_| true,
                async |client, rollout, _| stop::wait(client, &rollout.desired.full_name).await,
            )?,
            Stage::CheckCredentials => check_credentials(self)?,
            Stage::CheckDeferrable => check_deferrable(self)?,
            Stage::CheckNew => self.release.check_new(self.access)?,
            Stage::CheckRendering => check_rendering(self)?,
            Stage::CheckReplacements => check_replacements(self)?,
            Stage::CheckScaleIn => self.release.check_scale_in(self.access)?,
            Stage::CheckStoppedChanges => check_stopped_changes(self)?,
            Stage::CheckVolumeChange => with_moves(self, |actions, moves| {
                volume_change::check(actions, moves, self.file.rendering.pods.is_some())
            })?,
            Stage::CheckVolumes => check_volumes(self)?,
            Stage::CheckZones => check_zones(self)?,
            Stage::CleanUp => self.release.clean_up(self.access, self.phase)?,
            Stage::ConnectionSecret(stage) => self.connection_secret(stage)?,
            Stage::Discard => discard(self)?,
            Stage::DiscardStranded
                if self
                    .file
                    .rendering
                    .values
                    .self_healing
                    .rebuild_after_node_loss =>
            {
                self.act(|actions| {
                    self.note_rebuilt(actions, rebuild::discard_stranded(actions)?);
                    Ok(())
                })?;
            }
            Stage::Done(why) => log::note(&format!("Done: {why}")),
            Stage::Guards(stage) => self.guard(stage)?,
            Stage::KeepOpen => backup::upgrade::keep_open(&self.file)?,
            Stage::LoadCertificate if self.scope() == Scope::HealingRestarts => {
                self.release.load_certificate(self.access)?;
            }
            Stage::DiscardStranded | Stage::LoadCertificate => {}
            Stage::Operate => self.operate()?,
            Stage::OwnHookObjects => own_hook_objects(self)?,
            Stage::Preflight => self.release.preflight(self.file.values(), self.access)?,
            Stage::RecordInSync => record_in_sync(self),
            Stage::RecordReconciled => record_reconciled(self),
            Stage::RecordSuccess => record_success(self)?,
            Stage::RecoverControllers => self.release.recover_controllers(
                self.access,
                self.requested.accept_data_loss,
                &self.execution(),
            )?,
            Stage::Refill => refill(self)?,
            Stage::RefuseStopped => Err(Problem::new(
                "stopped",
                "the release is stopped",
                "set it to false and deploy it first",
            ))?,
            Stage::Reopen => self.reopen(self.execution()),
            Stage::ReplaceVolumes => replace_volumes(self)?,
            Stage::RequireNoPlan => require_no_plan(self)?,
            Stage::RevokePasswordJob => self.request(
                |_| true,
                async |client, rollout, _| guards::revoke_password_job(client, rollout).await,
            )?,
            Stage::StopWrites => self.act(|actions| actions.run(&Request::Stop))?,
            Stage::Switchover => self.act(|actions| {
                actions.run(&Request::Switchover(self.requested.pod.first().cloned()))
            })?,
            Stage::UseConsent => self
                .consent
                .mark_after_use()
                .into_iter()
                .for_each(|mark| self.set_mark(consent::MARK, mark)),
            Stage::Warn => self.warn(&self.release.warnings(self.file.values(), self.access)?),
            Stage::WarnOfLongStop => warn_of_long_stop(self),
        }
        Ok(())
    }

    fn mark(&self, key: &str) -> Option<String> {
        self.tenure.as_ref()?.mark(key)
    }

    fn set_mark(&self, key: &str, value: &str) {
        if let Some(tenure) = &self.tenure {
            tenure.set_mark(key, value);
        }
    }

    /// Notes the pods whose volumes are discarded, and the sizes that their new PVCs need.
    fn note_rebuilt(&self, actions: &Actions<'_>, pods: Vec<String>) {
        if let Some(it) = &self.installation {
            grown_claims::remember(actions, &it.live, &pods);
        }
        self.rebuilt.replace(pods);
    }

    fn is_scheduled(&self) -> bool {
        self.installation.as_ref().and_then(Installation::trigger) == Some(Trigger::Schedule)
    }

    /// The release, if `applies` to it.
    fn when(&self, applies: impl FnOnce(&Installation) -> bool) -> Option<&Installation> {
        self.installation
            .as_ref()
            .filter(|installation| applies(installation))
    }

    /// Runs `work` with a Kubernetes client, if it `applies` to the release.
    fn request(
        &self,
        applies: impl FnOnce(&Installation) -> bool,
        work: impl AsyncFnOnce(&Client, &Rollout, &Snapshot) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        self.when(applies).map_or(Ok(()), |it| {
            with_client(&it.rollout.desired.namespace, async |client| {
                work(client, &it.rollout, &it.live).await
            })
        })
    }

    fn execution(&self) -> Execution<'_> {
        let installation = self.installation.as_ref();
        Execution {
            clock: self.clock,
            phase: self.phase,
            cluster: installation.map(|it| it.rollout.desired.full_name.as_str()),
            succession: installation.and_then(|it| it.succession.as_ref()),
            tenure: self.tenure.as_ref(),
            is_scheduled: self.is_scheduled(),
            lacks_store: installation.is_some_and(|it| it.lacks_store),
            is_first_install: installation.is_some_and(Installation::was_just_created)
                && self.mark(degradation::RECONCILED).is_none(),
            ends_on_stall: self.phase == Phase::After
                && is_offline()
                && !self.is_scheduled()
                && self
                    .when(|it| it.live.outdated().next().is_some())
                    .is_some(),
        }
    }

    fn guard(&self, stage: Guard) -> Result<(), Failure> {
        let guarded = self.when(|it| {
            it.rollout.rendering.has_guards
                // Without a journal, this is left to the post-upgrade Job, after Helm has recreated it.
                && (stage != Guard::Protect || !it.lacks_store)
                && (stage != Guard::Install || it.rollout.rendering.has_install_store)
        });
        guarded.map_or(Ok(()), |it| {
            guards::run(stage, &it.rollout, &it.live, &self.execution())
        })
    }

    fn connection_secret(&self, stage: Secret) -> Result<(), Failure> {
        let credentials = self.access.credentials.as_deref();
        self.request(
            |it| it.rollout.rendering.connection.is_some(),
            async |client, rollout, _| {
                connection_secret::reconcile(client, rollout, credentials, stage).await
            },
        )
    }

    fn connect(&self, phase: Phase, scope: Scope) -> Result<Box<dyn Session>, Failure> {
        families::release(&self.file)?.connect(&Context {
            clock: self.clock,
            access: self.access,
            manifest: &self.file.rendering.values,
            phase: Some(phase),
            is_run: true,
            scope,
            skips_restarts: phase == Phase::After
                && self.when(|it| it.doomed_volume().is_some()).is_some(),
            has_deleted_claim: self.when(Installation::has_deleted_claim).is_some(),
            given_up: self.consent.given_up.as_ref(),
        })
    }

    /// Runs the family's operations.
    fn operate(&self) -> Result<(), Failure> {
        self.connect(self.phase, self.scope())?
            .run(&self.execution())
    }

    fn scope(&self) -> Scope {
        match self.requested.action {
            Some(Action::Rebalance) => return Scope::Rebalance,
            Some(Action::Reconcile) => return Scope::Reconcile,
            _ => {}
        }
        let Some(Installation { rollout, .. }) =
            self.when(|it| self.is_scheduled() && it.rollout.rendering.heals_restarts())
        else {
            return Scope::Usual;
        };
        let desired = &rollout.desired;
        let loses_data =
            midships_actions::restart::refusal(&desired.chart, &desired.values).is_some();
        // Pods that are outdated because of values whose hooks were skipped have passed none of the checks.
        if !loses_data && self.mark(degradation::RECONCILED).as_ref() == Some(&self.file.digest) {
            Scope::HealingRestarts
        } else {
            Scope::Usual
        }
    }

    fn act(&self, work: impl FnOnce(&Actions<'_>) -> Result<(), Failure>) -> Result<(), Failure> {
        self.actions(self.execution())?
            .as_ref()
            .map_or(Ok(()), work)
    }

    fn actions<'b>(&'b self, execution: Execution<'b>) -> Result<Option<Actions<'b>>, Failure> {
        let Some(installation) = &self.installation else {
            return Ok(None);
        };
        Ok(Some(Actions {
            desired: &installation.rollout.desired,
            servers: self
                .release
                .members(self.access, self.file.rendering.is_stopped())?,
            release: &*self.release,
            access: self.access,
            execution,
        }))
    }

    /// A failure is only logged. The next stage reports the same cause more precisely, and may be what removes it.
    fn reopen(&self, execution: Execution<'_>) {
        let failure = self
            .actions(execution)
            .and_then(|actions| actions.map_or(Ok(()), |actions| actions.reopen()))
            .err();
        if let Some(problem) = failure.as_ref().and_then(Failure::problem) {
            log::note(&format!(
                "WARNING: a master may still be read-only: {}",
                told(problem)
            ));
        }
    }

    /// A newer Job that is waiting does not prevent this, since it may fail before it gets that far.
    fn reopen_after_failure(&self) {
        if self
            .tenure
            .as_ref()
            .is_some_and(|tenure| tenure.hold() == Hold::Held)
        {
            self.reopen(Execution {
                succession: None,
                ends_on_stall: false,
                ..self.execution()
            });
        }
    }

    fn warn(&self, warnings: &[String]) {
        for warning in warnings {
            log::note(&format!("WARNING: {warning}"));
        }
        self.publish(Reason::ConfigurationWarning, warnings);
    }

    /// Creates Events, except on a schedule, which would repeat them.
    fn publish(&self, reason: Reason, messages: &[String]) {
        // The messages are also in the log, so a failed connection loses nothing.
        let _ = self.request(
            |_| !messages.is_empty() && !self.is_scheduled(),
            async |client, rollout, _| {
                let (store, reporter) = (
                    Store::new(client.clone(), &rollout.desired.full_name),
                    Reporter::new(identity(self.clock), None),
                );
                for message in messages {
                    reporter
                        .event(&store, reason, message, self.clock.now())
                        .await;
                }
                Ok(())
            },
        );
    }
}

fn own_hook_objects(run: &Run<'_>) -> Result<(), Failure> {
    run.request(
        |it| it.rollout.rendering.owns_hook_objects,
        async |client, rollout, _| guards::own_hook_objects(client, rollout).await,
    )
}

fn await_secrets(run: &Run<'_>) {
    if run.phase == Phase::After && run.file.rendering.creates_secrets {
        late_secrets::wait(|| run.release.missing_secret(run.access));
    }
}

fn await_new_pods(run: &Run<'_>) -> Result<(), Failure> {
    run.request(
        |_| true,
        async |client, rollout, _| {
            new_pods::wait(client, &rollout.desired.full_name).await;
            Ok(())
        },
    )
}

/// The checks that the templates can make only with `lookup`.
fn check_rendering(run: &Run<'_>) -> Result<(), Failure> {
    run.request(
        |it| is_offline() && it.rollout.rendering.has_guards && it.rollout.applied.is_some(),
        guards::check_rename,
    )?;
    run.request(
        |it| it.live.is_empty() && !it.rollout.rendering.pod_labels.is_empty(),
        async |client, rollout, _| guards::check_services(client, rollout).await,
    )?;
    Ok(run
        .when(|_| is_offline())
        .map_or(Ok(()), Installation::check_advisories)?)
}

fn check_deferrable(run: &Run<'_>) -> Result<(), Failure> {
    if let Some((installation, missing)) = run
        .installation
        .as_ref()
        .zip(run.release.missing_secret(run.access))
    {
        late_secrets::check_deferrable(&missing, &installation.changes()?)?;
        log::note(&format!("{missing} does not exist yet"));
    }
    Ok(())
}

/// Checks the credentials Secret, and waits until the servers admit this pod.
fn check_credentials(run: &Run<'_>) -> Result<(), Failure> {
    if let Some((installation, mount)) = run
        .installation
        .as_ref()
        .zip(run.access.credentials.as_deref())
    {
        run.warn(
            installation
                .check_secret(mount)?
                .as_ref()
                .map(told)
                .as_slice(),
        );
    }
    admission::wait(&run.release.addresses());
    Ok(())
}

/// A retried Job finds its own plan open, which is no reason to refuse.
fn require_no_plan(run: &Run<'_>) -> Result<(), Failure> {
    let own = (run.requested.action == Some(Action::Restart)).then_some(RESTARTS);
    run.request(
        |_| true,
        async |client, rollout, _| {
            let refusal = actions::unfinished(client, &rollout.desired.full_name, own).await?;
            refusal.map_or(Ok(()), |problem| Err(problem.into()))
        },
    )
}

/// Refuses what would restart or stop servers while a PVC is being deleted. An upgrade passes if a rebuild may need it first.
fn check_volumes(run: &Run<'_>) -> Result<(), Failure> {
    let Some((it, problem)) = run
        .installation
        .as_ref()
        .and_then(|it| Some((it, it.doomed_volume()?)))
    else {
        return Ok(());
    };
    if moves(&it.rollout, &it.live).iter().any(|one| one.is_marked)
        && !run.file.rendering.is_stopped()
    {
        // The interrupted replacement continues with that PVC.
        return Ok(());
    }
    let is_refused = match run.phase {
        Phase::After => it.has_pending_restart(),
        _ => {
            run.file.rendering.is_stopped()
                || (it.is_serving() && !it.is_rollback() && !it.adds_replicas())
        }
    };
    if is_refused {
        return Err(problem.into());
    }
    run.warn(&[told(&problem)]);
    Ok(())
}

fn discard(run: &Run<'_>) -> Result<(), Failure> {
    let Requested {
        pod,
        claim,
        accept_data_loss,
        ..
    } = run.requested;
    run.act(|actions| {
        run.note_rebuilt(actions, pod.clone());
        actions.run(&Request::DiscardAll {
            claims: pod.iter().cloned().zip(claim.iter().cloned()).collect(),
            accepts_loss: *accept_data_loss,
        })
    })
}

fn refill(run: &Run<'_>) -> Result<(), Failure> {
    let pods = run.rebuilt.take();
    let repair = || {
        run.require_lease()?;
        run.connect(run.phase, Scope::Refill)?.run(&Execution {
            is_scheduled: true,
            ..run.execution()
        })
    };
    if pods.is_empty() {
        return Ok(());
    }
    run.act(|actions| {
        grown_claims::restore(actions, &pods)?;
        rebuild::refill(actions, &pods, || run.operate(), repair)
    })
}

/// Runs `work` on the PVCs that the revision replaces, if there are any.
fn with_moves(
    run: &Run<'_>,
    work: impl FnOnce(&Actions<'_>, &[Move]) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let Some(Installation { rollout, live, .. }) = &run.installation else {
        return Ok(());
    };
    new_templates(rollout, live)?;
    match moves(rollout, live) {
        moves if moves.is_empty() => Ok(()),
        moves => run.act(|actions| work(actions, &moves)),
    }
}

fn replace_volumes(run: &Run<'_>) -> Result<(), Failure> {
    with_moves(run, |actions, moves| {
        volume_change::replace(actions, moves, |pod| {
            run.rebuilt.replace(vec![pod]);
            refill(run)?;
            run.guard(Guard::Label)?;
            run.require_lease()
        })
    })
}

fn warn_of_long_stop(run: &Run<'_>) {
    if let Some((installation, since)) = run
        .installation
        .as_ref()
        .zip(run.mark(long_stop::STOPPED_AT))
    {
        run.warn(&long_stop::losses(
            &installation.rollout.desired,
            &since,
            jiff::Timestamp::now(),
        ));
    }
}

fn check_stopped_changes(run: &Run<'_>) -> Result<(), Failure> {
    run.when(|_| true).map_or(Ok(()), |it| {
        stop::check_changes(&it.changes()?, it.was_stopped())?;
        let has_stale_consent =
            !it.was_stopped() && it.compare(stop::has_stale_consent) == Some(true);
        if has_stale_consent {
            return Err(stop::stale_consent().into());
        }
        Ok(())
    })
}

/// A rollback is never refused.
fn check_zones(run: &Run<'_>) -> Result<(), Failure> {
    let applies = |it: &Installation| {
        !it.is_rollback() && it.rollout.desired.values["zones"]["enabled"] == true
    };
    run.request(applies, async |client, rollout, _| {
        zones::check(client, &rollout.desired).await
    })
}

/// Checks what the restarted servers will need.
fn check_replacements(run: &Run<'_>) -> Result<(), Failure> {
    let Some(installation) =
        run.when(|it| it.trigger().is_some_and(Trigger::is_hook) && !it.is_rollback())
    else {
        return Ok(());
    };
    let checked = run.request(|_| true, probe::check);
    let asks_operations = match run.phase {
        // Their refusal is more precise: a downgrade is wrong whether or not its image exists.
        Phase::Before => matches!(checked, Err(Failure::Refused(_))) && !installation.is_new(),
        // The pre-upgrade Job may have run without this Secret.
        _ => {
            checked.is_ok()
                && run.file.rendering.creates_secrets
                && installation.live.mounts_new_secret()
        }
    };
    if asks_operations
        && let Some(problem) = run
            .connect(Phase::Before, Scope::Usual)?
            .refusal(Phase::Before)
    {
        return Err(problem.into());
    }
    checked
}

/// The Job of a restore that has been turned off still exists if it did not finish.
fn admit_clients(run: &Run<'_>) -> Result<(), Failure> {
    let abandoned = run.when(|it| {
        it.live
            .jobs
            .iter()
            .any(|job| job.metadata.name == Some(it.rollout.object("restore")))
    });
    abandoned.map_or(Ok(()), |_| {
        backup::upgrade::abandon_restore(&run.file, run.access)
    })
}

/// Argo CD checks the health of Deployments itself, and may create them in a later wave.
fn await_components(run: &Run<'_>) -> Result<(), Failure> {
    let succession = run
        .installation
        .as_ref()
        .and_then(|it| it.succession.as_ref());
    run.request(
        |it| it.rollout.rendering.has_deployments && !is_offline(),
        async |client, rollout, _| {
            components::wait(client, &rollout.desired.full_name, succession).await
        },
    )
}

/// Without the record, a later rebuild only asks for consent, so a failure does not fail the run.
fn record_in_sync(run: &Run<'_>) {
    let is_thorough = run.requested.action.is_some();
    if run
        .act(|actions| actions.record_in_sync(is_thorough))
        .is_err()
    {
        log::note("WARNING: cannot record which replicas are in sync; `reconcile` tries again");
    }
}

/// The alert `HooksSkipped` compares the `resourceVersion` of a ConfigMap with that of the applied values.
fn record_success(run: &Run<'_>) -> Result<(), Failure> {
    run.request(
        |it| it.rollout.rendering.has_guards,
        async |client, rollout, start| {
            let live = if undrained(rollout, start).is_empty() { Snapshot::default() } else { guards::read(client, &rollout.scope()).await? };
            let undrained = undrained(rollout, &live);
            for name in &undrained {
                log::note(&format!("WARNING: StatefulSet {name} is not in the values but may hold data; to drain it, {Reapply}"));
            }
            if undrained.is_empty() && rollout.rendering.records_success {
                let patch = serde_json::json!({"data": {"time": jiff::Timestamp::now().to_string()}});
                client.resources::<ConfigMap>().patch_existing(&rollout.object("synced"), patch).await?;
            }
            Ok(())
        },
    )
}

/// `doctor` compares this with the applied values to tell that hooks were skipped, also without alerts.
fn record_reconciled(run: &Run<'_>) {
    run.set_mark(degradation::RECONCILED, &run.file.digest);
    if !run.file.rendering.is_stopped() {
        run.set_mark(long_stop::STOPPED_AT, "");
    } else if run.mark(long_stop::STOPPED_AT).is_none() {
        let now = jiff::Timestamp::now().to_string();
        run.set_mark(long_stop::STOPPED_AT, &now);
        run.set_mark(long_stop::LAST_STOP, &now);
    }
}
