//! The layout of a short form: one flat list of fields, without group headings or notes about later changes.

use std::collections::BTreeMap;

use midships_model::description::ChartDescription;
use serde_json::{Value, json};

use super::texts::Language;
use super::{json_forms, rancher, schemas};
use crate::schema;

/// Returns the short form's files for every form library, keyed by the part of the file name after
/// `CHART.short.`.
pub(crate) fn files(
    description: &ChartDescription,
) -> Result<BTreeMap<&'static str, Vec<u8>>, serde_json::Error> {
    let mut forms = schemas(description, &[]);
    for (name, form) in &mut forms {
        if name.starts_with("rjsf.ui.") {
            flatten(form);
            // Move each checkbox's description to `ui:help`, because RJSF shows the description
            // above the label, and the help below it.
            for field in description
                .fields()
                .iter()
                .filter(|field| field.default.is_boolean())
            {
                let ui = field
                    .path
                    .split('.')
                    .fold(&mut *form, |ui, step| &mut ui[step]);
                ui["ui:help"] = std::mem::replace(&mut ui["ui:description"], json!(""));
            }
            // This layout makes RJSF 6 draw no frames around the groups. Older versions ignore an
            // unknown field.
            let paths: Vec<&str> = description
                .fields()
                .iter()
                .map(|field| field.path)
                .collect();
            form["ui:field"] = json!("LayoutGridField");
            form["ui:layoutGrid"] = json!({ "ui:col": paths });
        }
    }
    forms.insert("json-forms.ui.json", json_forms::flat_ui(description));
    forms.insert("model.json", description.schema().clone());
    let mut files = BTreeMap::new();
    for (language, catalogue, questions) in [
        (Language::English, "json-forms.en.json", "questions.en.yaml"),
        (
            Language::Chinese,
            "json-forms.zh-CN.json",
            "questions.zh-CN.yaml",
        ),
    ] {
        let texts = forms.entry(catalogue).or_default();
        for field in description.fields() {
            texts[format!("{}.description", field.path)] = json!(language.help(field.schema));
        }
        files.insert(
            questions,
            rancher::short_questions(description, language).into_bytes(),
        );
    }
    for (name, form) in forms {
        files.insert(name, schema::file(&form)?);
    }
    Ok(files)
}

/// Removes group headings and change notes from an RJSF `uiSchema`.
fn flatten(ui: &mut Value) {
    let Some(ui) = ui.as_object_mut() else {
        return;
    };
    ui.shift_remove("ui:help");
    if ui.contains_key("ui:order") {
        ui.values_mut().for_each(flatten);
        ui.insert("ui:title".to_owned(), json!(""));
        ui.insert("ui:description".to_owned(), json!(""));
        ui.insert("ui:label".to_owned(), json!(false));
    } else {
        ui.insert("ui:style".to_owned(), json!({ "marginBottom": 16 }));
    }
}
