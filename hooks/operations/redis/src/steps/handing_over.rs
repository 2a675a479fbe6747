//! Moves the master role to servers that a scale-in keeps, and waits until those are in sync.

use midships_engine::step::{Limits, Verdict};
use midships_operations_workloads::verdict::{act, remembering, wait};

use super::condition::{Assessment, PendingReason, StepBehavior, switchover_limits};
use crate::desired::Shard;
use crate::guard;
use crate::query::Observation;
use crate::view::{ObservationReader, ask_health, without_master};
use crate::vocabulary::{Command, Query};

/// The key under which the step remembers, between polls, that one of the servers being removed was
/// a master.
const LEAVES: &str = "leaves";

/// Switches over from the masters that are being removed.
pub(crate) struct ScaleInSwitchoverStep<'a> {
    pub shards: &'a [Shard],
    pub staying: &'a [Shard],
}

impl StepBehavior for ScaleInSwitchoverStep<'_> {
    fn shards(&self) -> &[Shard] {
        self.shards
    }

    fn rejoins(&self) -> bool {
        true
    }

    fn limits(&self) -> Limits {
        switchover_limits(self.shards)
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        ask_health(self.shards).collect()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        let landscape = &view.landscape(self.shards)?;
        let mut lacking = Vec::new();
        for shard in landscape.shards() {
            let Some(stay) = self.staying.iter().find(|stay| stay.number == shard.number) else {
                continue;
            };
            let Some(master) = landscape.master(shard) else {
                return Ok(Verdict::Fail(without_master(shard)));
            };
            if !stay.servers.contains(master.server) {
                let heir =
                    guard::heir(stay, master.server, landscape, view).map_err(PendingReason)?;
                let (from, to) = (&master.server.pod, &heir.pod);
                // Switch over only after a second poll confirms that the server is a master,
                // because the first may predate the last role change. Handle one shard at a time,
                // because all masters vote on each switchover.
                if !seen.memory.contains_key(LEAVES) {
                    let why = format!(
                        "pod {from} is a master and needs a switchover before it is removed"
                    );
                    return Ok(remembering(why, LEAVES, 1));
                }
                let why =
                    format!("switching over to pod {to} from pod {from}, which is being removed");
                return Ok(act([Command::switchover(&heir.address)], why));
            }
            for one in landscape.of(stay) {
                let state = view.cluster(one.server)?.text("cluster_state");
                if state != Some("ok") {
                    let pod = &one.server.pod;
                    lacking.push(format!("pod {pod} reports cluster_state:fail"));
                }
                if one.server != master.server
                    && let Err(why) = guard::in_step(one.server, master.server, view)
                {
                    lacking.push(why);
                }
            }
        }
        Ok(if lacking.is_empty() {
            Verdict::Done
        } else {
            wait(lacking.join("; "))
        })
    }
}
