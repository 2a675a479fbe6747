//! The registry of the server's own Prometheus metrics.

use std::time::Duration;

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;

/// The labels of the request counter.
#[derive(Clone, Debug, EncodeLabelSet, Eq, Hash, PartialEq)]
struct RequestLabels {
    /// The route's path template. It is never the requested path, so callers cannot create label values.
    endpoint: String,
    /// The HTTP status code.
    status: u16,
}

/// The label of the request duration histogram.
#[derive(Clone, Debug, EncodeLabelSet, Eq, Hash, PartialEq)]
struct EndpointLabel {
    endpoint: String,
}

/// The server's Prometheus metrics: request counts, request durations and open streams.
#[derive(Debug)]
pub struct ServerMetrics {
    pub(crate) registry: Registry,
    requests: Family<RequestLabels, Counter>,
    seconds: Family<EndpointLabel, Histogram, fn() -> Histogram>,
    watchers: Gauge,
}

impl Default for ServerMetrics {
    /// Registers all metrics, without any samples.
    fn default() -> Self {
        let mut registry = Registry::with_prefix("midships_console");
        let requests = Family::default();
        let constructor: fn() -> Histogram = || Histogram::new(exponential_buckets(0.001, 2.0, 15));
        let seconds = Family::new_with_constructor(constructor);
        let watchers = Gauge::default();
        registry.register(
            "requests",
            "Number of HTTP requests handled",
            requests.clone(),
        );
        registry.register(
            "request_duration_seconds",
            "Time until the response starts",
            seconds.clone(),
        );
        registry.register(
            "watchers",
            "Number of open watch and log streams",
            watchers.clone(),
        );
        Self {
            registry,
            requests,
            seconds,
            watchers,
        }
    }
}

impl ServerMetrics {
    /// Records a handled request.
    pub(crate) fn record(&self, endpoint: String, status: u16, took: Duration) {
        let labels = RequestLabels { endpoint, status };
        self.requests.get_or_create(&labels).inc();
        let endpoint = labels.endpoint;
        let seconds = self.seconds.get_or_create(&EndpointLabel { endpoint });
        seconds.observe(took.as_secs_f64());
    }

    /// The gauge of open watch, log and terminal streams.
    #[must_use]
    pub(crate) fn watchers(&self) -> &Gauge {
        &self.watchers
    }
}
