//! Waits until a Job may take the release's lease.

use std::time::Duration;

use midships_actions::checks::upgrade_in_progress;
use midships_client_kubernetes::JournalAndLeaseStore;
use midships_engine::report::Outcome;
use midships_engine::runner;

use crate::engine::adapter::NoOpAdapter;
use crate::engine::execution::PhaseExecution;
use crate::engine::succession::JobTrigger;
use crate::engine::tenure::LeaseKeeper;
use crate::engine::world::RealWorld;
use crate::input::arguments::RequestedAction;
use crate::kubernetes::connection::with_client;
use crate::output::failure::Failure;
use crate::output::log;

const POLL: Duration = Duration::from_secs(2);
const POLLS_PER_LINE: u32 = 15;

/// Waits for the lease. Self-healing takes it only when it has work, so that it writes nothing to a healthy release.
pub(crate) fn take(
    tenure: &LeaseKeeper,
    (namespace, full_name): (&str, &str),
    requested: &RequestedAction,
    execution: &PhaseExecution<'_>,
) -> Result<(), Failure> {
    let clock = execution.clock;
    let mut succession = tenure.succession();
    if let Some(job) = &mut succession {
        job.failed_upgrade = requested.failed_upgrade;
    }
    tenure.set_succession(succession.clone());
    if succession
        .as_ref()
        .is_some_and(|job| job.trigger == JobTrigger::Schedule)
    {
        return Ok(());
    }
    tenure.queue();
    let execution = PhaseExecution {
        cluster: Some(full_name),
        succession: succession.as_ref(),
        ..*execution
    };
    let action = succession
        .as_ref()
        .filter(|job| job.trigger == JobTrigger::Manual);
    for poll in 0.. {
        if let Some(job) = action {
            if with_client(namespace, async |client| {
                Ok(job.has_successor(client).await)
            })? {
                break;
            }
            if let Some(left) = job.apply_time_left(&tenure.marks(), clock.now()) {
                if poll % POLLS_PER_LINE == 0 {
                    log::line(
                        clock.now(),
                        &format!(
                            "waiting up to {} s for an upgrade that is being applied",
                            left / 1000
                        ),
                    );
                }
                std::thread::sleep(POLL);
                continue;
            }
        }
        let store = |client| JournalAndLeaseStore::new(client, full_name);
        match execution.supervise(
            RealWorld::connect(clock, namespace, store, NoOpAdapter)?,
            runner::acquire,
        ) {
            Err(Failure::Ended(Outcome::Superseded, _)) if action.is_some() => {
                std::thread::sleep(POLL);
            }
            acquired => return acquired,
        }
    }
    Err(upgrade_in_progress(full_name).into())
}
