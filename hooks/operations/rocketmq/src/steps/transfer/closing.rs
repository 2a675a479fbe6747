//! Makes a topic read-only on the source, or writable again, and waits for producers to switch.

use midships_client_rocketmq::TopicConfiguration;
use midships_engine::step::{Memory, Progress, RequestFailure, Verdict};

use super::plan::TopicTransferPlan;
use super::routes;
use super::topics::{entry_commands, masters_with_topic};
use crate::desired::Broker;
use crate::metadata;
use crate::query::Observation;
use crate::steps::condition::Assessment;
use crate::steps::verdicts::{acting, since};
use crate::view::ObservationReader;
use crate::vocabulary::{Command, tell};

pub(super) fn source_closed(transfer: &TopicTransferPlan, seen: &Observation) -> Assessment {
    let view = ObservationReader::new(seen);
    let there = masters_with_topic(&transfer.topic, &transfer.source, view)?;
    let mut commands = entry_commands(transfer, |entry| &entry.wanted, view)?;
    commands.extend(read_only_commands(&there));
    if !commands.is_empty() {
        return Ok(acting(commands, "commands make the topic read-only"));
    }
    if let Some(waiting) = routes::awaited(transfer, &transfer.source, false, view)? {
        return Ok(waiting);
    }
    let masters: Vec<&Broker> = there.into_iter().map(|(master, _)| master).collect();
    Ok(wait_until_quiet(transfer, &masters, seen)?.unwrap_or(Verdict::Done))
}

/// Waits until the topic's queues have not grown for long enough that no producer can still be
/// using them.
pub(super) fn wait_until_quiet(
    transfer: &TopicTransferPlan,
    masters: &[&Broker],
    seen: &Observation,
) -> Result<Option<Verdict<Command>>, RequestFailure> {
    let view = ObservationReader::new(seen);
    let mut stored = 0;
    for master in masters {
        let places = &view
            .topic_statistics(&master.address, &transfer.topic)?
            .queues;
        stored += places.iter().map(|place| place.maximum_offset).sum::<i64>();
    }
    let (memory, now) = (&seen.memory, seen.now);
    let unchanged = memory.get("stored") == Some(&stored);
    let (passed, since_still) = since(memory, if unchanged { "still" } else { "changed" }, now);
    let needed = transfer.still_seconds();
    if masters.is_empty() || unchanged && passed >= needed {
        return Ok(None);
    }
    Ok(Some(Verdict::Wait {
        why: format!(
            "the topic must receive no messages on {} for {needed} s (two client route refreshes)",
            names(masters)
        ),
        progress: Some(Progress {
            done: passed.min(needed),
            total: needed,
            unit: "seconds".to_owned(),
        }),
        memory: Memory::from([
            ("still".to_owned(), since_still),
            ("stored".to_owned(), stored),
        ]),
    }))
}

/// The values that `wait_until_quiet` stores between polls, to track how long the queues have not
/// grown.
pub(super) fn quiet_period_memory(memory: &Memory) -> impl Iterator<Item = (String, i64)> {
    ["still", "stored"]
        .into_iter()
        .filter_map(|key| Some((key.to_owned(), *memory.get(key)?)))
}

fn names(masters: &[&Broker]) -> String {
    let names: Vec<&str> = masters.iter().map(|master| master.name.as_str()).collect();
    names.join(", ")
}

pub(super) fn source_opened(
    transfer: &TopicTransferPlan,
    view: ObservationReader<'_>,
) -> Assessment {
    let wanted = &transfer.configuration;
    let mut commands = Vec::new();
    for master in &transfer.source {
        let found = view
            .topic_configurations(&master.address)?
            .get(&transfer.topic);
        let version = view.settings(&master.address)?.version;
        let request = metadata::topic_like(wanted, wanted.permission, found, version);
        commands.extend(request.map(|request| tell(master, request)));
    }
    commands.extend(entry_commands(transfer, |entry| &entry.both, view)?);
    if !commands.is_empty() {
        return Ok(acting(commands, "commands make the topic writable again"));
    }
    Ok(routes::awaited(transfer, &transfer.source, true, view)?.unwrap_or(Verdict::Done))
}

/// The commands that make a topic read-only where it is writable.
pub(super) fn read_only_commands(
    there: &[(&Broker, &TopicConfiguration)],
) -> impl Iterator<Item = Command> {
    let open = there.iter().filter(|(_, topic)| topic.is_written());
    open.map(|(master, topic)| {
        let permission = topic.permission & !TopicConfiguration::WRITE;
        tell(master, routes::announcement(topic, permission))
    })
}
