//! `rewind_offsets`: moves each consumer group whose offset is beyond the end of a queue to the start of that queue.
//!
//! This happens when a queue loses its newest messages and reuses their offsets. Nothing records
//! which messages arrived after that, so any position but the start could skip some.

use midships_operations_workloads::verdict::act;

use super::vocabulary::{Assessment, Command, CopyObservationReader};
use crate::desired::Broker;

pub(super) fn rewind(master: &Broker, facts: CopyObservationReader<'_>) -> Assessment {
    let beyond = facts
        .positions(master)?
        .iter()
        .filter(|it| it.is_beyond_end());
    let why = format!(
        "{} consumer offsets on {} are beyond the ends of their queues",
        beyond.clone().count(),
        master.pod
    );
    Ok(act(
        beyond.map(|it| Command::Rewind(master.clone(), it.clone())),
        why,
    ))
}
