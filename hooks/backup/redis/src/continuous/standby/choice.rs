//! Chooses which of the primary's chains (uninterrupted recordings) the standby follows. Switching
//! to a newer chain replaces the standby's data, so that chain must pass every check first.

use std::sync::Arc;

use midships_backup::continuous::{BaseBackup, LogChain};
use midships_backup::manifest::BackupFile;
use midships_client_redis::size::DataSetSize;
use midships_model::redis::cluster_standby::{ANY_CHAIN, ProblemCause, StandbyProblem};

use super::observation::{DatasetState, StandbyObservation};
use crate::backup::PERMANENT_KEYS;
use crate::usage::{MemoryUsage, detail};

/// A recording that has grown within this many microseconds belongs to a running primary.
const LIVE: i64 = 60_000_000;

#[derive(Default)]
pub(super) struct SelectedRecording<'a> {
    pub chain: Option<&'a Arc<LogChain>>,
    /// The time in the recording up to which every shard must apply the log.
    pub goal: i64,
    /// Why the standby does not switch to a newer recording of the primary.
    pub declined: Option<StandbyProblem>,
    /// Whether a newer recording of the primary cannot be checked, because servers do not respond.
    pub is_undecided: bool,
}

/// The latest time that a standby may apply. The last writes before a demotion can arrive after the
/// recording's last confirmed time (`through`).
pub(super) fn end(chain: &LogChain) -> i64 {
    if chain.head.site.is_complete() {
        chain.head.through.max(chain.head.last_frame)
    } else {
        chain.head.through
    }
}

pub(super) fn is_live(seen: &StandbyObservation, chain: &LogChain) -> bool {
    chain.head.ended.is_empty() && seen.now - chain.head.until < LIVE
}

/// The newest base backup from which the data at `time` can be rebuilt.
pub(super) fn base_at(chain: &LogChain, time: i64) -> Option<&BaseBackup> {
    chain
        .bases
        .iter()
        .rfind(|base| base.ready <= time.min(chain.head.through))
}

/// Chooses the newest acceptable recording that has started by `limit`, or else the one whose data
/// the servers already hold.
pub(super) fn choose<'a>(seen: &StandbyObservation<'a>, limit: i64) -> SelectedRecording<'a> {
    let held = seen.held().map(|stream| stream.chain.as_str());
    let mut choice = SelectedRecording::default();
    for chain in seen.recording.chains.iter().rev() {
        let Some((start, _)) = chain.window().filter(|_| held <= Some(&chain.id)) else {
            continue;
        };
        // A standby that has no data yet loads the oldest base backup, even if that is newer than
        // the configured replication delay allows.
        let goal = end(chain).min(limit.max(start));
        if held != Some(&chain.id) {
            if held.is_some() && start > limit {
                continue;
            }
            if seen.approved != Some(&chain.id) {
                match base_at(chain, goal).map_or(BaseBackupVerdict::Irrelevant, |base| {
                    check(seen, chain, base)
                }) {
                    BaseBackupVerdict::Passed => {}
                    BaseBackupVerdict::Irrelevant => continue,
                    BaseBackupVerdict::Undecided => {
                        choice.is_undecided = true;
                        continue;
                    }
                    BaseBackupVerdict::Failed(trouble) => {
                        choice.declined.get_or_insert(trouble);
                        if held.is_none() {
                            break;
                        }
                        continue;
                    }
                }
            }
        }
        (choice.chain, choice.goal) = (Some(chain), goal);
        break;
    }
    choice
}

enum BaseBackupVerdict {
    Passed,
    Irrelevant,
    Undecided,
    Failed(StandbyProblem),
}

/// Decides whether `base` may replace the servers' data.
///
/// Data is discarded without the user's consent only if the primary has not lost data, and the
/// servers have no writes of their own or the primary's recording continues from those writes.
fn check(seen: &StandbyObservation, chain: &LogChain, base: &BaseBackup) -> BaseBackupVerdict {
    let held = seen.held();
    let best = |shard| {
        let all = seen
            .shard(shard)
            .filter_map(|(_, server)| server.data.as_ref());
        all.max_by_key(|data| {
            (
                data.stream.as_ref().map(|it| (&it.chain, data.offset)),
                data.size.keys,
            )
        })
    };
    let copy: Option<Vec<&DatasetState>> = (0..held
        .map_or(seen.settings().shards(), |it| it.shards))
        .map(best)
        .collect();
    // Postpone the decision until a server of every shard has reported its data. Before the first
    // sync, every server must report, because any may have data of its own.
    let Some(copy) =
        copy.filter(|_| held.is_some() || seen.servers.iter().all(|it| it.data.is_some()))
    else {
        return BaseBackupVerdict::Undecided;
    };
    let has_local_data = held.is_none()
        && seen
            .servers
            .iter()
            .flat_map(|it| &it.data)
            .any(|it| it.size.keys > 0);
    let handover = seen.record.handover.as_ref().filter(|_| held.is_none());
    let origin = &chain.head.site.origin;
    let continues = !origin.is_empty()
        && (handover.is_some_and(|it| it.chain == *origin)
            || seen.streams().any(|it| it.chain == *origin));
    // Ignore a recording that has stopped and does not continue this site's data. It dates from
    // before this site was the primary, and must not replace the site's newer data.
    if (has_local_data || handover.is_some()) && !continues && !is_live(seen, chain) {
        return BaseBackupVerdict::Irrelevant;
    }
    let is_first_sync = held.is_none() && !has_local_data && handover.is_none();
    if let Some(trouble) = base_incompatibility(seen, base, is_first_sync) {
        return BaseBackupVerdict::Failed(trouble);
    }
    let accepted = seen.record.accepted.as_deref();
    let (why, keep) =
        if accepted == Some(&chain.id) || (accepted == Some(ANY_CHAIN) && held.is_none()) {
            // The user has agreed to the loss with `replication.discardLocalData`.
            return BaseBackupVerdict::Passed;
        } else if has_local_data && !continues {
            (
                "the servers may have writes that the primary lacks, so the sync was declined"
                    .to_owned(),
                "To keep this data",
            )
        } else if let Some(evidence) = loss(seen, &copy, base) {
            (
                format!("the primary has lost data ({evidence}), so the sync was declined"),
                "To keep this copy",
            )
        } else {
            return BaseBackupVerdict::Passed;
        };
    let again = if seen.record.accepted.is_some() {
        "false, and in a second upgrade to "
    } else {
        ""
    };
    let remedy = format!(
        "{keep}, set replication.role to Primary and replication.forcePromotion to true. To discard it, set \
         replication.discardLocalData to {again}true"
    );
    let mut trouble = StandbyProblem::new(ProblemCause::Declined, "replication", why, remedy);
    trouble.chain.clone_from(&chain.id);
    BaseBackupVerdict::Failed(trouble)
}

/// Returns the reason why the servers cannot load a base backup, if any: its mode, its shard count
/// or its version.
fn base_incompatibility(
    seen: &StandbyObservation,
    base: &BaseBackup,
    is_first_sync: bool,
) -> Option<StandbyProblem> {
    let (contents, own) = (&base.manifest.contents, seen.settings().shards());
    let misconfigured = |field, why: String, remedy: String| {
        Some(StandbyProblem::new(
            ProblemCause::Misconfigured,
            field,
            why,
            remedy,
        ))
    };
    if contents
        .objects
        .iter()
        .any(|it| !it.details.contains_key("slots"))
    {
        let remedy = "name a redis-cluster release".to_owned();
        return misconfigured(
            "replication.primaryRelease",
            "the recording is not of a Redis Cluster".to_owned(),
            remedy,
        );
    }
    // The standby may have more shards than the backup. That lets it scale out before its primary
    // does, and scale in after the primary has.
    let shards = contents.objects.len();
    if shards > own || (is_first_sync && shards < own) {
        let why = format!("the primary has {shards} shards, and this standby {own}");
        return misconfigured("shards.count", why, format!("set shards.count to {shards}"));
    }
    let mut servers = seen.servers.iter().flat_map(|it| &it.data);
    let why = servers.find_map(|data| {
        seen.site
            .incompatibility(&data.info, &contents.product, &contents.version)
    })?;
    misconfigured(
        "version",
        why,
        "set version to that of the primary, or a later one".to_owned(),
    )
}

fn size_of(object: &BackupFile) -> DataSetSize {
    let keys = object.items.unwrap_or(u64::from(u32::MAX));
    DataSetSize::new(
        keys,
        detail(object, PERMANENT_KEYS),
        MemoryUsage::recorded(object).map(|usage| usage.data),
    )
}

/// Returns evidence that a base backup of the primary lacks data that the standby has.
///
/// The totals can hide one empty shard among many, so single shards are compared too, unless their slots have moved.
fn loss(seen: &StandbyObservation, copy: &[&DatasetState], base: &BaseBackup) -> Option<String> {
    let objects = &base.manifest.contents.objects;
    let total: DataSetSize = copy.iter().map(|data| data.size).sum();
    total
        .loss_in(objects.iter().map(size_of).sum())
        .or_else(|| {
            let layout = seen.status.layouts.get(&seen.held()?.chain)?;
            let mut shards = copy.iter().zip(layout).zip(objects).enumerate();
            shards.find_map(|(shard, ((data, slots), object))| {
                let evidence = data
                    .size
                    .loss_in(size_of(object))
                    .filter(|_| object.details.get("slots") == Some(slots))?;
                Some(format!("in shard {shard}, {evidence}"))
            })
        })
}
