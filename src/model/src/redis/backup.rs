//! The Redis additions to the `backup` section: the restore drill and the write pause.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::features::VERSION;
use super::version::Version;
use crate::backup::Backup;
use crate::backup::continuous::ContinuousBackupSettings;
use crate::backup::rules::with_destination;
use crate::fields::self_healing::SCHEDULE_PATTERN;
use crate::rules::prelude::*;

/// A scheduled test restore.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct RestoreDrill {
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

impl Default for RestoreDrill {
    fn default() -> Self {
        Self {
            enabled: false,
            schedule: crate::backup::continuous::DRILL_SCHEDULE.to_owned(),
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
    pub drill: RestoreDrill,
    /// Records every write in the backup destination, so that you can restore the data of any moment.
    #[schemars(title = "Point-in-time recovery")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "时间点恢复", "x-help-zh" = "将每次写入记录到备份存储中，以便恢复任意时刻的数据。"))]
    pub continuous: ContinuousBackupSettings,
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
    pub drill: RestoreDrill,
    /// Pause writes for at most this long, so that all shards are captured at the same instant (version 6.2 or later). 0 disables the
    /// pause.
    #[schemars(title = "Maximum write pause", range(min = 0, max = 30_000))]
    #[schemars(extend("x-title-zh" = "最长写暂停", "x-help-zh" = "最多暂停写入这么久，使所有分片的快照处于同一时刻（6.2 或更高版本）。0 表示不暂停。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "ms", "x-level" = "advanced", "x-mutability" = "online"))]
    pub write_pause_milliseconds: u32,
    /// Records every write in the backup destination, so that you can restore the data of any moment.
    #[schemars(title = "Point-in-time recovery")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "时间点恢复", "x-help-zh" = "将每次写入记录到备份存储中，以便恢复任意时刻的数据。"))]
    pub continuous: ContinuousBackupSettings,
}

pub(crate) const DRILL_CAN_DECRYPT: Rule = Rule {
    id: "drill-can-decrypt",
    allowed: "a Secret name when backups are encrypted and the drill is enabled",
    hint: "name the Secret with the age private key, or set backup.drill.enabled to false",
    check: report("backup.encryption.identitySecretName", literal("no value"))
        .when(&[
            is_set("backup.drill.enabled"),
            is_set("backup.encryption.recipients"),
            is_set("backup.encryption.identitySecretName").not(),
        ])
        .because(&["backup.drill.enabled"]),
    sections: &[""],
    examples: &[
        accepted(with_destination!(
            r#""continuous":{"enabled":true},"drill":{"enabled":true}"#
        )),
        refused(
            with_destination!(
                r#""continuous":{"enabled":true},"drill":{"enabled":true},"encryption":{"recipients":["age1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq"]}"#
            ),
            &["backup.encryption.identitySecretName"],
        ),
    ],
};

const PAUSE: Int = int("backup.writePauseMilliseconds");
const JOB_MEMORY: Int = text("hook.resources.limits.memory").mebibytes();

/// Allows pausing writes during a backup only if the version has `CLIENT PAUSE WRITE`, and the Job has enough memory for one upload buffer
/// per shard.
pub(crate) const WRITE_PAUSE_IS_POSSIBLE: Rule = Rule {
    id: "write-pause-is-possible",
    allowed: "0, unless the version is 6.2 or later and hook Jobs may use 48Mi plus 8Mi per shard",
    hint: "set it to 0, choose a later version, or raise hook.resources.limits.memory",
    check: reject(PAUSE)
        .when(&[
            PAUSE.is_set(),
            any(&[
                VERSION.is_in(&[Version::Redis5_0.name(), Version::Redis6_0.name()]),
                JOB_MEMORY.below(&int("shards.count").times(&number(8)).plus(&number(48))),
            ]),
        ])
        .because(&["version", "shards.count", "hook.resources.limits.memory"]),
    sections: &[""],
    examples: &[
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
    ],
};
