//! Verifies a recording up to a time, and produces the files of each group's store as of then.

use std::collections::{BTreeMap, BTreeSet};

use midships_backup::Result;
use midships_backup::codec::DecryptionKeys;
use midships_backup::continuous::{
    BaseBackup, LogChain, RecordingDirectory, RecordingTimeline, ReplicationFrame, VerifiedLog,
    shown,
};
use midships_backup::metadata;
use midships_backup::source::RestoreSource;
use midships_backup::store::Store;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use serde::{Deserialize, Serialize};

use super::format::{BaseBackupDocument, FORMAT, MasterSample, PRODUCT, SAMPLE, SKEW};
use super::group::BrokerGroupRestorePlan;
use super::log_copy::{CommitLogRewriter, MessageCounts};
use super::scan::{BrokerGroupScan, damaged};
use super::survey::BrokerEndpoints;
use super::tables::is_compacted;
use crate::document;

/// The maximum size in bytes of a recorded sample of a master's state, and of a base backup's
/// document.
const MAX_SAMPLE: usize = 64 << 20;

/// The point in time to which a recording is restored.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RestoreTime {
    pub(super) time: i64,
    /// The time of the last recorded frame, if the point is the end of a recovery window. Such a
    /// point includes every recorded message, regardless of the brokers' clocks.
    pub(super) last_frame: Option<i64>,
}

impl RestoreTime {
    /// Identifies the time in the name of a staging directory. It must not change, or a restore that
    /// an older version began would leave its directory behind.
    #[must_use]
    pub fn staging_key(self) -> String {
        format!(
            "Point {{ time: {}, last_frame: {:?} }}",
            self.time, self.last_frame
        )
    }

    /// Returns the time in RFC 3339 format.
    #[must_use]
    pub fn time(self) -> String {
        shown(self.time)
    }
}

/// The continuous backup of a release, with the keys that decrypt it.
pub struct ContinuousBackup {
    timeline: RecordingTimeline,
    identities: DecryptionKeys,
    release: Store,
}

/// A restore plan: a recording that has been verified up to a restore point.
pub struct MessageRestorePlan<'a> {
    /// The plan of each broker group, indexed by group number.
    pub groups: Vec<BrokerGroupRestorePlan>,
    log: VerifiedLog<'a>,
    point: RestoreTime,
}

/// If a restore point is unavailable, these methods fail with an error that names the nearest
/// restorable times.
#[allow(clippy::missing_errors_doc, reason = "the comment above")]
impl ContinuousBackup {
    /// Reads the recording in a release's backup directory, after waiting for a running recorder to
    /// upload the messages up to `time`. Omits the empty restore windows of the installation
    /// `target`, because they only show the new release waiting for this restore.
    pub fn read(
        control: &TaskHandle,
        release: Store,
        identities: DecryptionKeys,
        time: i64,
        target: &str,
    ) -> Result<Self> {
        let read = || {
            let mut timeline = RecordingDirectory::beside(&release)?.timeline()?;
            timeline
                .chains
                .retain(|chain| chain.head.installation != target || chain.head.keys > 0);
            Ok::<_, Problem>(timeline)
        };
        let mut timeline = read()?;
        if timeline.await_writes(control, time)? {
            timeline = read()?;
        }
        Ok(Self {
            timeline,
            identities,
            release,
        })
    }

    /// Omits the recovery windows (restorable periods) that hold only the messages that `helm test`
    /// sent to `target`, the brokers that are about to be restored.
    pub async fn omit_tests_of(&mut self, target: &BrokerEndpoints) {
        let mut tests = BTreeSet::new();
        for group in 0..target.groups.len() {
            // Ignore a broker that does not respond: the restore reports it later.
            for member in target.members(group).await.iter().flatten() {
                tests.extend(
                    target
                        .test_messages(member)
                        .await
                        .into_iter()
                        .flatten()
                        .flatten(),
                );
            }
        }
        self.timeline.chains.retain(|chain| {
            let mut anchors = chain
                .head
                .cursors
                .iter()
                .filter(|it| !it.id.is_empty())
                .peekable();
            anchors.peek().is_none() || !anchors.all(|it| tests.contains(&it.id))
        });
    }

    /// Returns the end of the newest restore window. Fails if the brokers had lost their messages
    /// before that window.
    pub fn latest(&self, control: &TaskHandle) -> Result<RestoreTime> {
        self.end(self.timeline.end_of_latest(control, &self.release)?)
    }

    /// Returns the end of the restore window `id`, or of the newest window if `id` is `None`.
    pub fn end_of(&self, control: &TaskHandle, id: Option<&str>) -> Result<RestoreTime> {
        match id.or_else(|| Some(self.timeline.windows().next_back()?.0.id.as_str())) {
            Some(id) => self.end(self.timeline.end_of(&self.release, id)?),
            None => self.latest(control),
        }
    }

    /// Returns the point at `time`, in Unix microseconds, which must be within a restore window.
    pub fn at(&self, time: i64) -> Result<RestoreTime> {
        Ok(RestoreTime {
            time: self.timeline.within_window(&self.release, time)?,
            last_frame: None,
        })
    }

    fn end(&self, time: i64) -> Result<RestoreTime> {
        let (chain, _) = self.timeline.origin(&self.release, time)?;
        Ok(RestoreTime {
            time,
            last_frame: Some(chain.head.last_frame),
        })
    }

    fn origin(
        &self,
        control: &TaskHandle,
        point: RestoreTime,
    ) -> Result<(&LogChain, &BaseBackup, BaseBackupDocument)> {
        let (chain, base) = self.timeline.origin(&self.release, point.time)?;
        let source = RestoreSource::backup(
            &chain.base_store(),
            &base.manifest.id,
            self.identities.clone(),
        )?;
        source.require_product(&[PRODUCT])?;
        let origin =
            BaseBackupDocument::deserialize(document::parse(&metadata::read(control, &source)?)?);
        // Discard the parser's error message, because it could quote a password.
        let origin =
            origin.map_err(|_| damaged(format!("base {} is invalid", base.manifest.id)))?;
        if origin.format > FORMAT {
            let why = format!("it has the newer format {}", origin.format);
            return Err(Problem::new(
                &self.release,
                why,
                "restore with a newer chart",
            ));
        }
        Ok((chain, base, origin))
    }

    /// Returns the metadata document with the users, ACLs and name server values as of `point`.
    pub fn accounts(&self, control: &TaskHandle, point: RestoreTime) -> Result<Option<String>> {
        Ok(self.origin(control, point)?.2.accounts)
    }

    /// Reads and verifies the recording up to `point`, and plans the restore.
    pub fn verify(
        &self,
        control: &TaskHandle,
        point: RestoreTime,
    ) -> Result<MessageRestorePlan<'_>> {
        let (chain, base, origin) = self.origin(control, point)?;
        let late = chain.late_period(point.time);
        if let Some((from, _)) = late {
            let lack = if point.time > chain.head.through {
                "messages and offsets"
            } else {
                "offsets and topics"
            };
            control.log(&format!("WARNING: the recorder was behind at that time, so a broker group may lack {lack} after {}", shown(from)));
        }
        let horizon = point
            .last_frame
            .unwrap_or(late.map_or(point.time, |(_, to)| to).saturating_add(SKEW));
        control.begin(
            &format!("verifying the recording up to {}", point.time()),
            0,
        );
        let mut reader = FrameDispatcher::new(origin, point);
        let log = chain.verify_log(control, &self.identities, base, horizon, &mut |frame| {
            reader.add(&frame)
        })?;
        let groups = reader.finish()?;
        for (name, _) in groups
            .iter()
            .flat_map(|group| &group.topics)
            .filter(|(_, topic)| is_compacted(topic))
        {
            control.log(&format!("WARNING: topic {name} is compacted, so it lacks the messages that had left the commit log"));
        }
        for (number, group) in groups.iter().enumerate() {
            for warning in &group.warnings {
                control.log(&format!("WARNING: group {number}: {warning}"));
            }
        }
        Ok(MessageRestorePlan { groups, log, point })
    }
}

/// Reassembles samples from frames, and passes samples and log bytes to the scan of their broker
/// group.
pub(super) struct FrameDispatcher {
    point: RestoreTime,
    /// When the base backup listed the broker groups. Only data recorded after this time can add a
    /// group.
    listed: i64,
    scans: BTreeMap<u32, BrokerGroupScan>,
    /// The chunks of the sample being reassembled. Chunks of different samples never interleave.
    pieces: Vec<u8>,
}

impl FrameDispatcher {
    pub(crate) fn new(origin: BaseBackupDocument, point: RestoreTime) -> Self {
        Self {
            point,
            listed: origin.time,
            scans: (0..)
                .zip(origin.groups.into_iter().map(BrokerGroupScan::of_base))
                .collect(),
            pieces: Vec::new(),
        }
    }

    pub(crate) fn add(&mut self, frame: &ReplicationFrame) -> Result<()> {
        let (group, time, is_end) = (
            frame.shard % SAMPLE,
            self.point.time,
            self.point.last_frame.is_some(),
        );
        if frame.time > self.listed {
            self.scans
                .entry(group)
                .or_insert_with(|| BrokerGroupScan::added(frame.time - 1));
        }
        if frame.shard < SAMPLE {
            let limit = if is_end { i64::MAX } else { time / 1_000 };
            return self
                .scans
                .get_mut(&group)
                .map_or(Ok(()), |scan| scan.add_bytes(frame, limit));
        }
        self.pieces.extend_from_slice(frame.bytes);
        if self.pieces.len() > MAX_SAMPLE {
            return Err(damaged("a sample is too large"));
        }
        if frame.offset > 0 {
            return Ok(());
        }
        let pieces = std::mem::take(&mut self.pieces);
        let Some(scan) = self.scans.get_mut(&group) else {
            return Ok(());
        };
        let sample: MasterSample = serde_json::from_slice(&pieces).map_err(damaged)?;
        let is_before_cut = is_end || frame.time <= time;
        match sample.is_removed {
            true if frame.time <= scan.origin.since => {}
            true if is_before_cut => drop(self.scans.remove(&group)),
            true => scan.is_cut = true,
            false => scan.add_sample(frame.time, sample, is_before_cut)?,
        }
        Ok(())
    }

    pub(crate) fn finish(mut self) -> Result<Vec<BrokerGroupRestorePlan>> {
        // Drop the broker groups that were added after the restore point. They have neither a
        // message nor a sample before it.
        while let Some(last) = self.scans.last_entry().filter(|entry| {
            entry.get().origin.sample.file_size == 0
                && entry.get().topics.is_empty()
                && entry.get().end == entry.get().origin.start
        }) {
            last.remove();
        }
        if self.scans.is_empty()
            || self
                .scans
                .keys()
                .zip(0..)
                .any(|(number, expected)| *number != expected)
        {
            return Err(damaged("a broker group is missing"));
        }
        self.scans
            .into_values()
            .map(BrokerGroupRestorePlan::of)
            .collect()
    }
}

impl MessageRestorePlan<'_> {
    /// Like [`Self::copy_logs`], but returns each group's counts of restored, deleted and expired
    /// messages.
    ///
    /// # Errors
    /// When the store or `write` fails, or a recorded message is neither restored, deleted nor
    /// expired.
    pub fn copy(
        &self,
        control: &TaskHandle,
        write: &mut dyn FnMut(usize, &[u8]) -> Result<()>,
    ) -> Result<Vec<MessageCounts>> {
        let copy = |group| CommitLogRewriter::new(group, self.point.time / 1_000);
        let (mut copies, mut output): (Vec<_>, _) =
            (self.groups.iter().map(copy).collect(), Vec::new());
        self.log.read(control, &mut |frame| {
            let group = frame.shard as usize;
            output.clear();
            copies
                .get_mut(group)
                .map_or(Ok(()), |copy| copy.add(&frame, &mut output))?;
            if output.is_empty() {
                Ok(())
            } else {
                write(group, &output)
            }
        })?;
        copies.into_iter().map(CommitLogRewriter::finish).collect()
    }
}
