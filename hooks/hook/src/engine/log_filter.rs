//! Selects the reports that go into a Job's log.
//!
//! Helm 4 prints a failed hook's whole log as one escaped line, so the charts ask for a brief log:
//! no lines for operations with nothing to do, and growing intervals while a wait does not change.

use midships_engine::report::{Outcome, ProgressMessage};
use midships_engine::step::Moment;

/// Set to `brief` for the brief log.
const VARIABLE: &str = "MIDSHIPS_LOG";

const FIRST_INTERVAL: u64 = 10_000;
const LONGEST_INTERVAL: u64 = 120_000;

/// Whether the brief log was requested.
pub(crate) fn is_brief() -> bool {
    std::env::var(VARIABLE).is_ok_and(|value| value == "brief")
}

/// Describes the wait in a report, without the elapsed time. Returns `None` for other reports.
pub(crate) fn wait_of(report: &ProgressMessage) -> Option<String> {
    match report {
        ProgressMessage::LeaseHeld { holder, .. } => Some(holder.clone()),
        ProgressMessage::SurveyWaiting { why, .. } | ProgressMessage::StepFault { why, .. } => {
            Some(why.clone())
        }
        ProgressMessage::StepWaiting { why, progress, .. } => {
            let counted = progress
                .as_ref()
                .filter(|progress| progress.unit != "seconds");
            Some(format!("{why} {counted:?}"))
        }
        _ => None,
    }
}

/// Decides which progress reports are logged. It remembers the last logged wait, so that an
/// unchanged wait is logged less often.
#[derive(Debug)]
pub(crate) struct LogFilter {
    is_brief: bool,
    last: Option<(String, Moment)>,
    interval: u64,
}

impl LogFilter {
    /// A filter for the brief or the full log.
    pub(crate) fn new(is_brief: bool) -> Self {
        Self {
            is_brief,
            last: None,
            interval: FIRST_INTERVAL,
        }
    }

    /// Whether to log this report.
    pub(crate) fn admits(&mut self, report: &ProgressMessage, now: Moment) -> bool {
        let is_of_step = matches!(
            report,
            ProgressMessage::StepWaiting { .. } | ProgressMessage::StepFault { .. }
        );
        if let Some(wait) = wait_of(report) {
            return (is_of_step && !self.is_brief) || self.admits_wait(wait, now);
        }
        !self.is_brief
            || match report {
                ProgressMessage::SurveyStarted { .. }
                | ProgressMessage::NothingToDo { .. }
                | ProgressMessage::StepStarted(_) => false,
                ProgressMessage::StepActing { attempt, .. } => attempt.is_power_of_two(),
                // Omit failed outcomes here, because the summary at the end of the log reports
                // them.
                ProgressMessage::Ended { outcome, .. } => matches!(
                    outcome,
                    Outcome::Done { changed: true } | Outcome::Superseded
                ),
                _ => true,
            }
    }

    fn admits_wait(&mut self, wait: String, now: Moment) -> bool {
        match &self.last {
            Some((last, at)) if *last == wait && now < at + self.interval => return false,
            Some((_, at)) if self.is_brief && now < at + FIRST_INTERVAL => return false,
            Some((last, _)) if self.is_brief && *last == wait => {
                self.interval = LONGEST_INTERVAL.min(self.interval * 2);
            }
            _ => self.interval = FIRST_INTERVAL,
        }
        self.last = Some((wait, now));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn logged(is_brief: bool, seconds: u64, why: impl Fn(u64) -> &'static str) -> Vec<u64> {
        let mut filter = LogFilter::new(is_brief);
        let admitted = (0..seconds).filter(|&seconds| {
            let report = ProgressMessage::SurveyWaiting {
                why: why(seconds).to_owned(),
                seconds,
                limit: 900,
            };
            filter.admits(&report, seconds * 1_000)
        });
        admitted.collect()
    }

    #[test]
    fn an_unchanged_wait_backs_off_only_in_the_brief_log() {
        assert_eq!(logged(false, 35, |_| "pods"), [0, 10, 20, 30]);
        assert_eq!(
            logged(true, 400, |_| "pods"),
            [0, 10, 30, 70, 150, 270, 390]
        );
    }

    #[test]
    fn a_new_reason_is_logged_without_the_back_off() {
        let why = |second| if second < 45 { "pods" } else { "brokers" };
        assert_eq!(logged(true, 60, why), [0, 10, 30, 45, 55]);
        assert_eq!(logged(false, 50, why), [0, 10, 20, 30, 40, 45]);
    }

    #[test]
    fn the_brief_log_omits_operations_with_nothing_to_do() {
        let report = ProgressMessage::NothingToDo {
            why: "healthy".to_owned(),
        };
        assert!(!LogFilter::new(true).admits(&report, 0));
        assert!(LogFilter::new(false).admits(&report, 0));
    }
}
