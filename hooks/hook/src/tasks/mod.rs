//! What the backup commands and the families share: the release that a task works on, its storage and its servers.

pub(crate) mod job;
pub(crate) mod storage;
pub(crate) mod subject;
