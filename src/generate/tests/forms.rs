//! Random values with what the model says of them, written for the form libraries to judge: a file for each chart and one for
//! each worked example of an offering, with the schemas of the offerings, in the directory that the variable `MIDSHIPS_TREES`
//! names.
#![cfg(test)]

mod examples;
mod install_forms;
mod own_field_cases;
mod trees;

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::PathBuf;

use midships_generate::{ChartModel, Finding, merged, models, outputs, validate, write_files};
use midships_model::description::ChartDescription;
use midships_model::rules::{REQUIRED, containers};
use serde_json::{Value, json};

const TREES: usize = 10_000;
const TREES_OF_OFFERING: usize = 1_000;

/// `MIDSHIPS_TREES_DIVISOR` shrinks the sample for a quick run.
fn divisor() -> usize {
    std::env::var("MIDSHIPS_TREES_DIVISOR").map_or(1, |text| text.parse().unwrap())
}

fn directory() -> PathBuf {
    let name = std::env::var("MIDSHIPS_TREES");
    PathBuf::from(name.expect("set MIDSHIPS_TREES to the directory to write to"))
}

/// What the model says of values, and where that is written.
struct Judge<'a> {
    name: &'a str,
    count: usize,
    schema: &'a [u8],
    /// The fields that values may have.
    described: &'a ChartDescription,
    /// The fields that forms show.
    form: &'a ChartDescription,
    merged: &'a dyn Fn(&str) -> Value,
    validate: &'a dyn Fn(&str) -> Vec<Finding>,
}

impl Judge<'_> {
    /// Fills in the fields that other values make required. Otherwise nearly all values of a large chart lack one.
    fn complete(&self, given: &mut Value, numbers: &mut trees::Numbers) {
        let findings = (self.validate)(&given.to_string());
        for field in self.described.fields() {
            let is_missing = |it: &Finding| it.rule == REQUIRED && it.path == field.path;
            if findings.iter().any(is_missing) {
                trees::put(given, field.path, trees::good(&field, numbers));
            }
        }
    }

    /// Each line has `given` (as a person gives them), `values` (with the defaults), `shown` (the fields that matter),
    /// `required` (those of them that must not be empty) and `accepted` (whether the model takes them, rules between fields
    /// and the bounds of quantities aside).
    fn write(&self) {
        let place = directory().join(format!("{}.jsonl", self.name));
        let mut file = BufWriter::new(File::create(place).unwrap());
        let schema: Value = serde_json::from_slice(self.schema).unwrap();
        let schema = jsonschema::validator_for(&schema).unwrap();
        let rules: Vec<_> = models().flat_map(ChartModel::rules).collect();
        // JSON Schema cannot compare fields or quantities. One rule shares its ID with the check for empty fields, which it can make.
        let is_beyond_schema = |finding: &Finding| {
            let mut same_id = rules.iter().filter(|rule| rule.id == finding.rule);
            [containers::RULE, "offering-bound"].contains(&finding.rule.as_str())
                || same_id.any(|rule| rule.id != REQUIRED || rule.allowed() == finding.allowed)
        };
        let mut numbers = trees::Numbers(1);
        let refused = (self.validate)("{}");
        let mut all_accepted = 0;
        for index in 0..self.count {
            let mut given = trees::given(self.described, &refused, &mut numbers);
            if index % 2 == 0 {
                self.complete(&mut given, &mut numbers);
            }
            let values = (self.merged)(&given.to_string());
            let mut shown = self.form.fields();
            shown.retain(|field| field.visible.holds(&values));
            let required = shown.iter().filter(|field| field.is_required());
            let required: Vec<&str> = required.map(|field| field.path).collect();
            let shown: Vec<&str> = shown.iter().map(|field| field.path).collect();
            let findings = (self.validate)(&given.to_string());
            let accepted = findings.iter().all(is_beyond_schema);
            assert_eq!(schema.is_valid(&values), accepted, "{given}\n{findings:#?}");
            all_accepted += usize::from(accepted);
            let line = json!({
                "given": given, "values": values, "shown": shown, "required": required, "accepted": accepted,
            });
            writeln!(file, "{line}").unwrap();
        }
        // Values that are all good or all bad would prove nothing.
        assert!(
            (self.count / 10..self.count * 9 / 10).contains(&all_accepted),
            "{}: {all_accepted}",
            self.name
        );
    }
}

#[test]
#[ignore = "writes values for the form libraries"]
fn the_values_schema_accepts_random_values_as_the_model_does() {
    let outputs = outputs().unwrap();
    for model in models() {
        let (chart, description) = (model.chart, model.description().unwrap());
        let judge = Judge {
            name: chart,
            count: TREES / divisor(),
            schema: &outputs[&format!("schemas/{chart}.values.json")],
            described: &description,
            form: &description,
            merged: &|text| merged(chart, text).unwrap(),
            validate: &|text| validate(chart, text, None).unwrap(),
        };
        judge.write();
    }
}

#[test]
#[ignore = "writes values for the form libraries"]
fn the_values_schema_of_each_offering_accepts_random_values_as_the_model_does() {
    for offering in examples::all() {
        let name = offering.name();
        let outputs = offering.outputs().unwrap();
        write_files(&directory(), name, &outputs).unwrap();
        let judge = Judge {
            name,
            count: TREES_OF_OFFERING / divisor(),
            schema: &outputs[&format!("schemas/{name}.values.json")],
            described: offering.description(),
            form: offering.form(),
            merged: &|text| offering.merged(text),
            validate: &|text| offering.validate(text, None),
        };
        judge.write();
    }
}

/// Writes the form schemas of offerings with generated own fields, and what `check` refuses, for `ci/forms/own-fields.mjs`.
#[test]
#[ignore = "writes into the directory that MIDSHIPS_TREES names"]
fn own_fields_for_the_forms() {
    let cases = (0..20).take((20 / divisor()).max(2)).map(|seed| {
        let case = own_field_cases::Case::new(seed);
        let outputs = case.offering.outputs().unwrap();
        let schema = |kind: &str| -> serde_json::Value {
            serde_json::from_slice(&outputs[&format!("schemas/plan.{kind}.schema.json")]).unwrap()
        };
        let rounds = case.rounds.iter().map(|values| json!({"values": values, "refused": case.refused(values)}));
        json!({"seed": seed, "rjsf": schema("rjsf"), "jsonForms": schema("json-forms"), "rounds": rounds.collect::<Vec<_>>()})
    });
    let file =
        std::path::Path::new(&std::env::var("MIDSHIPS_TREES").unwrap()).join("own-fields.json");
    std::fs::write(file, json!(cases.collect::<Vec<_>>()).to_string()).unwrap();
}
