//! Searches the keys of a Redis or Valkey release, and reads their values, page by page.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use midships_questions_redis::value::{FetchLimits, ValuePosition};
use midships_questions_redis::{self as of_redis, ScanPosition};
use midships_questions_releases::families::redis;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde_json::Value;

use crate::caller::CallerToken;
use crate::problem::{ProblemDetails, Result};
use crate::products::{access_to, authorize_content, run_query};
use crate::releases::ReleasePath;
use crate::request::{BoundedCount, JsonBody, PathParameters, QueryParameters};
use crate::state::SharedState;

/// The scan rate limit, in keys per second. A server runs one command at a time, so a faster scan would delay clients.
const KEYS_A_SECOND: u32 = 20_000;
/// The time limit of a key search. The keys found until then are returned.
const KEYS_SOUGHT: Duration = Duration::from_secs(10);
/// The size of one page of a value.
const PAGE: FetchLimits = FetchLimits {
    elements: 100,
    bytes: 10_000,
};

/// The length of a text that only the size of the request limits.
const UNLIMITED: usize = usize::MAX;

/// Bytes parsed from text with escape sequences. Up to 5,000 characters fit into a URL, however they are percent-encoded.
#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
struct EscapedBytes<const LONGEST: usize>(of_redis::Bytes);

impl<const LONGEST: usize> TryFrom<String> for EscapedBytes<LONGEST> {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let letters = text.chars().count();
        if letters > LONGEST {
            return Err(format!(
                "too long: {letters} characters; the maximum is {LONGEST}"
            ));
        }
        of_redis::Bytes::of_escaped(&text).map(Self).ok_or_else(|| {
            r"invalid escape sequence; use \\, \n, \r, \t, \x with two hexadecimal digits, or \u{…}".to_owned()
        })
    }
}

impl<const LONGEST: usize> JsonSchema for EscapedBytes<LONGEST> {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        format!("Escaped{LONGEST}").into()
    }

    fn inline_schema() -> bool {
        true
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let mut schema = json_schema!({
            "type": "string",
            "maxLength": LONGEST,
            "pattern": r"^([^\\]|\\[\\nrt]|\\x[0-9A-Fa-f]{2}|\\u\{[0-9A-CEFa-cef][0-9A-Fa-f]{0,3}\})*$"
        });
        if LONGEST == UNLIMITED {
            schema.remove("maxLength");
        }
        schema
    }
}

/// Parses an optional `cursor` parameter.
fn position<T>(cursor: Option<&str>, parse: fn(&str) -> Option<T>) -> Result<Option<T>> {
    let why = "cursor: invalid cursor; use 0, or the `next` of the previous response";
    cursor
        .map(|text| parse(text).ok_or_else(|| ProblemDetails::malformed(why)))
        .transpose()
}

/// Key search options.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Wanted")]
pub(crate) struct KeySearchOptions {
    /// Glob pattern, such as `cart:*`. Defaults to all keys. Accepts the same escape sequences as `midships-hook redis keys`.
    pattern: Option<EscapedBytes<1_000>>,
    /// Maximum number of keys to return. Defaults to 100. With `cursor`, a page can have about 1,000 more.
    limit: Option<BoundedCount<1, 1_000>>,
    /// Database number. Defaults to 0.
    #[serde(default)]
    database: u16,
    /// Requests a page: 0 for the first, and then the `next` of the previous response.
    #[schemars(regex(pattern = "^(0|[0-9]{1,19}-[0-9]{1,19}-.+)$"))]
    cursor: Option<String>,
}

/// Searches the keys of a Redis or Valkey release, at a limited rate to protect the servers.
///
/// # Errors
/// When the caller may not read the release or its password Secret, or the pattern is invalid.
pub(crate) async fn search(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    QueryParameters(asked): QueryParameters<KeySearchOptions>,
) -> Result<Json<Value>> {
    let from = position(asked.cursor.as_deref(), ScanPosition::of)?;
    let wanted = of_redis::keys::KeySearch {
        pattern: asked.pattern.map(|pattern| pattern.0),
        kind: None,
        limit: asked.limit.map_or(100, |limit| limit.0 as usize),
        rate: of_redis::ScanRateLimit::of(KEYS_A_SECOND),
        time: KEYS_SOUGHT,
    };
    let access = access_to(&shared, &caller, &which, &redis::FAMILY, "keys").await?;
    let (servers, scope) = redis::connect_to(&access, asked.database)?;
    run_query(move || async move {
        of_redis::KeyPage::ask(&servers, &scope, &wanted, from.as_ref(), &|_| ()).await
    })
    .await
}

/// Selects a key.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Key")]
pub(crate) struct KeySelector<const LONGEST: usize> {
    /// Key name. Write a backslash as `\\`, and any byte as `\xNN`.
    key: EscapedBytes<LONGEST>,
    /// Database number. Defaults to 0.
    #[serde(default)]
    database: u16,
    /// Requests a page: 0 for the first, and then the `next` of the previous response.
    #[schemars(regex(pattern = "^[0-9]{1,19}(-[0-9]{1,19})?$"))]
    cursor: Option<String>,
}

impl<const LONGEST: usize> KeySelector<LONGEST> {
    async fn read(
        self,
        shared: &SharedState,
        caller: &CallerToken,
        which: &ReleasePath,
    ) -> Result<Json<Value>> {
        let from = position(self.cursor.as_deref(), ValuePosition::of)?;
        let access = access_to(shared, caller, which, &redis::FAMILY, "keys").await?;
        authorize_content(shared, caller, which, &access).await?;
        let (servers, scope) = redis::connect_to(&access, self.database)?;
        run_query(move || async move {
            of_redis::Value::page(&servers, &scope, &self.key.0, PAGE, from).await
        })
        .await
    }
}

/// Returns a key's type, TTL, memory usage and a part of its value.
///
/// # Errors
/// As [`search`].
pub(crate) async fn value(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    QueryParameters(asked): QueryParameters<KeySelector<5_000>>,
) -> Result<Json<Value>> {
    asked.read(&shared, &caller, &which).await
}

/// Like [`value`], for a key that is too long for a URL, or that must stay out of access logs.
///
/// # Errors
/// As [`search`].
pub(crate) async fn posted_value(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    JsonBody(asked): JsonBody<KeySelector<UNLIMITED>>,
) -> Result<Json<Value>> {
    asked.read(&shared, &caller, &which).await
}
