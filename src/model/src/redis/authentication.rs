//! Client authentication: the password, its source, and ACL users.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::patterns;
use crate::fields::{NAME_OR_EMPTY_PATTERN, NAME_PATTERN};

/// The password's key in a Secret that the chart generates, and its file name in pods.
pub const PASSWORD_KEY: &str = "password";
/// Prepended to the password's Secret key or file name to get that of the previous password.
pub const PREVIOUS_PREFIX: &str = "previous-";
/// The name of the file with the previous password in pods.
pub const PREVIOUS_PASSWORD_KEY: &str = "previous-password";
/// Matches a valid key of a Kubernetes Secret.
pub const SECRET_KEY_PATTERN: &str = "^[-._a-zA-Z0-9]+$";

/// The source of the Redis password.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum PasswordSource {
    /// Generate it at install time, in a Secret that survives upgrades and uninstall.
    #[schemars(extend("x-help-zh" = "安装时生成，存于升级不会更改、卸载后仍保留的 Secret"))]
    Generated,
    /// Read it from an existing Secret.
    #[schemars(extend("x-help-zh" = "来自已有的 Secret"))]
    Secret,
    /// No password; any client that can connect has full access.
    #[schemars(extend("x-help-zh" = "没有密码，能连接服务器者可做任何操作"))]
    None,
}

/// Password authentication of clients.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Authentication {
    /// Source of the client password (`requirepass`).
    #[schemars(title = "Password source")]
    #[schemars(extend("x-title-zh" = "密码来源", "x-help-zh" = "客户端密码的来源（requirepass）。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub source: PasswordSource,
    /// Name of the existing Secret that holds the password.
    #[schemars(title = "Password Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".source == Secret", "x-required" = true, "x-widget" = "secret", "x-title-zh" = "密码 Secret", "x-help-zh" = "存有密码的 Secret 的名称。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub secret_name: String,
    /// Key of the password in the Secret; its value must be one non-empty line. On version 6.0 or later, a password under
    /// `previous-KEY` is also accepted, for rotation.
    #[schemars(title = "Password key", regex(pattern = SECRET_KEY_PATTERN), length(max = 244))]
    #[schemars(extend("x-visible-if" = ".source == Secret", "x-title-zh" = "密码键名", "x-help-zh" = "Secret 中存有密码的键，内容为非空的一行。自 6.0 起，名称前加 previous- 的键中的旧密码仍可使用。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub secret_key: String,
    /// Additional ACL users, each with a password from a Secret (version 6.0 or later). A changed password applies without a restart.
    #[serde(default)]
    #[schemars(title = "ACL users", length(max = 64))]
    #[schemars(extend("x-title-zh" = "ACL 用户", "x-help-zh" = "附加的 ACL 用户，密码来自 Secret（6.0 或更高版本）。更改密码无需重启。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub users: Vec<User>,
    /// A Secret that the pods mount whole. Users with this `secretName` are added, changed and removed without a restart.
    #[schemars(title = "Shared Secret of ACL users", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "ACL 用户共用的 Secret", "x-help-zh" = "Pod 完整挂载的 Secret。secretName 为该 Secret 的用户，添加、修改和删除均无需重启。", "x-level" = "advanced", "x-since" = "0.3.0", "x-mutability" = "restart"))]
    #[serde(default)]
    pub users_secret_name: String,
}

/// An ACL user.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct User {
    /// User name for `AUTH`.
    #[schemars(
        title = "Name",
        regex(pattern = patterns::USER),
        length(max = 64)
    )]
    #[schemars(extend("x-title-zh" = "用户名", "x-help-zh" = "AUTH 使用的用户名。"))]
    pub name: String,
    /// Permissions in `ACL SETUSER` syntax, such as `~orders:* +@all -@dangerous`, without quotes, backslashes or passwords.
    #[schemars(
        title = "ACL rules",
        regex(pattern = patterns::ACL_RULES),
        length(max = 900)
    )]
    #[schemars(extend("x-title-zh" = "ACL 规则", "x-help-zh" = "ACL SETUSER 语法的权限，如 ~orders:* +@all -@dangerous，不能包含引号、反斜杠或密码。"))]
    pub rules: String,
    /// Name of the existing Secret that holds the user's password.
    #[schemars(title = "Password Secret", regex(pattern = NAME_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "密码 Secret", "x-help-zh" = "存有该用户密码的 Secret 的名称。"))]
    pub secret_name: String,
    /// Key of the password in the Secret, `password` by default. A password under `previous-KEY` is also accepted, for rotation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String", title = "Password key", regex(pattern = SECRET_KEY_PATTERN), length(max = 244))]
    #[schemars(extend("x-title-zh" = "密码键名", "x-help-zh" = "Secret 中存有密码的键，默认为 password。轮换期间 previous-KEY 键中的密码也可使用。"))]
    pub secret_key: Option<String>,
}

impl Default for Authentication {
    fn default() -> Self {
        Self {
            source: PasswordSource::Generated,
            secret_name: String::new(),
            secret_key: PASSWORD_KEY.to_owned(),
            users: Vec::new(),
            users_secret_name: String::new(),
        }
    }
}
