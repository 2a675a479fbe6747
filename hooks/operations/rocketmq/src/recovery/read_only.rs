//! `reopen_brokers`: masters that an interrupted operation left read-only accept writes again.

use midships_engine::step::PlanningOutcome;

use crate::desired::DesiredRelease;
use crate::steps::{RocketmqStep, reopening};
use crate::survey::steps_or;
use crate::view::ObservationReader;
use crate::vocabulary::Query;

pub(super) fn queries(desired: &DesiredRelease) -> Vec<Query> {
    desired
        .brokers
        .iter()
        .flat_map(reopening::queries)
        .collect()
}

pub(super) fn plan(
    desired: &DesiredRelease,
    view: ObservationReader<'_>,
) -> PlanningOutcome<RocketmqStep> {
    let read_only = desired
        .brokers
        .iter()
        .filter(|broker| reopening::is_left_read_only(broker, view) == Ok(true));
    let steps = read_only.map(|broker| RocketmqStep::BrokerReopened {
        broker: broker.clone(),
    });
    steps_or(steps, "no running master is read-only")
}
