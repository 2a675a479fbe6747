//! Persistence settings: RDB snapshots, the AOF and the data volume.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::Storage;

/// The files in which a server persists its data.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum PersistenceMode {
    /// No persistence; a restarted server starts empty.
    #[schemars(extend("x-help-zh" = "不持久化，服务器重启后为空"))]
    None,
    /// RDB snapshots, periodically and on shutdown. A crash loses writes since the last snapshot.
    #[schemars(extend("x-help-zh" = "定期以及停止时写快照；进程被杀则丢失上次快照之后的写入"))]
    Snapshots,
    /// Log every write to the append-only file (AOF).
    #[schemars(extend("x-help-zh" = "每次写入都记入 AOF 文件"))]
    AppendOnly,
    /// RDB and AOF; the AOF is loaded at startup.
    #[schemars(extend("x-help-zh" = "同时使用 RDB 和 AOF，启动时加载 AOF"))]
    Both,
}

impl PersistenceMode {
    /// Whether the mode writes RDB snapshots.
    #[must_use]
    pub(crate) const fn has_snapshots(self) -> bool {
        matches!(self, Self::Snapshots | Self::Both)
    }

    /// Whether the mode writes an append-only file (AOF).
    #[must_use]
    pub(crate) const fn has_append_only_file(self) -> bool {
        matches!(self, Self::AppendOnly | Self::Both)
    }
}

/// An RDB save point: both the time and the number of changes must be reached.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct SavePoint {
    /// Seconds since the last snapshot.
    #[schemars(range(min = 1, max = 604_800))]
    #[schemars(title = "Seconds", extend("x-title-zh" = "秒数", "x-help-zh" = "距上次快照的秒数。"))]
    pub seconds: u32,
    /// Minimum number of changes since the last snapshot.
    #[schemars(range(min = 1, max = 2_147_483_647))]
    #[schemars(title = "Changes", extend("x-title-zh" = "更改数", "x-help-zh" = "距上次快照的最少更改数。"))]
    pub changes: u32,
}

/// The fsync policy of the append-only file (`appendfsync`).
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum FsyncPolicy {
    /// Before each write is acknowledged (`always`).
    #[schemars(extend("x-help-zh" = "确认写入之前"))]
    Always,
    /// Once a second (`everysec`). A crash or power failure can lose the last one or two seconds of writes.
    #[schemars(extend("x-help-zh" = "每秒一次；进程被杀或节点断电可能丢失最后一两秒的写入"))]
    EverySecond,
    /// Left to the operating system (`no`), which can take 30 seconds.
    #[schemars(extend("x-help-zh" = "由节点操作系统决定，可能需要半分钟"))]
    Never,
}

impl FsyncPolicy {
    /// The corresponding value of the `appendfsync` directive.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Always => "always",
            Self::EverySecond => "everysec",
            Self::Never => "no",
        }
    }
}

/// Persistence of the data across restarts.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Persistence {
    /// How data is stored on disk (`save`, `appendonly`). Switching between RDB and AOF converts the data at restart; `None` stops
    /// preserving it.
    #[schemars(title = "Persistence mode")]
    #[schemars(extend("x-title-zh" = "持久化方式", "x-help-zh" = "数据的落盘方式（save、appendonly）。在 RDB 与 AOF 之间切换时，数据在重启时转换；None 则不再保留数据。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub mode: PersistenceMode,
    /// A snapshot is written when any of these conditions is met (`save`).
    #[schemars(title = "RDB save points", length(max = 16))]
    #[schemars(extend("x-visible-if" = ".mode in [Snapshots, Both]", "x-required" = true, "x-title-zh" = "RDB 保存条件", "x-help-zh" = "何时写快照（save）：满足任一条即写。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub save_points: Vec<SavePoint>,
    /// When the AOF is flushed to disk (`appendfsync`).
    #[schemars(title = "AOF fsync policy")]
    #[schemars(extend("x-visible-if" = ".mode in [AppendOnly, Both]", "x-title-zh" = "AOF 刷盘策略", "x-help-zh" = "AOF 文件的内容何时落盘（appendfsync）。", "x-level" = "basic", "x-mutability" = "online"))]
    pub flush: FsyncPolicy,
    /// AOF growth that triggers a rewrite (`auto-aof-rewrite-percentage`). 0 disables automatic rewrites.
    #[schemars(title = "AOF rewrite percentage", range(min = 0, max = 10_000))]
    #[schemars(extend("x-visible-if" = ".mode in [AppendOnly, Both]", "x-title-zh" = "AOF 重写百分比", "x-help-zh" = "AOF 文件增长多少后重写（auto-aof-rewrite-percentage）。0 表示从不重写。", "x-unit" = "%", "x-level" = "expert", "x-mutability" = "online"))]
    pub rewrite_percent: u32,
    /// Minimum AOF size for an automatic rewrite (`auto-aof-rewrite-min-size`).
    #[schemars(title = "AOF rewrite minimum size", range(min = 1, max = 1_048_576))]
    #[schemars(extend("x-visible-if" = ".mode in [AppendOnly, Both]", "x-title-zh" = "AOF 重写最小大小", "x-help-zh" = "小于该大小的 AOF 文件不重写（auto-aof-rewrite-min-size）。", "x-unit" = "MB", "x-level" = "expert", "x-mutability" = "online"))]
    pub rewrite_least_megabytes: u32,
    /// Data volume of each server.
    #[schemars(title = "Storage", extend("x-title-zh" = "存储", "x-help-zh" = "每台服务器的数据卷。"))]
    pub storage: Storage,
}
