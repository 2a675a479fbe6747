//! The fields of point-in-time recovery.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The default cron schedule of the restore drill, a Job that tests whether a backup can be restored.
pub(crate) const DRILL_SCHEDULE: &str = "0 4 * * 0";

/// Fields of `backup.continuous`.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ContinuousBackupSettings {
    /// Run a recorder that stores the replication stream (version 7.0 or later). No server restarts.
    #[schemars(title = "Enable continuous backup")]
    #[schemars(extend("x-title-zh" = "启用持续备份", "x-help-zh" = "运行记录器以保存复制流（7.0 或更高版本）。服务器不会重启。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub enabled: bool,
    /// How far back you can restore.
    #[schemars(title = "Recovery window", range(min = 1, max = 840))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "h", "x-title-zh" = "恢复窗口", "x-help-zh" = "最多可恢复到多久以前。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub keep_hours: u32,
    /// The longest time between full snapshots. A shorter one takes more storage, and makes a restore faster.
    #[schemars(title = "Base interval", range(min = 1, max = 168))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "h", "x-title-zh" = "基础快照间隔", "x-help-zh" = "两次完整快照之间的最长时间。间隔越短，占用存储越多，恢复越快。", "x-mutability" = "online", "x-since" = "0.3.0", "x-level" = "expert"))]
    pub base_interval_hours: u32,
    /// Local disk space for writes that wait for the destination. When it is full, the recording has a gap.
    #[schemars(title = "Buffer size", range(min = 16, max = 8192))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "MB", "x-title-zh" = "缓冲区大小", "x-help-zh" = "用于暂存待上传写入的本地磁盘空间。写满后记录将出现缺口。", "x-mutability" = "online", "x-since" = "0.3.0", "x-level" = "expert"))]
    pub buffer_megabytes: u32,
    /// How often new writes are uploaded, rounded up to a multiple of 3. A longer time needs fewer requests, but more is lost with the
    /// site. A Redis Cluster uses at most 15.
    #[schemars(title = "Upload interval", range(min = 3, max = 30))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "s", "x-title-zh" = "上传间隔", "x-help-zh" = "上传新写入的间隔，向上取整为 3 的倍数。间隔越长，请求越少，但站点故障时丢失的数据越多。Redis Cluster 最多使用 15。", "x-mutability" = "online", "x-since" = "0.6.0", "x-level" = "expert"))]
    #[serde(default = "default_interval")]
    pub interval_seconds: u32,
    /// Never overwrite an object, for a bucket with versioning or a lock. A change starts a new window. Version 0.5.0 cannot read such a
    /// recording, so upgrade a standby first.
    #[schemars(title = "Write objects once")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "对象只写一次", "x-help-zh" = "从不覆盖对象，适用于启用了版本控制或锁定的存储桶。修改后会开始新的恢复窗口。0.5.0 版本无法读取此类记录，请先升级备站点。", "x-mutability" = "online", "x-since" = "0.6.0", "x-level" = "expert"))]
    #[serde(default)]
    pub write_once: bool,
}

fn default_interval() -> u32 {
    3
}

impl Default for ContinuousBackupSettings {
    fn default() -> Self {
        Self {
            enabled: false,
            keep_hours: 72,
            base_interval_hours: 12,
            buffer_megabytes: 256,
            interval_seconds: default_interval(),
            write_once: false,
        }
    }
}
