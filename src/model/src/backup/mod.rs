//! The `backup` and `restore` sections, which are the same for Redis, RabbitMQ and RocketMQ.

pub mod continuous;
pub mod location;
pub(crate) mod rules;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::location::Location;
use self::location::PATH_PATTERN;
use crate::fields::NAME_OR_EMPTY_PATTERN;
use crate::fields::self_healing::SCHEDULE_PATTERN;

/// An age X25519 public key.
pub const RECIPIENT_PATTERN: &str = "^age1[02-9ac-hj-np-z]{58}$";
/// A backup ID, or `latest`.
pub const ID_PATTERN: &str = "^(latest|[0-9]{8}T[0-9]{6}Z-[0-9a-f]{6})$";
/// Matches a release written as `NAMESPACE/FULLNAME`, or the empty string.
pub const RELEASE_PATTERN: &str = "^([a-z0-9][a-z0-9-]*/[a-z0-9][a-z0-9.-]*)?$";

/// How backup files are compressed.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum Compression {
    /// Zstandard, which is the fastest.
    #[default]
    #[schemars(extend("x-help-zh" = "Zstandard，速度最快"))]
    Zstd,
    /// Gzip.
    #[schemars(extend("x-help-zh" = "gzip"))]
    Gzip,
    /// No compression.
    #[schemars(extend("x-help-zh" = "不压缩"))]
    None,
}

/// Which backups are kept. A backup is deleted only if neither field keeps it.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Retention {
    /// Number of most recent backups to keep; pre-upgrade backups are counted separately. Older ones are deleted after the next
    /// successful backup.
    #[schemars(title = "Backups to keep", range(min = 1, max = 1000))]
    #[schemars(extend("x-title-zh" = "保留数量", "x-help-zh" = "保留最近的多少个备份，升级前备份单独计数。更早的备份在下一次备份成功后删除。"))]
    #[schemars(extend("x-level" = "basic", "x-mutability" = "online"))]
    pub keep_last: u32,
    /// Also keep every backup that is younger than this.
    #[schemars(title = "Days to keep", range(min = 0, max = 3650))]
    #[schemars(extend("x-title-zh" = "保留天数", "x-help-zh" = "此天数内的备份也全部保留。"))]
    #[schemars(extend("x-unit" = "d", "x-level" = "basic", "x-mutability" = "online"))]
    pub keep_days: u32,
}

impl Default for Retention {
    fn default() -> Self {
        Self {
            keep_last: 7,
            keep_days: 0,
        }
    }
}

/// Client-side encryption with age.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Encryption {
    /// Public keys from `age-keygen`. Without one of the private keys, a backup cannot be restored. Leave empty to disable encryption.
    #[schemars(title = "Public keys", inner(regex(pattern = RECIPIENT_PATTERN)), length(max = 16), extend("uniqueItems" = true))]
    #[schemars(extend("x-title-zh" = "公钥", "x-help-zh" = "age-keygen 生成的公钥。没有对应的私钥将无法恢复备份。留空表示不加密。"))]
    #[schemars(extend("x-level" = "advanced", "x-mutability" = "online"))]
    pub recipients: Vec<String>,
    /// Secret whose key `identity` holds a private key, used to check the content of backups. Without it, `backup verify` checks only
    /// checksums.
    #[schemars(title = "Private key Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "私钥 Secret", "x-help-zh" = "键 identity 中存有私钥的 Secret，用于检查备份内容。未设置时 backup verify 只检查校验和。"))]
    #[schemars(extend("x-widget" = "secret", "x-level" = "advanced", "x-mutability" = "online"))]
    pub identity_secret_name: String,
}

/// Scheduled and on-demand backups.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Backup {
    /// Create the backup CronJob. Disabling it or uninstalling the release deletes no backup.
    #[schemars(title = "Enable backups")]
    #[schemars(extend("x-title-zh" = "启用备份", "x-help-zh" = "创建备份 CronJob。关闭此项或卸载 Release 不会删除任何备份。"))]
    #[schemars(extend("x-level" = "basic", "x-mutability" = "online"))]
    pub enabled: bool,
    /// When backups run, in cron format. Leave empty for on-demand backups only.
    #[schemars(title = "Schedule", regex(pattern = format!("^$|{SCHEDULE_PATTERN}")), length(max = 255))]
    #[schemars(extend("x-title-zh" = "执行计划", "x-help-zh" = "备份的执行时间，cron 格式。留空表示仅按需备份。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "basic", "x-mutability" = "online"))]
    pub schedule: String,
    /// Take a backup before every `helm upgrade`, and refuse the upgrade if it fails. Rollbacks are not affected.
    #[schemars(title = "Back up before upgrades")]
    #[schemars(extend("x-title-zh" = "升级前备份", "x-help-zh" = "每次 helm upgrade 之前先备份，备份失败则拒绝升级。不影响回滚。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "basic", "x-mutability" = "online"))]
    pub before_upgrade: bool,
    /// Storage for the backups.
    #[schemars(title = "Destination")]
    #[schemars(extend("x-title-zh" = "目标存储", "x-help-zh" = "存放备份的存储。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true"))]
    pub destination: Location,
    /// Which backups are kept.
    #[schemars(title = "Retention")]
    #[schemars(extend("x-title-zh" = "保留策略", "x-help-zh" = "保留哪些备份。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true"))]
    pub retention: Retention,
    /// Compression of the backup files.
    #[schemars(title = "Compression")]
    #[schemars(extend("x-title-zh" = "压缩", "x-help-zh" = "备份文件的压缩方式。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online"))]
    pub compression: Compression,
    /// Encrypt backups with age before they are stored.
    #[schemars(title = "Encryption")]
    #[schemars(extend("x-title-zh" = "加密", "x-help-zh" = "存储前用 age 加密备份。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true"))]
    pub encryption: Encryption,
    /// Time limit of a backup Job, including retries and the wait for other operations (`activeDeadlineSeconds`).
    #[schemars(title = "Timeout", range(min = 1, max = 1440))]
    #[schemars(extend("x-title-zh" = "超时", "x-help-zh" = "备份 Job 的总时限，包含重试及等待其他操作的时间（activeDeadlineSeconds）。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "min", "x-level" = "advanced", "x-mutability" = "online"))]
    pub timeout_minutes: u32,
}

impl Default for Backup {
    fn default() -> Self {
        Self {
            enabled: false,
            schedule: "0 2 * * *".to_owned(),
            before_upgrade: false,
            destination: Location::default(),
            retention: Retention::default(),
            compression: Compression::Zstd,
            encryption: Encryption::default(),
            timeout_minutes: 60,
        }
    }
}

/// A restore into a new release.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Restore {
    /// Restore a backup once, after the install. Later upgrades and Argo CD or Flux syncs do not repeat it.
    #[schemars(title = "Restore at install")]
    #[schemars(extend("x-title-zh" = "安装时恢复", "x-help-zh" = "安装后恢复一次备份。之后的升级和 GitOps 同步不会重复执行。"))]
    #[schemars(extend("x-level" = "basic", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Storage that holds the backup.
    #[schemars(title = "Source")]
    #[schemars(extend("x-title-zh" = "来源", "x-help-zh" = "存放备份的存储。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true"))]
    pub source: Location,
    /// Release that was backed up, as `NAMESPACE/FULLNAME`, such as `shop/orders-redis`. Leave empty for this release.
    #[schemars(title = "Backed-up release", regex(pattern = RELEASE_PATTERN), length(max = 127))]
    #[schemars(extend("x-title-zh" = "被备份的 Release", "x-help-zh" = "被备份的 Release，格式为 NAMESPACE/FULLNAME，如 shop/orders-redis。留空表示本 Release。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "basic", "x-mutability" = "online"))]
    pub release: String,
    /// ID from `midships-hook backup list`, or `latest`.
    #[schemars(title = "Backup ID", regex(pattern = ID_PATTERN))]
    #[schemars(extend("x-title-zh" = "备份 ID", "x-help-zh" = "midships-hook backup list 列出的 ID，或 latest。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "basic", "x-mutability" = "online"))]
    pub backup: String,
    /// Files to restore instead of a backup, relative to the source's prefix, such as `dump.rdb` for Redis. They may be compressed with
    /// gzip or zstd and encrypted with age.
    #[schemars(title = "Plain files", inner(regex(pattern = PATH_PATTERN), length(min = 1, max = 255)), length(max = 256), extend("uniqueItems" = true))]
    #[schemars(extend("x-title-zh" = "普通文件", "x-help-zh" = "不使用备份而恢复这些文件，路径相对于来源的前缀，如 Redis 的 dump.rdb。可经 gzip 或 zstd 压缩及 age 加密。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online"))]
    pub files: Vec<String>,
    /// Restore plain files although a range of hash slots has no keys, which usually means that the file of a shard is missing.
    #[schemars(title = "Allow missing slots", with = "bool")]
    #[schemars(extend("x-title-zh" = "允许缺少槽", "x-help-zh" = "即使一段哈希槽中没有任何键也恢复普通文件。这种情况通常表示缺少某个分片的文件。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "expert", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow_missing_slots: Option<bool>,
    /// Also restore shovels and federation upstreams. They start at once, and take messages from their sources.
    #[schemars(title = "Restore shovels and federation", with = "bool")]
    #[schemars(extend("x-title-zh" = "恢复 Shovel 和联邦", "x-help-zh" = "同时恢复 Shovel 和联邦上游。它们会立即启动，并从源端取走消息。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub links: Option<bool>,
    /// Secret whose key `identity` holds the age private key. Required for an encrypted backup.
    #[schemars(title = "Private key Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "私钥 Secret", "x-help-zh" = "键 identity 中存有 age 私钥的 Secret。恢复加密的备份时必填。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-widget" = "secret", "x-level" = "advanced", "x-mutability" = "online"))]
    pub identity_secret_name: String,
    /// Time limit of a restore Job, including retries and the wait for other operations (`activeDeadlineSeconds`).
    #[schemars(title = "Timeout", range(min = 1, max = 1440))]
    #[schemars(extend("x-title-zh" = "超时", "x-help-zh" = "恢复 Job 的总时限，包含重试及等待其他操作的时间（activeDeadlineSeconds）。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "min", "x-level" = "advanced", "x-mutability" = "online"))]
    pub timeout_minutes: u32,
}

impl Default for Restore {
    fn default() -> Self {
        Self {
            enabled: false,
            source: Location::default(),
            release: String::new(),
            backup: "latest".to_owned(),
            files: Vec::new(),
            allow_missing_slots: None,
            links: None,
            identity_secret_name: String::new(),
            timeout_minutes: 60,
        }
    }
}
