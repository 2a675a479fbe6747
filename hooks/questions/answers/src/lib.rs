//! The types and formatting that the query results of all products share.
//!
//! Every result implements [`QueryResult`], which renders it as text and lists its [`Problem`]s. Start reading there. [`table()`] lays out
//! the text, [`moment`] formats times, and [`printable()`] escapes application data for a terminal.

mod kind;
mod printable;
mod table;
#[cfg(test)]
mod table_tests;
pub mod terminal;
mod time;

use std::fmt;

use serde::Serialize;

pub use kind::ProblemKind;
pub use printable::printable;
pub use table::table_with_optional;
pub use table::{Column, NOTHING, or_nothing, table, with_problems};
pub use time::moment;

/// A query result that can be printed as text, and that lists its problems.
pub trait QueryResult {
    /// Renders the result as human-readable text.
    fn text(&self) -> String;

    /// The failed requests and unhealthy states that the query found.
    fn problems(&self) -> &[Problem];
}

/// A failed request or an unhealthy state. It displays as the object followed by the reason.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd, Serialize)]
pub struct Problem {
    /// The affected object, such as a server's address, a topic or a queue.
    pub object: String,
    /// The failure, worded to follow the object's name, such as `is down`.
    pub why: String,
    /// Its category, if `doctor` distinguishes one.
    #[serde(skip)]
    pub kind: Option<ProblemKind>,
}

impl Problem {
    /// Creates a problem from the affected object and the reason.
    pub fn new(object: impl Into<String>, why: impl Into<String>) -> Self {
        Self {
            object: object.into(),
            why: why.into(),
            kind: None,
        }
    }

    /// Sets the category.
    #[must_use]
    pub fn of_kind(self, kind: impl Into<Option<ProblemKind>>) -> Self {
        Self {
            kind: kind.into(),
            ..self
        }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.object, self.why)
    }
}
