//! The manifest field `accessControl.users` of the RocketMQ chart.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The name of a topic or a consumer group, or a prefix followed by `*`.
const RESOURCE_PATTERN: &str = r"^([A-Za-z0-9_%|-]+\*?|\*)$";

/// Fields of `accessControl`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[non_exhaustive]
pub struct DeclaredUsers {
    /// Application users and their permissions, on every broker. Removing an entry deletes the user. Requires RocketMQ 5.3.3 or later.
    #[schemars(title = "Users", length(max = 64))]
    #[schemars(extend("x-title-zh" = "用户", "x-help-zh" = "应用用户及其权限，作用于每个 Broker。移除条目会删除该用户。需要 RocketMQ 5.3.3 或更高版本。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.6.0"))]
    pub users: Vec<DeclaredUser>,
}

/// An application user.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[non_exhaustive]
pub struct DeclaredUser {
    /// The user name, which clients use as their access key.
    #[schemars(regex(pattern = r"^[A-Za-z0-9][A-Za-z0-9._-]*$"), length(max = 64))]
    #[schemars(title = "Name", extend("x-title-zh" = "名称", "x-help-zh" = "用户名，即客户端的 accessKey。"))]
    pub name: String,
    /// Existing Secret that holds the user's secret key.
    #[schemars(
        regex(pattern = r"^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"),
        length(max = 253)
    )]
    #[schemars(title = "Secret", extend("x-widget" = "secret", "x-title-zh" = "Secret", "x-help-zh" = "存有该用户密钥的 Secret。"))]
    pub secret_name: String,
    /// Key in that Secret. The default is `secretKey`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(
        regex(pattern = r"^([A-Za-z0-9_][A-Za-z0-9._-]*)?$"),
        length(max = 253)
    )]
    #[schemars(title = "Key in the Secret", extend("x-title-zh" = "Secret 中的键", "x-help-zh" = "该 Secret 中的键，默认为 secretKey。"))]
    pub secret_key: String,
    /// Topics that the user may send to. A trailing `*` matches any suffix.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), inner(regex(pattern = RESOURCE_PATTERN), length(max = 127)))]
    #[schemars(title = "Publish to", extend("x-title-zh" = "可发送的主题", "x-help-zh" = "该用户可以发送消息的主题。末尾的 * 匹配任意后缀。"))]
    pub publish: Vec<String>,
    /// Topics that the user may consume, in one of its `groups`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), inner(regex(pattern = RESOURCE_PATTERN), length(max = 127)))]
    #[schemars(title = "Subscribe to", extend("x-title-zh" = "可订阅的主题", "x-help-zh" = "该用户可以通过 groups 中的消费组消费的主题。"))]
    pub subscribe: Vec<String>,
    /// Consumer groups that the user may join.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), inner(regex(pattern = RESOURCE_PATTERN), length(max = 255)))]
    #[schemars(title = "Consumer groups", extend("x-title-zh" = "消费组", "x-help-zh" = "该用户可以加入的消费组。"))]
    pub groups: Vec<String>,
}
