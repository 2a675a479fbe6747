//! Records the parts of a response that could not be read.

use schemars::JsonSchema;
use serde::Serialize;

use crate::api::Result;

/// A resource that could not be read, because of missing permissions or an API error.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Unknown")]
pub struct UnreadablePart {
    /// The resource.
    pub part: String,
    /// The error message.
    pub why: String,
}

/// Returns the successful result, or records in `unknown` why `part` could not be read.
pub(crate) fn value_or_record<T>(
    part: &str,
    answer: Result<T>,
    unknown: &mut Vec<UnreadablePart>,
) -> Option<T> {
    match answer {
        Ok(answer) => Some(answer),
        Err(problem) => {
            unknown.push(UnreadablePart {
                part: part.to_owned(),
                why: problem.detail,
            });
            None
        }
    }
}
