//! Records the parts of a response that could not be read.

use schemars::JsonSchema;
use serde::Serialize;

use crate::api::Result;

/// A resource that could not be read, because of missing permissions or an API error.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
pub struct Unknown {
    /// The resource.
    pub part: String,
    /// The error message.
    pub why: String,
}

/// What was asked for, or a note about why it is not known.
pub(crate) fn known<T>(part: &str, answer: Result<T>, unknown: &mut Vec<Unknown>) -> Option<T> {
    match answer {
        Ok(answer) => Some(answer),
        Err(problem) => {
            unknown.push(Unknown {
                part: part.to_owned(),
                why: problem.detail,
            });
            None
        }
    }
}
