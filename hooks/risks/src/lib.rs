//! Why a running server could not start again with its data. Jobs, actions and `doctor` share these checks.

pub mod deleted_files;
pub mod stop_risk;
