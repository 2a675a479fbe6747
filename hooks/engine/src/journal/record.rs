//! The journal's record of a [task](crate::task): one JSON object under the key `task.NAME`.
//!
//! Records are not included in the journal's checksum, and open no plan. Older hooks preserve them,
//! and a killed task never blocks an upgrade.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::text::{shortened, text_of};
use crate::step::Moment;
use crate::world::StoredJournal;

const PREFIX: &str = "task.";

/// The latest state of a task.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct TaskRecord {
    /// The task's progress or result, for display.
    pub status: String,
    /// When the record was last written to the journal.
    pub moment: Moment,
    /// The state that the task saved for its next run.
    pub checkpoint: serde_json::Value,
}

impl TaskRecord {
    /// All records, by task name.
    pub fn all(stored: &StoredJournal) -> impl Iterator<Item = (&str, Self)> {
        let entries = stored.data.iter();
        entries.filter_map(|(key, text)| {
            Some((key.strip_prefix(PREFIX)?, serde_json::from_str(text).ok()?))
        })
    }

    /// The checkpoint of the named task.
    #[must_use]
    pub fn checkpoint<T: DeserializeOwned>(stored: &StoredJournal, task: &str) -> Option<T> {
        let (_, record) = Self::all(stored).find(|(name, _)| *name == task)?;
        serde_json::from_value(record.checkpoint).ok()
    }

    /// Replaces the record of the named task.
    pub(crate) fn write(mut self, stored: &mut StoredJournal, task: &str) {
        self.status = shortened(&self.status);
        stored
            .data
            .insert(format!("{PREFIX}{task}"), text_of(&self));
    }
}
