//! The hook's own access, and the Erlang cookie.

use midships_client_kubernetes::Pod;
use midships_client_rabbitmq::INTERNAL_USER;
use midships_client_rabbitmq::definitions::DefinitionId;
use midships_engine::step::Verdict;
use midships_operations_workloads::verdict::act;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior, require};
use crate::agent::{AgentInstruction, AgentReport};
use crate::cli::CliCommand;
use crate::cluster::{ObservedCluster, RunningServer};
use crate::topology::{difference, full_access};
use crate::{AdditionalPodQuery, PodCommand};

/// If the server still rejects the hook's user after this many attempts to restore it, the cause is
/// assumed to be the server's configuration, which only a restart changes.
const ACCESS_ATTEMPTS: usize = 3;

/// Recreates the internal user if it was deleted or its Secret was replaced.
pub(crate) fn restore_user(cluster: &ObservedCluster<'_>) -> Assessment {
    let Some(&ordinal) = cluster.matching(|report| report.is_locked_out).first() else {
        return Ok(Verdict::Done);
    };
    let may_help = cluster
        .inspect(ordinal, AdditionalPodQuery::AccessAttempts)?
        .len()
        < ACCESS_ATTEMPTS;
    Ok(act(
        may_help.then(|| PodCommand::Cli(CliCommand::RestoreAccess).on(ordinal)),
        format!("restoring the user `{INTERNAL_USER}`"),
    ))
}

/// Grants the hook's internal user full access to every virtual host. Even an administrator needs
/// permissions in a virtual host to change its queues.
pub(crate) fn grant_permissions(broker: RunningServer<'_>) -> Assessment {
    let definitions = broker.bookkeeping()?;
    let needed = definitions.keys().filter_map(|id| match id {
        DefinitionId::Vhost(vhost) => Some(DefinitionId::Permission(
            vhost.clone(),
            INTERNAL_USER.to_owned(),
        )),
        _ => None,
    });
    let missing = needed.filter(|id| {
        definitions
            .get(id)
            .is_none_or(|found| difference(id, &full_access(), found).is_some())
    });
    Ok(act(
        missing.map(|id| PodCommand::Declare(id, full_access()).on(broker.ordinal)),
        format!("granting the user `{INTERNAL_USER}` access to new virtual hosts"),
    ))
}

/// The step that ensures that the hook can log in to RabbitMQ and manage every virtual host.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct GrantHookAccessStep {}

impl StepBehavior for GrantHookAccessStep {
    fn name(&self) -> String {
        "access_granted".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        require!(restore_user(cluster)?);
        // Do not wait for a cluster that rejects the hook's login or has lost its majority. Waiting
        // would delay the new values or the forced recovery that fix it.
        let is_blocked = |report: &AgentReport| {
            report.is_locked_out || cluster.lost_majority(&report.record.members)
        };
        let is_failing = |pod: &Pod| cluster.inventory.is_failing(&pod.name);
        match cluster.entry() {
            Err(_) if !cluster.matching(is_blocked).is_empty() => Ok(Verdict::Done),
            Err(_) if cluster.pods().iter().any(is_failing) => Ok(Verdict::Done),
            entry => grant_permissions(entry?),
        }
    }
}

/// The step that restarts every node with the Erlang cookie from the Secret. It does not store the
/// cookie's digest, to keep that out of the journal.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ApplyErlangCookieStep {}

impl StepBehavior for ApplyErlangCookieStep {
    fn name(&self) -> String {
        "cookie_adopted".to_owned()
    }

    fn assess(&self, cluster: &ObservedCluster<'_>) -> Assessment {
        let cookie = &cluster.report(0)?.secret_cookie;
        for ordinal in 0..cluster.replicas {
            if cluster.report(ordinal)?.secret_cookie != *cookie {
                return Err(cluster.waiting_for(
                    ordinal,
                    "has not received the new cookie from the kubelet yet",
                ));
            }
        }
        let is_outdated = |report: &AgentReport| report.has_data() && report.cookie != *cookie;
        let unordered = cluster.matching(|report| is_outdated(report) && !report.record.restart);
        require!(act(
            unordered
                .into_iter()
                .map(
                    |ordinal| PodCommand::Order(AgentInstruction::AdoptCookie(cookie.clone()))
                        .on(ordinal)
                ),
            "restarting all nodes with the new Erlang cookie",
        ));
        match cluster.matching(is_outdated).first() {
            Some(ordinal) => Err(cluster.waiting_for(*ordinal, "is stopping")),
            None => cluster.entry().map(|_| Verdict::Done),
        }
    }
}
