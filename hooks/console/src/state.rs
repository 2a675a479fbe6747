//! The state that all requests share.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Bytes;
use axum::http::{HeaderName, StatusCode};
use midships_post_render::Policy;
use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::catalogue::Catalogue;
use crate::cluster::Cluster;
use crate::configuration::Configuration;
use crate::looks::Looks;
use crate::metrics::Measures;
use crate::problem::{Problem, Result};
use crate::prometheus::Prometheus;

/// What all requests share.
#[derive(Clone, Debug)]
pub struct Shared(pub(crate) Arc<Parts>);

#[derive(Debug)]
pub(crate) struct Parts {
    pub cluster: Cluster,
    pub configuration: Configuration,
    pub catalogue: Catalogue,
    pub policies: Policies,
    pub measures: Measures,
    pub looks: Looks,
    pub prometheus: Option<Prometheus>,
    pub watchers: Arc<Semaphore>,
    pub forwarded_token: Option<HeaderName>,
    pub description: Bytes,
}

/// A place among those who watch or follow, free again when it is dropped.
#[derive(Debug)]
pub struct Watcher {
    _place: OwnedSemaphorePermit,
    count: Gauge,
}

impl Drop for Watcher {
    fn drop(&mut self) {
        self.count.dec();
    }
}

impl Shared {
    /// The Kubernetes API.
    #[must_use]
    pub fn cluster(&self) -> &Cluster {
        &self.0.cluster
    }

    /// What the server was told.
    #[must_use]
    pub fn configuration(&self) -> &Configuration {
        &self.0.configuration
    }

    /// The Prometheus server, if one is configured.
    pub(crate) fn prometheus(&self) -> Option<&Prometheus> {
        self.0.prometheus.as_ref()
    }

    /// The charts.
    #[must_use]
    pub fn catalogue(&self) -> &Catalogue {
        &self.0.catalogue
    }

    /// The policies of post-rendering.
    #[must_use]
    pub fn policies(&self) -> &Policies {
        &self.0.policies
    }

    /// What is measured.
    #[must_use]
    pub fn measures(&self) -> &Measures {
        &self.0.measures
    }

    /// What those who watch the same share.
    #[must_use]
    pub fn looks(&self) -> &Looks {
        &self.0.looks
    }

    /// The header in which a reverse proxy hands on the caller's token, where one does.
    #[must_use]
    pub fn forwarded_token(&self) -> Option<&HeaderName> {
        self.0.forwarded_token.as_ref()
    }

    /// A place for one who watches or follows.
    ///
    /// # Errors
    /// When all are taken.
    pub fn watcher(&self) -> Result<Watcher> {
        let place = self.0.watchers.clone().try_acquire_owned().map_err(|_| {
            let detail = "too many open watch, log and terminal streams; try again later, or raise `console.limits.watchers`";
            Problem::new(StatusCode::SERVICE_UNAVAILABLE, detail)
        })?;
        let count = self.measures().watchers().clone();
        count.inc();
        Ok(Watcher {
            _place: place,
            count,
        })
    }
}

/// Policies by their names.
pub type Policies = BTreeMap<String, Policy>;
