//! Translates the regular expression of a field that an offering adds into a syntax that Helm,
//! browsers and `midships check` all read alike.
//!
//! They use the regex dialects of Go, JavaScript and Rust. The common syntax has only literals,
//! explicit character classes, groups, repetitions and anchors. Where the dialects differ in
//! meaning, Helm's meaning is kept, because Helm decides which values can be installed.

use regex::{Captures, Regex};
use regex_syntax::hir::{Class, ClassUnicode, Hir, HirKind, Look, Repetition};
use serde_json::json;

/// The largest repetition count that Go's regular expressions allow. The counts of nested
/// repetitions are multiplied.
const MAX_COUNT: u32 = 1000;
/// Matches a backslash escape or a bracketed character class in a regular expression.
const ESCAPE_OR_CLASS: &str = r"(?s)\\.|\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]\\])*\]";
/// Matches the parts of a character class that Rust and Go may read differently.
const CLASS_PART: &str = r"(?s)\[:\^?[a-z]+:\]|-?\\[dDsSwW]|\\.|[\[&~]|--";

/// Returns a pattern that matches the empty string, and the strings that `written` matches in full.
///
/// # Errors
/// Why the pattern has no translation, and the fix.
pub(super) fn translate(written: &str) -> Result<String, String> {
    let pattern = format!("^(?:{})?$", print(&parse(written)?, MAX_COUNT)?);
    match jsonschema::validator_for(&json!({ "pattern": pattern })) {
        Ok(_) => Ok(pattern),
        Err(_) => Err("it is too large; use maxLength instead of a large count".to_owned()),
    }
}

/// Whether a string that matches a pattern can contain a character.
pub(super) fn may_contain(pattern: &str, character: char) -> bool {
    fn visit(hir: &Hir, character: char) -> bool {
        match hir.kind() {
            HirKind::Literal(text) => String::from_utf8_lossy(&text.0).contains(character),
            HirKind::Class(Class::Unicode(class)) => {
                (class.iter()).any(|range| (range.start()..=range.end()).contains(&character))
            }
            other => other.subs().iter().any(|sub| visit(sub, character)),
        }
    }
    parse(pattern).is_ok_and(|hir| visit(&hir, character))
}

/// Replaces `\b` and `\B` in a translated pattern with ASCII-only equivalents, so that
/// `midships check` agrees with Go and JavaScript. There, only ASCII characters belong to a word.
pub(crate) fn with_ascii_boundaries(pattern: &str) -> String {
    let word = "[0-9A-Za-z_]";
    let boundary = format!("(?:(?<={word})(?!{word})|(?<!{word})(?={word}))");
    pattern
        .replace(r"\b", &boundary)
        .replace(r"\B", &format!("(?!{boundary})"))
}

/// Parses a pattern with Rust's parser, after rewriting what Go reads differently.
fn parse(written: &str) -> Result<Hir, String> {
    let compile = |pattern| Regex::new(pattern).map_err(|error| error.to_string());
    let (outer, inner) = (compile(ESCAPE_OR_CLASS)?, compile(CLASS_PART)?);
    let rewritten = outer.replace_all(written, |found: &Captures<'_>| {
        let Some(members) = found[0].strip_prefix('[') else {
            return as_in_go(&found[0]);
        };
        let members = inner.replace_all(members, |part: &Captures<'_>| as_in_go(&part[0]));
        format!("[{members}")
    });
    regex_syntax::parse(&rewritten).map_err(|error| match error {
        regex_syntax::Error::Parse(error) => format!("correct the pattern: {}", error.kind()),
        regex_syntax::Error::Translate(error) => format!("correct the pattern: {}", error.kind()),
        _ => "correct the pattern".to_owned(),
    })
}

/// Rewrites an escape or a part of a character class, so that Rust's regex parser gives it the
/// meaning that it has in Go.
fn as_in_go(part: &str) -> String {
    match part {
        r"\d" => "[0-9]".to_owned(),
        r"\w" => "[0-9A-Za-z_]".to_owned(),
        r"\s" => r"[\t\n\f\r\x20]".to_owned(),
        r"\D" | r"\W" | r"\S" => as_in_go(&part.to_lowercase()).replace('[', "[^"),
        r"\<" | r"\>" => part.replace('\\', ""),
        "[" | "&" | "~" => format!("\\{part}"),
        "--" => r"-\-".to_owned(),
        _ => match part.strip_prefix('-') {
            Some(class) => format!(r"\-{}", as_in_go(class)),
            None => part.to_owned(),
        },
    }
}

/// Prints a regular expression in the syntax that Go, JavaScript and Rust share. `max_count` is
/// [`MAX_COUNT`] divided by the counts of the enclosing repetitions.
fn print(hir: &Hir, max_count: u32) -> Result<String, String> {
    Ok(match hir.kind() {
        HirKind::Empty => String::new(),
        HirKind::Literal(text) => {
            let text = String::from_utf8_lossy(&text.0);
            text.chars().map(|one| escape(one, false)).collect()
        }
        HirKind::Class(Class::Unicode(class)) => print_class(class),
        HirKind::Class(Class::Bytes(class)) => {
            print_class(&class.to_unicode_class().unwrap_or_else(ClassUnicode::empty))
        }
        // Treat line anchors as anchors of the whole text, because a field's value has only one
        // line.
        HirKind::Look(look) => match look {
            Look::Start | Look::StartLF | Look::StartCRLF => "^",
            Look::End | Look::EndLF | Look::EndCRLF => "$",
            Look::WordAscii | Look::WordUnicode => r"\b",
            Look::WordAsciiNegate | Look::WordUnicodeNegate => r"\B",
            _ => return Err(r"write a word boundary as \b".to_owned()),
        }
        .to_owned(),
        HirKind::Repetition(repetition) => print_repetition(repetition, max_count)?,
        HirKind::Capture(group) => print(&group.sub, max_count)?,
        HirKind::Concat(parts) => {
            let parts = parts.iter().map(|part| print(part, max_count));
            parts.collect::<Result<_, _>>()?
        }
        HirKind::Alternation(parts) => {
            let parts = parts.iter().map(|part| print(part, max_count));
            format!("(?:{})", parts.collect::<Result<Vec<_>, _>>()?.join("|"))
        }
    })
}

fn print_repetition(repetition: &Repetition, max_count: u32) -> Result<String, String> {
    let Repetition { min, max, sub, .. } = repetition;
    let count = max.unwrap_or(*min).max(1);
    if count > max_count {
        return Err(format!(
            "Helm allows counts up to {MAX_COUNT}, and multiplies nested ones; use + and maxLength instead"
        ));
    }
    let operator = match (min, max) {
        (0, None) => "*".to_owned(),
        (1, None) => "+".to_owned(),
        (0, Some(1)) => "?".to_owned(),
        (_, None) => format!("{{{min},}}"),
        (_, Some(max)) if max == min => format!("{{{min}}}"),
        (_, Some(max)) => format!("{{{min},{max}}}"),
    };
    let operand = print(sub, max_count / count)?;
    Ok(match sub.kind() {
        HirKind::Class(_) | HirKind::Alternation(_) => operand + &operator,
        _ => format!("(?:{operand}){operator}"),
    })
}

fn print_class(class: &ClassUnicode) -> String {
    let mut class = class.clone();
    let is_negated = class.iter().any(|range| range.end() == char::MAX);
    if is_negated {
        class.negate();
    }
    let ranges = class
        .iter()
        .map(|range| match (range.start(), range.end()) {
            (start, end) if start == end => escape(start, true),
            (start, end) => format!("{}-{}", escape(start, true), escape(end, true)),
        });
    match (ranges.collect::<String>().as_str(), is_negated) {
        ("", true) => r"[\d\D]".to_owned(),
        ("", false) => r"[^\d\D]".to_owned(),
        (ranges, true) => format!("[^{ranges}]"),
        (ranges, false) => format!("[{ranges}]"),
    }
}

/// Escapes a character for use as a regex literal. Characters above `\xff` stay as they are,
/// because the dialects share no escape for them. JavaScript refuses a needless backslash.
fn escape(character: char, is_in_class: bool) -> String {
    let is_special = "^$.*+?()[]{}|".contains(character) || is_in_class && character == '-';
    if character.is_control() || character == '\\' {
        format!("\\x{:02x}", u32::from(character))
    } else if is_special {
        format!("\\{character}")
    } else {
        character.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_is_translated_to_the_common_syntax() {
        for (written, common) in [
            (r"\d{4}", "[0-9]{4}"),
            (r"[\u4e00-\u9fa5]{2,10}", "[一-龥]{2,10}"),
            ("[[:alpha:]]+", "[A-Za-z]+"),
            (r"[\w-.]+\@x", r"[\--\.0-9A-Z_a-z]+@x"),
            (r"[+-\d]", r"[\+\-0-9]"),
            ("[a&&b]", "[&a-b]"),
            (r"(?i)(?<name>ab)*\\b", r"(?:[Aa][Bb])*\x5c[Bb]"),
            (r"\A[^/].\z", r"^[^/][^\x0a]$"),
        ] {
            assert_eq!(translate(written), Ok(format!("^(?:{common})?$")));
        }
    }

    #[test]
    fn a_pattern_without_a_translation_is_refused() {
        for (written, phrase) in [
            ("(?!a).*", "look-around"),
            (r"(a)\1", "backreferences"),
            ("a)|(b", "unopened group"),
            ("a{1001}", "maxLength"),
            ("(a{1,50}b){1,50}", "maxLength"),
        ] {
            let hint = translate(written).unwrap_err();
            assert!(hint.contains(phrase), "{written}: {hint}");
        }
    }
}
