//! The manifest fields of the `alerts` group: chat robots and the certificate thresholds.

use schemars::JsonSchema;
use serde::Serialize;

use crate::fields::NAME_OR_EMPTY_PATTERN;
use crate::monitoring::catalog::Severity;

/// Fields of `alerts`.
#[derive(Default, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Robots {
    /// Delivery to a DingTalk custom robot.
    #[schemars(title = "DingTalk robot")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "钉钉机器人", "x-help-zh" = "将告警发送到钉钉自定义机器人。"))]
    ding_talk: Robot,
    /// Delivery to a Feishu or Lark custom bot.
    #[schemars(title = "Feishu robot")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "飞书机器人", "x-help-zh" = "将告警发送到飞书或 Lark 自定义机器人。"))]
    feishu: Robot,
    /// Delivery to a WeCom group robot.
    #[schemars(title = "WeCom robot")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "企业微信机器人", "x-help-zh" = "将告警发送到企业微信群机器人。"))]
    we_com: Robot,
}

#[derive(JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Robot {
    /// Send this release's alerts to the robot. Requires Alertmanager 0.32 or later. Use the keyword `midships`, not a signature.
    #[schemars(title = "Enable robot")]
    #[schemars(extend("x-title-zh" = "启用机器人", "x-help-zh" = "将此 Release 的告警发送到该机器人。需要 Alertmanager 0.32 或更高版本。安全设置请使用关键词 midships，不支持加签。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    enabled: bool,
    /// Name of the existing Secret that holds the robot's webhook URL, including its token.
    #[schemars(title = "URL Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-required" = true, "x-widget" = "secret", "x-title-zh" = "URL Secret", "x-help-zh" = "存有机器人 Webhook URL（含令牌）的 Secret 的名称。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    secret_name: String,
    /// Key of the URL in the Secret.
    #[schemars(
        title = "Secret key",
        regex(pattern = "^[-._a-zA-Z0-9]+$"),
        length(max = 253)
    )]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Secret 键", "x-help-zh" = "URL 在 Secret 中的键。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    secret_key: String,
    /// Lowest severity that is sent.
    #[schemars(title = "Minimum severity")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "最低严重级别", "x-help-zh" = "只发送不低于此级别的告警。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    minimum_severity: Severity,
}

impl Default for Robot {
    fn default() -> Self {
        Self {
            enabled: false,
            secret_name: String::new(),
            secret_key: "url".to_owned(),
            minimum_severity: Severity::Warning,
        }
    }
}

/// Fields of `alerts.thresholds`.
#[derive(JsonSchema, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct CertificateThresholds {
    /// Remaining validity of the TLS certificate below which a warning fires. Keep it shorter than the issuer's renewal period.
    #[schemars(title = "Certificate warning", range(min = 1, max = 9000))]
    #[schemars(extend("x-unit" = "h", "x-title-zh" = "证书到期警告", "x-help-zh" = "TLS 证书剩余有效期低于此值时发出警告。应短于签发方提前续期的时间。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    certificate_warning_hours: u32,
    /// Remaining validity of the TLS certificate below which a critical alert fires. With 0, it fires once the certificate has expired.
    #[schemars(title = "Certificate critical alert", range(min = 0, max = 9000))]
    #[schemars(extend("x-unit" = "h", "x-title-zh" = "证书到期严重告警", "x-help-zh" = "TLS 证书剩余有效期低于此值时发出严重告警。设为 0 则在证书过期后才告警。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    certificate_critical_hours: u32,
}

impl Default for CertificateThresholds {
    fn default() -> Self {
        Self {
            certificate_warning_hours: 14 * 24,
            certificate_critical_hours: 24,
        }
    }
}
