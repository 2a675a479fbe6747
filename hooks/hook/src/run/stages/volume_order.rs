//! Decides which member gets a new PVC next, and whether it can now.

use std::time::Duration;

use midships_engine::step::{PlanningOutcome, Problem};
use midships_operations_members::{
    GroupKind, MemberRequest, MemberStep, ReplicationGroup, ReplicationRole,
};

use crate::output::failure::Failure;
use crate::output::log::format_problem;
use crate::run::environment::Environment;

/// How long to wait until a quorum can spare the next member, for example while queue replicas
/// catch up.
const PATIENCE: Duration = Duration::from_mins(30);
const POLL: Duration = Duration::from_secs(5);

/// A pod and the UID of its PVC.
pub(crate) type PodVolume = (String, String);

/// The request to discard one volume. It never accepts data loss.
pub(crate) fn discard((pod, claim): &PodVolume) -> MemberRequest {
    MemberRequest::Discard(pod.clone(), claim.clone())
}

/// Returns the problem that keeps a volume from being discarded now, if planning has found one.
pub(crate) fn obstacle(planning: PlanningOutcome<MemberStep>) -> Option<Problem> {
    match planning {
        PlanningOutcome::Refused(mut problem)
        | PlanningOutcome::Wait {
            otherwise: mut problem,
            ..
        } => {
            problem.remedy = problem.remedy.replace(
                "run the rebuild with",
                "first run `rebuild` for that pod with",
            );
            Some(problem)
        }
        _ => None,
    }
}

/// The volume to replace next. One that is already being deleted comes first, and masters come last, so each group switches over once.
pub(crate) fn next<'a>(due: &'a [PodVolume], groups: &[ReplicationGroup]) -> Option<&'a PodVolume> {
    due.iter().min_by_key(|(pod, _)| {
        let member = groups.iter().find_map(|group| group.member(pod));
        member.map(|it| (!it.is_claim_deleted, it.role == ReplicationRole::Master))
    })
}

/// Waits until a quorum can spare a ready member. Other groups need no wait, because the previous
/// refill has already waited for them.
pub(crate) fn await_quorum(
    env: &impl Environment,
    volume: &PodVolume,
    groups: &[ReplicationGroup],
    preview: impl Fn(&MemberRequest) -> Result<PlanningOutcome<MemberStep>, Failure>,
) -> Result<(), Failure> {
    let started = env.now();
    let votes = |group: &ReplicationGroup| {
        group.kind == GroupKind::Voters && group.member(&volume.0).is_some()
    };
    while groups.iter().any(votes)
        && let Some(problem) = obstacle(preview(&discard(volume))?)
    {
        if env.elapsed(started) > PATIENCE {
            return Err(problem.into());
        }
        env.log(&format!(
            "waiting to replace a volume: {}",
            format_problem(&problem)
        ));
        env.pause(POLL);
    }
    Ok(())
}
