//! TLS: the server certificate, and whether plaintext connections are refused.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::NAME_OR_EMPTY_PATTERN;
use crate::fields::certificates::CertificateIssuance;

/// TLS for connections to the Redis servers.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Tls {
    /// Secret with `tls.crt`, `tls.key` and the trusted CAs in `ca.crt`; enables TLS on port 6380 (version 6.0 or later). Leave
    /// empty to disable TLS.
    #[schemars(
        title = "TLS Secret",
        regex(pattern = NAME_OR_EMPTY_PATTERN),
        length(max = 253)
    )]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "TLS Secret", "x-help-zh" = "Secret 的名称，其键 tls.crt 和 tls.key 为服务器在端口 6380 出示的证书，ca.crt 为所信任的 CA。自 6.0 起。留空表示不使用 TLS。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub secret_name: String,
    /// Close the plaintext port 6379. On a running release, first set `tls.secretName` and move clients to port 6380.
    #[schemars(title = "Require TLS")]
    #[schemars(extend("x-title-zh" = "强制 TLS", "x-help-zh" = "关闭明文端口 6379。对运行中的 Release，请先设置 tls.secretName 并将客户端迁到端口 6380。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub enforced: bool,
    /// The certificate that cert-manager issues.
    #[serde(flatten)]
    pub issuance: CertificateIssuance,
}
