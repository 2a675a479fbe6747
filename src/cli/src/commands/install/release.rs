//! Reads the existing release, and decides whether it may be changed.

use midships_model::version::numbers;
use serde_json::Value;

use crate::arguments::InstallOptions;
use crate::commands::Error;
use crate::commands::helm::history::{History, differing_paths};
use crate::commands::helm::revision::OWN_IMAGES;
use crate::commands::helm::tools::{ClusterCommandBuilder, json, output, problem, text};

/// The state of the release, according to Helm's history.
pub(crate) enum ReleaseState {
    /// The release does not exist. Helm may still have the history of an uninstalled one.
    None { has_history: bool },
    /// An install that has never succeeded.
    FailedInstall,
    /// A release that has been deployed.
    Deployed(Box<DeployedRevision>),
}

/// The last successful revision.
pub(crate) struct DeployedRevision {
    version: String,
    /// The chart version that is to be installed.
    wanted_version: String,
    /// The values that the user has supplied.
    supplied: Value,
    /// The supplied values merged with the chart's defaults.
    computed: Value,
    /// Whether a later revision has failed.
    has_failed: bool,
}

impl ReleaseState {
    /// Reads the release from Helm's history. Fails if the release is in a state in which no flag allows
    /// `midships install` to change it.
    pub(crate) fn read(
        tools: &ClusterCommandBuilder,
        options: &InstallOptions,
    ) -> Result<Self, Error> {
        let name = options.release.as_str();
        let history = History::read(tools, name)?;
        let Some(newest) = history.revisions.last() else {
            let has_history = history.has_uninstalled;
            return Ok(Self::None { has_history });
        };
        history.require_idle(tools, name)?;
        let values = |entry: &Value, flags: &[&str]| {
            let revision = format!("--revision={}", entry["revision"]);
            json(
                tools
                    .helm(&["get", "values", name, &revision, "--output=json"])
                    .args(flags),
            )
        };
        let successful = history.successful();
        let base = successful.unwrap_or(newest);
        let computed = values(base, &["--all"])?;
        let is_ours = is_generated(tools, &computed, options)?;
        let version = own_version(base, is_ours, options)?;
        own_version(newest, is_ours, options)?;
        if successful.is_none() {
            return Ok(Self::FailedInstall);
        }
        Ok(Self::Deployed(Box::new(DeployedRevision {
            version,
            wanted_version: options.chart_version.clone(),
            supplied: values(base, &[])?,
            computed,
            has_failed: newest["status"] != "deployed",
        })))
    }
}

/// Whether midships has generated the release's chart. Other projects have charts named redis or rabbitmq too.
fn is_generated(
    tools: &ClusterCommandBuilder,
    computed: &Value,
    options: &InstallOptions,
) -> Result<bool, Error> {
    let has_image = OWN_IMAGES.iter().any(|at| computed.pointer(at).is_some());
    if has_image || options.offering.is_none() {
        return Ok(has_image || options.chart == "nfs-storage");
    }
    // The values of an offering's chart may have no image field, so look for a midships label in
    // the manifest instead.
    let manifest = output(&mut tools.helm(&["get", "manifest", &options.release]))?;
    Ok(manifest.contains("\n    midships/cluster: "))
}

/// The chart version of a revision. Fails if the revision uses another chart, or a newer version than the one being installed.
fn own_version(revision: &Value, is_ours: bool, options: &InstallOptions) -> Result<String, Error> {
    let (name, chart, installed) = (&options.release, &options.chart, text(revision, "/chart"));
    let version = installed.strip_prefix(&format!("{chart}-"));
    let Some(version) = version.filter(|it| is_ours && it.starts_with(char::is_numeric)) else {
        return Err(problem(format!(
            "release {name} exists with the chart {installed}, which is not the midships chart {chart}; choose another name or namespace"
        )));
    };
    let wanted = &options.chart_version;
    if numbers(version) > numbers(wanted) {
        let source = if options.offering.is_some() {
            "the offering"
        } else {
            "midships"
        };
        return Err(problem(format!(
            "release {name} has chart version {version}, which is newer than {source} {wanted}; use {source} {version} or later, or go back with `midships rollback`"
        )));
    }
    Ok(version.to_owned())
}

impl DeployedRevision {
    fn changed_images(&self, planned: &Value) -> Vec<String> {
        let is_changed = |at: &str, key| {
            let at = format!("{at}/{key}");
            let default = || planned["chart"]["values"].pointer(&at);
            planned["config"].pointer(&at).or_else(default) != self.computed.pointer(&at)
        };
        let changed = OWN_IMAGES
            .into_iter()
            .filter(|at| is_changed(at, "repository") || is_changed(at, "tag"));
        changed.map(|at| at[1..].replace('/', ".")).collect()
    }

    /// Whether the changes need another chart than the release has.
    pub(crate) fn needs_chart(&self, planned: &Value) -> bool {
        self.version != self.wanted_version || !self.changed_images(planned).is_empty()
    }

    /// Lists the changes of an upgrade, given the release from its dry run.
    pub(crate) fn changes(&self, planned: &Value) -> Vec<String> {
        let mut changes = differing_paths(&self.supplied, &planned["config"]);
        changes.extend(self.changed_images(planned));
        if self.version != self.wanted_version {
            changes.push(format!(
                "chart version ({} to {})",
                self.version, self.wanted_version
            ));
        }
        if self.has_failed {
            changes.push("status (the last upgrade has failed)".to_owned());
        }
        changes
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const VERSION: &str = env!("CARGO_PKG_VERSION");

    fn deployed(supplied: Value) -> DeployedRevision {
        DeployedRevision {
            version: VERSION.to_owned(),
            wanted_version: VERSION.to_owned(),
            supplied,
            computed: json!({"hook": {"image": {"repository": "r", "tag": "1"}}}),
            has_failed: false,
        }
    }

    fn planned(supplied: &Value, tag: &str) -> Value {
        json!({"config": supplied, "chart": {"values": {"hook": {"image": {"repository": "r", "tag": tag}}}}})
    }

    #[test]
    fn changes_name_values_the_image_and_the_version() {
        let mut release = deployed(Value::Null);
        assert!(release.changes(&planned(&json!({}), "1")).is_empty());
        let values = json!({"shards": {"count": 4}, "labels": {}, "version": null});
        assert_eq!(
            release.changes(&planned(&values, "2")),
            ["shards.count", "version", "hook.image"]
        );
        release.version = "0.3.0".to_owned();
        assert!(
            release.changes(&planned(&Value::Null, "1"))[0].starts_with("chart version (0.3.0")
        );
    }

    #[test]
    fn an_image_that_the_user_has_set_hides_a_new_default() {
        let values = json!({"hook": {"image": {"tag": "1"}}});
        let release = deployed(values.clone());
        assert!(release.changes(&planned(&values, "2")).is_empty());
    }
}
