//! Keeps the source as a fallback until it is deleted: while the target cannot take the topic's traffic, the source is writable.

use midships_client_rocketmq::{Request, TopicConfiguration};
use midships_engine::step::{Problem, RequestFailure, Verdict};
use midships_operations_workloads::verdict::{remembering, wait};

use super::closing::source_closed;
use super::plan::{TopicTransferPlan, TransferStepKind, TransferredConsumerGroup};
use super::topics::{ask_each, entry_commands, entry_queries, masters_with_topic};
use super::{claim, routes};
use crate::desired::Broker;
use crate::query::Observation;
use crate::steps::verdicts::{acting, since};
use crate::view::ObservationReader;
use crate::vocabulary::{Command, Query, tell};

/// How long the target must be unavailable before that counts as an outage, in seconds.
const OUTAGE_SECONDS: u64 = 5;

/// Whether this step of a transfer runs while the topic is read-only on the source.
pub(super) fn applies(part: TransferStepKind) -> bool {
    matches!(
        part,
        TransferStepKind::SourceClosed
            | TransferStepKind::SourceDrained
            | TransferStepKind::TopicDeleted
    )
}

pub(super) fn queries(transfer: &TopicTransferPlan) -> Vec<Query> {
    ask_each(
        transfer.source.iter().chain(&transfer.target),
        &Request::TopicConfigurations,
    )
    .chain(ask_each(&transfer.target, &Request::SubscriptionGroups))
    .chain(routes::route_queries(transfer, &transfer.topic))
    .chain(claim::queries(transfer))
    .chain(entry_queries(transfer))
    .collect()
}

/// Why one of these masters does not accept writes to the topic, if so.
pub(super) fn unwritable(
    transfer: &TopicTransferPlan,
    masters: &[Broker],
    view: ObservationReader<'_>,
) -> Option<String> {
    let accepts = |master: &Broker| -> Result<bool, RequestFailure> {
        let settings = view.settings(&master.address)?;
        settings.check_master(master)?;
        let topic = view
            .topic_configurations(&master.address)?
            .get(&transfer.topic);
        Ok(settings.takes_sends() && topic.is_some_and(TopicConfiguration::is_written))
    };
    masters.iter().find_map(|master| match accepts(master) {
        Ok(true) => None,
        Ok(false) => Some(format!(
            "broker {} does not accept writes to the topic",
            master.name
        )),
        Err(unanswered) => Some(format!(
            "broker {} is unavailable: {}",
            master.name, unanswered.why
        )),
    })
}

/// Why the target cannot serve the subscription groups that the source still has, if so.
pub(super) fn missing_group(
    transfer: &TopicTransferPlan,
    view: ObservationReader<'_>,
) -> Result<Option<String>, RequestFailure> {
    for source in &transfer.source {
        let needed = view.subscription_groups(&source.address)?;
        for target in &transfer.target {
            let present = view.subscription_groups(&target.address)?;
            let mut names = transfer.groups.iter().map(TransferredConsumerGroup::name);
            if let Some(group) =
                names.find(|name| needed.contains_key(*name) && !present.contains_key(*name))
            {
                return Ok(Some(format!(
                    "target broker {} no longer has subscription group {group}; create it with `mqadmin updateSubGroup`",
                    target.name
                )));
            }
        }
    }
    Ok(None)
}

/// The commands that make the topic writable on those of these masters that respond and still have it.
pub(super) fn reopening(
    transfer: &TopicTransferPlan,
    masters: &[Broker],
    view: ObservationReader<'_>,
) -> Vec<Command> {
    let present = masters
        .iter()
        .flat_map(|master| masters_with_topic(&transfer.topic, [master], view).unwrap_or_default());
    let mut commands: Vec<Command> = present
        .filter(|(_, topic)| !topic.is_written())
        .map(|(master, topic)| {
            tell(
                master,
                routes::announcement(topic, transfer.configuration.permission),
            )
        })
        .collect();
    if !commands.is_empty() {
        commands.extend(entry_commands(transfer, |entry| &entry.both, view).unwrap_or_default());
    }
    commands
}

/// Waits until an outage has lasted `OUTAGE_SECONDS`, then returns the verdict of `react`.
pub(super) fn after_outage(
    why: String,
    seen: &Observation,
    react: impl FnOnce(String) -> Option<Verdict<Command>>,
) -> Verdict<Command> {
    let (passed, started) = since(&seen.memory, "outage", seen.now);
    let reaction = (passed >= OUTAGE_SECONDS)
        .then(|| react(why.clone()))
        .flatten();
    reaction.unwrap_or(remembering(why, "outage", started))
}

/// The verdict while the target is unavailable and the source may still have the topic.
pub(super) fn target_outage(
    transfer: &TopicTransferPlan,
    part: TransferStepKind,
    seen: &Observation,
) -> Option<Verdict<Command>> {
    let view = ObservationReader::new(seen);
    let why = format!("target {}", unwritable(transfer, &transfer.target, view)?);
    if masters_with_topic(&transfer.topic, &transfer.source, view)
        .is_ok_and(|there| there.is_empty())
    {
        return None;
    }
    Some(after_outage(why, seen, |why| {
        let commands = reopening(transfer, &transfer.source, view);
        if commands.is_empty() {
            None
        } else if part.undoable() {
            Some(Verdict::Act {
                commands,
                why: format!("making the source writable again: {why}"),
            })
        } else {
            // This step deletes data on the source, after which the transfer cannot be undone. Fail
            // before its first command, which rolls the transfer back.
            Some(Verdict::Fail(Problem {
                object: format!("topic {}", transfer.topic),
                why,
                remedy: "restore the target, then run the transfer again; the source keeps the topic until then".to_owned(),
            }))
        }
    }))
}

/// Makes the topic read-only on the source again, and waits for producers to switch, if an outage
/// of the target had reopened it. The pending wait is recorded in a key on the name servers,
/// because a step's in-memory state does not survive a command or a crash.
pub(super) fn reclosing(
    transfer: &TopicTransferPlan,
    seen: &Observation,
) -> Result<Option<Verdict<Command>>, RequestFailure> {
    let view = ObservationReader::new(seen);
    let is_open = masters_with_topic(&transfer.topic, &transfer.source, view)?
        .iter()
        .any(|(_, topic)| topic.is_written());
    let marks = claim::mark_reopened(transfer, is_open, view)?;
    if !is_open && marks.is_empty() {
        return Ok(None);
    }
    Ok(Some(match source_closed(transfer, seen)? {
        Verdict::Done => acting(
            marks,
            "name servers still record that the source was writable again",
        ),
        Verdict::Act { commands, why } if is_open => after_outage(why, seen, |why| {
            Some(Verdict::Act {
                commands: [marks, commands].concat(),
                why,
            })
        }),
        other => other,
    }))
}

/// Returns a waiting verdict if clients could not find or consume the topic on the target.
pub(super) fn target_incomplete(
    transfer: &TopicTransferPlan,
    view: ObservationReader<'_>,
) -> Result<Option<Verdict<Command>>, RequestFailure> {
    match missing_group(transfer, view)? {
        Some(why) => Ok(Some(wait(why))),
        None => routes::awaited(transfer, &transfer.target, true, view),
    }
}
