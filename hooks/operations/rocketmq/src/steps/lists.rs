//! Sets the name server list of running brokers, and waits until they reload it.

use midships_client_rocketmq::Request;
use midships_engine::step::Verdict;
use midships_operations_workloads::verdict::wait;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior};
use super::settings::pods_for_undo;
use super::verdicts::{countdown, of_many, since};
use crate::desired::Broker;
use crate::query::Observation;
use crate::view::{NAME_SERVER_SETTING, ObservationReader, list_of, settings_query};
use crate::vocabulary::{Command, Query, set};

/// A broker and the name server list that it used before the change.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct BrokerNameServers {
    /// The broker to update.
    pub broker: Broker,
    /// Its list when the plan was created, for a rollback.
    pub previous: String,
}

/// Sets the name server list of running brokers.
pub(crate) struct SetNameServerListStep<'a> {
    pub list: &'a str,
    pub brokers: &'a [BrokerNameServers],
}

impl StepBehavior for SetNameServerListStep<'_> {
    fn queries(&self, undoing: bool, _: ObservationReader<'_>) -> Vec<Query> {
        let brokers = self.brokers.iter().map(|told| &told.broker);
        let pods = pods_for_undo(undoing, brokers.clone().next());
        brokers.map(settings_query).chain(pods).collect()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(self.evaluate(false, ObservationReader::new(seen)))
    }

    fn undoable(&self) -> bool {
        true
    }

    fn undo(&self, seen: &Observation) -> Assessment {
        Ok(self.evaluate(true, ObservationReader::new(seen)))
    }
}

impl SetNameServerListStep<'_> {
    fn evaluate(&self, undoing: bool, view: ObservationReader<'_>) -> Verdict<Command> {
        let mut commands = Vec::new();
        let mut silent = Vec::new();
        let mut total = 0;
        for BrokerNameServers { broker, previous } in self.brokers {
            if undoing && view.is_down(broker) {
                continue;
            }
            let list = if undoing { previous } else { self.list };
            total += 1;
            match view.settings(&broker.address) {
                Ok(settings) if settings.name_servers() == list => {}
                Ok(_) => commands.push(set(&broker.address, NAME_SERVER_SETTING, list)),
                Err(unanswered) => {
                    silent.push(format!("broker {}: {}", broker.pod, unanswered.why));
                }
            }
        }
        let need = "need their name server list updated";
        of_many(commands, need, &silent, "", (total, "brokers"))
    }
}

/// Waits until every broker has had time to reload its list.
pub(crate) struct AwaitNameServerListReloadStep<'a> {
    pub list: &'a str,
    pub brokers: &'a [Broker],
    pub seconds: u64,
}

impl StepBehavior for AwaitNameServerListReloadStep<'_> {
    fn seconds(&self) -> u64 {
        self.seconds + 120
    }

    fn queries(&self, _: bool, _: ObservationReader<'_>) -> Vec<Query> {
        let Self { list, brokers, .. } = *self;
        let servers = list_of(list)
            .into_iter()
            .map(|server| Query::rocketmq(server, Request::ClusterInfo));
        brokers.iter().map(settings_query).chain(servers).collect()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let Self { list, brokers, .. } = *self;
        let view = ObservationReader::new(seen);
        for broker in brokers {
            match view.settings(&broker.address) {
                Ok(settings) if settings.name_servers() == list => {}
                Ok(settings) => {
                    return Ok(wait(format!(
                        "broker {} uses the name servers `{}` instead of `{list}`",
                        broker.pod,
                        settings.name_servers()
                    )));
                }
                Err(unanswered) => {
                    return Ok(wait(format!("broker {}: {}", broker.pod, unanswered.why)));
                }
            }
        }
        let (passed, started) = since(&seen.memory, "since", seen.now);
        if passed >= self.seconds {
            // Check that every broker is registered with the name servers that stay, because Helm
            // deletes the others next.
            for server in list_of(list) {
                let info = view.cluster_info(server);
                if let Some(broker) = brokers
                    .iter()
                    .find(|broker| !info.as_ref().is_ok_and(|info| broker.is_registered(info)))
                {
                    return Ok(wait(format!(
                        "name server {server} is down or does not list broker {}",
                        broker.pod
                    )));
                }
            }
            return Ok(Verdict::Done);
        }
        Ok(countdown(
            "brokers are reloading their name server list",
            (passed, self.seconds),
            "since",
            started,
        ))
    }

    fn undoable(&self) -> bool {
        true
    }
}
