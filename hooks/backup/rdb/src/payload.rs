//! The framing of a `DUMP` payload: type, value, RDB version and CRC-64.

use std::io::{self, Write};

use crc_fast::{CrcAlgorithm, Digest};

use crate::format::RdbVersion;

pub(crate) type Checksum = Digest;

pub(crate) fn new_checksum() -> Checksum {
    Digest::new(CrcAlgorithm::Crc64Redis)
}

/// Turns the serialized value that is written to it into the argument of `RESTORE`.
pub struct DumpPayloadWriter<'a> {
    output: &'a mut dyn Write,
    checksum: Checksum,
}

impl<'a> DumpPayloadWriter<'a> {
    /// The bytes that a payload adds to its value.
    pub const OVERHEAD: u64 = 11;

    /// Starts a payload for a value of this RDB type.
    ///
    /// # Errors
    /// When the output fails.
    pub fn new(output: &'a mut dyn Write, kind: u8) -> io::Result<Self> {
        let mut payload = Self {
            output,
            checksum: new_checksum(),
        };
        payload.write_all(&[kind])?;
        Ok(payload)
    }

    /// Writes the footer.
    ///
    /// # Errors
    /// When the output fails.
    pub fn finish(mut self, format: RdbVersion) -> io::Result<()> {
        self.write_all(&format.0.to_le_bytes())?;
        self.output
            .write_all(&self.checksum.finalize().to_le_bytes())
    }
}

impl Write for DumpPayloadWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.checksum.update(bytes);
        self.output.write_all(bytes).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.output.flush()
    }
}
