//! Fills a broker's store from files, for the restore of a master and the seed of a replica.
//!
//! Parts are staged beside the store, so a copy resumes after an interruption and no broker reads a partial one.

pub mod files;
pub mod queues;
