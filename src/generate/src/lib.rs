//! Generates Helm charts, JSON Schemas and forms from the model, and validates users' values. The
//! output is deterministic: the same input gives the same bytes.
//!
//! [`charts`] and [`outputs`] render in memory, and [`check`] and [`write`](write()) compare the
//! result with a directory or write it there. [`validate`] checks values with the same schema and
//! rules that a [`Chart`] contains, and returns a list of [`Finding`]s, which [`render`] formats
//! for a terminal and [`CheckReport`] as JSON. [`change`](change()) previews the effects of an upgrade.
//! An [`Offering`] is a chart that exposes a subset of a built-in chart's fields.
//!
//! Start reading at `chart.rs`, which assembles a chart from its entry in `registry` and the
//! sources in `templates`. For validation, start at `validate/mod.rs`.
//!
//! # Example
//!
//! Validate values for the `rabbitmq` chart, then preview a scale-out from three to five nodes:
//!
//! ```
//! use midships_generate::{ChangePreview, change, validate};
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! // Invalid values are findings. An `Err` means an unknown chart or a bug.
//! let findings = validate("rabbitmq", "replicas: 100", None)?;
//! assert!(findings.iter().any(|finding| finding.path == "replicas"));
//! assert!(validate("rabbitmq", "replicas: 5", None)?.is_empty());
//!
//! let ChangePreview::Changes(upgrade) = change("rabbitmq", "replicas: 3", "replicas: 5")? else {
//!     return Err("the values are invalid".into());
//! };
//! assert!(upgrade.changes.iter().any(|field| field.path == "replicas"));
//! assert_eq!(upgrade.refused(), 0);
//! # Ok(())
//! # }
//! ```
//!
//! # Where to make a change
//!
//! | To change | Edit |
//! | --- | --- |
//! | The size limits of values | `validate/size.rs`, and the template `shared/values` |
//! | Links in published charts | `docs_url.rs` |
//! | A form dialect | `forms`, plus a validator in `ci/forms/agree.mjs` |
//! | A portal | `portal.rs` and `forms/portal.rs`, plus its renderer in `ci/portals` |
//! | A short form, or its resource totals | `offering/short`, `totals.rs` |
//! | The offering format | In `offering`: `file.rs`, then `states.rs`, `narrowed.rs` and `completion.rs` |

mod change;
mod chart;
mod definitions;
mod disk;
mod docs_url;
mod form_input;
mod forms;
mod lint;
mod monitoring;
mod namespace;
mod normalize;
mod offering;
mod own_image;
mod portal;
mod readme;
mod redact;
mod registry;
mod rendered;
mod report;
mod review;
mod rule_files;
#[cfg(test)]
#[path = "../tests/sample/mod.rs"]
#[allow(dead_code, reason = "the integration tests use the rest")]
mod sample;
mod schema;
mod template;
mod totals;
mod validate;
mod values_file;
mod versions;
mod yaml;

pub use change::{ChangeError, ChangePreview, UpgradeChanges, UpgradeSide, change, shown};
pub use chart::{Error, charts, charts_with, outputs, portal_charts, published_charts};
pub use disk::{DiskError, FileDifference, OutputPlan, write_files};
pub use docs_url::{DocsUrl, DocsUrlError};
pub use form_input::{load_values, read_field};
pub use lint::LintError;
pub use midships_model::change::{ChangeEffect, FieldChange};
pub use midships_model::model::ChartModel;
pub use midships_model::risk::{RiskKind, UpgradeRisk};
pub use midships_model::rules::{
    Finding, HelmRelease, RelatedLocation, Severity, SourceSpan, Suggestion,
};
pub use offering::{
    Icon, NarrowedField, Offering, OfferingComparison, OfferingError, OfferingReadResult,
    ReleaseUpgrade, UpgradeOutcome, icon_of, offering_schema,
};
pub use own_image::{CONSOLE_IMAGE, HOOK_IMAGE, MidshipsImage};
pub use portal::{InstallPortal, PortalForm};
pub use redact::{Masker, has_secret, mask_findings};
pub use registry::models;
pub use rendered::Chart;
pub use report::{CheckReport, render, report_schema};
pub use review::{ValuesReview, review, server_settings};
pub use totals::ResourceTotals;
pub use validate::advisories::{end_of_life, rejected_directives};
pub use validate::{
    CHECKS, ValidateError, decode, forbidden_changes, merged, validate, without_effect,
};
pub use yaml::{ValuesFiles, read_yaml, write_yaml};
