//! Logs beyond a container's current one: those that Jobs saved and the servers' log files, and the redactor that they pass through.

pub mod files;
mod objects;
mod patterns;
mod redactor;
pub mod saved;
pub mod secrets;

pub use redactor::Redactor;
