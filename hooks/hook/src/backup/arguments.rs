//! The command line of `midships-hook backup`.

use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::{ArgGroup, Args, Subcommand, ValueEnum};
use jiff::Timestamp;
use midships_backup_redis::continuous::point::{LogPosition, RecoveryTarget};
use midships_backup_redis::restore;
use midships_engine::step::Problem;

use crate::input::arguments::SecretMounts;
use crate::input::confirmation::SkipConfirmationFlag;
use crate::input::times;
use crate::output::context::OutputFormat;

const LOCAL: &str = "Without Kubernetes";
/// The arguments that select a release in Kubernetes. They conflict with options such as `--store`,
/// because the release's values provide those settings.
const IN_CLUSTER: [&str; 2] = ["release", "desired"];

/// The backup subcommands.
#[derive(Debug, Subcommand)]
pub(crate) enum BackupCommand {
    /// Take a backup now.
    Create(CreateArguments),
    /// List the complete backups, newest first, and the recoverable windows with their gaps.
    List {
        #[command(flatten)]
        place: StoreArguments,
        #[command(flatten)]
        origin: SourceRelease,
        /// Output format
        #[arg(long, short, value_enum, default_value = "text")]
        output: OutputFormat,
    },
    /// Read a whole backup and check its checksums and content.
    Verify {
        #[command(flatten)]
        selection: BackupSelection,
        /// Output format
        #[arg(long, short, value_enum, default_value = "text")]
        output: OutputFormat,
    },
    /// Report the largest keys of a Redis backup, and its memory by type and prefix. No server is contacted.
    Keys(KeysArguments),
    /// Show when Redis keys were written or deleted, and when databases were flushed (needs backup.continuous.enabled).
    History(HistoryArguments),
    /// Record Redis or RocketMQ servers for point-in-time recovery, until SIGTERM.
    #[command(hide = true)]
    Record(RecordArguments),
    /// Feed the servers of a Redis Cluster standby from the primary's recording, until SIGTERM.
    #[command(hide = true)]
    Feed(FeedArguments),
    /// Run the temporary servers of a replay, until SIGTERM.
    #[command(hide = true)]
    Sandbox,
    /// Restore the newest window, and a Redis backup, into a temporary server, and compare key counts or RocketMQ queues.
    Drill {
        #[command(flatten)]
        selection: BackupSelection,
        /// Server to start [default: redis-server, valkey-server or mqbroker]
        #[arg(long, value_name = "PROGRAM", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
        server_program: Option<PathBuf>,
    },
    /// Restore Redis or RocketMQ to a point in time, or restore a backup or some of its keys.
    Restore(RestoreArguments),
    /// Save a backup as plain files, verified and decrypted (needs --store).
    Download {
        #[command(flatten)]
        selection: BackupSelection,
        /// Directory for the files
        #[arg(long, visible_alias = "out", value_name = "DIRECTORY")]
        to: PathBuf,
        /// Save the stores of RocketMQ brokers as of a time, `latest` or a window's ID, instead of a backup
        #[arg(long, value_name = "TIME", value_parser = times::moment, conflicts_with = "backup")]
        at: Option<RecoveryTarget>,
    },
}

/// The location of the backups.
#[derive(Args, Debug)]
#[command(group = ArgGroup::new("origin").required(true).args(["release", "desired", "store"]))]
pub(crate) struct StoreArguments {
    /// Helm release with backups enabled; the command runs in a Job
    #[arg(value_name = "RELEASE")]
    pub release: Option<String>,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE", conflicts_with_all = ["desired", "store"])]
    pub namespace: Option<String>,
    /// Path to desired.json (used by the Jobs)
    #[arg(long, value_name = "FILE")]
    pub desired: Option<PathBuf>,
    #[command(flatten)]
    pub access: SecretMounts,
    /// Location of one release's backups: a directory, or `s3://BUCKET/PREFIX/NAMESPACE/FULLNAME`
    #[arg(long, value_name = "LOCATION", help_heading = LOCAL)]
    pub store: Option<String>,
    /// URL of the S3 API [default: Amazon S3]. The keys come from `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`
    #[arg(long, value_name = "URL", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub endpoint: Option<String>,
    /// Region of the bucket
    #[arg(long, default_value = "us-east-1", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub region: String,
    /// Put the bucket in the host name instead of the path
    #[arg(long, help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub virtual_host: bool,
    /// Additional CA certificate for the S3 endpoint
    #[arg(long, value_name = "FILE", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub store_ca: Option<PathBuf>,
}

/// The options that select the backups of another release.
#[derive(Args, Debug)]
pub(crate) struct SourceRelease {
    /// Read the backups of this release, which had the same destination and may no longer exist
    #[arg(long, value_name = "NAMESPACE/FULLNAME", conflicts_with = "store", value_parser = directory)]
    pub from: Option<String>,
}

fn directory(text: &str) -> Result<String, String> {
    match text.split('/').collect::<Vec<_>>()[..] {
        [namespace, name] if !namespace.is_empty() && !name.is_empty() => Ok(text.to_owned()),
        _ => Err("write the namespace and the full name, such as shop/orders-redis".to_owned()),
    }
}

fn event(text: &str) -> Result<LogPosition, String> {
    LogPosition::parse(text)
        .ok_or_else(|| "use an ID from the column EVENT of `backup history`".to_owned())
}

/// The arguments of `backup history`.
#[derive(Args, Debug)]
pub(crate) struct HistoryArguments {
    #[command(flatten)]
    pub place: StoreArguments,
    #[command(flatten)]
    pub origin: SourceRelease,
    /// Also show the changes of this key, or of the keys that match a pattern as in KEYS; repeatable
    #[arg(long, value_name = "PATTERN", alias = "key")]
    pub keys: Vec<String>,
    /// Show only later events, such as "2h ago"
    #[arg(long, value_name = "TIME", value_parser = times::parse)]
    pub since: Option<Timestamp>,
    /// Show only earlier events
    #[arg(long, value_name = "TIME", value_parser = times::parse)]
    pub until: Option<Timestamp>,
    /// Show the last N events
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u16).range(1..=1_000))]
    pub limit: u16,
    /// File with the age private key
    #[arg(long, value_name = "FILE", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub identity: Option<PathBuf>,
    /// Output format
    #[arg(long, short, value_enum, default_value = "text")]
    pub output: OutputFormat,
}

/// The arguments of `backup keys`.
#[derive(Args, Debug)]
pub(crate) struct KeysArguments {
    #[command(flatten)]
    pub selection: BackupSelection,
    /// Read this RDB file, relative to --store, instead of a backup; repeatable
    #[arg(long, value_parser = below_store, value_name = "PATH", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER, conflicts_with = "backup")]
    pub file: Vec<String>,
    /// List at most N keys and N prefixes
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u16).range(1..=1_000))]
    pub limit: u16,
    /// The characters that separate the parts of a key name
    #[arg(long, value_name = "CHARACTERS", default_value = ":", value_parser = separators)]
    pub separators: String,
    /// The number of parts in a prefix
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=8))]
    pub depth: u8,
    /// Output format
    #[arg(long, short, value_enum, default_value = "text")]
    pub output: OutputFormat,
}

fn below_store(text: &str) -> Result<String, &'static str> {
    let path = text.trim_start_matches("./");
    if path.starts_with('/') || path.split('/').any(|part| part == "..") {
        return Err("it must be a path below --store; pass the file's directory as --store");
    }
    Ok(path.to_owned())
}

fn separators(text: &str) -> Result<String, String> {
    if text.is_empty() || !text.is_ascii() {
        return Err("use one or more ASCII characters, such as ':' or ':._'".to_owned());
    }
    Ok(text.to_owned())
}

/// The arguments of `backup record`.
#[derive(Args, Debug)]
pub(crate) struct RecordArguments {
    #[command(flatten)]
    pub place: StoreArguments,
    #[command(flatten)]
    pub addresses: ServerAddresses,
    /// The servers are RocketMQ brokers, in groups of this size
    #[arg(long, value_name = "N", requires = "servers")]
    pub group_size: Option<NonZeroUsize>,
    /// Never overwrite an object, for a bucket with versioning or a lock
    #[arg(long, help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub write_once: bool,
    /// Send SHA-256 checksums, as Object Lock requires [default: only to Amazon S3]
    #[arg(long, value_name = "BOOL", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub checksums: Option<bool>,
    /// Port for Prometheus metrics
    #[arg(long)]
    pub port: u16,
}

/// The arguments of `backup feed`.
#[derive(Args, Debug)]
pub(crate) struct FeedArguments {
    #[command(flatten)]
    pub source: crate::input::arguments::JobInput,
    /// Port for Prometheus metrics
    #[arg(long)]
    pub port: u16,
}

/// The options that select one backup.
#[derive(Args, Debug)]
pub(crate) struct BackupSelection {
    #[command(flatten)]
    pub place: StoreArguments,
    /// Backup ID
    #[arg(long, value_name = "ID", default_value = "latest")]
    pub backup: String,
    /// File with the age private key
    #[arg(long, value_name = "FILE", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub identity: Option<PathBuf>,
}

/// The addresses of servers that no release manages.
#[derive(Args, Debug)]
pub(crate) struct ServerAddresses {
    /// The master and its replicas, or any node of a cluster
    #[arg(long, value_name = "HOST:PORT,...", value_delimiter = ',', value_parser = crate::input::arguments::address)]
    #[arg(help_heading = LOCAL, conflicts_with_all = IN_CLUSTER, required_unless_present_any = IN_CLUSTER)]
    pub servers: Vec<String>,
}

/// The arguments of `backup create`.
#[derive(Args, Debug)]
pub(crate) struct CreateArguments {
    #[command(flatten)]
    pub place: StoreArguments,
    /// Run as the pre-upgrade hook
    #[arg(long, hide = true)]
    pub before_upgrade: bool,
    /// Only test that a backup can be stored
    #[arg(long, hide = true)]
    pub test_storage: bool,
    /// Run for a restore that holds the lease
    #[arg(long, hide = true)]
    pub before_restore: bool,
    /// Send SHA-256 checksums, as Object Lock requires [default: only to Amazon S3]
    #[arg(long, value_name = "BOOL", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub checksums: Option<bool>,
    #[command(flatten)]
    pub addresses: ServerAddresses,
    /// Compression format
    #[arg(long, value_enum, default_value = "zstd", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub compression: Compression,
    /// Encrypt for this age public key; repeatable
    #[arg(long, value_name = "KEY", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub recipient: Vec<String>,
    /// Pause writes for at most this long to capture all shards at the same instant
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(u32).range(..=30_000))]
    #[arg(help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub write_pause_milliseconds: u32,
    /// Afterwards, keep only this many of the backups taken with --store [default: all]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    #[arg(help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub keep_last: Option<u32>,
}

/// The arguments of `backup restore`.
#[derive(Args, Debug)]
#[command(group = ArgGroup::new("moment").args(["to", "before"]))]
#[allow(clippy::struct_excessive_bools, reason = "flags")]
pub(crate) struct RestoreArguments {
    #[command(flatten)]
    pub selection: BackupSelection,
    #[command(flatten)]
    pub addresses: ServerAddresses,
    /// Restore this RDB file, relative to --store, instead of a backup; repeatable
    #[arg(long, value_name = "PATH", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER, conflicts_with = "backup")]
    pub file: Vec<String>,
    #[command(flatten)]
    pub origin: SourceRelease,
    /// Restore the data of a time, such as "2026-01-31 14:03 UTC" or "10m ago"; or `latest`, a window's ID, or `before-delete` with --keys
    #[arg(long, visible_alias = "at", value_name = "TIME", value_parser = times::moment, conflicts_with_all = ["backup", "file"])]
    pub to: Option<RecoveryTarget>,
    /// Restore the data from just before an event of `backup history`
    #[arg(long, value_name = "EVENT", value_parser = event, conflicts_with_all = ["backup", "file", "to"])]
    pub before: Option<LogPosition>,
    /// Restore only this key, or the keys that match a pattern as in KEYS; repeatable. The target may have other data
    #[arg(long, value_name = "PATTERN", alias = "key")]
    pub keys: Vec<String>,
    /// What happens to existing data
    #[arg(long, value_enum, default_value = "never")]
    pub overwrite: OverwriteMode,
    /// Overwrite a release's data without backing it up first
    #[arg(long, conflicts_with = "store")]
    pub skip_backup: bool,
    /// Restore even if the data does not seem to fit
    #[arg(long)]
    pub skip_memory_check: bool,
    /// Restore files even if a range of hash slots has no keys, as when the file of a shard is missing
    #[arg(long, requires = "file")]
    pub allow_missing_slots: bool,
    /// Restore even if recorded commands fail in the replay. Their keys are named, and may be wrong
    #[arg(long, requires = "moment")]
    pub skip_failed_commands: bool,
    #[command(flatten)]
    pub confirmation: SkipConfirmationFlag,
    /// Server that replays the log [default: redis-server or valkey-server]
    #[arg(long, value_name = "PROGRAM", help_heading = LOCAL, conflicts_with_all = IN_CLUSTER)]
    pub server_program: Option<PathBuf>,
    /// Run as the Job that this command starts for a release
    #[arg(long, hide = true)]
    pub on_request: bool,
}

impl RestoreArguments {
    /// The moment to restore; `None` for a backup.
    pub(crate) fn moment(&self) -> Result<Option<RecoveryTarget>, Problem> {
        Ok(match &self.to {
            Some(RecoveryTarget::BeforeDeletion(_)) if self.keys.is_empty() => {
                return Err(Problem::new(
                    "--to",
                    "before-delete needs a key",
                    "add --keys, or use --before with an event of `backup history`",
                ));
            }
            Some(RecoveryTarget::BeforeDeletion(_)) => {
                Some(RecoveryTarget::BeforeDeletion(self.keys.clone()))
            }
            moment => moment.clone().or(self.before.map(RecoveryTarget::Before)),
        })
    }
}

/// The choices of `--compression`.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Compression {
    Zstd,
    Gzip,
    None,
}

/// The choices of `--overwrite`.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum OverwriteMode {
    /// Refuse a target that has keys; with --keys, keep the keys that exist
    Never,
    /// Replace the keys and functions that are in the backup
    #[value(alias = "MatchingKeys")]
    MatchingKeys,
    /// Delete all keys and functions first
    #[value(alias = "Everything")]
    Everything,
}

impl From<OverwriteMode> for restore::OverwritePolicy {
    fn from(choice: OverwriteMode) -> Self {
        match choice {
            OverwriteMode::Never => Self::Never,
            OverwriteMode::MatchingKeys => Self::MatchingKeys,
            OverwriteMode::Everything => Self::Everything,
        }
    }
}
