//! Rate limiting per IP address. It applies before authentication, so rejected requests never reach the API server.

use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU32;
use std::sync::Arc;

use axum::extract::{ConnectInfo, Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use governor::{DefaultDirectRateLimiter, DefaultKeyedRateLimiter, Quota, RateLimiter};

use crate::problem::ProblemDetails;

/// The burst size of the rate limiter, in seconds' worth of requests. A burst is allowed because all open browser pages
/// reconnect at once when a console pod stops.
const BURST_SECONDS: NonZeroU32 = NonZeroU32::MIN.saturating_add(9);

/// The rate limiter's state for each client IP address.
#[derive(Debug)]
pub(crate) struct ClientRateLimiter {
    per_second: NonZeroU32,
    /// Requests without a peer address share the key `None`.
    callers: DefaultKeyedRateLimiter<Option<IpAddr>>,
    /// Limits the removal of idle addresses to once per second.
    sweeps: DefaultDirectRateLimiter,
}

impl ClientRateLimiter {
    /// Allows each address `per_second` requests per second on average.
    pub(crate) fn new(per_second: NonZeroU32) -> Self {
        let burst = per_second.saturating_mul(BURST_SECONDS);
        Self {
            per_second,
            callers: RateLimiter::keyed(Quota::per_second(per_second).allow_burst(burst)),
            sweeps: RateLimiter::direct(Quota::per_second(NonZeroU32::MIN)),
        }
    }
}

/// Middleware that rejects a request if its peer address exceeds the rate limit.
///
/// Headers such as `X-Forwarded-For` are ignored, because any client can set them.
pub(crate) async fn limit(
    State(rates): State<Arc<ClientRateLimiter>>,
    request: Request,
    next: Next,
) -> Response {
    if rates.sweeps.check().is_ok() {
        rates.callers.retain_recent();
    }
    let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
    if rates.callers.check_key(&peer.map(|peer| peer.ip())).is_ok() {
        return next.run(request).await;
    }
    let detail = format!(
        "rate limit exceeded: more than {} requests per second from this address; retry later, or raise `console.limits.requestsPerSecond`",
        rates.per_second
    );
    let problem = ProblemDetails::new(StatusCode::TOO_MANY_REQUESTS, detail);
    ([(header::RETRY_AFTER, "1")], problem).into_response()
}
