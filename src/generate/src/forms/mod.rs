//! Generates the form definitions for each form library and portal from the field descriptions.
//!
//! Every dialect shows, requires and hides the same fields for the same values. A field that does
//! not apply is hidden. Its value is kept but has no effect, so nothing is lost when the field
//! applies again.

mod fields;
mod json_forms;
pub(crate) mod portal;
mod prose;
mod published;
mod rancher;
mod rjsf;
pub(crate) mod short;
mod texts;

use std::collections::BTreeMap;

use midships_model::description::ChartDescription;
use serde_json::Value;

pub(crate) use prose::plain_descriptions;
pub(crate) use rancher::{kind as question_type, questions, short_questions};
pub(crate) use texts::Language;

/// Returns the JSON files for every form library, keyed by file name suffix. The fields in
/// `set_by_publishing` get no default, because a published chart supplies its own.
pub(crate) fn schemas(
    description: &ChartDescription,
    set_by_publishing: &[String],
) -> BTreeMap<&'static str, Value> {
    let mut empties = rjsf::EmptyStringCache::new();
    let mut ui = |language| {
        let mut ui = rjsf::ui(description, language, &mut empties);
        for path in set_by_publishing {
            published::add_placeholder(&mut ui, path, language);
        }
        ui
    };
    let installable = |mut schema| {
        for path in set_by_publishing {
            published::omit_default(&mut schema, path);
        }
        schema
    };
    BTreeMap::from([
        ("rjsf.schema.json", installable(rjsf::schema(description))),
        ("rjsf.ui.en.json", ui(Language::English)),
        ("rjsf.ui.zh-CN.json", ui(Language::Chinese)),
        (
            "json-forms.schema.json",
            installable(json_forms::schema(description)),
        ),
        ("json-forms.ui.json", json_forms::ui(description)),
        (
            "json-forms.en.json",
            json_forms::catalogue(description, Language::English),
        ),
        (
            "json-forms.zh-CN.json",
            json_forms::catalogue(description, Language::Chinese),
        ),
    ])
}
