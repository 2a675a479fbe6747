//! Gets a run its turn: takes the lease, and only then reads the values that the run acts on.

use std::time::Duration;

use k8s_openapi::api::core::v1::ConfigMap;
use midships_actions::checks::upgrade_in_progress;
use midships_client_kubernetes::{Error, Store};
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_model::desired::Desired;
use serde_json::Value;

use crate::engine::adapter::NoSteps;
use crate::engine::execution::Execution;
use crate::engine::succession::Trigger;
use crate::engine::tenure::Tenure;
use crate::engine::world::RealWorld;
use crate::input::arguments::{Phase, Requested};
use crate::input::desired::File;
use crate::kubernetes::connection::with_client;
use crate::output::clock::Clock;
use crate::output::failure::Failure;
use crate::output::log;

const POLL: Duration = Duration::from_secs(2);
const POLLS_PER_LINE: u32 = 15;

/// Waits for the lease. Self-healing takes it only when it has work, so that it writes nothing to a healthy release.
pub fn take(
    tenure: &Tenure,
    desired: &Desired<Value>,
    (phase, requested): (Phase, &Requested),
    clock: Clock,
) -> Result<(), Failure> {
    let mut succession = tenure.succession();
    if let Some(job) = &mut succession {
        job.failed_upgrade = requested.failed_upgrade;
    }
    tenure.set_succession(succession.clone());
    if succession
        .as_ref()
        .is_some_and(|job| job.trigger == Trigger::Schedule)
    {
        return Ok(());
    }
    tenure.queue();
    let execution = Execution {
        clock,
        phase,
        cluster: Some(&desired.full_name),
        succession: succession.as_ref(),
        tenure: Some(tenure),
        is_scheduled: false,
        lacks_store: false,
        ends_on_stall: false,
        is_first_install: false,
    };
    let action = succession
        .as_ref()
        .filter(|job| job.trigger == Trigger::Manual);
    for poll in 0.. {
        if let Some(job) = action {
            if with_client(&desired.namespace, async |client| {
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
        let store = |client| Store::new(client, &desired.full_name);
        match execution.supervise(
            RealWorld::connect(clock, &desired.namespace, store, NoSteps)?,
            runner::acquire,
        ) {
            Err(Failure::Ended(Outcome::Superseded, _)) if action.is_some() => {
                std::thread::sleep(POLL);
            }
            acquired => return acquired,
        }
    }
    Err(upgrade_in_progress(&desired.full_name).into())
}

/// The applied values, from the API server: the kubelet updates the mounted copy up to a minute late. Returns `None` where the Role of an
/// older chart does not allow that.
pub fn applied_file(desired: &Desired<Value>) -> Result<Option<File>, Failure> {
    let name = format!("{}-after", desired.full_name);
    let map = with_client(&desired.namespace, async |client| {
        match client.get::<ConfigMap>(&name).await {
            Err(Error::Refused { code: 403, .. }) => Ok(None),
            read => Ok(read?),
        }
    })?;
    let data = map.and_then(|map| map.data).unwrap_or_default();
    Ok(File::applied(&name, &data)?)
}
