//! The supported release series and the upgrade paths between them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A RabbitMQ release series.
#[derive(
    Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, Ord, PartialEq, PartialOrd, Serialize,
)]
pub enum Version {
    /// Mnesia metadata store; upgrades to 4.0, 4.1 or 4.2.
    #[serde(rename = "3.13")]
    #[schemars(extend("x-help-zh" = "Mnesia 元数据存储，可升级到 4.0、4.1 或 4.2"))]
    V3_13,
    /// Mnesia by default; upgrades to 4.1 or 4.2.
    #[serde(rename = "4.0")]
    #[schemars(extend("x-help-zh" = "默认使用 Mnesia，可升级到 4.1 或 4.2"))]
    V4_0,
    /// Mnesia by default; upgrades to 4.2.
    #[serde(rename = "4.1")]
    #[schemars(extend("x-help-zh" = "默认使用 Mnesia，可升级到 4.2"))]
    V4_1,
    /// Khepri for new clusters; upgrades to 4.3.
    #[serde(rename = "4.2")]
    #[schemars(extend("x-help-zh" = "新集群使用 Khepri，可升级到 4.3"))]
    V4_2,
    /// Khepri only; recommended.
    #[default]
    #[serde(rename = "4.3")]
    #[schemars(extend("x-help-zh" = "仅支持 Khepri，推荐使用"))]
    V4_3,
}

impl Version {
    /// The name that the values and RabbitMQ use.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::V3_13 => "3.13",
            Self::V4_0 => "4.0",
            Self::V4_1 => "4.1",
            Self::V4_2 => "4.2",
            Self::V4_3 => "4.3",
        }
    }

    /// All series, oldest first.
    pub const ALL: [Self; 5] = [Self::V3_13, Self::V4_0, Self::V4_1, Self::V4_2, Self::V4_3];

    /// The series of a server version or image tag, such as `4.2.5` or `4.2-alpine`.
    #[must_use]
    pub fn of(version: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|series| {
            version
                .strip_prefix(series.name())
                .is_some_and(|rest| !rest.starts_with(|next: char| next.is_ascii_digit()))
        })
    }

    /// Whether one rolling upgrade can take a cluster from this series to the target.
    #[must_use]
    pub fn upgrades_to(self, target: Self) -> bool {
        self <= target && (target <= Self::V4_2 || self >= Self::V4_2)
    }

    /// Whether the series can store its metadata in Mnesia, which needs a partition handling strategy.
    #[must_use]
    pub fn supports_mnesia(self) -> bool {
        self < Self::V4_3
    }
}
