//! Serves the console's web page, which is embedded in the binary.

use axum::extract::State;
use axum::http::header::{CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use ring::rand::{SecureRandom, SystemRandom};

use crate::problem::{ProblemDetails, Result};
use crate::state::SharedState;

/// The HTML template. `@PREFIX@`, `@MODE@` and `@NONCE@` are replaced for each response.
const INDEX: &str = include_str!("../page/index.html");
/// The gzip-compressed script bundle; empty if the binary was built without the page.
const SCRIPT: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/page.js.gz"));
/// The mode in which the page shows install forms only, without sign-in.
pub(crate) const FORMS_ONLY: &str = "forms";

/// Serves the page. Its Content Security Policy allows only scripts and styles with this response's nonce, and connections to this
/// server.
///
/// # Errors
/// When the binary was built without the page, or the system's random number generator fails.
pub(crate) async fn index(State(shared): State<SharedState>) -> Result<Response> {
    render(&shared.configuration().path_prefix, "console")
}

/// The page for a path prefix and mode, with a fresh nonce.
pub(crate) fn render(prefix: &str, mode: &str) -> Result<Response> {
    if SCRIPT.is_empty() {
        return Err(ProblemDetails::absent(
            "this midships-console binary was built without its web page and serves only the API; install Node.js 20+ and \
             rebuild, or use a release archive",
        ));
    }
    let mut random = [0; 16];
    SystemRandom::new()
        .fill(&mut random)
        .map_err(ProblemDetails::bug)?;
    let nonce = hex::encode(random);
    let policy = format!(
        "default-src 'none'; script-src 'nonce-{nonce}'; style-src 'nonce-{nonce}'; connect-src 'self'; img-src 'self' data:; \
         base-uri 'self'; form-action 'none'; frame-ancestors 'none'"
    );
    let page = INDEX
        .replace("@PREFIX@", prefix)
        .replace("@MODE@", mode)
        .replace("@NONCE@", &nonce);
    let headers = [
        (CONTENT_TYPE, "text/html; charset=utf-8".to_owned()),
        (CONTENT_SECURITY_POLICY, policy),
    ];
    Ok((headers, page).into_response())
}

/// Serves the page's script bundle, compressed with gzip.
pub(crate) async fn script() -> Response {
    let headers = [
        (CONTENT_TYPE, "text/javascript; charset=utf-8"),
        (CONTENT_ENCODING, "gzip"),
        (CACHE_CONTROL, "no-cache"),
    ];
    (headers, SCRIPT).into_response()
}
