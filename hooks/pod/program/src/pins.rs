//! Keeps a changed default from altering a volume, where hooks are skipped or an install finds kept volumes.

use midships_pod_decisions::defaults::{FILE, Pins, REFUSED};

use crate::environment::declared_file;
use crate::files;

pub(crate) fn read() -> Pins {
    Pins {
        wanted: files::read(&declared_file("pins")),
        defaulted: files::read(&declared_file("defaulted")),
        is_compared: files::size(&declared_file("compared")) > 0,
        record: files::read(FILE),
    }
}

/// Why a volume with data must not start, if it must not.
pub(crate) fn fault() -> Option<String> {
    let pins = read();
    let had = Some(pins.contradictions())
        .filter(|had| !had.is_empty())?
        .join(" ");
    if !pins.has(REFUSED) {
        drop(files::write(FILE, &format!("{}{REFUSED}\n", pins.record)));
    }
    Some(format!(
        "[default-changed] not starting: a default of this chart differs from what this volume has run with. The data is unchanged. To keep \
         it, set {had} with helm upgrade or in Git. To adopt a default, state its value instead."
    ))
}

/// Some fields change without a restart, so the record follows them. A full volume must not keep the server from starting.
pub(crate) fn record(has_data: bool) {
    let pins = read();
    // After a rollback to chart 0.7, the ConfigMap has no pins.
    if !pins.wanted.is_empty() && (!has_data || pins.contradictions().is_empty()) {
        drop(files::update(FILE, &pins.next_record()));
    }
}
