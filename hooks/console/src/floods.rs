//! Who asks too often is turned away before the API server is asked for it, whether with a good token or not.

use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU32;
use std::sync::Arc;

use axum::extract::{ConnectInfo, Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use governor::{DefaultDirectRateLimiter, DefaultKeyedRateLimiter, Quota, RateLimiter};

use crate::problem::Problem;

/// The requests of how many seconds may come at once: all pages connect again when a server has gone.
const BURST_SECONDS: NonZeroU32 = NonZeroU32::MIN.saturating_add(9);

/// How often each address has asked lately.
#[derive(Debug)]
pub(crate) struct Rates {
    per_second: NonZeroU32,
    /// Requests that came by no connection count as those of one caller.
    callers: DefaultKeyedRateLimiter<Option<IpAddr>>,
    /// When those are forgotten that have become quiet.
    sweeps: DefaultDirectRateLimiter,
}

impl Rates {
    /// Allows each address so many requests a second.
    pub(crate) fn new(per_second: NonZeroU32) -> Self {
        let burst = per_second.saturating_mul(BURST_SECONDS);
        Self {
            per_second,
            callers: RateLimiter::keyed(Quota::per_second(per_second).allow_burst(burst)),
            sweeps: RateLimiter::direct(Quota::per_second(NonZeroU32::MIN)),
        }
    }
}

/// Hands a request on unless its address has asked too often. Headers that name another address count for nothing: anybody can set them.
pub(crate) async fn limit(
    State(rates): State<Arc<Rates>>,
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
    let problem = Problem::new(StatusCode::TOO_MANY_REQUESTS, detail);
    ([(header::RETRY_AFTER, "1")], problem).into_response()
}
