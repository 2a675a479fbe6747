//! Enables `orderMessageEnable` on running name servers, so that they send producers the queue
//! lists of ordered topics.
//!
//! The start script sets it too, but only at the next restart. Until then, name servers with
//! different settings would give producers different queue lists.

use midships_client_rocketmq::Request;
use midships_engine::step::RequestFailure;
use midships_model::rocketmq::name_server_settings::SERVE_ORDER;

use super::condition::{Assessment, StepBehavior};
use super::verdicts::acting;
use crate::query::Observation;
use crate::view::ObservationReader;
use crate::vocabulary::{Command, Query};

/// Enables `orderMessageEnable` on the name servers at these addresses.
pub(crate) struct EnableOrderedTopicRoutesStep<'a>(pub &'a [String]);

impl StepBehavior for EnableOrderedTopicRoutesStep<'_> {
    fn queries(&self, _: bool, _: ObservationReader<'_>) -> Vec<Query> {
        queries(self.0)
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let commands = commands(self.0, ObservationReader::new(seen))?;
        Ok(acting(commands, "changes to apply"))
    }
}

pub(crate) fn queries(name_servers: &[String]) -> Vec<Query> {
    let query = |server: &String| Query::rocketmq(server, Request::NameServerConfiguration);
    name_servers.iter().map(query).collect()
}

pub(crate) fn commands(
    name_servers: &[String],
    view: ObservationReader<'_>,
) -> Result<Vec<Command>, RequestFailure> {
    let mut commands = Vec::new();
    for server in name_servers {
        let current = view.name_server_settings(server)?.get(SERVE_ORDER);
        if !current.is_some_and(|value| value.eq_ignore_ascii_case("true")) {
            let properties = [(SERVE_ORDER.to_owned(), "true".to_owned())].into();
            commands.push(Command::rocketmq(
                server,
                Request::UpdateNameServerConfiguration { properties },
            ));
        }
    }
    Ok(commands)
}
