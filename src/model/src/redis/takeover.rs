//! Taking over the data of a master that midships does not manage.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::authentication::{PASSWORD_KEY, SECRET_KEY_PATTERN};
use crate::fields::NAME_OR_EMPTY_PATTERN;
use crate::rules::prelude::*;

/// The credentials of a server that midships does not manage.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct SourceAuthentication {
    /// Secret in this namespace with the source's password. Leave empty if the source has no password.
    #[schemars(title = "Password Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "密码 Secret", "x-help-zh" = "本命名空间中存有源端密码的 Secret。源端没有密码时留空。"))]
    #[schemars(extend("x-widget" = "secret", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub secret_name: String,
    /// Key of the password in the Secret. Bitnami uses `redis-password` or `valkey-password`.
    #[schemars(title = "Password key", regex(pattern = SECRET_KEY_PATTERN), length(max = 244))]
    #[schemars(extend("x-title-zh" = "密码键名", "x-help-zh" = "Secret 中存有密码的键。Bitnami 使用 redis-password 或 valkey-password。"))]
    #[schemars(extend("x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub secret_key: String,
    /// ACL user with administrative commands at the source. Leave empty for the default user.
    #[schemars(
        title = "Username",
        regex(pattern = "^[A-Za-z0-9_.-]*$"),
        length(max = 128)
    )]
    #[schemars(extend("x-title-zh" = "用户名", "x-help-zh" = "在源端拥有管理命令权限的 ACL 用户。留空表示默认用户。"))]
    #[schemars(extend("x-level" = "expert", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub username: String,
}

impl Default for SourceAuthentication {
    fn default() -> Self {
        Self {
            secret_name: String::new(),
            secret_key: PASSWORD_KEY.to_owned(),
            username: String::new(),
        }
    }
}

/// How the promotion of a takeover treats writes to the source.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum SourceWritePolicy {
    /// Leave the source unchanged, and refuse the promotion.
    #[default]
    #[schemars(extend("x-help-zh" = "不修改源端，并拒绝提升"))]
    Continue,
    /// Make the source and its replicas reject writes. They keep their data and serve reads.
    #[schemars(extend("x-help-zh" = "让源端及其副本拒绝写入，数据保留且仍可读取"))]
    Stop,
    /// Leave the source unchanged. You have stopped every client that writes to it.
    #[schemars(extend("x-help-zh" = "不修改源端；你已停止所有向其写入的客户端"))]
    AlreadyStopped,
}

/// A migration from another chart or an operator.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct TakeoverSettings {
    /// Treat `replication.primaryHost` as a master that midships does not manage. Install with the role Standby, then change the role to
    /// Primary to cut over.
    #[schemars(title = "Take over a master")]
    #[schemars(extend("x-title-zh" = "接管主节点", "x-help-zh" = "将 replication.primaryHost 视为非 midships 管理的主节点。先以 Standby 角色安装，再将角色改为 Primary 完成切换。"))]
    #[schemars(extend("x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub enabled: bool,
    /// How writes to the source end before this release is promoted.
    #[schemars(title = "Writes to the source")]
    #[schemars(extend("x-title-zh" = "源端写入", "x-help-zh" = "提升本 Release 之前如何结束对源端的写入。"))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.2.0"))]
    pub source_writes: SourceWritePolicy,
    /// Password of the source, which can differ from this release's.
    #[schemars(title = "Source authentication")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "源端身份验证", "x-help-zh" = "源端的密码，可与本 Release 的密码不同。"))]
    pub authentication: SourceAuthentication,
}

impl TakeoverSettings {
    /// The settings, if a takeover is enabled.
    #[must_use]
    pub fn effective(&self) -> Option<Self> {
        self.enabled.then(|| self.clone())
    }
}

/// Requires a `replication.role` while `takeover.enabled` is true. Without one, the release would
/// start as an empty master instead of replicating the source.
pub(crate) const TAKEOVER_HAS_ROLE: Rule = Rule {
    id: "takeover-has-role",
    allowed: "Standby or Primary while takeover.enabled is true",
    hint: "set replication.role to Standby and replication.primaryHost to the source; after the cutover, set takeover.enabled to false",
    check: reject(text("replication.role"))
        .when(&[
            is_set("takeover.enabled"),
            text("replication.role").is("None"),
        ])
        .because(&["takeover.enabled"]),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"takeover":{"enabled":true},"replication":{"role":"Standby","primaryHost":"old"}}"#,
        ),
        refused(r#"{"takeover":{"enabled":true}}"#, &["replication.role"]),
    ],
};
