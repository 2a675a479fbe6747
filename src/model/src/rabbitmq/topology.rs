//! Virtual hosts, users, queues and other objects that the values declare.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::arguments;
use crate::fields::{NAME_OR_EMPTY_PATTERN, NAME_PATTERN, PassThroughObject};
use crate::redis::authentication::{PASSWORD_KEY, SECRET_KEY_PATTERN};

/// The virtual host that exists without being declared.
pub const DEFAULT_VHOST: &str = "/";

/// Whether a key of a policy is a limit beyond which queued messages are dropped.
#[must_use]
pub fn limits_messages(key: &str) -> bool {
    key.starts_with("max-") || key == "message-ttl" || key == "expires"
}
/// The name of a virtual host, user, queue or other object.
pub(super) const ENTITY_PATTERN: &str = r"^[^\x00-\x20]([^\x00-\x1f]*[^\x00-\x20])?$";
/// Rejects the common mistake of writing a glob such as `*` for a regular expression.
pub(super) const REGEX_PATTERN: &str = r"^([^*+?\r\n][^\r\n]*)?$";

fn default_vhost() -> String {
    DEFAULT_VHOST.to_owned()
}

pub(super) fn password_key() -> String {
    PASSWORD_KEY.to_owned()
}

fn uri_key() -> String {
    "uri".to_owned()
}

const fn enabled() -> bool {
    true
}

const fn number<const N: u32>() -> u32 {
    N
}

/// The RabbitMQ objects that the values declare, such as virtual hosts, queues and policies.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Topology {
    /// Virtual hosts to create. List `/` only to choose its default queue type. Removing an entry keeps the virtual host and its messages.
    #[schemars(title = "Virtual hosts")]
    #[schemars(extend("x-title-zh" = "虚拟主机", "x-help-zh" = "要创建的虚拟主机。仅在需要指定默认队列类型时才列出 /。移除条目不会删除虚拟主机及其消息。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub vhosts: Vec<Vhost>,
    /// Application users, with passwords from Secrets. Removing an entry deletes the user.
    #[schemars(title = "Users")]
    #[schemars(extend("x-title-zh" = "用户", "x-help-zh" = "应用用户，密码来自 Secret。移除条目会删除该用户。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub users: Vec<User>,
    /// Permissions of declared users. Removing an entry revokes them.
    #[schemars(title = "Permissions")]
    #[schemars(extend("x-title-zh" = "权限", "x-help-zh" = "已声明用户的权限。移除条目会撤销权限。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub permissions: Vec<Permission>,
    /// Policies for queues and exchanges. Removing an entry deletes the policy.
    #[schemars(title = "Policies")]
    #[schemars(extend("x-title-zh" = "策略", "x-help-zh" = "队列和交换机的策略。移除条目会删除该策略。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub policies: Vec<Policy>,
    /// Exchanges. Their properties are immutable. Removing an entry keeps the exchange.
    #[schemars(title = "Exchanges")]
    #[schemars(extend("x-title-zh" = "交换机", "x-help-zh" = "交换机，其属性创建后不可更改。移除条目不会删除交换机。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub exchanges: Vec<Exchange>,
    /// Durable queues and streams. Their type and arguments are immutable. Removing an entry keeps the queue and its messages.
    #[schemars(title = "Queues")]
    #[schemars(extend("x-title-zh" = "队列", "x-help-zh" = "持久化队列和流，其类型和参数创建后不可更改。移除条目不会删除队列及其消息。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub queues: Vec<Queue>,
    /// Bindings between declared exchanges and queues. Removing an entry deletes the binding.
    #[schemars(title = "Bindings")]
    #[schemars(extend("x-title-zh" = "绑定", "x-help-zh" = "已声明的交换机与队列之间的绑定。移除条目会删除该绑定。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub bindings: Vec<Binding>,
    /// Remote clusters to receive messages from, selected by a policy. Requires `rabbitmq_federation` in `plugins`. Removing an
    /// entry deletes the upstream.
    #[schemars(title = "Federation upstreams")]
    #[schemars(extend("x-title-zh" = "联邦上游", "x-help-zh" = "从中接收消息的远程集群，由策略选用。需要在 plugins 中启用 rabbitmq_federation。移除条目会删除该上游。", "x-level" = "expert", "x-mutability" = "online"))]
    pub federation_upstreams: Vec<FederationUpstream>,
    /// Routing keys that declared users may use on topic exchanges. Removing an entry lifts the restriction.
    #[serde(default)]
    #[schemars(title = "Topic permissions")]
    #[schemars(extend("x-title-zh" = "主题权限", "x-help-zh" = "已声明用户在主题交换机上可使用的路由键。移除条目会取消该限制。", "x-level" = "expert", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub topic_permissions: Vec<TopicPermission>,
    /// Shovels, which move the messages of a queue within or between clusters. Requires `rabbitmq_shovel` in `plugins`. Removing an
    /// entry deletes the shovel.
    #[serde(default)]
    #[schemars(title = "Shovels")]
    #[schemars(extend("x-title-zh" = "Shovel", "x-help-zh" = "在集群内或集群间转移队列消息的 Shovel。需要在 plugins 中启用 rabbitmq_shovel。移除条目会删除该 Shovel。", "x-level" = "expert", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub shovels: Vec<Shovel>,
    /// A file in the format of `rabbitmqctl export_definitions`. An upgrade imports it if its content has changed.
    #[serde(default)]
    #[schemars(title = "Definitions file")]
    #[schemars(extend("x-title-zh" = "定义文件", "x-help-zh" = "rabbitmqctl export_definitions 格式的文件。内容变化后，升级时会将其导入。"))]
    pub definitions: DefinitionsFile,
    /// Allow a new default queue type in a virtual host that has queues of the old one. Their clients must set `x-queue-type`.
    #[schemars(title = "Allow a new default queue type")]
    #[schemars(extend("x-title-zh" = "允许更改默认队列类型", "x-help-zh" = "虚拟主机中仍有旧默认类型的队列时，也允许更改默认队列类型。这些队列的客户端必须设置 x-queue-type。", "x-level" = "expert", "x-mutability" = "online", "x-since" = "0.6.0"))]
    #[serde(default)]
    pub allow_default_queue_type_change: bool,
}

/// The type of a queue.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum QueueType {
    /// Replicated queue.
    #[default]
    #[serde(rename = "quorum")]
    #[schemars(extend("x-help-zh" = "多副本的仲裁队列"))]
    Quorum,
    /// Stored on one node only.
    #[serde(rename = "classic")]
    #[schemars(extend("x-help-zh" = "仅存于一个节点的经典队列"))]
    Classic,
    /// Replicated append-only log.
    #[serde(rename = "stream")]
    #[schemars(extend("x-help-zh" = "多副本的仅追加日志"))]
    Stream,
}

impl QueueType {
    /// The name that the values and RabbitMQ use.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Quorum => "quorum",
            Self::Classic => "classic",
            Self::Stream => "stream",
        }
    }
}

/// A virtual host.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Vhost {
    /// Name of the virtual host.
    #[schemars(title = "Name", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "虚拟主机的名称。"))]
    pub name: String,
    /// Text shown in the management UI.
    #[serde(default)]
    #[schemars(title = "Description")]
    #[schemars(extend("x-title-zh" = "描述", "x-help-zh" = "在管理界面中显示的说明。"))]
    pub description: String,
    /// Type of the queues that clients declare without `x-queue-type`.
    #[serde(default)]
    #[schemars(title = "Default queue type")]
    #[schemars(extend("x-title-zh" = "默认队列类型", "x-help-zh" = "客户端未指定 x-queue-type 时所声明队列的类型。"))]
    pub default_queue_type: QueueType,
}

/// An application user.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct User {
    /// Name of the user.
    #[schemars(title = "Name", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "用户的名称。"))]
    pub name: String,
    /// Existing Secret that holds the password. Required unless the user is passwordless.
    #[serde(default)]
    #[schemars(title = "Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "Secret", "x-help-zh" = "存有密码的 Secret。除无密码用户外必填。"))]
    pub secret_name: String,
    /// Key in the Secret.
    #[serde(default = "password_key")]
    #[schemars(title = "Secret key", regex(pattern = SECRET_KEY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "Secret 键名", "x-help-zh" = "Secret 中的键。"))]
    pub secret_key: String,
    /// Management access: `management`, `policymaker`, `monitoring` or `administrator`. Messaging needs no tag.
    #[serde(default)]
    #[schemars(title = "Tags", inner(regex(pattern = SECRET_KEY_PATTERN)))]
    #[schemars(extend("x-title-zh" = "标签", "x-help-zh" = "管理权限：management、policymaker、monitoring 或 administrator。收发消息无需标签。"))]
    pub tags: Vec<String>,
    /// Disable password logins, for a user who authenticates with a client certificate or LDAP.
    #[serde(default)]
    #[schemars(title = "Passwordless")]
    #[schemars(extend("x-title-zh" = "无密码", "x-help-zh" = "禁用密码登录，适用于通过客户端证书或 LDAP 认证的用户。"))]
    pub passwordless: bool,
}

/// The permissions of a user in a virtual host.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Permission {
    /// Name of a declared user.
    #[schemars(title = "User", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "用户", "x-help-zh" = "已声明用户的名称。"))]
    pub user: String,
    /// `/` or a declared virtual host.
    #[serde(default = "default_vhost")]
    #[schemars(title = "Virtual host", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "虚拟主机", "x-help-zh" = "/ 或已声明的虚拟主机。"))]
    pub vhost: String,
    /// Regular expression for the resources that the user may declare and delete. `.*` allows all, and empty allows none.
    #[serde(default)]
    #[schemars(title = "Configure", regex(pattern = REGEX_PATTERN))]
    #[schemars(extend("x-title-zh" = "配置", "x-help-zh" = "用户可配置的资源的正则表达式。.* 表示全部，留空表示无。"))]
    pub configure: String,
    /// Regular expression for the resources that the user may publish to. `.*` allows all, and empty allows none.
    #[serde(default)]
    #[schemars(title = "Write", regex(pattern = REGEX_PATTERN))]
    #[schemars(extend("x-title-zh" = "写入", "x-help-zh" = "用户可写入的资源的正则表达式。.* 表示全部，留空表示无。"))]
    pub write: String,
    /// Regular expression for the resources that the user may consume from. `.*` allows all, and empty allows none.
    #[serde(default)]
    #[schemars(title = "Read", regex(pattern = REGEX_PATTERN))]
    #[schemars(extend("x-title-zh" = "读取", "x-help-zh" = "用户可读取的资源的正则表达式。.* 表示全部，留空表示无。"))]
    pub read: String,
}

/// The objects that a policy applies to.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum PolicyTarget {
    /// Exchanges and queues.
    #[default]
    #[serde(rename = "all")]
    #[schemars(extend("x-help-zh" = "交换机和队列"))]
    All,
    /// Exchanges only.
    #[serde(rename = "exchanges")]
    #[schemars(extend("x-help-zh" = "仅交换机"))]
    Exchanges,
    /// Queues of every type.
    #[serde(rename = "queues")]
    #[schemars(extend("x-help-zh" = "所有类型的队列"))]
    Queues,
    /// Classic queues only.
    #[serde(rename = "classic_queues")]
    #[schemars(extend("x-help-zh" = "仅经典队列"))]
    ClassicQueues,
    /// Quorum queues only.
    #[serde(rename = "quorum_queues")]
    #[schemars(extend("x-help-zh" = "仅仲裁队列"))]
    QuorumQueues,
    /// Streams only.
    #[serde(rename = "streams")]
    #[schemars(extend("x-help-zh" = "仅流"))]
    Streams,
}

impl PolicyTarget {}

/// A policy.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Policy {
    /// Name of the policy.
    #[schemars(title = "Name", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "策略的名称。"))]
    pub name: String,
    /// `/` or a declared virtual host.
    #[serde(default = "default_vhost")]
    #[schemars(title = "Virtual host", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "虚拟主机", "x-help-zh" = "/ 或已声明的虚拟主机。"))]
    pub vhost: String,
    /// Regular expression for the names that the policy matches.
    #[schemars(title = "Pattern", regex(pattern = REGEX_PATTERN))]
    #[schemars(extend("x-title-zh" = "匹配模式", "x-help-zh" = "策略所匹配名称的正则表达式。"))]
    pub pattern: String,
    /// Kinds of objects that the policy matches.
    #[serde(default)]
    #[schemars(title = "Apply to")]
    #[schemars(extend("x-title-zh" = "应用于", "x-help-zh" = "策略所匹配的对象类型。"))]
    pub apply_to: PolicyTarget,
    /// Only the matching policy with the highest priority applies.
    #[serde(default)]
    #[schemars(title = "Priority", range(min = -1_000_000, max = 1_000_000))]
    #[schemars(extend("x-title-zh" = "优先级", "x-help-zh" = "只有优先级最高的匹配策略生效。"))]
    pub priority: i32,
    /// Policy keys, such as `max-length` or `federation-upstream`. Limits and TTLs also drop existing messages.
    #[serde(deserialize_with = "arguments::deserialize")]
    #[schemars(title = "Definition", schema_with = "arguments::schema")]
    #[schemars(extend("x-title-zh" = "定义", "x-help-zh" = "策略键，如 max-length 或 federation-upstream。长度限制和 TTL 也会丢弃已有消息。"))]
    pub definition: PassThroughObject,
}

/// The routing algorithm of an exchange.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum ExchangeType {
    /// Route by exact routing key.
    #[default]
    #[serde(rename = "direct")]
    #[schemars(extend("x-help-zh" = "按路由键精确匹配"))]
    Direct,
    /// Route by routing key pattern.
    #[serde(rename = "topic")]
    #[schemars(extend("x-help-zh" = "按路由键模式匹配"))]
    Topic,
    /// Route to every binding.
    #[serde(rename = "fanout")]
    #[schemars(extend("x-help-zh" = "路由到所有绑定"))]
    Fanout,
    /// Route by message headers.
    #[serde(rename = "headers")]
    #[schemars(extend("x-help-zh" = "按消息头匹配"))]
    Headers,
    /// Partition by routing key; requires `rabbitmq_consistent_hash_exchange`.
    #[serde(rename = "x-consistent-hash")]
    #[schemars(extend("x-help-zh" = "按路由键分区，需要 rabbitmq_consistent_hash_exchange"))]
    ConsistentHash,
    /// Route to a random binding; requires `rabbitmq_random_exchange`.
    #[serde(rename = "x-random")]
    #[schemars(extend("x-help-zh" = "随机路由，需要 rabbitmq_random_exchange"))]
    Random,
    /// Delay messages; requires `rabbitmq_delayed_message_exchange`.
    #[serde(rename = "x-delayed-message")]
    #[schemars(extend("x-help-zh" = "延迟投递消息，需要 rabbitmq_delayed_message_exchange"))]
    DelayedMessage,
    /// Replay recent messages to new bindings; requires `rabbitmq_recent_history_exchange`.
    #[serde(rename = "x-recent-history")]
    #[schemars(extend("x-help-zh" = "向新绑定重放最近的消息，需要 rabbitmq_recent_history_exchange"))]
    RecentHistory,
    /// Route by JMS selector; requires `rabbitmq_jms_topic_exchange`.
    #[serde(rename = "x-jms-topic")]
    #[schemars(extend("x-help-zh" = "按 JMS 选择器路由，需要 rabbitmq_jms_topic_exchange"))]
    JmsTopic,
    /// Cache the last message per routing key; requires `rabbitmq_lvc_exchange`.
    #[serde(rename = "x-lvc")]
    #[schemars(extend("x-help-zh" = "缓存每个路由键的最新消息，需要 rabbitmq_lvc_exchange"))]
    LastValue,
    /// Route by a pattern in the message's routing key; requires `rabbitmq_rtopic_exchange`.
    #[serde(rename = "x-rtopic")]
    #[schemars(extend("x-help-zh" = "按消息路由键中的模式路由，需要 rabbitmq_rtopic_exchange"))]
    ReverseTopic,
    /// Drop duplicates; requires `rabbitmq_message_deduplication`.
    #[serde(rename = "x-message-deduplication")]
    #[schemars(extend("x-help-zh" = "丢弃重复消息，需要 rabbitmq_message_deduplication"))]
    Deduplication,
    /// Partition by hash modulo; requires `rabbitmq_sharding` before 4.3.
    #[serde(rename = "x-modulus-hash")]
    #[schemars(extend("x-help-zh" = "按哈希取模分区，4.3 之前需要 rabbitmq_sharding"))]
    ModulusHash,
    /// Route to a random queue on the same node; requires 4.0 or later.
    #[serde(rename = "x-local-random")]
    #[schemars(extend("x-help-zh" = "路由到同一节点上的随机队列，需要 4.0 或更高版本"))]
    LocalRandom,
}

impl ExchangeType {
    /// The name that the values and RabbitMQ use.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Direct => "direct",
            Self::Topic => "topic",
            Self::Fanout => "fanout",
            Self::Headers => "headers",
            Self::ConsistentHash => "x-consistent-hash",
            Self::Random => "x-random",
            Self::DelayedMessage => "x-delayed-message",
            Self::RecentHistory => "x-recent-history",
            Self::JmsTopic => "x-jms-topic",
            Self::LastValue => "x-lvc",
            Self::ReverseTopic => "x-rtopic",
            Self::Deduplication => "x-message-deduplication",
            Self::ModulusHash => "x-modulus-hash",
            Self::LocalRandom => "x-local-random",
        }
    }
}

/// An exchange.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Exchange {
    /// Name of the exchange.
    #[schemars(title = "Name", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "交换机的名称。"))]
    pub name: String,
    /// `/` or a declared virtual host.
    #[serde(default = "default_vhost")]
    #[schemars(title = "Virtual host", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "虚拟主机", "x-help-zh" = "/ 或已声明的虚拟主机。"))]
    pub vhost: String,
    /// How the exchange routes messages.
    #[serde(default, rename = "type")]
    #[schemars(title = "Type")]
    #[schemars(extend("x-title-zh" = "类型", "x-help-zh" = "交换机路由消息的方式。"))]
    pub kind: ExchangeType,
    /// Keep the exchange when the cluster restarts.
    #[serde(default = "enabled")]
    #[schemars(title = "Durable")]
    #[schemars(extend("x-title-zh" = "持久化", "x-help-zh" = "集群重启后保留交换机。"))]
    pub durable: bool,
    /// Delete the exchange when its last binding is removed.
    #[serde(default)]
    #[schemars(title = "Auto-delete")]
    #[schemars(extend("x-title-zh" = "自动删除", "x-help-zh" = "最后一个绑定移除后删除交换机。"))]
    pub auto_delete: bool,
    /// Accept messages only from other exchanges.
    #[serde(default)]
    #[schemars(title = "Internal")]
    #[schemars(extend("x-title-zh" = "内部", "x-help-zh" = "只接受来自其他交换机的消息。"))]
    pub internal: bool,
    /// Optional arguments, such as `alternate-exchange`.
    #[serde(default, deserialize_with = "arguments::deserialize")]
    #[schemars(title = "Arguments", schema_with = "arguments::schema")]
    #[schemars(extend("x-title-zh" = "参数", "x-help-zh" = "可选参数，如 alternate-exchange。"))]
    pub arguments: PassThroughObject,
}

/// A durable queue or stream.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Queue {
    /// Name of the queue.
    #[schemars(title = "Name", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "队列的名称。"))]
    pub name: String,
    /// `/` or a declared virtual host.
    #[serde(default = "default_vhost")]
    #[schemars(title = "Virtual host", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "虚拟主机", "x-help-zh" = "/ 或已声明的虚拟主机。"))]
    pub vhost: String,
    /// Queue type (`x-queue-type`).
    #[serde(default, rename = "type")]
    #[schemars(title = "Type")]
    #[schemars(extend("x-title-zh" = "类型", "x-help-zh" = "队列类型（x-queue-type）。"))]
    pub kind: QueueType,
    /// Optional arguments, such as `x-message-ttl`.
    #[serde(default, deserialize_with = "arguments::deserialize")]
    #[schemars(title = "Arguments", schema_with = "arguments::schema")]
    #[schemars(extend("x-title-zh" = "参数", "x-help-zh" = "可选参数，如 x-message-ttl。"))]
    pub arguments: PassThroughObject,
    /// Redeliveries after which a quorum queue dead-letters or drops a message (`x-delivery-limit`). -1 means no limit. 0 means 20
    /// with a dead-letter target, and otherwise the default of the cluster, which in a new one is no limit.
    #[serde(default)]
    #[schemars(title = "Delivery limit", range(min = -1, max = 1_000_000))]
    #[schemars(extend("x-title-zh" = "投递次数上限", "x-help-zh" = "仲裁队列重新投递多少次后将消息转为死信或丢弃（x-delivery-limit）。-1 表示不限。0 表示：有死信目标时为 20，否则使用集群的默认值（新建集群不限次数）。"))]
    pub delivery_limit: i32,
    /// Declared exchange that receives rejected and expired messages, and those over the delivery limit. Without one, they are dropped.
    #[serde(default)]
    #[schemars(title = "Dead-letter exchange", length(max = 255))]
    #[schemars(extend("x-title-zh" = "死信交换机", "x-help-zh" = "接收被拒绝、过期及超过投递次数上限的消息的已声明交换机。未设置时这些消息将被丢弃。"))]
    pub dead_letter_exchange: String,
    /// Routing key of dead-lettered messages. Without a dead-letter exchange, the name of the declared queue that receives them.
    #[serde(default)]
    #[schemars(title = "Dead-letter routing key", length(max = 255))]
    #[schemars(extend("x-title-zh" = "死信路由键", "x-help-zh" = "死信消息的路由键。未设置死信交换机时，为接收死信的已声明队列的名称。"))]
    pub dead_letter_routing_key: String,
}

impl Queue {
    /// The queue's `arguments`, plus the `x-` arguments derived from its type, delivery limit and dead-letter fields.
    #[must_use]
    pub fn all_arguments(&self) -> PassThroughObject {
        let mut arguments = self.arguments.clone();
        let mut set = |key: &str, value: serde_json::Value| arguments.insert(key.to_owned(), value);
        set("x-queue-type", self.kind.name().into());
        if self.delivery_limit != 0 {
            set("x-delivery-limit", self.delivery_limit.into());
        }
        if !self.dead_letter_routing_key.is_empty() {
            set(
                "x-dead-letter-routing-key",
                self.dead_letter_routing_key.as_str().into(),
            );
        }
        if !(self.dead_letter_exchange.is_empty() && self.dead_letter_routing_key.is_empty()) {
            set(
                "x-dead-letter-exchange",
                self.dead_letter_exchange.as_str().into(),
            );
        }
        arguments
    }
}

/// The kind of object that a binding routes to.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum DestinationType {
    /// A queue or stream.
    #[default]
    #[serde(rename = "queue")]
    #[schemars(extend("x-help-zh" = "队列或流"))]
    Queue,
    /// Another exchange.
    #[serde(rename = "exchange")]
    #[schemars(extend("x-help-zh" = "另一个交换机"))]
    Exchange,
}

impl DestinationType {
    /// The name that the values and RabbitMQ use.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Queue => "queue",
            Self::Exchange => "exchange",
        }
    }
}

/// A binding.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Binding {
    /// `/` or a declared virtual host.
    #[serde(default = "default_vhost")]
    #[schemars(title = "Virtual host", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "虚拟主机", "x-help-zh" = "/ 或已声明的虚拟主机。"))]
    pub vhost: String,
    /// A declared exchange, or a built-in one such as `amq.topic`.
    #[schemars(title = "Source exchange", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "源交换机", "x-help-zh" = "已声明的交换机，或 amq.topic 等内置交换机。"))]
    pub source: String,
    /// A declared queue or exchange.
    #[schemars(title = "Destination", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "目标", "x-help-zh" = "已声明的队列或交换机。"))]
    pub destination: String,
    /// Whether the destination is a queue or an exchange.
    #[serde(default)]
    #[schemars(title = "Destination type")]
    #[schemars(extend("x-title-zh" = "目标类型", "x-help-zh" = "目标是队列还是交换机。"))]
    pub destination_type: DestinationType,
    /// Routing key, or a pattern for a topic exchange.
    #[serde(default)]
    #[schemars(title = "Routing key", length(max = 255))]
    #[schemars(extend("x-title-zh" = "路由键", "x-help-zh" = "路由键；对 topic 交换机则为匹配模式。"))]
    pub routing_key: String,
    /// Optional arguments, such as `x-match`.
    #[serde(default, deserialize_with = "arguments::deserialize")]
    #[schemars(title = "Arguments", schema_with = "arguments::schema")]
    #[schemars(extend("x-title-zh" = "参数", "x-help-zh" = "可选参数，如 x-match。"))]
    pub arguments: PassThroughObject,
}

/// When a federation link acknowledges a message to the upstream.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum AckMode {
    /// After this cluster confirms it; loses no messages.
    #[default]
    #[serde(rename = "on-confirm")]
    #[schemars(extend("x-help-zh" = "本集群确认之后，不丢消息"))]
    OnConfirm,
    /// After publishing it; a node failure can lose messages.
    #[serde(rename = "on-publish")]
    #[schemars(extend("x-help-zh" = "发布之后，节点故障可能丢消息"))]
    OnPublish,
    /// Never; a network failure can lose messages.
    #[serde(rename = "no-ack")]
    #[schemars(extend("x-help-zh" = "不确认，网络故障可能丢消息"))]
    NoAck,
}

impl AckMode {
    /// The name that the values and RabbitMQ use.
    #[must_use]
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::OnConfirm => "on-confirm",
            Self::OnPublish => "on-publish",
            Self::NoAck => "no-ack",
        }
    }
}

/// A federation upstream.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct FederationUpstream {
    /// Name of the upstream.
    #[schemars(title = "Name", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "上游的名称。"))]
    pub name: String,
    /// `/` or a declared virtual host.
    #[serde(default = "default_vhost")]
    #[schemars(title = "Virtual host", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "虚拟主机", "x-help-zh" = "/ 或已声明的虚拟主机。"))]
    pub vhost: String,
    /// Existing Secret that holds the AMQP URI of the upstream, including its credentials.
    #[schemars(title = "Secret", regex(pattern = NAME_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "Secret", "x-help-zh" = "存有上游 AMQP URI（含凭据）的 Secret。"))]
    pub secret_name: String,
    /// Key in the Secret.
    #[serde(default = "uri_key")]
    #[schemars(title = "Secret key", regex(pattern = SECRET_KEY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "Secret 键名", "x-help-zh" = "Secret 中的键。"))]
    pub secret_key: String,
    /// Leave empty to use the name of the federated exchange.
    #[serde(default)]
    #[schemars(title = "Upstream exchange", length(max = 255))]
    #[schemars(extend("x-title-zh" = "上游交换机", "x-help-zh" = "留空则与本地联邦交换机同名。"))]
    pub exchange: String,
    /// Leave empty to use the name of the federated queue.
    #[serde(default)]
    #[schemars(title = "Upstream queue", length(max = 255))]
    #[schemars(extend("x-title-zh" = "上游队列", "x-help-zh" = "留空则与本地联邦队列同名。"))]
    pub queue: String,
    /// When messages are acknowledged to the upstream (`ack-mode`).
    #[serde(default)]
    #[schemars(title = "Acknowledgement mode")]
    #[schemars(extend("x-title-zh" = "确认模式", "x-help-zh" = "何时向上游确认消息（ack-mode）。"))]
    pub ack_mode: AckMode,
    /// Number of federation links that a message may cross (`max-hops`).
    #[serde(default = "number::<1>")]
    #[schemars(title = "Max hops", range(min = 1, max = 100))]
    #[schemars(extend("x-title-zh" = "最大跳数", "x-help-zh" = "消息最多经过的联邦链路数（max-hops）。"))]
    pub max_hops: u32,
    /// Maximum unacknowledged messages per link (`prefetch-count`).
    #[serde(default = "number::<1000>")]
    #[schemars(title = "Prefetch count", range(min = 1, max = 65535))]
    #[schemars(extend("x-title-zh" = "预取数量", "x-help-zh" = "每条链路上未确认消息的最大数量（prefetch-count）。"))]
    pub prefetch_count: u32,
    /// Time after a disconnect at which the upstream deletes the messages buffered for this cluster (`expires`). 0 keeps them.
    #[serde(default)]
    #[schemars(title = "Buffer expiry", range(min = 0, max = 31_536_000))]
    #[schemars(extend("x-unit" = "s", "x-title-zh" = "缓冲过期时间", "x-help-zh" = "断开连接多久后上游删除为本集群缓冲的消息（expires）。0 表示一直保留。"))]
    pub expires_seconds: u32,
    /// Time after which the upstream drops a message that it could not forward (`message-ttl`). With 0, a blocked link can fill its disk.
    #[serde(default)]
    #[schemars(title = "Buffered message TTL", range(min = 0, max = 31_536_000))]
    #[schemars(extend("x-unit" = "s", "x-title-zh" = "缓冲消息 TTL", "x-help-zh" = "消息多久未能转发即被上游丢弃（message-ttl）。为 0 时，链路阻塞可能写满上游磁盘。"))]
    pub message_ttl_seconds: u32,
}

impl FederationUpstream {
    /// The value of the `federation-upstream` runtime parameter, without its `uri`.
    #[must_use]
    pub fn settings(&self) -> PassThroughObject {
        let settings: [(&str, serde_json::Value); 8] = [
            ("exchange", self.exchange.as_str().into()),
            ("queue", self.queue.as_str().into()),
            ("ack-mode", self.ack_mode.name().into()),
            ("max-hops", self.max_hops.into()),
            ("prefetch-count", self.prefetch_count.into()),
            ("expires", (u64::from(self.expires_seconds) * 1000).into()),
            (
                "message-ttl",
                (u64::from(self.message_ttl_seconds) * 1000).into(),
            ),
            // Use a quorum queue, so that messages buffered for federation survive the loss of an
            // upstream node.
            ("queue-type", QueueType::Quorum.name().into()),
        ];
        settings
            .into_iter()
            .filter(|(_, value)| *value != "" && *value != 0)
            .map(|(key, value)| (key.to_owned(), value))
            .collect()
    }
}

/// The routing keys that a user may use on a topic exchange.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct TopicPermission {
    /// Name of a declared user.
    #[schemars(title = "User", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "用户", "x-help-zh" = "已声明用户的名称。"))]
    pub user: String,
    /// `/` or a declared virtual host.
    #[serde(default = "default_vhost")]
    #[schemars(title = "Virtual host", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "虚拟主机", "x-help-zh" = "/ 或已声明的虚拟主机。"))]
    pub vhost: String,
    /// Name of the topic exchange, such as `amq.topic` for MQTT.
    #[schemars(title = "Exchange", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "交换机", "x-help-zh" = "主题交换机的名称，如 MQTT 使用的 amq.topic。"))]
    pub exchange: String,
    /// Regular expression for the routing keys that the user may publish with. Empty allows none.
    #[serde(default)]
    #[schemars(title = "Write", regex(pattern = REGEX_PATTERN))]
    #[schemars(extend("x-title-zh" = "写入", "x-help-zh" = "用户可用于发布的路由键的正则表达式。留空表示无。"))]
    pub write: String,
    /// Regular expression for the routing keys that the user may subscribe to. Empty allows none.
    #[serde(default)]
    #[schemars(title = "Read", regex(pattern = REGEX_PATTERN))]
    #[schemars(extend("x-title-zh" = "读取", "x-help-zh" = "用户可订阅的路由键的正则表达式。留空表示无。"))]
    pub read: String,
}

/// A shovel. It acknowledges a message after the destination has confirmed it.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Shovel {
    /// Name of the shovel.
    #[schemars(title = "Name", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "名称", "x-help-zh" = "Shovel 的名称。"))]
    pub name: String,
    /// `/` or a declared virtual host.
    #[serde(default = "default_vhost")]
    #[schemars(title = "Virtual host", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "虚拟主机", "x-help-zh" = "/ 或已声明的虚拟主机。"))]
    pub vhost: String,
    /// Queue to take messages from.
    #[schemars(title = "Source queue", regex(pattern = ENTITY_PATTERN), length(max = 255))]
    #[schemars(extend("x-title-zh" = "源队列", "x-help-zh" = "从中取出消息的队列。"))]
    pub source_queue: String,
    /// Secret with the AMQP URI of the source. Leave empty for this virtual host.
    #[serde(default)]
    #[schemars(title = "Source Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "源 Secret", "x-help-zh" = "存有源端 AMQP URI 的 Secret。留空表示本虚拟主机。"))]
    pub source_secret_name: String,
    /// Key in the source Secret.
    #[serde(default = "uri_key")]
    #[schemars(title = "Source Secret key", regex(pattern = SECRET_KEY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "源 Secret 键名", "x-help-zh" = "源 Secret 中的键。"))]
    pub source_secret_key: String,
    /// Queue to publish to. Set either this or the destination exchange.
    #[serde(default)]
    #[schemars(title = "Destination queue", length(max = 255))]
    #[schemars(extend("x-title-zh" = "目标队列", "x-help-zh" = "发布到的队列。与目标交换机二选一。"))]
    pub destination_queue: String,
    /// Exchange to publish to. Messages that match no binding are dropped.
    #[serde(default)]
    #[schemars(title = "Destination exchange", length(max = 255))]
    #[schemars(extend("x-title-zh" = "目标交换机", "x-help-zh" = "发布到的交换机。不匹配任何绑定的消息将被丢弃。"))]
    pub destination_exchange: String,
    /// Routing key for the destination exchange. Leave empty to keep the original one.
    #[serde(default)]
    #[schemars(title = "Destination routing key", length(max = 255))]
    #[schemars(extend("x-title-zh" = "目标路由键", "x-help-zh" = "目标交换机的路由键。留空则保留原路由键。"))]
    pub destination_routing_key: String,
    /// Secret with the AMQP URI of the destination. Leave empty for this virtual host.
    #[serde(default)]
    #[schemars(title = "Destination Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "目标 Secret", "x-help-zh" = "存有目标端 AMQP URI 的 Secret。留空表示本虚拟主机。"))]
    pub destination_secret_name: String,
    /// Key in the destination Secret.
    #[serde(default = "uri_key")]
    #[schemars(title = "Destination Secret key", regex(pattern = SECRET_KEY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "目标 Secret 键名", "x-help-zh" = "目标 Secret 中的键。"))]
    pub destination_secret_key: String,
}

impl Shovel {
    /// The value of the `shovel` runtime parameter, without its URIs.
    #[must_use]
    pub fn settings(&self) -> PassThroughObject {
        [
            ("ack-mode", AckMode::OnConfirm.name()),
            ("src-queue", &self.source_queue),
            ("dest-queue", &self.destination_queue),
            ("dest-exchange", &self.destination_exchange),
            ("dest-exchange-key", &self.destination_routing_key),
        ]
        .into_iter()
        .filter(|(_, value)| !value.is_empty())
        .map(|(key, value)| (key.to_owned(), value.into()))
        .collect()
    }
}

/// A definitions file in a Secret or a ConfigMap.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct DefinitionsFile {
    /// Secret that holds the file. Use a Secret if the file has users or URIs.
    #[schemars(title = "Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "Secret", "x-help-zh" = "存有该文件的 Secret。文件包含用户或 URI 时请使用 Secret。", "x-widget" = "secret", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub secret_name: String,
    /// ConfigMap that holds the file, instead of a Secret.
    #[schemars(title = "ConfigMap", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "ConfigMap", "x-help-zh" = "存有该文件的 ConfigMap，与 Secret 二选一。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub config_map_name: String,
    /// Key of the file in the Secret or ConfigMap.
    #[schemars(title = "Key", regex(pattern = SECRET_KEY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "键名", "x-help-zh" = "该文件在 Secret 或 ConfigMap 中的键。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub key: String,
}

impl DefinitionsFile {
    /// Whether a Secret or a ConfigMap with a definitions file is configured.
    #[must_use]
    pub fn is_set(&self) -> bool {
        !(self.secret_name.is_empty() && self.config_map_name.is_empty())
    }
}

impl Default for DefinitionsFile {
    fn default() -> Self {
        Self {
            secret_name: String::new(),
            config_map_name: String::new(),
            key: "definitions.json".to_owned(),
        }
    }
}
