//! The format in which brokers store and return messages: fixed numeric fields, followed by the
//! length-prefixed body, topic and properties.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

/// The offset and body of a stored message.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Message {
    /// The message's offset in its queue, starting at 0.
    pub offset: u64,
    /// The body as it is stored.
    pub body: Vec<u8>,
}

/// A message with all the fields of its commit log record.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct StoredMessage {
    /// The topic in which the message is stored.
    pub topic: String,
    /// The ID of the queue that holds the message, starting at 0.
    pub queue: u32,
    /// Its offset in the queue.
    pub offset: u64,
    /// The broker's address and the commit log offset, in hexadecimal. Clients call it `offsetMsgId`.
    pub offset_id: String,
    /// The producer's flags.
    pub flag: i32,
    /// RocketMQ's flags, which include the compression.
    pub system_flag: u32,
    /// When the message was produced, in Unix milliseconds.
    pub born: i64,
    /// When the broker stored the message, in Unix milliseconds.
    pub stored: i64,
    /// How many times consumers have failed to process the message.
    pub failures: u32,
    /// The system's and the user's properties.
    pub properties: BTreeMap<String, String>,
    /// The body as it is stored, which may be compressed.
    pub body: Vec<u8>,
}

impl StoredMessage {
    /// The value of a message property, or an empty string if the message lacks it.
    #[must_use]
    pub fn property(&self, name: &str) -> &str {
        self.properties.get(name).map_or("", String::as_str)
    }
}

/// Separates the name of a property from its value.
pub(crate) const NAME_END: char = '\u{1}';
/// The separator that follows each property's value.
pub(crate) const PROPERTY_END: char = '\u{2}';

/// The magic number of a record with a one-byte topic length, the only format up to 4.x.
const SHORT_TOPIC: [u8; 4] = 0xdaa3_20a7_u32.to_be_bytes();
/// The magic number of a record with a two-byte topic length.
const LONG_TOPIC: [u8; 4] = 0xdaa3_20ab_u32.to_be_bytes();
/// System flag: the producer's address is IPv6.
const SENDER_V6: u32 = 1 << 4;
/// System flag: the broker's address is IPv6.
const BROKER_V6: u32 = 1 << 5;
/// The system flag bit that is set for both prepared and rolled-back transactional messages.
const UNCOMMITTED: u8 = 1 << 2;
const ROLLED_BACK: u8 = 3 << 2;
/// The position of the lowest byte of the system flags within a record.
const LOW_FLAGS: usize = 39;
const QUEUE_OFFSET: Range<usize> = 20..28;
/// The size of an IPv4 address with its port.
const ADDRESS: usize = 8;
/// The size of an IPv6 address with its port.
const ADDRESS_V6: usize = 20;

/// Parses consecutive records. Returns `None` if the bytes are malformed.
pub(crate) fn read(bytes: &[u8]) -> Option<Vec<Message>> {
    let brief = |StoredMessage { offset, body, .. }| Message { offset, body };
    Some(read_stored(bytes)?.into_iter().map(brief).collect())
}

pub(crate) fn read_stored(mut bytes: &[u8]) -> Option<Vec<StoredMessage>> {
    let mut messages = Vec::new();
    while let Some(length) = bytes.first_chunk::<4>() {
        let length = usize::try_from(u32::from_be_bytes(*length)).ok()?;
        let (message, rest) = bytes.split_at_checked(length)?;
        messages.push(read_one(message)?);
        bytes = rest;
    }
    bytes.is_empty().then_some(messages)
}

/// A message in the commit log, read without copying.
#[derive(Clone, Debug)]
pub struct CommitLogRecord<'a> {
    /// The topic in which the message is stored.
    pub topic: Cow<'a, str>,
    /// The ID of the queue that holds the message, starting at 0.
    pub queue: u32,
    /// Its offset in the queue.
    pub offset: u64,
    /// Its offset in the commit log.
    pub log_offset: u64,
    /// When the message was produced, in Unix milliseconds.
    pub born: i64,
    /// When the broker stored the message, in Unix milliseconds.
    pub stored: i64,
    /// The body as it is stored.
    pub body: &'a [u8],
    flag: i32,
    system_flag: u32,
    broker: &'a [u8],
    failures: u32,
    properties: &'a [u8],
}

impl<'a> CommitLogRecord<'a> {
    /// Parses exactly one record. Returns `None` if the bytes are malformed.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        let mut rest = bytes.get(4..)?;
        let kind: [u8; 4] = take(&mut rest)?;
        let _checksum: [u8; 4] = take(&mut rest)?;
        let queue = u32::from_be_bytes(take(&mut rest)?);
        let flag = i32::from_be_bytes(take(&mut rest)?);
        let offset = u64::from_be_bytes(take(&mut rest)?);
        let log_offset = u64::from_be_bytes(take(&mut rest)?);
        let system_flag = u32::from_be_bytes(take(&mut rest)?);
        let address = |flag: u32| {
            if system_flag & flag == 0 {
                ADDRESS
            } else {
                ADDRESS_V6
            }
        };
        let born = i64::from_be_bytes(take(&mut rest)?);
        rest.split_off(..address(SENDER_V6))?;
        let stored = i64::from_be_bytes(take(&mut rest)?);
        let broker = rest.split_off(..address(BROKER_V6))?;
        let failures = u32::from_be_bytes(take(&mut rest)?);
        let _prepared_transaction: [u8; 8] = take(&mut rest)?;
        let body = take_long(&mut rest)?;
        let topic = match kind {
            SHORT_TOPIC => usize::from(u8::from_be_bytes(take(&mut rest)?)),
            LONG_TOPIC => usize::from(u16::from_be_bytes(take(&mut rest)?)),
            _ => return None,
        };
        let topic = String::from_utf8_lossy(rest.split_off(..topic)?);
        let length = usize::from(u16::from_be_bytes(take(&mut rest)?));
        (rest.len() == length).then_some(Self {
            topic,
            queue,
            offset,
            log_offset,
            born,
            stored,
            body,
            flag,
            system_flag,
            broker,
            failures,
            properties: rest,
        })
    }

    /// The value of a message property, or an empty string if the message lacks it.
    #[must_use]
    pub fn property(&self, name: &str) -> &'a str {
        let mut properties = self
            .properties
            .split(|byte| char::from(*byte) == PROPERTY_END);
        let value = properties.find_map(|property| {
            property
                .strip_prefix(name.as_bytes())?
                .strip_prefix(&[NAME_END as u8])
        });
        value
            .and_then(|value| str::from_utf8(value).ok())
            .unwrap_or_default()
    }

    /// The number of queue offsets that this record occupies. A batch queue stores several messages
    /// in one record.
    #[must_use]
    pub fn count(&self) -> u64 {
        const INNER_BATCH: u32 = 1 << 7;
        if self.system_flag & INNER_BATCH == 0 {
            return 1;
        }
        self.property("INNER_NUM").parse().unwrap_or(1)
    }

    /// Whether a broker adds this record to its consume queue. It does not for prepared or
    /// rolled-back transactional messages.
    #[must_use]
    pub fn is_queued(&self) -> bool {
        self.system_flag & u32::from(UNCOMMITTED) == 0
    }

    /// Marks the bytes of a message as a transaction that was rolled back, so that brokers neither queue nor index it.
    pub fn hide(bytes: &mut [u8]) {
        if let Some(flags) = bytes.get_mut(LOW_FLAGS) {
            *flags |= ROLLED_BACK;
        }
    }

    /// Changes the queue offset in the bytes of a message.
    pub fn renumber(bytes: &mut [u8], offset: u64) {
        if let Some(field) = bytes.get_mut(QUEUE_OFFSET) {
            field.copy_from_slice(&offset.to_be_bytes());
        }
    }
}

fn read_one(bytes: &[u8]) -> Option<StoredMessage> {
    let record = CommitLogRecord::parse(bytes)?;
    let properties = String::from_utf8_lossy(record.properties);
    let properties = properties.split(PROPERTY_END).filter_map(|property| {
        let (name, value) = property.split_once(NAME_END)?;
        Some((name.to_owned(), value.to_owned()))
    });
    let offset_id =
        hex::encode_upper(record.broker) + &hex::encode_upper(record.log_offset.to_be_bytes());
    Some(StoredMessage {
        topic: record.topic.into_owned(),
        queue: record.queue,
        offset: record.offset,
        offset_id,
        flag: record.flag,
        system_flag: record.system_flag,
        born: record.born,
        stored: record.stored,
        failures: record.failures,
        properties: properties.collect(),
        body: record.body.to_vec(),
    })
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    let (head, rest) = bytes.split_first_chunk()?;
    *bytes = rest;
    Some(*head)
}

/// Takes a byte string with a four-byte length prefix.
fn take_long<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::try_from(u32::from_be_bytes(take(bytes)?)).ok()?;
    let (head, rest) = bytes.split_at_checked(length)?;
    *bytes = rest;
    Some(head)
}

/// Encodes messages for simulated brokers, with zeros in the fields that [`read`] does not return.
pub(crate) fn write(messages: &[Message]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for message in messages {
        let mut one = SHORT_TOPIC.to_vec();
        one.extend([0; 12]);
        one.extend(message.offset.to_be_bytes());
        one.extend([0; 8 + 4 + 8 + ADDRESS + 8 + ADDRESS + 4 + 8]);
        // Saturating is harmless, because a frame of 4 GiB cannot be sent anyway.
        one.extend(
            u32::try_from(message.body.len())
                .unwrap_or(u32::MAX)
                .to_be_bytes(),
        );
        one.extend(&message.body);
        // No topic and no properties.
        one.extend([0; 3]);
        let length = u32::try_from(one.len() + 4).unwrap_or(u32::MAX);
        bytes.extend(length.to_be_bytes());
        bytes.extend(one);
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    fn messages() -> Vec<Message> {
        let message = |offset, body: &[u8]| Message {
            offset,
            body: body.to_vec(),
        };
        vec![message(0, b"first"), message(u64::MAX, b"")]
    }

    #[test]
    fn messages_come_back_as_they_were() {
        assert_eq!(read(&write(&messages())), Some(messages()));
        assert_eq!(read(&[]), Some(Vec::new()));
    }

    #[test]
    fn whatever_is_cut_off_or_of_another_kind_is_no_message() {
        let bytes = write(&messages());
        let first = usize::try_from(u32::from_be_bytes(*bytes.first_chunk().unwrap())).unwrap();
        for end in (1..bytes.len()).filter(|end| *end != first) {
            assert_eq!(read(&bytes[..end]), None, "{end} bytes");
        }
        let mut other = bytes;
        other[4] ^= 1;
        assert_eq!(read(&other), None);
    }

    #[test]
    fn addresses_of_ipv6_and_long_topics_are_read() {
        let mut bytes = write(&messages()[..1]);
        bytes[4..8].copy_from_slice(&LONG_TOPIC);
        bytes[39] = 0x30;
        let addresses = 40;
        bytes.splice(addresses..addresses, [0; 2 * (ADDRESS_V6 - ADDRESS)]);
        bytes.push(0);
        let length = u32::try_from(bytes.len()).unwrap();
        bytes[..4].copy_from_slice(&length.to_be_bytes());
        assert_eq!(read(&bytes), Some(messages()[..1].to_vec()));
    }
}
