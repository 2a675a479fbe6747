//! The steps that transfer a topic from some broker groups to others.
//!
//! Invariants:
//!
//! - The topic is always writable on some group.
//! - It is writable only where each of its consumer groups has an offset for every queue.
//! - It is writable on the target only once its users exist there.
//! - It is deleted only where it has no undelivered messages.
//!
//! The state found during planning is stored in the plan. The transfer lock on the name servers
//! holds a copy, in case the journal is lost.

mod claim;
mod closing;
mod departure;
mod drain;
mod fallback;
mod plan;
mod routes;
mod topics;
pub(crate) mod users;

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

use midships_client_rocketmq::Request;
use midships_engine::step::{Limits, RequestFailure, Verdict};
use midships_operations_workloads::verdict::wait;

use self::closing::{
    quiet_period_memory, read_only_commands, source_closed, source_opened, wait_until_quiet,
};
use self::departure::{departures_from_source, departures_from_target};
use self::topics::{
    ask_each, confirmed, deletions, entry_commands, entry_queries, masters_with_topic,
    replica_queries,
};
use super::condition::{Assessment, StepBehavior};
use super::verdicts::acting;
use crate::desired::Broker;
use crate::query::Observation;
use crate::view::{ObservationReader, settings_query};
use crate::vocabulary::{Command, Query, tell};
use crate::{lag, metadata};
pub use claim::CLAIMS;
pub(crate) use claim::TransferLock;
pub(crate) use claim::{held as held_claim, query as claim_query};
pub(crate) use drain::{POP, consuming, timed};
pub use plan::{
    OrderEntryStages, TopicTransferPlan, TransferStepKind, TransferredConsumerGroup,
    UnreadMessagePolicy,
};

pub(crate) use self::departure::{MAKES_GROUPS_SETTING, makes_groups};
pub(crate) use self::topics::replicas;

/// Performs one part of a transfer.
pub(crate) struct TopicTransferStep<'a> {
    pub transfer: &'a TopicTransferPlan,
    pub part: TransferStepKind,
}

impl StepBehavior for TopicTransferStep<'_> {
    fn limits(&self) -> Limits {
        self.part.limits(self.transfer)
    }

    fn queries(&self, undoing: bool, view: ObservationReader<'_>) -> Vec<Query> {
        let Self { transfer, part } = *self;
        let topics = Request::TopicConfigurations;
        let statistics = Request::TopicStatistics {
            topic: transfer.topic.clone(),
        };
        let (source, target) = (&transfer.source, &transfer.target);
        let source_drain = || drain::queries(transfer, &Vec::from_iter(source), view);
        let mut wanted: Vec<Query> = transfer.all_masters().map(settings_query).collect();
        // Check the transfer lock only in the steps that can be undone. Once the deletion of the
        // source topic has begun, no other release can hold the lock.
        let claimed = !undoing && part.undoable();
        if claimed
            || matches!(
                part,
                TransferStepKind::TopicClaimed | TransferStepKind::ClaimReleased
            )
        {
            wanted.extend(claim::queries(transfer));
        }
        if !undoing && part.needs_users() {
            wanted.extend(users::queries(transfer, view));
        }
        if !undoing && fallback::applies(part) {
            wanted.extend(fallback::queries(transfer));
        }
        match (part, undoing) {
            (TransferStepKind::GroupsInTarget, false) => {
                wanted.extend(ask_each(target, &Request::SubscriptionGroups));
            }
            (TransferStepKind::GroupsInTarget, true) => {
                let departures = departures_from_target(transfer);
                wanted.extend(departure::queries(transfer, &departures, view));
            }
            (TransferStepKind::TopicInTarget, false) => {
                wanted.extend(ask_each(target, &topics));
                wanted.extend(ask_each(target, &Request::ConsumerOffsets));
                wanted.extend(routes::route_queries(transfer, &transfer.topic));
                wanted.extend(entry_queries(transfer));
            }
            (TransferStepKind::TopicInTarget, true) => {
                let masters = transfer.new_masters();
                wanted.extend(drain::queries(transfer, &masters, view));
                wanted.extend(routes::queries(transfer, &transfer.topic));
                wanted.extend(entry_queries(transfer));
            }
            (TransferStepKind::SourceClosed, false) => {
                wanted.extend(ask_each(source.iter().chain(target), &topics));
                let there = masters_with_topic(&transfer.topic, source, view).unwrap_or_default();
                let there = there.into_iter().map(|(master, _)| master);
                wanted.extend(ask_each(there, &statistics));
                wanted.extend(routes::route_queries(transfer, &transfer.topic));
                wanted.extend(entry_queries(transfer));
            }
            (TransferStepKind::SourceClosed, true) => {
                wanted.extend(ask_each(source, &topics));
                wanted.extend(routes::route_queries(transfer, &transfer.topic));
                wanted.extend(entry_queries(transfer));
            }
            (TransferStepKind::SourceDrained, false) => {
                wanted.extend(source_drain());
            }
            (TransferStepKind::TopicDeleted, false) => {
                wanted.extend(source_drain());
                wanted.extend(routes::queries(transfer, &transfer.topic));
            }
            (TransferStepKind::GroupsDeleted, false) => {
                wanted.extend(ask_each(
                    source.iter().chain(target),
                    &Request::SubscriptionGroups,
                ));
                let departures = departures_from_source(transfer);
                wanted.extend(departure::queries(transfer, &departures, view));
            }
            (TransferStepKind::RetryTopicsInTarget, false) => {
                wanted.extend(ask_each(target, &topics));
            }
            // No further queries are needed to take or release the transfer lock, or to undo a step
            // that only waits or comes after the point of no return. The target's retry topics need
            // no undo of their own, because they are deleted with their groups.
            (TransferStepKind::TopicClaimed | TransferStepKind::ClaimReleased, _)
            | (
                TransferStepKind::SourceDrained
                | TransferStepKind::TopicDeleted
                | TransferStepKind::GroupsDeleted
                | TransferStepKind::RetryTopicsInTarget,
                true,
            ) => {}
        }
        let leaving = if undoing { target } else { source };
        wanted.extend(replica_queries(transfer, leaving, view));
        wanted
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let Self { transfer, part } = *self;
        // Check for an outage of the target first, so that the source becomes writable again even
        // if a name server went down together with the target.
        if fallback::applies(part)
            && let Some(verdict) = fallback::target_outage(transfer, part, seen)
        {
            return Ok(verdict);
        }
        let view = ObservationReader::new(seen);
        masters_stay(transfer, view)?;
        if part.undoable() {
            if let Some(problem) = claim::foreign(transfer, view)? {
                return Ok(Verdict::Fail(problem));
            }
            // Restore the lock at every step, because a name server that has lost its keys would
            // let another transfer of the topic begin.
            if let claiming @ Verdict::Act { .. } = claim::made(transfer, view)? {
                return Ok(claiming);
            }
        }
        if matches!(
            part,
            TransferStepKind::SourceDrained | TransferStepKind::TopicDeleted
        ) && let Some(verdict) = fallback::reclosing(transfer, seen)?
        {
            return Ok(verdict);
        }
        if part.needs_users() {
            match users::copies(transfer, view)? {
                Ok(commands) if commands.is_empty() => {}
                Ok(commands) => {
                    return Ok(acting(commands, "users need to be copied to the target"));
                }
                Err(problem) => return Ok(Verdict::Fail(problem)),
            }
        }
        match part {
            TransferStepKind::TopicClaimed => Ok(Verdict::Done),
            TransferStepKind::GroupsInTarget => groups_in_target(transfer, view),
            TransferStepKind::TopicInTarget => topic_in_target(transfer, view),
            TransferStepKind::SourceClosed => source_closed(transfer, seen),
            TransferStepKind::SourceDrained => {
                drain::drained(transfer, &transfer.source.iter().collect::<Vec<_>>(), seen)
            }
            TransferStepKind::TopicDeleted => topic_deleted(transfer, seen),
            TransferStepKind::GroupsDeleted => match fallback::missing_group(transfer, view)? {
                Some(why) => Ok(wait(why)),
                None => departure::departed(transfer, &departures_from_source(transfer), seen),
            },
            TransferStepKind::RetryTopicsInTarget => retry_topics_in_target(transfer, view),
            TransferStepKind::ClaimReleased => claim::released(transfer, view),
        }
    }

    fn undoable(&self) -> bool {
        self.part.undoable()
    }

    fn undo(&self, seen: &Observation) -> Assessment {
        let Self { transfer, part } = *self;
        let view = ObservationReader::new(seen);
        masters_stay(transfer, view)?;
        match part {
            TransferStepKind::TopicClaimed => claim::released(transfer, view),
            TransferStepKind::GroupsInTarget => {
                departure::departed(transfer, &departures_from_target(transfer), seen)
            }
            TransferStepKind::TopicInTarget => topic_out_of_target(transfer, seen),
            TransferStepKind::SourceClosed => source_opened(transfer, view),
            TransferStepKind::SourceDrained
            | TransferStepKind::TopicDeleted
            | TransferStepKind::GroupsDeleted
            | TransferStepKind::RetryTopicsInTarget
            | TransferStepKind::ClaimReleased => Ok(Verdict::Done),
        }
    }

    /// Makes the topic writable on the source again if the step that deletes it there gives up
    /// because the target is unavailable. Earlier steps need no such cleanup, because they are
    /// undone.
    fn relief(&self, seen: &Observation) -> Vec<Command> {
        let Self { transfer, part } = *self;
        let view = ObservationReader::new(seen);
        if part == TransferStepKind::TopicDeleted
            && fallback::unwritable(transfer, &transfer.target, view).is_some()
        {
            fallback::reopening(transfer, &transfer.source, view)
        } else {
            Vec::new()
        }
    }

    /// A partly transferred topic is not safe to abandon.
    fn severable(&self) -> bool {
        false
    }
}

/// Checks that no master in the plan has been replaced by an election.
///
/// A former master's responses would not describe the new one, so the plan waits until it is
/// re-elected or a new plan is made. Groups outside the transfer are not checked: they are only
/// asked for their topics, which their replicas have too.
fn masters_stay(
    transfer: &TopicTransferPlan,
    view: ObservationReader<'_>,
) -> Result<(), RequestFailure> {
    let mut masters = transfer.source.iter().chain(&transfer.target);
    masters.try_for_each(|master| match view.settings(&master.address) {
        Ok(settings) => settings.check_master(master),
        Err(_) => Ok(()),
    })
}

fn groups_in_target(transfer: &TopicTransferPlan, view: ObservationReader<'_>) -> Assessment {
    let mut commands = Vec::new();
    for master in &transfer.target {
        let found = view.subscription_groups(&master.address)?;
        let older = view.settings(&master.address)?.version < transfer.version;
        let requests = transfer.groups.iter().filter_map(|group| {
            metadata::group_like(&group.configuration, found.get(group.name()), older)
        });
        commands.extend(requests.map(|request| tell(master, request)));
    }
    Ok(acting(
        commands,
        "subscription groups need to be created or updated on the target",
    ))
}

fn topic_in_target(transfer: &TopicTransferPlan, view: ObservationReader<'_>) -> Assessment {
    let mut commands = Vec::new();
    for master in transfer.new_masters() {
        let found = view
            .topic_configurations(&master.address)?
            .get(&transfer.topic);
        let version = view.settings(&master.address)?.version;
        let wanted = &transfer.configuration;
        // Keep the topic read-only until its settings and offsets are in place.
        let first = match found {
            Some(found) if found.permission == wanted.permission => wanted.permission,
            _ => transfer.closed_permission(),
        };
        let made = metadata::topic_like(wanted, first, found, version);
        let offsets = if first == wanted.permission {
            Vec::new()
        } else {
            offsets_to_begin(transfer, master, view)?
        };
        let opened = metadata::topic_like(wanted, wanted.permission, found, version);
        let requests = match made {
            Some(made) => vec![made],
            None if offsets.is_empty() => opened.into_iter().collect(),
            None => offsets,
        };
        commands.extend(requests.into_iter().map(|request| tell(master, request)));
    }
    if commands.is_empty() {
        commands = entry_commands(transfer, |entry| &entry.both, view)?;
    }
    if !commands.is_empty() {
        return Ok(acting(
            commands,
            "topics, offsets or order entries need to be updated for the target",
        ));
    }
    Ok(routes::awaited(transfer, &transfer.target, true, view)?.unwrap_or(Verdict::Done))
}

/// The requests that start every consumer group at the first message of the new queues, overwriting
/// offsets left by an earlier topic of the same name.
fn offsets_to_begin(
    transfer: &TopicTransferPlan,
    master: &Broker,
    view: ObservationReader<'_>,
) -> Result<Vec<Request>, RequestFailure> {
    let found = view.consumer_offsets(&master.address)?;
    let configuration = &transfer.configuration;
    let queues = configuration.read_queues.max(configuration.write_queues);
    let mut requests = Vec::new();
    for group in &transfer.groups {
        let elsewhere =
            |queue: &u32| found.offset(group.name(), &transfer.topic, *queue) != Some(0);
        requests.extend(
            (0..queues)
                .filter(elsewhere)
                .map(|queue| Request::PutConsumerOffset {
                    group: group.name().to_owned(),
                    topic: transfer.topic.clone(),
                    queue,
                    offset: 0,
                }),
        );
    }
    Ok(requests)
}

fn topic_out_of_target(transfer: &TopicTransferPlan, seen: &Observation) -> Assessment {
    let view = ObservationReader::new(seen);
    let masters = transfer.new_masters();
    let there = masters_with_topic(&transfer.topic, masters.iter().copied(), view)?;
    if !there.is_empty()
        && let Some(why) = fallback::unwritable(transfer, &transfer.source, view)
    {
        return Ok(fallback::after_outage(
            format!("source {why}"),
            seen,
            |why| {
                let commands = fallback::reopening(transfer, &transfer.target, view);
                (!commands.is_empty()).then(|| Verdict::Act {
                    commands,
                    why: format!("making the target writable again: {why}"),
                })
            },
        ));
    }
    let mut commands = entry_commands(transfer, |entry| &entry.previous, view)?;
    commands.extend(read_only_commands(&there));
    if !commands.is_empty() {
        return Ok(acting(commands, "commands make the topic read-only"));
    }
    if there.is_empty() {
        let commands = routes::unlisted(transfer, &transfer.topic, &masters, view)?;
        return Ok(acting(
            commands,
            "commands remove the target from the topic's route",
        ));
    }
    let there: Vec<&Broker> = there.into_iter().map(|(master, _)| master).collect();
    if let Some(waiting) = wait_until_quiet(transfer, &there, seen)? {
        return Ok(waiting);
    }
    for master in there
        .iter()
        .filter(|_| transfer.unread != UnreadMessagePolicy::Discard)
    {
        if lag::without_consumer(master, &transfer.configuration, view)?.is_some() {
            // No consumer group will read these messages, so the target keeps the topic read-only and the rollback can finish.
            return Ok(Verdict::Done);
        }
    }
    let mut verdict = drain::drained(transfer, &there, seen)?;
    // Carry over the timers that `wait_until_quiet` stores between polls, in addition to the values
    // that the drain stores.
    if let Verdict::Wait { memory, .. } = &mut verdict {
        *memory = quiet_period_memory(&seen.memory)
            .chain(take(memory))
            .collect();
    }
    if !matches!(verdict, Verdict::Done) {
        return Ok(verdict);
    }
    let commands = there
        .into_iter()
        .flat_map(|master| deletions(transfer, master, &transfer.topic, view));
    Ok(confirmed(
        commands.collect(),
        "target brokers still have the topic",
        seen,
    ))
}

fn topic_deleted(transfer: &TopicTransferPlan, seen: &Observation) -> Assessment {
    let view = ObservationReader::new(seen);
    let there = masters_with_topic(&transfer.topic, &transfer.source, view)?;
    let there: Vec<&Broker> = there.into_iter().map(|(master, _)| master).collect();
    if there.is_empty() {
        let source: Vec<&Broker> = transfer.source.iter().collect();
        let commands = routes::unlisted(transfer, &transfer.topic, &source, view)?;
        return Ok(acting(
            commands,
            "commands remove the source from the topic's route",
        ));
    }
    if let Some(waiting) = fallback::target_incomplete(transfer, view)? {
        return Ok(waiting);
    }
    // A producer with stale routes may have sent messages since the last step.
    let left = drain::count_backlog(transfer, &there, view)?;
    if !left.remainders.is_empty() {
        return Ok(wait(format!(
            "new messages arrived after the source was drained: {}",
            left.told()
        )));
    }
    let commands = there
        .into_iter()
        .flat_map(|master| deletions(transfer, master, &transfer.topic, view));
    Ok(confirmed(
        commands.collect(),
        "source brokers still have the topic",
        seen,
    ))
}

fn retry_topics_in_target(transfer: &TopicTransferPlan, view: ObservationReader<'_>) -> Assessment {
    let mut commands = Vec::new();
    for master in &transfer.target {
        let found = view.topic_configurations(&master.address)?;
        let retried = transfer
            .groups
            .iter()
            .filter_map(|group| group.retry.as_ref());
        // Consumers may already have created some of the retry topics.
        let lacking = retried.filter(|topic| !found.contains_key(&topic.name));
        commands.extend(lacking.map(|topic| {
            let request = Request::PutTopic {
                configuration: topic.clone().with_attributes(BTreeMap::new()),
                without_attributes: BTreeSet::new(),
            };
            tell(master, request)
        }));
    }
    Ok(acting(commands, "retry topics are missing on the target"))
}
