//! Reads a release's Helm history, and keeps an upgrade from silently reverting a failed one.

use std::collections::BTreeSet;
use std::path::PathBuf;

use serde_json::Value;

use super::tools::{
    ClusterCommandBuilder, documents, items, parse_json_output, problem, text, try_output,
};
use crate::arguments::SetFlags;
use crate::commands::Error;
use crate::set_values::{self, ValueSyntax};

/// The output of `helm history`.
#[derive(Debug, PartialEq)]
pub(crate) struct History {
    /// The revisions since the last uninstall, oldest first.
    pub revisions: Vec<Value>,
    /// Whether Helm keeps revisions of an earlier release of the same name.
    pub has_uninstalled: bool,
}

impl History {
    /// Reads the history, which is empty if the release does not exist.
    pub(crate) fn read(tools: &ClusterCommandBuilder, name: &str) -> Result<Self, Error> {
        let mut revisions = match try_output(&mut tools.helm(&["history", name, "--output=json"]))?
        {
            Ok(history) => items(parse_json_output(&history)?),
            Err(why) if why.ends_with("release: not found") => Vec::new(),
            Err(why) => {
                let hint = tools.kubeconfig_hint(&why);
                return Err(problem(format!(
                    "unable to read release {name}: {why}{hint}"
                )));
            }
        };
        let uninstall = revisions
            .iter()
            .rposition(|entry| entry["status"] == "uninstalled");
        Ok(Self {
            revisions: revisions.split_off(uninstall.map_or(0, |index| index + 1)),
            has_uninstalled: uninstall.is_some(),
        })
    }

    /// Fails while another Helm command is changing the release, or after one was killed.
    pub(crate) fn require_idle(
        &self,
        tools: &ClusterCommandBuilder,
        name: &str,
    ) -> Result<(), Error> {
        let status = self
            .revisions
            .last()
            .map_or("deployed", |newest| text(newest, "/status"));
        let way_out = match status {
            "deployed" | "failed" | "superseded" => return Ok(()),
            "uninstalling" => format!("helm uninstall {name} -n {}", tools.namespace),
            _ => tools.own_command("unlock", name),
        };
        Err(problem(format!(
            "release {name} is {status}; wait for that Helm command, or if it was interrupted, run `{way_out}`"
        )))
    }

    /// The newest revision, if it has failed.
    pub(crate) fn failed(&self) -> Option<&Value> {
        self.revisions
            .last()
            .filter(|newest| newest["status"] == "failed")
    }

    /// The last successful revision.
    pub(crate) fn successful(&self) -> Option<&Value> {
        let with_status = |status: &str| {
            self.revisions
                .iter()
                .rfind(|entry| entry["status"] == status)
        };
        with_status("deployed").or_else(|| with_status("superseded"))
    }
}

/// Fails if an upgrade would silently revert values that a failed one has changed, given the supplied values of the last successful
/// revision, the failed one and the planned one. A failed upgrade may have been applied anyway, as after a timeout.
pub(crate) fn require_no_revert(
    name: &str,
    [successful, failed, planned]: [&Value; 3],
    named: &[String],
) -> Result<(), Error> {
    let changed = differing_paths(successful, planned);
    let mut reverted = differing_paths(successful, failed);
    reverted.retain(|path| !changed.contains(path) && !named.contains(path));
    if reverted.is_empty() {
        return Ok(());
    }
    Err(problem(format!(
        "the last upgrade of {name} has failed, and this one would take back its change of {}; set each of them to the value that you want",
        reverted.join(", ")
    )))
}

/// The dotted paths of the values that the command line sets. Helm has already accepted them.
pub(crate) fn paths_set_by(files: &[PathBuf], flags: &SetFlags) -> Vec<String> {
    let mut layers: Vec<Value> = documents(files).collect();
    let mut paths = Vec::new();
    for (_, arguments, syntax) in flags.in_order() {
        for settings in arguments
            .iter()
            .filter_map(|text| set_values::parse(text, syntax).ok())
        {
            if syntax == ValueSyntax::Json {
                layers.push(set_values::layer(&settings, &Value::Null));
            } else {
                paths.extend(settings.iter().map(set_values::SetFlagAssignment::field));
            }
        }
    }
    paths.extend(
        layers
            .iter()
            .flat_map(|values| differing_paths(&Value::Null, values)),
    );
    paths
}

/// The dotted paths of the values that differ.
pub(crate) fn differing_paths(old: &Value, new: &Value) -> Vec<String> {
    differences(old, new)
        .into_iter()
        .map(|(path, _)| path)
        .collect()
}

/// A dotted path, with the old and the new value there, if any.
pub(crate) type ValueDifference<'a> = (String, [Option<&'a Value>; 2]);

/// The values that differ. An absent table equals an empty one.
pub(crate) fn differences<'a>(old: &'a Value, new: &'a Value) -> Vec<ValueDifference<'a>> {
    fn walk<'a>(path: &str, sides: [Option<&'a Value>; 2], found: &mut Vec<ValueDifference<'a>>) {
        if path.is_empty() || sides.iter().all(|side| side.is_none_or(Value::is_object)) {
            let tables = sides.into_iter().flatten().filter_map(Value::as_object);
            for key in tables
                .flat_map(|table| table.keys())
                .collect::<BTreeSet<_>>()
            {
                walk(
                    &format!("{path}.{key}"),
                    sides.map(|side| side?.get(key)),
                    found,
                );
            }
        } else if sides[0] != sides[1] {
            found.push((path[1..].to_owned(), sides));
        }
    }
    let mut found = Vec::new();
    walk("", [Some(old), Some(new)], &mut found);
    found
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn values_of_a_failed_upgrade_must_be_repeated_or_replaced() {
        let shards = |count: u8| json!({"shards": {"count": count}});
        let check = |count, named: &[String]| {
            require_no_revert("r", [&shards(3), &shards(4), &shards(count)], named)
        };
        assert!(
            check(3, &[])
                .unwrap_err()
                .to_string()
                .contains("its change of shards.count;")
        );
        let flags = SetFlags {
            set: vec![r"users[0].name=a,shards.count=3,labels.a\.b={x,y}".to_owned()],
            set_string: Vec::new(),
            set_json: vec![r#"tls={"secretName":"a"}"#.to_owned()],
            set_file: Vec::new(),
            set_literal: vec!["note=a,b=c".to_owned()],
        };
        let named = paths_set_by(&[], &flags);
        assert_eq!(
            named,
            [
                "users",
                "shards.count",
                "labels.a.b",
                "note",
                "tls.secretName"
            ]
        );
        for (count, named) in [(4, &[][..]), (5, &[]), (3, &named)] {
            check(count, named).unwrap();
        }
    }
}
