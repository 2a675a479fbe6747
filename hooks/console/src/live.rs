//! Streams changes to a release or its Events as server-sent events. Callers with equal RBAC permissions share one poll.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use futures::stream;
use midships_questions_releases::details;
use tokio::time::{Instant, Interval, MissedTickBehavior, interval};

use crate::caller::CallerToken;
use crate::event_list::list_events;
pub use crate::looks::PollCache;
use crate::looks::{LatestPoll, ReleasePollKey, ReleasePollResult, WatchSubject};
use crate::problem::Result;
use crate::releases::ReleasePath;
use crate::request::PathParameters;
use crate::state::{SharedState, StreamPermit};

/// The interval between two polls.
const PAUSE: Duration = Duration::from_secs(2);
/// How often a stream rechecks the caller's RBAC permissions. A revocation ends the stream within this time.
pub(crate) const ADMISSION: Duration = Duration::from_mins(1);

/// Whether the request accepts server-sent events, as that of a browser's `EventSource` does.
pub(crate) fn is_wanted(headers: &HeaderMap) -> bool {
    let accepted = headers
        .get(header::ACCEPT)
        .and_then(|types| types.to_str().ok());
    accepted.is_some_and(|types| types.starts_with("text/event-stream"))
}

/// The `Last-Event-ID` that a reconnecting client sends.
pub(crate) fn last_seen(headers: &HeaderMap) -> Option<&str> {
    headers.get("last-event-id")?.to_str().ok()
}

/// The state of one caller's event stream.
struct WatchStream {
    shared: SharedState,
    caller: CallerToken,
    which: ReleasePath,
    subject: WatchSubject,
    latest: Arc<LatestPoll>,
    /// When the caller's RBAC permissions were last checked.
    admitted: Instant,
    /// The ID of the last event that was sent.
    seen: String,
    pause: Interval,
    _place: StreamPermit,
}

/// Reads the caller's RBAC permissions, and returns the poll result that all callers with the same permissions share.
async fn admit(
    shared: &SharedState,
    caller: &CallerToken,
    which: &ReleasePath,
    subject: WatchSubject,
) -> Result<Arc<LatestPoll>> {
    let sight = ReleasePollKey {
        namespace: which.namespace.to_string(),
        release: which.release.to_string(),
        subject,
        rights: shared
            .cluster()
            .rights(caller, which.namespace.as_str())
            .await?,
    };
    Ok(shared.looks().of(sight))
}

impl WatchStream {
    /// Returns a recent shared result, or polls again. An error is specific to this caller, and ends the stream.
    async fn current_result(&mut self) -> Result<ReleasePollResult> {
        if self.admitted.elapsed() >= ADMISSION {
            self.latest = admit(&self.shared, &self.caller, &self.which, self.subject).await?;
            self.admitted = Instant::now();
        }
        let mut latest = self.latest.lock().await;
        if let Some(look) = latest.as_ref().filter(|look| look.at.elapsed() < PAUSE / 2) {
            return Ok(look.clone());
        }
        let look = match self.poll().await {
            Ok(look) => look,
            // Return 401, 403 and 404 to this caller only, because they are permanent and may not apply to other callers. Any
            // other error may be transient and affects all callers, so it becomes the shared poll result.
            Err(problem) if matches!(problem.status, 401 | 403 | 404) => return Err(problem),
            Err(problem) => ReleasePollResult::new("problem", &problem),
        };
        *latest = Some(look.clone());
        Ok(look)
    }

    async fn poll(&self) -> Result<ReleasePollResult> {
        Ok(match self.subject {
            WatchSubject::Release => {
                let api = self.shared.cluster().asked_by(&self.caller);
                ReleasePollResult::new("release", &details(&api, &self.which.place()).await?)
            }
            WatchSubject::Events => ReleasePollResult::new(
                "events",
                &list_events(&self.shared, &self.caller, &self.which).await?,
            ),
        })
    }

    /// Waits until the poll result changes. Returns the event to send, and `self` unless that event
    /// is the last of the stream.
    async fn next(mut self) -> (Event, Option<Self>) {
        loop {
            self.pause.tick().await;
            let (look, goes_on) = match self.current_result().await {
                Ok(look) => (look, true),
                Err(problem) => (ReleasePollResult::new("problem", &problem), false),
            };
            if look.id != self.seen || !goes_on {
                let event = Event::default().event(look.event).id(&look.id);
                self.seen = look.id;
                return (event.data(&*look.text), goes_on.then_some(self));
            }
        }
    }
}

/// Streams a release's details as the server-sent event `release` whenever they change, and errors as the event `problem`.
///
/// An event's ID is a hash of its content, so a client that reconnects with `Last-Event-ID` receives only a changed state. It
/// misses no progress of operations, because every event contains the whole journal.
///
/// # Errors
/// When the release does not exist, or the caller may not read it.
pub(crate) async fn watch(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    headers: HeaderMap,
) -> Result<Response> {
    stream_changes(shared, caller, which, WatchSubject::Release, &headers).await
}

/// Streams a release's details or its Kubernetes Events, as `subject` selects, whenever they
/// change.
pub(crate) async fn stream_changes(
    shared: SharedState,
    caller: CallerToken,
    which: ReleasePath,
    subject: WatchSubject,
    headers: &HeaderMap,
) -> Result<Response> {
    let place = shared.watcher()?;
    let latest = admit(&shared, &caller, &which, subject).await?;
    let mut pause = interval(PAUSE);
    pause.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut watch = WatchStream {
        shared,
        caller,
        which,
        subject,
        latest,
        admitted: Instant::now(),
        seen: last_seen(headers).unwrap_or_default().to_owned(),
        pause,
        _place: place,
    };
    // Poll once before streaming, so that an unauthorized caller gets an HTTP error.
    watch.current_result().await?;
    let events = stream::unfold(Some(watch), async |watch| {
        let (event, watch) = watch?.next().await;
        Some((Ok::<Event, Infallible>(event), watch))
    });
    Ok(Sse::new(events)
        .keep_alive(KeepAlive::default())
        .into_response())
}
