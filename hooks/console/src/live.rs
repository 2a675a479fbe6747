//! A release or its Events as they change, as server-sent events: all who see the same of it share one look.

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

use crate::caller::Caller;
use crate::event_list::listed;
pub use crate::looks::Looks;
use crate::looks::{Latest, Look, Sight, Subject};
use crate::problem::Result;
use crate::releases::Which;
use crate::request::At;
use crate::state::{Shared, Watcher};

/// How often it is looked whether something has changed.
const PAUSE: Duration = Duration::from_secs(2);
/// How long a caller's rights are believed: one that is taken away ends the stream that late at most.
pub(crate) const ADMISSION: Duration = Duration::from_mins(1);

/// Whether a caller asks for server-sent events, as the `EventSource` of a browser does.
pub(crate) fn is_wanted(headers: &HeaderMap) -> bool {
    let accepted = headers
        .get(header::ACCEPT)
        .and_then(|types| types.to_str().ok());
    accepted.is_some_and(|types| types.starts_with("text/event-stream"))
}

/// The id of the last event that a caller has seen.
pub(crate) fn last_seen(headers: &HeaderMap) -> Option<&str> {
    headers.get("last-event-id")?.to_str().ok()
}

/// One who watches a release.
struct Watch {
    shared: Shared,
    caller: Caller,
    which: Which,
    subject: Subject,
    latest: Arc<Latest>,
    /// When the caller's rights were asked for.
    admitted: Instant,
    /// The id of what was sent last.
    seen: String,
    pause: Interval,
    _place: Watcher,
}

/// Asks the API server what the caller may do, and finds the look that is shared by all who may do the same.
async fn admit(
    shared: &Shared,
    caller: &Caller,
    which: &Which,
    subject: Subject,
) -> Result<Arc<Latest>> {
    let sight = Sight {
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

impl Watch {
    /// What is there now; a problem where it is the caller's own, which ends the stream.
    async fn now(&mut self) -> Result<Look> {
        if self.admitted.elapsed() >= ADMISSION {
            self.latest = admit(&self.shared, &self.caller, &self.which, self.subject).await?;
            self.admitted = Instant::now();
        }
        let mut latest = self.latest.lock().await;
        if let Some(look) = latest.as_ref().filter(|look| look.at.elapsed() < PAUSE / 2) {
            return Ok(look.clone());
        }
        let look = match self.look().await {
            Ok(look) => look,
            // A token that is refused stays refused, and says nothing about others'; anything else may pass, and meets all alike.
            Err(problem) if matches!(problem.status, 401 | 403 | 404) => return Err(problem),
            Err(problem) => Look::new("problem", &problem),
        };
        *latest = Some(look.clone());
        Ok(look)
    }

    async fn look(&self) -> Result<Look> {
        Ok(match self.subject {
            Subject::Release => {
                let api = self.shared.cluster().asked_by(&self.caller);
                Look::new("release", &details(&api, &self.which.place()).await?)
            }
            Subject::Events => Look::new(
                "events",
                &listed(&self.shared, &self.caller, &self.which).await?,
            ),
        })
    }

    /// The next event, and who waits for the one after it.
    async fn next(mut self) -> (Event, Option<Self>) {
        loop {
            self.pause.tick().await;
            let (look, goes_on) = match self.now().await {
                Ok(look) => (look, true),
                Err(problem) => (Look::new("problem", &problem), false),
            };
            if look.id != self.seen || !goes_on {
                let event = Event::default().event(look.event).id(&look.id);
                self.seen = look.id;
                return (event.data(&*look.text), goes_on.then_some(self));
            }
        }
    }
}

/// Sends what `release` answers, as the event `release`, whenever it is something else; or a problem as the event `problem`. The id of an
/// event stands for its content: a caller that comes back with it as `Last-Event-ID` is told only of what is new. What operations did in
/// between is in the journal, which each event has whole.
///
/// # Errors
/// When there is no such release that the caller may see.
pub async fn watch(
    State(shared): State<Shared>,
    caller: Caller,
    At(which): At<Which>,
    headers: HeaderMap,
) -> Result<Response> {
    watched(shared, caller, which, Subject::Release, &headers).await
}

/// Sends something of a release whenever it is something else.
pub(crate) async fn watched(
    shared: Shared,
    caller: Caller,
    which: Which,
    subject: Subject,
    headers: &HeaderMap,
) -> Result<Response> {
    let place = shared.watcher()?;
    let latest = admit(&shared, &caller, &which, subject).await?;
    let mut pause = interval(PAUSE);
    pause.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut watch = Watch {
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
    // Who may not see it is refused before anything is streamed.
    watch.now().await?;
    let events = stream::unfold(Some(watch), async |watch| {
        let (event, watch) = watch?.next().await;
        Some((Ok::<Event, Infallible>(event), watch))
    });
    Ok(Sse::new(events)
        .keep_alive(KeepAlive::default())
        .into_response())
}
