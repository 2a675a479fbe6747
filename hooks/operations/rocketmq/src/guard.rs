//! The redundancy guard: the only code that can approve the eviction of a pod.

use std::collections::BTreeSet;

use midships_client_kubernetes::Pod;
use midships_engine::step::Responses;

use crate::desired::Broker;
use crate::query::{Answer, Query};
use crate::restart_targets::{NameServerRestart, UnresponsivePod};
use crate::view::ObservationReader;

/// Permission to evict one pod, based on the latest observation. Its fields are private, so that
/// only [`clear`] and the other checks of this module can create one.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct EvictionPermit {
    pod: String,
    uid: String,
}

impl EvictionPermit {
    /// The pod's name.
    #[must_use]
    pub fn pod(&self) -> &str {
        &self.pod
    }

    /// The UID that the pod must still have when it is evicted.
    #[must_use]
    pub fn uid(&self) -> &str {
        &self.uid
    }
}

/// Approves a broker's restart if every other broker is ready and registered with every name
/// server.
///
/// This keeps at most one broker down at a time. If clients must switch away from an `affected`
/// master, every other master must also be writable, so that they always have one to switch to.
///
/// # Errors
/// The reason for the refusal, which names the pods and servers.
pub(crate) fn clear(
    broker: &Broker,
    pod: &Pod,
    brokers: &[Broker],
    name_servers: &[String],
    cluster: &str,
    affected: Option<&Broker>,
    seen: &Responses<Query, Answer>,
) -> Result<EvictionPermit, String> {
    let view = ObservationReader::new(seen);
    let pods = view.pods(cluster).map_err(|unanswered| unanswered.why)?;
    let others: BTreeSet<&str> = brokers
        .iter()
        .filter(|other| other.pod != broker.pod)
        .map(|other| other.pod.as_str())
        .collect();
    let ready: BTreeSet<&str> = pods
        .iter()
        .filter(|other| other.ready && !other.terminating)
        .map(|other| other.name.as_str())
        .collect();
    let away: Vec<String> = others
        .difference(&ready)
        .map(|name| view.describe_pod(cluster, name))
        .collect();
    if !away.is_empty() {
        return Err(format!("another broker is down: {}", away.join(", ")));
    }
    for server in name_servers {
        let registered = view.cluster_info(server).map_err(|unanswered| {
            format!(
                "name server {} is not responding: {}",
                unanswered.object, unanswered.why
            )
        })?;
        for other in brokers.iter().filter(|other| other.pod != broker.pod) {
            if !other.is_registered(registered) {
                return Err(format!(
                    "broker {} is not registered with {server}",
                    other.pod
                ));
            }
        }
    }
    // A master that waits for a replica has no producers to move.
    let affected = affected.filter(|master| {
        !view
            .settings(&master.address)
            .is_ok_and(|it| it.awaits_replica())
    });
    for other in brokers
        .iter()
        .filter(|other| affected.is_some_and(|master| other.is_master() && other.pod != master.pod))
    {
        let settings = view
            .settings(&other.address)
            .map_err(|unanswered| format!("broker {}: {}", other.pod, unanswered.why))?;
        if !settings.takes_sends() {
            return Err(format!("broker {} is read-only", other.pod));
        }
    }
    Ok(EvictionPermit {
        pod: pod.name.clone(),
        uid: pod.uid.clone(),
    })
}

/// Approves a name server's restart if every other one is up and lists all of its brokers.
///
/// A sole name server is always approved, because running clients continue without it.
///
/// # Errors
/// The reason for the refusal, which names the servers.
pub(crate) fn clear_name_server(
    renewal: &NameServerRestart,
    pod: &Pod,
    seen: &Responses<Query, Answer>,
) -> Result<EvictionPermit, String> {
    let view = ObservationReader::new(seen);
    // Read which brokers the name server to restart lists, because the other name servers must list
    // them too. If it does not respond, it provides no routes that they must cover.
    let listed = view.cluster_info(&renewal.address).ok();
    for server in &renewal.others {
        let info = view.cluster_info(server).map_err(|unanswered| {
            format!("name server {server} is not responding: {}", unanswered.why)
        })?;
        for broker in &renewal.brokers {
            if !broker.is_registered(info) {
                return Err(format!(
                    "broker {} is not registered with {server}",
                    broker.pod
                ));
            }
        }
        let lacking = listed
            .iter()
            .flat_map(|listed| listed.brokers.keys())
            .find(|name| !info.brokers.contains_key(*name));
        if let Some(name) = lacking {
            return Err(format!(
                "{server} does not list broker {name}, which {} lists",
                renewal.address
            ));
        }
    }
    Ok(EvictionPermit {
        pod: pod.name.clone(),
        uid: pod.uid.clone(),
    })
}

/// Approves the eviction of a pod that is not ready and whose server does not respond.
#[must_use]
pub(crate) fn clear_silent(
    silent: &UnresponsivePod,
    pod: &Pod,
    seen: &Responses<Query, Answer>,
) -> Option<EvictionPermit> {
    let answers = matches!(seen.answer(&silent.query()), Some(Ok(_)) | None);
    (!pod.ready && !answers).then(|| EvictionPermit {
        pod: pod.name.clone(),
        uid: pod.uid.clone(),
    })
}
