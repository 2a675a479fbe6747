//! RocketMQ ACL: the credentials with which servers and operations sign requests, and whether unsigned requests are refused.
//!
//! Brokers from 5.3.3 store users themselves (ACL 2.0). RocketMQ 4 brokers read them from a file (ACL 1.0), which the pod generates from
//! the Secret at startup.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::NAME_OR_EMPTY_PATTERN;

/// The Secret key that holds the administrator's access key (user name).
pub const ACCESS_KEY: &str = "accessKey";
/// The Secret key that holds the administrator's secret key, which signs requests.
pub const SECRET_KEY: &str = "secretKey";
/// The Secret key that holds application accounts, in the format of RocketMQ's `plain_acl.yml`.
pub const ACCOUNTS_KEY: &str = "plain_acl.yml";
/// The name suffix of the administrator's Secret that the chart generates.
pub const GENERATED_ADMINISTRATOR: &str = "keys";

/// The name suffix of the application user's Secret that the chart generates.
pub const GENERATED_APPLICATION: &str = "application";

/// The start of the name of a generated user, from the name of its Secret. It leaves room for a hyphen and six random digits.
#[must_use]
pub fn name_stem(secret: &str) -> String {
    secret.chars().take(LONGEST_CREDENTIAL - 7).collect()
}

/// The characters allowed in an access key in addition to letters and digits.
pub const ACCESS_KEY_MARKS: &str = "._-";
/// The characters allowed in a secret key in addition to letters and digits. None is special in any file that the key is written to.
pub const SECRET_KEY_MARKS: &str = "!#$%&*+,./:;=?@^_~-";
/// The maximum length of an access key or a secret key. HMAC would first hash a key longer than 64 bytes.
pub const LONGEST_CREDENTIAL: usize = 64;

/// The image tag prefix of brokers that read their accounts from `plain_acl.yml`.
pub const READS_ACCOUNTS: &str = "4.";
/// The directory in which a pod generates `plain_acl.yml`.
///
/// It becomes the broker's home directory, so that the broker does not load the image's example accounts, whose keys are public.
pub const ACCOUNTS_HOME: &str = "/var/rocketmq/access";
/// The minimum length of access keys and secret keys in `plain_acl.yml`.
///
/// With a shorter one, the broker fails to start and logs the key (`PlainPermissionManager.buildPlainAccessResource`).
pub const SHORTEST_OF_ACCOUNTS: usize = 7;

/// Whether `text` is a valid access key or secret key. `marks` lists the characters allowed in addition to letters and digits.
#[must_use]
pub fn is_credential(text: &str, marks: &str) -> bool {
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || marks.contains(letter);
    (1..=LONGEST_CREDENTIAL).contains(&text.len()) && text.chars().all(is_allowed)
}

/// Authentication and authorization (ACL) on brokers and proxies.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct AccessControl {
    /// Secret with the administrator's `accessKey` and `secretKey`, used by servers and hook Jobs, and optionally application
    /// accounts in `plain_acl.yml`. The chart generates the Secret `FULLNAME-keys`, which an empty name selects while ACL is enforced.
    #[schemars(
        title = "Credentials Secret",
        regex(pattern = NAME_OR_EMPTY_PATTERN),
        length(max = 253)
    )]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "凭据 Secret", "x-help-zh" = "包含管理员 accessKey 和 secretKey 的 Secret，供服务器和 Hook Job 使用，也可在 plain_acl.yml 中包含应用账号。Chart 会生成 Secret FULLNAME-keys；强制 ACL 时留空即使用它。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub secret_name: String,
    /// Reject unauthenticated and unauthorized requests (`authenticationEnabled`, `authorizationEnabled`). Needs 5.3.3 or later, or
    /// 4 without replicas. On a running release, first set `accessControl.secretName` and give clients their credentials.
    #[schemars(title = "Enforce ACL")]
    #[schemars(extend("x-title-zh" = "强制 ACL", "x-help-zh" = "拒绝未认证或未授权的请求（authenticationEnabled、authorizationEnabled）。需要 5.3.3 或更高版本，或没有副本的 4.x。对运行中的 Release，请先设置 accessControl.secretName 并为客户端配置凭据。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub enforced: bool,
    /// Application users and their permissions, on every broker. Removing an entry deletes the user. Requires RocketMQ 5.3.3 or later.
    #[schemars(title = "Users", length(max = 64))]
    #[schemars(extend("x-title-zh" = "用户", "x-help-zh" = "应用用户及其权限，作用于每个 Broker。移除条目会删除该用户。需要 RocketMQ 5.3.3 或更高版本。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.6.0"))]
    #[serde(default)]
    pub users: Vec<DeclaredUser>,
}

impl Default for AccessControl {
    fn default() -> Self {
        Self {
            secret_name: String::new(),
            enforced: true,
            users: Vec::new(),
        }
    }
}

impl AccessControl {
    /// Whether brokers with this image tag use file-based ACL 1.0. They then have no user store and do not sign their own requests.
    #[must_use]
    pub fn reads_accounts(&self, tag: &str) -> bool {
        (self.enforced || !self.secret_name.is_empty()) && tag.starts_with(READS_ACCOUNTS)
    }
}

/// The name of a topic or a consumer group, or a prefix followed by `*`.
const RESOURCE_PATTERN: &str = r"^([A-Za-z0-9_%|-]+\*?|\*)$";

/// An application user.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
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

impl DeclaredUser {
    /// The generated user of the connection Secret. The wildcards also cover retry, dead-letter and trace topics.
    #[must_use]
    pub fn application(name: &str, secret_name: &str) -> Self {
        let all = || vec!["*".to_owned()];
        Self {
            name: name.to_owned(),
            secret_name: secret_name.to_owned(),
            secret_key: String::new(),
            publish: all(),
            subscribe: all(),
            groups: all(),
        }
    }
}
