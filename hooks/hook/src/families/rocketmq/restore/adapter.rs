//! Carries out the queries and commands of a restore, with `midships-pod store` in the brokers' containers.

use std::collections::BTreeMap;
use std::time::Duration;

use midships_client_kubernetes::{self as kubernetes, Client};
use midships_client_rocketmq::{self as rocketmq, Reply, Request};
use midships_engine::step::RequestFailure;
use midships_engine::world::CommandFault;
use midships_operations_rocketmq::restore_masters::vocabulary::{
    Command, Query, RestoreQueryAnswer, SourceReplica,
};
use midships_operations_rocketmq::restore_masters::{restorable, unready_masters};
use midships_operations_rocketmq::{Broker, DesiredRelease};

use super::activation::{StoreActivation, stage};
use crate::engine::adapter::Adapter;
use crate::families::rocketmq::adapter::RocketmqAdapter;
use crate::families::rocketmq::store::files::{
    BackgroundCopyRunner, BrokerFiles, CopyResult, fault,
};
use crate::families::rocketmq::store::queues::queue_at;
use crate::output::clock::Clock;

/// The engine adapter that restores the stores of masters from their replicas.
pub(crate) struct RestoreAdapter {
    servers: RocketmqAdapter,
    desired: DesiredRelease,
    retention: Duration,
    transfers: BackgroundCopyRunner<Command>,
}

async fn copy(
    client: Client,
    master: Broker,
    source: SourceReplica,
    parts: Vec<String>,
) -> CopyResult {
    let (files, stage) = (BrokerFiles(&client, &master), stage(&source));
    let name = files
        .receive(&source.replica, "send", &parts, &stage)
        .await?;
    files.edit(&["stage", &name, &stage], &[]).await.map(drop)
}

impl RestoreAdapter {
    /// Creates the adapter for a release whose brokers keep messages for `retention`.
    pub(crate) fn new(
        servers: RocketmqAdapter,
        desired: DesiredRelease,
        retention: Duration,
    ) -> Self {
        Self {
            servers,
            desired,
            retention,
            transfers: BackgroundCopyRunner::new(),
        }
    }

    async fn log_end(&self, broker: &Broker) -> Result<RestoreQueryAnswer, RequestFailure> {
        let log = self.servers.commit_log(broker).await?;
        let log_end = i64::try_from(log.end).unwrap_or(i64::MAX);
        if log.unindexed > 0 {
            // Read the state again after a second, because a broker that has just started may still
            // be indexing. The log is unreadable only if nothing has changed.
            tokio::time::sleep(Duration::from_secs(1)).await;
            if self.servers.commit_log(broker).await? == log {
                return Ok(RestoreQueryAnswer::Unreadable {
                    log_end,
                    bytes: log.unindexed,
                });
            }
        }
        Ok(
            match log.retained_start(self.retention, Clock::start().now()) {
                0 => RestoreQueryAnswer::LogEnd(log_end),
                log_start => RestoreQueryAnswer::Partial { log_start, log_end },
            },
        )
    }

    /// Finds the topics that have queues on a replica but are not in its topic table, which it
    /// fetches only every few seconds. The queues of deleted topics are older than the table, and
    /// are skipped.
    async fn unsynced_topics(
        &self,
        client: &Client,
        replica: &Broker,
    ) -> Result<BTreeMap<String, u32>, RequestFailure> {
        let Reply::TopicConfigurations(table) = self
            .servers
            .call(replica, Request::TopicConfigurations)
            .await?
        else {
            return Err(fault(replica, "it did not report its topics"));
        };
        let is_unsynced = |topic: &str| {
            let is_valid = topic
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || "%|_-".contains(letter));
            is_valid
                && !table.topics.contains_key(topic)
                && !topic.starts_with("%LMQ%")
                && !rocketmq::system::is_system_topic(topic, |_| false)
        };
        let mut directories = BrokerFiles(client, replica).run(&["recent-topics"]).await?;
        directories.retain(|directory| {
            directory
                .strip_prefix("consumequeue/")
                .is_some_and(is_unsynced)
        });
        let mut topics = BTreeMap::new();
        if !directories.is_empty() {
            let words: Vec<_> = ["queues"]
                .into_iter()
                .chain(directories.iter().map(String::as_str))
                .collect();
            let queues = BrokerFiles(client, replica).run(&words).await?;
            for (topic, id) in queues.iter().filter_map(|path| queue_at(path)) {
                let count = topics.entry(topic).or_insert(1);
                *count = id.saturating_add(1).max(*count);
            }
        }
        Ok(topics)
    }
}

impl Adapter for RestoreAdapter {
    type Query = Query;
    type Answer = RestoreQueryAnswer;
    type Command = Command;

    async fn ask(
        &self,
        client: &Client,
        query: &Query,
    ) -> Result<RestoreQueryAnswer, RequestFailure> {
        let cluster = &self.desired.full_name;
        Ok(match query {
            Query::UnreadyMasters => {
                // Return early if all masters are ready. Listing all of the release's objects takes
                // several requests, which a healthy release does not need.
                if let Ok(kubernetes::Answer::Pods(pods)) = client
                    .ask(&kubernetes::Query::Pods {
                        cluster: cluster.clone(),
                    })
                    .await
                    && restorable(&self.desired)
                        .all(|master| pods.iter().any(|pod| pod.name == master.pod && pod.ready))
                {
                    return Ok(RestoreQueryAnswer::Unready(Vec::new()));
                }
                RestoreQueryAnswer::Unready(unready_masters(
                    &self.desired,
                    &client
                        .inventory(cluster)
                        .await
                        .map_err(|error| error.unanswered())?,
                ))
            }
            Query::LogEnd(broker) => self.log_end(broker).await?,
            Query::IsEmpty(broker) => RestoreQueryAnswer::IsEmpty(
                BrokerFiles(client, broker)
                    .run(&["is-empty"])
                    .await?
                    .contains("empty"),
            ),
            Query::Parts(broker) => RestoreQueryAnswer::Parts(
                BrokerFiles(client, broker).run(&["parts", "store"]).await?,
            ),
            Query::Staged(master, source) => RestoreQueryAnswer::Parts(
                BrokerFiles(client, master)
                    .run(&["parts", &stage(source)])
                    .await?,
            ),
            Query::UnsyncedTopics(replica) => {
                RestoreQueryAnswer::Topics(self.unsynced_topics(client, replica).await?)
            }
        })
    }

    async fn perform(&self, client: &Client, command: &Command) -> Result<(), CommandFault> {
        let performed = match command.clone() {
            Command::Copy {
                master,
                source,
                parts,
            } => {
                self.transfers
                    .run(
                        command,
                        Box::pin(copy(client.clone(), master, source, parts)),
                    )
                    .await
            }
            Command::Activate {
                master,
                source,
                expired,
                topics,
            } => {
                let activation = StoreActivation {
                    client: client.clone(),
                    servers: self.servers.clone(),
                    desired: self.desired.clone(),
                    retention: self.retention,
                    master,
                    source,
                };
                self.transfers
                    .run(command, Box::pin(activation.run(expired, topics)))
                    .await
            }
            Command::Clear(source)
                if self
                    .servers
                    .commit_log(&source.replica)
                    .await
                    .map(|log| log.end)
                    != Ok(source.log_end.unsigned_abs()) =>
            {
                Ok(())
            }
            Command::Clear(source) => BrokerFiles(client, &source.replica)
                .run(&["clear"])
                .await
                .map(drop),
            Command::Release(master) => BrokerFiles(client, &master)
                .run(&["release"])
                .await
                .map(drop),
        };
        performed.map_err(CommandFault::Unanswered)
    }
}
