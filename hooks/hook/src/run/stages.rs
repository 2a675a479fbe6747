//! The ordered list of stages for each trigger of a Job, and what each stage does.

use midships_client_kubernetes::dynamic::Kind;
use midships_client_kubernetes::{Client, Reason, Store, degradation};
use midships_engine::journal::hash;
use midships_engine::remedy::Remedy::Reapply;
use midships_operations_guards::{Rollout, Snapshot, Stage as Guard, undrained};
use midships_operations_members::Request;

use super::connection_secret::{self, Stage as Secret};
use super::installation::Installation;
use super::{actions, components, guards, new_pods, probe, stop, zones};
use crate::engine::execution::Execution;
use crate::engine::reporter::Reporter;
use crate::engine::session::Session;
use crate::engine::succession::Trigger;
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

type Stage = fn(&Run<'_>) -> Result<(), Failure>;

/// Nothing has been applied yet: a first install or sync, or the upgrade after a refused install.
const PRE_INSTALL: &[Stage] = &[
    own_hook_objects,
    check_rendering,
    check_credentials,
    |run| run.connection_secret(Secret::Checking),
    preflight,
    |run| Ok(run.release.check_new(run.access)?),
    check_replacements,
    |run| run.guard(Guard::Install),
    |run| run.connection_secret(Secret::Applied),
    |_| done("the release is not installed yet"),
];

/// Before an upgrade or a rollback is applied.
const PRE_UPGRADE: &[Stage] = &[
    own_hook_objects,
    protect,
    check_rendering,
    check_credentials,
    |run| run.connection_secret(Secret::Checking),
    preflight,
    check_zones,
    check_replacements,
    announce_return,
    |run| run.guard(Guard::Prepare),
    operate,
    |run| run.connection_secret(Secret::Pending),
    |run| run.release.clean_up(run.access, run.phase),
    |run| backup::upgrade::keep_open(&run.file),
    |run| run.guard(Guard::Finish),
];

/// The same, when only the apply creates the Secret with which the Job reaches the servers.
const PRE_UPGRADE_WITHOUT_SECRET: &[Stage] = &[
    own_hook_objects,
    protect,
    check_rendering,
    check_deferrable,
    |run| run.guard(Guard::Prepare),
    |_| {
        done("a Secret does not exist yet. The post-upgrade Job waits for it, then runs the checks")
    },
];

/// After an install, an upgrade or a rollback is applied, and in a Job that a user creates from the CronJob.
const POST_UPGRADE: &[Stage] = &[
    own_hook_objects,
    protect,
    await_secrets,
    check_rendering,
    await_new_pods,
    check_credentials,
    |run| run.connection_secret(Secret::Pending),
    preflight,
    check_replacements,
    |run| run.guard(Guard::Resize),
    |run| run.guard(Guard::Prepare),
    operate,
    |run| run.connection_secret(Secret::Applied),
    warn,
    admit_clients,
    |run| run.guard(Guard::Finish),
    |run| run.release.clean_up(run.access, run.phase),
    await_components,
    record_success,
    record_reconciled,
    check_zones,
];

/// Before `stopped` is applied to a running release.
const PRE_STOP: &[Stage] = &[
    own_hook_objects,
    protect,
    check_rendering,
    check_stopped_changes,
    check_credentials,
    require_no_plan,
    |run| run.act(Request::Stop),
];

/// Before any upgrade of a stopped release, including the one that starts it.
const PRE_UPGRADE_STOPPED: &[Stage] = &[
    own_hook_objects,
    protect,
    check_rendering,
    check_stopped_changes,
    |_| done("the release is stopped, so no server is checked"),
];

/// After `stopped` is applied.
const POST_STOP: &[Stage] = &[
    own_hook_objects,
    |run| {
        run.request(
            |_| true,
            async |client, rollout, _| stop::wait(client, &rollout.desired.full_name).await,
        )
    },
    record_success,
    record_reconciled,
    |_| done("the release is stopped, and its volumes are kept"),
];

/// Self-healing, whose `operate` runs only the family's repairs.
const SCHEDULE: &[Stage] = &[
    protect,
    check_credentials,
    |run| run.guard(Guard::Prepare),
    operate,
    |run| run.connection_secret(Secret::Pending),
];

/// `switchover`.
const SWITCHOVER: &[Stage] = &[check_credentials, require_no_plan, |run| {
    run.act(Request::Switchover(run.requested.pod.clone()))
}];

/// `rebalance`, whose `operate` runs only that operation.
const REBALANCE: &[Stage] = &[check_credentials, require_no_plan, operate];

/// `rebuild`. The family's own operations refill the member, as they do after any lost volume.
const REBUILD: &[Stage] = &[
    check_credentials,
    |run| {
        run.act(Request::Discard(
            run.requested.pod.clone().unwrap_or_default(),
            run.requested.claim.clone().unwrap_or_default(),
        ))
    },
    operate,
    |run| {
        run.act(Request::Refill(
            run.requested.pod.clone().unwrap_or_default(),
        ))
    },
];

/// A topic transfer, which has no servers of its own, and the pre-delete hook.
const OPERATION: &[Stage] = &[await_secrets, operate];

/// Runs one phase for a release.
pub fn run(phase: Phase, source: &Source, requested: &Requested) -> Exit {
    let clock = Clock::start();
    let run = match Run::start(phase, source, requested, clock) {
        Ok(run) => run,
        Err(failure) => return failure.conclude(clock, None),
    };
    let Err(failure) = run.stages().iter().try_for_each(|stage| stage(&run)) else {
        return Exit::Done;
    };
    if let Failure::Refused(problem) = &failure {
        run.publish(Reason::OperationRefused, &[told(problem)]);
    }
    failure.conclude(
        clock,
        run.installation
            .as_ref()
            .and_then(Installation::advice)
            .as_deref(),
    )
}

struct Run<'a> {
    phase: Phase,
    access: &'a Access,
    requested: &'a Requested,
    clock: Clock,
    file: File,
    /// The hash of `desired.json` when the run started. A later apply updates the mounted file.
    digest: String,
    release: Box<dyn Release>,
    /// Absent for [`OPERATION`], whose stages do not use it.
    installation: Option<Installation>,
}

impl<'a> Run<'a> {
    fn start(
        phase: Phase,
        source: &'a Source,
        requested: &'a Requested,
        clock: Clock,
    ) -> Result<Self, Failure> {
        let mut file = File::read(&source.desired)?;
        let digest = hash(&std::fs::read_to_string(&source.desired).unwrap_or_default());
        let release = families::release(&file)?;
        let mut installation = None;
        if let Some(desired) = families::cluster(&file).filter(|_| phase != Phase::Delete) {
            let rollout =
                Rollout::new(desired.clone(), file.rendering.clone(), release.workloads());
            let read = with_client(&desired.namespace, async |client| {
                Installation::read(client, rollout, file.revision, phase, clock.now()).await
            })?;
            installation.insert(read).hide_chart_update(&mut file);
        }
        Ok(Self {
            phase,
            access: &source.access,
            requested,
            clock,
            file,
            digest,
            release,
            installation,
        })
    }

    fn stages(&self) -> &'static [Stage] {
        let lacks_secret = || {
            self.file.rendering.creates_secrets
                && self.release.needs_secrets()
                && self.release.missing_secret(self.access).is_some()
        };
        match (&self.installation, self.phase) {
            (None, _) => OPERATION,
            (_, Phase::After) if self.file.rendering.is_stopped() => POST_STOP,
            _ if self.is_scheduled() => SCHEDULE,
            _ if self.requested.action == Some(Action::Switchover) => SWITCHOVER,
            _ if self.requested.action == Some(Action::Rebalance) => REBALANCE,
            _ if self.requested.action == Some(Action::Rebuild) => REBUILD,
            (Some(installation), _) if installation.is_new() => PRE_INSTALL,
            (Some(installation), Phase::Before) if installation.was_stopped() => {
                PRE_UPGRADE_STOPPED
            }
            (_, Phase::Before) if self.file.rendering.is_stopped() => PRE_STOP,
            (_, Phase::Before) if lacks_secret() => PRE_UPGRADE_WITHOUT_SECRET,
            (_, Phase::Before) => PRE_UPGRADE,
            _ => POST_UPGRADE,
        }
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
            is_scheduled: self.is_scheduled(),
            lacks_store: installation.is_some_and(|it| it.lacks_store),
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

    fn connect(&self, phase: Phase) -> Result<Box<dyn Session>, Failure> {
        families::release(&self.file)?.connect(&Context {
            clock: self.clock,
            access: self.access,
            phase: Some(phase),
            is_run: true,
            scope: self.scope()?,
        })
    }

    fn scope(&self) -> Result<Scope, Failure> {
        match self.requested.action {
            Some(Action::Rebalance) => return Ok(Scope::Rebalance),
            Some(Action::Reconcile) => return Ok(Scope::Reconcile),
            _ => {}
        }
        let Some(Installation { rollout, .. }) =
            self.when(|it| self.is_scheduled() && it.rollout.rendering.heals_restarts())
        else {
            return Ok(Scope::Usual);
        };
        let desired = &rollout.desired;
        let family = midships_questions_releases::families::of_chart(&desired.chart);
        let loses_data = family.is_none_or(|family| {
            (family.restart_refusal)(&desired.chart, &desired.values).is_some()
        });
        // Pods that are outdated because of values whose hooks were skipped have passed none of the checks.
        with_client(&desired.namespace, async |client| {
            let mut store = Store::new(client.clone(), &desired.full_name);
            let is_reconciled = store.read_lease().await.is_ok()
                && store.lease_mark(degradation::RECONCILED) == Some(&self.digest);
            Ok(if is_reconciled && !loses_data {
                Scope::HealingRestarts
            } else {
                Scope::Usual
            })
        })
    }

    fn act(&self, request: Request) -> Result<(), Failure> {
        self.when(|_| true).map_or(Ok(()), |it| {
            actions::run(
                request,
                &it.rollout.desired,
                self.release.members(self.access)?,
                self.access.credentials.as_deref(),
                &self.execution(),
            )
        })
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

/// Without a journal, this is left to the post-upgrade Job, after Helm has recreated it.
fn protect(run: &Run<'_>) -> Result<(), Failure> {
    run.when(|it| !it.lacks_store)
        .map_or(Ok(()), |_| run.guard(Guard::Protect))
}

#[allow(clippy::unnecessary_wraps, reason = "it is a stage")]
fn await_secrets(run: &Run<'_>) -> Result<(), Failure> {
    if run.phase == Phase::After && run.file.rendering.creates_secrets {
        late_secrets::wait(|| run.release.missing_secret(run.access));
    }
    Ok(())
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

fn require_no_plan(run: &Run<'_>) -> Result<(), Failure> {
    run.request(
        |_| true,
        async |client, rollout, _| {
            actions::require_no_plan(client, &rollout.desired.full_name).await
        },
    )
}

fn check_stopped_changes(run: &Run<'_>) -> Result<(), Failure> {
    run.when(|_| true).map_or(Ok(()), |it| {
        Ok(stop::check_changes(&it.changes()?, it.was_stopped())?)
    })
}

fn preflight(run: &Run<'_>) -> Result<(), Failure> {
    run.release.preflight(run.file.values(), run.access)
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
    if asks_operations && let Some(problem) = run.connect(Phase::Before)?.refusal(Phase::Before) {
        return Err(problem.into());
    }
    checked
}

/// Runs the family's operations under the lease.
fn operate(run: &Run<'_>) -> Result<(), Failure> {
    run.connect(run.phase)?.run(&run.execution())
}

fn warn(run: &Run<'_>) -> Result<(), Failure> {
    run.warn(&run.release.warnings(run.file.values(), run.access)?);
    Ok(())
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

#[allow(clippy::unnecessary_wraps, reason = "it is a stage")]
fn announce_return(run: &Run<'_>) -> Result<(), Failure> {
    run.warn(
        run.installation
            .as_ref()
            .and_then(Installation::describe_return)
            .as_slice(),
    );
    Ok(())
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
                client.objects(Kind::CONFIG_MAP).patch(&rollout.object("synced"), patch).await?;
            }
            Ok(())
        },
    )
}

/// `doctor` compares this with the applied values to tell that hooks were skipped, also without alerts.
fn record_reconciled(run: &Run<'_>) -> Result<(), Failure> {
    run.request(
        |_| true,
        async |client, rollout, _| {
            let mut store = Store::new(client.clone(), &rollout.desired.full_name);
            for _ in 0..20 {
                if store
                    .mark_free_lease(degradation::RECONCILED, &run.digest)
                    .await
                    == Ok(true)
                {
                    break;
                }
                tokio::time::sleep(std::time::Duration::from_millis(500)).await;
            }
            Ok(())
        },
    )
}

#[allow(clippy::unnecessary_wraps, reason = "it ends a list of stages")]
fn done(why: &str) -> Result<(), Failure> {
    log::note(&format!("Done: {why}"));
    Ok(())
}
