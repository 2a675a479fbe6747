//! Describes the standby, and names the most important reason why it is not a current copy.

use midships_backup::continuous::{LogChain, RecordingDirectory, shown};
use midships_engine::step::Problem;
use midships_model::redis::cluster_standby::{ProblemCause, StandbyProblem, StandbyStatus};
use midships_model::redis::other_site::CHECK_SOURCE;

use super::choice::{SelectedRecording, end, is_live};
use super::observation::StandbyObservation;
use super::shared::{ReplicationInstructions, offset_in};

/// A recording whose last data is older than this many microseconds has stopped. The margin allows for clock skew between sites.
const STOPPED: i64 = 30_000_000;
/// A server counts as up to date if it lags the time that it is meant to have applied by less than
/// this many microseconds.
const UP_TO_DATE: i64 = 15_000_000;
/// A new recording is expected to get its first base backup within this many microseconds.
const FIRST_BASE: i64 = 3_600_000_000;
const SOURCE: &str = "replication.source";
const KEEPS: &str = "The standby keeps its data";

pub(super) fn of(
    seen: &StandbyObservation,
    choice: &SelectedRecording,
    plan: Option<&ReplicationInstructions>,
) -> StandbyStatus {
    let mut status = StandbyStatus::default();
    status
        .configuration
        .clone_from(&seen.settings().configuration);
    status.updated = seen.now;
    let is_blind = seen.servers.iter().any(|server| server.data.is_none());
    status.chain = match (choice.chain, seen.held()) {
        (Some(chain), _) => chain.id.clone(),
        (None, Some(held)) => held.chain.clone(),
        (None, None) if is_blind => seen.status.chain.clone(),
        (None, None) => String::new(),
    };
    status.layouts.clone_from(&seen.status.layouts);
    status
        .layouts
        .retain(|chain, _| is_blind || seen.streams().any(|it| it.chain == *chain));
    if let Some(chain) = choice.chain {
        let slots = chain
            .head
            .cursors
            .iter()
            .map(|it| it.slots.clone().unwrap_or_default());
        status.layouts.insert(chain.id.clone(), slots.collect());
    }
    status.applied = applied(seen, &status.chain);
    let newest = seen.recording.chains.last();
    status.recorded = seen
        .recording
        .chains
        .iter()
        .rfind(|it| it.window().is_some())
        .map(|it| end(it));
    status.is_primary_demoted =
        newest.is_some_and(|it| it.head.site.is_complete() && it.id == status.chain);
    status.awaits_promotion = seen.record.handover.is_some()
        && status.chain.is_empty()
        && !is_blind
        && sees_other_site(seen)
        && !newest.is_some_and(|it| is_live(seen, it));
    status.is_synced = plan.is_some_and(|plan| {
        let mut used = seen
            .servers
            .iter()
            .filter(|it| it.member.shard < plan.shards());
        used.all(|server| {
            server
                .applied(&plan.chain.id)
                .is_some_and(|it| it.time > plan.goal - UP_TO_DATE)
        })
    });
    status.trouble = trouble(seen, choice).filter(|_| seen.record.promotion.is_none());
    status
}

/// The time in the recording that every shard has applied. While a shard has no connected server,
/// the last known time is returned.
pub(super) fn applied(seen: &StandbyObservation, chain: &str) -> Option<i64> {
    let shards = seen
        .streams()
        .find(|it| it.chain == chain)
        .map(|it| it.shards);
    let confirmed =
        shards.and_then(|shards| seen.applied(chain, shards)?.iter().map(|it| it.time).min());
    confirmed.or(seen.status.applied.filter(|_| !chain.is_empty()))
}

fn trouble(seen: &StandbyObservation, choice: &SelectedRecording) -> Option<StandbyProblem> {
    if seen.recording.problem.is_some() {
        return Some(unreadable(seen));
    }
    if let Some(declined) = &choice.declined {
        return Some(declined.clone());
    }
    let Some(chain) = choice.chain else {
        let is_waiting = choice.is_undecided
            || seen.record.stop.is_some()
            || (seen.record.handover.is_some() && seen.held().is_none() && sees_other_site(seen));
        return (!is_waiting).then(|| without_chain(seen));
    };
    failure(seen, chain)
        .or_else(|| diverged(seen))
        .or_else(|| ended(seen, chain))
}

/// Whether the configured source directory holds the other site's recording or standby heartbeat.
/// An empty directory does not count, because its path may be mistyped.
fn sees_other_site(seen: &StandbyObservation) -> bool {
    (seen.recording.presence.is_some() || !seen.recording.chains.is_empty())
        && !is_own(seen)
        && !is_unrelated(seen)
}

/// Whether the other site is a standby of a different recording, so that it could not continue from
/// this site's last write.
fn is_unrelated(seen: &StandbyObservation) -> bool {
    let presence = seen.recording.presence.as_ref();
    presence.is_some_and(|other| other.follows_another(seen.record))
}

/// Whether the configured source directory is this site's own: the one in which it recorded its
/// demotion.
fn is_own(seen: &StandbyObservation) -> bool {
    let own = seen.record.handover.as_ref().map(|it| &it.chain);
    seen.recording.chains.iter().any(|it| Some(&it.id) == own)
}

fn interrupted(object: &str, why: String, remedy: &str) -> StandbyProblem {
    StandbyProblem::new(ProblemCause::Interrupted, object, why, remedy)
}

pub(super) fn unreadable(seen: &StandbyObservation) -> StandbyProblem {
    match &seen.recording.problem {
        Some(Problem {
            object,
            why,
            remedy,
        }) => StandbyProblem::new(
            ProblemCause::Misconfigured,
            SOURCE,
            format!("cannot read {object}: {why}"),
            remedy,
        ),
        None => interrupted(
            SOURCE,
            "the storage does not respond".to_owned(),
            "check the storage",
        ),
    }
}

/// Why the standby has no recording of the primary to follow.
pub(super) fn without_chain(seen: &StandbyObservation) -> StandbyProblem {
    let misconfigured = |why: String, remedy: &str| {
        StandbyProblem::new(ProblemCause::Misconfigured, SOURCE, why, remedy)
    };
    if let Some(Problem {
        object,
        why,
        remedy,
    }) = &seen.recording.damage
    {
        misconfigured(format!("cannot read {object}: {why}"), remedy)
    } else if seen.record.handover.is_some() && !sees_other_site(seen) {
        misconfigured(
            format!(
                "this site is demoted and keeps its data, but cannot follow the other one: {} {}",
                if is_own(seen) {
                    "the source is its own recording,"
                } else if is_unrelated(seen) {
                    "another cluster's standby, or one that has not synced this site's last chain yet, reports for"
                } else {
                    "nothing is stored for"
                },
                seen.settings().source
            ),
            CHECK_SOURCE,
        )
    } else if seen.recording.chains.is_empty() {
        misconfigured(
            format!("nothing has been recorded for {}", seen.settings().source),
            "enable backup.continuous at the primary. Here, replication.source must equal its backup.destination, including the prefix, \
             and replication.primaryRelease must be its NAMESPACE/FULLNAME",
        )
    } else if seen.held().is_some() {
        interrupted(
            SOURCE,
            "the primary's retention has deleted the chain that the standby follows".to_owned(),
            &format!("{KEEPS} until a newer base is due"),
        )
    } else {
        interrupted(
            SOURCE,
            "the recording has no current base yet".to_owned(),
            "read the log of the primary's recorder",
        )
    }
}

/// Why the recording cannot be sent to a standby server.
pub(super) fn failure(seen: &StandbyObservation, chain: &LogChain) -> Option<StandbyProblem> {
    let (server, problem) = seen
        .servers
        .iter()
        .find_map(|it| Some((it, &it.link.failure.as_ref()?.0)))?;
    let first = chain
        .bases
        .first()
        .map(|base| offset_in(base, server.member.shard));
    Some(if midships_backup::codec::lacks_key(problem) {
        let why = format!("the recording is {}", problem.why);
        StandbyProblem::new(
            ProblemCause::Misconfigured,
            "replication.identitySecretName",
            why,
            "name a Secret with the primary's age private key",
        )
    } else if server
        .holding(&chain.id)
        .is_some_and(|data| Some(data.offset) < first)
    {
        let why = format!(
            "the primary's retention has overtaken pod {}",
            server.member.pod
        );
        interrupted(
            SOURCE,
            why,
            &format!(
                "{KEEPS} until it has a newer base. Raise backup.continuous.keepHours at the primary"
            ),
        )
    } else {
        let why = format!("cannot read {}: {}", problem.object, problem.why);
        interrupted(
            SOURCE,
            why,
            &format!(
                "{KEEPS}, and continues when the file is readable or the primary has stored its next base"
            ),
        )
    })
}

pub(super) fn diverged(seen: &StandbyObservation) -> Option<StandbyProblem> {
    let server = seen.servers.iter().find(|it| it.link.diverged.is_some())?;
    Some(interrupted(
        &format!("pod {}", server.member.pod),
        "the server has rejected recorded commands, so its data differs from the primary's"
            .to_owned(),
        "use the same version, modules and tuning.disabledCommands at both sites. It syncs again from the primary's next base",
    ))
}

fn ended(seen: &StandbyObservation, chain: &LogChain) -> Option<StandbyProblem> {
    let (start, _) = chain.window()?;
    if start > seen.delayed()
        && RecordingDirectory::start_of(&chain.id)
            .is_some_and(|began| began < seen.delayed() - FIRST_BASE)
    {
        let why = "the primary's retention is shorter than the delay, so the standby is less behind than configured".to_owned();
        return Some(interrupted(
            "replication.delayMinutes",
            why,
            "lower it, or raise backup.continuous.keepHours at the primary",
        ));
    }
    // A standby with a replication delay may still follow an older recording. Check the newest one,
    // because only that shows whether the primary's writes are still being recorded.
    let newest = seen.recording.chains.last()?;
    let last = seen
        .recording
        .chains
        .iter()
        .rfind(|it| it.window().is_some())?;
    let time = shown(end(last));
    if newest.head.site.is_standby {
        let why =
            format!("the other site became a standby at {time}, so neither site accepts writes");
        Some(interrupted(
            "replication.role",
            why,
            "set replication.role to Primary at one of the sites",
        ))
    } else if !last.head.ended.is_empty() {
        let why = format!("the recording has a gap since {time}: {}", last.head.ended);
        Some(interrupted(
            SOURCE,
            why,
            &format!("{KEEPS}, and syncs again when the primary has stored a new base"),
        ))
    } else {
        let remedy = format!(
            "check the primary and its recorder. {KEEPS}; if the primary is lost, force a promotion"
        );
        (seen.now - end(last) > STOPPED)
            .then(|| interrupted(SOURCE, format!("the recording ends at {time}"), &remedy))
    }
}
