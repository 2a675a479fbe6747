//! Running servers as the source of a restore.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::fields::NAME_OR_EMPTY_PATTERN;
use crate::redis::takeover::SourceAuthentication;
use crate::redis::{PORT, patterns};

/// A running Redis or Valkey deployment to copy.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct LiveSource {
    /// Copy from running servers instead of a backup. They are not changed.
    #[schemars(title = "Copy from running servers")]
    #[schemars(extend("x-title-zh" = "从运行中的服务器复制", "x-help-zh" = "不使用备份，直接从运行中的服务器复制，且不会修改它们。"))]
    #[schemars(extend("x-level" = "basic", "x-mutability" = "restore_backup", "x-since" = "0.2.0"))]
    pub enabled: bool,
    /// DNS name or IP address of any server of the source, or of its Service, without a port.
    #[schemars(title = "Host", regex(pattern = patterns::HOST), length(max = 253))]
    #[schemars(extend("x-title-zh" = "地址", "x-help-zh" = "源端任一服务器或其 Service 的域名或 IP 地址，不含端口。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-required" = true, "x-level" = "basic", "x-mutability" = "restore_backup", "x-since" = "0.2.0"))]
    pub host: String,
    /// Port of the source's servers, not of its Sentinels.
    #[schemars(title = "Port", range(min = 1, max = 65535))]
    #[schemars(extend("x-title-zh" = "端口", "x-help-zh" = "源端服务器（而非 Sentinel）的端口。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "basic", "x-mutability" = "restore_backup", "x-since" = "0.2.0"))]
    pub port: u16,
    /// Password of the source.
    #[schemars(title = "Source authentication")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "源端身份验证", "x-help-zh" = "源端的密码。"))]
    pub authentication: SourceAuthentication,
    /// Secret with the source's `ca.crt`, plus `tls.crt` and `tls.key` if it requires client certificates. Leave empty for plaintext.
    #[schemars(title = "Source TLS Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "源端 TLS Secret", "x-help-zh" = "存有源端 ca.crt 的 Secret；源端要求客户端证书时还需 tls.crt 和 tls.key。留空表示明文。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-widget" = "secret", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub tls_secret_name: String,
    /// Succeed even if clients still write to the source. The copy lacks those writes.
    #[schemars(title = "Allow writes during the copy")]
    #[schemars(extend("x-title-zh" = "允许复制期间写入", "x-help-zh" = "即使仍有客户端向源端写入也视为成功。副本不包含这些写入。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub allow_writes: bool,
}

impl Default for LiveSource {
    fn default() -> Self {
        Self {
            enabled: false,
            host: String::new(),
            port: PORT,
            authentication: SourceAuthentication::default(),
            tls_secret_name: String::new(),
            allow_writes: false,
        }
    }
}
