//! Every name server lists every broker and every topic.

use std::collections::BTreeSet;

use midships_client_rocketmq::Request;
use midships_engine::step::{Memory, Verdict};

use super::condition::{Assessment, StepBehavior};
use super::verdicts::count;
use crate::query::Observation;
use crate::scene::PlanContext;
use crate::view::{ObservationReader, ask_name_server};
use crate::vocabulary::Query;

/// The queries that show whether every name server lists every broker and topic.
#[must_use]
pub(crate) fn queries(scene: &PlanContext) -> Vec<Query> {
    let servers = scene
        .name_servers
        .iter()
        .flat_map(|server| ask_name_server(server));
    let masters = scene.brokers.iter().filter(|broker| broker.is_master());
    servers
        .chain(masters.map(|broker| Query::rocketmq(&broker.address, Request::TopicConfigurations)))
        .collect()
}

/// Describes what the name servers lack, and returns the actual and expected numbers of
/// registrations.
pub(crate) fn missing(
    scene: &PlanContext,
    view: ObservationReader<'_>,
) -> (Vec<String>, usize, usize) {
    let mut missing = Vec::new();
    let mut done = 0;
    let mut topics = BTreeSet::new();
    for master in scene.brokers.iter().filter(|broker| broker.is_master()) {
        match view.topic_configurations(&master.address) {
            Ok(table) => topics.extend(table.keys()),
            Err(unanswered) => missing.push(format!("broker {}: {}", master.pod, unanswered.why)),
        }
    }
    for server in &scene.name_servers {
        match (view.cluster_info(server), view.topics(server)) {
            (Ok(info), Ok(known)) => {
                for broker in &scene.brokers {
                    if broker.is_registered(info) {
                        done += 1;
                    } else {
                        missing.push(format!("{server} does not list broker {}", broker.pod));
                    }
                }
                let lacking = topics
                    .iter()
                    .filter(|topic| !known.contains(**topic))
                    .count();
                if lacking > 0 {
                    missing.push(format!(
                        "{server} is missing {lacking} of {} topics",
                        topics.len()
                    ));
                }
            }
            (Err(unanswered), _) | (_, Err(unanswered)) => {
                missing.push(format!("name server {server}: {}", unanswered.why));
            }
        }
    }
    (
        missing,
        done,
        scene.name_servers.len() * scene.brokers.len(),
    )
}

/// Waits until the brokers have registered.
pub(crate) struct AwaitBrokerRegistrationStep<'a>(pub &'a PlanContext);

impl StepBehavior for AwaitBrokerRegistrationStep<'_> {
    /// The timeout allows for the slowest case, RocketMQ 4.9.4 to 5.3.0: a broker reloads its name
    /// server list every 120 s, and then registers within 30 s.
    fn seconds(&self) -> u64 {
        300
    }

    fn queries(&self, undoing: bool, view: ObservationReader<'_>) -> Vec<Query> {
        if undoing {
            return Vec::new();
        }
        [self.0.identities(), queries(&self.0.as_seen(view))].concat()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        let (missing, done, total) = missing(&self.0.as_seen(view), view);
        Ok(if missing.is_empty() {
            Verdict::Done
        } else {
            Verdict::Wait {
                why: missing.join("; "),
                progress: Some(count(done, total, "registrations")),
                memory: Memory::new(),
            }
        })
    }

    fn undoable(&self) -> bool {
        true
    }
}
