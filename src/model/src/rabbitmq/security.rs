//! The administrator account, the Erlang cookie and TLS.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::NAME_OR_EMPTY_PATTERN;
use crate::fields::certificates::CertificateIssuance;
use crate::redis::authentication::{PASSWORD_KEY, SECRET_KEY_PATTERN};

/// The internal administrator that hook Jobs, the agent and the console use.
pub(crate) const HOOK_USER: &str = "midships";

/// The source of a credential.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum SecretSource {
    /// Generate it once, in a Secret that survives upgrades and uninstall.
    #[default]
    #[schemars(extend("x-help-zh" = "生成一次，存于升级和卸载后仍保留的 Secret"))]
    Generated,
    /// Read it from an existing Secret.
    #[schemars(extend("x-help-zh" = "来自已有的 Secret"))]
    Secret,
}

/// The administrator account.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Authentication {
    /// Name of the administrator.
    #[schemars(title = "Username", regex(pattern = SECRET_KEY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "用户名", "x-help-zh" = "管理员的用户名。", "x-level" = "basic", "x-mutability" = "create-only"))]
    pub username: String,
    /// Source of the administrator password. To rotate it without a restart, update the Secret and run `helm upgrade`.
    #[schemars(title = "Password source")]
    #[schemars(extend("x-title-zh" = "密码来源", "x-help-zh" = "管理员密码的来源。更新 Secret 后执行 helm upgrade 即可轮换，无需重启。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub source: SecretSource,
    /// Name of the existing Secret that holds the password.
    #[schemars(title = "Password Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".source == Secret", "x-required" = true, "x-widget" = "secret", "x-title-zh" = "密码 Secret", "x-help-zh" = "存有密码的 Secret 的名称。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub secret_name: String,
    /// Key of the password in the Secret.
    #[schemars(title = "Password key", regex(pattern = SECRET_KEY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".source == Secret", "x-title-zh" = "密码键名", "x-help-zh" = "Secret 中存有密码的键。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub secret_key: String,
}

impl Default for Authentication {
    fn default() -> Self {
        Self {
            username: "admin".to_owned(),
            source: SecretSource::Generated,
            secret_name: String::new(),
            secret_key: PASSWORD_KEY.to_owned(),
        }
    }
}

/// The shared secret with which nodes authenticate each other.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ErlangCookie {
    /// Source of the Erlang cookie.
    #[schemars(title = "Cookie source")]
    #[schemars(extend("x-title-zh" = "Cookie 来源", "x-help-zh" = "Erlang Cookie 的来源。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub source: SecretSource,
    /// Name of the existing Secret that holds the cookie.
    #[schemars(title = "Cookie Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".source == Secret", "x-required" = true, "x-widget" = "secret", "x-title-zh" = "Cookie Secret", "x-help-zh" = "存有 Cookie 的 Secret 的名称。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub secret_name: String,
    /// Key of the cookie in the Secret.
    #[schemars(title = "Cookie key", regex(pattern = SECRET_KEY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".source == Secret", "x-title-zh" = "Cookie 键名", "x-help-zh" = "Secret 中存有 Cookie 的键。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub secret_key: String,
    /// Confirm that an upgrade may stop all nodes at once to apply a changed cookie, which causes downtime. When false, such an
    /// upgrade is refused.
    #[schemars(title = "Allow cookie rotation")]
    #[schemars(extend("x-title-zh" = "允许轮换 Cookie", "x-help-zh" = "确认升级可以同时停止所有节点以应用新的 Cookie，这会造成服务中断。关闭时此类升级会被拒绝。", "x-level" = "expert", "x-mutability" = "online"))]
    pub allow_rotation: bool,
}

impl Default for ErlangCookie {
    fn default() -> Self {
        Self {
            source: SecretSource::Generated,
            secret_name: String::new(),
            secret_key: "cookie".to_owned(),
            allow_rotation: false,
        }
    }
}

/// TLS for client connections.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Tls {
    /// Secret with `tls.crt`, `tls.key` and optionally `ca.crt`. Enables TLS for AMQP (5671), the management UI (15671) and protocol
    /// plugins. Leave empty to disable TLS.
    #[schemars(title = "TLS Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "TLS Secret", "x-help-zh" = "包含 tls.crt、tls.key 和可选的 ca.crt 的 Secret，为 AMQP（5671）、管理界面（15671）和协议插件启用 TLS。留空表示不使用 TLS。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub secret_name: String,
    /// Close the plaintext messaging ports and remove the plaintext management port from the Service. Move clients to TLS first.
    #[schemars(title = "Require TLS")]
    #[schemars(extend("x-title-zh" = "强制 TLS", "x-help-zh" = "关闭明文消息端口，并从 Service 中移除明文管理端口。请先将客户端迁到 TLS。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub enforced: bool,
    /// Require messaging clients that use TLS to present a certificate signed by a CA in `ca.crt` (mutual TLS).
    #[schemars(title = "Require client certificates")]
    #[schemars(extend("x-title-zh" = "要求客户端证书", "x-help-zh" = "要求使用 TLS 的消息客户端出示由 ca.crt 中的 CA 签发的证书（双向 TLS）。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub verify_clients: bool,
    /// Encrypt traffic between nodes with mutual TLS. The Secret needs `ca.crt`, and a certificate for server and client
    /// authentication.
    #[serde(default)]
    #[schemars(title = "Inter-node TLS")]
    #[schemars(extend("x-title-zh" = "节点间 TLS", "x-help-zh" = "使用双向 TLS 加密节点间流量。Secret 须包含 ca.crt，且证书须可用于服务端和客户端认证。", "x-level" = "advanced", "x-mutability" = "while-stopped", "x-since" = "0.2.0"))]
    pub inter_node: bool,
    /// The certificate that cert-manager issues.
    #[serde(flatten)]
    pub issuance: CertificateIssuance,
}
