//! The state that all requests share.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Bytes;
use axum::http::{HeaderName, StatusCode};
use midships_post_render::Policy;
use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::catalogue::Catalogue;
use crate::cluster::KubernetesConnection;
use crate::configuration::Configuration;
use crate::fleet::{ClusterListEntry, FleetConfiguration};
use crate::looks::PollCache;
use crate::metrics::ServerMetrics;
use crate::problem::{ProblemDetails, Result};
use crate::prometheus::Prometheus;

/// The state that handlers share. Clones are cheap, and refer to the same state.
#[derive(Clone, Debug)]
pub struct SharedState(pub(crate) Arc<ClusterState>);

/// The state for the requests to one cluster.
#[derive(Debug)]
pub(crate) struct ClusterState {
    pub cluster: KubernetesConnection,
    pub prometheus: Option<Prometheus>,
    pub looks: PollCache,
    /// The name of the separate token that this cluster needs. `None` if it accepts the token for
    /// the console's own cluster.
    pub sign_in: Option<String>,
    /// All Kubernetes clusters that the console shows, its own first. Only the top-level state has
    /// this list.
    pub fleet: Vec<(ClusterListEntry, SharedState)>,
    pub common: Arc<GlobalState>,
}

/// The state that does not depend on the cluster.
#[derive(Debug)]
pub(crate) struct GlobalState {
    pub configuration: Configuration,
    pub catalogue: Catalogue,
    pub policies: Policies,
    pub measures: ServerMetrics,
    pub watchers: Arc<Semaphore>,
    pub forwarded_token: Option<HeaderName>,
    pub description: Bytes,
}

/// A permit for one open watch, log or terminal stream. Dropping it releases the permit.
#[derive(Debug)]
pub(crate) struct StreamPermit {
    _place: OwnedSemaphorePermit,
    count: Gauge,
}

impl Drop for StreamPermit {
    fn drop(&mut self) {
        self.count.dec();
    }
}

impl SharedState {
    /// Adds the remote Kubernetes clusters from the `--fleet` file.
    ///
    /// # Errors
    /// When the address, CA certificate or Prometheus settings of a cluster cannot be used.
    pub fn with_fleet(self, fleet: &FleetConfiguration) -> Result<Self, String> {
        let entries = fleet.entries();
        let own = entries
            .first()
            .map(|entry| entry.name.clone())
            .unwrap_or_default();
        let parts = |cluster, prometheus, sign_in: &String| ClusterState {
            cluster,
            prometheus,
            looks: PollCache::default(),
            sign_in: (*sign_in != own).then(|| sign_in.clone()),
            fleet: Vec::new(),
            common: Arc::clone(&self.0.common),
        };
        let local = || {
            parts(
                self.cluster().clone().named(&own, false),
                self.0.prometheus.clone(),
                &own,
            )
        };
        let mut members = vec![local()];
        for (remote, entry) in fleet.clusters.iter().zip(entries.iter().skip(1)) {
            let prometheus = Prometheus::new(&remote.prometheus)
                .map_err(|why| format!("cluster {}: {why}", remote.name))?;
            members.push(parts(remote.connect()?, prometheus, &entry.sign_in));
        }
        let fleet = entries
            .into_iter()
            .zip(members.into_iter().map(|parts| Self(Arc::new(parts))))
            .collect();
        Ok(Self(Arc::new(ClusterState { fleet, ..local() })))
    }

    /// The Kubernetes API client of the cluster that this state serves.
    #[must_use]
    pub(crate) fn cluster(&self) -> &KubernetesConnection {
        &self.0.cluster
    }

    /// The configuration that the server was started with.
    #[must_use]
    pub(crate) fn configuration(&self) -> &Configuration {
        &self.0.common.configuration
    }

    /// The Prometheus server, if one is configured.
    pub(crate) fn prometheus(&self) -> Option<&Prometheus> {
        self.0.prometheus.as_ref()
    }

    /// The built-in charts and the offerings.
    #[must_use]
    pub(crate) fn catalogue(&self) -> &Catalogue {
        &self.0.common.catalogue
    }

    /// The post-render policies, by name.
    #[must_use]
    pub(crate) fn policies(&self) -> &Policies {
        &self.0.common.policies
    }

    /// The server's own Prometheus metrics.
    #[must_use]
    pub(crate) fn measures(&self) -> &ServerMetrics {
        &self.0.common.measures
    }

    /// The poll results that the watchers of this cluster share.
    #[must_use]
    pub(crate) fn looks(&self) -> &PollCache {
        &self.0.looks
    }

    /// The header in which a reverse proxy forwards the caller's token, if one is configured.
    #[must_use]
    pub(crate) fn forwarded_token(&self) -> Option<&HeaderName> {
        self.0.common.forwarded_token.as_ref()
    }

    /// Acquires a permit for a watch, log or terminal stream.
    ///
    /// # Errors
    /// When the limit of open streams is reached.
    pub(crate) fn watcher(&self) -> Result<StreamPermit> {
        let place = self.0.common.watchers.clone().try_acquire_owned().map_err(|_| {
            let detail = "too many open watch, log and terminal streams; try again later, or raise `console.limits.watchers`";
            ProblemDetails::new(StatusCode::SERVICE_UNAVAILABLE, detail)
        })?;
        let count = self.measures().watchers().clone();
        count.inc();
        Ok(StreamPermit {
            _place: place,
            count,
        })
    }
}

/// The post-render policies that the server has loaded, by name.
pub type Policies = BTreeMap<String, Policy>;
