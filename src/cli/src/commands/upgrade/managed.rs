//! Previews a change of a release whose values belong to Argo CD, Flux or a parent chart.
//!
//! Helm has no usable copy of such a chart, so the current values come from the hook's ConfigMap in the cluster.

use midships_generate::{ValuesFiles, has_secret, read_yaml, write_yaml};
use midships_model::input::HookInput;
use serde_json::{Value, json};

use super::preview::UpgradePreview;
use crate::arguments::{SetFlags, UpgradeOptions};
use crate::commands::helm::history::differences;
use crate::commands::helm::revision::{Revision, hook_input};
use crate::commands::helm::tools::{ClusterCommandBuilder, problem, text};
use crate::commands::{Error, read_text, set_flags};

const GLOBAL: &str = "global";

/// One midships chart of a release, as it is applied in the cluster.
pub(crate) struct AppliedChart {
    /// The ConfigMap of the post-upgrade Job.
    pub object: Value,
    pub input: HookInput,
}

impl AppliedChart {
    /// Finds the charts of a release that have servers. Argo CD can overwrite the label that names the release, so it is not used.
    pub(crate) fn find(tools: &ClusterCommandBuilder, release: &str) -> Result<Vec<Self>, Error> {
        let maps = tools.list(&[
            "configmaps",
            "--selector=midships/component=hook",
            "--show-managed-fields",
        ])?;
        let charts = maps.into_iter().filter_map(|object| {
            let input = hook_input(&object).filter(|input| input.desired.release == release)?;
            let suffix = text(&object, "/metadata/name").strip_prefix(&input.desired.full_name)?;
            // The first released charts use the second name.
            ["-after", "-desired"]
                .contains(&suffix)
                .then_some(Self { object, input })
        });
        Ok(charts.collect())
    }

    /// The keys under which a parent chart has this chart's values, outermost first.
    fn keys(&self, stored: Option<&Revision>) -> Vec<String> {
        if !self.input.rendering.values_path.is_empty() {
            return self.input.rendering.values_path.clone();
        }
        // Older charts do not record them. Helm begins each object with a comment such as `# Source: shop/charts/cache/templates/applied.yaml`.
        let name = format!("\n  name: {}\n", text(&self.object, "/metadata/name"));
        let manifest = stored.map_or("", |stored| text(&stored.record, "/manifest"));
        let source = (manifest
            .split("# Source: ")
            .skip(1)
            .find(|object| object.contains(&name)))
        .and_then(|object| object.split_once("/templates/"));
        match source {
            Some((path, _)) => path.split("/charts/").skip(1).map(str::to_owned).collect(),
            None => (self
                .input
                .rendering
                .subchart
                .iter()
                .filter(|name| !name.is_empty())
                .cloned())
            .collect(),
        }
    }
}

/// Argo CD or Flux, if one of them has applied an object.
pub(crate) fn git_ops_tool(object: &Value) -> Option<&'static str> {
    let metadata = &object["metadata"];
    let mut managers = metadata["managedFields"].as_array().into_iter().flatten();
    if metadata["labels"]["helm.toolkit.fluxcd.io/name"].is_string() {
        Some("Flux")
    } else {
        (metadata["annotations"]["argocd.argoproj.io/tracking-id"].is_string()
            || managers.any(|entry| entry["manager"] == "argocd-controller"))
        .then_some("Argo CD")
    }
}

/// Previews the change of each chart. `stored` is the newest Helm revision, if there is one.
pub(crate) fn preview(
    owner: &'static str,
    charts: &[AppliedChart],
    stored: Option<&Revision>,
    options: &UpgradeOptions,
) -> Result<UpgradePreview, Error> {
    if options.chart.is_some() || options.registry.is_some() {
        return Err(problem(format!(
            "the chart version of this release belongs to {owner}; change it there"
        )));
    }
    if options.reset_values || options.apply.diff {
        return Err(problem(format!(
            "--reset-values and --diff need the values and the chart, which belong to {owner}; compare two values files with `midships change`"
        )));
    }
    let files = options
        .values
        .iter()
        .map(|path| read_text(path))
        .collect::<Result<Vec<_>, _>>()?;
    let changed = |current: &Value| given_values(&files, &options.flags, current);
    let placed: Vec<(Vec<String>, &HookInput)> = charts
        .iter()
        .map(|chart| (chart.keys(stored), &chart.input))
        .collect();
    let mut current = json!({});
    for (keys, input) in &placed {
        *keys
            .iter()
            .fold(&mut current, |values, key| &mut values[key]) = input.desired.values.clone();
    }
    let mut change = changed(&current)?;
    // Helm gives these to every chart, so they stay at the top.
    let global = change
        .as_object_mut()
        .and_then(|values| values.remove(GLOBAL));
    let is_named = |keys: &[String]| keys.first().is_none_or(|key| change.get(key).is_some());
    if change != json!({}) && !placed.iter().any(|(keys, _)| is_named(keys)) {
        // The values are those of the subchart itself, as in the manual.
        let [(keys, input)] = placed.as_slice() else {
            let keys: Vec<String> = placed.iter().map(|(keys, _)| keys.join(".")).collect();
            return Err(problem(format!(
                "the release has several charts; put the values under one of: {}",
                keys.join(", ")
            )));
        };
        let mut own = changed(&input.desired.values)?;
        own.as_object_mut().and_then(|values| values.remove(GLOBAL));
        change = keys.iter().rfold(own, |values, key| json!({ key: values }));
    }
    if let Some(global) = global {
        change[GLOBAL] = global;
    }
    let wanted = merged(&[&write_yaml(&current), &write_yaml(&change)])?;
    let mut preview = UpgradePreview {
        managed_by: Some(owner),
        ..UpgradePreview::default()
    };
    let mut is_complete = true;
    for (keys, input) in &placed {
        let own = |values| keys.iter().fold(values, |values: &Value, key| &values[key]);
        let (old, new, desired) = (own(&current), own(&wanted), &input.desired);
        if old == new && placed.len() > 1 {
            continue;
        }
        if input.offering.is_null() {
            is_complete &= preview.assess(&desired.chart, [&desired.chart_version; 2], [old, new]);
        } else {
            is_complete = false;
            preview.cannot_assess("the release is an offering; use `midships change --offering FILE` with the values in Git");
        }
        preview.add_other_changes(old, new);
    }
    let unknown: Vec<_> = differences(&current, &wanted)
        .into_iter()
        .filter(|(path, _)| {
            !placed
                .iter()
                .any(|(keys, input)| is_field(path, keys, input))
        })
        .collect();
    if !unknown.is_empty() {
        let paths = unknown
            .iter()
            .map(|(path, _)| path.as_str())
            .collect::<Vec<_>>()
            .join(", ");
        preview.cannot_assess(&format!(
            "only {owner} knows what follows from {paths}, which can restart or remove servers"
        ));
    }
    preview.is_assessed &= is_complete && unknown.is_empty();
    preview.has_unknown_changes = !unknown.is_empty();
    take_secrets("", &mut change, &mut preview.secret_values);
    preview.values_to_commit = Some(change);
    Ok(preview)
}

/// Whether a path is a field of the chart whose values are under `keys`. Global values and conditions are not.
fn is_field(path: &str, keys: &[String], input: &HookInput) -> bool {
    let own = keys.iter().try_fold(path, |rest, key| {
        rest.strip_prefix(key.as_str())?.strip_prefix('.')
    });
    let group = own.and_then(|path| path.split('.').next());
    group.is_some_and(|it| {
        it != GLOBAL && (input.desired.values.get(it).is_some() || !input.offering.is_null())
    })
}

/// The values that the texts of files and the flags set. An index in a flag changes one item of the list in `current`.
pub(crate) fn given_values(
    files: &[String],
    flags: &SetFlags,
    current: &Value,
) -> Result<Value, Error> {
    let current = write_yaml(current);
    let mut texts: Vec<&str> = files.iter().map(String::as_str).collect();
    let flags = set_flags::file(
        &set_flags::settings(flags)?,
        &[&[current.as_str()], texts.as_slice()].concat(),
    );
    texts.push(&flags);
    merged(&texts)
}

/// Removes the fields that hold a secret, and adds their paths to `taken`. A list goes as a whole, because Helm replaces it as one.
fn take_secrets(path: &str, values: &mut Value, taken: &mut Vec<String>) {
    let Value::Object(members) = values else {
        return;
    };
    members.retain(|key, value| {
        let path = format!("{path}{key}");
        take_secrets(&format!("{path}."), value, taken);
        let is_secret = has_secret(&path, value);
        taken.extend(is_secret.then_some(path));
        !is_secret
    });
}

/// Merges values files as Helm does.
pub(crate) fn merged(texts: &[&str]) -> Result<Value, Error> {
    let invalid = |finding: String| problem(format!("--values: {finding}"));
    let files = ValuesFiles::merge(texts).map_err(|findings| {
        invalid(
            findings
                .iter()
                .map(|(_, finding)| finding.to_string())
                .collect(),
        )
    })?;
    let (mut documents, _) =
        read_yaml(files.text()).map_err(|finding| invalid(finding.to_string()))?;
    Ok(documents
        .pop()
        .filter(Value::is_object)
        .unwrap_or_else(|| json!({})))
}
