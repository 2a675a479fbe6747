//! The recovery windows of a continuous backup (the time ranges that can be restored) and the gaps
//! between them. `backup list` prints them, and `backup drill` checks them.

use midships_answers::{Column, table};
use midships_backup::continuous::{LogChain, RecordingDirectory, RecordingTimeline, now, shown};
use midships_backup::store::Store;
use midships_engine::step::Problem;
use serde_json::{Value, json};

const COLUMNS: [Column; 4] = [
    Column::Text("WINDOW"),
    Column::Text("FROM"),
    Column::Text("TO"),
    Column::Text("NOTE"),
];

/// How long ago the newest recovery window may end for `backup drill` to pass, in microseconds. It
/// allows for a restart of the recorder.
const MAX_AGE: i64 = 10 * 60 * 1_000_000;

/// Fails `backup drill` if the continuous backup ended too long ago to protect the release. A
/// release that became a standby passes, because its recording ends on purpose.
pub(crate) fn require_recent(release: &Store) -> Result<(), Problem> {
    let timeline = RecordingDirectory::beside(release)?.timeline()?;
    match timeline.windows().next_back() {
        Some((chain, (_, end))) if now() - end > MAX_AGE && !chain.head.site.is_standby => {
            Err(Problem::new(
                release,
                format!(
                    "its newest window can be restored, but is stale: it ends at {}",
                    shown(end)
                ),
                "get the recorder running; `doctor` and its log show why it is not",
            ))
        }
        _ => Ok(()),
    }
}

/// The periods of a recovery window in which the recorder lagged behind the servers.
fn inexact(chain: &LogChain, start: i64) -> impl Iterator<Item = &(i64, i64)> {
    chain.head.late.iter().filter(move |(_, to)| *to > start)
}

/// The number of RocketMQ broker groups.
fn groups(chain: &LogChain) -> usize {
    chain.head.logs.iter().filter(|log| !log.is_removed).count()
}

/// Formats the recovery windows and the gaps between them as a table, newest first. Returns `None`
/// if nothing was recorded.
pub(crate) fn text(timeline: &RecordingTimeline) -> Option<String> {
    let mut rows = Vec::new();
    for (chain, (from, to)) in timeline.windows() {
        let late = match inexact(chain, from).count() {
            0 => String::new(),
            count => format!("; inexact periods: {count}"),
        };
        rows.push((
            from,
            [
                chain.id.clone(),
                shown(from),
                shown(to),
                match chain.head.logs.as_slice() {
                    [] => format!("{} keys at the end{late}", chain.head.keys),
                    _ => format!("{} broker groups at the end{late}", groups(chain)),
                },
            ],
        ));
    }
    for gap in timeline.gaps() {
        rows.push((
            gap.from,
            [
                "(gap)".to_owned(),
                shown(gap.from),
                gap.to.map_or("now".to_owned(), shown),
                gap.cause,
            ],
        ));
    }
    rows.sort_by_key(|(from, _)| *from);
    let rows: Vec<_> = rows.into_iter().rev().map(|(_, row)| row).collect();
    (!rows.is_empty()).then(|| table(COLUMNS, &rows))
}

/// Adds the recovery `windows` and their `gaps` to a JSON document, newest first, if anything was
/// recorded.
pub(crate) fn add_to(document: &mut Value, timeline: &RecordingTimeline) {
    if timeline.chains.is_empty() {
        return;
    }
    let window = |(chain, (from, to)): (&LogChain, (i64, i64))| {
        let inexact: Vec<_> = inexact(chain, from)
            .map(|(from, to)| json!({"from": shown(*from), "to": shown(*to)}))
            .collect();
        let (unit, count) = match chain.head.logs.as_slice() {
            [] => ("keys", chain.head.keys),
            _ => ("groups", groups(chain) as u64),
        };
        json!({"id": chain.id, "from": shown(from), "to": shown(to), unit: count, "bases": chain.bases.len(), "inexact": inexact})
    };
    document["windows"] = timeline.windows().rev().map(window).collect();
    let gaps = timeline.gaps().into_iter().rev();
    document["gaps"] = gaps
        .map(|gap| json!({"from": shown(gap.from), "to": gap.to.map(shown), "cause": gap.cause}))
        .collect();
}
