//! `pin_pods`: pods with HostPath volumes stay on the nodes that hold their data.

use midships_client_kubernetes::pinning::{self, MisplacedPodPolicy};
use midships_engine::step::{RequestFailure, Verdict};

use crate::desired::{DesiredRelease, Phase};
use crate::steps::RocketmqStep;
use crate::survey::{self, PlanningResult, steps_or};
use crate::view::ObservationReader;

pub(super) fn plan(
    desired: &DesiredRelease,
    phase: Phase,
    view: ObservationReader<'_>,
) -> PlanningResult {
    let inventory = view.inventory(&desired.full_name)?;
    if inventory.workloads.is_empty() && phase == Phase::Before {
        return Ok(survey::release_absent());
    }
    let steps = desired.host_paths.iter().cloned().filter_map(|mut policy| {
        if phase == Phase::Before {
            policy.relocation = MisplacedPodPolicy::Never;
        }
        let is_pinned = matches!(pinning::next(&policy, inventory), Verdict::Done);
        (!is_pinned).then(|| RocketmqStep::PodsPinned {
            cluster: desired.full_name.clone(),
            policy,
        })
    });
    Ok(steps_or(
        steps,
        "the node of every HostPath volume in use is recorded",
    ))
}

pub(super) fn plan_all(desired: &DesiredRelease, view: ObservationReader<'_>) -> PlanningResult {
    let inventory = view.inventory(&desired.full_name)?;
    let mut pods = desired
        .host_paths
        .iter()
        .flat_map(pinning::NodePinningPolicy::pods);
    let is_starting = |pod: &String| {
        inventory
            .member(pod)
            .is_none_or(|member| !member.was_ready && pinning::absent_from(&member.pod).is_none())
    };
    match pods.find(is_starting) {
        Some(pod) => Err(RequestFailure {
            object: format!("pod {pod}"),
            why: "not ready yet".to_owned(),
        }),
        None => plan(desired, Phase::After, view),
    }
}
