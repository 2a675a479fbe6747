//! `run`: reconciles a release, or only repairs it when the self-healing schedule started the Job.

use midships_client_kubernetes::{Reason, Store};

use crate::arguments::{self, Phase};
use crate::clock::Clock;
use crate::connection_secret::{Connection, Stage};
use crate::desired::File;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::guards::Guards;
use crate::installation::Installation;
use crate::operate::{identity, runtime, told, with_client};
use crate::registration::{Context, Release};
use crate::reporter::Reporter;
use crate::session::Session;
use crate::session::execution::Execution;
use crate::succession::Trigger;
use crate::{admission, backup, deployer, families, late_secrets, log, zones};

/// Runs one phase for a release.
pub fn run(arguments: &arguments::Run) -> Exit {
    let mut run = Run {
        arguments,
        clock: Clock::start(),
        installation: None,
    };
    let Err(failure) = run.execute() else {
        return Exit::Done;
    };
    if let Failure::Refused(problem) = &failure {
        run.publish(Reason::OperationRefused, &[told(problem)]);
    }
    failure.conclude(
        run.clock,
        run.installation
            .as_ref()
            .and_then(Installation::advice)
            .as_deref(),
    )
}

struct Run<'a> {
    arguments: &'a arguments::Run,
    clock: Clock,
    /// Absent for a topic transfer, which has no cluster of its own.
    installation: Option<Installation>,
}

impl Run<'_> {
    fn execute(&mut self) -> Result<(), Failure> {
        let phase = self.arguments.phase;
        let file = File::read(&self.arguments.desired)?;
        let release = families::release(&file)?;
        if let Some(desired) = families::cluster(&file).filter(|_| phase != Phase::Delete) {
            let (namespace, now) = (desired.namespace.clone(), self.clock.now());
            self.installation = Some(with_client(&namespace, async |client| {
                Ok(Installation::read(client, desired, file.revision, phase, now).await?)
            })?);
        }
        if phase == Phase::After && !self.is_scheduled() && late_secrets::are_expected(&file) {
            late_secrets::wait(|| release.missing_secret(&self.arguments.access));
        }
        match &self.installation {
            Some(installation) => self.reconcile(installation, &*release, file),
            None => self.operate(&file, false),
        }
    }

    fn reconcile(
        &self,
        installation: &Installation,
        release: &dyn Release,
        mut file: File,
    ) -> Result<(), Failure> {
        let arguments::Run { phase, access, .. } = self.arguments;
        let namespace = &installation.desired.namespace;
        let guards = installation.rollout(&file, release.workloads());
        let guards = guards
            .map(|rollout| {
                with_client(namespace, async |client| {
                    Guards::start(client, rollout, &mut file).await
                })
            })
            .transpose()?;
        let guards = guards.as_ref().filter(|_| !self.is_scheduled());
        if deployer::is_offline() {
            installation.check_advisories()?;
        }
        let may_defer = *phase == Phase::Before
            && !installation.is_new()
            && release.needs_secrets()
            && late_secrets::are_expected(&file);
        if let Some(missing) = release.missing_secret(access).filter(|_| may_defer) {
            late_secrets::check_deferrable(&missing, &installation.changes()?)?;
            log::note(&format!(
                "Done: {missing} does not exist yet. The post-upgrade Job waits for it, then runs the checks"
            ));
            return Ok(());
        }
        if let Some(warning) = access
            .credentials
            .as_deref()
            .map_or(Ok(None), |mount| installation.check_secret(mount))?
        {
            self.warn(&[told(&warning)]);
        }
        admission::wait(&release.addresses());
        if self.is_scheduled() {
            self.operate(&file, false)?;
            return self.connection_secret(&file, Stage::Pending);
        }
        self.connection_secret(&file, Stage::Checking)?;
        release.preflight(&installation.desired.values, access)?;
        if installation.is_new() {
            release.check_new(access)?;
        } else {
            self.check_zones(installation, Phase::Before)?;
        }
        if let Some(guards) = guards.filter(|_| {
            installation.trigger().is_some_and(Trigger::is_hook) && !installation.is_rollback()
        }) {
            self.check_restarts(installation, guards, &file)?;
        }
        if installation.is_new() {
            self.connection_secret(&file, Stage::Applied)?;
            log::note("Done: the release is not installed yet");
            return Ok(());
        }
        self.operate(
            &file,
            *phase == Phase::After
                && deployer::is_offline()
                && guards.is_some_and(Guards::has_outdated_pods),
        )?;
        if *phase == Phase::After {
            self.connection_secret(&file, Stage::Applied)?;
            self.warn(&release.warnings(access)?);
        } else {
            self.connection_secret(&file, Stage::Pending)?;
        }
        release.clean_up(access, *phase)?;
        backup::upgrade::follow(self.arguments)?;
        if let Some(guards) = guards {
            with_client(namespace, async |client| guards.finish(client).await)?;
        }
        self.check_zones(installation, Phase::After)
    }

    fn connection_secret(&self, file: &File, stage: Stage) -> Result<(), Failure> {
        let (Some(connection), Some(Installation { desired, .. })) =
            (Connection::of(file), &self.installation)
        else {
            return Ok(());
        };
        let credentials = self.arguments.access.credentials.as_deref();
        with_client(&desired.namespace, async |client| {
            connection
                .reconcile(client, &desired.full_name, credentials, stage)
                .await
        })
    }

    /// Checks what the restarted servers will need.
    fn check_restarts(
        &self,
        installation: &Installation,
        guards: &Guards,
        file: &File,
    ) -> Result<(), Failure> {
        let checked = with_client(&installation.desired.namespace, async |client| {
            guards.check_replacements(client).await
        });
        let asks_operations = match self.arguments.phase {
            // Their refusal is more precise: a downgrade is wrong whether or not its image exists.
            Phase::Before => matches!(checked, Err(Failure::Refused(_))) && !installation.is_new(),
            // The pre-upgrade Job may have run without this Secret.
            _ => checked.is_ok() && late_secrets::are_expected(file) && guards.mounts_new_secret(),
        };
        let refusal = if asks_operations {
            self.connect(file, Phase::Before)?.refusal(Phase::Before)
        } else {
            None
        };
        refusal.map_or(checked, |problem| Err(problem.into()))
    }

    fn connect(&self, file: &File, phase: Phase) -> Result<Box<dyn Session>, Failure> {
        families::release(file)?.connect(&Context {
            clock: self.clock,
            access: &self.arguments.access,
            phase: Some(phase),
            is_run: true,
        })
    }

    fn operate(&self, file: &File, ends_on_stall: bool) -> Result<(), Failure> {
        let (installation, phase) = (self.installation.as_ref(), self.arguments.phase);
        self.connect(file, phase)?.run(&Execution {
            clock: self.clock,
            phase,
            cluster: installation.map(|it| it.desired.full_name.as_str()),
            succession: installation.and_then(|it| it.succession.as_ref()),
            is_scheduled: self.is_scheduled(),
            lacks_store: installation
                .and_then(|it| it.applied.as_ref())
                .is_some_and(|applied| !applied.has_store),
            ends_on_stall,
        })
    }

    /// Checks the zones of the pods, if this run is of the given phase. A rollback is never refused.
    fn check_zones(&self, installation: &Installation, phase: Phase) -> Result<(), Failure> {
        if phase != self.arguments.phase || installation.is_rollback() {
            return Ok(());
        }
        runtime()
            .map_err(Failure::Crash)?
            .block_on(zones::check(&installation.desired))
    }

    fn warn(&self, warnings: &[String]) {
        for warning in warnings {
            log::note(&format!("WARNING: {warning}"));
        }
        self.publish(Reason::ConfigurationWarning, warnings);
    }

    /// Creates Events, except on a schedule, which would repeat them.
    fn publish(&self, reason: Reason, messages: &[String]) {
        let Some(Installation { desired, .. }) = self
            .installation
            .as_ref()
            .filter(|_| !messages.is_empty() && !self.is_scheduled())
        else {
            return;
        };
        // The messages are also in the log, so a failed connection loses nothing.
        let _ = with_client(&desired.namespace, async |client| {
            let (store, reporter) = (
                Store::new(client.clone(), &desired.full_name),
                Reporter::new(identity(self.clock), None),
            );
            for message in messages {
                reporter
                    .event(&store, reason, message, self.clock.now())
                    .await;
            }
            Ok(())
        });
    }

    fn is_scheduled(&self) -> bool {
        self.installation.as_ref().and_then(Installation::trigger) == Some(Trigger::Schedule)
    }
}
