//! The registry entry of one chart, and the template sources that all charts share.

use midships_model::description::{Description, DescriptionError};
use midships_model::model::Model;
use serde_json::{Value, json};

use super::facts::Facts;
use crate::own_image::OwnImage;

/// Template sources by their names, each read from the file of that name in a folder of `templates`. A chart that has some in common with
/// another one names several folders.
macro_rules! sources {
    ($($folder:literal: $($name:literal),+ $(,)?);+) => {
        &[$($(($name, include_str!(concat!("../templates/", $folder, "/", $name)))),+),+]
    };
}
pub(super) use sources;

/// A template source: its name, which is the path of the file of the chart that it makes, and its text.
pub(crate) type Source = (&'static str, &'static str);

/// A chart of this project.
#[derive(Debug)]
pub(crate) struct Entry {
    /// Its values: the fields and the rules.
    pub model: Model,
    /// What people read as its name.
    pub title: &'static str,
    /// What it is for, in a sentence.
    pub about: &'static str,
    /// Words by which it is found.
    pub keywords: &'static [&'static str],
    /// Its picture, in SVG.
    pub icon: &'static str,
    /// Its own template sources, beside those that all charts share.
    pub sources: &'static [Source],
    /// Fields that no template reads: the hook program does, from `desired.json`.
    pub read_by_the_hook: &'static [&'static str],
    /// What complete values amount to.
    pub facts: fn(&Value) -> Result<Facts, serde_json::Error>,
}

/// Sources from `templates/shared`: first the chart files as `"name" = "file"`, then the parts, which are named `shared/file`.
macro_rules! shared {
    ($($name:literal = $file:literal),+; $($part:literal),+) => {
        &[
            $(($name, include_str!(concat!("../templates/shared/", $file))),)+
            $((concat!("shared/", $part), include_str!(concat!("../templates/shared/", $part))),)+
        ]
    };
}

/// The template sources that the charts share. Those whose names begin with [`PART`] are parts of others.
pub(super) const SHARED: &[Source] = shared!(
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
    "pods",
    "macros",
    "backup",
    "hooks",
    "desired",
    "monitoring",
    "names",
    "operations",
    "advisories",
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

/// How the names of shared sources begin that are no files of a chart.
const PART: &str = "shared/";
/// The source of what a chart's page says before its fields.
pub(crate) const ABOUT: &str = "about.md";
/// The same for the chart of an offering.
pub(crate) const ABOUT_OFFERING: &str = "shared/about-offering.md";
/// Sources of a chart that are no files of it.
const PARTS: [&str; 2] = ["macros", ABOUT];

impl Entry {
    /// All its template sources.
    pub(crate) fn all_sources(&self) -> impl Iterator<Item = Source> {
        SHARED.iter().chain(self.sources).copied()
    }

    /// The names of the sources that become files of the chart.
    pub(crate) fn files(&self) -> impl Iterator<Item = &'static str> {
        let names = self.all_sources().map(|(name, _)| name);
        names.filter(|name| !name.starts_with(PART) && !PARTS.contains(name))
    }

    /// The groups whose `image` is a program of this project. In the `rocketmq` chart, `console` is a third-party dashboard.
    pub(crate) fn own_image_groups(&self, description: &Description) -> Vec<&'static str> {
        let hook = description.schema_at("hook.image").map(|_| "hook");
        let is_console = self.model.chart == midships_model::midships_console::CHART;
        hook.into_iter()
            .chain(is_console.then_some("console"))
            .collect()
    }

    /// What is known of its fields, with images as defaults of those fields for them that it has.
    ///
    /// # Errors
    /// When the fields cannot be described: a fault of this program.
    pub(crate) fn description(&self, images: &[OwnImage]) -> Result<Description, DescriptionError> {
        let description = self.model.description()?;
        let own = images.iter();
        let groups = self.own_image_groups(&description);
        let own = own.filter(|image| groups.contains(&image.field.trim_end_matches(".image")));
        let parts = own.flat_map(|image| {
            let OwnImage {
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
        Description::of_finished(self.model.chart, schema, defaults)
    }
}
