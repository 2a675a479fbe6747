//! The `alerts` and `grafanaDashboard` values.

use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use super::catalog::{MonitoringCatalog, Severity};
use crate::fields::{NAME_OR_EMPTY_PATTERN, annotations_schema, labels_schema};

/// The name of a Prometheus label or annotation.
pub const LABEL_NAME_PATTERN: &str = "^[A-Za-z][A-Za-z0-9_]*$";
/// A Prometheus duration.
pub const DURATION_PATTERN: &str = "^([0-9]{1,4}d)?([0-9]{1,4}h)?([0-9]{1,4}m)?([0-9]{1,5}s)?$";
/// The address of the runbook, to which an anchor is appended.
pub const RUNBOOK_PATTERN: &str = "^[^# \\t\\r\\n]+$";

/// The alert thresholds of one product. The type also determines the alert names that the schema
/// accepts.
pub(crate) trait FamilyThresholds: Default + JsonSchema + Serialize {
    /// The product's alerts and dashboard panels.
    const CATALOG: &'static MonitoringCatalog;
}

/// How alert rules and the webhook receiver are delivered.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum AlertRuleFormat {
    /// Custom resources of the Prometheus Operator.
    #[schemars(extend("x-help-zh" = "Prometheus Operator 的自定义资源"))]
    PrometheusRule,
    /// Plain configuration files in ConfigMaps.
    #[schemars(extend("x-help-zh" = "存放在 ConfigMap 中的普通配置文件"))]
    ConfigMap,
}

/// Prometheus alert rules.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
#[serde(bound(deserialize = "T: Default + Deserialize<'de>"))]
#[schemars(bound = "T: FamilyThresholds")]
pub struct Alerts<T> {
    /// Create alert rules for this release. Requires `metrics.enabled`.
    #[schemars(title = "Enable alerts")]
    #[schemars(extend("x-title-zh" = "启用告警", "x-help-zh" = "为此 Release 创建告警规则。需要启用 metrics.enabled。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Kind of object that holds the rules. `PrometheusRule` requires the Prometheus Operator CRDs.
    #[schemars(title = "Format")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "格式", "x-help-zh" = "存放规则的对象类型。PrometheusRule 需要 Prometheus Operator 的 CRD。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub format: AlertRuleFormat,
    /// Labels of the created objects, to match `ruleSelector` and `alertmanagerConfigSelector`.
    #[schemars(title = "Resource labels", schema_with = "labels_schema")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "资源标签", "x-help-zh" = "所创建对象的标签，用于匹配 ruleSelector 和 alertmanagerConfigSelector。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub resource_labels: BTreeMap<String, String>,
    /// Extra labels of every alert, such as `team`. Values are plain text, not templates.
    #[schemars(title = "Alert labels", schema_with = "text_schema")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "告警标签", "x-help-zh" = "附加到每条告警的标签，例如 team。取值为纯文本，不是模板。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub labels: BTreeMap<String, String>,
    /// Extra annotations of every alert. Values are plain text, not templates.
    #[schemars(title = "Alert annotations", schema_with = "text_schema")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "告警注解", "x-help-zh" = "附加到每条告警的注解。取值为纯文本，不是模板。", "x-level" = "expert", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
    /// URL at which you host `docs/runbook.md`. Each alert links to its section.
    #[schemars(title = "Runbook URL", regex(pattern = RUNBOOK_PATTERN), length(max = 1024))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "处置手册 URL", "x-help-zh" = "docs/runbook.md 的访问地址。每条告警链接到其中对应的小节。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub runbook_url: String,
    /// Names of the alerts to turn off.
    #[schemars(title = "Disabled alerts", schema_with = "disabled_schema::<T>")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "停用的告警", "x-help-zh" = "要关闭的告警名称。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub disabled: Vec<String>,
    /// Severity overrides by alert name: `info`, `warning` or `critical`.
    #[schemars(title = "Severities", schema_with = "severities_schema::<T>")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "严重级别", "x-help-zh" = "按告警名称覆盖严重级别：info、warning 或 critical。", "x-level" = "expert", "x-mutability" = "online"))]
    pub severities: BTreeMap<String, Severity>,
    /// Overrides by alert name of how long a condition must hold before the alert fires (`for`), such as `10m`.
    #[schemars(title = "Pending periods", schema_with = "durations_schema::<T>")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "持续时间", "x-help-zh" = "按告警名称覆盖触发前条件须持续的时间（for），例如 10m。", "x-level" = "expert", "x-mutability" = "online"))]
    pub durations: BTreeMap<String, String>,
    /// Limits above which alerts fire.
    #[schemars(title = "Thresholds")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "阈值", "x-help-zh" = "超过这些限值时触发告警。"))]
    pub thresholds: T,
    /// Delivery to an alerting platform.
    #[schemars(title = "Webhook")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Webhook", "x-help-zh" = "将告警发送到告警平台。"))]
    pub webhook: Webhook,
    /// Delivery to a DingTalk custom robot.
    #[schemars(title = "DingTalk robot")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "钉钉机器人", "x-help-zh" = "将告警发送到钉钉自定义机器人。"))]
    pub ding_talk: ChatBotReceiver,
    /// Delivery to a Feishu or Lark custom bot.
    #[schemars(title = "Feishu robot")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "飞书机器人", "x-help-zh" = "将告警发送到飞书或 Lark 自定义机器人。"))]
    pub feishu: ChatBotReceiver,
    /// Delivery to a WeCom group robot.
    #[schemars(title = "WeCom robot")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "企业微信机器人", "x-help-zh" = "将告警发送到企业微信群机器人。"))]
    pub we_com: ChatBotReceiver,
}

impl<T: Default> Default for Alerts<T> {
    fn default() -> Self {
        Self {
            enabled: false,
            format: AlertRuleFormat::PrometheusRule,
            resource_labels: BTreeMap::new(),
            labels: BTreeMap::new(),
            annotations: BTreeMap::new(),
            runbook_url: "docs/runbook.md".to_owned(),
            disabled: Vec::new(),
            severities: BTreeMap::new(),
            durations: BTreeMap::new(),
            thresholds: T::default(),
            webhook: Webhook::default(),
            ding_talk: ChatBotReceiver::default(),
            feishu: ChatBotReceiver::default(),
            we_com: ChatBotReceiver::default(),
        }
    }
}

/// An Alertmanager route and webhook receiver.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Webhook {
    /// Create an Alertmanager route and webhook receiver for this release's alerts.
    #[schemars(title = "Enable webhook")]
    #[schemars(extend("x-title-zh" = "启用 Webhook", "x-help-zh" = "为此 Release 的告警创建 Alertmanager 路由和 Webhook 接收器。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Name of the existing Secret that holds the webhook URL.
    #[schemars(title = "URL Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-required" = true, "x-widget" = "secret", "x-title-zh" = "URL Secret", "x-help-zh" = "存有 Webhook URL 的 Secret 的名称。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub secret_name: String,
    /// Key of the URL in the Secret.
    #[schemars(
        title = "Secret key",
        regex(pattern = "^[-._a-zA-Z0-9]+$"),
        length(max = 253)
    )]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Secret 键", "x-help-zh" = "URL 在 Secret 中的键。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub secret_key: String,
    /// Lowest severity that is sent.
    #[schemars(title = "Minimum severity")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "最低严重级别", "x-help-zh" = "只发送不低于此级别的告警。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub minimum_severity: Severity,
}

impl Default for Webhook {
    fn default() -> Self {
        Self {
            enabled: false,
            secret_name: String::new(),
            secret_key: "url".to_owned(),
            minimum_severity: Severity::Warning,
        }
    }
}

/// A ConfigMap for Grafana's dashboard sidecar.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct GrafanaDashboard {
    /// Create a ConfigMap for Grafana's dashboard sidecar. The dashboard shows releases that have `metrics.enabled`.
    #[schemars(title = "Create dashboard")]
    #[schemars(extend("x-title-zh" = "创建仪表盘", "x-help-zh" = "为 Grafana 的仪表盘 sidecar 创建 ConfigMap。仪表盘显示已启用 metrics.enabled 的 Release。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Labels of the ConfigMap, merged over `grafana_dashboard: "1"`.
    #[schemars(title = "Labels", schema_with = "labels_schema")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "标签", "x-help-zh" = "ConfigMap 的标签，与默认的 grafana_dashboard=1 合并。", "x-level" = "expert", "x-mutability" = "online"))]
    pub labels: BTreeMap<String, String>,
    /// Annotations of the ConfigMap, such as `grafana_folder`.
    #[schemars(title = "Annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "注解", "x-help-zh" = "ConfigMap 的注解，例如 grafana_folder。", "x-level" = "expert", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
}

fn text_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "propertyNames": { "pattern": LABEL_NAME_PATTERN },
        "additionalProperties": { "type": "string" }
    })
}

fn disabled_schema<T: FamilyThresholds>(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "array",
        "uniqueItems": true,
        "items": { "type": "string", "enum": T::CATALOG.alert_names() }
    })
}

fn severities_schema<T: FamilyThresholds>(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "propertyNames": { "enum": T::CATALOG.alert_names() },
        "additionalProperties": Severity::json_schema(generator)
    })
}

fn durations_schema<T: FamilyThresholds>(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "propertyNames": { "enum": T::CATALOG.alert_names() },
        "additionalProperties": { "type": "string", "pattern": DURATION_PATTERN }
    })
}

/// A chat bot that receives alerts.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ChatBotReceiver {
    /// Send this release's alerts to the robot. Requires Alertmanager 0.32 or later. Use the keyword `midships`, not a signature.
    #[schemars(title = "Enable robot")]
    #[schemars(extend("x-title-zh" = "启用机器人", "x-help-zh" = "将此 Release 的告警发送到该机器人。需要 Alertmanager 0.32 或更高版本。安全设置请使用关键词 midships，不支持加签。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub enabled: bool,
    /// Name of the existing Secret that holds the robot's webhook URL, including its token.
    #[schemars(title = "URL Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-required" = true, "x-widget" = "secret", "x-title-zh" = "URL Secret", "x-help-zh" = "存有机器人 Webhook URL（含令牌）的 Secret 的名称。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub secret_name: String,
    /// Key of the URL in the Secret.
    #[schemars(
        title = "Secret key",
        regex(pattern = "^[-._a-zA-Z0-9]+$"),
        length(max = 253)
    )]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Secret 键", "x-help-zh" = "URL 在 Secret 中的键。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub secret_key: String,
    /// Lowest severity that is sent.
    #[schemars(title = "Minimum severity")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "最低严重级别", "x-help-zh" = "只发送不低于此级别的告警。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.3.0"))]
    pub minimum_severity: Severity,
}

impl Default for ChatBotReceiver {
    fn default() -> Self {
        Self {
            enabled: false,
            secret_name: String::new(),
            secret_key: "url".to_owned(),
            minimum_severity: Severity::Warning,
        }
    }
}
