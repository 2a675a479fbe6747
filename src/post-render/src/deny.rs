//! Evaluates a policy's deny rules.

use std::fmt;

use serde_json::Value;

use crate::field::FieldPath;
use crate::image::ImageReference;
use crate::object::Object;
use crate::policy::{DenyRule, FieldCheck, ImageCheck, Policy};
use midships_yaml::document::{Document, NodeId};

/// One way in which an object breaks a rule. It becomes a [`Violation`] once the object's position
/// in the manifest stream is added.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct RuleFailure {
    /// Name of the failed rule.
    pub(crate) rule: String,
    /// The field path and the problem.
    pub(crate) what: String,
    /// The suggested fix. May be empty.
    pub(crate) advice: String,
}

/// An object that breaks a rule.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Violation {
    /// Kind, namespace and name: `Deployment shop/web`.
    pub object: String,
    /// The chart template that rendered the object, if Helm recorded it in the stream.
    pub file: Option<String>,
    /// Position of the object's document in the stream, starting at 1.
    pub document: usize,
    /// The line of the stream on which that document begins, starting at 1.
    pub line: usize,
    /// Name of the deny rule, or `images.digests` for an unpinned image.
    pub rule: String,
    /// The field path and the problem.
    pub what: String,
    /// The suggested fix. May be empty.
    pub advice: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} (", self.object)?;
        if let Some(file) = &self.file {
            write!(formatter, "{file}, ")?;
        }
        write!(
            formatter,
            "document {}, line {}): ",
            self.document, self.line
        )?;
        write!(formatter, "rule `{}`: {}", self.rule, self.what)?;
        if !self.advice.is_empty() {
            write!(formatter, "; {}", self.advice)?;
        }
        Ok(())
    }
}

/// Evaluates all deny rules against an object, and returns every failure.
pub(crate) fn evaluate_rules(
    policy: &Policy,
    namespace: Option<&str>,
    document: &Document<'_>,
    object: &Object<'_>,
) -> Vec<RuleFailure> {
    let mut faults = Vec::new();
    for rule in &policy.deny {
        let selected = object.with_selector_attributes(document, namespace, |identity| {
            rule.selector.selects(identity)
        });
        if !selected {
            continue;
        }
        let mut found = Vec::new();
        let has_mirrors = !policy.images.mirrors.is_empty();
        check_images(rule, has_mirrors, document, object, &mut found);
        check_fields(rule, document, object, &mut found);
        if !rule.has_checks() {
            found.push("this object is not allowed".to_owned());
        }
        faults.extend(found.into_iter().map(|what| RuleFailure {
            rule: rule.name.clone(),
            what,
            advice: rule.advice.clone(),
        }));
    }
    faults
}

impl DenyRule {
    pub(crate) fn checks_images(&self) -> bool {
        !self.images.allowed.is_empty() || !self.images.forbidden.is_empty()
    }

    fn has_checks(&self) -> bool {
        self.checks_images() || !self.forbidden.is_empty() || !self.required.is_empty()
    }
}

fn check_images(
    rule: &DenyRule,
    has_mirrors: bool,
    document: &Document<'_>,
    object: &Object<'_>,
    found: &mut Vec<String>,
) {
    if !rule.checks_images() {
        return;
    }
    let remark = if has_mirrors && object.template_path().is_none() {
        " (mirrors do not rewrite custom resources, so set this image in the chart's values)"
    } else {
        ""
    };
    let pods = object.pods(document);
    for place in pods.iter().flat_map(|pod| pod.images(document)) {
        let faults = image_faults(&rule.images, document.text(place.id).unwrap_or_default());
        found.extend(
            faults
                .iter()
                .map(|fault| format!("`{}`: {fault}{remark}", place.path)),
        );
    }
}

/// Returns one message for each way in which an image fails the check.
pub(crate) fn image_faults(check: &ImageCheck, image: &str) -> Vec<String> {
    let reference = ImageReference::read(image);
    let image = reference.full();
    let mut faults = Vec::new();
    for pattern in &check.forbidden {
        if reference.matches(pattern) || reference.names_tag_of(pattern) {
            faults.push(format!("the image `{image}` is forbidden by `{pattern}`"));
        }
    }
    let is_allowed = |pattern: &String| reference.matches(pattern);
    if !check.allowed.is_empty() && !check.allowed.iter().any(is_allowed) {
        let allowed = check.allowed.join("`, `");
        faults.push(format!(
            "the image `{image}` does not match any of `{allowed}`"
        ));
    }
    faults
}

fn check_fields(
    rule: &DenyRule,
    document: &Document<'_>,
    object: &Object<'_>,
    found: &mut Vec<String>,
) {
    for check in &rule.forbidden {
        for (path, value) in places(check, document, object) {
            let Some(value) = value else { continue };
            if check.values.is_empty() {
                found.push(format!("`{path}` is forbidden"));
            } else if [value]
                .into_iter()
                .chain(document.items(value))
                .any(|id| is_one_of(document, id, &check.values))
            {
                let value = document.value(value);
                found.push(format!("`{path}` is `{value}`, which is forbidden"));
            }
        }
    }
    for check in &rule.required {
        for (path, value) in places(check, document, object) {
            match value {
                None if check.values.is_empty() => found.push(format!("`{path}` is missing")),
                None => found.push(format!(
                    "`{path}` is missing; allowed: {}",
                    list(&check.values)
                )),
                Some(value)
                    if !check.values.is_empty() && !is_one_of(document, value, &check.values) =>
                {
                    let (value, allowed) = (document.value(value), list(&check.values));
                    found.push(format!("`{path}` is `{value}`; allowed: {allowed}"));
                }
                Some(_) => {}
            }
        }
    }
}

/// The path and the value, if any, of each field in the object that a deny rule's check applies to.
pub(crate) fn places(
    check: &FieldCheck,
    document: &Document<'_>,
    object: &Object<'_>,
) -> Vec<(String, Option<NodeId>)> {
    // `Policy::read` has already rejected invalid paths.
    let field = FieldPath::read(&check.path);
    let found = field
        .map(|field| field.find(document, object))
        .unwrap_or_default();
    found
        .into_iter()
        .map(|found| (found.path, found.value))
        .collect()
}

fn is_one_of(document: &Document<'_>, id: NodeId, values: &[Value]) -> bool {
    let found = document.value(id);
    values.iter().any(|value| match (value, &found) {
        // Compare a string with the scalar's text, so that `"0777"` also matches unquoted `0777`.
        (Value::String(wanted), _) => document.text(id) == Some(wanted),
        (Value::Number(wanted), Value::Number(found)) => wanted.as_f64() == found.as_f64(),
        (wanted, found) => wanted == found,
    })
}

fn list(values: &[Value]) -> String {
    let words: Vec<String> = values.iter().map(|value| format!("`{value}`")).collect();
    words.join(", ")
}
