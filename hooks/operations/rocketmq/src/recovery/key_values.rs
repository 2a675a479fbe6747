//! `restore_key_values`: a name server that lost its volume gets the key-value configuration back from the others.

use midships_engine::step::PlanningOutcome;

use crate::desired::DesiredRelease;
use crate::steps::{RocketmqStep, key_values};
use crate::survey::steps_or;
use crate::view::ObservationReader;
use crate::vocabulary::Query;

fn servers(desired: &DesiredRelease) -> Vec<String> {
    desired
        .own_name_servers
        .iter()
        .map(|pod| desired.own_address(pod))
        .collect()
}

pub(super) fn queries(desired: &DesiredRelease) -> Vec<Query> {
    servers(desired)
        .iter()
        .flat_map(|server| key_values::queries(server, &desired.key_value_namespaces))
        .collect()
}

pub(super) fn plan(
    desired: &DesiredRelease,
    view: ObservationReader<'_>,
) -> PlanningOutcome<RocketmqStep> {
    let namespaces = &desired.key_value_namespaces;
    let (mut sources, mut empty) = (Vec::new(), Vec::new());
    for server in servers(desired) {
        let held: Result<Vec<_>, _> = namespaces
            .iter()
            .map(|namespace| view.key_values(&server, namespace))
            .collect();
        match held {
            Ok(held) if held.iter().all(|keys| keys.is_empty()) => empty.push(server),
            Ok(_) => sources.push(server),
            Err(_) => {}
        }
    }
    let agree = namespaces
        .iter()
        .all(|namespace| matches!(key_values::agreed(&sources, namespace, view), Ok(Ok(_))));
    let step = (agree && !sources.is_empty() && !empty.is_empty()).then(|| {
        RocketmqStep::KeyValuesCopied {
            namespaces: namespaces.clone(),
            sources,
            targets: Vec::new(),
            // List the servers as `foreign_targets`, for which the step only adds keys and never
            // overwrites or deletes any.
            foreign_targets: empty,
        }
    });
    steps_or(step, "no key-value configuration to restore")
}
