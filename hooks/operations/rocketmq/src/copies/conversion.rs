//! `enable_controllers`: converts broker groups from fixed master and replica roles to controller
//! mode, one group at a time.
//!
//! The `registration` module registers the group with the controllers, and keeps its current
//! master. This module adds the checks before that, and moves producers away from the master.

use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::{Problem, Verdict};
use midships_model::version::numbers;
use midships_operations_workloads::verdict::{act, remembering};

use super::vocabulary::{Assessment, Command, CopyObservationReader, MissingInput, available};
use crate::desired::Broker;

const CLOSED_SINCE: &str = "closedSince";

/// Whether a broker of the group may still have a fixed role and need conversion to controller
/// mode. A broker that does not respond counts too; the caller then decides from the controllers'
/// record.
pub(super) fn is_due(
    group: &[&Broker],
    facts: CopyObservationReader<'_>,
) -> Result<bool, MissingInput> {
    for broker in group {
        if available(facts.volume(broker))?.is_none_or(|it| it.has_fixed_role) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether any volume of the group has been converted to controller mode. Its broker cannot start
/// without controllers, so no check may block an upgrade that enables them again.
pub(super) fn has_begun(
    group: &[&Broker],
    facts: CopyObservationReader<'_>,
) -> Result<bool, MissingInput> {
    for broker in group {
        if available(facts.volume(broker))?.is_some_and(|it| !it.has_fixed_role) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Refuses to combine the conversion to controller mode with a RocketMQ version change. The
/// conversion restarts containers, not pods, so it would run on the old image, whereas the chart's
/// validation rules have checked the new one.
pub(super) fn other_version(
    group: &[&Broker],
    tag: &str,
    facts: CopyObservationReader<'_>,
) -> Result<Option<Problem>, MissingInput> {
    for broker in group {
        let volume = facts.volume(broker)?;
        let series = |version| numbers(version).first_chunk::<2>().copied();
        let is_known =
            !volume.version.is_empty() && tag.starts_with(|it: char| it.is_ascii_digit());
        if volume.has_fixed_role && is_known && series(tag) != series(&volume.version) {
            return Ok(Some(Problem::new(
                "controllers.enabled",
                format!(
                    "pod {} runs RocketMQ {}, and not {tag}",
                    broker.pod, volume.version
                ),
                format!("{Upgrade} to that version without controllers first"),
            )));
        }
    }
    Ok(None)
}

/// The error for an upgrade that disables the controllers, unless this broker's conversion to
/// controller mode has not begun.
pub(super) fn irreversible(
    broker: &Broker,
    facts: CopyObservationReader<'_>,
) -> Result<Option<Problem>, MissingInput> {
    let volume = facts.volume(broker)?;
    let state = if volume.has_fixed_role {
        "stopped to be converted"
    } else {
        "converted"
    };
    Ok((!volume.has_fixed_role || volume.held.is_some()).then(|| {
        Problem::new(
            "controllers.enabled",
            format!("pod {} has been {state} for controllers, so the pod named master may lack messages", broker.pod),
            "keep `controllers.enabled: true` and `brokers.naming: Roles`. If no Job is finishing the conversion, run `reconcile`. For \
             fixed roles, transfer the topics to a new release",
        )
    }))
}

/// The replicas that a conversion to controller mode keeps stopped, in an unconverted group whose
/// master has lost its volume. They must start with their fixed roles again, because only they can
/// restore the master.
pub(super) fn needed_for_restore<'a>(
    group: &[&'a Broker],
    facts: CopyObservationReader<'_>,
) -> Result<Vec<&'a Broker>, MissingInput> {
    let mut held = Vec::new();
    for broker in group {
        let is_master = broker.fixed_id() == Some(0);
        // Return no replicas if any volume of the group cannot be read, because that volume may
        // already be converted to controller mode.
        match available(facts.volume(broker))? {
            Some(volume) if volume.has_fixed_role && (volume.is_empty || !is_master) => {
                held.extend(volume.held.map(|_| *broker));
            }
            _ => return Ok(Vec::new()),
        }
    }
    Ok(held)
}

/// Lets a broker that was kept stopped for the conversion start again with its fixed role.
pub(super) fn cancel_hold(broker: &Broker, facts: CopyObservationReader<'_>) -> Assessment {
    let volume = facts.volume(broker)?;
    if volume.held.is_none() || !volume.has_fixed_role {
        return Ok(Verdict::Done);
    }
    Ok(act(
        [Command::CancelHold(broker.clone())],
        format!(
            "starting {} with its fixed role, to restore its master",
            broker.pod
        ),
    ))
}

/// Makes a master read-only, and gives producers `seconds` to move to other groups.
pub(super) fn drain(master: &Broker, seconds: u64, facts: CopyObservationReader<'_>) -> Assessment {
    if facts.volume(master)?.held.is_some() {
        return Ok(Verdict::Done);
    }
    // Check first, so that the master is not left read-only while the kubelet updates the scripts.
    facts.require_conversion_scripts(master)?;
    if facts.is_open(master)? {
        return Ok(act(
            [Command::Close(master.clone())],
            format!("routing producers away from {}", master.pod),
        ));
    }
    let now = i64::try_from(facts.0.now).unwrap_or(i64::MAX);
    let since = facts.0.memory.get(CLOSED_SINCE).copied().unwrap_or(now);
    Ok(if now.abs_diff(since) < seconds * 1000 {
        remembering(
            format!("waiting {seconds} s for producers to leave {}", master.pod),
            CLOSED_SINCE,
            since,
        )
    } else {
        Verdict::Done
    })
}
