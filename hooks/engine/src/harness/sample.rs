//! A few cases of each scenario, for builds that are too slow to play them all.

use super::{Counts, Expected, Failure, Harness, Scenario, is_amid_a_wait};
use crate::simulation::{Obstacle, Simulation, Touch};
use crate::step::{Operation, Step};

/// How many writes of the undisturbed run meet a fault.
const WRITES: usize = 4;

/// Runs [`exercise`](super::exercise) in an optimized build, or when the environment selects cases.
///
/// An unoptimized build instead plays the undisturbed run, one fault at each of a few writes, one declined step and one
/// interleaving. The scenario's name selects them, so a run is repeatable and scenarios cover different faults.
///
/// # Errors
/// The first case that ended incorrectly.
pub fn exercise_sampled<S, O>(scenario: Scenario<'_, S, O>) -> Result<Counts, Failure>
where
    S: Simulation + Send,
    O: Operation + Sync,
    O::Step: Step<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    let mut harness = Harness::new(scenario);
    if harness.every || !cfg!(debug_assertions) {
        harness.exercise()?;
        return Ok(harness.counts);
    }
    let seed: usize = harness.scenario.name.bytes().map(usize::from).sum();
    let trace = harness.undisturbed()?;
    let writes: Vec<usize> = (0..trace.len())
        .filter(|at| trace[*at].touch.is_write() && !is_amid_a_wait(&trace, *at))
        .collect();
    let stride = writes.len().div_ceil(WRITES).max(1);
    for at in writes.into_iter().skip(seed % stride).step_by(stride) {
        harness.single_fault = Some(seed + at);
        harness.disturb("", &[], at, &trace[at], Expected::Done)?;
    }
    let commands: Vec<_> = trace
        .iter()
        .filter(|interaction| interaction.touch == Touch::Perform)
        .filter_map(|interaction| interaction.spot)
        .collect();
    if let Some(&spot @ (_, step)) = commands.iter().cycle().nth(seed) {
        let name = format!("declined-after-0@{}", step + 1);
        let obstacles = vec![(spot, Obstacle::Declined { after: 0 })];
        harness.obstruct(step, name, obstacles, &mut Vec::new())?;
    }
    if harness.scenario.schedules > 0 {
        harness.interleave(0, None)?;
    }
    Ok(harness.counts)
}
