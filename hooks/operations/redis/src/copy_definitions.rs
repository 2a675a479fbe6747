//! `copy_definitions`: new shards get the cluster's functions and ACL users before any slot, and new replicas get their master's users.

use midships_engine::step::{Limits, Operation, Planning, Verdict};

use crate::definitions;
use crate::desired::Desired;
use crate::steps::{Observation, RedisStep};
use crate::survey::{Run, absent, nothing};
use crate::view::View;
use crate::vocabulary::Query;

/// The operation, for one release.
#[derive(Clone, Debug)]
pub(crate) struct CopyDefinitions {
    desired: Desired,
    run: Run,
}

impl CopyDefinitions {
    pub(crate) fn new(desired: Desired, run: Run) -> Self {
        Self { desired, run }
    }
}

impl Operation for CopyDefinitions {
    type Step = RedisStep;

    fn name(&self) -> &'static str {
        "copy_definitions"
    }

    fn phase(&self) -> &'static str {
        self.run.phase().as_str()
    }

    fn fingerprint(&self) -> String {
        self.desired.digest.clone()
    }

    fn limits(&self) -> Limits {
        Limits {
            seconds: self.desired.patience_seconds,
            ..Limits::default()
        }
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        seen.unasked(definitions::queries(
            &self.desired.shards,
            self.desired.is_cluster(),
            View::new(seen),
        ))
    }

    fn plan(&self, seen: &Observation) -> Planning<RedisStep> {
        let (view, is_cluster) = (View::new(seen), self.desired.is_cluster());
        let mut shards = self.desired.shards.clone();
        // Only a cluster upgrade must not skip a server, because slots move next.
        if !is_cluster || self.run == Run::Scheduled {
            for shard in &mut shards {
                shard.servers.retain(|server| {
                    view.nodes(server).is_ok() || view.replication(server).is_ok()
                });
            }
        }
        match definitions::assess(&shards, is_cluster, view) {
            Verdict::Done => nothing("no server lacks ACL users or functions"),
            Verdict::Wait { why, .. } => absent(&why),
            Verdict::Act { .. } | Verdict::Fail(_) => {
                Planning::Steps(vec![RedisStep::DefinitionsCopied { shards, is_cluster }])
            }
        }
    }
}
