//! Definitions and settings that remain on the servers after a rollback.

use midships_engine::step::Problem;
use midships_model::change::FieldChange;
use serde_json::Value;

/// How many leftovers a warning names.
const NAMED: usize = 20;

/// Objects and settings that only the replaced revision declares, and that no operation removes.
#[derive(Debug, Default)]
pub(crate) struct RollbackLeftovers {
    /// A description of each leftover.
    pub kept: Vec<String>,
    /// The error that refuses the rollback, if a setting that it leaves on the servers would keep
    /// rejecting clients.
    pub obstacle: Option<Problem>,
}

impl RollbackLeftovers {
    /// A warning that lists the leftovers, if there are any.
    pub(crate) fn warning(&self) -> Option<String> {
        let named = self.kept.get(..NAMED).unwrap_or(&self.kept).join("; ");
        let rest = if self.kept.len() > NAMED {
            "; and more"
        } else {
            ""
        };
        (!named.is_empty())
            .then(|| format!("these stay on the servers from the replaced revision: {named}{rest}"))
    }
}

/// The name of a list entry.
pub(crate) fn name(entry: &Value) -> &str {
    entry["name"].as_str().unwrap_or_default()
}

/// For a list in the values that has changed, pairs each old entry with the new entry of the same
/// name and virtual host. The new entry is null if it was removed.
pub(crate) fn entries<'a>(changes: &'a [FieldChange], path: &str) -> Vec<(&'a Value, &'a Value)> {
    let id = |entry: &'a Value| (name(entry), entry["vhost"].as_str().unwrap_or("/"));
    let items = |list: &'a Value| list.as_array().into_iter().flatten();
    let pairs = changes
        .iter()
        .filter(|it| it.path == path)
        .flat_map(|change| {
            items(&change.old).map(move |old| {
                let new = items(&change.new).find(|new| id(new) == id(old));
                (old, new.unwrap_or(&Value::Null))
            })
        });
    pairs.collect()
}

#[cfg(test)]
pub(crate) fn change(path: &str, old: Value, new: Value) -> FieldChange {
    FieldChange {
        path: path.to_owned(),
        title: String::new(),
        old,
        new,
        effect: midships_model::change::ChangeEffect::Online,
        text: String::new(),
        text_zh: String::new(),
    }
}
