//! Keeps a release's lease from a run's first stage to its last.
//!
//! During an operation the engine renews the lease. In between, a thread does, and it gives the lease up if a newer Job is waiting.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use midships_client_kubernetes::{Client, JournalAndLeaseStore};
use midships_engine::world::{LeaseRecord, StoreFault};

use super::succession::{JobRank, UpgradeStateInLease};
use crate::input::signals::TerminationSignals;
use crate::kubernetes::connection::{Runtime, identity, runtime};
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log;

const TICK: Duration = Duration::from_millis(500);
/// The interval between two renewals: a fifth of the lease's duration.
const RENEWAL: Duration = Duration::from_secs(3);
/// How long a run may hold the lease without running an operation, while it only checks or waits,
/// before it gives the lease up to a newer Job.
const IDLE: Duration = Duration::from_secs(6);
const WRITE_ATTEMPTS: usize = 3;

/// The state of the lease from the view of one run.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum LeaseOwnership {
    /// The run waits for the lease, and reads the release afterwards.
    Queued,
    /// The run has read the release under this epoch. It takes the lease only if it has work and no
    /// other run has held the lease since.
    Optional(u64),
    /// The run holds the lease.
    Held,
    /// The run has lost or released the lease, and never takes it again.
    Ended,
}

impl LeaseOwnership {
    /// Whether another run may have changed the release since this one read it.
    pub(crate) fn is_broken(self, lease: &LeaseRecord, identity: &str) -> bool {
        match self {
            Self::Queued => false,
            Self::Optional(epoch) => lease.epoch != epoch,
            Self::Held => lease.holder.as_deref() != Some(identity),
            Self::Ended => true,
        }
    }
}

#[derive(Debug)]
struct LeaseKeeperState {
    runtime: Runtime,
    store: JournalAndLeaseStore,
    signals: TerminationSignals,
    clock: Clock,
    identity: String,
    succession: Option<JobRank>,
    hold: LeaseOwnership,
    /// Whether the engine is renewing the lease during an operation. No other write may change the
    /// lease's `resourceVersion` meanwhile.
    is_lent: bool,
    /// Whether an operation has received a signal, after which the run cleans up and ends by itself.
    is_ending: bool,
    operated: Instant,
    renewed: Instant,
}

/// Holds and renews the release's lease across all stages of one run.
#[derive(Clone, Debug)]
pub(crate) struct LeaseKeeper(Arc<Mutex<LeaseKeeperState>>);

impl LeaseKeeperState {
    /// Renews or releases the lease, if this run still has it.
    fn write(&mut self, keeps: bool, announces_apply: bool) {
        for _ in 0..WRITE_ATTEMPTS {
            if self.hold != LeaseOwnership::Held {
                return;
            }
            let written = self.runtime.block_on(async {
                let mut lease = self.store.read_lease().await?;
                if LeaseOwnership::Held.is_broken(&lease, &self.identity) {
                    return Ok(LeaseOwnership::Ended);
                }
                if let Some(succession) = &self.succession {
                    succession.mark(
                        &mut self.store,
                        lease.epoch,
                        announces_apply,
                        self.clock.now(),
                    );
                }
                lease.holder = lease.holder.filter(|_| keeps);
                self.store.write_lease(&lease).await?;
                Ok::<_, StoreFault>(if keeps {
                    LeaseOwnership::Held
                } else {
                    LeaseOwnership::Ended
                })
            });
            if let Ok(hold) = written {
                (self.hold, self.renewed) = (hold, Instant::now());
                return;
            }
        }
    }

    fn tick(&mut self) {
        if self.is_lent {
            return;
        }
        if let Some(signal) = self
            .runtime
            .block_on(self.signals.arrived())
            .filter(|_| !self.is_ending)
        {
            // Release the lease and exit. This is safe between operations, because the current
            // stage only checks or waits, and the next run repeats it.
            self.write(false, false);
            log::line(
                self.clock.now(),
                &format!("interrupted: {signal} received; the next run resumes from the journal"),
            );
            std::process::exit(Exit::Crash.code());
        }
        if self.hold == LeaseOwnership::Held && self.renewed.elapsed() >= RENEWAL {
            let successor = self
                .succession
                .as_ref()
                .filter(|_| self.operated.elapsed() >= IDLE && !self.is_ending);
            let yields = successor.is_some_and(|job| {
                self.runtime
                    .block_on(job.has_successor(self.store.client()))
            });
            self.write(!yields, false);
        }
    }
}

impl LeaseKeeper {
    /// Reads the lease without taking it. Returns `None` if it does not exist, as before an install.
    pub(crate) fn open(
        clock: Clock,
        namespace: &str,
        full_name: &str,
    ) -> Result<Option<Self>, Failure> {
        let runtime = runtime().map_err(Failure::Crash)?;
        let mut store = JournalAndLeaseStore::new(
            runtime.block_on(Client::connect(Some(namespace)))?,
            full_name,
        );
        let lease = match runtime.block_on(store.read_lease()) {
            Ok(lease) => lease,
            Err(StoreFault::Missing { .. }) => return Ok(None),
            Err(fault) => return Err(Failure::Crash(format!("cannot read the lease: {fault:?}"))),
        };
        let tenure = Self(Arc::new(Mutex::new(LeaseKeeperState {
            signals: TerminationSignals::listen(runtime.handle())?,
            succession: runtime.block_on(JobRank::discover(
                store.client(),
                full_name,
                clock.now(),
            ))?,
            runtime,
            store,
            clock,
            identity: identity(clock),
            hold: LeaseOwnership::Optional(lease.epoch),
            is_lent: false,
            is_ending: false,
            operated: Instant::now(),
            renewed: Instant::now(),
        })));
        let keeper = tenure.clone();
        std::thread::spawn(move || {
            loop {
                std::thread::sleep(TICK);
                keeper.state().tick();
            }
        });
        Ok(Some(tenure))
    }

    fn state(&self) -> MutexGuard<'_, LeaseKeeperState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The name under which every stage holds the lease.
    pub(crate) fn identity(&self) -> String {
        self.state().identity.clone()
    }

    /// Whether the run holds the lease, waits for it, or has ended its hold.
    pub(crate) fn hold(&self) -> LeaseOwnership {
        self.state().hold
    }

    /// Makes the run wait for the lease, even if other runs take it first.
    pub(crate) fn queue(&self) {
        self.state().hold = LeaseOwnership::Queued;
    }

    /// This Job's rank among the Jobs that compete for the lease.
    pub(crate) fn succession(&self) -> Option<JobRank> {
        self.state().succession.clone()
    }

    /// Updates this Job's rank after more is known about the release.
    pub(crate) fn set_succession(&self, succession: Option<JobRank>) {
        self.state().succession = succession;
    }

    /// Runs the engine's write of the lease, and leaves renewals to the engine until [`Self::take_back`].
    pub(crate) fn lend(
        &self,
        write: impl FnOnce() -> Result<LeaseRecord, StoreFault>,
    ) -> Result<LeaseRecord, StoreFault> {
        let mut state = self.state();
        let written = write();
        let may_hold = match &written {
            Ok(lease) => !LeaseOwnership::Held.is_broken(lease, &state.identity),
            Err(fault) => matches!(fault, StoreFault::Unanswered { .. }),
        };
        if may_hold {
            (state.is_lent, state.renewed) = (true, Instant::now());
            if written.is_ok() {
                state.hold = LeaseOwnership::Held;
            }
        }
        written
    }

    /// Resumes the renewals after an operation.
    pub(crate) fn take_back(&self, is_interrupted: bool) {
        let mut state = self.state();
        if std::mem::take(&mut state.is_lent) {
            // Assume that the lease is held, even if the engine's last write got no response: the
            // engine may have confirmed that write by reading the lease back. The next renewal
            // shows whether the write was applied.
            (state.hold, state.operated) = (LeaseOwnership::Held, Instant::now());
        }
        state.is_ending |= is_interrupted;
    }

    /// Reads the lease again, and returns the state that earlier Jobs have recorded in its extra
    /// keys.
    pub(crate) fn marks(&self) -> UpgradeStateInLease {
        self.read(UpgradeStateInLease::of)
    }

    /// Reads the lease again, and returns one of its extra keys unless that is empty.
    pub(crate) fn mark(&self, key: &str) -> Option<String> {
        self.read(|store| {
            store
                .lease_mark(key)
                .filter(|text| !text.is_empty())
                .map(str::to_owned)
        })
    }

    fn read<T>(&self, extract: impl FnOnce(&JournalAndLeaseStore) -> T) -> T {
        let state = &mut *self.state();
        // If the read fails, use the version of the lease that was read last.
        let _ = state.runtime.block_on(state.store.read_lease());
        extract(&state.store)
    }

    /// Sets an extra key of the lease, if the run holds it.
    pub(crate) fn set_mark(&self, key: &str, value: &str) {
        let mut state = self.state();
        if state.store.lease_mark(key).unwrap_or_default() != value {
            state.store.mark_lease(key, value.to_owned());
            state.write(true, false);
        }
    }

    /// Like [`Self::set_mark`], but also writes if this run has not taken the lease and the lease
    /// is free. A failed write is ignored.
    pub(crate) fn leave_mark(&self, key: &str, value: &str) {
        self.set_mark(key, value);
        let LeaseKeeperState {
            runtime,
            store,
            hold,
            ..
        } = &mut *self.state();
        if matches!(hold, LeaseOwnership::Optional(_)) {
            let _ = runtime.block_on(store.mark_free_lease(key, value));
        }
    }

    /// Releases the lease. After a successful pre-upgrade Job, it records that Helm is applying the revision.
    pub(crate) fn end(&self, has_succeeded: bool) {
        let mut state = self.state();
        state.write(false, has_succeeded);
        state.hold = LeaseOwnership::Ended;
    }
}
