//! Reads YAML into a tree that keeps the position of each node, and resolves and quotes scalars as Helm and Kubernetes do.

pub mod document;
pub mod scalar;

pub use granit_parser::{ScalarStyle, ScanError};
