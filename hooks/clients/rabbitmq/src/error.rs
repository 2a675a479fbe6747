//! The error type of management API requests.

use serde_json::Value;
use snafu::Snafu;

/// A failed request. The message does not repeat the node's address.
#[derive(Clone, Debug, Eq, PartialEq, Snafu)]
pub enum Error {
    /// No response arrived. A write may still have taken effect.
    #[snafu(display("no response: {why}"))]
    Unreachable {
        /// The root cause.
        why: String,
    },
    /// The node responded with an error.
    #[snafu(display("HTTP {status}: {reason}"))]
    Rejected {
        /// The HTTP status code.
        status: u16,
        /// The node's explanation.
        reason: String,
    },
    /// An address or a document is malformed.
    #[snafu(display("{why}"))]
    Invalid {
        /// A description of what is malformed.
        why: String,
    },
}

impl Error {
    /// The HTTP status code, if the node responded with an error.
    #[must_use]
    pub fn status(&self) -> Option<u16> {
        match self {
            Self::Rejected { status, .. } => Some(*status),
            Self::Unreachable { .. } | Self::Invalid { .. } => None,
        }
    }

    pub(crate) fn rejected(status: reqwest::StatusCode, body: &str) -> Self {
        let details: Value = serde_json::from_str(body).unwrap_or_default();
        let reason = details["reason"].as_str().or(details["error"].as_str());
        let reason = reason.unwrap_or(body).trim();
        Self::Rejected {
            status: status.as_u16(),
            reason: if reason.is_empty() {
                status.canonical_reason().unwrap_or_default().to_owned()
            } else {
                reason
                    .split_whitespace()
                    .take(60)
                    .collect::<Vec<_>>()
                    .join(" ")
            },
        }
    }
}

impl From<reqwest::Error> for Error {
    fn from(error: reqwest::Error) -> Self {
        let mut root: &dyn std::error::Error = &error;
        while let Some(source) = root.source() {
            root = source;
        }
        Self::Unreachable {
            why: root.to_string(),
        }
    }
}

impl From<serde_json::Error> for Error {
    fn from(error: serde_json::Error) -> Self {
        Self::Invalid {
            why: format!("unexpected JSON: {error}"),
        }
    }
}
