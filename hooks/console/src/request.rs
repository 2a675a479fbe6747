//! What handlers take from a request: names in paths, questions, bodies and the caller's token, each refused with a problem document.

use aide::OperationInput;
use aide::generate::GenContext;
use aide::openapi::Operation;
use axum::Json;
use axum::extract::rejection::{JsonRejection, PathRejection, QueryRejection};
use axum::extract::{FromRequest, FromRequestParts, Path, Query, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::problem::Problem;
use crate::server::Shared;

/// The longest token that is passed on. Those of Kubernetes have about 1,000 characters, those of others seldom more than 8,000.
const LONGEST_TOKEN: usize = 16_384;

/// The name of an object of Kubernetes: nothing else becomes part of a call.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
#[serde(try_from = "String")]
pub struct Name<const LONGEST: usize = 253>(String);

/// The name of a namespace or of a release, by which objects are labelled.
pub type Label = Name<63>;

impl<const LONGEST: usize> Name<LONGEST> {
    /// The name as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    fn is_good(text: &str) -> bool {
        let is_inner = |byte: &u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.');
        let is_outer = |byte: Option<&u8>| matches!(byte, Some(b'a'..=b'z' | b'0'..=b'9'));
        let bytes = text.as_bytes();
        bytes.len() <= LONGEST
            && is_outer(bytes.first())
            && is_outer(bytes.last())
            && bytes.iter().all(is_inner)
            // A path may hold no step upwards, whatever its other characters are.
            && !text.contains("..")
    }
}

impl<const LONGEST: usize> std::fmt::Display for Name<LONGEST> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl<const LONGEST: usize> TryFrom<String> for Name<LONGEST> {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        if Self::is_good(&text) {
            Ok(Self(text))
        } else {
            Err(format!(
                "invalid Kubernetes object name; use 1 to {LONGEST} lowercase letters, digits, `-` and `.`, starting and ending \
                 with a letter or digit"
            ))
        }
    }
}

impl<const LONGEST: usize> JsonSchema for Name<LONGEST> {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        format!("Name{LONGEST}").into()
    }

    fn inline_schema() -> bool {
        true
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "string",
            "maxLength": LONGEST,
            "pattern": r"^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$"
        })
    }
}

/// A number of things that are asked for.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
#[serde(try_from = "u32")]
pub struct Count<const LEAST: u32, const MOST: u32>(pub u32);

impl<const LEAST: u32, const MOST: u32> TryFrom<u32> for Count<LEAST, MOST> {
    type Error = String;

    fn try_from(count: u32) -> Result<Self, String> {
        if (LEAST..=MOST).contains(&count) {
            Ok(Self(count))
        } else {
            Err(format!("{count} is out of range; use {LEAST} to {MOST}"))
        }
    }
}

impl<const LEAST: u32, const MOST: u32> JsonSchema for Count<LEAST, MOST> {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        format!("Count{LEAST}To{MOST}").into()
    }

    fn inline_schema() -> bool {
        true
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "integer", "minimum": LEAST, "maximum": MOST})
    }
}

/// The parts of the path that have names.
#[derive(Clone, Copy, Debug)]
pub struct At<T>(pub T);

impl<T: DeserializeOwned + Send, S: Send + Sync> FromRequestParts<S> for At<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let Path(path) = Path::from_request_parts(parts, state)
            .await
            .map_err(|rejection: PathRejection| Problem::malformed(rejection.body_text()))?;
        Ok(Self(path))
    }
}

impl<T: JsonSchema> OperationInput for At<T> {
    fn operation_input(context: &mut GenContext, operation: &mut Operation) {
        Path::<T>::operation_input(context, operation);
    }
}

/// What stands behind the question mark.
#[derive(Clone, Copy, Debug)]
pub struct Asked<T>(pub T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequestParts<S> for Asked<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let Query(query) = Query::from_request_parts(parts, state)
            .await
            .map_err(|rejection: QueryRejection| Problem::malformed(rejection.body_text()))?;
        Ok(Self(query))
    }
}

impl<T: JsonSchema> OperationInput for Asked<T> {
    fn operation_input(context: &mut GenContext, operation: &mut Operation) {
        Query::<T>::operation_input(context, operation);
    }
}

/// A body of JSON.
#[derive(Clone, Copy, Debug)]
pub struct Given<T>(pub T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequest<S> for Given<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, state: &S) -> Result<Self, Problem> {
        let Json(body) =
            Json::from_request(request, state)
                .await
                .map_err(|rejection: JsonRejection| {
                    Problem::new(rejection.status(), rejection.body_text())
                })?;
        Ok(Self(body))
    }
}

impl<T: JsonSchema> OperationInput for Given<T> {
    fn operation_input(context: &mut GenContext, operation: &mut Operation) {
        Json::<T>::operation_input(context, operation);
    }
}

/// Who calls: a token that this server passes on and never keeps.
#[derive(Clone)]
pub struct Caller(HeaderValue);

impl std::fmt::Debug for Caller {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Caller")
    }
}

impl Caller {
    /// The name under which the description of the endpoints knows the token.
    pub const SCHEME: &'static str = "token";

    /// The header with which the API server is called.
    pub fn authorization(&self) -> HeaderValue {
        self.0.clone()
    }

    /// The token of a request: of its own header, or of the one that a reverse proxy sets, where one is configured.
    fn read(headers: &HeaderMap, forwarded: Option<&HeaderName>) -> Result<Self, Problem> {
        let refused = |detail: &str| Err(Problem::new(StatusCode::UNAUTHORIZED, detail));
        let own = headers.get_all(header::AUTHORIZATION).iter();
        let others = forwarded.map(|name| headers.get_all(name).iter());
        let subprotocols = subprotocol_tokens(headers);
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
        // RFC 6750, section 2.1.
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

/// Browsers cannot set `Authorization` on a WebSocket, and URLs end up in access logs. The token therefore travels as a
/// subprotocol, in the Kubernetes API server's format. One that cannot be decoded is returned empty.
fn subprotocol_tokens(headers: &HeaderMap) -> Vec<Vec<u8>> {
    headers
        .get_all(header::SEC_WEBSOCKET_PROTOCOL)
        .iter()
        .flat_map(|value| value.to_str().unwrap_or_default().split(','))
        .filter_map(|protocol| {
            protocol
                .trim()
                .strip_prefix("base64url.bearer.authorization.k8s.io.")
        })
        .map(|token| BASE64_URL_SAFE_NO_PAD.decode(token).unwrap_or_default())
        .collect()
}

impl FromRequestParts<Shared> for Caller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &Shared) -> Result<Self, Problem> {
        Self::read(&parts.headers, state.forwarded_token())
    }
}

/// A caller whom the API server knows: for what needs no other call to it. Who is unknown is told so before anything else is read.
#[derive(Clone, Copy, Debug)]
pub struct Known;

impl FromRequestParts<Shared> for Known {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &Shared) -> Result<Self, Problem> {
        let caller = Caller::from_request_parts(parts, state).await?;
        state.cluster().identify(&caller).await?;
        Ok(Self)
    }
}

impl OperationInput for Known {
    fn operation_input(context: &mut GenContext, operation: &mut Operation) {
        Caller::operation_input(context, operation);
    }
}

impl OperationInput for Caller {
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
        match Caller::read(&map, forwarded.as_ref()) {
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
        let caller = Caller(HeaderValue::from_static("Bearer a"));
        assert_eq!(format!("{caller:?}"), "Caller");
    }

    #[test]
    fn only_names_of_objects_are_names() {
        for good in ["a", "shop-rocketmq", "a.b-1", "0"] {
            assert!(Label::is_good(good), "{good}");
        }
        let long = "a".repeat(64);
        assert!(<Name>::is_good(&long) && !Label::is_good(&long));
        for wrong in [
            "",
            "-a",
            "a-",
            ".",
            "..",
            "a..b",
            "A",
            "a/b",
            "a%2fb",
            "a?b",
            "a#b",
            "a b",
            "é",
            "a\n",
            "a_b",
            &"a".repeat(254),
        ] {
            assert!(!<Name>::is_good(wrong), "{wrong}");
        }
    }
}
