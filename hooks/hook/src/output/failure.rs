//! Why a run failed, and the summary that ends its log.

use midships_client_kubernetes::diagnosis::PodStartProblem;
use midships_engine::report::Outcome;
use midships_engine::step::Problem;
use midships_model::job_result::JobResult;

use super::clock::Clock;
use super::exit::Exit;
use super::log;
use crate::output::context::job_name;

/// An unsuccessful end of `run` or `plan`.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The command line cannot be used.
    Usage(String),
    /// A temporary error; the Job retries.
    Crash(String),
    /// A check refused the run before any operation started.
    Refused(Problem),
    /// An operation did not end as Done. The findings say why pods do not start.
    Ended(Outcome, Vec<PodStartProblem>),
}

impl From<Problem> for Failure {
    fn from(problem: Problem) -> Self {
        Self::Refused(problem)
    }
}

impl From<midships_client_kubernetes::Error> for Failure {
    fn from(error: midships_client_kubernetes::Error) -> Self {
        Self::Crash(error.to_string())
    }
}

impl Failure {
    /// The problem that the user has to fix, if any.
    pub(crate) fn problem(&self) -> Option<&Problem> {
        match self {
            Self::Refused(problem) => Some(problem),
            Self::Ended(outcome, _) => outcome.problem(),
            Self::Usage(_) | Self::Crash(_) => None,
        }
    }

    /// Logs the problem as a warning, for a caller that checks the result itself. A failure without
    /// a problem is returned as an error.
    pub(crate) fn into_warning(self) -> Result<(), Self> {
        let Some(problem) = self.problem() else {
            return Err(self);
        };
        log::note(&format!("WARNING: {}", log::format_problem(problem)));
        Ok(())
    }

    /// Logs the failure and returns the exit code.
    pub(crate) fn conclude(self, clock: Clock, note: Option<&str>) -> Exit {
        if let Some(problem) = self.problem() {
            log::result(&JobResult::Problem(log::format_problem(problem)));
        }
        let (outcome, findings) = match self {
            Self::Usage(why) => {
                log::complain(&why);
                return Exit::Usage;
            }
            Self::Crash(why) => {
                log::line(clock.now(), &why);
                return Exit::Crash;
            }
            Self::Refused(_) if job_name().is_none() && log::has_reader() => return Exit::Refused,
            Self::Refused(problem) if job_name().is_none() => {
                log::line(clock.now(), &Outcome::Refused(problem).to_string());
                return Exit::Refused;
            }
            Self::Refused(problem) => (Outcome::Refused(problem), Vec::new()),
            Self::Ended(outcome, findings) => (outcome, findings),
        };
        if let Some(summary) = summary(&outcome, &findings, note) {
            log::say(&summary);
        }
        Exit::from(&outcome)
    }
}

/// The last lines of the log, which also become the pod's termination message.
/// The markers keep them easy to find when Helm 4 joins the log into one line.
fn summary(outcome: &Outcome, findings: &[PodStartProblem], note: Option<&str>) -> Option<String> {
    let Problem {
        object,
        why,
        remedy,
    } = outcome.problem()?;
    let mut lines = vec![format!(">>> REASON: {}: {object}: {why}", outcome.name())];
    lines.extend(
        findings
            .iter()
            .map(|finding| format!(">>> KUBERNETES: {finding} ({})", finding.remedy())),
    );
    lines.push(format!(">>> FIX: {remedy}"));
    lines.extend(note.map(|note| format!(">>> NOTE: {note}")));
    let lines: Vec<_> = lines
        .iter()
        .map(|line| line.replace(['\n', '\r'], " "))
        .collect();
    Some(lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_summary_has_one_marked_line_for_each_part() {
        let stuck = Outcome::Stuck(Problem {
            object: "step".to_owned(),
            why: "timed\nout".to_owned(),
            remedy: "roll back".to_owned(),
        });
        let finding = PodStartProblem {
            object: "Pod a-0".to_owned(),
            reason: "OOMKilled".to_owned(),
            message: "code 137".to_owned(),
        };
        assert_eq!(
            summary(&stuck, &[finding], Some("unlock"))
                .unwrap()
                .lines()
                .collect::<Vec<_>>(),
            [
                ">>> REASON: Stuck: step: timed out",
                ">>> KUBERNETES: Pod a-0: OOMKilled: code 137 (raise the container's memory limit)",
                ">>> FIX: roll back",
                ">>> NOTE: unlock",
            ]
        );
        assert_eq!(summary(&Outcome::Superseded, &[], None), None);
    }
}
