//! The server's container and pod settings, and the share of its memory limit that becomes `maxmemory`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::pod::{PodAdditions, Probes};
use crate::fields::{
    EnvironmentVariable, NAME_OR_EMPTY_PATTERN, NamedVolumeOrMount, PassThroughObject, PullPolicy,
    Resources, annotations_schema, labels_schema,
};

/// Matches an image repository, or the empty string.
pub const REPOSITORY_OR_EMPTY_PATTERN: &str = r"^([a-z0-9]+([._:/-]+[a-z0-9]+)*)?$";
/// Matches an image tag with an optional digest, or the empty string.
pub const TAG_OR_EMPTY_PATTERN: &str =
    r"^([A-Za-z0-9_][A-Za-z0-9_.-]{0,127}(@sha256:[0-9a-f]{64})?)?$";

/// The default `maxmemory` without persistence, as a percentage of the memory limit.
pub const MEMORY_PERCENT: u32 = 75;
/// The default `maxmemory` percentage with persistence.
///
/// It is lower because a forked process writes RDB and AOF files, and copy-on-write duplicates the pages that change meanwhile.
pub const MEMORY_PERCENT_OF_WRITERS: u32 = 60;
/// The minimum memory in MB that a server needs in addition to `maxmemory`.
pub(crate) const MEMORY_BESIDE_DATA: u64 = 24;
/// The minimum `maxmemory` in MB.
pub(crate) const LEAST_DATA: u64 = 16;

/// The image of the server: the official one unless something is set.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ServerImage {
    /// Image repository; leave empty for the official `library/redis` or `valkey/valkey`. `imageRegistry` is prepended unless it
    /// starts with a registry host.
    #[schemars(
        title = "Repository",
        regex(pattern = REPOSITORY_OR_EMPTY_PATTERN),
        length(max = 255)
    )]
    #[schemars(extend("x-title-zh" = "镜像仓库", "x-help-zh" = "首段含点、端口或为 localhost 时视为 Registry 地址，否则在前面加上 imageRegistry。留空表示官方镜像：library/redis 或 valkey/valkey。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub repository: String,
    /// Image tag, optionally followed by a digest; leave empty to derive it from `version`. Its major and minor version must match
    /// `version`.
    #[schemars(title = "Tag", regex(pattern = TAG_OR_EMPTY_PATTERN))]
    #[schemars(extend("x-title-zh" = "标签", "x-help-zh" = "镜像标签，可附加摘要；留空则由 version 得出。其主版本号和次版本号须与 version 一致。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub tag: String,
    /// Run the newest patch release that this chart knows, on every node. When false, each node runs whichever patch it has cached
    /// for the series. It has no effect if the repository or the tag is set.
    #[schemars(title = "Exact patch tag")]
    #[schemars(extend("x-title-zh" = "使用确切的补丁标签", "x-help-zh" = "所有节点都运行本 Chart 已知的最新补丁版本。关闭时，各节点运行其缓存的该系列任意补丁版本。设置了镜像仓库或标签时不起作用。", "x-level" = "advanced", "x-mutability" = "restart", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub exact_tag: bool,
    /// When the kubelet pulls the image (`imagePullPolicy`).
    #[schemars(title = "Pull policy")]
    #[schemars(extend("x-title-zh" = "拉取策略", "x-help-zh" = "kubelet 何时拉取镜像（imagePullPolicy）。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub pull_policy: PullPolicy,
}

/// Scheduling settings and additions for the pod of a standalone server.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
pub struct ServerPod {
    /// Additional pod labels.
    #[schemars(title = "Pod labels", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "Pod 标签", "x-help-zh" = "Pod 的附加标签。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub labels: BTreeMap<String, String>,
    /// Additional pod annotations.
    #[schemars(title = "Pod annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "Pod 注解", "x-help-zh" = "Pod 的注解。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub annotations: BTreeMap<String, String>,
    /// Additional environment variables of the Redis container (`env`).
    #[schemars(title = "Environment variables")]
    #[schemars(extend("x-title-zh" = "环境变量", "x-help-zh" = "服务器容器的环境变量（env）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub env: Vec<EnvironmentVariable>,
    /// Additional pod volumes, in Kubernetes format (`volumes`).
    #[schemars(title = "Extra volumes")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "附加卷", "x-help-zh" = "附加的卷，写法同 Kubernetes（volumes）。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub volumes: Vec<NamedVolumeOrMount>,
    /// Mounts of the extra volumes, in Kubernetes format (`volumeMounts`).
    #[schemars(title = "Extra volume mounts")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "附加卷挂载", "x-help-zh" = "附加卷在服务器容器中的挂载，写法同 Kubernetes（volumeMounts）。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub volume_mounts: Vec<NamedVolumeOrMount>,
    /// Labels that a node must have to run the pods (`nodeSelector`).
    #[schemars(title = "Node selector", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "节点选择器", "x-help-zh" = "运行 Pod 的节点必须具有的标签（nodeSelector）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub node_selector: BTreeMap<String, String>,
    /// Pod tolerations, in Kubernetes format (`tolerations`).
    #[schemars(title = "Tolerations")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "容忍度", "x-help-zh" = "Pod 容忍的节点污点，写法同 Kubernetes（tolerations）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub tolerations: Vec<PassThroughObject>,
    /// Pod affinity in Kubernetes format, for example to select a zone.
    #[schemars(title = "Affinity")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "亲和性", "x-help-zh" = "写法同 Kubernetes，例如限定可用区。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub affinity: PassThroughObject,
    /// Pod `priorityClassName`. Leave empty for the cluster default.
    #[schemars(
        title = "Priority class",
        regex(pattern = NAME_OR_EMPTY_PATTERN),
        length(max = 253)
    )]
    #[schemars(extend("x-title-zh" = "优先级类", "x-help-zh" = "Pod 的 priorityClassName。留空则使用集群默认值。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub priority_class_name: String,
    /// Time allowed to save data and stop (`terminationGracePeriodSeconds`). 0 means 60 seconds plus one second per 32 MB of the
    /// memory limit.
    #[schemars(title = "Termination grace period", range(min = 0, max = 86400))]
    #[schemars(extend("x-title-zh" = "终止宽限期", "x-help-zh" = "服务器停止（包括写入数据）允许的时间（terminationGracePeriodSeconds）。0 表示一分钟，再按内存上限每 32 MB 加一秒。", "x-unit" = "s", "x-level" = "expert", "x-mutability" = "restart"))]
    pub termination_grace_period_seconds: u32,
    /// Time that hook Jobs and the startup probe allow for a start, without data loading. A pod that repairs or converts its files is
    /// not restarted, however long that takes.
    #[schemars(title = "Startup timeout", range(min = 60, max = 86400))]
    #[schemars(extend("x-title-zh" = "启动超时", "x-help-zh" = "Hook Job 和启动探针为一次启动预留的时间，不含加载数据。正在修复或转换文件的 Pod 无论耗时多久都不会被重启。", "x-unit" = "s", "x-level" = "expert", "x-mutability" = "restart"))]
    pub startup_seconds: u32,
    /// The security contexts, and the user's containers.
    #[serde(flatten)]
    pub additions: PodAdditions,
    /// Sources of environment variables for the main container, in Kubernetes format (`envFrom`).
    #[schemars(
        title = "Environment sources",
        schema_with = "crate::fields::kubernetes::env_from_schema"
    )]
    #[schemars(extend("x-title-zh" = "环境变量来源", "x-help-zh" = "主容器环境变量的来源，写法同 Kubernetes（envFrom）。", "x-widget" = "yaml", "x-privileged" = true, "x-since" = "0.2.0", "x-level" = "expert", "x-mutability" = "restart"))]
    #[serde(default)]
    pub env_from: Vec<serde_json::Value>,
    /// The timing of the probes.
    #[serde(flatten)]
    pub probes: Probes,
}

impl Default for ServerPod {
    fn default() -> Self {
        Self {
            labels: BTreeMap::new(),
            annotations: BTreeMap::new(),
            env: Vec::new(),
            volumes: Vec::new(),
            volume_mounts: Vec::new(),
            node_selector: BTreeMap::new(),
            tolerations: Vec::new(),
            affinity: PassThroughObject::new(),
            priority_class_name: String::new(),
            termination_grace_period_seconds: 0,
            startup_seconds: 300,
            additions: PodAdditions::default(),
            env_from: Vec::new(),
            probes: Probes::default(),
        }
    }
}

/// The server: its container and its pod.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Server {
    /// Container image of the server.
    #[schemars(title = "Image", extend("x-title-zh" = "镜像", "x-help-zh" = "服务器的镜像。"))]
    pub image: ServerImage,
    /// CPU and memory of the server.
    #[schemars(title = "Resources", extend("x-title-zh" = "资源", "x-help-zh" = "服务器的 CPU 和内存。"))]
    pub resources: Resources,
    /// Scheduling, metadata and other pod settings.
    #[schemars(title = "Pod settings", extend("x-title-zh" = "Pod 设置", "x-help-zh" = "调度、元数据及其他 Pod 设置。"))]
    pub pod: ServerPod,
    /// Give running pods more CPU or memory without a restart, where Kubernetes can. You need `patch` on `pods/resize` to enable it.
    #[schemars(title = "Resize in place")]
    #[schemars(extend("x-title-zh" = "原地扩容", "x-help-zh" = "在 Kubernetes 支持时，不重启即可为运行中的 Pod 增加 CPU 或内存。启用此项需要 pods/resize 的 patch 权限。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    #[serde(default)]
    pub resize_in_place: bool,
}

/// The eviction policy (`maxmemory-policy`), with the names that Redis uses.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EvictionPolicy {
    /// Reject writes and evict nothing.
    #[serde(rename = "noeviction")]
    #[schemars(extend("x-help-zh" = "拒绝写入，不淘汰任何键"))]
    Nothing,
    /// Evict the least recently used keys.
    #[schemars(extend("x-help-zh" = "淘汰最久未使用的键"))]
    AllkeysLru,
    /// Evict the least frequently used keys.
    #[schemars(extend("x-help-zh" = "淘汰使用频率最低的键"))]
    AllkeysLfu,
    /// Evict random keys.
    #[schemars(extend("x-help-zh" = "随机淘汰键"))]
    AllkeysRandom,
    /// Evict the least recently used keys that have a TTL.
    #[schemars(extend("x-help-zh" = "在设有 TTL 的键中淘汰最久未使用的"))]
    VolatileLru,
    /// Evict the least frequently used keys that have a TTL.
    #[schemars(extend("x-help-zh" = "在设有 TTL 的键中淘汰使用频率最低的"))]
    VolatileLfu,
    /// Evict random keys that have a TTL.
    #[schemars(extend("x-help-zh" = "在设有 TTL 的键中随机淘汰"))]
    VolatileRandom,
    /// Evict the keys with the shortest remaining TTL.
    #[schemars(extend("x-help-zh" = "淘汰剩余 TTL 最短的键"))]
    VolatileTtl,
}

/// The share of the memory limit that data may use, and the eviction policy.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Memory {
    /// `maxmemory` as a percentage of the container memory limit. 0 means 75 without persistence and 60 with it, leaving room for
    /// copy-on-write during saves. With a limit of up to 1Gi, 0 also lowers `maxmemory` to fit a small volume.
    #[schemars(title = "Max memory", range(min = 0, max = 90))]
    #[schemars(extend("x-title-zh" = "最大内存", "x-help-zh" = "内存上限中用于数据的百分比（maxmemory）。0 表示：不持久化时 75，否则 60，因为写盘期间被更改的数据在内存中存在两份。内存上限不超过 1Gi 时，0 还会按卷容量调低 maxmemory。", "x-unit" = "%", "x-level" = "advanced", "x-mutability" = "online"))]
    pub percent: u32,
    /// Which keys to evict when `maxmemory` is reached (`maxmemory-policy`).
    #[schemars(title = "Eviction policy")]
    #[schemars(extend("x-title-zh" = "淘汰策略", "x-help-zh" = "数据内存用满时的处理方式（maxmemory-policy）。", "x-level" = "basic", "x-mutability" = "online"))]
    pub policy: EvictionPolicy,
}
