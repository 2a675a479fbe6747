//! Reads the settings and declarations in which RocketMQ brokers differ from the values.

use std::collections::BTreeMap;

use futures::future::join_all;
use midships_client_rocketmq::{Reply, Request};
use midships_engine::step::{Operation, Responses};
use midships_model::live_setting::LiveSetting;
use midships_operations_rocketmq::declare_topics::DeclareTopics;
use midships_operations_rocketmq::live_settings::of_broker;
use midships_operations_rocketmq::{Answer, DesiredRelease, Phase, Query};

use super::adapter::RocketmqAdapter;
use crate::engine::adapter::ServerCallError as _;
use crate::output::log;

/// The differences of the brokers that respond.
pub(crate) async fn read(servers: &RocketmqAdapter, desired: &DesiredRelease) -> Vec<LiveSetting> {
    let brokers = desired.brokers.iter().map(async |broker| {
        match servers.call(broker, Request::BrokerConfiguration).await {
            Ok(Reply::Configuration(found)) => of_broker(desired, broker, &found),
            _ => Vec::new(),
        }
    });
    let mut settings = join_all(brokers).await.concat();
    // No declaration deletes data, so only a preview needs them.
    if log::has_reader()
        && !(desired.declared.topics.is_empty() && desired.declared.groups.is_empty())
    {
        let differences = declarations(servers, desired).await.into_iter();
        settings.extend(differences.map(|text| LiveSetting {
            name: text.clone(),
            field: "topics".to_owned(),
            text,
            ..LiveSetting::default()
        }));
    }
    settings
}

async fn declarations(servers: &RocketmqAdapter, desired: &DesiredRelease) -> Vec<String> {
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
            return operation.differences(&seen).unwrap_or_default();
        }
        seen.answers.extend(answers);
    }
}
