//! Assembles the HTTP server from its routes and middleware, and runs it until shutdown.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use aide::openapi::{Info, OpenApi, SecurityScheme};
use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use rustls::ServerConfig;
use serde_json::Value;
use tokio::sync::Semaphore;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::set_header::SetResponseHeaderLayer;
use tower_http::timeout::TimeoutLayer;

use crate::caller::CallerToken;
use crate::catalogue::Catalogue;
use crate::cluster::KubernetesConnection;
use crate::configuration::Configuration;
use crate::floods::{self, ClientRateLimiter};
use crate::looks::PollCache;
use crate::metrics::ServerMetrics;
use crate::problem::{ProblemDetails, Result};
use crate::prometheus::Prometheus;
use crate::routes::endpoints;
pub use crate::state::SharedState;
use crate::state::{ClusterState, GlobalState, Policies};
use crate::{listener, measures, page};

/// The default security headers: browsers must not load resources for a response, frame it, sniff its type or cache it.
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

// This constructor is not in `state.rs`, to avoid an import cycle: it builds the API description
// from the endpoints, whose handlers use the state.
impl SharedState {
    /// Builds the shared state for the console's own cluster.
    ///
    /// # Errors
    /// When `tokenHeader` is not a valid header name, the Prometheus settings are invalid, or the `OpenAPI` document cannot be
    /// serialized.
    pub fn new(
        cluster: KubernetesConnection,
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
        Ok(Self(Arc::new(ClusterState {
            prometheus: Prometheus::new(&configuration.prometheus)?,
            cluster,
            looks: PollCache::default(),
            sign_in: None,
            fleet: Vec::new(),
            common: Arc::new(GlobalState {
                configuration,
                catalogue,
                policies,
                measures: ServerMetrics::default(),
                watchers,
                forwarded_token,
                description: Bytes::from(description),
            }),
        })))
    }
}

/// Generates the API's `OpenAPI` 3.1 document, as JSON.
///
/// # Errors
/// Never in practice. The `Result` comes from the serializer, which writes to memory here.
pub fn description() -> serde_json::Result<Vec<u8>> {
    let mut api = OpenApi {
        info: Info {
            title: "midships console".to_owned(),
            description: Some(
                "Inspect and operate midships releases. Every request needs a Kubernetes API bearer token and uses that caller's \
                 RBAC permissions. Errors are RFC 9457 problem details. For another cluster of a fleet, put `/clusters/NAME` before \
                 the path, and send its token in the header `Cluster-Token: SIGN_IN TOKEN`; `/clusters.json` lists the names."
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
        api.security_scheme(CallerToken::SCHEME, scheme)
            .default_response::<ProblemDetails>()
    });
    let mut document = serde_json::to_value(&api)?;
    bound_integers(&mut document);
    let mut text = serde_json::to_vec_pretty(&document)?;
    text.push(b'\n');
    Ok(text)
}

/// Gives each unsigned integer the maximum of its type. `OpenAPI` defines no unsigned formats, so clients cannot infer it.
fn bound_integers(document: &mut Value) {
    match document {
        Value::Array(items) => items.iter_mut().for_each(bound_integers),
        Value::Object(members) => {
            let maximum = match members.get("format").and_then(Value::as_str) {
                Some("uint32") => u32::MAX.into(),
                Some("uint" | "uint64") => u64::MAX,
                _ => return members.values_mut().for_each(bound_integers),
            };
            members.entry("maximum").or_insert(maximum.into());
        }
        _ => {}
    }
}

/// Builds the router with all endpoints, the web page, and the middleware for limits, metrics and security headers.
pub fn application(shared: SharedState) -> Router {
    let limits = &shared.configuration().limits;
    let body = DefaultBodyLimit::max(limits.body_mebibytes << 20);
    let time = TimeoutLayer::with_status_code(
        StatusCode::GATEWAY_TIMEOUT,
        Duration::from_secs(limits.request_seconds),
    );
    let prefix = shared.configuration().path_prefix.clone();
    let api = Router::from(endpoints());
    // Each cluster has its own state, so no handler can pick another cluster's address or reuse its responses.
    let router = shared
        .0
        .fleet
        .iter()
        .fold(api.clone(), |router, (entry, member)| {
            router.nest(
                &format!("/clusters/{}", entry.name),
                api.clone().with_state(member.clone()),
            )
        });
    let router = router
        .route("/clusters.json", get(clusters))
        .route("/api/v1/openapi.json", get(openapi))
        .route("/", get(page::index))
        .route("/page.js", get(page::script))
        .fallback(async || ProblemDetails::absent("endpoint not found; see /api/v1/openapi.json"))
        .method_not_allowed_fallback(async || {
            let detail = "method not allowed for this endpoint; see /api/v1/openapi.json";
            ProblemDetails::new(StatusCode::METHOD_NOT_ALLOWED, detail)
        });
    let router = if prefix.is_empty() {
        router
    } else {
        // A nested `/` matches only the bare prefix, but browsers also request it with a trailing slash.
        let nested = Router::new().nest(&prefix, router);
        nested.route(&format!("{prefix}/"), get(page::index))
    };
    let rates = Arc::new(ClientRateLimiter::new(limits.requests_per_second));
    let router = router
        // The routes below are exempt from rate limiting, because probes may share their address with a client that is being
        // limited.
        .layer(axum::middleware::from_fn_with_state(rates, floods::limit))
        .route("/healthz", get(async || "ok\n"))
        .route("/readyz", get(async || "ok\n"))
        .route("/metrics", get(measures::metrics))
        .layer(body)
        .layer(time)
        .layer(axum::middleware::map_response_with_state(
            shared.clone(),
            explain_limit,
        ))
        .layer(axum::middleware::from_fn_with_state(
            shared.clone(),
            measures::measure,
        ))
        .layer(CatchPanicLayer::custom(|_| {
            ProblemDetails::bug("see the server's log").into_response()
        }));
    with_security_headers(router.with_state(shared))
}

/// Adds the headers that restrict what browsers do with a response.
pub(crate) fn with_security_headers(mut router: Router) -> Router {
    for (name, value) in SECURITY {
        let value = HeaderValue::from_static(value);
        router = router.layer(SetResponseHeaderLayer::if_not_present(name, value));
    }
    router
}

/// Replaces the plain responses of the timeout and body limit layers with a problem document that names the limit.
async fn explain_limit(State(shared): State<SharedState>, response: Response) -> Response {
    let limits = &shared.configuration().limits;
    let detail = match response.status() {
        _ if ProblemDetails::is_problem_response(&response) => return response,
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
    ProblemDetails::new(response.status(), detail).into_response()
}

/// Lists the Kubernetes clusters that the console shows, each with its configured `site` and the
/// name of the token that it accepts. This needs no token, because the sign-in form shows the list.
async fn clusters(State(shared): State<SharedState>) -> Response {
    let entries: Vec<_> = shared.0.fleet.iter().map(|(entry, _)| entry).collect();
    axum::Json(entries).into_response()
}

async fn openapi(State(shared): State<SharedState>) -> Response {
    let description = shared.0.common.description.clone();
    ([(header::CONTENT_TYPE, "application/json")], description).into_response()
}

/// Serves until `stop` completes, and then lets running requests finish. Without `tls`, it serves plain HTTP.
///
/// # Errors
/// When the address cannot be bound.
pub async fn serve(
    address: SocketAddr,
    tls: Option<Arc<ServerConfig>>,
    shared: SharedState,
    stop: impl Future<Output = ()>,
) -> std::io::Result<()> {
    let connections = shared.configuration().limits.connections;
    let socket = listener::bind(address).await?;
    listener::accept(socket, tls, application(shared), connections, stop).await;
    Ok(())
}
