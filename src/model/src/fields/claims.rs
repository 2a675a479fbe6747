//! The fields that extend a [`Storage`](super::Storage) group: the metadata of PVCs, and their replacement.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::metadata::{PassThroughObject, annotations_schema, labels_schema};

/// Fields of `storage`.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PvcFields {
    /// Allow a change of `className` or a smaller `size`. The upgrade gives one pod at a time a new PVC, and refills it from its peers.
    #[schemars(title = "Replace volumes")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "更换存储卷", "x-help-zh" = "允许更改 className 或缩小 size。升级时逐个为 Pod 更换 PVC，并从其他成员恢复数据。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.5.0"))]
    pub replace_volumes: bool,
    /// Labels of the PVCs, including existing ones, for example to select them for a resizer or a backup tool.
    #[schemars(title = "PVC labels", schema_with = "labels_schema")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "PVC 标签", "x-help-zh" = "PVC（包括已有 PVC）的标签，例如供扩容工具或备份工具选择。", "x-mutability" = "online", "x-since" = "0.5.0", "x-level" = "expert"))]
    pub labels: PassThroughObject,
    /// Annotations of the PVCs, including existing ones.
    #[schemars(title = "PVC annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-visible-if" = ".mode == StorageClass", "x-title-zh" = "PVC 注解", "x-help-zh" = "PVC（包括已有 PVC）的注解。", "x-mutability" = "online", "x-since" = "0.5.0", "x-level" = "expert"))]
    pub annotations: PassThroughObject,
}
