//! Gives the target of a transfer the users of the topic, before their clients are sent there.

use midships_engine::step::{Problem, RequestFailure};

use super::plan::{TopicTransferPlan, TransferredConsumerGroup};
use super::topics::replicas;
use crate::view::ObservationReader;
use crate::vocabulary::{Command, Query};
use midships_client_rocketmq::Request;

/// The queries that [`copies`] needs, once the masters' settings are known.
pub(crate) fn queries(transfer: &TopicTransferPlan, view: ObservationReader<'_>) -> Vec<Query> {
    let stores_users = |address: &String| view.settings(address).is_ok_and(|it| it.stores_users());
    let mut wanted = Vec::new();
    for master in transfer
        .target
        .iter()
        .filter(|it| stores_users(&it.address))
    {
        wanted.extend(
            transfer
                .name_servers
                .iter()
                .map(|it| Query::rocketmq(it, Request::ClusterInfo)),
        );
        let sources = transfer
            .source
            .iter()
            .map(|it| &it.address)
            .filter(|it| stores_users(it));
        let targets = replicas(&transfer.name_servers, master, view)
            .into_iter()
            .chain([&master.address]);
        wanted.extend(sources.chain(targets).cloned().map(Query::Accounts));
    }
    wanted
}

/// The commands that copy the users, or why the topic's clients could be locked out.
pub(crate) fn copies(
    transfer: &TopicTransferPlan,
    view: ObservationReader<'_>,
) -> Result<Result<Vec<Command>, Problem>, RequestFailure> {
    let groups: Vec<&str> = transfer
        .groups
        .iter()
        .map(TransferredConsumerGroup::name)
        .collect();
    let mut commands = Vec::new();
    for master in &transfer.target {
        let target = view.settings(&master.address)?;
        let refusal = |why: String, remedy: &str| {
            (target.authenticates() && !transfer.clients_have_access).then(|| {
                let remedy = format!("{remedy}. If the topic's clients have keys that the target accepts, set `clientsHaveAccess: true`");
                Problem::new(format!("target broker {}", master.name), why, remedy)
            })
        };
        for from in &transfer.source {
            let source = view.settings(&from.address)?;
            let can_copy = source.stores_users() && target.stores_users();
            // The brokers of one cluster read the same file of accounts.
            let is_known = source.authenticates() && (can_copy || from.cluster == master.cluster);
            let why = format!(
                "it enforces access control, and the users of the topic's clients cannot be copied from {}",
                from.name
            );
            if let Some(problem) = refusal(
                why,
                "create those users on the target, and give the clients their keys",
            )
            .filter(|_| !is_known)
            {
                return Ok(Err(problem));
            }
            // A replica that does not respond is left to `doctor` and `reconcile`.
            let replicas = replicas(&transfer.name_servers, master, view)
                .into_iter()
                .filter(|it| view.accounts(it).is_ok());
            for to in replicas.chain([&master.address]).filter(|_| can_copy) {
                for copy in view.accounts(&from.address)?.topic_copies(
                    view.accounts(to)?,
                    [&from.address, to],
                    &transfer.topic,
                    &groups,
                ) {
                    match copy {
                        Ok(copy) => commands.push(Command::CopyUser(copy)),
                        Err(why) => {
                            if let Some(problem) = refusal(
                                format!("it {why}"),
                                "give that user the same key and rights on both sides",
                            ) {
                                return Ok(Err(problem));
                            }
                        }
                    }
                }
            }
        }
    }
    Ok(Ok(commands))
}
