//! Adds the install form of a portal, such as Rancher or the `OpenShift` console, to a chart.

use std::collections::BTreeMap;

use midships_model::description::{ChartDescription, is_empty};
use serde_json::{Value, json};

use crate::forms::{self, Language};

/// A platform that draws an install form from the files of a chart.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum InstallPortal {
    /// The `OpenShift` console.
    OpenShift,
    /// `KubeSphere`.
    KubeSphere,
    /// `KubeGems`.
    KubeGems,
    /// Rancher.
    Rancher,
}

/// The form that a chart carries for a portal.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct PortalForm {
    /// The portal that renders the form.
    pub portal: InstallPortal,
    /// Whether the texts are in Chinese instead of English.
    pub is_chinese: bool,
    /// Whether to use the full form instead of the short one. A chart without a short form always
    /// gets the full form.
    pub is_full: bool,
}

/// The inputs for generating a portal's form files.
pub(crate) struct PortalFormInputs<'a> {
    /// The fields of the full form.
    pub full: &'a ChartDescription,
    /// The fields of the short form, if the chart has one.
    pub short: Option<&'a ChartDescription>,
    /// The chart's defaults.
    pub defaults: &'a Value,
    /// The fields whose defaults are set when the chart is published. They are kept out of the
    /// form, because a portal resubmits every value that it has seen.
    pub published: &'a [String],
}

impl PortalForm {
    /// Selects the short form in English for `portal`.
    #[must_use]
    pub fn new(portal: InstallPortal) -> Self {
        Self {
            portal,
            is_chinese: false,
            is_full: false,
        }
    }

    /// The paths of the required fields that have no default and that the portal cannot draw. Its users must set them in YAML.
    #[must_use]
    pub fn missing_inputs(self, fields: &ChartDescription) -> Vec<&str> {
        let form = self
            .dialect()
            .map(|dialect| forms::portal::FormSchemaBuilder {
                dialect,
                language: Language::English,
                fields,
                is_short: false,
                essentials: Vec::new(),
                defaults: fields.defaults(),
                omitted: &[],
            });
        let is_drawn = |schema: &Value| match &form {
            Some(form) => form.input(schema).is_some(),
            None => forms::question_type(schema).is_some(),
        };
        let all = fields.fields().into_iter();
        all.filter(|field| {
            field.is_required() && is_empty(field.default) && !is_drawn(field.schema)
        })
        .map(|field| field.path)
        .collect()
    }

    /// How the portal reads `values.schema.json`, or `None` if it reads `questions.yaml`.
    fn dialect(self) -> Option<forms::portal::PortalDialect> {
        match self.portal {
            InstallPortal::OpenShift => Some(forms::portal::PortalDialect::OpenShift),
            InstallPortal::KubeSphere => Some(forms::portal::PortalDialect::KubeSphere),
            InstallPortal::KubeGems => Some(forms::portal::PortalDialect::KubeGems),
            InstallPortal::Rancher => None,
        }
    }

    /// Puts the form into the chart's `values.schema.json` or `questions.yaml`.
    pub(crate) fn apply(
        self,
        source: &PortalFormInputs<'_>,
        schema: &mut Value,
        texts: &mut BTreeMap<&str, String>,
    ) {
        let language = if self.is_chinese {
            Language::Chinese
        } else {
            Language::English
        };
        let short = source.short.filter(|_| !self.is_full);
        let Some(dialect) = self.dialect() else {
            let questions = match short {
                Some(short) => forms::short_questions(short, language),
                None => forms::questions(source.full, language),
            };
            texts.insert("questions.yaml", questions);
            return;
        };
        let essentials = source
            .short
            .map(ChartDescription::fields)
            .unwrap_or_default();
        let form = forms::portal::FormSchemaBuilder {
            dialect,
            language,
            fields: short.unwrap_or(source.full),
            is_short: short.is_some(),
            essentials: essentials.iter().map(|field| field.path).collect(),
            defaults: source.defaults,
            omitted: source.published,
        };
        *schema = combine_schemas(schema.take(), form.schema());
    }
}

/// Combines two schemas into one, in which validators see `values` and form renderers see `form`.
///
/// Draft-07 validators ignore the keys beside `$ref`, and renderers read them. A renderer that resolves the reference finds only
/// an empty `if`, whose `then` the root overrides.
fn combine_schemas(mut values: Value, mut form: Value) -> Value {
    let dialect = values
        .as_object_mut()
        .and_then(|root| root.shift_remove("$schema"));
    let mut root = json!({ "$schema": dialect, "$ref": "#/definitions/values", "then": {} });
    for (key, value) in form.as_object_mut().into_iter().flatten() {
        root[key] = value.take();
    }
    root["definitions"] = json!({ "values": { "if": {}, "then": values } });
    root
}
