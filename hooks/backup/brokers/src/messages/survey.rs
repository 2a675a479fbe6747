//! Queries the brokers for their roles and commit logs, and decides from which of them the recorder
//! may replicate.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures::future::join_all;
use futures::{TryStreamExt, stream};
use midships_backup::Result;
use midships_backup::continuous::now;
use midships_client_rocketmq::commit_log::CommitLog;
use midships_client_rocketmq::{Answer, CallError, Client, ProductVersion, Reply, Request};
use midships_engine::step::Problem;
use midships_model::rocketmq::recording::is_recordable;
use midships_operations_rocketmq::view::{BrokerSettings, ID_SETTING};

use super::format::QueueEndsByTopic;
use super::tables::{BrokerStateTables, RETENTION};

/// How many queues are read concurrently.
const AT_ONCE: usize = 16;
/// The bandwidth budget, in bytes per second, for finding the start of a replica's commit log. Each
/// lookup transfers the replica's oldest message.
const START_BUDGET: u64 = 32 << 10;

/// Provides the recorder with the brokers and accounts of a release. The recorder calls it at each
/// tick, so that it picks up scaling and new credentials.
pub trait BrokerDiscovery: Sync {
    /// Returns the current broker addresses, and a client for them.
    ///
    /// # Errors
    /// When the credentials cannot be read.
    fn brokers(&self) -> Result<BrokerEndpoints>;

    /// Returns the document of [`crate::rocketmq::RocketmqMetadataClient::export_accounts`], or `None` for
    /// brokers that belong to no release.
    ///
    /// # Errors
    /// When the accounts cannot be read.
    fn accounts(&self) -> Result<Option<String>>;
}

/// The addresses of a release's brokers, and a client to query them.
#[derive(Debug)]
pub struct BrokerEndpoints {
    /// A client with the brokers' credentials and TLS settings.
    pub client: Client,
    /// The broker addresses, indexed by group number.
    pub groups: Vec<Vec<String>>,
}

/// One broker of a group, with the version, settings and commit log extent that it reported.
#[derive(Clone, Debug, Default)]
pub struct BrokerStatus {
    /// The `HOST:PORT` at which the broker was queried.
    pub address: String,
    /// The RocketMQ version that the broker runs.
    pub version: ProductVersion,
    /// The first and last offsets of the broker's commit log.
    pub log: CommitLog,
    pub(super) settings: BTreeMap<String, String>,
    /// When the cached start offset of the commit log has to be queried again.
    start_expires: Option<Instant>,
}

pub(super) fn unavailable(address: &str, error: &CallError) -> Problem {
    Problem::new(
        address,
        error.after_address(address),
        "check that the broker is ready",
    )
}

pub(super) fn hours(text: &str) -> Option<Duration> {
    Some(Duration::from_secs(
        text.parse::<u64>().ok()?.saturating_mul(3_600),
    ))
}

impl BrokerEndpoints {
    /// Combines a client with the broker addresses of each group.
    #[must_use]
    pub fn new(client: Client, groups: Vec<Vec<String>>) -> Self {
        Self { client, groups }
    }

    async fn call(&self, address: &str, request: Request) -> Result<Answer> {
        self.client
            .call(address, &request)
            .await
            .map_err(|error| unavailable(address, &error))
    }

    /// Queries the extent of a broker's commit log, possibly reusing the start offset in `recent`.
    /// On RocketMQ 5 this avoids the runtime information request, which walks the whole timer
    /// wheel.
    pub(super) async fn log(
        &self,
        address: &str,
        version: ProductVersion,
        recent: Option<&CommitLog>,
    ) -> Result<CommitLog> {
        if version >= ProductVersion::FIRST_OF_FIVE {
            let log = self.client.log_extent(address, recent).await;
            return log.map_err(|error| unavailable(address, &error));
        }
        let log = match self.call(address, Request::RuntimeInformation).await?.reply {
            Reply::Runtime(table) => CommitLog::of(&table),
            _ => None,
        };
        log.ok_or_else(|| {
            Problem::new(
                address,
                "it did not report its commit log",
                "check that it is a broker",
            )
        })
    }

    async fn member(&self, address: &str, earlier: &[BrokerStatus]) -> Result<BrokerStatus> {
        let Answer { version, reply } = self.call(address, Request::BrokerConfiguration).await?;
        let settings = match reply {
            Reply::Configuration(settings) => settings,
            _ => BTreeMap::new(),
        };
        // Never use a cached start offset for the master, because it determines which messages have
        // expired.
        let is_master = settings.get(ID_SETTING).is_some_and(|id| id == "0");
        let recent = earlier.iter().find(|member| {
            !is_master && member.address == address && member.start_expires > Some(Instant::now())
        });
        let log = self.log(address, version, recent.map(|it| &it.log)).await?;
        let start_expires = match log.transferred {
            0 => recent.and_then(|it| it.start_expires),
            bytes => Some(Instant::now() + Duration::from_secs(bytes / START_BUDGET)),
        };
        Ok(BrokerStatus {
            address: address.to_owned(),
            version,
            log,
            settings,
            start_expires,
        })
    }

    /// Queries every broker of a group. A broker that does not respond yields an error entry.
    pub async fn members(&self, group: usize) -> Vec<Result<BrokerStatus>> {
        self.members_since(group, &[]).await
    }

    /// Like [`Self::members`], but reuses recent log start offsets from `earlier` to reduce the
    /// load on the brokers.
    pub(super) async fn members_since(
        &self,
        group: usize,
        earlier: &[BrokerStatus],
    ) -> Vec<Result<BrokerStatus>> {
        join_all(
            self.groups[group]
                .iter()
                .map(|address| self.member(address, earlier)),
        )
        .await
    }

    /// Reads a master's topics, consumer groups, offsets and delivery progress.
    ///
    /// # Errors
    /// When the master does not respond.
    pub async fn tables(&self, master: &BrokerStatus) -> Result<BrokerStateTables> {
        let tables = BrokerStateTables::read(
            &self.client,
            &master.address,
            master.version,
            &master.settings,
        )
        .await;
        tables.map_err(|error| unavailable(&master.address, &error))
    }

    /// The offset of a queue's next message. For a static topic, `queue` is the physical ID.
    ///
    /// # Errors
    /// When the broker does not respond.
    pub(crate) async fn queue_end(&self, address: &str, topic: &str, queue: u32) -> Result<u64> {
        let end = self
            .client
            .stored_bound(address, (topic, queue), true)
            .await;
        end.map_err(|error| unavailable(address, &error))
    }

    /// Overwrites each entry of `ends` with the end offset that the broker reports for that queue.
    pub(super) async fn read_ends(&self, address: &str, ends: &mut QueueEndsByTopic) -> Result<()> {
        let queues = ends.iter_mut().flat_map(|(topic, queues)| {
            queues
                .iter_mut()
                .map(move |(id, end)| Ok((topic, *id, end)))
        });
        stream::iter(queues)
            .try_for_each_concurrent(AT_ONCE, |(topic, id, end)| async move {
                *end = self.queue_end(address, topic, id).await?;
                Ok(())
            })
            .await
    }
}

impl BrokerStatus {
    /// Returns the master among the brokers of a group.
    ///
    /// # Errors
    /// When no master has responded, or an election is in progress.
    pub fn master(members: &[Result<Self>], group: usize) -> Result<&Self> {
        let mut masters = members.iter().flatten().filter(|member| member.is_master());
        match (
            masters.next(),
            masters.next(),
            members.iter().find_map(|it| it.as_ref().err()),
        ) {
            (Some(master), None, _) => Ok(master),
            (None, _, Some(problem)) => Err(problem.clone()),
            _ => Err(Problem::new(
                format!("broker group {group}"),
                "it does not have exactly one master",
                "run `doctor`",
            )),
        }
    }

    pub(super) fn setting(&self, key: &str) -> &str {
        self.settings.get(key).map_or("", String::as_str)
    }

    pub(super) fn is_master(&self) -> bool {
        self.setting(ID_SETTING) == "0"
    }

    pub(super) fn has_controllers(&self) -> bool {
        self.setting("enableControllerMode") == "true"
    }

    /// Returns the size of the broker's commit log files in bytes, or 0 if it is unknown.
    #[must_use]
    pub fn file_size(&self) -> u64 {
        let size = |key| self.setting(key).parse().ok();
        size("mappedFileSizeCommitLog")
            .or_else(|| size("mapedFileSizeCommitLog"))
            .unwrap_or(0)
    }

    /// Returns how long the broker keeps a commit log file (`fileReservedTime`).
    #[must_use]
    pub fn retention(&self) -> Option<Duration> {
        hours(self.setting(RETENTION))
    }

    /// Returns a broker setting, as `KEY=VALUE`, that keeps messages or delivery progress where the
    /// recorder cannot read them.
    #[must_use]
    pub fn unsupported_setting(&self) -> Option<String> {
        let (key, value) = self
            .settings
            .iter()
            .find(|(key, value)| !is_recordable(key, value))?;
        Some(format!("{key}={value}"))
    }

    pub(super) fn ha_address(&self) -> String {
        let host = self.address.rsplit_once(':').map_or("", |(host, _)| host);
        format!("{host}:{}", self.setting("haListenPort"))
    }

    /// Whether the recorder may replicate from this broker. A synchronous master without
    /// controllers is excluded, because it would count the recorder as one of the replicas that it
    /// waits for.
    pub(super) fn may_be_followed(&self) -> bool {
        let settings = BrokerSettings {
            version: self.version,
            properties: &self.settings,
        };
        self.has_controllers() || !self.is_master() || !settings.waits_for_replicas()
    }

    /// Whether this broker has every unexpired message of `master`. Start offsets alone do not show
    /// that, because brokers delete expired files independently.
    pub(super) fn has_all_retained_messages(&self, master: &Self) -> bool {
        let retention = self.retention().unwrap_or(Duration::MAX);
        self.log
            .retained_start(retention, now().unsigned_abs() / 1_000)
            <= master.log.start
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_master_is_followed_that_would_count_the_recorder_as_its_replica() {
        for (id, role, has_controllers, expected) in [
            ("0", "SYNC_MASTER", "false", false),
            ("0", "SYNC_MASTER", "true", true),
            ("0", "ASYNC_MASTER", "false", true),
            ("1", "SLAVE", "false", true),
        ] {
            let settings = [
                (ID_SETTING, id),
                ("brokerRole", role),
                ("enableControllerMode", has_controllers),
            ];
            let member = BrokerStatus {
                settings: settings
                    .map(|(key, value)| (key.to_owned(), value.to_owned()))
                    .into(),
                ..BrokerStatus::default()
            };
            assert_eq!(member.may_be_followed(), expected, "{settings:?}");
        }
    }
}
