//! Zone-aware placement, and the check that a majority survives the loss of any one zone.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::condition::at;
use crate::rules::prelude::*;

/// Placement across availability zones.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Zones {
    /// Spread pods evenly by the node label `topology.kubernetes.io/zone`, and refuse a layout that cannot survive the loss of a zone.
    #[schemars(title = "Spread across zones")]
    #[schemars(extend("x-title-zh" = "跨可用区部署", "x-help-zh" = "按节点标签 topology.kubernetes.io/zone 均匀分布 Pod，并拒绝无法承受单个可用区故障的布局。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub enabled: bool,
    /// Number of zones that have eligible nodes (`minDomains`). With fewer zones, pods stay Pending.
    #[schemars(title = "Number of zones", range(min = 2, max = 9))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "可用区数量", "x-help-zh" = "拥有可调度节点的可用区数量（minDomains）。实际可用区更少时，Pod 会保持 Pending。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub count: usize,
}

impl Default for Zones {
    fn default() -> Self {
        Self {
            enabled: false,
            count: 3,
        }
    }
}

/// The members of a chart that elect leaders by majority.
#[derive(Clone, Copy, Debug)]
pub struct QuorumMembers {
    /// The path of the values field that sets the number of voting members.
    pub field: &'static str,
    /// The `midships/component` label of the voting pods; `None` if a pod's current role decides
    /// whether it votes.
    pub component: Option<&'static str>,
}

impl QuorumMembers {
    /// The number of voting members, read from `values`, which must include the defaults.
    #[must_use]
    pub fn size(self, values: &Value) -> Option<usize> {
        usize::try_from(at(values, self.field)?.as_u64()?).ok()
    }
}

/// Whether losing `held` of `total` voters leaves no majority.
#[must_use]
pub const fn is_critical(held: usize, total: usize) -> bool {
    held * 2 >= total
}

/// The first zone whose loss leaves no majority of `total` voters, with its number of voters. `zones` has one entry per placed voter.
#[must_use]
pub fn critical_zone<'a>(zones: &[&'a str], total: usize) -> Option<(&'a str, usize)> {
    let mut counted = zones
        .iter()
        .map(|zone| (*zone, zones.iter().filter(|other| *other == zone).count()));
    counted.find(|(_, held)| is_critical(*held, total))
}

pub(crate) const ENABLED: Bool = is_set("zones.enabled");
pub(crate) const COUNT: Int = int("zones.count");
const VOTERS: Int = int("{section}");
const PER_ZONE: Int = VOTERS.div_ceil(&COUNT);

/// Requires that a majority of evenly spread voting members survives the loss of any zone. Charts
/// apply the rule to their [`QuorumMembers::field`].
pub(crate) const MAJORITY_SURVIVES: Rule = Rule {
    id: "majority-survives-zone-loss",
    allowed: "fewer than half of the voting members in any one zone",
    hint: "use at least 3 zones with 3, or 5 or more, members; two data centers cannot fail over automatically (see docs/disaster-recovery.md)",
    check: report(
        "{section}",
        message!(
            "{} of {} members in one of {} zones",
            PER_ZONE,
            VOTERS,
            COUNT
        ),
    )
    .when(&[ENABLED, PER_ZONE.times(&number(2)).at_least(&VOTERS)])
    .because(&["zones.count"]),
    sections: &[],
    examples: &[],
};
