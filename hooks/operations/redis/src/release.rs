//! The ordered lists of operations for an upgrade and for a scheduled repair.

use midships_engine::runner::PlanningTime;
use midships_engine::step::{Operation, Phase};

use crate::adjust_workloads::{ChangeStatefulSetsOperation, StatefulSetChangeKind};
use crate::announce_addresses::AnnounceAddresses;
use crate::await_pods::AWAIT_PODS;
use crate::change_replicas::ChangeReplicas;
use crate::change_role::CHANGE_ROLE;
use crate::check_access::CHECK_ACCESS;
use crate::check_data::CHECK_DATA;
use crate::configure_servers::ConfigureServers;
use crate::copy_definitions::COPY_DEFINITIONS;
use crate::create_cluster::CreateCluster;
use crate::desired::{DesiredRelease, TopologyKind};
use crate::grow_volumes::GrowVolumes;
use crate::place_slots::{MigrateSlotsOperation, MigrationPurpose};
use crate::raise_memory::RAISE_MEMORY;
use crate::readiness;
use crate::repair_members::REPAIR_MEMBERS;
use crate::repair_slots::RepairSlots;
use crate::replace_pods::REPLACE_PODS;
use crate::restart_nodes::RestartNodes;
use crate::restart_servers::RestartServers;
use crate::rotate_passwords::RotatePasswords;
use crate::spread_masters::SPREAD_MASTERS;
use crate::steps::RedisStep;
use crate::survey::OperationTrigger;

type BoxedOperation = Box<dyn Operation<Step = RedisStep>>;

/// The operations of the pre-upgrade or post-upgrade Job, in order. Those that can be undone or
/// take long are in both lists, so that either Job can finish or undo an interrupted plan.
///
/// Before Helm applies anything, no operation waits for a pod that the new values may fix. Afterwards, such pods are replaced first.
#[must_use]
pub fn operations(desired: &DesiredRelease, phase: Phase) -> Vec<BoxedOperation> {
    let (is_before, is_after) = (phase == Phase::Before, phase == Phase::After);
    let run = if is_before {
        OperationTrigger::Before
    } else {
        OperationTrigger::After
    };
    let (is_cluster, is_pinned) = (
        desired.is_cluster(),
        desired.requirements.host_path().is_some(),
    );
    let own = || desired.clone();
    let adjust = |task| ChangeStatefulSetsOperation::new(own(), task, run);
    let place = |placing| MigrateSlotsOperation::new(own(), placing, phase);
    [
        when(
            is_before && desired.kind != TopologyKind::Single,
            CHECK_ACCESS.bind(own(), run),
        ),
        when(is_before, CHECK_DATA.bind(own(), run)),
        when(is_pinned, adjust(StatefulSetChangeKind::Pin)),
        when(
            is_after && is_cluster,
            adjust(StatefulSetChangeKind::RemoveLeftovers),
        ),
        when(is_after, REPLACE_PODS.bind(own(), run)),
        // The later operations need the hook and the servers to authenticate with the same
        // password.
        when(true, RotatePasswords::new(own(), phase)),
        when(
            is_after && desired.watch().is_some(),
            readiness::PLANNER.bind(own(), run),
        ),
        when(
            desired.kind != TopologyKind::Cluster,
            CHANGE_ROLE.bind(own(), run),
        ),
        when(is_before && is_cluster, RAISE_MEMORY.bind(own(), run)),
        when(is_after && is_cluster, REPAIR_MEMBERS.bind(own(), run)),
        // The cluster is formed before slots are repaired, and open slots are closed before other
        // slots move or a master restarts.
        when(is_cluster, CreateCluster::new(own(), phase)),
        when(is_after && is_cluster, COPY_DEFINITIONS.bind(own(), run)),
        when(is_cluster, RepairSlots::new(own(), phase)),
        // Change the announced addresses before the scale-in, so that servers being removed learn
        // the new addresses while clients still use those servers.
        when(is_cluster, AnnounceAddresses::new(own(), phase)),
        when(is_cluster, place(MigrationPurpose::DrainShards)),
        when(!desired.is_standby(), ChangeReplicas::new(own(), phase)),
        when(
            is_cluster,
            place(MigrationPurpose::RebalanceSlots).deferring(),
        ),
        when(is_after, CHECK_DATA.bind(own(), run)),
        when(true, ConfigureServers::new(own(), phase)),
        when(
            is_after && desired.watch().is_some(),
            COPY_DEFINITIONS.bind(own(), run),
        ),
        when(is_cluster, RestartNodes::new(own(), phase)),
        when(!is_cluster, RestartServers::new(own(), phase)),
        // Hostnames are announced only after the last server before 7.0 has restarted.
        when(is_after && is_cluster, AnnounceAddresses::new(own(), phase)),
        when(
            is_after && is_cluster,
            place(MigrationPurpose::RebalanceSlots),
        ),
        // Volume expansion and StatefulSet recreation run last before Helm applies the manifests,
        // because they delete StatefulSets that earlier operations read.
        when(true, GrowVolumes::new(own(), phase)),
        when(is_before, adjust(StatefulSetChangeKind::Recreate)),
        when(is_after, AWAIT_PODS.bind(own(), run)),
        when(
            is_after && desired.requirements.spreads_masters,
            SPREAD_MASTERS.bind(own(), run),
        ),
        when(is_after && is_pinned, adjust(StatefulSetChangeKind::Pin)),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// The repairs of a scheduled run. None loses data, scales or restarts a healthy pod, and all plan nothing on a healthy release.
#[must_use]
pub fn repairs(desired: &DesiredRelease) -> Vec<BoxedOperation> {
    let (own, run) = (|| desired.clone(), OperationTrigger::Scheduled);
    [
        when(
            desired.requirements.host_path().is_some(),
            ChangeStatefulSetsOperation::new(own(), StatefulSetChangeKind::Pin, run),
        ),
        when(true, REPLACE_PODS.bind(own(), run)),
        when(desired.is_cluster(), REPAIR_MEMBERS.bind(own(), run)),
        when(
            desired.is_cluster() || desired.watch().is_some(),
            COPY_DEFINITIONS.bind(own(), run),
        ),
        when(desired.is_cluster(), RepairSlots::scheduled(own())),
        when(desired.watch().is_some(), CHANGE_ROLE.bind(own(), run)),
        when(
            desired.requirements.spreads_masters,
            SPREAD_MASTERS.bind(own(), run),
        ),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn when(
    applies: bool,
    operation: impl Operation<Step = RedisStep> + 'static,
) -> Option<BoxedOperation> {
    if applies {
        Some(Box::new(operation))
    } else {
        None
    }
}

/// Whether a hook Job plans all operations up front, or each just before it runs. The pre-upgrade
/// Job plans all first, so that an unsafe upgrade fails before anything changes.
#[must_use]
pub fn surveys(phase: Phase) -> PlanningTime {
    match phase {
        Phase::Before => PlanningTime::First,
        Phase::After => PlanningTime::InTurn,
    }
}
