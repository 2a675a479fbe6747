//! Connects the engine to Kubernetes, the brokers and the name servers.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::join_all;
use midships_backup_brokers::rocketmq::accounts::AccountStore;
use midships_client_kubernetes as kubernetes;
use midships_client_rocketmq as client;
use midships_engine::step::{Problem, RequestFailure};
use midships_engine::world::CommandFault;
use midships_operations_rocketmq::copies::comparison::ReplicaComparison;
use midships_operations_rocketmq::view::ID_SETTING;
use midships_operations_rocketmq::{Answer, Broker, Command, DesiredRelease, Query};
use midships_questions_releases::commit_log::CommitLog;
use midships_questions_releases::replicas::{self, BrokerConnection};
use tokio::sync::Mutex;

use crate::engine::adapter::{self, Adapter, PodRemoval, ServerCallError as _};
use crate::engine::log_saver::pods_removed_by;

/// The addresses of a release's brokers and name servers.
pub(crate) fn addresses(desired: &DesiredRelease) -> Vec<String> {
    let brokers = desired.brokers.iter().map(|broker| &broker.address);
    brokers.chain(&desired.name_servers).cloned().collect()
}

/// The engine adapter for RocketMQ brokers and name servers.
#[derive(Clone, Debug)]
pub(crate) struct RocketmqAdapter {
    client: Arc<client::Client>,
    credentials: Option<client::Credentials>,
    /// The credentials of the target of a transfer, if they differ.
    alternative: Option<client::Credentials>,
    encryption: Option<client::TlsSettings>,
    /// Maps a pod and its reported start time to its original start time. See
    /// [`Self::keeping_boot`].
    boots: Arc<Mutex<BTreeMap<(String, u64), u64>>>,
}

impl RocketmqAdapter {
    /// Creates an adapter whose calls end within the timeout of a command.
    pub(crate) fn new(
        credentials: Option<client::Credentials>,
        encryption: Option<client::TlsSettings>,
    ) -> Self {
        let plain = client::Client::new(client::Timeouts::default());
        let adapter = Self {
            client: Arc::new(plain),
            credentials,
            alternative: None,
            encryption,
            boots: Arc::default(),
        };
        adapter.or_signing_with(None)
    }

    /// Adds the credentials of a second administrator.
    pub(crate) fn or_signing_with(self, alternative: Option<client::Credentials>) -> Self {
        Self {
            alternative,
            ..self
        }
        .with(client::Client::new(client::Timeouts::default()))
    }

    /// Returns a copy that reuses its connections, for work that sends a request per queue.
    pub(crate) fn pooled(&self) -> Self {
        self.with(client::Client::reusing_connections(
            client::Timeouts::default(),
        ))
    }

    fn with(&self, client: client::Client) -> Self {
        let client = client
            .signing_with(self.credentials.clone())
            .or_signing_with(self.alternative.clone())
            .encrypting_with(self.encryption.clone());
        Self {
            client: Arc::new(client),
            ..self.clone()
        }
    }

    /// Wraps a broker for a comparison of its queues and metadata.
    pub(crate) fn peer<'a>(&'a self, broker: &'a Broker) -> BrokerConnection<'a> {
        BrokerConnection::new(&self.client, &broker.address, &broker.pod)
    }

    /// Compares a replica's queues and metadata with its master's. Only one comparison runs at a
    /// time, which bounds the Job's memory.
    pub(crate) async fn compare(
        &self,
        kubernetes: &kubernetes::Client,
        replica: &Broker,
        master: &Broker,
    ) -> Result<ReplicaComparison, RequestFailure> {
        static TURN: Mutex<()> = Mutex::const_new(());
        let (_turn, servers) = (TURN.lock().await, self.pooled());
        let compared = Box::pin(replicas::compare(
            Some(kubernetes),
            servers.peer(replica),
            servers.peer(master),
        ))
        .await;
        compared.map_err(|refusal| RequestFailure {
            object: format!("pod {}", replica.pod),
            why: format!("cannot be compared with its master: {refusal}"),
        })
    }

    /// Whether a broker acts as a master.
    pub(crate) async fn is_master(&self, broker: &Broker) -> Result<bool, RequestFailure> {
        Ok(self.setting(broker, ID_SETTING).await? == "0")
    }

    /// One setting of a running broker, or an empty text if it has no such setting.
    pub(crate) async fn setting(
        &self,
        broker: &Broker,
        key: &str,
    ) -> Result<String, RequestFailure> {
        match self
            .call(broker, client::Request::BrokerConfiguration)
            .await?
        {
            client::Reply::Configuration(mut settings) => {
                Ok(settings.remove(key).unwrap_or_default())
            }
            _ => Err(RequestFailure {
                object: format!("pod {}", broker.pod),
                why: "it did not report its configuration".to_owned(),
            }),
        }
    }

    /// The master among the `brokers` of a group.
    pub(crate) async fn master<'a>(
        &self,
        brokers: &'a [Broker],
        group: &str,
    ) -> Option<&'a Broker> {
        for broker in brokers {
            if broker.name == group
                && (broker.is_master()
                    || (broker.id.is_none() && self.is_master(broker).await == Ok(true)))
            {
                return Some(broker);
            }
        }
        None
    }

    /// The credentials with which requests are signed.
    pub(crate) fn credentials(&self) -> Option<&client::Credentials> {
        self.credentials.as_ref()
    }

    fn accounts<'a>(&'a self, address: &'a str) -> Result<AccountStore<'a>, Problem> {
        let credentials = self.credentials.as_ref().ok_or_else(|| {
            Problem::new(
                address,
                "its users cannot be listed without an administrator's keys",
                "set accessControl.secretName",
            )
        })?;
        Ok(AccountStore {
            client: &self.client,
            credentials,
            address,
        })
    }

    /// The client of brokers and name servers.
    pub(crate) fn client(&self) -> &client::Client {
        &self.client
    }

    /// Sends a request to a broker, and returns its reply.
    pub(crate) async fn call(
        &self,
        broker: &Broker,
        request: client::Request,
    ) -> Result<client::Reply, RequestFailure> {
        let answer = self.client.call(&broker.address, &request).await;
        answer
            .map(|answer| answer.reply)
            .map_err(|error| error.unanswered(&broker.address))
    }

    /// Reads the first offset of a broker's queue or, if `is_end`, the offset of its next message.
    pub(crate) async fn bound(
        &self,
        address: &str,
        topic: &str,
        queue: u32,
        is_end: bool,
    ) -> Result<u64, RequestFailure> {
        let topic = topic.to_owned();
        let request = client::MessageRequest::Bound {
            topic,
            queue,
            is_end,
        };
        match self.client.call_for_messages(address, &request).await {
            Ok(client::MessageReply::Offset(offset)) => Ok(offset),
            Ok(_) => Err(RequestFailure {
                object: address.to_owned(),
                why: "it did not report a queue's offset".to_owned(),
            }),
            Err(error) => Err(error.unanswered(address)),
        }
    }

    /// The leading controller, and its record of a group.
    pub(crate) async fn election<'a>(
        &self,
        controllers: &'a [String],
        group: &str,
    ) -> Result<(&'a String, Option<client::MasterElectionState>), RequestFailure> {
        let request = client::Request::Elections {
            groups: [group.to_owned()].into(),
        };
        let responses = join_all(
            controllers
                .iter()
                .map(|controller| self.client.call(controller, &request)),
        )
        .await;
        let found = controllers
            .iter()
            .zip(responses)
            .find_map(|(controller, response)| match response.ok()?.reply {
                client::Reply::Elections(Some(mut elections)) => {
                    Some((controller, elections.remove(group)))
                }
                _ => None,
            });
        found.ok_or_else(|| RequestFailure {
            object: "the controllers".to_owned(),
            why: "none of them leads, which needs a majority".to_owned(),
        })
    }

    /// Reads the offsets of a broker's commit log, and the broker's start time.
    pub(crate) async fn commit_log(&self, broker: &Broker) -> Result<CommitLog, RequestFailure> {
        let log = match self
            .call(broker, client::Request::RuntimeInformation)
            .await?
        {
            client::Reply::Runtime(table) => CommitLog::of(&table),
            _ => None,
        };
        let mut log = log.ok_or_else(|| RequestFailure {
            object: format!("pod {}", broker.pod),
            why: "it did not report its commit log offset".to_owned(),
        })?;
        log.boot = self
            .boots
            .lock()
            .await
            .get(&(broker.pod.clone(), log.boot))
            .copied()
            .unwrap_or(log.boot);
        Ok(log)
    }

    /// Runs `change`, which changes a broker's settings, and keeps reporting the broker's earlier
    /// start time. On IPv6, the time of the last settings change is used as the start time, so the
    /// change would otherwise look like a restart and invalidate the comparisons of its commit log.
    pub(crate) async fn keeping_boot<T, E>(
        &self,
        broker: &Broker,
        change: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        let before = self.commit_log(broker).await;
        let result = change.await?;
        // Make `commit_log` report the start time from before the change instead of the new value.
        // This hides no restart: the broker answered the change request, and the queries just
        // before and after it.
        if let (Ok(before), Ok(after)) = (before, self.commit_log(broker).await) {
            self.boots
                .lock()
                .await
                .insert((broker.pod.clone(), after.boot), before.boot);
        }
        Ok(result)
    }
}

fn unanswered(
    Problem {
        object,
        why,
        remedy,
    }: Problem,
) -> RequestFailure {
    RequestFailure {
        object,
        why: format!("{why}; {remedy}"),
    }
}

impl Adapter for RocketmqAdapter {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    async fn ask(
        &self,
        kubernetes: &kubernetes::Client,
        query: &Query,
    ) -> Result<Answer, RequestFailure> {
        match query {
            Query::Kubernetes(query) => kubernetes
                .ask(query)
                .await
                .map(Answer::Kubernetes)
                .map_err(|error| error.unanswered()),
            Query::Inventory(cluster) => kubernetes
                .inventory(cluster)
                .await
                .map(Answer::Inventory)
                .map_err(|error| error.unanswered()),
            Query::Accounts(address) => {
                let table = async { self.accounts(address)?.table().await };
                table.await.map(Answer::Accounts).map_err(unanswered)
            }
            Query::QueueEnd {
                address,
                topic,
                queue,
            } => self
                .bound(address, topic, *queue, true)
                .await
                .map(Answer::QueueEnd),
            Query::Rocketmq { address, request } => self
                .client
                .call(address, request)
                .await
                .map(Answer::Rocketmq)
                .map_err(|error| error.unanswered(address)),
        }
    }

    async fn stop_refusal(
        &self,
        client: &kubernetes::Client,
        command: &Command,
    ) -> Option<Problem> {
        Self::removed_pods(command)
            .deleted_files_refusal(client)
            .await
    }

    fn removed_pods(command: &Command) -> PodRemoval {
        match command {
            Command::Restart(clearance) => PodRemoval::Evicted(clearance.pod().to_owned()),
            Command::Change(change) => pods_removed_by(change),
            _ => PodRemoval::NONE,
        }
    }

    async fn perform(
        &self,
        kubernetes: &kubernetes::Client,
        command: &Command,
    ) -> Result<(), CommandFault> {
        match command {
            Command::Restart(clearance) => {
                adapter::evict(kubernetes, clearance.pod(), clearance.uid()).await
            }
            Command::CopyUser(copy) => {
                let copied = async {
                    self.accounts(&copy.to)?
                        .receive(&self.accounts(&copy.from)?, copy)
                        .await
                };
                copied
                    .await
                    .map_err(|problem| CommandFault::Unanswered(unanswered(problem)))
            }
            Command::Change(change) => kubernetes.change(change).await,
            Command::GrowClaim(claim) => kubernetes.perform(&claim.command()).await,
            Command::MakeRoom(room) => kubernetes.perform(&room.command()).await,
            Command::Rocketmq { address, request } => self
                .client
                .call(address, request)
                .await
                .map(drop)
                .map_err(|error| error.of_command(address)),
        }
    }
}
