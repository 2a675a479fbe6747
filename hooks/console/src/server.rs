//! The server: its endpoints, what guards them, and how it starts and stops.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use aide::axum::ApiRouter;
use aide::axum::routing::{delete_with, get_with, post_with};
use aide::openapi::{
    Info, MediaType, OpenApi, ReferenceOr, Response as Answer, SecurityScheme,
    StatusCode as DescribedStatus,
};
use aide::transform::TransformOperation;
use axum::body::Bytes;
use axum::extract::{ConnectInfo, DefaultBodyLimit, State};
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Extension, Router};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulShutdown;
use hyper_util::service::TowerToHyperService;
use prometheus_client::metrics::gauge::Gauge;
use rustls::ServerConfig;
use socket2::{SockRef, TcpKeepalive};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_rustls::TlsAcceptor;
use tower::Layer;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::set_header::SetResponseHeaderLayer;
use tower_http::timeout::TimeoutLayer;

use crate::charts::{self, Catalogue};
use crate::cluster::Cluster;
use crate::configuration::Configuration;
use crate::floods::{self, Rates};
use crate::live::{self, Looks};
use crate::measures::{self, Measures};
use crate::policies::{self, Policies};
use crate::problem::{Problem, Result};
use crate::request::Caller;
use crate::{archive, events, logs, page, pods, products, releases, rotated, starting};

/// How long the head of a request may take to arrive.
const HEAD: Duration = Duration::from_secs(10);
/// How long a caller may take nothing of an answer, or not confirm that it is there, before its connection is closed.
const STALLED: Duration = Duration::from_secs(30);
/// The largest bodies of an order and of a preview, in bytes. As text of a few numbers a body becomes many times as large in memory, and the
/// caller of an order is asked for who it is only by what is done with it.
const ORDER: usize = 64 << 10;
const PREVIEW: usize = 1 << 20;
/// How long requests may go on when the server is told to stop.
const FAREWELL: Duration = Duration::from_secs(15);
/// What browsers may do with answers: nothing but show them, on no other site's page.
const SECURITY: [(HeaderName, &str); 5] = [
    (
        header::CONTENT_SECURITY_POLICY,
        "default-src 'none'; frame-ancestors 'none'",
    ),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (header::X_FRAME_OPTIONS, "DENY"),
    (header::REFERRER_POLICY, "no-referrer"),
    (header::CACHE_CONTROL, "no-store"),
];

/// What all requests share.
#[derive(Clone, Debug)]
pub struct Shared(Arc<Parts>);

#[derive(Debug)]
struct Parts {
    cluster: Cluster,
    configuration: Configuration,
    catalogue: Catalogue,
    policies: Policies,
    measures: Measures,
    looks: Looks,
    watchers: Arc<Semaphore>,
    forwarded_token: Option<HeaderName>,
    description: Bytes,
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
    /// What the server works with.
    ///
    /// # Errors
    /// When the configured header has no name that one can have, or the endpoints cannot be described.
    pub fn new(
        cluster: Cluster,
        configuration: Configuration,
        catalogue: Catalogue,
        policies: Policies,
    ) -> Result<Self, String> {
        let header = configuration.token_header.as_str();
        let forwarded_token = (!header.is_empty())
            .then(|| header.parse::<HeaderName>())
            .transpose()
            .map_err(|error| format!("invalid tokenHeader `{header}`: {error}"))?;
        let description = description().map_err(|error| error.to_string())?;
        let watchers = Arc::new(Semaphore::new(configuration.limits.watchers));
        Ok(Self(Arc::new(Parts {
            cluster,
            configuration,
            catalogue,
            policies,
            measures: Measures::default(),
            looks: Looks::default(),
            watchers,
            forwarded_token,
            description: Bytes::from(description),
        })))
    }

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
            let detail = "too many open watch and log streams; try again later, or raise `console.limits.watchers`";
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

/// An endpoint's description: its name for programs, and a sentence.
fn told(
    id: &'static str,
    about: &'static str,
) -> impl FnOnce(TransformOperation) -> TransformOperation {
    move |operation| operation.id(id).summary(about)
}

/// The same of one that answers with something else than an object of this API.
fn written(
    id: &'static str,
    about: &'static str,
    media: &'static str,
) -> impl FnOnce(TransformOperation) -> TransformOperation {
    move |operation| {
        let mut operation = told(id, about)(operation);
        let answer = Answer {
            description: "Successful response.".to_owned(),
            content: std::iter::once((media.to_owned(), MediaType::default())).collect(),
            ..Answer::default()
        };
        let described = operation.inner_mut();
        let responses = described.responses.get_or_insert_default();
        responses
            .responses
            .insert(DescribedStatus::Code(200), ReferenceOr::Item(answer));
        // No manifests at all are fine manifests.
        if let Some(ReferenceOr::Item(body)) = &mut described.request_body {
            body.required = false;
        }
        operation
    }
}

/// The endpoints of the API.
fn endpoints() -> ApiRouter<Shared> {
    of_releases()
        .merge(of_pods())
        .merge(of_products())
        .api_route(
            "/api/v1/charts",
            get_with(
                charts::charts,
                told("listCharts", "List charts and offerings."),
            ),
        )
        .api_route(
            "/api/v1/forms/{file}",
            get_with(
                charts::file,
                written(
                    "getForm",
                    "Get a form's JSON Schema, UI schema or translations.",
                    "application/json",
                ),
            ),
        )
        .api_route(
            "/api/v1/charts/{chart}/changes",
            post_with(
                charts::changes,
                told("previewChange", "Preview the impact of a values change."),
            )
            .layer(DefaultBodyLimit::max(PREVIEW)),
        )
        .api_route(
            "/api/v1/releases",
            get_with(
                releases::releases,
                told(
                    "listReleases",
                    "List the releases that the caller can read.",
                ),
            ),
        )
        .api_route(
            "/api/v1/post-render/{policy}",
            post_with(
                policies::render,
                written(
                    "postRender",
                    "Apply a post-render policy to manifests.",
                    "application/yaml",
                ),
            ),
        )
}

/// Those that tell of a release and do something with it.
fn of_releases() -> ApiRouter<Shared> {
    ApiRouter::new()
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}",
            get_with(
                releases::release,
                told(
                    "getRelease",
                    "Get the desired and current state of a release.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/events",
            get_with(
                live::watch,
                written(
                    "watchRelease",
                    "Watch a release for changes, as server-sent events.",
                    "text/event-stream",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/operations",
            get_with(
                starting::offers,
                told(
                    "listOperations",
                    "List the operations that can be started manually.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/operations/{operation}",
            post_with(
                starting::order,
                told(
                    "orderOperation",
                    "Dry-run, start, stop or roll back an operation.",
                ),
            )
            .layer(DefaultBodyLimit::max(ORDER)),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/restart",
            post_with(
                pods::restart,
                told(
                    "restartRelease",
                    "Start a rolling restart of a release.",
                ),
            )
            .layer(DefaultBodyLimit::max(ORDER)),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/kubernetes-events",
            get_with(
                events::events,
                |operation| {
                    let about = "List a release's Kubernetes Events, newest first, omitting routine Events of self-healing Jobs. \
                                 Send `Accept: text/event-stream` to watch for changes.";
                    told("listKubernetesEvents", about)(operation).response::<200, axum::Json<Vec<events::Told>>>()
                },
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/logs",
            get_with(
                archive::archive,
                written(
                    "getLogs",
                    "Download an archive of a release's state and all container logs.",
                    "application/gzip",
                ),
            ),
        )
}

/// Those of a pod and of what it has written.
fn of_pods() -> ApiRouter<Shared> {
    ApiRouter::new()
        .api_route(
            "/api/v1/namespaces/{namespace}/pods/{pod}",
            delete_with(
                pods::evict,
                told(
                    "evictPod",
                    "Evict a pod gracefully.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/pods/{pod}/log",
            get_with(
                logs::log,
                written(
                    "getLog",
                    "Get or follow a container log. Send `Accept: text/event-stream` for server-sent events.",
                    "text/plain",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/pods/{pod}/rotated-logs/{container}",
            get_with(
                rotated::list,
                told(
                    "listRotatedLogs",
                    "List a container's rotated log files. Requires `get` permission on `nodes/proxy`.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/pods/{pod}/rotated-logs/{container}/{log}",
            get_with(
                rotated::log,
                written(
                    "getRotatedLog",
                    "Get a rotated log file as stored on the node, usually compressed.",
                    "text/plain",
                ),
            ),
        )
}

/// Those that ask the servers of a release.
fn of_products() -> ApiRouter<Shared> {
    ApiRouter::new()
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/topology",
            get_with(
                products::topology,
                told(
                    "getTopology",
                    "Get the topology that the servers report: roles, replication links, lag and slots.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/topics",
            get_with(
                products::topics,
                told("listTopics", "List RocketMQ topics."),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/groups",
            get_with(
                products::groups,
                told(
                    "listGroups",
                    "List RocketMQ consumer groups with their members and lag.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/offsets",
            get_with(
                products::offsets,
                told(
                    "listOffsets",
                    "List RocketMQ consumer offsets for each queue.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/keys",
            get_with(
                products::keys,
                told(
                    "listKeys",
                    "Search Redis or Valkey keys.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/value",
            get_with(
                products::value,
                told(
                    "getValue",
                    "Get a key's type, TTL, memory usage and a preview of its value.",
                ),
            ),
        )
}

/// The description of the API as `OpenAPI` 3.1 has it.
///
/// # Errors
/// Never in memory; the signature is that of the writer.
pub fn description() -> serde_json::Result<Vec<u8>> {
    let mut api = OpenApi {
        info: Info {
            title: "midships console".to_owned(),
            description: Some(
                "Inspect and operate midships releases. Every request needs a Kubernetes API bearer token and uses that caller's \
                 RBAC permissions. Errors are RFC 9457 problem details."
                    .to_owned(),
            ),
            version: "v1".to_owned(),
            ..Info::default()
        },
        ..OpenApi::default()
    };
    let _ = endpoints().finish_api_with(&mut api, |api| {
        let scheme = SecurityScheme::Http {
            scheme: "bearer".to_owned(),
            bearer_format: None,
            description: Some("A bearer token for the Kubernetes API server.".to_owned()),
            extensions: std::iter::empty().collect(),
        };
        api.security_scheme(Caller::SCHEME, scheme)
            .default_response::<Problem>()
    });
    let mut text = serde_json::to_vec_pretty(&api)?;
    text.push(b'\n');
    Ok(text)
}

/// The whole application.
pub fn application(shared: Shared) -> Router {
    let limits = &shared.configuration().limits;
    let body = DefaultBodyLimit::max(limits.body_mebibytes << 20);
    let time = TimeoutLayer::with_status_code(
        StatusCode::GATEWAY_TIMEOUT,
        Duration::from_secs(limits.request_seconds),
    );
    let prefix = shared.configuration().path_prefix.clone();
    let router = Router::from(endpoints())
        .route("/api/v1/openapi.json", get(openapi))
        .route("/", get(page::index))
        .route("/page.js", get(page::script))
        .fallback(async || Problem::absent("endpoint not found; see /api/v1/openapi.json"))
        .method_not_allowed_fallback(async || {
            let detail = "method not allowed for this endpoint; see /api/v1/openapi.json";
            Problem::new(StatusCode::METHOD_NOT_ALLOWED, detail)
        });
    let router = if prefix.is_empty() {
        router
    } else {
        // The nested `/` is the prefix alone; browsers come back with a slash behind it.
        let nested = Router::new().nest(&prefix, router);
        nested.route(&format!("{prefix}/"), get(page::index))
    };
    let rates = Arc::new(Rates::new(limits.requests_per_second));
    let mut router = router
        // Not of what follows: probes may come from the address of a flood.
        .layer(axum::middleware::from_fn_with_state(rates, floods::limit))
        .route("/healthz", get(async || "ok\n"))
        .route("/readyz", get(async || "ok\n"))
        .route("/metrics", get(measures::metrics))
        .layer(body)
        .layer(time)
        .layer(axum::middleware::map_response_with_state(
            shared.clone(),
            limit_told,
        ))
        .layer(axum::middleware::from_fn_with_state(
            shared.clone(),
            measures::measure,
        ))
        .layer(CatchPanicLayer::custom(|_| {
            Problem::bug("see the server's log").into_response()
        }));
    for (name, value) in SECURITY {
        let value = HeaderValue::from_static(value);
        router = router.layer(SetResponseHeaderLayer::if_not_present(name, value));
    }
    router.with_state(shared)
}

/// Says which limit a request has run into: the layers that keep them answer without a problem document.
async fn limit_told(State(shared): State<Shared>, response: Response) -> Response {
    let limits = &shared.configuration().limits;
    let detail = match response.status() {
        _ if Problem::is_told_by(&response) => return response,
        StatusCode::GATEWAY_TIMEOUT => format!(
            "the request timed out after {} s (`console.limits.requestSeconds`); the action may have started, so check the \
             release before retrying",
            limits.request_seconds
        ),
        StatusCode::PAYLOAD_TOO_LARGE => format!(
            "the request body exceeds {} MiB; send a smaller body, or raise `console.limits.bodyMebibytes`",
            limits.body_mebibytes
        ),
        _ => return response,
    };
    Problem::new(response.status(), detail).into_response()
}

async fn openapi(State(shared): State<Shared>) -> Response {
    let description = shared.0.description.clone();
    ([(header::CONTENT_TYPE, "application/json")], description).into_response()
}

/// Has the system close a connection whose caller has vanished, or takes nothing of what it asked for.
fn guard_stall(stream: &TcpStream) -> std::io::Result<()> {
    let socket = SockRef::from(stream);
    let looks = TcpKeepalive::new().with_time(STALLED);
    socket.set_tcp_keepalive(&looks.with_interval(STALLED / 3))?;
    socket.set_tcp_user_timeout(Some(STALLED))
}

/// Serves until it is told to stop, and then lets requests come to their end. Without `tls` it speaks plain HTTP.
///
/// # Errors
/// When the address cannot be listened on.
pub async fn serve(
    address: SocketAddr,
    tls: Option<Arc<ServerConfig>>,
    shared: Shared,
    stop: impl Future<Output = ()>,
) -> std::io::Result<()> {
    let connections = Arc::new(Semaphore::new(shared.configuration().limits.connections));
    let listener = TcpListener::bind(address).await?;
    let application = application(shared);
    let mut server = hyper::server::conn::http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(HEAD);
    let graceful = GracefulShutdown::new();
    let mut stop = std::pin::pin!(stop);
    loop {
        let next = async {
            let place = connections.clone().acquire_owned().await;
            (place, listener.accept().await)
        };
        let next = tokio::select! {
            next = next => next,
            () = &mut stop => break,
        };
        let (Ok(place), Ok((stream, peer))) = next else {
            // The caller has gone, or files are short: the next one may have more luck.
            tokio::time::sleep(Duration::from_millis(10)).await;
            continue;
        };
        // A connection that is gone already cannot be guarded, and ends by itself.
        let _ = guard_stall(&stream);
        let service = Extension(ConnectInfo(peer)).layer(application.clone());
        let service = TowerToHyperService::new(service);
        let (server, watcher) = (server.clone(), graceful.watcher());
        let tls = tls.clone().map(TlsAcceptor::from);
        tokio::spawn(async move {
            // Whoever breaks off a connection knows it.
            if let Some(tls) = tls {
                if let Ok(Ok(stream)) = tokio::time::timeout(HEAD, tls.accept(stream)).await {
                    let connection = server.serve_connection(TokioIo::new(stream), service);
                    let _ = watcher.watch(connection).await;
                }
            } else {
                let connection = server.serve_connection(TokioIo::new(stream), service);
                let _ = watcher.watch(connection).await;
            }
            drop(place);
        });
    }
    drop(listener);
    // Those who watch would never end by themselves.
    let _ = tokio::time::timeout(FAREWELL, graceful.shutdown()).await;
    Ok(())
}
