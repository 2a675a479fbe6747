//! Deletes what lies before the recovery window.

use super::segment::PER_DIRECTORY;
use super::{Archive, Chain, HEAD, Head};
use crate::Result;
use crate::latest::has_collapsed;
use crate::manifest::FILE;

impl Archive {
    /// Deletes what no time after `cutoff` needs, once the chain `current` has a window.
    ///
    /// It leaves the chains of other installations alone, and deletes nothing while anything is unreadable.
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
        // Servers that come back empty after a long outage must not displace the last chain with their data.
        let is_far_larger = |head: &Head| {
            head.installation == current.head.installation
                && has_collapsed(current.head.keys, head.keys)
        };
        let last_good = timeline
            .windows()
            .rfind(|(chain, _)| is_far_larger(&chain.head));
        for chain in &timeline.chains {
            if chain.head.installation != current.head.installation || chain.id > current.id {
                continue;
            }
            if chain.id == current.id
                || last_good.is_some_and(|(good, _)| good.id == chain.id)
                || chain.window().is_some_and(|(_, to)| to >= cutoff)
            {
                chain.trim(cutoff)?;
            } else {
                chain.delete_bases(|_| true)?;
                chain.delete_log(u64::MAX)?;
                chain.store.delete(HEAD)?;
                chain.store.delete_all()?;
            }
        }
        Ok(())
    }
}

impl Chain {
    /// Deletes the bases that are ready only after a time.
    ///
    /// # Errors
    /// When the store fails.
    pub fn delete_bases_after(&self, time: i64) -> Result<()> {
        self.delete_bases(|id| {
            self.bases
                .iter()
                .any(|base| base.manifest.id == id && base.ready > time)
        })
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
        for name in self.store.directories()? {
            let index = name
                .strip_prefix("log-")
                .and_then(|index| index.parse::<u64>().ok());
            if index.is_some_and(|index| index < first_needed / PER_DIRECTORY) {
                self.store.child(&name).delete_all()?;
            }
        }
        Ok(())
    }
}
