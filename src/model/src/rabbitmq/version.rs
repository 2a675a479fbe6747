//! The supported release series and the upgrade paths between them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rules::Finding;
use crate::support::SeriesSupport;

/// Declares [`Version`] from rows of variant, name, exact tag, end of support, and help in English and Chinese.
macro_rules! versions {
    ($($(#[$default:meta])? $variant:ident, $name:tt, $tag:literal, $end:literal, $english:literal, $chinese:literal;)*) => {
        /// A RabbitMQ release series.
        #[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, Ord, PartialEq, PartialOrd, Serialize)]
        pub enum Version {$(
            #[doc = $name]
            $(#[$default])?
            #[serde(rename = $name)]
            #[schemars(description = Version::$variant.support().help($english, $chinese).0)]
            #[schemars(extend("x-help-zh" = Version::$variant.support().help($english, $chinese).1))]
            $variant,
        )*}

        impl Version {
            /// All series, oldest first.
            pub const ALL: [Self; [$($name),*].len()] = [$(Self::$variant),*];

            /// The name that the values and RabbitMQ use.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {$(Self::$variant => $name,)*}
            }

            /// The exact tag, the end of community support and the license.
            #[must_use]
            pub const fn support(self) -> SeriesSupport {
                match self {$(Self::$variant => SeriesSupport { exact_tag: $tag, end: $end, license: "MPL-2.0" },)*}
            }
        }
    };
}

versions! {
    V3_13, "3.13", "3.13.7", "2024-09-30", "Mnesia metadata store; upgrades to 4.0, 4.1 or 4.2", "Mnesia 元数据存储，可升级到 4.0、4.1 或 4.2";
    V4_0,  "4.0",  "4.0.9",  "2025-04-30", "Mnesia by default; upgrades to 4.1 or 4.2", "默认使用 Mnesia，可升级到 4.1 或 4.2";
    V4_1,  "4.1",  "4.1.8",  "2026-01-30", "Mnesia by default; upgrades to 4.2", "默认使用 Mnesia，可升级到 4.2";
    V4_2,  "4.2",  "4.2.9",  "2026-07-31", "Khepri for new clusters; upgrades to 4.3 or 4.4", "新集群使用 Khepri，可升级到 4.3 或 4.4";
    #[default]
    V4_3,  "4.3",  "4.3.9",  "2027-01-31", "Khepri only; upgrades to 4.4", "仅支持 Khepri，可升级到 4.4";
    V4_4,  "4.4",  "4.4.2",  "2027-07-31", "Khepri only; not yet tested with this chart", "仅支持 Khepri，尚未用本 Chart 测试";
}

impl Version {
    /// The warning for a series that gets no security fixes.
    #[must_use]
    pub fn end_of_life_warning(self) -> Option<Finding> {
        let path = if self.upgrades_to(Self::default()) {
            ""
        } else {
            "4.2, then to "
        };
        self.support().warning(
            self.name(),
            format!("upgrade to {path}{}", Self::default().name()),
        )
    }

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
