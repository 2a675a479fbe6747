//! Runs a few cases of each scenario, for builds that are too slow to run them all.

use super::seed::{VARIABLE, seed};
use super::{CaseCounts, ExpectedOutcome, Failure, Harness, Scenario, is_within_wait};
use crate::journal::hash;
use crate::simulation::{InteractionKind, PermanentFault, Simulation};
use crate::step::{Operation, Step};

/// The number of writes of the fault-free run at which a fault is injected.
const WRITES: usize = 4;

/// Runs [`exercise`](super::exercise) in an optimized build, or when the environment selects cases.
///
/// An unoptimized build instead tests the fault-free run, one fault at each of a few writes, one
/// declined step and one interleaving. The scenario's name and `MIDSHIPS_SAMPLE`, by default the
/// Git commit, select them.
///
/// # Errors
/// The first case that ended incorrectly.
pub fn exercise_sampled<S, O>(scenario: Scenario<'_, S, O>) -> Result<CaseCounts, Failure>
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
    let digest = hash(&format!("{} {}", seed(), harness.scenario.name));
    play(
        harness,
        u16::from_str_radix(&digest[..4], 16).unwrap_or_default(),
    )
    .map_err(|mut failure| {
        failure
            .reports
            .push(format!("replay this sample with {VARIABLE}='{}'", seed()));
        failure
    })
}

fn play<S, O>(mut harness: Harness<'_, S, O>, seed: u16) -> Result<CaseCounts, Failure>
where
    S: Simulation + Send,
    O: Operation + Sync,
    O::Step: Step<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    // Choose an even number for the interleaving of two runners. In the full test, the
    // even-numbered interleavings are those in which no step is made to fail.
    let schedule = u64::from(seed)
        .checked_rem(harness.scenario.schedules)
        .map(|number| number & !1);
    let seed = usize::from(seed);
    let trace = harness.run_without_faults()?;
    let writes: Vec<usize> = (0..trace.len())
        .filter(|at| trace[*at].touch.is_write() && !is_within_wait(&trace, *at))
        .collect();
    let stride = writes.len().div_ceil(WRITES).max(1);
    for at in writes.into_iter().skip(seed % stride).step_by(stride) {
        harness.single_fault = Some(seed / stride + at);
        harness.inject_faults("", &[], at, &trace[at], ExpectedOutcome::Done)?;
    }
    let commands: Vec<_> = trace
        .iter()
        .filter(|interaction| interaction.touch == InteractionKind::Perform)
        .filter_map(|interaction| interaction.spot)
        .collect();
    if let Some(&spot @ (_, step)) = commands.iter().cycle().nth(seed) {
        let name = format!("declined-after-0@{}", step + 1);
        let obstacles = vec![(spot, PermanentFault::Declined { after: 0 })];
        harness.obstruct(step, name, obstacles, &mut Vec::new())?;
    }
    if let Some(schedule) = schedule {
        harness.interleave(schedule, None)?;
    }
    Ok(harness.counts)
}
