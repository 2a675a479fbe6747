//! The context that all steps of a plan share.

use std::collections::BTreeSet;

use midships_engine::step::RequestFailure;
use midships_operations_workloads::restart::is_outdated as set_is_newer;
use serde::{Deserialize, Serialize};

use crate::desired::{Broker, DesiredRelease};
use crate::view::{ObservationReader, list_of, settings_query};
use crate::vocabulary::Query;

/// The plan context: the brokers, name servers and client settings that a plan's steps share.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct PlanContext {
    /// The cluster: the release's full name.
    pub cluster: String,
    /// All brokers of the cluster; without ids where masters are elected.
    pub brokers: Vec<Broker>,
    /// The addresses of the controllers that elect masters, if any do.
    #[serde(default)]
    pub controllers: Vec<String>,
    /// The pods of the brokers being removed. They are never chosen as master, and no step waits
    /// for them.
    #[serde(default)]
    pub leaving: Vec<String>,
    /// The name servers that every broker must be registered with when the plan ends.
    pub name_servers: Vec<String>,
    /// The subset of `name_servers` that all brokers already used. A registration there shows that
    /// a broker is up.
    pub kept_name_servers: Vec<String>,
    /// The interval at which clients refresh their routes, in seconds.
    pub route_refresh_seconds: u64,
    /// Whether sends wait until a replica has the message, so that clients notice when one is down.
    pub synchronous: bool,
}

impl PlanContext {
    /// The context with all of a release's brokers and its desired name servers.
    #[must_use]
    pub(crate) fn of(desired: &DesiredRelease, kept_name_servers: Vec<String>) -> Self {
        Self {
            cluster: desired.full_name.clone(),
            brokers: desired.lasting_brokers(),
            controllers: desired.controllers.clone(),
            leaving: Vec::new(),
            name_servers: desired.name_servers.clone(),
            kept_name_servers,
            route_refresh_seconds: desired.route_refresh_seconds,
            synchronous: desired.synchronous,
        }
    }

    /// Whether masters are elected.
    pub(crate) fn is_elected(&self) -> bool {
        !self.controllers.is_empty()
    }

    /// The queries that find the masters, if they are elected.
    pub(crate) fn identities(&self) -> Vec<Query> {
        let brokers = self.brokers.iter().filter(|_| self.is_elected());
        brokers.map(settings_query).collect()
    }

    /// A copy with the observed broker IDs, if masters are elected.
    #[must_use]
    pub(crate) fn as_seen(&self, view: ObservationReader<'_>) -> Self {
        let mut scene = self.clone();
        if self.is_elected() {
            let ids = view.ids(self.brokers.iter());
            for broker in &mut scene.brokers {
                broker.id = ids.get(&broker.address).copied();
            }
        }
        scene
    }

    pub(crate) fn broker(&self, pod: &str) -> Option<&Broker> {
        self.brokers.iter().find(|broker| broker.pod == pod)
    }

    /// Whether a name server list equals the desired one, ignoring order.
    pub(crate) fn is_list(&self, list: &str) -> bool {
        let wanted: BTreeSet<&str> = self.name_servers.iter().map(String::as_str).collect();
        list_of(list) == wanted
    }

    /// The master of a broker's group.
    pub(crate) fn master_of(&self, broker: &Broker) -> Option<&Broker> {
        self.brokers
            .iter()
            .find(|other| other.is_master() && other.name == broker.name)
    }

    /// Whether a broker's pod is on an outdated revision of its StatefulSet.
    pub(crate) fn is_outdated(
        &self,
        broker: &Broker,
        view: ObservationReader<'_>,
    ) -> Result<bool, RequestFailure> {
        let pods = view.pods(&self.cluster)?;
        match pods.iter().find(|pod| pod.name == broker.pod) {
            None => Ok(false),
            Some(pod) => {
                let sets = view.stateful_sets(&self.cluster)?;
                set_is_newer(pod, broker.stateful_set(), sets)
            }
        }
    }

    /// The masters of the other groups.
    pub(crate) fn other_masters<'a>(
        &'a self,
        target: &'a Broker,
    ) -> impl Iterator<Item = &'a Broker> + Clone {
        self.brokers
            .iter()
            .filter(move |other| other.is_master() && other.pod != target.pod)
    }
}
