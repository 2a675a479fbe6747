//! The RocketMQ Dashboard, a web UI for viewing and managing topics, groups and messages.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::defaults::{image, resources};
use crate::fields::{Image, NAME_OR_EMPTY_PATTERN, PodSettings, Resources};

/// The dashboard's HTTP port.
pub const CONSOLE_PORT: u16 = 8082;
/// The Secret key that holds the dashboard's user file. The line `NAME=PASSWORD,1` declares an administrator.
pub const USERS_KEY: &str = "users.properties";
/// The memory in MB that the console needs in addition to its heap and direct memory.
pub(crate) const CONSOLE_MEMORY_BESIDE_HEAP: u64 = 160;

/// The RocketMQ web console and its login.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Console {
    /// Deploy RocketMQ Dashboard, available in the cluster at the Service ending in `-console`.
    #[schemars(title = "Enable dashboard")]
    #[schemars(extend("x-title-zh" = "启用 Dashboard", "x-help-zh" = "部署 RocketMQ Dashboard，在集群内通过以 -console 结尾的 Service 访问。", "x-level" = "basic", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Secret whose key `users.properties` lists the logins: `NAME=PASSWORD` to view and send messages, `NAME=PASSWORD,1` for
    /// administrators. With ACL enabled, every dashboard user can see the administrator's keys and change ACL users.
    #[schemars(
        title = "Users Secret",
        regex(pattern = NAME_OR_EMPTY_PATTERN),
        length(max = 253)
    )]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-required" = true, "x-widget" = "secret", "x-title-zh" = "用户 Secret", "x-help-zh" = "Secret 的名称，其键 users.properties 每行为一人：NAME=PASSWORD 可查看和发送消息，NAME=PASSWORD,1 可执行所有操作。其中没有的人不能登录。启用访问控制时，登录者都能看到管理员的密钥并更改用户。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub users_secret_name: String,
    /// Container image of the dashboard.
    #[schemars(title = "Image", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "镜像", "x-help-zh" = "Dashboard 的容器镜像。"))]
    pub image: Image,
    /// CPU and memory of the dashboard.
    #[schemars(title = "Resources", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "资源", "x-help-zh" = "Dashboard 的 CPU 和内存。"))]
    pub resources: Resources,
    /// JVM heap (`-Xmx`); 0 means half the memory limit. Direct memory is a quarter of the remainder.
    #[schemars(title = "JVM heap size", range(min = 0, max = 65536))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "JVM 堆大小", "x-help-zh" = "Java 堆大小（-Xmx）。0 表示内存上限的一半。堆以外内存的四分之一用作直接内存。", "x-unit" = "MB", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub heap_megabytes: u32,
    /// Scheduling, metadata and other pod settings.
    #[schemars(title = "Pod settings", extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Pod 设置", "x-help-zh" = "调度、元数据及其他 Pod 设置。"))]
    pub pod: PodSettings,
}

impl Default for Console {
    /// The console is disabled by default.
    fn default() -> Self {
        Self {
            enabled: false,
            users_secret_name: String::new(),
            image: image("apacherocketmq/rocketmq-dashboard", "2.1.0"),
            resources: resources("100m", "512Mi", "768Mi"),
            heap_megabytes: 0,
            pod: PodSettings::default(),
        }
    }
}
