//! The state of a release when a run starts, and the checks on it that all families share.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use midships_actions::checks::{doomed_pod, doomed_volume};
use midships_client_kubernetes::degradation::RECONCILED;
use midships_client_kubernetes::fields::has_condition;
use midships_client_kubernetes::objects::RESTART_ANNOTATION;
use midships_engine::journal::hash;
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::remedy::{DeploymentTool, RemedyContext};
use midships_engine::step::Problem;
use midships_model::change::FieldChange;
use midships_model::charts;
use midships_model::description::ChartDescription;
use midships_model::desired::DesiredRelease;
use midships_model::model::ChartModel;
use midships_model::pins;
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_operations_guards::{
    AppliedRevision, HelmRollout, ReleaseObjectSnapshot, assume_relabeled, volumes,
};
use serde_json::{Value, json};

use super::consent::RunOrigin;
use super::environment::Environment;
use crate::engine::reporter::SYNC_ADVICE;
use crate::engine::succession::{JobRank, JobTrigger, REPLACED_VALUES};
use crate::families;
use crate::input::arguments::Phase;
use crate::input::desired::DesiredFile;
use crate::input::secrets::SecretDefect;
use crate::output::failure::Failure;

const POLL: Duration = Duration::from_millis(250);
const POLLS: u32 = 240;

/// The live objects and the revisions of a release that has servers, as read when a run starts.
#[derive(Debug)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct InstalledRelease {
    /// The Helm revision that this run belongs to. In the pre-upgrade phase, it also has the
    /// revision that is currently applied.
    pub rollout: HelmRollout,
    /// The objects when the run started. Pods that need no restart count as up to date.
    pub live: ReleaseObjectSnapshot,
    /// This Job's rank among the Jobs that compete for the lease.
    pub succession: Option<JobRank>,
    /// Whether the journal or the lease is missing before the apply.
    pub lacks_store: bool,
    /// Before the apply, the number of the revision whose manifests are in the cluster.
    applied_revision: Option<u64>,
    /// Whether this revision returns to the values from before the last change.
    pub is_return: bool,
    /// Before the apply, whether a post-upgrade Job has succeeded with the applied values.
    pub was_reconciled: bool,
    /// Whether the chart was rendered without a cluster.
    is_offline: bool,
}

/// Reads the release's Kubernetes objects. After Helm has applied the manifests, it first waits
/// until the StatefulSet controller has observed the change.
fn read_settled(
    env: &impl Environment,
    rollout: &HelmRollout,
) -> Result<ReleaseObjectSnapshot, Failure> {
    for _ in 0..POLLS {
        let live = env.snapshot(&rollout.scope())?;
        if rollout.applied.is_some() || live.is_observed() {
            return Ok(live);
        }
        env.pause(POLL);
    }
    Err(Failure::Crash(
        "the StatefulSet controller has not observed the latest change".to_owned(),
    ))
}

impl InstalledRelease {
    /// Reads the release from the Kubernetes API. It also detects the deployment tool, so that
    /// later error messages suggest fixes for that tool.
    pub(crate) fn read(
        env: &impl Environment,
        mut rollout: HelmRollout,
        revision: Option<u64>,
        phase: Phase,
        mut succession: Option<JobRank>,
    ) -> Result<Self, Failure> {
        let (mut lacks_store, mut applied_revision, mut was_reconciled) = (false, None, false);
        if phase == Phase::Before {
            for suffix in ["journal", "operations"] {
                lacks_store |= env.get::<ConfigMap>(&rollout.object(suffix))?.is_none();
            }
            let data = env
                .get::<ConfigMap>(&rollout.object("after"))?
                .and_then(|map| map.data)
                .unwrap_or_default();
            let applied = rollout.applied.insert(AppliedRevision::default());
            if let Ok(Some(file)) = DesiredFile::applied("", &data) {
                was_reconciled = env.mark(RECONCILED) == Some(file.digest);
                (applied.desired, applied.rendering, applied_revision) =
                    (Some(file.desired), file.rendering, file.revision);
            }
        }
        rollout.is_rollback = revision.is_some() && revision < applied_revision;
        let DesiredRelease {
            release, namespace, ..
        } = &rollout.desired;
        let live = assume_relabeled(&rollout, read_settled(env, &rollout)?);
        // Only the live objects show that Flux manages the release.
        let is_flux = live
            .sets
            .iter()
            .any(|set| !set.label("helm.toolkit.fluxcd.io/name").is_empty());
        let deployer = if is_flux {
            DeploymentTool::Flux
        } else {
            DeploymentTool::current()
        };
        env.set_deployment(RemedyContext::by(deployer).of(
            release,
            namespace,
            applied_revision.or(revision),
        ));
        let digest = |desired: &DesiredRelease<Value>| hash(&desired.values.to_string());
        let applied = rollout.applied_desired().map(digest);
        let mut is_return = false;
        if let Some(job) = &mut succession {
            job.replaces = applied.filter(|applied| *applied != digest(&rollout.desired));
            is_return = job.replaces.is_some()
                && env.mark(REPLACED_VALUES) == Some(digest(&rollout.desired));
        }
        Ok(Self {
            rollout,
            live,
            succession,
            lacks_store,
            applied_revision,
            is_return,
            was_reconciled,
            is_offline: env.is_offline(),
        })
    }

    /// Adjusts the desired state for the pre-upgrade operations. They must not mistake a new chart
    /// version for new values, or see volume claim templates that a separate stage replaces.
    pub(crate) fn hide_chart_update(&self, file: &mut DesiredFile) {
        file.desired
            .templates
            .clone_from(self.rollout.expected_templates());
        for template in volumes::new_templates(&self.rollout, &self.live).unwrap_or_default() {
            let pointer = |field| format!("/{}/storage/{field}", template.section);
            file.set(&pointer("className"), json!(template.old.class));
            file.set(
                &pointer("size"),
                json!(format!("{}Mi", template.old.mebibytes)),
            );
        }
    }

    /// The event that created this Job.
    pub(crate) fn trigger(&self) -> Option<JobTrigger> {
        self.succession.as_ref().map(|job| job.trigger)
    }

    /// Classifies this run for the decision about consent to data loss.
    pub(crate) fn origin(&self) -> RunOrigin<'_> {
        match &self.rollout.applied {
            _ if matches!(
                self.trigger(),
                Some(JobTrigger::Manual | JobTrigger::Schedule)
            ) =>
            {
                RunOrigin::Other
            }
            None => RunOrigin::Applied,
            Some(_) if self.is_rollback() => RunOrigin::Rollback,
            Some(applied) => {
                RunOrigin::Upgrade(applied.desired.as_ref().map(|desired| &desired.values))
            }
        }
    }

    /// Returns the error that refuses to restart or stop servers, if one of them serves from a PVC
    /// that is being deleted.
    pub(crate) fn doomed_volume(&self) -> Option<Problem> {
        doomed_pod(&self.live.pods, &self.live.claims).map(doomed_volume)
    }

    /// Whether any PVC is being deleted.
    pub(crate) fn has_deleted_claim(&self) -> bool {
        self.live
            .claims
            .iter()
            .any(ObjectMetadataAccess::is_terminating)
    }

    /// The pods of the StatefulSets that are missing or not ready.
    pub(crate) fn pods_down(&self) -> BTreeSet<String> {
        let is_ready = |name: &String| {
            self.live
                .pods
                .iter()
                .any(|pod| pod.name() == name && has_condition(pod, "Ready"))
        };
        let pods = self.live.sets.iter().flat_map(|set| {
            let replicas = set
                .spec
                .as_ref()
                .and_then(|spec| spec.replicas)
                .unwrap_or(1);
            (0..replicas).map(move |ordinal| format!("{}-{ordinal}", set.name()))
        });
        pods.filter(|name| !is_ready(name)).collect()
    }

    /// Whether every server pod is ready.
    pub(crate) fn is_serving(&self) -> bool {
        self.live.pods.iter().all(|pod| has_condition(pod, "Ready"))
    }

    /// The server pods that are outdated or marked for a restart.
    pub(crate) fn pending_restarts(&self) -> Vec<&Pod> {
        let outdated = self.live.outdated().map(|(_, pod, _)| pod);
        let marked =
            (self.live.pods.iter()).filter(|pod| !pod.annotation(RESTART_ANNOTATION).is_empty());
        outdated.chain(marked).collect()
    }

    /// Whether this upgrade raises a number of replicas.
    pub(crate) fn adds_replicas(&self) -> bool {
        let adds = |change: &FieldChange| {
            change.path.contains("replicas") && change.new.as_u64() > change.old.as_u64()
        };
        self.changes().is_ok_and(|changes| changes.iter().any(adds))
    }

    /// Whether nothing was applied yet: a first install or sync, or the upgrade after a refused install.
    pub(crate) fn is_new(&self) -> bool {
        self.lacks_store && self.live.sets.is_empty()
    }

    /// After the apply, whether all StatefulSets are less than two minutes old.
    pub(crate) fn was_just_created(&self, now: Timestamp) -> bool {
        let since = now - SignedDuration::from_mins(2);
        let is_new = |set: &StatefulSet| {
            set.metadata
                .creation_timestamp
                .as_ref()
                .is_some_and(|time| time.0 > since)
        };
        self.rollout.applied.is_none()
            && !self.live.sets.is_empty()
            && self.live.sets.iter().all(is_new)
    }

    /// Before the apply, whether the applied revision is stopped.
    pub(crate) fn was_stopped(&self) -> bool {
        self.rollout
            .applied_desired()
            .is_some_and(DesiredRelease::is_stopped)
    }

    /// Whether `allowDataLossOnStop` was already on in the applied revision. It was then set for an
    /// earlier change, and does not count as consent to this one.
    pub(crate) fn had_consent_to_stop(&self) -> bool {
        self.rollout
            .applied_desired()
            .is_some_and(|it| it.view().allow_data_loss_on_stop())
    }

    /// Whether this upgrade turns on `allowDataLossOnStop`.
    pub(crate) fn consents_to_stop(&self) -> bool {
        self.rollout.desired.view().allow_data_loss_on_stop() && !self.had_consent_to_stop()
    }

    /// Checks the credentials Secret mounted at `directory`, and returns a warning if there is one.
    ///
    /// # Errors
    ///
    /// Fails if the Secret has a defect for which the run must be refused.
    pub(crate) fn check_secret(&self, directory: &Path) -> Result<Option<Problem>, Problem> {
        let secret = families::secret(&self.rollout.desired.chart, &self.rollout.desired.values);
        let Some((flaw, problem)) = secret.as_ref().and_then(|secret| secret.check(directory))
        else {
            return Ok(None);
        };
        let was_in_use =
            self.rollout.applied.is_none() || self.is_rollback() || self.keeps_credentials();
        match flaw {
            // A parent chart may create the Secret in the same install.
            SecretDefect::Missing if self.is_new() => Ok(None),
            SecretDefect::TrailingNewline if was_in_use => Ok(Some(problem)),
            _ => Err(problem),
        }
    }

    /// Before the apply, whether the applied revision has the same credentials Secret.
    fn keeps_credentials(&self) -> bool {
        let secret = |it: &DesiredRelease<Value>| families::secret(&it.chart, &it.values);
        let applied = self.rollout.applied_desired();
        applied.is_some_and(|old| secret(old) == secret(&self.rollout.desired))
    }

    /// Whether the credentials Secret stays the same and, unless this is a rollback, no other field
    /// that names a Secret changes.
    pub(crate) fn keeps_secrets(&self) -> bool {
        let names_secret = |change: &FieldChange| {
            format!("{} {}", change.path, change.new)
                .to_lowercase()
                .contains("secret")
        };
        self.keeps_credentials()
            && (self.is_rollback()
                || self
                    .changes()
                    .is_ok_and(|all| !all.iter().any(names_secret)))
    }

    /// Whether the pre-upgrade phase runs for an older revision than the applied one.
    pub(crate) fn is_rollback(&self) -> bool {
        self.rollout.is_rollback
    }

    /// Calls `compare` with the applied and the desired values, if the applied ones are known.
    pub(crate) fn compare<T>(
        &self,
        compare: impl Fn(&ChartModel, &Value, &Value, &ChartDescription) -> T,
    ) -> Option<T> {
        let new = &self.rollout.desired;
        let description = charts::description(&new.chart)?;
        let old = if self.is_new() {
            description.defaults()
        } else {
            &self.rollout.applied_desired()?.values
        };
        Some(compare(
            charts::model(&new.chart)?,
            old,
            &new.values,
            description,
        ))
    }

    /// The fields that this upgrade changes.
    pub(crate) fn changes(&self) -> Result<Vec<FieldChange>, Problem> {
        let unknown = || {
            Problem::new(
                format!("ConfigMap {}-after", self.rollout.desired.full_name),
                "the applied values are missing",
                "create the Secrets first",
            )
        };
        self.compare(ChartModel::assess)
            .map(|assessment| assessment.changes)
            .ok_or_else(unknown)
    }

    /// A warning if an upgrade undoes the last change. If Helm timed out on that change,
    /// `--reuse-values` does so silently.
    pub(crate) fn describe_return(&self) -> Option<String> {
        let applied = self.applied_revision.filter(|_| {
            self.is_return
                && !self.is_rollback()
                && DeploymentTool::current() == DeploymentTool::Helm
        })?;
        // Only numbers and switches are shown: text may be long.
        let describe = |change: &FieldChange| match change.new {
            Value::Number(_) | Value::Bool(_) => {
                format!("{} from {} to {}", change.path, change.old, change.new)
            }
            _ => change.path.clone(),
        };
        let changes: Vec<_> = self.changes().ok()?.iter().map(describe).collect();
        let DesiredRelease {
            release, namespace, ..
        } = &self.rollout.desired;
        Some(format!(
            "this upgrade returns to the values from before revision {applied} and undoes its change: {}. Helm reuses the values of the last \
             successful revision. To keep the change, run `midships rollback {release} {applied} -n {namespace}`",
            changes.join(", ")
        ))
    }

    /// Refuses a default that would change what the release has. The chart's templates do that only if Helm's `lookup` works.
    pub(crate) fn check_defaults(&self) -> Result<(), Problem> {
        let defaulted = &self.rollout.rendering.defaulted;
        let choices = self
            .compare(|_, old, new, description| pins::refusal(description, [old, new], defaulted));
        match choices.flatten().filter(|_| !self.is_new()) {
            Some(choices) => Err(Problem::new(
                "values",
                pins::REFUSAL.trim_end_matches('.'),
                choices,
            )),
            None => Ok(()),
        }
    }

    /// Refuses violations of advisory rules that the applied values did not already have. The
    /// chart's templates can make that distinction only if Helm's `lookup` works.
    pub(crate) fn check_advisories(&self) -> Result<(), Problem> {
        let findings: Vec<_> = self
            .compare(ChartModel::new_violations)
            .iter()
            .flatten()
            .map(ToString::to_string)
            .collect();
        if findings.is_empty() {
            return Ok(());
        }
        Err(Problem::new(
            "invalid values",
            findings.join("; "),
            format!("correct these values and {Upgrade} again"),
        ))
    }

    /// How to unblock the deployment tool if this hook fails.
    ///
    /// Helm runs the same hook for upgrades and rollbacks and does not say which, so the advice is conditional.
    pub(crate) fn advice(&self) -> Option<String> {
        if self.is_offline && self.trigger() == Some(JobTrigger::PostUpgrade) {
            return Some(SYNC_ADVICE.to_owned());
        }
        if DeploymentTool::current() != DeploymentTool::Helm
            || self.is_new()
            || !self.trigger().is_some_and(JobTrigger::is_hook)
        {
            return None;
        }
        let DesiredRelease {
            release, namespace, ..
        } = &self.rollout.desired;
        let (revision, which) = match self.applied_revision {
            Some(revision) => (revision.to_string(), "the revision that is applied now"),
            None => (
                "REVISION".to_owned(),
                "a working revision from `helm history`",
            ),
        };
        Some(format!(
            "a failed rollback leaves the release pending-rollback, which blocks upgrades. In that case run \
             `helm rollback {release} {revision} -n {namespace}` ({which}) or `midships unlock {release} -n {namespace}`"
        ))
    }
}

#[cfg(test)]
mod tests {
    use midships_model::input::RenderTimeInput;

    use super::*;

    fn values(secret: &str) -> Value {
        json!({"authentication": {"source": "Secret", "secretName": secret, "secretKey": "password"}})
    }

    fn desired(secret: &str) -> DesiredRelease<Value> {
        let mut document = crate::input::desired::tests::document();
        document["chart"] = json!("redis");
        document["values"] = values(secret);
        serde_json::from_value(document).unwrap()
    }

    /// The result for revision 2, which names the Secret `mine`, given the applied revision and its Secret.
    fn verdict(running: Option<(u64, &str)>, password: Option<&str>) -> &'static str {
        let mut rollout = HelmRollout::new(desired("mine"), RenderTimeInput::default(), Vec::new());
        rollout.applied.insert(AppliedRevision::default()).desired =
            running.map(|(_, secret)| desired(secret));
        rollout.is_rollback = running.is_some_and(|(revision, _)| revision > 2);
        let installation = InstalledRelease {
            rollout,
            live: ReleaseObjectSnapshot::default(),
            succession: None,
            lacks_store: running.is_none(),
            applied_revision: running.map(|(revision, _)| revision),
            is_return: false,
            was_reconciled: false,
            is_offline: false,
        };
        let directory = tempfile::tempdir().unwrap();
        if let Some(password) = password {
            std::fs::write(directory.path().join("password"), password).unwrap();
        }
        match installation.check_secret(directory.path()) {
            Ok(None) => "accepted",
            Ok(Some(_)) => "warning",
            Err(_) => "refused",
        }
    }

    #[test]
    fn a_trailing_newline_is_refused_unless_the_release_already_ran_with_the_secret() {
        assert_eq!(verdict(None, Some("a\n")), "refused");
        assert_eq!(verdict(Some((1, "other")), Some("a\n")), "refused");
        assert_eq!(verdict(Some((1, "mine")), Some("a\n")), "warning");
        assert_eq!(verdict(Some((3, "other")), Some("a\n")), "warning");
        assert_eq!(verdict(Some((1, "mine")), Some("a\nb")), "refused");
    }

    #[test]
    fn the_secret_may_be_missing_only_before_the_first_install() {
        assert_eq!(verdict(None, None), "accepted");
        assert_eq!(verdict(Some((1, "other")), None), "refused");
    }
}
