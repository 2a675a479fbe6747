//! The presence record, in which the standby of a Redis Cluster reports its state to the other
//! site. It is either one file that is rewritten, or a write-once series of files.

use std::time::Duration;

use midships_model::redis::other_site::SiteStatus;

use super::{RecordingDirectory, numbered, read_json};
use crate::Result;
use crate::codec::damaged;

const FILE: &str = "presence.json";
const SERIES: &str = "presence";

fn encoded(presence: &SiteStatus) -> Result<Vec<u8>> {
    serde_json::to_vec(presence).map_err(|error| damaged(FILE, error))
}

impl RecordingDirectory {
    /// The newest presence record that the release stored as the standby of a Redis Cluster.
    ///
    /// # Errors
    /// When the store fails, or the file is damaged.
    pub fn presence(&self) -> Result<Option<SiteStatus>> {
        if self.0.is_absent() {
            return Ok(None);
        }
        let series = self.0.child(SERIES);
        let newest = numbered::newest(&series)?;
        let appended = newest.map_or(Ok(None), |it| read_json(&series, &numbered::file(it)))?;
        let found = [read_json::<SiteStatus>(&self.0, FILE)?, appended];
        Ok(found.into_iter().flatten().max_by_key(|it| it.updated))
    }

    /// Overwrites the presence record, in which a standby reports its state to the other site.
    ///
    /// # Errors
    /// When the store fails.
    pub fn write_presence(&self, presence: &SiteStatus) -> Result<()> {
        self.0.put(FILE, encoded(presence)?)
    }

    /// Stores the presence record as a new file, and deletes one superseded record that is older
    /// than `retention`.
    ///
    /// # Errors
    /// When the store fails.
    pub fn append_presence(&self, presence: &SiteStatus, retention: Duration) -> Result<()> {
        let series = self.0.child(SERIES);
        let number = numbered::newest(&series)?.map_or(0, |newest| newest + 1);
        series.put(&numbered::file(number), encoded(presence)?)?;
        // Ignore errors from here on: an object lock may forbid these changes, and that must not
        // fail a promotion. Version 0.5.0 reads only `presence.json`, not the numbered files, and
        // would miss a promotion. So make that file report that this site is promoted.
        if let Ok(Some(single)) = read_json::<SiteStatus>(&self.0, FILE)
            && single.updated > 0
        {
            let unknown = SiteStatus {
                is_promoted: true,
                ..SiteStatus::default()
            };
            let _ = self.write_presence(&unknown);
        }
        let kept = retention.as_micros() / u128::from(SiteStatus::INTERVAL.unsigned_abs());
        let kept = u64::try_from(kept).unwrap_or(u64::MAX).max(1);
        if let Some(expired) = number.checked_sub(kept) {
            let _ = series.delete(&numbered::file(expired));
        }
        Ok(())
    }
}
