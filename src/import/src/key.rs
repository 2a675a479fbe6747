//! The input as a tree of keys. Each leaf records one verdict for the import report: a status, the
//! target field and a note.

use std::cell::RefCell;
use std::rc::Rc;

use serde_json::Value;

use crate::report::{KeyImportStatus, KeyReportEntry};

#[derive(Clone, PartialEq)]
struct KeyImportOutcome {
    status: KeyImportStatus,
    field: String,
    note: String,
}

#[derive(Default)]
struct InputKeyNode {
    /// The input file that contains this key, or `None` if the input does not have the key.
    file: Option<Rc<str>>,
    path: String,
    value: Value,
    children: RefCell<Vec<(String, InputKey)>>,
    verdict: RefCell<Option<KeyImportOutcome>>,
}

/// A shared handle to an input key. The default is an absent key, which reads as null and is never reported.
#[derive(Clone, Default)]
pub(crate) struct InputKey(Rc<InputKeyNode>);

impl InputKey {
    pub(crate) fn document(file: &str, value: Value) -> Self {
        Self::new(Some(file.into()), String::new(), value)
    }

    /// Creates a key for a default value of the imported chart or operator. The input does not
    /// contain it, and the report does not list it.
    pub(crate) fn implied(value: impl Into<Value>) -> Self {
        Self::new(None, String::new(), value.into())
    }

    fn new(file: Option<Rc<str>>, path: String, value: Value) -> Self {
        let child = |path, value: &Value| Self::new(file.clone(), path, value.clone());
        let dot = if path.is_empty() { "" } else { "." };
        let children = match &value {
            Value::Object(fields) => fields
                .iter()
                .map(|(name, value)| {
                    (
                        name.clone(),
                        child(format!("{path}{dot}{}", printable(name)), value),
                    )
                })
                .collect(),
            Value::Array(items) => items
                .iter()
                .enumerate()
                .map(|(index, value)| (index.to_string(), child(format!("{path}[{index}]"), value)))
                .collect(),
            _ => Vec::new(),
        };
        Self(Rc::new(InputKeyNode {
            file,
            path,
            value,
            children: RefCell::new(children),
            verdict: RefCell::default(),
        }))
    }

    /// Builds a new mapping whose children are existing input keys. The import report still lists
    /// those keys at their original paths.
    fn regrouped(&self, children: Vec<(String, Self)>) -> Self {
        Self(Rc::new(InputKeyNode {
            file: self.0.file.clone(),
            path: self.0.path.clone(),
            value: children
                .iter()
                .map(|(name, key)| (name.clone(), key.value().clone()))
                .collect(),
            children: RefCell::new(children),
            verdict: RefCell::default(),
        }))
    }

    /// Wraps this key in a mapping, as `{name: self}`.
    pub(crate) fn nested(&self, name: &str) -> Self {
        self.regrouped(vec![(name.to_owned(), self.clone())])
    }

    /// Merges a later layer over this one, as Helm merges values files.
    pub(crate) fn merged(&self, later: &Self) -> Self {
        if !later.is_given() {
            return self.clone();
        }
        if !self.value().is_object() || !later.value().is_object() {
            self.not_needed("overridden by a later value");
            return later.clone();
        }
        let mut children = self.fields();
        for (name, key) in later.fields() {
            match children.iter_mut().find(|child| child.0 == name) {
                Some(child) => child.1 = child.1.merged(&key),
                None => children.push((name, key)),
            }
        }
        later.regrouped(children)
    }

    /// Adds a child key for one directive in this key's configuration text. The import report then
    /// lists the directives instead of the whole text.
    pub(crate) fn part(&self, name: &str, value: impl Into<Value>) -> Self {
        let earlier = self
            .0
            .children
            .borrow()
            .iter()
            .filter(|child| child.0 == name)
            .count();
        let number = if earlier == 0 {
            String::new()
        } else {
            format!(" #{}", earlier + 1)
        };
        self.attach(
            name,
            format!("{}[{}{number}]", self.path(), printable(name)),
            value.into(),
        )
    }

    /// Adds a child key that holds `value`, the parsed form of this key's text, and returns that
    /// child.
    pub(crate) fn parsed(&self, value: Value) -> Self {
        self.attach("", self.0.path.clone(), value)
    }

    fn attach(&self, name: &str, path: String, value: Value) -> Self {
        let mut children = self.0.children.borrow_mut();
        if let Some((_, known)) = children.iter().find(|child| child.1.path() == path) {
            return known.clone();
        }
        let key = Self::new(self.0.file.clone(), path, value);
        children.push((name.to_owned(), key.clone()));
        key
    }

    pub(crate) fn child(&self, name: &str) -> Self {
        let children = self.0.children.borrow();
        children
            .iter()
            .find(|child| child.0 == name)
            .map(|child| child.1.clone())
            .unwrap_or_default()
    }

    /// Looks up a dotted path. Given several paths separated by spaces, returns the first that has
    /// a value, or else the first that is present.
    pub(crate) fn at(&self, paths: &str) -> Self {
        let keys = paths.split(' ').map(|path| {
            path.split('.')
                .fold(self.clone(), |key, name| key.child(name))
        });
        keys.min_by_key(|key| (key.is_empty(), !key.is_given()))
            .unwrap_or_default()
    }

    /// This key, or the imported chart's or operator's default if the input does not set the key.
    pub(crate) fn or(&self, default: impl Into<Value>) -> Self {
        if self.is_given() || !self.value().is_null() {
            self.clone()
        } else {
            Self::implied(default)
        }
    }

    pub(crate) fn children(&self) -> Vec<(String, Self)> {
        self.0.children.borrow().clone()
    }

    pub(crate) fn fields(&self) -> Vec<(String, Self)> {
        if self.value().is_object() {
            self.children()
        } else {
            Vec::new()
        }
    }

    pub(crate) fn items(&self) -> Vec<Self> {
        self.children()
            .into_iter()
            .filter(|_| self.value().is_array())
            .map(|child| child.1)
            .collect()
    }

    pub(crate) fn file(&self) -> &str {
        self.0.file.as_deref().unwrap_or_default()
    }

    pub(crate) fn path(&self) -> &str {
        &self.0.path
    }

    pub(crate) fn value(&self) -> &Value {
        &self.0.value
    }

    /// A scalar as trimmed text. Empty for any other value.
    pub(crate) fn text(&self) -> String {
        match self.value() {
            Value::String(text) => text.trim().to_owned(),
            scalar @ (Value::Bool(_) | Value::Number(_)) => scalar.to_string(),
            _ => String::new(),
        }
    }

    pub(crate) fn is(&self, text: &str) -> bool {
        self.text() == text
    }

    pub(crate) fn boolean(&self) -> Option<bool> {
        match self.text().to_ascii_lowercase().as_str() {
            "true" | "yes" => Some(true),
            "false" | "no" => Some(false),
            _ => None,
        }
    }

    /// Reads a Boolean. Any other value is reported as unsupported, and gives `default`.
    pub(crate) fn switch(&self, default: bool) -> bool {
        self.boolean().unwrap_or_else(|| {
            self.unsupported("expected true or false");
            default
        })
    }

    /// Reads a Boolean as a Helm template's `if` does, where even the string `"false"` is true.
    pub(crate) fn condition(&self, default: bool) -> bool {
        let is_quoted = self.value().is_string() && self.boolean() == Some(false);
        if is_quoted {
            self.changed("read as true, like every non-empty string in a Helm template");
        }
        is_quoted || self.switch(default)
    }

    /// Reads a count. Any other value is reported as unsupported.
    pub(crate) fn count(&self, default: u16) -> u32 {
        u32::from(self.text().parse().unwrap_or_else(|_| {
            self.unsupported("expected a whole number up to 65535");
            default
        }))
    }

    pub(crate) fn is_given(&self) -> bool {
        self.0.file.is_some()
    }

    pub(crate) fn is_empty(&self) -> bool {
        match self.value() {
            Value::Object(_) => self
                .0
                .children
                .borrow()
                .iter()
                .all(|child| child.1.is_empty()),
            Value::Array(items) => items.is_empty(),
            Value::String(text) => text.trim().is_empty(),
            other => other.is_null(),
        }
    }

    /// Whether the key has a value for which no import status has been recorded yet.
    pub(crate) fn is_open(&self) -> bool {
        self.leaves()
            .iter()
            .any(|leaf| !leaf.is_empty() && leaf.0.verdict.borrow().is_none())
    }

    /// Whether both handles refer to the same key of the input.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }

    /// The leaf keys below this key that have been marked as unsupported, each with the reason.
    pub(crate) fn losses(&self) -> Vec<(Self, String)> {
        let lost = |leaf: Self| {
            let verdict = leaf.0.verdict.borrow().clone()?;
            (verdict.status == KeyImportStatus::Unsupported).then_some((leaf, verdict.note))
        };
        self.leaves().into_iter().filter_map(lost).collect()
    }

    pub(crate) fn leaves(&self) -> Vec<Self> {
        let children = self.0.children.borrow();
        if children.is_empty() {
            return vec![self.clone()];
        }
        children.iter().flat_map(|child| child.1.leaves()).collect()
    }

    /// Records the import status, target field and note for each leaf below this key. Leaves that
    /// already have a status keep it. An empty value is never marked unsupported.
    pub(crate) fn mark(&self, status: KeyImportStatus, field: &str, note: &str) {
        for leaf in self.leaves() {
            if status != KeyImportStatus::Unsupported || !leaf.is_empty() {
                leaf.0
                    .verdict
                    .borrow_mut()
                    .get_or_insert_with(|| KeyImportOutcome {
                        status,
                        field: field.to_owned(),
                        note: note.to_owned(),
                    });
            }
        }
    }

    pub(crate) fn mapped(&self, field: &str) {
        self.mark(KeyImportStatus::Mapped, field, "");
    }

    pub(crate) fn changed(&self, note: &str) {
        self.mark(KeyImportStatus::Changed, "", note);
    }

    pub(crate) fn not_needed(&self, note: &str) {
        self.mark(KeyImportStatus::NotNeeded, "", note);
    }

    pub(crate) fn unsupported(&self, note: &str) {
        self.mark(KeyImportStatus::Unsupported, "", note);
    }

    /// Corrects the key's entry in the import report after the value that it was mapped to was
    /// adjusted or removed.
    pub(crate) fn revise(&self, status: KeyImportStatus, field: &str, note: &str) {
        for leaf in self.leaves() {
            if let Some(verdict) = leaf.0.verdict.borrow_mut().as_mut()
                && matches!(
                    verdict.status,
                    KeyImportStatus::Mapped | KeyImportStatus::Changed
                )
                && (status != KeyImportStatus::NotNeeded || verdict.field == field)
            {
                let field = if status == KeyImportStatus::Changed {
                    field
                } else {
                    ""
                };
                *verdict = KeyImportOutcome {
                    status,
                    field: field.to_owned(),
                    note: note.to_owned(),
                };
            }
        }
    }

    fn verdict(&self) -> KeyImportOutcome {
        self.0.verdict.borrow().clone().unwrap_or_else(|| {
            let (status, note) = if self.is_empty() {
                (KeyImportStatus::NotNeeded, "empty")
            } else {
                (KeyImportStatus::Unsupported, UNKNOWN)
            };
            KeyImportOutcome {
                status,
                field: String::new(),
                note: note.to_owned(),
            }
        })
    }

    /// The report entries, one per leaf. A list or list item whose leaves have the same status,
    /// field and note is collapsed into one.
    pub(crate) fn entries(&self) -> Vec<KeyReportEntry> {
        let children = self.children();
        if !self.path().is_empty()
            && (children.is_empty() || self.value().is_array() || self.path().ends_with(']'))
        {
            let mut verdicts: Vec<_> = self.leaves().iter().map(Self::verdict).collect();
            verdicts.dedup();
            if let Ok(
                [
                    KeyImportOutcome {
                        status,
                        field,
                        note,
                    },
                ],
            ) = <[_; 1]>::try_from(verdicts)
            {
                return vec![KeyReportEntry {
                    file: self.file().to_owned(),
                    key: self.0.path.clone(),
                    status,
                    field,
                    note,
                }];
            }
        }
        children
            .iter()
            .flat_map(|child| child.1.entries())
            .collect()
    }
}

pub(crate) const UNKNOWN: &str =
    "unknown key or unexpected type; remove it if the source ignores it";

/// Truncates a name at its first unusual character. A typo such as `{password:abc}` makes the value
/// part of the key, and the report must not print it.
pub(crate) fn printable(name: &str) -> String {
    match name.find(|c: char| !c.is_alphanumeric() && !"._-/$".contains(c)) {
        Some(end) => format!("{}…", &name[..end]),
        None => name.to_owned(),
    }
}
