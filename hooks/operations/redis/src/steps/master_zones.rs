//! Chooses the switchovers after which a majority of a cluster's masters survives the loss of any zone, or of any node.

use std::collections::{BTreeSet, VecDeque};

use midships_engine::step::{Limits, Problem, Verdict};
use midships_model::zones::{critical_zone, is_critical};
use midships_operations_workloads::verdict::wait;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior, switchover_limits};
use super::serving::serving;
use crate::desired::{Server, Shard};
use crate::query::Observation;
use crate::view::{ObservationReader, ask_health, ask_nodes, describe_failures};
use crate::vocabulary::{Answer, Command, Query};

/// A possible switchover: the zone of a master, and the zone of one of its replicas.
type ZoneSwitchover<'a> = (&'a str, &'a str);

/// Spreads the masters across zones.
pub(crate) struct SpreadMastersStep<'a> {
    pub domain: FailureDomain,
    pub cluster: &'a str,
    pub shards: &'a [Shard],
}

/// What can fail together.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub enum FailureDomain {
    /// A zone. The user has asked for this spread, so it must succeed.
    #[default]
    Zone,
    /// A node. The masters are spread as far as the nodes allow.
    Node,
}

impl StepBehavior for SpreadMastersStep<'_> {
    fn shards(&self) -> &[Shard] {
        self.shards
    }

    fn limits(&self) -> Limits {
        switchover_limits(self.shards)
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        queries(self.domain, self.cluster, self.shards)
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(assess(self.domain, self.cluster, self.shards, seen))
    }
}

pub(crate) fn queries(domain: FailureDomain, cluster: &str, shards: &[Shard]) -> Vec<Query> {
    let servers = ask_nodes(shards).chain(ask_health(shards));
    let places = match domain {
        FailureDomain::Zone => Query::Zones(cluster.to_owned()),
        FailureDomain::Node => Query::Inventory(cluster.to_owned()),
    };
    servers.chain([places]).collect()
}

/// Switches over one shard at a time, and only while the whole cluster is healthy.
pub(crate) fn assess(
    domain: FailureDomain,
    cluster: &str,
    shards: &[Shard],
    seen: &Observation,
) -> Verdict<Command> {
    evaluate(domain, cluster, shards, seen).unwrap_or_else(wait)
}

fn evaluate(
    domain: FailureDomain,
    cluster: &str,
    shards: &[Shard],
    seen: &Observation,
) -> Result<Verdict<Command>, String> {
    let view = ObservationReader::new(seen);
    let landscape = view
        .landscape(shards)
        .map_err(|silent| describe_failures(&silent))?;
    if let Verdict::Wait { why, .. } = serving(&landscape, view) {
        return Err(why);
    }
    let (noun, places) = match (domain, seen.answer(&Query::Zones(cluster.to_owned()))) {
        (FailureDomain::Zone, Some(Ok(Answer::Zones(zones)))) => ("zone", zones.clone()),
        (FailureDomain::Zone, _) => {
            return Err("cannot list EndpointSlices from the Kubernetes API".to_owned());
        }
        (FailureDomain::Node, _) => {
            let inventory = view
                .inventory(cluster)
                .map_err(|silent| describe_failures(&[silent]))?;
            let pods = inventory.members.iter().map(|member| &member.pod);
            (
                "node",
                pods.map(|pod| (pod.name.clone(), pod.node.clone()))
                    .collect(),
            )
        }
    };
    let zone = |server: &Server| {
        let found = places.get(&server.pod).and_then(Option::as_deref);
        found.ok_or_else(|| format!("the {noun} of pod {} is unknown", server.pod))
    };
    let (mut masters, mut switches, mut replicas) = (Vec::new(), Vec::new(), Vec::new());
    for shard in shards {
        let master = landscape
            .owner(shard)
            .ok_or_else(|| format!("shard {} has no master", shard.number))?;
        masters.push(zone(master.server)?);
        for replica in shard.servers.iter().filter(|one| *one != master.server) {
            switches.push((zone(master.server)?, zone(replica)?));
            replicas.push(replica);
        }
    }
    let Some((critical, held)) = critical_zone(&masters, masters.len()) else {
        return Ok(Verdict::Done);
    };
    let why = format!(
        "{noun} {critical} holds {held} of {} masters",
        masters.len()
    );
    Ok(
        match next_switch(critical, &masters, &switches).and_then(|index| replicas.get(index)) {
            Some(replica) => Verdict::Act {
                commands: vec![Command::switchover(&replica.address)],
                why: format!("{why}; switching over to pod {}", replica.pod),
            },
            None if domain == FailureDomain::Node => Verdict::Done,
            None => Verdict::Fail(Problem {
                object: "zones.enabled".to_owned(),
                why: format!("{why}, and no switchover can change that"),
                remedy: "raise shards.replicasPerShard so that every zone has replicas, or set \
                     zones.enabled to false"
                    .to_owned(),
            }),
        },
    )
}

/// Chooses the next switchover that helps move a master out of the zone with too many. It finds the
/// shortest path of switchovers from that zone to a zone with room, and returns the last one.
/// Starting at the end never overfills a zone, and makes room for the switchover before it.
fn next_switch<'a>(
    critical: &'a str,
    masters: &[&str],
    switches: &[ZoneSwitchover<'a>],
) -> Option<usize> {
    let (mut queue, mut visited) = (VecDeque::from([critical]), BTreeSet::from([critical]));
    while let Some(zone) = queue.pop_front() {
        for (index, &(from, to)) in switches.iter().enumerate() {
            if from != zone || !visited.insert(to) {
                continue;
            }
            let held = masters.iter().filter(|master| **master == to).count();
            if !is_critical(held + 1, masters.len()) {
                return Some(index);
            }
            queue.push_back(to);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_shards_are_spread_whenever_they_use_three_zones() {
        let pairs = [
            ("a", "b"),
            ("b", "a"),
            ("a", "c"),
            ("c", "a"),
            ("b", "c"),
            ("c", "b"),
        ];
        for case in 0..216 {
            let mut shards = [case % 6, case / 6 % 6, case / 36].map(|index| pairs[index]);
            let zones: BTreeSet<&str> =
                shards.iter().flat_map(|shard| [shard.0, shard.1]).collect();
            for _ in 0..4 {
                let masters = shards.map(|shard| shard.0);
                if let Some((critical, _)) = critical_zone(&masters, 3)
                    && let Some(index) = next_switch(critical, &masters, &shards)
                {
                    shards[index] = (shards[index].1, shards[index].0);
                }
            }
            let is_spread = critical_zone(&shards.map(|shard| shard.0), 3).is_none();
            assert_eq!(is_spread, zones.len() == 3, "{shards:?}");
        }
    }
}
