//! Deletes old backups after a successful one.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use midships_engine::task::TaskHandle;

use crate::Result;
use crate::catalog::BackupCatalog;
use crate::manifest::{BEFORE_RESTORE, DURING_RESTORE, FILE, Manifest, time_of};
use crate::store::Store;

/// A directory without a manifest is deleted after twice the longest Job timeout, when no Job can
/// still be writing it.
const ABANDONED_AFTER: SignedDuration = SignedDuration::from_hours(48);

/// Which backups are kept.
#[derive(Clone, Debug)]
pub struct Retention {
    /// The number of most recent backups to keep.
    pub keep_last: u32,
    /// Backups that are younger than this number of days are also kept.
    pub keep_days: u32,
    /// The IDs of backups that unfinished restores need, which are always kept.
    pub pinned: Vec<String>,
}

impl Retention {
    /// Applies the policy after `newest` was written.
    ///
    /// It never deletes `newest`, the newest backup that has any content, the newest that is at least half as large as the largest,
    /// the backups of another installation, or a backup that it cannot read. Unusable backups, including those whose content
    /// could not be counted, never displace a usable one.
    ///
    /// # Errors
    /// When the store fails, or `newest` cannot be read back.
    pub fn apply(&self, control: &TaskHandle, store: &Store, newest: &Manifest) -> Result<()> {
        let catalog = BackupCatalog::read(store)?;
        catalog.find(&newest.id)?;
        let age = |id: &str| Some(time_of(&newest.id)?.duration_since(time_of(id)?));
        let window = SignedDuration::from_hours(24 * i64::from(self.keep_days));
        let own: Vec<_> = catalog
            .backups()
            .flatten()
            .filter(|it| it.installation == newest.installation && it.id <= newest.id)
            .collect();
        // A release that lost its data keeps taking backups, and they are rarely completely empty.
        // Also keep the newest one that is at least half as large as the largest.
        let items = |it: &Manifest| it.items().filter(|_| it.trigger != BEFORE_RESTORE);
        let largest = own.iter().filter_map(items).max().unwrap_or(0);
        let last_good = [1, largest.div_ceil(2)]
            .map(|least| own.iter().position(|it| items(it) >= Some(least)));
        // Count each trigger separately, so that a series of failing upgrades or restores does not
        // push out the scheduled backups.
        let mut counts: BTreeMap<&str, (u32, u32)> = BTreeMap::new();
        for (index, backup) in own.iter().enumerate() {
            let series = match backup.trigger.as_str() {
                trigger @ ("upgrade" | BEFORE_RESTORE | DURING_RESTORE) => trigger,
                _ => "regular",
            };
            let (readable, all) = counts.entry(series).or_default();
            *all += 1;
            let rank = if backup.items().is_some() {
                *readable += 1;
                *readable
            } else {
                *all
            };
            let is_recent = rank <= self.keep_last.max(1) || age(&backup.id) < Some(window);
            if is_recent || last_good.contains(&Some(index)) || self.pinned.contains(&backup.id) {
                continue;
            }
            control.permit()?;
            // The manifest goes first, so that a half-deleted backup is not listed.
            let directory = store.child(&backup.id);
            directory.delete(FILE)?;
            directory.delete_all()?;
            control.log(&format!("retention: deleted backup {}", backup.id));
        }
        for name in store.directories()? {
            if age(&name) > Some(ABANDONED_AFTER) && catalog.ids().all(|id| id != name) {
                control.permit()?;
                store.child(&name).delete_all()?;
            }
        }
        Ok(())
    }
}
