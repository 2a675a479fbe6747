//! The format of the mapping tables, and their interpreter.

use crate::draft::ValuesDraft;
use crate::key::{InputKey, UNKNOWN};

/// A mapping table: each row has paths of input keys, and the rule that imports them. The first row
/// that handles a key wins, and empty values are skipped.
///
/// Paths are separated by spaces, and `.` is the key that the table is applied to. A path segment
/// may begin or end with `*`. A field that begins with `.` is relative to the `group` argument of
/// `apply`, a path in the chart's values such as `server`.
pub(crate) type Table = &'static [(&'static str, MappingRule)];

/// How a row of a mapping table imports an input key.
#[derive(Clone, Copy)]
pub(crate) enum MappingRule {
    /// Copy the value to a field.
    To(&'static str),
    /// Set a field by looking up the value in `(source, target)` pairs, ignoring case.
    Choice(&'static str, &'static [(&'static str, &'static str)]),
    /// Call a function with the key and a field.
    With(fn(&mut ValuesDraft, &InputKey, &str), &'static str),
    /// Apply a nested mapping table, whose relative fields are below the given path in the chart's
    /// values.
    Group(Table, &'static str),
    /// The input section has no effect unless its `enabled` key is true. Later rows of the table
    /// map an enabled section.
    Optional,
    /// If the key has one of the listed values, it is reported as not needed. Any other value is
    /// reported as unsupported, with the given reason.
    Only(&'static str, &'static str),
    Changed(&'static str),
    NotNeeded(&'static str),
    Unsupported(&'static str),
}

pub(crate) const NO_EQUIVALENT: &str = "the chart has no such setting";
const DISABLED: &str = "disabled in the source";

/// Whether a name matches one of the patterns, which are separated by spaces and may begin or end with `*`.
pub(crate) fn is_one_of(name: &str, patterns: &str) -> bool {
    patterns.split(' ').any(|pattern| {
        let core = pattern.trim_matches('*');
        match (pattern.starts_with('*'), pattern.ends_with('*')) {
            (true, true) => name.contains(core),
            (true, false) => name.ends_with(core),
            (false, true) => name.starts_with(core),
            (false, false) => name == core,
        }
    })
}

/// Applies a table to the keys below `root`.
pub(crate) fn apply(draft: &mut ValuesDraft, root: &InputKey, table: Table, group: &str) {
    for (paths, rule) in table {
        for path in paths.split(' ') {
            let mut keys = vec![root.clone()];
            for segment in path.split('.').filter(|segment| !segment.is_empty()) {
                keys = keys
                    .iter()
                    .flat_map(InputKey::children)
                    .filter(|child| is_one_of(&child.0, segment))
                    .map(|child| child.1)
                    .collect();
            }
            for key in keys.iter().filter(|key| key.is_open()) {
                rule.apply(draft, key, group);
            }
        }
    }
}

/// Applies the first table row that matches an undivided name, such as that of a `redis.conf` directive. Returns
/// whether a row matched.
pub(crate) fn apply_named(
    draft: &mut ValuesDraft,
    name: &str,
    key: &InputKey,
    table: Table,
) -> bool {
    let row = table.iter().find(|row| is_one_of(name, row.0));
    row.inspect(|row| row.1.apply(draft, key, "")).is_some()
}

/// Sets the report status of the input keys that no mapping table handled: not needed if empty or
/// in a disabled section, and unsupported otherwise.
pub(crate) fn finish(root: &InputKey) {
    for (_, key) in root.fields() {
        if key.child("enabled").boolean() == Some(false) {
            key.not_needed(DISABLED);
        }
        finish(&key);
    }
    root.unsupported(UNKNOWN);
    root.not_needed("empty");
}

impl MappingRule {
    fn apply(self, draft: &mut ValuesDraft, key: &InputKey, group: &str) {
        let resolve = |field: &str| {
            let prefix = if field.starts_with('.') { group } else { "" };
            format!("{prefix}{field}").trim_matches('.').to_owned()
        };
        match self {
            Self::To(field) => draft.copy(&resolve(field), key),
            Self::Choice(field, words) => match words
                .iter()
                .find(|word| key.text().eq_ignore_ascii_case(word.0))
            {
                Some(word) => draft.set(&resolve(field), word.1, key),
                None => key.unsupported(&format!("{} has no such choice", resolve(field))),
            },
            Self::With(function, field) => function(draft, key, &resolve(field)),
            Self::Group(table, field) => apply(draft, key, table, &resolve(field)),
            Self::Optional => {
                if key.value().is_object() && !key.child("enabled").switch(false) {
                    key.not_needed(DISABLED);
                }
            }
            Self::Only(values, _) if is_one_of(&key.text(), values) => {
                key.not_needed("this value needs no setting");
            }
            Self::Only(_, note) | Self::Unsupported(note) => key.unsupported(note),
            Self::Changed(note) => key.changed(note),
            Self::NotNeeded(note) => key.not_needed(note),
        }
    }
}
