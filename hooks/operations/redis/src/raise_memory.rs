//! `raise_memory`: a higher `maxmemory` takes effect first when a migration has stopped at a full master.
//!
//! Open slots must be closed before any pod restarts, so the new value is capped by the memory limit that the pods still have.

use std::collections::BTreeMap;

use midships_engine::step::{Limits, Operation, Planning};
use midships_model::fields::Bytes;

use crate::desired::{Desired, Server, Shard};
use crate::fitting::{self, MEBIBYTE};
use crate::spelling;
use crate::steps::{Observation, RedisStep};
use crate::survey::{Run, nothing};
use crate::view::{View, ask_config_map, ask_memory, ask_nodes, ask_stateful_sets};
use crate::vocabulary::Query;

const MAXMEMORY: &str = "maxmemory";
/// The highest share of the current memory limit that data may take until the restart.
const HIGHEST_PERCENT: u64 = 85;

/// The operation, for one release.
#[derive(Clone, Debug)]
pub(crate) struct RaiseMemory {
    desired: Desired,
    run: Run,
}

impl RaiseMemory {
    pub(crate) fn new(desired: Desired, run: Run) -> Self {
        Self { desired, run }
    }

    fn standing(&self, view: View<'_>) -> Vec<Shard> {
        self.desired.standing(
            view.stateful_sets(&self.desired.full_name)
                .unwrap_or_default(),
        )
    }

    /// The servers that import slots.
    fn importing(&self, view: View<'_>) -> Vec<Server> {
        let servers = self
            .standing(view)
            .into_iter()
            .flat_map(|shard| shard.servers);
        servers
            .filter(|server| {
                view.nodes(server)
                    .is_ok_and(|nodes| !nodes.myself.expected().is_empty())
            })
            .collect()
    }

    fn bytes(&self, view: View<'_>) -> Option<u64> {
        let wanted = u64::try_from(spelling::bytes(self.desired.settings.get(MAXMEMORY)?)?).ok()?;
        let limit = Bytes(view.applied(
            &self.desired.after_config_map(),
            "/server/resources/limits/memory",
        )?)
        .mebibytes()?;
        Some(wanted.min(limit.saturating_mul(MEBIBYTE) / 100 * HIGHEST_PERCENT))
    }
}

impl Operation for RaiseMemory {
    type Step = RedisStep;

    fn name(&self) -> &'static str {
        "raise_memory"
    }

    fn phase(&self) -> &'static str {
        self.run.phase().as_str()
    }

    fn fingerprint(&self) -> String {
        self.desired.digest.clone()
    }

    fn limits(&self) -> Limits {
        Limits::default()
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        let view = View::new(seen);
        let mut queries = vec![
            ask_stateful_sets(&self.desired.full_name),
            ask_config_map(&self.desired.after_config_map()),
        ];
        queries.extend(ask_nodes(&self.standing(view)));
        queries.extend(self.importing(view).iter().map(ask_memory));
        seen.unasked(queries)
    }

    fn plan(&self, seen: &Observation) -> Planning<RedisStep> {
        let view = View::new(seen);
        let bytes = self.bytes(view).unwrap_or(0);
        let mut servers = self.importing(view);
        servers.retain(|server| {
            view.memory(server)
                .is_ok_and(|memory| (1..bytes).contains(&fitting::number(memory, MAXMEMORY)))
        });
        if servers.is_empty() {
            return nothing("no open slot is waiting for a higher maxmemory");
        }
        Planning::Steps(vec![RedisStep::ServersConfigured {
            servers,
            settings: BTreeMap::from([(MAXMEMORY.to_owned(), bytes.to_string())]),
        }])
    }
}
