//! The values of the operation chart `redis-restore`, which restores a backup into a running Redis release.

mod live_source;
pub(crate) mod rules;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::live_source::LiveSource;
use crate::backup::location::PATH_PATTERN;
use crate::backup::{ID_PATTERN, Location, RELEASE_PATTERN, Restore};
use crate::fields::hook::HookJobSettings;
use crate::fields::network::JobNetworkPolicy;
use crate::fields::root::CommonValues;
use crate::fields::{
    IMAGE_REGISTRY_PATTERN, NAME_OR_EMPTY_PATTERN, NAME_PATTERN, annotations_schema, labels_schema,
};
use crate::redis::authentication::{PASSWORD_KEY, SECRET_KEY_PATTERN};

/// The chart's name.
pub const CHART: &str = "redis-restore";

/// The policy for data that already exists in the target of a restore.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum OverwritePolicy {
    /// Refuse a target that has keys.
    #[default]
    #[schemars(extend("x-help-zh" = "目标中已有键时拒绝恢复"))]
    Never,
    /// Replace keys and functions that are in the backup, and keep the others.
    #[schemars(extend("x-help-zh" = "替换备份中包含的键和函数，保留其余内容"))]
    MatchingKeys,
    /// Delete all keys and functions first.
    #[schemars(extend("x-help-zh" = "先删除所有键和函数"))]
    Everything,
}

/// The target's password.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Authentication {
    /// The target's `authentication.secretName`. Leave empty if its password is generated or it has none.
    #[schemars(title = "Password Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "密码 Secret", "x-help-zh" = "目标的 authentication.secretName。目标的密码为自动生成或没有密码时留空。"))]
    #[schemars(extend("x-widget" = "secret", "x-level" = "basic", "x-mutability" = "online"))]
    pub secret_name: String,
    /// Key of the password in the Secret.
    #[schemars(title = "Password key", regex(pattern = SECRET_KEY_PATTERN), length(max = 244))]
    #[schemars(extend("x-title-zh" = "密码键名", "x-help-zh" = "Secret 中存有密码的键。"))]
    #[schemars(extend("x-level" = "advanced", "x-mutability" = "online"))]
    pub secret_key: String,
}

impl Default for Authentication {
    fn default() -> Self {
        Self {
            secret_name: String::new(),
            secret_key: PASSWORD_KEY.to_owned(),
        }
    }
}

/// The target's CA.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Tls {
    /// The target's `tls.secretName`. Leave empty if it does not use TLS.
    #[schemars(title = "TLS Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "TLS Secret", "x-help-zh" = "目标的 tls.secretName。目标不使用 TLS 时留空。"))]
    #[schemars(extend("x-widget" = "secret", "x-level" = "basic", "x-mutability" = "online"))]
    pub secret_name: String,
}

/// Values of the `redis-restore` chart.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(transform = crate::fields::restarts::nothing)]
pub struct Values {
    /// Full name of a `redis`, `redis-sentinel` or `redis-cluster` release in this namespace, such as `orders-redis-cluster`.
    #[schemars(title = "Target", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 63))]
    #[schemars(extend("x-title-zh" = "目标", "x-help-zh" = "本命名空间中 redis、redis-sentinel 或 redis-cluster Release 的全名，如 orders-redis-cluster。"))]
    #[schemars(extend("x-required" = true, "x-level" = "basic", "x-mutability" = "restore_backup"))]
    pub target: String,
    /// Running servers to copy, for a migration.
    #[serde(default)]
    #[schemars(title = "Live source")]
    #[schemars(extend("x-title-zh" = "在线来源", "x-help-zh" = "迁移时要复制的运行中的服务器。"))]
    pub live_source: LiveSource,
    /// Storage that holds the backup.
    #[schemars(title = "Source")]
    #[schemars(extend("x-title-zh" = "来源", "x-help-zh" = "存放备份的存储。"))]
    #[schemars(extend("x-visible-if" = "liveSource.enabled == false"))]
    pub source: Location,
    /// Release that was backed up, as `NAMESPACE/FULLNAME`, such as `shop/orders-redis`. Leave empty for the target.
    #[schemars(title = "Backed-up release", regex(pattern = RELEASE_PATTERN), length(max = 127))]
    #[schemars(extend("x-title-zh" = "被备份的 Release", "x-help-zh" = "被备份的 Release，格式为 NAMESPACE/FULLNAME，如 shop/orders-redis。留空表示目标本身。"))]
    #[schemars(extend("x-level" = "basic", "x-mutability" = "restore_backup"))]
    #[schemars(extend("x-visible-if" = "liveSource.enabled == false"))]
    pub release: String,
    /// ID from `midships-hook backup list`, or `latest`.
    #[schemars(title = "Backup ID", regex(pattern = ID_PATTERN))]
    #[schemars(extend("x-title-zh" = "备份 ID", "x-help-zh" = "midships-hook backup list 列出的 ID，或 latest。"))]
    #[schemars(extend("x-level" = "basic", "x-mutability" = "restore_backup"))]
    #[schemars(extend("x-visible-if" = "liveSource.enabled == false"))]
    pub backup: String,
    /// Files to restore instead of a backup, relative to the source's prefix, such as `dump.rdb` for Redis. They may be compressed with
    /// gzip or zstd and encrypted with age.
    #[schemars(title = "Plain files", inner(regex(pattern = PATH_PATTERN), length(min = 1, max = 255)), length(max = 256), extend("uniqueItems" = true))]
    #[schemars(extend("x-title-zh" = "普通文件", "x-help-zh" = "不使用备份而恢复这些文件，路径相对于来源的前缀，如 Redis 的 dump.rdb。可经 gzip 或 zstd 压缩及 age 加密。"))]
    #[schemars(extend("x-level" = "advanced", "x-mutability" = "restore_backup"))]
    #[schemars(extend("x-visible-if" = "liveSource.enabled == false"))]
    pub files: Vec<String>,
    /// Secret whose key `identity` holds the age private key. Required for an encrypted backup.
    #[schemars(title = "Private key Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "私钥 Secret", "x-help-zh" = "键 identity 中存有 age 私钥的 Secret。恢复加密的备份时必填。"))]
    #[schemars(extend("x-widget" = "secret", "x-level" = "advanced", "x-mutability" = "online"))]
    #[schemars(extend("x-visible-if" = "liveSource.enabled == false"))]
    pub identity_secret_name: String,
    /// What happens to data in the target. Only a backup brings overwritten data back; `helm rollback` and `helm uninstall` do not.
    #[schemars(title = "Overwrite existing data")]
    #[schemars(extend("x-title-zh" = "覆盖已有数据", "x-help-zh" = "如何处理目标中的数据。被覆盖的数据只能通过备份找回，helm rollback 和 helm uninstall 都无法找回。"))]
    #[schemars(extend("x-level" = "basic", "x-mutability" = "online"))]
    pub overwrite: OverwritePolicy,
    /// Back up the target before overwriting it, if it has backups enabled. If that fails, nothing is overwritten.
    #[serde(default = "default_backup_first")]
    #[schemars(title = "Back up first")]
    #[schemars(extend("x-title-zh" = "覆盖前备份", "x-help-zh" = "若目标已启用备份，则在覆盖前先备份目标。备份失败时不会覆盖任何数据。"))]
    #[schemars(extend("x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub backup_first: bool,
    /// Restore even if the data does not seem to fit. If it does not, the restore fails after data has been overwritten.
    #[serde(default)]
    #[schemars(title = "Skip memory check")]
    #[schemars(extend("x-title-zh" = "跳过内存检查", "x-help-zh" = "即使内存看起来不足也执行恢复。若确实不足，恢复会在覆盖数据之后失败。"))]
    #[schemars(extend("x-level" = "expert", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub skip_memory_check: bool,
    /// Restore plain files although a range of hash slots has no keys, which usually means that the file of a shard is missing.
    #[serde(default)]
    #[schemars(title = "Allow missing slots")]
    #[schemars(extend("x-title-zh" = "允许缺少槽", "x-help-zh" = "即使一段哈希槽中没有任何键也恢复普通文件。这种情况通常表示缺少某个分片的文件。"))]
    #[schemars(extend("x-level" = "expert", "x-mutability" = "online", "x-since" = "0.8.0"))]
    pub allow_missing_slots: bool,
    /// Password of the target.
    #[schemars(title = "Authentication")]
    #[schemars(extend("x-title-zh" = "身份验证", "x-help-zh" = "目标的密码。"))]
    pub authentication: Authentication,
    /// Certificates of the target.
    #[schemars(title = "TLS")]
    #[schemars(extend("x-title-zh" = "TLS", "x-help-zh" = "目标的证书。"))]
    pub tls: Tls,
    /// Registry prepended to each image repository. Leave empty for Docker Hub.
    #[schemars(
        title = "Image registry",
        regex(pattern = IMAGE_REGISTRY_PATTERN),
        length(max = 255)
    )]
    #[schemars(extend("x-title-zh" = "镜像仓库地址", "x-help-zh" = "添加在每个镜像仓库名之前的 Registry 地址。留空则使用 Docker Hub。", "x-level" = "basic", "x-mutability" = "online"))]
    pub image_registry: String,
    /// Names of the Secrets used to pull images (`imagePullSecrets`).
    #[schemars(title = "Image pull Secrets", inner(regex(pattern = NAME_PATTERN), length(max = 253)), extend("uniqueItems" = true))]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "镜像拉取 Secret", "x-help-zh" = "拉取镜像所用 Secret 的名称（imagePullSecrets）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub image_pull_secrets: Vec<String>,
    /// Additional labels for all objects except pods.
    #[schemars(title = "Common labels", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "通用标签", "x-help-zh" = "所有对象（不含 Pod）的附加标签。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_labels: BTreeMap<String, String>,
    /// Annotations for all objects except pods.
    #[schemars(title = "Common annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "通用注解", "x-help-zh" = "所有对象（不含 Pod）的注解。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_annotations: BTreeMap<String, String>,
    /// Helm hook Job that runs the restore.
    #[schemars(title = "Hook Job", transform = crate::fields::restarts::nothing)]
    #[schemars(extend("x-title-zh" = "Hook Job", "x-help-zh" = "执行恢复的 Helm Hook Job。"))]
    pub hook: HookJobSettings,
    /// The values that every chart has.
    #[serde(flatten)]
    pub common: CommonValues,
    /// Network policies of the Jobs.
    #[schemars(title = "Network policy")]
    #[schemars(extend("x-title-zh" = "网络策略", "x-help-zh" = "Job 的网络策略。"))]
    #[serde(default)]
    pub network_policy: JobNetworkPolicy,
}

const fn default_backup_first() -> bool {
    true
}

impl Default for Values {
    fn default() -> Self {
        Self {
            target: String::new(),
            live_source: LiveSource::default(),
            source: Location::default(),
            release: String::new(),
            backup: Restore::default().backup,
            files: Vec::new(),
            identity_secret_name: String::new(),
            overwrite: OverwritePolicy::Never,
            backup_first: default_backup_first(),
            skip_memory_check: false,
            allow_missing_slots: false,
            authentication: Authentication::default(),
            tls: Tls::default(),
            image_registry: String::new(),
            image_pull_secrets: Vec::new(),
            common_labels: BTreeMap::new(),
            common_annotations: BTreeMap::new(),
            hook: crate::fields::defaults::hook(),
            common: CommonValues::default(),
            network_policy: JobNetworkPolicy::default(),
        }
    }
}
