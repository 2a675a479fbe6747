//! HAProxy in front of the servers: a stable endpoint that always routes to the current master.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::defaults::{image, resources};
use crate::fields::{Image, Resources};
use crate::redis_sentinel::sentinels::SentinelPod;

/// The port of HAProxy's runtime API, which accepts commands only from the pod program in the same pod.
pub const CONTROL_PORT: u16 = 9999;
/// The UID and GID of HAProxy in the official images.
pub const USER: u32 = 99;
/// How long open connections may continue after an HAProxy pod starts to shut down, in seconds.
pub const LAST_SECONDS: u32 = 20;
/// The shutdown time of an HAProxy pod in seconds. It covers the pod's removal from the Service on all nodes, and connection draining.
pub const STOP_SECONDS: u32 = 40;

/// HAProxy, which checks each server's role once a second and forwards connections to the master.
/// Each chart defines its Service.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Haproxy<Service> {
    /// Deploy HAProxy in front of Redis. Clients that connect directly are unaffected.
    #[schemars(title = "Enable HAProxy")]
    #[schemars(extend("x-title-zh" = "启用 HAProxy", "x-help-zh" = "是否部署 HAProxy。不使用它的客户端不受影响。", "x-level" = "basic", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Number of HAProxy pods.
    #[schemars(title = "Replicas", range(min = 1, max = 32))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "副本数", "x-help-zh" = "HAProxy 的数量。", "x-level" = "basic", "x-mutability" = "online"))]
    pub replicas: u32,
    /// Maximum concurrent connections per HAProxy pod (`maxconn`). Further connections wait.
    #[schemars(title = "Max connections", range(min = 10, max = 1_000_000))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "最大连接数", "x-help-zh" = "每个 HAProxy 最多转发的连接数，超出的连接等待（maxconn）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub max_connections: u32,
    /// Service that exposes HAProxy.
    #[schemars(title = "Service", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Service", "x-help-zh" = "客户端如何访问 HAProxy。"))]
    pub service: Service,
    /// Container image of HAProxy.
    #[schemars(title = "Image", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "镜像", "x-help-zh" = "HAProxy 的镜像。"))]
    pub image: Image,
    /// CPU and memory of each HAProxy pod.
    #[schemars(title = "Resources", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "资源", "x-help-zh" = "每个 HAProxy 的 CPU 和内存。"))]
    pub resources: Resources,
    /// Scheduling, metadata and other pod settings.
    #[schemars(title = "Pod settings", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Pod 设置", "x-help-zh" = "调度、元数据及其他 Pod 设置。"))]
    pub pod: SentinelPod,
}

impl<Service: Default> Default for Haproxy<Service> {
    fn default() -> Self {
        Self {
            enabled: false,
            replicas: 2,
            max_connections: 4000,
            service: Service::default(),
            image: image("library/haproxy", "3.0-alpine"),
            resources: resources("50m", "64Mi", "256Mi"),
            pod: SentinelPod::default(),
        }
    }
}

impl<Service> Haproxy<Service> {
    /// The number of HAProxy pods; 0 if HAProxy is disabled.
    #[must_use]
    pub const fn count(&self) -> u32 {
        if self.enabled { self.replicas } else { 0 }
    }
}
