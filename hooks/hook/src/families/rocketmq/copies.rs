//! Proves that a replica's commit log is a copy of its master's, before either is discarded.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use midships_client_kubernetes::{Answer, Client, Query};
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::Problem;
use midships_model::rocketmq::Values;
use midships_operations_rocketmq::copies::comparison::ReplicaMismatchKind;
use midships_operations_rocketmq::{Broker, DesiredRelease};
use midships_operations_workloads::discard::{self, DataLossRisk, LogComparison, LogRange};
use midships_questions_releases::commit_log::{self, CommitLog};
use midships_questions_releases::long_stop;

use super::adapter::RocketmqAdapter;
use crate::output::clock::Clock;
use crate::output::failure::Failure;
use crate::output::log;

/// The commit log states of a replica and its master when they were compared, and the result of
/// that comparison.
#[derive(Clone)]
struct CachedComparison {
    replica: CommitLog,
    master: CommitLog,
    lineage: LogComparison,
}

impl CachedComparison {
    /// Returns whether the earlier comparison still holds for these newer commit log states. The
    /// logs can diverge only if the master restarts, or writes at offsets that the replica already
    /// has.
    fn lineage(&self, replica: &CommitLog, master: &CommitLog) -> LogComparison {
        if (replica.boot, master.boot) != (self.replica.boot, self.master.boot) {
            LogComparison::Unknown
        } else if self.replica.end > self.master.end && master.end > self.master.end {
            LogComparison::Diverged
        } else {
            self.lineage
        }
    }
}

/// The commit log comparisons of one Job, keyed by the replica's pod.
pub(crate) struct LogComparisons {
    servers: RocketmqAdapter,
    retention: Duration,
    compared: RefCell<BTreeMap<String, CachedComparison>>,
}

impl LogComparisons {
    pub(crate) fn new(servers: RocketmqAdapter, values: &Values) -> Self {
        Self {
            servers,
            retention: long_stop::retention(&serde_json::json!(values)),
            compared: RefCell::default(),
        }
    }

    /// The range of a broker's commit log that is still within the retention period.
    pub(crate) fn extent(&self, log: &CommitLog) -> LogRange {
        LogRange::new(
            log.retained_start(self.retention, Clock::start().now()),
            log.end,
        )
    }

    /// Whether a replica's log is still known to match its master's, given these newer reports.
    pub(crate) fn lineage(
        &self,
        pod: &str,
        replica: &CommitLog,
        master: &CommitLog,
    ) -> LogComparison {
        self.compared
            .borrow()
            .get(pod)
            .map_or(LogComparison::Unknown, |comparison| {
                comparison.lineage(replica, master)
            })
    }

    /// Compares the range of the commit log that both brokers hold. Returns `None` if one does not
    /// respond.
    pub(crate) async fn compare(
        &self,
        client: &Client,
        replica: &Broker,
        master: &Broker,
    ) -> Option<Result<(), DataLossRisk>> {
        let (copy, original) = (
            self.servers.commit_log(replica).await.ok()?,
            self.servers.commit_log(master).await.ok()?,
        );
        let subject = format!("the commit logs of {} and {}", replica.pod, master.pod);
        let progress = |done: u64, total: u64| {
            log::note(&format!(
                "compared {} of {} MiB of {subject}",
                done.div_ceil(1 << 20),
                total.div_ceil(1 << 20)
            ));
        };
        let lineage = match commit_log::differ(
            client,
            [(&master.pod, &original), (&replica.pod, &copy)],
            u64::MAX,
            &progress,
        )
        .await
        {
            Ok(false) => LogComparison::Shared,
            Ok(true) => LogComparison::Diverged,
            Err(refusal) => {
                log::note(&format!("WARNING: cannot compare {subject}: {refusal}"));
                // A replica that has all of the master's bytes and cannot index them has diverged.
                if copy.end == original.end && copy.unindexed > 0 {
                    LogComparison::Diverged
                } else {
                    LogComparison::Unknown
                }
            }
        };
        let checked = discard::check(self.extent(&copy), self.extent(&original), lineage);
        self.compared.borrow_mut().insert(
            replica.pod.clone(),
            CachedComparison {
                replica: copy,
                master: original,
                lineage,
            },
        );
        Some(checked)
    }

    /// Describes the data that a replica has and its master lacks. Brokers that do not respond are
    /// ignored here, because the scale-in operation handles them.
    async fn only_on(&self, client: &Client, replica: &Broker, master: &Broker) -> Option<String> {
        // Compare the commit logs only if `master` is configured as the master. The Role of a
        // revision without replicas may lack `pods/exec`, and a rollback to that revision must
        // remain possible.
        if master.is_master()
            && let Err(risk @ (DataLossRisk::Diverged | DataLossRisk::Older)) =
                self.compare(client, replica, master).await?
        {
            return Some(risk.against(&master.pod));
        }
        self.servers.commit_log(replica).await.ok()?;
        let compared = self.servers.compare(client, replica, master).await;
        let text = compared.map_or_else(
            |fault| Some(format!("{}, so retry first", fault.why)),
            |found| found.describe(ReplicaMismatchKind::Surplus),
        )?;
        Some(format!("it {text}"))
    }

    /// Refuses a scale-in that removes a replica with messages that its master lacks. After this
    /// check, the scale-in operation keeps checking the offsets until Helm applies the manifests.
    pub(crate) async fn check_removed_replicas(
        &self,
        client: &Client,
        desired: &DesiredRelease,
    ) -> Result<(), Failure> {
        if desired.drain.discard_unread {
            return Ok(());
        }
        let Answer::StatefulSets(sets) = client
            .ask(&Query::StatefulSets {
                cluster: desired.full_name.clone(),
            })
            .await?
        else {
            return Ok(());
        };
        let brokers: Vec<_> = sets
            .iter()
            .filter_map(|set| desired.standing_broker(set))
            .collect();
        for replica in brokers
            .iter()
            .filter(|broker| !desired.has_broker_set(broker.stateful_set()))
        {
            let Some(master) = self
                .servers
                .master(&brokers, &replica.name)
                .await
                .filter(|it| *it != replica)
            else {
                continue;
            };
            if let Some(why) = self.only_on(client, replica, master).await {
                return Err(Problem::new(
                    format!("broker {}", replica.pod),
                    why,
                    format!("copy what you need from it, then {Upgrade} with `brokers.discardUnreadMessages: true` to remove it"),
                )
                .into());
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(end: u64, boot: u64) -> CommitLog {
        let mut log = CommitLog::default();
        (log.end, log.boot) = (end, boot);
        log
    }

    #[test]
    fn a_comparison_holds_until_a_broker_restarts_or_the_master_overwrites_what_the_replica_has() {
        let compared = |replica| CachedComparison {
            replica: log(replica, 1),
            master: log(100, 1),
            lineage: LogComparison::Shared,
        };
        assert_eq!(
            compared(90).lineage(&log(500, 1), &log(500, 1)),
            LogComparison::Shared
        );
        assert_eq!(
            compared(90).lineage(&log(500, 1), &log(500, 2)),
            LogComparison::Unknown
        );
        assert_eq!(
            compared(120).lineage(&log(120, 1), &log(100, 1)),
            LogComparison::Shared
        );
        assert_eq!(
            compared(120).lineage(&log(120, 1), &log(120, 1)),
            LogComparison::Diverged
        );
    }
}
