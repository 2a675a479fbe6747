//! Pod settings for stateless components that run as a Deployment.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::pod::PodAdditions;
use super::{
    AntiAffinity, NAME_OR_EMPTY_PATTERN, PassThroughObject, TopologySpreadConstraint,
    annotations_schema, labels_schema,
};

/// Scheduling settings and additions for the pods of a Deployment.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
pub struct DeploymentPod {
    /// Additional pod labels.
    #[schemars(title = "Pod labels", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "Pod 标签", "x-help-zh" = "Pod 的附加标签。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub labels: BTreeMap<String, String>,
    /// Additional pod annotations.
    #[schemars(title = "Pod annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "Pod 注解", "x-help-zh" = "Pod 的注解。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub annotations: BTreeMap<String, String>,
    /// Labels that a node must have to run the pods (`nodeSelector`).
    #[schemars(title = "Node selector", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "节点选择器", "x-help-zh" = "运行 Pod 的节点必须具有的标签（nodeSelector）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub node_selector: BTreeMap<String, String>,
    /// Pod tolerations, in Kubernetes format (`tolerations`).
    #[schemars(title = "Tolerations")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "容忍度", "x-help-zh" = "Pod 容忍的节点污点，写法同 Kubernetes（tolerations）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub tolerations: Vec<PassThroughObject>,
    /// How strictly pods are scheduled on different nodes (`podAntiAffinity`).
    #[schemars(title = "Pod anti-affinity")]
    #[schemars(extend("x-title-zh" = "Pod 反亲和性", "x-help-zh" = "多个 Pod 分布到不同节点的严格程度（podAntiAffinity）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub anti_affinity: AntiAffinity,
    /// Pod affinity, in Kubernetes format. Replaces the rules generated from `antiAffinity`.
    #[schemars(title = "Affinity")]
    #[schemars(extend("x-widget" = "yaml", "x-title-zh" = "亲和性", "x-help-zh" = "写法同 Kubernetes，取代 antiAffinity 生成的内容。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub affinity: PassThroughObject,
    /// Spread pods across zones or other topology domains (`topologySpreadConstraints`).
    #[schemars(title = "Topology spread constraints")]
    #[schemars(extend("x-title-zh" = "拓扑分布约束", "x-help-zh" = "多个 Pod 在可用区等拓扑域之间的均匀程度（topologySpreadConstraints）。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub topology_spread: Vec<TopologySpreadConstraint>,
    /// Pod `priorityClassName`. Leave empty for the cluster default.
    #[schemars(
        title = "Priority class",
        regex(pattern = NAME_OR_EMPTY_PATTERN),
        length(max = 253)
    )]
    #[schemars(extend("x-title-zh" = "优先级类", "x-help-zh" = "Pod 的 priorityClassName。留空则使用集群默认值。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub priority_class_name: String,
    /// The security contexts, and the user's containers.
    #[serde(flatten)]
    pub additions: PodAdditions,
}

impl Default for DeploymentPod {
    fn default() -> Self {
        Self {
            labels: BTreeMap::new(),
            annotations: BTreeMap::new(),
            node_selector: BTreeMap::new(),
            tolerations: Vec::new(),
            anti_affinity: AntiAffinity::Soft,
            affinity: PassThroughObject::new(),
            topology_spread: Vec::new(),
            priority_class_name: String::new(),
            additions: PodAdditions::default(),
        }
    }
}
