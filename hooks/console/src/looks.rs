//! The latest poll of a release, shared by all watchers with the same RBAC permissions.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use tokio::time::Instant;

/// What is watched of a release.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(crate) enum Subject {
    /// How it is, with the journal.
    Release,
    /// The Events of its objects.
    Events,
}

/// A release, and what a caller may do in its namespace. Whoever may do the same sees the same.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub(crate) struct Sight {
    pub namespace: String,
    pub release: String,
    pub subject: Subject,
    pub rights: String,
}

/// What was found at one look, as it is sent.
#[derive(Clone, Debug)]
pub(crate) struct Look {
    pub event: &'static str,
    pub text: Arc<str>,
    /// Stands for the content.
    pub id: String,
    pub at: Instant,
}

/// The last look of those who see the same. Who looks holds it, so that the others wait for what is found.
pub(crate) type Latest = tokio::sync::Mutex<Option<Look>>;

/// The looks that callers share, as long as one of them watches.
#[derive(Debug, Default)]
pub struct Looks(Mutex<HashMap<Sight, Weak<Latest>>>);

impl Looks {
    /// The look that is shared by all with this sight.
    pub(crate) fn of(&self, sight: Sight) -> Arc<Latest> {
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

impl Look {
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
