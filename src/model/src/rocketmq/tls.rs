//! TLS: the server certificate, the trusted CAs, and whether plaintext connections are refused.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::NAME_OR_EMPTY_PATTERN;
use crate::fields::certificates::CertificateIssuance;

/// TLS for the connections of servers, clients and hook Jobs.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Tls {
    /// Secret with `tls.crt`, `tls.key` (PKCS#8) and the trusted CAs in `ca.crt`; also encrypts traffic between servers, except
    /// replication and `JRaft`. If empty, servers use self-signed certificates.
    #[schemars(
        title = "TLS Secret",
        regex(pattern = NAME_OR_EMPTY_PATTERN),
        length(max = 253)
    )]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "TLS Secret", "x-help-zh" = "Secret 的名称，其键 tls.crt 和 tls.key（PKCS#8）为服务器出示的证书，ca.crt 为所信任的 CA。此后服务器之间使用 TLS，从节点向主节点拉取消息以及 Controller 之间的 JRaft 除外。留空表示服务器出示自行生成的证书。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub secret_name: String,
    /// Reject plaintext connections on name servers, brokers, controllers and proxies (`tls.server.mode`). On a running release,
    /// first set `tls.secretName` and move clients to TLS.
    #[schemars(title = "Require TLS")]
    #[schemars(extend("x-title-zh" = "强制 TLS", "x-help-zh" = "NameServer、Broker、Controller 和 Proxy 是否拒绝明文（tls.server.mode）。要在客户端不中断时开启，先指定 Secret，并让客户端使用 TLS。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub enforced: bool,
    /// The certificate that cert-manager issues.
    #[serde(flatten)]
    pub issuance: CertificateIssuance,
}
