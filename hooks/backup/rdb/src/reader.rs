//! The top level of a file: header, opcodes, keys and checksum.

use std::io::{Read, Write};

use crate::convert::{self, ConvertedValue};
use crate::decode::Decoder;
use crate::element::Sink;
use crate::error::{Error, Result};
use crate::format::RdbVersion;
use crate::input::{BufferedInput, CopyingCursor};
use crate::templates::HashTemplates;
use crate::value::{self, ValueSummary};

const HASH_TEMPLATE: u8 = 242;
const KEY_METADATA: u8 = 243;
const VALKEY_SLOT_IMPORT: u8 = 243;
const SLOT_INFO: u8 = 244;
const FUNCTION: u8 = 245;
const MODULE_DATA: u8 = 247;
const IDLE: u8 = 248;
const FREQUENCY: u8 = 249;
const AUXILIARY: u8 = 250;
const RESIZE: u8 = 251;
const EXPIRY_MILLISECONDS: u8 = 252;
const EXPIRY_SECONDS: u8 = 253;
const SELECT: u8 = 254;
const END: u8 = 255;
/// The length of the hexadecimal marker that ends a diskless transfer.
const MARKER: usize = 40;

/// The attributes of a key. [`Reader::name`] returns its name.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct KeyAttributes {
    /// Its database number.
    pub database: u64,
    /// The RDB type of its value; 0 is a string.
    pub kind: u8,
    /// When it expires, in Unix milliseconds.
    pub expiry: Option<i64>,
    /// Its LRU idle time in seconds.
    pub idle: Option<u64>,
    /// Its LFU counter.
    pub frequency: Option<u8>,
}

/// A top-level item of an RDB file that a server would load.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Item {
    /// A key. Its value is skipped unless it is read next.
    Key(KeyAttributes),
    /// The source code of a function library.
    Function(Vec<u8>),
    /// Data of the named module type that belongs to no key.
    ModuleData(String),
}

/// The metadata that an RDB file records about its creation.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct FileMetadata {
    /// When the snapshot started, in Unix seconds.
    pub created: Option<i64>,
    /// Whether it is the base of a multi-part AOF, whose later writes are in other files.
    pub is_aof_base: bool,
    /// Whether modules attached optional metadata to keys. The reader skips it.
    pub has_key_metadata: bool,
    /// The database that the replication stream had selected.
    pub stream_database: Option<u64>,
    /// The first 64 bits of the replication ID.
    pub replication_id: Option<u64>,
    /// The replication offset at which the save began.
    pub replication_offset: Option<u64>,
}

impl FileMetadata {
    fn read_field(&mut self, input: &mut CopyingCursor) -> Result<()> {
        let (mut name, mut value) = (Vec::new(), Vec::new());
        input.string(&mut name)?;
        match &name[..] {
            b"ctime" => {
                input.string(&mut value)?;
                self.created = String::from_utf8_lossy(&value).parse().ok();
            }
            b"repl-stream-db" => {
                input.string(&mut value)?;
                self.stream_database = String::from_utf8_lossy(&value).parse().ok();
            }
            b"repl-id" => {
                input.string(&mut value)?;
                value.truncate(16);
                self.replication_id =
                    u64::from_str_radix(&String::from_utf8_lossy(&value), 16).ok();
            }
            b"repl-offset" => {
                input.string(&mut value)?;
                self.replication_offset = String::from_utf8_lossy(&value).parse().ok();
            }
            b"aof-base" => {
                input.string(&mut value)?;
                self.is_aof_base = value == b"1";
            }
            _ => drop(input.skip_string()?),
        }
        Ok(())
    }
}

/// Reads one file from start to end.
pub struct Reader<'a> {
    input: BufferedInput<'a>,
    format: RdbVersion,
    database: u64,
    name: Vec<u8>,
    /// The RDB type of the current key's value, until that value is consumed.
    pending: Option<u8>,
    checksum: Option<u64>,
    origin: FileMetadata,
    templates: HashTemplates,
}

impl<'a> Reader<'a> {
    /// Reads the header.
    ///
    /// # Errors
    /// When the source is not an RDB file.
    pub fn new(source: &'a mut dyn Read) -> Result<Self> {
        let mut input = BufferedInput::new(source);
        let format = RdbVersion::of_header(input.cursor(None).array()?).ok_or(Error::NotRdb)?;
        Ok(Self {
            input,
            format,
            database: 0,
            name: Vec::new(),
            pending: None,
            checksum: None,
            origin: FileMetadata::default(),
            templates: HashTemplates::default(),
        })
    }

    /// The file's version.
    #[must_use]
    pub fn format(&self) -> RdbVersion {
        self.format
    }

    /// The file's metadata, as far as it has been read.
    #[must_use]
    pub fn origin(&self) -> FileMetadata {
        self.origin
    }

    /// The name of the current key.
    #[must_use]
    pub fn name(&self) -> &[u8] {
        &self.name
    }

    /// The CRC-64 of the content, once the end has been reached.
    #[must_use]
    pub fn checksum(&self) -> Option<u64> {
        self.checksum
    }

    /// Returns the next item, or `None` after the checksum has been verified.
    ///
    /// # Errors
    /// When the file is damaged or too new.
    pub fn next_item(&mut self) -> Result<Option<Item>> {
        if self.pending.is_some() {
            self.value(None)?;
        }
        if self.checksum.is_some() {
            return Ok(None);
        }
        let (format, mut input) = (self.format, self.input.cursor(None));
        if !format.is_known() {
            return Err(input.unsupported(format!("{format} is newer than this program")));
        }
        let mut key = KeyAttributes::default();
        loop {
            match input.byte()? {
                END => return self.verify_checksum().map(|()| None),
                SELECT => self.database = input.length()?,
                EXPIRY_SECONDS => {
                    key.expiry = Some(i64::from(i32::from_le_bytes(input.array()?)) * 1_000);
                }
                EXPIRY_MILLISECONDS => {
                    key.expiry = Some(i64::from_le_bytes(input.array()?)).filter(|at| *at != -1);
                }
                IDLE => key.idle = Some(input.length()?),
                FREQUENCY => key.frequency = Some(input.byte()?),
                RESIZE => input.skip_lengths(2)?,
                SLOT_INFO => input.skip_lengths(3)?,
                AUXILIARY => self.origin.read_field(&mut input)?,
                HASH_TEMPLATE if format.has_templates() => self.templates.read(&mut input)?,
                KEY_METADATA if format.reads(RdbVersion(13)) => {
                    value::key_metadata(&mut input)?;
                    self.origin.has_key_metadata = true;
                }
                MODULE_DATA => return Ok(Some(Item::ModuleData(value::module(&mut input)?.0))),
                FUNCTION => {
                    let mut code = Vec::new();
                    input.string(&mut code)?;
                    return Ok(Some(Item::Function(code)));
                }
                VALKEY_SLOT_IMPORT if format.is_valkey() => {
                    return Err(input.invalid("saved during a slot migration"));
                }
                kind if value::is_known(format, kind) => {
                    input.string(&mut self.name)?;
                    self.pending = Some(kind);
                    return Ok(Some(Item::Key(KeyAttributes {
                        database: self.database,
                        kind,
                        ..key
                    })));
                }
                kind => return Err(input.unsupported(format!("unknown type or opcode {kind}"))),
            }
        }
    }

    /// Consumes the current key's value, and writes its serialized form to `copy`.
    ///
    /// # Errors
    /// When the value is damaged or was already read, or `copy` fails.
    pub fn value<'c>(&'c mut self, copy: Option<&'c mut dyn Write>) -> Result<ValueSummary> {
        self.walk(copy, &mut None)
    }

    /// Consumes the current key's value, and also returns its length: the bytes of a string, or the elements of a collection. Module
    /// values and the zipmaps of Redis 2.4 have none.
    ///
    /// # Errors
    /// When the value is damaged or was already read.
    pub fn counted_value(&mut self) -> Result<(ValueSummary, Option<u64>)> {
        let mut length = Some(0);
        Ok((self.walk(None, &mut length)?, length))
    }

    fn walk<'c>(
        &'c mut self,
        copy: Option<&'c mut dyn Write>,
        length: &mut Option<u64>,
    ) -> Result<ValueSummary> {
        let start = self.input.offset();
        let mut input = self.input.cursor(copy.map(|copy| copy as &mut dyn Write));
        let kind = self
            .pending
            .take()
            .ok_or_else(|| input.invalid("no value follows"))?;
        let value = value::walk(&mut input, self.format, &self.templates, kind, length)?;
        input.flush()?;
        Ok(ValueSummary {
            bytes: self.input.offset() - start,
            ..value
        })
    }

    /// Replaces `output` with the current key's decoded string value.
    ///
    /// # Errors
    /// When the value is damaged, not a string, or longer than [`crate::MAX_STRING`].
    pub fn string_value(&mut self, output: &mut Vec<u8>) -> Result<()> {
        let mut input = self.input.cursor(None);
        match self.pending.take() {
            Some(0) => input.string(output),
            _ => Err(input.invalid("no string follows")),
        }
    }

    /// Consumes the current key's value, and passes its elements to `sink`. A stream's skeleton is serialized for `target`.
    ///
    /// # Errors
    /// When the value is damaged or has no [`crate::DecodableType`], or `sink` fails. [`Error::Unsupported`] names what `target` lacks.
    pub fn decode(&mut self, target: RdbVersion, sink: Sink) -> Result<()> {
        let mut input = self.input.cursor(None);
        let kind = self
            .pending
            .take()
            .ok_or_else(|| input.invalid("no value follows"))?;
        Decoder {
            format: self.format,
            target,
            templates: &self.templates,
            kind,
        }
        .run(&mut input, sink)
    }

    /// Converts a serialized value of this file that `target` cannot
    /// [restore](RdbVersion::restores).
    ///
    /// The whole value is decoded in memory. Hash fields that have expired by `now`, in Unix
    /// milliseconds, are dropped, and a hash with no fields left yields `None`.
    ///
    /// # Errors
    /// When the value is damaged. [`Error::Unsupported`] names what `target` lacks.
    pub fn convert(
        &self,
        kind: u8,
        value: &[u8],
        target: RdbVersion,
        now: i64,
    ) -> Result<Option<ConvertedValue>> {
        convert::run(
            Decoder {
                format: self.format,
                target,
                templates: &self.templates,
                kind,
            },
            value,
            now,
        )
    }

    /// After the last item: whether more data follows, such as the commands of an AOF. The marker that `redis-cli --rdb -` leaves
    /// does not count.
    ///
    /// # Errors
    /// When the source fails.
    pub fn has_trailing_data(&mut self) -> Result<bool> {
        let rest = self.input.peek(2 * MARKER)?;
        let text = rest.trim_ascii();
        let is_marker = text.len() == MARKER && text.iter().all(u8::is_ascii_hexdigit);
        Ok(rest.len() >= 2 * MARKER || !(text.is_empty() || is_marker))
    }

    /// Reads to the end and returns the number of remaining keys.
    ///
    /// # Errors
    /// When the file is damaged or too new.
    pub fn count_keys(&mut self) -> Result<u64> {
        let mut keys = 0;
        while let Some(item) = self.next_item()? {
            keys += u64::from(matches!(item, Item::Key(_)));
        }
        Ok(keys)
    }

    /// Verifies the checksum without parsing the rest, which also works after [`Error::Unsupported`].
    ///
    /// # Errors
    /// When the file is damaged.
    pub fn skip_rest(&mut self) -> Result<()> {
        self.pending = None;
        self.input.skip_to_last(8)?;
        self.verify_checksum()
    }

    fn verify_checksum(&mut self) -> Result<()> {
        let computed = self.input.checksum();
        if self.format.0 >= 5 {
            let stored = u64::from_le_bytes(self.input.cursor(None).array()?);
            // Accept a checksum of zero, which a server with `rdbchecksum no` writes.
            if stored != 0 && stored != computed {
                return Err(Error::Checksum);
            }
        }
        self.checksum = Some(computed);
        Ok(())
    }
}
