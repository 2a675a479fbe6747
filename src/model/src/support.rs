//! The upstream support of a release series. Update the version tables and [`AS_OF`] together, before each release.

use crate::rules::{Finding, Severity};

/// The day of the version tables. A fixed day keeps the generated files reproducible.
pub const AS_OF: &str = "2027-01-08";

/// What a product's maintainers offer for one series.
#[derive(Clone, Copy, Debug)]
pub struct SeriesSupport {
    /// The newest patch release that has an official image.
    pub exact_tag: &'static str,
    /// The last day of free security fixes, as `YYYY-MM-DD`.
    pub end: &'static str,
    /// The license of the server.
    pub license: &'static str,
}

impl SeriesSupport {
    /// Whether the series gets security fixes on the day [`AS_OF`].
    #[must_use]
    pub fn is_maintained(self) -> bool {
        self.end >= AS_OF
    }

    /// The help of a version choice, in English and Chinese.
    pub(crate) fn help(self, english: &str, chinese: &str) -> (String, String) {
        let Self { end, license, .. } = self;
        let (fixes, fixes_zh) = if self.is_maintained() {
            (
                format!("Security fixes until {end}"),
                format!("安全修复至 {end}"),
            )
        } else {
            (
                format!("No security fixes since {end}"),
                format!("自 {end} 起已无安全修复"),
            )
        };
        (
            format!("{english}. {fixes}. License: {license}."),
            format!("{chinese}。{fixes_zh}。许可证：{license}"),
        )
    }

    /// The warning for a series that gets no security fixes. It is not an error, because existing releases keep their version.
    pub(crate) fn warning(self, name: &str, hint: String) -> Option<Finding> {
        (!self.is_maintained()).then(|| Finding {
            path: "version".to_owned(),
            rule: "version-is-maintained".to_owned(),
            found: format!("{name}, which gets no security fixes"),
            allowed: "a maintained version".to_owned(),
            hint,
            severity: Severity::Warning,
            ..Finding::default()
        })
    }
}
