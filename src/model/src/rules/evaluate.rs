//! Runs a check in Rust.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::checks::{CheckAction, RuleStatement};
use super::expression::{Bool, FieldType, ListKeyIndex, UntypedExpression};
use super::input::{RuleInput, Violation};
use crate::condition::at;

/// The violations of a check in all sections.
pub(super) fn violations(check: &RuleStatement, input: &RuleInput<'_>) -> Vec<Violation> {
    if let CheckAction::Custom(check, _) = check.action {
        return check(input).unwrap_or_default();
    }
    let in_section = |section| {
        let scope = EvaluationContext {
            input,
            indexes: &RefCell::default(),
            section,
            item: &Value::Null,
            item_path: "",
            first_path: "",
            map_path: "",
            entry: ("", &Value::Null),
        };
        scope.run(check).unwrap_or_default()
    };
    input
        .sections
        .iter()
        .copied()
        .flat_map(in_section)
        .collect()
}

/// The input and the variables of the enclosing loops.
struct EvaluationContext<'a> {
    input: &'a RuleInput<'a>,
    indexes: &'a RefCell<BTreeMap<&'static str, BTreeSet<String>>>,
    section: &'a str,
    item: &'a Value,
    item_path: &'a str,
    /// The path of the first item with the same key as the current one.
    first_path: &'a str,
    map_path: &'a str,
    entry: (&'a str, &'a Value),
}

impl EvaluationContext<'_> {
    /// Returns `None` if the check's conditions do not hold.
    fn run(&self, check: &RuleStatement) -> Option<Vec<Violation>> {
        if self.has_result(check.conditions, false)? {
            return None;
        }
        let mut violations = self.run_action(&check.action).unwrap_or_default();
        for violation in &mut violations {
            let related = check.related.iter().map(|path| self.path(path));
            let others = related.filter(|path| *path != violation.path);
            violation.because.extend(others);
        }
        Some(violations)
    }

    fn run_action(&self, action: &CheckAction) -> Option<Vec<Violation>> {
        let mut results = Vec::new();
        match action {
            CheckAction::Report(path, found) => {
                let found = self.text(found).unwrap_or_default();
                results.push(vec![Violation::new(self.path(path), found)]);
            }
            CheckAction::Custom(..) => {}
            CheckAction::Group(checks) => {
                results.extend(checks.iter().filter_map(|one| self.run(one)));
            }
            CheckAction::FirstOf(checks) => {
                results.extend(checks.iter().find_map(|one| self.run(one)));
            }
            CheckAction::Each(list, key, check) => {
                let mut seen = BTreeMap::new();
                for (index, item) in self.field(list).as_array()?.iter().enumerate() {
                    let item_path = &format!("{}[{index}]", self.path(list));
                    let mut scope = EvaluationContext {
                        item,
                        item_path,
                        ..*self
                    };
                    let key = key.and_then(|key| scope.text(&key.0));
                    scope.first_path = seen.entry(key).or_insert_with(|| item_path.clone());
                    results.extend(scope.run(check));
                }
            }
            CheckAction::EachEntry(map, check) => {
                let map_path = &self.path(map);
                for (key, value) in self.field(map).as_object()? {
                    let scope = EvaluationContext {
                        map_path,
                        entry: (key, value),
                        ..*self
                    };
                    results.extend(scope.run(check));
                }
            }
        }
        Some(results.concat())
    }

    /// Returns `None` if the value is undefined, as for an unknown release or a malformed quantity.
    fn value(&self, node: &UntypedExpression) -> Option<Value> {
        Some(match *node {
            UntypedExpression::Number(number) => number.into(),
            UntypedExpression::Literal(text) => text.into(),
            UntypedExpression::Field(FieldType::Bool, path) => is_truthy(&self.field(path)).into(),
            UntypedExpression::Field(FieldType::Int, path) => {
                self.field(path).as_i64().unwrap_or_default().into()
            }
            UntypedExpression::Field(FieldType::Text, path) => display(&self.field(path)).into(),
            UntypedExpression::Field(FieldType::Json, path) => self.field(path),
            UntypedExpression::Helper(name) => (self.input.helper)(&self.path(name))?.into(),
            UntypedExpression::FullName => self.input.full_name.clone()?.into(),
            UntypedExpression::ReleaseName => self.input.release?.name.as_str().into(),
            UntypedExpression::ReleaseNamespace => self.input.release?.namespace.as_str().into(),
            UntypedExpression::Section => self.section.into(),
            UntypedExpression::Key => self.entry.0.into(),
            UntypedExpression::EntryValue => display(self.entry.1).into(),
            UntypedExpression::IsRepeated => (self.first_path != self.item_path).into(),
            UntypedExpression::All(conditions) => (!self.has_result(conditions, false)?).into(),
            UntypedExpression::Any(conditions) => self.has_result(conditions, true)?.into(),
            UntypedExpression::Format(pattern, arguments) => {
                let mut parts = pattern.split("{}");
                let mut text = parts.next()?.to_owned();
                for (argument, part) in arguments.iter().zip(parts) {
                    text.extend([&self.text(argument)?, part]);
                }
                text.into()
            }
            UntypedExpression::Call(operator, operands) => {
                let operands = operands.iter().flatten().map(|one| self.value(one));
                (operator.evaluate)(&operands.collect::<Option<Vec<_>>>()?)?
            }
            UntypedExpression::Is(text, value) => (self.text(text)? == value).into(),
            UntypedExpression::IsIn(text, values) => {
                values.contains(&self.text(text)?.as_str()).into()
            }
            UntypedExpression::MatchesAny(operator, text, values) => {
                let text = self.value(text)?;
                let apply = |value: &&str| (operator.evaluate)(&[text.clone(), (*value).into()]);
                let mut results = values.iter().filter_map(apply);
                results.any(|result| result == true).into()
            }
            UntypedExpression::Lookup(index, key) => {
                let key = self.text(key)?;
                let mut indexes = self.indexes.borrow_mut();
                let keys = indexes.entry(index.name);
                let keys = keys.or_insert_with(|| self.keys(index));
                keys.contains(&key).into()
            }
        })
    }

    fn keys(&self, index: &ListKeyIndex) -> BTreeSet<String> {
        let list = self.field(index.list);
        let items = list.as_array().into_iter().flatten();
        let key = |item| EvaluationContext { item, ..*self }.text(&index.key.0);
        items.filter_map(key).collect()
    }

    /// Whether any of the conditions evaluates to `result`. Like Go's `and` and `or`, it stops at
    /// the first that does.
    fn has_result(&self, conditions: &[Bool], result: bool) -> Option<bool> {
        for condition in conditions {
            if self.value(&condition.0)? == result {
                return Some(true);
            }
        }
        Some(false)
    }

    fn text(&self, node: &UntypedExpression) -> Option<String> {
        self.value(node).as_ref().map(display)
    }

    fn field(&self, path: &str) -> Value {
        match path.strip_prefix("{item}.") {
            Some(rest) => at(self.item, &self.path(rest)).cloned().unwrap_or_default(),
            None if path == "{item}" => self.item.clone(),
            None => at(self.input.values, &self.path(path))
                .cloned()
                .unwrap_or_default(),
        }
    }

    fn path(&self, path: &str) -> String {
        match path {
            "{entry}" => format!("{}.{}", self.map_path, self.entry.0),
            "{first}" => self.first_path.to_owned(),
            _ if !path.contains('{') => path.to_owned(),
            _ => path
                .replace("{section}", self.section)
                .replace("{item}", self.item_path),
        }
    }
}

fn display(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Whether a Go template's `if` treats the value as true.
fn is_truthy(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Bool(value) => *value,
        Value::Number(number) => number.as_f64() != Some(0.0),
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(entries) => !entries.is_empty(),
    }
}
