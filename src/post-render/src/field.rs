//! Field paths such as `spec.ports[*].nodePort`: parsing them, and resolving them in an object.

use crate::object::{Object, join_path};
use midships_yaml::document::{Document, NodeId};

/// One segment of a field path.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum PathSegment {
    /// A key of a mapping.
    Name(String),
    /// An index of a list.
    Item(usize),
    /// Every item of a list, written `[*]`.
    EveryItem,
}

/// The root of a path: the object, each pod spec, or each container.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum PathRoot {
    Object,
    Pod,
    Container,
}

/// A parsed field path.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct FieldPath {
    pub start: PathRoot,
    pub parts: Vec<PathSegment>,
}

/// One field that a path resolves to.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct ResolvedField {
    /// The concrete path, with an index in place of each `[*]`.
    pub(crate) path: String,
    /// The field's value, or `None` if it is missing or null.
    pub(crate) value: Option<NodeId>,
}

impl FieldPath {
    /// Parses a path. Returns `None` if it is invalid.
    pub(crate) fn read(text: &str) -> Option<Self> {
        let mut parts = Vec::new();
        let mut rest = text;
        while !rest.is_empty() {
            let (part, after) = if let Some(inner) = rest.strip_prefix('[') {
                parse_brackets(inner)?
            } else {
                let rest = match rest.strip_prefix('.') {
                    Some(rest) if !parts.is_empty() => rest,
                    None if parts.is_empty() => rest,
                    _ => return None,
                };
                let end = rest.find(['.', '[']).unwrap_or(rest.len());
                let (name, after) = rest.split_at_checked(end)?;
                let good = |letter: u8| letter.is_ascii_alphanumeric() || b"-_/$".contains(&letter);
                if name.is_empty() || !name.bytes().all(good) {
                    return None;
                }
                (PathSegment::Name(name.to_owned()), after)
            };
            parts.push(part);
            rest = after;
        }
        let start = match parts.first()? {
            PathSegment::Name(name) if name == "pod" => PathRoot::Pod,
            PathSegment::Name(name) if name == "container" => PathRoot::Container,
            _ => PathRoot::Object,
        };
        if start != PathRoot::Object {
            parts.remove(0);
        }
        Some(Self { start, parts })
    }

    /// Whether the path starts at `pod` or `container`.
    pub(crate) fn needs_pod(&self) -> bool {
        self.start != PathRoot::Object
    }

    /// Resolves the path in an object. A `pod` or `container` path matches nothing in an object
    /// without pods.
    pub(crate) fn find(&self, document: &Document<'_>, object: &Object) -> Vec<ResolvedField> {
        let starts = match self.start {
            PathRoot::Object => vec![(String::new(), object.id)],
            PathRoot::Pod => object
                .pods(document)
                .into_iter()
                .map(|pod| (pod.path, pod.id))
                .collect(),
            PathRoot::Container => object
                .pods(document)
                .iter()
                .flat_map(|pod| pod.containers(document))
                .map(|container| (container.path, container.id))
                .collect(),
        };
        let mut found = Vec::new();
        for (path, id) in starts {
            follow(document, path, Some(id), &self.parts, &mut found);
        }
        found
    }
}

fn parse_brackets(inner: &str) -> Option<(PathSegment, &str)> {
    if let Some(quoted) = inner.strip_prefix('"') {
        let (name, after) = quoted.split_once("\"]")?;
        return (!name.is_empty()).then(|| (PathSegment::Name(name.to_owned()), after));
    }
    let (index, after) = inner.split_once(']')?;
    let part = match index {
        "*" => PathSegment::EveryItem,
        number => PathSegment::Item(number.parse().ok()?),
    };
    Some((part, after))
}

fn follow(
    document: &Document<'_>,
    path: String,
    id: Option<NodeId>,
    parts: &[PathSegment],
    found: &mut Vec<ResolvedField>,
) {
    let id = id.filter(|&id| !document.is_null(id));
    let Some((part, rest)) = parts.split_first() else {
        found.push(ResolvedField { path, value: id });
        return;
    };
    match part {
        // The path names a field, but the node is a list, so look the field up in every item, as if
        // the path had `[*]` here.
        PathSegment::Name(_) if id.is_some_and(|id| document.items(id).next().is_some()) => {
            follow(
                document,
                path,
                id,
                &[&[PathSegment::EveryItem], parts].concat(),
                found,
            );
        }
        PathSegment::Name(name) => {
            let child = id.and_then(|id| document.get(id, name));
            follow(document, join_path(&path, name), child, rest, found);
        }
        PathSegment::Item(number) => {
            let child = id.and_then(|id| document.items(id).nth(*number));
            follow(document, format!("{path}[{number}]"), child, rest, found);
        }
        // `[*]` on an empty or missing list matches nothing, so no field is reported as missing
        // either.
        PathSegment::EveryItem => {
            for (number, item) in id.into_iter().flat_map(|id| document.items(id)).enumerate() {
                follow(
                    document,
                    format!("{path}[{number}]"),
                    Some(item),
                    rest,
                    found,
                );
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_read_or_refused() {
        for good in [
            "spec",
            "spec.ports[*].nodePort",
            "metadata.annotations[\"a.b/c\"]",
            "pod.volumes[0].hostPath",
            "container",
            "pod",
            "[\"a\"]",
        ] {
            assert!(FieldPath::read(good).is_some(), "{good}");
        }
        for bad in [
            "", ".", "a.", "a..b", ".a", "a[", "a[x]", "a[\"\"]", "a[-1]", "a b", "a]",
        ] {
            assert!(FieldPath::read(bad).is_none(), "{bad}");
        }
    }
}
