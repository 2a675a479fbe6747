//! `tables`: keeps a failover from hiding acknowledged messages. It runs in the pods of brokers that controllers elect.
//!
//! Messages are replicated as they arrive, but a replica fetches the topics only every 12 seconds. A master that stops therefore waits
//! for that fetch. After a crash, the new master adds the queues that have got messages since its last one.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};
use midships_client_rocketmq::system::{is_system_topic, is_temporary};
use midships_client_rocketmq::{
    Client, MessageReply, MessageRequest, ProductVersion, Reply, Request, TopicConfiguration,
};
use midships_operations_rocketmq::copies::comparison::ReplicaMismatchKind;
use midships_operations_rocketmq::metadata::topic_like;
use midships_operations_rocketmq::view::{
    ID_SETTING, PERMISSION_SETTING, READ_ONLY, REFUSE_UNTIL_SETTING,
};
use midships_questions_releases::replicas::{BrokerConnection, BrokerMetadata};

use super::scripts::with_client;
use crate::input::arguments::SecretMounts;
use crate::output::exit::Exit;
use crate::output::{durable, log};

/// Holds the time, in Unix milliseconds, up to which the topic table of a replica is known to be complete.
const RECORD: &str = "tables-as-of";
const POLL: Duration = Duration::from_secs(2);
/// Two fetch intervals, and the time that a fetch takes.
const HANDOVER: Duration = Duration::from_secs(30);
/// A replica of 5.3.2 to 5.4.0 dates its table by the end of its fetch, which takes this long with thousands of topics.
const FETCH_MILLISECONDS: i64 = 30_000;

type Failure = Box<dyn std::error::Error>;

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Task {
    /// Restore the topics that an election has lost, for as long as the broker runs
    Watch,
    /// Wait until the replicas have the tables of this master, which is about to stop
    HandOver,
}

/// The options of `tables`.
#[derive(Args, Debug)]
pub(crate) struct TablesArguments {
    task: Task,
    /// The other brokers of the group
    #[arg(value_name = "HOST:PORT")]
    peers: Vec<String>,
    /// This pod's broker
    #[arg(long, value_name = "HOST:PORT")]
    broker: String,
    /// The broker's volume
    #[arg(long, default_value = "/data")]
    data: PathBuf,
    /// Require TLS; never fall back to plaintext
    #[arg(long, requires = "tls")]
    only_tls: bool,
    #[command(flatten)]
    access: SecretMounts,
}

impl TablesArguments {
    pub(crate) fn run(&self) -> Exit {
        with_client(&self.access, self.only_tls, async |client| {
            match self.task {
                Task::HandOver => self.hand_over(client).await,
                Task::Watch => loop {
                    // The broker does not respond while it starts.
                    drop(self.watch(client).await);
                    tokio::time::sleep(POLL).await;
                },
            }
        })
    }

    /// Describes what a replica that responds has not fetched.
    async fn lag(&self, client: &Client) -> Option<String> {
        let read = async |address| {
            Box::pin(BrokerMetadata::read(BrokerConnection::new(
                client, address, address,
            )))
            .await
        };
        let own = read(&self.broker).await.ok()?;
        for peer in &self.peers {
            if let Some(text) = read(peer)
                .await
                .ok()
                .and_then(|copy| own.compare(&copy).describe(ReplicaMismatchKind::Lagging))
            {
                return Some(format!("{peer} {text}"));
            }
        }
        None
    }

    async fn hand_over(&self, client: &Client) -> Exit {
        let (began, mut is_closed) = (Instant::now(), false);
        while let Some(lag) = self.lag(client).await {
            log::say(&format!("drain: {lag}"));
            if began.elapsed() > HANDOVER {
                break;
            }
            if !is_closed {
                // Topics can still be created, but they get no messages.
                let until = (jiff::Timestamp::now() + HANDOVER * 2)
                    .as_millisecond()
                    .to_string();
                let properties = [
                    (REFUSE_UNTIL_SETTING, until),
                    (PERMISSION_SETTING, READ_ONLY.to_owned()),
                ];
                let properties = properties
                    .map(|(name, value)| (name.to_owned(), value))
                    .into();
                is_closed = client
                    .call(
                        &self.broker,
                        &Request::UpdateBrokerConfiguration { properties },
                    )
                    .await
                    .is_ok();
            }
            tokio::time::sleep(POLL).await;
        }
        Exit::Done
    }

    async fn watch(&self, client: &Client) -> Result<(), Failure> {
        // An election changes the table's time, so it is read before the role.
        let changed = table_time(&self.data.join("store/config/topics.json"));
        let answer = client
            .call(&self.broker, &Request::BrokerConfiguration)
            .await?;
        let Reply::Configuration(settings) = answer.reply else {
            return Ok(());
        };
        let record = self.data.join(RECORD);
        let recorded: Option<i64> = fs::read_to_string(&record)
            .ok()
            .and_then(|text| text.trim().parse().ok());
        match (
            settings
                .get(ID_SETTING)
                .and_then(|id| id.parse::<i64>().ok()),
            recorded,
            changed,
        ) {
            (Some(0), Some(since), _) => {
                // A fetch that was under way at the election is still rewriting the table if that has just changed.
                tokio::time::sleep(POLL).await;
                let is_own = |name: &str| {
                    ["brokerName", "brokerClusterName"]
                        .iter()
                        .any(|key| settings.get(*key).is_some_and(|it| it == name))
                };
                if let Err(error) = self.restore(client, since, answer.version, is_own).await {
                    log::say(&format!("cannot restore the newest topics yet: {error}"));
                    return Err(error);
                }
                fs::remove_file(record)?;
            }
            (Some(1..), _, Some(changed)) => {
                let rewrites = (ProductVersion::of_release(5, 3, 2)
                    ..ProductVersion::of_release(5, 5, 0))
                    .contains(&Some(answer.version));
                let since = changed - if rewrites { FETCH_MILLISECONDS } else { 0 };
                if recorded != Some(since) {
                    durable::replace(&record, &since.to_string())?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Adds the queues that the table lacks although they have a message from after the time `since`. Older ones are left from topics
    /// that were deleted, because that changes the table.
    async fn restore(
        &self,
        client: &Client,
        since: i64,
        version: ProductVersion,
        is_own: impl Fn(&str) -> bool,
    ) -> Result<(), Failure> {
        let Reply::TopicConfigurations(table) = client
            .call(&self.broker, &Request::TopicConfigurations)
            .await?
            .reply
        else {
            return Err("the broker did not report its topics".into());
        };
        let mut needed = BTreeMap::new();
        for (topic, queue) in stored_queues(&self.data.join("store")) {
            let is_listed = table
                .topics
                .get(&topic)
                .is_some_and(|it| queue < it.read_queues);
            if is_listed || is_temporary(&topic) || is_system_topic(&topic, &is_own) {
                continue;
            }
            let search = MessageRequest::Search {
                topic: topic.clone(),
                queue,
                time: since,
            };
            let first = client.call_for_messages(&self.broker, &search).await?;
            let end = client
                .stored_bound(&self.broker, (&topic, queue), true)
                .await?;
            if matches!(first, MessageReply::Offset(first) if first < end) {
                let queues = needed.entry(topic).or_default();
                *queues = (queue + 1).max(*queues);
            }
        }
        for (name, queues) in needed {
            let found = table.topics.get(&name);
            let mut topic = found
                .cloned()
                .unwrap_or_else(|| TopicConfiguration::plain(&name, queues));
            (topic.read_queues, topic.write_queues) = (queues, queues.max(topic.write_queues));
            if let Some(request) = topic_like(&topic, topic.permission, found, version) {
                client.call(&self.broker, &request).await?;
                log::say(&format!(
                    "WARNING: restored {queues} queues of topic {name}, which the failover had lost; check its settings"
                ));
            }
        }
        Ok(())
    }
}

/// When a topic table last changed, in Unix milliseconds. Its version is at the start of the file.
fn table_time(path: &Path) -> Option<i64> {
    let text = io::read_to_string(io::Read::take(File::open(path).ok()?, 512)).ok()?;
    let (_, rest) = text.split_once(r#""timestamp":"#)?;
    rest.split(|it: char| !it.is_ascii_digit())
        .next()?
        .parse()
        .ok()
}

/// The topic and the ID of each queue in a store.
fn stored_queues(store: &Path) -> impl Iterator<Item = (String, u32)> {
    let entries = |path: PathBuf| fs::read_dir(path).into_iter().flatten().flatten();
    let topics = ["consumequeue", "batchconsumequeue"]
        .map(|kind| store.join(kind))
        .into_iter()
        .flat_map(entries);
    topics.flat_map(move |topic| {
        entries(topic.path()).filter_map(move |queue| {
            Some((
                topic.file_name().into_string().ok()?,
                queue.file_name().to_str()?.parse().ok()?,
            ))
        })
    })
}
