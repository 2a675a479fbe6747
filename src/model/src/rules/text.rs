//! Keeps user text from changing the structure of a manifest or configuration file.
//!
//! YAML treats U+0085, U+2028 and U+2029 as line breaks, but Helm's `nindent` does not, so the text after them escapes its
//! indentation. Other non-printable characters make `toYaml` silently return nothing.

use serde_json::Value;

use super::{Rule, RuleTestCase, Violation};
use crate::rules::checks::custom;

/// Whether YAML reads the character as a line break or rejects it, although JSON may leave it unescaped.
#[must_use]
pub const fn breaks_yaml(character: char) -> bool {
    matches!(
        character,
        '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{fffe}' | '\u{ffff}'
    )
}

/// Refuses any string or key in the values with a character that could break the structure of a manifest or configuration file.
pub(crate) const fn text_is_printable(examples: &'static [RuleTestCase]) -> Rule {
    Rule {
        id: "text-is-printable",
        allowed: "text without control characters or Unicode line separators",
        hint: "remove the character; it is usually invisible, so retype the value",
        check: custom(
            |subject| {
                let mut violations = Vec::new();
                visit("", subject.values, &mut violations);
                Some(violations)
            },
            r#"{{- include "<< chart >>.unprintable" (list "" (omit .Values "global")) }}"#,
        ),
        sections: &[""],
        examples,
    }
}

fn visit(path: &str, value: &Value, violations: &mut Vec<Violation>) {
    match value {
        Value::String(text) => violations.extend(violation(path, text)),
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                visit(&format!("{path}[{index}]"), item, violations);
            }
        }
        Value::Object(members) => {
            for (key, member) in members {
                violations.extend(violation(path, key));
                visit(
                    format!("{path}.{key}").trim_start_matches('.'),
                    member,
                    violations,
                );
            }
        }
        _ => {}
    }
}

fn violation(path: &str, text: &str) -> Option<Violation> {
    // Helm escapes ASCII control characters in manifests, but configuration values are written to their file verbatim.
    let is_verbatim = path.split('.').nth(1) == Some("configuration");
    let character = text
        .chars()
        .find(|&one| breaks_yaml(one) || (is_verbatim && one.is_control() && one != '\t'))?;
    // Escape the character as Go's `%+q` does, so that the message matches that of the chart's template.
    let escape = match u32::from(character) {
        7 => "a".to_owned(),
        8 => "b".to_owned(),
        10 => "n".to_owned(),
        11 => "v".to_owned(),
        12 => "f".to_owned(),
        13 => "r".to_owned(),
        code @ ..0x80 => format!("x{code:02x}"),
        code => format!("u{code:04x}"),
    };
    Some(Violation::new(
        path,
        format!("the character \"\\{escape}\""),
    ))
}
