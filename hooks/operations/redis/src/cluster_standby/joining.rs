//! The steps that prepare the servers of a promoted standby for cluster formation, which the
//! regular `RedisStep`s then perform.

use midships_client_redis::SLOTS;
use midships_client_redis::site_role::RoleChangeCommand;
use midships_engine::step::Verdict;
use midships_operations_workloads::verdict::{act, wait};

use super::site::{Assessment, ClusterSite, RespondingServer};
use crate::query::Observation;
use crate::shard_slots::ShardSlots;
use crate::view::{ObservationReader, ServerClusterView};

/// Makes each promoted master give up the slots that are not assigned to its shard. A server claims
/// every slot in which it has a key, so a stray key could otherwise take a slot from the shard that
/// has the slot's data.
pub(super) fn stray_slots_dropped(
    masters: &ClusterSite,
    slots: &[ShardSlots],
    seen: &Observation,
) -> Assessment {
    let (landscape, mut orders) = (
        ObservationReader::new(seen).landscape(&masters.shards)?,
        Vec::new(),
    );
    for (shard, master) in landscape.numbered() {
        let own = slots.iter().find(|it| it.shard == shard);
        let stray = own
            .map(|own| master.myself().slots.without(&own.slots))
            .filter(|it| !it.is_empty());
        orders.extend(
            masters
                .member(&master.server.pod, seen)
                .zip(stray)
                .map(|(one, stray)| one.order(RoleChangeCommand::DropSlots(stray))),
        );
    }
    Ok(act(orders, "giving up the slots of stray keys"))
}

/// Whether a server is left outside the cluster after a promotion: it is still a standby replica,
/// or it has keys but knows no other cluster node.
pub(super) fn is_left_over(one: RespondingServer, seen: &Observation) -> bool {
    let is_alone = |nodes| {
        ServerClusterView {
            server: one.server,
            nodes,
        }
        .is_alone()
    };
    one.is_standby()
        || (one.has_keys()
            && ObservationReader::new(seen)
                .nodes(one.server)
                .is_ok_and(is_alone))
}

/// Whether the servers other than those in `pods` together own every hash slot.
pub(super) fn others_serve(site: &ClusterSite, pods: &[String], seen: &Observation) -> bool {
    let others = site.only(|server| !pods.contains(&server.pod));
    ObservationReader::new(seen)
        .answering(&others.shards)
        .owned()
        .len()
        == SLOTS
}

/// Restarts servers without their data, because only an empty node can become a replica.
///
/// The data is discarded only while the promoted masters own every slot. Until then, it may be the
/// last copy of a shard.
pub(super) fn servers_reset(site: &ClusterSite, pods: &[String], seen: &Observation) -> Assessment {
    let listed = site.only(|server| pods.contains(&server.pod));
    let orders: Vec<_> = listed
        .members(seen)
        .filter(|one| is_left_over(*one, seen))
        .map(|one| one.order(RoleChangeCommand::Join))
        .collect();
    if orders.is_empty() {
        return listed.all_respond(seen).map(|()| Verdict::Done);
    }
    if !others_serve(site, pods, seen) {
        return Ok(wait(
            "a promoted master does not respond, so the other copies are kept",
        ));
    }
    let why = format!("restarting {} servers as empty replicas", orders.len());
    Ok(act(orders, why))
}
