//! The desired state of a release.

use std::collections::BTreeSet;

use midships_engine::journal::hash;
use midships_model::rabbitmq::{self, Values};
use serde_json::json;

use crate::NodeNames;

/// The values of a release, with the names and digests that planning needs.
#[derive(Clone, Debug)]
pub struct DesiredRelease {
    /// The names of its pods and nodes.
    pub names: NodeNames,
    /// The release's Helm values.
    pub values: Values,
    /// The policies whose values have not changed since a Job applied them. Another live state was therefore made by hand.
    pub unchanged_settings: BTreeSet<String>,
    pub(crate) revision: Option<u64>,
    pub(crate) template: Option<String>,
    pub(crate) cookie: String,
    pub(crate) fingerprint: String,
}

impl DesiredRelease {
    /// Combines `desired.json`, the Helm revision and the digest of the cookie in the Secret.
    #[must_use]
    pub fn new(file: &rabbitmq::Desired, revision: Option<u64>, cookie: String) -> Self {
        let rabbitmq::Desired {
            full_name,
            namespace,
            values,
            templates,
            ..
        } = file;
        Self {
            names: NodeNames {
                stateful_set: format!("{full_name}-server"),
                domain: format!(
                    "{full_name}-nodes.{namespace}.svc.{}",
                    values.cluster_domain
                ),
            },
            values: values.clone(),
            unchanged_settings: BTreeSet::new(),
            revision,
            template: templates.get("server").cloned(),
            cookie,
            // Including the revision makes every upgrade plan afresh instead of resuming a stuck
            // plan.
            fingerprint: hash(&json!([values, templates, revision]).to_string()),
        }
    }
}
