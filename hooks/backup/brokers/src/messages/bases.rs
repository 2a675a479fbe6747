//! Creates the bases of a recording, and applies the retention policy after each. A base is the
//! starting point of a restore. It holds no messages, only their start offset in the commit log.

use std::sync::OnceLock;
use std::thread::sleep;
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::continuous::recorder::{RetentionSchedule, microseconds};
use midships_backup::continuous::{BaseBackup, now};
use midships_backup::metadata::{self, MetadataExport, MetadataFile};
use midships_backup::waiting::{locked, poll};
use midships_engine::step::Problem;
use midships_engine::task::{TaskHandle, TaskOptions};

use super::format::{
    BaseBackupDocument, BaseBackupGroupState, FORMAT, MasterSample, PRODUCT, QueueEndsByTopic,
};
use super::session::RecorderSession;
use super::survey::{BrokerEndpoints, BrokerStatus};
use super::topic_table::TopicTable;
use crate::block_on;

const POLL: Duration = Duration::from_millis(100);
const RETRY: Duration = Duration::from_secs(10);
/// How often the users, ACLs and name server values are compared with those in the newest base
/// backup.
const ACCOUNTS_INTERVAL: Duration = Duration::from_mins(1);

/// Creates a base backup whenever one is due, until the current recording ends or is closed.
pub(super) fn run(session: &RecorderSession) {
    let (writer, settings) = (session.writer, session.writer.reporter.settings());
    let task = TaskOptions {
        name: "take_base",
        yields: false,
        log: settings.log,
    };
    let (mut newest, mut trimming) = (writer.newest_base, RetentionSchedule::default());
    // A new recorder process always creates a base backup, because it does not know which accounts
    // the earlier bases contain.
    let (mut last, mut next_attempt, mut next_comparison) =
        (None::<BaseBackupDocument>, Instant::now(), Instant::now());
    loop {
        sleep(POLL);
        let state = writer.queue.state();
        if !state.is_recording() {
            return;
        }
        if !state.is_store_up
            || state.is_late
            || state.head.through == 0
            || Instant::now() < next_attempt
        {
            continue;
        }
        let changed = state
            .head
            .logs
            .iter()
            .map(|log| log.since)
            .max()
            .unwrap_or(0);
        drop(state);
        let mut is_due = last.as_ref().is_none_or(|base| {
            changed > base.time || now() - base.time > microseconds(settings.base_interval)
        });
        if !is_due && Instant::now() >= next_comparison {
            next_comparison = Instant::now() + ACCOUNTS_INTERVAL;
            is_due = session
                .site
                .accounts()
                .is_ok_and(|accounts| last.as_ref().is_some_and(|it| it.accounts != accounts));
        }
        if !is_due {
            writer.trim(newest, &mut trimming);
            continue;
        }
        let taken = OnceLock::new();
        let outcome = task.run_detached(&|control| {
            control.begin("taking a base", 0);
            let (id, ready, origin) = create_base(control, session)?;
            taken.get_or_init(|| (ready, origin));
            Ok(format!("created base {id}"))
        });
        writer
            .reporter
            .outcome("base", &outcome.problem().cloned().map_or(Ok(()), Err));
        if let Some((ready, origin)) = taken.into_inner() {
            writer.queue.state().ready.get_or_insert(ready);
            (newest, trimming) = (Some(ready), RetentionSchedule::default());
            last = Some(BaseBackupDocument {
                groups: Vec::new(),
                ..origin
            });
            next_comparison = Instant::now() + ACCOUNTS_INTERVAL;
        } else {
            next_attempt = Instant::now() + RETRY;
        }
    }
}

/// Creates a base backup. Returns its ID, the earliest time that it can restore, and its document.
fn create_base(
    control: &TaskHandle,
    session: &RecorderSession,
) -> Result<(String, i64, BaseBackupDocument)> {
    let (mut origin, first_segment) = list_groups(session).ok_or_else(scaling_problem)?;
    let brokers = session.site.brokers()?;
    if brokers.groups.len() != origin.groups.len() {
        return Err(scaling_problem());
    }
    for (number, group) in origin.groups.iter_mut().enumerate() {
        group.ends = block_on(queue_ends(&brokers, number, &group.sample))?;
        let own = locked(&session.groups)[number].clone();
        locked(&own.tap.watch).learn(&group.ends);
    }
    await_logs(control, session, &origin)?;
    origin.accounts = session.site.accounts()?;
    let version = origin.groups.iter().map(|group| group.sample.version).max();
    let content = serde_json::to_vec(&origin)
        .map_err(|error| Problem::new("base", error, "report this midships bug"))?;
    let export = MetadataExport {
        product: PRODUCT.to_owned(),
        version: version.unwrap_or_default().to_string(),
        documents: vec![MetadataFile {
            name: "base.json".to_owned(),
            content,
            items: origin.groups.len() as u64,
        }],
    };
    let ready = now().max(session.writer.queue.state().head.last_frame);
    let manifest = session.writer.create_base(control, &|draft| {
        let mut contents = metadata::write(draft, export.clone())?;
        BaseBackup::mark(&mut contents, ready, first_segment);
        Ok(contents)
    })?;
    Ok((manifest.id, ready, origin))
}

/// Waits until the recording has every message that the base backup refers to. After a failover,
/// messages that the old master had when it was sampled may never arrive.
fn await_logs(
    control: &TaskHandle,
    session: &RecorderSession,
    origin: &BaseBackupDocument,
) -> Result<()> {
    let mut is_covered = || {
        let state = session.writer.queue.state();
        let mut groups = origin.groups.iter().zip(&state.head.cursors);
        Ok(groups.all(|(group, cursor)| {
            group.start.checked_rem(group.sample.file_size) == Some(0)
                && cursor.offset >= group.start.max(group.sample.end)
        }))
    };
    poll(control, Instant::now() + RETRY, &mut is_covered)?
        .then_some(())
        .ok_or_else(|| {
            Problem::new(
                "base",
                "the recording lacks messages that a master had",
                "wait for the recorder to take another",
            )
        })
}

fn scaling_problem() -> Problem {
    Problem::new(
        "base",
        "the broker groups have just changed",
        "wait for the recorder to take another",
    )
}

/// Builds the document of a base backup, without queue end offsets, and finds the first log segment
/// that a restore from it needs. Returns `None` while a broker group's master has not been sampled,
/// or the copy of its commit log has not started.
fn list_groups(session: &RecorderSession) -> Option<(BaseBackupDocument, u64)> {
    let (groups, state) = (locked(&session.groups), &mut *session.writer.queue.state());
    state.head.last_frame = now().max(state.head.last_frame);
    let mut origin = BaseBackupDocument {
        format: FORMAT,
        time: state.head.last_frame,
        ..BaseBackupDocument::default()
    };
    let mut first_segment = state.head.segments;
    for (group, log) in groups
        .iter()
        .zip(&mut state.head.logs)
        .filter(|(_, log)| !log.is_removed)
    {
        let (sampled, sample) = locked(&group.sample).clone()?;
        let needed = log
            .marks
            .iter()
            .rposition(|(offset, _)| *offset <= sample.start);
        log.marks.drain(..needed.unwrap_or(0));
        let &(offset, segment) = log.marks.first()?;
        first_segment = first_segment.min(segment);
        origin.groups.push(BaseBackupGroupState {
            since: log.since,
            start: sample.first_file(offset),
            sampled,
            sample,
            ends: QueueEndsByTopic::new(),
        });
    }
    Some((origin, first_segment))
}

/// Reads the end offset of every queue from the group's master. Queues come from both the topic
/// table and the consumer offsets, because some system queues have offsets but no topic.
async fn queue_ends(
    brokers: &BrokerEndpoints,
    number: usize,
    sample: &MasterSample,
) -> Result<QueueEndsByTopic> {
    let mut ends = QueueEndsByTopic::new();
    for (name, count) in TopicTable::of(&sample.tables)?.queues {
        ends.insert(name, (0..count).map(|queue| (queue, 0)).collect());
    }
    for (key, queues) in sample.tables.offsets()? {
        let topic = key.split('@').next().unwrap_or_default();
        ends.entry(topic.to_owned())
            .or_default()
            .extend(queues.into_keys().map(|queue| (queue, 0)));
    }
    let members = brokers.members(number).await;
    let master = BrokerStatus::master(&members, number)?;
    brokers.read_ends(&master.address, &mut ends).await?;
    Ok(ends)
}
