//! Reads and writes a chain's head.
//!
//! In format 1, `head.json` is rewritten after each segment. A write-once chain has format 2: each
//! segment starts with its head on one line, so a killed recorder leaves no segment that its
//! successor would have to replace. Its `head.json` holds only the format, so that earlier versions
//! report the chain instead of overlooking it.

use std::io::{BufRead, BufReader, Read};
use std::ops::Range;

use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use super::segment::SegmentBuffer;
use super::{
    FORMAT, HEAD, LogChain, MAX_HEAD, RecordingMetadata, WRITE_ONCE_FORMAT, numbered, read_json,
};
use crate::Result;
use crate::codec::{Encoding, damaged};

/// The bytes to fetch first from a segment. The recording's state (its head) at the start of the
/// segment nearly always fits, so the rest is rarely downloaded.
const FIRST_READ: u64 = 16 << 10;

impl LogChain {
    /// Reads the recording's current state (its head), if there is one.
    ///
    /// # Errors
    /// When it is unreadable or has a newer format.
    pub fn read_head(&self) -> Result<Option<RecordingMetadata>> {
        if self.head.is_write_once() && self.head.segments > 0 {
            let mut head = self.head.clone();
            while let Some(next) = self.head_in(head.segments)? {
                head = next;
            }
            return Ok(Some(head));
        }
        match read_json::<RecordingMetadata>(&self.store, HEAD)? {
            Some(head) if head.format > WRITE_ONCE_FORMAT => Err(Problem::new(
                &self.store,
                format!(
                    "chain format {} is newer than this program's format {WRITE_ONCE_FORMAT}",
                    head.format
                ),
                "use the midships version that wrote it, or a newer one",
            )),
            Some(head) if head.is_write_once() => {
                numbered::newest(&self.store)?.map_or(Ok(None), |number| self.head_in(number))
            }
            head => Ok(head),
        }
    }

    /// Reads the stored state of the recording (its head), for a recorder that is about to store
    /// `next`. On write-once storage, this avoids listing the segments.
    pub(super) fn read_head_before(
        &self,
        next: &RecordingMetadata,
    ) -> Result<Option<RecordingMetadata>> {
        if !next.is_write_once() {
            return self.read_head();
        }
        match (self.head_in(next.segments - 1)?, next.segments) {
            (None, 2..) => self.head_in(next.segments - 2),
            (found, _) => Ok(found),
        }
    }

    /// Reads the recording's state (its head) from the start of a segment, where write-once
    /// recordings store it.
    fn head_in(&self, number: u64) -> Result<Option<RecordingMetadata>> {
        let file = numbered::file(number);
        let invalid = || damaged(self.store.child(&file), "it does not start with its head");
        for length in [FIRST_READ, MAX_HEAD] {
            let Some(start) = self.store.read_start(&file, length)? else {
                return Ok(None);
            };
            if let Some(end) = start.iter().position(|byte| *byte == b'\n') {
                let head = serde_json::from_slice::<RecordingMetadata>(&start[..end]).ok();
                let head = head.filter(|it| it.is_write_once() && it.segments == number + 1);
                return head.map(Some).ok_or_else(invalid);
            }
        }
        Err(invalid())
    }

    /// Replaces the recording's stored state (its head).
    ///
    /// # Errors
    /// When the store fails, or the chain is write-once.
    pub fn write_head(&self, head: &RecordingMetadata) -> Result<()> {
        if head.is_write_once() || self.head.is_write_once() {
            let why = "the head of a write-once chain cannot be replaced";
            return Err(Problem::new(&self.store, why, "append a segment"));
        }
        let head = RecordingMetadata {
            format: FORMAT,
            ..head.clone()
        };
        let bytes = serde_json::to_vec(&head).map_err(|error| damaged(HEAD, error))?;
        self.store.put(HEAD, bytes).map_err(|mut problem| {
            problem.remedy += "; if the bucket forbids overwriting or limits the versions of an object, set \
                backup.continuous.writeOnce=true";
            problem
        })
    }

    /// Stores a new log segment and the recording's state `head`, whose segment count must already
    /// include it.
    ///
    /// # Errors
    /// When the store fails, or the head counts no segment.
    pub fn append(
        &self,
        control: &TaskHandle,
        encoding: &Encoding,
        buffer: &SegmentBuffer,
        head: &RecordingMetadata,
    ) -> Result<()> {
        let number = head.segments.checked_sub(1);
        let number = number.ok_or_else(|| damaged(HEAD, "it counts no segment"))?;
        if !head.is_write_once() {
            self.write_segment(control, encoding, number, buffer)?;
            return self.write_head(head);
        }
        if number == 0 && self.store.open_optional(HEAD)?.is_none() {
            let marker = format!(r#"{{"format":{WRITE_ONCE_FORMAT}}}"#);
            self.store.put(HEAD, marker.into())?;
        }
        let mut line = serde_json::to_vec(head).map_err(|error| damaged(HEAD, error))?;
        line.push(b'\n');
        self.write_segment_after(&line, control, encoding, number, buffer)
    }

    /// Opens segments in order. Yields each one's number, its name for error messages, and a reader
    /// at the start of its encoded content.
    pub(super) fn open_segments(
        &self,
        numbers: Range<u64>,
    ) -> impl Iterator<Item = Result<(u64, String, impl Read)>> {
        let opened = self.store.open_each(numbers.clone().map(numbered::file));
        numbers.zip(opened).map(|(number, stored)| {
            let (mut stored, file) = (BufReader::new(stored?), numbered::file(number));
            if self.head.is_write_once() {
                let skipped = stored.skip_until(b'\n');
                skipped.map_err(|error| self.store.problem(&file, &error))?;
            }
            Ok((number, self.store.child(&file).to_string(), stored))
        })
    }
}
