//! The steps of each stage of a run, in order.

use std::collections::BTreeSet;
use std::sync::Arc;

use midships_engine::remedy::Remedy::Reapply;
use midships_engine::step::{Limits, Operation, Planning, Problem, Seen};

use crate::objects::Object;
use crate::plans::{chart_update, claim_metadata, claims, protection, resize, revisions};
use crate::rollout::Rollout;
use crate::snapshot::{Scope, Snapshot};
use crate::steps::{Goal, GuardStep, Kind, Target, observed};
use crate::volumes;

/// When a guard runs.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Stage {
    /// Before the checks, since a refused revision may be retried without hooks.
    Protect,
    /// Before a first install.
    Install,
    /// After the apply, before any pod is restarted.
    Resize,
    /// After the checks, and before the family's operations.
    Prepare,
    /// After the family's operations have succeeded.
    Finish,
    /// When PVCs may be new, or their labels and annotations.
    Label,
}

/// The operation of one stage.
#[derive(Debug)]
pub struct Guard<'a> {
    stage: Stage,
    rollout: &'a Rollout,
    /// The pods that existed before the family's operations. Any other pod has not been drained.
    present: BTreeSet<String>,
    run: &'a str,
}

impl<'a> Guard<'a> {
    /// `start` is the snapshot from before the family's operations. `run` identifies this run: another one plans again instead of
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

    /// The steps that a snapshot needs.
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
            Stage::Protect => vec![(Goal::MembersProtected, protection::protect(rollout, live))],
            Stage::Install => vec![(
                Goal::BlankClaimsDeleted,
                claims::of_workloads(rollout, live),
            )],
            Stage::Resize => vec![(Goal::PodsResized, resize::targets(rollout, live))],
            Stage::Label => vec![(Goal::ClaimsLabeled, claim_metadata::targets(rollout, live))],
            Stage::Prepare => vec![
                (Goal::PodsRelabeled, revisions::relabel(rollout, live)),
                (
                    Goal::RestartsSkipped,
                    chart_update::skip_restarts(rollout, live),
                ),
                (
                    Goal::PodsRelabeled,
                    chart_update::allow_revert(rollout, live),
                ),
                (Goal::ReplacedClaimsMarked, volumes::mark(rollout, live)),
            ],
            Stage::Finish if rollout.applied.is_some() => vec![
                (
                    Goal::DrainedClaimsMarked,
                    claims::mark(rollout, live, &self.present),
                ),
                (Goal::ProtectionLifted, protection::lift(rollout, live)),
                (
                    Goal::StatefulSetsOrphaned,
                    [
                        chart_update::replace_claim_templates(rollout, live),
                        volumes::outdated_sets(rollout, live),
                    ]
                    .concat(),
                ),
                (
                    Goal::UnprovisionedClaimsDeleted,
                    volumes::unprovisioned(rollout, live),
                ),
                (Goal::JobsDeleted, jobs()),
            ],
            Stage::Finish => vec![
                (Goal::DrainedClaimsDeleted, claims::removed(rollout, live)),
                (
                    Goal::ServicesDeleted,
                    protection::surplus_services(rollout, live),
                ),
                (Goal::JobsDeleted, jobs()),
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

    fn observe(&self, _: &Seen<Scope, Arc<Snapshot>>) -> Vec<Scope> {
        vec![self.rollout.scope()]
    }

    fn plan(&self, seen: &Seen<Scope, Arc<Snapshot>>) -> Planning<GuardStep> {
        match observed(&self.rollout.scope(), seen).map(|snapshot| self.steps(snapshot)) {
            Ok(steps) if steps.is_empty() => Planning::Nothing {
                why: "no object needs a change".to_owned(),
            },
            Ok(steps) => Planning::Steps(steps),
            Err(why) => Planning::Wait {
                otherwise: Problem::new("Kubernetes API", &why, Reapply),
                why,
            },
        }
    }
}
