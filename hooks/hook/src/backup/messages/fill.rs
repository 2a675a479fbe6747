//! Verifies a continuous backup of RocketMQ, and writes it as new broker stores: in staging
//! directories on the brokers' volumes, or in local directories.

use std::time::Duration;

use futures::future::try_join_all;
use indicatif::HumanBytes;
use midships_backup_brokers::messages::{
    BrokerGroupRestorePlan, BrokerStateTables, ContinuousBackup, MessageCounts, MessageRestorePlan,
    RestoreTime,
};
use midships_backup_redis::continuous::point::RecoveryTarget;
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_questions_releases::long_stop;
use serde_json::Value;

use crate::families::rocketmq::store::queues::end_arguments;
use crate::families::rocketmq::store::volume::{self, StoreLocation};
use crate::kubernetes::connection::{self, Runtime};

/// The block size in which the `write` command of `midships-pod store` takes file positions.
const BLOCK: u64 = 64 << 10;
/// The buffer size in bytes for the commit logs of all groups together.
const BUFFER: usize = 24 << 20;
/// The maximum number of deleted topics that are logged for a group.
const MAX_NAMED: usize = 20;

pub(crate) fn runtime() -> Result<Runtime, Problem> {
    connection::runtime().map_err(|why| Problem::new("restore", why, "retry"))
}

/// The latest time, in Unix microseconds, to which a restore target such as `latest` can resolve.
pub(crate) fn latest_time(moment: &RecoveryTarget) -> i64 {
    match moment {
        RecoveryTarget::At(time) => time.as_microsecond(),
        RecoveryTarget::Latest => i64::MAX,
        _ => i64::MIN,
    }
}

pub(crate) fn resolve(
    control: &TaskHandle,
    recording: &ContinuousBackup,
    moment: &RecoveryTarget,
) -> Result<RestoreTime, Problem> {
    match moment {
        RecoveryTarget::Latest => recording.latest(control),
        RecoveryTarget::EndOf(id) => recording.end_of(control, Some(id)),
        RecoveryTarget::At(time) => recording.at(time.as_microsecond()),
        _ => Err(Problem::new(
            "the moment",
            "only Redis has events",
            "name a time, latest, or a window from `backup list`",
        )),
    }
}

/// The disk space in bytes that a group's store needs. The queues and the index add about a tenth
/// to the commit log.
pub(crate) fn room_for(group: &BrokerGroupRestorePlan) -> u64 {
    (group.log.end - group.log.start) / 10 * 11
}

/// The destinations of one group's store. A group without destinations is only verified.
pub(crate) struct BrokerGroupDestination<'a> {
    pub places: Vec<StoreLocation<'a>>,
    /// The metadata tables that the group has before the restore.
    pub tables: BrokerStateTables,
    /// How long the group's brokers keep a commit log file, if that is known.
    pub retention: Option<Duration>,
}

/// The part of a group's commit log that is not written yet.
struct LogBuffer {
    position: u64,
    bytes: Vec<u8>,
    /// For each destination, the end of the commit log that an earlier attempt has staged.
    staged: Vec<u64>,
}

/// Writes the broker stores of a restore plan to the staging directories of their targets.
pub(crate) struct StoreWriter<'a> {
    pub control: &'a TaskHandle,
    pub runtime: &'a Runtime,
    pub plan: &'a MessageRestorePlan<'a>,
    pub targets: &'a [BrokerGroupDestination<'a>],
    pub point: RestoreTime,
}

impl StoreWriter<'_> {
    /// The staging directory on each volume. Its name is a hash of its content, so a retry resumes
    /// in it.
    pub(crate) fn stage(&self) -> String {
        let logs: Vec<_> = self.plan.groups.iter().map(|group| &group.log).collect();
        format!(
            "restore/{}",
            hash(&format!("{}{logs:?}", self.point.staging_key()))
        )
    }

    /// Stages all stores. Returns a summary and, for each group, the counts of restored, deleted
    /// and expired messages.
    pub(crate) fn run(&self) -> Result<(String, Vec<MessageCounts>), Problem> {
        let (groups, stage) = (&self.plan.groups, self.stage());
        let pending: Result<Vec<_>, _> = (0..groups.len())
            .map(|number| self.runtime.block_on(self.open(number)))
            .collect();
        let (mut pending, bytes) = (
            pending?,
            groups
                .iter()
                .map(|group| group.log.end - group.log.start)
                .sum(),
        );
        self.control
            .begin(&format!("copying {} of commit logs", HumanBytes(bytes)), 0);
        let ledgers = self.plan.copy(self.control, &mut |number, bytes| {
            pending[number].bytes.extend_from_slice(bytes);
            if pending[number].bytes.len() > BUFFER / groups.len() {
                self.flush(number, &mut pending[number], false)?;
            }
            Ok(())
        })?;
        for (number, group) in groups.iter().enumerate() {
            self.flush(number, &mut pending[number], true)?;
            for arguments in end_arguments(&group.padded) {
                let words: Vec<_> = ["set-ends", &stage]
                    .into_iter()
                    .chain(arguments.iter().map(String::as_str))
                    .collect();
                self.run_on(self.targets[number].places.iter(), &words, &[])?;
            }
            let target = &self.targets[number];
            let retention = target.retention.or(group.retention());
            let retention = retention.unwrap_or_else(|| long_stop::retention(&Value::Null));
            let ages = ledgers[number]
                .ages(retention)
                .map(|(file, age)| format!("{file:020} {}\n", age.as_secs()));
            let ages = (
                "midships-ages".to_owned(),
                ages.collect::<String>().into_bytes(),
            );
            let files = [ages]
                .into_iter()
                .filter(|(_, content)| !content.is_empty());
            for (path, content) in files.chain(group.files(&target.tables)?) {
                self.write(target.places.iter(), &path, 0, &content)?;
            }
            if !target.places.is_empty() {
                self.report(number, &ledgers[number]);
            }
        }
        let summary = format!(
            "{} messages in {} broker groups, {}",
            ledgers.iter().map(|it| it.restored).sum::<u64>(),
            groups.len(),
            HumanBytes(bytes)
        );
        Ok((summary, ledgers))
    }

    fn report(&self, number: usize, ledger: &MessageCounts) {
        self.control.log(&format!(
            "group {number}: {} restored, {} deleted with their topics, {} expired",
            ledger.restored,
            ledger.deleted.values().sum::<u64>(),
            ledger.expired
        ));
        let mut topics: Vec<_> = ledger.deleted.iter().collect();
        topics.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
        for (topic, count) in topics.into_iter().take(MAX_NAMED) {
            self.control.log(&format!(
                "group {number}: left out {count} of the deleted topic {topic}"
            ));
        }
    }

    /// Allows the brokers of a group to discard their current store, whose commit log ends at
    /// `end`. That store holds only the messages of `helm test`.
    pub(crate) fn allow_replacing(&self, number: usize, end: u64) -> Result<(), Problem> {
        // The file holds the end offset of the store to discard. If the restored log ends
        // elsewhere, the offset is written twice. A broker uses the second number to recognize a
        // peer that has not loaded its restored store yet.
        let note = if end == self.plan.groups[number].log.end {
            format!("{end}\n")
        } else {
            format!("{end} {end}\n")
        };
        self.write(
            self.targets[number].places.iter(),
            "midships-replaces",
            0,
            note.as_bytes(),
        )
    }

    async fn open(&self, number: usize) -> Result<LogBuffer, Problem> {
        let (log, mut staged) = (&self.plan.groups[number].log, Vec::new());
        // The prefix discards a stage of 0.6.0, which may hold bytes that were never verified.
        let digest = format!("verified-{}", self.plan.groups[number].digest());
        for place in &self.targets[number].places {
            let files = place
                .persist(&["open-stage", &self.stage(), &digest], &[])
                .await?;
            let end = files
                .last()
                .and_then(|line| line.split(' ').map(|word| word.parse::<u64>().ok()).sum())
                .unwrap_or(log.start);
            let needed =
                room_for(&self.plan.groups[number]).saturating_sub(end.saturating_sub(log.start));
            let room = volume::parse(&place.persist(&["volume"], &[]).await?).room;
            if let StoreLocation::Pod(files) = place
                && room < needed
            {
                let why = format!(
                    "it has room for {}, but the restore needs {} more",
                    HumanBytes(room),
                    HumanBytes(needed - room)
                );
                return Err(Problem::new(
                    format!("the volume of {}", files.1.pod),
                    why,
                    "raise brokers.storage.size",
                ));
            }
            staged.push(end);
        }
        if let Some(done @ 1..) = staged.iter().min().map(|end| end.saturating_sub(log.start)) {
            self.control.log(&format!(
                "group {number}: resuming after {}",
                HumanBytes(done)
            ));
        }
        Ok(LogBuffer {
            position: log.start,
            bytes: Vec::new(),
            staged,
        })
    }

    /// Writes the buffered commit log bytes that fill whole blocks or complete a commit log file.
    /// If `is_last`, also writes the remaining bytes.
    fn flush(&self, number: usize, pending: &mut LogBuffer, is_last: bool) -> Result<(), Problem> {
        let BrokerGroupRestorePlan { file_size, .. } = self.plan.groups[number];
        loop {
            let (within, available) = (pending.position % file_size, pending.bytes.len() as u64);
            let length = match file_size - within {
                rest if rest <= available => rest,
                _ if is_last => available,
                _ => available / BLOCK * BLOCK,
            };
            let Ok(count @ 1..) = usize::try_from(length) else {
                return Ok(());
            };
            let places = self.targets[number].places.iter().zip(&pending.staged);
            let lacking = places
                .filter(|(_, staged)| **staged < pending.position + length)
                .map(|(place, _)| place);
            self.write(
                lacking,
                &format!("commitlog/{:020}", pending.position - within),
                within / BLOCK,
                &pending.bytes[..count],
            )?;
            pending.bytes.drain(..count);
            pending.position += length;
        }
    }

    fn write<'p>(
        &self,
        places: impl Iterator<Item = &'p StoreLocation<'p>>,
        path: &str,
        block: u64,
        bytes: &[u8],
    ) -> Result<(), Problem> {
        let words = [
            "write",
            &format!("{}/{path}", self.stage()),
            &block.to_string(),
            &bytes.len().to_string(),
        ];
        self.run_on(places, &words, bytes)
    }

    fn run_on<'p>(
        &self,
        places: impl Iterator<Item = &'p StoreLocation<'p>>,
        words: &[&str],
        input: &[u8],
    ) -> Result<(), Problem> {
        self.control.permit()?;
        self.runtime
            .block_on(try_join_all(
                places.map(|place| place.persist(words, input)),
            ))
            .map(drop)
    }
}
