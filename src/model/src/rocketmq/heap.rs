//! The default JVM heap size of brokers and proxies.

use crate::fields::Resources;

/// The heap size in MB: `set`, or two fifths of the memory limit if that is 0.
pub(super) fn two_fifths_unless_set(set: u32, resources: &Resources) -> Option<u64> {
    match set {
        0 => Some(resources.limits.memory.mebibytes()? * 2 / 5),
        set => Some(set.into()),
    }
}
