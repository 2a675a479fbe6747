//! Name servers give producers the order configuration. The start script sets this too, but name servers that differed until
//! their next restart would give producers different queue lists.

use midships_client_rocketmq::Request;
use midships_engine::step::Unanswered;
use midships_model::rocketmq::name_server_settings::SERVE_ORDER;

use crate::view::View;
use crate::vocabulary::{Command, Query};

pub(crate) fn queries(name_servers: &[String]) -> Vec<Query> {
    let query = |server: &String| Query::rocketmq(server, Request::NameServerConfiguration);
    name_servers.iter().map(query).collect()
}

pub(crate) fn commands(
    name_servers: &[String],
    view: View<'_>,
) -> Result<Vec<Command>, Unanswered> {
    let mut commands = Vec::new();
    for server in name_servers {
        let current = view.name_server_settings(server)?.get(SERVE_ORDER);
        if !current.is_some_and(|value| value.eq_ignore_ascii_case("true")) {
            let properties = [(SERVE_ORDER.to_owned(), "true".to_owned())].into();
            commands.push(Command::Rocketmq {
                address: server.clone(),
                request: Request::UpdateNameServerConfiguration { properties },
            });
        }
    }
    Ok(commands)
}
