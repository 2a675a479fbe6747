//! The read-only commands that reports can send. The type admits no others.

use midships_client_redis::Slot;
use redis::Pipeline;

use crate::bytes::Bytes;

/// A read-only command for one server.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Query {
    /// `INFO` with its default sections.
    Information,
    /// The cluster nodes that the server knows.
    Nodes,
    /// The state of the cluster, as the server sees it.
    Cluster,
    /// The masters that a Sentinel monitors.
    Masters,
    /// The replicas of the named master, as a Sentinel knows them.
    Replicas(String),
    /// The other Sentinels that monitor the named master.
    Sentinels(String),
    /// Whether enough Sentinels are available to fail over the named master.
    Quorum(String),
    /// How many keys the database has.
    Keys,
    /// The number of keys in a slot.
    KeysOfSlot(Slot),
    /// One batch of a keyspace scan.
    Scan {
        /// 0 to start, or the cursor from the previous response.
        cursor: u64,
        /// A glob-style pattern that keys must match.
        pattern: Option<Bytes>,
        /// The approximate number of keys to examine.
        count: u32,
    },
    /// The type of a key's value.
    Type(Bytes),
    /// The TTL of a key, in milliseconds.
    TimeLeft(Bytes),
    /// The internal encoding of a value.
    Encoding(Bytes),
    /// The estimated memory usage of a key and its value, in bytes.
    Memory(Bytes),
    /// How many bytes a string has.
    StringLength(Bytes),
    /// Some bytes of a string: key, offset and count.
    StringPart(Bytes, u64, u64),
    /// How many fields a hash has.
    HashLength(Bytes),
    /// One batch of a hash's fields: key, cursor and approximate count.
    HashPart(Bytes, u64, u64),
    /// How many elements a list has.
    ListLength(Bytes),
    /// Some elements of a list: key, index and count.
    ListPart(Bytes, u64, u64),
    /// How many members a set has.
    SetLength(Bytes),
    /// One batch of a set's members: key, cursor and approximate count.
    SetPart(Bytes, u64, u64),
    /// How many members a sorted set has.
    SortedSetLength(Bytes),
    /// Some members of a sorted set, with their scores: key, rank and count.
    SortedSetPart(Bytes, u64, u64),
    /// How many entries a stream has.
    StreamLength(Bytes),
    /// Some entries of a stream: key, both parts of the first ID, and count.
    StreamPart(Bytes, (u64, u64), u64),
    /// The given number of newest slow log entries.
    SlowCommands(u64),
    /// The connections of clients.
    Clients,
    /// The client ID of this connection.
    OwnClient,
    /// Allows the next command to access a slot that the server is importing.
    Asking,
}

impl Query {
    /// The command's name, including its subcommand.
    #[must_use]
    pub(crate) fn command(&self) -> &'static str {
        match self {
            Self::Information => "INFO",
            Self::Nodes => "CLUSTER NODES",
            Self::Cluster => "CLUSTER INFO",
            Self::Masters => "SENTINEL MASTERS",
            Self::Replicas(_) => "SENTINEL REPLICAS",
            Self::Sentinels(_) => "SENTINEL SENTINELS",
            Self::Quorum(_) => "SENTINEL CKQUORUM",
            Self::Keys => "DBSIZE",
            Self::KeysOfSlot(_) => "CLUSTER COUNTKEYSINSLOT",
            Self::Scan { .. } => "SCAN",
            Self::Type(_) => "TYPE",
            Self::TimeLeft(_) => "PTTL",
            Self::Encoding(_) => "OBJECT ENCODING",
            Self::Memory(_) => "MEMORY USAGE",
            Self::StringLength(_) => "STRLEN",
            Self::StringPart(..) => "GETRANGE",
            Self::HashLength(_) => "HLEN",
            Self::HashPart(..) => "HSCAN",
            Self::ListLength(_) => "LLEN",
            Self::ListPart(..) => "LRANGE",
            Self::SetLength(_) => "SCARD",
            Self::SetPart(..) => "SSCAN",
            Self::SortedSetLength(_) => "ZCARD",
            Self::SortedSetPart(..) => "ZRANGE",
            Self::StreamLength(_) => "XLEN",
            Self::StreamPart(..) => "XRANGE",
            Self::SlowCommands(_) => "SLOWLOG GET",
            Self::Clients => "CLIENT LIST",
            Self::OwnClient => "CLIENT ID",
            Self::Asking => "ASKING",
        }
    }

    fn arguments(&self) -> Vec<Vec<u8>> {
        let number = |number: u64| number.to_string().into_bytes();
        let word = |word: &str| word.as_bytes().to_vec();
        let last = |first: u64, count: u64| number(first.saturating_add(count.saturating_sub(1)));
        match self {
            Self::Information
            | Self::Nodes
            | Self::Cluster
            | Self::Masters
            | Self::Keys
            | Self::Clients
            | Self::OwnClient
            | Self::Asking => Vec::new(),
            Self::Replicas(set) | Self::Sentinels(set) | Self::Quorum(set) => vec![word(set)],
            Self::KeysOfSlot(slot) => vec![number(u16::from(*slot).into())],
            Self::Scan {
                cursor,
                pattern,
                count,
            } => {
                let mut words = vec![number(*cursor)];
                if let Some(pattern) = pattern {
                    words.extend([word("MATCH"), pattern.0.clone()]);
                }
                words.extend([word("COUNT"), number((*count).into())]);
                words
            }
            Self::Type(key)
            | Self::TimeLeft(key)
            | Self::Encoding(key)
            | Self::Memory(key)
            | Self::StringLength(key)
            | Self::HashLength(key)
            | Self::ListLength(key)
            | Self::SetLength(key)
            | Self::SortedSetLength(key)
            | Self::StreamLength(key) => vec![key.0.clone()],
            Self::StringPart(key, first, count) | Self::ListPart(key, first, count) => {
                vec![key.0.clone(), number(*first), last(*first, *count)]
            }
            Self::SortedSetPart(key, first, count) => {
                let last = last(*first, *count);
                vec![key.0.clone(), number(*first), last, word("WITHSCORES")]
            }
            Self::HashPart(key, cursor, count) | Self::SetPart(key, cursor, count) => {
                vec![
                    key.0.clone(),
                    number(*cursor),
                    word("COUNT"),
                    number(*count),
                ]
            }
            Self::StreamPart(key, first, count) => {
                let first = match first {
                    (0, 0) => word("-"),
                    (time, sequence) => word(&format!("{time}-{sequence}")),
                };
                let all = [first, word("+"), word("COUNT"), number(*count)];
                std::iter::once(key.0.clone()).chain(all).collect()
            }
            Self::SlowCommands(count) => vec![number(*count)],
        }
    }

    /// The full command line, as typed in `redis-cli`.
    #[cfg(test)]
    pub(crate) fn text(&self) -> String {
        let mut text = self.command().to_owned();
        for argument in self.arguments() {
            text.push(' ');
            text.push_str(&Bytes(argument).to_string());
        }
        text
    }

    /// Appends the command to a pipeline.
    pub(crate) fn add_to(&self, commands: &mut Pipeline) {
        let mut words = self.command().split(' ');
        let command = commands.cmd(words.next().unwrap_or_default());
        words.for_each(|word| {
            command.arg(word);
        });
        for argument in self.arguments() {
            command.arg(argument);
        }
    }
}
