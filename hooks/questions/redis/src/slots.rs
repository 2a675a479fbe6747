//! Reports how slots and keys are distributed over the shards of a cluster.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use midships_answers::{
    Column, Problem, QueryResult, or_nothing, table, table_with_optional, with_problems,
};
use midships_client_redis::{SLOTS, Slot, Slots};
use serde::Serialize;

use crate::TargetServers;
use crate::ask::{QuerySession, QueryTransport};
use crate::figures;
use crate::landscape::{DeploymentMode, DiscoveredTopology, KeyspaceServer, ranges};
use crate::query::Query;
use crate::reading::{count, read};

/// The number of slots to count in one pipeline.
const AT_ONCE: usize = 1_024;

/// The distribution of slots and keys in a cluster.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Distribution {
    /// The shards, sorted by their first slot.
    pub shards: Vec<Shard>,
    /// The slots with the most keys, if keys were counted per slot.
    pub fullest: Option<Vec<SlotKeyCount>>,
    /// The number of slots without keys, if keys were counted per slot.
    pub empty_slots: Option<u64>,
    /// The failed queries and the anomalies that were found.
    pub problems: Vec<Problem>,
}

/// A master with its share of the slots and keys.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Shard {
    /// The master's address.
    pub master: String,
    /// How many slots it has.
    pub slot_count: u16,
    /// The slots, as ranges.
    pub slots: Slots,
    /// How many keys it has.
    pub keys: Option<u64>,
    /// How much memory it uses.
    pub used_memory_bytes: Option<u64>,
}

/// One of the slots with the most keys.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SlotKeyCount {
    /// The slot number.
    pub slot: Slot,
    /// Its master's address.
    pub master: String,
    /// How many keys are in it.
    pub keys: u64,
}

impl Distribution {
    /// Queries the masters of a cluster. If `fullest` is given, it also counts the keys of every
    /// slot, and reports that many of the fullest slots.
    pub async fn ask<S: QueryTransport>(
        servers: &S,
        scope: &TargetServers,
        fullest: Option<usize>,
    ) -> Self {
        let asking = QuerySession::new(servers);
        let landscape = DiscoveredTopology::ask(&asking, scope).await;
        let (places, mut problems) = landscape.keyspace_servers(scope);
        if landscape.kind() != Some(DeploymentMode::Cluster) {
            if landscape.kind().is_some() {
                problems = vec![Problem::new(
                    "the servers",
                    "are not in cluster mode and have no slots",
                )];
            }
            return Self {
                shards: Vec::new(),
                fullest: None,
                empty_slots: None,
                problems,
            };
        }
        let shard = |place: &KeyspaceServer| {
            let information = landscape.at(&place.address).map(|found| &found.information);
            let slots = place.slots.clone().unwrap_or_default();
            Shard {
                master: place.address.clone(),
                slot_count: slots.len(),
                slots,
                keys: information.map(crate::topology::keys),
                used_memory_bytes: information
                    .and_then(|information| information.value("used_memory")),
            }
        };
        let mut distribution = Self {
            shards: places.iter().map(shard).collect(),
            fullest: None,
            empty_slots: None,
            problems,
        };
        if let Some(number) = fullest {
            distribution.count(&asking, &places, number).await;
        }
        distribution
    }

    /// Counts the keys of every slot on every master, to also find keys in slots that a master does
    /// not own.
    async fn count<S: QueryTransport>(
        &mut self,
        asking: &QuerySession<'_, S>,
        places: &[KeyspaceServer],
        number: usize,
    ) {
        let mut full = Vec::new();
        let mut empty = 0;
        for place in places {
            let own = place.slots.clone().unwrap_or_default();
            let counts = match counts(asking, place).await {
                Ok(counts) => counts,
                Err(problem) => {
                    self.problems.push(problem);
                    continue;
                }
            };
            let mut left: BTreeMap<Slot, u64> = BTreeMap::new();
            for (slot, keys) in counts {
                if own.contains(slot) {
                    empty += u64::from(keys == 0);
                    full.push(SlotKeyCount {
                        slot,
                        master: place.address.clone(),
                        keys,
                    });
                } else if keys > 0 {
                    left.insert(slot, keys);
                }
            }
            if !left.is_empty() {
                let keys: u64 = left.values().sum();
                let slots: Slots = left.into_keys().collect();
                let why = format!(
                    "has {keys} keys in slots it does not own, from a running or interrupted slot migration: {}",
                    ranges(&slots)
                );
                self.problems.push(Problem::new(&place.address, why));
            }
        }
        full.sort_by_key(|slot| (Reverse(slot.keys), slot.slot));
        full.retain(|slot| slot.keys > 0);
        full.truncate(number);
        self.fullest = Some(full);
        self.empty_slots = Some(empty);
    }
}

/// A master's key count for each slot.
async fn counts<S: QueryTransport>(
    asking: &QuerySession<'_, S>,
    place: &KeyspaceServer,
) -> Result<Vec<(Slot, u64)>, Problem> {
    let all: Vec<Slot> = Slots::all().iter().collect();
    let mut counts = Vec::with_capacity(all.len());
    for some in all.chunks(AT_ONCE) {
        let queries: Vec<Query> = some.iter().copied().map(Query::KeysOfSlot).collect();
        let mut answers = asking.one(&place.reached, &queries).await?.into_iter();
        for slot in some {
            let keys = read(&place.address, answers.next(), "a key count", count)?;
            counts.push((*slot, keys));
        }
    }
    Ok(counts)
}

impl QueryResult for Distribution {
    fn text(&self) -> String {
        let columns = [
            Column::Text("MASTER"),
            Column::Number("SLOTS"),
            Column::Number("SHARE"),
            Column::Number("KEYS"),
            Column::Number("SHARE"),
            Column::Number("KEYS/SLOT"),
            Column::Number("MEMORY"),
            Column::Text("RANGES"),
        ];
        let all: u64 = self.shards.iter().filter_map(|shard| shard.keys).sum();
        let row = |shard: &Shard| {
            let slots = u64::from(shard.slot_count);
            [
                shard.master.clone(),
                slots.to_string(),
                figures::part(slots, SLOTS.into()),
                or_nothing(shard.keys),
                or_nothing(shard.keys.map(|keys| figures::part(keys, all))),
                or_nothing(shard.keys.map(|keys| figures::each(keys, slots))),
                or_nothing(shard.used_memory_bytes.map(figures::bytes)),
                ranges(&shard.slots),
            ]
        };
        let rows: Vec<_> = self.shards.iter().map(row).collect();
        let fullest = self.fullest.as_deref().map(|fullest| {
            let empty = self.empty_slots.unwrap_or_default();
            format!("\n{}\nempty slots: {empty}\n", slot_table(fullest))
        });
        let text =
            table_with_optional(columns, &rows, &["KEYS/SLOT"]) + &fullest.unwrap_or_default();
        with_problems(text, &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

fn slot_table(fullest: &[SlotKeyCount]) -> String {
    let columns = [
        Column::Number("SLOT"),
        Column::Number("KEYS"),
        Column::Text("MASTER"),
    ];
    let row = |slot: &SlotKeyCount| {
        let keys = slot.keys.to_string();
        [slot.slot.to_string(), keys, slot.master.clone()]
    };
    let rows: Vec<_> = fullest.iter().map(row).collect();
    table(columns, &rows)
}
