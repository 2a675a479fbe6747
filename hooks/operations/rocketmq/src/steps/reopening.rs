//! A master that stays read-only although nothing is restarting or removing it becomes writable again.

use midships_engine::step::{Memory, Progress, Unanswered, Verdict};

use super::{Observation, removal, set, since};
use crate::desired::Broker;
use crate::metadata::LEAVING_MARK;
use crate::view::{OPEN, PERMISSION_SETTING, View, ask_pods};
use crate::vocabulary::{Command, Query};

/// How long a master must stay read-only before that counts as a fault, in seconds.
const GRACE_SECONDS: u64 = 10;
/// The same for a master marked for removal. No Job holds the lease while Helm applies, and Helm may be about to delete it.
pub(super) const REMOVAL_GRACE_SECONDS: u64 = 300;

pub(crate) fn queries(broker: &Broker) -> Vec<Query> {
    let mut wanted = removal::marked_queries(std::slice::from_ref(broker));
    wanted.push(ask_pods(broker.release()));
    wanted
}

/// Whether a broker is a read-only master in a running pod. Starting and terminating pods manage their own permission.
pub(crate) fn is_left_read_only(broker: &Broker, view: View<'_>) -> Result<bool, Unanswered> {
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

pub(super) fn assess(broker: &Broker, seen: &Observation) -> Result<Verdict<Command>, Unanswered> {
    let view = View::new(seen);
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
        Verdict::Wait {
            why,
            progress: Some(Progress {
                done: passed,
                total: grace,
                unit: "seconds".to_owned(),
            }),
            memory: Memory::from([("read-only".to_owned(), started)]),
        }
    } else if is_marked {
        removal::closed(std::slice::from_ref(broker), false, view)
    } else {
        Verdict::Act {
            commands: vec![set(&broker.address, PERMISSION_SETTING, OPEN)],
            why,
        }
    })
}
