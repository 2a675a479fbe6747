//! The caller's bearer token.

use aide::OperationInput;
use aide::generate::GenContext;
use aide::openapi::Operation;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};

use crate::problem::ProblemDetails;

/// The maximum token length. Kubernetes tokens have about 1,000 characters, and those of other issuers rarely more than 8,000.
const LONGEST_TOKEN: usize = 16_384;

const CLUSTER_TOKEN: &str = "cluster-token";

/// The caller's bearer token, which this server forwards to the Kubernetes API and never stores.
#[derive(Clone)]
pub struct CallerToken(HeaderValue);

impl std::fmt::Debug for CallerToken {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Caller")
    }
}

impl CallerToken {
    /// The name of the security scheme in the `OpenAPI` document.
    pub(crate) const SCHEME: &'static str = "token";

    /// The value of the `Authorization` header for requests to the API server.
    pub(crate) fn authorization(&self) -> HeaderValue {
        self.0.clone()
    }

    /// Reads the token from `Authorization`, from the reverse proxy's header if one is configured, or from a `WebSocket`
    /// subprotocol.
    pub(crate) fn read(
        headers: &HeaderMap,
        forwarded: Option<&HeaderName>,
    ) -> Result<Self, ProblemDetails> {
        let own = headers.get_all(header::AUTHORIZATION).iter();
        let others = forwarded.map(|name| headers.get_all(name).iter());
        let subprotocols = subprotocol_tokens(headers, "base64url.bearer.authorization.k8s.io.");
        let mut found = own
            .map(|value| {
                let value = value.as_bytes();
                let (scheme, token) = value.split_at_checked(7)?;
                scheme.eq_ignore_ascii_case(b"bearer ").then_some(token)
            })
            .chain(others.into_iter().flatten().map(|value| {
                let value = value.as_bytes();
                Some(value.strip_prefix(b"Bearer ").unwrap_or(value))
            }))
            .chain(subprotocols.iter().map(|token| Some(token.as_slice())));
        let token = match (found.next(), found.next()) {
            (None, _) => {
                return refused(
                    "missing token; send a Kubernetes API token in the header `Authorization: Bearer TOKEN`",
                );
            }
            (Some(_), Some(_)) => {
                return refused("more than one token in the request; send exactly one");
            }
            (Some(None), None) => {
                return refused("invalid `Authorization` header; use `Bearer TOKEN`");
            }
            (Some(Some(token)), None) => token,
        };
        Self::checked(token)
    }

    /// Reads the bearer token of a request to a remote cluster for which the user signs in
    /// separately.
    ///
    /// The request must carry the token together with the name `sign_in`, which identifies the
    /// cluster that the user entered it for. `Authorization` and the forwarded header are ignored,
    /// because a proxy in front of the console adds them to every request, with the token for the
    /// console's own cluster.
    pub(crate) fn read_for(headers: &HeaderMap, sign_in: &str) -> Result<Self, ProblemDetails> {
        let mut given = subprotocol_tokens(headers, "base64url.cluster-token.midships.");
        given.extend(
            headers
                .get_all(CLUSTER_TOKEN)
                .iter()
                .map(|value| value.as_bytes().to_vec()),
        );
        let tokens: Vec<_> = given
            .iter()
            .map(|one| one.strip_prefix(format!("{sign_in} ").as_bytes()))
            .collect();
        match tokens[..] {
            [Some(token)] => Self::checked(token),
            _ => refused(&format!(
                "this cluster has its own sign-in; send its token once, in the header `Cluster-Token: {sign_in} TOKEN`"
            )),
        }
    }

    fn checked(token: &[u8]) -> Result<Self, ProblemDetails> {
        // Accept only the characters that RFC 6750, section 2.1, allows in a bearer token.
        let is_good = |byte: &u8| {
            byte.is_ascii_alphanumeric()
                || matches!(byte, b'-' | b'.' | b'_' | b'~' | b'+' | b'/' | b'=')
        };
        if token.is_empty() || token.len() > LONGEST_TOKEN || !token.iter().all(is_good) {
            return refused("the token is empty, is too long or contains invalid characters");
        }
        let Ok(mut value) = HeaderValue::from_bytes(&[b"Bearer ", token].concat()) else {
            return refused("the token contains invalid characters");
        };
        value.set_sensitive(true);
        Ok(Self(value))
    }
}

fn refused<T>(detail: &str) -> Result<T, ProblemDetails> {
    Err(ProblemDetails::new(StatusCode::UNAUTHORIZED, detail))
}

/// Extracts the bearer tokens from the WebSocket subprotocol header, in the format that the Kubernetes API server uses.
/// A token that cannot be decoded is returned as an empty one. Browsers send the token this way because they cannot set
/// `Authorization` on a WebSocket, and URLs end up in access logs.
fn subprotocol_tokens(headers: &HeaderMap, prefix: &str) -> Vec<Vec<u8>> {
    headers
        .get_all(header::SEC_WEBSOCKET_PROTOCOL)
        .iter()
        .flat_map(|value| value.to_str().unwrap_or_default().split(','))
        .filter_map(|protocol| protocol.trim().strip_prefix(prefix))
        .map(|token| BASE64_URL_SAFE_NO_PAD.decode(token).unwrap_or_default())
        .collect()
}

impl OperationInput for CallerToken {
    fn operation_input(_: &mut GenContext, operation: &mut Operation) {
        let scheme = [(Self::SCHEME.to_owned(), Vec::new())];
        operation.security.push(scheme.into_iter().collect());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(
        headers: &[(&'static str, &[u8])],
        forwarded: Option<&'static str>,
    ) -> Result<Vec<u8>, String> {
        let mut map = HeaderMap::new();
        for (name, value) in headers {
            map.append(*name, HeaderValue::from_bytes(value).unwrap());
        }
        let forwarded = forwarded.map(HeaderName::from_static);
        match CallerToken::read(&map, forwarded.as_ref()) {
            Ok(caller) => Ok(caller.authorization().as_bytes().to_vec()),
            Err(problem) => {
                assert_eq!(problem.status, 401);
                Err(problem.detail)
            }
        }
    }

    #[test]
    fn one_token_is_taken_from_where_it_may_stand() {
        let own: &[(&str, &[u8])] = &[("authorization", b"bearer abc.DEF-1_2~3+/=")];
        assert_eq!(read(own, None).unwrap(), b"Bearer abc.DEF-1_2~3+/=");
        let forwarded: &[(&str, &[u8])] = &[("x-forwarded-access-token", b"abc")];
        let name = Some("x-forwarded-access-token");
        assert_eq!(read(forwarded, name).unwrap(), b"Bearer abc");
        assert!(
            read(forwarded, None)
                .unwrap_err()
                .starts_with("missing token")
        );
        let both = [own, forwarded].concat();
        assert!(read(&both, name).unwrap_err().starts_with("more than one"));
        assert_eq!(read(&both, None).unwrap(), b"Bearer abc.DEF-1_2~3+/=");
    }

    #[test]
    fn what_is_no_token_is_refused_and_not_repeated() {
        let long = [b"Bearer ".as_slice(), &vec![b'a'; LONGEST_TOKEN + 1]].concat();
        for value in [
            b"".as_slice(),
            b"Bearer",
            b"Bearer ",
            b"Basic YTpi",
            b"Bearer a b",
            b"Bearer a\tb",
            b"Bearer secret\"",
            b"Bearer \xff",
            &long,
        ] {
            let told = read(&[("authorization", value)], None).unwrap_err();
            assert!(!told.contains("secret"), "{told}");
        }
        let twice: &[(&str, &[u8])] = &[
            ("authorization", b"Bearer a"),
            ("authorization", b"Bearer a"),
        ];
        assert!(read(twice, None).unwrap_err().starts_with("more than one"));
        let caller = CallerToken(HeaderValue::from_static("Bearer a"));
        assert_eq!(format!("{caller:?}"), "Caller");
    }
}
