//! Replication between two releases, for disaster recovery.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::patterns;
pub use super::role::Role;
use super::takeover::{SourceWritePolicy, TakeoverSettings};
use crate::risk::{RiskKind, UpgradeAssessment};
use crate::rules::prelude::*;

/// Replication between sites.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Replication {
    /// Role of this release. To switch over, first make the primary a standby, then make the standby a primary. Both releases need the
    /// same password and TLS settings.
    #[schemars(title = "Site role")]
    #[schemars(extend("x-title-zh" = "站点角色", "x-help-zh" = "本 Release 的角色。切换时先将主站点改为 Standby，再将备站点改为 Primary。两个 Release 的密码和 TLS 设置必须相同。", "x-level" = "advanced", "x-mutability" = "change_role"))]
    pub role: Role,
    /// DNS name or IP address of the primary, without a port: its external Service, or with Sentinel its HAProxy Service.
    #[schemars(title = "Primary host", regex(pattern = patterns::HOST), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".role == Standby", "x-required" = true, "x-title-zh" = "主站点地址", "x-help-zh" = "主站点的域名或 IP 地址，不含端口：其对外 Service，使用 Sentinel 时为 HAProxy Service。", "x-level" = "advanced", "x-mutability" = "change_role"))]
    pub primary_host: String,
    /// Port of the primary. With `tls.secretName`, use its TLS port, usually 6380.
    #[schemars(title = "Primary port", range(min = 2, max = 65535))]
    #[schemars(extend("x-visible-if" = ".role == Standby", "x-title-zh" = "主站点端口", "x-help-zh" = "主站点的端口。设置了 tls.secretName 时请使用 TLS 端口，通常为 6380。", "x-level" = "advanced", "x-mutability" = "change_role"))]
    pub primary_port: u16,
    /// Promote without checking the old primary. This confirms that no client can write to it, and that its unreplicated writes may be
    /// lost.
    #[schemars(title = "Force promotion")]
    #[schemars(extend("x-visible-if" = ".role in [Primary, Standby]", "x-title-zh" = "强制提升", "x-help-zh" = "不检查原主站点直接提升。即确认已没有客户端能向其写入，且其尚未复制的写入可以丢失。", "x-level" = "expert", "x-mutability" = "online"))]
    pub force_promotion: bool,
    /// Let a standby replace data that its primary does not have, as when the old primary rejoins after a forced promotion.
    /// It confirms one sync.
    #[schemars(title = "Discard local data")]
    #[schemars(extend("x-visible-if" = ".role in [Primary, Standby]", "x-title-zh" = "丢弃本地数据", "x-help-zh" = "允许备站点覆盖主站点上没有的数据，例如强制提升后原主站点重新加入时。仅确认一次同步。", "x-level" = "expert", "x-mutability" = "online"))]
    pub discard_local_data: bool,
}

impl Default for Replication {
    fn default() -> Self {
        Self {
            role: Role::None,
            primary_host: String::new(),
            primary_port: 6379,
            force_promotion: false,
            discard_local_data: false,
        }
    }
}

impl Replication {
    /// Returns a copy in which the fields that do not apply to the role are reset to their defaults.
    #[must_use]
    pub fn effective(&self) -> Self {
        match self.role {
            Role::None => Self::default(),
            Role::Primary => Self {
                role: self.role,
                force_promotion: self.force_promotion,
                ..Self::default()
            },
            Role::Standby => self.clone(),
        }
    }

    /// Adds the consequences of a change of `replication.role`. With Sentinel, a change from or to
    /// the role `None` also changes the pods.
    pub(crate) fn assess(
        &self,
        new: &Self,
        takeover: &TakeoverSettings,
        has_sentinels: bool,
        assessment: &mut UpgradeAssessment,
    ) {
        let role = ["replication.role"];
        if has_sentinels && self.role == Role::None && new.role == Role::Standby {
            let reason = (
                "Set the role to Primary in a separate upgrade first.",
                "请先在单独的升级中将角色设为 Primary。",
            );
            assessment.refuse(&role, reason);
        } else if has_sentinels && (self.role == Role::None || new.role == Role::None) {
            assessment.mark_restart(&role);
        } else if self.role != Role::Standby && new.role != Role::Standby {
            assessment.mark_online(&role);
        }
        let (new, all) = (new.effective(), ["replication"]);
        if new.role == Role::Standby {
            let text = (
                "This release stops accepting writes.",
                "本 Release 将不再接受写入。",
            );
            assessment.warn(RiskKind::Downtime, &role, text);
            if new.discard_local_data {
                let text = (
                    "The primary's data replaces all local data.",
                    "本地数据将全部被主站点的数据取代。",
                );
                assessment.warn(RiskKind::DataLoss, &all, text);
            }
        } else if self.role == Role::Standby && new.force_promotion {
            let text = (
                "Writes that have not reached this standby are lost.",
                "尚未复制到本备站点的写入将丢失。",
            );
            assessment.warn(RiskKind::DataLoss, &all, text);
        } else if self.role == Role::Standby && takeover.enabled {
            if takeover.source_writes == SourceWritePolicy::Continue {
                assessment.refuse(
                    &role,
                    (
                        "Set takeover.sourceWrites to Stop or AlreadyStopped.",
                        "请将 takeover.sourceWrites 设为 Stop 或 AlreadyStopped。",
                    ),
                );
            } else {
                let text = (
                    "Clients cannot write until they connect to this release.",
                    "客户端连接到本 Release 之前无法写入。",
                );
                assessment.warn(RiskKind::Downtime, &role, text);
            }
        } else if self.role == Role::Standby {
            let text = (
                "The old primary must already be a standby.",
                "原主站点必须已改为 Standby。",
            );
            assessment.warn(RiskKind::Precondition, &role, text);
        }
    }
}

pub(crate) const ROLE: Text = text("replication.role");
const STALE: Text = message!("true with role {}", ROLE);

/// Rejects `forcePromotion` or `discardLocalData` when left set after a role change, because the flag would silently confirm the next role
/// change.
pub(crate) const CONFIRMATIONS_MATCH_ROLE: Rule = Rule {
    id: "confirmation-matches-role",
    allowed: "forcePromotion only on a primary, and discardLocalData only on a standby",
    hint: "set the field to false; it confirms a single role change",
    check: group(&[
        report("replication.forcePromotion", STALE)
            .when(&[ROLE.is("Standby"), is_set("replication.forcePromotion")]),
        report("replication.discardLocalData", STALE).when(&[
            ROLE.is("Standby").not(),
            is_set("replication.discardLocalData"),
        ]),
    ]),
    sections: &[""],
    examples: &[
        accepted(r#"{"replication":{"role":"Primary","forcePromotion":true}}"#),
        refused(
            r#"{"replication":{"role":"Standby","primaryHost":"2001:db8::1","forcePromotion":true}}"#,
            &["replication.forcePromotion"],
        ),
        refused(
            r#"{"replication":{"role":"Primary","discardLocalData":true}}"#,
            &["replication.discardLocalData"],
        ),
    ],
};
