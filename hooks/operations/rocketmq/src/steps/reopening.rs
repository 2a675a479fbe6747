//! A master that stays read-only although nothing is restarting or removing it becomes writable again.

use midships_engine::step::{RequestFailure, Verdict};
use midships_operations_workloads::verdict::{act, wait};

use super::condition::{Assessment, StepBehavior};
use super::removal;
use super::verdicts::{countdown, since};
use crate::desired::Broker;
use crate::metadata::LEAVING_MARK;
use crate::query::Observation;
use crate::view::{OPEN, ObservationReader, PERMISSION_SETTING, ask_pods};
use crate::vocabulary::{Query, set};

/// How long a master must stay read-only before that counts as a fault, in seconds.
const GRACE_SECONDS: u64 = 10;
/// How long a master that is marked for removal may stay read-only, in seconds. It is long because
/// Helm may be about to delete the master: between the pre-upgrade and post-upgrade Jobs, no Job
/// holds the release's Lease to keep a repair from running.
const REMOVAL_GRACE_SECONDS: u64 = 300;

/// Makes a master writable after a grace period.
pub(crate) struct MakeMasterWritableStep<'a>(pub &'a Broker);

impl StepBehavior for MakeMasterWritableStep<'_> {
    fn seconds(&self) -> u64 {
        3 * REMOVAL_GRACE_SECONDS
    }

    fn queries(&self, _: bool, _: ObservationReader<'_>) -> Vec<Query> {
        queries(self.0)
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        evaluate(self.0, seen).or_else(|unanswered| Ok(wait(unanswered.why)))
    }
}

pub(crate) fn queries(broker: &Broker) -> Vec<Query> {
    let mut wanted = removal::marked_queries(std::slice::from_ref(broker));
    wanted.push(ask_pods(broker.release()));
    wanted
}

/// Whether a broker is a read-only master in a running pod. Starting and terminating pods manage their own permission.
pub(crate) fn is_left_read_only(
    broker: &Broker,
    view: ObservationReader<'_>,
) -> Result<bool, RequestFailure> {
    let pods = view.pods(broker.release())?;
    if !pods
        .iter()
        .any(|pod| pod.name == broker.pod && pod.ready && !pod.terminating)
    {
        return Ok(false);
    }
    let settings = view.settings(&broker.address)?;
    Ok(!settings.is_open() && settings.check_master(broker).is_ok())
}

fn evaluate(broker: &Broker, seen: &Observation) -> Assessment {
    let view = ObservationReader::new(seen);
    if !is_left_read_only(broker, view)? {
        return Ok(Verdict::Done);
    }
    let is_marked = view
        .subscription_groups(&broker.address)?
        .contains_key(LEAVING_MARK);
    let grace = if is_marked {
        REMOVAL_GRACE_SECONDS
    } else {
        GRACE_SECONDS
    };
    let (passed, started) = since(&seen.memory, "read-only", seen.now);
    let why = format!("broker {} was left read-only", broker.pod);
    Ok(if passed < grace {
        countdown(why, (passed, grace), "read-only", started)
    } else if is_marked {
        removal::closed(std::slice::from_ref(broker), false, view)
    } else {
        act([set(&broker.address, PERMISSION_SETTING, OPEN)], why)
    })
}

/// Makes masters writable after a cancelled scale-in.
pub(crate) struct CancelScaleInStep<'a>(pub &'a [Broker]);

impl StepBehavior for CancelScaleInStep<'_> {
    fn queries(&self, _: bool, _: ObservationReader<'_>) -> Vec<Query> {
        removal::marked_queries(self.0)
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(removal::closed(self.0, false, ObservationReader::new(seen)))
    }
}
