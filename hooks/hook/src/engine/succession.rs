//! Orders the Jobs that compete for a release's lease.
//!
//! Revision numbers cannot do that: a rollback carries an old one, and Argo CD always renders 1.
//! Every upgrade and rollback starts with the pre-upgrade Job, so that Job supersedes all Jobs
//! created before it. Its creation time stays in the lease, which keeps retried pods of those Jobs
//! out after Helm has deleted it.

use jiff::Timestamp;
use midships_client_kubernetes::{Client, Error, Store};
use midships_engine::step::Moment;
use midships_engine::world::{LeaseRecord, Priority};

use crate::input::arguments::job_name;

/// Lease key: the creation time of the last pre-upgrade Job.
const UPGRADE_STARTED: &str = "upgradeStartedMilliseconds";
/// Lease key: whether Helm is between its two hooks.
const UPGRADE_PENDING: &str = "upgradePending";
/// Lease key: the last epoch whose holder yields without being forced.
const YIELDING_EPOCH: &str = "yieldingEpoch";

/// A digest of the values that the last change of values replaced.
const REPLACED_VALUES: &str = "replacedValues";

const MINUTE: u64 = 60_000;
/// Jobs created this close together belong to one revision: `kubectl apply` creates both at once.
const SAME_REVISION: u64 = 2_000;
/// How long self-healing stays paused when the post-upgrade hook never follows the pre-upgrade hook.
const LONGEST_APPLY: u64 = 60 * MINUTE;
/// How far the time in a scheduled Job's name can be from the time it runs.
const LONGEST_DELAY: u64 = 366 * 24 * 60 * MINUTE;

/// What started a Job.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Trigger {
    /// Helm's pre-upgrade or pre-rollback hook.
    PreUpgrade,
    /// Helm's post hook, or the console, which uses the same Job name.
    PostUpgrade,
    /// The self-healing schedule.
    Schedule,
    /// `kubectl create job --from=cronjob/...`.
    Manual,
}

impl Trigger {
    /// Classifies a Job by name. The `CronJob` controller appends the scheduled time in minutes since 1970.
    fn of(job: &str, full_name: &str, now: Moment) -> Self {
        let suffix = job.strip_prefix(full_name).unwrap_or_default();
        let minutes = suffix
            .strip_prefix("-after-")
            .and_then(|text| text.parse::<u64>().ok());
        match (suffix, minutes) {
            ("-before", _) => Self::PreUpgrade,
            ("-after", _) => Self::PostUpgrade,
            (_, Some(minutes)) if minutes.saturating_mul(MINUTE).abs_diff(now) < LONGEST_DELAY => {
                Self::Schedule
            }
            _ => Self::Manual,
        }
    }

    /// Whether Helm may be waiting for the Job.
    pub fn is_hook(self) -> bool {
        matches!(self, Self::PreUpgrade | Self::PostUpgrade)
    }
}

/// What earlier Jobs recorded in the lease.
#[derive(Debug, Default)]
struct Marks {
    upgrade_started: Moment,
    is_upgrade_pending: bool,
    yielding_epoch: Option<u64>,
}

impl Marks {
    fn of(store: &Store) -> Self {
        let number = |key| store.lease_mark(key)?.parse().ok();
        Self {
            upgrade_started: number(UPGRADE_STARTED).unwrap_or(0),
            is_upgrade_pending: store.lease_mark(UPGRADE_PENDING) == Some("true"),
            yielding_epoch: number(YIELDING_EPOCH),
        }
    }
}

/// This Job's place among the Jobs of its release.
#[derive(Clone, Debug)]
pub struct Succession {
    /// What started it.
    pub trigger: Trigger,
    full_name: String,
    created: Moment,
    /// A digest of the applied values, if this Job's revision changes them.
    pub replaces: Option<String>,
}

/// A digest of the values that the last change of values replaced, from a lease that has been read.
pub fn replaced_values(store: &Store) -> Option<&str> {
    store.lease_mark(REPLACED_VALUES)
}

impl Succession {
    /// The place of a Job that is not identified by its name, such as a backup.
    pub fn new(trigger: Trigger, full_name: &str, created: Moment) -> Self {
        Self {
            trigger,
            full_name: full_name.to_owned(),
            created,
            replaces: None,
        }
    }

    /// Identifies the Job that this process runs in. Returns `None` outside a Job.
    ///
    /// # Errors
    /// When the Job cannot be read.
    pub async fn discover(
        client: &Client,
        full_name: &str,
        now: Moment,
    ) -> Result<Option<Self>, Error> {
        let Some(name) = job_name() else {
            return Ok(None);
        };
        let trigger = Trigger::of(&name, full_name, now);
        // The Role covers only the two hook Jobs.
        let job = if trigger.is_hook() {
            client.job(&name).await?
        } else {
            None
        };
        Ok(Some(Self {
            trigger,
            full_name: full_name.to_owned(),
            created: job.map_or(now, |job| job.created),
            replaces: None,
        }))
    }

    fn is_older_than(&self, created: Moment) -> bool {
        self.created + SAME_REVISION < created
    }

    /// Whether a Job that outranks this one is unfinished. It need not have a pod yet:
    /// under a `ResourceQuota`, it may be waiting for the share that this Job uses.
    pub async fn has_successor(&self, client: &Client) -> bool {
        let active = async |phase: &str| {
            let job = client.job(&format!("{}-{phase}", self.full_name)).await;
            job.ok().flatten().filter(|job| job.is_unfinished)
        };
        match self.trigger {
            // Helm deletes this Job before it creates the next one with the same name.
            Trigger::PreUpgrade => false,
            Trigger::Schedule => {
                active("before").await.is_some() || active("after").await.is_some()
            }
            Trigger::PostUpgrade | Trigger::Manual => active("before")
                .await
                .is_some_and(|job| self.is_older_than(job.created)),
        }
    }

    /// Ranks this Job against the lease that `store` has just read.
    pub async fn priority(&self, store: &Store, lease: &LeaseRecord, now: Moment) -> Priority {
        if self.has_successor(store.client()).await {
            return Priority::Yield;
        }
        self.rank(&Marks::of(store), lease, now)
    }

    fn rank(&self, marks: &Marks, lease: &LeaseRecord, now: Moment) -> Priority {
        let renewed = lease.renewal.parse::<Timestamp>().ok();
        let renewed = renewed.and_then(|time| Moment::try_from(time.as_millisecond()).ok());
        let is_applying = marks.is_upgrade_pending
            && renewed.is_some_and(|renewed| now < renewed + LONGEST_APPLY);
        match self.trigger {
            _ if self.is_older_than(marks.upgrade_started) => Priority::Yield,
            Trigger::PreUpgrade if marks.yielding_epoch == Some(lease.epoch) => Priority::Queue,
            Trigger::PreUpgrade => Priority::Preempt,
            // Epoch 0: the post-install hook has not run yet.
            Trigger::Schedule if is_applying || lease.epoch == 0 => Priority::Yield,
            _ => Priority::Queue,
        }
    }

    /// Records this Job in the next write of the lease.
    pub fn mark(&self, store: &mut Store, epoch: u64, announces_apply: bool) {
        let is_pre_upgrade = self.trigger == Trigger::PreUpgrade;
        store.mark_lease(YIELDING_EPOCH, epoch.to_string());
        store.mark_lease(
            UPGRADE_PENDING,
            (is_pre_upgrade && announces_apply).to_string(),
        );
        if is_pre_upgrade {
            store.mark_lease(UPGRADE_STARTED, self.created.to_string());
        }
        if let Some(digest) = self.replaces.clone().filter(|_| announces_apply) {
            store.mark_lease(REPLACED_VALUES, digest);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2026-01-01T00:00:00Z.
    const NOW: Moment = 1_767_225_600_000;

    fn rank(trigger: Trigger, created: Moment, marks: &Marks, epoch: u64) -> Priority {
        let lease = LeaseRecord {
            version: "1".to_owned(),
            holder: None,
            epoch,
            duration: 15_000,
            renewal: "2026-01-01T00:00:00Z".to_owned(),
        };
        let job = Succession {
            replaces: None,
            trigger,
            full_name: "r".to_owned(),
            created,
        };
        job.rank(marks, &lease, created.max(NOW))
    }

    #[test]
    fn only_jobs_named_by_the_cronjob_controller_count_as_scheduled() {
        for (name, trigger) in [
            ("r-before", Trigger::PreUpgrade),
            ("r-after", Trigger::PostUpgrade),
            ("r-after-29453760", Trigger::Schedule),
            ("r-after-1", Trigger::Manual),
            ("r-after-20260101", Trigger::Manual),
            ("r-after-1767225600", Trigger::Manual),
            ("fix", Trigger::Manual),
        ] {
            assert_eq!(Trigger::of(name, "r", NOW), trigger, "{name}");
        }
    }

    #[test]
    fn a_job_created_before_the_last_upgrade_never_takes_the_lease() {
        let marks = Marks {
            upgrade_started: NOW,
            ..Marks::default()
        };
        for (created, priority) in [
            (NOW - MINUTE, Priority::Yield),
            (NOW - 1_000, Priority::Queue),
            (NOW + MINUTE, Priority::Queue),
        ] {
            assert_eq!(rank(Trigger::PostUpgrade, created, &marks, 3), priority);
        }
        assert_eq!(
            rank(Trigger::PreUpgrade, NOW - MINUTE, &marks, 3),
            Priority::Yield
        );
    }

    #[test]
    fn only_a_holder_that_does_not_yield_is_preempted() {
        let marks = Marks {
            yielding_epoch: Some(3),
            ..Marks::default()
        };
        assert_eq!(rank(Trigger::PreUpgrade, NOW, &marks, 3), Priority::Queue);
        assert_eq!(rank(Trigger::PreUpgrade, NOW, &marks, 4), Priority::Preempt);
        assert_eq!(rank(Trigger::Manual, NOW, &marks, 4), Priority::Queue);
    }

    #[test]
    fn self_healing_pauses_between_the_hooks_and_before_the_first_one() {
        let pending = Marks {
            is_upgrade_pending: true,
            ..Marks::default()
        };
        assert_eq!(rank(Trigger::Schedule, NOW, &pending, 3), Priority::Yield);
        assert_eq!(
            rank(Trigger::Schedule, NOW + LONGEST_APPLY, &pending, 3),
            Priority::Queue
        );
        assert_eq!(rank(Trigger::Manual, NOW, &pending, 3), Priority::Queue);
        assert_eq!(
            rank(Trigger::Schedule, NOW, &Marks::default(), 0),
            Priority::Yield
        );
        assert_eq!(
            rank(Trigger::Schedule, NOW, &Marks::default(), 1),
            Priority::Queue
        );
    }
}
