//! A message as the message commands show it.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::io::Read;

use flate2::read::ZlibDecoder;
use jiff::Timestamp;
use midships_answers::{NOTHING, printable};
use midships_client_rocketmq::StoredMessage;
use serde::Serialize;

/// The property with the ID that the producer has given a message. Retries and dead letters keep it.
pub(crate) const ID: &str = "UNIQ_KEY";
/// The most bytes of a body that are shown.
const LONGEST_BODY: usize = 64 << 10;

/// A message. All text is escaped for printing.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Message {
    /// The message ID that producers and consumers log.
    pub id: String,
    /// The topic to which it was sent.
    pub topic: String,
    /// The broker name.
    pub broker: String,
    /// The queue ID.
    pub queue: u32,
    /// The offset in the queue.
    pub offset: u64,
    /// When it was stored, in UTC to the millisecond.
    pub stored: String,
    /// The tag by which consumers can filter the message.
    pub tag: String,
    /// Its keys, separated by spaces.
    pub keys: String,
    /// The size of the stored body.
    pub bytes: usize,
    /// How often its consumption has failed.
    pub failures: u32,
    /// Its body and properties, if they were requested.
    #[serde(flatten)]
    pub content: Option<Content>,
}

/// The application data in a message.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Content {
    /// The body as text.
    pub body: String,
    /// Whether `body` is truncated to the first 64 KiB.
    pub is_body_cut: bool,
    /// The system and user properties, by name.
    pub properties: BTreeMap<String, String>,
}

impl Message {
    pub(crate) fn of(broker: &str, message: &StoredMessage, with_content: bool) -> Self {
        let stored = Timestamp::from_millisecond(message.stored).unwrap_or_default();
        Self {
            id: printable(message.properties.get(ID).unwrap_or(&message.offset_id)),
            topic: printable(&message.topic),
            broker: broker.to_owned(),
            queue: message.queue,
            offset: message.offset,
            stored: format!("{stored:.3}"),
            tag: printable(message.property("TAGS")),
            keys: printable(message.property("KEYS")),
            bytes: message.body.len(),
            failures: message.failures,
            content: with_content.then(|| content(message)),
        }
    }

    /// This message's table cells for [`COLUMNS`], the columns that all message lists share.
    pub(crate) fn cells(&self) -> [String; 6] {
        let text = |text: &str| if text.is_empty() { NOTHING } else { text }.to_owned();
        let place = format!("{}/{}/{}", self.broker, self.queue, self.offset);
        [
            &self.stored,
            &self.id,
            &self.topic,
            &self.tag,
            &self.keys,
            &place,
        ]
        .map(|cell| text(cell))
    }
}

pub(crate) const COLUMNS: [&str; 6] = [
    "STORED",
    "ID",
    "TOPIC",
    "TAG",
    "KEYS",
    "BROKER/QUEUE/OFFSET",
];

/// Formats the requested bodies and properties, for printing below a table.
pub(crate) fn contents<'a>(messages: impl Iterator<Item = &'a Message>) -> String {
    let mut text = String::new();
    for (id, content) in
        messages.filter_map(|message| Some((&message.id, message.content.as_ref()?)))
    {
        let _ = writeln!(text, "\n{id}");
        for (name, value) in &content.properties {
            let _ = writeln!(text, "  {name}: {value}");
        }
        let cut = if content.is_body_cut {
            " (first 64 KiB)"
        } else {
            ""
        };
        let _ = writeln!(text, "  body{cut}: {}", content.body);
    }
    text
}

fn content(message: &StoredMessage) -> Content {
    let mut body = Vec::new();
    match (message.system_flag & 1, message.system_flag >> 8 & 7) {
        (0, _) => body.extend(message.body.iter().take(LONGEST_BODY + 1)),
        (_, 0 | 3) => {
            let mut inflated = ZlibDecoder::new(&message.body[..]).take(LONGEST_BODY as u64 + 1);
            if inflated.read_to_end(&mut body).is_err() {
                body = b"(not shown: its zlib compression is damaged)".to_vec();
            }
        }
        _ => body = b"(not shown: it is compressed with LZ4 or zstd)".to_vec(),
    }
    let properties = message.properties.iter();
    Content {
        is_body_cut: body.len() > LONGEST_BODY,
        body: printable(&body[..body.len().min(LONGEST_BODY)]),
        properties: properties
            .map(|(name, value)| (printable(name), printable(value)))
            .collect(),
    }
}
