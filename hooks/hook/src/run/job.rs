//! The state of one run of a hook Job, which is read at its start and shared by all its stages.

use std::cell::RefCell;
use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::ConfigMap;
use midships_client_kubernetes::{Error, Reason, degradation};
use midships_engine::report::Outcome;
use midships_operations_guards::HelmRollout;

use super::consent::{DataLossConsent, DataLossConsentInputs};
use super::environment::Environment;
use super::installation::InstalledRelease;
use super::settled::{self, SettledSettings};
use super::triggers::{ReleaseState, StageSelector};
use crate::engine::execution::PhaseExecution;
use crate::engine::succession::JobTrigger;
use crate::engine::tenure::LeaseOwnership;
use crate::families;
use crate::families::registration::Release;
use crate::input::arguments::{Phase, RequestedAction, SecretMounts};
use crate::input::desired::DesiredFile;
use crate::output::failure::Failure;

/// One run of a hook Job, after it has waited for the lease and read its release.
pub(crate) struct JobRun<'a, E> {
    pub env: &'a E,
    pub phase: Phase,
    pub access: &'a SecretMounts,
    pub requested: &'a RequestedAction,
    /// The values, in which the `discard…` fields that do not apply to this run are off.
    pub file: DesiredFile,
    pub release: Box<dyn Release>,
    /// Absent for a release without servers, whose stages do not use it.
    pub installation: Option<InstalledRelease>,
    pub consent: DataLossConsent,
    /// The guarded settings whose values have not changed since a Job applied them.
    pub unchanged_settings: BTreeSet<String>,
    /// The pods whose volumes this run has discarded and not refilled yet.
    pub rebuilt: RefCell<Vec<String>>,
}

/// The applied values, from the API server: the kubelet updates the mounted copy up to a minute late. Returns `None` where the Role of an
/// older chart does not allow that.
pub(crate) fn applied_file(
    env: &impl Environment,
    full_name: &str,
) -> Result<Option<DesiredFile>, Failure> {
    let name = format!("{full_name}-after");
    let map = match env.get::<ConfigMap>(&name) {
        Err(Error::Refused { code: 403, .. }) => None,
        read => read?,
    };
    let data = map.and_then(|map| map.data).unwrap_or_default();
    Ok(DesiredFile::applied(&name, &data)?)
}

impl<'a, E: Environment> JobRun<'a, E> {
    /// Takes the lease, and then reads the release. The caller releases the lease, also after a failure.
    pub(crate) fn start(
        env: &'a E,
        file: DesiredFile,
        phase: Phase,
        access: &'a SecretMounts,
        requested: &'a RequestedAction,
    ) -> Result<Self, Failure> {
        let mut run = Self {
            env,
            phase,
            access,
            requested,
            release: env.release(&file)?,
            file,
            installation: None,
            consent: DataLossConsent::default(),
            unchanged_settings: BTreeSet::new(),
            rebuilt: RefCell::default(),
        };
        let Some(mut desired) = families::cluster(&run.file).filter(|_| phase != Phase::Delete)
        else {
            return Ok(run);
        };
        let succession = env.take_turn(phase, requested)?;
        if succession
            .as_ref()
            .is_some_and(|job| !job.trigger.is_hook())
            && phase == Phase::After
            && let Some(file) = applied_file(env, &desired.full_name)?
        {
            desired = families::cluster(&file).unwrap_or(desired);
            (run.release, run.file) = (env.release(&file)?, file);
        }
        let rollout =
            HelmRollout::new(desired, run.file.rendering.clone(), run.release.workloads());
        let installation =
            InstalledRelease::read(env, rollout, run.file.revision, phase, succession)?;
        let found = DataLossConsentInputs {
            mark: &|key| env.mark(key),
            now: env.now(),
            down: installation.pods_down(),
        };
        let desired = &installation.rollout.desired;
        run.consent = DataLossConsent::of(
            &desired.chart,
            &desired.values,
            installation.origin(),
            &found,
        );
        // Turn off the `discard…` fields that do not apply to this run, so that the family's
        // operations cannot discard data because of them.
        for (pointer, off) in &run.consent.withheld {
            run.file.set(pointer, off.clone());
        }
        run.release = env.release(&run.file)?;
        installation.hide_chart_update(&mut run.file);
        env.set_succession(installation.succession.clone());
        for (key, mark) in &run.consent.marks {
            env.set_mark(key, mark);
        }
        run.settle(&installation);
        run.installation = Some(installation);
        Ok(run)
    }

    /// Finds the guarded settings whose values are unchanged, and forgets those that the applied values have changed.
    fn settle(&mut self, installation: &InstalledRelease) {
        let wanted = self.release.guarded_settings();
        let applied = installation.rollout.applied_desired().and_then(|desired| {
            let mut file = self.file.clone();
            file.desired = desired.clone();
            Some(self.env.release(&file).ok()?.guarded_settings())
        });
        let mark = self.env.mark(settled::MARK);
        let settled = SettledSettings::read(mark.as_deref(), applied.as_ref().unwrap_or(&wanted));
        if mark.is_some() || !wanted.is_empty() {
            self.env.set_mark(settled::MARK, &settled.mark());
        }
        self.unchanged_settings = settled.unchanged(&wanted);
    }

    /// Collects the facts that select the stages of this run.
    pub(crate) fn situation(&self) -> StageSelector {
        let lacks_secret = || {
            self.file.rendering.creates_secrets
                && self.release.needs_secrets()
                && self.release.missing_secret(self.access).is_some()
        };
        StageSelector {
            phase: self.phase,
            trigger: self
                .installation
                .as_ref()
                .and_then(InstalledRelease::trigger),
            action: self.requested.action,
            stops: self.file.desired.is_stopped(),
            release: match &self.installation {
                None => ReleaseState::WithoutServers,
                Some(installation) if installation.is_new() => ReleaseState::New,
                Some(installation) if installation.was_stopped() => ReleaseState::Stopped,
                Some(it) if lacks_secret() || self.awaits_secret(it) => ReleaseState::WithoutSecret,
                Some(_) => ReleaseState::Running,
            },
        }
    }

    /// Whether a Secret in use does not work, and Helm's apply may correct it. Failing the
    /// pre-upgrade hook would prevent that correction.
    fn awaits_secret(&self, it: &InstalledRelease) -> bool {
        let rendering = &self.file.rendering;
        if !rendering.creates_secrets || self.file.desired.is_stopped() || !it.keeps_secrets() {
            return false;
        }
        self.env.await_network(&self.release.addresses());
        let mount = self.access.credentials.as_deref();
        mount.is_some_and(|mount| it.check_secret(mount).is_err())
            || self.release.rejects_secret(self.file.values(), self.access)
    }

    /// Returns advice to print with a failure, about a `discard…` field or the deployment tool.
    pub(crate) fn advice(&self, failure: &Failure) -> Option<String> {
        let consent = failure
            .problem()
            .and_then(|problem| self.consent.explain(problem));
        let deployment = self
            .installation
            .as_ref()
            .and_then(InstalledRelease::advice);
        consent
            .into_iter()
            .chain(deployment)
            .reduce(|first, second| format!("{first}. Also, {second}"))
    }

    /// Ends the run if it has lost the lease.
    pub(crate) fn require_lease(&self) -> Result<(), Failure> {
        if self.env.hold() == Some(LeaseOwnership::Ended) {
            self.env.log(&Outcome::Superseded.to_string());
            return Err(Failure::Ended(Outcome::Superseded, Vec::new()));
        }
        Ok(())
    }

    /// Whether self-healing has started the Job.
    pub(crate) fn is_scheduled(&self) -> bool {
        self.installation
            .as_ref()
            .and_then(InstalledRelease::trigger)
            == Some(JobTrigger::Schedule)
    }

    /// Returns the state of the installed release, if there is one and the predicate `applies` is
    /// true for it.
    pub(crate) fn when(
        &self,
        applies: impl FnOnce(&InstalledRelease) -> bool,
    ) -> Option<&InstalledRelease> {
        self.installation
            .as_ref()
            .filter(|installation| applies(installation))
    }

    /// Whether an upgrade repeats the reconciled values, and all pods are ready and up to date.
    fn is_unchanged(&self, it: &InstalledRelease) -> bool {
        it.trigger().is_some_and(JobTrigger::is_hook)
            && (self.phase == Phase::After || it.was_reconciled)
            && it.pending_restarts().is_empty()
            && it.pods_down().is_empty()
            && self.env.mark(degradation::RECONCILED).as_ref() == Some(&self.file.digest)
    }

    /// How this run's operations are supervised.
    pub(crate) fn execution(&self) -> PhaseExecution<'_> {
        let installation = self.installation.as_ref();
        PhaseExecution {
            cluster: installation.map(|it| it.rollout.desired.full_name.as_str()),
            succession: installation.and_then(|it| it.succession.as_ref()),
            is_scheduled: self.is_scheduled(),
            checks_admission: installation.is_some_and(|it| it.rollout.desired.checks_admission()),
            lacks_store: installation.is_some_and(|it| it.lacks_store),
            is_first_install: installation.is_some_and(|it| it.was_just_created(self.env.time()))
                && self.env.mark(degradation::RECONCILED).is_none(),
            is_unchanged: installation.is_some_and(|it| self.is_unchanged(it)),
            ends_on_stall: self.phase == Phase::After
                && self.env.is_offline()
                && !self.is_scheduled()
                && installation.is_some_and(|it| it.live.outdated().next().is_some()),
            ..self.env.execution(self.phase)
        }
    }

    /// Logs and publishes warnings.
    pub(crate) fn warn(&self, warnings: &[String]) {
        for warning in warnings {
            self.env.log(&format!("WARNING: {warning}"));
        }
        self.publish(Reason::ConfigurationWarning, warnings);
    }

    /// Creates Events, except on a schedule, which would repeat them.
    pub(crate) fn publish(&self, reason: Reason, messages: &[String]) {
        if self.installation.is_some() && !messages.is_empty() && !self.is_scheduled() {
            self.env.publish(reason, messages);
        }
    }
}
