//! Orders the Jobs that compete for a release's lease.
//!
//! Revision numbers cannot do that: a rollback carries an old one, and Argo CD always renders 1.
//! Every upgrade and rollback starts with the pre-upgrade Job, so that Job supersedes all Jobs
//! created before it. Its creation time stays in the lease, which blocks retried pods of the older
//! Jobs even after Helm has deleted it. If the pre-upgrade Job is refused, the older Jobs continue.

use midships_actions::checks::UPGRADE_STARTED;
use midships_client_kubernetes::store::UPGRADE_FINISHED;
use midships_client_kubernetes::{Client, Error, JournalAndLeaseStore};
use midships_engine::step::Moment;
use midships_engine::world::{LeasePriority, LeaseRecord};

use crate::output::context::job_name;

/// Lease key: whether the pre-upgrade hook has run and the post-upgrade hook has not yet.
const UPGRADE_PENDING: &str = "upgradePending";
/// Lease key: when the pre-upgrade Job succeeded.
const UPGRADE_PREPARED: &str = "upgradePreparedMilliseconds";
/// Lease key: the last lease epoch whose holder gives the lease up voluntarily to a newer Job. The
/// epoch increases each time the lease is taken.
const YIELDING_EPOCH: &str = "yieldingEpoch";

/// Lease key: the creation time of the last pre-upgrade Job that was refused.
pub(crate) const UPGRADE_REFUSED: &str = "upgradeRefusedMilliseconds";
/// Lease key: a digest of the values from before the last change of values.
pub(crate) const REPLACED_VALUES: &str = "replacedValues";

const MINUTE: u64 = 60_000;
/// Jobs created within this many milliseconds belong to one revision, because `kubectl apply`
/// creates the pre-upgrade and the post-upgrade Job at once.
const SAME_REVISION: u64 = 2_000;
/// How long self-healing stays paused when the post-upgrade hook never follows the pre-upgrade hook.
const LONGEST_APPLY: u64 = 60 * MINUTE;
/// How long an action waits for the post-upgrade hook after the pre-upgrade hook has succeeded.
const USUAL_APPLY: u64 = 5 * MINUTE;
/// How far the time in a scheduled Job's name can be from the time it runs.
const LONGEST_DELAY: u64 = 366 * 24 * 60 * MINUTE;

/// The event that created a Job.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum JobTrigger {
    /// Helm's pre-upgrade or pre-rollback hook.
    PreUpgrade,
    /// Helm's post-install, post-upgrade or post-rollback hook. A Job that the console starts has
    /// the same name, and so counts as this trigger too.
    PostUpgrade,
    /// The self-healing schedule.
    Schedule,
    /// `kubectl create job --from=cronjob/...`.
    Manual,
}

impl JobTrigger {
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
    pub(crate) fn is_hook(self) -> bool {
        matches!(self, Self::PreUpgrade | Self::PostUpgrade)
    }
}

/// The state that earlier Jobs have recorded in extra keys of the lease.
#[derive(Debug, Default)]
pub(crate) struct UpgradeStateInLease {
    upgrade_started: Moment,
    /// Whether the last upgrade was refused, so that it supersedes no Job.
    is_refused: bool,
    /// When Helm began to apply the manifests, if the post-upgrade hook has not run since.
    applying_since: Option<Moment>,
    yielding_epoch: Option<u64>,
}

impl UpgradeStateInLease {
    /// Parses the state that earlier Jobs recorded in the lease that `store` has read.
    pub(crate) fn of(store: &JournalAndLeaseStore) -> Self {
        Self::read(|key| store.lease_mark(key))
    }

    /// Parses the state that earlier Jobs recorded in the lease. `key` looks up one key of the
    /// lease.
    pub(crate) fn read<'a>(key: impl Fn(&str) -> Option<&'a str>) -> Self {
        let number = |name| key(name)?.parse().ok();
        let upgrade_started = number(UPGRADE_STARTED).unwrap_or(0);
        Self {
            upgrade_started,
            is_refused: number(UPGRADE_REFUSED) == Some(upgrade_started),
            // Older hook versions record only when the pre-upgrade Job started, and not when it
            // succeeded, so use the later of the two.
            applying_since: (key(UPGRADE_PENDING) == Some("true"))
                .then(|| number(UPGRADE_PREPARED).unwrap_or(0).max(upgrade_started)),
            yielding_epoch: number(YIELDING_EPOCH),
        }
    }
}

/// The facts that rank this Job among the Jobs that compete for its release's lease.
#[derive(Clone, Debug)]
pub(crate) struct JobRank {
    /// The event that created this Job.
    pub trigger: JobTrigger,
    full_name: String,
    created: Moment,
    /// A digest of the applied values, if this Job's revision changes them.
    pub replaces: Option<String>,
    /// Whether the Job acts on the release's values. A backup does not, so it neither waits for an
    /// apply nor marks one as finished.
    pub reads_values: bool,
    /// The start time of an upgrade that Helm has recorded as failed. Helm will not apply its
    /// manifests, so this Job need not wait for that.
    pub failed_upgrade: Option<Moment>,
}

impl JobRank {
    /// Describes a Job whose trigger is not derived from its name, such as a backup.
    pub(crate) fn new(trigger: JobTrigger, full_name: &str, created: Moment) -> Self {
        Self {
            trigger,
            full_name: full_name.to_owned(),
            created,
            replaces: None,
            reads_values: false,
            failed_upgrade: None,
        }
    }

    /// Identifies the Job that this process runs in. Returns `None` outside a Job.
    ///
    /// # Errors
    ///
    /// Fails if the Job cannot be read.
    pub(crate) async fn discover(
        client: &Client,
        full_name: &str,
        now: Moment,
    ) -> Result<Option<Self>, Error> {
        let Some(name) = job_name() else {
            return Ok(None);
        };
        let trigger = JobTrigger::of(&name, full_name, now);
        // The Job's Role allows reading only the pre-upgrade and post-upgrade Jobs. Any other Job
        // uses the current time as its creation time.
        let job = if trigger.is_hook() {
            client.job(&name).await?
        } else {
            None
        };
        Ok(Some(Self {
            reads_values: true,
            ..Self::new(trigger, full_name, job.map_or(now, |job| job.created))
        }))
    }

    fn is_older_than(&self, created: Moment) -> bool {
        self.created + SAME_REVISION < created
    }

    /// Returns the start time of the last upgrade, if it began after this Job and was refused.
    pub(crate) fn refusal_since_start(&self, marks: &UpgradeStateInLease) -> Option<Moment> {
        let is_later = marks.upgrade_started + SAME_REVISION >= self.created;
        (marks.is_refused && is_later && self.trigger != JobTrigger::PreUpgrade)
            .then_some(marks.upgrade_started)
    }

    /// Whether a Job that outranks this one is unfinished. It need not have a pod yet:
    /// under a `ResourceQuota`, it may be waiting for the share that this Job uses.
    pub(crate) async fn has_successor(&self, client: &Client) -> bool {
        let active = async |phase: &str| {
            let job = client.job(&format!("{}-{phase}", self.full_name)).await;
            job.ok().flatten().filter(|job| job.is_unfinished)
        };
        match self.trigger {
            // A pre-upgrade Job never has a successor, because Helm deletes it before it creates
            // the next Job with the same name.
            JobTrigger::PreUpgrade => false,
            JobTrigger::Schedule => {
                active("before").await.is_some() || active("after").await.is_some()
            }
            JobTrigger::Manual if self.reads_values => active("before").await.is_some(),
            JobTrigger::PostUpgrade | JobTrigger::Manual => active("before")
                .await
                .is_some_and(|job| self.is_older_than(job.created)),
        }
    }

    /// Ranks this Job against the lease that `store` has just read.
    pub(crate) async fn priority(
        &self,
        store: &JournalAndLeaseStore,
        lease: &LeaseRecord,
        now: Moment,
    ) -> LeasePriority {
        if self.has_successor(store.client()).await {
            return LeasePriority::Yield;
        }
        self.rank(&UpgradeStateInLease::of(store), lease, now)
    }

    /// How many more milliseconds this Job must wait for a deployment tool that is between its
    /// pre-upgrade and post-upgrade hooks.
    pub(crate) fn apply_time_left(&self, marks: &UpgradeStateInLease, now: Moment) -> Option<u64> {
        let limit = match self.trigger {
            JobTrigger::Schedule => LONGEST_APPLY,
            JobTrigger::Manual
                if self.reads_values && self.failed_upgrade != Some(marks.upgrade_started) =>
            {
                USUAL_APPLY
            }
            _ => return None,
        };
        (marks.applying_since? + limit)
            .checked_sub(now)
            .filter(|left| *left > 0)
    }

    /// Decides this Job's priority for the lease, from the state that earlier Jobs have recorded in
    /// it.
    pub(crate) fn rank(
        &self,
        marks: &UpgradeStateInLease,
        lease: &LeaseRecord,
        now: Moment,
    ) -> LeasePriority {
        // A newer upgrade does not supersede a user's action, because the action reads the values
        // only after it has the lease.
        let is_action = self.trigger == JobTrigger::Manual && self.reads_values;
        let is_superseded =
            self.is_older_than(marks.upgrade_started) && self.refusal_since_start(marks).is_none();
        match self.trigger {
            _ if is_superseded && !is_action => LeasePriority::Yield,
            _ if self.apply_time_left(marks, now).is_some() => LeasePriority::Yield,
            JobTrigger::PreUpgrade if marks.yielding_epoch == Some(lease.epoch) => {
                LeasePriority::Queue
            }
            JobTrigger::PreUpgrade => LeasePriority::Preempt,
            // Self-healing yields while the lease's epoch is 0, which means that the post-install
            // hook has not run yet.
            JobTrigger::Schedule if lease.epoch == 0 => LeasePriority::Yield,
            _ => LeasePriority::Queue,
        }
    }

    /// The keys with which this Job records itself in the lease. `has_succeeded` is true in the last write of a successful run.
    pub(crate) fn marks(
        &self,
        epoch: u64,
        has_succeeded: bool,
        now: Moment,
    ) -> Vec<(&'static str, String)> {
        let is_pre_upgrade = self.trigger == JobTrigger::PreUpgrade;
        let announces_apply = is_pre_upgrade && has_succeeded;
        let ends_upgrade = self.trigger == JobTrigger::PostUpgrade && has_succeeded;
        let marks = [
            (YIELDING_EPOCH, Some(epoch.to_string())),
            (
                UPGRADE_PENDING,
                self.reads_values.then(|| announces_apply.to_string()),
            ),
            (
                UPGRADE_STARTED,
                is_pre_upgrade.then(|| self.created.to_string()),
            ),
            (UPGRADE_PREPARED, announces_apply.then(|| now.to_string())),
            (UPGRADE_FINISHED, ends_upgrade.then(|| now.to_string())),
            (
                REPLACED_VALUES,
                self.replaces.clone().filter(|_| announces_apply),
            ),
        ];
        marks
            .into_iter()
            .filter_map(|(key, value)| Some((key, value?)))
            .collect()
    }

    /// Records this Job in the next write of the lease.
    pub(crate) fn mark(
        &self,
        store: &mut JournalAndLeaseStore,
        epoch: u64,
        has_succeeded: bool,
        now: Moment,
    ) {
        for (key, value) in self.marks(epoch, has_succeeded, now) {
            store.mark_lease(key, value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2026-01-01T00:00:00Z.
    const NOW: Moment = 1_767_225_600_000;

    fn rank(
        trigger: JobTrigger,
        created: Moment,
        marks: &UpgradeStateInLease,
        epoch: u64,
    ) -> LeasePriority {
        let lease = LeaseRecord {
            version: "1".to_owned(),
            holder: None,
            epoch,
            duration: 15_000,
            renewal: "2026-01-01T00:00:00Z".to_owned(),
        };
        let job = JobRank {
            reads_values: true,
            ..JobRank::new(trigger, "r", created)
        };
        job.rank(marks, &lease, created.max(NOW))
    }

    #[test]
    fn only_jobs_named_by_the_cronjob_controller_count_as_scheduled() {
        for (name, trigger) in [
            ("r-before", JobTrigger::PreUpgrade),
            ("r-after", JobTrigger::PostUpgrade),
            ("r-after-29453760", JobTrigger::Schedule),
            ("r-after-1", JobTrigger::Manual),
            ("r-after-20260101", JobTrigger::Manual),
            ("r-after-1767225600", JobTrigger::Manual),
            ("fix", JobTrigger::Manual),
        ] {
            assert_eq!(JobTrigger::of(name, "r", NOW), trigger, "{name}");
        }
    }

    #[test]
    fn a_job_created_before_the_last_upgrade_never_takes_the_lease() {
        let marks = UpgradeStateInLease {
            upgrade_started: NOW,
            ..UpgradeStateInLease::default()
        };
        for (created, priority) in [
            (NOW - MINUTE, LeasePriority::Yield),
            (NOW - 1_000, LeasePriority::Queue),
            (NOW + MINUTE, LeasePriority::Queue),
        ] {
            assert_eq!(rank(JobTrigger::PostUpgrade, created, &marks, 3), priority);
        }
        assert_eq!(
            rank(JobTrigger::PreUpgrade, NOW - MINUTE, &marks, 3),
            LeasePriority::Yield
        );
    }

    #[test]
    fn only_a_holder_that_does_not_yield_is_preempted() {
        let marks = UpgradeStateInLease {
            yielding_epoch: Some(3),
            ..UpgradeStateInLease::default()
        };
        assert_eq!(
            rank(JobTrigger::PreUpgrade, NOW, &marks, 3),
            LeasePriority::Queue
        );
        assert_eq!(
            rank(JobTrigger::PreUpgrade, NOW, &marks, 4),
            LeasePriority::Preempt
        );
        assert_eq!(
            rank(JobTrigger::Manual, NOW, &marks, 4),
            LeasePriority::Queue
        );
    }

    #[test]
    fn actions_and_self_healing_pause_between_the_hooks() {
        let pending = UpgradeStateInLease {
            applying_since: Some(NOW),
            ..UpgradeStateInLease::default()
        };
        assert_eq!(
            rank(JobTrigger::Schedule, NOW, &pending, 3),
            LeasePriority::Yield
        );
        assert_eq!(
            rank(JobTrigger::Schedule, NOW + LONGEST_APPLY, &pending, 3),
            LeasePriority::Queue
        );
        assert_eq!(
            rank(JobTrigger::Manual, NOW, &pending, 3),
            LeasePriority::Yield
        );
        assert_eq!(
            rank(JobTrigger::Manual, NOW + USUAL_APPLY, &pending, 3),
            LeasePriority::Queue
        );
        assert_eq!(
            rank(
                JobTrigger::Schedule,
                NOW,
                &UpgradeStateInLease::default(),
                0
            ),
            LeasePriority::Yield
        );
        assert_eq!(
            rank(
                JobTrigger::Schedule,
                NOW,
                &UpgradeStateInLease::default(),
                1
            ),
            LeasePriority::Queue
        );
    }
}
