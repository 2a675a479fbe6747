//! The rule for discarding a copy of replicated data: another server must provably hold all of it.
//!
//! A rebuild, the restore of a master, a scale-in and a full resync all decide with [`check`]. The
//! code for each product supplies the log ranges and compares their contents.

/// The part of a replication log that a server holds.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct LogRange {
    /// The first offset, or 0 if nothing that is still retained precedes it.
    pub start: u64,
    /// The offset after the last byte, or 0 if the server has no data.
    pub end: u64,
}

impl LogRange {
    /// The log from `start` to `end`.
    #[must_use]
    pub fn new(start: u64, end: u64) -> Self {
        Self { start, end }
    }

    /// Whether this range starts before `other`, and no gap separates the two.
    #[must_use]
    pub fn leads_up_to(self, other: Self) -> bool {
        self.start < other.start && other.start <= self.end
    }
}

/// Whether two logs have the same content at the offsets that both hold. Equal offsets do not show that.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum LogComparison {
    /// The content is equal, according to replication IDs, the controllers or a comparison.
    Shared,
    /// The content differs.
    Diverged,
    /// It is not known whether the contents are equal.
    #[default]
    Unknown,
}

/// Why discarding a copy could lose data.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum DataLossRisk {
    /// The copy has this many bytes after the end of the other log.
    Ahead(u64),
    /// The logs differ at the same offsets.
    Diverged,
    /// The copy has data from before the start of the other log.
    Older,
    /// The logs could not be shown to have the same content.
    Unproven,
}

impl DataLossRisk {
    /// Describes the risk to a copy whose data should also be on the pod `holder`.
    #[must_use]
    pub fn against(self, holder: &str) -> String {
        match self {
            Self::Ahead(bytes) => {
                format!(
                    "it has messages or writes that pod {holder} lacks: it is {bytes} bytes ahead"
                )
            }
            Self::Diverged => {
                format!(
                    "its data has diverged from that of pod {holder}, so it holds writes that only it has"
                )
            }
            Self::Older => format!("it has older data that pod {holder} never received"),
            Self::Unproven => format!("nothing proves that pod {holder} has the same data"),
        }
    }
}

/// Checks that `holder` has everything in `copy`. Observe `copy` first, so that writes in between cannot make it appear ahead.
///
/// # Errors
/// Returns the [`DataLossRisk`] of discarding `copy`.
pub fn check(copy: LogRange, holder: LogRange, lineage: LogComparison) -> Result<(), DataLossRisk> {
    match lineage {
        _ if copy.end <= copy.start => Ok(()),
        LogComparison::Diverged => Err(DataLossRisk::Diverged),
        _ if copy.end > holder.end => Err(DataLossRisk::Ahead(copy.end - holder.end)),
        LogComparison::Unknown => Err(DataLossRisk::Unproven),
        LogComparison::Shared if copy.start < holder.start => Err(DataLossRisk::Older),
        LogComparison::Shared => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_may_go_exactly_when_each_of_its_offsets_is_known_to_be_on_the_holder() {
        let extents =
            || (0..4).flat_map(|start| (start..4).map(move |end| LogRange::new(start, end)));
        for (copy, holder) in extents().flat_map(|copy| extents().map(move |holder| (copy, holder)))
        {
            for lineage in [
                LogComparison::Shared,
                LogComparison::Diverged,
                LogComparison::Unknown,
            ] {
                let is_held = |offset| {
                    lineage == LogComparison::Shared && (holder.start..holder.end).contains(&offset)
                };
                assert_eq!(
                    check(copy, holder, lineage).is_ok(),
                    (copy.start..copy.end).all(is_held),
                    "{copy:?} {holder:?} {lineage:?}"
                );
            }
        }
    }
}
