//! The migration from another RabbitMQ cluster.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::topology::ENTITY_PATTERN;
use crate::fields::NAME_OR_EMPTY_PATTERN;
use crate::redis::authentication::{PASSWORD_KEY, SECRET_KEY_PATTERN};

pub(super) const MANAGEMENT_URL_PATTERN: &str =
    r"^(https?://([A-Za-z0-9.-]+|\[[0-9A-Fa-f:]+\])(:[0-9]{1,5})?(/[A-Za-z0-9._~/-]*)?)?$";
pub(super) const AMQP_URL_PATTERN: &str =
    r"^(amqps?://([A-Za-z0-9.-]+|\[[0-9A-Fa-f:]+\])(:[0-9]{1,5})?/?)?$";

/// A migration into this release.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
#[allow(clippy::struct_excessive_bools, reason = "independent chart values")]
pub struct Migration {
    /// Copy the source's users, queues and other definitions, once. Requires the plugin `rabbitmq_shovel_management`.
    #[schemars(title = "Migrate from another cluster")]
    #[schemars(extend("x-title-zh" = "从其他集群迁移", "x-help-zh" = "复制源集群的用户、队列等定义，仅执行一次。需要 rabbitmq_shovel_management 插件。"))]
    #[schemars(extend("x-level" = "advanced", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Address of the source's management API, such as `http://old-rabbitmq-headless:15672`.
    #[schemars(title = "Source management URL", regex(pattern = MANAGEMENT_URL_PATTERN), length(max = 512))]
    #[schemars(extend("x-title-zh" = "源集群管理地址", "x-help-zh" = "源集群管理 API 的地址，如 http://old-rabbitmq-headless:15672。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-required" = true, "x-level" = "advanced", "x-mutability" = "online"))]
    pub management_url: String,
    /// AMQP address of the source, such as `amqps://old:5671`. Leave empty for the management host on port 5672, or 5671 with HTTPS.
    #[schemars(title = "Source AMQP URL", regex(pattern = AMQP_URL_PATTERN), length(max = 512))]
    #[schemars(extend("x-title-zh" = "源集群 AMQP 地址", "x-help-zh" = "源集群的 AMQP 地址，如 amqps://old:5671。留空则使用管理地址的主机和 5672 端口，HTTPS 时为 5671。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online"))]
    pub amqp_url: String,
    /// Name of an administrator of the source. Leave empty to read the key `username` of the Secret.
    #[schemars(title = "Source username", length(max = 255))]
    #[schemars(extend("x-title-zh" = "源集群用户名", "x-help-zh" = "源集群管理员的用户名。留空则读取 Secret 中的 username 键。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online"))]
    pub username: String,
    /// Name of the existing Secret that holds that administrator's password.
    #[schemars(title = "Source password Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "源集群密码 Secret", "x-help-zh" = "存有该管理员密码的 Secret 的名称。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-required" = true, "x-widget" = "secret", "x-level" = "advanced", "x-mutability" = "online"))]
    pub secret_name: String,
    /// Key of the password in the Secret. Bitnami's chart uses `rabbitmq-password`.
    #[schemars(title = "Source password key", regex(pattern = SECRET_KEY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "源集群密码键名", "x-help-zh" = "Secret 中存有密码的键。Bitnami Chart 使用 rabbitmq-password。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online"))]
    pub secret_key: String,
    /// Secret with the source's CA in `ca.crt`, and optionally a client certificate in `tls.crt` and `tls.key`. The nodes mount it.
    #[schemars(title = "Source TLS Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "源集群 TLS Secret", "x-help-zh" = "Secret 的 ca.crt 为源集群的 CA，可选的 tls.crt 和 tls.key 为客户端证书。节点会挂载此 Secret。"))]
    #[schemars(extend("x-widget" = "secret", "x-level" = "expert", "x-mutability" = "restart"))]
    pub tls_secret_name: String,
    /// Also move all messages, which removes them from the source. Switch the clients to this release first.
    #[schemars(title = "Move messages")]
    #[schemars(extend("x-title-zh" = "迁移消息", "x-help-zh" = "同时迁移全部消息，消息会从源集群移除。请先将客户端切换到本 Release。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online"))]
    pub move_messages: bool,
    /// Virtual hosts to migrate. Leave empty for all.
    #[schemars(title = "Virtual hosts", inner(regex(pattern = ENTITY_PATTERN), length(max = 255)))]
    #[schemars(extend("x-title-zh" = "虚拟主机", "x-help-zh" = "要迁移的虚拟主机。留空表示全部。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online"))]
    pub vhosts: Vec<String>,
    /// Queues and streams whose messages stay on the source, in any virtual host. A final `*` matches any suffix.
    #[schemars(title = "Skipped queues", inner(regex(pattern = ENTITY_PATTERN), length(max = 255)))]
    #[schemars(extend("x-title-zh" = "跳过的队列", "x-help-zh" = "消息保留在源集群的队列和流，适用于所有虚拟主机。末尾的 * 匹配任意后缀。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online"))]
    pub skip_queues: Vec<String>,
    /// Accept existing queues and virtual hosts whose queue type differs from the source's, such as quorum instead of classic.
    #[schemars(title = "Allow other queue types")]
    #[schemars(extend("x-title-zh" = "允许不同的队列类型", "x-help-zh" = "接受队列类型与源集群不同的已有队列和虚拟主机，如以仲裁队列代替经典队列。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "expert", "x-mutability" = "online"))]
    pub allow_type_change: bool,
    /// Accept that classic queues which are mirrored on the source have one copy here.
    #[schemars(title = "Allow unreplicated queues")]
    #[schemars(extend("x-title-zh" = "允许队列只有一个副本", "x-help-zh" = "接受源集群中带镜像的经典队列在此处只有一个副本。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "expert", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub allow_single_copy: bool,
    /// Move the queues' messages although the source may hold delayed or MQTT retained messages, which stay there.
    #[schemars(title = "Leave delayed and retained messages")]
    #[schemars(extend("x-title-zh" = "不迁移延迟消息和保留消息", "x-help-zh" = "即使源集群可能存有延迟消息或 MQTT 保留消息，也迁移队列中的消息。前两类消息会留在源集群。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "expert", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub leave_plugin_messages: bool,
    /// Finish even if clients are still connected to the source. Messages that they publish later stay there.
    #[schemars(title = "Ignore connected clients")]
    #[schemars(extend("x-title-zh" = "忽略仍连接的客户端", "x-help-zh" = "即使仍有客户端连接源集群也结束迁移。它们之后发布的消息会留在源集群。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "expert", "x-mutability" = "online"))]
    pub ignore_clients: bool,
    /// Time limit of the migration Job. The next upgrade continues an unfinished migration.
    #[schemars(title = "Timeout", range(min = 1, max = 1440))]
    #[schemars(extend("x-title-zh" = "超时", "x-help-zh" = "迁移 Job 的时限。下一次升级会继续未完成的迁移。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-unit" = "min", "x-level" = "advanced", "x-mutability" = "online"))]
    pub timeout_minutes: u32,
}

impl Default for Migration {
    fn default() -> Self {
        Self {
            enabled: false,
            management_url: String::new(),
            amqp_url: String::new(),
            username: String::new(),
            secret_name: String::new(),
            secret_key: PASSWORD_KEY.to_owned(),
            tls_secret_name: String::new(),
            move_messages: false,
            vhosts: Vec::new(),
            skip_queues: Vec::new(),
            allow_type_change: false,
            allow_single_copy: false,
            leave_plugin_messages: false,
            ignore_clients: false,
            timeout_minutes: 30,
        }
    }
}

impl Migration {
    /// Whether a virtual host is migrated.
    #[must_use]
    pub fn includes(&self, vhost: &str) -> bool {
        self.vhosts.is_empty() || self.vhosts.iter().any(|name| name == vhost)
    }

    /// Whether a queue's messages stay on the source.
    #[must_use]
    pub fn skips(&self, queue: &str) -> bool {
        self.skip_queues.iter().any(|name| {
            name.strip_suffix('*')
                .map_or(name == queue, |prefix| queue.starts_with(prefix))
        })
    }
}
