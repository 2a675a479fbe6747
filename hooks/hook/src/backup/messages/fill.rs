//! Stages a verified recording beside the stores of the brokers, or in local directories.

use futures::future::try_join_all;
use indicatif::HumanBytes;
use midships_backup_brokers::messages::{GroupPlan, Plan, Point, Recording, Tables};
use midships_backup_redis::continuous::point::Moment;
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use midships_engine::task::Control;

use crate::families::rocketmq::store::queues::end_arguments;
use crate::families::rocketmq::store::volume::{self, Place};
use crate::kubernetes::connection::{self, Runtime};

/// The unit of the positions of the script's command `write`.
const BLOCK: u64 = 64 << 10;
/// How much of all commit logs is held in memory.
const BUFFER: usize = 24 << 20;

pub fn runtime() -> Result<Runtime, Problem> {
    connection::runtime().map_err(|why| Problem::new("restore", why, "retry"))
}

/// The latest time that a moment can mean, in Unix microseconds.
pub fn latest_time(moment: &Moment) -> i64 {
    match moment {
        Moment::At(time) => time.as_microsecond(),
        Moment::Latest => i64::MAX,
        _ => i64::MIN,
    }
}

pub fn resolve(
    control: &Control,
    recording: &Recording,
    moment: &Moment,
) -> Result<Point, Problem> {
    match moment {
        Moment::Latest => recording.latest(control),
        Moment::EndOf(id) => recording.end_of(control, Some(id)),
        Moment::At(time) => recording.at(time.as_microsecond()),
        _ => Err(Problem::new(
            "the moment",
            "only Redis has events",
            "name a time, latest, or a window from `backup list`",
        )),
    }
}

/// The copies of one group's store.
pub struct Target<'a> {
    pub places: Vec<Place<'a>>,
    /// What the group has now.
    pub tables: Tables,
}

/// The part of a group's commit log that is not written yet.
struct Pending {
    position: u64,
    bytes: Vec<u8>,
    /// For each place, where the log of an earlier attempt ends.
    staged: Vec<u64>,
}

/// Writes a plan to its targets.
pub struct Fill<'a> {
    pub control: &'a Control,
    pub runtime: &'a Runtime,
    pub plan: &'a Plan<'a>,
    pub targets: &'a [Target<'a>],
    pub point: Point,
}

impl Fill<'_> {
    /// The directory on each volume. Its name identifies its content, so a later attempt continues in it.
    pub fn stage(&self) -> String {
        let logs: Vec<_> = self.plan.groups.iter().map(|group| &group.log).collect();
        format!("restore/{}", hash(&format!("{:?}{logs:?}", self.point)))
    }

    /// Returns a summary.
    pub fn run(&self) -> Result<String, Problem> {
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
        let messages = self.plan.copy_logs(self.control, &mut |number, bytes| {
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
            for (path, content) in group.files(&self.targets[number].tables)? {
                self.write(self.targets[number].places.iter(), &path, 0, &content)?;
            }
        }
        Ok(format!(
            "{messages} messages in {} broker groups, {}",
            groups.len(),
            HumanBytes(bytes)
        ))
    }

    async fn open(&self, number: usize) -> Result<Pending, Problem> {
        let (log, mut staged) = (&self.plan.groups[number].log, Vec::new());
        for place in &self.targets[number].places {
            let files = place.run(&["open-stage", &self.stage()], &[]).await?;
            let end = files
                .last()
                .and_then(|line| line.split(' ').map(|word| word.parse::<u64>().ok()).sum())
                .unwrap_or(log.start);
            // The queues and the index take about a tenth.
            let needed = log.end.saturating_sub(end) + (log.end - log.start) / 10;
            let room = volume::parse(&place.run(&["volume"], &[]).await?).room;
            if let Place::Pod(files) = place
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
        Ok(Pending {
            position: log.start,
            bytes: Vec::new(),
            staged,
        })
    }

    /// Writes whole blocks and the ends of files, and the rest too if it `is_last`.
    fn flush(&self, number: usize, pending: &mut Pending, is_last: bool) -> Result<(), Problem> {
        let GroupPlan { file_size, .. } = self.plan.groups[number];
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
        places: impl Iterator<Item = &'p Place<'p>>,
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
        places: impl Iterator<Item = &'p Place<'p>>,
        words: &[&str],
        input: &[u8],
    ) -> Result<(), Problem> {
        self.control.permit()?;
        self.runtime
            .block_on(try_join_all(places.map(|place| place.run(words, input))))
            .map(drop)
    }
}
