//! The chart values that an import is generating: a list of assignments, each linked to the input
//! key that it came from.

use std::collections::HashSet;

use midships_generate::{ValidateError, models, write_yaml};
use midships_model::condition::at;
use midships_model::description::ChartDescription;
use serde_json::{Value, json};

use crate::error::Error;
use crate::key::{InputKey, printable};
use crate::report::{AssumedValueEntry, KeyImportStatus, KeyReportEntry};

/// One value for one field. A later assignment to the same field overrides an earlier one.
#[derive(Clone)]
pub(crate) struct FieldAssignment {
    /// `a.b` is a field, `a.b/KEY` an entry of a map, and `a.b[]` a new item of a list.
    pub field: String,
    pub value: Value,
    pub key: InputKey,
    pub note: String,
    /// Whether the value would conflict with the old deployment while that still runs. Such a value
    /// is written as a comment, to be enabled at cutover.
    pub is_deferred: bool,
}

impl FieldAssignment {
    /// The field's name in reports.
    pub(crate) fn label(&self) -> String {
        printable(&self.field.trim_end_matches("[]").replacen('/', ".", 1))
    }

    pub(crate) fn revise(&self, status: KeyImportStatus, note: &str) {
        self.key.revise(status, &self.label(), note);
    }

    /// Writes the value into `values`, and returns its path in the form that validation reports.
    pub(crate) fn write(&self, values: &mut Value) -> String {
        let (field, entry) = self
            .field
            .split_once('/')
            .map_or((self.field.as_str(), None), |(field, entry)| {
                (field, Some(entry))
            });
        let mut slot = values;
        for name in field.trim_end_matches("[]").split('.').chain(entry) {
            if !slot.is_object() {
                *slot = json!({});
            }
            slot = &mut slot[name];
        }
        let Some(list) = field.strip_suffix("[]") else {
            *slot = self.value.clone();
            return self.field.replacen('/', ".", 1);
        };
        let mut items = slot.as_array_mut().map(std::mem::take).unwrap_or_default();
        let path = format!("{list}[{}]", items.len());
        items.push(self.value.clone());
        *slot = items.into();
        path
    }
}

/// The midships chart values that an import is building, before validation.
pub(crate) struct ValuesDraft {
    pub chart: &'static str,
    /// The name of the imported release or resource, or else of the chart.
    pub name: String,
    pub assignments: Vec<FieldAssignment>,
    /// Default settings of the imported chart or operator that have no equivalent here. They are
    /// reported like input keys.
    pub lost: Vec<KeyReportEntry>,
    /// The reason why the new servers need a password, even if the imported deployment has its
    /// password setting turned off.
    pub protection: Option<&'static str>,
    description: ChartDescription,
    steps: Vec<String>,
}

impl ValuesDraft {
    pub(crate) fn new(chart: &'static str, name: Option<&str>) -> Result<Self, Error> {
        let model = models().find(|model| model.chart == chart);
        let model = model.ok_or_else(|| ValidateError::NoChart {
            name: chart.to_owned(),
        })?;
        Ok(Self {
            chart,
            name: name.unwrap_or(chart).to_owned(),
            assignments: Vec::new(),
            lost: Vec::new(),
            protection: None,
            description: model
                .description()
                .map_err(|source| ValidateError::Describe { source })?,
            steps: Vec::new(),
        })
    }

    /// Sets a field of the generated values to the equivalent of the input `key`.
    pub(crate) fn set(&mut self, field: &str, value: impl Into<Value>, key: &InputKey) {
        self.push(field, value.into(), key, "", false);
    }

    /// Sets a field to a value that is not exactly equivalent to the input `key`. `note` explains
    /// the difference in the report. With an empty note, this is the same as `set`.
    pub(crate) fn change(
        &mut self,
        field: &str,
        value: impl Into<Value>,
        key: &InputKey,
        note: &str,
    ) {
        self.push(field, value.into(), key, note, false);
    }

    /// Sets a field to a value that comes from no input key. `note` gives the reason, and is empty
    /// if the value is a default of the imported chart or operator.
    pub(crate) fn assume(&mut self, field: &str, value: impl Into<Value>, note: &str) {
        self.push(field, value.into(), &InputKey::default(), note, false);
    }

    /// Assigns a value that can only be applied at cutover, when the new release replaces the old
    /// deployment.
    pub(crate) fn defer(&mut self, field: &str, value: impl Into<Value>, key: &InputKey) {
        self.push(
            field,
            value.into(),
            key,
            "in use while the source runs; see the cutover block in the values",
            true,
        );
    }

    fn push(&mut self, field: &str, value: Value, key: &InputKey, note: &str, is_deferred: bool) {
        let assignment = FieldAssignment {
            field: field.to_owned(),
            value,
            key: key.clone(),
            note: note.to_owned(),
            is_deferred,
        };
        key.mark(
            if note.is_empty() {
                KeyImportStatus::Mapped
            } else {
                KeyImportStatus::Changed
            },
            &assignment.label(),
            note,
        );
        self.assignments.push(assignment);
    }

    /// Copies the value of an input key to a field, and converts scalars to the field's type.
    /// Collections are copied entry by entry, so that validation can remove one bad entry and keep
    /// the others.
    pub(crate) fn copy(&mut self, field: &str, key: &InputKey) {
        let text = key.text();
        match (self.default_of(field), key.value()) {
            (Value::Object(_), Value::Object(_)) => {
                for (name, entry) in key
                    .fields()
                    .iter()
                    .filter(|entry| !entry.1.value().is_null())
                {
                    let value = if entry.text().is_empty() {
                        entry.value().clone()
                    } else {
                        entry.text().into()
                    };
                    self.set(&format!("{field}/{name}"), value, entry);
                }
            }
            (Value::Array(_), Value::Array(_)) => {
                for item in key.items() {
                    self.set(&format!("{field}[]"), item.value().clone(), &item);
                }
            }
            (Value::Object(_) | Value::Array(_), _) => key.unsupported(&format!(
                "{field} needs a YAML mapping or list; templates are not evaluated"
            )),
            (_, Value::Null) => {}
            (Value::Bool(_), _) if key.boolean().is_some() => self.set(field, key.boolean(), key),
            (Value::Number(_), _) if text.parse::<i64>().is_ok() => {
                self.set(field, text.parse::<i64>().ok(), key);
            }
            (Value::String(_), _) if !text.is_empty() => self.set(field, text, key),
            (_, value) => self.set(field, value.clone(), key),
        }
    }

    /// The chart's default, or null if it has no such field.
    pub(crate) fn default_of(&self, field: &str) -> &Value {
        at(self.description.defaults(), field).unwrap_or(&Value::Null)
    }

    pub(crate) fn assigned(&self, field: &str) -> Option<&FieldAssignment> {
        self.assignments
            .iter()
            .rfind(|assignment| assignment.field == field)
    }

    /// The assigned value, or else the chart's default.
    pub(crate) fn get(&self, field: &str) -> &Value {
        self.assigned(field)
            .map_or_else(|| self.default_of(field), |assignment| &assignment.value)
    }

    /// Replaces a field's value, and marks the input key that the value came from as changed in the
    /// import report.
    pub(crate) fn adjust(&mut self, field: &str, value: impl Into<Value>, note: &str) {
        match self
            .assignments
            .iter_mut()
            .rfind(|assignment| assignment.field == field)
        {
            Some(assignment) => {
                assignment.value = value.into();
                note.clone_into(&mut assignment.note);
                assignment.revise(KeyImportStatus::Changed, note);
            }
            None => self.assume(field, value, note),
        }
    }

    /// Reports a setting that cannot be imported, whether the input sets it in `key` or it is a
    /// default of the imported chart or operator.
    pub(crate) fn report_lost(&mut self, key: &InputKey, path: &str, note: &str) {
        let path = format!("{path} (default)");
        key.unsupported(note);
        if !key.is_given() && self.lost.iter().all(|entry| entry.key != path) {
            self.lost.push(KeyReportEntry {
                file: "defaults of the source".to_owned(),
                key: path,
                status: KeyImportStatus::Unsupported,
                field: String::new(),
                note: note.to_owned(),
            });
        }
    }

    /// Adds an entry to the report's next steps, unless it is already there.
    pub(crate) fn step(&mut self, text: impl Into<String>) {
        let text = text.into();
        if !self.steps.contains(&text) {
            self.steps.push(text);
        }
    }

    /// The effective assignments and their indexes: the last one for each field, and list items
    /// without duplicates.
    pub(crate) fn visible(&self) -> Vec<(usize, &FieldAssignment)> {
        let mut seen = HashSet::new();
        let mut visible: Vec<_> = self.assignments.iter().enumerate().rev().collect();
        visible.retain(|(_, one)| {
            seen.insert((
                one.field.clone(),
                one.field.ends_with("[]").then(|| one.value.to_string()),
            ))
        });
        visible.reverse();
        visible
    }

    fn yaml(&self, is_deferred: bool) -> Option<String> {
        let order: Vec<_> = self
            .description
            .defaults()
            .as_object()
            .into_iter()
            .flat_map(|fields| fields.keys())
            .collect();
        let mut visible = self.visible();
        visible.retain(|(_, one)| one.is_deferred == is_deferred);
        visible.sort_by_cached_key(|(_, one)| {
            order
                .iter()
                .position(|name| one.field.split(['.', '/', '[']).next() == Some(name))
        });
        let mut values = Value::Null;
        for (_, assignment) in visible {
            assignment.write(&mut values);
        }
        values.is_object().then(|| write_yaml(&values))
    }

    /// Renders the values file. Deferred assignments follow as a commented block.
    pub(crate) fn text(&self) -> String {
        let mut text = format!(
            "# chart: {}\n{}",
            self.chart,
            self.yaml(false).unwrap_or_default()
        );
        if let Some(deferred) = self.yaml(true) {
            text += "\n# Cutover: delete the source's Services and any Ingress, then add these as a second values file.\n";
            text.extend(deferred.lines().flat_map(|line| ["# ", line, "\n"]));
        }
        text
    }

    pub(crate) fn defaults(&self) -> Vec<AssumedValueEntry> {
        let visible = self.visible().into_iter().map(|(_, one)| one);
        visible
            .filter(|one| !one.key.is_given() && !one.is_deferred)
            .filter(|one| !one.note.is_empty() || one.value != *self.default_of(&one.field))
            .map(|one| AssumedValueEntry {
                field: one.label(),
                value: one.value.clone(),
                note: one.note.clone(),
            })
            .collect()
    }

    pub(crate) fn next_steps(&self) -> Vec<String> {
        let family = self.chart.split('-').next().unwrap_or_default();
        let mut steps = self.steps.clone();
        // Drop the steps that ask the user to create a Secret if no value refers to it anymore.
        // Validation may have removed those values.
        steps.retain(|step| {
            let secret = step
                .strip_prefix("Create the Secret ")
                .and_then(|rest| rest.split_once(','));
            secret.is_none_or(|(name, _)| {
                self.assignments
                    .iter()
                    .any(|one| one.value.to_string().contains(name))
            })
        });
        steps.push(format!("Install under a new release name; upgrading the source's release would start on empty volumes. To move the data, see docs/{family}/migrate.md."));
        if self.assignments.iter().any(|one| one.is_deferred) {
            steps.push("At cutover, apply the commented block at the end of the values, so that clients keep their Service names.".to_owned());
        }
        steps
    }
}
