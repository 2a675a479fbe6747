//! Segments on local disk, for readers that must not act on a frame before its checksum is known.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

use midships_engine::step::Problem;

use super::LogChain;
use super::segment::frames;
use crate::Result;
use crate::codec::{DecryptionKeys, damaged};

/// The header of a frame, and its location in a [`VerifiedSegment`].
#[derive(Clone, Copy, Debug)]
pub struct FrameLocation {
    /// The index of the shard.
    pub shard: usize,
    /// The arrival time.
    pub time: i64,
    /// The replication offset before the first byte.
    pub offset: u64,
    /// The length of the frame's stream data, in bytes.
    pub length: usize,
    position: u64,
}

/// A decoded segment whose checksum matches. Its file has no name, so a killed process leaves nothing behind.
#[derive(Debug)]
pub struct VerifiedSegment {
    file: File,
    frames: Vec<FrameLocation>,
}

impl VerifiedSegment {
    /// Its frames, in the order of their arrival.
    #[must_use]
    pub fn frames(&self) -> &[FrameLocation] {
        &self.frames
    }

    /// The size of its file.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.frames
            .last()
            .map_or(0, |last| last.position + last.length as u64)
    }

    /// Replaces the content of `buffer` with the bytes of a frame.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn read(&self, frame: &FrameLocation, buffer: &mut Vec<u8>) -> Result<()> {
        buffer.resize(frame.length, 0);
        self.file
            .read_exact_at(buffer, frame.position)
            .map_err(no_room)
    }
}

fn no_room(error: io::Error) -> Problem {
    Problem::new(
        "scratch space",
        error,
        "free some disk space, or raise the limit for ephemeral storage",
    )
}

impl LogChain {
    /// Downloads, decodes and verifies segments into `directory`. A few segments are requested
    /// ahead of the iterator.
    pub fn download<'a>(
        &'a self,
        identities: &'a DecryptionKeys,
        numbers: Range<u64>,
        directory: &'a Path,
    ) -> impl Iterator<Item = Result<VerifiedSegment>> + 'a {
        self.open_segments(numbers).map(move |opened| {
            let (number, name, mut stored) = opened?;
            let mut writer = BufWriter::new(tempfile::tempfile_in(directory).map_err(no_room)?);
            let (mut places, mut position, mut written) = (Vec::new(), 0, Ok(()));
            frames(
                &mut identities.decoder(&mut stored, &name)?,
                number,
                &mut |frame| {
                    places.push(FrameLocation {
                        shard: frame.shard as usize,
                        time: frame.time,
                        offset: frame.offset,
                        length: frame.bytes.len(),
                        position,
                    });
                    position += frame.bytes.len() as u64;
                    if written.is_ok() {
                        written = writer.write_all(frame.bytes);
                    }
                },
            )
            .map_err(|error| damaged(name, error))?;
            let file = written
                .and_then(|()| Ok(writer.into_inner()?))
                .map_err(no_room)?;
            Ok(VerifiedSegment {
                file,
                frames: places,
            })
        })
    }
}
