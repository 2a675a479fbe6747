//! Bridges the differences between Helm's YAML 1.1 parser and the YAML 1.2 parser used here.

use std::collections::{BTreeMap, BTreeSet};

use granit_parser::{Event, Parser, ScalarStyle, StructureStyle};

use crate::edit::{Edit, apply};

/// Characters that end a line for Helm, but not in YAML 1.2.
const LEGACY_BREAKS: [char; 3] = ['\u{85}', '\u{2028}', '\u{2029}'];

/// Syntax that only Helm accepts.
#[derive(Clone, Copy, PartialEq)]
enum HelmOnlySyntax {
    /// A lone dash in a flow collection: `[cat, -]`.
    Dash,
    /// An escaped apostrophe in double quotes: `"it\'s"`.
    Apostrophe,
    /// A comment with no space before it: `"nginx"# pinned`.
    Comment,
    /// An alias used as a key, with no space before the colon: `*name: value`.
    AliasKey,
    /// Tab indentation in a flow collection, as in embedded JSON.
    Tab,
}

/// Respells Helm-only syntax as standard YAML with the same meaning and line numbers. Returns `None` if there is none.
///
/// Whether a character sequence is Helm-only syntax depends on its context, such as being inside a block scalar. To run in
/// linear time, this masks all candidates at once, and parses the masked text once to find the real ones.
pub(crate) fn standardize(text: &str) -> Option<String> {
    let (masked, mut candidates) = mask(text);
    let mut edits = Vec::new();
    let mut scalar_ends = BTreeSet::new();
    let mut replace = |start: usize, length: usize, text: &str| {
        edits.push(Edit {
            start,
            end: start + length,
            text: text.to_owned(),
        });
    };
    let (mut flow_depth, mut flow_start) = (0_usize, 0);
    for (event, span) in parser(&masked).map_while(Result::ok) {
        let (start, end) = (span.start.byte_offset()?, span.end.byte_offset()?);
        match event {
            Event::SequenceStart(StructureStyle::Flow, ..)
            | Event::MappingStart(StructureStyle::Flow, ..) => {
                if flow_depth == 0 {
                    flow_start = start;
                }
                flow_depth += 1;
            }
            Event::SequenceEnd | Event::MappingEnd if flow_depth > 0 => {
                flow_depth -= 1;
                if flow_depth == 0 {
                    for (_, (offset, _)) in candidates
                        .extract_if(flow_start..end.max(flow_start), |_, (_, quirk)| {
                            *quirk == HelmOnlySyntax::Tab
                        })
                    {
                        replace(offset, 1, " ");
                    }
                }
            }
            Event::Alias(_) => {
                if let Some(&(offset, HelmOnlySyntax::AliasKey)) = candidates.get(&end) {
                    replace(offset, 0, " ");
                }
            }
            _ => {}
        }
        let Event::Scalar(_, style, ..) = event else {
            continue;
        };
        scalar_ends.insert(end);
        for (_, (offset, quirk)) in candidates.extract_if(start..end.max(start), |_, _| true) {
            match (quirk, style) {
                (HelmOnlySyntax::Dash, ScalarStyle::Plain) if end == start + 1 => {
                    replace(offset, 1, "\"-\"");
                }
                (HelmOnlySyntax::Apostrophe, ScalarStyle::DoubleQuoted) => replace(offset, 1, ""),
                _ => {}
            }
        }
        // In `url: a]#b`, masking the `#` ended the plain scalar early. The `#` is part of the
        // scalar, so it is not a Helm-only comment.
        if style == ScalarStyle::Plain && end > start {
            candidates.remove(&end);
        }
    }
    // The remaining candidates for Helm-only syntax are outside scalars. Only a line's first `#`
    // starts a comment.
    let mut line_end = 0;
    for (position, (offset, quirk)) in candidates {
        if quirk == HelmOnlySyntax::Comment && position >= line_end {
            let after_scalar = scalar_ends
                .range(..=position)
                .next_back()
                .copied()
                .unwrap_or_default();
            let gap = masked.get(after_scalar.max(line_end)..position)?;
            if !gap.rsplit('\n').next()?.contains('#') {
                replace(offset, 0, " ");
            }
            line_end = masked
                .get(position..)?
                .find('\n')
                .map_or(masked.len(), |length| position + length);
        }
    }
    (!edits.is_empty()).then(|| {
        let mut standard = String::new();
        apply(text, 0, &mut edits, &mut standard);
        standard
    })
}

/// Replaces everything that might be Helm-only syntax with text that the YAML 1.2 parser accepts.
/// Returns the masked text, and a map from offsets in it to the original offset and the kind of
/// syntax.
fn mask(text: &str) -> (String, BTreeMap<usize, (usize, HelmOnlySyntax)>) {
    let mut masked = String::with_capacity(text.len());
    let mut candidates = BTreeMap::new();
    let (mut previous, mut escaped) = ('\n', false);
    let mut in_alias = false;
    for (offset, character) in text.char_indices() {
        let quirk = match (previous, character, text.as_bytes().get(offset + 1)) {
            (_, '\t', _) => Some(HelmOnlySyntax::Tab),
            (_, ':', _) if in_alias => Some(HelmOnlySyntax::AliasKey),
            (_, '-', Some(b',' | b']' | b'}')) => Some(HelmOnlySyntax::Dash),
            (_, '\\', Some(b'\'')) if !escaped => Some(HelmOnlySyntax::Apostrophe),
            ('"' | '\'' | '[' | ']' | '{' | '}' | ',' | '|' | '>' | '-' | '+', '#', _) => {
                Some(HelmOnlySyntax::Comment)
            }
            _ => None,
        };
        candidates.extend(quirk.map(|quirk| (masked.len(), (offset, quirk))));
        match quirk {
            Some(HelmOnlySyntax::Comment) => masked.push_str(" #"),
            Some(HelmOnlySyntax::AliasKey) => masked.push_str(" :"),
            Some(HelmOnlySyntax::Tab) => masked.push(' '),
            Some(HelmOnlySyntax::Dash | HelmOnlySyntax::Apostrophe) => masked.push('x'),
            None => masked.push(character),
        }
        in_alias = character == '*'
            || (in_alias && (character.is_ascii_alphanumeric() || "-_".contains(character)));
        (previous, escaped) = (character, character == '\\' && !escaped);
    }
    (masked, candidates)
}

/// Finds a character that is a line break in YAML 1.1 but not in 1.2. It is returned only if such characters make Helm see
/// fields that this parser does not, for example by ending a comment.
pub(crate) fn hidden_line_break(text: &str) -> Option<(usize, char)> {
    if text.is_ascii() {
        return None;
    }
    let found = text
        .char_indices()
        .find(|(_, character)| LEGACY_BREAKS.contains(character))?;
    (parser_events(text) != parser_events(&text.replace(LEGACY_BREAKS, "\n"))).then_some(found)
}

/// The YAML parser's events for a text, for comparing two readings of it. Only plain scalars keep
/// their text.
fn parser_events(text: &str) -> Vec<(std::mem::Discriminant<Event<'_>>, Option<String>)> {
    let events = parser(text).map_while(Result::ok).map(|(event, _)| {
        let plain = event
            .scalar()
            .filter(|(_, style)| *style == ScalarStyle::Plain);
        (
            std::mem::discriminant(&event),
            plain.map(|(text, _)| text.to_owned()),
        )
    });
    events.collect()
}

fn parser(text: &str) -> Parser<'_, granit_parser::StrInput<'_>> {
    Parser::new_from_str_with_options(text, granit_parser::options! { emit_comments: false })
}
