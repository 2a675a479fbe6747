//! The code that `install` and `upgrade` share: running Helm and kubectl, and reading what Helm knows about a release.

pub mod history;
pub mod interrupt;
pub mod progress;
pub mod revision;
pub mod secrets;
pub mod tools;
