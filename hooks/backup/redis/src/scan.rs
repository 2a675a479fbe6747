//! Backs up a standby that has lost its primary.
//!
//! Such a server refuses `PSYNC`, so an RDB file is assembled from its keys. That is consistent, because nothing writes to it.

use midships_backup::Result;
use midships_backup::draft::{BackupWriter, ObjectWriter};
use midships_backup::manifest::{BackupContents, BackupFile};
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use crate::connection::{Connection, put_command};
use crate::topology::{Server, ServerEndpoints, key_counts};
use crate::usage::MemoryUsage;

const AUXILIARY: u8 = 0xfa;
const EXPIRY: u8 = 0xfc;
const SELECT: u8 = 0xfe;
/// The end-of-file opcode, with a zero checksum, which disables the RDB check. The manifest's digest protects the file instead.
const END: [u8; 9] = [0xff, 0, 0, 0, 0, 0, 0, 0, 0];
/// The RDB version and the checksum that end a `DUMP` payload.
const FOOTER: usize = 10;
/// The most bytes that the server buffers for one round trip, unless a single key is larger.
const BATCH_BYTES: u64 = 4 << 20;

fn length(number: u64) -> Vec<u8> {
    match u8::try_from(number) {
        Ok(short) if short < 64 => vec![short],
        _ => [&[0x81][..], &number.to_be_bytes()].concat(),
    }
}

fn string(bytes: &[u8]) -> Vec<u8> {
    [&length(bytes.len() as u64), bytes].concat()
}

struct KeyScanner<'a> {
    control: &'a TaskHandle,
    server: &'a Server,
    connection: Connection,
    writer: ObjectWriter<'a>,
    buffer: Vec<u8>,
    keys: u64,
}

impl KeyScanner<'_> {
    fn call(&mut self, words: &[&[u8]]) -> Result<Vec<Vec<u8>>> {
        self.connection
            .try_call(words)?
            .map_err(|error| self.connection.problem(error))
    }

    /// Reads an integer reply, or the length of a string. Both are negative for a key that has expired.
    fn number(&mut self) -> Result<i64> {
        let line = String::from_utf8_lossy(self.connection.line()?).into_owned();
        let number = line
            .strip_prefix([':', '$'])
            .and_then(|text| text.parse().ok());
        number.ok_or_else(|| self.connection.problem(line))
    }

    fn receive(&mut self, mut count: usize, is_kept: bool) -> Result<()> {
        while count > 0 {
            let wanted = count.min(self.buffer.len());
            let received = self.connection.receive(&mut self.buffer[..wanted])?;
            if is_kept {
                self.writer.append(&self.buffer[..received])?;
                self.control.advance(received as u64)?;
            }
            count -= received;
        }
        Ok(())
    }

    /// Writes the header and the function libraries, and returns the RDB version.
    fn begin(&mut self) -> Result<u16> {
        let (product, version) = self.server.product();
        let (mut functions, mut format) = (Vec::new(), 9);
        if !version.starts_with("5.") && !version.starts_with("6.") {
            functions = self.call(&[b"FUNCTION", b"DUMP"])?.concat();
            let footer = functions.split_off(functions.len().saturating_sub(FOOTER));
            format = footer
                .first_chunk()
                .copied()
                .map_or(format, u16::from_le_bytes);
        }
        let header = if format < 80 {
            format!("REDIS{format:04}")
        } else {
            format!("VALKEY{format:03}")
        };
        self.writer.append(header.as_bytes())?;
        let now = jiff::Timestamp::now().as_second().to_string();
        for (key, value) in [(&*format!("{product}-ver"), version), ("ctime", &now)] {
            self.writer.append(
                &[
                    vec![AUXILIARY],
                    string(key.as_bytes()),
                    string(value.as_bytes()),
                ]
                .concat(),
            )?;
        }
        self.writer.append(&functions).map(|()| format)
    }

    fn database(&mut self, number: u64) -> Result<()> {
        self.connection.call(&["SELECT", &number.to_string()])?;
        self.writer
            .append(&[vec![SELECT], length(number)].concat())?;
        let mut cursor = b"0".to_vec();
        loop {
            self.control.permit()?;
            let mut reply = self
                .call(&[b"SCAN", &cursor, b"COUNT", b"200"])?
                .into_iter();
            cursor = reply.next().unwrap_or_default();
            let keys = reply.as_slice();
            let batch = if self.measure(keys)? > BATCH_BYTES {
                1
            } else {
                keys.len().max(1)
            };
            keys.chunks(batch).try_for_each(|keys| self.copy(keys))?;
            if cursor == b"0" {
                return Ok(());
            }
        }
    }

    /// Sums the memory of `keys`, and refuses a key that is too large.
    ///
    /// `DUMP` needs up to twice a key's size, and an OOM kill could destroy the last copy of the data.
    fn measure(&mut self, keys: &[Vec<u8>]) -> Result<u64> {
        let mut request = Vec::new();
        for key in keys {
            put_command(&mut request, &[&b"MEMORY"[..], b"USAGE", key]);
        }
        self.connection.send(&request)?;
        let limit = self.server.number("maxmemory");
        // Estimate the container's free memory. By default, its limit is at least a third above
        // `maxmemory`.
        let spare = (limit + limit / 3).saturating_sub(self.server.number("used_memory"));
        let mut total = 0;
        for _ in keys {
            let size = self.number()?.unsigned_abs();
            if limit > 0 && size > BATCH_BYTES && 2 * size > spare {
                return Err(Problem::new(
                    &self.server.address,
                    format!(
                        "the disconnected standby lacks the memory to copy a key of {size} bytes"
                    ),
                    "promote the standby, then back it up",
                ));
            }
            total += size;
        }
        Ok(total)
    }

    fn copy(&mut self, keys: &[Vec<u8>]) -> Result<()> {
        let mut request = Vec::new();
        for key in keys {
            put_command(&mut request, &[&b"PTTL"[..], key]);
            put_command(&mut request, &[&b"DUMP"[..], key]);
        }
        let now = jiff::Timestamp::now().as_millisecond();
        self.connection.send(&request)?;
        for key in keys {
            let lifetime = self.number()?;
            let Ok(size) = usize::try_from(self.number()?) else {
                continue;
            };
            if lifetime != -1 {
                self.writer.append(
                    &[&[EXPIRY][..], &now.saturating_add(lifetime).to_le_bytes()].concat(),
                )?;
            }
            // A `DUMP` payload has the type followed by the value. An RDB file has the key between them.
            self.receive(1, true)?;
            if self.buffer[0] >= 0xf0 {
                return Err(self.connection.problem(
                    "a key has metadata that only a snapshot can copy; promote the standby first",
                ));
            }
            self.writer.append(&string(key))?;
            self.receive(size.saturating_sub(1 + FOOTER), true)?;
            self.receive(FOOTER + "\r\n".len(), false)?;
            self.keys += 1;
        }
        Ok(())
    }
}

/// Copies all keys of a server whose data does not change.
pub(crate) fn capture(
    control: &TaskHandle,
    servers: &ServerEndpoints,
    server: &Server,
    draft: &BackupWriter,
) -> Result<BackupContents> {
    control.log(&format!(
        "WARNING: {} is disconnected from its primary, so its data may be out of date",
        server.address
    ));
    control.begin("copying keys", 0);
    let mut scan = KeyScanner {
        control,
        server,
        connection: servers.connect(server)?,
        writer: draft.object("shard-0.rdb", server.number("used_memory"))?,
        buffer: vec![0; 64 << 10],
        keys: 0,
    };
    let (format, counts) = (scan.begin()?, key_counts(&server.info));
    counts
        .keys()
        .try_for_each(|number| scan.database(*number))?;
    scan.writer.append(&END)?;
    let after = scan.connection.info()?;
    let is_unchanged = [
        "run_id",
        "master_replid",
        "master_repl_offset",
        "master_link_status",
    ]
    .into_iter()
    .all(|field| after.text(field) == server.info.text(field));
    // Fail if the server's state or key counts have changed, or if more keys were read than exist.
    // `SCAN` can repeat a key while a hash table shrinks.
    if !is_unchanged || key_counts(&after) != counts || scan.keys > counts.values().sum() {
        return Err(scan
            .connection
            .problem("its data changed during the backup"));
    }
    let databases = scan.connection.setting("databases");
    let details = [
        ("rdbVersion", Some(format.to_string())),
        ("databases", databases.map(|count| count.to_string())),
        ("replicationOffset", Some(server.offset().to_string())),
        ("usedMemory", Some(server.text("used_memory").to_owned())),
        ("role", Some("replica".to_owned())),
    ];
    let details = details
        .into_iter()
        .chain(MemoryUsage::of(&server.info).details());
    let (product, version) = server.product();
    Ok(BackupContents {
        product: product.to_owned(),
        version: version.to_owned(),
        consistent: true,
        objects: vec![BackupFile {
            items: Some(scan.keys),
            details: details
                .filter_map(|(key, value)| Some((key.to_owned(), value?)))
                .collect(),
            ..scan.writer.finish()?
        }],
    })
}
