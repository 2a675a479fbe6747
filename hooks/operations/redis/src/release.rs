//! Everything that a release needs done around an upgrade: its operations in their order.

use midships_engine::runner::Surveys;
use midships_engine::step::{Operation, Phase};

use crate::adjust_workloads::{AdjustWorkloads, Task};
use crate::announce_addresses::AnnounceAddresses;
use crate::await_pods::AwaitPods;
use crate::change_replicas::ChangeReplicas;
use crate::change_role::ChangeRole;
use crate::check_access::CheckAccess;
use crate::check_data::CheckData;
use crate::configure_servers::ConfigureServers;
use crate::copy_definitions::CopyDefinitions;
use crate::create_cluster::CreateCluster;
use crate::desired::{Desired, Kind};
use crate::grow_volumes::GrowVolumes;
use crate::place_slots::{PlaceSlots, Placing};
use crate::raise_memory::RaiseMemory;
use crate::repair_members::RepairMembers;
use crate::repair_slots::RepairSlots;
use crate::replace_pods::ReplacePods;
use crate::restart_nodes::RestartNodes;
use crate::restart_servers::RestartServers;
use crate::rotate_passwords::RotatePasswords;
use crate::spread_masters::SpreadMasters;
use crate::steps::RedisStep;
use crate::survey::Run;

/// An operation on a release.
type OnRelease = Box<dyn Operation<Step = RedisStep>>;

/// The operations of a phase. Those whose plans can be undone or take long are in both, so that either phase can settle an open plan.
///
/// Before Helm applies anything, no operation waits for a pod that the new values may fix. Afterwards, such pods are replaced first.
#[must_use]
pub fn operations(desired: &Desired, phase: Phase) -> Vec<OnRelease> {
    let (is_before, is_after) = (phase == Phase::Before, phase == Phase::After);
    let run = if is_before { Run::Before } else { Run::After };
    let (is_cluster, is_pinned) = (
        desired.is_cluster(),
        desired.requirements.host_path().is_some(),
    );
    let own = || desired.clone();
    let adjust = |task| AdjustWorkloads::new(own(), task, run);
    let place = |placing| PlaceSlots::new(own(), placing, phase);
    [
        when(
            is_before && desired.kind != Kind::Single,
            CheckAccess::new(own(), run),
        ),
        when(is_before, CheckData::new(own(), run)),
        when(is_pinned, adjust(Task::Pin)),
        when(is_after && is_cluster, adjust(Task::RemoveLeftovers)),
        when(is_after, ReplacePods::new(own(), run)),
        // Others show servers the password, and have them show it to each other.
        when(true, RotatePasswords::new(own(), phase)),
        when(!is_cluster, ChangeRole::new(own(), run)),
        when(is_before && is_cluster, RaiseMemory::new(own(), run)),
        when(is_after && is_cluster, RepairMembers::new(own(), run)),
        // Servers are one cluster before slots are repaired, and no slot is open when others move or a master restarts.
        when(is_cluster, CreateCluster::new(own(), phase)),
        when(is_after && is_cluster, CopyDefinitions::new(own(), run)),
        when(is_cluster, RepairSlots::new(own(), phase)),
        // Servers that leave are to hear of it as well, as long as anybody talks to them.
        when(is_cluster, AnnounceAddresses::new(own(), phase)),
        when(is_cluster, place(Placing::DrainShards)),
        when(!desired.is_standby(), ChangeReplicas::new(own(), phase)),
        when(is_cluster, place(Placing::RebalanceSlots).deferring()),
        when(is_after, CheckData::new(own(), run)),
        when(true, ConfigureServers::new(own(), phase)),
        when(
            is_after && desired.watch().is_some(),
            CopyDefinitions::new(own(), run),
        ),
        when(is_cluster, RestartNodes::new(own(), phase)),
        when(!is_cluster, RestartServers::new(own(), phase)),
        when(is_after && is_cluster, place(Placing::RebalanceSlots)),
        // These two come last before Helm: others look at the StatefulSets that they delete.
        when(true, GrowVolumes::new(own(), phase)),
        when(is_before, adjust(Task::Recreate)),
        when(is_after, AwaitPods::new(own(), run)),
        when(
            is_after && desired.requirements.zones.enabled,
            SpreadMasters::new(own(), run),
        ),
        when(is_after && is_pinned, adjust(Task::Pin)),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// The repairs of a scheduled run. None loses data, scales or restarts a healthy pod, and all plan nothing on a healthy release.
#[must_use]
pub fn repairs(desired: &Desired) -> Vec<OnRelease> {
    let (own, run) = (|| desired.clone(), Run::Scheduled);
    [
        when(
            desired.requirements.host_path().is_some(),
            AdjustWorkloads::new(own(), Task::Pin, run),
        ),
        when(true, ReplacePods::new(own(), run)),
        when(desired.is_cluster(), RepairMembers::new(own(), run)),
        when(
            desired.kind != Kind::Single,
            CopyDefinitions::new(own(), run),
        ),
        when(desired.is_cluster(), RepairSlots::scheduled(own())),
        when(desired.watch().is_some(), ChangeRole::new(own(), run)),
        when(
            desired.requirements.zones.enabled,
            SpreadMasters::new(own(), run),
        ),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn when(applies: bool, operation: impl Operation<Step = RedisStep> + 'static) -> Option<OnRelease> {
    if applies {
        Some(Box::new(operation))
    } else {
        None
    }
}

/// When they are surveyed: before Helm has changed anything, what one of them refuses is refused before another one acts.
#[must_use]
pub fn surveys(phase: Phase) -> Surveys {
    match phase {
        Phase::Before => Surveys::First,
        Phase::After => Surveys::InTurn,
    }
}
