//! `run`: reconciles a release, or only repairs it when the self-healing schedule started the Job.

use midships_client_kubernetes::{Client, Reason, Store};

use crate::admission;
use crate::arguments::{self, Phase};
use crate::backup;
use crate::chart_update;
use crate::clock::Clock;
use crate::desired::File;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::families;
use crate::installation::Installation;
use crate::log;
use crate::operate::{identity, runtime, told};
use crate::registration::Context;
use crate::reporter::Reporter;
use crate::session::execution::Execution;
use crate::succession::Trigger;
use crate::zones;

/// Runs one phase for a release.
pub fn run(arguments: &arguments::Run) -> Exit {
    let mut run = Run {
        arguments,
        clock: Clock::start(),
        installation: None,
    };
    match run.execute() {
        Ok(()) => Exit::Done,
        Err(failure) => {
            let advice = run
                .installation
                .as_ref()
                .and_then(Installation::rollback_advice);
            failure.conclude(run.clock, advice.as_deref())
        }
    }
}

struct Run<'a> {
    arguments: &'a arguments::Run,
    clock: Clock,
    /// Absent for a topic transfer, which has no cluster of its own.
    installation: Option<Installation>,
}

impl Run<'_> {
    fn execute(&mut self) -> Result<(), Failure> {
        let arguments::Run {
            phase,
            desired,
            access,
        } = self.arguments;
        let mut file = File::read(desired)?;
        let mut release = families::release(&file)?;
        runtime()
            .map_err(Failure::Crash)?
            .block_on(self.inspect(&file))?;
        admission::wait(&release.addresses());
        if let Some(installation) = self.installation.as_ref().filter(|_| !self.is_scheduled()) {
            release.preflight(&installation.desired.values, access)?;
        }
        if self.installation.as_ref().is_some_and(Installation::is_new) {
            release.check_new(access)?;
            self.log("Done: the release is not installed yet");
            return Ok(());
        }
        if let Some(templates) = self.kept_templates() {
            file.set_templates(templates);
            release = families::release(&file)?;
        }
        self.check_zones(Phase::Before)?;
        let session = release.connect(&Context {
            clock: self.clock,
            access,
            phase: Some(*phase),
            is_run: true,
        })?;
        let installation = self.installation.as_ref();
        let applied = installation.and_then(|it| it.applied.as_ref());
        session.run(&Execution {
            clock: self.clock,
            phase: *phase,
            cluster: installation.map(|it| it.desired.full_name.as_str()),
            succession: installation.and_then(|it| it.succession.as_ref()),
            is_scheduled: self.is_scheduled(),
            lacks_store: applied.is_some_and(|applied| !applied.has_store),
        })?;
        self.warn(&file)?;
        if installation.is_some() && !self.is_scheduled() {
            backup::upgrade::follow(self.arguments)?;
        }
        self.check_zones(Phase::After)
    }

    fn warn(&self, file: &File) -> Result<(), Failure> {
        let is_due = self.arguments.phase == Phase::After && !self.is_scheduled();
        let Some(Installation { desired, .. }) = self.installation.as_ref().filter(|_| is_due)
        else {
            return Ok(());
        };
        for text in families::release(file)?.warnings(&self.arguments.access)? {
            self.log(&format!("WARNING: {text}"));
            let runtime = runtime().map_err(Failure::Crash)?;
            let client = runtime.block_on(Client::connect(Some(&desired.namespace)))?;
            let (store, reporter) = (
                Store::new(client, &desired.full_name),
                Reporter::new(identity(self.clock), None),
            );
            runtime.block_on(reporter.event(
                &store,
                Reason::ConfigurationWarning,
                &text,
                self.clock.now(),
            ));
        }
        Ok(())
    }

    fn kept_templates(&self) -> Option<serde_json::Value> {
        let installation = self.installation.as_ref()?;
        let manifest =
            std::fs::read_to_string(self.arguments.desired.with_file_name("manifest.json")).ok();
        chart_update::kept_templates(
            &installation.applied.as_ref()?.data,
            &installation.desired.values,
            manifest.as_ref(),
        )
    }

    /// Checks the zones of the pods, if this run is of the given phase. A rollback is never refused, and a schedule cannot move pods.
    fn check_zones(&self, phase: Phase) -> Result<(), Failure> {
        match &self.installation {
            Some(installation)
                if phase == self.arguments.phase
                    && !self.is_scheduled()
                    && !installation.is_rollback() =>
            {
                runtime()
                    .map_err(Failure::Crash)?
                    .block_on(zones::check(&installation.desired))
            }
            _ => Ok(()),
        }
    }

    /// Reads the installation and checks its Secret.
    async fn inspect(&mut self, file: &File) -> Result<(), Failure> {
        let arguments::Run { phase, access, .. } = self.arguments;
        let Some(desired) = families::cluster(file).filter(|_| *phase != Phase::Delete) else {
            return Ok(());
        };
        let now = self.clock.now();
        let client = Client::connect(Some(&desired.namespace)).await?;
        let installation = Installation::read(&client, desired, file.revision, *phase, now).await?;
        if *phase == Phase::After {
            chart_update::keep_pods(&client, &installation.desired.full_name, self.clock).await?;
        }
        let store = Store::new(client, &installation.desired.full_name);
        let checked = access
            .credentials
            .as_deref()
            .map_or(Ok(None), |mount| installation.check_secret(mount));
        self.installation = Some(installation);
        let (reason, problem) = match &checked {
            Ok(None) => return Ok(()),
            Ok(Some(warning)) => {
                self.log(&format!("WARNING: {}", told(warning)));
                (Reason::ConfigurationWarning, warning)
            }
            Err(problem) => (Reason::OperationRefused, problem),
        };
        if !self.is_scheduled() {
            Reporter::new(identity(self.clock), None)
                .event(&store, reason, &told(problem), now)
                .await;
        }
        checked.map(drop).map_err(Failure::Refused)
    }

    fn is_scheduled(&self) -> bool {
        self.installation.as_ref().and_then(Installation::trigger) == Some(Trigger::Schedule)
    }

    fn log(&self, text: &str) {
        log::line(self.clock.now(), text);
    }
}
