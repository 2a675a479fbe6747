//! The `redis.conf` settings other than those for memory, persistence and connectivity.

use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

use super::version::Version;
use super::{patterns, settings};
use crate::fields::configuration::ConfigurationValue;

/// Matches the `notify-keyspace-events` flags that every supported version accepts.
pub const EVENTS_PATTERN: &str = r"^[KEg$lshzxetA]*$";

/// The schema of keys in the server's configuration file.
fn configuration_schema(_: &mut SchemaGenerator) -> Schema {
    ConfigurationValue::by_keys("^[a-z][a-z0-9-]*$")
}

/// Whether to load the modules of the official Redis 8 images.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum BundledModules {
    /// On Redis 8.2 and later, load those that the image has.
    #[default]
    #[schemars(extend("x-help-zh" = "在 Redis 8.2 及更高版本上加载镜像自带的模块"))]
    Auto,
    /// Load them, also on Redis 8.0; an image without them is refused.
    #[schemars(extend("x-help-zh" = "加载（包括 Redis 8.0）；镜像中没有模块时拒绝"))]
    Enabled,
    /// Do not load them.
    #[schemars(extend("x-help-zh" = "不加载"))]
    Disabled,
}

impl BundledModules {
    /// Whether a server of this version loads them. Existing releases run 8.0 without modules, so `Auto` leaves that version alone.
    #[must_use]
    pub fn are_loaded_by(self, version: Version) -> bool {
        match self {
            Self::Auto => version.has_bundled_modules() && version != Version::Redis8_0,
            Self::Enabled => true,
            Self::Disabled => false,
        }
    }
}

/// The commonly changed settings of `redis.conf`.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Tuning {
    /// Close client connections that are idle for this long (`timeout`). 0 disables the timeout.
    #[schemars(title = "Idle timeout", range(min = 0, max = 604_800))]
    #[schemars(extend("x-title-zh" = "空闲超时", "x-help-zh" = "客户端空闲多久后关闭连接（timeout）。0 表示从不关闭。", "x-unit" = "s", "x-level" = "advanced", "x-mutability" = "online"))]
    pub timeout_seconds: u32,
    /// Interval of the keepalive probes that detect dead peers (`tcp-keepalive`). 0 disables them.
    #[schemars(title = "TCP keepalive", range(min = 0, max = 86400))]
    #[schemars(extend("x-title-zh" = "TCP 保活", "x-help-zh" = "多久探测一次无数据的连接，以关闭对端已消失的连接（tcp-keepalive）。0 表示不探测。", "x-unit" = "s", "x-level" = "expert", "x-mutability" = "online"))]
    pub tcp_keepalive_seconds: u32,
    /// Maximum number of client connections (`maxclients`). The node's open file limit can lower it.
    #[schemars(title = "Max clients", range(min = 10, max = 1_000_000))]
    #[schemars(extend("x-title-zh" = "最大连接数", "x-help-zh" = "客户端连接的最大数量（maxclients），节点的打开文件数上限可能更小。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub max_clients: u32,
    /// Number of logical databases (`databases`). Before lowering it, move or delete all keys in the databases to be removed.
    #[schemars(title = "Databases", range(min = 1, max = 16_384))]
    #[schemars(extend("x-title-zh" = "数据库数量", "x-help-zh" = "逻辑数据库的数量（databases）。调低之前，请迁移或删除将被移除的数据库中的所有键。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub databases: u32,
    /// Number of client I/O threads (`io-threads`; version 6.0 or later). Threads beyond the CPU limit bring no benefit.
    #[schemars(title = "I/O threads", range(min = 1, max = 64))]
    #[schemars(extend("x-title-zh" = "IO 线程数", "x-help-zh" = "读写客户端数据的线程数（io-threads）。自 6.0 起。多于 CPU 上限没有用处。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub threads: u32,
    /// Log commands slower than this (`slowlog-log-slower-than`). 0 logs every command and -1 disables the log.
    #[schemars(title = "Slow log threshold", range(min = -1, max = 60_000_000))]
    #[schemars(extend("x-title-zh" = "慢日志阈值", "x-help-zh" = "执行时间超过该值的命令会被记录（slowlog-log-slower-than）。0 表示全部，-1 表示不记录。", "x-unit" = "µs", "x-level" = "advanced", "x-mutability" = "online"))]
    pub slow_microseconds: i32,
    /// Maximum number of slow log entries (`slowlog-max-len`).
    #[schemars(title = "Slow log length", range(min = 0, max = 100_000))]
    #[schemars(extend("x-title-zh" = "慢日志条数", "x-help-zh" = "保留的慢命令条数（slowlog-max-len）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub slow_remembered: u32,
    /// Record events slower than this for the `LATENCY` command (`latency-monitor-threshold`). 0 disables the monitor.
    #[schemars(title = "Latency monitor threshold", range(min = 0, max = 60_000))]
    #[schemars(extend("x-title-zh" = "延迟监控阈值", "x-help-zh" = "服务器内部耗时超过该值的事件会被记录，供 LATENCY 查看（latency-monitor-threshold）。0 表示不记录。", "x-unit" = "ms", "x-level" = "expert", "x-mutability" = "online"))]
    pub latency_milliseconds: u32,
    /// Event classes to publish (`notify-keyspace-events`), such as `Ex` for expired keys. Leave empty to disable.
    #[schemars(title = "Keyspace notifications", regex(pattern = EVENTS_PATTERN), length(max = 16))]
    #[schemars(extend("x-title-zh" = "键空间通知", "x-help-zh" = "客户端可订阅的键事件（notify-keyspace-events），如 Ex 表示键过期。留空表示没有。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub keyspace_events: String,
    /// Free the memory of deleted keys in the background, so that large keys do not block clients (`lazyfree-*`).
    #[schemars(title = "Lazy freeing")]
    #[schemars(extend("x-title-zh" = "惰性释放", "x-help-zh" = "键移除后是否在后台释放内存（lazyfree-*），大键不会让客户端等待。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub lazy_freeing: bool,
    /// Defragment memory while serving (`activedefrag`). Requires an image built with jemalloc, such as the official ones.
    #[schemars(title = "Active defragmentation")]
    #[schemars(extend("x-title-zh" = "在线碎片整理", "x-help-zh" = "服务器是否在运行中整理内存碎片（activedefrag）。需要带有 jemalloc 的镜像，官方镜像即是。", "x-level" = "expert", "x-mutability" = "online"))]
    pub active_defragmentation: bool,
    /// Maximum number of fields in a compactly encoded hash (`hash-max-ziplist-entries`).
    #[schemars(title = "Hash max ziplist entries", range(min = 0, max = 1_000_000))]
    #[schemars(extend("x-title-zh" = "紧凑哈希的字段数", "x-help-zh" = "以紧凑形式保存的哈希的最大字段数（hash-max-ziplist-entries）。", "x-level" = "expert", "x-mutability" = "online"))]
    pub compact_hash_fields: u32,
    /// Maximum field or value length in a compactly encoded hash (`hash-max-ziplist-value`).
    #[schemars(title = "Hash max ziplist value", range(min = 0, max = 1_000_000))]
    #[schemars(extend("x-title-zh" = "紧凑哈希的值长度", "x-help-zh" = "紧凑编码哈希的字段或值的最大长度（hash-max-ziplist-value）。", "x-unit" = "B", "x-level" = "expert", "x-mutability" = "online"))]
    pub compact_hash_bytes: u32,
    /// Maximum number of members in a compactly encoded sorted set (`zset-max-ziplist-entries`).
    #[schemars(
        title = "Sorted set max ziplist entries",
        range(min = 0, max = 1_000_000)
    )]
    #[schemars(extend("x-title-zh" = "紧凑有序集合的成员数", "x-help-zh" = "以紧凑形式保存的有序集合的最大成员数（zset-max-ziplist-entries）。", "x-level" = "expert", "x-mutability" = "online"))]
    pub compact_sorted_set_members: u32,
    /// Maximum member length in a compactly encoded sorted set (`zset-max-ziplist-value`).
    #[schemars(
        title = "Sorted set max ziplist value",
        range(min = 0, max = 1_000_000)
    )]
    #[schemars(extend("x-title-zh" = "紧凑有序集合的成员长度", "x-help-zh" = "紧凑编码有序集合的成员的最大长度（zset-max-ziplist-value）。", "x-unit" = "B", "x-level" = "expert", "x-mutability" = "online"))]
    pub compact_sorted_set_bytes: u32,
    /// Load the JSON, Search, time series and Bloom filter modules of the official Redis 8 image. A server cannot load data that was
    /// written with a module it lacks.
    #[serde(default)]
    #[schemars(title = "Bundled modules")]
    #[schemars(extend("x-title-zh" = "内置模块", "x-help-zh" = "加载 Redis 8 官方镜像中的 JSON、Search、时间序列和布隆过滤器模块。缺少某个模块的服务器无法加载该模块写入的数据。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub bundled_modules: BundledModules,
    /// Other modules to load: an absolute path in the container, optionally followed by arguments (`loadmodule`).
    #[serde(default)]
    #[schemars(title = "Extra modules", inner(regex(pattern = patterns::MODULE), length(max = 512)), extend("uniqueItems" = true))]
    #[schemars(extend("x-title-zh" = "附加模块", "x-help-zh" = "要加载的其他模块：容器内的绝对路径，其后可带参数（loadmodule）。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub modules: Vec<String>,
    /// Commands that no client can run, such as `FLUSHALL`, `FLUSHDB` and `KEYS` (`rename-command`).
    #[serde(default)]
    #[schemars(title = "Disabled commands", inner(regex(pattern = patterns::COMMAND), length(max = 32)), extend("uniqueItems" = true))]
    #[schemars(extend("x-title-zh" = "禁用的命令", "x-help-zh" = "任何客户端都不能执行的命令，如 FLUSHALL、FLUSHDB 和 KEYS（rename-command）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub disabled_commands: Vec<String>,
    /// Additional `redis.conf` directives, such as `maxmemory-samples: 10`; booleans become `yes` and `no`, and directives managed
    /// by the chart are rejected. Common runtime settings, such as `lfu-decay-time`, apply without a restart.
    #[schemars(title = "Extra configuration", schema_with = "configuration_schema")]
    #[schemars(extend("x-title-zh" = "附加配置", "x-help-zh" = "redis.conf 的附加配置项，true 和 false 写作 yes 和 no；由 chart 设置的项会被拒绝。运行中的服务器可接受的项（如 lfu-decay-time）不引起重启。", "x-level" = "advanced", "x-mutability" = "restart", "x-online-keys" = settings::ONLINE.map(|(key, _)| key)))]
    pub configuration: BTreeMap<String, ConfigurationValue>,
}

impl Default for Tuning {
    /// The Redis defaults, except that lazy freeing is enabled, as in Valkey.
    fn default() -> Self {
        Self {
            timeout_seconds: 0,
            tcp_keepalive_seconds: 300,
            max_clients: 10_000,
            databases: 16,
            threads: 1,
            slow_microseconds: 10_000,
            slow_remembered: 128,
            latency_milliseconds: 0,
            keyspace_events: String::new(),
            lazy_freeing: true,
            active_defragmentation: false,
            compact_hash_fields: 512,
            compact_hash_bytes: 64,
            compact_sorted_set_members: 128,
            compact_sorted_set_bytes: 64,
            bundled_modules: BundledModules::Auto,
            modules: Vec::new(),
            disabled_commands: Vec::new(),
            configuration: BTreeMap::new(),
        }
    }
}
