//! Writes log lines, with the time in UTC, and plain output.

use std::io::Write;

use jiff::Timestamp;
use midships_engine::step::{Moment, Problem};
use midships_model::job_result::{self, JobResult};

use super::clock::Clock;

/// Writes a log line with the given time to standard output.
pub(crate) fn line(moment: Moment, text: &str) {
    say(&format!("{} {text}", time(moment)));
}

/// Writes a line to the log with the current time.
pub(crate) fn note(text: &str) {
    line(Clock::start().now(), text);
}

/// Writes a line to standard output.
pub(crate) fn say(text: &str) {
    // Ignore a closed pipe, which must not stop an operation.
    let _ = writeln!(std::io::stdout(), "{text}");
}

/// Whether a program reads this log, and has asked for results.
pub(crate) fn has_reader() -> bool {
    std::env::var_os(job_result::VARIABLE).is_some()
}

/// Reports a result to the program that reads this log, if there is one.
pub(crate) fn result(result: &JobResult) {
    if has_reader() {
        say(&serde_json::json!(result).to_string());
    }
}

/// Writes a line to standard error.
pub(crate) fn complain(text: &str) {
    // Ignore a closed pipe, which must not stop an operation.
    let _ = writeln!(std::io::stderr(), "{text}");
}

/// Shows a progress line on standard error. The next call replaces it, and an empty text clears it.
pub(crate) fn progress(text: &str) {
    // Ignore a closed pipe, which must not stop an operation.
    let _ = write!(std::io::stderr(), "\r{text}\x1b[K");
}

/// Formats a time in RFC 3339, such as `2026-01-31T12:00:00Z`.
pub(crate) fn time(moment: Moment) -> String {
    let seconds = i64::try_from(moment / 1_000).unwrap_or(i64::MAX);
    Timestamp::from_second(seconds)
        .unwrap_or(Timestamp::MAX)
        .to_string()
}

/// Formats a problem and its remedy on one line.
pub(crate) fn format_problem(problem: &Problem) -> String {
    format!("{}: {}; {}", problem.object, problem.why, problem.remedy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_in_utc_to_the_second() {
        assert_eq!(time(0), "1970-01-01T00:00:00Z");
        assert_eq!(time(1_769_860_800_999), "2026-01-31T12:00:00Z");
        assert!(time(Moment::MAX).starts_with("9999-12-30"));
    }
}
