//! Read-only queries to a release's servers: topology, topics, consumer groups and keys.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use midships_questions_releases::access::ReleaseConnectionInfo;
use midships_questions_releases::doctor;
use midships_questions_releases::families;
use midships_questions_releases::family::{Family, Query, QueryEndpoint};
use midships_questions_releases::servers::{
    RedisPodClient, ReleaseServerClient, RocketmqPodClient, of_release,
};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use {midships_questions_redis as of_redis, midships_questions_rocketmq as of_rocketmq};

use crate::caller::CallerToken;
use crate::problem::{ProblemDetails, Result};
use crate::releases::ReleasePath;
use crate::request::{BoundedCount, PathParameters, QueryParameters};
use crate::state::SharedState;

/// The overall timeout of a query. Single servers that do not respond are reported in the result, next to those that do.
const LONGEST: Duration = Duration::from_secs(20);
/// The scan rate limit, in keys per second. A server runs one command at a time, so a faster scan would delay clients.
const KEYS_A_SECOND: u32 = 20_000;
/// The time limit of a key search. The keys found until then are returned.
const KEYS_SOUGHT: Duration = Duration::from_secs(10);

/// The maximum length of a consumer group name, from RocketMQ's `Validators` class.
const LONGEST_GROUP: usize = 255;

/// Discovers a release's servers with the caller's RBAC permissions.
async fn servers(
    shared: &SharedState,
    caller: &CallerToken,
    which: &ReleasePath,
) -> Result<ReleaseServerClient> {
    let api = shared.cluster().asked_by(caller);
    Ok(of_release(&api, &which.place()).await?)
}

/// The servers of a RocketMQ release.
pub(crate) async fn brokers(
    shared: &SharedState,
    caller: &CallerToken,
    which: &ReleasePath,
) -> Result<(RocketmqPodClient, of_rocketmq::QueryScope)> {
    match servers(shared, caller, which).await? {
        ReleaseServerClient::Rocketmq(pods, scope) => Ok((pods, scope)),
        ReleaseServerClient::Redis(..) => Err(ProblemDetails::absent(
            "messages require a RocketMQ release; this release runs Redis or Valkey",
        )),
    }
}

/// Runs a query on RocketMQ servers. Fails for a Redis or Valkey release.
async fn rocketmq<T, F>(
    servers: ReleaseServerClient,
    question: impl FnOnce(RocketmqPodClient, of_rocketmq::QueryScope) -> F + Send + 'static,
) -> Result<Json<Value>>
where
    T: Serialize,
    F: Future<Output = T>,
{
    match servers {
        ReleaseServerClient::Rocketmq(pods, scope) => {
            run_query(move || question(pods, scope)).await
        }
        ReleaseServerClient::Redis(..) => Err(ProblemDetails::absent(
            "topics and consumer groups require a RocketMQ release; this release runs Redis or Valkey",
        )),
    }
}

/// Runs a query on Redis or Valkey servers. Fails for a RocketMQ release.
async fn redis<T, F>(
    servers: ReleaseServerClient,
    question: impl FnOnce(RedisPodClient, of_redis::TargetServers) -> F + Send + 'static,
) -> Result<Json<Value>>
where
    T: Serialize,
    F: Future<Output = T>,
{
    match servers {
        ReleaseServerClient::Redis(pods, scope) => run_query(move || question(pods, scope)).await,
        ReleaseServerClient::Rocketmq(..) => Err(ProblemDetails::absent(
            "keys require a Redis or Valkey release; this release runs RocketMQ",
        )),
    }
}

/// Runs a query and serializes its response.
async fn run_query<T: Serialize, F: Future<Output = T>>(
    question: impl FnOnce() -> F + Send + 'static,
) -> Result<Json<Value>> {
    let answer = on_own_thread(|| async { serde_json::to_value(question().await) }).await?;
    answer.map(Json).map_err(ProblemDetails::bug)
}

/// Runs a query on a blocking thread, with a timeout. A query needs its own thread because its future is not `Send`: it shares
/// state between its requests.
pub(crate) async fn on_own_thread<T: Send + 'static, F: Future<Output = T>>(
    question: impl FnOnce() -> F + Send + 'static,
) -> Result<T> {
    let runtime = tokio::runtime::Handle::current();
    let work = move || runtime.block_on(async { tokio::time::timeout(LONGEST, question()).await });
    let answer = tokio::task::spawn_blocking(work)
        .await
        .map_err(ProblemDetails::bug)?;
    answer.map_err(|_| {
        let seconds = LONGEST.as_secs();
        let detail = format!(
            "the query timed out after {seconds} s; narrow it, or run it with `midships-hook`, which has no overall time limit"
        );
        ProblemDetails::new(StatusCode::GATEWAY_TIMEOUT, detail)
    })
}

/// Reports a release's brokers or servers, with their roles, replication links, lag and problems.
///
/// The result is that of `midships-hook rocketmq cluster` or `midships-hook redis topology`.
///
/// # Errors
/// When the caller may not read the release or its password Secret, or the servers cannot be queried.
pub(crate) async fn topology(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Json<Value>> {
    let query = move || async move {
        doctor::topology(&shared.cluster().asked_by(&caller), &which.place()).await
    };
    Ok(Json(on_own_thread(query).await??.json))
}

/// Runs one of the list queries that a product family (Redis, RabbitMQ or RocketMQ) declares, on
/// the servers of a release.
pub(crate) async fn listing(
    shared: SharedState,
    caller: CallerToken,
    which: ReleasePath,
    family: &'static Family,
    listing: &'static QueryEndpoint,
) -> Result<Json<Value>> {
    let api = shared.cluster().asked_by(&caller);
    let (found, access) = families::access(&api, &which.place()).await?;
    if found.name != family.name {
        return Err(ProblemDetails::absent(format!(
            "{} require a {} release; this release runs {}",
            listing.path, family.name, found.name
        )));
    }
    report(listing.query, access).await
}

async fn report(query: Query, access: ReleaseConnectionInfo) -> Result<Json<Value>> {
    let report = on_own_thread(move || async move { query(&access).await }).await??;
    Ok(Json(report.json))
}

/// Lists the topics of a RocketMQ release, as `midships-hook rocketmq topics` does.
///
/// # Errors
/// As [`topology`].
pub(crate) async fn topics(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Json<Value>> {
    let servers = servers(&shared, &caller, &which).await?;
    rocketmq(servers, |servers, scope| async move {
        of_rocketmq::Topics::ask(&servers, &scope).await
    })
    .await
}

/// Lists the consumer groups of a RocketMQ release with their members and lag, as `midships-hook rocketmq groups` does.
///
/// # Errors
/// As [`topology`].
pub(crate) async fn groups(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Json<Value>> {
    let servers = servers(&shared, &caller, &which).await?;
    rocketmq(servers, |servers, scope| async move {
        of_rocketmq::Groups::ask(&servers, &scope).await
    })
    .await
}

/// A valid RocketMQ consumer group name.
#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct ConsumerGroupName(pub String);

impl TryFrom<String> for ConsumerGroupName {
    type Error = String;

    fn try_from(name: String) -> Result<Self, String> {
        let is_good = |letter: char| letter.is_ascii_alphanumeric() || "%|-_".contains(letter);
        if (1..=LONGEST_GROUP).contains(&name.len()) && name.chars().all(is_good) {
            Ok(Self(name))
        } else {
            Err(format!(
                "invalid consumer group name; use 1 to {LONGEST_GROUP} letters, digits, %, |, - and _"
            ))
        }
    }
}

impl JsonSchema for ConsumerGroupName {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Group".into()
    }

    fn inline_schema() -> bool {
        true
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "string", "maxLength": LONGEST_GROUP, "pattern": "^[a-zA-Z0-9%|_-]+$"})
    }
}

/// Filters consumer offsets.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Whose")]
pub(crate) struct OffsetFilter {
    /// Consumer group name. Defaults to all groups.
    group: Option<ConsumerGroupName>,
}

/// Lists the consumer offsets in each queue of a RocketMQ release, as `midships-hook rocketmq offsets` does.
///
/// # Errors
/// As [`topology`].
pub(crate) async fn offsets(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    QueryParameters(whose): QueryParameters<OffsetFilter>,
) -> Result<Json<Value>> {
    let servers = servers(&shared, &caller, &which).await?;
    rocketmq(servers, |servers, mut scope| async move {
        scope.group = whose.group.map(|group| group.0);
        of_rocketmq::Offsets::ask(&servers, &scope).await
    })
    .await
}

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
        json_schema!({
            "type": "string",
            "maxLength": LONGEST,
            "pattern": r"^([^\\]|\\[\\nrt]|\\x[0-9A-Fa-f]{2}|\\u\{[0-9A-CEFa-cef][0-9A-Fa-f]{0,3}\})*$"
        })
    }
}

/// Key search options.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Wanted")]
pub(crate) struct KeySearchOptions {
    /// Glob pattern, such as `cart:*`. Defaults to all keys. Accepts the same escape sequences as `midships-hook redis keys`.
    pattern: Option<EscapedBytes<1_000>>,
    /// Maximum number of keys to return. Defaults to 100.
    limit: Option<BoundedCount<1, 1_000>>,
}

/// Searches the keys of a Redis or Valkey release, at a limited rate to protect the servers.
///
/// # Errors
/// As [`topology`], and when the pattern is invalid.
pub(crate) async fn keys(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    QueryParameters(asked): QueryParameters<KeySearchOptions>,
) -> Result<Json<Value>> {
    let wanted = of_redis::keys::KeySearch {
        pattern: asked.pattern.map(|pattern| pattern.0),
        kind: None,
        limit: asked.limit.map_or(100, |limit| limit.0 as usize),
        rate: of_redis::ScanRateLimit::of(KEYS_A_SECOND),
        time: KEYS_SOUGHT,
    };
    let servers = servers(&shared, &caller, &which).await?;
    redis(servers, |servers, scope| async move {
        of_redis::KeyListing::ask(&servers, &scope, &wanted, &|_| ()).await
    })
    .await
}

/// Selects a key.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Key")]
pub(crate) struct KeySelector {
    /// Key name, escaped as in the `keys` response.
    key: EscapedBytes<5_000>,
}

/// Returns a key's type, TTL, memory usage and the start of its value.
///
/// # Errors
/// As [`keys`].
pub(crate) async fn value(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    QueryParameters(asked): QueryParameters<KeySelector>,
) -> Result<Json<Value>> {
    let wanted = asked.key.0;
    let limits = of_redis::value::FetchLimits {
        elements: 100,
        bytes: 10_000,
    };
    let servers = servers(&shared, &caller, &which).await?;
    redis(servers, move |servers, scope| async move {
        of_redis::Value::ask(&servers, &scope, &wanted, limits).await
    })
    .await
}
