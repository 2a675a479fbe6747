//! The files of a log.
//!
//! A decoded segment is `MSL1`, its frames, an end marker and a SHA-256. A frame is the shard (4 bytes), the arrival time (8), the
//! replication offset before it (8) and the length (4), all little-endian, followed by the bytes of the stream. The end marker is a
//! frame header with all bits set. The checksum covers the segment's number and everything before the checksum.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Seek, Write};
use std::path::Path;

use midships_engine::step::Problem;
use midships_engine::task::Control;
use ring::digest::{Context, SHA256};

use super::{Base, Chain};
use crate::Result;
use crate::codec::{Encoding, Identities};
use crate::upload::Upload;

const MAGIC: [u8; 4] = *b"MSL1";
const END: [u8; 24] = [0xff; 24];
/// Retention deletes whole directories, so that it never lists more segments than this.
pub(super) const PER_DIRECTORY: u64 = 1_000;

/// Bytes of one shard's replication stream that arrived together.
#[derive(Clone, Copy, Debug)]
pub struct Frame<'a> {
    /// The index of the shard.
    pub shard: u32,
    /// The arrival time, which is unique within a chain.
    pub time: i64,
    /// The replication offset before the first byte.
    pub offset: u64,
    /// At most [`Frame::MAX_BYTES`].
    pub bytes: &'a [u8],
}

impl Frame<'_> {
    /// The length limit.
    pub const MAX_BYTES: usize = 256 << 10;
}

/// A segment on local disk. The file has no name, so a killed process leaves nothing behind.
#[derive(Debug)]
pub struct Buffer {
    file: BufWriter<File>,
    bytes: u64,
}

impl Buffer {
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

    /// The size of its frames.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Appends a frame. After a failure, the segment still has the earlier frames, but takes no more.
    ///
    /// # Errors
    /// When the disk is full.
    pub fn push(&mut self, frame: Frame) -> io::Result<()> {
        let length = u32::try_from(frame.bytes.len()).map_err(io::Error::other)?;
        self.file.write_all(&frame.shard.to_le_bytes())?;
        self.file.write_all(&frame.time.to_le_bytes())?;
        self.file.write_all(&frame.offset.to_le_bytes())?;
        self.file.write_all(&length.to_le_bytes())?;
        self.file.write_all(frame.bytes)?;
        self.bytes += END.len() as u64 + u64::from(length);
        Ok(())
    }

    /// Reads the frames without a flush, which a full disk would fail.
    fn content(&self) -> io::Result<impl Read> {
        let mut file = self.file.get_ref();
        file.rewind()?;
        Ok(file.chain(self.file.buffer()).take(self.bytes))
    }
}

/// Hashes what is read through it.
struct Hashed<R>(R, Context);

impl<R> Hashed<R> {
    fn new(inner: R, number: u64) -> Self {
        let mut digest = Context::new(&SHA256);
        digest.update(&number.to_le_bytes());
        Self(inner, digest)
    }
}

impl<R: Read> Read for Hashed<R> {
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

pub(super) fn directory(number: u64) -> String {
    format!("log-{}", number / PER_DIRECTORY)
}

pub(super) fn file(number: u64) -> String {
    format!("{}/{number}", directory(number))
}

impl Chain {
    /// Stores a segment. It replaces one that a killed recorder stored but did not count.
    ///
    /// # Errors
    /// When the store fails.
    pub fn write_segment(
        &self,
        control: &Control,
        encoding: &Encoding,
        number: u64,
        buffer: &Buffer,
    ) -> Result<()> {
        let file = file(number);
        let write = || {
            let mut stage = encoding.encoder(Upload::new(&self.store, &file, buffer.bytes))?;
            let mut content = Hashed::new(MAGIC.chain(buffer.content()?).chain(&END[..]), number);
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
        control: &Control,
        identities: &Identities,
        base: &Base,
        until: i64,
        visit: &mut dyn FnMut(Frame) -> Result<()>,
    ) -> Result<()> {
        let numbers = base.first_segment..self.head.segments;
        for (number, stored) in numbers.clone().zip(self.store.open_each(numbers.map(file))) {
            let (mut stored, name) = (stored?, self.store.child(&file(number)).to_string());
            let (mut is_last, mut visited) = (false, control.advance(0));
            let read = frames(
                &mut identities.decoder(&mut stored, &name)?,
                number,
                &mut |frame| {
                    is_last |= frame.time > until;
                    if !is_last && visited.is_ok() {
                        visited = control
                            .advance(frame.bytes.len() as u64)
                            .and_then(|()| visit(frame));
                    }
                },
            );
            read.map_err(|error| Problem::new(name, error, "retry; if it is damaged, restore to an earlier time, or to one after the next base"))?;
            visited?;
            if is_last {
                break;
            }
        }
        Ok(())
    }
}

pub(super) fn frames(
    content: &mut dyn Read,
    number: u64,
    visit: &mut dyn FnMut(Frame),
) -> io::Result<()> {
    let (mut input, mut bytes) = (Hashed::new(BufReader::new(content), number), Vec::new());
    if take(&mut input)? != MAGIC {
        return Err(io::Error::other("not a log segment"));
    }
    while let header = take(&mut input)?
        && header != END
    {
        let fields = &mut &header[..];
        let shard = u32::from_le_bytes(take(fields)?);
        let time = i64::from_le_bytes(take(fields)?);
        let offset = u64::from_le_bytes(take(fields)?);
        let length = u32::from_le_bytes(take(fields)?) as usize;
        if length > Frame::MAX_BYTES {
            return Err(io::Error::other("invalid frame length"));
        }
        bytes.resize(length, 0);
        input.read_exact(&mut bytes)?;
        visit(Frame {
            shard,
            time,
            offset,
            bytes: &bytes,
        });
    }
    if take::<32>(&mut input.0)? != input.1.finish().as_ref() {
        return Err(io::Error::other("the SHA-256 checksum does not match"));
    }
    Ok(())
}
