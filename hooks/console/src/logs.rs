//! Reads or follows a container's log, or reads that of its previous instance.

use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use futures::{Stream, StreamExt, TryStreamExt};
use jiff::Timestamp;
use kube::api::LogParams;
use midships_questions_releases::api::path;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;

use crate::caller::CallerToken;
use crate::live::{self, ADMISSION};
use crate::pods::PodSelector;
use crate::problem::{ProblemDetails, Result};
use crate::request::{BoundedCount, Label, PathParameters, QueryParameters};
use crate::state::SharedState;

/// The default number of lines from the end of the log.
const LINES: u32 = 1_000;
/// The maximum number of bytes that are buffered for an incomplete line.
const LONGEST_LINE: usize = 1 << 20;

/// Log options.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Part")]
pub(crate) struct LogOptions {
    /// Container name. Optional if the pod has only one container.
    container: Option<Label>,
    /// Return the log of the previous container instance.
    #[serde(default)]
    previous: bool,
    /// Stream new lines as they are written.
    #[serde(default)]
    follow: bool,
    /// Number of lines from the end of the log. Defaults to 1,000, or to all lines if `since` is set.
    lines: Option<BoundedCount<0, 1_000_000>>,
    /// Return lines from this RFC 3339 timestamp onward. Use it to resume after a disconnect.
    since: Option<LogTimestamp>,
}

/// An RFC 3339 timestamp as in the log lines, such as `2026-01-31T12:00:00.5Z`.
#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
struct LogTimestamp(Timestamp);

impl TryFrom<String> for LogTimestamp {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let moment = text.parse().map(Self);
        moment
            .map_err(|_| "invalid timestamp; use RFC 3339, such as 2026-01-31T12:00:00Z".to_owned())
    }
}

impl JsonSchema for LogTimestamp {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Since".into()
    }

    fn inline_schema() -> bool {
        true
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "string", "format": "date-time"})
    }
}

/// Reassembles the chunks of a log stream into complete lines.
#[derive(Debug)]
struct LineAssembler {
    /// The timestamp of the last log line that the client already has. It is used to skip repeated lines, because the API
    /// server resumes a log only at a whole second. Cleared at the first later line.
    seen: Option<Timestamp>,
    rest: Vec<u8>,
}

impl LineAssembler {
    /// Returns the new lines that `piece` completes, and the last timestamp among them.
    fn take(&mut self, piece: &[u8]) -> (String, Option<Timestamp>) {
        let (mut text, mut last) = (String::new(), None);
        for part in piece.split_inclusive(|byte| *byte == b'\n') {
            self.rest.truncate(LONGEST_LINE);
            self.rest.extend(part);
            if !part.ends_with(b"\n") {
                break;
            }
            let line = String::from_utf8_lossy(&self.rest);
            let time = line.split(' ').next().and_then(|time| time.parse().ok());
            if self.seen.is_none() || time > self.seen {
                self.seen = None;
                last = time.or(last);
                text.push_str(&line);
            }
            self.rest.clear();
        }
        (text, last)
    }
}

/// Streams a log as server-sent events named `lines`, with timestamps as IDs.
///
/// The stream ends after `ADMISSION`. The client then reconnects with the last ID, and is authorized again.
fn as_events(
    log: impl Stream<Item = Result<Bytes, axum::Error>> + Send + 'static,
    seen: Option<Timestamp>,
) -> Response {
    let mut lines = LineAssembler {
        seen,
        rest: Vec::new(),
    };
    let events = log.try_filter_map(move |piece| {
        let (text, last) = lines.take(&piece);
        let event = last.map(|last| {
            Event::default()
                .event("lines")
                .id(last.to_string())
                .json_data(text)
        });
        std::future::ready(event.transpose())
    });
    let admitted = events.take_until(tokio::time::sleep(ADMISSION));
    Sse::new(admitted)
        .keep_alive(KeepAlive::default())
        .into_response()
}

/// Completes when the caller loses permission to read the pod's log. The API server checks only when a stream starts.
async fn refused(
    shared: SharedState,
    caller: CallerToken,
    whose: PodSelector,
    container: Option<String>,
) {
    let nothing = LogParams {
        container,
        tail_lines: Some(0),
        ..LogParams::default()
    };
    loop {
        tokio::time::sleep(ADMISSION).await;
        let answer = open_stream(&shared, &caller, &whose, &nothing).await;
        if answer.is_err_and(|problem| matches!(problem.status, 401 | 403)) {
            return;
        }
    }
}

/// Opens a log stream with the caller's token.
async fn open_stream(
    shared: &SharedState,
    caller: &CallerToken,
    whose: &PodSelector,
    parameters: &LogParams,
) -> Result<Body> {
    let resource =
        kube::core::Request::new(path("/api/v1", Some(whose.namespace.as_str()), "pods"));
    let request = resource
        .logs(whose.pod.as_str(), parameters)
        .map_err(|error| ProblemDetails::malformed(error.to_string()))?;
    let object = format!("log of pod {}", whose.pod);
    let answer = shared.cluster().send(caller, &object, request).await;
    // The names are already validated, so status 400 means that the container or its log does not exist.
    let answer = answer.map_err(|problem| match problem.status {
        400 => ProblemDetails::absent(problem.detail),
        _ => problem,
    })?;
    Ok(Body::new(answer.into_body()))
}

/// Streams a container's log with timestamps: as plain text, or as server-sent events if the caller accepts them.
///
/// # Errors
/// When there is no such container, or the caller may not read its log.
pub(crate) async fn log(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(whose): PathParameters<PodSelector>,
    QueryParameters(part): QueryParameters<LogOptions>,
    headers: HeaderMap,
) -> Result<Response> {
    let seen = live::last_seen(&headers)
        .map(|id| LogTimestamp::try_from(id.to_owned()))
        .transpose();
    let seen = seen
        .map_err(|why| ProblemDetails::malformed(format!("Last-Event-ID: {why}")))?
        .map(|seen| seen.0);
    let since = seen.or(part.since.map(|since| since.0));
    let parameters = LogParams {
        container: part.container.as_ref().map(|name| name.as_str().to_owned()),
        follow: part.follow,
        previous: part.previous,
        tail_lines: match (part.lines.filter(|_| seen.is_none()), since) {
            (Some(lines), _) => Some(lines.0.into()),
            (None, Some(_)) => None,
            (None, None) => Some(LINES.into()),
        },
        // Round down here. `kube` would round to the nearest second, and could skip requested lines.
        since_time: since.and_then(|since| Timestamp::from_second(since.as_second()).ok()),
        timestamps: true,
        ..LogParams::default()
    };
    let watcher = if part.follow {
        Some(shared.watcher()?)
    } else {
        None
    };
    let log = open_stream(&shared, &caller, &whose, &parameters).await?;
    let log = log.into_data_stream().inspect(move |_| {
        // Hold the stream permit until the caller disconnects.
        let _ = &watcher;
    });
    if live::is_wanted(&headers) {
        return Ok(as_events(log, seen));
    }
    let admitted = log.take_until(refused(shared, caller, whose, parameters.container));
    Ok((
        [(header::CONTENT_TYPE, "text/plain; charset=utf-8")],
        Body::from_stream(admitted),
    )
        .into_response())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_goes_on_after_the_last_line_that_was_seen_however_it_is_cut() {
        let old = "2026-01-01T00:00:00.100000000Z one\n2026-01-01T00:00:00.700000000Z two\n";
        let new = "2026-01-01T00:00:00.800000000Z \u{4e2d}\n2026-01-01T00:00:01.000000000Z four\n";
        let log = format!("{old}{new}");
        for length in 1..=log.len() {
            let mut lines = LineAssembler {
                seen: "2026-01-01T00:00:00.7Z".parse().ok(),
                rest: Vec::new(),
            };
            let (text, times): (String, Vec<_>) = log
                .as_bytes()
                .chunks(length)
                .map(|piece| lines.take(piece))
                .unzip();
            assert_eq!(text, new);
            assert_eq!(times.last(), Some(&"2026-01-01T00:00:01Z".parse().ok()));
        }
    }
}
