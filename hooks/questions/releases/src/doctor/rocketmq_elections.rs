//! Finds problems in the master election state that the RocketMQ controllers store for each broker
//! group.

use super::catalog::FindingKind;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use super::rocketmq::no_master;
use super::rocketmq_survey::ClusterSnapshot;

/// Suggests the command that registers a broker group with the RocketMQ controllers. If a broker is
/// not in controller mode yet, that is `reconcile` instead of `recover-controllers`, because only
/// `reconcile` repairs the replicas before they can be elected.
fn registration(seen: &ReleaseSnapshot, survey: &ClusterSnapshot) -> Remedy {
    let has_fixed_role = survey.desired.brokers.iter().any(|broker| {
        let settings = survey.view().settings(&broker.address);
        let mode = settings
            .ok()
            .and_then(|it| it.properties.get("enableControllerMode"));
        mode.is_some_and(|mode| mode == "false")
    });
    if has_fixed_role {
        return seen.reconcile("Finish the conversion to controllers. This restarts the brokers and keeps their messages.");
    }
    let advice = "If the controllers are new or have lost their volumes, register the group. This restarts its brokers and keeps their messages.";
    Remedy::fix(advice, seen.cli("recover-controllers", ""))
}

/// Reports the broker groups of which the controllers have no record. For a group without a master,
/// names the brokers that the election is waiting for.
pub(super) fn examine(seen: &ReleaseSnapshot, survey: &ClusterSnapshot, found: &mut Diagnosis) {
    let desired = &survey.desired;
    for broker in &desired.brokers {
        let (group, pod) = (&broker.name, &broker.pod);
        match survey.view().leader(&desired.controllers, group) {
            // Report an unregistered broker only if it is ready or is waiting for
            // `recover-controllers`, because a new broker that is still starting has not registered
            // yet.
            Ok((_, record))
                if seen.unready.get(pod).is_some_and(|it| it.is_held)
                    || (seen.is_ready(pod) && !record.is_some_and(|it| broker.is_known_to(it))) =>
            {
                found.add(
                    FindingKind::GroupUnregistered,
                    format!("the controllers have no record of pod {pod} in {group}, so they cannot elect it"),
                    registration(seen, survey),
                );
            }
            Ok((_, Some(election)))
                if found.has(FindingKind::NoMaster)
                    && broker.is_in_sync(election)
                    && election.in_sync.iter().all(|member| !member.alive) =>
            {
                let evidence = format!(
                    "the controllers wait for pod {pod}, because only a broker that was in sync can be elected"
                );
                no_master(seen, &evidence, found);
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use midships_client_rocketmq::{
        self as rocketmq, MasterElectionState, RegisteredBroker, Reply,
    };
    use midships_engine::step::Responses;
    use midships_operations_rocketmq::view::{ask_elections, settings_query};
    use midships_operations_rocketmq::{Answer, DesiredRelease};
    use serde_json::json;

    use super::super::fixtures::{healthy, ids};
    use super::*;

    fn release(running: &[(&str, &str, usize)]) -> ReleaseSnapshot {
        let mut values = json!(midships_model::rocketmq::Values::default());
        values["controllers"]["enabled"] = json!(true);
        values["brokers"]["groups"] = json!(1);
        values["brokers"]["replicasPerGroup"] = json!(1);
        healthy("rocketmq", values, running)
    }

    /// Examines a release whose controllers all give one reply.
    fn examined(
        seen: &ReleaseSnapshot,
        reply: impl Fn(&DesiredRelease) -> Reply,
        mut found: Diagnosis,
    ) -> Diagnosis {
        let desired = DesiredRelease::of(&seen.typed().unwrap(), None);
        let answers = ask_elections(&desired.controllers, &desired.brokers[0].name).map(|query| {
            let answer = rocketmq::Answer {
                version: rocketmq::ProductVersion(0),
                reply: reply(&desired),
            };
            (query, Ok(Answer::Rocketmq(answer)))
        });
        let mut observed = Responses::new(0, BTreeMap::new());
        observed.answers.extend(answers);
        let survey = ClusterSnapshot {
            answers: observed,
            desired,
            certificates: BTreeMap::new(),
        };
        examine(seen, &survey, &mut found);
        found
    }

    #[test]
    fn a_forgotten_group_is_reported_only_with_a_leader_and_a_ready_broker() {
        let running = [("broker-0-0", "broker", 1)];
        for (pods, record, expected) in [
            (
                &running[..],
                Some(BTreeMap::new()),
                &["group-unregistered"][..],
            ),
            (&running, None, &[]),
            (&[], Some(BTreeMap::new()), &[]),
        ] {
            let reply = |_: &DesiredRelease| Reply::Elections(record.clone());
            let found = examined(&release(pods), reply, Diagnosis::default());
            assert_eq!(ids(&found), expected);
        }
    }

    #[test]
    fn a_broker_with_a_fixed_role_is_converted_by_reconcile() {
        let seen = release(&[]);
        for (mode, command) in [("false", "reconcile"), ("true", "recover-controllers")] {
            let desired = DesiredRelease::of(&seen.typed().unwrap(), None);
            let settings = [("enableControllerMode".to_owned(), mode.to_owned())];
            let answer = rocketmq::Answer {
                version: rocketmq::ProductVersion(0),
                reply: Reply::Configuration(settings.into()),
            };
            let mut answers = Responses::new(0, BTreeMap::new());
            let query = settings_query(&desired.brokers[1]);
            answers.answers.insert(query, Ok(Answer::Rocketmq(answer)));
            let survey = ClusterSnapshot {
                answers,
                desired,
                certificates: BTreeMap::new(),
            };
            let mut found = Diagnosis::default();
            let finding = found.add(
                FindingKind::GroupUnregistered,
                "",
                registration(&seen, &survey),
            );
            assert!(finding.command.contains(command), "{finding:?}");
        }
    }

    #[test]
    fn a_group_without_a_master_names_the_broker_that_was_in_sync() {
        let seen = release(&[("broker-0-0", "broker", 1)]);
        for (is_alive, expected) in [(false, 1), (true, 0)] {
            let reply = |desired: &DesiredRelease| {
                let member = |index: usize, alive| RegisteredBroker {
                    address: desired.brokers[index].address.clone(),
                    alive,
                    ..RegisteredBroker::default()
                };
                let election = MasterElectionState {
                    in_sync: vec![member(1, is_alive)],
                    not_in_sync: vec![member(0, true)],
                    ..MasterElectionState::default()
                };
                Reply::Elections(Some([(desired.brokers[0].name.clone(), election)].into()))
            };
            let mut found = Diagnosis::default();
            found.add(FindingKind::NoMaster, "no master", seen.list_pods(""));
            let found = examined(&seen, reply, found);
            let added = &found.findings[0].evidence[1..];
            assert_eq!(added.len(), expected);
            assert!(
                added
                    .iter()
                    .all(|it| it.contains("r-rocketmq-broker-0-1-0"))
            );
        }
    }
}
