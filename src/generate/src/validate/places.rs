//! The paths of findings, and their positions in the text.

use midships_model::rules::{Finding, RelatedLocation, SourceSpan};
use serde_json::Value;

use crate::yaml::{LookupResult, Node};

/// Sorts findings by source position. Findings without a position of their own or of a related
/// field come last.
pub(crate) fn sorted(mut findings: Vec<Finding>) -> Vec<Finding> {
    findings.sort_by_cached_key(|finding| {
        let related = finding.related.iter().find_map(|related| related.place);
        let place = finding.place.or(related);
        (place.is_none(), place, finding.clone())
    });
    findings.dedup();
    findings
}

/// Adds source positions to a rule's finding. For fields that the file does not set, it notes their
/// defaults instead.
pub(super) fn with_positions(mut finding: Finding, root: &Node, defaults: &Value) -> Finding {
    let place = |path: &str| {
        let found = root.at_path(path)?;
        match found.entry {
            // The key itself is refused.
            Some(entry) if entry.key == finding.found => Some(entry.place),
            _ => Some(place_of(found)),
        }
    };
    let absent = |path: &str| {
        let default = defaults.pointer(&format!("/{}", path.replace('.', "/")))?;
        Some(format!("is not set and defaults to {default}"))
    };
    let mut related = finding.related.clone();
    for other in &mut related {
        other.place = place(&other.path);
        if let Some(words) = absent(&other.path).filter(|_| other.place.is_none()) {
            other.label = words;
        }
    }
    let found = place(&finding.path);
    if let Some(label) = absent(&finding.path).filter(|_| found.is_none()) {
        let path = finding.path.clone();
        let place = None;
        related.insert(0, RelatedLocation { path, place, label });
    }
    finding.place = found;
    finding.related = related;
    finding
}

/// Returns the position to report for a value. That is its key if the value is empty or starts on a
/// later line.
pub(crate) fn place_of(found: LookupResult<'_>) -> SourceSpan {
    match found.entry {
        Some(entry) if found.node.value().is_null() => entry.place,
        Some(entry)
            if found.node.scalar().is_none() && found.node.place.line != entry.place.line =>
        {
            entry.place
        }
        _ => found.node.place,
    }
}

/// Joins path segments for display, as in `a.b[0]`.
pub(crate) fn dotted(steps: &[String]) -> String {
    let mut path = String::new();
    for step in steps {
        if !path.is_empty() && step.bytes().all(|byte| byte.is_ascii_digit()) {
            path = format!("{path}[{step}]");
        } else {
            path = join(&path, step);
        }
    }
    path
}

pub(super) fn join(path: &str, name: &str) -> String {
    if path.is_empty() {
        name.to_owned()
    } else {
        format!("{path}.{name}")
    }
}
