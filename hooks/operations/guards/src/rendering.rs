//! Re-exports the types of `rendering.json` from the model, because the guards use this part of the
//! hook's input most.

pub use midships_model::input::{ConnectionSecretContent, RenderTimeInput};
