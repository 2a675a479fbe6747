//! The queries and planning results that several operations share.

use midships_client_rocketmq::Request;
use midships_engine::step::{Limits, PlanningOutcome, Problem, RequestFailure};

use crate::desired::{Broker, DesiredRelease, Phase};
use crate::steps::RocketmqStep;
use crate::view::{BrokerSettings, ObservationReader, PERMISSION_SETTING};
use crate::vocabulary::Query;

/// The limits of planning. Only the post-upgrade phase has to wait for pods to start.
pub(crate) fn limits(desired: &DesiredRelease, phase: Phase) -> Limits {
    let usual = Limits::default();
    Limits {
        seconds: match phase {
            Phase::Before => usual.seconds,
            Phase::After => desired.patience_seconds,
        },
        ..usual
    }
}

/// The queries that distinguish RocketMQ versions which report the same version ordinal.
pub(crate) fn naming_queries(desired: &DesiredRelease, view: ObservationReader<'_>) -> Vec<Query> {
    desired
        .brokers
        .iter()
        .filter(|broker| {
            view.settings(&broker.address)
                .is_ok_and(|found| found.version.is_ambiguous())
        })
        .map(|broker| Query::rocketmq(&broker.address, Request::RuntimeInformation))
        .collect()
}

/// The settings of all these brokers. If one does not respond or has an unknown version, returns
/// the result that postpones or rejects the operation.
pub(crate) fn settings_of<'a>(
    desired: &'a DesiredRelease,
    brokers: &[&'a Broker],
    view: ObservationReader<'a>,
) -> Result<Vec<(&'a Broker, BrokerSettings<'a>)>, Box<PlanningOutcome<RocketmqStep>>> {
    let mut settings = Vec::new();
    let mut silent = Vec::new();
    for &broker in brokers {
        match view.settings(&broker.address) {
            Ok(found) => settings.push((broker, found)),
            Err(unanswered) => silent.push(format!(
                "{}: {}",
                view.describe_pod(&desired.full_name, &broker.pod),
                unanswered.why
            )),
        }
    }
    if !silent.is_empty() {
        return Err(Box::new(PlanningOutcome::Wait {
            why: format!("brokers are not responding: {}", silent.join("; ")),
            otherwise: Problem {
                object: "brokers".to_owned(),
                why: format!("not responding: {}", silent.join("; ")),
                remedy: "upgrade with corrected values or roll back; if a node is down, restore it and retry the upgrade"
                    .to_owned(),
            },
        }));
    }
    for (broker, found) in &settings {
        let named = if found.version.is_ambiguous() {
            match view.is_named(&broker.address) {
                Ok(named) => named,
                Err(unanswered) => {
                    return Err(Box::new(wait_for_unresponsive(
                        &unanswered.object,
                        &unanswered.why,
                    )));
                }
            }
        } else {
            true
        };
        if found.version.reloads_name_servers().is_none() || !named {
            return Err(Box::new(PlanningOutcome::Refused(Problem {
                object: format!("broker {}", broker.pod),
                why: format!(
                    "unknown RocketMQ version {}: cannot determine whether it reloads its name server list without a restart",
                    found.version
                ),
                remedy: "use a RocketMQ release from 4.5.0 to 5.x, or a hook image that supports this version"
                    .to_owned(),
            })));
        }
    }
    Ok(settings)
}

/// Waits while a master is read-only or a broker's pod is terminating.
pub(crate) fn check_all_open(
    desired: &DesiredRelease,
    view: ObservationReader<'_>,
    settings: &[(&Broker, BrokerSettings<'_>)],
) -> Option<PlanningOutcome<RocketmqStep>> {
    let cluster = &desired.full_name;
    let stopping = view.pods(cluster).unwrap_or_default();
    for (broker, found) in settings {
        let pod = stopping.iter().find(|pod| pod.name == broker.pod);
        let (why, remedy) = if pod.is_some_and(|pod| pod.terminating) {
            (
                view.describe_pod(cluster, &broker.pod),
                "wait until the pod is ready, then retry the upgrade",
            )
        } else if broker.is_master() && !found.is_open() {
            (
                format!(
                    "it is read-only (`{PERMISSION_SETTING}` is {}), so stopping another broker would make sends fail",
                    found.permission()
                ),
                "make it writable (mqadmin updateBrokerConfig -k brokerPermission -v 6), then retry the upgrade",
            )
        } else {
            continue;
        };
        return Some(waiting(Problem {
            object: format!("broker {}", broker.pod),
            why,
            remedy: remedy.to_owned(),
        }));
    }
    None
}

/// Waits for an object that does not respond, and refuses if the wait times out.
pub(crate) fn wait_for_unresponsive(object: &str, why: &str) -> PlanningOutcome<RocketmqStep> {
    waiting(Problem {
        object: object.to_owned(),
        why: why.to_owned(),
        remedy: "check that it is running and reachable from the hook Job, then retry".to_owned(),
    })
}

/// The result of planning when the release has no StatefulSets.
pub(crate) fn release_absent() -> PlanningOutcome<RocketmqStep> {
    PlanningOutcome::Absent {
        why: "this release has no StatefulSets yet".to_owned(),
    }
}

/// A planning result that waits for a problem to go away, and rejects the operation with that
/// problem if it persists.
pub(crate) fn waiting(problem: Problem) -> PlanningOutcome<RocketmqStep> {
    PlanningOutcome::Wait {
        why: format!("{}: {}", problem.object, problem.why),
        otherwise: problem,
    }
}

pub(crate) type PlanningResult = Result<PlanningOutcome<RocketmqStep>, RequestFailure>;

/// Plans these steps or, if there are none, reports `why` there is nothing to do.
pub(crate) fn steps_or(
    steps: impl IntoIterator<Item = RocketmqStep>,
    why: &str,
) -> PlanningOutcome<RocketmqStep> {
    let steps: Vec<_> = steps.into_iter().collect();
    if steps.is_empty() {
        nothing(why)
    } else {
        PlanningOutcome::Steps(steps)
    }
}

/// The result of planning when there is nothing to do.
pub(crate) fn nothing(why: impl Into<String>) -> PlanningOutcome<RocketmqStep> {
    PlanningOutcome::Nothing { why: why.into() }
}

/// The result of planning, or a wait for the object that did not respond.
pub(crate) fn or_wait(planned: PlanningResult) -> PlanningOutcome<RocketmqStep> {
    planned.unwrap_or_else(|silent| wait_for_unresponsive(&silent.object, &silent.why))
}
