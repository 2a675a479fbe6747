//! Decides whether an offering exposes, hides or locks each field of its base chart, and reports
//! contradictions.

use std::collections::BTreeMap;

use midships_model::condition::{ConditionTerm, FieldCondition, at};
use midships_model::description::{
    ChartDescription, FieldDescription, OF_PARENTS, is_empty, is_within,
};
use midships_model::pins;
use serde_json::{Map, Value, json};

use super::completion::FieldSetting;
use super::constraints::{self, given_bounds};
use super::file::{
    ExposedField, OfferingFile, PartialValues, SizePresetField, UnlistedFieldPolicy, groups,
    satisfies_bounds,
};
use super::findings::FindingCollector;
use crate::validate::nearest;

/// How an offering treats one field of its base chart.
#[derive(Clone, Debug)]
pub(super) enum FieldExposure<'a> {
    /// Forms show the field.
    Exposed(&'a ExposedField),
    /// Values can set the field, but forms do not show it.
    Hidden,
    /// The field is fixed to this value.
    Locked(Value),
    /// The chosen size sets the field. The values are in the order of the sizes.
    Sized(Vec<Value>),
}

/// The state and the default of every field of the base chart.
#[derive(Debug)]
pub(super) struct FieldExposureTable<'a> {
    file: &'a OfferingFile,
    fields: BTreeMap<String, FieldExposure<'a>>,
    defaults: BTreeMap<String, Value>,
}

/// Fields that stay settable unless the offering locks them explicitly. They depend on where the
/// chart is installed, and its error messages tell users to set them.
const SETTABLE_UNLESS_LOCKED: [&str; 3] = ["nameOverride", "fullnameOverride", "platform"];

/// Words that YAML reads as a boolean or null unless they are quoted.
pub(super) const WORDS_OF_YAML: [&str; 9] =
    ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];

impl<'a> FieldExposureTable<'a> {
    /// Determines the state of every field, and adds a finding for each contradiction in the file.
    pub(super) fn of_file(
        file: &'a OfferingFile,
        base: &ChartDescription,
        findings: &mut FindingCollector,
    ) -> FieldExposureTable<'a> {
        known_paths(file, base, findings);
        empty_groups(file, base, findings);
        let presets = settings(&file.presets, base);
        let mut defaults: BTreeMap<String, Value> = base
            .fields()
            .into_iter()
            .map(|field| (field.path.to_owned(), field.default.clone()))
            .collect();
        defaults.extend(presets.iter().cloned());
        let mut states = FieldExposureTable {
            file,
            fields: BTreeMap::new(),
            defaults,
        };
        let locked: BTreeMap<String, Value> = settings(&file.locked, base).into_iter().collect();
        let sized = sized(file, base, findings);
        for field in base.fields() {
            let path = field.path;
            let exposed = nearest_above(path, file.exposed.iter().map(|entry| entry.path.as_str()));
            let hidden = nearest_above(path, file.hidden.iter().map(String::as_str));
            let set_by = [
                ("locked", locked.contains_key(path)),
                ("sizes", sized.contains_key(path)),
            ];
            let set_by: Vec<&str> = set_by
                .iter()
                .filter(|(_, is_set)| *is_set)
                .map(|(name, _)| *name)
                .collect();
            report_conflict(file, path, &set_by, exposed, hidden, findings);
            let is_in_fixed_resources = path.strip_suffix(".other").is_some_and(|group| {
                let amounts = ["cpu", "memory"].map(|name| format!("{group}.{name}"));
                amounts
                    .iter()
                    .all(|amount| locked.contains_key(amount) || sized.contains_key(amount))
            });
            let state = if let Some(value) = locked.get(path) {
                FieldExposure::Locked(value.clone())
            } else if let Some(values) = sized.get(path) {
                FieldExposure::Sized(values.clone())
            } else if (field.schema["x-privileged"] == true || is_in_fixed_resources)
                && [exposed, hidden]
                    .iter()
                    .flatten()
                    .all(|(_, length)| *length < path.len())
            {
                // These fields could bypass other locked fields. They stay locked unless listed by
                // their own path; listing their group or setting `others` is not enough.
                FieldExposure::Locked(states.defaults[path].clone())
            } else {
                match (exposed, hidden) {
                    (Some((at, length)), hidden)
                        if hidden.is_none_or(|(_, other)| length > other) =>
                    {
                        FieldExposure::Exposed(&file.exposed[at])
                    }
                    (_, Some(_)) => FieldExposure::Hidden,
                    _ if file.others == UnlistedFieldPolicy::Hidden => FieldExposure::Hidden,
                    _ if field.schema["x-recovery"] == true => FieldExposure::Hidden,
                    _ if SETTABLE_UNLESS_LOCKED
                        .iter()
                        .any(|place| is_within(path, place)) =>
                    {
                        FieldExposure::Hidden
                    }
                    _ => FieldExposure::Locked(states.defaults[path].clone()),
                }
            };
            states.fields.insert(path.to_owned(), state);
        }
        if findings.0.is_empty() {
            states.lock_inapplicable(base);
            states.check(base, findings);
        }
        states
    }

    /// Returns the state of a field, or `None` if the base chart has no such field.
    pub(super) fn of(&self, path: &str) -> Option<&FieldExposure<'a>> {
        self.fields.get(path)
    }

    pub(super) fn sizes(&self) -> Option<&'a SizePresetField> {
        self.file.sizes.as_ref()
    }

    /// Whether the offering file gives a value for the field, instead of inheriting the default.
    pub(super) fn is_stated(&self, path: &str) -> bool {
        let excerpts = [&self.file.presets, &self.file.locked];
        excerpts
            .into_iter()
            .any(|excerpt| at(&Value::Object(excerpt.clone()), path).is_some())
    }

    /// The pinned fields that are locked to an inherited default.
    pub(super) fn locked_defaults(&self) -> Vec<&'static str> {
        let paths = pins::of(&self.file.chart).map(|pin| pin.path);
        paths
            .filter(|path| matches!(self.of(path), Some(FieldExposure::Locked(_))))
            .filter(|path| !self.is_stated(path))
            .collect()
    }

    /// The default of a field, after the offering's `presets` are applied.
    pub(super) fn default_of(&self, path: &str) -> Option<&Value> {
        self.defaults.get(path)
    }

    /// Returns the locked values. A group whose fields are all locked is returned as one value.
    pub(super) fn locked(&self, base: &ChartDescription) -> Vec<FieldSetting> {
        let mut settings = Vec::new();
        let properties = base.schema()["properties"].as_object();
        for (name, schema) in properties.into_iter().flatten() {
            self.locked_in(name, schema, &mut settings);
        }
        settings
    }

    fn locked_in(&self, path: &str, schema: &Value, settings: &mut Vec<FieldSetting>) {
        if let Some(value) = self.whole(path, schema) {
            settings.push((path.to_owned(), value));
            return;
        }
        let properties = schema["properties"].as_object();
        for (name, schema) in properties.into_iter().flatten() {
            self.locked_in(&format!("{path}.{name}"), schema, settings);
        }
    }

    /// Returns the locked value of a field, or of a group if all its fields are locked.
    fn whole(&self, path: &str, schema: &Value) -> Option<Value> {
        let Some(properties) = schema["properties"].as_object() else {
            return match self.of(path)? {
                FieldExposure::Locked(value) => Some(value.clone()),
                _ => None,
            };
        };
        let members = properties.iter().map(|(name, schema)| {
            let value = self.whole(&format!("{path}.{name}"), schema)?;
            Some((name.clone(), value))
        });
        let members: Option<Map<String, Value>> = members.collect();
        members.map(Value::Object)
    }

    /// Returns each size's name with the values that it sets.
    pub(super) fn settings_of_sizes(&self) -> Vec<(String, Vec<FieldSetting>)> {
        let sizes = self.sizes().map_or(&[][..], |sizes| &sizes.choices);
        let each = sizes.iter().enumerate().map(|(index, size)| {
            let settings = self.fields.iter().filter_map(|(path, state)| match state {
                FieldExposure::Sized(values) => Some((path.clone(), values.get(index)?.clone())),
                _ => None,
            });
            (size.name.clone(), settings.collect())
        });
        each.collect()
    }

    /// Returns the effects of a change (such as a restart) for the fields that differ between size
    /// presets, most disruptive first.
    pub(super) fn mutabilities_of_sizes(&self, base: &ChartDescription) -> Vec<String> {
        let strength = |word: &str| match word {
            "create-only" | "while-stopped" | "enable_controllers" | "replace_volumes" => 4,
            "increase-only" => 3,
            "restart" | "rollout" => 1,
            "online" => 0,
            _ => 2,
        };
        let mut words: Vec<String> = Vec::new();
        for field in base.fields() {
            let FieldExposure::Sized(values) = &self.fields[field.path] else {
                continue;
            };
            if values.iter().all(|value| *value == values[0])
                || simplified(field.visible, self).is_none()
            {
                continue;
            }
            let usual = field.schema["x-mutability"].as_str().unwrap_or_default();
            let other = base.mutability_while(&field);
            let word = match other.map(|(condition, other)| (simplified(&condition, self), other)) {
                Some((Some(condition), other)) if condition.is_always() => other,
                _ => usual,
            };
            if !words.iter().any(|known| known == word) {
                words.push(word.to_owned());
            }
        }
        if words.is_empty() {
            words.push("online".to_owned());
        }
        words.sort_by_key(|word| std::cmp::Reverse(strength(word)));
        words
    }

    /// Locks the fields that can never apply, if they are hidden or exposed only through their
    /// group. Setting them would have no effect.
    fn lock_inapplicable(&mut self, base: &ChartDescription) {
        loop {
            let never: Vec<String> = base
                .fields()
                .into_iter()
                .filter(|field| match self.of(field.path) {
                    Some(FieldExposure::Hidden) => true,
                    Some(FieldExposure::Exposed(entry)) => entry.path != field.path,
                    _ => false,
                })
                .filter(|field| simplified(field.visible, self).is_none())
                .map(|field| field.path.to_owned())
                .collect();
            if never.is_empty() {
                return;
            }
            for path in never {
                let value = self.defaults[&path].clone();
                self.fields.insert(path, FieldExposure::Locked(value));
            }
        }
    }

    /// Reports exposed fields that depend on a hidden field or never apply, invalid constraints,
    /// and choices that require a field that no form shows.
    fn check(&self, base: &ChartDescription, findings: &mut FindingCollector) {
        for field in base.fields().iter().filter(|field| field.is_required()) {
            self.check_required(field, findings);
        }
        for (index, entry) in self.file.exposed.iter().enumerate() {
            let index = index.to_string();
            let fields = base.fields().into_iter();
            let inside = fields.filter(
                |field| matches!(self.of(field.path), Some(FieldExposure::Exposed(own)) if own.path == entry.path),
            );
            let mut is_shown = false;
            for field in inside {
                is_shown = true;
                self.check_visibility(&index, &field, base, findings);
                if field.path == entry.path {
                    constraints::check(&index, entry, &field, &self.defaults[field.path], findings);
                }
            }
            if !is_shown {
                findings.add(
                    &["exposed", &index, "path"],
                    "offering-twice",
                    format!("{}, which has no fields left to expose", entry.path),
                    "fields that are not locked, hidden, set by the sizes or exposed elsewhere"
                        .to_owned(),
                    format!("remove {} from exposed", entry.path),
                );
            }
            let is_group = base
                .schema_at(&entry.path)
                .is_some_and(|schema| schema["properties"].is_object());
            if is_group {
                for bound in given_bounds(entry) {
                    findings.add(
                        &["exposed", &index, bound],
                        "offering-bound",
                        format!("a constraint on the group {}", entry.path),
                        "constraints on individual fields".to_owned(),
                        "expose a field of the group and move the constraint there".to_owned(),
                    );
                }
            }
        }
    }

    /// Checks that a required field has a value, or is exposed whenever form input can make it
    /// required.
    fn check_required(&self, field: &FieldDescription<'_>, findings: &mut FindingCollector) {
        let lacks = match &self.fields[field.path] {
            FieldExposure::Exposed(_) => return,
            FieldExposure::Hidden => is_empty(&self.defaults[field.path]),
            FieldExposure::Locked(value) => is_empty(value),
            FieldExposure::Sized(values) => values.iter().any(is_empty),
        };
        let Some(condition) = simplified(field.visible, self).filter(|_| lacks) else {
            return;
        };
        let is_of_form = condition.terms.iter().all(|term| {
            let is_size = self.sizes().is_some_and(|sizes| sizes.field == term.path);
            is_size || matches!(self.of(&term.path), Some(FieldExposure::Exposed(_)))
        });
        if is_of_form {
            let when = if condition.is_always() {
                "in every configuration".to_owned()
            } else {
                format!("when {condition}")
            };
            findings.add(
                &[],
                "offering-condition",
                format!("no value for {}, which is required {when}", field.path),
                "required fields that are exposed or have a value".to_owned(),
                format!(
                    "expose {}, set it in presets or locked, or remove the choice that requires it",
                    field.path
                ),
            );
        }
    }

    fn check_visibility(
        &self,
        index: &str,
        field: &FieldDescription<'_>,
        base: &ChartDescription,
        findings: &mut FindingCollector,
    ) {
        let steps = ["exposed", index, "path"];
        for term in &field.visible.terms {
            // Even with `others: Locked`, a field that is needed for recovery is only hidden. Forms
            // assume its default, so depending on it is not an error.
            let is_for_recovery = base
                .schema_at(&term.path)
                .is_some_and(|schema| schema["x-recovery"] == true)
                && self.file.others == UnlistedFieldPolicy::Locked;
            if matches!(self.of(&term.path), Some(FieldExposure::Hidden)) && !is_for_recovery {
                findings.add(
                    &steps,
                    "offering-condition",
                    format!(
                        "{}, which applies only when {}",
                        field.path, field.visible
                    ),
                    format!("fields whose dependencies are exposed, locked or set by the sizes; {} is hidden", term.path),
                    format!("expose {} too, or lock it", term.path),
                );
                return;
            }
        }
        if simplified(field.visible, self).is_none() {
            findings.add(
                &steps,
                "offering-condition",
                format!("{}, which applies only when {}", field.path, field.visible),
                "fields that apply with the locked values and at least one size".to_owned(),
                format!(
                    "remove {} from exposed, or allow {}",
                    field.path, field.visible
                ),
            );
        }
    }
}

/// Flattens partial values from an offering file into pairs of field path and value.
pub(super) fn settings(excerpt: &PartialValues, base: &ChartDescription) -> Vec<FieldSetting> {
    let excerpt = Value::Object(excerpt.clone());
    let fields = base.fields().into_iter();
    let given = fields.filter_map(|field| {
        let value = at(&excerpt, field.path)?;
        Some((field.path.to_owned(), value.clone()))
    });
    given.collect()
}

/// Returns the index and length of the longest of `paths` that equals `path` or is a parent of it.
fn nearest_above<'p>(path: &str, paths: impl Iterator<Item = &'p str>) -> Option<(usize, usize)> {
    let above = paths
        .enumerate()
        .filter(|(_, above)| is_within(path, above));
    above
        .map(|(place, above)| (place, above.len()))
        .max_by_key(|(_, length)| *length)
}

/// Reports empty groups in `locked`, `presets` and the sizes, because they would set nothing.
fn empty_groups(file: &OfferingFile, base: &ChartDescription, findings: &mut FindingCollector) {
    let groups = groups(base);
    for (steps, excerpt) in file.excerpts() {
        let excerpt = Value::Object(excerpt.clone());
        let is_empty = |group: &&&str| at(&excerpt, group) == Some(&json!({}));
        for group in groups.iter().filter(is_empty) {
            let mut place: Vec<&str> = steps.iter().map(String::as_str).collect();
            place.extend(group.split('.'));
            findings.add(
                &place,
                "offering-nothing",
                format!("the empty group {group}"),
                "fields with values".to_owned(),
                "set at least one field in the group, or remove the group".to_owned(),
            );
        }
    }
}

/// Reports paths in `exposed` and `hidden` that the base chart lacks, or that are listed twice.
fn known_paths(file: &OfferingFile, base: &ChartDescription, findings: &mut FindingCollector) {
    let mut known: Vec<&str> = groups(base).into_iter().collect();
    known.extend(base.fields().iter().map(|field| field.path));
    let exposed = file.exposed.iter().enumerate().map(|(index, entry)| {
        let steps = vec!["exposed".to_owned(), index.to_string(), "path".to_owned()];
        (steps, entry.path.as_str())
    });
    let hidden = file.hidden.iter().enumerate().map(|(index, path)| {
        let steps = vec!["hidden".to_owned(), index.to_string()];
        (steps, path.as_str())
    });
    let mut seen: Vec<&str> = Vec::new();
    for (steps, path) in exposed.chain(hidden) {
        let steps: Vec<&str> = steps.iter().map(String::as_str).collect();
        if !known.contains(&path) {
            let hint = match nearest(path, &known) {
                Some(near) => format!("did you mean `{near}`?"),
                None => format!("see the {} chart's README for its fields", file.chart),
            };
            findings.add(
                &steps,
                "unknown-field",
                json!(path).to_string(),
                format!("a field or group path of the {} chart", file.chart),
                hint,
            );
        } else if seen.contains(&path) {
            findings.add(
                &steps,
                "offering-twice",
                format!("duplicate path {path}"),
                "each path only once across exposed and hidden".to_owned(),
                "remove one of them".to_owned(),
            );
        }
        seen.push(path);
    }
}

/// Reports a field that is locked or set by the sizes, and is also listed elsewhere in the file.
fn report_conflict(
    file: &OfferingFile,
    path: &str,
    set_by: &[&str],
    exposed: Option<(usize, usize)>,
    hidden: Option<(usize, usize)>,
    findings: &mut FindingCollector,
) {
    let Some(first) = set_by.first() else {
        return;
    };
    let excerpt = Value::Object(file.presets.clone());
    let is_preset = at(&excerpt, path).is_some();
    let by_itself = |at: Option<(usize, usize)>| at.filter(|(_, length)| *length == path.len());
    let mut steps: Vec<String> = Vec::new();
    if set_by.len() > 1 {
        steps = ["locked"]
            .into_iter()
            .chain(path.split('.'))
            .map(str::to_owned)
            .collect();
    } else if is_preset {
        steps = ["presets"]
            .into_iter()
            .chain(path.split('.'))
            .map(str::to_owned)
            .collect();
    } else if let Some((at, _)) = by_itself(exposed) {
        steps = vec!["exposed".to_owned(), at.to_string(), "path".to_owned()];
    } else if let Some((at, _)) = by_itself(hidden) {
        steps = vec!["hidden".to_owned(), at.to_string()];
    }
    if !steps.is_empty() {
        let by = if *first == "locked" && set_by.len() == 1 {
            "locked"
        } else {
            "set by the sizes"
        };
        let steps: Vec<&str> = steps.iter().map(String::as_str).collect();
        findings.add(
            &steps,
            "offering-twice",
            format!("{path}, which is also {by}"),
            "a field set in locked or sizes must not be listed anywhere else".to_owned(),
            "remove one of them".to_owned(),
        );
    }
}

/// Returns each size's value for every field that the sizes set, and reports invalid sizes.
fn sized(
    file: &OfferingFile,
    base: &ChartDescription,
    findings: &mut FindingCollector,
) -> BTreeMap<String, Vec<Value>> {
    let Some(sizes) = &file.sizes else {
        return BTreeMap::new();
    };
    let known = base.schema()["properties"].as_object();
    let is_taken = known.is_some_and(|known| known.contains_key(&sizes.field));
    if is_taken || OF_PARENTS.contains(&sizes.field.as_str()) {
        findings.add(
            &["sizes", "field"],
            "offering-sizes",
            json!(sizes.field).to_string(),
            "a name that the base chart does not use".to_owned(),
            "choose another name".to_owned(),
        );
    }
    let names: Vec<&str> = sizes
        .choices
        .iter()
        .map(|size| size.name.as_str())
        .collect();
    if !names.contains(&sizes.default.as_str()) {
        findings.add(
            &["sizes", "default"],
            "offering-sizes",
            json!(sizes.default).to_string(),
            names.join(", "),
            "use a name from sizes.choices".to_owned(),
        );
    }
    let first: Vec<String> = settings(&sizes.choices[0].values, base)
        .into_iter()
        .map(|(path, _)| path)
        .collect();
    let mut values_of: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    for (index, size) in sizes.choices.iter().enumerate() {
        let place = index.to_string();
        if names[..index].contains(&size.name.as_str()) {
            findings.add(
                &["sizes", "choices", &place, "name"],
                "offering-sizes",
                format!("duplicate size {}", size.name),
                "unique size names".to_owned(),
                "rename one of the sizes".to_owned(),
            );
        }
        let given = settings(&size.values, base);
        let paths: Vec<&String> = given.iter().map(|(path, _)| path).collect();
        let lacking = first.iter().find(|path| !paths.contains(path));
        let beyond = paths.iter().find(|path| !first.contains(path));
        let found = match (lacking, beyond) {
            (Some(path), _) => Some(format!("a size that does not set {path}")),
            (None, Some(path)) => Some(format!("a size that sets {path}, unlike the first size")),
            (None, None) => None,
        };
        if let Some(found) = found {
            findings.add(
                &["sizes", "choices", &place, "values"],
                "offering-sizes",
                found,
                "the same fields in every size".to_owned(),
                "set the field in all sizes or in none".to_owned(),
            );
        }
        for (path, value) in given {
            values_of.entry(path).or_default().push(value);
        }
    }
    for (index, size) in sizes.choices.iter().enumerate() {
        if WORDS_OF_YAML.contains(&size.name.as_str()) {
            findings.add(
                &["sizes", "choices", &index.to_string(), "name"],
                "offering-sizes",
                json!(size.name).to_string(),
                "names that YAML does not read as a boolean or null".to_owned(),
                "choose another name".to_owned(),
            );
        }
    }
    if first.is_empty() {
        findings.add(
            &["sizes", "choices", "0", "values"],
            "offering-sizes",
            "a size with no values".to_owned(),
            "at least one value per size".to_owned(),
            "add the fields that differ between sizes".to_owned(),
        );
    }
    values_of
}

/// Simplifies a condition of the base chart given the offering's settings. Returns `None` if it can
/// never hold.
pub(super) fn simplified(
    condition: &FieldCondition,
    states: &FieldExposureTable<'_>,
) -> Option<FieldCondition> {
    let mut simple = FieldCondition::default();
    for term in &condition.terms {
        let term = match states.of(&term.path) {
            Some(FieldExposure::Locked(value)) if term.values.contains(value) => continue,
            Some(FieldExposure::Locked(_)) | None => return None,
            Some(FieldExposure::Sized(values)) => {
                let sizes = states.sizes()?;
                let names = sizes.choices.iter().map(|size| json!(size.name));
                let (held, others): (Vec<_>, Vec<_>) = names
                    .zip(values)
                    .partition(|(_, value)| term.values.contains(value));
                ConditionTerm {
                    path: sizes.field.clone(),
                    values: held.into_iter().map(|(name, _)| name).collect(),
                    others: others.into_iter().map(|(name, _)| name).collect(),
                }
            }
            Some(FieldExposure::Exposed(entry)) => {
                let is_left = |value: &&Value| satisfies_bounds(entry, value);
                ConditionTerm {
                    path: term.path.clone(),
                    values: term.values.iter().filter(is_left).cloned().collect(),
                    others: term.others.iter().filter(is_left).cloned().collect(),
                }
            }
            Some(FieldExposure::Hidden) => term.clone(),
        };
        if term.values.is_empty() {
            return None;
        }
        if !term.others.is_empty() {
            simple = simple.and(&FieldCondition { terms: vec![term] });
        }
    }
    let holds_sometimes = simple.terms.iter().all(|term| !term.values.is_empty());
    holds_sometimes.then_some(simple)
}
