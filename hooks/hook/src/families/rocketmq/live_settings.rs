//! Reads the settings and declarations in which RocketMQ brokers differ from the values.

use std::collections::BTreeMap;

use futures::future::join_all;
use midships_client_rocketmq::{Reply, Request};
use midships_engine::step::{Operation, Responses};
use midships_model::live_setting::{Comparison, LiveSetting};
use midships_operations_rocketmq::declare_topics::DeclareTopics;
use midships_operations_rocketmq::live_settings::of_broker;
use midships_operations_rocketmq::{Answer, DesiredRelease, Phase, Query};

use super::adapter::RocketmqAdapter;
use crate::engine::adapter::ServerCallError as _;
use crate::output::log;

/// The pods that are compared.
pub(crate) fn pods(desired: &DesiredRelease) -> impl Iterator<Item = String> {
    desired.brokers.iter().map(|broker| broker.pod.clone())
}

/// Compares all brokers at once.
pub(crate) async fn read(servers: &RocketmqAdapter, desired: &DesiredRelease) -> Comparison {
    let brokers = desired.brokers.iter().map(async |broker| {
        match servers.call(broker, Request::BrokerConfiguration).await {
            Ok(Reply::Configuration(found)) => Some(of_broker(desired, broker, &found)),
            _ => None,
        }
    });
    let mut comparison: Comparison = pods(desired).zip(join_all(brokers).await).collect();
    // No declaration deletes data, so only a preview needs them.
    if log::has_reader()
        && !(desired.declared.topics.is_empty() && desired.declared.groups.is_empty())
    {
        let differences = declarations(servers, desired).await;
        if differences.is_none() {
            comparison.notes.push(
                "The declared topics and groups were not compared, because a master or a name server did not respond.".to_owned(),
            );
        }
        comparison
            .settings
            .extend(differences.into_iter().flatten().map(|text| LiveSetting {
                name: text.clone(),
                field: "topics".to_owned(),
                text,
                ..LiveSetting::default()
            }));
    }
    comparison
}

async fn declarations(servers: &RocketmqAdapter, desired: &DesiredRelease) -> Option<Vec<String>> {
    let operation = DeclareTopics::new(desired.clone(), Phase::After);
    let mut seen = Responses::new(0, BTreeMap::new());
    loop {
        let answers = operation.observe(&seen).into_iter().map(async |query| {
            let Query::Rocketmq { address, request } = &query else {
                return None;
            };
            let answer = servers.client().call(address, request).await;
            let answer = answer
                .map(Answer::Rocketmq)
                .map_err(|it| it.unanswered(address));
            Some((query, answer))
        });
        let answers: Vec<_> = join_all(answers).await.into_iter().flatten().collect();
        if answers.is_empty() {
            return operation.differences(&seen).ok();
        }
        seen.answers.extend(answers);
    }
}
