//! The Kubernetes Events of a release's objects, including those that the hook program emits.

use axum::Json;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};

use crate::caller::CallerToken;
pub(crate) use crate::event_list::ListedEvent;
use crate::event_list::list_events;
use crate::live;
use crate::looks::WatchSubject;
use crate::problem::Result;
use crate::releases::ReleasePath;
use crate::request::PathParameters;
use crate::state::SharedState;

/// Lists the Events of a release's objects, newest first.
///
/// If the caller accepts server-sent events, the list is sent as the event `events` whenever it changes.
///
/// # Errors
/// When the caller may not see the Events of the namespace.
pub(crate) async fn events(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    headers: HeaderMap,
) -> Result<Response> {
    if live::is_wanted(&headers) {
        return live::stream_changes(shared, caller, which, WatchSubject::Events, &headers).await;
    }
    Ok(Json(list_events(&shared, &caller, &which).await?).into_response())
}
