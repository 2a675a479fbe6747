//! Checks with a probe pod that the replacements of the servers can be admitted, scheduled and started.

use std::time::Duration;

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{EmptyDirVolumeSource, Event, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use midships_client_kubernetes::degradation::RECONCILED;
use midships_client_kubernetes::{ApplyMode, Error};
use midships_engine::step::Problem;
use midships_operations_guards::checks::admission::is_dry_run_unavailable;
use midships_operations_guards::checks::replacement::evidence::{self, ProbeOutcome};
use midships_operations_guards::checks::replacement::{
    ReplacementPod, complete, may_preempt, replacements, unchanged, within_limit_range,
};
use midships_operations_guards::objects::{ObjectMetadataAccess, reference, spec};
use midships_operations_guards::{HelmRollout, ReleaseObjectSnapshot};
use serde_json::json;

use super::operations;
use crate::families::registration::OperationScope;
use crate::input::arguments::Phase;
use crate::input::late_secrets::MOUNT_SECONDS;
use crate::output::failure::Failure;
use crate::run::environment::Environment;
use crate::run::installation::InstalledRelease;
use crate::run::job::JobRun;

const POLL: Duration = Duration::from_millis(500);
/// How long a probe pod may be unschedulable. Autoscalers check for Pending pods about every 10
/// seconds.
const AUTOSCALER_SECONDS: u64 = 45;
/// How long an image pull may keep failing. It allows for the kubelet's retry after 10 seconds.
const PULL_SECONDS: u64 = 25;
/// How long to wait for a probe pod that neither succeeds nor fails. An image pull that runs this
/// long without an error is only slow.
const UNDECIDED_SECONDS: u64 = 60;

/// How long a probe pod may lack a Secret or ConfigMap before a stop. Nothing creates them until
/// Helm applies the manifests, so this only covers the kubelet's report.
const STOP_SECONDS: u64 = 5;
/// The phrase by which an error message states that the running servers are unaffected.
pub(crate) const NOT_STOPPED: &str = ", so no server was stopped";

/// Checks that the pods which replace the restarted servers can be admitted, scheduled and started.
pub(crate) fn check_replacements(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let Some(trigger) = it.trigger().filter(|_| !it.is_rollback()) else {
        return Ok(());
    };
    let checked = check(run.env, &it.rollout, &it.live);
    if run.phase == Phase::After && matches!(checked, Err(Failure::Refused(_))) {
        // Record the values as not reconciled, so that self-healing does not restart the pods
        // either. This matters if a post-renderer changed the pods while the values stayed the
        // same.
        run.env.set_mark(RECONCILED, "");
    }
    let asks_operations = match run.phase {
        // Prefer a refusal by the operations, which is more precise: a downgrade is wrong whether
        // or not its image exists.
        Phase::Before => matches!(checked, Err(Failure::Refused(_))) && !it.is_new(),
        // If the pods mount a Secret that this apply created, the pre-upgrade Job may have run
        // without it, so run the operations' pre-upgrade checks now.
        _ => checked.is_ok() && run.file.rendering.creates_secrets && it.live.mounts_new_secret(),
    };
    if asks_operations
        && trigger.is_hook()
        && let Some(problem) =
            operations::connect(run, Phase::Before, OperationScope::Usual)?.refusal(Phase::Before)
    {
        return Err(problem.into());
    }
    checked
}

/// Before a stop, probes whether the pods could start again. Returns the obstacle for the changed
/// pod templates, and the obstacle for the current ones.
pub(crate) fn check_start(
    env: &impl Environment,
    InstalledRelease { rollout, live, .. }: &InstalledRelease,
) -> Result<(Option<Problem>, Option<Problem>), Failure> {
    let obstacle = |pods: &[ReplacementPod<'_>]| match run_probes(env, rollout, live, pods) {
        Err(Failure::Refused(problem)) => Ok(Some(problem)),
        other => other.map(|()| None),
    };
    let mut changed = new_pods(env, rollout, live)?;
    for new in &mut changed {
        omit_objects(&mut new.template, &rollout.desired.full_name);
    }
    let (own, mut present) = (obstacle(&changed)?, unchanged(rollout, live));
    present.retain(|current| {
        let is_replaced = changed.iter().any(|new| new.component == current.component);
        rollout.rendering.pods.is_some() && (own.is_some() || !is_replaced)
    });
    Ok((own, obstacle(&present)?))
}

/// Removes the references to the release's own Secrets and ConfigMaps, which the apply may create.
fn omit_objects(pod: &mut Pod, full_name: &str) {
    let is_foreign = |it: serde_json::Value| !it.to_string().contains(&format!("\"{full_name}-"));
    let spec = pod.spec.get_or_insert_default();
    for volume in spec.volumes.iter_mut().flatten() {
        if !is_foreign(json!([
            json!(volume.secret),
            json!(volume.config_map),
            json!(volume.projected)
        ])) {
            (volume.secret, volume.config_map, volume.projected) = (None, None, None);
            volume.empty_dir = Some(EmptyDirVolumeSource::default());
        }
    }
    let containers = (spec.containers.iter_mut()).chain(spec.init_containers.iter_mut().flatten());
    for variables in containers.filter_map(|it| it.env.as_mut()) {
        variables.retain(|it| is_foreign(json!(it.value_from)));
    }
}

/// Runs the probes, unless the values turn them off.
fn check(
    env: &impl Environment,
    rollout: &HelmRollout,
    live: &ReleaseObjectSnapshot,
) -> Result<(), Failure> {
    run_probes(env, rollout, live, &new_pods(env, rollout, live)?)
}

fn new_pods<'a>(
    env: &impl Environment,
    rollout: &HelmRollout,
    live: &'a ReleaseObjectSnapshot,
) -> Result<Vec<ReplacementPod<'a>>, Problem> {
    // Probe the pods of a first install only under Argo CD, which would wait for them indefinitely.
    // Helm ends a first install at its timeout.
    replacements(rollout, live, env.is_offline()).map_err(|error| {
        Problem::new(
            "new pods",
            error,
            "correct the type of that field in the pod values",
        )
    })
}

fn run_probes(
    env: &impl Environment,
    rollout: &HelmRollout,
    live: &ReleaseObjectSnapshot,
    replacements: &[ReplacementPod<'_>],
) -> Result<(), Failure> {
    if replacements.is_empty() {
        return Ok(());
    }
    let is_before = rollout.applied.is_some();
    let job = env.get::<Job>(&rollout.object(if is_before { "before" } else { "after" }))?;
    let is_early = is_before && rollout.rendering.creates_secrets;
    let probe = ProbePodRunner {
        env,
        live,
        name: rollout.object("probe"),
        owners: job.iter().map(reference).collect(),
        is_early,
        is_stop: rollout.desired.is_stopped(),
        is_applied: !is_before,
    };
    let mounts = !is_before && rollout.rendering.pods.is_some();
    probe.remove()?;
    for component in replacements.chunk_by(|left, right| left.component == right.component) {
        let first = &component[0];
        env.log(&format!(
            "checking that new {} pods can be admitted, scheduled and started",
            first.component
        ));
        conclude(env, first, "admitted", probe.admit(first)?)?;
        for replacement in component
            .iter()
            .filter(|replacement| replacement.needs_scheduling())
        {
            conclude(env, replacement, "scheduled", probe.schedule(replacement)?)?;
        }
        conclude(env, first, "started", probe.start(first, mounts)?)?;
    }
    Ok(())
}

fn conclude(
    env: &impl Environment,
    ReplacementPod { component, .. }: &ReplacementPod<'_>,
    stage: &str,
    evidence: ProbeOutcome,
) -> Result<(), Problem> {
    match evidence {
        ProbeOutcome::Yes => {}
        ProbeOutcome::Unknown(why) => env.log(&format!(
            "could not confirm that new {component} pods can be {stage}: {why}"
        )),
        ProbeOutcome::No(finding) => {
            let why = format!(
                "they cannot be {stage}{NOT_STOPPED}: {}: {}",
                finding.reason, finding.message
            );
            let remedy = format!(
                "{}; to skip this check, set checkReplacements to false",
                finding.remedy()
            );
            return Err(Problem::new(format!("new {component} pods"), why, remedy));
        }
    }
    Ok(())
}

/// Runs probe pods one at a time, under the only pod name that the Job's Role allows.
struct ProbePodRunner<'a, E> {
    env: &'a E,
    live: &'a ReleaseObjectSnapshot,
    name: String,
    /// The probe pod's owner, which is this Job, so that Kubernetes also deletes the pod that a
    /// killed run leaves.
    owners: Vec<OwnerReference>,
    /// Whether the apply may still create or change objects that the pod depends on.
    is_early: bool,
    /// Whether the revision stops the release, so that no check follows the apply.
    is_stop: bool,
    /// Whether the revision has been applied, and a controller may still be creating a pull Secret.
    is_applied: bool,
}

impl<E: Environment> ProbePodRunner<'_, E> {
    fn remove(&self) -> Result<(), Error> {
        self.env.delete::<Pod>(&self.name)
    }

    /// Returns the pod as admitted, or the message with which it is rejected.
    fn create(&self, pod: &Pod, dry_run: bool) -> Result<Result<Box<Pod>, String>, Error> {
        let mut pod = json!(pod);
        pod["metadata"]["name"] = json!(self.name);
        if pod["metadata"]["ownerReferences"].is_null() {
            pod["metadata"]["ownerReferences"] = json!(self.owners);
        }
        let mode = if dry_run {
            ApplyMode::DryRun
        } else {
            ApplyMode::Normal
        };
        match self.env.apply::<Pod>(pod, mode) {
            Err(Error::Refused { message, .. }) => Ok(Err(message)),
            result => Ok(Ok(Box::new(result?))),
        }
    }

    /// Runs a probe pod until it shows success or failure. A failure counts only after it has
    /// lasted the number of seconds that `patience` returns for its reason.
    fn watch(
        &self,
        pod: &Pod,
        assess: impl Fn(&Pod, &[Event]) -> Option<ProbeOutcome>,
        patience: impl Fn(&str) -> u64,
    ) -> Result<ProbeOutcome, Error> {
        let (mut pod, mut dry_run) = (pod.clone(), self.create(pod, true)?);
        // The probe requests minimal resources, so adjust them to a `LimitRange`. Try twice,
        // because meeting its minimum can violate its ratio, and the reverse.
        for _ in 0..2 {
            if let Some(raised) = dry_run
                .as_ref()
                .err()
                .and_then(|why| within_limit_range(&pod, why))
            {
                (dry_run, pod) = (self.create(&raised, true)?, raised);
            }
        }
        let created = match dry_run {
            Ok(admitted) if may_preempt(&admitted, self.live) => Err(
                "a probe pod would have a higher priority than a server, and could preempt it"
                    .to_owned(),
            ),
            Ok(_) => self.create(&pod, false)?,
            rejected => rejected,
        };
        if let Err(message) = created {
            return Ok(ProbeOutcome::Unknown(message));
        }
        let (started, mut failing_since) = (self.env.now(), None);
        let evidence = loop {
            self.env.pause(POLL);
            let Some(pod) = self.env.get::<Pod>(&self.name)? else {
                break ProbeOutcome::Unknown("the probe pod was deleted".to_owned());
            };
            match assess(&pod, &self.env.events(pod.uid())?) {
                Some(ProbeOutcome::No(finding)) => {
                    let seconds = patience(&finding.reason);
                    if failing_since.is_none() && seconds > 0 {
                        self.env.log(&format!(
                            "waiting up to {seconds} s: {}: {}",
                            finding.reason, finding.message
                        ));
                    }
                    let since = *failing_since.get_or_insert(self.env.now());
                    if self.env.elapsed(since).as_secs() >= seconds {
                        break ProbeOutcome::No(finding);
                    }
                }
                Some(evidence) => break evidence,
                None if self.env.elapsed(started).as_secs() < UNDECIDED_SECONDS => {}
                None => {
                    break ProbeOutcome::Unknown(format!("no result after {UNDECIDED_SECONDS} s"));
                }
            }
        };
        self.remove()?;
        Ok(evidence)
    }

    /// Creates the complete pod as a dry run.
    fn admit(&self, new: &ReplacementPod<'_>) -> Result<ProbeOutcome, Error> {
        let Err(message) = self.create(&complete(&new.template), true)? else {
            return Ok(ProbeOutcome::Yes);
        };
        if let Some(evidence) =
            evidence::admission(new, &message, self.is_early, self.env.is_offline())
        {
            return Ok(evidence);
        }
        // Treat a denied probe pod as a failure only if it would replace a running server. In a
        // first install no server is at risk, and the admission policy may reject only pods that a
        // Job creates.
        if new.current.is_some() && !is_dry_run_unavailable(&message) {
            return Ok(ProbeOutcome::no("FailedCreate", &message));
        }
        Ok(ProbeOutcome::Unknown(message))
    }

    /// Looks for room on the current node, then on any other, including one that an autoscaler would add.
    fn schedule(&self, new: &ReplacementPod<'_>) -> Result<ProbeOutcome, Error> {
        let assess = |pod: &Pod, events: &[Event]| {
            evidence::scheduling(
                pod,
                events,
                spec(&new.template).priority_class_name.is_some(),
            )
        };
        let mut evidence = ProbeOutcome::Yes;
        if let Some(pod) = new.in_place() {
            evidence = self.watch(&pod, assess, |_| 0)?;
            if !matches!(evidence, ProbeOutcome::No(_)) {
                return Ok(evidence);
            }
        }
        match new.elsewhere(&self.live.claims) {
            Some(pod) => self.watch(&pod, assess, |_| AUTOSCALER_SECONDS),
            None => Ok(evidence),
        }
    }

    /// Pulls the images and, with `mounts`, waits for the Secrets and ConfigMaps.
    fn start(&self, new: &ReplacementPod<'_>, mounts: bool) -> Result<ProbeOutcome, Error> {
        // If the new pod has the same spec as a running pod, the Secrets and ConfigMaps that it
        // mounts must already exist, so a stop can check them.
        let is_present = new.current.as_ref().map(spec) == Some(spec(&new.template));
        let mounts = mounts || (self.is_stop && (is_present || !self.is_early));
        let Some(pod) = new.starting(mounts) else {
            return Ok(ProbeOutcome::Yes);
        };
        if self.is_early && new.has_new_pull_secret() {
            return Ok(ProbeOutcome::Unknown(
                "the pull Secret may not exist yet".to_owned(),
            ));
        }
        let awaits_secret = self.is_applied && new.has_new_pull_secret();
        let patience = |reason: &str| {
            if reason.contains("Image") && !awaits_secret {
                PULL_SECONDS
            } else if self.is_stop {
                STOP_SECONDS
            } else {
                MOUNT_SECONDS
            }
        };
        self.watch(&pod, evidence::starting, patience)
    }
}
