//! Turns the engine's reports into log lines and Events, and adds Kubernetes' reasons to waits.

use std::collections::BTreeSet;

use midships_client_kubernetes::diagnosis::PodStartProblem;
use midships_client_kubernetes::{JournalAndLeaseStore, Reason};
use midships_engine::report::{Outcome, ProgressMessage};
use midships_engine::step::{Moment, Problem};

use super::log_filter::{self, LogFilter};
use super::stall::StallDetector;
use crate::input::desired::is_offline;
use crate::output::log;

/// The advice to print when a sync is blocked and has to be terminated in Argo CD.
pub(crate) const SYNC_ADVICE: &str = "Argo CD applies no new commit during a sync, and can wait for unhealthy pods indefinitely. End it with \
                               `argocd app terminate-op APP`, or set controller.sync.timeout.seconds in argocd-cmd-params-cm";

/// The interval in milliseconds between two diagnoses of why pods do not start. The first diagnosis
/// waits this long too, so that new pods can be scheduled.
const DIAGNOSIS_INTERVAL: u64 = 8_000;

/// The log and the Events of one run.
#[derive(Debug)]
pub(crate) struct ProgressReporter {
    identity: String,
    /// The cluster whose pods are diagnosed. A topic transfer has none.
    cluster: Option<String>,
    filter: LogFilter,
    /// Whether an Event was created for the start of an operation, so that its end gets an Event
    /// too.
    announced: bool,
    next_diagnosis: Option<Moment>,
    findings: Vec<PodStartProblem>,
    /// The objects and reasons that already have an Event.
    published: BTreeSet<(String, String)>,
    stall: Option<StallDetector>,
    stalled: Option<Problem>,
}

impl ProgressReporter {
    /// A reporter for the run with this identity.
    pub(crate) fn new(identity: String, cluster: Option<String>) -> Self {
        Self {
            identity,
            cluster,
            filter: LogFilter::new(log_filter::is_brief()),
            announced: false,
            next_diagnosis: None,
            findings: Vec::new(),
            published: BTreeSet::new(),
            stall: None,
            stalled: None,
        }
    }

    /// Starts to track servers that cannot start.
    pub(crate) fn watch_stalls(&mut self) {
        self.stall = Some(StallDetector::default());
    }

    /// The server that has been unable to start for too long.
    pub(crate) fn stalled(&self) -> Option<&Problem> {
        self.stalled.as_ref()
    }

    /// The result of the last diagnosis.
    pub(crate) fn findings(&self) -> &[PodStartProblem] {
        &self.findings
    }

    /// Logs a report and creates its Event, if it has one.
    pub(crate) async fn report(
        &mut self,
        store: &JournalAndLeaseStore,
        report: &ProgressMessage,
        now: Moment,
    ) {
        let is_wait = log_filter::wait_of(report).is_some();
        let is_failure =
            matches!(report, ProgressMessage::Ended { outcome, .. } if outcome.problem().is_some());
        if is_failure
            || (is_wait && now >= *self.next_diagnosis.get_or_insert(now + DIAGNOSIS_INTERVAL))
        {
            self.diagnose(store, now).await;
        } else if matches!(
            report,
            ProgressMessage::StepDone { .. }
                | ProgressMessage::PlanMade { .. }
                | ProgressMessage::Ended { .. }
        ) {
            self.next_diagnosis = None;
            self.findings.clear();
        }
        let mut parts = vec![report.to_string()];
        if is_wait || is_failure {
            parts.extend(
                self.findings
                    .iter()
                    .map(|found| format!("[{}: {}]", found.object, found.reason)),
            );
        }
        let text = parts.join(" ");
        if self.filter.admits(report, now) {
            log::line(now, &text);
        }
        if let Some(reason) = reason(report, self.announced) {
            self.announced |= reason == Reason::OperationStarted;
            self.event(store, reason, &text, now).await;
        }
    }

    /// Refreshes the findings, and logs and publishes the new ones.
    async fn diagnose(&mut self, store: &JournalAndLeaseStore, now: Moment) {
        let Some(cluster) = &self.cluster else {
            return;
        };
        self.next_diagnosis = Some(now + DIAGNOSIS_INTERVAL);
        let (findings, waiting) = tokio::join!(
            store.client().diagnose(cluster),
            store.client().find_waiting_start(cluster)
        );
        self.findings = findings.into_iter().chain(waiting).collect();
        if let Some(stall) = &mut self.stall {
            self.stalled = stall
                .observe(store.client(), cluster, &self.findings, now)
                .await;
        }
        if let Some(problem) = &self.stalled {
            self.event(
                store,
                Reason::OperationStuck,
                &Outcome::Stuck(problem.clone()).to_string(),
                now,
            )
            .await;
        }
        if is_offline() && self.published.is_empty() && !self.findings.is_empty() {
            log::line(now, SYNC_ADVICE);
        }
        let mut news = Vec::new();
        for finding in &self.findings {
            if self
                .published
                .insert((finding.object.clone(), finding.reason.clone()))
            {
                let text = format!("{finding} (FIX: {})", finding.remedy());
                log::line(now, &format!("BLOCKED: {text}"));
                news.push(text);
            }
        }
        if !news.is_empty() {
            self.event(store, Reason::OperationWaiting, &news.join("; "), now)
                .await;
        }
    }

    /// Creates an Event. A failure is only logged.
    pub(crate) async fn event(
        &self,
        store: &JournalAndLeaseStore,
        reason: Reason,
        text: &str,
        now: Moment,
    ) {
        if let Err(error) = store.create_event(reason, text, &self.identity).await {
            log::line(now, &format!("warning: cannot create an Event: {error}"));
        }
    }
}

/// The reason of the Event for a report. Only starts, outcomes and refusals get an Event, and a run
/// with nothing to do gets none.
fn reason(report: &ProgressMessage, announced: bool) -> Option<Reason> {
    match report {
        ProgressMessage::PlanMade { .. } | ProgressMessage::Resumed { .. } => {
            Some(Reason::OperationStarted)
        }
        ProgressMessage::Ended { outcome, .. } => match outcome {
            Outcome::Done { changed } => (*changed || announced).then_some(Reason::OperationDone),
            Outcome::Refused(_) => Some(Reason::OperationRefused),
            Outcome::Stuck(_) => Some(Reason::OperationStuck),
            Outcome::Unwound(_) => Some(Reason::OperationUnwound),
            Outcome::Superseded => Some(Reason::OperationSuperseded),
        },
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn starts_outcomes_and_refusals_are_worth_an_event() {
        let ended = |outcome| ProgressMessage::Ended {
            operation: "o".to_owned(),
            outcome,
            seconds: 1,
        };
        assert_eq!(
            reason(&ended(Outcome::Done { changed: false }), false),
            None
        );
        assert_eq!(
            reason(&ended(Outcome::Done { changed: false }), true),
            Some(Reason::OperationDone)
        );
        assert_eq!(
            reason(&ended(Outcome::Done { changed: true }), false),
            Some(Reason::OperationDone)
        );
        assert_eq!(
            reason(&ended(Outcome::Superseded), false),
            Some(Reason::OperationSuperseded)
        );
        assert_eq!(
            reason(&ProgressMessage::LeaseTaken { epoch: 1 }, false),
            None
        );
        let made = ProgressMessage::PlanMade {
            operation: "o".to_owned(),
            steps: Vec::new(),
        };
        assert_eq!(reason(&made, false), Some(Reason::OperationStarted));
    }
}
