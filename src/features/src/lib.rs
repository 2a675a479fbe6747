//! Unifies dependency features across the workspace, so that each dependency is compiled once.
//!
//! This crate has no code. Start reading at its `Cargo.toml`, and see `ci/unify-features`.
