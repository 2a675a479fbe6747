//! Fills a broker's store from files, for the restore of a master, the seed of a replica and the restore of messages.
//!
//! Parts are staged beside the store, so a copy resumes after an interruption and no broker reads a partial one.

pub(crate) mod files;
pub(crate) mod queues;
pub(crate) mod volume;
