//! Brokers are set to a list of name servers, and have the time to look at it.

use midships_client_rocketmq::Request;
use midships_engine::step::{Memory, Progress, Verdict};

use super::{Observation, of_many, set, since, wait};
use crate::desired::Broker;
use crate::view::{NAME_SERVER_SETTING, View, list_of, settings_query};
use crate::vocabulary::{Command, Query};

/// Judges whether each broker is set to its list.
pub(super) fn assess_told<'a>(
    wanted: impl Iterator<Item = (&'a Broker, &'a String)>,
    seen: &Observation,
) -> Verdict<Command> {
    let view = View::new(seen);
    let mut commands = Vec::new();
    let mut silent = Vec::new();
    let mut total = 0;
    for (broker, list) in wanted {
        total += 1;
        match view.settings(&broker.address) {
            Ok(settings) if settings.name_servers() == list => {}
            Ok(_) => commands.push(set(&broker.address, NAME_SERVER_SETTING, list)),
            Err(unanswered) => silent.push(format!("broker {}: {}", broker.pod, unanswered.why)),
        }
    }
    let need = "need their name server list updated";
    of_many(commands, need, &silent, "", (total, "brokers"))
}

pub(super) fn released_queries(list: &str, brokers: &[Broker]) -> Vec<Query> {
    let servers = list_of(list)
        .into_iter()
        .map(|server| Query::rocketmq(server, Request::ClusterInfo));
    brokers.iter().map(settings_query).chain(servers).collect()
}

/// Done once every broker has had that many seconds to look at its list.
pub(super) fn assess_released(
    list: &str,
    brokers: &[Broker],
    seconds: u64,
    seen: &Observation,
) -> Verdict<Command> {
    let view = View::new(seen);
    for broker in brokers {
        match view.settings(&broker.address) {
            Ok(settings) if settings.name_servers() == list => {}
            Ok(settings) => {
                return wait(format!(
                    "broker {} uses the name servers `{}` instead of `{list}`",
                    broker.pod,
                    settings.name_servers()
                ));
            }
            Err(unanswered) => return wait(format!("broker {}: {}", broker.pod, unanswered.why)),
        }
    }
    let (passed, started) = since(&seen.memory, "since", seen.now);
    if passed >= seconds {
        // Helm deletes the other name servers next.
        for server in list_of(list) {
            let info = view.cluster_info(server);
            if let Some(broker) = brokers
                .iter()
                .find(|broker| !info.as_ref().is_ok_and(|info| broker.is_registered(info)))
            {
                return wait(format!(
                    "name server {server} is down or does not list broker {}",
                    broker.pod
                ));
            }
        }
        return Verdict::Done;
    }
    Verdict::Wait {
        why: "brokers are reloading their name server list".to_owned(),
        progress: Some(Progress {
            done: passed,
            total: seconds,
            unit: "seconds".to_owned(),
        }),
        memory: Memory::from([("since".to_owned(), started)]),
    }
}
