//! The `replication` values of a Redis Cluster. As in the other Redis charts, a release can be the primary or the standby of two sites.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::backup::{Location, RELEASE_PATTERN};
use crate::desired::DesiredRelease;
use crate::fields::NAME_OR_EMPTY_PATTERN;
use crate::redis::replication::Replication;
use crate::redis::role::Role;
use crate::redis::takeover::TakeoverSettings;
use crate::risk::UpgradeAssessment;
use crate::view::ReleaseValues;
use serde_json::Value;

/// Matches an RFC 3339 time with optional seconds, or the empty string. Relative times are excluded, because a retry would shift them.
pub const TIME_PATTERN: &str = "^([0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9]{2}:[0-9]{2}(:[0-9]{2}([.][0-9]{1,9})?)?(Z|[+-][0-9]{2}:[0-9]{2}))?$";

/// Fields of `replication` in `redis-cluster`.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct ClusterReplication {
    /// Role of this release. To switch over, first make the primary a standby, then make the standby a primary. A primary needs
    /// `backup.continuous`.
    #[schemars(title = "Site role")]
    #[schemars(extend("x-title-zh" = "站点角色", "x-help-zh" = "本 Release 的角色。切换时先将主站点改为 Standby，再将备站点改为 Primary。主站点需要启用 backup.continuous。", "x-level" = "advanced", "x-mutability" = "change_site_role", "x-since" = "0.4.0"))]
    pub role: Role,
    /// The other site's `backup.destination`. Read access is enough.
    #[schemars(title = "Primary's storage")]
    #[schemars(extend("x-visible-if" = ".role == Standby", "x-title-zh" = "主站点的存储", "x-help-zh" = "另一站点的 backup.destination，只需读权限。"))]
    pub source: Location,
    /// The release at the other site, as `NAMESPACE/FULLNAME`, such as `shop/orders-redis-cluster`. Leave empty if it has the same
    /// namespace and name as this one.
    #[schemars(title = "Primary release", regex(pattern = RELEASE_PATTERN), length(max = 127))]
    #[schemars(extend("x-visible-if" = ".role == Standby", "x-title-zh" = "主站点 Release", "x-help-zh" = "另一站点的 Release，格式为 NAMESPACE/FULLNAME，如 shop/orders-redis-cluster。命名空间和名称与本 Release 相同时留空。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.4.0"))]
    pub primary_release: String,
    /// Secret whose key `identity` holds the age private key. Required if the other site encrypts its backups.
    #[schemars(title = "Private key Secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".role == Standby", "x-widget" = "secret", "x-title-zh" = "私钥 Secret", "x-help-zh" = "键 identity 中存有 age 私钥的 Secret。另一站点的备份已加密时必填。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.4.0"))]
    pub identity_secret_name: String,
    /// Keep the standby this far behind, so that a promotion can undo a mistake. It must be less than the primary's recovery window.
    #[schemars(title = "Delay", range(min = 0, max = 10_080))]
    #[schemars(extend("x-visible-if" = ".role == Standby", "x-unit" = "min", "x-title-zh" = "延迟", "x-help-zh" = "使备站点落后这么久，以便通过提升撤销误操作。必须小于主站点的恢复窗口。", "x-level" = "advanced", "x-mutability" = "online", "x-since" = "0.4.0"))]
    pub delay_minutes: u32,
    /// Promote without checking the old primary. This confirms that no client can write to it, and that its unreplicated writes may be
    /// lost.
    #[schemars(title = "Force promotion")]
    #[schemars(extend("x-visible-if" = ".role in [Primary, Standby]", "x-title-zh" = "强制提升", "x-help-zh" = "不检查原主站点直接提升。即确认已没有客户端能向其写入，且其尚未复制的写入可以丢失。", "x-mutability" = "online", "x-since" = "0.4.0", "x-level" = "expert"))]
    pub force_promotion: bool,
    /// Stop a forced promotion at this time, such as `2026-01-31T14:02:30Z`. Later writes are left out. Empty applies the whole recording.
    #[schemars(title = "Promotion time", regex(pattern = TIME_PATTERN))]
    #[schemars(extend("x-visible-if" = ".role in [Primary, Standby]", "x-title-zh" = "提升时间点", "x-help-zh" = "强制提升时数据停在该时刻，如 2026-01-31T14:02:30Z，之后的写入被舍弃。留空则应用全部记录。", "x-mutability" = "online", "x-since" = "0.4.0", "x-level" = "expert"))]
    pub promote_at: String,
    /// Let a standby replace data that its primary does not have, as when the old primary rejoins after a forced promotion.
    /// It confirms one sync.
    #[schemars(title = "Discard local data")]
    #[schemars(extend("x-visible-if" = ".role in [Primary, Standby]", "x-title-zh" = "丢弃本地数据", "x-help-zh" = "允许备站点覆盖主站点上没有的数据，例如强制提升后原主站点重新加入时。仅确认一次同步。", "x-mutability" = "online", "x-since" = "0.4.0", "x-level" = "expert"))]
    pub discard_local_data: bool,
}

impl Default for ClusterReplication {
    fn default() -> Self {
        Self {
            role: Role::None,
            source: Location::default(),
            primary_release: String::new(),
            identity_secret_name: String::new(),
            delay_minutes: 0,
            force_promotion: false,
            promote_at: String::new(),
            discard_local_data: false,
        }
    }
}

impl ClusterReplication {
    /// Converts to the replication settings that all Redis charts share. Fields that do not apply to the role get their defaults.
    #[must_use]
    pub fn common(&self) -> Replication {
        Replication {
            role: self.role,
            force_promotion: self.force_promotion,
            discard_local_data: self.discard_local_data,
            ..Replication::default()
        }
        .effective()
    }

    /// The other site's release as `NAMESPACE/FULLNAME`: `primaryRelease` if it is set, and otherwise this release's own namespace and
    /// name.
    #[must_use]
    pub fn release(&self, namespace: &str, full_name: &str) -> String {
        if self.primary_release.is_empty() {
            format!("{namespace}/{full_name}")
        } else {
            self.primary_release.clone()
        }
    }
}

/// Adds the consequences of a role change, given the complete values of a `redis-cluster` release.
pub(super) fn assess(
    old: ReleaseValues<'_>,
    new: ReleaseValues<'_>,
    assessment: &mut UpgradeAssessment,
) {
    let [old, new] = [old, new].map(|values| {
        let replication = values.replication().parse::<ClusterReplication>();
        replication.unwrap_or_default().common()
    });
    let reason = (
        "Set the role to Primary in a separate upgrade first.",
        "请先在单独的升级中将角色设为 Primary。",
    );
    match (old.role, new.role) {
        (Role::None, Role::Standby) | (Role::Standby, Role::None) => {
            assessment.refuse(&["replication.role"], reason);
        }
        _ => old.assess(&new, &TakeoverSettings::default(), false, assessment),
    }
}

impl DesiredRelease<Value> {
    /// The standby settings of a Redis Cluster; the defaults for any other chart.
    #[must_use]
    pub fn cluster_replication(&self) -> ClusterReplication {
        let has_shards = self.view().shards().count().is_some();
        let replication = self.view().replication().parse();
        replication.filter(|_| has_shards).unwrap_or_default()
    }
}
