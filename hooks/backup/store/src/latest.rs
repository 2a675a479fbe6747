//! The rule for `latest`, which is the same for backups and for the windows of a recording.
//!
//! A release that has lost its data keeps being backed up and recorded. `latest` is therefore refused if the newest data is far
//! smaller than earlier data, or is known to be damaged. It never falls back to older data.

use std::fmt::{self, Display};

use midships_engine::step::Problem;

use crate::Result;
use crate::manifest::{BEFORE_RESTORE, DURING_RESTORE, Manifest, time_of};

/// Whether less than half of the earlier items are left.
pub(crate) fn has_collapsed(items: u64, earlier: u64) -> bool {
    earlier.div_ceil(2) > items
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum RestorePointKind {
    Backup,
    Window,
}

/// The data of a release at one time: a backup, or the end of a window.
#[derive(Clone, Debug)]
pub(crate) struct RestorePoint {
    pub kind: RestorePointKind,
    pub id: String,
    /// The time of the data, in Unix microseconds.
    pub time: i64,
    pub items: Option<u64>,
    /// Why the data is known to be damaged, if it is.
    pub flaw: Option<&'static str>,
    /// Whether it holds data that a restore was meant to replace. Such a state is not used for size
    /// comparisons.
    pub is_replaced: bool,
}

impl From<&Manifest> for RestorePoint {
    fn from(backup: &Manifest) -> Self {
        let flaw = match backup.trigger.as_str() {
            DURING_RESTORE => Some("was taken during an unfinished restore"),
            BEFORE_RESTORE => Some("holds the data that a restore replaced"),
            _ => None,
        };
        Self {
            kind: RestorePointKind::Backup,
            id: backup.id.clone(),
            time: time_of(&backup.id).map_or(0, jiff::Timestamp::as_microsecond),
            items: backup.items(),
            flaw,
            is_replaced: backup.trigger == BEFORE_RESTORE,
        }
    }
}

impl Display for RestorePointKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Backup => "backup",
            Self::Window => "window",
        })
    }
}

impl RestorePoint {
    fn flag(&self) -> String {
        match self.kind {
            RestorePointKind::Backup => format!("--backup {}", self.id),
            RestorePointKind::Window => format!("--to {}", self.id),
        }
    }

    /// Checks that this state, the newest of its kind, is worth restoring. The error suggests the
    /// first of `others` that is far larger.
    pub(crate) fn check_as_latest(
        &self,
        location: impl Display,
        mut others: impl Iterator<Item = Self>,
    ) -> Result<()> {
        let refuse = |why: &str, remedy: String| {
            let why = format!("the newest {}, {}, {why}", self.kind, self.id);
            Err(Problem::new(&location, why, remedy))
        };
        let is_far_larger = |other: &Self| {
            let is_earlier = other.kind == self.kind || other.time < self.time;
            let has_more = |items| {
                other
                    .items
                    .map_or(items == 0, |it| has_collapsed(items, it))
            };
            is_earlier && !other.is_replaced && self.items.is_some_and(has_more)
        };
        if let Some(flaw) = self.flaw {
            return refuse(
                flaw,
                "name a backup ID instead of latest, or a recorded time".to_owned(),
            );
        }
        let Some(older) = others.find(is_far_larger) else {
            return Ok(());
        };
        let name = format!("{} {}", older.kind, older.id);
        let contrast = match (self.items, older.items) {
            (Some(items @ 1..), Some(count)) => {
                format!("has only {items} of the {count} keys or definitions of {name}")
            }
            _ => format!("is empty, but {name} is not"),
        };
        let mut remedy = "name one of them instead of latest".to_owned();
        if [self.kind, older.kind].contains(&RestorePointKind::Window) {
            remedy = format!(
                "{remedy}: `backup restore` with {} or {}",
                older.flag(),
                self.flag()
            );
        }
        refuse(&contrast, remedy)
    }
}
