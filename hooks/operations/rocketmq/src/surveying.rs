//! Test helpers that plan an operation on a simulated cluster and extract the result.

use midships_engine::simulation::Simulation;
use midships_engine::step::{
    Direction, Memory, Operation, PlanningOutcome, Responses, Step, Verdict,
};

use crate::simulation::SimulatedCluster;
use crate::steps::RocketmqStep;
use crate::vocabulary::{Answer, Command, Query};

/// Plans once, as the engine does: sends rounds of queries until the operation needs no more.
pub(crate) fn surveyed<O>(
    operation: &O,
    cluster: &mut SimulatedCluster,
) -> PlanningOutcome<RocketmqStep>
where
    O: Operation<Step = RocketmqStep>,
{
    let now = cluster.now();
    let mut seen: Responses<Query, Answer> = Responses::new(now, Memory::new());
    for _ in 0..operation.identity().limits.rounds {
        let queries = operation.observe(&seen);
        if queries.is_empty() {
            return operation.plan(&seen);
        }
        for query in queries {
            let answer = cluster.ask(now, &query);
            seen.answers.insert(query, answer);
        }
    }
    panic!(
        "the survey took more than {} rounds",
        operation.identity().limits.rounds
    );
}

/// The names of the steps of a plan.
pub(crate) fn names(planning: &PlanningOutcome<RocketmqStep>) -> Vec<String> {
    match planning {
        PlanningOutcome::Steps(steps) => steps.iter().map(Step::name).collect(),
        other => panic!("expected steps, got {other:?}"),
    }
}

/// The error message of a rejected plan, or the one that a waiting plan reports when it times out.
pub(crate) fn refusal(planning: &PlanningOutcome<RocketmqStep>) -> String {
    match planning {
        PlanningOutcome::Refused(problem)
        | PlanningOutcome::Wait {
            otherwise: problem, ..
        } => format!("{}: {}; {}", problem.object, problem.why, problem.remedy),
        other => panic!("expected a refusal, got {other:?}"),
    }
}

/// Why there is nothing to do.
pub(crate) fn nothing(planning: &PlanningOutcome<RocketmqStep>) -> &str {
    match planning {
        PlanningOutcome::Nothing { why } => why,
        other => panic!("expected nothing, got {other:?}"),
    }
}

/// Observes and assesses a step once.
pub(crate) fn assessed(step: &RocketmqStep, cluster: &mut SimulatedCluster) -> Verdict<Command> {
    let mut seen = Responses::new(cluster.now(), Memory::new());
    for _ in 0..step.limits().rounds {
        for query in step.observe(Direction::Doing, &seen) {
            let answer = cluster.ask(seen.now, &query);
            seen.answers.insert(query, answer);
        }
    }
    step.assess(Direction::Doing, &seen)
}
