//! The metrics exporter sidecar, and its discovery by Prometheus.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::monitoring::ServiceMonitor;
use crate::fields::{Image, Resources};

/// The port at which the exporter serves metrics.
pub const METRICS_PORT: u16 = 9121;

/// The Prometheus metrics of the Redis servers.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Metrics {
    /// Run a `redis_exporter` sidecar that serves Prometheus metrics on port 9121.
    #[schemars(title = "Enable metrics")]
    #[schemars(extend("x-title-zh" = "启用指标", "x-help-zh" = "是否在服务器旁运行 exporter，在端口 9121 以 Prometheus 格式提供指标。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub enabled: bool,
    /// Image of the exporter.
    #[schemars(title = "Image", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "镜像", "x-help-zh" = "exporter 的镜像。"))]
    pub image: Image,
    /// CPU and memory of the exporter.
    #[schemars(title = "Resources", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "资源", "x-help-zh" = "exporter 的 CPU 和内存。"))]
    pub resources: Resources,
    /// Scrape configuration for the Prometheus Operator.
    #[schemars(title = "ServiceMonitor", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "ServiceMonitor", "x-help-zh" = "Prometheus Operator 的抓取配置。"))]
    pub service_monitor: ServiceMonitor,
}
