//! The engine operation that plans the guard steps for each stage of a hook Job.

use std::collections::BTreeSet;
use std::sync::Arc;

use midships_engine::remedy::Remedy::Reapply;
use midships_engine::step::{Limits, Operation, PlanningOutcome, Problem, Responses};

use crate::objects::Object;
use crate::plans::{chart_update, claim_metadata, claims, protection, resize, revisions};
use crate::rollout::Rollout;
use crate::snapshot::{Scope, Snapshot};
use crate::steps::{GuardStep, Kind, StepGoal, Target, observed};
use crate::volumes;

/// The point in a hook Job at which a [`Guard`] runs.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Stage {
    /// Protects StatefulSets from deletion. Runs before the checks, because a refused revision may
    /// be retried without hooks.
    Protect,
    /// Deletes PVCs of an earlier install that were never bound. Runs before a first install.
    Install,
    /// Resizes pods in place. Runs after the manifests are applied, before any pod is restarted.
    Resize,
    /// Marks the pods that need no restart and the PVCs to replace. Runs after the checks, and
    /// before the Redis, RabbitMQ or RocketMQ operations.
    Prepare,
    /// Unprotects or deletes the objects that the revision removes. Runs after the Redis, RabbitMQ
    /// or RocketMQ operations have succeeded.
    Finish,
    /// Sets the labels and annotations of PVCs. Runs when the PVCs or their declared metadata may
    /// be new.
    Label,
}

/// The engine operation that makes the Kubernetes changes of one [`Stage`].
#[derive(Debug)]
pub struct Guard<'a> {
    stage: Stage,
    rollout: &'a Rollout,
    /// The pods that existed before the Redis, RabbitMQ or RocketMQ operations ran. Any other pod
    /// has not been drained.
    present: BTreeSet<String>,
    run: &'a str,
}

impl<'a> Guard<'a> {
    /// Creates the operation for `stage`. `start` is the snapshot from before the Redis, RabbitMQ
    /// or RocketMQ operations. `run` identifies this run: a different run plans again instead of
    /// resuming, because an older hook may have changed the release in between.
    #[must_use]
    pub fn new(stage: Stage, rollout: &'a Rollout, start: &Snapshot, run: &'a str) -> Self {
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
    pub fn steps(&self, live: &Snapshot) -> Vec<GuardStep> {
        let rollout = self.rollout;
        let jobs = || {
            live.jobs
                .iter()
                .map(|job| Target::new(Kind::Job, job))
                .collect()
        };
        let goals = match self.stage {
            Stage::Protect => vec![(
                StepGoal::MembersProtected,
                protection::protect(rollout, live),
            )],
            Stage::Install => vec![(
                StepGoal::BlankClaimsDeleted,
                claims::of_workloads(rollout, live),
            )],
            Stage::Resize => vec![(StepGoal::PodsResized, resize::targets(rollout, live))],
            Stage::Label => vec![(
                StepGoal::ClaimsLabeled,
                claim_metadata::targets(rollout, live),
            )],
            Stage::Prepare => vec![
                (StepGoal::PodsRelabeled, revisions::relabel(rollout, live)),
                (
                    StepGoal::RestartsSkipped,
                    chart_update::skip_restarts(rollout, live),
                ),
                (
                    StepGoal::PodsRelabeled,
                    chart_update::allow_revert(rollout, live),
                ),
                (StepGoal::ReplacedClaimsMarked, volumes::mark(rollout, live)),
            ],
            Stage::Finish if rollout.applied.is_some() => vec![
                (
                    StepGoal::DrainedClaimsMarked,
                    claims::mark(rollout, live, &self.present),
                ),
                (StepGoal::ProtectionLifted, protection::lift(rollout, live)),
                (
                    StepGoal::StatefulSetsOrphaned,
                    [
                        chart_update::replace_claim_templates(rollout, live),
                        volumes::outdated_sets(rollout, live),
                    ]
                    .concat(),
                ),
                (
                    StepGoal::UnprovisionedClaimsDeleted,
                    volumes::unprovisioned(rollout, live),
                ),
                (StepGoal::JobsDeleted, jobs()),
            ],
            Stage::Finish => vec![
                (
                    StepGoal::DrainedClaimsDeleted,
                    claims::removed(rollout, live),
                ),
                (
                    StepGoal::ServicesDeleted,
                    protection::surplus_services(rollout, live),
                ),
                (StepGoal::JobsDeleted, jobs()),
            ],
        };
        goals
            .into_iter()
            .filter_map(|(goal, targets)| GuardStep::new(goal, rollout.scope(), targets, live))
            .collect()
    }
}

impl Operation for Guard<'_> {
    type Step = GuardStep;

    fn name(&self) -> &'static str {
        match self.stage {
            Stage::Protect => "protect_members",
            Stage::Install => "delete_blank_claims",
            Stage::Resize => "resize_pods",
            Stage::Prepare => "keep_pods",
            Stage::Label => "label_claims",
            Stage::Finish if self.rollout.applied.is_some() => "prepare_apply",
            Stage::Finish => "delete_removed_objects",
        }
    }

    fn phase(&self) -> &'static str {
        if self.rollout.applied.is_some() {
            "before"
        } else {
            "after"
        }
    }

    fn fingerprint(&self) -> String {
        self.run.to_owned()
    }

    fn limits(&self) -> Limits {
        Limits::default()
    }

    fn observe(&self, _: &Responses<Scope, Arc<Snapshot>>) -> Vec<Scope> {
        vec![self.rollout.scope()]
    }

    fn plan(&self, seen: &Responses<Scope, Arc<Snapshot>>) -> PlanningOutcome<GuardStep> {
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
