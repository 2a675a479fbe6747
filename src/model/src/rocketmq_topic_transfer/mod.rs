//! The values of the operation chart `rocketmq-topic-transfer`: the topics to move, the source and target broker groups, and the handling
//! of undelivered messages.

pub(crate) mod rules;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::hook::HookJobSettings;
use crate::fields::network::JobNetworkPolicy;
use crate::fields::root::CommonValues;
use crate::fields::{
    IMAGE_REGISTRY_PATTERN, NAME_OR_EMPTY_PATTERN, NAME_PATTERN, annotations_schema, labels_schema,
};
use crate::rocketmq::NameServerAddress;
use crate::rocketmq::names::{ReleaseObjectNames, full_name};

/// The chart's name.
pub const CHART: &str = "rocketmq-topic-transfer";

/// Matches a user topic's name. Brokers accept at most 127 of these characters; names with `%` are reserved for RocketMQ's own topics.
pub(crate) const TOPIC_PATTERN: &str = "^[A-Za-z0-9_-]*$";
/// Matches `RELEASE` or `RELEASE/FULLNAME`, or the empty string.
pub(crate) const RELEASE_PATTERN: &str = crate::fields::RELEASE_PATTERN;
/// Matches a namespace name, or the empty string.
pub(crate) const NAMESPACE_PATTERN: &str = "^([a-z0-9]([a-z0-9-]*[a-z0-9])?)?$";
/// Matches a RocketMQ cluster name or broker group name, or the empty string.
pub const CLUSTER_PATTERN: &str = "^[A-Za-z0-9_.-]*$";
/// The shortest client route refresh interval that a transfer may assume, in seconds.
pub const LEAST_ROUTE_REFRESH_SECONDS: u32 = 5;
/// The seconds allowed for a transfer apart from the drain: waiting for clients, and running and rolling back the steps.
pub const TRANSFER_SECONDS: u32 = 1_200;
/// The number of client route refresh intervals that a transfer and its rollback wait for.
pub const LOOKS_AT_ROUTES: u32 = 10;
/// The seconds that the default Job deadline adds to the estimate.
pub const DEADLINE_MARGIN_SECONDS: u32 = 600;

/// The source or the target of a transfer: broker groups of a release or of a RocketMQ cluster.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct TransferEndpoint {
    /// Release of the `rocketmq` chart, as `RELEASE/FULLNAME` if its names are overridden. Leave empty to select brokers by `cluster`.
    #[schemars(title = "Release name", regex(pattern = RELEASE_PATTERN), length(max = 117))]
    #[schemars(extend("x-title-zh" = "Release 名称", "x-help-zh" = "chart rocketmq 的一个 Release；名称被覆盖时写作 RELEASE/FULLNAME。留空表示由 cluster 指定。", "x-level" = "basic", "x-mutability" = "transfer_topic"))]
    pub release: String,
    /// Namespace of that release. Leave empty for the current namespace.
    #[schemars(title = "Namespace", regex(pattern = NAMESPACE_PATTERN), length(max = 63))]
    #[schemars(extend("x-widget" = "namespace", "x-title-zh" = "命名空间", "x-help-zh" = "该 Release 所在的命名空间，留空表示相同。", "x-level" = "basic", "x-mutability" = "transfer_topic"))]
    pub namespace: String,
    /// RocketMQ cluster name (`brokerClusterName`). The cluster need not be managed by midships.
    #[schemars(title = "Cluster name", regex(pattern = CLUSTER_PATTERN), length(max = 64))]
    #[schemars(extend("x-title-zh" = "集群名", "x-help-zh" = "集群的名称，即 Broker 注册的 brokerClusterName，不限由谁运行。", "x-level" = "advanced", "x-mutability" = "transfer_topic"))]
    pub cluster: String,
    /// Broker group names (`brokerName`). Leave empty for all groups.
    #[schemars(title = "Broker groups", inner(regex(pattern = CLUSTER_PATTERN), length(min = 1, max = 255)), length(max = 64), extend("uniqueItems" = true))]
    #[schemars(extend("x-title-zh" = "Broker 组", "x-help-zh" = "组的名称 brokerName。留空表示全部。", "x-level" = "advanced", "x-mutability" = "transfer_topic"))]
    pub groups: Vec<String>,
}

/// The name servers that list the brokers of both the source and the target.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct NameServers {
    /// Name server addresses as `host:port`; one is enough to discover the rest. Leave empty for the first name server of the
    /// source release.
    #[schemars(title = "Addresses", length(max = 32), extend("uniqueItems" = true))]
    #[schemars(extend("x-title-zh" = "地址", "x-help-zh" = "host:port 列表，一个即可，其余由 Broker 告知。留空表示源 Release 的第一个 NameServer。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub addresses: Vec<NameServerAddress>,
}

/// The action that the transfer chart performs.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum TransferAction {
    /// Transfer the topic to the target.
    #[schemars(extend("x-help-zh" = "将主题迁移到目标"))]
    Transfer,
    /// Roll back an unfinished transfer, if that is still possible.
    #[schemars(extend("x-help-zh" = "回滚尚未完成的迁移（若仍可回滚）"))]
    TakeBack,
}

/// How the topic on the source is treated after the transfer.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum SourceTopicPolicy {
    /// Delete the source topic and the consumer groups that nothing else uses.
    #[schemars(extend("x-help-zh" = "在源端删除主题及不再使用的消费组"))]
    Delete,
    /// Keep the source topic, read-only.
    #[schemars(extend("x-help-zh" = "在源端保留为只读"))]
    KeepReadOnly,
}

/// How a transfer treats an ordered topic.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum OrderedTopicPolicy {
    /// Refuse to transfer an ordered topic.
    #[schemars(extend("x-help-zh" = "拒绝迁移"))]
    Refuse,
    /// Transfer it. Messages with the same key are temporarily split between source and target.
    #[schemars(extend("x-help-zh" = "迁移；前后发送的同一键的消息会暂时位于两处"))]
    Move,
}

/// How a transfer treats delayed or transactional messages that have not been delivered.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum PendingMessagePolicy {
    /// Wait until they are delivered.
    #[schemars(extend("x-help-zh" = "等待"))]
    Wait,
    /// Refuse to start while any exist, and wait for those that arrive later.
    #[schemars(extend("x-help-zh" = "存在时不开始迁移，之后出现的则等待"))]
    Refuse,
    /// Discard them with the source topic.
    #[schemars(extend("x-help-zh" = "随主题丢弃"))]
    Discard,
}

/// How a transfer treats the retry messages of a consumer group that leaves the source.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum RetryMessagePolicy {
    /// Wait until they are delivered.
    #[schemars(extend("x-help-zh" = "等待"))]
    Wait,
    /// Discard them with the consumer group.
    #[schemars(extend("x-help-zh" = "随消费组丢弃"))]
    Discard,
}

/// How a transfer treats the dead letters of a consumer group that leaves the source.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum DeadLetterPolicy {
    /// Keep the dead-letter topic on the source.
    #[schemars(extend("x-help-zh" = "死信主题保留在源端"))]
    Keep,
    /// Refuse to start while any exist.
    #[schemars(extend("x-help-zh" = "存在时不开始迁移"))]
    Refuse,
    /// Discard them with the consumer group.
    #[schemars(extend("x-help-zh" = "随消费组丢弃"))]
    Discard,
}

/// How a transfer treats broadcasting consumer groups.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum BroadcastConsumerPolicy {
    /// Refuse to start while such a consumer is connected.
    #[schemars(extend("x-help-zh" = "有成员在线时不开始迁移"))]
    Refuse,
    /// Do not wait for them; only the consumers store their offsets.
    #[schemars(extend("x-help-zh" = "不等待；只有成员自己知道进度"))]
    Ignore,
}

/// How a transfer treats consumer groups that use POP consumption.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum PopConsumerPolicy {
    /// Wait for in-flight messages that may be redelivered.
    #[schemars(extend("x-help-zh" = "等待已取出、可能需重新投递的消息"))]
    Wait,
    /// Refuse to start while such a consumer is connected.
    #[schemars(extend("x-help-zh" = "有成员在线时不开始迁移"))]
    Refuse,
}

/// The policies for messages that brokers store outside the topic, such as delayed messages and
/// dead letters.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct MessagePolicies {
    /// How to handle delayed and scheduled messages. Brokers do not report delayed messages per topic.
    #[schemars(title = "Delayed messages")]
    #[schemars(extend("x-title-zh" = "延迟消息", "x-help-zh" = "延迟或定时消息。Broker 不会说明延迟消息属于哪个主题。", "x-level" = "advanced", "x-mutability" = "transfer_topic"))]
    pub delayed: PendingMessagePolicy,
    /// How to handle half messages of open transactions. Brokers do not report them per topic.
    #[schemars(title = "Half messages")]
    #[schemars(extend("x-title-zh" = "半消息", "x-help-zh" = "未结束事务的半消息。Broker 不会说明其所属主题。", "x-level" = "advanced", "x-mutability" = "transfer_topic"))]
    pub half: PendingMessagePolicy,
    /// How to handle retry messages (`%RETRY%`) of consumer groups that are removed from the source.
    #[schemars(title = "Retry messages")]
    #[schemars(extend("x-title-zh" = "重试消息", "x-help-zh" = "如何处理将从源端移除的消费组的重试消息（%RETRY%）。", "x-level" = "advanced", "x-mutability" = "transfer_topic"))]
    pub retry: RetryMessagePolicy,
    /// How to handle dead-letter messages (`%DLQ%`) of consumer groups that are removed from the source.
    #[schemars(title = "Dead letters")]
    #[schemars(extend("x-title-zh" = "死信", "x-help-zh" = "如何处理将从源端移除的消费组的死信（%DLQ%）。", "x-level" = "advanced", "x-mutability" = "transfer_topic"))]
    pub dead_letters: DeadLetterPolicy,
}

/// The policies for broadcasting and POP consumer groups.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ConsumerPolicies {
    /// How to handle consumer groups in `BROADCASTING` mode.
    #[schemars(title = "Broadcasting consumers")]
    #[schemars(extend("x-title-zh" = "广播消费组", "x-help-zh" = "如何处理广播模式的消费组。", "x-level" = "advanced", "x-mutability" = "transfer_topic"))]
    pub broadcasting: BroadcastConsumerPolicy,
    /// How to handle consumer groups in POP mode.
    #[schemars(title = "POP consumers")]
    #[schemars(extend("x-title-zh" = "POP 消费组", "x-help-zh" = "如何处理 POP 模式的消费组。", "x-level" = "advanced", "x-mutability" = "transfer_topic"))]
    pub pop: PopConsumerPolicy,
}

/// The credentials with which the transfer authenticates to the brokers.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct AccessControl {
    /// Secret with the `accessKey` and `secretKey` of the source's administrator. Leave empty for the generated keys of the source
    /// release, if it has them in this namespace.
    #[schemars(title = "Credentials Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "凭据 Secret", "x-help-zh" = "包含源端管理员 accessKey 和 secretKey 的 Secret。留空则使用源 Release 在本命名空间中生成的密钥（如有）。", "x-level" = "basic", "x-mutability" = "online"))]
    pub secret_name: String,
    /// The same for the target, if it has another administrator. Leave empty for the generated keys of the target release.
    #[serde(default)]
    #[schemars(title = "Target's credentials Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "目标端凭据 Secret", "x-help-zh" = "目标端的管理员不同时，包含其密钥的 Secret。留空则使用目标 Release 生成的密钥。", "x-level" = "basic", "x-mutability" = "online", "x-since" = "0.8.0"))]
    pub target_secret_name: String,
}

/// The certificates with which the transfer verifies TLS connections to the servers.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Tls {
    /// Secret whose `ca.crt` holds the CAs of all source and target servers. Leave empty for plaintext connections.
    #[schemars(title = "CA Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "CA Secret", "x-help-zh" = "Secret 的名称，其键 ca.crt 为所有这些服务器证书的 CA。留空表示使用明文。", "x-level" = "basic", "x-mutability" = "online"))]
    pub secret_name: String,
}

/// Values of the `rocketmq-topic-transfer` chart.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(transform = crate::fields::restarts::nothing)]
pub struct Values {
    /// Run the transfer, or roll back an unfinished one.
    #[schemars(title = "Action")]
    #[schemars(extend("x-title-zh" = "动作", "x-help-zh" = "执行迁移，或回滚尚未完成的迁移。", "x-level" = "advanced", "x-mutability" = "transfer_topic"))]
    pub action: TransferAction,
    /// Name of the topic to transfer. Required unless `topics` is set.
    #[schemars(title = "Topic", regex(pattern = TOPIC_PATTERN), length(max = 127))]
    #[schemars(extend("x-title-zh" = "主题", "x-help-zh" = "要迁移的主题。未设置 topics 时必填。", "x-level" = "basic", "x-mutability" = "transfer_topic"))]
    pub topic: String,
    /// Several topics to transfer, one after another. All are checked before the first one moves.
    #[serde(default)]
    #[schemars(title = "Topics", inner(regex(pattern = TOPIC_PATTERN), length(min = 1, max = 127)), length(max = 500), extend("uniqueItems" = true))]
    #[schemars(extend("x-title-zh" = "主题列表", "x-help-zh" = "依次迁移的多个主题。迁移第一个之前会先检查全部主题。", "x-level" = "advanced", "x-mutability" = "transfer_topic", "x-since" = "0.2.0"))]
    pub topics: Vec<String>,
    /// Broker groups that currently host the topic.
    #[schemars(title = "Source", extend("x-title-zh" = "源", "x-help-zh" = "当前承载该主题的 Broker 组。"))]
    pub source: TransferEndpoint,
    /// Broker groups that receive the topic. They must use the same name servers as the source.
    #[schemars(title = "Target", extend("x-title-zh" = "目标", "x-help-zh" = "主题迁移到的 Broker 组，须与源共用 NameServer。"))]
    pub target: TransferEndpoint,
    /// Name servers shared by source and target.
    #[schemars(title = "Name servers", extend("x-title-zh" = "NameServer", "x-help-zh" = "用于找到两端的 NameServer。"))]
    pub name_servers: NameServers,
    /// Credentials for brokers with ACL enabled.
    #[schemars(title = "Access control", extend("x-title-zh" = "访问控制", "x-help-zh" = "用于访问已启用 ACL 的 Broker 的凭据。"))]
    pub access_control: AccessControl,
    /// CAs for servers that use TLS.
    #[schemars(title = "TLS", extend("x-title-zh" = "TLS", "x-help-zh" = "用于验证 TLS 服务器的 CA。"))]
    pub tls: Tls,
    /// Whether to delete the source topic after the transfer or keep it read-only.
    #[schemars(title = "Source topic cleanup")]
    #[schemars(extend("x-title-zh" = "源主题清理", "x-help-zh" = "迁移完成后删除源主题，还是保留为只读。", "x-level" = "basic", "x-mutability" = "transfer_topic"))]
    pub afterwards: SourceTopicPolicy,
    /// Allow the transfer to delete messages that no connected consumer group is reading. When false, such messages block the
    /// transfer.
    #[serde(default)]
    #[schemars(title = "Discard unread messages")]
    #[schemars(extend("x-title-zh" = "丢弃未读消息", "x-help-zh" = "允许迁移时删除没有在线消费组读取的消息。关闭时，此类消息会阻止迁移。", "x-level" = "advanced", "x-mutability" = "transfer_topic"))]
    pub discard_unread_messages: bool,
    /// Whether an ordered topic may be transferred.
    #[schemars(title = "Ordered topics")]
    #[schemars(extend("x-title-zh" = "顺序主题", "x-help-zh" = "如何处理顺序主题。", "x-level" = "advanced", "x-mutability" = "transfer_topic"))]
    pub ordered_topics: OrderedTopicPolicy,
    /// Handling of delayed, transactional, retry and dead-letter messages.
    #[schemars(title = "Pending messages", extend("x-title-zh" = "待处理消息", "x-help-zh" = "延迟、事务、重试和死信消息的处理方式。"))]
    pub messages: MessagePolicies,
    /// Handling of broadcasting and POP consumer groups.
    #[schemars(title = "Consumers", extend("x-title-zh" = "消费者", "x-help-zh" = "广播和 POP 消费组的处理方式。"))]
    pub consumers: ConsumerPolicies,
    /// How often your clients refresh topic routes (`pollNameServerInterval`). Drain waits are derived from it.
    #[schemars(title = "Client route refresh interval", range(min = LEAST_ROUTE_REFRESH_SECONDS, max = 600))]
    #[schemars(extend("x-title-zh" = "客户端路由刷新间隔", "x-help-zh" = "客户端刷新主题路由的间隔（pollNameServerInterval）。排空的等待时间由它得出。", "x-unit" = "s", "x-level" = "advanced", "x-mutability" = "online"))]
    pub client_route_refresh_seconds: u32,
    /// How long to wait for consumers to read the remaining messages on the source, or on the target during a rollback.
    #[schemars(title = "Drain timeout", range(min = 1, max = 10_080))]
    #[schemars(extend("x-title-zh" = "排空超时", "x-help-zh" = "消费者消费源端（撤回时为目标端）剩余消息的时限。", "x-unit" = "min", "x-level" = "basic", "x-mutability" = "online"))]
    pub drain_minutes: u32,
    /// Registry prepended to each image repository. Leave empty for Docker Hub.
    #[schemars(
        title = "Image registry",
        regex(pattern = IMAGE_REGISTRY_PATTERN),
        length(max = 255)
    )]
    #[schemars(extend("x-title-zh" = "镜像仓库地址", "x-help-zh" = "添加在每个镜像仓库名之前的 Registry 地址。留空则使用 Docker Hub。", "x-level" = "basic", "x-mutability" = "online"))]
    pub image_registry: String,
    /// Names of the Secrets used to pull images (`imagePullSecrets`).
    #[schemars(title = "Image pull Secrets", inner(regex(pattern = NAME_PATTERN), length(max = 253)), extend("uniqueItems" = true))]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "镜像拉取 Secret", "x-help-zh" = "拉取镜像所用 Secret 的名称（imagePullSecrets）。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub image_pull_secrets: Vec<String>,
    /// DNS domain of the Kubernetes cluster.
    #[schemars(
        title = "Cluster domain",
        regex(pattern = r"^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"),
        length(max = 60)
    )]
    #[schemars(extend("x-title-zh" = "集群域名", "x-help-zh" = "Kubernetes 集群的 DNS 域名。", "x-level" = "expert", "x-mutability" = "online"))]
    pub cluster_domain: String,
    /// Additional labels for all objects except pods.
    #[schemars(title = "Common labels", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "通用标签", "x-help-zh" = "所有对象（不含 Pod）的附加标签。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_labels: BTreeMap<String, String>,
    /// Annotations for all objects except pods.
    #[schemars(title = "Common annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "通用注解", "x-help-zh" = "所有对象（不含 Pod）的注解。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_annotations: BTreeMap<String, String>,
    /// Helm hook Job that runs the transfer.
    #[schemars(title = "Hook Job", extend("x-title-zh" = "Hook Job", "x-help-zh" = "执行迁移的 Helm Hook Job。"))]
    #[schemars(transform = crate::fields::restarts::nothing)]
    pub hook: HookJobSettings,
    /// The values that every chart has.
    #[serde(flatten)]
    pub common: CommonValues,
    /// Network policies of the Jobs.
    #[schemars(title = "Network policy")]
    #[schemars(extend("x-title-zh" = "网络策略", "x-help-zh" = "Job 的网络策略。"))]
    #[serde(default)]
    pub network_policy: JobNetworkPolicy,
    /// Confirm that the topic's clients have keys that the target accepts. When false, the transfer is refused if the target enforces
    /// access control and the users cannot be copied to it.
    #[schemars(title = "Clients have access to the target")]
    #[schemars(extend("x-title-zh" = "客户端可访问目标端", "x-help-zh" = "确认该主题的客户端持有目标端接受的密钥。关闭时，若目标端强制访问控制且无法复制用户，迁移会被拒绝。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.8.0"))]
    #[serde(default)]
    pub clients_have_access: bool,
}

/// The content of `desired.json`, which the hook reads at startup: the release's names and values.
pub type Desired = crate::desired::DesiredRelease<Values>;

impl Default for Values {
    /// The single source of the chart's defaults, from which `values.yaml` is generated.
    fn default() -> Self {
        Self {
            action: TransferAction::Transfer,
            topic: String::new(),
            topics: Vec::new(),
            source: TransferEndpoint::default(),
            target: TransferEndpoint::default(),
            name_servers: NameServers::default(),
            access_control: AccessControl::default(),
            tls: Tls::default(),
            afterwards: SourceTopicPolicy::Delete,
            discard_unread_messages: false,
            ordered_topics: OrderedTopicPolicy::Refuse,
            messages: MessagePolicies {
                delayed: PendingMessagePolicy::Wait,
                half: PendingMessagePolicy::Wait,
                retry: RetryMessagePolicy::Wait,
                dead_letters: DeadLetterPolicy::Keep,
            },
            consumers: ConsumerPolicies {
                broadcasting: BroadcastConsumerPolicy::Refuse,
                pop: PopConsumerPolicy::Wait,
            },
            client_route_refresh_seconds: 30,
            drain_minutes: 60,
            image_registry: String::new(),
            image_pull_secrets: Vec::new(),
            cluster_domain: "cluster.local".to_owned(),
            common_labels: BTreeMap::new(),
            common_annotations: BTreeMap::new(),
            hook: crate::fields::defaults::hook(),
            common: CommonValues::default(),
            network_policy: JobNetworkPolicy::default(),
            clients_have_access: false,
        }
    }
}

impl TransferEndpoint {
    /// The object names of the release, or `None` if no release is set.
    #[must_use]
    pub fn names(&self, own_namespace: &str, cluster_domain: &str) -> Option<ReleaseObjectNames> {
        let namespace = match self.namespace.as_str() {
            "" => own_namespace,
            set => set,
        };
        (!self.release.is_empty()).then(|| ReleaseObjectNames {
            full_name: full_name(&self.release),
            namespace: namespace.to_owned(),
            cluster_domain: cluster_domain.to_owned(),
        })
    }
}

impl Values {
    /// The topics in `topic` and `topics`, each once, in the order of their transfer.
    pub fn all_topics(&self) -> impl Iterator<Item = &String> {
        let others = self.topics.iter().filter(|name| **name != self.topic);
        [&self.topic]
            .into_iter()
            .chain(others)
            .filter(|name| !name.is_empty())
    }

    /// The name servers to query first: the configured addresses, or else the first name server of the source release.
    #[must_use]
    pub fn name_server_addresses(&self, own_namespace: &str) -> Vec<String> {
        if self.name_servers.addresses.is_empty() {
            let names = self.source.names(own_namespace, &self.cluster_domain);
            return names
                .map(|names| names.name_server_address(0))
                .into_iter()
                .collect();
        }
        let addresses = self.name_servers.addresses.iter();
        addresses.map(|address| address.0.clone()).collect()
    }

    /// The estimated maximum duration of the transfer of all topics in seconds, including a rollback after a failure.
    #[must_use]
    pub(crate) fn estimate_seconds(&self) -> u32 {
        let each = TRANSFER_SECONDS
            + LOOKS_AT_ROUTES * self.client_route_refresh_seconds
            + 2 * 60 * self.drain_minutes;
        each.saturating_mul(u32::try_from(self.all_topics().count().max(1)).unwrap_or(u32::MAX))
    }

    /// The Job deadline in seconds: the configured value, or else the estimate plus a margin.
    #[must_use]
    pub fn deadline_seconds(&self) -> u32 {
        match self.hook.deadline_seconds {
            0 => self.estimate_seconds() + DEADLINE_MARGIN_SECONDS,
            set => set,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_release_in_another_namespace_is_found_by_its_first_name_server() {
        let mut values = Values::default();
        values.source.release = "old".to_owned();
        let first = |values: &Values| values.name_server_addresses("shop");
        assert_eq!(
            first(&values),
            ["old-rocketmq-name-server-0.old-rocketmq-name-server.shop.svc.cluster.local:9876"]
        );
        values.source.namespace = "store".to_owned();
        assert!(first(&values)[0].contains(".store.svc."));
        values.name_servers.addresses = vec![NameServerAddress("a:1".to_owned())];
        assert_eq!(first(&values), ["a:1"]);
    }
}
