//! The reasons why stopping a server would lose data. `doctor` reports them, and a Job checks them before it stops a server.
//!
//! A PVC that is being deleted is one more reason, which [`crate::checks::doomed_pod`] finds without a query.

use std::time::Duration;

use midships_client_redis::InfoFields;
use midships_engine::step::Problem;

/// A reason why stopping a server would lose data that only the running process has.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum StopRisk {
    /// A Redis server cannot write its data to disk, according to this field of `INFO`.
    Unsaved(&'static str),
    /// A Redis server persists only through RDB snapshots, and could not be queried to verify that
    /// it can still save. The text gives the reason.
    Unverified(String),
    /// A Redis server persists only through RDB snapshots, and has not saved one within this time.
    UnfinishedSave(Duration),
    /// The same server needs about as long to save one as this termination grace period, or longer.
    SlowSave(Duration),
    /// A server still has this data file open, but the file has been deleted.
    DeletedFile(String),
}

impl StopRisk {
    /// Detects a persistence failure in the `INFO` of a Redis server that has persistence enabled.
    #[must_use]
    pub fn of_redis(info: &InfoFields) -> Option<Self> {
        let fields: &[_] = match ["aof_enabled", "aof_rewrite_scheduled"].map(|it| info.truth(it)) {
            // Redis retries a failed AOF rewrite only if it has no complete AOF yet. A failed
            // rewrite with another one scheduled therefore means that data is unsaved.
            [Some(true), Some(true)] => &["aof_last_write_status", "aof_last_bgrewrite_status"],
            [Some(true), _] => &["aof_last_write_status"],
            _ => &["rdb_last_bgsave_status"],
        };
        let failed = fields.iter().find(|it| info.text(it) == Some("err"));
        failed.map(|field| Self::Unsaved(field))
    }

    /// Like [`Self::of_redis`], for a restart. A replica that is connected to its master is not at
    /// risk, because it can resynchronize.
    #[must_use]
    pub fn of_redis_restart(info: &InfoFields) -> Option<Self> {
        Self::of_redis(info).filter(|_| info.text("master_link_status") != Some("up"))
    }

    /// Describes the observation, as a phrase that follows the pod's name in a sentence.
    #[must_use]
    pub fn evidence(&self) -> String {
        match self {
            Self::Unsaved(field) => format!("reports {field}:err"),
            Self::Unverified(why) => format!("may be unable to save its snapshot, and {why}"),
            Self::UnfinishedSave(limit) => {
                format!("has not saved a snapshot within {} s", limit.as_secs())
            }
            Self::SlowSave(grace_period) => format!(
                "saves its snapshot too slowly for its termination grace period of {} s",
                grace_period.as_secs()
            ),
            Self::DeletedFile(file) => format!("still uses {file}, which was deleted"),
        }
    }

    /// Builds the error that refuses to stop a pod. `consent` explains how the user can accept the
    /// data loss.
    #[must_use]
    pub fn refusal(&self, pod: &str, consent: &str) -> Problem {
        let cure = match self {
            Self::Unsaved(_) => {
                "fix the cause in its log, such as a full volume (raise persistence.storage.size), and try again"
            }
            Self::Unverified(_) => {
                "let the Job reach it: follow `doctor` if it is busy or has too many clients, keep the old password in the Secret's \
                 key previous-password, or stop the release first and change TLS in the next upgrade"
            }
            Self::UnfinishedSave(_) => {
                "find the cause in its log, such as a slow volume or a replica that keeps resynchronizing, and try again"
            }
            Self::SlowSave(_) => {
                "give it enough time with `kubectl delete pod --grace-period=SECONDS`, then repeat the upgrade or run `reconcile`. \
                 Before a stop, end all writes and wait for a BGSAVE instead, so that no data is left to lose"
            }
            Self::DeletedFile(_) => {
                "run `rebuild` for it if it has peers, or else consume its messages first"
            }
        };
        let is_known = matches!(self, Self::Unsaved(_) | Self::DeletedFile(_));
        let certainty = if is_known { "would" } else { "could" };
        Problem::new(
            format!("pod {pod}"),
            format!(
                "it was left running, because a stop {certainty} lose data: it {}",
                self.evidence()
            ),
            format!("{cure}. To give up that data, {consent}"),
        )
    }

    /// Builds the error that refuses to restart a pod, with advice on how to accept the data loss.
    #[must_use]
    pub fn refusal_of_restart(&self, pod: &str) -> Problem {
        self.refusal(pod, "delete the pod yourself, then run `reconcile`")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_failure_of_the_file_that_a_start_loads_is_a_risk() {
        for (info, expected) in [
            ("aof_enabled:0 rdb_last_bgsave_status:err", true),
            ("aof_enabled:0 aof_last_write_status:err", false),
            ("aof_enabled:1 rdb_last_bgsave_status:err", false),
            ("aof_enabled:1 aof_last_write_status:err", true),
            ("aof_enabled:1 aof_last_bgrewrite_status:err", false),
            (
                "aof_enabled:1 aof_last_bgrewrite_status:err aof_rewrite_scheduled:1",
                true,
            ),
        ] {
            let risk = StopRisk::of_redis(&InfoFields::of(&info.replace(' ', "\n")));
            assert_eq!(risk.is_some(), expected, "{info}");
        }
    }

    #[test]
    fn a_replica_may_restart_only_while_it_follows_its_master() {
        for (link, expected) in [("up", false), ("down", true)] {
            let info = format!("rdb_last_bgsave_status:err\nmaster_link_status:{link}");
            let risk = StopRisk::of_redis_restart(&InfoFields::of(&info));
            assert_eq!(risk.is_some(), expected, "{link}");
        }
    }
}
