//! The values of the `nfs-storage` chart: an NFS export, a StorageClass for it, and the provisioner that creates a directory for each PVC
//! (`nfs-subdir-external-provisioner` from kubernetes-sigs).

pub(crate) mod rules;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::defaults::{image, resources};
use crate::fields::deployment::DeploymentPod;
use crate::fields::root::CommonValues;
use crate::fields::{
    IMAGE_REGISTRY_PATTERN, Image, NAME_OR_EMPTY_PATTERN, NAME_PATTERN, Resources,
    annotations_schema, labels_schema, rolled_out,
};

/// The chart's name.
pub(crate) const CHART: &str = "nfs-storage";
/// The version of the provisioner that the chart installs by default.
pub(crate) const APP_VERSION: &str = "v4.0.2";
/// The host of an NFS server: a name or an address, with no scheme, port or path.
pub const SERVER_PATTERN: &str =
    "^([A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?|[0-9A-Fa-f]*(:[0-9A-Fa-f]*){2,7})?$";
/// Matches the absolute path of an NFS export, including `/`. No segment may start with a dot.
pub const EXPORT_PATTERN: &str = "^(/|(/[A-Za-z0-9_-][A-Za-z0-9._-]*)+)?$";
/// Matches a mount option, `name` or `name=value`.
pub const MOUNT_OPTION_PATTERN: &str = "^[a-z][a-z0-9_]*(=[A-Za-z0-9._:-]+)?$";
/// Matches the path template of a PVC's directory below the export.
///
/// The path must identify its PVC, so it contains both the namespace and the name, separated by a character that a namespace cannot
/// contain. No other PVC metadata is allowed, because an annotation could hold an arbitrary path.
pub const PATH_PATTERN: &str = r"^(([A-Za-z0-9][A-Za-z0-9_-]*/)*([A-Za-z0-9][A-Za-z0-9_-]*[._-])?\$\{\.PVC\.namespace\}[/_.]\$\{\.PVC\.name\})?$";

/// The NFS export in which volumes are provisioned.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Nfs {
    /// Host name or IP address of the NFS server, without scheme or port. Nodes must be able to resolve it.
    #[schemars(title = "NFS server", regex(pattern = SERVER_PATTERN), length(max = 253))]
    #[schemars(extend("x-required" = true, "x-title-zh" = "NFS 服务器", "x-help-zh" = "NFS 服务器的主机名（节点能够解析）或地址，不含协议和端口。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub server: String,
    /// Directory exported by the NFS server. Each volume is a subdirectory of it.
    #[schemars(title = "Export path", regex(pattern = EXPORT_PATTERN), length(max = 1024))]
    #[schemars(extend("x-required" = true, "x-title-zh" = "导出目录", "x-help-zh" = "服务器导出的目录，每个卷是其中的一个目录。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub path: String,
    /// NFS mount options, such as `nfsvers=4.1` (`mountOptions`). A change applies only to new volumes.
    #[schemars(title = "Mount options", inner(regex(pattern = MOUNT_OPTION_PATTERN), length(max = 100)), length(max = 32), extend("uniqueItems" = true))]
    #[schemars(extend("x-title-zh" = "挂载选项", "x-help-zh" = "节点挂载卷时的选项，如 nfsvers=4.1（mountOptions）。更改只对之后创建的卷生效。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub mount_options: Vec<String>,
}

/// Whether a PV is kept when its PVC is deleted.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum ReclaimPolicy {
    /// Keep the PV and its directory until they are removed manually.
    #[schemars(extend("x-help-zh" = "保留 PV 及其目录，直到手动删除"))]
    Retain,
    /// Delete the PV and handle its directory according to `onDelete`.
    #[schemars(extend("x-help-zh" = "卷被删除，其目录按 onDelete 处理"))]
    Delete,
}

/// Whether the directory of a deleted PV is kept, archived or deleted.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum OnDelete {
    /// Keep the directory unchanged.
    #[schemars(extend("x-help-zh" = "原样保留"))]
    Retain,
    /// Rename the directory with the prefix `archived-`.
    #[schemars(extend("x-help-zh" = "保留并改名，加上 archived- 前缀"))]
    Archive,
    /// Delete it, including its data.
    #[schemars(extend("x-help-zh" = "连同数据一起删除"))]
    Delete,
}

/// The `volumeBindingMode` of the StorageClass.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum VolumeBindingMode {
    /// Provision when the PVC is created.
    #[schemars(extend("x-help-zh" = "立即创建"))]
    Immediate,
    /// Provision when the first pod uses the PVC.
    #[schemars(extend("x-help-zh" = "第一个 Pod 使用 PVC 时创建"))]
    WaitForFirstConsumer,
}

/// The storage class that claims name.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct StorageClass {
    /// Name of the storage class, unique in the cluster. Leave empty for the release's full name.
    #[schemars(title = "Name", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "存储类的名称，在整个集群中唯一。留空表示 Release 的全名。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub name: String,
    /// Use this class for PVCs that specify none. A cluster should have only one default class.
    #[schemars(title = "Default storage class")]
    #[schemars(extend("x-title-zh" = "默认存储类", "x-help-zh" = "未指定存储类的 PVC 是否使用它。一个集群只应有一个默认存储类。", "x-level" = "basic", "x-mutability" = "online"))]
    pub is_default: bool,
    /// Whether to keep a PV when its PVC is deleted (`reclaimPolicy`).
    #[schemars(title = "Reclaim policy")]
    #[schemars(extend("x-title-zh" = "回收策略", "x-help-zh" = "PVC 被删除后卷如何处理（reclaimPolicy）。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub reclaim_policy: ReclaimPolicy,
    /// Whether to keep, archive or delete the directory of a deleted PV (`onDelete`).
    #[schemars(title = "Directory policy on delete")]
    #[schemars(extend("x-visible-if" = ".reclaimPolicy == Delete", "x-title-zh" = "删除时的目录策略", "x-help-zh" = "卷随 PVC 删除时其目录如何处理（onDelete）。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub on_delete: OnDelete,
    /// Directory of a PVC under the export (`pathPattern`): optional fixed directories, then `${.PVC.namespace}`, one of `/`, `_`
    /// or `.`, and `${.PVC.name}`. If empty, it is `NAMESPACE-PVC-PV`, so a recreated PVC gets a new directory.
    #[schemars(title = "Path pattern", regex(pattern = PATH_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "目录模式", "x-help-zh" = "PVC 在导出目录下的目录，由 ${.PVC.namespace}、/ _ . 之一和 ${.PVC.name} 组成，前面可加固定目录（pathPattern）。留空表示 NAMESPACE-CLAIM-VOLUME，重新创建的 PVC 会得到另一个目录。", "x-level" = "advanced", "x-mutability" = "create-only"))]
    pub path_pattern: String,
    /// When a volume is provisioned for a PVC (`volumeBindingMode`).
    #[schemars(title = "Volume binding mode")]
    #[schemars(extend("x-title-zh" = "卷绑定模式", "x-help-zh" = "何时为 PVC 创建卷（volumeBindingMode）。", "x-level" = "advanced", "x-mutability" = "create-only"))]
    pub volume_binding_mode: VolumeBindingMode,
    /// Accept PVC resize requests (`allowVolumeExpansion`). The provisioner enforces no sizes and resizes nothing: any volume can
    /// fill the export, and a resize stays pending.
    #[schemars(title = "Allow volume expansion")]
    #[schemars(extend("x-title-zh" = "允许扩容", "x-help-zh" = "PVC 创建后是否可以请求更大的容量（allowVolumeExpansion）。没有程序执行扩容：无论标称大小，卷都可能占满整个导出目录，请求扩容的 PVC 会一直等待。", "x-level" = "expert", "x-mutability" = "online"))]
    pub allow_volume_expansion: bool,
}

/// The program that makes a directory for each claim.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Provisioner {
    /// Number of provisioner pods. One is the leader; another takes over within seconds if its node fails.
    #[schemars(title = "Replicas", range(min = 1, max = 3))]
    #[schemars(extend("x-title-zh" = "副本数", "x-help-zh" = "Pod 的数量。其中一个工作，其节点丢失时另一个在数秒内接替。", "x-level" = "basic", "x-mutability" = "online"))]
    pub replicas: u32,
    /// UID of the provisioner (`runAsUser`). It needs write access to the export.
    #[schemars(title = "User ID", range(min = 1, max = 2_147_483_647))]
    #[schemars(extend("x-title-zh" = "用户 ID", "x-help-zh" = "创建目录的用户，必须能够写入导出目录（runAsUser）。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub run_as_user: u32,
    /// GID of the provisioner (`runAsGroup`).
    #[schemars(title = "Group ID", range(min = 1, max = 2_147_483_647))]
    #[schemars(extend("x-title-zh" = "组 ID", "x-help-zh" = "供应程序的 GID（runAsGroup）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub run_as_group: u32,
    /// Image of the provisioner.
    #[schemars(title = "Image", extend("x-title-zh" = "镜像", "x-help-zh" = "供应程序的镜像。"))]
    pub image: Image,
    /// CPU and memory of each pod.
    #[schemars(title = "Resources", extend("x-title-zh" = "资源", "x-help-zh" = "每个 Pod 的 CPU 和内存。"))]
    pub resources: Resources,
    /// Scheduling, metadata and other pod settings.
    #[schemars(title = "Pod settings", extend("x-title-zh" = "Pod 设置", "x-help-zh" = "调度、元数据及其他 Pod 设置。"))]
    pub pod: DeploymentPod,
}

/// The NetworkPolicy that restricts connections to the provisioner.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct NetworkPolicy {
    /// Deny all inbound traffic to the provisioner, which needs none. Mounts are unaffected, because nodes perform them.
    #[schemars(title = "Enable network policy")]
    #[schemars(extend("x-title-zh" = "启用网络策略", "x-help-zh" = "是否创建网络策略。启用后任何 Pod 都不能连接供应程序，它也不监听端口。卷由节点挂载，不受网络策略限制。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Egress rules, for namespaces that deny egress by default.
    #[schemars(title = "Egress")]
    #[schemars(extend("x-title-zh" = "出站规则", "x-help-zh" = "出站规则，用于默认拒绝出站流量的命名空间。"))]
    #[serde(default)]
    pub egress: crate::fields::network::Egress,
}

/// Values of the `nfs-storage` chart.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(transform = rolled_out)]
pub struct Values {
    /// Registry prepended to each image repository. Leave empty for Docker Hub.
    #[schemars(
        title = "Image registry",
        regex(pattern = IMAGE_REGISTRY_PATTERN),
        length(max = 255)
    )]
    #[schemars(extend("x-title-zh" = "镜像仓库地址", "x-help-zh" = "添加在每个镜像仓库名之前的 Registry 地址。留空则使用 Docker Hub。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub image_registry: String,
    /// Names of the Secrets used to pull images (`imagePullSecrets`).
    #[schemars(title = "Image pull Secrets", inner(regex(pattern = NAME_PATTERN), length(max = 253)), extend("uniqueItems" = true))]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "镜像拉取 Secret", "x-help-zh" = "拉取镜像所用 Secret 的名称（imagePullSecrets）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub image_pull_secrets: Vec<String>,
    /// Additional labels for all objects except pods.
    #[schemars(title = "Common labels", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "通用标签", "x-help-zh" = "所有对象（不含 Pod）的附加标签。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_labels: BTreeMap<String, String>,
    /// Annotations for all objects except pods.
    #[schemars(title = "Common annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "通用注解", "x-help-zh" = "所有对象（不含 Pod）的注解。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_annotations: BTreeMap<String, String>,
    /// NFS export in which volumes are provisioned.
    #[schemars(title = "NFS", extend("x-title-zh" = "NFS", "x-help-zh" = "创建卷的目录。"))]
    pub nfs: Nfs,
    /// Storage class that this chart creates.
    #[schemars(title = "Storage class", extend("x-title-zh" = "存储类", "x-help-zh" = "本 chart 创建的存储类。"))]
    pub storage_class: StorageClass,
    /// Provisioner that creates a directory for each PVC.
    #[schemars(title = "Provisioner", extend("x-title-zh" = "供应程序", "x-help-zh" = "为每个 PVC 创建目录的程序。"))]
    pub provisioner: Provisioner,
    /// Restrict connections to the provisioner.
    #[schemars(title = "Network policy", extend("x-title-zh" = "网络策略", "x-help-zh" = "限制对供应程序的连接。"))]
    pub network_policy: NetworkPolicy,
    /// The values that every chart has.
    #[serde(flatten)]
    pub common: CommonValues,
}

impl Default for Values {
    /// The single source of the chart's defaults, from which `values.yaml` is generated.
    fn default() -> Self {
        Self {
            image_registry: "registry.k8s.io".to_owned(),
            image_pull_secrets: Vec::new(),
            common_labels: BTreeMap::new(),
            common_annotations: BTreeMap::new(),
            nfs: Nfs {
                server: String::new(),
                path: String::new(),
                mount_options: Vec::new(),
            },
            storage_class: StorageClass {
                name: String::new(),
                is_default: false,
                reclaim_policy: ReclaimPolicy::Retain,
                on_delete: OnDelete::Retain,
                path_pattern: String::new(),
                volume_binding_mode: VolumeBindingMode::Immediate,
                allow_volume_expansion: false,
            },
            provisioner: Provisioner {
                replicas: 1,
                run_as_user: 65534,
                run_as_group: 65534,
                image: image("sig-storage/nfs-subdir-external-provisioner", APP_VERSION),
                resources: resources("10m", "32Mi", "128Mi"),
                pod: DeploymentPod::default(),
            },
            network_policy: NetworkPolicy {
                enabled: true,
                egress: crate::fields::network::Egress::default(),
            },
            common: CommonValues::default(),
        }
    }
}
