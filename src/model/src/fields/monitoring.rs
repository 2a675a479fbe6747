//! The `ServiceMonitor` settings through which Prometheus discovers the metrics endpoints.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::labels_schema;

/// The `ServiceMonitor` through which the Prometheus Operator scrapes the metrics.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ServiceMonitor {
    /// Create a `ServiceMonitor`; requires the Prometheus Operator CRDs. When false, pods get Prometheus scrape annotations
    /// instead.
    #[schemars(title = "Create ServiceMonitor")]
    #[schemars(extend("x-title-zh" = "创建 ServiceMonitor", "x-help-zh" = "创建 ServiceMonitor，需要 Prometheus Operator 的 CRD。关闭时改为给 Pod 添加 Prometheus 抓取注解。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub enabled: bool,
    /// How often Prometheus scrapes the metrics (`interval`).
    #[schemars(title = "Scrape interval", range(min = 5, max = 3600))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "抓取间隔", "x-help-zh" = "抓取指标的间隔（interval）。", "x-unit" = "s", "x-level" = "advanced", "x-mutability" = "online"))]
    pub interval_seconds: u32,
    /// Labels of the `ServiceMonitor`, to match the `serviceMonitorSelector` of Prometheus.
    #[schemars(title = "Labels", schema_with = "labels_schema")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "标签", "x-help-zh" = "ServiceMonitor 的标签，用于匹配 Prometheus 的 serviceMonitorSelector。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub labels: BTreeMap<String, String>,
}
