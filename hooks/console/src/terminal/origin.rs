//! Prevents cross-site WebSocket hijacking. The same-origin policy does not cover a WebSocket handshake, and an
//! authenticating proxy adds the user's token to any request that carries its cookie.

use axum::http::{HeaderMap, StatusCode};

use crate::problem::{ProblemDetails, Result};

/// Requires the `Origin` header to be the console's own address or one of `allowed`.
pub(super) fn check(headers: &HeaderMap, allowed: &[String]) -> Result<()> {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    let schemes: &[&str] = match text("x-forwarded-proto") {
        Some("https" | "wss") => &["https"],
        _ => &["https", "http"],
    };
    let own = schemes
        .iter()
        .filter_map(|scheme| Some(format!("{scheme}://{}", text("host")?)));
    let mut accepted = own.chain(allowed.iter().cloned());
    if text("origin")
        .is_some_and(|origin| accepted.any(|other| normalized(&other) == normalized(origin)))
    {
        return Ok(());
    }
    Err(ProblemDetails::new(
        StatusCode::FORBIDDEN,
        "the `Origin` header is missing or is not the console's address; if a proxy rewrites \
         `Host`, add the public address to `console.terminal.allowedOrigins`",
    ))
}

/// An origin as browsers send it: lowercase, without a default port or trailing slash.
fn normalized(origin: &str) -> String {
    let origin = origin.trim_end_matches('/').to_ascii_lowercase();
    let port = if origin.starts_with("https:") {
        ":443"
    } else {
        ":80"
    };
    origin.strip_suffix(port).unwrap_or(&origin).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_own_and_the_configured_origins_are_accepted() {
        let allowed = ["https://Portal.example:443/".to_owned()];
        let mut headers = HeaderMap::new();
        headers.insert("host", "console.example".parse().unwrap());
        headers.insert("x-forwarded-proto", "https".parse().unwrap());
        assert!(check(&headers, &allowed).is_err());
        for (origin, is_accepted) in [
            ("https://console.example", true),
            ("https://portal.example", true),
            ("http://console.example", false),
            ("http://portal.example", false),
            ("https://console.example:8443", false),
            ("https://console.example.other.example", false),
            ("null", false),
            ("", false),
        ] {
            headers.insert("origin", origin.parse().unwrap());
            assert_eq!(check(&headers, &allowed).is_ok(), is_accepted, "{origin}");
        }
    }
}
