//! Cancels the atomic slot migrations of Redis 8.4 to 8.10 (`CLUSTER MIGRATION`), which can lose keys.
//!
//! Their target applies the slots as ordinary commands. If it rejects one, it only logs that, reports success, and the source deletes
//! the keys (redis/redis#16176). No check can rule that out: any client's long script makes the target respond with `BUSY`.
//! Canceling is safe at any time, because it goes to the target, which alone decides whether it takes the slots over.

use midships_client_redis::{self as redis, Request, SlotMigrationState};

use crate::view::{ClusterTopology, ObservationReader};
use crate::vocabulary::Command;

/// The commands that cancel the imports that are running on Redis masters.
pub(crate) fn cancellations(
    landscape: &ClusterTopology<'_>,
    view: ObservationReader<'_>,
) -> Vec<Command> {
    let mut commands = Vec::new();
    for one in landscape.servers().filter(|one| one.myself().is_master()) {
        let Ok(redis::Answer::SlotImports(imports)) =
            view.answer(one.server, Request::SlotMigrations)
        else {
            continue;
        };
        for import in imports {
            if import.stage == SlotMigrationState::UnderWay
                && import.to.as_ref() == Some(&one.myself().id)
            {
                let request = Request::CancelImport(import.name.clone());
                commands.push(Command::redis(&one.server.address, request));
            }
        }
    }
    commands
}
