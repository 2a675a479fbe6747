//! Responds to the request that begins a promotion: refuses it, or stops all shards at one recorded time.

use std::time::Instant;

use jiff::Timestamp;
use midships_backup::continuous::{LogChain, shown};
use midships_engine::step::Problem;
use midships_model::redis::cluster_standby::{
    ProblemCause, StandbyProblem, StopRequest, StopResponse,
};
use midships_model::redis::other_site::{self, ReplayCoverage};

use super::choice::{SelectedRecording, choose, end};
use super::observation::StandbyObservation;
use super::status;

/// How many ticks a request to stop replication for a promotion waits for the store, or for a
/// server to connect.
const PATIENCE: u32 = 5;
const FORCE: &str =
    "If the other site is lost, cut it off from clients and set replication.forcePromotion to true";

enum PromotionStopDecision<'a> {
    /// The stop request cannot be decided yet.
    Waiting,
    /// The request is accepted, and the shards must first apply this recording up to the chosen
    /// stop time.
    Approaching(SelectedRecording<'a>),
    /// The servers are promoted with the data that they have now.
    AsTheyAre,
}

fn refusal(field: &str, why: String, remedy: &str) -> StandbyProblem {
    StandbyProblem::new(ProblemCause::Declined, field, why, remedy)
}

/// Returns the recording that the servers follow at this tick, and the response to the stop
/// request, which was first seen at `since`.
pub(super) fn decide<'a>(
    seen: &StandbyObservation<'a>,
    since: Option<Instant>,
) -> (SelectedRecording<'a>, Option<StopResponse>) {
    let Some((stop, since)) = seen.record.stop.as_ref().zip(since) else {
        return (choose(seen, seen.delayed()), None);
    };
    let mut stopped = seen.status.stop.clone().unwrap_or_default();
    stopped.id = stop.id;
    if !stopped.is_final {
        match respond(seen, stop, stopped.time, since) {
            Ok(PromotionStopDecision::Waiting) => {
                return (SelectedRecording::default(), Some(stopped));
            }
            Ok(PromotionStopDecision::Approaching(choice)) => {
                stopped.time = Some(choice.goal);
                complete_at_goal(seen, &choice, &mut stopped);
                if !stopped.is_final {
                    return (choice, Some(stopped));
                }
            }
            Ok(PromotionStopDecision::AsTheyAre) => {
                (stopped.is_final, stopped.time) =
                    (true, status::applied(seen, &seen.status.chain));
            }
            Err(trouble) => (stopped.is_final, stopped.refusal) = (true, Some(trouble)),
        }
    }
    let choice = match (&stopped.refusal, stopped.time) {
        (Some(_), _) => choose(seen, seen.delayed()),
        // Keep following the recording up to the promotion's stop time, so that every server of a
        // shard catches up, in case the one chosen for promotion fails.
        (None, time) => SelectedRecording {
            chain: seen
                .recording
                .chains
                .iter()
                .find(|chain| chain.id == stopped.chain),
            goal: time.unwrap_or(0),
            ..SelectedRecording::default()
        },
    };
    (choice, Some(stopped))
}

/// Evaluates a request to stop replication for a promotion. `pinned` is the stop time from an
/// earlier tick, which must stay fixed even if the primary keeps writing.
fn respond<'a>(
    seen: &StandbyObservation<'a>,
    stop: &StopRequest,
    pinned: Option<i64>,
    since: Instant,
) -> Result<PromotionStopDecision<'a>, StandbyProblem> {
    let invalid = |error: jiff::Error| {
        refusal(
            "replication.promoteAt",
            error.to_string(),
            "correct the time",
        )
    };
    let named = (!stop.time.is_empty())
        .then(|| stop.time.parse::<Timestamp>())
        .transpose()
        .map_err(invalid)?;
    let named = named.map(Timestamp::as_microsecond);
    let is_late = since.elapsed() > seen.settings().tick * PATIENCE;
    let unless_forced = |mut trouble: StandbyProblem| {
        // A forced promotion accepts the loss of unreplicated writes, but a requested time must be reached exactly.
        if stop.is_forced && named.is_none() {
            return Ok(PromotionStopDecision::AsTheyAre);
        }
        if trouble.cause != ProblemCause::Declined {
            let way_out = if stop.is_forced {
                "To promote the data that the servers have, clear replication.promoteAt"
            } else {
                FORCE
            };
            trouble.remedy = format!("{}. {way_out}", trouble.remedy);
        }
        Err(trouble)
    };
    if seen.recording.listed < Some(since) || seen.recording.problem.is_some() {
        return if is_late {
            unless_forced(status::unreadable(seen))
        } else {
            Ok(PromotionStopDecision::Waiting)
        };
    }
    // Choose the recording without the replication delay, and run all checks below before accepting
    // it. A delayed standby must not catch up for a promotion that is then refused.
    let choice = choose(seen, pinned.or(named).unwrap_or(i64::MAX));
    if !stop.is_forced {
        check_demoted(seen, &choice)?;
        if let Some(trouble) = choice.declined.clone().or_else(|| status::diverged(seen)) {
            return unless_forced(trouble);
        }
    }
    if choice.is_undecided && !(is_late && stop.is_forced) {
        return Ok(PromotionStopDecision::Waiting);
    }
    let Some(chain) = choice.chain else {
        let is_demoted = seen.record.handover.is_some() && seen.held().is_none();
        return if is_demoted && named.is_none() {
            Ok(PromotionStopDecision::AsTheyAre)
        } else {
            unless_forced(status::without_chain(seen))
        };
    };
    if let Some(time) = named {
        check_time(seen, chain, time, &choice)?;
    }
    let is_blocked = |shard| {
        seen.shard(shard)
            .all(|(_, it)| it.link.failure.is_some() || it.link.socket.is_none())
    };
    let is_reached = seen
        .applied(&chain.id, chain.head.cursors.len())
        .is_some_and(|all| all.iter().all(|it| it.time >= choice.goal));
    match (0..chain.head.cursors.len()).find(|shard| is_late && !is_reached && is_blocked(*shard)) {
        Some(shard) => unless_forced(status::failure(seen, chain).unwrap_or_else(|| {
            StandbyProblem::new(
                ProblemCause::Interrupted,
                "servers",
                format!("no server of shard {shard} is connected to the feeder"),
                "check its pods",
            )
        })),
        None => Ok(PromotionStopDecision::Approaching(choice)),
    }
}

/// Refuses the promotion unless the other site is a standby, and the chosen recording has all of
/// its writes.
fn check_demoted(
    seen: &StandbyObservation,
    choice: &SelectedRecording,
) -> Result<(), StandbyProblem> {
    let recording = seen.recording;
    let newest = recording.chains.last();
    let is_whole = |chain: &LogChain| {
        newest.is_some_and(|it| it.id == chain.id) && chain.head.site.is_complete()
    };
    let following = match choice.chain {
        // If a newer recording could not be checked or was rejected, the caller waits or refuses
        // the promotion, and reports the reason.
        _ if choice.is_undecided || choice.declined.is_some() => ReplayCoverage::Everything,
        Some(chain) if is_whole(chain) => ReplayCoverage::Everything,
        Some(_) => ReplayCoverage::Part,
        None => ReplayCoverage::Nothing,
    };
    let checked = match &recording.damage {
        Some(Problem { object, why, .. }) => Err(refusal(
            "replication.role",
            format!("the other site cannot be checked: {object}: {why}"),
            "repair the recording",
        )),
        None => other_site::check_promotion(
            seen.record,
            recording.presence.as_ref(),
            newest.is_some_and(|it| !it.head.site.is_standby),
            following,
            seen.now,
        ),
    };
    checked.map_err(|mut trouble| {
        if let Some(newest) = newest {
            trouble.why = format!(
                "{}; its recording ends at {}",
                trouble.why,
                shown(newest.head.until)
            );
        }
        trouble.remedy = format!("{}. {FORCE}", trouble.remedy);
        trouble
    })
}

fn check_time(
    seen: &StandbyObservation,
    chain: &LogChain,
    time: i64,
    choice: &SelectedRecording,
) -> Result<(), StandbyProblem> {
    let reached = seen
        .servers
        .iter()
        .filter_map(|it| it.applied(&chain.id))
        .map(|it| it.time)
        .max();
    let (why, remedy) = if let Some(reached) = reached
        .filter(|reached| *reached > time)
        .or(Some(choice.goal).filter(|goal| *goal > time))
    {
        (
            format!("the standby is already at {}", shown(reached)),
            "choose a later time, or restore the earlier one with `backup restore --to`".to_owned(),
        )
    } else if time > end(chain) {
        (
            format!("the recording has no data for {}", shown(time)),
            format!("choose {} or an earlier time", shown(end(chain))),
        )
    } else {
        return Ok(());
    };
    Err(refusal("replication.promoteAt", why, &remedy))
}

/// Completes the response to a promotion's stop request, once each shard has a server that has
/// applied the recording up to the stop time.
fn complete_at_goal(
    seen: &StandbyObservation,
    choice: &SelectedRecording,
    stopped: &mut StopResponse,
) {
    let Some(chain) = choice.chain else {
        return;
    };
    if let Some(all) = seen.applied(&chain.id, chain.head.cursors.len())
        && all.iter().all(|it| it.time >= choice.goal)
    {
        stopped.offsets = all.iter().map(|it| it.offset).collect();
        stopped.chain.clone_from(&chain.id);
        stopped.is_complete = chain.head.site.is_complete() && choice.goal == end(chain);
        stopped.is_final = true;
    }
}
