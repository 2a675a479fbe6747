//! The files of a log.
//!
//! A decoded segment is `MSL1`, its frames, an end marker and a SHA-256. A frame is the shard (4 bytes), the arrival time (8), the
//! replication offset before it (8) and the length (4), all little-endian, followed by the bytes of the stream. The end marker is a
//! frame header with all bits set. The checksum covers the segment's number and everything before the checksum.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Seek, Write};
use std::path::Path;
use std::sync::mpsc::sync_channel;
use std::thread;

use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use ring::digest::{Context, SHA256};

use super::blocks::BlockReader;
use super::numbered::file;
use super::{BaseBackup, LogChain};
use crate::Result;
use crate::codec::{DecryptionKeys, Encoding};
use crate::upload::Upload;

const MAGIC: [u8; 4] = *b"MSL1";
const END: [u8; 24] = [0xff; 24];
/// The number of chunks that may wait for the hashing thread. Each is about as large as the largest
/// frame.
const HASHED_BEHIND: usize = 8;
const RETRY: &str =
    "retry; if it is damaged, restore to an earlier time, or to one after the next base";

/// Bytes of one shard's replication stream that arrived together.
#[derive(Clone, Copy, Debug)]
pub struct ReplicationFrame<'a> {
    /// The index of the shard.
    pub shard: u32,
    /// The arrival time, which is unique within a chain.
    pub time: i64,
    /// The replication offset before the first byte.
    pub offset: u64,
    /// The stream data, at most [`ReplicationFrame::MAX_BYTES`].
    pub bytes: &'a [u8],
}

impl ReplicationFrame<'_> {
    /// The maximum length of a frame's data.
    pub const MAX_BYTES: usize = 256 << 10;
}

/// A segment on local disk. The file has no name, so a killed process leaves nothing behind.
#[derive(Debug)]
pub struct SegmentBuffer {
    file: BufWriter<File>,
    bytes: u64,
}

impl SegmentBuffer {
    /// Starts an empty segment.
    ///
    /// # Errors
    /// When the directory is not writable.
    pub fn new(directory: &Path) -> io::Result<Self> {
        Ok(Self {
            file: BufWriter::with_capacity(64 << 10, tempfile::tempfile_in(directory)?),
            bytes: 0,
        })
    }

    /// The total size of its frames in bytes, including their headers.
    #[must_use]
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Appends a frame. After a failure, the segment still has the earlier frames, but takes no more.
    ///
    /// # Errors
    /// When the disk is full.
    pub fn push(&mut self, frame: ReplicationFrame) -> io::Result<()> {
        let length = u32::try_from(frame.bytes.len()).map_err(io::Error::other)?;
        self.file.write_all(&frame.shard.to_le_bytes())?;
        self.file.write_all(&frame.time.to_le_bytes())?;
        self.file.write_all(&frame.offset.to_le_bytes())?;
        self.file.write_all(&length.to_le_bytes())?;
        self.file.write_all(frame.bytes)?;
        self.bytes += END.len() as u64 + u64::from(length);
        Ok(())
    }

    /// Reads the frames without a flush, which would fail on a full disk.
    fn content(&self) -> io::Result<impl Read> {
        let mut file = self.file.get_ref();
        file.rewind()?;
        Ok(file.chain(self.file.buffer()).take(self.bytes))
    }
}

/// Starts the checksum of a segment.
fn digest(number: u64) -> Context {
    let mut digest = Context::new(&SHA256);
    digest.update(&number.to_le_bytes());
    digest
}

/// A reader that adds every byte that it returns to a checksum.
struct HashingReader<R>(R, Context);

impl<R: Read> Read for HashingReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.0.read(buffer)?;
        self.1.update(&buffer[..count]);
        Ok(count)
    }
}

fn take<const N: usize>(input: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    input.read_exact(&mut bytes).map(|()| bytes)
}

impl LogChain {
    /// Stores a segment. It replaces one that a killed recorder uploaded without updating the
    /// recording's segment count.
    ///
    /// # Errors
    /// When the store fails.
    pub fn write_segment(
        &self,
        control: &TaskHandle,
        encoding: &Encoding,
        number: u64,
        buffer: &SegmentBuffer,
    ) -> Result<()> {
        self.write_segment_after(&[], control, encoding, number, buffer)
    }

    /// Stores a segment whose file starts with `prefix`, which is neither compressed nor encrypted.
    pub(super) fn write_segment_after(
        &self,
        prefix: &[u8],
        control: &TaskHandle,
        encoding: &Encoding,
        number: u64,
        buffer: &SegmentBuffer,
    ) -> Result<()> {
        let file = file(number);
        let write = || {
            let mut upload = Upload::new(&self.store, &file, buffer.bytes);
            upload.write_all(prefix)?;
            let mut stage = encoding.encoder(upload)?;
            let mut content = HashingReader(
                MAGIC.chain(buffer.content()?).chain(&END[..]),
                digest(number),
            );
            io::copy(&mut content, &mut stage)?;
            stage.write_all(content.1.finish().as_ref())?;
            stage.close()?.complete(control)
        };
        write()
            .map(drop)
            .map_err(|error| self.store.problem(&file, &error))
    }

    /// Visits the frames from a base's first segment up to the time `until`. They are untrusted until this returns.
    ///
    /// # Errors
    /// When the store or `visit` fails, or a segment is missing or damaged.
    pub fn read_log(
        &self,
        control: &TaskHandle,
        identities: &DecryptionKeys,
        base: &BaseBackup,
        until: i64,
        visit: &mut dyn FnMut(ReplicationFrame) -> Result<()>,
    ) -> Result<()> {
        self.verify_log(control, identities, base, until, visit)
            .map(drop)
    }

    /// Like [`Self::read_log`], but returns the log for a second read.
    ///
    /// # Errors
    /// When the store or `visit` fails, or a segment is missing or damaged.
    pub fn verify_log<'a>(
        &'a self,
        control: &TaskHandle,
        identities: &'a DecryptionKeys,
        base: &BaseBackup,
        until: i64,
        visit: &mut dyn FnMut(ReplicationFrame) -> Result<()>,
    ) -> Result<VerifiedLog<'a>> {
        let range = LogRange {
            chain: self,
            identities,
            first_segment: base.first_segment,
            until,
        };
        let mut checksums = Vec::new();
        let mut record = |checksum| {
            checksums.push(checksum);
            true
        };
        range.read(control, &mut record, frames, visit)?;
        Ok(VerifiedLog { range, checksums })
    }
}

/// Visits the frames of a decoded segment, which has the given number.
type SegmentParser = fn(&mut dyn Read, u64, &mut dyn FnMut(ReplicationFrame)) -> io::Result<()>;

/// A chain's frames from a segment up to a time.
struct LogRange<'a> {
    chain: &'a LogChain,
    identities: &'a DecryptionKeys,
    first_segment: u64,
    until: i64,
}

impl LogRange<'_> {
    /// Visits the frames. `accept` gets the checksum of each stored block before it is decoded.
    fn read(
        &self,
        control: &TaskHandle,
        accept: &mut dyn FnMut(u64) -> bool,
        parse: SegmentParser,
        visit: &mut dyn FnMut(ReplicationFrame) -> Result<()>,
    ) -> Result<()> {
        let numbers = self.first_segment..self.chain.head.segments;
        for opened in self.chain.open_segments(numbers) {
            let (number, name, stored) = opened?;
            let failed = |error| Problem::new(&name, error, RETRY);
            let mut stored = BlockReader::open(stored, accept).map_err(failed)?;
            let (mut is_last, mut visited) = (false, control.advance(0));
            let read = parse(
                &mut self.identities.decoder(&mut stored, &name)?,
                number,
                &mut |frame| {
                    is_last |= frame.time > self.until;
                    if !is_last && visited.is_ok() {
                        visited = control
                            .advance(frame.bytes.len() as u64)
                            .and_then(|()| visit(frame));
                    }
                },
            );
            // Every read must pass the same blocks to `accept`, wherever its parser stops.
            let read = read.and_then(|()| io::copy(&mut stored, &mut io::sink()));
            read.map_err(failed)?;
            visited?;
            if is_last {
                break;
            }
        }
        Ok(())
    }
}

/// A part of a chain's log whose segments have matched their SHA-256 checksums.
pub struct VerifiedLog<'a> {
    range: LogRange<'a>,
    /// The checksums of the stored blocks of all segments, in order.
    checksums: Vec<u64>,
}

impl VerifiedLog<'_> {
    /// Visits the same frames again. Each can be trusted at once, because it is decoded only from blocks that equal the verified ones.
    ///
    /// # Errors
    /// When the store or `visit` fails, or a segment is missing or has changed.
    pub fn read(
        &self,
        control: &TaskHandle,
        visit: &mut dyn FnMut(ReplicationFrame) -> Result<()>,
    ) -> Result<()> {
        let mut expected = self.checksums.iter().copied();
        self.range.read(
            control,
            &mut |checksum| expected.next() == Some(checksum),
            |content, _, visit| split(&mut BufReader::new(content), visit, |_| Ok(())),
            visit,
        )
    }
}

/// Visits the frames of a segment, and checks it. Without SHA instructions, the checksum takes longer than the rest, so it has its own thread.
pub(super) fn frames(
    content: &mut dyn Read,
    number: u64,
    visit: &mut dyn FnMut(ReplicationFrame),
) -> io::Result<()> {
    let (mut input, (sender, parts)) = (
        BufReader::new(content),
        sync_channel::<Vec<u8>>(HASHED_BEHIND),
    );
    let checksum = thread::scope(|scope| {
        let hasher = thread::Builder::new().spawn_scoped(scope, move || {
            let mut digest = digest(number);
            for part in parts {
                digest.update(&part);
            }
            digest.finish()
        })?;
        split(&mut input, visit, move |part| {
            sender.send(part).map_err(io::Error::other)
        })?;
        hasher
            .join()
            .map_err(|_| io::Error::other("cannot compute the checksum"))
    })?;
    if take::<32>(&mut input)? != checksum.as_ref() {
        return Err(io::Error::other("the SHA-256 checksum does not match"));
    }
    Ok(())
}

/// Parses the frames up to the checksum, and passes every byte that it reads to `hash`.
fn split(
    input: &mut impl Read,
    visit: &mut dyn FnMut(ReplicationFrame),
    hash: impl Fn(Vec<u8>) -> io::Result<()>,
) -> io::Result<()> {
    if take(input)? != MAGIC {
        return Err(io::Error::other("not a log segment"));
    }
    let mut part = MAGIC.to_vec();
    while let header = take(input)?
        && header != END
    {
        let fields = &mut &header[..];
        let shard = u32::from_le_bytes(take(fields)?);
        let time = i64::from_le_bytes(take(fields)?);
        let offset = u64::from_le_bytes(take(fields)?);
        let length = u32::from_le_bytes(take(fields)?) as usize;
        if length > ReplicationFrame::MAX_BYTES {
            return Err(io::Error::other("invalid frame length"));
        }
        part.extend_from_slice(&header);
        let start = part.len();
        part.resize(start + length, 0);
        input.read_exact(&mut part[start..])?;
        visit(ReplicationFrame {
            shard,
            time,
            offset,
            bytes: &part[start..],
        });
        if part.len() >= ReplicationFrame::MAX_BYTES {
            hash(std::mem::take(&mut part))?;
        }
    }
    part.extend_from_slice(&END);
    hash(part)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checksum_covers_every_part_of_a_long_segment() {
        let lengths = [
            0,
            1,
            ReplicationFrame::MAX_BYTES,
            70_000,
            ReplicationFrame::MAX_BYTES - 1,
        ]
        .repeat(HASHED_BEHIND);
        let mut buffer = SegmentBuffer::new(&std::env::temp_dir()).unwrap();
        for (time, length) in (0..).zip(&lengths) {
            let bytes = &vec![7; *length];
            buffer
                .push(ReplicationFrame {
                    shard: 1,
                    time,
                    offset: 0,
                    bytes,
                })
                .unwrap();
        }
        let mut content = HashingReader(
            MAGIC.chain(buffer.content().unwrap()).chain(&END[..]),
            digest(3),
        );
        let mut segment = Vec::new();
        content.read_to_end(&mut segment).unwrap();
        segment.extend_from_slice(content.1.finish().as_ref());
        let read = |mut bytes: &[u8], number| {
            let mut seen = Vec::new();
            frames(&mut bytes, number, &mut |frame| {
                seen.push(frame.bytes.len());
            })
            .map(|()| seen)
        };

        assert_eq!(read(&segment, 3).unwrap(), lengths);
        assert!(read(&segment, 4).is_err());
        for position in (4..segment.len()).step_by(segment.len() / 23) {
            let mut damaged = segment.clone();
            damaged[position] ^= 1;
            assert!(
                read(&damaged, 3).is_err() && read(&segment[..position], 3).is_err(),
                "{position}"
            );
        }
    }
}
