//! The operations that run before and after an upgrade of a release, in order.

use midships_engine::runner::PlanningTime;
use midships_engine::step::Operation;

use crate::add_brokers::AddBrokers;
use crate::change_name_servers::ChangeNameServers;
use crate::declare_topics::DeclareTopics;
use crate::desired::{DesiredRelease, Phase};
use crate::elected::ElectedMastersOperation;
use crate::grow_volumes::GrowVolumes;
use crate::recovery::{RecoveryOperation, RecoveryTask};
use crate::remove_brokers::RemoveBrokers;
use crate::renew_pods::RecreatePodsOperation;
use crate::restart_brokers::RestartBrokers;
use crate::restart_name_servers::RestartNameServers;
use crate::steps::RocketmqStep;

/// A type-erased operation on a release.
type BoxedOperation = Box<dyn Operation<Step = RocketmqStep>>;

/// Builds an operation. With controllers, wraps it so that it observes the elected masters first.
fn operation<O>(
    desired: &DesiredRelease,
    phase: Phase,
    make: fn(DesiredRelease, Phase) -> O,
) -> BoxedOperation
where
    O: Operation<Step = RocketmqStep> + 'static,
{
    if desired.is_elected() {
        Box::new(ElectedMastersOperation::new(desired.clone(), phase, make))
    } else {
        Box::new(make(desired.clone(), phase))
    }
}

/// The operations of a phase, in the order in which they run.
///
/// 1. Pods that do not serve are replaced first, because everything else waits for them.
/// 2. Brokers get the new name server list, so that other name servers list them while one
///    restarts.
/// 3. New groups are filled before any serving broker stops, because clients then switch to them.
/// 4. Brokers restart last, as RocketMQ's upgrade guidance recommends.
#[must_use]
pub fn operations(desired: &DesiredRelease, phase: Phase) -> Vec<BoxedOperation> {
    ordered(desired, desired, phase)
}

/// Like `operations`, but `brokers.discardUnreadMessages` permits data loss only on brokers that a
/// scale-in removes, and not on the remaining ones.
#[must_use]
pub fn operations_keeping_data(desired: &DesiredRelease, phase: Phase) -> Vec<BoxedOperation> {
    ordered(&keeping_data(desired), desired, phase)
}

fn keeping_data(desired: &DesiredRelease) -> DesiredRelease {
    let mut desired = desired.clone();
    desired.drain.discard_unread = false;
    desired
}

/// Lists the operations of a phase in order. Those that remove brokers use `scaling` as their
/// desired state, and all others use `desired`.
fn ordered(
    desired: &DesiredRelease,
    scaling: &DesiredRelease,
    phase: Phase,
) -> Vec<BoxedOperation> {
    let removal = operation(scaling, phase, RemoveBrokers::new);
    let mut operations = renewal(desired, phase);
    if phase == Phase::After {
        operations.push(recovery(RecoveryTask::DeleteLeftovers, scaling, phase));
    } else {
        operations.push(recovery(RecoveryTask::CheckBrokerNames, desired, phase));
    }
    operations.push(operation(desired, phase, ChangeNameServers::new));
    if phase == Phase::After {
        operations.extend(pinning(RecoveryTask::PinAllPods, desired, phase));
    }
    operations.push(recovery(RecoveryTask::RestoreKeyValues, desired, phase));
    let (first, last) = match phase {
        Phase::After => (Some(removal), None),
        // Brokers being removed become read-only as late as possible, so that clients can use them
        // while others restart.
        Phase::Before => (None, Some(removal)),
    };
    operations.extend(first);
    operations.push(operation(desired, phase, AddBrokers::new));
    operations.push(Box::new(RestartNameServers::new(desired.clone(), phase)));
    operations.push(operation(desired, phase, RestartBrokers::new));
    if phase == Phase::After && desired.declared.serves_order {
        operations.push(recovery(RecoveryTask::ServeOrder, desired, phase));
    }
    operations.extend(last);
    if phase == Phase::Before {
        operations.push(recovery(RecoveryTask::ResetStatefulSets, desired, phase));
        // This must act last, because it deletes StatefulSets that the other operations read.
        operations.push(Box::new(GrowVolumes::new(desired.clone())));
    } else {
        operations.push(recovery(RecoveryTask::CheckLostVolumes, desired, phase));
    }
    // Declare topics only after the check for lost volumes. Otherwise producers could write to an
    // empty master whose replica has the only copy of its messages.
    let declares = !desired.declared.topics.is_empty() || !desired.declared.groups.is_empty();
    if declares && !desired.brokers.is_empty() {
        operations.push(Box::new(DeclareTopics::new(desired.clone(), phase)));
    }
    operations
}

/// The operations of a scheduled self-healing run. They lose no data, never scale or restart a healthy pod, and plan nothing on a
/// healthy release.
#[must_use]
pub fn repairs(desired: &DesiredRelease) -> Vec<BoxedOperation> {
    let phase = Phase::After;
    let desired = &keeping_data(desired);
    let mut repairs = renewal(desired, phase);
    repairs.push(recovery(RecoveryTask::RestoreKeyValues, desired, phase));
    repairs.push(operation(desired, phase, AddBrokers::repairing));
    repairs.push(recovery(RecoveryTask::ReopenBrokers, desired, phase));
    repairs
}

/// The operation that makes masters writable again after another operation left them read-only.
#[must_use]
pub fn reopening(desired: &DesiredRelease, phase: Phase) -> Vec<BoxedOperation> {
    vec![recovery(RecoveryTask::ReopenBrokers, desired, phase)]
}

/// The operations that replace failing pods, so that they start from the current pod template.
#[must_use]
pub fn renewal(desired: &DesiredRelease, phase: Phase) -> Vec<BoxedOperation> {
    // Pin HostPath pods to their nodes before any is replaced, so that each returns to the node
    // with its data.
    let mut operations = Vec::from_iter(pinning(RecoveryTask::PinKnownPods, desired, phase));
    operations.push(Box::new(RecreatePodsOperation::new(desired.clone(), phase)));
    operations
}

fn recovery(task: RecoveryTask, desired: &DesiredRelease, phase: Phase) -> BoxedOperation {
    Box::new(RecoveryOperation::new(task, desired.clone(), phase))
}

fn pinning(task: RecoveryTask, desired: &DesiredRelease, phase: Phase) -> Option<BoxedOperation> {
    (!desired.host_paths.is_empty()).then(|| recovery(task, desired, phase))
}

/// When a phase's operations are planned. The pre-upgrade phase plans all of them before it runs
/// any, so that a rejected upgrade changes nothing.
#[must_use]
pub fn surveys(phase: Phase) -> PlanningTime {
    match phase {
        Phase::Before => PlanningTime::First,
        Phase::After => PlanningTime::InTurn,
    }
}
