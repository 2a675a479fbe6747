//! Removes advice that an offering's users cannot follow, because it names a locked field.

use midships_model::rules::Finding;

use super::places::join;
use super::target::ValidationTarget;

/// The verbs that start a suggested fix in a hint. The word after one may be a field name.
const VERBS: [&str; 16] = [
    "add", "change", "choose", "clear", "correct", "disable", "enable", "install", "lower",
    "raise", "remove", "rename", "set", "start", "use", "widen",
];
/// The hint to show if every suggested fix needs a field that the offering locks.
const ASK: &str = "undo this setting, or ask the offering's maintainer to change the locked field that it depends on";

/// Removes the suggested fixes that need a field that the offering locks from a finding's hint.
pub(super) fn without_locked(target: &ValidationTarget<'_>, mut finding: Finding) -> Finding {
    if finding.rule == "unknown-field" && target.base.schema_at(&finding.path).is_some() {
        // The offering locks this field, so do not suggest a spelling correction.
        finding.suggestion = None;
    }
    let is_open = |text: &str| !names_locked(target, &finding.path, text);
    if is_open(&finding.hint) {
        return finding;
    }
    let sentences = finding.hint.split(". ").filter_map(|sentence| {
        let mut clauses = sentence.split("; ").map(|clause| {
            let mut open = alternatives(clause);
            open.retain(|remedy| is_open(remedy));
            open.join(", or ")
        });
        // Drop the whole sentence if its first clause was removed, because the later clauses only
        // explain the first.
        let first = clauses.next().filter(|clause| !clause.is_empty())?;
        let rest = clauses.filter(|clause| !clause.is_empty());
        Some(
            std::iter::once(first)
                .chain(rest)
                .collect::<Vec<_>>()
                .join("; "),
        )
    });
    let hint = sentences.collect::<Vec<_>>().join(". ");
    finding.hint = if hint.is_empty() {
        ASK.to_owned()
    } else {
        hint
    };
    finding
}

/// Splits a clause of a hint at each "or" that starts another suggested fix.
fn alternatives(clause: &str) -> Vec<&str> {
    let mut found = Vec::new();
    let mut start = 0;
    for (index, separator) in clause.match_indices(" or ") {
        let (before, next) = (&clause[start..index], index + separator.len());
        let verb = clause[next..].split(' ').next().unwrap_or_default();
        // In "raise or lower the count", both verbs belong to one suggested fix.
        if VERBS.contains(&verb) && before.contains(' ') {
            found.push(before.trim_end_matches(','));
            start = next;
        }
    }
    found.push(&clause[start..]);
    found
}

/// Whether a text names a locked field, by its full path or relative to a group around `path`.
fn names_locked(target: &ValidationTarget<'_>, path: &str, text: &str) -> bool {
    let mut previous = "";
    text.split(' ').any(|word| {
        let word = word.trim_matches([',', '.', ';', ':', '(', ')']);
        // Count a word as a field name only if it follows a verb such as "set", or contains a dot
        // or a capital. Some field names, such as `version`, are also ordinary words.
        let is_field = VERBS.contains(&previous)
            || word.contains(|letter: char| letter == '.' || letter.is_ascii_uppercase());
        previous = word;
        let groups = path.rmatch_indices('.').map(|(end, _)| &path[..end]);
        is_field
            && groups
                .chain([""])
                .map(|group| join(group, word))
                .find(|field| target.base.schema_at(field).is_some())
                .is_some_and(|field| target.described().schema_at(&field).is_none())
    })
}
