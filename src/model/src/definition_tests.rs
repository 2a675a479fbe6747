//! Tests of the charts' definitions and of the view, which need every chart's description.

use crate::charts::MODELS;
use crate::description::ChartDescription;
use crate::view::{FromFieldValue, ReleaseValues};

fn descriptions() -> Vec<ChartDescription> {
    MODELS
        .iter()
        .map(|model| model.description().unwrap())
        .collect()
}

#[test]
fn no_definition_omits_a_group_that_every_chart_extends() {
    for description in descriptions() {
        for field in description.fields() {
            assert!(field.schema["x-mutability"].is_string(), "{}", field.path);
            for (own, added) in [
                (".cpu", ".other"),
                (".pod.tolerations", ".pod.sidecars"),
                (".storage.className", ".storage.labels"),
            ] {
                if let Some(group) = field.path.strip_suffix(own) {
                    assert!(
                        description.schema_at(&format!("{group}{added}")).is_some(),
                        "{group}{added}"
                    );
                }
            }
        }
    }
}

#[test]
fn each_field_of_the_view_is_declared_with_its_type() {
    let descriptions = descriptions();
    let schemas: Vec<_> = descriptions.iter().map(ChartDescription::schema).collect();
    ReleaseValues::check("", &schemas);
}
