//! Recreates a pod that does not serve from its StatefulSet's current template.

use midships_engine::step::Verdict;
use midships_operations_workloads::restart::is_outdated as set_is_newer;
use midships_operations_workloads::verdict::act;

use super::condition::{Assessment, StepBehavior};
use super::verdicts::{wait_again, was_seen_outdated};
use crate::guard;
use crate::query::Observation;
use crate::restart_targets::UnresponsivePod;
use crate::view::{ObservationReader, ask_pods, ask_stateful_sets};
use crate::vocabulary::{Command, Query};

/// Replaces a pod that did not serve when the plan was made. If it serves by now, it is left to the
/// rolling restart, which moves clients away first.
pub(crate) struct RecreatePodStep<'a>(pub &'a UnresponsivePod);

impl StepBehavior for RecreatePodStep<'_> {
    /// The timeout includes the pod's termination grace period.
    fn seconds(&self) -> u64 {
        300
    }

    fn queries(&self, _: bool, _: ObservationReader<'_>) -> Vec<Query> {
        let (cluster, probe) = (&self.0.cluster, self.0.query());
        vec![ask_pods(cluster), ask_stateful_sets(cluster), probe]
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let (silent, view) = (self.0, ObservationReader::new(seen));
        let cluster = &silent.cluster;
        let pods = view.pods(cluster)?;
        let Some(pod) = pods.iter().find(|pod| pod.name == silent.pod) else {
            return Ok(Verdict::Done);
        };
        if pod.terminating {
            // A pod on an unreachable node never finishes terminating, and must not hold up the other pods.
            return Ok(Verdict::Done);
        }
        let outdated = set_is_newer(pod, &silent.stateful_set, view.stateful_sets(cluster)?)?;
        let Some(clearance) = guard::clear_silent(silent, pod, seen).filter(|_| outdated) else {
            return Ok(Verdict::Done);
        };
        let why = format!("pod {} is unhealthy and on an outdated revision", pod.name);
        if !was_seen_outdated(seen) {
            return Ok(wait_again(why));
        }
        Ok(act([Command::Restart(clearance)], why))
    }
}
