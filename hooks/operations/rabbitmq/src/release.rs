//! The operations of each Job, in order.

use std::sync::Arc;

use midships_engine::remedy::Remedy::{Rollback, Upgrade};
use midships_engine::runner::PlanningTime;
use midships_engine::step::{
    Limits, Operation, OperationIdentity, Phase, PlanningOutcome, Problem,
};

use crate::cluster::{Observation, ObservedCluster, PendingReason};
use crate::plans::{
    JobKind, Plan, PlanContext, definitions, membership, recovery, rollout, storage, version,
};
use crate::steps::{ROUNDS, RabbitmqStep};
use crate::{DesiredRelease, Query};

type Planner = fn(&PlanContext<'_>) -> Plan;

/// The operations of the pre-upgrade Job. None waits for a pod that the new values may fix. Nodes
/// that lost their data are removed from the cluster here, because with `helm --wait` the
/// post-upgrade Job starts only when all pods are ready.
const BEFORE: &[(&str, Planner)] = &[
    ("check_immutable_fields", storage::check_immutable),
    ("check_version", version::check_version),
    ("check_inter_node_tls", rollout::check_inter_node_tls),
    ("check_topology", definitions::check_topology),
    ("limit_joins", membership::limit_joins),
    // Access is granted both before and after a recovery. The recovery needs the hook's RabbitMQ
    // user, and may itself bring back the nodes on which that user can be given access.
    ("grant_access", definitions::grant_access),
    ("force_recovery", recovery::force_recovery),
    ("rotate_cookie", rollout::rotate_cookie),
    ("grant_access", definitions::grant_access),
    ("replace_nodes", recovery::replace_nodes),
    // Limit joins again after nodes were replaced. A replaced node may be the only one that a
    // scale-in keeps, and without the limit it would let the removed nodes rejoin.
    ("limit_joins", membership::limit_joins),
    ("remove_nodes", membership::remove_nodes),
    ("enable_feature_flags", version::enable_flags),
    // These operations run last, because they delete the StatefulSet that the earlier ones read.
    ("grow_volumes", storage::grow_volumes),
    ("recreate_stateful_sets", storage::reset_stateful_set),
];

const AFTER: &[(&str, Planner)] = &[
    ("check_version", version::check_version),
    ("check_inter_node_tls", rollout::check_inter_node_tls),
    ("replace_pods", rollout::replace_pods),
    ("await_agents", rollout::await_agents),
    // Check the version again once the agents respond. After a reinstall, only they know which
    // RabbitMQ version wrote the data.
    ("check_version", version::check_version),
    ("replace_unmanaged_pods", rollout::replace_unmanaged_pods),
    ("limit_joins", membership::limit_joins),
    ("force_recovery", recovery::force_recovery),
    ("rotate_cookie", rollout::rotate_cookie),
    ("grant_access", definitions::grant_access),
    ("replace_nodes", recovery::replace_nodes),
    ("add_nodes", membership::add_nodes),
    ("remove_nodes", membership::remove_nodes),
    ("rotate_passwords", definitions::rotate_passwords),
    ("enable_feature_flags", version::enable_flags),
    ("restart_nodes", rollout::restart_nodes),
    ("rotate_cookie", rollout::rotate_cookie),
    ("await_cluster", rollout::await_cluster),
    ("enable_khepri", version::enable_khepri),
    // Import definitions after the restart, because they may need a plugin that it enabled.
    ("import_definitions", definitions::import_definitions),
    ("declare_topology", definitions::declare_topology),
    ("grow_queues", membership::grow_queues),
    ("rebalance_leaders", membership::rebalance_leaders),
    ("verify_cluster", rollout::verify_cluster),
];

/// The operations of a scheduled self-healing run. It finishes an interrupted forced recovery or
/// cookie rotation, but never starts one.
const SCHEDULED: &[(&str, Planner)] = &[
    ("replace_pods", rollout::replace_pods),
    ("force_recovery", recovery::force_recovery),
    ("rotate_cookie", rollout::rotate_cookie),
    ("grant_access", definitions::grant_access),
    ("replace_nodes", recovery::replace_nodes),
    ("remove_nodes", membership::remove_nodes),
    ("grow_queues", membership::grow_queues),
];

/// An operation on a RabbitMQ release.
#[derive(Clone)]
pub struct RabbitmqOperation {
    name: &'static str,
    planner: Planner,
    desired: Arc<DesiredRelease>,
    run: JobKind,
}

/// The operations of a hook phase.
#[must_use]
pub fn operations(desired: &DesiredRelease, phase: Phase) -> Vec<RabbitmqOperation> {
    match phase {
        Phase::Before => bind(BEFORE, desired, JobKind::Before),
        Phase::After => bind(AFTER, desired, JobKind::After),
    }
}

/// The self-healing repairs.
#[must_use]
pub fn repairs(desired: &DesiredRelease) -> Vec<RabbitmqOperation> {
    bind(SCHEDULED, desired, JobKind::Scheduled)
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

fn bind(
    table: &[(&'static str, Planner)],
    desired: &DesiredRelease,
    run: JobKind,
) -> Vec<RabbitmqOperation> {
    let desired = Arc::new(desired.clone());
    table
        .iter()
        .map(|&(name, planner)| RabbitmqOperation {
            name,
            planner,
            desired: Arc::clone(&desired),
            run,
        })
        .collect()
}

impl RabbitmqOperation {
    fn evaluate(&self, seen: &Observation) -> Result<PlanningOutcome<RabbitmqStep>, PendingReason> {
        let desired = &*self.desired;
        let cluster = ObservedCluster::observe(seen, &desired.names, desired.values.replicas)?;
        let is_installed = cluster.set().is_some();
        let goals = (self.planner)(&PlanContext {
            desired,
            cluster,
            run: self.run,
        })?;
        Ok(if !goals.is_empty() {
            PlanningOutcome::Steps(
                goals
                    .into_iter()
                    .map(|goal| RabbitmqStep::new(desired, goal))
                    .collect(),
            )
        } else if is_installed {
            PlanningOutcome::Nothing {
                why: "no change is needed".to_owned(),
            }
        } else {
            PlanningOutcome::Absent {
                why: "the StatefulSet does not exist".to_owned(),
            }
        })
    }
}

impl Operation for RabbitmqOperation {
    type Step = RabbitmqStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity {
            name: self.name,
            phase: match self.run {
                JobKind::Before => Phase::Before.as_str(),
                JobKind::After | JobKind::Scheduled => Phase::After.as_str(),
            },
            fingerprint: self.desired.fingerprint.clone(),
            limits: Limits {
                seconds: self.desired.values.restart_seconds().into(),
                rounds: ROUNDS,
                ..Limits::default()
            },
        }
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        match self.evaluate(seen) {
            Err(PendingReason::Queries(queries)) => queries,
            _ => Vec::new(),
        }
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RabbitmqStep> {
        let why = match self.evaluate(seen) {
            Ok(planning) => return planning,
            Err(PendingReason::Refused(problem)) => return PlanningOutcome::Refused(problem),
            Err(PendingReason::Queries(_)) => "the current state has not been read yet".to_owned(),
            Err(PendingReason::Wait(why)) => why,
        };
        PlanningOutcome::Wait {
            otherwise: Problem {
                object: format!("StatefulSet {}", self.desired.names.stateful_set),
                why: why.clone(),
                remedy: format!(
                    "check the logs of the pod's `agent` and `rabbitmq` containers, then {Upgrade} with corrected values or {Rollback}"
                ),
            },
            why,
        }
    }
}
