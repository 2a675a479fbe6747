//! Finds the keys that use the most memory, from a sample of the keyspace.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use midships_answers::{Column, Problem, QueryResult, table, with_problems};
use serde::Serialize;

use crate::TargetServers;
use crate::ask::{QuerySession, QueryTransport};
use crate::bytes::Bytes;
use crate::figures;
use crate::landscape::DiscoveredTopology;
use crate::query::Query;
use crate::reading::{count, text};
use crate::scan::{KeyBatch, KeyspaceScan, ProgressCallback, ScanProgress, ScanRateLimit};

/// The maximum number of distinct key prefixes that are tracked. Keys with further prefixes are
/// counted in one shared group.
const MOST_PREFIXES: usize = 10_000;

/// The options for sampling keys.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SamplingOptions {
    /// The number of keys to sample across all masters.
    pub keys: u64,
    /// The rate limit of the scan.
    pub rate: ScanRateLimit,
    /// The separator that ends a key's prefix. Keys are grouped by prefix.
    pub separator: Bytes,
    /// The number of prefixes, and of biggest keys per type, to report.
    pub limit: usize,
}

/// The biggest keys of a sample.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BigKeys {
    /// The totals per type, by descending memory usage.
    pub types: Vec<TypeSummary>,
    /// The prefixes that use the most memory.
    pub prefixes: Vec<PrefixSummary>,
    /// How many keys were sampled, and how many exist.
    pub looked: ScanProgress,
    /// The queries that failed.
    pub problems: Vec<Problem>,
}

/// The sampled keys of one Redis type.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct TypeSummary {
    /// The type, such as `hash`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The number of sampled keys of this type.
    pub keys: u64,
    /// Their estimated memory usage.
    pub memory_bytes: u64,
    /// The sampled keys of this type that use the most memory.
    pub biggest: Vec<BigKey>,
}

/// One of the biggest sampled keys.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BigKey {
    /// The key's name.
    pub key: Bytes,
    /// The address of the master that holds it.
    pub master: String,
    /// The estimated memory usage of the key and its value.
    pub memory_bytes: u64,
}

/// The sampled keys that share a prefix.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PrefixSummary {
    /// The prefix, including the separator. `None` groups the keys without a prefix, and those
    /// beyond the limit of distinct prefixes.
    pub prefix: Option<Bytes>,
    /// The number of sampled keys with this prefix.
    pub keys: u64,
    /// Their estimated memory usage.
    pub memory_bytes: u64,
}

/// The running totals of a sample.
#[derive(Default)]
struct SampleTotals {
    types: BTreeMap<String, TypeSummary>,
    prefixes: BTreeMap<Option<Bytes>, (u64, u64)>,
    problems: BTreeSet<Problem>,
}

impl BigKeys {
    /// Samples the keys of all masters.
    pub async fn ask<S: QueryTransport>(
        servers: &S,
        scope: &TargetServers,
        sample: &SamplingOptions,
        watching: ProgressCallback<'_>,
    ) -> Self {
        let asking = QuerySession::new(servers);
        let (places, problems) = DiscoveredTopology::ask(&asking, scope)
            .await
            .keyspace_servers(scope);
        let quota = Some(sample.keys);
        let walk = KeyspaceScan::begin(&asking, places, None, sample.rate, quota, watching);
        let mut walk = walk.await;
        let mut sums = SampleTotals::default();
        sums.problems.extend(problems);
        while let Some(portion) = walk.next().await {
            if let Err(problem) = sums.add(&asking, portion, sample).await {
                sums.problems.insert(problem);
            }
        }
        let (looked, more) = walk.end();
        sums.problems.extend(more);
        sums.into_report(looked, sample)
    }
}

impl SampleTotals {
    async fn add<S: QueryTransport>(
        &mut self,
        asking: &QuerySession<'_, S>,
        portion: KeyBatch,
        sample: &SamplingOptions,
    ) -> Result<(), Problem> {
        let KeyBatch { place, keys } = portion;
        if keys.is_empty() {
            return Ok(());
        }
        let queries: Vec<Query> = keys
            .iter()
            .flat_map(|key| [Query::Type(key.clone()), Query::Memory(key.clone())])
            .collect();
        let mut answers = place.ask(asking, &queries).await?.into_iter();
        for key in keys {
            let (kind, memory) = (answers.next(), answers.next());
            let kind = kind.and_then(|kind| text(&kind.ok()?));
            let memory_bytes = match memory {
                Some(Ok(value)) => count(&value),
                Some(Err(refusal)) => {
                    // A redirect is not a problem: the key has just migrated, and is counted on its
                    // new master or not at all.
                    if !["MOVED", "ASK", "TRYAGAIN"].contains(&refusal.code.as_str()) {
                        let why = format!("rejected MEMORY USAGE: {refusal}");
                        self.problems.insert(Problem::new(&place.address, why));
                    }
                    None
                }
                None => None,
            };
            if let (Some(kind), Some(memory_bytes)) = (kind, memory_bytes) {
                let big = BigKey {
                    key,
                    master: place.address.clone(),
                    memory_bytes,
                };
                self.count(kind, big, sample);
            }
        }
        Ok(())
    }

    fn count(&mut self, kind: String, big: BigKey, sample: &SamplingOptions) {
        let mut prefix = prefix(&big.key, &sample.separator);
        if self.prefixes.len() >= MOST_PREFIXES && !self.prefixes.contains_key(&prefix) {
            prefix = None;
        }
        let (keys, memory) = self.prefixes.entry(prefix).or_default();
        *keys += 1;
        *memory = memory.saturating_add(big.memory_bytes);
        let of_type = self.types.entry(kind).or_default();
        of_type.keys += 1;
        of_type.memory_bytes = of_type.memory_bytes.saturating_add(big.memory_bytes);
        let order = |big: &BigKey| (Reverse(big.memory_bytes), big.key.clone());
        let place = of_type
            .biggest
            .partition_point(|other| order(other) < order(&big));
        // Skip a key that is already listed, because `SCAN` may return a key twice.
        if of_type.biggest.iter().all(|other| other.key != big.key) {
            of_type.biggest.insert(place, big);
            of_type.biggest.truncate(sample.limit);
        }
    }

    fn into_report(self, looked: ScanProgress, sample: &SamplingOptions) -> BigKeys {
        let types = self.types.into_iter();
        let mut types: Vec<TypeSummary> = types
            .map(|(kind, of_type)| TypeSummary { kind, ..of_type })
            .collect();
        types.sort_by_key(|of_type| Reverse(of_type.memory_bytes));
        let prefixes = self.prefixes.into_iter();
        let mut prefixes: Vec<PrefixSummary> = prefixes
            .map(|(prefix, (keys, memory_bytes))| PrefixSummary {
                prefix,
                keys,
                memory_bytes,
            })
            .collect();
        prefixes.sort_by_key(|of_prefix| Reverse(of_prefix.memory_bytes));
        prefixes.truncate(sample.limit);
        BigKeys {
            types,
            prefixes,
            looked,
            problems: self.problems.into_iter().collect(),
        }
    }
}

/// The prefix of a key, including the separator.
fn prefix(key: &Bytes, separator: &Bytes) -> Option<Bytes> {
    let length = separator.0.len();
    let place = key
        .0
        .windows(length.max(1))
        .position(|part| part == separator.0)?;
    Some(Bytes(key.0.get(..place + length)?.to_vec()))
}

/// The maximum number of characters of a key in a table.
const SHOWN: usize = 120;

impl QueryResult for BigKeys {
    fn text(&self) -> String {
        let all: u64 = self.types.iter().map(|of_type| of_type.memory_bytes).sum();
        let types = self.types.iter().map(|of_type| {
            [
                of_type.kind.clone(),
                of_type.keys.to_string(),
                figures::bytes(of_type.memory_bytes),
                figures::part(of_type.memory_bytes, all),
                figures::bytes(of_type.memory_bytes / of_type.keys.max(1)),
            ]
        });
        let biggest = self.types.iter().flat_map(|of_type| {
            of_type.biggest.iter().map(|big| {
                let memory = figures::bytes(big.memory_bytes);
                let key = big.key.shortened(SHOWN);
                [of_type.kind.clone(), memory, big.master.clone(), key]
            })
        });
        let prefixes = self.prefixes.iter().map(|of_prefix| {
            let prefix = of_prefix.prefix.as_ref();
            [
                of_prefix.keys.to_string(),
                figures::bytes(of_prefix.memory_bytes),
                figures::part(of_prefix.memory_bytes, all),
                prefix.map_or("(others)".to_owned(), |prefix| prefix.shortened(SHOWN)),
            ]
        });
        let (types, biggest, prefixes): (Vec<_>, Vec<_>, Vec<_>) =
            (types.collect(), biggest.collect(), prefixes.collect());
        let ScanProgress { keys, of } = self.looked;
        let text = [
            table(
                [
                    Column::Text("TYPE"),
                    Column::Number("KEYS"),
                    Column::Number("MEMORY"),
                    Column::Number("SHARE"),
                    Column::Number("AVERAGE"),
                ],
                &types,
            ),
            table(
                [
                    Column::Text("TYPE"),
                    Column::Number("MEMORY"),
                    Column::Text("MASTER"),
                    Column::Text("BIGGEST KEYS"),
                ],
                &biggest,
            ),
            table(
                [
                    Column::Number("KEYS"),
                    Column::Number("MEMORY"),
                    Column::Number("SHARE"),
                    Column::Text("PREFIX"),
                ],
                &prefixes,
            ),
            format!(
                "sampled {keys} of {of} keys ({})\n",
                figures::part(keys, of)
            ),
        ];
        with_problems(text.join("\n"), &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prefix_ends_with_the_first_separator() {
        let of = |key: &str, separator: &str| {
            prefix(&key.into(), &separator.into()).map(|prefix| prefix.to_string())
        };
        assert_eq!(of("user:1:name", ":"), Some("user:".to_owned()));
        assert_eq!(of("user::1", "::"), Some("user::".to_owned()));
        assert_eq!(of("user", ":"), None);
        assert_eq!(of("", ":"), None);
        assert_eq!(of("user:1", ""), None);
    }
}
