//! The role of a Redis release in replication between two sites: primary, standby or none.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The role of a release in replication between sites.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
pub enum Role {
    /// No other site.
    #[schemars(extend("x-help-zh" = "没有其他站点"))]
    None,
    /// Accepts writes, and can switch over to a standby.
    #[schemars(extend("x-help-zh" = "接受写入，可切换到备站点"))]
    Primary,
    /// A read-only copy of a primary.
    #[schemars(extend("x-help-zh" = "主站点的只读副本"))]
    Standby,
}
