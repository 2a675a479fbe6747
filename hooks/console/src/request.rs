//! Extractors for path parameters, query strings, JSON bodies and the caller's token. Each rejects with a problem document.

use aide::OperationInput;
use aide::generate::GenContext;
use aide::openapi::Operation;
use axum::Json;
use axum::extract::rejection::{JsonRejection, PathRejection, QueryRejection};
use axum::extract::{FromRequest, FromRequestParts, Path, Query, Request};
use axum::http::request::Parts;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use serde_json::{Number, Value};

pub use crate::caller::CallerToken;
use crate::problem::ProblemDetails;
use crate::state::SharedState;

/// A validated Kubernetes object name, which is safe to use in the path of an API request.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
#[serde(try_from = "String")]
pub(crate) struct ObjectName<const LONGEST: usize = 253>(String);

/// A namespace or release name. It is limited to 63 characters, like the label values in which it is used.
pub(crate) type Label = ObjectName<63>;

impl<const LONGEST: usize> ObjectName<LONGEST> {
    /// The name as text.
    #[must_use]
    pub(crate) fn as_str(&self) -> &str {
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
            // Never allow path traversal, whatever the other characters are.
            && !text.contains("..")
    }
}

impl<const LONGEST: usize> std::fmt::Display for ObjectName<LONGEST> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl<const LONGEST: usize> TryFrom<String> for ObjectName<LONGEST> {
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

impl<const LONGEST: usize> JsonSchema for ObjectName<LONGEST> {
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

/// A count in a request, validated to be within `LEAST..=MOST`.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
#[serde(try_from = "u32")]
pub(crate) struct BoundedCount<const LEAST: u32, const MOST: u32>(pub u32);

impl<const LEAST: u32, const MOST: u32> TryFrom<u32> for BoundedCount<LEAST, MOST> {
    type Error = String;

    fn try_from(count: u32) -> Result<Self, String> {
        if (LEAST..=MOST).contains(&count) {
            Ok(Self(count))
        } else {
            Err(format!("{count} is out of range; use {LEAST} to {MOST}"))
        }
    }
}

impl<const LEAST: u32, const MOST: u32> JsonSchema for BoundedCount<LEAST, MOST> {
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

/// Extracts path parameters, like [`Path`], but rejects with a [`ProblemDetails`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct PathParameters<T>(pub T);

impl<T: DeserializeOwned + Send, S: Send + Sync> FromRequestParts<S> for PathParameters<T> {
    type Rejection = ProblemDetails;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ProblemDetails> {
        let Path(path) = Path::from_request_parts(parts, state)
            .await
            .map_err(|rejection: PathRejection| ProblemDetails::malformed(rejection.body_text()))?;
        Ok(Self(path))
    }
}

impl<T: JsonSchema> OperationInput for PathParameters<T> {
    fn operation_input(context: &mut GenContext, operation: &mut Operation) {
        Path::<T>::operation_input(context, operation);
    }
}

/// Extracts the query string, like [`Query`], but rejects with a [`ProblemDetails`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct QueryParameters<T>(pub T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequestParts<S> for QueryParameters<T> {
    type Rejection = ProblemDetails;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ProblemDetails> {
        let Query(query) = Query::from_request_parts(parts, state).await.map_err(
            |rejection: QueryRejection| ProblemDetails::malformed(rejection.body_text()),
        )?;
        Ok(Self(query))
    }
}

impl<T: JsonSchema> OperationInput for QueryParameters<T> {
    fn operation_input(context: &mut GenContext, operation: &mut Operation) {
        Query::<T>::operation_input(context, operation);
    }
}

/// Extracts a JSON body, like [`Json`], but rejects with a [`ProblemDetails`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct JsonBody<T>(pub T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequest<S> for JsonBody<T> {
    type Rejection = ProblemDetails;

    async fn from_request(request: Request, state: &S) -> Result<Self, ProblemDetails> {
        Json::<Box<RawValue>>::from_request(request, state)
            .await
            .and_then(|Json(text)| parse_body(text.get()))
            .map(|Json(body)| Self(body))
            .map_err(|rejection| ProblemDetails::new(rejection.status(), rejection.body_text()))
    }
}

/// Parses a JSON request body. If that fails, it tries again with floats such as `6.0` converted to integers, because JSON Schema counts
/// them as integers and Serde does not. A body that parses is not converted, so that Helm values keep a version such as `8.0`.
fn parse_body<T: DeserializeOwned>(text: &str) -> Result<Json<T>, JsonRejection> {
    Json::from_bytes(text.as_bytes()).or_else(|rejection| {
        let Json(mut body) = Json::<Value>::from_bytes(text.as_bytes())?;
        if convert_whole_floats(&mut body) == 0 {
            return Err(rejection);
        }
        Json::from_bytes(body.to_string().as_bytes())
    })
}

/// Replaces each whole-number float, such as `6.0`, with an integer. Returns how many were
/// replaced.
fn convert_whole_floats(value: &mut Value) -> usize {
    match value {
        Value::Array(items) => items.iter_mut().map(convert_whole_floats).sum(),
        Value::Object(members) => members.values_mut().map(convert_whole_floats).sum(),
        Value::Number(number) if number.is_f64() => {
            let whole = number.as_f64().filter(|float| float.fract() == 0.0);
            whole
                .and_then(|float| Number::from_i128(format!("{float:.0}").parse().ok()?))
                .map_or(0, |integer| {
                    *number = integer;
                    1
                })
        }
        _ => 0,
    }
}

impl<T: JsonSchema> OperationInput for JsonBody<T> {
    fn operation_input(context: &mut GenContext, operation: &mut Operation) {
        Json::<T>::operation_input(context, operation);
    }
}

impl FromRequestParts<SharedState> for CallerToken {
    type Rejection = ProblemDetails;

    async fn from_request_parts(
        parts: &mut Parts,
        state: &SharedState,
    ) -> Result<Self, ProblemDetails> {
        match &state.0.sign_in {
            Some(sign_in) => Self::read_for(&parts.headers, sign_in),
            None => Self::read(&parts.headers, state.forwarded_token()),
        }
    }
}

/// An extractor that authenticates the caller with the API server, for handlers that make no other API request.
///
/// An unauthenticated request is rejected before the rest of it is parsed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AuthenticatedCaller;

impl FromRequestParts<SharedState> for AuthenticatedCaller {
    type Rejection = ProblemDetails;

    async fn from_request_parts(
        parts: &mut Parts,
        state: &SharedState,
    ) -> Result<Self, ProblemDetails> {
        let caller = CallerToken::from_request_parts(parts, state).await?;
        state.cluster().identify(&caller).await?;
        Ok(Self)
    }
}

impl OperationInput for AuthenticatedCaller {
    fn operation_input(context: &mut GenContext, operation: &mut Operation) {
        CallerToken::operation_input(context, operation);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_whole_float_is_an_integer_only_where_one_is_needed() {
        let integers = |text| parse_body::<Vec<u64>>(text).map(|Json(body)| body).ok();
        assert_eq!(integers("[6.0, 1e3, -0.0, 7]"), Some(vec![6, 1000, 0, 7]));
        for wrong in ["[6.5]", "[-1.0]", "[1e30]", "[1e300]", "[1.0, \"2\"]"] {
            assert_eq!(integers(wrong), None, "{wrong}");
        }
        let Json(values) = parse_body::<Value>(r#"{"version":8.0}"#).unwrap();
        assert_eq!(values.to_string(), r#"{"version":8.0}"#);
    }

    #[test]
    fn only_names_of_objects_are_names() {
        for good in ["a", "shop-rocketmq", "a.b-1", "0"] {
            assert!(Label::is_good(good), "{good}");
        }
        let long = "a".repeat(64);
        assert!(<ObjectName>::is_good(&long) && !Label::is_good(&long));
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
            assert!(!<ObjectName>::is_good(wrong), "{wrong}");
        }
    }
}
