//! RocketMQ's own fields of `backup`, and the rule that backups and restores need a release with brokers.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::backup::Backup;
use crate::backup::continuous::{ContinuousBackupSettings, DRILL_SCHEDULE};
use crate::fields::self_healing::SCHEDULE_PATTERN;
use crate::rules::prelude::*;

pub(super) const NEEDS_BROKERS: Rule = Rule {
    id: "backup-needs-brokers",
    allowed: "backup and restore only in a release with brokers",
    hint: "enable it in the brokers' release, which also covers the name servers' KV config",
    check: report("{section}.enabled", literal("true without brokers"))
        .when(&[is_set("{section}.enabled"), is_set("brokers.enabled").not()])
        .because(&["brokers.enabled"]),
    sections: &["backup", "restore"],
    examples: &[
        accepted(r#"{"restore":{"enabled":true,"source":{"type":"PVC","claimName":"a"}}}"#),
        refused(
            r#"{"brokers":{"enabled":false},"restore":{"enabled":true,"source":{"type":"PVC","claimName":"a"}}}"#,
            &["restore.enabled"],
        ),
    ],
};

/// The `backup` section of the RocketMQ chart.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct MessageBackup {
    /// The fields that every family has.
    #[serde(flatten)]
    pub common: Backup,
    /// Records messages and consumer offsets in the backup destination, so that you can restore those of any second.
    #[schemars(title = "Point-in-time recovery")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "时间点恢复", "x-help-zh" = "将消息和消费位点记录到备份存储中，以便恢复到任意一秒。"))]
    pub continuous: ContinuousMessageBackup,
    /// Scheduled proof that the recording can be restored.
    #[schemars(title = "Restore drill")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "恢复演练", "x-help-zh" = "定期验证记录可以恢复。"))]
    pub drill: RestoreDrill,
}

/// The fields of [`ContinuousBackupSettings`], which the hook reads, with the help texts of RocketMQ.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ContinuousMessageBackup {
    /// Run a recorder that stores the commit log of each broker group. No broker restarts.
    #[schemars(title = "Enable continuous backup")]
    #[schemars(extend("x-title-zh" = "启用持续备份", "x-help-zh" = "运行记录器以保存每个 Broker 组的 CommitLog。Broker 不会重启。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.5.0"))]
    pub enabled: bool,
    /// How far back you can restore. The destination also keeps the messages that the brokers retained at that time.
    #[schemars(title = "Recovery window", range(min = 1, max = 840))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "h", "x-title-zh" = "恢复窗口", "x-help-zh" = "最多可恢复到多久以前。备份存储还会保留 Broker 在该时刻仍保留的消息。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.5.0"))]
    pub keep_hours: u32,
    /// The longest time between metadata snapshots. Expired parts of the recording are deleted after each.
    #[schemars(title = "Base interval", range(min = 1, max = 168))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "h", "x-title-zh" = "基础快照间隔", "x-help-zh" = "两次元数据快照之间的最长时间。每次快照后会删除记录中已过期的部分。", "x-mutability" = "online", "x-since" = "0.5.0", "x-level" = "expert"))]
    pub base_interval_hours: u32,
    /// Local disk space for messages that wait for the destination. When it is full, the recorder pauses, and catches up later.
    #[schemars(title = "Buffer size", range(min = 16, max = 8192))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "MB", "x-title-zh" = "缓冲区大小", "x-help-zh" = "用于暂存待上传消息的本地磁盘空间。写满后记录器暂停，之后再追上。", "x-mutability" = "online", "x-since" = "0.5.0", "x-level" = "expert"))]
    pub buffer_megabytes: u32,
    /// How often new messages are uploaded, rounded up to a multiple of 3. A longer time needs fewer requests, but more is lost with the
    /// site.
    #[schemars(title = "Upload interval", range(min = 3, max = 30))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "s", "x-title-zh" = "上传间隔", "x-help-zh" = "上传新消息的间隔，向上取整为 3 的倍数。间隔越长，请求越少，但站点故障时丢失的数据越多。", "x-mutability" = "online", "x-since" = "0.6.0", "x-level" = "expert"))]
    pub interval_seconds: u32,
    /// Never overwrite an object, for a bucket with versioning or a lock. A change starts a new window. Version 0.5.0 cannot read such a
    /// recording.
    #[schemars(title = "Write objects once")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "对象只写一次", "x-help-zh" = "从不覆盖对象，适用于启用了版本控制或锁定的存储桶。修改后会开始新的恢复窗口。0.5.0 版本无法读取此类记录。", "x-mutability" = "online", "x-since" = "0.6.0", "x-level" = "expert"))]
    pub write_once: bool,
}

impl Default for ContinuousMessageBackup {
    fn default() -> Self {
        let ContinuousBackupSettings {
            enabled,
            keep_hours,
            base_interval_hours,
            buffer_megabytes,
            interval_seconds,
            write_once,
        } = ContinuousBackupSettings::default();
        Self {
            enabled,
            keep_hours,
            base_interval_hours,
            buffer_megabytes,
            interval_seconds,
            write_once,
        }
    }
}

/// The schedule of the restore drill.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct RestoreDrill {
    /// Restore the newest window of the continuous backup into a temporary broker, and compare its queues. The Job needs the resources of
    /// one broker, and node disk for all retained messages.
    #[schemars(title = "Enable drill")]
    #[schemars(extend("x-title-zh" = "启用演练", "x-help-zh" = "将持续备份的最新窗口恢复到临时 Broker 并比较各队列。该 Job 需要一个 Broker 的资源，以及可容纳全部保留消息的节点磁盘。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.5.0"))]
    pub enabled: bool,
    /// When the drill runs, in cron format.
    #[schemars(title = "Drill schedule", regex(pattern = SCHEDULE_PATTERN), length(max = 255))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "演练计划", "x-help-zh" = "演练的执行时间，cron 格式。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.5.0"))]
    pub schedule: String,
}

impl Default for RestoreDrill {
    fn default() -> Self {
        Self {
            enabled: false,
            schedule: DRILL_SCHEDULE.to_owned(),
        }
    }
}
