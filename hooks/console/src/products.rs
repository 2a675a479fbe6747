//! Read-only queries to a release's servers: topology, topics, consumer groups and queues.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use midships_questions_releases::access::ReleaseConnectionInfo;
use midships_questions_releases::doctor;
use midships_questions_releases::families::rocketmq::{self, RocketmqPodClient};
use midships_questions_releases::families::{self, rabbitmq};
use midships_questions_releases::family::{Family, QueryEndpoint};
use midships_questions_rocketmq as of_rocketmq;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::caller::CallerToken;
use crate::problem::{ProblemDetails, Result};
use crate::releases::ReleasePath;
use crate::request::{BoundedCount, PathParameters, QueryParameters};
use crate::state::SharedState;

/// The overall timeout of a query. Single servers that do not respond are reported in the result, next to those that do.
const LONGEST: Duration = Duration::from_secs(20);

/// The maximum length of a consumer group name, from RocketMQ's `Validators` class.
const LONGEST_GROUP: usize = 255;

/// Reads what a query of `what` needs, with the caller's RBAC permissions. Fails for a release of another family.
pub(crate) async fn access_to(
    shared: &SharedState,
    caller: &CallerToken,
    which: &ReleasePath,
    family: &Family,
    what: &str,
) -> Result<ReleaseConnectionInfo> {
    let api = shared.cluster().asked_by(caller);
    let (found, access) = families::access(&api, &which.place()).await?;
    if found.name != family.name {
        return Err(ProblemDetails::absent(format!(
            "{what} require a {} release; this release runs {}",
            family.name, found.name
        )));
    }
    Ok(access)
}

/// Requires the right to read the release's Secret, which protects the applications' data even if the servers have no password.
pub(crate) async fn authorize_content(
    shared: &SharedState,
    caller: &CallerToken,
    which: &ReleasePath,
    access: &ReleaseConnectionInfo,
) -> Result<()> {
    let namespace = &which.namespace;
    let request = ResourceAttributes {
        namespace: Some(namespace.to_string()),
        resource: Some("secrets".to_owned()),
        verb: Some("get".to_owned()),
        ..ResourceAttributes::default()
    };
    if access.has_secrets() || shared.cluster().allows(caller, request).await? {
        return Ok(());
    }
    let detail = format!(
        "you do not have `get` permission on Secrets in namespace {namespace}; message bodies and the values of keys need it, and the `edit` role includes it"
    );
    Err(ProblemDetails::new(StatusCode::FORBIDDEN, detail))
}

/// The servers of a RocketMQ release, for a query without message bodies.
pub(crate) async fn brokers(
    shared: &SharedState,
    caller: &CallerToken,
    which: &ReleasePath,
) -> Result<(RocketmqPodClient, of_rocketmq::QueryScope)> {
    brokers_for(shared, caller, which, false).await
}

/// The servers of a RocketMQ release.
pub(crate) async fn brokers_for(
    shared: &SharedState,
    caller: &CallerToken,
    which: &ReleasePath,
    reads_bodies: bool,
) -> Result<(RocketmqPodClient, of_rocketmq::QueryScope)> {
    let what = "topics, consumer groups and messages";
    let access = access_to(shared, caller, which, &rocketmq::FAMILY, what).await?;
    if reads_bodies {
        authorize_content(shared, caller, which, &access).await?;
    }
    Ok(rocketmq::connect(&access)?)
}

/// Runs a query and serializes its response.
pub(crate) async fn run_query<T: Serialize, F: Future<Output = T>>(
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
            "the query timed out after {seconds} s; try again, or run it with `midships-hook`, which has no overall time limit"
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
    let access = access_to(&shared, &caller, &which, family, listing.path).await?;
    let report = on_own_thread(move || async move { (listing.query)(&access).await }).await??;
    Ok(Json(report.json))
}

/// Selects a part of the queue list.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct QueueCursor {
    /// Where to continue: the `next` of a truncated response.
    cursor: Option<BoundedCount<1, 1_000_000>>,
}

/// Lists the queues of a RabbitMQ release, as `midships-hook rabbitmq queues` does.
///
/// # Errors
/// As [`topology`].
pub(crate) async fn queues(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    QueryParameters(asked): QueryParameters<QueueCursor>,
) -> Result<Json<Value>> {
    let access = access_to(&shared, &caller, &which, &rabbitmq::FAMILY, "queues").await?;
    let page = asked.cursor.map_or(1, |page| page.0);
    let report = on_own_thread(move || async move { rabbitmq::queues(&access, page).await });
    Ok(Json(report.await??.json))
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
    let (servers, scope) = brokers(&shared, &caller, &which).await?;
    run_query(move || async move { of_rocketmq::Topics::ask(&servers, &scope).await }).await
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
    let (servers, scope) = brokers(&shared, &caller, &which).await?;
    run_query(move || async move { of_rocketmq::Groups::ask(&servers, &scope).await }).await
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
    let (servers, mut scope) = brokers(&shared, &caller, &which).await?;
    run_query(move || async move {
        scope.group = whose.group.map(|group| group.0);
        of_rocketmq::Offsets::ask(&servers, &scope).await
    })
    .await
}
