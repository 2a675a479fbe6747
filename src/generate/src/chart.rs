//! Renders every file of each chart in memory.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::panic::resume_unwind;
use std::thread;

use base64::prelude::{BASE64_STANDARD, Engine};
use midships_model::condition::word;
use midships_model::description::{ChartDescription, DescriptionError};
use midships_model::desired::ANNOTATION;
use midships_model::pins;
use midships_model::rocketmq::access_control::{GENERATED_ADMINISTRATOR, GENERATED_APPLICATION};
use midships_model::rules::text::breaks_yaml;
use serde_json::{Map, Value, json};
use snafu::{ResultExt, Snafu, ensure};

use crate::docs_url::{self, DocsUrl};
use crate::forms::{self, Language};
use crate::lint::{self, LintError};
use crate::namespace::{self, TemplateNamespace};
use crate::offering::completion::OfferingOverrides;
use crate::offering::file::offering_schema;
use crate::offering::short;
use crate::own_image::{CONSOLE_IMAGE, HOOK_IMAGE, MidshipsImage};
use crate::portal::{PortalForm, PortalFormInputs};
use crate::registry::{ABOUT, ABOUT_OFFERING, CHARTS, ChartEntry};
use crate::rendered::Chart;
use crate::template::{RenderContext, Renderer, tidy};
use crate::{definitions, normalize, readme, rule_files, schema, values_file, versions};

/// The version of the built-in charts, which is the generator's own version.
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// An error that prevented a chart from being generated. Each variant is a bug, not a user error.
#[derive(Debug, Snafu)]
pub enum Error {
    /// A template source failed to render.
    #[snafu(display("failed to render the template source `{name}`: {source:#}"))]
    Render {
        /// The name of the template source.
        name: String,
        /// The underlying error.
        source: minijinja::Error,
    },
    /// The fields of a model cannot be described.
    #[snafu(display("failed to describe the fields: {source}"))]
    Describe {
        /// The underlying error.
        source: DescriptionError,
    },
    /// The model could not be serialized as JSON.
    #[snafu(display("failed to write the model as JSON: {source}"))]
    Json {
        /// The underlying error.
        source: serde_json::Error,
    },
    /// A chart's templates could not be checked against the model.
    #[snafu(display("failed to lint chart `{chart}`: {source}"))]
    Lint {
        /// The name of the chart.
        chart: String,
        /// The underlying error.
        source: LintError,
    },
    /// A chart's templates and its model do not use the same fields.
    #[snafu(display(
        "the templates of chart `{chart}` do not match its model:\n  {}",
        wrong.join("\n  ")
    ))]
    Disagreement {
        /// The name of the chart.
        chart: String,
        /// One message for each mismatch.
        wrong: Vec<String>,
    },
}

/// The Kubernetes versions that the charts support, as the `kubeVersion` of `Chart.yaml`.
const KUBERNETES: &str = ">=1.29.0-0";

/// The inputs for generating one chart: a built-in chart, or an offering that narrows one.
pub(crate) struct ChartInputs<'a> {
    /// The built-in chart, or the base chart of an offering.
    pub entry: &'static ChartEntry,
    pub name: String,
    pub version: String,
    /// The chart's display name.
    pub title: String,
    /// The chart's one-sentence description.
    pub about: String,
    /// The search keywords for `Chart.yaml`.
    pub keywords: Vec<String>,
    /// The icon as a URL, or `None` to use the base chart's icon.
    pub icon: Option<String>,
    /// All fields of the built-in chart. An offering may expose only some of them.
    pub base: &'a ChartDescription,
    /// The fields that can be set.
    pub described: &'a ChartDescription,
    /// The fields that forms show.
    pub forms: &'a ChartDescription,
    /// The complete values of the underlying built-in chart when the user sets nothing.
    pub values: Value,
    /// The values that an offering sets itself; `None` for a built-in chart.
    pub completion: Option<&'a OfferingOverrides>,
    /// The portal whose install form the chart includes.
    pub portal: Option<PortalForm>,
    /// Whether another chart can have the same name and version but different templates. If so, the
    /// names of this chart's named templates include a digest.
    pub is_variant: bool,
}

impl<'a> ChartInputs<'a> {
    /// Returns the inputs for a built-in chart.
    fn of_model(
        entry: &'static ChartEntry,
        description: &'a ChartDescription,
        portal: Option<PortalForm>,
    ) -> Self {
        let keywords = entry.keywords.iter();
        Self {
            entry,
            name: entry.model.chart.to_owned(),
            version: VERSION.to_owned(),
            title: entry.title.to_owned(),
            about: entry.about.to_owned(),
            keywords: keywords.map(ToString::to_string).collect(),
            icon: None,
            base: description,
            described: description,
            forms: description,
            values: description.defaults().clone(),
            completion: None,
            portal,
            is_variant: portal.is_some(),
        }
    }
}

/// Renders all built-in charts in memory.
///
/// # Errors
/// If a template source fails to render, which is a bug.
pub fn charts() -> Result<Vec<Chart>, Error> {
    of_model(&[], None, None)
}

/// Renders all built-in charts with `images` as their default images, so that a published chart
/// needs no further values.
///
/// # Errors
/// If a template source fails to render, which is a bug.
pub fn charts_with(images: &[MidshipsImage]) -> Result<Vec<Chart>, Error> {
    of_model(images, None, None)
}

/// All charts for use outside a checkout: with `images` as defaults, and with README and runbook links that lead to `docs`.
/// Without `docs`, READMEs name the pages instead of linking to them.
///
/// # Errors
/// If a template source does not render, which is a bug.
pub fn published_charts(
    images: &[MidshipsImage],
    docs: Option<&DocsUrl>,
) -> Result<Vec<Chart>, Error> {
    portal_charts(images, docs, None)
}

/// Like [`published_charts`], but each chart carries a portal's form.
///
/// # Errors
/// If a template source does not render, which is a bug.
pub fn portal_charts(
    images: &[MidshipsImage],
    docs: Option<&DocsUrl>,
    portal: Option<PortalForm>,
) -> Result<Vec<Chart>, Error> {
    let mut charts = of_model(images, docs, portal)?;
    for chart in &mut charts {
        if let Some(readme) = chart.files.get_mut("README.md") {
            *readme = docs_url::rewrite_links(&String::from_utf8_lossy(readme), docs).into_bytes();
        }
    }
    Ok(charts)
}

fn of_model(
    images: &[MidshipsImage],
    docs: Option<&DocsUrl>,
    portal: Option<PortalForm>,
) -> Result<Vec<Chart>, Error> {
    let charts = CHARTS.into_iter().map(|entry| {
        let description = entry
            .description(images)
            .and_then(|base| docs_url::with_runbook(entry.model.chart, base, docs))
            .context(DescribeSnafu)?;
        let mut plan = ChartInputs::of_model(entry, &description, portal);
        plan.is_variant |= !images.is_empty() || docs.is_some();
        make(&plan)
    });
    charts.collect()
}

/// Generates every file below `charts/` and `schemas/`, keyed by its path in the repository.
///
/// # Errors
/// If a template source fails to render, or the templates and the model use different fields. Both
/// are bugs.
pub fn outputs() -> Result<BTreeMap<String, Vec<u8>>, Error> {
    outputs_for(None)
}

/// Like [`outputs`], but each chart carries a portal's form.
pub(crate) fn outputs_for(portal: Option<PortalForm>) -> Result<BTreeMap<String, Vec<u8>>, Error> {
    let mut files = BTreeMap::new();
    for entry in CHARTS {
        files.extend(outputs_of(entry, portal)?);
    }
    let offering = offering_schema().context(DescribeSnafu)?;
    let schemas = [
        ("offering", definitions::share(offering)),
        ("post-render-policy", midships_post_render::schema()),
    ];
    for (name, schema) in schemas {
        let bytes = schema::file(&schema).context(JsonSnafu)?;
        files.insert(format!("schemas/{name}.json"), bytes);
    }
    Ok(files)
}

/// Generates the chart and schema files of one built-in chart.
///
/// # Errors
/// As [`outputs`].
pub(crate) fn outputs_of(
    entry: &'static ChartEntry,
    portal: Option<PortalForm>,
) -> Result<BTreeMap<String, Vec<u8>>, Error> {
    let description = entry.description(&[]).context(DescribeSnafu)?;
    files_of(&ChartInputs::of_model(entry, &description, portal))
}

/// Generates the chart and schema files of one chart, keyed by their paths in the output directory.
///
/// # Errors
/// If a template source fails to render, or the templates and the model use different fields. Both
/// are bugs.
pub(crate) fn files_of(plan: &ChartInputs<'_>) -> Result<BTreeMap<String, Vec<u8>>, Error> {
    let mut files = BTreeMap::new();
    let name = &plan.name;
    // Generating the forms takes as long as all the rest, so it runs on a second thread.
    let (chart, forms) = thread::scope(|scope| {
        let forms = scope.spawn(|| files_of_forms(plan));
        (make(plan), forms.join())
    });
    let (chart, forms) = (chart?, forms.unwrap_or_else(|fault| resume_unwind(fault))?);
    files.extend(forms);
    let wrong = lint::between(plan.entry, &chart, plan.base).context(LintSnafu { chart: name })?;
    ensure!(wrong.is_empty(), DisagreementSnafu { chart: name, wrong });
    for (path, bytes) in chart.files {
        files.insert(format!("charts/{name}/{path}"), bytes);
    }
    let model = schema::file(plan.described.schema()).context(JsonSnafu)?;
    files.insert(format!("schemas/{name}.model.json"), model);
    if let Some(values) = files.get(&format!("charts/{name}/values.schema.json")) {
        files.insert(format!("schemas/{name}.values.json"), values.clone());
    }
    Ok(files)
}

/// Generates the form definitions that go into `schemas/` rather than into the chart.
fn files_of_forms(plan: &ChartInputs<'_>) -> Result<BTreeMap<String, Vec<u8>>, Error> {
    let mut files = BTreeMap::new();
    let name = &plan.name;
    for (kind, schema) in forms::schemas(plan.forms, &published_fields(plan)) {
        let bytes = schema::file(&schema).context(JsonSnafu)?;
        files.insert(format!("schemas/{name}.{kind}"), bytes);
    }
    let questions = forms::questions(plan.forms, Language::Chinese);
    files.insert(
        format!("schemas/{name}.questions.zh-CN.yaml"),
        questions.into_bytes(),
    );
    if let Some((source, fields)) = short_form(plan)? {
        let forms = forms::short::files(&fields).context(JsonSnafu)?;
        for (kind, bytes) in forms.into_iter().chain([("offering.yaml", source.into())]) {
            files.insert(format!("schemas/{name}.short.{kind}"), bytes);
        }
    }
    Ok(files)
}

/// Returns the offering file that defines a built-in chart's short install form, and the form's
/// fields. Returns `None` if the chart has no short form.
fn short_form(plan: &ChartInputs<'_>) -> Result<Option<(&'static str, ChartDescription)>, Error> {
    let source = short::source(&plan.name).filter(|_| plan.completion.is_none());
    let described =
        source.map(|source| short::describe(source, plan.base).map(|fields| (source, fields)));
    described.transpose().context(DescribeSnafu)
}

/// The fields whose defaults are replaced when the chart is published: the midships images and the
/// runbook URL.
fn published_fields(plan: &ChartInputs<'_>) -> Vec<String> {
    let groups = plan.entry.own_image_groups(plan.base).into_iter();
    groups
        .flat_map(|group| ["repository", "tag"].map(|field| format!("{group}.image.{field}")))
        .chain(["alerts.runbookUrl".to_owned()])
        .collect()
}

/// Renders all files of one chart.
///
/// # Errors
/// If a template source fails to render, which is a bug.
pub(crate) fn make(plan: &ChartInputs<'_>) -> Result<Chart, Error> {
    let (name, model) = (&plan.name, &plan.entry.model);
    let renderer = Renderer::new(model.chart, plan.entry.all_sources())
        .context(RenderSnafu { name: "all" })?;
    let rules = rule_files::of(&renderer, plan.entry, plan.base, plan.described)
        .context(RenderSnafu { name: "rules" })?;
    let context = RenderContext::of(context(plan, &rules.templates)?);
    let (mut files, namespace) = rendered_sources(plan, &renderer, &context)?;
    files.insert(
        "rules.json".to_owned(),
        schema::file(&rules.data).context(JsonSnafu)?,
    );
    for (path, content) in crate::monitoring::files(plan.entry.model.chart) {
        files.insert(path.to_owned(), schema::file(&content).context(JsonSnafu)?);
    }
    let (described, about) = match plan.completion {
        Some(_) => (plan.forms, ABOUT_OFFERING),
        None => (plan.described, ABOUT),
    };
    let about = renderer
        .named(about, &context)
        .context(RenderSnafu { name: about })?;
    let mut texts = BTreeMap::from([
        ("README.md", readme::write(&about, described)),
        (
            "questions.yaml",
            forms::questions(plan.forms, Language::English),
        ),
    ]);
    let mut values_schema = schema::values(plan.described);
    forms::plain_descriptions(&mut values_schema);
    let mut omitted = Vec::new();
    if let Some(portal) = plan.portal {
        omitted = published_fields(plan);
        let short = short_form(plan)?;
        let source = PortalFormInputs {
            full: plan.forms,
            short: short.as_ref().map(|(_, fields)| fields),
            defaults: plan.described.defaults(),
            published: &omitted,
        };
        portal.apply(&source, &mut values_schema, &mut texts);
    }
    // Leave the `omitted` fields out of the defaults. The templates read their defaults from
    // `fields.json` instead.
    let mut defaults = plan.described.defaults().clone();
    for (group, field) in omitted.iter().filter_map(|path| path.rsplit_once('.')) {
        if let Some(Value::Object(group)) =
            defaults.pointer_mut(&format!("/{}", group.replace('.', "/")))
        {
            group.shift_remove(field);
        }
    }
    texts.insert(
        "values.yaml",
        values_file::write(name, plan.described.schema(), &defaults),
    );
    for (path, text) in texts {
        files.insert(path.to_owned(), text.into_bytes());
    }
    files.insert(
        "values.schema.json".to_owned(),
        schema::file(&values_schema).context(JsonSnafu)?,
    );
    let mut fields = normalize::chart_file(plan.described);
    fields["includes"] = json!(namespace.rewrite(name));
    files.insert(
        "fields.json".to_owned(),
        schema::file(&fields).context(JsonSnafu)?,
    );
    Ok(Chart {
        name: name.clone(),
        version: plan.version.clone(),
        files,
    })
}

/// Renders the template sources and the helper files with their shared blocks. Also returns the
/// namespace of their named templates.
fn rendered_sources(
    plan: &ChartInputs<'_>,
    renderer: &Renderer,
    context: &RenderContext,
) -> Result<(BTreeMap<String, Vec<u8>>, TemplateNamespace<'static>), Error> {
    let mut texts = Vec::new();
    for source in plan.entry.files() {
        let text = renderer
            .named(source, context)
            .context(RenderSnafu { name: source })?;
        texts.push((
            source.to_owned(),
            with_prepared_values(plan.entry.model.chart, source, text),
        ));
    }
    let base = plan.entry.model.chart;
    texts.extend(renderer.helper_files());
    let completion = plan.completion.map(|completion| completion.template(base));
    let templates = texts.iter().map(|(_, text)| text).chain(&completion);
    let chart = (plan.name.as_str(), plan.version.as_str());
    let namespace =
        TemplateNamespace::new(base, chart, plan.is_variant, templates.map(String::as_str));
    for (path, text) in &mut texts {
        if path.starts_with("templates/") {
            *text = tidy(&namespace.apply(text));
        }
    }
    texts.push((namespace::ALIASES.to_owned(), namespace.aliases(&plan.name)));
    texts.extend(
        completion.map(|text| ("templates/_offering.tpl".to_owned(), namespace.apply(&text))),
    );
    let files = texts
        .into_iter()
        .map(|(path, text)| (path, text.into_bytes()));
    Ok((files.collect(), namespace))
}

/// Makes a template normalize the values first, because Helm does not guarantee the order in which
/// templates render. `NOTES.txt` also prints the warnings from normalization.
fn with_prepared_values(chart: &str, source: &str, text: String) -> String {
    let end = match source.strip_prefix("templates/") {
        Some("NOTES.txt") => {
            "{{- range uniq .midships.warnings }}\n\nWARNING: {{ . }}\n{{- end }}\n"
        }
        Some(file) if !file.starts_with('_') => "",
        _ => return text,
    };
    format!("{{{{- include \"{chart}.prepare\" . -}}}}\n{text}{end}")
}

/// The templates that `applied.yaml` renders a second time to list the release's objects. The
/// user's extra manifests are excluded, because they may be in another namespace.
fn object_templates(entry: &ChartEntry) -> Vec<&'static str> {
    let without_own_objects = ["applied.yaml", "extra-manifests.yaml", "refuse.yaml"];
    let files = entry
        .files()
        .filter_map(|file| file.strip_prefix("templates/"));
    files
        .filter(|file| file.rsplit('.').next() == Some("yaml") && !file.contains('/'))
        .filter(|file| !without_own_objects.contains(file))
        .collect()
}

/// Builds the variables for template sources: those common to all charts, and the facts from this
/// chart's registry entry.
fn context(plan: &ChartInputs<'_>, rules: &[Value]) -> Result<Value, Error> {
    let paths = |description: &ChartDescription| -> Vec<String> {
        let fields = description.fields().into_iter();
        fields.map(|field| field.path.to_owned()).collect()
    };
    let (settable, shown) = (paths(plan.described), paths(plan.forms));
    let hidden: Vec<&String> = settable
        .iter()
        .filter(|path| !shown.contains(path))
        .collect();
    let required = plan
        .described
        .fields()
        .into_iter()
        .filter(|field| field.is_required() && field.visible.is_always());
    let always_required = required.map(|field| field.path);
    let (server_facts, operation_facts) = plan.entry.kind.answers();
    let mut context = json!({
        "chart": plan.entry.model.chart,
        "name": plan.name,
        "version": plan.version,
        "modelVersion": VERSION,
        "supportedVersions": versions::supported(),
        "title": plan.title,
        "about": plan.about,
        "description": in_quotes(&plan.about),
        "displayName": in_quotes(&plan.title),
        "keywords": plan.keywords.iter().map(|word| in_quotes(word)).collect::<Vec<_>>(),
        "isOffering": plan.completion.is_some(),
        "ofOffering": plan.completion.map(OfferingOverrides::of_offering).unwrap_or_default(),
        "settable": settable,
        "hidden": hidden,
        "kubeVersion": KUBERNETES,
        "prerelease": plan.version.split('+').next().is_some_and(|version| version.contains('-')).to_string(),
        "icon": plan.icon.clone().unwrap_or_else(
            || format!("data:image/svg+xml;base64,{}", BASE64_STANDARD.encode(plan.entry.icon))
        ),
        "objectTemplates": object_templates(plan.entry),
        "rules": rules,
        "alwaysRequired": always_required.collect::<Vec<_>>(),
        "hasAdvisories": !plan.entry.model.advisories.is_empty(),
        "hostPathConditions": host_path_conditions(plan.base),
        "hasServers": server_facts.is_some(),
        "serverFacts": server_facts,
        "operationFacts": operation_facts,
        "fields": plan.base.paths().collect::<Vec<_>>(),
        "files": plan.entry.files().collect::<Vec<_>>(),
        "hasClients": plan.base.schema_at("networkPolicy.clients").is_some(),
        "ownImageGroups": plan.entry.own_image_groups(plan.base),
        "ownImages": own_images(plan),
        "pinTexts": {
            "refusal": in_quotes(pins::REFUSAL),
            "keep": in_quotes(pins::KEEP),
            "adopt": in_quotes(pins::ADOPT),
            "standby": in_quotes(&pins::unstated_standby_version().to_string()),
        },
        "generatedKeys": { "administrator": GENERATED_ADMINISTRATOR, "application": GENERATED_APPLICATION },
        "desiredAnnotation": ANNOTATION,
        "publishedDefaults": published_defaults(plan),
    });
    let facts = (plan.entry.facts)(&plan.values).context(JsonSnafu)?;
    let facts = serde_json::to_value(facts).context(JsonSnafu)?;
    if let (Some(context), Value::Object(facts)) = (context.as_object_mut(), facts) {
        context.extend(facts);
    }
    Ok(context)
}

/// Each midships image of the chart, with its values group and its default.
fn own_images(plan: &ChartInputs<'_>) -> Vec<Value> {
    let image = |group| {
        let [repository, tag] =
            ["repository", "tag"].map(|key| plan.values[group]["image"][key].to_string());
        json!({ "group": group, "repository": repository, "tag": tag })
    };
    plan.entry
        .own_image_groups(plan.base)
        .into_iter()
        .map(image)
        .collect()
}

/// For each `storage.hostPath` field, the condition under which it applies, as pairs of a field
/// path and its matching values.
fn host_path_conditions(description: &ChartDescription) -> Vec<Value> {
    let fields = description.fields().into_iter();
    fields
        .filter(|field| field.path.ends_with("storage.hostPath"))
        .map(|field| {
            let terms = field.visible.terms.iter();
            terms
                .map(|term| json!([term.path, term.values.iter().map(word).collect::<Vec<_>>()]))
                .collect()
        })
        .collect()
}

/// Returns the defaults that are set when a chart is published (images and runbook URL), as JSON
/// inside a quoted YAML string.
fn published_defaults(plan: &ChartInputs<'_>) -> String {
    let defaults = plan.described.defaults();
    let images = [HOOK_IMAGE, CONSOLE_IMAGE].into_iter().filter_map(|field| {
        let (group, name) = field.split_once('.')?;
        let image = defaults.get(group)?.get(name)?;
        Some((group.to_owned(), json!({ name: image })))
    });
    let mut published: Map<String, Value> = images.collect();
    if docs_url::has_hosted_runbook(plan.base)
        && let Some(url) = defaults.pointer("/alerts/runbookUrl")
    {
        published.insert("alerts".to_owned(), json!({ "runbookUrl": url }));
    }
    json!(Value::Object(published).to_string()).to_string()
}

/// Quotes text as a string literal for Helm templates, which accept JSON string syntax.
fn in_quotes(text: &str) -> String {
    let mut quoted = String::new();
    for character in Value::from(text).to_string().chars() {
        if breaks_yaml(character) {
            // Writing to a String cannot fail.
            let _ = write!(quoted, "\\u{:04x}", u32::from(character));
        } else {
            quoted.push(character);
        }
    }
    quoted
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry;

    #[test]
    fn quoted_text_has_no_yaml_line_breaks() {
        assert_eq!(in_quotes("a\u{85}名\u{2028}\n"), r#""a\u0085名\u2028\n""#);
    }

    #[test]
    fn the_same_input_gives_the_same_bytes() {
        assert_eq!(charts().unwrap(), charts().unwrap());
    }

    #[test]
    fn the_console_image_does_not_replace_the_rocketmq_dashboard() {
        let images = [MidshipsImage {
            field: CONSOLE_IMAGE,
            repository: "registry.test/console".to_owned(),
            tag: "9".to_owned(),
        }];
        for (chart, expected) in [("rocketmq", false), ("midships-console", true)] {
            let description = registry::named(chart)
                .unwrap()
                .description(&images)
                .unwrap();
            assert_eq!(
                description.defaults()["console"]["image"]["tag"] == "9",
                expected
            );
        }
    }

    #[test]
    fn a_published_hook_image_becomes_the_default() {
        let hook = MidshipsImage {
            field: HOOK_IMAGE,
            repository: "registry.test/hook".to_owned(),
            tag: "9".to_owned(),
        };
        let chart = charts_with(&[hook]).unwrap().remove(0);
        let values = std::str::from_utf8(&chart.files["values.yaml"]).unwrap();
        let values = crate::yaml::read(values);
        assert_eq!(values["hook"]["image"]["repository"], "registry.test/hook");
        assert_eq!(values["hook"]["image"]["tag"], "9");
        let about = std::str::from_utf8(&chart.files["Chart.yaml"]).unwrap();
        assert!(about.contains("image: registry.test/hook:9\n"), "{about}");
        let schema: Value = serde_json::from_slice(&chart.files["values.schema.json"]).unwrap();
        let image = &schema["properties"]["hook"]["properties"]["image"]["properties"];
        assert_eq!(image["tag"]["default"], "9");
    }
}
