//! `declare_topics`: reconciles the topics and consumer groups that the values declare.

#[cfg(test)]
mod tests;

use midships_client_rocketmq::{Request, TopicConfiguration, system};
use midships_engine::step::{
    Operation, OperationIdentity, PlanningOutcome, Problem, RequestFailure, Responses,
};
use midships_model::rocketmq::{ORDER_CONFIGURATION, OrderedTopicPolicy};

use crate::desired::{DesiredRelease, Phase};
use crate::scene::PlanContext;
use crate::steps::condition::StepBehavior;
use crate::steps::{RocketmqStep, TopicAndGroupDeclarations};
use crate::survey::{self, nothing};
use crate::view::{ObservationReader, ask_config_map};
use crate::vocabulary::{Answer, Command, Query};
use crate::{health, metadata};

/// Creates and updates the topics and consumer groups that a release's values declare.
#[derive(Clone, Debug)]
pub struct DeclareTopics {
    desired: DesiredRelease,
    phase: Phase,
    declaration: TopicAndGroupDeclarations,
}

/// The error to report if the values declare a topic or consumer group with a name that RocketMQ
/// reserves.
#[must_use]
pub fn reserved_name(desired: &DesiredRelease) -> Option<Problem> {
    let cluster = &desired.brokers.first()?.cluster;
    let is_own_name =
        |name: &str| name == cluster || desired.brokers.iter().any(|broker| broker.name == name);
    let topics = desired
        .declared
        .topics
        .iter()
        .map(|topic| ("topics", &topic.name));
    let groups = desired
        .declared
        .groups
        .iter()
        .map(|group| ("consumerGroups", &group.name));
    let (field, name) = topics
        .filter(|(_, name)| system::is_system_topic(name, is_own_name))
        .chain(groups.filter(|(_, name)| metadata::is_system_group(name)))
        .next()?;
    Some(Problem {
        object: field.to_owned(),
        why: format!("the name `{name}` is reserved by RocketMQ"),
        remedy:
            "choose a name that is not a system topic or group, the cluster name or a broker name"
                .to_owned(),
    })
}

impl DeclareTopics {
    /// Validates the declarations before an upgrade, and applies them after it.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        let declaration = TopicAndGroupDeclarations {
            scene: PlanContext::of(&desired, Vec::new()),
            declared: desired.declared.clone(),
            spread: desired.ordered_topics == OrderedTopicPolicy::Spread,
        };
        Self {
            desired,
            phase,
            declaration,
        }
    }

    /// Describes the changes that the operation would make first, given a complete observation.
    ///
    /// # Errors
    /// When a master or a name server did not respond.
    pub fn differences(
        &self,
        seen: &Responses<Query, Answer>,
    ) -> Result<Vec<String>, RequestFailure> {
        let view = ObservationReader::new(seen);
        let mut differences = Vec::new();
        for command in self.declaration.commands(view)? {
            let Command::Rocketmq { address, request } = command else {
                continue;
            };
            let mut brokers = self.desired.brokers.iter();
            let broker = brokers.find(|broker| broker.address == address);
            let place = broker.map_or(&address, |broker| &broker.pod);
            let topic = |wanted: &TopicConfiguration| {
                let topics = view.topic_configurations(&address).ok();
                let found = topics.and_then(|topics| topics.get(&wanted.name));
                format!(
                    "topic {} {} on {place}",
                    wanted.name,
                    topic_state(wanted, found)
                )
            };
            match request {
                Request::PutTopic { configuration, .. } => differences.push(topic(&configuration)),
                Request::PutTopics { configurations } => {
                    differences.extend(configurations.iter().map(topic));
                }
                Request::PutSubscriptionGroup { group } => {
                    let state = match view.subscription_groups(&address)?.get(&group.name) {
                        None => "is missing",
                        Some(found) if found.consume_enabled == group.consume_enabled => {
                            "has other settings than declared"
                        }
                        Some(found) if found.consume_enabled => "is not paused",
                        Some(_) => "is paused",
                    };
                    differences.push(format!("consumer group {} {state} on {place}", group.name));
                }
                Request::PutConsumerOffset { topic, .. } => {
                    differences.push(format!("topic {topic} lacks writable queues on {place}"));
                }
                Request::PutKeyValue { key, .. } => differences.push(format!(
                    "topic {key} lacks its order configuration on name server {place}"
                )),
                _ => {}
            }
        }
        Ok(differences)
    }

    /// Refuses a new queue count for an ordered topic. It checks only the servers that respond,
    /// because those that are down or not created yet must not block the upgrade.
    fn remapping(&self, view: ObservationReader<'_>) -> Option<Problem> {
        // Do not block a rollback, because the user cannot change its values. It leaves the topic's
        // queues as they are.
        if health::is_rollback(&self.desired, view) {
            return None;
        }
        let mut reachable = self.declaration.clone();
        let scene = &mut reachable.scene;
        scene
            .brokers
            .retain(|broker| view.topic_table(&broker.address).is_ok());
        scene
            .name_servers
            .retain(|server| view.key_values(server, ORDER_CONFIGURATION).is_ok());
        let (topic, current) = reachable.remapped(view).ok()??;
        Some(Problem {
            object: "topics".to_owned(),
            why: format!(
                "ordered topic `{}` has the queues `{current}`; another count would move keys to \
                 other queues and break their order",
                topic.name
            ),
            remedy: "restore or omit `queues`; or stop the producers, let the consumers catch up, \
                     and upgrade with `brokers.orderedTopics: Spread`"
                .to_owned(),
        })
    }
}

fn topic_state(wanted: &TopicConfiguration, found: Option<&TopicConfiguration>) -> String {
    match found {
        None => "is missing".to_owned(),
        Some(found) if found.permission != wanted.permission => {
            format!(
                "has perm {} instead of {}",
                found.permission, wanted.permission
            )
        }
        Some(found)
            if (found.write_queues, found.read_queues)
                != (wanted.write_queues, wanted.read_queues) =>
        {
            format!(
                "has {} writable and {} readable queues instead of {} and {}",
                found.write_queues, found.read_queues, wanted.write_queues, wanted.read_queues
            )
        }
        Some(_) => "has another message type or order than declared".to_owned(),
    }
}

impl Operation for DeclareTopics {
    type Step = RocketmqStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("declare_topics", self.phase, &self.desired.digest)
            .within(survey::limits(&self.desired, self.phase))
    }

    fn observe(&self, seen: &Responses<Query, Answer>) -> Vec<Query> {
        let mut queries = self
            .declaration
            .queries(false, ObservationReader::new(seen));
        if self.phase == Phase::Before {
            queries.push(ask_config_map(&self.desired.after_config_map()));
        }
        seen.unasked(queries)
    }

    fn plan(&self, seen: &Responses<Query, Answer>) -> PlanningOutcome<RocketmqStep> {
        let view = ObservationReader::new(seen);
        if let Some(problem) = reserved_name(&self.desired) {
            return PlanningOutcome::Refused(problem);
        }
        if self.phase == Phase::Before {
            return self.remapping(view).map_or_else(
                || nothing("the declared topics are valid"),
                PlanningOutcome::Refused,
            );
        }
        match self.declaration.commands(view) {
            Err(unanswered) => survey::wait_for_unresponsive(&unanswered.object, &unanswered.why),
            Ok(commands) if commands.is_empty() => {
                nothing("topics and consumer groups are as declared")
            }
            Ok(_) => PlanningOutcome::Steps(vec![
                RocketmqStep::TopicsDeclared {
                    declaration: Box::new(self.declaration.clone()),
                },
                RocketmqStep::BrokersRegistered {
                    scene: self.declaration.scene.clone(),
                },
            ]),
        }
    }
}
