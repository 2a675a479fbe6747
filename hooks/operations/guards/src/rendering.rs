//! Re-exports the types of `rendering.json` from the model, because the guards use this part of the
//! hook's input most.

/// The former name of [`ConnectionSecretContent`].
pub use midships_model::input::ConnectionSecretContent as Connection;
pub use midships_model::input::{ConnectionSecretContent, Rendering};
