//! The name checks of a first install, which has no journal yet to run operations with.

use futures::future::join_all;
use midships_client_rocketmq::{Client, Reply, Request, Timeouts};
use midships_engine::step::Problem;
use midships_operations_rocketmq::declare_topics::reserved_name;
use midships_operations_rocketmq::recovery::broker_names;

use super::tls;
use super::wanted::ClusterValues;
use crate::input::arguments::SecretMounts;
use crate::kubernetes::connection;
use crate::output::log;

/// Refuses reserved topic names, and broker names that shared name servers already list.
pub(super) fn check_names(file: &ClusterValues, access: &SecretMounts) -> Result<(), Problem> {
    let desired = file.desired();
    if let Some(problem) = reserved_name(&desired) {
        return Err(problem);
    }
    if !desired.own_name_servers.is_empty() {
        return Ok(());
    }
    // Tolerate a missing TLS Secret and name servers that do not respond, because a parent chart
    // may create them in the same install.
    let encryption = tls::encryption(access.tls.as_deref(), file.values.tls.enforced);
    let client = Client::new(Timeouts::default()).encrypting_with(encryption.ok().flatten());
    let servers = &desired.name_servers;
    let calls = servers
        .iter()
        .map(|server| client.call(server, &Request::ClusterInfo));
    let runtime = connection::runtime().map_err(|why| Problem {
        object: "hook".to_owned(),
        why,
        remedy: "retry the install".to_owned(),
    })?;
    for (server, answer) in servers.iter().zip(runtime.block_on(join_all(calls))) {
        match answer.map(|answer| answer.reply) {
            Ok(Reply::ClusterInfo(info)) => {
                broker_names::taken(&desired, server, &info).map_or(Ok(()), Err)?;
            }
            _ => log::say(&format!(
                "WARNING: name server {server} did not respond, so its broker names were not checked"
            )),
        }
    }
    Ok(())
}
