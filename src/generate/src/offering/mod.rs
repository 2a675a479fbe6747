//! Offerings: standalone charts with a short form, which a platform team derives from a built-in
//! chart by writing an offering file.
//!
//! Each field of the base chart is *exposed* (shown in forms), *hidden* (settable only in values),
//! *locked* (not settable), or set by the chosen size. An offering's chart has the base chart's
//! templates. Each template first applies the offering's own settings, so no user value reaches a
//! locked field, and the schema omits locked fields.

mod candidates;
mod compare;
pub(crate) mod completion;
mod constraints;
pub(crate) mod file;
mod findings;
mod locks;
mod manifests;
mod metadata;
mod narrowed;
mod narrowing;
mod own_field_checks;
mod own_fields;
pub(crate) mod pattern;
mod placement;
mod printed;
mod range;
pub(crate) mod short;
mod states;

use std::collections::BTreeMap;
use std::path::{Component, Path};
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine};
use midships_model::condition::at;
use midships_model::description::{ChartDescription, DescriptionError, OF_PARENTS};
use midships_model::rules::{Finding, HelmRelease, Severity};
use serde_json::{Value, json};
use snafu::{ResultExt, Snafu};

use crate::change::ChangePreview;
use crate::chart::{self, ChartInputs};
use crate::docs_url::{self, DocsUrl};
use crate::lint::LintError;
use crate::own_image::MidshipsImage;
use crate::portal::PortalForm;
use crate::registry::{self, ChartEntry};
use crate::rendered::Chart;
use crate::review::ValuesReview;
use crate::validate::{self, CompiledValuesSchema, ValidateError, ValidationTarget, dotted};
use crate::yaml;
use completion::{AddedFieldMapping, OfferingOverrides, SizeSelector};
use file::OfferingFile;
use findings::{FindingCollector, finding};
use narrowed::{SchemaPurpose, narrowed};
use states::FieldExposureTable;

pub use compare::{NarrowedField, OfferingComparison, ReleaseUpgrade, UpgradeOutcome};
pub use file::offering_schema;

/// The maximum size of an icon in bytes. The icon is embedded in the chart, which Helm stores in a
/// Secret.
const MOST_OF_ICON: usize = 64 * 1024;

/// An error that prevented an offering from being read. Each variant is a bug, not a user error.
#[derive(Debug, Snafu)]
pub enum OfferingError {
    /// The fields of the base chart or of the offering cannot be described.
    #[snafu(display("failed to describe the fields: {source}; this is a bug"))]
    Describe {
        /// The underlying error.
        source: DescriptionError,
    },
    /// The offering file could not be validated.
    #[snafu(display("{source}"))]
    Check {
        /// The underlying error.
        source: ValidateError,
    },
}

/// The icon file of an offering.
#[derive(Clone, Debug)]
pub struct Icon {
    /// The file name, in the same directory as the offering file.
    pub name: String,
    /// The SVG or PNG content.
    pub bytes: Vec<u8>,
}

/// A validated offering: a chart that exposes a subset of a built-in chart's fields.
#[derive(Clone, Debug)]
pub struct Offering {
    entry: &'static ChartEntry,
    file: OfferingFile,
    icon: Option<String>,
    base: ChartDescription,
    fields: Arc<CompiledValuesSchema>,
    forms: ChartDescription,
    completion: OfferingOverrides,
    portal: Option<PortalForm>,
    warnings: Vec<Finding>,
}

/// The result of reading an offering file.
#[derive(Clone, Debug)]
pub enum OfferingReadResult {
    /// The file is valid.
    Offering(Box<Offering>),
    /// The file is invalid. The findings are sorted by source position.
    Refused(Vec<Finding>),
}

/// Returns the name of the icon file that an offering file refers to. Returns `None` if it names no
/// icon, cannot be parsed, or names a path outside its directory, which [`Offering::read`] refuses.
#[must_use]
pub fn icon_of(text: &str) -> Option<String> {
    let given = yaml::compose(text).root.value();
    let file: OfferingFile = serde_json::from_value(given).ok()?;
    file.icon.filter(|name| {
        let parts: Vec<Component> = Path::new(name).components().collect();
        matches!(parts[..], [Component::Normal(_)])
    })
}

impl Offering {
    /// Parses and validates an offering file. Findings are sorted by source position.
    ///
    /// # Errors
    /// Only if the generator has a bug. Invalid input is reported as findings.
    pub fn read(
        text: &str,
        icon: Option<&Icon>,
        images: &[MidshipsImage],
    ) -> Result<OfferingReadResult, OfferingError> {
        Self::read_with_docs(text, icon, images, None)
    }

    /// Like [`Offering::read`], but alerts link to the runbook below `docs` unless the file sets `alerts.runbookUrl`.
    ///
    /// # Errors
    /// If the base chart cannot be described or validated, which is a bug.
    pub fn read_with_docs(
        text: &str,
        icon: Option<&Icon>,
        images: &[MidshipsImage],
        docs: Option<&DocsUrl>,
    ) -> Result<OfferingReadResult, OfferingError> {
        let composed = yaml::compose(text);
        if composed.is_broken {
            return Ok(OfferingReadResult::Refused(validate::sorted(
                composed.findings,
            )));
        }
        let root = composed.root;
        let mut findings = composed.findings;
        let given = root.value();
        if !given.is_object() {
            let found = validate::document_finding(
                &root,
                &given,
                "start with the keys chart, name, version, title and description",
            );
            return Ok(OfferingReadResult::Refused(vec![found]));
        }
        let schema = file::plain_schema();
        let validator = validate::compiled(&schema).context(CheckSnafu)?;
        let judged = validate::validate_document(&validator, &schema, &json!({}), &root, &given);
        findings.extend(judged.findings);
        let file = match serde_json::from_value::<OfferingFile>(given) {
            Ok(file) if findings.is_empty() => file,
            _ => return Ok(OfferingReadResult::Refused(validate::sorted(findings))),
        };
        let Some(entry) = registry::named(&file.chart) else {
            findings.push(finding(
                &["chart"],
                "wrong-choice",
                json!(file.chart).to_string(),
                registry::names(),
                "set chart to one of the built-in charts".to_owned(),
            ));
            return Ok(OfferingReadResult::Refused(with_positions(findings, &root)));
        };
        let base = entry.description(images).context(DescribeSnafu)?;
        let base = docs_url::with_runbook(&file.chart, base, docs).context(DescribeSnafu)?;
        findings.extend(excerpt_findings(&file, &base, &root)?);
        if file.name == file.chart {
            findings.push(finding(
                &["name"],
                "wrong-choice",
                json!(file.name).to_string(),
                "any name except the base chart's".to_owned(),
                "choose another name".to_owned(),
            ));
        }
        let icon = icon_url(&file, icon, &mut findings);
        if !findings.is_empty() {
            return Ok(OfferingReadResult::Refused(with_positions(findings, &root)));
        }
        Self::of_file(entry, file.normalized(&base), icon, base, &root)
    }

    /// Builds the offering from a file that has passed schema validation.
    fn of_file(
        entry: &'static ChartEntry,
        file: OfferingFile,
        icon: Option<String>,
        base: ChartDescription,
        root: &yaml::Node,
    ) -> Result<OfferingReadResult, OfferingError> {
        let mut findings = FindingCollector::default();
        let states = FieldExposureTable::of_file(&file, &base, &mut findings);
        if findings.0.is_empty() {
            own_field_checks::check(&file, &base, &states, &mut findings);
            manifests::check(&file, &base, &mut findings);
            locks::check(&file, &base, &states, &mut findings);
        }
        let (warnings, errors): (Vec<_>, Vec<_>) = with_positions(findings.0, root)
            .into_iter()
            .partition(|finding| finding.severity == Severity::Warning);
        if !errors.is_empty() {
            return Ok(OfferingReadResult::Refused(errors));
        }
        let describe = |reader| {
            let (schema, defaults) = narrowed(&file, &base, &states, reader);
            ChartDescription::of_finished(&file.name, schema, defaults).context(DescribeSnafu)
        };
        let (described, forms) = (
            describe(SchemaPurpose::Values)?,
            describe(SchemaPurpose::Forms)?,
        );
        let completion = OfferingOverrides {
            locked: states.locked(&base),
            locked_defaults: states.locked_defaults(),
            choice: states.sizes().map(|sizes| SizeSelector {
                field: sizes.field.clone(),
                sizes: states.settings_of_sizes(),
            }),
            ranges: file
                .exposed
                .iter()
                .filter_map(|entry| entry.range(base.schema_at(&entry.path)?))
                .collect(),
            own: file
                .fields
                .iter()
                .map(|field| AddedFieldMapping {
                    name: field.name.clone(),
                    kind: field.kind,
                    targets: field.targets(&base),
                    schema: field.schema(&base),
                })
                .collect(),
        };
        let offering = Self {
            entry,
            file,
            icon,
            base,
            fields: Arc::new(CompiledValuesSchema::new(described).context(CheckSnafu)?),
            forms,
            completion,
            portal: None,
            warnings,
        };
        let mut findings = offering.defaults_findings();
        findings.extend(offering.directive_findings());
        findings.extend(manifests::unknown_includes(&offering.file, || {
            offering.chart().ok()
        }));
        if findings.is_empty() {
            Ok(OfferingReadResult::Offering(Box::new(offering)))
        } else {
            Ok(OfferingReadResult::Refused(with_positions(findings, root)))
        }
    }

    /// The warnings about the offering's file, such as a locked field that users would need for a
    /// recovery.
    #[must_use]
    pub fn warnings(&self) -> &[Finding] {
        &self.warnings
    }

    /// The same offering, with a chart that carries a portal's form.
    #[must_use]
    pub fn for_portal(self, portal: Option<PortalForm>) -> Self {
        Self { portal, ..self }
    }

    /// The name of the offering's chart.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.file.name
    }

    /// The version of the offering's chart.
    #[must_use]
    pub fn version(&self) -> &str {
        &self.file.version
    }

    /// The name of the built-in chart that the offering is based on.
    #[must_use]
    pub fn base(&self) -> &str {
        &self.file.chart
    }

    /// Describes the fields that users can set, including hidden ones.
    #[must_use]
    pub fn description(&self) -> &ChartDescription {
        &self.fields.description
    }

    /// Describes the fields that forms show.
    #[must_use]
    pub fn form(&self) -> &ChartDescription {
        &self.forms
    }

    /// Converts the offering's values, including defaults, into values of the base chart.
    #[must_use]
    pub fn complete(&self, values: &Value) -> Value {
        self.completion.complete(values)
    }

    /// Validates a values file for the offering's chart, as [`crate::validate()`] does for a
    /// built-in chart.
    #[must_use]
    pub fn validate(&self, text: &str, release: Option<&HelmRelease>) -> Vec<Finding> {
        let findings = validate::check(&self.target(), text, release);
        let told = findings.into_iter().map(|finding| {
            let is_set =
                finding.rule == "unknown-field" && self.base.schema_at(&finding.path).is_some();
            if is_set {
                Finding {
                    found: format!("a field locked by the offering {}", self.file.name),
                    hint: "remove the field".to_owned(),
                    ..finding
                }
            } else {
                finding
            }
        });
        told.collect()
    }

    /// Validates the values of an install or upgrade, as [`crate::review()`] does.
    #[must_use]
    pub fn review(
        &self,
        text: &str,
        before: Option<&str>,
        release: Option<&HelmRelease>,
    ) -> ValuesReview {
        crate::review::of(&self.target(), text, before, release)
    }

    /// Reads a values file for a form, as [`crate::load_values`] does.
    ///
    /// # Errors
    /// If the form would lose or change a value of the file.
    pub fn load_values(&self, file: &[u8]) -> Result<Value, Vec<Finding>> {
        crate::form_input::load(&self.target(), file)
    }

    /// The offering's display name and its one-sentence description.
    #[must_use]
    pub fn texts(&self) -> (&str, &str) {
        (&self.file.title, &self.file.description)
    }

    /// Warns about a version without security fixes, as [`crate::end_of_life`] does.
    #[must_use]
    pub fn end_of_life(&self, text: &str) -> Vec<Finding> {
        validate::advisories::end_of_life_of(&self.target(), text)
    }

    /// Finds the Redis directives that prevent a server from starting, as
    /// [`crate::rejected_directives`] does.
    #[must_use]
    pub fn rejected_directives(&self, text: &str) -> Vec<Finding> {
        validate::advisories::rejected_directives_of(&self.target(), text)
    }

    /// Finds the values of a file that have no effect, as [`crate::without_effect`] does.
    #[must_use]
    pub fn without_effect(&self, text: &str) -> Vec<Finding> {
        validate::ineffective_values(&self.target(), text)
    }

    /// Finds the changes that would be refused, as [`crate::forbidden_changes`] does.
    #[must_use]
    pub fn forbidden_changes(&self, old: &str, new: &str) -> Vec<Finding> {
        validate::forbidden(&self.target(), old, new)
    }

    /// Previews the upgrade from `old` to `new` values, as [`crate::change()`] does.
    #[must_use]
    pub fn change(&self, old: &str, new: &str) -> ChangePreview {
        crate::change::between(&self.target(), old, new)
    }

    /// Merges a values file over the offering's defaults, as Helm does.
    #[must_use]
    pub fn merged(&self, text: &str) -> Value {
        validate::merged_with_defaults(self.description(), text)
    }

    /// Renders the offering's chart in memory.
    ///
    /// # Errors
    /// If a template source fails to render, which is a bug.
    pub fn chart(&self) -> Result<Chart, chart::Error> {
        let mut chart = chart::make(&self.plan())?;
        self.add_metadata(chart.files.get_mut("Chart.yaml"));
        Ok(chart)
    }

    /// Every generated file by its path below a root, as `midships generate` lays them out.
    ///
    /// # Errors
    /// When a template source does not render: a fault of this program.
    pub fn outputs(&self) -> Result<BTreeMap<String, Vec<u8>>, chart::Error> {
        let mut files = chart::files_of(&self.plan())?;
        self.add_metadata(files.get_mut(&format!("charts/{}/Chart.yaml", self.name())));
        Ok(files)
    }

    fn add_metadata(&self, chart_file: Option<&mut Vec<u8>>) {
        if let Some(bytes) = chart_file {
            let OfferingFile {
                maintainers,
                annotations,
                ..
            } = &self.file;
            *bytes = metadata::extend(&String::from_utf8_lossy(bytes), maintainers, annotations)
                .into_bytes();
        }
    }

    /// Returns the mismatches between the templates and the fields.
    ///
    /// # Errors
    /// When a template cannot be read.
    pub fn lint(&self, chart: &Chart) -> Result<Vec<String>, LintError> {
        crate::lint::between(self.entry, chart, &self.base)
    }

    fn target(&self) -> ValidationTarget<'_> {
        ValidationTarget {
            entry: self.entry,
            fields: &self.fields,
            base: &self.base,
            completion: &self.completion,
        }
    }

    fn plan(&self) -> ChartInputs<'_> {
        let file = &self.file;
        ChartInputs {
            entry: self.entry,
            name: file.name.clone(),
            version: file.version.clone(),
            title: file.title.clone(),
            about: file.description.clone(),
            keywords: file.keywords.clone(),
            icon: self.icon.clone(),
            base: &self.base,
            described: self.description(),
            forms: &self.forms,
            values: self.complete(self.description().defaults()),
            completion: Some(&self.completion),
            portal: self.portal,
            is_variant: true,
        }
    }

    /// Returns the path in the offering file that sets a field, ignoring sizes other than `size`.
    fn place_of_setting(&self, path: &str, size: Option<usize>) -> Option<String> {
        let of_other_size = |steps: &[String]| {
            let size = size.map(|size| size.to_string());
            steps
                .get(2)
                .is_some_and(|index| Some(index) != size.as_ref())
        };
        if let Some(index) = self.file.fields.iter().position(|field| field.name == path) {
            return Some(format!("fields[{index}].sets"));
        }
        let mut excerpts = self.file.excerpts().into_iter();
        let set = excerpts.find(|(steps, values)| {
            let values = Value::Object((*values).clone());
            !of_other_size(steps) && at(&values, path).is_some()
        });
        set.map(|(steps, _)| format!("{}.{path}", dotted(&steps)))
    }

    /// Reports fields that the offering adds whose default, bounds or choices would produce a Redis
    /// directive that the server rejects.
    fn directive_findings(&self) -> Vec<Finding> {
        let fields = self.file.fields.iter().enumerate();
        let rejected = fields.filter_map(|(index, field)| {
            let mut values = field.known_values().into_iter();
            let finding = values.find_map(|value| {
                let mut findings = self
                    .rejected_directives(&json!({ &field.name: value }).to_string())
                    .into_iter();
                findings.find(|finding| field.sets.contains(&finding.path))
            })?;
            Some(Finding {
                path: format!("fields[{index}].sets"),
                found: format!("{} for {}", finding.found, finding.path),
                hint: "correct the key, or change the field's type, default, choices or bounds"
                    .to_owned(),
                place: None,
                related: Vec::new(),
                suggestion: None,
                ..finding
            })
        });
        rejected.collect()
    }

    /// Validates the default values of each size preset against the built-in chart's rules. A
    /// required field may be empty if the form asks the user for it.
    fn defaults_findings(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        let sizes = self.file.sizes.as_ref();
        let names = sizes.map_or_else(
            || vec![None],
            |sizes| (0..sizes.choices.len()).map(Some).collect(),
        );
        for size in names {
            let mut values = self.description().defaults().clone();
            for field in &self.file.fields {
                values[&field.name] = field.sample(&self.base);
            }
            let mut steps: Vec<String> = Vec::new();
            if let (Some(index), Some(sizes)) = (size, sizes) {
                values[&sizes.field] = json!(sizes.choices[index].name);
                steps = ["sizes", "choices", &index.to_string()]
                    .map(str::to_owned)
                    .to_vec();
            }
            let found = self.target().rules(&values, None);
            for finding in found {
                let is_asked = self.forms.schema_at(&finding.path).is_some()
                    && finding.rule == midships_model::rules::REQUIRED;
                if !is_asked {
                    let path = self.place_of_setting(&finding.path, size);
                    let found = format!("{} for {}", finding.found, finding.path);
                    let finding = Finding {
                        path: path.unwrap_or_else(|| dotted(&steps)),
                        found,
                        ..finding
                    };
                    if !findings.contains(&finding) {
                        findings.push(finding);
                    }
                }
            }
        }
        findings
    }
}

/// Validates the parts of the file that are written as values of the base chart.
fn excerpt_findings(
    file: &OfferingFile,
    base: &ChartDescription,
    root: &yaml::Node,
) -> Result<Vec<Finding>, OfferingError> {
    let mut findings = Vec::new();
    let mut schema = base.schema().clone();
    if let Some(properties) = schema["properties"].as_object_mut() {
        properties.retain(|name, _| !OF_PARENTS.contains(&name.as_str()));
    }
    let validator = validate::compiled(&schema).context(CheckSnafu)?;
    for (steps, _) in file.excerpts() {
        if let Some(found) = root.at(&steps) {
            let (node, defaults) = (found.node, base.defaults());
            let judged =
                validate::validate_document(&validator, &schema, defaults, node, &node.value());
            findings.extend(judged.findings.into_iter().map(|finding| {
                let path = format!("{}.{}", dotted(&steps), finding.path);
                Finding { path, ..finding }
            }));
        }
    }
    Ok(findings)
}

/// Gives each finding the source position of its path, or of the nearest parent in the file, and
/// sorts the findings.
fn with_positions(findings: Vec<Finding>, root: &yaml::Node) -> Vec<Finding> {
    let with_place = findings.into_iter().map(|finding| {
        let mut path = finding.path.clone();
        let mut place = finding.place;
        while place.is_none() && !path.is_empty() {
            place = root.at_path(&path).map(validate::place_of);
            let end = path.rfind(['.', '[']).unwrap_or(0);
            path.truncate(end);
        }
        Finding { place, ..finding }
    });
    validate::sorted(with_place.collect())
}

/// Validates the icon, and returns it as the `data:` URL for `Chart.yaml`.
fn icon_url(
    file: &OfferingFile,
    icon: Option<&Icon>,
    findings: &mut Vec<Finding>,
) -> Option<String> {
    let name = file.icon.as_ref()?;
    let mut refuse = |found: String, hint: &str| {
        let allowed = format!("an SVG or PNG file of at most {MOST_OF_ICON} bytes");
        let hint = hint.to_owned();
        findings.push(finding(&["icon"], "wrong-choice", found, allowed, hint));
        None
    };
    match icon.filter(|icon| icon.name == *name) {
        None => refuse(
            format!("{}, which cannot be read", json!(name)),
            "put the icon in the same directory as the offering file",
        ),
        Some(icon) if icon.bytes.len() > MOST_OF_ICON => refuse(
            format!("an icon of {} bytes", icon.bytes.len()),
            "use a smaller icon",
        ),
        Some(icon) => {
            let is_png = name.ends_with("png");
            let kind = if is_png { "png" } else { "svg+xml" };
            let begins_well = if is_png {
                icon.bytes.starts_with(b"\x89PNG\r\n\x1a\n")
            } else {
                std::str::from_utf8(&icon.bytes).is_ok_and(|text| text.contains("<svg"))
            };
            if !begins_well {
                return refuse(
                    format!(
                        "{}, whose content does not match its file extension",
                        json!(name)
                    ),
                    "convert the icon, or correct its extension",
                );
            }
            let encoded = BASE64_STANDARD.encode(&icon.bytes);
            Some(format!("data:image/{kind};base64,{encoded}"))
        }
    }
}
