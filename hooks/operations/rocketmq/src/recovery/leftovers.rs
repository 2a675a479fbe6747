//! `delete_leftovers`: deletes brokers that the pre-upgrade phase cleared for removal and Helm did not delete.
//!
//! After a failed upgrade, Helm compares against the last successful revision, so it forgets what the failed one created.

use midships_client_kubernetes::StatefulSet;
use midships_client_rocketmq::Request;

use crate::desired::{Broker, DesiredRelease};
use crate::losses::{replica_ahead, replica_queries};
use crate::metadata::DRAINED_MARK;
use crate::steps::{ObjectCleanup, RocketmqStep};
use crate::survey::{PlanningResult, steps_or};
use crate::view::{ObservationReader, ask_log_end, ask_stateful_sets};
use crate::vocabulary::Query;

fn leftovers<'a>(
    desired: &DesiredRelease,
    sets: &'a [StatefulSet],
) -> Vec<(&'a StatefulSet, Broker)> {
    let surplus = sets
        .iter()
        .filter(|set| !set.deleting && !desired.has_broker_set(&set.name));
    surplus
        .filter_map(|set| Some((set, desired.standing_broker(set)?)))
        .collect()
}

/// The master of a removed replica's group, where roles are fixed.
fn remaining_master<'a>(desired: &'a DesiredRelease, replica: &Broker) -> Option<&'a Broker> {
    desired.masters().find(|master| master.name == replica.name)
}

pub(super) fn queries(desired: &DesiredRelease, view: ObservationReader<'_>) -> Vec<Query> {
    let mut wanted = vec![ask_stateful_sets(&desired.full_name)];
    for (_, broker) in leftovers(
        desired,
        view.stateful_sets(&desired.full_name).unwrap_or_default(),
    ) {
        wanted.extend(match remaining_master(desired, &broker) {
            Some(master) => replica_queries(&broker, master, view),
            None => ask_log_end(&broker, view),
        });
        wanted.push(Query::rocketmq(
            &broker.address,
            Request::SubscriptionGroups,
        ));
    }
    wanted
}

pub(super) fn plan(desired: &DesiredRelease, view: ObservationReader<'_>) -> PlanningResult {
    let found = leftovers(desired, view.stateful_sets(&desired.full_name)?);
    let is_master = |broker: &Broker| {
        view.settings(&broker.address)
            .is_ok_and(|settings| settings.id() == Some(0))
    };
    let is_ahead = |broker: &Broker| {
        remaining_master(desired, broker)
            .is_some_and(|master| matches!(replica_ahead(broker, master, view), Ok(Some(_))))
    };
    let is_cleared = |broker: &Broker| match found
        .iter()
        .find(|(_, other)| other.name == broker.name && is_master(other))
    {
        Some((_, master)) => {
            view.settings(&master.address)
                .is_ok_and(|settings| !settings.is_open())
                && view
                    .subscription_groups(&master.address)
                    .is_ok_and(|groups| groups.contains_key(DRAINED_MARK))
        }
        None => {
            (desired.brokers.iter().any(|kept| kept.name == broker.name) && !is_ahead(broker))
                || desired.drain.discard_unread
                || view.log_end(&broker.address) == Ok(0)
        }
    };
    // Replicas sort after their master and are deleted first, because only the master records, in a
    // placeholder subscription group, that their group is drained.
    let cleared = found.iter().rev().filter(|(_, broker)| is_cleared(broker));
    let cleanups = cleared.map(|(set, broker)| ObjectCleanup::DeleteLeftover {
        uid: set.uid.clone(),
        broker: broker.clone(),
    });
    Ok(steps_or(
        RocketmqStep::cleaning(desired, cleanups.collect()),
        "no removed broker is left over",
    ))
}
