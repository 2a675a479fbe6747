//! `await_pods`: Helm reports success only when every server and Sentinel is ready, including those that were replaced or rejoined.

use midships_engine::step::PlanningOutcome;

use crate::planner::{PlanInput, Planner};
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::survey::{absent, nothing};
use crate::view::{ObservationReader, ask_pods, describe_failures};
use crate::vocabulary::Query;

pub(crate) const AWAIT_PODS: Planner = Planner {
    name: "await_pods",
    waits_for_servers: true,
    observe,
    plan,
};

fn observe(job: &PlanInput, seen: &Observation) -> Vec<Query> {
    seen.unasked([ask_pods(&job.desired.full_name)])
}

fn plan(job: &PlanInput, seen: &Observation) -> PlanningOutcome<RedisStep> {
    let pods = match ObservationReader::new(seen).pods(&job.desired.full_name) {
        Ok(pods) => pods,
        Err(unanswered) => return absent(&describe_failures(&[unanswered])),
    };
    let sentinels = job
        .desired
        .watch()
        .into_iter()
        .flat_map(|watch| &watch.sentinels);
    let unready: Vec<String> = job
        .desired
        .servers()
        .chain(sentinels)
        .filter_map(
            |server| match pods.iter().find(|pod| pod.name == server.pod) {
                Some(pod) => (!pod.ready || pod.terminating).then(|| pod.described()),
                None => Some(format!("pod {} does not exist", server.pod)),
            },
        )
        .collect();
    if unready.is_empty() {
        nothing("all pods are ready")
    } else {
        absent(&unready.join("; "))
    }
}
