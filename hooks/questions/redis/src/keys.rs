//! Lists the keys that match a pattern and a type.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use midships_answers::{Column, Problem, QueryResult, or_nothing, table, with_problems};
use serde::Serialize;
use tokio::time::Instant;

use crate::TargetServers;
use crate::ask::{QuerySession, QueryTransport};
use crate::bytes::Bytes;
use crate::figures;
use crate::landscape::DiscoveredTopology;
use crate::query::Query;
use crate::reading::{number, read, text};
use crate::scan::{
    KeyBatch, KeyspaceScan, ProgressCallback, ScanPosition, ScanProgress, ScanRateLimit,
};

/// The filter and the limits of a key search.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct KeySearch {
    /// A glob-style pattern for `SCAN MATCH`. `None` matches all keys.
    pub pattern: Option<Bytes>,
    /// The required type, such as `hash`. `None` matches any type.
    pub kind: Option<String>,
    /// The maximum number of keys to return.
    pub limit: usize,
    /// The rate limit of the scan.
    pub rate: ScanRateLimit,
    /// The time limit of the scan.
    pub time: Duration,
}

/// The result of a key search.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KeyListing {
    /// The matching keys, in scan order.
    pub keys: Vec<Key>,
    /// How many keys were scanned, and how many exist.
    pub looked: ScanProgress,
    /// Whether the search stopped at a limit, so that more keys may match.
    pub is_limited: bool,
    /// The queries that failed.
    pub problems: Vec<Problem>,
}

/// A matching key with its metadata.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Key {
    /// The key's name.
    pub key: Bytes,
    /// The type of its value, such as `hash`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Its TTL, or `None` if it has no expiry.
    pub time_left_milliseconds: Option<u64>,
    /// The address of the master that holds it.
    pub master: String,
}

/// One page of a key search.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct KeyPage {
    /// The keys of this page. Its progress includes the earlier pages.
    #[serde(flatten)]
    pub listing: KeyListing,
    /// The position of the next page, or `None` if there is none.
    pub next: Option<String>,
    /// The number of keys in each database that has any.
    pub databases: BTreeMap<u32, u64>,
}

impl KeyListing {
    /// Scans all masters until a limit is reached or the scan is complete.
    pub async fn ask<S: QueryTransport>(
        servers: &S,
        scope: &TargetServers,
        wanted: &KeySearch,
        watching: ProgressCallback<'_>,
    ) -> Self {
        let page = KeyPage::ask(servers, scope, wanted, None, watching).await;
        page.listing
    }
}

impl KeyPage {
    /// Scans the masters until a limit is reached or the scan is complete.
    ///
    /// With `from`, the page ends with a whole batch and may exceed the limit, because `SCAN` cannot
    /// continue within a batch. Without it, the page is cut to the limit and has no next one.
    pub async fn ask<S: QueryTransport>(
        servers: &S,
        scope: &TargetServers,
        wanted: &KeySearch,
        from: Option<&ScanPosition>,
        watching: ProgressCallback<'_>,
    ) -> Self {
        let begun = Instant::now();
        let asking = QuerySession::new(servers);
        let topology = DiscoveredTopology::ask(&asking, scope).await;
        let (mut places, mut problems) = topology.keyspace_servers(scope);
        // Every page needs the masters in the same order.
        places.sort_by(|one, other| one.address.cmp(&other.address));
        let mut databases = BTreeMap::new();
        let masters = topology.found.iter();
        for master in masters.filter(|found| places.iter().any(|it| it.reached == found.reached)) {
            for (number, keys) in crate::topology::databases(&master.information) {
                *databases.entry(number).or_default() += keys;
            }
        }
        let pattern = wanted.pattern.clone();
        let walk = KeyspaceScan::begin(&asking, places, pattern, wanted.rate, None, watching);
        let mut walk = walk.await;
        if let Some(from) = from {
            walk.resume(from);
        }
        let mut seen = BTreeSet::new();
        let mut keys = Vec::new();
        while let Some(mut portion) = walk.next().await {
            // Drop duplicates, because `SCAN` may return a key twice.
            portion.keys.retain(|key| seen.insert(key.clone()));
            match fetch_metadata(&asking, portion).await {
                Ok(described) => keys.extend(described.into_iter().filter(|key| {
                    let kind = wanted.kind.as_ref();
                    kind.is_none_or(|kind| *kind == key.kind)
                })),
                Err(problem) => problems.push(problem),
            }
            if keys.len() > wanted.limit || begun.elapsed() >= wanted.time {
                break;
            }
        }
        let next = walk.position();
        let is_cut = from.is_none() && keys.len() > wanted.limit;
        if is_cut {
            keys.truncate(wanted.limit);
        }
        let (looked, more) = walk.end();
        problems.extend(more);
        problems.sort();
        problems.dedup();
        Self {
            listing: KeyListing {
                keys,
                looked,
                is_limited: is_cut || next.is_some(),
                problems,
            },
            next: next.filter(|_| from.is_some()),
            databases,
        }
    }
}

/// Fetches the type and TTL of keys. Keys that have been deleted or migrated since the scan are
/// left out; the new owner reports the migrated ones.
async fn fetch_metadata<S: QueryTransport>(
    asking: &QuerySession<'_, S>,
    portion: KeyBatch,
) -> Result<Vec<Key>, Problem> {
    let KeyBatch { place, keys } = portion;
    if keys.is_empty() {
        return Ok(Vec::new());
    }
    let queries: Vec<Query> = keys
        .iter()
        .flat_map(|key| [Query::Type(key.clone()), Query::TimeLeft(key.clone())])
        .collect();
    let mut answers = place.ask(asking, &queries).await?.into_iter();
    let mut described = Vec::new();
    for key in keys {
        let (kind, time) = (answers.next(), answers.next());
        if let Some(Err(refusal)) = &kind
            && ["MOVED", "ASK"].contains(&refusal.code.as_str())
        {
            continue;
        }
        let kind = read(&place.address, kind, "a key type", text)?;
        let left = read(&place.address, time, "a TTL", number)?;
        if kind != "none" {
            described.push(Key {
                key,
                kind,
                time_left_milliseconds: u64::try_from(left).ok(),
                master: place.address.clone(),
            });
        }
    }
    Ok(described)
}

/// The maximum number of characters of a key in a table.
const SHOWN: usize = 200;

impl QueryResult for KeyListing {
    fn text(&self) -> String {
        let columns = [
            Column::Text("TYPE"),
            Column::Number("TTL"),
            Column::Text("MASTER"),
            Column::Text("KEY"),
        ];
        let rows: Vec<_> = self.keys.iter().map(row).collect();
        let ScanProgress { keys, of } = self.looked;
        let end = if self.is_limited {
            "; more keys may match, raise --limit to see them"
        } else {
            ""
        };
        let found = self.keys.len();
        let text = format!(
            "{}\n{found} found, scanned {keys} of {of} keys{end}\n",
            table(columns, &rows)
        );
        with_problems(text, &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

fn row(key: &Key) -> [String; 4] {
    let left = key.time_left_milliseconds;
    [
        key.kind.clone(),
        or_nothing(left.map(|left| figures::time(left.div_ceil(1_000)))),
        key.master.clone(),
        key.key.shortened(SHOWN),
    ]
}
