//! Caches the latest result of polling a release, so that all event streams of callers with the
//! same RBAC permissions share one poll.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use tokio::time::Instant;

/// The part of a release that a stream watches.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(crate) enum WatchSubject {
    /// The release's details, including the journal.
    Release,
    /// The Kubernetes Events of the release's objects.
    Events,
}

/// The key of a shared poll. It includes the caller's RBAC permissions in the namespace, which determine the result.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub(crate) struct ReleasePollKey {
    pub namespace: String,
    pub release: String,
    pub subject: WatchSubject,
    pub rights: String,
}

/// The result of one poll, serialized for a server-sent event.
#[derive(Clone, Debug)]
pub(crate) struct ReleasePollResult {
    pub event: &'static str,
    pub text: Arc<str>,
    /// A hash of `text`.
    pub id: String,
    pub at: Instant,
}

/// The latest result of a shared poll. The polling caller holds the lock, so that the others wait for its result.
pub(crate) type LatestPoll = tokio::sync::Mutex<Option<ReleasePollResult>>;

/// The shared poll results. Each is kept as long as a caller watches it.
#[derive(Debug, Default)]
pub struct PollCache(Mutex<HashMap<ReleasePollKey, Weak<LatestPoll>>>);

impl PollCache {
    /// Returns the shared result for this key, and creates an empty one if no caller is watching yet.
    pub(crate) fn of(&self, sight: ReleasePollKey) -> Arc<LatestPoll> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(latest) = all.get(&sight).and_then(Weak::upgrade) {
            return latest;
        }
        all.retain(|_, latest| latest.strong_count() > 0);
        let latest = Arc::default();
        all.insert(sight, Arc::downgrade(&latest));
        latest
    }
}

impl ReleasePollResult {
    pub(crate) fn new(event: &'static str, content: &impl serde::Serialize) -> Self {
        let text = serde_json::to_string(content).unwrap_or_default();
        let mut hasher = DefaultHasher::new();
        text.hash(&mut hasher);
        Self {
            event,
            id: format!("{:016x}", hasher.finish()),
            text: text.into(),
            at: Instant::now(),
        }
    }
}
