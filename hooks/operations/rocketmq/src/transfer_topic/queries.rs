//! The queries that planning a transfer needs.

use midships_client_rocketmq::Request;
use midships_model::rocketmq_topic_transfer::{
    DeadLetterPolicy, PendingMessagePolicy, TransferAction,
};

use super::{TransferTopic, stale_queues};
use crate::desired::Broker;
use crate::lag;
use crate::metadata::dead_letter_topic;
use crate::steps::key_values::order_queries;
use crate::steps::transfer::{claim_query, consuming};
use crate::view::ObservationReader;
use crate::vocabulary::Query;

impl TransferTopic {
    pub(super) fn queries(&self, view: ObservationReader<'_>) -> Vec<Query> {
        let servers = &self.wish.name_servers;
        let mut wanted: Vec<Query> = servers.iter().map(|server| claim_query(server)).collect();
        if self.wish.action == TransferAction::TakeBack {
            return wanted;
        }
        let lists = |servers: &[String]| -> Vec<Query> {
            let servers = servers.iter();
            servers
                .map(|server| Query::rocketmq(server, Request::ClusterInfo))
                .collect()
        };
        wanted.extend(lists(servers));
        let (source, target) = self.sides(view);
        let both: Vec<Broker> = source.iter().chain(&target).cloned().collect();
        for master in &both {
            wanted.extend(
                [
                    Request::BrokerConfiguration,
                    Request::TopicConfigurations,
                    Request::SubscriptionGroups,
                ]
                .map(|request| Query::rocketmq(&master.address, request)),
            );
        }
        let stores_users =
            |it: &&Broker| view.settings(&it.address).is_ok_and(|it| it.stores_users());
        wanted.extend(
            both.iter()
                .filter(stores_users)
                .map(|it| Query::Accounts(it.address.clone())),
        );
        let servers = self.name_servers(&both, view);
        wanted.extend(lists(&servers));
        wanted.extend(servers.iter().map(|server| claim_query(server)));
        wanted.extend(order_queries(&servers));
        let source = self.masters_with_topic(&source, view);
        for master in &source {
            wanted.extend(self.source_queries(master, view));
        }
        for queue in
            stale_queues::target_queues(&self.wish, &source, &target, view).unwrap_or_default()
        {
            wanted.extend(queue.queries());
        }
        wanted
    }

    fn source_queries(&self, master: &Broker, view: ObservationReader<'_>) -> Vec<Query> {
        let ask = |request| Query::rocketmq(&master.address, request);
        let policy = &self.wish.messages;
        let topic = self.wish.topic.clone();
        let mut wanted = vec![
            ask(Request::ConsumerOffsets),
            ask(Request::TopicGroups {
                topic: topic.clone(),
            }),
            ask(Request::TopicStatistics { topic }),
        ];
        if policy.delayed == PendingMessagePolicy::Refuse {
            wanted.push(ask(Request::RuntimeInformation));
            if view
                .settings(&master.address)
                .is_ok_and(|settings| Request::TimerMetrics.is_known_by(settings.version))
            {
                wanted.push(ask(Request::TimerMetrics));
            }
        }
        let mut counted = Vec::new();
        if policy.half == PendingMessagePolicy::Refuse {
            let own = lag::internal_groups(master).into_iter();
            counted.extend(own.map(|(topic, _)| topic));
        }
        for group in consuming(&self.wish.topic, master, view).unwrap_or_default() {
            wanted.push(ask(Request::ConsumerConnections {
                group: group.to_owned(),
            }));
            if policy.dead_letters == DeadLetterPolicy::Refuse {
                counted.push(dead_letter_topic(group));
            }
        }
        let there = counted.into_iter().filter(|topic| {
            view.topic_configurations(&master.address)
                .is_ok_and(|topics| topics.contains_key(topic))
        });
        wanted.extend(there.map(|topic| ask(Request::TopicStatistics { topic })));
        wanted
    }
}
