//! Reads the existing release, and decides whether it may be changed.

use std::collections::BTreeSet;
use std::fs;

use midships_generate::read_yaml;
use serde_json::Value;

use super::tools::{
    ClusterCommandBuilder, items, json, output, parse_json_output, problem, text, try_output,
    version_numbers,
};
use crate::arguments::InstallOptions;
use crate::commands::Error;
use crate::set_values::{self, ValueSyntax};

/// JSON pointers to the hook image and the console image in a chart's values.
const OWN_IMAGES: [&str; 2] = ["/hook/image", "/console/image"];

/// The state of the release, according to Helm's history.
pub enum ReleaseState {
    /// The release does not exist. Helm may still have the history of an uninstalled one.
    None { has_history: bool },
    /// An install that has never succeeded.
    FailedInstall,
    /// A release that has been deployed.
    Deployed(Box<DeployedRevision>),
}

/// The last successful revision.
pub struct DeployedRevision {
    version: String,
    /// The chart version that is to be installed.
    wanted_version: String,
    /// The values that the user has supplied.
    supplied: Value,
    /// The supplied values merged with the chart's defaults.
    computed: Value,
    /// The user-supplied values of the newest Helm revision, if that revision has failed.
    failed: Option<Value>,
}

impl ReleaseState {
    /// Reads the release from Helm's history. Fails if the release is in a state in which no flag allows
    /// `midships install` to change it.
    pub fn read(tools: &ClusterCommandBuilder, options: &InstallOptions) -> Result<Self, Error> {
        let name = options.release.as_str();
        let history = match try_output(&mut tools.helm(&["history", name, "--output=json"]))? {
            Ok(history) => items(parse_json_output(&history)?),
            Err(why) if why.ends_with("release: not found") => Vec::new(),
            Err(why) => {
                let hint = tools.kubeconfig_hint(&why);
                return Err(problem(format!(
                    "unable to read release {name}: {why}{hint}"
                )));
            }
        };
        // Revisions before an uninstall belong to an earlier release of the same name.
        let current = history
            .rsplit(|entry| entry["status"] == "uninstalled")
            .next();
        let current = current.unwrap_or_default();
        let Some(newest) = current.last() else {
            let has_history = !history.is_empty();
            return Ok(Self::None { has_history });
        };
        let status = text(newest, "/status");
        if !["deployed", "failed", "superseded"].contains(&status) {
            let way_out = match status {
                "uninstalling" => format!("helm uninstall {name} -n {}", tools.namespace),
                _ => tools.plugin_command("unlock", name),
            };
            return Err(problem(format!(
                "release {name} is {status}; wait for that Helm command, or if it was interrupted, run `{way_out}`"
            )));
        }
        let values = |entry: &Value, flags: &[&str]| {
            let revision = format!("--revision={}", entry["revision"]);
            json(
                tools
                    .helm(&["get", "values", name, &revision, "--output=json"])
                    .args(flags),
            )
        };
        let with_status = |status: &str| current.iter().rfind(|entry| entry["status"] == status);
        let successful = with_status("deployed").or_else(|| with_status("superseded"));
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
            failed: (status != "deployed")
                .then(|| values(newest, &[]))
                .transpose()?,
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
    if version_numbers(version) > version_numbers(wanted) {
        let source = if options.offering.is_some() {
            "the offering"
        } else {
            "midships"
        };
        return Err(problem(format!(
            "release {name} has chart version {version}, which is newer than {source} {wanted}; use {source} {version} or later, or go back with `helm rollback`"
        )));
    }
    Ok(version.to_owned())
}

impl DeployedRevision {
    /// Lists the changes of an upgrade, given the release from its dry run.
    pub fn changes(&self, planned: &Value) -> Vec<String> {
        let mut changes = differing_paths(&self.supplied, &planned["config"]);
        for at in OWN_IMAGES {
            let is_changed = |key| {
                let at = format!("{at}/{key}");
                let default = || planned["chart"]["values"].pointer(&at);
                planned["config"].pointer(&at).or_else(default) != self.computed.pointer(&at)
            };
            if is_changed("repository") || is_changed("tag") {
                changes.push(at[1..].replace('/', "."));
            }
        }
        if self.version != self.wanted_version {
            changes.push(format!(
                "chart version ({} to {})",
                self.version, self.wanted_version
            ));
        }
        if self.failed.is_some() {
            changes.push("status (the last upgrade has failed)".to_owned());
        }
        changes
    }

    /// The paths of the values that a failed upgrade changed and this upgrade would silently
    /// revert. This matters because a failed upgrade may have been applied anyway, as after a
    /// timeout.
    pub fn reverted(&self, planned: &Value, named: &[String]) -> Vec<String> {
        let Some(failed) = &self.failed else {
            return Vec::new();
        };
        let changed = differing_paths(&self.supplied, &planned["config"]);
        let mut reverted = differing_paths(&self.supplied, failed);
        reverted.retain(|path| !changed.contains(path) && !named.contains(path));
        reverted
    }
}

/// The dotted paths of the values that the command line sets. Helm has already accepted them.
pub fn paths_set_by_flags(options: &InstallOptions) -> Vec<String> {
    let settings = options.flags.set.iter().chain(&options.flags.set_string);
    let json_settings = options
        .flags
        .set_json
        .iter()
        .filter_map(|text| set_values::parse(text, ValueSyntax::Json).ok());
    let json_layers = json_settings.map(|settings| set_values::layer(&settings, &Value::Null));
    let files = options
        .values
        .iter()
        .filter_map(|path| read_yaml(&fs::read_to_string(path).ok()?).ok())
        .flat_map(|(documents, _)| documents);
    settings
        .flat_map(|text| set_values::parse(text, ValueSyntax::Text).unwrap_or_default())
        .map(|setting| setting.field())
        .chain(
            files
                .chain(json_layers)
                .flat_map(|values| differing_paths(&Value::Null, &values)),
        )
        .collect()
}

/// The dotted paths of the values that differ. An absent table equals an empty one.
fn differing_paths(old: &Value, new: &Value) -> Vec<String> {
    fn walk(path: &str, old: Option<&Value>, new: Option<&Value>, found: &mut Vec<String>) {
        let is_table = |side: Option<&Value>| side.is_none_or(Value::is_object);
        if path.is_empty() || (is_table(old) && is_table(new)) {
            let tables = [old, new]
                .into_iter()
                .flatten()
                .filter_map(Value::as_object);
            for key in tables
                .flat_map(|table| table.keys())
                .collect::<BTreeSet<_>>()
            {
                let [old, new] = [old, new].map(|side| side?.get(key));
                walk(&format!("{path}.{key}"), old, new, found);
            }
        } else if old != new {
            found.push(path[1..].to_owned());
        }
    }
    let mut found = Vec::new();
    walk("", Some(old), Some(new), &mut found);
    found
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const VERSION: &str = env!("CARGO_PKG_VERSION");

    fn deployed(supplied: Value, failed: Option<Value>) -> DeployedRevision {
        DeployedRevision {
            version: VERSION.to_owned(),
            wanted_version: VERSION.to_owned(),
            supplied,
            computed: json!({"hook": {"image": {"repository": "r", "tag": "1"}}}),
            failed,
        }
    }

    fn planned(supplied: &Value, tag: &str) -> Value {
        json!({"config": supplied, "chart": {"values": {"hook": {"image": {"repository": "r", "tag": tag}}}}})
    }

    #[test]
    fn changes_name_values_the_image_and_the_version() {
        let mut release = deployed(Value::Null, None);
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
        let release = deployed(values.clone(), None);
        assert!(release.changes(&planned(&values, "2")).is_empty());
    }

    #[test]
    fn values_of_a_failed_upgrade_must_be_repeated_or_replaced() {
        let shards = |count: u8| json!({"shards": {"count": count}});
        let release = deployed(shards(3), Some(shards(4)));
        assert_eq!(
            release.reverted(&planned(&shards(3), "1"), &[]),
            ["shards.count"]
        );
        let named: Vec<_> = set_values::parse(
            r"users[0].name=a,shards.count=3,labels.a\.b={x,y}",
            ValueSyntax::Text,
        )
        .unwrap()
        .iter()
        .map(set_values::SetFlagAssignment::field)
        .collect();
        assert_eq!(named, ["users", "shards.count", "labels.a.b"]);
        for (count, named) in [(4, &[][..]), (5, &[]), (3, &named)] {
            let planned = planned(&shards(count), "1");
            assert!(release.reverted(&planned, named).is_empty());
        }
    }
}
