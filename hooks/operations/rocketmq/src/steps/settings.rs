//! Applies the settings that a running broker accepts without a restart.

use std::collections::BTreeMap;

use midships_client_rocketmq::Request;
use midships_engine::step::Verdict;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior};
use super::verdicts::of_many;
use crate::desired::Broker;
use crate::query::Observation;
use crate::view::{ObservationReader, ask_pods, settings_query};
use crate::vocabulary::{Command, Query};

/// A broker with its previous and desired settings.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct BrokerSettingsChange {
    /// The broker to update.
    pub broker: Broker,
    /// Its values when the plan was created, for a rollback.
    pub previous: BTreeMap<String, String>,
    /// The desired values of the same keys.
    pub settings: BTreeMap<String, String>,
}

/// Applies settings to running brokers.
pub(crate) struct ApplyBrokerSettingsStep<'a>(pub &'a [BrokerSettingsChange]);

impl StepBehavior for ApplyBrokerSettingsStep<'_> {
    fn queries(&self, undoing: bool, _: ObservationReader<'_>) -> Vec<Query> {
        let brokers = self.0.iter().map(|set| &set.broker);
        let pods = pods_for_undo(undoing, brokers.clone().next());
        brokers.map(settings_query).chain(pods).collect()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(evaluate(self.0, false, seen))
    }

    fn undoable(&self) -> bool {
        true
    }

    fn undo(&self, seen: &Observation) -> Assessment {
        Ok(evaluate(self.0, true, seen))
    }
}

/// Checks that each broker has its desired values or, during a rollback, its previous ones.
fn evaluate(
    brokers: &[BrokerSettingsChange],
    undoing: bool,
    seen: &Observation,
) -> Verdict<Command> {
    let view = ObservationReader::new(seen);
    let mut commands = Vec::new();
    let mut silent = Vec::new();
    for BrokerSettingsChange {
        broker,
        previous,
        settings,
    } in brokers
    {
        let wanted = if undoing { previous } else { settings };
        match view.settings(&broker.address) {
            Ok(found) => {
                let differing: BTreeMap<String, String> = wanted
                    .iter()
                    .filter(|(key, value)| found.properties.get(*key) != Some(*value))
                    .map(|(key, value)| (key.clone(), value.clone()))
                    .collect();
                if !differing.is_empty() {
                    let request = Request::UpdateBrokerConfiguration {
                        properties: differing,
                    };
                    commands.push(Command::rocketmq(&broker.address, request));
                }
            }
            Err(_) if undoing && view.is_down(broker) => {}
            Err(unanswered) => silent.push(format!("broker {}: {}", broker.pod, unanswered.why)),
        }
    }
    let total = (brokers.len(), "brokers");
    of_many(commands, "need their settings updated", &silent, "", total)
}

/// The pod query that a rollback needs to recognize brokers that are down. It skips those, because
/// they reread their configuration when they start.
pub(super) fn pods_for_undo(undoing: bool, broker: Option<&Broker>) -> Option<Query> {
    broker
        .filter(|_| undoing)
        .map(|broker| ask_pods(broker.release()))
}
