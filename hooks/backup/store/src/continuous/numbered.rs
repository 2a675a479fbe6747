//! A series of numbered files. It is split into directories, so that no listing has more than one page.

use crate::Result;
use crate::store::Store;

pub(super) const PER_DIRECTORY: u64 = 1_000;

pub(super) fn directory(index: u64) -> String {
    format!("log-{index}")
}

pub(super) fn file(number: u64) -> String {
    format!("{}/{number}", directory(number / PER_DIRECTORY))
}

/// The indexes of the directories, in ascending order.
pub(super) fn directories(series: &Store) -> Result<Vec<u64>> {
    if series.is_absent() {
        return Ok(Vec::new());
    }
    let index = |name: &String| name.strip_prefix("log-")?.parse().ok();
    let mut indexes: Vec<_> = series.directories()?.iter().filter_map(index).collect();
    indexes.sort_unstable();
    Ok(indexes)
}

/// The highest number that is stored.
pub(super) fn newest(series: &Store) -> Result<Option<u64>> {
    // Fall back to earlier directories, because on a volume, an interrupted upload can leave a
    // directory without a numbered file.
    for index in directories(series)?.into_iter().rev() {
        let entries = series.child(&directory(index)).entries()?;
        let newest = entries.iter().filter_map(|it| it.name.parse().ok()).max();
        if newest.is_some() {
            return Ok(newest);
        }
    }
    Ok(None)
}
