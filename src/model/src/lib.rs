//! The typed values of every midships chart, with their defaults and validation rules. This crate performs no I/O.
//!
//! Each field is declared once, in a struct of this crate, with its name, type, bounds, default, title and help. The generator derives
//! `values.yaml`, the JSON Schemas and the forms from these structs, and the hook deserializes a release's values into them. The doc
//! comments of a struct that derives `JsonSchema` are therefore user-facing help, and editing one changes the generated charts.
//!
//! # Main types
//!
//! - [`model::ChartValues`] is implemented by each chart's `Values` struct, such as [`redis::Values`].
//! - [`model::ChartModel`] exposes a chart without its values type. Look one up by name with [`charts::model`].
//! - [`description::ChartDescription`] holds a chart's JSON Schema, its defaults and the conditions under which fields apply.
//! - [`rules::Rule`] is a cross-field check that runs both in Rust and as a Helm template. It reports [`rules::Finding`]s.
//! - [`risk::UpgradeAssessment`] lists the changes of an upgrade, with their risks of downtime and data loss.
//! - [`input::HookInput`] is the content of a hook ConfigMap, including the desired state, [`desired::DesiredRelease`].
//!
//! # Example
//!
//! Validate the values of a chart, and then assess an upgrade:
//!
//! ```
//! use midships_model::change::ChangeEffect;
//! use midships_model::charts;
//! use serde_json::json;
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let model = charts::model("nfs-storage").ok_or("unknown chart")?;
//! let description = model.description()?;
//!
//! // The defaults alone are incomplete: the NFS export is required.
//! let mut values = description.defaults().clone();
//! let findings = model.check(&values, None, &description);
//! assert!(findings.iter().any(|finding| finding.path == "nfs.server"));
//!
//! values["nfs"]["server"] = json!("nfs.example");
//! values["nfs"]["path"] = json!("/exports");
//! assert!(model.check(&values, None, &description).is_empty());
//!
//! // The server is a create-only field, so an upgrade that changes it is refused.
//! let mut upgraded = values.clone();
//! upgraded["nfs"]["server"] = json!("other.example");
//! let assessment = model.assess(&values, &upgraded, &description);
//! assert_eq!(assessment.changes[0].path, "nfs.server");
//! assert_eq!(assessment.changes[0].effect, ChangeEffect::Refused);
//! # Ok(())
//! # }
//! ```
//!
//! # Where to start
//!
//! Read [`nfs_storage`], a small chart with one values file and one rule table, and then [`model`].

pub mod backup;
pub mod change;
pub mod charts;
pub mod commands;
pub mod condition;
mod definition;
#[cfg(test)]
mod definition_tests;
pub mod description;
pub mod desired;
pub mod fields;
#[cfg(test)]
mod in_place_tests;
pub mod input;
pub mod job_result;
pub mod live_setting;
pub mod midships_console;
pub mod model;
pub mod monitoring;
mod names;
pub mod nfs_storage;
pub mod pins;
pub mod rabbitmq;
mod recovery;
pub mod redis;
pub mod redis_cluster;
pub mod redis_restore;
pub mod redis_sentinel;
pub mod risk;
pub mod rocketmq;
pub mod rocketmq_topic_transfer;
pub mod rules;
pub mod server_settings;
pub mod shell;
mod stored;
pub mod support;
pub mod tls_change;
pub mod version;
pub mod view;
pub mod zones;
