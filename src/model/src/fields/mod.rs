//! Groups of fields that several charts and sections share: images, resources, storage, pods.

pub mod certificates;
pub mod claims;
pub mod configuration;
pub(crate) mod defaults;
pub mod deployment;
pub mod hook;
pub mod kubernetes;
mod metadata;
pub mod monitoring;
pub mod network;
pub mod pod;
pub mod quantity;
pub(crate) mod restarts;
pub mod root;
pub mod self_healing;
pub mod servers;
pub mod volume_size;

use std::collections::BTreeMap;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{self, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};

use self::claims::PvcFields;
pub use self::metadata::{KEY_PATTERN, PassThroughObject};
pub(crate) use self::metadata::{annotations_schema, labels_schema};
use self::pod::{PodAdditions, Probes};

/// Matches an image registry with an optional port and path, or the empty string.
pub const IMAGE_REGISTRY_PATTERN: &str =
    r"^([A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:[0-9]{1,5})?(/[a-z0-9._-]+)*)?$";

/// Matches the name of a Kubernetes object.
pub const NAME_PATTERN: &str = r"^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$";

/// Matches a reference to another release, `RELEASE` or `RELEASE/FULLNAME`, or the empty string.
pub const RELEASE_PATTERN: &str =
    r"^([a-z0-9]([a-z0-9-]*[a-z0-9])?(/[a-z]([a-z0-9-]*[a-z0-9])?)?)?$";

/// Matches the name of a Kubernetes object, or the empty string.
pub const NAME_OR_EMPTY_PATTERN: &str = r"^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$";

/// Matches a StorageClass name, `-` for no class, or the empty string for the default class.
pub const STORAGE_CLASS_PATTERN: &str = r"^(-|[a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$";

/// Changes each field's `x-mutability` from `restart` to `rollout`, for a chart whose pods are
/// replaced by a Deployment instead of by a hook Job.
pub(crate) fn rolled_out(schema: &mut Schema) {
    if let Some(schema) = schema.as_object_mut() {
        schema.values_mut().for_each(roll_out);
    }
}

fn roll_out(schema: &mut Value) {
    if schema["x-mutability"] == "restart" {
        schema["x-mutability"] = json!("rollout");
    }
    if let Value::Object(members) = schema {
        members.values_mut().for_each(roll_out);
    }
}

/// Overrides the English and Chinese help of the shared field at `path`, for a chart in which the generic text does not fit.
pub(crate) fn reword(schema: &mut Schema, path: &str, english: &str, chinese: &str) {
    let pointer = format!("/properties/{}", path.replace('.', "/properties/"));
    if let Some(field) = schema.pointer_mut(&pointer) {
        field["description"] = json!(english);
        field["x-help-zh"] = json!(chinese);
    }
}

/// A container's `imagePullPolicy`.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum PullPolicy {
    /// Pull on every container start.
    #[schemars(extend("x-help-zh" = "每次启动容器时拉取"))]
    Always,
    /// Pull if the image is not on the node.
    #[schemars(extend("x-help-zh" = "节点上没有镜像时拉取"))]
    IfNotPresent,
    /// Never pull; the image must be on the node.
    #[schemars(extend("x-help-zh" = "从不拉取，节点上必须已有镜像"))]
    Never,
}

/// A container image.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Image {
    /// Image repository. `imageRegistry` is prepended unless it starts with a registry host (a name with a dot or a port, or
    /// `localhost`).
    #[schemars(
        title = "Repository",
        regex(pattern = r"^[a-z0-9]+([._:/-]+[a-z0-9]+)*$"),
        length(max = 255)
    )]
    #[schemars(extend("x-title-zh" = "镜像仓库", "x-help-zh" = "首段含点、端口或为 localhost 时视为 Registry 地址，否则在前面加上 imageRegistry。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub repository: String,
    /// Image tag, optionally followed by a digest (`TAG@sha256:…`).
    #[schemars(
        title = "Tag",
        regex(pattern = r"^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}(@sha256:[0-9a-f]{64})?$")
    )]
    #[schemars(extend("x-title-zh" = "标签", "x-help-zh" = "镜像标签，可在其后附加摘要。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub tag: String,
    /// When the kubelet pulls the image (`imagePullPolicy`).
    #[schemars(title = "Pull policy")]
    #[schemars(extend("x-title-zh" = "拉取策略", "x-help-zh" = "kubelet 何时拉取镜像（imagePullPolicy）。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub pull_policy: PullPolicy,
}

/// An amount of CPU: cores (`2`) or thousandths of a core (`500m`).
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Cpu(pub String);

impl Cpu {
    /// The amount in millicores, or `None` if it is empty or invalid.
    #[must_use]
    pub fn thousandths(&self) -> Option<u64> {
        quantity::thousandths(&self.0)?.try_into().ok()
    }
}

impl Serialize for Cpu {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Cpu {
    /// Accepts strings and numbers, as Kubernetes does, because `cpu: 2` is often written without quotes.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct TextOrNumber;

        impl Visitor<'_> for TextOrNumber {
            type Value = Cpu;

            fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str("an amount of CPU such as `500m` or 2")
            }

            fn visit_u64<E: de::Error>(self, value: u64) -> Result<Cpu, E> {
                Ok(Cpu(value.to_string()))
            }

            fn visit_f64<E: de::Error>(self, value: f64) -> Result<Cpu, E> {
                Ok(Cpu(value.to_string()))
            }

            fn visit_str<E: de::Error>(self, value: &str) -> Result<Cpu, E> {
                Ok(Cpu(value.to_owned()))
            }
        }

        deserializer.deserialize_any(TextOrNumber)
    }
}

impl JsonSchema for Cpu {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Cpu".into()
    }

    fn inline_schema() -> bool {
        true
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": ["string", "number"],
            "pattern": quantity::CPU_PATTERN,
            "minimum": 0
        })
    }
}

/// An amount of memory or disk, as a Kubernetes quantity.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ByteQuantity(pub String);

impl ByteQuantity {
    /// The amount in mebibytes, rounded down. None if it is not a quantity.
    #[must_use]
    pub fn mebibytes(&self) -> Option<u64> {
        (quantity::thousandths(&self.0)? / (1000 << 20))
            .try_into()
            .ok()
    }
}

impl JsonSchema for ByteQuantity {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Bytes".into()
    }

    fn inline_schema() -> bool {
        true
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "string", "pattern": quantity::BYTES_PATTERN })
    }
}

/// The resource requests of a container.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Requests {
    /// CPU reserved for the container, in cores (`0.5`) or millicores (`500m`). Leave empty for no request.
    #[schemars(title = "CPU request")]
    #[schemars(extend("x-title-zh" = "CPU 请求", "x-help-zh" = "为容器预留的 CPU，单位为核（2）或毫核（500m）。留空表示不预留。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub cpu: Cpu,
    /// Memory reserved for the container.
    #[schemars(title = "Memory request", extend("pattern" = quantity::BYTES_OR_ZERO_PATTERN))]
    #[schemars(extend("x-title-zh" = "内存请求", "x-help-zh" = "为容器预留的内存。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub memory: ByteQuantity,
    /// Other resources, such as `ephemeral-storage`. They can also be written next to `cpu` and `memory`.
    #[schemars(title = "Other resources", schema_with = "pod::resources_schema")]
    #[schemars(extend("x-title-zh" = "其他资源", "x-help-zh" = "其他资源，如 ephemeral-storage。也可以直接与 cpu 和 memory 并列书写。", "x-level" = "expert", "x-mutability" = "restart"))]
    #[serde(default)]
    pub other: PassThroughObject,
}

/// The resource limits of a container.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Limits {
    /// Maximum CPU of the container, in cores (`0.5`) or millicores (`500m`). Leave empty for no limit.
    #[schemars(title = "CPU limit")]
    #[schemars(extend("x-title-zh" = "CPU 上限", "x-help-zh" = "容器最多使用的 CPU。留空表示不限制。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub cpu: Cpu,
    /// Maximum memory of the container.
    #[schemars(title = "Memory limit")]
    #[schemars(extend("x-title-zh" = "内存上限", "x-help-zh" = "容器最多使用的内存。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub memory: ByteQuantity,
    /// Other resources, such as `ephemeral-storage`. They can also be written next to `cpu` and `memory`.
    #[schemars(title = "Other resources", schema_with = "pod::resources_schema")]
    #[schemars(extend("x-title-zh" = "其他资源", "x-help-zh" = "其他资源，如 ephemeral-storage。也可以直接与 cpu 和 memory 并列书写。", "x-level" = "expert", "x-mutability" = "restart"))]
    #[serde(default)]
    pub other: PassThroughObject,
}

/// CPU and memory of a container.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Resources {
    /// Resources reserved for the container.
    #[schemars(title = "Requests", extend("x-title-zh" = "请求", "x-help-zh" = "为容器预留的资源。"))]
    pub requests: Requests,
    /// Maximum resources of the container.
    #[schemars(title = "Limits", extend("x-title-zh" = "上限", "x-help-zh" = "容器最多使用的资源。"))]
    pub limits: Limits,
}

/// The kind of volume that stores a pod's data.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum StorageMode {
    /// Temporary directory; data is lost when the pod is recreated. For testing only.
    #[schemars(extend("x-help-zh" = "临时目录，Pod 重建时数据丢失，仅供测试"))]
    EmptyDir,
    /// Directory on the node. Forbidden by the `baseline` and `restricted` Pod Security Standards.
    #[schemars(extend("x-help-zh" = "节点目录，baseline 与 restricted 安全标准禁止"))]
    HostPath,
    /// PVC provisioned by a storage class.
    #[schemars(extend("x-help-zh" = "由存储类供应的 PVC"))]
    StorageClass,
}

/// The access mode of a PVC.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum AccessMode {
    /// Mounted by one node.
    #[schemars(extend("x-help-zh" = "单个节点"))]
    ReadWriteOnce,
    /// Mounted by one pod.
    #[schemars(extend("x-help-zh" = "单个 Pod"))]
    ReadWriteOncePod,
    /// Mounted by many nodes, as with NFS.
    #[schemars(extend("x-help-zh" = "多个节点，如 NFS"))]
    ReadWriteMany,
}

/// Whether a PVC is kept or deleted when it is no longer used.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum PvcRetention {
    /// Keep the PVC and its data.
    #[schemars(extend("x-help-zh" = "保留 PVC 及其数据"))]
    Retain,
    /// Delete it, including its data.
    #[schemars(extend("x-help-zh" = "连同数据一起删除"))]
    Delete,
}

/// The data volume of each pod, and its retention.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Storage {
    /// Type of the data volume: a PVC from a storage class (including NFS), a `hostPath` or an `emptyDir`.
    #[schemars(title = "Storage type")]
    #[schemars(extend("x-title-zh" = "存储类型", "x-help-zh" = "数据卷的类型：存储类（包括 NFS）的 PVC、hostPath 或 emptyDir。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub mode: StorageMode,
    /// Size of each PVC; it can be expanded if the storage class allows it, and reduced with `replaceVolumes`. With `EmptyDir`, the
    /// `sizeLimit` above which the pod is evicted.
    #[schemars(title = "Volume size")]
    #[schemars(extend("x-visible-if" = ".mode != HostPath", "x-title-zh" = "卷容量", "x-help-zh" = "每个卷的大小，存储类允许时可扩容，缩小需启用 replaceVolumes；EmptyDir 时为超出后 Pod 被驱逐的上限；HostPath 不使用。", "x-level" = "basic", "x-mutability" = "grow_volumes", "x-mutability-while" = { "condition": ".mode == EmptyDir", "mutability": "restart" }))]
    pub size: ByteQuantity,
    /// `storageClassName` of the PVCs. Leave empty for the cluster default, or set `-` for volumes without a class.
    #[schemars(
        title = "Storage class",
        regex(pattern = STORAGE_CLASS_PATTERN),
        length(max = 253)
    )]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-widget" = "storage-class", "x-title-zh" = "存储类", "x-help-zh" = "PVC 的 storageClassName。留空则使用集群的默认存储类，填 - 则使用没有存储类的卷。", "x-level" = "basic", "x-mutability" = "replace_volumes"))]
    pub class_name: String,
    /// Access mode of the PVCs (`accessModes`).
    #[schemars(title = "Access mode")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "访问模式", "x-help-zh" = "PVC 的访问模式（accessModes）。", "x-level" = "expert", "x-mutability" = "create-only"))]
    pub access_mode: AccessMode,
    /// Base directory on the node (`hostPath`). Each pod uses the subdirectory `NAMESPACE/POD`.
    #[schemars(
        title = "Host path",
        regex(pattern = r"^(/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$"),
        length(max = 1024)
    )]
    #[schemars(extend("x-visible-if" = ".mode == HostPath", "x-required" = true, "x-title-zh" = "主机路径", "x-help-zh" = "HostPath 使用的节点目录，每个 Pod 使用其中的 NAMESPACE/POD 目录（hostPath）。", "x-level" = "expert", "x-mutability" = "create-only"))]
    pub host_path: String,
    /// Names of nodes that are permanently gone. Pods whose `HostPath` data was on them start empty on another node.
    #[serde(default)]
    #[schemars(title = "Lost nodes", inner(regex(pattern = NAME_PATTERN), length(max = 253)), extend("uniqueItems" = true))]
    #[schemars(extend("x-visible-if" = ".mode == HostPath", "x-title-zh" = "已丢失的节点", "x-help-zh" = "已永久丢失的节点名称。HostPath 数据位于这些节点上的 Pod 将在其他节点上以空数据启动。", "x-level" = "expert", "x-mutability" = "online"))]
    pub lost_nodes: Vec<String>,
    /// Whether to keep the PVC of a pod that scale-in removes (`whenScaled`).
    #[schemars(title = "PVC retention on scale-in")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "缩容时的 PVC 保留策略", "x-help-zh" = "是否保留缩容所移除 Pod 的 PVC（whenScaled）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub on_scale_in: PvcRetention,
    /// Whether to keep the PVCs when the release is uninstalled (`whenDeleted`).
    #[schemars(title = "PVC retention on uninstall")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "卸载时的 PVC 保留策略", "x-help-zh" = "卸载 Release 时是否保留 PVC（whenDeleted）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub on_uninstall: PvcRetention,
    /// The metadata of the PVCs, and their replacement.
    #[serde(flatten)]
    pub claims: PvcFields,
}

/// The strictness of the anti-affinity that places pods on different nodes.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum AntiAffinity {
    /// Prefer different nodes.
    #[schemars(extend("x-help-zh" = "尽可能分布到不同节点"))]
    Soft,
    /// Require different nodes; a pod stays Pending otherwise.
    #[schemars(extend("x-help-zh" = "必须分布到不同节点，否则 Pod 保持 Pending"))]
    Hard,
    /// No anti-affinity.
    #[schemars(extend("x-help-zh" = "不设置反亲和性"))]
    None,
}

/// The `whenUnsatisfiable` policy of a topology spread constraint.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum WhenUnsatisfiable {
    /// Leave the pod Pending.
    #[schemars(extend("x-help-zh" = "Pod 保持 Pending"))]
    DoNotSchedule,
    /// Schedule the pod anyway.
    #[schemars(extend("x-help-zh" = "仍然调度"))]
    ScheduleAnyway,
}

/// A topology spread constraint.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct TopologySpreadConstraint {
    /// Node label that defines the topology domains, such as `topology.kubernetes.io/zone`.
    #[schemars(length(min = 1, max = 317))]
    #[schemars(title = "Topology key", extend("x-title-zh" = "拓扑域标签", "x-help-zh" = "以其值划分拓扑域的节点标签，如 topology.kubernetes.io/zone。"))]
    pub topology_key: String,
    /// Maximum difference in pod count between two topology domains (`maxSkew`).
    #[schemars(range(min = 1, max = 32))]
    #[schemars(title = "Max skew", extend("x-title-zh" = "最大偏差", "x-help-zh" = "两个拓扑域之间 Pod 数量的最大差值（maxSkew）。"))]
    pub max_skew: u32,
    /// Scheduler behavior when the constraint cannot be met (`whenUnsatisfiable`).
    #[schemars(title = "When unsatisfiable", extend("x-title-zh" = "无法满足时", "x-help-zh" = "无法按要求分布时调度器如何处理（whenUnsatisfiable）。"))]
    pub when_unsatisfiable: WhenUnsatisfiable,
}

/// An environment variable of a container.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct EnvironmentVariable {
    /// Name.
    #[schemars(regex(pattern = r"^[A-Za-z_][A-Za-z0-9_]*$"), length(max = 255))]
    #[schemars(title = "Name", extend("x-title-zh" = "名称", "x-help-zh" = "变量名。"))]
    pub name: String,
    /// Literal value of the variable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    #[schemars(title = "Value", extend("x-title-zh" = "值", "x-help-zh" = "变量的值。"))]
    pub value: Option<String>,
    /// Source of the value, in Kubernetes format (`valueFrom`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "PassThroughObject")]
    #[schemars(title = "Value from", extend("x-title-zh" = "值的来源", "x-help-zh" = "写法同 Kubernetes 容器（valueFrom）。"))]
    pub value_from: Option<PassThroughObject>,
}

/// A volume or volume mount, in Kubernetes format.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub struct NamedVolumeOrMount {
    /// Name.
    #[schemars(regex(pattern = r"^[a-z0-9]([a-z0-9-]*[a-z0-9])?$"), length(max = 63))]
    #[schemars(title = "Name", extend("x-title-zh" = "名称", "x-help-zh" = "名称。"))]
    pub name: String,
    /// Everything else.
    #[serde(flatten)]
    pub rest: PassThroughObject,
}

/// Scheduling settings and additions for a component's pods.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
pub struct PodSettings {
    /// Additional pod labels.
    #[schemars(title = "Pod labels", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "Pod 标签", "x-help-zh" = "Pod 的附加标签。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub labels: BTreeMap<String, String>,
    /// Additional pod annotations.
    #[schemars(title = "Pod annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "Pod 注解", "x-help-zh" = "Pod 的注解。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub annotations: BTreeMap<String, String>,
    /// Additional environment variables of the container (`env`).
    #[schemars(title = "Environment variables")]
    #[schemars(extend("x-title-zh" = "环境变量", "x-help-zh" = "容器的环境变量（env）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub env: Vec<EnvironmentVariable>,
    /// Additional pod volumes, in Kubernetes format (`volumes`).
    #[schemars(title = "Extra volumes")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "附加卷", "x-help-zh" = "附加的卷，写法同 Kubernetes（volumes）。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub volumes: Vec<NamedVolumeOrMount>,
    /// Mounts of the extra volumes, in Kubernetes format (`volumeMounts`).
    #[schemars(title = "Extra volume mounts")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "附加卷挂载", "x-help-zh" = "附加卷的挂载，写法同 Kubernetes（volumeMounts）。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub volume_mounts: Vec<NamedVolumeOrMount>,
    /// Labels that a node must have to run the pods (`nodeSelector`).
    #[schemars(title = "Node selector", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "节点选择器", "x-help-zh" = "运行 Pod 的节点必须具有的标签（nodeSelector）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub node_selector: BTreeMap<String, String>,
    /// Pod tolerations, in Kubernetes format (`tolerations`).
    #[schemars(title = "Tolerations")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "容忍度", "x-help-zh" = "Pod 容忍的节点污点，写法同 Kubernetes（tolerations）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub tolerations: Vec<PassThroughObject>,
    /// How strictly pods are scheduled on different nodes. For brokers, `Hard` applies within each broker group.
    #[schemars(title = "Pod anti-affinity")]
    #[schemars(extend("x-title-zh" = "Pod 反亲和性", "x-help-zh" = "Pod 分布到不同节点的严格程度。对 Broker 而言 Hard 作用于同一组内。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub anti_affinity: AntiAffinity,
    /// Pod affinity, in Kubernetes format. Replaces the rules generated from `antiAffinity`.
    #[schemars(title = "Affinity")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "亲和性", "x-help-zh" = "写法同 Kubernetes，取代 antiAffinity 生成的内容。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub affinity: PassThroughObject,
    /// Spread pods across zones or other topology domains (`topologySpreadConstraints`).
    #[schemars(title = "Topology spread constraints")]
    #[schemars(extend("x-title-zh" = "拓扑分布约束", "x-help-zh" = "Pod 在可用区等拓扑域之间的均匀程度（topologySpreadConstraints）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub topology_spread: Vec<TopologySpreadConstraint>,
    /// Pod `priorityClassName`. Leave empty for the cluster default.
    #[schemars(
        title = "Priority class",
        regex(pattern = NAME_OR_EMPTY_PATTERN),
        length(max = 253)
    )]
    #[schemars(extend("x-title-zh" = "优先级类", "x-help-zh" = "Pod 的 priorityClassName。留空则使用集群默认值。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub priority_class_name: String,
    /// Time allowed for a pod to stop (`terminationGracePeriodSeconds`). 0 derives it from the drain and shutdown times.
    #[schemars(title = "Termination grace period", range(min = 0, max = 86400))]
    #[schemars(extend("x-title-zh" = "终止宽限期", "x-help-zh" = "Pod 停止允许的时间（terminationGracePeriodSeconds）。0 表示按排空和关闭所需推算。", "x-unit" = "s", "x-level" = "expert", "x-mutability" = "restart"))]
    pub termination_grace_period_seconds: u32,
    /// Time allowed for startup before the startup probe restarts the container.
    #[schemars(title = "Startup timeout", range(min = 60, max = 86400))]
    #[schemars(extend("x-title-zh" = "启动超时", "x-help-zh" = "允许的启动时间，超时后启动探针会重启容器。", "x-unit" = "s", "x-level" = "expert", "x-mutability" = "restart"))]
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
    pub env_from: Vec<Value>,
    /// The timing of the probes.
    #[serde(flatten)]
    pub probes: Probes,
}

impl Default for PodSettings {
    fn default() -> Self {
        Self {
            labels: BTreeMap::new(),
            annotations: BTreeMap::new(),
            env: Vec::new(),
            volumes: Vec::new(),
            volume_mounts: Vec::new(),
            node_selector: BTreeMap::new(),
            tolerations: Vec::new(),
            anti_affinity: AntiAffinity::Soft,
            affinity: PassThroughObject::new(),
            topology_spread: Vec::new(),
            priority_class_name: String::new(),
            termination_grace_period_seconds: 0,
            startup_seconds: 300,
            additions: PodAdditions::default(),
            env_from: Vec::new(),
            probes: Probes::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_read() {
        assert_eq!(ByteQuantity("2Gi".to_owned()).mebibytes(), Some(2048));
        assert_eq!(
            ByteQuantity("1Ti".to_owned()).mebibytes(),
            Some(1024 * 1024)
        );
        assert_eq!(ByteQuantity("2G".to_owned()).mebibytes(), Some(1907));
        for wrong in ["", "Mi", "2GB", "-1Mi", "é"] {
            assert_eq!(ByteQuantity(wrong.to_owned()).mebibytes(), None, "{wrong}");
        }
        assert_eq!(Cpu("1500m".to_owned()).thousandths(), Some(1500));
        assert_eq!(
            serde_json::from_str::<Cpu>("2").unwrap().thousandths(),
            Some(2000)
        );
        assert_eq!(Cpu(String::new()).thousandths(), None);
    }
}
