//! The engine's `World` in a real run: the Kubernetes API, a family's adapter and the termination signals.

use std::future::Future;
use std::pin::pin;
use std::time::Duration;

use futures::{StreamExt, stream};
use midships_actions::successors;
use midships_client_kubernetes::diagnosis::PodStartProblem;
use midships_client_kubernetes::{Client, JournalAndLeaseStore, TIMEOUT};
use midships_engine::report::ProgressMessage;
use midships_engine::step::{Moment, Problem, RequestFailure};
use midships_engine::world::{
    CommandFault, CommandPermit, Interrupted, LeasePriority, LeaseRecord, RunnerIo, StoreFault,
    StoredJournal,
};

use super::adapter::{Adapter, PodRemoval};
use super::log_saver::LogSaver;
use super::reporter::ProgressReporter;
use super::succession::JobRank;
use super::tenure::LeaseKeeper;
use crate::input::signals::TerminationSignals;
use crate::kubernetes::connection::{Runtime, identity, runtime};
use crate::output::clock::Clock;
use crate::output::failure::Failure;
use crate::output::log;

/// How many queries run concurrently.
const QUESTIONS_AT_ONCE: usize = 32;

/// The longest pause between two observations of a first install or an unchanged release, in
/// milliseconds.
const SHORT_POLL: u64 = 250;

/// The engine's [`RunnerIo`] for a Job in a real cluster. `F` is the family's [`Adapter`].
#[derive(Debug)]
pub(crate) struct RealWorld<F> {
    runtime: Runtime,
    clock: Clock,
    store: JournalAndLeaseStore,
    family: F,
    identity: String,
    signals: TerminationSignals,
    /// Set after a signal or a stall. All later calls fail with it.
    stopped: Option<Interrupted>,
    reporter: ProgressReporter,
    /// This Job's rank among the Jobs that compete for the lease. `None` outside such a Job.
    succession: Option<JobRank>,
    /// Keeps the release's lease, if the run holds it beyond the operations that this value
    /// executes.
    tenure: Option<LeaseKeeper>,
    /// Saves the logs of the pods that commands remove.
    pub log_saver: Option<LogSaver>,
    /// Whether this is a first install, which polls more often because a user is waiting.
    pub is_first_install: bool,
    /// Whether no recent change exists that an observation could predate. It ends with the first
    /// write to the journal, so steps keep their usual pauses.
    pub is_unchanged: bool,
    /// The full name of the release for which evictions are checked: its servers are evicted only
    /// if Kubernetes would admit their replacement pods.
    pub checked_cluster: Option<String>,
    /// Why the last eviction was declined, if a retry would get the same denial.
    veto: Option<Problem>,
    /// Whether this instance is used only to plan: it logs nothing, creates no Events and never
    /// waits.
    glance: bool,
    /// When only planning, the reason why planning would have had to wait.
    awaited: Option<String>,
}

impl<F: Adapter> RealWorld<F> {
    /// Connects to Kubernetes for one run. `store` selects the journal and the lease. Call it outside any async runtime.
    pub(crate) fn connect(
        clock: Clock,
        namespace: &str,
        store: impl FnOnce(Client) -> JournalAndLeaseStore,
        family: F,
    ) -> Result<Self, Failure> {
        let (runtime, identity) = (runtime().map_err(Failure::Crash)?, identity(clock));
        let store = store(runtime.block_on(Client::connect(Some(namespace)))?);
        let signals = TerminationSignals::listen(runtime.handle())?;
        Ok(Self {
            runtime,
            clock,
            store,
            family,
            reporter: ProgressReporter::new(identity.clone(), None),
            identity,
            signals,
            stopped: None,
            succession: None,
            tenure: None,
            log_saver: None,
            is_first_install: false,
            is_unchanged: false,
            checked_cluster: None,
            veto: None,
            glance: false,
            awaited: None,
        })
    }

    /// Shares the lease that `tenure` holds across the run's stages, instead of taking it
    /// separately. Call it before [`Self::join`].
    pub(crate) fn continue_tenure(&mut self, tenure: &LeaseKeeper) {
        (self.identity, self.tenure) = (tenure.identity(), Some(tenure.clone()));
    }

    /// Names the release's cluster, so that its pods are diagnosed and this Job is ranked against
    /// its other Jobs.
    pub(crate) fn join(&mut self, cluster: &str, succession: Option<JobRank>, ends_on_stall: bool) {
        self.reporter = ProgressReporter::new(self.identity.clone(), Some(cluster.to_owned()));
        self.succession = succession;
        if ends_on_stall {
            self.reporter.watch_stalls();
        }
    }

    /// The problem of a server that has been unable to start for so long that the run has ended.
    pub(crate) fn stalled(&self) -> Option<&Problem> {
        self.reporter.stalled()
    }

    /// Ranks this Job among the others, without diagnosing pods.
    pub(crate) fn rank(&mut self, succession: JobRank) {
        self.succession = Some(succession);
    }

    /// Why pods did not start, as of the last wait or failure.
    pub(crate) fn findings(&self) -> &[PodStartProblem] {
        self.reporter.findings()
    }

    /// The unique name under which this run holds the lease.
    pub(crate) fn identity(&self) -> &str {
        &self.identity
    }

    /// Suppresses reports and Events, and interrupts planning that would wait.
    pub(crate) fn glance(&mut self) {
        self.glance = true;
    }

    /// The time since the run started.
    pub(crate) fn elapsed(&self) -> Duration {
        self.clock.elapsed()
    }

    /// Releases the lease after a signal, so that the next run need not wait for it to expire. This
    /// is safe because every command was awaited, so none is in flight.
    pub(crate) fn leave(&mut self) {
        if self.stopped.is_none() || self.tenure.is_some() {
            return;
        }
        let released = self
            .runtime
            .block_on(self.store.release_lease(&self.identity));
        let text = match released {
            Ok(true) => "lease released".to_owned(),
            Ok(false) => return,
            Err(fault) => format!("cannot release the lease; it will expire: {fault:?}"),
        };
        log::line(self.clock.now(), &text);
    }

    /// Fails if a termination signal has arrived. It does not wait.
    fn check(&mut self) -> Result<(), Interrupted> {
        if let Some(stopped) = &self.stopped {
            return Err(stopped.clone());
        }
        match self.runtime.block_on(self.signals.arrived()) {
            Some(name) => Err(self.stop(name)),
            None => Ok(()),
        }
    }

    fn stop(&mut self, signal: &str) -> Interrupted {
        let interrupted = Interrupted {
            why: format!("{signal} received"),
        };
        self.stopped = Some(interrupted.clone());
        interrupted
    }

    /// Runs `work`, and cancels it if a termination signal arrives.
    fn run_cancellable<T>(
        &mut self,
        work: impl AsyncFnOnce(&JournalAndLeaseStore, &F) -> T,
    ) -> Result<T, Interrupted> {
        self.check()?;
        let (store, family, signals) = (&self.store, &self.family, &mut self.signals);
        let carried = self.runtime.block_on(async {
            let mut work = pin!(work(store, family));
            let mut any = pin!(signals.next());
            tokio::select! {
                biased;
                result = &mut work => Ok(result),
                name = &mut any => Err(name),
            }
        });
        carried.map_err(|name| self.stop(name))
    }

    /// Runs a journal or lease request to completion, even if a signal arrives meanwhile.
    fn run_to_completion<T>(
        &mut self,
        work: impl AsyncFnOnce(&mut JournalAndLeaseStore) -> Result<T, StoreFault>,
    ) -> Result<T, StoreFault> {
        self.check().map_err(StoreFault::Interrupted)?;
        self.runtime.block_on(work(&mut self.store))
    }
}

/// Runs the queries concurrently, and returns the responses in the same order.
async fn ask_all<'a, Q: 'a, A, W: Future<Output = A>>(
    queries: &'a [Q],
    ask: impl Fn(&'a Q) -> W,
) -> Vec<A> {
    stream::iter(queries.iter().map(ask))
        .buffered(QUESTIONS_AT_ONCE)
        .collect()
        .await
}

/// Whether a command that is sent now is sure to end before `until`, the time up to which the lease
/// protects it.
fn in_time(now: Moment, until: Moment) -> bool {
    let longest = u64::try_from(TIMEOUT.as_millis()).unwrap_or(u64::MAX);
    now.checked_add(longest).is_some_and(|end| end <= until)
}

impl<F: Adapter> RunnerIo for RealWorld<F> {
    type Query = F::Query;
    type Answer = F::Answer;
    type Command = F::Command;

    fn now(&mut self) -> Moment {
        self.clock.now()
    }

    fn pause(&mut self, milliseconds: u64) -> Result<(), Interrupted> {
        if let Some(problem) = self.reporter.stalled() {
            self.stopped = Some(Interrupted {
                why: problem.why.clone(),
            });
        }
        if let Some(why) = self.awaited.take() {
            return Err(Interrupted { why });
        }
        self.run_cancellable(async |_, _| {
            tokio::time::sleep(Duration::from_millis(milliseconds)).await;
        })
    }

    fn ask(
        &mut self,
        queries: &[Self::Query],
    ) -> Result<Vec<Result<Self::Answer, RequestFailure>>, Interrupted> {
        self.run_cancellable(async |store, family| {
            ask_all(queries, |query| family.ask(store.client(), query)).await
        })
    }

    fn perform(
        &mut self,
        command: &Self::Command,
        permit: &CommandPermit,
    ) -> Result<(), CommandFault> {
        self.check().map_err(CommandFault::Interrupted)?;
        let (client, removal) = (self.store.client(), F::removed_pods(command));
        // Check that the command may stop or evict its pods. Every command of every operation
        // passes through this method, so no kind of Job can omit these checks.
        let risk = self.family.stop_refusal(client, command);
        self.veto = self.runtime.block_on(risk);
        if let (PodRemoval::Evicted(pod), Some(cluster), None) =
            (&removal, &self.checked_cluster, &self.veto)
        {
            let check = self
                .runtime
                .block_on(successors::check_eviction(client, cluster, pod));
            self.veto = check.map_err(|error| CommandFault::Declined(error.unanswered()))?;
        }
        if let Some(Problem { object, why, .. }) = self.veto.clone() {
            return Err(CommandFault::Declined(RequestFailure { object, why }));
        }
        let logs = self
            .runtime
            .block_on(LogSaver::capture(client, removal.pods()));
        if !in_time(self.clock.now(), permit.until()) {
            return Err(CommandFault::Declined(RequestFailure {
                object: "lease".to_owned(),
                why: "would expire before the command completes".to_owned(),
            }));
        }
        // Do not cancel on a signal: the lease may be released only when no command is in flight.
        let result = self.runtime.block_on(self.family.perform(client, command));
        if let Some(saver) = &self.log_saver
            && !matches!(result, Err(CommandFault::Declined(_)))
        {
            self.runtime.block_on(saver.store(client, logs));
        }
        result
    }

    fn read_journal(&mut self) -> Result<StoredJournal, StoreFault> {
        self.run_to_completion(async |store| store.read_journal().await)
    }

    fn write_journal(&mut self, journal: &StoredJournal) -> Result<String, StoreFault> {
        self.is_unchanged = false;
        self.run_to_completion(async |store| store.write_journal(journal).await)
    }

    fn read_lease(&mut self) -> Result<LeaseRecord, StoreFault> {
        self.run_to_completion(async |store| store.read_lease().await)
    }

    fn write_lease(&mut self, lease: &LeaseRecord) -> Result<LeaseRecord, StoreFault> {
        if let Some(succession) = &self.succession {
            succession.mark(&mut self.store, lease.epoch, false, self.clock.now());
        }
        let tenure = self.tenure.clone();
        let mut write = || self.run_to_completion(async |store| store.write_lease(lease).await);
        match tenure {
            Some(tenure) => tenure.lend(write),
            None => write(),
        }
    }

    fn veto(&mut self) -> Option<Problem> {
        self.veto.take()
    }

    fn keeps_lease(&self) -> bool {
        self.tenure.is_some()
    }

    fn idle_poll(&self, usual: u64) -> u64 {
        if self.is_first_install || self.is_unchanged {
            usual.min(SHORT_POLL)
        } else {
            usual
        }
    }

    fn priority(&mut self, lease: &LeaseRecord) -> LeasePriority {
        if self
            .tenure
            .as_ref()
            .is_some_and(|tenure| tenure.hold().is_broken(lease, &self.identity))
        {
            return LeasePriority::Yield;
        }
        self.succession
            .as_ref()
            .map_or(LeasePriority::Queue, |job| {
                self.runtime
                    .block_on(job.priority(&self.store, lease, self.clock.now()))
            })
    }

    fn has_successor(&mut self) -> bool {
        let job = self.succession.as_ref();
        job.is_some_and(|job| {
            self.runtime
                .block_on(job.has_successor(self.store.client()))
        })
    }

    fn report(&mut self, report: &ProgressMessage) {
        if self.glance {
            if let ProgressMessage::SurveyWaiting { why, .. } = report {
                self.awaited = Some(why.clone());
            }
            return;
        }
        let now = self.clock.now();
        if self.stopped.is_some() {
            // After a termination signal there is no time to create Events, so only log the report.
            log::line(now, &report.to_string());
        } else {
            self.runtime
                .block_on(self.reporter.report(&self.store, report, now));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn a_command_must_have_its_whole_time_before_the_permit_ends() {
        assert!(in_time(10_000, 14_000));
        assert!(!in_time(10_001, 14_000));
        assert!(!in_time(Moment::MAX, Moment::MAX));
    }

    #[test]
    fn questions_are_asked_at_the_same_time_up_to_a_bound_and_answered_in_order() {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .unwrap();
        let (open, most) = (Cell::new(0), Cell::new(0));
        let queries: Vec<usize> = (0..100).collect();
        let answers = runtime.block_on(ask_all(&queries, async |query| {
            open.set(open.get() + 1);
            most.set(most.get().max(open.get()));
            tokio::task::yield_now().await;
            open.set(open.get() - 1);
            *query
        }));
        assert_eq!(answers, queries);
        assert_eq!(most.get(), QUESTIONS_AT_ONCE);
    }
}
