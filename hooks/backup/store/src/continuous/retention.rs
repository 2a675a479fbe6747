//! Deletes the chains, bases and segments that are older than the retention period.

use super::losses::last_good;
use super::numbered::{self, PER_DIRECTORY};
use super::{HEAD, LogChain, RecordingDirectory};
use crate::Result;
use crate::manifest::FILE;

impl RecordingDirectory {
    /// Deletes the data that is not needed to restore any time after `cutoff`, once the recording
    /// `current` has a restorable period.
    ///
    /// It never deletes the chains of other installations, and deletes nothing while any chain or
    /// base is unreadable.
    ///
    /// # Errors
    /// When the store fails, or a chain or a base is unreadable.
    pub fn trim(&self, current: &str, cutoff: i64) -> Result<()> {
        let mut timeline = self.timeline()?;
        if let Some(problem) = timeline.problems.pop() {
            return Err(problem);
        }
        let Some((current, _)) = timeline.windows().find(|(chain, _)| chain.id == current) else {
            return Ok(());
        };
        let is_own = |chain: &&LogChain| {
            chain.head.installation == current.head.installation && chain.id <= current.id
        };
        let windows = timeline.windows().map(|(chain, _)| chain);
        let windows: Vec<_> = windows.filter(is_own).collect();
        // If the servers come back empty after a long outage, keep the last recording that had
        // their data, however old it is.
        let last_good = last_good(&windows);
        let mut outcome = Ok(());
        // Continue after a failure, so that a recording under an object lock does not keep the
        // others from being trimmed.
        for chain in timeline.chains.iter().filter(is_own) {
            let is_needed = chain.id == current.id
                || last_good.iter().any(|good| good.id == chain.id)
                || chain.window().is_some_and(|(_, to)| to >= cutoff);
            let trimmed = if is_needed {
                chain.trim(cutoff)
            } else {
                chain.delete()
            };
            outcome = outcome.and(trimmed);
        }
        outcome
    }
}

impl LogChain {
    /// Deletes the bases whose earliest restorable time is after `time`.
    ///
    /// # Errors
    /// When the store fails.
    pub(crate) fn delete_bases_after(&self, time: i64) -> Result<()> {
        self.delete_bases(|id| {
            self.bases
                .iter()
                .any(|base| base.manifest.id == id && base.ready > time)
        })
    }

    fn delete(&self) -> Result<()> {
        self.delete_bases(|_| true)?;
        self.delete_log(u64::MAX)?;
        self.store.delete(HEAD)?;
        self.store.delete_all()
    }

    fn trim(&self, cutoff: i64) -> Result<()> {
        let newest_before = self
            .bases
            .iter()
            .rfind(|base| base.ready <= cutoff.min(self.head.through));
        let Some(oldest_needed) = newest_before.or(self.bases.first()) else {
            return Ok(());
        };
        self.delete_bases(|id| *id < *oldest_needed.manifest.id)?;
        self.delete_log(oldest_needed.first_segment)
    }

    fn delete_bases(&self, is_obsolete: impl Fn(&str) -> bool) -> Result<()> {
        let store = self.base_store();
        if store.is_absent() {
            return Ok(());
        }
        for id in store.directories()?.iter().filter(|id| is_obsolete(id)) {
            // The manifest goes first, so that a half-deleted base is not listed.
            store.child(id).delete(FILE)?;
            store.child(id).delete_all()?;
        }
        Ok(())
    }

    /// Deletes the directories whose segments all precede `first_needed`.
    fn delete_log(&self, first_needed: u64) -> Result<()> {
        for index in numbered::directories(&self.store)? {
            if index < first_needed / PER_DIRECTORY {
                self.store.child(&numbered::directory(index)).delete_all()?;
            }
        }
        Ok(())
    }
}
