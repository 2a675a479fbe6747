//! Turns the staged copy of a replica's store into the master's store, without letting any queue
//! offset decrease.

use std::collections::BTreeMap;
use std::time::Duration;

use midships_client_kubernetes::{Client, JournalAndLeaseStore, Reason};
use midships_operations_rocketmq::copies::queue_ends::{OffsetAdjustment, describe_unread};
use midships_operations_rocketmq::restore_masters::vocabulary::SourceReplica;
use midships_operations_rocketmq::{Broker, DesiredRelease};
use midships_questions_releases::api::UserFacingError;
use midships_questions_releases::replicas::BrokerMetadata;

use crate::families::rocketmq::adapter::RocketmqAdapter;
use crate::families::rocketmq::store::files::{BrokerFiles, CopyResult, fault};
use crate::families::rocketmq::store::queues;
use crate::kubernetes::connection::identity;
use crate::output::clock::Clock;
use crate::output::log;

/// How long to wait until a broker has written its consumer offsets to disk, which it does every
/// five seconds.
const OFFSET_FLUSH: Duration = Duration::from_secs(6);

/// The staging directory on the master's volume, which collects the parts of the store that are
/// copied from the replica `source`.
pub(crate) fn stage(source: &SourceReplica) -> String {
    format!("restore/{}-{}", source.replica.pod, source.log_end)
}

/// Formats the JSON members of the topic table in `topics.json`. Topic names need no escaping for
/// `sed`.
fn topic_members(topics: &BTreeMap<String, u32>) -> String {
    let member = |(name, queues)| {
        format!(
            r#""{name}":{{"topicName":"{name}","readQueueNums":{queues},"writeQueueNums":{queues},"perm":6}}"#
        )
    };
    let members = topics.iter().map(member);
    members.collect::<Vec<_>>().join(",")
}

/// The last step in restoring a master from a replica: it makes the staged copy the master's store.
pub(crate) struct StoreActivation {
    pub client: Client,
    pub servers: RocketmqAdapter,
    pub desired: DesiredRelease,
    pub retention: Duration,
    pub master: Broker,
    pub source: SourceReplica,
}

impl StoreActivation {
    /// Activates the staged store. `expired` are the staged parts to drop, and `topics` those to
    /// add to the configuration.
    pub(crate) async fn run(
        self,
        expired: Vec<String>,
        topics: BTreeMap<String, u32>,
    ) -> CopyResult {
        self.continue_queues().await?;
        tokio::time::sleep(OFFSET_FLUSH).await;
        let (files, stage) = (BrokerFiles(&self.client, &self.master), stage(&self.source));
        let name = files
            .receive(&self.source.replica, "send-metadata", &[], &stage)
            .await?;
        let replica = self.servers.peer(&self.source.replica);
        let unread = |refusal: UserFacingError| fault(&self.source.replica, refusal.to_string());
        // Copy the replica's current timer checkpoint. With an older one, the master would deliver
        // timer messages twice.
        if BrokerMetadata::read(replica)
            .await
            .map_err(unread)?
            .timers
            .is_some()
        {
            let checkpoint = replica.timer_checkpoint().await.map_err(unread)?;
            files
                .edit(&["set-timer", &name, &hex::encode(checkpoint)], &[])
                .await?;
        }
        let members = topic_members(&topics);
        files
            .edit(&["activate", &name, &stage, &members], &expired)
            .await
            .map(drop)
    }

    async fn continue_queues(&self) -> CopyResult {
        let (servers, replica) = (&self.servers, &self.source.replica);
        let log = servers.commit_log(replica).await?;
        let positions = queues::positions(servers, replica).await?;
        if log.retained_start(self.retention, Clock::start().now()) > 0 {
            self.warn(&format!(
                "{} is restored from {}, whose commit log starts within the retention period. {}",
                self.master.pod,
                replica.pod,
                describe_unread(&positions)
            ))
            .await;
        }
        let is_editable = !BrokerFiles(&self.client, replica)
            .edit(&["volume"], &[])
            .await?
            .contains("database");
        let plan = OffsetAdjustment::of(&positions, log.start, is_editable);
        for other in &self.desired.brokers {
            if plan.outdates_replicas() && other.name == replica.name && !other.is_master() {
                let marked = BrokerFiles(&self.client, other)
                    .edit(&["mark-stale"], &[])
                    .await;
                // If the user has agreed to lose unread messages, ignore a replica that cannot be
                // reached, unless it is the source of the restore.
                if other == replica || !self.desired.drain.discard_unread {
                    marked?;
                }
            }
        }
        if !plan.padded.is_empty() {
            log::note(&format!(
                "{} queues of {} continue after their highest committed offset",
                plan.padded.len(),
                self.master.pod
            ));
            queues::set_ends(
                BrokerFiles(&self.client, &self.master),
                &stage(&self.source),
                &plan.padded,
            )
            .await?;
        }
        for position in &plan.lowered {
            queues::commit(servers, replica, position, position.offset).await?;
        }
        if let [first, ..] = &plan.lowered[..] {
            self.warn(&format!(
                "{} consumer offsets were moved back to the ends of queues that cannot be extended, such as that of group {} in topic \
                 {}. Restart those consumers",
                plan.lowered.len(),
                first.group,
                first.queue.0
            ))
            .await;
        }
        Ok(())
    }

    /// Logs a warning and creates an Event for it, because Helm deletes a Job that succeeds.
    async fn warn(&self, text: &str) {
        log::note(&format!("WARNING: {text}"));
        let store = JournalAndLeaseStore::new(self.client.clone(), &self.desired.full_name);
        if let Err(error) = store
            .create_event(
                Reason::ConfigurationWarning,
                text,
                &identity(Clock::start()),
            )
            .await
        {
            log::note(&format!("WARNING: cannot create an Event: {error}"));
        }
    }
}
