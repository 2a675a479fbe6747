//! The registry entry of one chart, and the template sources that all charts share.

use midships_model::description::{ChartDescription, DescriptionError};
use midships_model::model::ChartModel;
use midships_model::rules::Finding;
use serde_json::{Value, json};

use super::facts::{ChartKind, ChartTemplateVariables};
use crate::own_image::MidshipsImage;
use crate::totals::Workload;

/// Embeds template sources by name, each from the file of that name in a folder of `templates`. A
/// chart that shares sources with another chart lists several folders.
macro_rules! sources {
    ($($folder:literal: $($name:literal),+ $(,)?);+) => {
        &[$($(($name, include_str!(concat!("../templates/", $folder, "/", $name)))),+),+]
    };
}
pub(super) use sources;

/// A template source's name, which is the path of the chart file that it generates, and its text.
pub(crate) type TemplateSource = (&'static str, &'static str);

/// The registry entry of a built-in chart.
#[derive(Debug)]
pub(crate) struct ChartEntry {
    /// The chart's fields and validation rules.
    pub model: ChartModel,
    /// What the chart deploys, with the chart-specific facts that the shared templates read.
    pub kind: ChartKind,
    /// The chart's display name.
    pub title: &'static str,
    /// The chart's one-sentence description.
    pub about: &'static str,
    /// The search keywords for `Chart.yaml`.
    pub keywords: &'static [&'static str],
    /// The chart's icon, as SVG.
    pub icon: &'static str,
    /// The chart's template sources, in addition to those that all charts share.
    pub sources: &'static [TemplateSource],
    /// Fields that no template reads, because the hook reads them from `desired.json`.
    pub read_by_the_hook: &'static [&'static str],
    /// Computes the chart's template variables from its complete values.
    pub facts: fn(&Value) -> Result<ChartTemplateVariables, serde_json::Error>,
    /// Lists the chart's long-running pods, given its complete values.
    pub workloads: fn(&Value) -> Vec<Workload>,
    /// Returns the tables that the chart's hand-written rules read, by name.
    pub rule_tables: fn() -> Value,
    /// Returns warnings about complete values that no rule refuses.
    pub warnings: fn(&Value) -> Vec<Finding>,
}

/// Embeds the template sources in `templates/shared`. List the chart files first, as
/// `"name" = "file"`, and then the fragments that other sources include, which get the name
/// `shared/file`.
macro_rules! shared {
    ($($name:literal = $file:literal),+; $($part:literal),+) => {
        &[
            $(($name, include_str!(concat!("../templates/shared/", $file))),)+
            $((concat!("shared/", $part), include_str!(concat!("../templates/shared/", $part))),)+
        ]
    };
}

/// The template sources that all charts share. Those whose names begin with `shared/` are only
/// included by other sources.
pub(super) const SHARED: &[TemplateSource] = shared!(
    ".helmignore" = "helmignore",
    "templates/refuse.yaml" = "refuse.yaml",
    "templates/_values.tpl" = "values",
    "templates/_platform.tpl" = "platform",
    "templates/_rules.tpl" = "rules",
    "templates/_security.tpl" = "security-contexts",
    "templates/names/0/0/0/0/register.yaml" = "register.yaml",
    "templates/extra-manifests.yaml" = "extra-manifests.yaml",
    "templates/egress-policy.yaml" = "egress-policy.yaml",
    "templates/mesh-policy.yaml" = "mesh-policy.yaml";
    "security",
    "pod-program",
    "pods",
    "macros",
    "backup",
    "hooks",
    "desired",
    "monitoring",
    "names",
    "operations",
    "advisories",
    "pins",
    "rocketmq-release",
    "redis-access",
    "redis-standby",
    "guards",
    "sync-failure",
    "zones",
    "notes",
    "chart-head",
    "chart-tail",
    "about-offering.md"
);

/// The name prefixes of template sources that are only included by others, and do not become chart
/// files. Sources in `parts/` hold the chart-specific text of a shared template.
const INCLUDED: [&str; 2] = ["shared/", "parts/"];
/// The source of a chart README's introduction, which precedes the table of fields.
pub(crate) const ABOUT: &str = "about.md";
/// The source of the README's introduction for an offering.
pub(crate) const ABOUT_OFFERING: &str = "shared/about-offering.md";
/// A chart's own sources that do not become chart files.
const PARTS: [&str; 2] = ["macros", ABOUT];

impl ChartEntry {
    /// Returns the shared template sources, followed by the chart's own.
    pub(crate) fn all_sources(&self) -> impl Iterator<Item = TemplateSource> {
        SHARED.iter().chain(self.sources).copied()
    }

    /// The names of the sources that become files of the chart.
    pub(crate) fn files(&self) -> impl Iterator<Item = &'static str> {
        let names = self.all_sources().map(|(name, _)| name);
        names.filter(|name| {
            !INCLUDED.iter().any(|prefix| name.starts_with(prefix)) && !PARTS.contains(name)
        })
    }

    /// Returns the values groups whose `image` is a midships program. The `console` group of the
    /// `rocketmq` chart is not one of them: it is a third-party dashboard.
    pub(crate) fn own_image_groups(&self, description: &ChartDescription) -> Vec<&'static str> {
        let hook = description.schema_at("hook.image").map(|_| "hook");
        let is_console = matches!(self.kind, ChartKind::Console);
        hook.into_iter()
            .chain(is_console.then_some("console"))
            .collect()
    }

    /// Describes the chart's fields, with `images` as the defaults of the image fields that it has.
    ///
    /// # Errors
    /// If the fields cannot be described, which is a bug.
    pub(crate) fn description(
        &self,
        images: &[MidshipsImage],
    ) -> Result<ChartDescription, DescriptionError> {
        let description = self.model.description()?;
        let own = images.iter();
        let groups = self.own_image_groups(&description);
        let own = own.filter(|image| groups.contains(&image.field.trim_end_matches(".image")));
        let parts = own.flat_map(|image| {
            let MidshipsImage {
                field: at,
                repository,
                tag,
            } = image;
            [(*at, "repository", repository), (*at, "tag", tag)]
        });
        let parts: Vec<_> = parts.collect();
        if parts.is_empty() {
            return Ok(description);
        }
        let mut schema = description.schema().clone();
        let mut defaults = description.defaults().clone();
        for (at, field, default) in parts {
            let path = at.replace('.', "/");
            let pointer = at.replace('.', "/properties/");
            if let Some(place) = defaults.pointer_mut(&format!("/{path}/{field}")) {
                *place = json!(default);
            }
            let pointer = format!("/properties/{pointer}/properties/{field}/default");
            if let Some(place) = schema.pointer_mut(&pointer) {
                *place = json!(default);
            }
        }
        ChartDescription::of_finished(self.model.chart, schema, defaults)
    }
}
