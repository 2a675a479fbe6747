//! The command line of the Redis and Valkey queries.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use midships_questions_redis::Bytes;

use crate::input::arguments::{TopologyFormat, address};
use crate::output::context::OutputFormat;

/// Redis and Valkey queries and single-key changes.
#[derive(Debug, Subcommand)]
pub(crate) enum QueryCommand {
    /// Show servers with their roles, slots, replication lag, memory, key counts and problems.
    Topology {
        /// Connection options
        #[command(flatten)]
        asked: ConnectionOptions,
        /// Output format
        #[arg(long, short, value_enum, default_value_t = TopologyFormat::Text)]
        output: TopologyFormat,
    },
    /// Show the slot and key distribution across the shards of a cluster.
    Slots {
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Count the keys in every slot and show the fullest slots
        #[arg(long)]
        keys: bool,
        /// Maximum number of slots to show
        #[arg(long, value_name = "NUMBER", default_value_t = 10, requires = "keys")]
        limit: usize,
    },
    /// List keys that match a pattern, with type and TTL, using a rate-limited SCAN of all masters.
    Keys {
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Glob pattern: `*` matches any characters, `?` one character, `[ab]` a or b
        #[arg(long, value_name = "PATTERN", value_parser = bytes)]
        pattern: Option<Bytes>,
        /// Show only keys of this type: string, hash, list, set, zset, stream
        #[arg(long = "type", value_name = "TYPE")]
        kind: Option<String>,
        /// Maximum number of keys to show
        #[arg(long, value_name = "NUMBER", default_value_t = 1_000)]
        limit: usize,
        /// Scan rate
        #[command(flatten)]
        pace: ScanRateLimit,
    },
    /// Show a key's type, TTL, encoding, memory usage and a preview of its value.
    Value {
        /// Key name, escaped as in the output of `keys`. With --servers, omit RELEASE
        #[arg(value_name = "KEY", index = 2)]
        key: Option<String>,
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Maximum number of elements to show for a hash, list, set, sorted set or stream
        #[arg(long, value_name = "NUMBER", default_value_t = 100)]
        limit: u64,
        /// Maximum number of bytes to show for a string
        #[arg(long, value_name = "NUMBER", default_value_t = 1_024)]
        bytes: u64,
    },
    /// Sample keys and show the largest, with memory usage by type and prefix.
    BigKeys {
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Separator that ends the prefix used to group keys
        #[arg(long, value_name = "TEXT", default_value = ":", value_parser = bytes)]
        prefix_separator: Bytes,
        /// The same for one character, as in `backup keys`
        #[arg(long, value_name = "CHARACTER", value_parser = one_character, conflicts_with = "prefix_separator")]
        separators: Option<Bytes>,
        /// Number of keys to sample across all masters
        #[arg(long, value_name = "NUMBER", default_value_t = 10_000)]
        sample: u64,
        /// Maximum number of keys per type, and of prefixes, to show
        #[arg(long, value_name = "NUMBER", default_value_t = 5)]
        limit: usize,
        /// Scan rate
        #[command(flatten)]
        pace: ScanRateLimit,
    },
    /// Show the latest SLOWLOG entries of all servers.
    SlowLog {
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Maximum number of entries to show
        #[arg(long, value_name = "NUMBER", default_value_t = 20)]
        limit: usize,
    },
    /// List the client connections of all servers.
    Clients {
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Maximum number of connections to list; totals include all connections
        #[arg(long, value_name = "NUMBER", default_value_t = 50)]
        limit: usize,
    },
    /// Delete a key. Requires `--yes`.
    Delete {
        /// Key name, escaped as in the output of `keys`. With --servers, omit RELEASE
        #[arg(value_name = "KEY", index = 2)]
        key: Option<String>,
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Confirm the change
        #[arg(long, short = 'y', visible_alias = "yes")]
        write: bool,
    },
    /// Set a key's TTL. Requires `--yes`.
    Expire {
        /// Key name, escaped as in the output of `keys`. With --servers, omit RELEASE
        #[arg(value_name = "KEY", index = 2)]
        key: Option<String>,
        /// TTL in seconds
        #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=3_155_760_000))]
        seconds: u64,
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Confirm the change
        #[arg(long, short = 'y', visible_alias = "yes")]
        write: bool,
    },
}

impl QueryCommand {
    /// Returns the release and the Redis key that the positional arguments name. With `--servers` there is no release, and the first
    /// argument is the key. The key is empty for a query that takes none.
    pub(crate) fn subject(&self) -> Result<(Option<&str>, Bytes), String> {
        let asked = self.asked();
        let (mut release, mut key) = (asked.release.as_deref(), "");
        if let Self::Value { key: second, .. }
        | Self::Delete { key: second, .. }
        | Self::Expire { key: second, .. } = self
        {
            let given = second
                .as_deref()
                .or_else(|| release.take_if(|_| !asked.servers.is_empty()));
            key = given.ok_or("KEY is missing; pass RELEASE KEY, or KEY with --servers")?;
        }
        if release.is_some() {
            asked.require_no_addresses()?;
        }
        Ok((release, bytes(key).map_err(|why| format!("KEY: {why}"))?))
    }

    /// The connection options of this query.
    pub(crate) fn asked(&self) -> &ConnectionOptions {
        match self {
            Self::Topology { asked, .. } => asked,
            Self::Slots { common, .. }
            | Self::Keys { common, .. }
            | Self::Value { common, .. }
            | Self::BigKeys { common, .. }
            | Self::SlowLog { common, .. }
            | Self::Clients { common, .. }
            | Self::Delete { common, .. }
            | Self::Expire { common, .. } => &common.asked,
        }
    }
}

/// Options shared by all queries except `topology`.
#[derive(Args, Debug)]
pub(crate) struct CommonOptions {
    /// Connection options
    #[command(flatten)]
    pub asked: ConnectionOptions,
    /// Output format
    #[arg(long, short, value_enum, default_value_t = OutputFormat::Text)]
    pub output: OutputFormat,
}

/// Connection and authentication options.
#[derive(Args, Debug)]
pub(crate) struct ConnectionOptions {
    /// Helm release name. Pods and credentials are read from Kubernetes
    #[arg(value_name = "RELEASE", index = 1, required_unless_present = "servers")]
    pub release: Option<String>,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
    /// Server or Sentinel addresses (repeatable). One is enough: the rest are discovered
    #[arg(long, value_delimiter = ',', value_parser = address, value_name = "HOST:PORT[,HOST:PORT]")]
    pub servers: Vec<String>,
    /// Sentinel master name; required for key queries if the Sentinels monitor several masters
    #[arg(long, value_name = "NAME")]
    pub set: Option<String>,
    /// Database number
    #[arg(long, value_name = "NUMBER", default_value_t = 0)]
    pub database: u16,
    /// Directory, such as a mounted Secret, with the file `password` and, for a user other than `default`, `username`. Omit it to connect
    /// without authentication
    #[arg(long, value_name = "DIRECTORY")]
    pub credentials: Option<PathBuf>,
    /// Like --credentials, for Sentinels whose credentials differ from the servers'
    #[arg(long, value_name = "DIRECTORY")]
    pub sentinel_credentials: Option<PathBuf>,
    /// Directory, such as a mounted Secret, with the CA certificate ca.crt and, for mutual TLS, tls.crt and tls.key. Omit it to connect
    /// without TLS
    #[arg(long, value_name = "DIRECTORY")]
    pub tls: Option<PathBuf>,
}

impl ConnectionOptions {
    /// Refuses the options that do not apply to a release.
    pub(crate) fn require_no_addresses(&self) -> Result<(), String> {
        if !self.servers.is_empty()
            || self.credentials.is_some()
            || self.sentinel_credentials.is_some()
            || self.tls.is_some()
        {
            return Err("RELEASE cannot be combined with --servers, --credentials or --tls; pass either a release or addresses".to_owned());
        }
        Ok(())
    }
}

/// Rate limit for key scans.
#[derive(Args, Debug)]
pub(crate) struct ScanRateLimit {
    /// Keys to scan per second across all masters
    #[arg(long, value_name = "NUMBER", default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..))]
    pub rate: u32,
}

/// Parses a single separator. `backup keys` accepts several alternatives, but sampling supports
/// only one.
fn one_character(text: &str) -> Result<Bytes, &'static str> {
    match text.as_bytes() {
        [byte] => Ok(Bytes(vec![*byte])),
        _ => Err("use one ASCII character; for a longer separator, use --prefix-separator"),
    }
}

fn bytes(text: &str) -> Result<Bytes, String> {
    Bytes::of_escaped(text).ok_or_else(|| {
        r"invalid escape sequence; use \\, \n, \r, \t, \x with two hexadecimal digits, or \u{…}"
            .to_owned()
    })
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(subcommand)]
        question: QueryCommand,
    }

    fn question(words: &[&str]) -> Result<QueryCommand, clap::Error> {
        Ok(Line::try_parse_from(["redis"].iter().chain(words))?.question)
    }

    #[test]
    fn servers_are_given_in_one_list_or_in_several() {
        for words in [
            &["topology", "--servers", "a:1,b:2"][..],
            &["topology", "--servers", "a:1", "--servers", "b:2"][..],
        ] {
            let question = question(words).unwrap();
            assert_eq!(question.asked().servers, ["a:1", "b:2"]);
        }
        assert!(question(&["topology"]).is_err());
        assert!(question(&["topology", "--servers", "a"]).is_err());
        assert!(question(&["slots", "--servers", "a:1", "--output", "graphviz"]).is_err());
    }

    #[test]
    fn a_key_is_any_bytes() {
        let key = r"a\xff\\b";
        for (words, release) in [
            (&["value", key, "--servers", "a:1"][..], None),
            (&["value", "orders", "-n", "shop", key], Some("orders")),
        ] {
            assert_eq!(
                question(words).unwrap().subject().unwrap(),
                (release, Bytes(b"a\xff\\b".to_vec()))
            );
        }
        for (words, expected) in [
            (
                &["value", r"a\q", "--servers", "a:1"][..],
                "two hexadecimal digits",
            ),
            (&["value", "orders"], "KEY is missing"),
            (
                &["keys", "orders", "--servers", "a:1"],
                "either a release or addresses",
            ),
        ] {
            let error = question(words).unwrap().subject().unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
