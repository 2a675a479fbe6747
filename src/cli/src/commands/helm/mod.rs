//! The code that `install` and `upgrade` share: running Helm and kubectl, and reading what Helm knows about a release.

pub(crate) mod history;
pub(crate) mod interrupt;
pub(crate) mod progress;
pub(crate) mod revision;
pub(crate) mod secrets;
pub(crate) mod tools;
