//! The Redis additions to the `backup` section: the restore drill and the write pause.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::version::Version;
use crate::backup::Backup;
use crate::backup::rules::with_destination;
use crate::fields::Resources;
use crate::fields::self_healing::SCHEDULE_PATTERN;
use crate::rules::shared::{accepted, because, one_if, refused};
use crate::rules::{Rule, Subject, Violation};

/// A scheduled test restore.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Drill {
    /// Restore the newest backup into a temporary server and compare key counts. The Job needs the resources of one server.
    #[schemars(title = "Enable drill")]
    #[schemars(extend("x-title-zh" = "启用演练", "x-help-zh" = "将最新的备份恢复到临时服务器并比较键的数量。该 Job 需要一台服务器的资源。"))]
    #[schemars(extend("x-level" = "advanced", "x-mutability" = "online"))]
    pub enabled: bool,
    /// When the drill runs, in cron format.
    #[schemars(title = "Drill schedule", regex(pattern = SCHEDULE_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "演练计划", "x-help-zh" = "演练的执行时间，cron 格式。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online"))]
    pub schedule: String,
}

impl Default for Drill {
    fn default() -> Self {
        Self {
            enabled: false,
            schedule: "0 4 * * 0".to_owned(),
        }
    }
}

/// The `backup` section of the standalone and Sentinel charts.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct RedisBackup {
    /// The fields that every family has.
    #[serde(flatten)]
    pub common: Backup,
    /// Scheduled proof that the newest backup can be restored.
    #[schemars(title = "Restore drill")]
    #[schemars(extend("x-title-zh" = "恢复演练", "x-help-zh" = "定期验证最新的备份可以恢复。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true"))]
    pub drill: Drill,
}

/// The `backup` section of the Cluster chart.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct ClusterBackup {
    /// The fields that every family has.
    #[serde(flatten)]
    pub common: Backup,
    /// Scheduled proof that the newest backup can be restored.
    #[schemars(title = "Restore drill")]
    #[schemars(extend("x-title-zh" = "恢复演练", "x-help-zh" = "定期验证最新的备份可以恢复。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true"))]
    pub drill: Drill,
    /// Pause writes for at most this long, so that all shards are captured at the same instant (version 6.2 or later). 0 disables the
    /// pause.
    #[schemars(title = "Maximum write pause", range(min = 0, max = 30_000))]
    #[schemars(extend("x-title-zh" = "最长写暂停", "x-help-zh" = "最多暂停写入这么久，使所有分片的快照处于同一时刻（6.2 或更高版本）。0 表示不暂停。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "ms", "x-level" = "advanced", "x-mutability" = "online"))]
    pub write_pause_milliseconds: u32,
}

type Check<V> = fn(&Subject<V>) -> Vec<Violation>;

/// The drill must be able to decrypt. The check is made of [`Drill::missing_identity`].
pub(crate) const fn drill_can_decrypt<V>(check: Check<V>) -> Rule<V> {
    Rule {
        id: "drill-can-decrypt",
        allowed: "a Secret name when backups are encrypted and the drill is enabled",
        hint: "name the Secret with the age private key, or set backup.drill.enabled to false",
        check,
        template: r"{{- $encryption := (.Values.backup).encryption | default (dict) }}
{{- if and ((.Values.backup).drill).enabled $encryption.recipients (not $encryption.identitySecretName) }}
backup.encryption.identitySecretName|no value
{{- end }}",
        sections: &[""],
        examples: const {
            &[
                accepted(with_destination!(r#""drill":{"enabled":true}"#)),
                refused(
                    with_destination!(
                        r#""drill":{"enabled":true},"encryption":{"recipients":["age1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq"]}"#
                    ),
                    &["backup.encryption.identitySecretName"],
                ),
            ]
        },
    }
}

impl Drill {
    /// A violation if the drill would meet encrypted backups without a private key.
    pub(crate) fn missing_identity(&self, backup: &Backup) -> Vec<Violation> {
        let encryption = &backup.encryption;
        let is_missing = self.enabled
            && !encryption.recipients.is_empty()
            && encryption.identity_secret_name.is_empty();
        because(
            one_if(
                is_missing,
                "backup.encryption.identitySecretName",
                "no value",
            ),
            &["backup.drill.enabled"],
        )
    }
}

/// A write pause needs `CLIENT PAUSE WRITE`, and an upload buffer for every shard at once. The check is made of
/// [`ClusterBackup::impossible_pause`].
pub(crate) const fn write_pause_is_possible<V>(check: Check<V>) -> Rule<V> {
    Rule {
        id: "write-pause-is-possible",
        allowed: "0, unless the version is 6.2 or later and hook Jobs may use 48Mi plus 8Mi per shard",
        hint: "set it to 0, choose a later version, or raise hook.resources.limits.memory",
        check,
        template: r#"{{- $pause := int (.Values.backup).writePauseMilliseconds }}
{{- $memory := include "<< chart >>.mebibytes" .Values.hook.resources.limits.memory | int }}
{{- if and $pause (or (has .Values.version (list "Redis 5.0.6" "Redis 6.0")) (lt $memory (add 48 (mul 8 (int .Values.shards.count))))) }}
backup.writePauseMilliseconds|{{ $pause }}
{{- end }}"#,
        sections: &[""],
        examples: const {
            &[
                accepted(with_destination!(r#""writePauseMilliseconds":500"#)),
                refused(
                    with_destination!(
                        r#""writePauseMilliseconds":500"#,
                        r#","version":"Redis 6.0""#
                    ),
                    &["backup.writePauseMilliseconds"],
                ),
                refused(
                    with_destination!(
                        r#""writePauseMilliseconds":500"#,
                        r#","shards":{"count":11}"#
                    ),
                    &["backup.writePauseMilliseconds"],
                ),
            ]
        },
    }
}

impl ClusterBackup {
    /// A violation if the servers or the Job cannot do a write pause.
    pub(crate) fn impossible_pause(
        &self,
        version: Version,
        shards: u32,
        job: &Resources,
    ) -> Vec<Violation> {
        let is_old = matches!(version, Version::Redis5_0 | Version::Redis6_0);
        let is_short = job.limits.memory.mebibytes() < Some(48 + 8 * u64::from(shards));
        let pause = self.write_pause_milliseconds;
        because(
            one_if(
                pause > 0 && (is_old || is_short),
                "backup.writePauseMilliseconds",
                pause,
            ),
            &["version", "shards.count", "hook.resources.limits.memory"],
        )
    }
}
