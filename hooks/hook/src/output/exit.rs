//! Exit codes. A Job retries only a crash, so they are part of the chart's contract.

use std::process::ExitCode;

use midships_engine::report::Outcome;

/// The result of the program, which determines its exit code.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Exit {
    /// The desired state is reached, or a query has succeeded.
    Done,
    /// A check has failed, or a query has returned only partial results.
    Failed,
    /// The operation was refused, and nothing was changed.
    Refused,
    /// The operation cannot continue without manual intervention.
    Stuck,
    /// The operation failed and was rolled back.
    Unwound,
    /// Another run took over.
    Superseded,
    /// The command line or the file that it names cannot be used (`EX_USAGE` of sysexits).
    Usage,
    /// A bug in this program (`EX_SOFTWARE` of sysexits).
    Bug,
    /// An interruption or a temporary failure. A retry is safe (`EX_TEMPFAIL` of sysexits).
    Crash,
}

impl Exit {
    /// The numeric exit code.
    pub(crate) fn code(self) -> i32 {
        i32::from(self.byte())
    }

    fn byte(self) -> u8 {
        match self {
            Self::Done => 0,
            Self::Failed => 1,
            Self::Refused => 10,
            Self::Stuck => 11,
            Self::Unwound => 12,
            Self::Superseded => 13,
            Self::Usage => 64,
            Self::Bug => 70,
            Self::Crash => 75,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit.byte())
    }
}

impl From<&Outcome> for Exit {
    fn from(outcome: &Outcome) -> Self {
        match outcome {
            Outcome::Done { .. } => Self::Done,
            Outcome::Refused(_) => Self::Refused,
            Outcome::Stuck(_) => Self::Stuck,
            Outcome::Unwound(_) => Self::Unwound,
            Outcome::Superseded => Self::Superseded,
        }
    }
}
