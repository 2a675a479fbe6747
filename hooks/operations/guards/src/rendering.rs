//! The part of the hook's input that the guards use most. The model defines it.

pub use midships_model::input::{Connection, Rendering};
