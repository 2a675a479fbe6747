//! The fixed timestamp in reproducible archives, images and manifests.

use std::fmt;
use std::time::Duration;

use snafu::{OptionExt, ResultExt, Snafu};

/// An invalid `SOURCE_DATE_EPOCH`.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The text is not a whole number of seconds.
    #[snafu(display(
        "SOURCE_DATE_EPOCH: `{text}` is not a whole number of seconds since 1970-01-01T00:00:00Z; use a value from 0 to {MAXIMUM_SECONDS}, such as the output of `git log -1 --format=%ct`"
    ))]
    NotANumber {
        /// The rejected text.
        text: String,
        /// The integer parser's error.
        source: std::num::ParseIntError,
    },
    /// The number does not fit into a tar header.
    #[snafu(display(
        "SOURCE_DATE_EPOCH: {seconds} is outside of the allowed range 0 to {MAXIMUM_SECONDS}"
    ))]
    OutOfRange {
        /// The rejected number.
        seconds: u64,
    },
}

/// The largest modification time in a POSIX tar header, whose field has 11 octal digits.
const MAXIMUM_SECONDS: u64 = 0o777_7777_7777;

/// A Unix time in whole seconds, as in the environment variable `SOURCE_DATE_EPOCH`
/// (reproducible-builds.org).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timestamp(u64);

impl Timestamp {
    /// 2026-01-01T00:00:00Z, for callers that have no timestamp of their own.
    pub const DEFAULT: Self = Self(1_767_225_600);

    /// Reads the value of `SOURCE_DATE_EPOCH`.
    ///
    /// # Errors
    /// When the text is not a whole number or does not fit into a tar header.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let seconds = text
            .trim()
            .parse::<u64>()
            .context(NotANumberSnafu { text })?;
        (seconds <= MAXIMUM_SECONDS)
            .then_some(Self(seconds))
            .context(OutOfRangeSnafu { seconds })
    }

    /// Seconds since 1970-01-01T00:00:00Z.
    #[must_use]
    pub(crate) fn seconds(self) -> u64 {
        self.0
    }

    /// Formats the time as RFC 3339 in UTC, as `org.opencontainers.image.created` requires.
    #[must_use]
    pub(crate) fn rfc3339(self) -> String {
        // The addition cannot overflow: `MAXIMUM_SECONDS` is in the year 2242.
        (jiff::Timestamp::UNIX_EPOCH + Duration::from_secs(self.0)).to_string()
    }
}

impl fmt::Display for Timestamp {
    /// Formats the timestamp as Unix seconds, which [`Timestamp::parse`] can read back.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_rfc3339_across_leap_days_and_the_turn_of_a_year() {
        for (seconds, text) in [
            (0, "1970-01-01T00:00:00Z"),
            (951_782_399, "2000-02-28T23:59:59Z"),
            (951_782_400, "2000-02-29T00:00:00Z"),
            (1_709_210_096, "2024-02-29T12:34:56Z"),
            (1_767_225_599, "2025-12-31T23:59:59Z"),
            (Timestamp::DEFAULT.seconds(), "2026-01-01T00:00:00Z"),
            (4_107_542_400, "2100-03-01T00:00:00Z"),
            (MAXIMUM_SECONDS, "2242-03-16T12:56:31Z"),
        ] {
            assert_eq!(Timestamp(seconds).rfc3339(), text);
        }
    }

    #[test]
    fn refuses_what_is_not_a_second_and_names_the_variable() {
        for text in ["", "yesterday", "-1", "1.5", "8589934592"] {
            let message = Timestamp::parse(text).unwrap_err().to_string();
            assert!(message.starts_with("SOURCE_DATE_EPOCH: "), "{message}");
            assert!(message.contains("8589934591"), "{message}");
        }
        assert_eq!(
            Timestamp::parse("8589934591\n").unwrap().seconds(),
            MAXIMUM_SECONDS
        );
    }
}
