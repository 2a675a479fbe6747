//! Carries out the queries and commands of a restore, with `store.sh` in the brokers' containers.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use midships_client_kubernetes::{self as kubernetes, Client, TIMEOUT};
use midships_client_rocketmq::{self as rocketmq, Reply, Request};
use midships_engine::step::Unanswered;
use midships_engine::world::CommandFault;
use midships_operations_rocketmq::restore_masters::vocabulary::{Answer, Command, Query, Source};
use midships_operations_rocketmq::restore_masters::{restorable, unready_masters};
use midships_operations_rocketmq::{Broker, Desired};

use crate::engine::adapter::{Adapter, CallFault as _};
use crate::engine::background::Background;
use crate::families::rocketmq::adapter::Rocketmq;

const SCRIPT: &str = include_str!("store.sh");
const CONTAINER: &str = "broker";
/// Moving parts into place includes a `sync`.
const COMMIT_TIMEOUT: Duration = Duration::from_mins(10);
/// How often a copy is started before its failure is final. The engine cannot count these, since each outlasts its command.
const TRIES: u32 = 5;

type Copied = Result<(), Unanswered>;

/// The copy that is running, or the last one if it failed.
struct Transfer {
    command: Command,
    task: Background<Copied>,
    failures: u32,
}

/// The stores of a release's brokers.
pub struct Stores {
    servers: Rocketmq,
    desired: Desired,
    transfer: RefCell<Option<Transfer>>,
}

fn script<'a>(arguments: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    ["sh", "-c", SCRIPT, "store.sh"]
        .into_iter()
        .chain(arguments)
        .map(str::to_owned)
        .collect()
}

fn fault(broker: &Broker, why: impl Into<String>) -> Unanswered {
    Unanswered {
        object: format!("pod {}", broker.pod),
        why: why.into(),
    }
}

async fn run(
    client: &Client,
    broker: &Broker,
    command: Vec<String>,
    timeout: Duration,
) -> Result<BTreeSet<String>, Unanswered> {
    let output = client
        .exec(&broker.pod, CONTAINER, &command, timeout)
        .await
        .map_err(|error| error.unanswered())?;
    match output.complaint() {
        Some(why) => Err(fault(broker, why)),
        None => Ok(output.stdout.lines().map(str::to_owned).collect()),
    }
}

/// The directory on the master's volume that collects the parts of a source.
fn stage(source: &Source) -> String {
    format!("restore/{}-{}", source.replica.pod, source.log_end)
}

/// Streams an archive from the replica to the master, and runs `commit` on the master only if the replica sent all of it.
async fn transfer(
    client: Client,
    master: Broker,
    source: Source,
    send: Vec<String>,
    commit: Vec<String>,
) -> Copied {
    let (name, stage) = (
        jiff::Timestamp::now().as_nanosecond().to_string(),
        stage(&source),
    );
    let (packing, unpacking) = (
        script(send.iter().map(String::as_str)),
        script(["receive", &name, &stage]),
    );
    let (sender, receiver) = client
        .pipe(
            (&source.replica.pod, &packing),
            (&master.pod, &unpacking),
            CONTAINER,
        )
        .await
        .map_err(|error| error.unanswered())?;
    for (broker, output) in [(&master, receiver), (&source.replica, Some(sender))] {
        if let Some(why) = output.and_then(|output| output.complaint()) {
            return Err(fault(broker, why));
        }
    }
    let (verb, rest) = commit.split_at(1);
    run(
        &client,
        &master,
        script(
            verb.iter()
                .chain([&name, &stage])
                .chain(rest)
                .map(String::as_str),
        ),
        COMMIT_TIMEOUT,
    )
    .await
    .map(drop)
}

/// The members of the topic table in `topics.json`. Topic names consist of characters that mean nothing to `sed` here.
fn topic_members(topics: &BTreeMap<String, u32>) -> String {
    let member = |(name, queues)| {
        format!(
            r#""{name}":{{"topicName":"{name}","readQueueNums":{queues},"writeQueueNums":{queues},"perm":6}}"#
        )
    };
    let members = topics.iter().map(member);
    members.collect::<Vec<_>>().join(",")
}

impl Stores {
    /// The stores of a release.
    pub fn new(servers: Rocketmq, desired: Desired) -> Self {
        Self {
            servers,
            desired,
            transfer: RefCell::new(None),
        }
    }

    async fn call(&self, broker: &Broker, request: Request) -> Result<Reply, Unanswered> {
        self.servers
            .client()
            .call(&broker.address, &request)
            .await
            .map(|answer| answer.reply)
            .map_err(|error| error.unanswered(&broker.address))
    }

    async fn log_end(&self, broker: &Broker) -> Result<Answer, Unanswered> {
        let log = self.servers.commit_log(broker).await?;
        let log_end = i64::try_from(log.end).unwrap_or(i64::MAX);
        if log.unindexed > 0 {
            // A broker that has just started may still be indexing.
            tokio::time::sleep(Duration::from_secs(1)).await;
            if self.servers.commit_log(broker).await? == log {
                return Ok(Answer::Unreadable {
                    log_end,
                    bytes: log.unindexed,
                });
            }
        }
        Ok(Answer::LogEnd(log_end))
    }

    /// A replica fetches the topic table only every few seconds. The queues of a deleted topic are older than the table.
    async fn unsynced_topics(
        &self,
        client: &Client,
        replica: &Broker,
    ) -> Result<BTreeMap<String, u32>, Unanswered> {
        let Reply::TopicConfigurations(table) =
            self.call(replica, Request::TopicConfigurations).await?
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
        let mut directories = run(client, replica, script(["recent-topics"]), TIMEOUT).await?;
        directories.retain(|directory| {
            directory
                .strip_prefix("consumequeue/")
                .is_some_and(is_unsynced)
        });
        let mut topics = BTreeMap::new();
        if !directories.is_empty() {
            let queues = run(
                client,
                replica,
                script(
                    ["queues"]
                        .into_iter()
                        .chain(directories.iter().map(String::as_str)),
                ),
                TIMEOUT,
            )
            .await?;
            for (topic, queue) in queues
                .iter()
                .filter_map(|path| path.strip_prefix("consumequeue/")?.split_once('/'))
            {
                let count = topics.entry(topic.to_owned()).or_insert(1);
                *count = queue
                    .parse::<u32>()
                    .map_or(*count, |id| id.saturating_add(1).max(*count));
            }
        }
        Ok(topics)
    }

    /// Starts a copy, or waits for it again. It is no failure if the copy is still running when the time of a command is over.
    async fn copy(
        &self,
        command: &Command,
        start: impl Future<Output = Copied> + Send + 'static,
    ) -> Copied {
        let mut transfer = match self
            .transfer
            .take()
            .filter(|transfer| transfer.command == *command)
        {
            Some(transfer) if transfer.task.age().is_none() || transfer.failures >= TRIES => {
                transfer
            }
            ended => Transfer {
                command: command.clone(),
                task: Background::spawn(start),
                failures: ended.map_or(0, |ended| ended.failures + 1),
            },
        };
        let result = transfer.task.result().await.unwrap_or(Ok(()));
        self.transfer.replace(Some(transfer));
        result
    }
}

impl Adapter for Stores {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    async fn ask(&self, client: &Client, query: &Query) -> Result<Answer, Unanswered> {
        let cluster = &self.desired.full_name;
        Ok(match query {
            Query::UnreadyMasters => {
                // The inventory takes several requests, which a healthy release does not need.
                if let Ok(kubernetes::Answer::Pods(pods)) = client
                    .ask(&kubernetes::Query::Pods {
                        cluster: cluster.clone(),
                    })
                    .await
                    && restorable(&self.desired)
                        .all(|master| pods.iter().any(|pod| pod.name == master.pod && pod.ready))
                {
                    return Ok(Answer::Unready(Vec::new()));
                }
                Answer::Unready(unready_masters(
                    &self.desired,
                    &client
                        .inventory(cluster)
                        .await
                        .map_err(|error| error.unanswered())?,
                ))
            }
            Query::LogEnd(broker) => self.log_end(broker).await?,
            Query::IsEmpty(broker) => Answer::IsEmpty(
                run(client, broker, script(["is-empty"]), TIMEOUT)
                    .await?
                    .contains("empty"),
            ),
            Query::Parts(broker) => {
                Answer::Parts(run(client, broker, script(["parts", "store"]), TIMEOUT).await?)
            }
            Query::Staged(master, source) => Answer::Parts(
                run(client, master, script(["parts", &stage(source)]), TIMEOUT).await?,
            ),
            Query::UnsyncedTopics(replica) => {
                Answer::Topics(self.unsynced_topics(client, replica).await?)
            }
        })
    }

    async fn perform(&self, client: &Client, command: &Command) -> Result<(), CommandFault> {
        let with = |verb: &str, rest: &[String]| [&[verb.to_owned()], rest].concat();
        let performed = match command.clone() {
            Command::Copy {
                master,
                source,
                parts,
            } => {
                self.copy(
                    command,
                    transfer(
                        client.clone(),
                        master,
                        source,
                        with("send", &parts),
                        with("stage", &[]),
                    ),
                )
                .await
            }
            Command::Activate {
                master,
                source,
                expired,
                topics,
            } => {
                let commit = with(
                    "activate",
                    &[vec![topic_members(&topics)], expired].concat(),
                );
                self.copy(
                    command,
                    transfer(
                        client.clone(),
                        master,
                        source,
                        with("send-metadata", &[]),
                        commit,
                    ),
                )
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
            Command::Clear(source) => run(client, &source.replica, script(["clear"]), TIMEOUT)
                .await
                .map(drop),
            Command::Release(master) => run(client, &master, script(["release"]), TIMEOUT)
                .await
                .map(drop),
        };
        performed.map_err(CommandFault::Unanswered)
    }
}
