//! Finds RocketMQ messages, and lists and resends dead letters, with the caller's permissions.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use jiff::Timestamp;
use midships_actions::rocketmq::resend::Resend;
use midships_questions_rocketmq::dead_letters::DeadLetters;
use midships_questions_rocketmq::search::{SearchCriteria, SearchResult};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::caller::CallerToken;
use crate::problem::{ProblemDetails, Result};
use crate::products::{ConsumerGroupName, brokers, brokers_for, on_own_thread};
use crate::releases::ReleasePath;
use crate::request::{BoundedCount, JsonBody, PathParameters, QueryParameters};
use crate::state::SharedState;

fn limit(asked: Option<BoundedCount<1, 200>>) -> u64 {
    asked.map_or(50, |limit| limit.0.into())
}

/// Parses the time in a field, to Unix milliseconds.
fn time(field: &str, text: Option<&str>) -> Result<Option<i64>> {
    let time = text.map(|text| text.parse().map(Timestamp::as_millisecond));
    time.transpose().map_err(|_| {
        ProblemDetails::malformed(format!(
            "{field}: not a time; write it like 2026-01-31T14:03:00Z"
        ))
    })
}

/// Message search options. A search needs `id`, or `key`, or `topic` and `since`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct MessageSearch {
    /// Topic name. With `id` or `key`, defaults to all application topics.
    topic: Option<String>,
    /// Message ID or offset message ID.
    id: Option<String>,
    /// One of the message's keys.
    key: Option<String>,
    /// Earliest store time, in RFC 3339 format.
    since: Option<String>,
    /// Store time before which the search ends, in RFC 3339 format.
    until: Option<String>,
    /// Maximum number of messages to return. Defaults to 50.
    limit: Option<BoundedCount<1, 200>>,
    /// Whether to return bodies and properties. That needs the permission to read the release's Secret.
    #[serde(default)]
    body: bool,
}

impl MessageSearch {
    fn search(&self) -> Result<SearchCriteria> {
        let mut search = SearchCriteria::default();
        (search.since, search.until) = (
            time("since", self.since.as_deref())?,
            time("until", self.until.as_deref())?,
        );
        (search.id, search.key) = (self.id.clone(), self.key.clone());
        (search.limit, search.with_content) = (limit(self.limit), self.body);
        let why = match (&self.id, &self.key, search.since.zip(search.until)) {
            (Some(_), Some(_), _) => "key: it cannot be combined with `id`; omit one",
            (None, None, _) if self.topic.is_none() || self.since.is_none() => {
                "id: nothing to search for; set `id`, or `key`, or `topic` and `since`"
            }
            (.., Some((since, until))) if since >= until => {
                "until: it is not after `since`; swap them"
            }
            _ => return Ok(search),
        };
        Err(ProblemDetails::malformed(why))
    }
}

pub(crate) async fn find(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    QueryParameters(asked): QueryParameters<MessageSearch>,
) -> Result<Json<Value>> {
    let (pods, mut scope) = brokers_for(&shared, &caller, &which, asked.body).await?;
    let search = asked.search()?;
    scope.topic = asked.topic;
    let found =
        on_own_thread(move || async move { SearchResult::ask(&pods, &scope, &search).await });
    Ok(Json(json!(found.await?)))
}

/// Dead letter list options.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "DeadLetterList")]
pub(crate) struct DeadLetterListOptions {
    /// Consumer group name.
    group: ConsumerGroupName,
    /// Earliest store time, in RFC 3339 format.
    #[schemars(extend("format" = "date-time"))]
    since: Option<String>,
    /// Maximum number of messages to return. Defaults to 50.
    limit: Option<BoundedCount<1, 200>>,
    /// Whether to return bodies and properties. That needs the permission to read the release's Secret.
    #[serde(default)]
    body: bool,
}

pub(crate) async fn dead_letters(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    QueryParameters(asked): QueryParameters<DeadLetterListOptions>,
) -> Result<Json<Value>> {
    let (pods, scope) = brokers_for(&shared, &caller, &which, asked.body).await?;
    let since = time("since", asked.since.as_deref())?;
    let found = on_own_thread(move || async move {
        DeadLetters::ask_since(
            &pods,
            &scope,
            &asked.group.0,
            since,
            limit(asked.limit),
            asked.body,
        )
        .await
    });
    Ok(Json(json!(found.await?)))
}

/// Selects a consumer group.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "OfGroup")]
pub(crate) struct GroupSelector {
    /// Consumer group name.
    group: ConsumerGroupName,
}

/// Confirms a resend. This is the `details` of its preview.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ResendRequest {
    /// Consumer group name.
    group: ConsumerGroupName,
    /// The queues in the preview. Dead letters that have arrived since are not resent.
    queues: Vec<PreviewedQueue>,
}

/// A dead-letter queue in the preview of a resend.
#[derive(Debug, Deserialize, JsonSchema)]
struct PreviewedQueue {
    /// Broker name.
    broker: String,
    /// Queue ID.
    queue: u32,
    /// The offset before which the resend ends.
    end: u64,
}

/// A resend that has started.
#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct StartedResend {
    /// Job name.
    job: String,
    /// The number of dead letters that it resends.
    count: u64,
    /// Why the resend left no Event, if it did not.
    warning: Option<String>,
}

async fn plan(
    shared: &SharedState,
    caller: &CallerToken,
    which: &ReleasePath,
    group: ConsumerGroupName,
) -> Result<Resend> {
    let (pods, scope) = brokers(shared, caller, which).await?;
    Ok(
        on_own_thread(move || async move { Resend::plan(&pods, &scope, &group.0, false).await })
            .await??,
    )
}

pub(crate) async fn preview(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    QueryParameters(asked): QueryParameters<GroupSelector>,
) -> Result<Json<Value>> {
    Ok(Json(json!(
        plan(&shared, &caller, &which, asked.group).await?.preview()
    )))
}

/// Starts the Job that resends the previewed dead letters. The resend is planned again here, so that the request passes
/// the same checks as a preview and can only narrow that plan.
pub(crate) async fn resend(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    JsonBody(ResendRequest { group, queues }): JsonBody<ResendRequest>,
) -> Result<Json<StartedResend>> {
    let plan = plan(&shared, &caller, &which, group)
        .await?
        .up_to(|broker, queue| {
            let previewed = queues
                .iter()
                .find(|it| it.broker == broker && it.queue == queue);
            previewed.map(|it| it.end)
        });
    let (preview, api, place) = (
        plan.preview(),
        shared.cluster().asked_by(&caller),
        which.place(),
    );
    if preview.count == 0 {
        return Err(ProblemDetails::new(
            StatusCode::CONFLICT,
            "queues: none of these dead letters is waiting; get a new preview",
        ));
    }
    // A failure to create the Event is only a warning, so that a missing permission does not block
    // a resend during an incident.
    let warning = preview
        .record(&api, &place)
        .await
        .err()
        .map(|refusal| refusal.detail);
    let job = midships_actions::start_task(&api, &place, &serde_json::json!(plan)).await?;
    Ok(Json(StartedResend {
        job,
        count: preview.count,
        warning,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_or_contradictory_search_is_refused_by_field() {
        let search = |asked| {
            serde_json::from_value::<MessageSearch>(asked)
                .unwrap()
                .search()
        };
        let time = "1970-01-01T08:00:01+08:00";
        for (asked, field) in [
            (json!({"topic": "a"}), "id:"),
            (json!({"since": time}), "id:"),
            (json!({"id": "a", "key": "b"}), "key:"),
            (json!({"key": "a", "since": "1970-01-01 08:00"}), "since:"),
            (json!({"key": "a", "since": time, "until": time}), "until:"),
        ] {
            assert!(
                search(asked).unwrap_err().detail.starts_with(field),
                "{field}"
            );
        }
        let found = search(json!({"topic": "a", "since": time})).unwrap();
        assert_eq!(
            (found.since, found.limit, found.with_content),
            (Some(1_000), 50, false)
        );
    }
}
