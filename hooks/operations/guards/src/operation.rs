//! The engine operation that plans the guard steps for each stage of a hook Job.

use std::collections::BTreeSet;
use std::sync::Arc;

use midships_engine::remedy::Remedy::Reapply;
use midships_engine::step::{
    Limits, Operation, OperationIdentity, PlanningOutcome, Problem, Responses,
};

use crate::objects::ObjectMetadataAccess;
use crate::plans::{
    chart_update, claim_metadata, claims, old_scripts, protection, resize, revisions,
};
use crate::rollout::HelmRollout;
use crate::snapshot::{ReleaseObjectSnapshot, SnapshotQuery};
use crate::steps::{GuardStep, ObjectKind, StepGoal, TargetObject, observed};
use crate::volumes;

/// The point in a hook Job at which a [`GuardOperation`] runs.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum GuardStage {
    /// Protects StatefulSets from deletion. Runs before the checks, because a refused revision may
    /// be retried without hooks.
    Protect,
    /// Deletes PVCs of an earlier install that were never bound. Runs before a first install.
    Install,
    /// Resizes pods in place. Runs after the manifests are applied, before any pod is restarted.
    Resize,
    /// Annotates the pods that need no restart and the PVCs to replace. Runs after the pre-upgrade
    /// checks, and before the Redis, RabbitMQ or RocketMQ operations.
    Prepare,
    /// Deletes the objects that the Helm revision removes, or lifts their deletion protection. Runs
    /// after the Redis, RabbitMQ or RocketMQ operations have succeeded.
    Finish,
    /// Sets the labels and annotations of PVCs. Runs when the PVCs or their declared metadata may
    /// be new.
    Label,
}

/// The engine operation that makes the Kubernetes changes of one [`GuardStage`].
#[derive(Debug)]
pub struct GuardOperation<'a> {
    stage: GuardStage,
    rollout: &'a HelmRollout,
    /// The pods that existed before the Redis, RabbitMQ or RocketMQ operations ran. Any other pod
    /// has not been drained.
    present: BTreeSet<String>,
    run: &'a str,
}

impl<'a> GuardOperation<'a> {
    /// Creates the operation for `stage`. `start` is the snapshot from before the Redis, RabbitMQ
    /// or RocketMQ operations. `run` identifies this run: a different run plans again instead of
    /// resuming, because an older hook may have changed the release in between.
    #[must_use]
    pub fn new(
        stage: GuardStage,
        rollout: &'a HelmRollout,
        start: &ReleaseObjectSnapshot,
        run: &'a str,
    ) -> Self {
        let present = start
            .pods
            .iter()
            .filter(|pod| !pod.is_terminating())
            .map(|pod| pod.name().to_owned());
        Self {
            stage,
            rollout,
            present: present.collect(),
            run,
        }
    }

    /// Plans the stage's steps for the `live` objects, omitting steps that have nothing to change.
    #[must_use]
    pub fn steps(&self, live: &ReleaseObjectSnapshot) -> Vec<GuardStep> {
        let rollout = self.rollout;
        let jobs = || {
            live.jobs
                .iter()
                .map(|job| TargetObject::new(ObjectKind::Job, job))
                .collect()
        };
        let goals = match self.stage {
            GuardStage::Protect => vec![
                (
                    StepGoal::MembersProtected,
                    protection::protect(rollout, live),
                ),
                (StepGoal::OldScriptsKept, old_scripts::keep(rollout, live)),
            ],
            GuardStage::Install => vec![(
                StepGoal::BlankClaimsDeleted,
                claims::of_workloads(rollout, live),
            )],
            GuardStage::Resize => vec![(StepGoal::PodsResized, resize::targets(rollout, live))],
            GuardStage::Label => vec![(
                StepGoal::ClaimsLabeled,
                claim_metadata::targets(rollout, live),
            )],
            GuardStage::Prepare => vec![
                (StepGoal::PodsRelabeled, revisions::relabel(rollout, live)),
                (
                    StepGoal::RestartsSkipped,
                    chart_update::skip_restarts(rollout, live),
                ),
                (StepGoal::ReplacedClaimsMarked, volumes::mark(rollout, live)),
            ],
            GuardStage::Finish if rollout.applied.is_some() => vec![
                (
                    StepGoal::DrainedClaimsMarked,
                    claims::mark(rollout, live, &self.present),
                ),
                (StepGoal::ProtectionLifted, protection::lift(rollout, live)),
                (
                    StepGoal::StatefulSetsOrphaned,
                    volumes::outdated_sets(rollout, live),
                ),
                (
                    StepGoal::UnprovisionedClaimsDeleted,
                    volumes::unprovisioned(rollout, live),
                ),
                (StepGoal::JobsDeleted, jobs()),
            ],
            GuardStage::Finish => vec![
                (
                    StepGoal::DrainedClaimsDeleted,
                    claims::removed(rollout, live),
                ),
                (
                    StepGoal::ServicesDeleted,
                    protection::surplus_services(rollout, live),
                ),
                (StepGoal::JobsDeleted, jobs()),
                (
                    StepGoal::OldScriptsDeleted,
                    old_scripts::left_over(rollout, live),
                ),
            ],
        };
        goals
            .into_iter()
            .filter_map(|(goal, targets)| GuardStep::new(goal, rollout.scope(), targets, live))
            .collect()
    }
}

impl Operation for GuardOperation<'_> {
    type Step = GuardStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity {
            name: match self.stage {
                GuardStage::Protect => "protect_members",
                GuardStage::Install => "delete_blank_claims",
                GuardStage::Resize => "resize_pods",
                GuardStage::Prepare => "keep_pods",
                GuardStage::Label => "label_claims",
                GuardStage::Finish if self.rollout.applied.is_some() => "prepare_apply",
                GuardStage::Finish => "delete_removed_objects",
            },
            phase: if self.rollout.applied.is_some() {
                "before"
            } else {
                "after"
            },
            fingerprint: self.run.to_owned(),
            limits: Limits::default(),
        }
    }

    fn observe(
        &self,
        _: &Responses<SnapshotQuery, Arc<ReleaseObjectSnapshot>>,
    ) -> Vec<SnapshotQuery> {
        vec![self.rollout.scope()]
    }

    fn plan(
        &self,
        seen: &Responses<SnapshotQuery, Arc<ReleaseObjectSnapshot>>,
    ) -> PlanningOutcome<GuardStep> {
        match observed(&self.rollout.scope(), seen).map(|snapshot| self.steps(snapshot)) {
            Ok(steps) if steps.is_empty() => PlanningOutcome::Nothing {
                why: "no object needs a change".to_owned(),
            },
            Ok(steps) => PlanningOutcome::Steps(steps),
            Err(why) => PlanningOutcome::Wait {
                otherwise: Problem::new("Kubernetes API", &why, Reapply),
                why,
            },
        }
    }
}
